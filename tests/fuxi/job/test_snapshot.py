"""A job's snapshot: its bytes, and that of two lives only the later can write it (F10)."""

from typing import Any

import numpy as np
import pytest

from feitian_sim.fuxi.job.snapshot import Snapshot, TaskRecord, compute_max_bytes, decode_snapshot
from feitian_sim.fuxi.job.snapshot_file import SnapshotFile
from feitian_sim.fuxi.ports import ENDED
from feitian_sim.kernel import SECOND
from tests.support.fuxi.job_harness import JobHarness


def _record(count: int, done: list[int], *, machines: bool = False, attempts: bool = False) -> TaskRecord:
    bits = np.zeros(count, dtype=np.bool_)
    bits[done] = True
    numbers = np.arange(count, dtype=np.int64) + 70_000
    return TaskRecord(bits, numbers if machines else None, numbers * 3 if attempts else None)


@pytest.mark.parametrize("machines", [False, True])
@pytest.mark.parametrize("attempts", [False, True])
@pytest.mark.parametrize("done", [[], [0], [3, 7, 8, 12], list(range(13))])
def test_a_snapshot_is_read_as_it_was_written(machines: bool, attempts: bool, done: list[int]) -> None:
    """Bitmaps, places and attempts, of several tasks, at every filling."""
    written = Snapshot(3001, 17, (_record(13, done, machines=machines, attempts=attempts), _record(1, [0])))
    data = written.encode()
    read = decode_snapshot(data)
    assert (read.attempt, read.number, len(read.tasks)) == (3001, 17, 2)
    for task, other in zip(written.tasks, read.tasks, strict=True):
        assert np.array_equal(task.done, other.done)
        for mine, theirs in ((task.machines, other.machines), (task.attempts, other.attempts)):
            assert (mine is None) is (theirs is None)
            if mine is not None and theirs is not None:
                assert np.array_equal(mine[task.done], theirs[task.done])
    assert len(data) <= compute_max_bytes([(13, machines + attempts), (1, 0)])


def test_a_large_job_is_small_when_its_outputs_need_not_be_known() -> None:
    """A bit an instance: 100,000 of them take 12.5 kB; a finished task takes a few bytes."""
    half = Snapshot(1, 1, (_record(100_000, list(range(0, 100_000, 2))),))
    assert len(half.encode()) < 12_600
    assert len(Snapshot(1, 1, (_record(100_000, list(range(100_000))),)).encode()) < 32


class _Incarnation:
    """One life's file."""

    def __init__(self, harness: JobHarness, attempt: int) -> None:
        self.owner = harness.sim.owner(f"life-{attempt}")
        self.replaced = False
        self.saved: list[int] = []
        self.claimed: list[Snapshot | None] = []
        machine = harness.datacenter.machines[attempt % 2000]

        def client(number: int) -> Any:
            return harness.nuwa.client(self.owner, machine, f"life-{attempt}.{number}")

        self.file = SnapshotFile(self.owner, "job", attempt, client, self._was_replaced, SECOND)
        self.attempt = attempt

    def _was_replaced(self) -> None:
        self.replaced = True

    def write(self, number: int, done: list[int]) -> None:
        """Write its number-th snapshot."""
        snapshot = Snapshot(self.attempt, number, (_record(10, done),))
        self.file.write(snapshot, lambda: self.saved.append(number))


def test_f10_an_older_life_cannot_write_any_more_and_stops() -> None:
    """The later life claims what is there; what the older one tries after that changes nothing."""
    harness = JobHarness()
    first, second = _Incarnation(harness, 1), _Incarnation(harness, 2001)
    first.file.open(lambda: first.write(1, [0, 1]))
    harness.sim.run_until(2 * SECOND)
    assert first.saved == [1]
    second.file.open(lambda: second.file.claim(second.claimed.append))
    harness.sim.run_until(4 * SECOND)
    (claimed,) = second.claimed
    assert claimed is not None
    assert np.flatnonzero(claimed.tasks[0].done).tolist() == [0, 1]
    first.write(2, [0, 1, 2])
    second.write(2, [0, 1, 5])
    harness.sim.run_until(6 * SECOND)
    assert first.replaced
    assert first.saved == [1]
    assert second.saved == [2]
    third = _Incarnation(harness, 2002)
    third.file.open(lambda: third.file.claim(third.claimed.append))
    harness.sim.run_until(8 * SECOND)
    assert third.claimed[0] is not None
    assert np.flatnonzero(third.claimed[0].tasks[0].done).tolist() == [0, 1, 5]


@pytest.mark.slow
def test_f10_what_is_written_between_reading_and_claiming_is_read_again() -> None:
    """The claim goes under the version that was read: if the older life was faster, its write counts."""
    for delay_ns in range(0, 60_000_000, 2_000_000):
        harness = JobHarness()
        first, second = _Incarnation(harness, 1), _Incarnation(harness, 2)
        first.file.open(lambda first=first: first.write(1, [0]))  # type: ignore[misc]
        harness.sim.run_until(2 * SECOND)
        second.file.open(lambda second=second: second.file.claim(second.claimed.append))  # type: ignore[misc]
        harness.sim.call_later(delay_ns, first.write, 2, [0, 1])
        harness.sim.run_until(5 * SECOND)
        (claimed,) = second.claimed
        assert claimed is not None
        has = np.flatnonzero(claimed.tasks[0].done).tolist()
        # Either the write was acknowledged and is in the claim, or the writer knows that it was replaced.
        assert has == ([0, 1] if 2 in first.saved else has)
        assert first.replaced is (2 not in first.saved)


def test_a_lost_session_leaves_no_doubt() -> None:
    """Nuwa is out of reach while a snapshot is written: it gets there once, under the right version."""
    harness = JobHarness()
    incarnation = _Incarnation(harness, 1)
    incarnation.file.open(lambda: incarnation.write(1, [0]))
    harness.sim.run_until(2 * SECOND)
    machine = harness.datacenter.machines[1]
    incarnation.write(2, [0, 1])
    harness.datacenter.network.set_link(f"{machine.name}/nic", up=False)
    harness.sim.call_later(40 * SECOND, harness.datacenter.network.set_link, f"{machine.name}/nic")
    harness.sim.run_until(90 * SECOND)
    assert incarnation.saved == [1, 2]
    incarnation.write(3, [0, 1, 2])
    harness.sim.run_until(95 * SECOND)
    assert incarnation.saved == [1, 2, 3]
    assert not incarnation.replaced


@pytest.mark.parametrize("has_ended", [False, True])
def test_a_master_that_finds_no_snapshot_starts_only_if_its_job_has_not_ended(has_ended: bool) -> None:
    harness = JobHarness()
    late = _Incarnation(harness, 2)
    operator = harness.nuwa.client(harness.sim.owner("operator"), harness.datacenter.machines[0], "operator")
    if has_ended:
        operator.open(lambda: operator.create(f"{ENDED}job", b'[1, true, ""]', lambda _: None))
    harness.sim.run_until(2 * SECOND)
    late.file.open(lambda: late.file.claim(late.claimed.append))
    harness.sim.run_until(4 * SECOND)
    assert (late.replaced, late.claimed) == ((True, []) if has_ended else (False, [None]))
