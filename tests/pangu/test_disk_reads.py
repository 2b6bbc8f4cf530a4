"""Reads and writes of Pangu pay the cost of their disks, in every class and at every size."""

import numpy as np
import pytest

from feitian_sim.kernel import KIB, MIB
from feitian_sim.scenario import RunResult, build, load
from tests.support.paths import TEST_DATA

pytestmark = pytest.mark.slow


CASE = TEST_DATA / "models" / "reads-without-seek.yaml"
SEEK_S, DISK_BYTES_PER_S = 0.0122, 250e6
#: Between two racks and back, with the work of both RPC proxies.
ROUND_TRIP_S = 0.0003
SIZES = (4 * KIB, 64 * KIB, 256 * KIB, 257 * KIB, 1280 * KIB, 1281 * KIB, 8 * MIB, 64 * MIB)


def _run(workload: str, *settings: str) -> RunResult:
    return build(load(CASE, [f"load=[{workload}]", *settings])).run()


def test_the_case_gives_the_stated_latency():
    """12.2 ms + 1 MiB / 250 MB/s = 16.4 ms."""
    assert build(load(CASE)).run().metrics["pangu.read_latency_s.p50"] == pytest.approx(0.0164, rel=0.03)


@pytest.mark.parametrize(
    ("traffic_class", "nic_bytes_per_s"),
    [("online", 12.5e6), ("normal", 3125e6), ("normal", 12.5e6), ("background", 125e6)],
)
def test_latency_at_depth_1_is_seek_and_transfer_and_a_round_trip(traffic_class: str, nic_bytes_per_s: float):
    found, expected = [], [SEEK_S + size / min(DISK_BYTES_PER_S, nic_bytes_per_s) + ROUND_TRIP_S for size in SIZES]
    for size_bytes, latency_s in zip(SIZES, expected, strict=True):
        workload = f"{{kind: read, clients: 1, read_size: {size_bytes}B, class: {traffic_class}}}"
        nic = f"{nic_bytes_per_s:.0f}B/s"
        settings = (f"cluster.machine.nic={nic}", f"cluster.clients.nic={nic}", "pangu.dataset.bytes=10GiB")
        result = _run(workload, *settings, f"duration={int(12_000 * latency_s)}ms", "sample_every=100ms")
        found.append(result.metrics["pangu.read_latency_s.p50"])
    assert found == pytest.approx(expected, rel=0.1)
    assert np.all(np.diff(found) > -0.02 * np.array(found[1:]))


@pytest.mark.parametrize("traffic_class", ["online", "normal"])
def test_three_disks_serve_no_more_than_their_iops(traffic_class: str):
    """With deep queues a read of 256 KiB takes 12.2 ms / 1.82 + 1.05 ms: 387 a second on three disks."""
    result = _run(f"{{kind: read, clients: 150, read_size: 256KiB, class: {traffic_class}}}", "duration=4s", "warmup=1s")
    assert result.metrics["pangu.read_bytes_per_s"] / (256 * KIB) == pytest.approx(387, rel=0.08)


@pytest.mark.parametrize(
    ("disk", "latency_s"), [("hdd-constant", 0.0127 + 0.0042), ("{nonvolatile_cache: true}", 0.0001)]
)
def test_a_small_append_pays_positioning_and_a_sync_unless_the_cache_is_nonvolatile(disk: str, latency_s: float):
    """Besides, it takes a few round trips."""
    result = _run(
        "{kind: append, clients: 1, record_size: 4KiB, think: 100ms}",
        "cluster.machine.disk={_replace: true}",
        f"cluster.machine.disk={disk}",
    )
    assert latency_s < result.metrics["pangu.append_latency_s.p50"] < latency_s + 6 * ROUND_TRIP_S
