"""Two boots of one member: the superseded boot of a host that is cut off runs beside the next."""

from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.scenario import build, load
from feitian_sim.services.rds.lease import format_primary_service, format_replicas_service
from feitian_sim.services.rds.member import Member
from feitian_sim.services.rds.wiring import RdsCell
from tests.support.paths import REPOSITORY
from tests.support.services.rds_harness import FakeInstance, RdsHarness

_DATA = REPOSITORY / "tests" / "data" / "services"
_SCENARIO = _DATA / "ecs-hosts-cut-off-from-their-masters.yaml"


@pytest.mark.slow
def test_a_member_serves_until_it_is_fenced_and_is_not_promoted_afterwards():
    platform = build(load(_SCENARIO))
    downs: list[tuple[int, Any]] = []
    promotions: list[tuple[int, str]] = []
    platform.sim.facts.subscribe("ecs.instance_down", lambda now_ns, fact: downs.append((now_ns, fact)))
    platform.sim.facts.subscribe("rds.primary_ready", lambda now_ns, fact: promotions.append((now_ns, fact.member)))
    platform.sim.run_until(160 * SECOND)
    # The hosts' lease ends at 42 s, and the master gives up their boots at 48 s.
    first_ns = [now_ns for now_ns, fact in downs if (fact.host, fact.boot) == ("r1/m4", 1)]
    assert len(first_ns) == 3
    assert all(48 * SECOND < now_ns < 55 * SECOND for now_ns in first_ns)
    (fenced_ns,) = [now_ns for now_ns, fact in downs if (fact.instance, fact.boot) == ("i-rds-db-1", 2)]
    assert fenced_ns > 135 * SECOND, "boot 2 meets the fence only when it has won the election"
    assert [member for _, member in promotions] == ["db-1", "db-2", "db-1"]
    assert promotions[-1][0] > fenced_ns


@pytest.mark.slow
def test_a_primary_does_not_take_its_own_next_boot_for_its_standby():
    platform = build(load(_DATA / "rds-primary-counts-its-own-next-boot-as-standby.yaml"))
    answered_lsns: list[int] = []
    promotions: list[tuple[int, int]] = []
    platform.sim.facts.subscribe("rds.commit_answered", lambda _, fact: answered_lsns.append(fact.lsn))
    platform.sim.facts.subscribe(
        "rds.primary_ready", lambda _, fact: promotions.append((fact.lsn, max(answered_lsns, default=0)))
    )
    platform.sim.run_until(70 * SECOND)
    _, (inherited_lsn, answered_lsn) = promotions
    assert inherited_lsn >= answered_lsn > 0


@pytest.mark.slow
def test_a_replica_stays_offered_when_its_superseded_boot_returns():
    platform = build(load(_DATA / "superseded-replica-takes-the-registration-away.yaml"))
    platform.sim.run_until(100 * SECOND)
    (replica,) = platform.context.cell(RdsCell).program.list_replicas("db")
    assert replica.boot == 2
    assert list(platform.context.cell(NuwaCell).list_addresses(format_replicas_service("db"))) == [replica.address]


@pytest.mark.slow
def test_the_check_allows_the_loss_of_a_commit_that_a_superseded_standby_had_only_in_memory():
    platform = build(load(_DATA / "rds-superseded-standby-acknowledges-from-memory.yaml"))
    answered_lsns: list[int] = []
    inherited_lsns: list[int] = []
    platform.sim.facts.subscribe("rds.commit_answered", lambda _, fact: answered_lsns.append(fact.lsn))
    platform.sim.facts.subscribe("rds.primary_ready", lambda _, fact: inherited_lsns.append(fact.lsn))
    platform.sim.run_until(70 * SECOND)
    assert answered_lsns == [1]
    assert inherited_lsns == [0, 0]


def boot_beside(harness: RdsHarness, name: str) -> Member:
    """Boot a member again on another machine, and leave its earlier boot running. The disks here have no fence."""
    instance = FakeInstance(harness, name, 100, harness.datacenter.machine("r4/m2"), name)
    harness.instances[name] = instance
    harness.program.start(instance)
    harness.run(1)
    return harness.member(name)


@pytest.mark.slow
def test_only_the_latest_boot_of_a_replica_is_followed_and_offered():
    harness = RdsHarness(replicas=1)
    earlier = harness.member("db-replica-1")
    later = boot_beside(harness, "db-replica-1")
    harness.do(harness.client().transaction(lambda transaction: transaction.insert("t", (1,), {})))
    harness.run(10)
    assert (earlier.applied_lsn, later.applied_lsn) == (0, 1)
    assert list(harness.nuwa.list_addresses(format_replicas_service("db"))) == [later.address]

    # The process of the earlier boot restarts, and registers again.
    earlier.instance.process.kill()
    earlier.instance.process.start()
    harness.run(1)
    assert list(harness.nuwa.list_addresses(format_replicas_service("db"))) == [later.address]
    assert harness.program.list_replicas("db") == [later]


@pytest.mark.slow
def test_a_superseded_boot_does_not_withdraw_the_entry_of_the_primary():
    harness = RdsHarness(standby=False)
    earlier = harness.member("db-1")
    later = boot_beside(harness, "db-1")
    earlier.pause(lambda: None)
    harness.run(2)
    assert later.is_primary
    # As after an error of its disks.
    earlier.lease.withdraw()
    harness.run(1)
    assert list(harness.nuwa.list_addresses(format_primary_service("db"))) == [later.address]
