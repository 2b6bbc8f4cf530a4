"""External merge sort: what it spills, against a merge sort that really sorts, and what that costs the disks."""

from heapq import heapify, heappop, heappush, merge

import pytest

from feitian_sim.fuxi.job.external_sort import ExternalSort
from feitian_sim.fuxi.job.plan import EdgePlan, JobPlan, TaskPlan
from feitian_sim.kernel import GIB, KIB, SECOND
from feitian_sim.kernel.units import GB
from tests.support.fuxi.job_harness import JobHarness

#: Items that the memory of the small sorts holds.
MEMORY = 7


def _sort(items: list[int], fan_in: int) -> tuple[list[int], int]:
    """Sort with a memory of seven items and merges of ``fan_in`` runs; also returns how many items were written."""
    runs = [sorted(items[start : start + MEMORY]) for start in range(0, len(items), MEMORY)]
    if len(runs) == 1:
        return runs[0], 0
    written = len(items)
    # The shortest runs first, and empty ones so that only the first merge takes fewer than it could.
    runs += [[] for _ in range(-(len(runs) - 1) % (fan_in - 1))]
    waiting = [(len(run), run) for run in runs]
    heapify(waiting)
    while len(waiting) > fan_in:
        merged = list(merge(*(heappop(waiting)[1] for _ in range(fan_in))))
        written += len(merged)
        heappush(waiting, (len(merged), merged))
    return list(merge(*(run for _, run in waiting))), written


@pytest.mark.slow
@pytest.mark.parametrize("fan_in", [2, 3, 10])
def test_a_sort_spills_what_a_real_merge_sort_writes(fan_in: int) -> None:
    """For 1 to 120 runs."""
    sort = ExternalSort(MEMORY, fan_in, read_bytes=1, part_bytes=0, moves=1)
    for runs in range(1, 121):
        items = [(37 * number + 11) % 1009 for number in range(runs * MEMORY)]
        ordered, written = _sort(items, fan_in)
        assert ordered == sorted(items)
        assert sort.count_spilled_bytes(len(items)) == written, runs


def test_a_sort_takes_the_time_of_its_bytes_and_of_the_moves_of_the_head() -> None:
    """By hand: one reduce of 4 GB with 1 GB of memory on machines with one disk of 150 MB/s and 12.7 ms."""
    one = (1000, 2 * GIB, 0)
    sort = ExternalSort(GB, 10, 128 * KIB, part_bytes=1_000_000, moves=2)
    tasks = (
        TaskPlan("map", 1, one, output_bytes=4 * GB),
        TaskPlan("reduce", 1, one, (EdgePlan(0),), sort=sort),
    )
    harness = JobHarness(racks=1, machine={"disks": 1}, jobs={"shuffle": {"page_cache": False}})
    harness.submit(JobPlan("sort", tasks))
    harness.run("sort")
    phases = {row["task"]: row for row in harness.table("fuxi.task_phases")}
    transfer_s, seek_s = 4000 / 150, 0.0127
    fetch_s = transfer_s + 2 * 4000 * seek_s
    spill_s = 2 * transfer_s + 4 * GB / (128 * KIB) * seek_s
    assert phases["reduce"]["shuffle_s"] == pytest.approx(fetch_s + spill_s, rel=0.001)


@pytest.mark.slow
@pytest.mark.parametrize("at_s", [12, 20, 60])
def test_a_sort_survives_a_machine_that_goes_down(at_s: int) -> None:
    """While maps spill, while reduces fetch parts, and while they merge."""
    one = (1000, 2 * GIB, 0)
    sort = ExternalSort(GB // 16, 2, 128 * KIB, part_bytes=1_000_000, moves=2)
    tasks = (
        TaskPlan("map", 40, one, time_ns=10 * SECOND, output_bytes=GB // 4),
        TaskPlan("reduce", 40, one, (EdgePlan(0, stream=True),), sort=sort),
    )
    harness = JobHarness(jobs={"shuffle": {"page_cache": False}})
    harness.submit(JobPlan("sort", tasks))
    harness.run_until(lambda: harness.sim.now >= at_s * SECOND, within_s=at_s + 1)
    # One in the middle: the first machines have masters.
    harness.datacenter.machines[11].crash("test")
    harness.run("sort")
    assert harness.ends["sort"].state == "finished"
    (ended,) = harness.table("fuxi.job_ended")
    assert ended["attempts"] > ended["instances"] == 80
