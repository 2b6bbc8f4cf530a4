"""The recovery metrics of both models count only the time in which replicas are missing."""

import pytest

from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.scenario import build, load
from tests.support.paths import TESTS

CASES = TESTS / "data" / "saturation"
REPAIR_S = "pangu.restore_after_detection_s"
SMALL = "pangu.dataset.bytes=10GB"
MODELS = pytest.mark.parametrize("model", ["pangu.model=batched", "pangu.model=explicit"])


def measure(case: str, *settings: str) -> dict[str, float]:
    return build(load(CASES / f"{case}.yaml", ("sweep={_replace: true}", *settings))).run().metrics


@pytest.mark.slow
@MODELS
def test_the_death_of_an_empty_server_is_no_repair(model):
    undetected = measure("repair-time-counts-idle-hours", model, SMALL, "faults[1].duration=1m")
    declared_dead = measure("repair-time-counts-idle-hours", model, SMALL)
    assert declared_dead[REPAIR_S] < declared_dead["pangu.time_at_risk_s"]
    for metric in (REPAIR_S, "pangu.repair_bytes_per_s"):
        assert declared_dead[metric] == pytest.approx(undetected[metric], rel=0.1)


@pytest.mark.slow
@MODELS
def test_requests_between_two_repairs_are_not_during_repair(model):
    reads = "load=[{kind: read, read_size: 4KiB, start: 5h, limit: 5, arrival: {kind: poisson, rate: 1/s}}]"
    metrics = measure("repair-time-counts-idle-hours", model, SMALL, reads)
    assert metrics["pangu.read_latency_s.count"] == 5
    assert not metrics.get("pangu.repair_read_latency_s.count")


@MODELS
def test_an_outage_leaves_each_chunk_of_two_replicas_with_one_copy(model):
    outage = "faults=[{kind: process-pause, at: 1m, duration: 100s, target: {machine: r5/m2, role: pangu.chunkserver}}]"
    metrics = measure("repair-time-counts-idle-hours", model, SMALL, outage, "pangu.replicas=2", "duration=5m")
    assert metrics["pangu.groups_critical_max_count"] == metrics["pangu.groups_degraded_max_count"] > 10
    assert metrics["pangu.critical_group_s"] == pytest.approx(100 * metrics["pangu.groups_critical_max_count"])


@pytest.mark.slow
@pytest.mark.parametrize("rows", ["pangu.max_pieces=1000000", "pangu.max_pieces=120000"])
def test_priority_shortens_the_time_with_one_copy(rows):
    """A share s of the copies goes to such chunks. Copied first, they wait for s / 2 of the repair on average."""
    # The formula needs many rounds of such copies.
    settings = rows, "pangu.heartbeat.timeout=10s", "pangu.repair.per_cluster=10"
    priority = measure("time-with-one-copy-not-measured", *settings, "pangu.repair.order=priority")
    chunks = priority["pangu.groups_critical_max_count"]
    wait_s = 10 + chunks / priority["pangu.replicas_repaired_count"] / 2 * priority[REPAIR_S]
    assert priority["pangu.critical_group_s"] == pytest.approx(chunks * wait_s, rel=0.2)
    fifo = measure("time-with-one-copy-not-measured", *settings, "pangu.repair.order=fifo")
    assert fifo["pangu.critical_group_s"] > 5 * priority["pangu.critical_group_s"]


@pytest.mark.slow
@pytest.mark.parametrize("redundancy", ["replicas-3", "rs-4-2"])
def test_the_batched_counts_equal_a_scan_of_the_table(redundancy, monkeypatch):
    anywhere = "target: {role: pangu.chunkserver, mode: all}"
    settings = (
        "duration=20m",
        "sample_every=6s",
        "pangu={_replace: true}",
        f"pangu={{model: batched, redundancy: {redundancy}, dataset: {{bytes: 3GB}}, heartbeat: {{timeout: 2m}}}}",
        f"faults=[{{kind: machine-crash, rate: 2/h, duration: 3m, {anywhere}}}, "
        f"{{kind: disk-fail, rate: 0.3/h, {anywhere}}}]",
        "load=[{kind: write, file_size: 1MiB, lifetime: 10m, arrival: {kind: poisson, rate: 1/min}}]",
    )
    by_missing = GroupTable.count_by_missing

    def compare(table: GroupTable):
        counts = by_missing(table)
        assert table.counts.degraded_groups == counts[1:].sum()
        assert table.arrays.by_unreadable[1:].tolist() == counts[1:].tolist()
        assert table.counts.critical_groups == counts[2:].sum()
        return counts

    # Each sample scans the table.
    monkeypatch.setattr(GroupTable, "count_by_missing", compare)
    assert measure("repair-time-counts-idle-hours", *settings)["pangu.critical_group_s"] > 0


@pytest.mark.slow
@MODELS
def test_lost_chunks_do_not_dilute_the_throughput_of_repair(model):
    loss = "faults=[{kind: machine-loss, at: 1m, target: {machine: [r3/m2, r4/m2, r5/m2], mode: all}}]"
    metrics = measure("repair-time-counts-idle-hours", model, SMALL, loss, "pangu.replicas=2")
    assert metrics["pangu.chunks_lost"] > 0
    assert metrics["pangu.repaired_bytes"] / metrics["pangu.repair_bytes_per_s"] < 120


@pytest.mark.slow
def test_a_failed_copy_of_a_last_replica_does_not_wait_for_the_whole_repair():
    """The first copies read from a second server that is silent, and are retried after its death."""
    settings = (
        "sweep={_replace: true}",
        "cluster={_replace: true, racks: 6, machines_per_rack: 3, machine: {disks: 12, nic: 1Gbit/s}}",
        "pangu={_replace: true}",
        "pangu={model: batched, dataset: {bytes: 2TB}, heartbeat: {timeout: 30s}, repair: {per_cluster: 1000}}",
        "faults=[{kind: machine-loss, at: 10s, target: {machine: r4/m2}}, "
        "{kind: machine-loss, at: 14s, target: {machine: r5/m2}}]",
    )
    repairs = build(load(CASES / "time-with-one-copy-not-measured.yaml", settings)).run().tables.columns("pangu.repair")
    assert repairs["time_s"][repairs["copies_left"] == 1].max() < 0.5 * repairs["time_s"].max()


PLACEMENTS = pytest.mark.parametrize("placement", ["pangu.placement=pangu", "pangu.placement=crush"])


def measure_delayed(*settings: str) -> dict[str, float]:
    """Return the metrics of a cluster that detects a failure after 20 s, and then waits for 600 s."""
    timers = ("pangu.heartbeat.timeout=20s", "pangu.repair={delay: 10m, delays_last_copy: true}")
    return measure("repair-time-counts-idle-hours", "pangu.dataset.bytes=4GB", "duration=30m", *timers, *settings)


@pytest.mark.slow
@MODELS
@PLACEMENTS
def test_a_delay_is_not_counted_in_the_throughput_or_the_latency_of_repair(model, placement):
    loss = "faults=[{kind: machine-loss, at: 1m, target: {machine: r5/m2}}]"
    reads = "load=[{kind: read, read_size: 4KiB, start: 5m, limit: 5, arrival: {kind: poisson, rate: 1/s}}]"
    metrics = measure_delayed(model, placement, loss, reads)
    copying_s = metrics["pangu.repaired_bytes"] / metrics["pangu.repair_bytes_per_s"]
    assert copying_s == pytest.approx(metrics[REPAIR_S] - 600, abs=0.1)
    assert not metrics.get("pangu.repair_read_latency_s.count")


@pytest.mark.slow
@MODELS
@PLACEMENTS
def test_the_return_of_a_server_ends_its_delay(model, placement):
    faults = (
        "faults=[{kind: process-kill, at: 1m, restart_after: 3m, target: {machine: r5/m2, role: pangu.chunkserver}}, "
        "{kind: machine-loss, at: 8m, target: {machine: r5/m2}}]"
    )
    metrics = measure_delayed(model, placement, faults)
    assert metrics["pangu.time_at_risk_s"] == pytest.approx(180 + 20 + 600, abs=15)
