"""Requests beside repair without traffic classes, where a disk serves both in order of arrival."""

from pathlib import Path
from typing import Any

import pytest

from feitian_sim.scenario.load import load, load_text
from feitian_sim.scenario.platform.wiring import build

REPAIR = """
name: order-of-arrival
duration: 8s
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {disks: 1, disk: hdd-constant, nic: 10Gbit/s}
  clients: {machines: 1}
  sharing: {classes: false, disk_quantum: 4MiB}
pangu:
  dataset: {bytes: 4GiB}
  heartbeat: {detects_exit: true}
  repair: {per_server: 3, delay: 0s, rate: 10GB/s, dispatch_cost: 20ms}
load:
  - {kind: read, read_size: 64KiB, arrival: {kind: poisson, rate: 30/s}}
faults:
  - {kind: process-kill, at: 3s, target: {machine: r4/m0, role: pangu.chunkserver}}
"""
LATENCY_S = "pangu.repair_read_latency_s"
SEEK_S = 0.0127
QUANTUM_S = (4 << 20) / 150e6


@pytest.fixture(params=["explicit", "batched"])
def model(request: pytest.FixtureRequest) -> str:
    return str(request.param)


def measure(model: str, *settings: str) -> dict[str, Any]:
    return dict(build(load_text(REPAIR, overrides=[f"pangu.model={model}", *settings])).run().metrics)


@pytest.mark.slow
def test_a_read_waits_for_one_quantum_of_each_copy_whatever_their_weight(model: str):
    # Each disk sends three copies and receives three. The first quantum is half done on average.
    expected_s = 5.5 * QUANTUM_S + SEEK_S
    assert measure(model, "pangu.repair.weight=4")[f"{LATENCY_S}.p50"] == pytest.approx(expected_s, rel=0.25)


@pytest.mark.slow
@pytest.mark.parametrize(("size", "file_size"), [("600MiB", "1MiB"), ("1500MiB", "4MiB")])
def test_the_models_agree_on_copies_that_are_single_accesses(size: str, file_size: str):
    dataset = f"pangu.dataset={{bytes: {size}, file_size: {file_size}}}"
    explicit = measure("explicit", dataset)
    batched = measure("batched", dataset)
    for percentile in ("p50", "p99"):
        assert batched[f"{LATENCY_S}.{percentile}"] == pytest.approx(explicit[f"{LATENCY_S}.{percentile}"], rel=0.3)


@pytest.mark.release
def test_a_deep_queue_of_reads_crowds_copies_out():
    readers = "load=[{kind: read, read_size: 1MiB, clients: 48, start: 2s, stop: 20s}]"
    settings = (readers, "cluster.racks=7", "pangu.dataset.bytes=2GiB", "duration=30s")
    explicit_s = measure("explicit", *settings)["pangu.restore_after_detection_s"]
    batched_s = [measure("batched", *settings, f"seed={seed}")["pangu.restore_after_detection_s"] for seed in range(4)]
    assert sum(batched_s) / len(batched_s) == pytest.approx(explicit_s, rel=0.3)


@pytest.mark.release
def test_a_copy_that_starts_in_a_burst_of_large_reads_does_not_stall_for_good():
    """A finding of ``make accuracy``. The explicit model takes 360 s."""
    path = Path(__file__).parents[1] / "data" / "copies-start-in-a-burst.yaml"
    metrics = build(load(path)).run().metrics
    assert metrics["pangu.time_at_risk_s"] == pytest.approx(360, rel=0.2)


@pytest.mark.release
def test_the_preset_ceph_reproduces_the_real_cost_of_a_higher_throttle(model: str):
    """This is a calibration and no prediction: ``cluster.sharing`` of the preset was chosen after the measurement."""
    path = Path(__file__).parents[1] / "data" / "testbed" / "ceph-reads-behind-backfills.yaml"
    p99_s = {}
    for throttle, real_p99_s, real_copies_s in ((1, 0.704, 215), (4, 1.962, 165)):
        settings = [f"pangu.model={model}", f"pangu.repair.per_server={throttle}"]
        metrics = build(load(path, overrides=settings)).run().metrics
        p99_s[throttle] = metrics[f"{LATENCY_S}.p99"]
        assert 1 / 1.5 < p99_s[throttle] / real_p99_s < 1.5
        assert 1 / 1.5 < (metrics["pangu.restore_after_detection_s"] - 30) / real_copies_s < 1.5
    assert p99_s[4] > 2 * p99_s[1]
