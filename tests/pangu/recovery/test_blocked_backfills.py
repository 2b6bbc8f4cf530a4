"""Under ``crush``, a piece waits if its group has no disk for it or that disk is full. It is not copied elsewhere."""

from dataclasses import replace
from functools import cache

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.experiments.planning.model import RepairOutcome
from feitian_sim.kernel import MINUTE
from feitian_sim.pangu.facts.core import ChunkStatus
from feitian_sim.pangu.facts.stripes import StripeStatus
from feitian_sim.pangu.invariants.files import ReplicasComeBack
from feitian_sim.pangu.invariants.stripes import PiecesComeBack
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import build, load_text
from tests.support.layouts import compute_usable_tb, find_outcome

MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])
#: Each of the 48 chunks has one replica in each rack.
THREE_RACKS = """\
name: gaps
duration: 1h
sample_every: 5m
cluster:
  racks: 3
  machines_per_rack: 3
  machine: {disks: 2}
pangu:
  chunk_size: 1MiB
  placement: {kind: crush, groups: 16}
  dataset: {bytes: 48MiB, file_size: 1MiB}
  heartbeat: {timeout: 10s}
  repair: {dispatch_cost: 0s}
"""
#: Each stripe has two pieces in each of three racks, and none in the fourth.
TWO_STEPS = ("cluster.racks=4", "pangu.redundancy=rs-4-2", "pangu.spread={rack: 2}", "pangu.dataset.file_size=4MiB")
RULES = pytest.mark.parametrize("rule", [(), TWO_STEPS], ids=["one-step", "two-steps"])
RACK = "{machine: [r2/m0, r2/m1, r2/m2], mode: all}"
TWO_MACHINES = "{machine: [r2/m0, r2/m1], mode: all}"
NO_DISK = "the CRUSH rule has no disk for these placement groups"
STAYS_IN_RACK = "CRUSH does not leave a rack that it has chosen"
MISSING = "pangu.under_replicated_chunks_count"
REPAIRED = "pangu.replicas_repaired_count"


def lose(target: str, replace_after: str = "null") -> str:
    return f"faults=[{{kind: machine-loss, at: 10s, replace_after: {replace_after}, target: {target}}}]"


@cache
def run(model: str, *settings: str):
    return build(load_text(THREE_RACKS, overrides=[f"pangu.model={model}", *settings])).run()


def find_message(result, code: str) -> str:
    return next((diagnostic.message for diagnostic in result.diagnostics if diagnostic.code == code), "")


def count_lost(result) -> int:
    return int(result.tables.read_column("pangu.replicas_lost", "replicas").sum())


@pytest.mark.slow
@MODELS
@RULES
def test_the_pieces_of_a_lost_rack_stay_missing_and_the_result_says_why(model: str, rule: tuple[str, ...]):
    result = run(model, *rule, lose(RACK))
    assert result.metrics[MISSING] > 0
    assert not result.metrics.get(REPAIRED)
    assert result.metrics["pangu.repair_limit_no_target_ratio"] > 0.99
    message = find_message(result, "redundancy-not-restored")
    assert NO_DISK in message
    assert (STAYS_IN_RACK in message) == bool(rule)


@pytest.mark.slow
@MODELS
@RULES
def test_they_are_backfilled_when_the_rack_is_replaced(model: str, rule: tuple[str, ...]):
    result = run(model, *rule, lose(RACK, replace_after="20m"))
    assert result.metrics[MISSING] == 0
    assert result.metrics[REPAIRED] == count_lost(result)
    assert 1200 < result.metrics["pangu.time_at_risk_s"] < 1300


@pytest.mark.slow
@MODELS
def test_a_rack_with_one_machine_left_gets_one_of_its_two_pieces(model: str):
    stripes = count_lost(run(model, *TWO_STEPS, lose(RACK))) // 2
    result = run(model, *TWO_STEPS, lose(TWO_MACHINES))
    assert count_lost(result) - result.metrics[REPAIRED] == stripes


@pytest.mark.slow
@MODELS
@RULES
def test_a_drain_without_another_place_does_not_finish(model: str, rule: tuple[str, ...]):
    result = run(model, *rule, "duration=5m", f"operations=[{{kind: machine-drain, at: 10s, target: {RACK}}}]")
    assert not result.metrics.get("pangu.moves_count")
    assert NO_DISK in find_message(result, "drain-blocked")


@pytest.mark.slow
@MODELS
def test_a_blocked_drain_continues_when_a_rack_joins(model: str):
    joins = "{kind: machine-add, at: 2m, target: {machine: [r3/m0, r3/m1, r3/m2], mode: all}}"
    result = run(
        model, "cluster.racks=4", "duration=5m", f"operations=[{{kind: machine-drain, at: 10s, target: {RACK}}}, {joins}]"
    )
    drained_s = result.tables.read_column("pangu.drained", "time_s")
    assert len(drained_s) == 3
    assert drained_s.min() > 120
    assert NO_DISK in result.tables.read_column("pangu.drain_blocked", "reason")[0]


@pytest.mark.slow
@MODELS
def test_a_group_with_a_gap_does_not_keep_its_other_replicas_from_moving(model: str):
    drain = "operations=[{kind: machine-drain, at: 2m, target: {machine: r1/m1}}]"
    result = run(model, "duration=5m", lose(RACK), drain)
    assert result.tables.count("pangu.drained") == 1
    assert result.metrics[MISSING] == 48


@pytest.mark.slow
@MODELS
def test_a_group_waits_for_room_on_its_own_disk(model: str):
    """Under this seed, CRUSH maps both groups to one disk of the last machine. It holds 32 of the 48 replicas."""
    settings = ("pangu.placement.groups=2", "cluster.machine.disk.capacity=32MiB", "seed=2")
    result = run(model, *settings, lose(TWO_MACHINES))
    assert result.metrics[MISSING] == 16
    assert result.metrics["pangu.repair_limit_disk_space_ratio"] > 0.99
    assert "the disks are full where CRUSH maps" in find_message(result, "redundancy-not-restored")
    assert run(model, *settings, lose(TWO_MACHINES, replace_after="20m")).metrics[MISSING] == 0


@pytest.mark.slow
@MODELS
@RULES
def test_writes_to_a_group_with_a_gap_stay_degraded_until_it_has_a_disk(model: str, rule: tuple[str, ...]):
    settings = (
        *rule,
        "duration=5m",
        "pangu.placement.groups=1",
        f"pangu.min_pieces={4 if rule else 2}",
        *(["pangu.coding.on_write=true"] if rule else []),
        "load=[{kind: write, file_size: 1MiB, start: 60s, limit: 5, arrival: {kind: poisson, rate: 1/s}}]",
    )
    blocked = run(model, *settings, lose(RACK))
    assert blocked.metrics["pangu.operations_failed_count"] == 0
    assert blocked.metrics[MISSING] >= 48 + 5
    assert not blocked.metrics.get(REPAIRED)
    replaced = run(model, *settings, lose(RACK, replace_after="3m"))
    assert replaced.metrics[MISSING] == 0
    assert replaced.metrics[REPAIRED] == (2 * (12 + 5) if rule else 48 + 5)


@pytest.mark.slow
@RULES
def test_the_assessment_agrees_that_a_rack_cannot_be_rebuilt(rule: tuple[str, ...]):
    loaded = load_text(THREE_RACKS, overrides=list(rule))
    assert find_outcome(loaded, "rack") is RepairOutcome.NO_PLACE
    assert find_outcome(loaded, "machine") is RepairOutcome.REPAIRED


@pytest.mark.slow
def test_a_loss_with_a_few_gaps_still_needs_room_for_the_other_groups():
    """With few tries, some groups of a lost machine find no disk. The others fill the two machines beside it."""
    placement = "pangu.placement={kind: crush, groups: 256, attempts: 15}"
    loaded = load_text(THREE_RACKS, overrides=[placement])
    assert find_outcome(loaded, "machine") is RepairOutcome.NO_PLACE
    assert compute_usable_tb(loaded, "machine") < 0.8 * compute_usable_tb(loaded)


@RULES
def test_the_invariants_accept_only_the_pieces_that_are_blocked(rule: tuple[str, ...]):
    platform = build(load_text(THREE_RACKS, overrides=["duration=5m", *rule, lose(RACK)]))
    statuses = []
    for kind in (ChunkStatus, StripeStatus):
        platform.sim.facts.subscribe(kind, lambda _, status: statuses.append(status))
    platform.sim.final_probes.append(platform.cell(PanguCell).truth.emit_chunks)
    platform.run()
    core = [f"r{rack}/m{machine}" for rack in (0, 1, 3) for machine in range(3)]
    config = CheckConfig.model_validate({"converge": "4s", "liveness": {"after": "2s", "core": core}})
    invariant = PiecesComeBack(config) if rule else ReplicasComeBack(config)
    status = max(statuses, key=lambda status: status.blocked)
    assert status.blocked == (2 if rule else 1)
    check = invariant.build_subscriptions()[status.kind]
    check(MINUTE, status)
    with pytest.raises(InvariantViolated):
        check(MINUTE, replace(status, blocked=status.blocked - 1))
