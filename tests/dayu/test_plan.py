"""Plans of rollouts: order, limits, and what is rejected before anything is touched."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from feitian_sim.dayu.config import PackageConfig, StrategyConfig
from feitian_sim.dayu.plan import (
    PACKAGE,
    Batch,
    PlanRejected,
    Role,
    compute_max_concurrent,
    parse_rack,
    plan_deployment,
    plan_rollout,
    sort_by_dependencies,
)
from feitian_sim.kernel.versions import parse_version

MACHINES = tuple(f"r{rack}/m{place}" for rack in range(4) for place in range(5))
CHUNK_SERVERS = Role("pangu.chunkserver", MACHINES, is_group=False)
MASTERS = Role("pangu.master", MACHINES[::7], is_group=True)
NUWA = Role("nuwa.server", MACHINES[1::4], is_group=True)
ROLES = (NUWA, MASTERS, CHUNK_SERVERS)
INSTALLED = {"nuwa": "1.0", "pangu": "1.0"}


def _package(module: str, version: str = "1.1", **more: object) -> PackageConfig:
    return PackageConfig.model_validate({"module": module, "version": version, **more})


def _plan(*packages: PackageConfig, roles: tuple[Role, ...] = ROLES, **strategy: object) -> tuple[Batch, ...]:
    """The batches in which processes are restarted."""
    versions = {package.module: package.version for package in packages}
    batches = plan_rollout(versions, INSTALLED, roles, packages, StrategyConfig.model_validate(strategy))
    return tuple(batch for batch in batches if not batch.role.endswith(PACKAGE))


def _rejection_reason(*packages: PackageConfig, **strategy: object) -> tuple[tuple[str, ...], str]:
    with pytest.raises(PlanRejected) as rejected:
        _plan(*packages, **strategy)
    return rejected.value.key, str(rejected.value)


# Order


def test_a_module_comes_after_those_that_its_release_needs():
    batches = _plan(_package("nuwa", needs={"pangu": "1.1"}), _package("pangu"))
    assert list(dict.fromkeys(batch.role for batch in batches)) == ["pangu.master", "pangu.chunkserver", "nuwa.server"]


def test_without_needs_the_order_is_that_of_the_platform():
    batches = _plan(_package("pangu"), _package("nuwa"))
    assert list(dict.fromkeys(batch.role for batch in batches)) == [role.name for role in ROLES]


def test_a_circle_is_named():
    key, text = _rejection_reason(_package("nuwa", needs={"pangu": "1.1"}), _package("pangu", needs={"nuwa": "1.1"}))
    assert key[0] == "releases"
    assert "in a circle" in text
    assert text.count("nuwa") + text.count("pangu") == 3


def test_a_need_that_nobody_meets_is_rejected_with_the_remedy():
    assert "pangu 1.1 needs nuwa 1.1, and there would be 1.0: upgrade nuwa too" in _rejection_reason(
        _package("pangu", needs={"nuwa": "1.1"})
    )


def test_versions_are_compared_by_their_numbers():
    assert parse_version("1.10") > parse_version("1.9")
    assert _plan(_package("nuwa", "1.10"), _package("pangu", needs={"nuwa": "1.9"}))


@pytest.mark.slow
@given(st.permutations("abcdef"), st.sets(st.tuples(st.integers(0, 5), st.integers(0, 5)), max_size=12))
def test_whatever_the_needs_all_modules_come_after_theirs(modules: list[str], pairs: set[tuple[int, int]]):
    # An arrow always leads from a later letter to an earlier one, so there is no circle.
    needs = {
        module: {"abcdef"[low]: "1" for low, high in pairs if low < high == "abcdef".index(module)} for module in modules
    }
    known = {(module, "1"): _package(module, "1", needs=needs[module]) for module in modules}
    ordered = sort_by_dependencies(modules, known, dict.fromkeys(modules, "1"))
    assert sorted(ordered) == sorted(modules)
    assert all(ordered.index(other) < ordered.index(module) for module in modules for other in needs[module])


# Groups


def test_a_group_that_would_lose_its_majority_is_rejected_with_the_numbers():
    key, text = _rejection_reason(_package("nuwa"), max_unavailable={"nuwa.server": 3})
    assert key[0] == "strategy"
    assert "3 of the 5 servers of nuwa.server at once leave 2, and a majority is 3" in text


def test_an_outage_can_be_allowed():
    assert [batch.count for batch in _plan(_package("nuwa"), max_unavailable={"nuwa.server": 3}, allow_outage=True)] == [
        3,
        2,
    ]


@pytest.mark.slow
@given(st.integers(3, 9), st.integers(1, 4))
def test_no_batch_of_a_group_leaves_less_than_a_majority(servers: int, at_once: int):
    role = Role("nuwa.server", MACHINES[:servers], is_group=True)
    try:
        batches = _plan(_package("nuwa"), roles=(role,), max_unavailable={role.name: at_once})
    except PlanRejected:
        assert 2 * (servers - at_once) <= servers
    else:
        assert sum(batch.count for batch in batches) == servers
        assert all(2 * (servers - batch.count) > servers for batch in batches)


# Other roles


@given(st.integers(1, 20), st.floats(0.01, 1), st.integers(0, 3))
def test_batches_are_within_one_rack_and_below_the_share_and_leave_nobody_out(count: int, share: float, canary: int):
    role = Role("pangu.chunkserver", MACHINES[:count], is_group=False)
    batches = _plan(_package("pangu"), roles=(role,), batch=share, canary=canary)
    assert [machine for batch in batches for machine in batch.machines] == list(role.machines)
    for batch in batches:
        assert batch.is_canary or len(batch.machines) <= max(1, share * count + 1e-9)
        assert batch.is_canary or len({parse_rack(machine) for machine in batch.machines}) == 1


def test_the_share_is_rounded_down_as_in_a_rolling_update():
    """Kubernetes rounds maxUnavailable down: of 10 replicas 25 % are 2, so that 8 stay available."""
    role = Role("pangu.chunkserver", tuple(f"r0/m{place}" for place in range(10)), is_group=False)
    assert compute_max_concurrent(role, StrategyConfig(batch=0.25)) == 2
    batches = _plan(_package("pangu"), roles=(role,), batch=0.25, canary=0)
    assert [len(batch.machines) for batch in batches] == [2] * 5


@pytest.mark.parametrize(("canaries", "share"), [(1, 0.01), (5, 0.05)])
def test_a_canary_lets_only_its_share_of_the_errors_through(canaries: int, share: float):
    """SRE Workbook, chapter 16: of a version that fails 20 % of the requests, a canary of 5 % shows users 1 %."""
    role = Role("pangu.chunkserver", tuple(f"r{place // 10}/m{place % 10}" for place in range(100)), is_group=False)
    first = _plan(_package("pangu", errors=0.2), roles=(role,), canary=canaries)[0]
    assert first.is_canary
    assert 0.2 * len(first.machines) / len(role.machines) == pytest.approx(0.2 * share)


# Rejections and the first installation


def test_what_is_not_in_the_database_is_rejected():
    assert "there is no module ots" in _rejection_reason(_package("ots"))[1]
    with pytest.raises(PlanRejected, match=r"no release 1\.2 of nuwa is in the database; there is 1\.1"):
        plan_rollout({"nuwa": "1.2"}, INSTALLED, ROLES, [_package("nuwa")], StrategyConfig())


def test_a_release_without_a_rollback_needs_an_operator():
    key, text = _rejection_reason(_package("nuwa", can_roll_back=False))
    assert (key, "nuwa 1.1 has no rollback" in text) == (("releases", "nuwa"), True)
    assert _plan(_package("nuwa", can_roll_back=False), on_alarm="pause")


def test_a_bare_platform_gets_each_role_at_once():
    batches = plan_deployment(INSTALLED, ROLES)
    assert [batch.role for batch in batches] == [
        "nuwa.package", "nuwa.server", "pangu.package", "pangu.master", "pangu.chunkserver",
    ]  # fmt: skip
    assert all(batch.count == len(batch.machines) and not batch.soak_ns for batch in batches)
