"""Group commit: what a disk syncs together, when each write is durable, and what a failure of the disk ends."""

import pytest

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import MILLISECOND
from feitian_sim.pangu.chunkserver.group_commit import GroupCommit

# A sync takes 10 ms: 8 to reach the place, 2 for the sync; 1 MB more takes 20.
DISK = {
    "write_bandwidth": "50MB/s",
    "seek": "8ms",
    "queue_gain": 1,
    "sync_latency": "2ms",
    "cache": "4MB",
    "constant_time": True,
}


@pytest.fixture
def disk(sim):
    config = {"racks": 1, "machines_per_rack": 1, "machine": {"disks": 1, "disk": DISK}}
    return DataCenter(sim, ClusterConfig.model_validate(config)).machines[0].disks[0]


def _write(sim, commits, disk, count, size_bytes=0):
    ended = []
    for number in range(count):
        commits.write(disk, size_bytes or 1, lambda number=number: ended.append((number, sim.now // MILLISECOND)))
    return ended


def test_writes_that_wait_share_one_sync(sim, disk):
    """A hundred at once take as long as two: the first has a sync of its own, the others one together."""
    ended = _write(sim, GroupCommit(sim.owner("p")), disk, 100)
    sim.run()
    assert ended == [(0, 10), *((number, 20) for number in range(1, 100))]


def test_each_group_waits_for_the_sync_that_started_after_it(sim, disk):
    """Against a plain model: a write that arrives while a sync runs is durable at the end of the next."""
    commits, ended = GroupCommit(sim.owner("p")), []
    arrivals = [0, 3, 9, 11, 12, 29, 31, 75]
    for at_ms in arrivals:
        sim.call_at(
            at_ms * MILLISECOND, commits.write, disk, 1, lambda at=at_ms: ended.append((at, sim.now // MILLISECOND))
        )
    sim.run()
    free_ms, expected, waiting = 0, [], list(arrivals)
    while waiting:
        start_ms = max(free_ms, waiting[0])
        group = [at for at in waiting if at <= start_ms]
        free_ms = start_ms + 10
        expected += [(at, free_ms) for at in group]
        waiting = waiting[len(group) :]
    assert ended == expected


def test_a_write_beyond_the_cache_is_durable_only_by_a_sync_after_it(sim, disk):
    commits = GroupCommit(sim.owner("p"))
    small = _write(sim, commits, disk, 2)
    large = _write(sim, commits, disk, 1, size_bytes=5_000_000)
    sim.run()
    assert small == [(0, 10), (1, 20)]
    assert large == [(0, 20 + 8 + 100 + 2)]


def test_a_failed_disk_ends_its_group_and_the_next_one_restarts(sim, disk):
    commits = GroupCommit(sim.owner("p"))
    lost = _write(sim, commits, disk, 3)
    disk.fail("a test")
    commits.on_disk_lost(disk)
    disk.replace()
    ended = _write(sim, commits, disk, 2)
    sim.run()
    assert (lost, ended) == ([], [(0, 10), (1, 20)])
