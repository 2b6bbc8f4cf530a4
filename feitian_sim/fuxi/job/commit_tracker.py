"""Group commit of a job's results: a result counts once it is in a durable snapshot (F10).

1. A new result is queued (:meth:`CommitTracker.add_result`).
2. The driver takes a snapshot with all queued results, and writes it to Nuwa (:meth:`CommitTracker.build_snapshot`).
   Results that arrive during the write go into the next snapshot together.
3. When the write is durable, its results are committed, unless their output was lost meanwhile
   (:meth:`CommitTracker.commit_saved`).
"""

from collections.abc import Sequence

import numpy as np

from feitian_sim.fuxi.job.effects import Piece
from feitian_sim.fuxi.job.instance_table import COMMITTED, ENDED, RUNNING, WAITING
from feitian_sim.fuxi.job.snapshot import Snapshot, TaskRecord
from feitian_sim.fuxi.job.task_master import TaskMaster

#: A result: its piece of work, its machine and its worker.
_Entry = tuple[Piece, int, int]


class CommitTracker:
    """Tracks results until they are committed to the snapshot.

    ``references`` tells which outputs on local disks may still be needed.
    """

    def __init__(self, tasks: Sequence[TaskMaster], attempt: int, references: OutputReferences) -> None:
        self._tasks = tasks
        self._attempt = attempt
        self._references = references
        self._number = 0
        # The results for the next snapshot, and those in the one that is being written.
        self._ended: list[_Entry] = []
        self._in_flight: list[_Entry] = []
        # Whether results may have been lost since the last snapshot was started. The next snapshot omits those.
        self._has_losses = False
        #: Counts commits and losses, so that cached lists of outputs are known to be out of date.
        self.changes = 0
        #: Whether the durable snapshot is out of date.
        self.dirty = False
        #: Whether the next snapshot should be written now: it contains the last result of a task.
        self.is_urgent = False

    def add_result(self, piece: Piece, machine: int, worker: int) -> None:
        """Queue an instance's valid result for the next snapshot."""
        self._ended.append((piece, machine, worker))
        self.dirty = True
        table = self._tasks[piece[0]].table
        if not table.by_state[RUNNING] and not table.by_state[WAITING]:
            self.is_urgent = True

    def build_snapshot(self) -> Snapshot:
        """Seal the new results, and return the snapshot to write."""
        self.seal()
        return Snapshot(
            self._attempt,
            self._number,
            tuple(
                self._build_record(task, is_needed)
                for task, is_needed in zip(self._tasks, self._references.may_be_needed(), strict=True)
            ),
        )

    def seal(self) -> None:
        """Mark the new results as in flight: :meth:`commit_saved` commits them."""
        self._number += 1
        self.dirty = self.is_urgent = False
        self._in_flight = self._ended
        self._ended = []
        if self._has_losses:
            self._has_losses = False
            latest = {entry[0][:2]: entry for entry in self._in_flight}
            self._in_flight = [
                entry for (task, instance), entry in latest.items() if self._tasks[task].table.state[instance] == ENDED
            ]

    def commit_saved(self) -> list[_Entry]:
        """Commit and return the results in the snapshot that just became durable, except those lost meanwhile."""
        in_flight = self._in_flight
        self._in_flight = []
        committed: list[_Entry] = []
        for entry in in_flight:
            (number, instance, attempt), machine, _ = entry
            table = self._tasks[number].table
            if (
                table.state[instance] == ENDED
                and table.machine[instance] == machine
                and table.attempt[instance] == attempt
            ):
                table.move(instance, COMMITTED)
                committed.append(entry)
        self.changes += len(committed)
        return committed

    def record_loss(self) -> None:
        """Record that a finished instance's output was lost, so that a new snapshot is needed."""
        self.changes += 1
        self.dirty = self._has_losses = True

    @staticmethod
    def _build_record(task: TaskMaster, is_needed: bool) -> TaskRecord:
        table = task.table
        has_place = task.leaves_local and is_needed
        return TaskRecord(
            np.asarray(table.state) >= ENDED,
            np.array(table.machine, dtype=np.int64) if has_place else None,
            np.array(table.attempt, dtype=np.int64) if task.plan.output_path else None,
        )

    def restore(self, snapshot: Snapshot) -> None:
        """Start from the snapshot of an earlier attempt of the JobMaster."""
        self._number = snapshot.number
        for task, record in zip(self._tasks, snapshot.tasks, strict=True):
            table = task.table
            done = np.flatnonzero(record.done)
            np.asarray(table.state)[done] = COMMITTED
            table.by_state = np.bincount(table.state, minlength=4).tolist()
            if record.machines is not None:
                np.asarray(table.machine)[done] = record.machines[done]
            if record.attempts is not None:
                np.asarray(table.attempt)[done] = record.attempts[done]
            task.was_started = task.was_started or bool(len(done))
            task.was_ended = task.is_done


class OutputReferences:
    """Tracks which local-disk outputs consumers still need. ``tasks`` must be in dependency order."""

    def __init__(self, tasks: Sequence[TaskMaster]) -> None:
        self._tasks = tasks
        self._readers: list[list[TaskMaster]] = [[] for _ in tasks]
        for task in tasks:
            for edge in task.plan.edges:
                if edge.pattern != "none":
                    self._readers[edge.source].append(task)

    def is_needed(self, number: int) -> bool:
        """Whether a consumer still has to read the output of a task."""
        return any(task.table.done < task.table.count for task in self._readers[number])

    def may_be_needed(self) -> list[bool]:
        """Return, per task, whether its output may still be needed, including to recompute lost consumer output."""
        is_needed = [False] * len(self._tasks)
        for number in range(len(self._tasks) - 1, -1, -1):
            is_needed[number] = any(
                task.table.done < task.table.count or (task.leaves_local and is_needed[task.number])
                for task in self._readers[number]
            )
        return is_needed
