"""The preset ``ceph`` against the recordings of Ceph 18.2.7 with mClock, and the order of its backfills."""

import statistics

import pytest

from feitian_sim.scenario import build, load
from feitian_sim.scenario.recordings import build_timeline
from tests.support.paths import REPOSITORY

pytestmark = pytest.mark.slow
#: The event of each recording comes after 40 s, and its repair 30 s later. Both waits are left out here.
AT_ONCE = ("faults[0].at=2s", "pangu.repair.delay=0s", "duration=150s")


def simulate(name: str, *settings: str, run: int = 0):
    loaded = load(REPOSITORY / "scenarios" / "validation" / f"testbed-ceph-18-{name}.yaml", settings)
    return build(loaded, run).run()


def measure_copies_s(name: str, *settings: str, run: int = 0) -> float:
    duration_s = build_timeline(simulate(name, *settings, run=run).tables, event_s=0).measure("repair-time")
    assert duration_s is not None
    return duration_s


@pytest.mark.release
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_the_seed_decides_the_order_of_equally_urgent_groups(model: str) -> None:
    """With one order, all runs are within 1 s. The bounds of the mean are the range of twelve imposed orders."""
    durations_s = [measure_copies_s("idle", *AT_ONCE, f"pangu.model={model}", run=run) for run in range(5)]
    assert max(durations_s) > 1.1 * min(durations_s)
    assert 74 <= statistics.fmean(durations_s) <= 90


@pytest.mark.release
def test_reads_during_a_repair_are_slower_than_under_wpq() -> None:
    """The p99 was 983 ms, and 635 ms under WPQ. Traffic classes gave 528 ms."""
    runs = [simulate("reads", *AT_ONCE, run=run) for run in range(2)]
    p99_s = statistics.fmean(run.metrics["pangu.repair_read_latency_s.p99"] for run in runs)
    assert 0.983 / 1.5 < p99_s < 0.983 * 1.5


def test_a_drain_is_as_much_too_fast_as_the_limitations_say() -> None:
    """A known gap: Ceph took 78 s with one shard in each OSD, and 169 s with five."""
    durations_s = [measure_copies_s("drain", "pangu.model=batched", run=run) for run in range(5)]
    assert 78 / statistics.fmean(durations_s) == pytest.approx(2, rel=0.2)
