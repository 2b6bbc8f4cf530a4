"""Repairs that fill the hardware: against physical bounds, the explicit model, and runs without weights."""

from functools import cache
from statistics import fmean
from unittest.mock import patch

import pytest

from feitian_sim.kernel.measures.metric import select_rows
from feitian_sim.kernel.measures.shortfall import Refined
from feitian_sim.pangu.facts.moves import CopyUsage
from feitian_sim.pangu.placement.mixing import hash_pairs
from feitian_sim.pangu.recovery import backfill
from feitian_sim.scenario import load
from tests.support.paths import TESTS
from tests.tools.accuracy.trial import Run, simulate

pytestmark = pytest.mark.slow

REPAIR_S = "pangu.restore_after_detection_s"
UNWEIGHTED = "pangu.max_pieces=100000000"


def run(case: str, *settings: str) -> Run:
    """Run a case, which must need neither a second attempt nor withhold anything."""
    finished = simulate(load(TESTS / "data" / "saturation" / f"{case}.yaml", settings))
    assert not finished.result.shortfalls
    assert not finished.result.tables.count(Refined.kind)
    return finished


def measure_mean(metric: str, case: str, *settings: str, seeds: int = 2) -> float:
    return fmean(run(case, *settings, f"seed={seed}").metrics[metric] for seed in range(1, seeds + 1))


@pytest.mark.release
def test_repair_gets_what_open_reads_leave_of_the_uplinks():
    metrics = run("repair-and-reads-exceed-uplinks").metrics
    bound_s = metrics["pangu.repaired_bytes"] / (9 * 1.25e9 - 4000 * 2**20)
    assert 0.99 * bound_s < metrics[REPAIR_S] < 1.1 * bound_s


@pytest.mark.release
@pytest.mark.parametrize("readers", [16, 48])
def test_closed_readers_and_copies_share_the_uplinks_by_weight(readers):
    """A reader has the weight of four copies, of which 192 run. The readers start after the detection."""
    finished = run("saturated-uplinks-withhold-results", f"load[0].clients={readers}", "load[0].start=21s")
    readers_ratio = 4 * readers / (4 * readers + 192)
    (read_bytes_per_s,) = (value for key, value in finished.quantities.items() if key[0] == "throughput in repair")
    repair_bytes_per_s = finished.metrics["pangu.repair_bytes_per_s"]
    assert read_bytes_per_s + repair_bytes_per_s <= 500e6
    assert read_bytes_per_s == pytest.approx(readers_ratio * 500e6, rel=0.15)
    assert repair_bytes_per_s == pytest.approx((1 - readers_ratio) * 500e6, rel=0.15)


@cache
def measure_backfills_beside_writes(model: str) -> tuple[float, float]:
    """Return the mean bytes and seconds of the copies, on the map of seed 2, over six orders of the backfills."""
    delay_s = 30
    runs = []
    for order in range(6):
        # Another seed would also change the map.
        with patch.object(backfill, "hash_pairs", lambda seed, groups, order=order: hash_pairs(seed + order, groups)):
            runs.append(run("ceph-repair-beside-writes", f"pangu.model={model}", "seed=2").metrics)
    repaired_bytes = fmean(metrics["pangu.repaired_bytes"] for metrics in runs)
    copying_s = fmean(metrics[REPAIR_S] for metrics in runs) - delay_s
    return repaired_bytes, copying_s


@pytest.mark.release
def test_backfills_beside_writes_take_as_long_in_both_models():
    _, explicit_s = measure_backfills_beside_writes("explicit")
    _, batched_s = measure_backfills_beside_writes("batched")
    assert batched_s == pytest.approx(explicit_s, rel=0.1)


_TOO_FAST = pytest.mark.xfail(
    strict=True, raises=AssertionError, reason="26 % too fast, and 3 % too few bytes: see limitations.md"
)


@pytest.mark.release
@pytest.mark.parametrize("model", ["explicit", pytest.param("batched", marks=_TOO_FAST)])
def test_backfills_beside_writes_take_as_long_as_in_ceph(model: str):
    """Measured once on Ceph: 371 MB in 397 s. Its map of groups was not kept, and that of seed 2 loses as many bytes."""
    repaired_bytes, copying_s = measure_backfills_beside_writes(model)
    assert copying_s == pytest.approx(397, rel=0.25)
    assert repaired_bytes == pytest.approx(371e6, rel=0.02)


@pytest.mark.release
def test_repair_on_loaded_disks_takes_as_long_in_both_models():
    explicit_s = run("repair-on-loaded-disks", "pangu.model=explicit").metrics[REPAIR_S]
    assert run("repair-on-loaded-disks").metrics[REPAIR_S] == pytest.approx(explicit_s, rel=0.12)


@cache
def run_repair_beside_small_reads(model: str, reads_per_s: int) -> Run:
    """Run the first minute of a repair between four hard disks. 160 reads a second take half of each disk."""
    return run(
        "repair-on-loaded-disks",
        f"pangu.model={model}",
        "duration=72s",
        "cluster.racks=5",
        "pangu.dataset.bytes=24GiB",
        "pangu.repair={rate: 50MB/s, per_server: 1}",
        f"load=[{{kind: read, read_size: 64KiB, start: 10s, arrival: {{kind: poisson, rate: {reads_per_s}/s}}}}]",
        "faults[0].target.rack=r4",
    )


@pytest.mark.release
@pytest.mark.parametrize("reads_per_s", [40, 80, 160])
def test_disks_are_as_busy_in_both_models_during_a_repair_beside_small_reads(reads_per_s: int):
    """The head returns to a copy after each read that interrupts it."""
    explicit_ratio, batched_ratio = (
        select_rows(
            run_repair_beside_small_reads(model, reads_per_s).result.tables.columns(CopyUsage.kind), resource_type="disk"
        )["mean_ratio"]
        for model in ("explicit", "batched")
    )
    assert batched_ratio == pytest.approx(explicit_ratio, rel=0.06)


@pytest.mark.release
@pytest.mark.parametrize("reads_per_s", [80, 160])
def test_small_reads_slow_a_repair_as_much_in_both_models(reads_per_s: int):
    """At 80 reads a second, the returns of the head decide the stalls. At 160, the time of the stages in turn does."""
    explicit_rate, batched_rate = (
        run_repair_beside_small_reads(model, reads_per_s).metrics["pangu.repair_bytes_per_s"]
        for model in ("explicit", "batched")
    )
    assert batched_rate == pytest.approx(explicit_rate, rel=0.1)


@pytest.mark.release
def test_small_reads_stall_a_pipeline_of_background_writes_as_much_in_both_models():
    reads = "{kind: read, read_size: 64KiB, arrival: {kind: poisson, rate: 100/s}}"
    writes = "{kind: write, file_size: 64MiB, clients: 1, class: background}"
    settings = "duration=40s", "cluster.racks=3", "pangu.dataset.bytes=1GiB", f"load=[{reads}, {writes}]", "faults=[]"
    metric = "pangu.write_latency_s.mean"
    explicit_s = run("repair-on-loaded-disks", *settings, "pangu.model=explicit").metrics[metric]
    assert run("repair-on-loaded-disks", *settings).metrics[metric] == pytest.approx(explicit_s, rel=0.1)


@pytest.mark.release
def test_small_writes_wait_as_long_for_copies_that_fill_their_disks():
    """The head returns to a copy between a write and its sync."""
    settings = (
        "duration=19s",
        "cluster={racks: 6, machines_per_rack: 3, machine: {disks: 2}, clients: {machines: 8}}",
        # Each copy fills one disk of the backup tier, where each write has a replica.
        "pangu.placement=tiered",
        "pangu.dataset.bytes=40GB",
        "load=[{kind: write, file_size: 256KiB, start: 13s, clients: 7}]",
    )
    metric = "pangu.write_latency_s.mean"
    explicit_s = run("repair-on-loaded-disks", *settings, "pangu.model=explicit").metrics[metric]
    assert run("repair-on-loaded-disks", *settings).metrics[metric] == pytest.approx(explicit_s, rel=0.1)


@pytest.mark.release
def test_cached_locations_send_readers_to_dead_servers_during_the_repair():
    """Each client forgets a timeout after a second, but keeps the locations for a minute."""
    settings = "pangu.client.avoid=1s", "warmup=35s", "duration=55s"
    assert run("saturated-uplinks-withhold-results", *settings).metrics["pangu.read_latency_s.p99"] > 5
    expired = run("saturated-uplinks-withhold-results", *settings, "pangu.client.location_cache_ttl=1s")
    assert expired.metrics["pangu.read_latency_s.p99"] < 2


@pytest.mark.release
def test_weights_do_not_change_the_rise_of_latency_during_repair():
    case = "weighted-rows-raise-repair-latency"
    before_s = run(case, "faults=[]", "duration=1m").metrics["pangu.read_latency_s.p99"]
    single_s = run(case, UNWEIGHTED).metrics["pangu.repair_read_latency_s.p99"]
    weighted_s = run(case).metrics["pangu.repair_read_latency_s.p99"]
    assert weighted_s - before_s == pytest.approx(single_s - before_s, rel=0.2)


def test_weights_do_not_lengthen_a_drain():
    """Slots alone limit these moves. The next test has the default throttle."""
    throttle = "pangu.repair={per_cluster: 200, dispatch_cost: 1.9s}"
    single_s = measure_mean("pangu.drain_s.max", "weighted-drain-too-slow", throttle)
    weighted_s = measure_mean("pangu.drain_s.max", "weighted-drain-too-slow", throttle, "pangu.max_pieces=102400")
    assert weighted_s == pytest.approx(single_s, rel=0.1)


@pytest.mark.release
@pytest.mark.xfail(strict=False, raises=AssertionError, reason="7 to 16 % too long: see docs/explanation/limitations.md")
def test_weights_do_not_lengthen_a_drain_under_the_default_throttle():
    single_s = measure_mean("pangu.drain_s.max", "weighted-drain-too-slow")
    weighted_s = measure_mean("pangu.drain_s.max", "weighted-drain-too-slow", "pangu.max_pieces=102400")
    assert weighted_s == pytest.approx(single_s, rel=0.05)


@pytest.mark.release
def test_the_loss_of_a_disk_needs_no_finer_rows():
    single_s = run("row-check-false-alarm", UNWEIGHTED).metrics[REPAIR_S]
    assert run("row-check-false-alarm").metrics[REPAIR_S] == pytest.approx(single_s, rel=0.06)


@pytest.mark.release
def test_a_short_repair_in_a_long_run_has_enough_requests():
    """An even share of the budget would give the repair's minute 30 requests."""
    reads = "load=[{kind: read, read_size: 64KiB, arrival: {kind: poisson, rate: 2000/s}}]"
    metrics = run("row-check-false-alarm", reads, "pangu.request_budget=20000", UNWEIGHTED).metrics
    assert "pangu.repair_read_latency_s.p99" in metrics


@pytest.mark.release
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_placing_by_fill_beats_placing_at_random_for_concurrent_writers(model):
    """The fullest of ten disks ends the job. At random, it gets about a fifth more than its share of 480 chunks."""
    study = (
        "fuxi.job_completion_s.mean",
        "models-rank-placements-differently",
        f"pangu.model={model}",
        f"fuxi.model={model}",
    )
    assert measure_mean(*study, "pangu.placement=pangu") < measure_mean(*study, "pangu.placement=rack-spread")


@pytest.mark.release
def test_a_late_source_does_not_lengthen_a_rebuild_that_its_target_limits():
    assert measure_mean(REPAIR_S, "late-source-of-a-rebuild") == pytest.approx(68, rel=0.1)


@pytest.mark.release
def test_the_first_rebuilds_of_a_wave_are_stalled_like_the_last():
    """The first rebuilds start on links that have no other copy yet."""
    assert measure_mean(REPAIR_S, "rebuilds-in-one-wave") == pytest.approx(131.7, rel=0.15)


def test_reads_that_stop_before_the_detection_do_not_slow_the_rebuilds():
    unloaded_s = measure_mean(REPAIR_S, "rebuilds-in-one-wave", "load=[]")
    assert measure_mean(REPAIR_S, "rebuilds-in-one-wave", "load[0].stop=4s") == pytest.approx(unloaded_s, rel=0.03)


@pytest.mark.release
@pytest.mark.parametrize(("start_s", "stop_s"), [(9, 14), (14, 40)])
def test_running_copies_follow_small_reads_that_stop_or_start(start_s: int, stop_s: int):
    """The copies of 1 GiB start at about 11 s. The models place other chunks, so the delays are compared."""
    reads = f"read_size: 64KiB, start: {start_s}s, stop: {stop_s}s, arrival: {{kind: poisson, rate: 180/s}}"
    delays_s = {}
    for model in ("explicit", "batched"):
        settings = (
            f"pangu.model={model}",
            "cluster.racks=7",
            "pangu.chunk_size=1GiB",
            "pangu.dataset={bytes: 14GiB, file_size: 1GiB}",
            "faults[0].target.rack=r6",
        )
        loaded_s = measure_mean(REPAIR_S, "repair-on-loaded-disks", *settings, f"load=[{{kind: read, {reads}}}]")
        delays_s[model] = loaded_s - measure_mean(REPAIR_S, "repair-on-loaded-disks", *settings, "load=[]")
    assert delays_s["batched"] == pytest.approx(delays_s["explicit"], rel=0.1, abs=1)


@pytest.mark.release
def test_a_copy_at_its_rate_limit_cannot_make_up_for_large_reads():
    explicit_s = measure_mean(REPAIR_S, "reads-as-large-as-copies", "pangu.model=explicit")
    assert measure_mean(REPAIR_S, "reads-as-large-as-copies") == pytest.approx(explicit_s, rel=0.15)


@pytest.mark.release
def test_large_replicated_writes_slow_a_repair_as_much_in_both_models():
    """A write waits for all its disks, so its bursts slow a copy less than those of reads (``ClientLoad.read_ratio``)."""
    writers = "load=[{kind: write, file_size: 64MiB, start: 8s, stop: 200s, clients: 16}]"
    explicit_s = measure_mean(REPAIR_S, "reads-as-large-as-copies", writers, "pangu.model=explicit", seeds=1)
    assert measure_mean(REPAIR_S, "reads-as-large-as-copies", writers, seeds=1) == pytest.approx(explicit_s, rel=0.15)


@pytest.mark.release
@pytest.mark.xfail(strict=True, reason="the batched repair is a fifth too short: see docs/explanation/limitations.md")
def test_two_closed_readers_on_each_disk_slow_a_repair_as_much_in_both_models():
    readers = "load=[{kind: read, read_size: 64MiB, start: 8s, clients: 64}]"
    explicit_s = measure_mean(REPAIR_S, "reads-as-large-as-copies", readers, "pangu.model=explicit")
    assert measure_mean(REPAIR_S, "reads-as-large-as-copies", readers) == pytest.approx(explicit_s, rel=0.15)
