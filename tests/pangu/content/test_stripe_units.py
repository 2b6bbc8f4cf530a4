"""``pangu.coding.stripe_unit`` in both models, against hand calculations."""

import numpy as np
import pytest

from feitian_sim.pangu.content.stripe_units import count_bytes_before
from feitian_sim.pangu.dataset import cut
from feitian_sim.scenario import build, load_text

KIB = 1 << 10
MODELS = ("explicit", "batched")
#: Each access takes 12.7 ms, and 150 MB/s. The first three machines have the masters.
SCENARIO = """
extends: ceph
name: stripe-unit
duration: 21s
sample_every: 1s
cluster: {racks: 16, machines_per_rack: 1, machine: {disks: 1, disk: hdd-constant}, clients: {machines: 1}}
pangu: {redundancy: rs-12-3, placement: {kind: crush, groups: 64}, dataset: {bytes: 12GiB, file_size: 768MiB}}
load:
  - {kind: read, read_size: 1MiB, start: 10s, limit: 20, arrival: {kind: constant, rate: 2/s}}
"""
LOSS = "faults=[{kind: machine-loss, at: 0s, target: {machine: [r14/m0, r15/m0], mode: all}}]"


def run(model: str, *settings: str):
    return build(load_text(SCENARIO, overrides=[f"pangu.model={model}", *settings])).run()


@pytest.mark.parametrize("unit_bytes", [1, 2, 5, 100])
@pytest.mark.parametrize("stripe_bytes", [1, 3, 24, 25, 47])
def test_each_byte_is_in_one_piece_and_the_pieces_have_their_stored_lengths(stripe_bytes: int, unit_bytes: int):
    before = np.array(
        [
            [count_bytes_before(end, piece, stripe_bytes, 4, unit_bytes) for piece in range(4)]
            for end in range(stripe_bytes + 1)
        ]
    )
    steps = np.diff(before, axis=0)
    assert steps.min() >= 0
    assert (steps.sum(axis=1) == 1).all()
    assert before[-1].tolist() == cut(np.array([stripe_bytes]), 100, 4).lengths.tolist()
    in_rows = stripe_bytes - stripe_bytes % (4 * unit_bytes)
    assert steps.argmax(axis=1)[:in_rows].tolist() == [offset // unit_bytes % 4 for offset in range(in_rows)]


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize(
    ("unit", "size_kib", "disks"), [("4KiB", 1024, 12), ("4KiB", 16, 5), ("1MiB", 1024, 2), ("null", 1024, 1)]
)
def test_a_read_accesses_each_disk_of_which_it_covers_a_unit(model: str, unit: str, size_kib: int, disks: int):
    """The reads are not aligned. Each gets its own bytes, and positions so many of the 12 data disks of one stripe."""
    settings = [f"pangu.coding.stripe_unit={unit}", f"load[0].read_size={size_kib}KiB", "pangu.dataset.bytes=768MiB"]
    # If all disks take part, chance plays no role.
    reads = 50 if disks == 12 else 250
    metrics = run(
        model, *settings, f"load[0].limit={reads}", f"load[0].arrival.rate={reads // 10}/s", "warmup=10s"
    ).metrics
    mean_ratio = reads / 10 * (disks * 0.0127 + size_kib * KIB / 150e6) / 12
    # The busiest disk has up to 3 standard deviations more reads than the mean.
    chance = 3 * ((12 - disks) / disks / reads) ** 0.5
    assert 0.95 <= metrics["hardware.busiest_disk_ratio"] / mean_ratio <= 1.05 + chance
    assert metrics["hardware.disk_read_bytes"] == pytest.approx(reads * size_kib * KIB, rel=0.001)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_a_degraded_read_of_whole_rows_decodes_from_the_pieces_that_it_reads_anyway(model: str):
    metrics = run(
        model, LOSS, "pangu.heartbeat.every=1s", "pangu.heartbeat.timeout=3s", "load[0].read_size=960KiB"
    ).metrics
    assert metrics["pangu.read_latency_s.count"] == 20
    assert metrics["pangu.degraded_reads_count"] >= 15
    # Of 20 rows, a source adds at most one unit to its own range.
    assert 20 * 960 * KIB <= metrics["hardware.disk_read_bytes"] <= 21 * 960 * KIB
    assert metrics["pangu.read_latency_s.p50"] < 0.02
