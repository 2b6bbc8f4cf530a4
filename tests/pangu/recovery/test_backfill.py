"""Under ``crush`` the placement group is the unit of repair, joins and drains, in both models."""

from functools import cache

import numpy as np
import pytest

from feitian_sim.kernel import MIB, Simulation
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.crush import CrushPlacement
from feitian_sim.pangu.placement.group_map import GroupMap
from feitian_sim.pangu.recovery import backfill
from feitian_sim.pangu.risk.incidents import Episode, _share_in_batches
from feitian_sim.scenario import build, load, load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from tests.support.paths import TEST_DATA
from tests.support.utilisation import list_shown_keys

CASES = TEST_DATA / "storage"
#: The hand values of the cases are for copies of 30 MB/s.
AT_30_MB_S = ("pangu.repair.rate=30MB/s", "pangu.repair.dispatch_cost=0s")
MODELS = ("explicit", "batched")
#: A copy of a replica takes one second: no disk or link limits it.
SMALL = """\
name: backfill
duration: 1h
sample_every: 10m
cluster:
  racks: 8
  machines_per_rack: 1
  machine:
    disks: 3
    nic: 100Gbit/s
    disk: {read_bandwidth: 20GB/s, write_bandwidth: 20GB/s, seek: 1us, sync_latency: 0s}
pangu:
  chunk_size: 1MiB
  placement: {kind: crush, groups: 32, balancer: true}
  dataset: {bytes: 320MiB, file_size: 1MiB}
  heartbeat: {timeout: 10s}
  repair: {rate: 1MiB/s, dispatch_cost: 0s, per_cluster: 1000}
"""
DISK_FAILS = "faults=[{kind: disk-fail, at: 10s, target: {disk: r5/m0/d0}}]"
DISK_IS_REPLACED = "faults=[{kind: disk-fail, at: 10s, replace_after: 20m, target: {disk: r5/m0/d0}}]"
SERVER_JOINS = "operations=[{kind: machine-add, at: 10s, target: {machine: r5/m0}}]"
SERVER_LEAVES = "operations=[{kind: machine-decommission, at: 10s, target: {machine: r5/m0}}]"
SERVERS_ARE_LOST = "faults=[{kind: machine-loss, at: 10s, target: {machine: [r5/m0, r6/m0], mode: all}}]"
CODE = "pangu.redundancy=rs-4-2"


@cache
def run(model: str, *settings: str):
    return build(load_text(SMALL, overrides=[f"pangu.model={model}", *settings])).run()


def run_case(name: str, *settings: str):
    return build(load(CASES / f"{name}.yaml", [*AT_30_MB_S, *settings])).run()


def create_map(racks: int = 8, disks: int = 3, groups: int = 256) -> GroupMap:
    view = ClusterView(
        [f"s{rack}" for rack in range(racks)], range(racks), [0] * racks, [disks << 30] * racks, [disks] * racks
    )
    view.alive[:] = True
    policy = CrushPlacement(groups=groups)
    policy.prepare(view, 3, Simulation(1).stream("policy"))
    return policy.create_group_map()


def test_only_the_groups_of_a_lost_disk_are_remapped_and_they_return():
    group_map = create_map()
    start = group_map.disks.copy()
    groups, _ = group_map.remap(np.arange(24) != 7)
    assert groups.tolist() == np.flatnonzero((start == 7).any(axis=1)).tolist()
    # CRUSH closes the gap, so the others may change their positions.
    has_stayed = (start[:, :, np.newaxis] == group_map.disks[:, np.newaxis, :]).any(axis=2)
    assert (~has_stayed == (start == 7)).mean() > 0.99
    assert (np.diff(np.sort(group_map.disks // 3), axis=1) > 0).all()
    assert len(np.unique(group_map.disks[start == 7])) > 12
    group_map.remap(np.ones(24, dtype=np.bool_))
    assert (group_map.disks == start).all()


def plan(*groups: tuple[int, int, int], disk_slots: int = 1, steps: int = 1) -> backfill.BackfillPlan:
    """Plan the repair of groups, each given as (primary, target, urgency), on eight servers with one disk."""
    group_map = create_map(disks=1)
    primaries, targets, urgencies = np.repeat(groups, steps, axis=0).T
    numbers = np.repeat(np.arange(len(groups)), steps)
    group_map.disks[numbers] = np.column_stack([primaries, np.full(len(numbers), 7), targets])
    disks = group_map.disks[numbers]
    disks[:, 2] = -1
    every = np.ones(len(numbers), dtype=np.bool_)
    none = np.full(len(numbers), -1)
    wanted = backfill.Wanted(np.arange(len(numbers)), numbers, disks, every, every, urgencies, none, none)
    slots = np.full(8, disk_slots)
    return backfill.plan_backfills(group_map, wanted, disk_slots=disk_slots, server_slots=slots, cluster_slots=99)


def list_rounds(planned: backfill.BackfillPlan) -> list[list[int]]:
    """Return the rows that are copied in each round, if all steps take equally long."""
    rounds = []
    while backfill.has_step(planned.queues):
        steps = []
        while backfill.has_step(planned.queues):
            steps.append(planned.steps[backfill.take_step(planned.backfills, planned.queues)])
        rounds.append(sorted(step.row for step in steps))
        for step in steps:
            backfill.end_step(planned.backfills, planned.queues, step)
    return rounds


@pytest.mark.slow
def test_a_group_keeps_the_slot_of_its_primary_while_it_waits_for_its_target():
    groups = (0, 1, 1), (2, 1, 2), (2, 3, 3)
    assert list_rounds(plan(*groups)) == [[0], [1], [2]]
    assert list_rounds(plan(*groups, disk_slots=2)) == [[0, 1, 2]]


def test_a_group_gives_way_to_a_more_urgent_one_between_its_steps():
    """The second group reaches its target when the single step of the first has ended. The third has begun by then."""
    planned = plan((0, 1, 1), (0, 3, 2), (2, 3, 3), steps=3)
    planned.backfills["end"][0] = 1
    assert list_rounds(planned) == [[0, 6], [3], [4], [5], [7], [8]]


#: The rate of 30 MB/s in the following calculations is that of a disk without its log.
LOG_ON_SSD = "pangu.commit_seeks=0"


@pytest.mark.slow
def test_an_osd_of_120_is_repaired_as_by_the_model_of_cephs_reservations():
    """102 groups of 9.8 GB take 326 s each, and the reservations need four to six such rounds."""
    result = run_case("ceph-groups-repair-in-parallel", LOG_ON_SSD, "pangu.max_pieces=50000")
    assert 21.5 * 60 < result.metrics["pangu.restore_after_detection_s"] - 600 < 34 * 60


@pytest.mark.slow
@pytest.mark.parametrize(("groups", "group_bytes", "rounds"), [(32, 187.5e9, (1, 2)), (128, 46.9e9, (1, 2, 3))])
def test_a_repair_takes_whole_groups(groups: int, group_bytes: float, rounds: tuple[int, ...]):
    settings = f"pangu.placement.groups={groups}", "pangu.max_pieces=15000", "seed=1"
    repair_s = (
        run_case("crush-repair-ignores-group-count", LOG_ON_SSD, *settings).metrics["pangu.restore_after_detection_s"]
        - 600
    )
    assert any(repair_s == pytest.approx(count * group_bytes / 30e6, rel=0.03) for count in rounds)


@pytest.mark.slow
def test_a_host_that_joins_gets_its_share_at_the_rate_of_its_disks():
    """CRUSH also moves some groups between the old hosts. Those copies run beside the others."""
    group_map = BatchedRuns(load(CASES / "crush-join-moves-nothing.yaml")).layout.policy.create_group_map()
    moved_count = (group_map.find_left_disks(*group_map.remap(np.ones(54, dtype=np.bool_))) >= 0).sum()
    result = run_case("crush-join-moves-nothing", LOG_ON_SSD)
    assert 18e12 / 9 < result.metrics["pangu.balance_moved_bytes"] == pytest.approx(moved_count * 6e12 / 2048, rel=0.02)
    assert result.metrics["pangu.balancing_s"] == pytest.approx(2e12 / (6 * 30e6), rel=0.12)
    assert "pangu.repair.rate" in list_shown_keys(result, "balance")
    assert not result.warnings


@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize(("settings", "copy_s"), [((), 1), ((CODE,), 2)])
def test_one_group_is_copied_one_chunk_at_a_time(model: str, settings: tuple[str, ...], copy_s: float):
    """The primary of a code reads four pieces at once, and then sends a fifth on."""
    one_group = "pangu.placement.groups=1", "pangu.dataset.bytes=40MiB"
    faults = (f"faults=[{{kind: machine-loss, at: 10s, target: {{machine: r{rack}/m0}}}}]" for rack in range(8))
    outcomes = (run(model, fault, *one_group, *settings).metrics for fault in faults)
    metrics = next(metrics for metrics in outcomes if metrics.get("pangu.repaired_bytes"))
    assert metrics["pangu.restore_after_detection_s"] == pytest.approx(
        metrics["pangu.repaired_bytes"] / MIB * copy_s, rel=0.02
    )


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_a_replaced_disk_gets_its_groups_back_one_at_a_time(model: str):
    metrics = run(model, DISK_IS_REPLACED).metrics
    assert metrics["pangu.balance_moved_bytes"] == metrics["pangu.repaired_bytes"] > 0
    assert metrics["pangu.balancing_s"] == pytest.approx(metrics["pangu.repaired_bytes"] / MIB, rel=0.02)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_a_disk_that_is_replaced_during_its_repair_gets_the_rest_directly(model: str):
    """Each replica is restored once. Those that have gone elsewhere, or were on their way, move back."""
    metrics = run(model, DISK_IS_REPLACED.replace("20m", "4500ms")).metrics
    lost_bytes = run(model, DISK_FAILS).metrics["pangu.repaired_bytes"]
    assert 0 < metrics["pangu.balance_moved_bytes"] < metrics["pangu.repaired_bytes"] == lost_bytes


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_the_slots_of_a_server_are_divided_among_its_disks(model: str):
    """With one slot the new server sets the pace, by default its busiest disk, and with many slots the longest group."""
    loaded = load_text(SMALL, overrides=["pangu.model=batched", SERVER_JOINS])
    group_map = BatchedRuns(loaded).layout.policy.create_group_map()
    before = build(loaded).pangu.table.arrays.disks.astype(np.int32)
    groups = group_map.find_groups(before, np.arange(len(before)))
    group_map.remap(np.ones(24, dtype=np.bool_))
    after = group_map.disks[groups]
    is_copied = (after[:, :, np.newaxis] != before[:, np.newaxis, :]).all(axis=2)
    server_s = np.bincount(after[is_copied] // 3).max()
    disk_s = np.bincount(after[is_copied]).max()
    group_s = np.bincount(groups, is_copied.sum(axis=1)).max()
    assert server_s > disk_s > group_s
    durations_s = [
        run(model, SERVER_JOINS, *settings).metrics["pangu.balancing_s"]
        for settings in (("pangu.repair.per_server=1",), (), ("pangu.repair.per_server=24",))
    ]
    assert durations_s == pytest.approx([server_s, disk_s, group_s], rel=0.01)


@pytest.mark.parametrize("model", MODELS)
def test_the_slots_of_the_cluster_limit_backfills(model: str):
    metrics = run(model, DISK_FAILS, "pangu.repair.per_cluster=1").metrics
    assert metrics["pangu.restore_after_detection_s"] == pytest.approx(metrics["pangu.repaired_bytes"] / MIB, rel=0.02)


def test_the_master_sends_each_group_from_one_source_to_one_target():
    repairs = run("explicit", DISK_FAILS).tables.columns("pangu.repair")
    # 32 groups of three replicas on 24 disks.
    assert len(set(zip(repairs["source"], repairs["target"], strict=True))) <= 4 < len(repairs["source"]) / 5


@pytest.mark.slow
@pytest.mark.parametrize("scheme", [(), (CODE,)])
@pytest.mark.parametrize(
    ("event", "duration", "size"),
    [
        (SERVERS_ARE_LOST, "restore_after_detection_s", "repaired_bytes"),
        (SERVER_JOINS, "balancing_s", "balance_moved_bytes"),
        (SERVER_LEAVES, "drain_s.max", "moved_bytes"),
    ],
)
def test_the_models_agree(scheme: tuple[str, ...], event: str, duration: str, size: str):
    explicit, batched = (run(model, event, *scheme).metrics for model in MODELS)
    assert batched[f"pangu.{size}"] == explicit[f"pangu.{size}"] > 0
    assert batched[f"pangu.{duration}"] == pytest.approx(explicit[f"pangu.{duration}"], rel=0.15)


@pytest.mark.parametrize(("waiting", "lost_together"), [(1.0, 1000), (0.001, 500)])
def test_the_chunks_of_a_group_are_lost_together_however_late_its_repair(waiting: float, lost_together: int):
    episode = Episode(0, (), None, waiting, batch_size=1000)
    assert _share_in_batches(episode, 0, 0, 999) == pytest.approx(1 / lost_together)


def test_options_that_do_not_apply_to_groups_get_a_warning():
    (warning,) = load_text(SMALL, overrides=[SERVER_LEAVES, "pangu.drain.bandwidth=1GB/s"]).warnings
    assert "copies each group from its primary" in warning.message


@pytest.mark.slow
@pytest.mark.parametrize(
    "settings", [(), (CODE, "pangu.max_pieces=1000"), ("pangu.redundancy=rs-6-3", "cluster.zones=2")]
)
def test_after_a_storm_every_piece_is_accounted_for_and_back_on_the_disks_of_its_group(settings: tuple[str, ...]):
    servers = "target: {role: pangu.chunkserver, mode: all}, until: 30m"
    faults = (
        f"{{kind: disk-fail, rate: 0.5/h, replace_after: 30s, {servers}}}",
        f"{{kind: machine-crash, rate: 4/h, duration: 25s, {servers}}}",
    )
    overrides = ["pangu.model=batched", "duration=3h", f"faults=[{', '.join(faults)}]", *settings]
    platform = build(load_text(SMALL, overrides=overrides))
    before = np.sort(platform.pangu.table.arrays.disks, axis=1)
    at_home = []
    platform.sim.final_probes.append(
        lambda: at_home.append((np.sort(platform.pangu.table.arrays.disks, axis=1) == before).mean())
    )
    metrics = platform.run().metrics
    assert metrics["pangu.balance_moved_bytes"] > 0
    assert metrics["pangu.under_replicated_chunks_count"] == metrics["pangu.unaccounted_bytes"] == 0
    assert at_home[0] > 0.9


@pytest.mark.slow
def test_a_new_master_continues_the_moves_back_to_a_replaced_disk():
    metrics = build(load(CASES / "failover-forgets-backfill.yaml")).run().metrics
    held_bytes = metrics["pangu.repaired_bytes"]
    # No master hears of the end of a copy that runs during the failover.
    assert metrics["pangu.balance_moved_bytes"] == pytest.approx(held_bytes, abs=MIB)
    assert held_bytes / MIB < metrics["pangu.balancing_s"] < held_bytes / MIB + 30


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_a_backfill_takes_three_turns_that_copy_nothing(model: str):
    """Groups go one at a time, and no map is published before the end."""
    settings = (
        DISK_FAILS,
        "duration=3m",
        "sample_every=1m",
        "pangu.repair={per_cluster: 1, dispatch_cost: 1s, dispatch_spread: 0}",
    )
    metric = "pangu.restore_after_detection_s"
    lost_s = run(model, *settings, "pangu.repair.map_interval=1h").metrics[metric] - run(model, *settings).metrics[metric]
    groups_per_disk = 32 * 3 / 24
    assert lost_s == pytest.approx(3 * groups_per_disk, rel=0.3)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize(
    ("event", "scheme"),
    [(SERVER_JOINS, ()), (SERVER_LEAVES, (CODE, "pangu.coding.on_write=true"))],
    ids=["join-replicas", "drain-code"],
)
def test_writes_to_a_group_that_waits_move_with_it(model: str, event: str, scheme: tuple[str, ...]):
    settings = (
        event,
        *scheme,
        "duration=3m",
        "sample_every=1m",
        "pangu.min_pieces=k+1",
        "pangu.repair.per_cluster=1",
        "pangu.dataset.bytes=96MiB",
    )
    writes = "load=[{kind: write, file_size: 1MiB, start: 12s, limit: 30, arrival: {kind: poisson, rate: 10/s}}]"
    idle = run(model, *settings).metrics
    busy = run(model, *settings, writes).metrics
    metric = "pangu.moved_bytes"
    assert 1.05 < busy[metric] / idle[metric] < 1.6


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_no_group_moves_before_a_lost_server_is_out(model):
    """A loss also remaps whole groups, which the balancer had taken off the lost disks. They too wait for the delay."""
    settings = ("pangu.placement.groups=128", "pangu.repair.delay=10m", "duration=60s", "sample_every=10s")
    fault = "faults=[{kind: machine-loss, at: 10s, target: {machine: r5/m0}}]"
    assert not run(model, fault, *settings).metrics.get("pangu.balance_moved_bytes")
