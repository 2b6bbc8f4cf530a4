"""Decoding takes the time of its input on one core, in both models."""

import pytest

from feitian_sim.scenario import build, load_text


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_a_slow_core_delays_degraded_reads_and_rebuilds(model):
    """At 40 MB/s, four pieces of 10 MB take one second."""
    text = """
name: slow-coding
duration: 3m
warmup: 30s
cluster: {racks: 8, machines_per_rack: 1, machine: {disks: 2, disk: ssd-constant, nic: 25Gbit/s}}
pangu:
  model: MODEL
  redundancy: rs-4-2
  chunk_size: 10MB
  coding: {core_rate: RATE}
  dataset: {bytes: 2GB, file_size: 10MB}
  repair: {per_cluster: 1, delay: 1m}
load: [{kind: read, arrival: {kind: constant, rate: 3/s}}]
faults: [{kind: disk-fail, at: 5s, target: {disk: r7/m0/d0}}]
""".replace("MODEL", model)
    fast, slow = (build(load_text(text.replace("RATE", rate))).run().metrics for rate in ("1000GB/s", "40MB/s"))
    assert slow["pangu.read_latency_s.max"] - fast["pangu.read_latency_s.max"] == pytest.approx(1, rel=0.05)
    added_s = slow["pangu.restore_after_detection_s"] - fast["pangu.restore_after_detection_s"]
    assert added_s == pytest.approx(slow["pangu.repaired_bytes"] / 10e6, rel=0.05)
