"""The batched model: against the explicit one, against closed forms, and against a count of its own table."""

import json
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.estimate.estimate import estimate
from feitian_sim.kernel import DAY, HOUR, ScenarioError
from feitian_sim.kernel.measures.metric import STATISTICS, Durations
from feitian_sim.kernel.memory_limits import MemoryLimit
from feitian_sim.pangu.batched.table import index_loops
from feitian_sim.pangu.batched.table.state import GONE, SILENT
from feitian_sim.pangu.placement import POLICIES, create_placement_policy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import is_vectorised, obeying
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.scenario.platform.wiring import RunResult, build

CHUNK = 64 << 20
HUNDRED = {"racks": 10, "machines_per_rack": 10, "machine": {"disks": 4}}
SMALL = {"racks": 6, "machines_per_rack": 3, "machine": {"disks": 2, "disk": {"capacity": "50GB"}}}
OLD = {"name": "old", "per_rack": 6, "machine": {"disks": 2}}
MIXED = {**HUNDRED, "machines": [OLD, {"name": "new", "machine": {"disk": "hdd-4tb", "nic": "25Gbit/s"}}]}
#: The limits of GFS and HDFS, under which the models agree more closely than under the defaults.
GFS = {"disk_share": 0.2, "dispatch_cost": "1.9s"}
FEW_SLOTS = {"per_server": 2, "disk_share": 0.1, "dispatch_cost": "1.9s"}
ZONED = {**HUNDRED, "racks": 12, "zones": 3}
VARIED = {"bytes": "2TB", "file_size": {"kind": "lognormal", "median": "200MB", "sigma": 1}}
ALL = {"role": "pangu.chunkserver", "mode": "all"}
RACKS = {"rack": "r*", "mode": "all"}
LOSS = {"kind": "machine-loss", "at": "1m", "target": {"machine": "r4/m5"}}


def loaded(pangu: dict[str, Any], folder: Path = Path(), **more: Any) -> Loaded:
    pangu = {"model": "batched", "dataset": {"bytes": "100GB"}, **pangu}
    return load_text(json.dumps({"name": "t", "duration": "3h", "cluster": SMALL, "pangu": pangu, **more}), folder)


def both(pangu: dict[str, Any], **more: Any) -> list[RunResult]:
    scenarios = ({"dataset": VARIED, **pangu, "model": model} for model in ("explicit", "batched"))
    return [
        build(loaded(scenario, **{"cluster": HUNDRED, "sample_every": "10m", **more})).run() for scenario in scenarios
    ]


# Against the explicit model

COUNTS = (
    "replicas_repaired_count", "repaired_bytes", "replicas_affected_count", "servers_dead_count", "chunks_lost",
    "under_replicated_chunks_count", "replicas_unaccounted_count", "corruptions_found_count", "detection_s.max",
)  # fmt: skip
TIMES = (
    "chunk_repair_after_detection_s.mean",
    "chunk_repair_after_detection_s.p50",
    "chunk_repair_after_detection_s.p95",
    "chunk_repair_after_detection_s.max",
)


#: Keys of ``pangu``, and other sections.
RELEASE = pytest.mark.release
REPAIRS = {
    "default": ({}, {}),
    "delayed-cells": ({"placement": "cell", "repair": {"delay": "2m", "order": "fifo"}}, {}),
    "two-machines": (
        {"placement": "random", "dataset": {**VARIED, "bytes": "1TB"}},
        {"faults": [{**LOSS, "target": {"machine": ["r4/m5", "r7/m8"], "mode": "all"}}]},
    ),
    "mixed-machines": ({"placement": "rack-spread"}, {"cluster": MIXED}),
    "reed-solomon": ({"redundancy": "rs-4-2", "placement": "rack-spread"}, {}),
    "spread-rule": (
        {"redundancy": "rs-4-2", "placement": "rack-spread", "spread": {"zone": 2, "rack": 1}},
        {"cluster": ZONED},
    ),
}


@pytest.mark.release
@pytest.mark.parametrize(
    ("case", "limits", "tolerance"),
    [
        pytest.param("two-machines", GFS, 0.04, id="gfs-two-machines"),
        *(pytest.param(case, GFS, 0.04, id=f"gfs-{case}", marks=RELEASE) for case in ("delayed-cells", "reed-solomon")),
        # Here copies share disks, which the batched model does less exactly.
        *(pytest.param(case, {}, 0.1, id=f"default-{case}", marks=RELEASE) for case in ("mixed-machines", "spread-rule")),
        pytest.param("default", FEW_SLOTS, 0.03, id="few-slots-default", marks=RELEASE),
    ],
)
def test_batches_repair_what_single_clones_do_in_the_same_time(case, limits, tolerance):
    pangu, more = REPAIRS[case]
    pangu = {**pangu, "repair": {**pangu.get("repair", {}), **limits}}
    explicit, batched = (ran.metrics for ran in both(pangu, **{"faults": [LOSS], **more}, duration="30m", seed=42))
    assert explicit["pangu.replicas_repaired_count"] > 400
    for name in COUNTS:
        assert batched[f"pangu.{name}"] == explicit[f"pangu.{name}"], name
    # Rebuilds end in waves 3.7 s apart. A few copies can move a quantile by half a wave, and one their end by a wave.
    slack_s = {"p50": 1.9, "p95": 1.9, "max": 3.7} if "redundancy" in pangu else {}
    if not limits:
        # Chance decides whether one more copy, of 64 MiB at 50 MB/s, follows the last wave.
        slack_s.setdefault("max", 1.35)
    for name in TIMES:
        explicit_s, batched_s = explicit[f"pangu.{name}"], batched[f"pangu.{name}"]
        assert batched_s == pytest.approx(explicit_s, rel=tolerance, abs=slack_s.get(name.rpartition(".")[2], 0)), name


@pytest.mark.slow
@pytest.mark.parametrize("delay_s", [0, 600])
@pytest.mark.parametrize(
    "pangu",
    [{"placement": "hdfs"}, {"redundancy": "rs-4-3", "placement": "rack-spread", "spread": {"rack": 2}}],
    ids=["two-replicas", "two-fragments"],
)
def test_every_missing_piece_of_a_chunk_counts_from_the_detection(pangu, delay_s):
    """One rack is found dead at one instant, so the longest repair ends when the last chunk is whole."""
    loss = {**LOSS, "target": {"rack": "r1", "mode": "all"}}
    repair = {"per_cluster": 2, "rate": "50MB/s", "dispatch_cost": "1.9s", "delay": f"{delay_s}s"}
    pangu = {**pangu, "dataset": {"bytes": "8GiB"}, "heartbeat": {"timeout": "10s"}, "repair": repair}
    runs = both(pangu, cluster={**SMALL, "racks": 5}, faults=[loss], duration="30m")
    for ran in runs:
        repairs, whole_s = ran.facts.view_columns("pangu.repair"), ran.metrics["pangu.restore_after_detection_s"]
        assert len(set(repairs["copies_left"].tolist())) > 1
        assert np.ptp(repairs["queued_s"]) < 3
        assert ran.metrics["pangu.under_replicated_chunks_count"] == 0
        assert ran.metrics["pangu.chunk_repair_after_detection_s.max"] == pytest.approx(whole_s, abs=3)
        # The copies take about 3 min, and the delay passes once, not once for each piece.
        assert delay_s < whole_s < delay_s + 300
    explicit, batched = (ran.metrics["pangu.chunk_repair_after_detection_s.mean"] for ran in runs)
    assert batched == pytest.approx(explicit, rel=0.1)


@pytest.mark.release
@pytest.mark.parametrize("scheme", ["replicas-3", pytest.param("rs-4-2", marks=RELEASE)])
def test_both_models_misplace_as_much_after_the_loss_of_a_zone_and_move_it_back(scheme):
    cluster = {"racks": 9, "machines_per_rack": 4, "zones": 3, "machine": {"disks": 2}}
    loss = {"kind": "machine-loss", "at": "1m", "replace_after": "1h", "target": {"zone": "z2", "mode": "all"}}
    pangu = {"redundancy": scheme, "placement": "rack-spread", "dataset": {"bytes": "12GiB"}}
    explicit, batched = (ran.metrics for ran in both(pangu, cluster=cluster, faults=[loss]))
    assert explicit["pangu.misplaced_chunks_max_count"] == (192 if scheme == "replicas-3" else 48)
    for name in ("misplaced_chunks_max_count", "misplaced_chunks_count", "replicas_repaired_count", "moves_count"):
        assert batched[f"pangu.{name}"] == explicit[f"pangu.{name}"], name
    assert batched["hardware.cross_zone_bytes"] == pytest.approx(explicit["hardware.cross_zone_bytes"], rel=0.1)


@pytest.mark.slow
def test_a_busy_target_is_replaced_on_its_rack_so_that_few_bytes_cross_racks():
    repair = {"per_server": 1, "per_cluster": 1000, "source": "same-rack", "target": "same-rack"}
    # Copies of equal duration, so that the time counts the rounds.
    repair |= {"dispatch_cost": "0s", "rate": "20MB/s"}
    cluster = {"racks": 25, "machines_per_rack": 8, "machine": {"disks": 1}}
    pangu = {"placement": "hdfs", "dataset": {"bytes": "2TB"}, "repair": repair}
    explicit, batched = (ran.metrics for ran in both(pangu, cluster=cluster, faults=[LOSS], duration="20m"))
    assert explicit["pangu.replicas_repaired_count"] > 400
    assert batched["hardware.uplink_bytes"] == pytest.approx(explicit["hardware.uplink_bytes"], rel=0.15)
    # Chance decides in both models whether the last copy falls into the fourth round or the fifth.
    assert batched["pangu.chunk_repair_after_detection_s.mean"] == pytest.approx(
        explicit["pangu.chunk_repair_after_detection_s.mean"], rel=0.03
    )


@pytest.mark.release
def test_where_links_limit_repair_the_times_differ_by_what_is_documented():
    cluster = {**HUNDRED, "network": {"kind": "tree", "uplink": "1Gbit/s"}}
    pairs = [both({}, cluster=cluster, faults=[LOSS], duration="30m", seed=seed) for seed in (1, 2, 3)]
    for name in TIMES:
        explicit, batched = np.mean([[ran.metrics[f"pangu.{name}"] for ran in pair] for pair in pairs], axis=0)
        assert batched == pytest.approx(explicit, rel=0.08), name


@pytest.mark.slow
def test_both_models_meet_the_same_failures_and_find_the_same_damage():
    crashes = {"kind": "machine-crash", "rate": "0.2/day", "duration": "5m", "target": {"machine": "*/m9", "mode": "all"}}
    errors = {"kind": "disk-sector-error", "at": "1h", "target": {"disk": "*/m8/d0", "mode": "all"}}
    explicit, batched = both({"scrub": {"every": "1d"}}, faults=[crashes, errors], duration="2d")
    for kind, what in (("faults.started", "target"), ("pangu.corruption_found", "chunk")):
        one, other = explicit.tables.columns(kind), batched.tables.columns(kind)
        assert len(one[what]) >= 10
        assert one[what].tolist() == other[what].tolist()
        assert one["time_s"] == pytest.approx(other["time_s"], abs=1)


@pytest.mark.release
def test_a_drain_moves_the_same_replicas_in_the_same_time():
    leave = {"kind": "machine-decommission", "at": "1m", "target": {"machine": ["r4/m5", "r4/m6"]}}
    explicit, batched = (ran.metrics for ran in both({"drain": {"per_cluster": 20}}, operations=[leave], duration="20m"))
    for name in ("moves_count", "moved_bytes", "drained_count"):
        assert batched[f"pangu.{name}"] == explicit[f"pangu.{name}"] > 0
    assert batched["pangu.drain_s.max"] == pytest.approx(explicit["pangu.drain_s.max"], rel=0.05)


@pytest.mark.slow
def test_a_drain_keeps_the_slots_of_all_servers_busy():
    cluster = {"racks": 7, "machines_per_rack": 1, "machine": {"disks": 24, "disk": "hdd-4tb", "nic": "25Gbit/s"}}
    pangu = {"redundancy": "replicas-2", "dataset": {"bytes": "105GiB", "file_size": "768MiB"}}
    pangu["repair"] = {"rate": "50MB/s", "dispatch_cost": "1.9s", "dispatch_spread": 0}
    drain = [{"kind": "machine-drain", "at": "1s", "target": {"machine": "r6/m0"}}]
    runs = [
        build(loaded(pangu, cluster=cluster, operations=drain, duration="1m", seed=seed)).run() for seed in (91, 92, 93)
    ]
    # 6 x 24 slots receive 144 moves at once, so 480 moves take 4 rounds of 3.26 s.
    assert np.median([run.metrics["pangu.drain_s.max"] for run in runs]) == pytest.approx(4 * 3.26, rel=0.03)


@pytest.mark.slow
def test_even_repair_is_even_where_the_rule_allows_some_servers_more_often():
    cluster = {"racks": 6, "machines_per_rack": 3, "zones": 3, "machine": {"disks": 24, "disk": {"capacity": "2GiB"}}}
    pangu = {"redundancy": "rs-6-3", "repair": {"per_cluster": 20}, "dataset": {"bytes": "180GiB", "file_size": "384MiB"}}
    loss = {**LOSS, "target": {"machine": "r5/m2"}}
    metrics = build(loaded(pangu, cluster=cluster, faults=[loss])).run().metrics
    # Each server has 240 of 768 pieces, and the five others in the zone get 48 more.
    assert metrics["pangu.used_max_ratio"] == pytest.approx(288 / 768, abs=3 / 768)


# Against closed forms


@pytest.mark.slow
@pytest.mark.parametrize(("scheme", "reads"), [("replicas-3", 1), ("rs-6-3", 6)])
def test_one_pipe_reads_each_source_at_its_rate(scheme, reads):
    pangu = {"redundancy": scheme, "repair": {"per_cluster": 1, "rate": "100MB/s", "dispatch_cost": "0s"}}
    fault = {"kind": "disk-fail", "at": "1s", "target": {"disk": "r0/m0/d0"}}
    cluster = HUNDRED | {"machine": {"disks": 4, "disk": {"constant_time": True}}}
    runs = BatchedRuns(loaded({**pangu, "dataset": {"bytes": "600GiB"}}, cluster=cluster, faults=[fault]))
    outcome, pieces = runs.simulate(0), int(runs.layout.held[0])
    assert (outcome.repaired_pieces, outcome.read_bytes) == (pieces, pieces * reads * CHUNK)
    # The disks position for 12.7 ms. A rebuilt piece is decoded at 8 GB/s after its reads, and written at 150 MB/s.
    each_s = 0.0127 + CHUNK / 1e8 + (reads > 1) * (reads * CHUNK / 8e9 + 0.0127 + CHUNK / 1.5e8)
    assert (outcome.recovery_max_s, outcome.recovery_mean_s) == pytest.approx(
        (pieces * each_s, (pieces + 1) / 2 * each_s)
    )


@pytest.mark.slow
@pytest.mark.parametrize("scheme", ["replicas-2", "rs-4-2", "lrc-12-2-2"])
def test_a_burst_loses_and_reads_what_the_scheme_says_of_the_table(scheme):
    burst = {"kind": "machine-loss", "at": "1s", "target": {"machine": "r*/m0", "mode": "all"}}
    pangu = {"redundancy": scheme, "placement": "random", "dataset": {"bytes": "1200GiB"}}
    runs = BatchedRuns(loaded(pangu, cluster=HUNDRED, faults=[burst], duration="1d"))
    code, outcome = runs.layout.scheme, runs.simulate(0)
    masks = ((runs.layout.build_server_table() % 10 == 0) << np.arange(code.width)).sum(axis=1)
    assert outcome.lost_chunks == code.count_lost(masks).sum() > 0
    assert outcome.repaired_pieces == np.bitwise_count(masks[~code.mask_fatal(masks)]).sum()
    reads = 0
    for mask in masks[~code.mask_fatal(masks)].tolist():
        left = mask
        while left:
            count, piece = min((len(code.reads(piece, left)), piece) for piece in range(code.width) if left >> piece & 1)
            reads, left = reads + count, left & ~(1 << piece)
    assert outcome.read_bytes == reads * CHUNK


@pytest.mark.slow
def test_chunks_on_machines_that_come_back_are_unavailable_and_not_lost():
    outage = {"kind": "rack-power-loss", "at": "1m", "duration": "5m", "target": {"rack": "r[012]", "mode": "all"}}
    scenario = loaded({"placement": "random"}, faults=[outage])
    inside = int((BatchedRuns(scenario).layout.build_server_table() < 9).all(axis=1).sum())
    metrics = build(scenario).run().metrics
    assert (metrics["pangu.unavailable_s"], metrics["pangu.chunks_unavailable_max_count"]) == (300, inside)
    assert (metrics["pangu.chunks_lost"], metrics.get("pangu.repaired_bytes", 0)) == (0, 0)


@pytest.mark.slow
def test_two_silent_servers_make_a_chunk_unavailable_that_has_lost_its_third_copy():
    pangu = {"placement": "random", "repair": {"delay": "1h"}}
    layout = BatchedRuns(loaded(pangu)).layout
    hit = layout.build_server_table()[(layout.disks == 0).any(axis=1)]
    others = [server for server in hit[0].tolist() if server]
    names = [layout.view.names[server] for server in others]
    faults = [
        {"kind": "disk-fail", "at": "0s", "target": {"disk": "r0/m0/d0"}},
        {"kind": "machine-crash", "at": "1m", "duration": "5m", "target": {"machine": names, "mode": "all"}},
    ]
    metrics = build(loaded(pangu, faults=faults)).run().metrics
    assert metrics["pangu.unavailable_s"] == 300
    assert metrics["pangu.chunks_unavailable_max_count"] == int(np.isin(hit, [0, *others]).all(axis=1).sum())
    assert metrics["pangu.chunks_lost"] == 0


@pytest.mark.slow
def test_the_groups_of_a_disk_come_in_the_same_order_however_they_came_there():
    table = BatchedRuns(loaded({})).layout.table
    groups = table.on_disk(0)
    index_loops.write_index(table.arrays, 0, groups[::-1].copy())
    assert table.on_disk(0).tolist() == groups.tolist() == np.flatnonzero((table.arrays.disks == 0).any(axis=1)).tolist()


# Order, delay, damage


def two_disks(repair: dict[str, Any]) -> tuple[Any, Any, int]:
    """The missing pieces and the hour of each repair after two disks have failed, and the chunks that were on both."""
    fault = {"kind": "disk-fail", "at": "0s", "target": {"disk": ["r0/m0/d0", "r1/m0/d0"], "mode": "all"}}
    runs = BatchedRuns(loaded({"repair": {"per_cluster": 1, **repair}, "placement": "rack-spread"}, faults=[fault]))
    _, missing, times_ns = runs.simulate(0, keep_repairs=True).repairs
    on_both = int((np.isin(runs.layout.disks, (0, 6)).sum(axis=1) == 2).sum())
    assert on_both > 2
    return missing, times_ns / HOUR, on_both


@pytest.mark.slow
def test_last_copies_go_first_unless_the_order_is_first_come():
    missing, _, on_both = two_disks({})
    assert np.flatnonzero(missing == 2).tolist() == list(range(on_both))
    assert np.flatnonzero(two_disks({"order": "fifo"})[0] == 2).max() > 2 * on_both


def test_a_delay_holds_all_but_last_copies():
    missing, hours, _ = two_disks({"delay": "1h"})
    assert (hours[missing == 2] < 0.1).all()
    assert (hours[missing == 1] > 1).all()


def test_lazy_repair_restores_only_chunks_with_two_losses_and_all_of_their_copies():
    missing, _, on_both = two_disks({"lazy_below": 2})
    assert sorted(missing.tolist()) == [1] * on_both + [2] * on_both


@pytest.mark.slow
def test_scrubbing_finds_sector_errors_before_they_lose_data():
    errors = {"kind": "disk-sector-error", "rate": "2/day", "target": ALL}
    disks = {"kind": "disk-fail", "every": "10d", "replace_after": "1h", "target": {**ALL, "mode": "one"}}
    lost = [
        BatchedRuns(loaded({"replicas": 2, **scrub}, faults=[errors, disks], duration="12d")).simulate(0).lost_chunks
        for scrub in ({}, {"scrub": {"every": "1h"}})
    ]
    assert lost[0] > 10 * max(lost[1], 1)


# Accounts

STORM = [
    {"kind": "disk-fail", "rate": "0.02/day", "replace_after": "1d", "target": ALL},
    {"kind": "disk-sector-error", "rate": "0.1/day", "target": ALL},
    {"kind": "machine-crash", "rate": "0.5/day", "duration": {"kind": "exponential", "mean": "1h"}, "target": ALL},
    {"kind": "machine-loss", "rate": "0.01/day", "replace_after": "1d", "target": ALL},
    {"kind": "switch-loss", "rate": "0.05/day", "duration": "2h", "target": RACKS},
    {"kind": "rack-power-loss", "at": "6d", "duration": "1h", "machine_loss_probability": "30%", "target": RACKS},
    {"kind": "disk-hang", "rate": "0.05/day", "duration": "3h", "target": ALL},
]
CHANGES = [
    {"kind": "machine-add", "at": "1d", "target": {"machine": "r5/m2"}},
    {"kind": "machine-decommission", "at": "3d", "target": {"machine": "r2/m1"}},
]


@pytest.mark.slow
@pytest.mark.parametrize(
    "pangu",
    [{}, {"redundancy": "rs-3-2", "repair": {"delay": "30m"}}, {"redundancy": "lrc-4-2-1", "placement": "random"}],
    ids=["replicas", "reed-solomon", "lrc"],
)
def test_through_a_storm_every_group_and_byte_is_accounted_for(pangu):
    """Repair is so slow that failures meet it. The counts that the model keeps are held to its table at every sample."""
    pangu = {**pangu, "scrub": {"every": "1d"}, "repair": {"rate": "2MB/s", **pangu.get("repair", {})}}
    platform = build(loaded(pangu, faults=STORM, operations=CHANGES, duration="8d", sample_every="2h"))
    table, counted = platform.pangu.table, []

    def count() -> None:
        disks, bits = table.arrays.disks, np.arange(table.scheme.width)
        is_up = np.array([platform.pangu.view.alive[disk.machine.index] for disk in platform.pangu.disks] + [False])
        gone, away = (((disks == len(is_up) - 1) << bits).sum(axis=1), (~is_up[disks] << bits).sum(axis=1))
        lost = table.scheme.mask_fatal(gone)
        counted.append(((away == 0).sum(), ((away != 0) & ~lost).sum(), lost.sum()))
        assert table.counts.unavailable_groups == (table.scheme.mask_fatal(away) & ~lost).sum()
        assert table.counts.lost_chunks <= table.scheme.count_lost(gone).sum() <= table.counts.lost_chunks + 3
        assert np.array_equal(np.bincount(disks.ravel(), minlength=len(is_up))[:-1], table.arrays.held[:-1])
        servers = np.sort(table.arrays.server_of[disks], axis=1)
        assert not ((servers[:, 1:] == servers[:, :-1]) & (servers[:, 1:] >= 0)).any()

    platform.sim.probes.append(count)
    ran = platform.run()
    health, metrics = ran.tables.columns("pangu.health"), ran.metrics
    assert list(zip(health["healthy"], health["degraded"], health["lost"], strict=True)) == counted
    for name in ("groups_unaccounted_count", "unaccounted_bytes", "replicas_unaccounted_count"):
        assert metrics[f"pangu.{name}"] == 0, name
    for name in (
        "chunks_lost",
        "rebuilt_bytes",
        "replaced_bytes",
        "unavailable_s",
        "drained_count",
        "servers_joined_count",
    ):
        assert metrics[f"pangu.{name}"] > 0, name
    assert metrics["pangu.repaired_bytes"] == metrics["pangu.rebuilt_bytes"] + metrics["pangu.replaced_bytes"]


@pytest.mark.slow
def test_bytes_repaired_are_the_bytes_on_the_disks_that_failed():
    fault = {"kind": "disk-fail", "rate": "1/year", "until": "300d", "target": ALL}
    scenario = loaded({}, faults=[fault], duration="1year")
    metrics = build(scenario).run().metrics
    assert metrics["pangu.repaired_bytes"] == metrics["pangu.destroyed_bytes"] > 100e9
    assert BatchedRuns(scenario).simulate(0).repaired_bytes == metrics["pangu.repaired_bytes"]


@pytest.mark.slow
def test_a_server_that_is_cut_off_is_not_taken_for_the_late_detection_of_an_old_crash():
    crash = {"kind": "machine-crash", "at": "1m", "duration": "1m", "target": {"machine": "r4/m1"}}
    cut = {"kind": "link-loss", "at": "1h", "target": {"machine": "r4/m1"}}
    metrics = build(loaded({}, faults=[crash, cut])).run().metrics
    assert metrics["pangu.servers_dead_count"] == 1
    assert "pangu.detection_s.max" not in metrics


@pytest.mark.slow
def test_repairs_that_cannot_end_are_reported_as_open():
    fault = {"kind": "machine-loss", "at": "1m", "target": {"machine": "r2/m0"}}
    cluster = {"racks": 3, "machines_per_rack": 1}
    metrics = (
        build(loaded({"dataset": {"bytes": "1GiB"}}, cluster=cluster, faults=[fault], duration="1year")).run().metrics
    )
    assert metrics["pangu.chunk_repair_after_detection_s.open"] == metrics["pangu.under_replicated_chunks_count"] == 16
    assert metrics["pangu.chunk_repair_after_detection_s.max"] > 365 * DAY / 1e9


@pytest.mark.slow
def test_the_rebalancer_fills_added_machines():
    add = {"kind": "machine-add", "at": "1m", "target": {"machine": "r*/m2"}}
    rebalance = {"kind": "threshold", "threshold": "2%"}
    metrics = build(loaded({"rebalance": rebalance}, operations=[add], duration="1year")).run().metrics
    assert metrics["pangu.used_spread_ratio"] <= 0.04
    assert metrics["pangu.balance_moved_bytes"] == pytest.approx(100e9, rel=0.15)


# Policies


@pytest.mark.slow
@pytest.mark.parametrize("name", POLICIES)
def test_a_policy_says_of_many_rows_what_it_says_of_each(name, sim):
    view = ClusterView([f"s{server}" for server in range(24)], np.arange(24) // 3, np.arange(24) // 6, [10**12] * 24)
    view.alive[:] = True
    policy, stream = create_placement_policy(name), sim.stream("test")
    policy.prepare(view, 3, stream)
    placed = policy.place_many(view, 100, 3, stream, np.ones(100, dtype=np.int64)).astype(np.int64)
    rows = np.concatenate([placed, (stream.uniforms(1500) * 24).astype(np.int64).reshape(-1, 3)])
    assert is_vectorised(policy, "satisfied_many", "satisfied")
    assert obeying(policy, view, rows).tolist() == [policy.satisfied(view, row) for row in rows.tolist()]
    targets = policy.repair_many(view, view.candidates(), placed[:, :2], stream)
    assert obeying(policy, view, np.column_stack([placed[:, :2], targets])[targets >= 0]).all()


OWN = """
from feitian_sim.pangu.placement.rack_spread import RackSpreadPlacement

class EvenOrOdd(RackSpreadPlacement):
    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
        others = [one for one in range(view.count) if chosen and (one - chosen[0]) % 2]
        return super().next_server(view, chosen, stream, writer, [*exclude, *others], size_bytes, relaxed)

    def place_many(self, *args):
        return super(RackSpreadPlacement, self).place_many(*args)

    def satisfied(self, view, servers):
        return super().satisfied(view, servers) and len({one % 2 for one in servers}) == 1
"""


@pytest.mark.slow
@pytest.mark.parametrize("per_server", [1, 10])
def test_repairs_keep_the_rule_of_a_users_policy(per_server, tmp_path):
    (tmp_path / "own.py").write_text(OWN)
    fault = {"kind": "machine-loss", "at": "1m", "target": {"machine": "r1/m1"}}
    pangu = {
        "placement": "own.py:EvenOrOdd",
        "repair": {"per_server": per_server},
        "dataset": {"bytes": "30GB"},
    }
    runs = BatchedRuns(loaded(pangu, tmp_path, faults=[fault]))
    outcome = runs.simulate(0, keep_table=True)
    servers = runs.layout.server_of[outcome.disks]
    assert outcome.repaired_pieces > 50
    assert (servers % 2 == servers[:, :1] % 2).all()


def test_all_servers_of_a_small_cluster_share_equally_many_chunks(sim):
    """480 chunks of a server over 6 others: 80 each, with a standard deviation of at most 9."""
    view = ClusterView([f"s{number}" for number in range(8)], np.arange(8) // 2, np.arange(8) // 2, [10**12] * 8)
    view.alive[:] = True
    rows = create_placement_policy("pangu").place_many(view, 1920, 2, sim.stream("test"), np.full(1920, CHUNK))
    shared = np.unique(np.sort(rows), axis=0, return_counts=True)[1]
    assert np.abs(shared - 80).max() < 27


@pytest.mark.slow
def test_the_placement_of_datasets_keeps_the_rule_and_the_balance(sim):
    view = ClusterView([f"s{server}" for server in range(24)], np.arange(24) // 3, np.arange(24) // 6, [10**12] * 24)
    view.alive[:] = True
    policy = create_placement_policy("pangu")
    rows = policy.place_many(view, 8000, 3, sim.stream("test"), np.full(8000, CHUNK)).astype(np.int64)
    assert obeying(policy, view, rows).all()
    assert np.abs(np.bincount(rows.ravel()) - 1000).max() <= 3


# Limits


def test_millions_of_recovery_times_keep_their_statistics():
    seconds, times = np.arange(100.0, 0.0, -1.0), np.full(100, 1_000_003)
    found = Durations(seconds).repeat(times)
    assert len(found.ended) == 100
    expected = {"mean": 50.5, "p95": 95, "p99": 99, "max": 100, "count": 100_000_300}
    assert {name: STATISTICS[name](found) for name in expected} == pytest.approx(expected, rel=0.011)
    assert STATISTICS["count"](found) == 100_000_300


@pytest.mark.release
def test_the_estimate_counts_the_repairs_of_a_batched_run():
    crashes = {
        "kind": "machine-crash",
        "rate": "1/day",
        "duration": {"kind": "exponential", "mean": "15m"},
        "target": ALL,
    }
    scenario = loaded({"repair": {"rate": "1GB/s", "dispatch_cost": "1ms"}}, faults=[crashes], duration="30d")
    assert estimate(scenario).repairs == pytest.approx(BatchedRuns(scenario).simulate(0).repaired_pieces, rel=0.25)


@pytest.mark.parametrize(
    ("model", "size", "phrase"),
    [
        ("explicit", "10PB", "need at least 5.95 GiB .* this machine is 5.00 GiB: set pangu.model: batched"),
        ("batched", "100PB", r"need at least 40\.\d+ GiB"),
    ],
)
def test_a_dataset_beyond_the_memory_is_rejected_with_the_figure(model, size, phrase, limit_memory):
    limit_memory(MemoryLimit(5 << 30, "this machine"))
    cluster = {"racks": 100, "machines_per_rack": 40, "machine": {"disks": 12, "disk": "hdd-12tb"}}
    every_chunk = {"max_pieces": 10**10} if model == "batched" else {}
    with pytest.raises(ScenarioError, match=phrase):
        build(loaded({"model": model, "dataset": {"bytes": size}, **every_chunk}, cluster=cluster))


@pytest.mark.slow
def test_what_has_no_effect_is_said():
    fault = {"kind": "machine-crash", "at": "1s", "duration": "1s", "target": {"leader": "pangu.master"}}
    text = " ".join(build(loaded({}, faults=[fault])).run().warnings)
    assert "pangu.master" in text


@pytest.mark.slow
@pytest.mark.parametrize("placement", ["rack-spread", "crush"])
def test_through_a_storm_pieces_that_share_servers_stay_on_distinct_disks_and_are_counted(placement):
    cluster = {**SMALL, "machines_per_rack": 1, "zones": 3, "machine": {"disks": 4, "disk": {"capacity": "5GB"}}}
    pangu = {"redundancy": "rs-6-3", "placement": placement, "dataset": {"bytes": "20GB"}, "repair": {"rate": "2MB/s"}}
    faults = [fault for fault in STORM if "at" not in fault]
    platform = build(loaded(pangu, cluster=cluster, faults=faults, duration="3d", sample_every="2h"))
    cell, table = platform.pangu, platform.pangu.table

    def count() -> None:
        disks, states, bits = table.arrays.disks, table.arrays.disk_states, np.arange(9)
        ordered = np.sort(disks, axis=1)
        assert not ((ordered[:, 1:] == ordered[:, :-1]) & (ordered[:, 1:] < len(cell.disks))).any()
        gone, away = (((states[disks] >= state) << bits).sum(axis=1) for state in (GONE, SILENT))
        assert table.counts.unavailable_groups == (table.scheme.mask_fatal(away) & ~table.scheme.mask_fatal(gone)).sum()

    platform.sim.probes.append(count)
    metrics = platform.run().metrics
    assert metrics["pangu.misplaced_chunks_max_count"] > 0
    for name in ("groups_unaccounted_count", "unaccounted_bytes", "replicas_unaccounted_count"):
        assert metrics[f"pangu.{name}"] == 0, name


@pytest.mark.slow
def test_servers_that_die_together_are_repaired_side_by_side():
    """Each server has 2.5 GB in two copysets, which no other server of its rack shares.

    So its repairs have sources of their own, and six servers take about as long as one, not six times as long.
    """
    cluster = {"racks": 20, "machines_per_rack": 6, "machine": {"disks": 1}}
    pangu = {
        "placement": "copyset",
        "chunk_size": "64MiB",
        "dataset": {"bytes": "100GB", "file_size": "256MiB"},
        "heartbeat": {"timeout": "30s"},
    }
    one, six = (
        both(pangu, cluster=cluster, duration="10m", faults=[{**LOSS, "target": target}])
        for target in ({"machine": "r4/m5"}, {"rack": "r4", "mode": "all"})
    )
    for alone, together in zip(one, six, strict=True):
        name = "pangu.restore_after_detection_s"
        assert together.metrics[name] < 2 * alone.metrics[name]
