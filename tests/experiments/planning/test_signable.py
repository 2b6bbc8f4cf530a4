"""What an operator checks before signing a plan: today's risks, hidden costs, the catalogue, and what was run."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.experiments.planning.alternatives import layouts
from feitian_sim.experiments.planning.designs import CAPACITY_SECTIONS, assess_cluster
from feitian_sim.experiments.planning.document import MIGRATION_FITS
from feitian_sim.experiments.planning.evaluation import Evaluator
from feitian_sim.experiments.planning.formulas import NINES
from feitian_sim.experiments.planning.outline import draw_outline, find_weaker_level
from feitian_sim.experiments.runs.task import Task
from feitian_sim.experiments.studies.incidents import AT_RISK
from feitian_sim.pangu.redundancy import Replication
from feitian_sim.report.kinds.plan import describe_decision
from feitian_sim.report.renderers.terminal import format_screen
from feitian_sim.scenario import load
from tests.support.paths import TEST_DATA
from tests.support.plan_steps import execute
from tests.support.small_plan import SMALL
from tests.support.studies import plan
from tests.tools.plans.formulas import check_formulas

SHARED_HOSTS = TEST_DATA / "plans" / "plan-screen-ignores-shared-hosts.yaml"
KINDS = TEST_DATA / "plans" / "plan-cannot-buy-a-new-kind.yaml"
KEEP = "plan.keep=[redundancy, placement, repair]"
TB = 1e12


@pytest.fixture
def small(tmp_path: Path) -> Path:
    path = tmp_path / "small.yaml"
    path.write_text(SMALL)
    return path


@pytest.mark.slow
def test_room_to_rebuild_counts_the_imbalance_once(tmp_path: Path) -> None:
    """A zone has 5 TB, spread over its machines, of which six have 0.8 TB. Chunks add 2 % of noise."""
    loaded = load(TEST_DATA / "plans" / "rebuild-room-counts-imbalance-twice.yaml", ["pangu.placement=rack-spread"])
    assessed, _ = execute(assess_cluster(loaded, tmp_path, CAPACITY_SECTIONS))
    assert assessed.usable_bytes == pytest.approx(6 * 0.8 * 0.85 * TB, rel=0.025)


@pytest.mark.slow
def test_a_pool_whose_failure_domain_is_the_disk_has_three_nines_and_a_free_remedy(tmp_path: Path) -> None:
    """A host has 3 of the 6 pieces of 1.5 % of the stripes, which are lost whole; times 8 hosts, 1 % a year."""
    today = load(SHARED_HOSTS)
    assert Evaluator(today, tmp_path).predict_valid(0)[NINES].value == pytest.approx(2.92, abs=0.02)
    # Nothing can hold this growth, so only today's cluster is assessed.
    settings = "plan.buy.max=0", "plan.growth.data=900%/year", "plan.keep=[redundancy, placement, spread, repair]"
    screen = " ".join(
        format_screen(describe_decision(plan(SHARED_HOSTS, overrides=settings, output=tmp_path).details)).split()
    )
    assert "The loss of one machine or one rack destroys data. With pangu.spread: {machine: 1}" in screen
    assert ("pangu.spread={machine: 1}",) in [layout.settings for layout in layouts(today)]
    assert not any("spread" in str(layout) for layout in layouts(load(SHARED_HOSTS, ["plan.keep=spread"])))


@pytest.mark.parametrize(
    ("setting", "valid"),
    [
        ("seed=1", {AT_RISK, NINES}),
        ("pangu.spread={machine: 2}", set()),
        ("cluster.zones=2", set()),
        ("pangu.repair.lazy_below=5", set()),
        ("faults[0].target={_replace: true, rack: r0}", {AT_RISK}),
        ("plan.incident={kind: rack-power-loss, at: 1m, duration: 1h, target: {rack: r0}}", {NINES}),
    ],
)
def test_a_formula_gives_no_figure_outside_its_domain(tmp_path: Path, setting: str, valid: set[str]) -> None:
    evaluator = Evaluator(load(SHARED_HOSTS, ["pangu.spread={machine: 1}", setting], lint=False), tmp_path)
    evaluator.screen.learn(evaluator.policy, evaluator.formulas, 0, 1, {"pangu.read_latency_s.p99": (0.1, None)})
    assert evaluator.predict_valid(1).keys() - {"durability.lost_bytes"} == valid


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 9, 10])
def test_the_formulas_agree_with_runs_on_a_mixed_cluster(tmp_path: Path, seed: int) -> None:
    line, problems = check_formulas(seed, tmp_path)
    assert "fill" in line
    assert not problems


@pytest.mark.slow
def test_a_code_that_stops_without_a_zone_is_weaker_than_replicas() -> None:
    """Without a third of their pieces, replicas have their minimum of 2, and 4+2 is below its 5."""
    zoned = "cluster.racks=9", "cluster.zones=3"
    replicated = [*zoned, "pangu.redundancy=replicas-3", "pangu.spread={_replace: true, zone: 1}"]
    replicas = draw_outline(load(SHARED_HOSTS, replicated), 0).survival
    code = draw_outline(load(SHARED_HOSTS, [*zoned, "pangu.spread={_replace: true, zone: 2}"]), 0).survival
    assert (find_weaker_level(code, replicas), find_weaker_level(replicas, code)) == ("zone", "")


@pytest.mark.parametrize(
    ("setting", "limit", "duration_s"),
    [
        # 4 TB are read, and 6 TB written, of which five sixths cross a NIC.
        ("pangu.repair={per_cluster: 1, dispatch_cost: 0s}", "pangu.repair.per_cluster", 6 * TB / 50e6),
        ("cluster.machine.nic=80Mbit/s", "the NICs", 10 * TB * 5 / 6 / 60e6),
        ("cluster.network={kind: tree, uplink: 8Mbit/s}", "the rack uplinks", 10 * TB * 5 / 6 / 6e6),
        ("cluster.zones={count: 2, bandwidth: 8Mbit/s}", "the links between zones", 10 * TB * 5 / 6 / 4e6),
    ],
)
def test_a_migration_obeys_throttles_and_links(small: Path, setting: str, limit: str, duration_s: float) -> None:
    today = load(small, ["pangu.redundancy=rs-4-2", setting], lint=False)
    migration = Evaluator(today, small.parent, old_scheme=Replication(3)).estimate_reencoding(0)
    assert (migration.limit, migration.min_duration_s) == (limit, pytest.approx(duration_s))


@pytest.mark.parametrize(("overlap", "peak_tb"), [("null", 12 + 6), ("10%", 12 + 0.6)])
def test_a_migration_needs_its_space(small: Path, overlap: str, peak_tb: float) -> None:
    settings = (
        "pangu.redundancy=rs-4-2",
        "pangu.coding.on_write=true",
        f"plan={{_replace: true, migration_overlap: {overlap}}}",
    )
    evaluator = Evaluator(load(small, settings, lint=False), small.parent, old_scheme=Replication(3))
    for factor, result in ((0.99, "missed"), (1.01, "met")):
        fits, _ = evaluator.check_migration(0, usable_bytes=factor * peak_tb * TB / 1.5)
        assert (fits.expectation.text, fits.result) == (MIGRATION_FITS, result)


@pytest.mark.slow
def test_a_plan_buys_a_kind_that_the_cluster_does_not_have(tmp_path: Path) -> None:
    """7.2 TB need 25.4 TB of disks after a loss, and there are 24. Two of either kind are enough, so prices decide."""
    settings = "sweep={_replace: true}", "load=[]", "expect=[]", "pangu.dataset.bytes=6TB", "pangu.chunk_size=1GiB"
    answers = []
    for price in (5000, 1000):
        overrides = *settings, f"cluster.machines[1].machine.price_usd={price}"
        decision = plan(KINDS, overrides=overrides, confirm=False, output=tmp_path).details
        answers.append((decision.chosen.kind, decision.chosen.is_today))
        assert decision.confirmation is None
        assert "confirm" not in " ".join(decision.assumptions)
    assert answers == [("slow", True), ("fast", True)]


@pytest.mark.slow
def test_faster_repair_is_measured_and_a_costly_policy_is_given_up(small: Path) -> None:
    """One copy at a time restores 1.5 TB in over 8 h, so today's policy needs more than twice the machines."""
    small.write_text(SMALL.replace("model: batched", "model: batched, request_budget: 3000, repair: {per_cluster: 1}"))
    settings = (
        "plan={_replace: true, horizon: 0s, keep: [redundancy, placement]}",
        "pangu.dataset.bytes=3TB",
        "pangu.chunk_size=1GiB",
    )
    decision = plan(small, overrides=(*settings, "expect=[pangu.time_at_risk_s < 3h]"), output=small.parent).details
    chosen, today = decision.variants
    assert (chosen.candidate.units, max(candidate.units for candidate in today.evaluated)) == (0, 3)
    effect = decision.repair_effect
    assert effect.before[AT_RISK].value > 8 * 3600 > 3 * 3600 > effect.after[AT_RISK].value
    text = " ".join(format_screen(describe_decision(decision), everything=True).split())
    assert "the p99 of reads from" in text
    assert f"The search gave up on {today.name} (today)" in text


@pytest.mark.slow
def test_a_changed_question_reuses_the_simulations(small: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    first = plan(small, overrides=(KEEP, "expect=[pangu.time_at_risk_s < 3d]"), output=small.parent)
    monkeypatch.setattr(Task, "execute", lambda _: pytest.fail("a run was repeated"))
    changed = "expect=[pangu.time_at_risk_s < 2d]", "plan.buy.max=20", "cluster.costs.machine_usd=1"
    second = plan(small, overrides=(KEEP, *changed), confirm=False, output=small.parent)
    assert second.directory != first.directory
    assert second.details.evaluations


def test_import_does_not_call_a_cluster_safe_whose_replicas_share_a_machine(tmp_path: Path) -> None:
    disks = [
        {"id": n, "name": f"osd.{n}", "device_class": "ssd", "kb": 150_000_000, "kb_used": 40_000_000} for n in range(3)
    ]
    buckets = [
        {"id": -1, "name": "default", "type": "root", "children": [-2, -3]},
        {"id": -2, "name": "a", "type": "host", "children": [0, 1]},
        {"id": -3, "name": "b", "type": "host", "children": [2]},
    ]
    (tmp_path / "tree.json").write_text(json.dumps({"nodes": buckets + disks}))
    assert "67% of the used bytes" in import_ceph([tmp_path / "tree.json"]).shared_replicas


@pytest.mark.slow
def test_no_latency_is_confirmed_on_overloaded_disks(small: Path) -> None:
    """Short windows gave a p99 of 1.4 s for a true 4.2 s at such a load."""
    reads = "load=[{kind: read, read_size: 64KiB, arrival: {kind: poisson, rate: 100000/s}}]"
    settings = reads, "plan.horizon=0s", "expect=[pangu.read_latency_s.p99 < 1h]"
    evaluation, tasks = execute(Evaluator(load(small, settings, lint=False), small.parent).evaluate(0))
    # The only task assesses the capacity.
    assert (evaluation.is_met, tasks, "too busy" in evaluation.notes["incident"]) == (False, 1, True)
