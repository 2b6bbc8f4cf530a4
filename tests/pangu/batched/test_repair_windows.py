"""During a repair, the number of windows follows the simulated requests, and the windows agree with all requests."""

import pytest

from feitian_sim.hardware.facts import Busiest
from feitian_sim.pangu.batched.request_facts import RequestWindow
from tests.support.pangu.batched_runs import reads, run

pytestmark = pytest.mark.slow

#: Each keeps the disks busy, with too few requests to fill a window of a fraction of a copy.
LOADS = {
    "closed": {"kind": "read", "read_size": "64MiB", "clients": 24},
    "open": reads(70, "16MiB"),
}
#: A chunk of 64 MiB at 50 MB/s.
FASTEST_COPY_S = 1.34


def run_repair(load, *, capacity, duration_s, budget, rate="50MB/s"):
    return run(
        [load],
        {"dataset": {"fill": "50%"}, "heartbeat": {"timeout": "10s"}, "repair": {"rate": rate}, "request_budget": budget},
        cluster={"racks": 6, "machines_per_rack": 2, "machine": {"disks": 2, "disk": {"capacity": capacity}}},
        faults=[{"kind": "machine-loss", "at": "20s", "target": {"machine": "r3/m0"}}],
        duration=f"{duration_s}s",
        sample_every=f"{duration_s // 4}s",
    )


@pytest.mark.parametrize("load", LOADS)
def test_a_window_of_a_long_repair_holds_the_requests_of_at_least_half_a_copy(load):
    result = run_repair(LOADS[load], capacity="2TB", duration_s=4000, budget=30_000)
    assert result.metrics["pangu.simulated_time_ratio"] < 0.2
    rate_per_s = result.metrics["pangu.repair_read_latency_s.count"] / 4000
    window_requests = result.tables.total(RequestWindow.kind, "requests") / result.tables.count(RequestWindow.kind)
    assert window_requests > rate_per_s * FASTEST_COPY_S / 2 > 10


@pytest.mark.release
@pytest.mark.parametrize("load", LOADS)
def test_long_windows_give_the_repair_and_the_latencies_of_all_requests(load):
    whole, windowed = (
        run_repair(LOADS[load], capacity="300GB", duration_s=1200, budget=budget, rate="20MB/s").metrics
        for budget in (10**9, 20_000)
    )
    assert windowed["pangu.simulated_time_ratio"] < 0.5
    tolerances = {
        "pangu.chunk_repair_after_detection_s.max": 0.05,
        "pangu.repair_read_latency_s.count": 0.05,
        "pangu.repair_read_latency_s.p50": 0.05,
        "pangu.repair_read_latency_s.p99": 0.1,
    }
    for name, tolerance in tolerances.items():
        assert windowed[name] == pytest.approx(whole[name], rel=tolerance), name


def test_the_few_sampled_requests_of_a_disk_that_is_lost_early_do_not_make_it_the_busiest():
    """A read takes a disk for 20 ms, so 20 reads a second keep it 40 % busy, and 50 % without one of five racks."""
    result = run(
        [reads(20 * 100, "1MiB")],
        {"dataset": {"bytes": "1TB"}, "heartbeat": {"timeout": "10s"}, "request_budget": 100_000},
        cluster={"racks": 5, "machines_per_rack": 5, "machine": {"disks": 4, "nic": "25Gbit/s"}},
        faults=[{"kind": "machine-loss", "at": "60s", "target": {"rack": "r3", "mode": "all"}}],
        duration="10h",
        sample_every="30m",
    )
    assert result.tables.lookup(Busiest.kind, "resource_type", "busy_ratio")["disk"] == pytest.approx(0.55, abs=0.1)
