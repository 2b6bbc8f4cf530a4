"""Random disk times, reordering, seeks between streams, unequal machines, and scrubbing, in both models."""

from random import Random

import numpy as np
import pytest

from feitian_sim.hardware import DISKS, ClusterConfig, DataCenter
from feitian_sim.hardware.flows import rates
from feitian_sim.kernel import SECOND, ScenarioError, Simulation
from feitian_sim.scenario import build, load_text

BOTH_MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])


def run(model: str, load: str, seconds: float, disk: str = "hdd-2tb", pangu: str = "", cluster: str = ""):
    """Run reads from one disk that holds 100 GB."""
    text = f"""
name: one-disk
duration: {2 + seconds}s
warmup: {2 + seconds / 10}s
cluster: {{racks: 1, machines_per_rack: 1, machine: {{disks: 1, disk: {disk}, nic: 100Gbit/s}}, {cluster}}}
pangu: {{model: {model}, replicas: 1, dataset: {{bytes: 100GB, file_size: 10GB}}, {pangu}}}
load: [{{kind: read, start: 2s, {load}}}]
"""
    return build(load_text(text)).run()


def read(*settings, **named) -> dict:
    return run(*settings, **named).metrics


def keep_in_flight(depth: int, rate: int, size: str = "4KiB") -> str:
    return f"read_size: {size}, max_in_flight: {depth}, arrival: {{kind: poisson, rate: {rate}/s}}"


def test_the_default_percentiles_are_those_of_a_seek_and_a_rotation():
    angle, track, target = np.random.default_rng(1).random((3, 200_000))
    times_ms = 8.33 * angle + 1 + 7.5 * 15 / 8 * np.sqrt(abs(track - target))
    ranks = [1, 20, 50, 80, 99]
    assert 12.7 * np.percentile(DISKS["hdd-2tb"].seek_factors, ranks) == pytest.approx(
        np.percentile(times_ms, ranks), rel=0.03
    )


@pytest.mark.slow
@BOTH_MODELS
@pytest.mark.parametrize(
    ("disk", "seconds", "ratio"),
    [
        ("hdd-2tb", 50, 1.65),
        ("hdd-constant", 5, 1),
        ("{half_duplex: false}", 150, 166 / 60),
        ("{seek_percentiles: [[90, 1], [95, 5]]}", 150, 5),
    ],
)
def test_an_idle_disk_has_the_tail_of_its_kind_and_the_stated_mean(model, disk, seconds, ratio):
    metrics = read(model, "read_size: 4KiB, arrival: {kind: constant, rate: 10/s}", seconds, disk)
    assert metrics["pangu.read_latency_s.mean"] == pytest.approx(0.0129, rel=0.06)
    assert metrics["pangu.read_latency_s.p99"] / metrics["pangu.read_latency_s.p50"] == pytest.approx(ratio, rel=0.12)


@pytest.mark.slow
@BOTH_MODELS
@pytest.mark.parametrize(("reordering", "seconds", "p50_s", "p99_s"), [("null", 25, 0.179, 0.877), (0, 5, 0.244, 0.275)])
def test_reordering_gives_the_measured_tail_at_depth_32(model, reordering, seconds, p50_s, p99_s):
    tables = run(model, keep_in_flight(32, 400), seconds, f"{{seek: 13.84ms, reordering: {reordering}}}").tables
    # The metrics would include the arrivals that were dropped.
    if bins := tables.columns("pangu.operation_bin"):
        latencies_s = np.repeat(bins["latency_s"], bins["count"])
    else:
        latencies_s = tables.read_column("pangu.operation", "time_s") - tables.read_column("pangu.operation", "start_s")
    assert np.percentile(latencies_s, [50, 99]) == pytest.approx([p50_s, p99_s], rel=0.15)


@pytest.mark.slow
@BOTH_MODELS
@pytest.mark.parametrize(
    ("disk", "size", "seconds", "mb_per_s"),
    [
        ("hdd-2tb", "64MiB", 120, 150 * 0.64),  # Measured on Grid'5000.
        ("{write_bandwidth: 300MB/s}", "64MiB", 120, 150 * 0.64),
        ("hdd-2tb", "4MiB", 8, 4.19 / (0.028 + 0.008)),  # One seek each.
        ("hdd-constant", "64MiB", 80, 147),
        ("ssd-1tb", "64MiB", 20, 550),
    ],
)
def test_streams_on_a_hard_disk_pay_seeks(model, disk, size, seconds, mb_per_s):
    # Enough arrivals to keep 15 streams busy.
    metrics = read(model, keep_in_flight(15, 1200 // seconds, size), seconds, disk)
    assert metrics["pangu.read_bytes_per_s"] / 1e6 == pytest.approx(mb_per_s, rel=0.12)
    assert metrics["hardware.busiest_disk_ratio"] > 0.93


@pytest.mark.slow
def test_incremental_rates_equal_whole_ones_while_streams_change_capacities(monkeypatch):
    def list_ends() -> list[int]:
        sim, random, ends = Simulation(), Random(3), [0] * 400
        datacenter = DataCenter(sim, ClusterConfig(racks=2, machines_per_rack=4, machine={"disks": 2, "nic": "2Gbit/s"}))

        def start(number: int) -> None:
            source, target = random.sample(datacenter.machines, 2)
            datacenter.network.transfer(
                source,
                target,
                random.randrange(2 << 20, 90 << 20),
                disks_read=random.choice(source.disks).read_links,
                cap_bps=random.choice((None, 400_000_000)),
                on_done=lambda _: ends.__setitem__(number, sim.now),
                on_fail=pytest.fail,
            )

        for number in range(len(ends)):
            sim.call_at(number * SECOND // 30, start, number)
        sim.run()
        return ends

    incremental, update = list_ends(), rates.update
    monkeypatch.setattr(
        rates, "update", lambda net, order, new, ended, _, *rest: update(net, order, new, ended, True, *rest)
    )
    assert incremental == pytest.approx(list_ends(), rel=1e-4)


@pytest.mark.slow
@BOTH_MODELS
def test_scrubbing_takes_its_share_of_the_disk(model):
    """100 GB in 2,000 s are a third of 150 MB/s."""
    scrub = "scrub: {every: 2000s}"
    saturated = read(model, keep_in_flight(4, 30, "64MiB"), 100, "hdd-constant", scrub)
    assert saturated["pangu.read_bytes_per_s"] == pytest.approx(97e6, rel=0.04)
    light = read(model, "read_size: 4KiB, arrival: {kind: constant, rate: 10/s}", 10, "hdd-constant", scrub)
    assert light["hardware.busiest_disk_ratio"] == pytest.approx(1 / 3 + 0.127, rel=0.03)


@pytest.mark.slow
@BOTH_MODELS
def test_interference_slows_its_share_of_the_reads(model):
    variation = "variation: {interference: 25%, slowdown: 3, duration: 1s}"
    metrics = read(model, "read_size: 4KiB, arrival: {kind: constant, rate: 2/s}", 300, "hdd-constant", cluster=variation)
    latencies_s = [metrics[f"pangu.read_latency_s.{name}"] for name in ("p50", "mean", "p99")]
    assert latencies_s == pytest.approx([0.0129, 1.5 * 0.0129, 3 * 0.0129], rel=0.08)


def test_speeds_have_the_stated_spread_stay_paired_and_multiply_with_faults():
    small, large = (
        DataCenter(
            Simulation(),
            ClusterConfig(racks=20, machines_per_rack=count, machine={"disks": 1}, variation={"spread": 0.2}),
        )
        for count in (2, 100)
    )
    factors = np.array([machine.slow_factor for machine in large.machines])
    assert factors.min() >= 1
    assert factors.std() / factors.mean() == pytest.approx(0.2, rel=0.08)
    machine, own = small.machine("r7/m1"), large.machine("r7/m1").slow_factor
    for factor in (3.0, 1.0):
        machine.slow_factor = machine.disks[0].slow_factor = factor
        assert machine.slow_factor == machine.disks[0].slow_factor == factor * own


@pytest.mark.parametrize(
    ("disk", "message"),
    [
        ("{seek_percentiles: [[99, 1], [50, 2]]}", "ascending percentiles"),
        ("{seek_percentiles: []}", "ascending percentiles"),
        ("{queue_gain: [[8, 2], [4, 3]]}", "ascending depths"),
    ],
)
def test_bad_tables_are_rejected(disk, message):
    with pytest.raises(ScenarioError, match=message):
        read("explicit", "clients: 1", 1, disk)


@pytest.mark.slow
def test_a_scrubber_seeks_for_each_piece():
    """100 GB in 10,000 s: 10 MB/s are 6.7 % of 150 MB/s, and 7.6 seeks a second of 12.7 ms are 9.7 %."""
    metrics = read("explicit", "read_size: 4KiB, clients: 1", 30, pangu="scrub: {every: 10000s}")
    assert metrics["pangu.goodput_per_s"] == pytest.approx((1 - 0.067 - 0.097) / 0.0129, rel=0.03)


@pytest.mark.slow
def test_blocks_that_were_just_written_are_not_free_to_read():
    text = """
name: small-file
duration: 8s
cluster: {racks: 1, machines_per_rack: 1, machine: {disks: 1, disk: cloud-ssd-1tb}}
pangu: {replicas: 1}
load: [{kind: online, clients: 1, processes: 1, file_size: 64KiB, warm: 7500ms, mix: {read: 1, write: 1}}]
"""
    assert build(load_text(text)).run().metrics["pangu.block_read_latency_s.mean"] > 0.0006
