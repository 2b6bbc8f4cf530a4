"""Checkpoints of task instances: an attempt saves its progress at intervals, and the next attempt resumes from there.

The model is that of Young (CACM 1974) and Daly (FGCS 2006). An instance pauses to write a checkpoint after each interval
of computing, except at its end. A checkpoint counts once it is complete. A gang resumes from the last checkpoint that all
its unfinished instances have written. All times are those of a healthy machine.

Checkpoints are in shared storage outside the cell, so they outlast workers and JobMasters.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from feitian_sim.fuxi.job.effects import Order
from feitian_sim.fuxi.job.plan import CheckpointPlan, TaskPlan


@dataclass(slots=True)
class _Checkpoint:
    """The computing time that an instance has saved."""

    progress_ns: int = 0
    #: The JobMaster's incarnation and the attempt that resumed last. Earlier attempts may still run, but save nothing.
    fence: tuple[int, int] = (0, 0)


class CheckpointWriter:
    """The checkpoints of one attempt."""

    __slots__ = ("_checkpoint", "_plan", "_restore_ns", "_resumed_ns", "_token")

    def __init__(self, plan: CheckpointPlan, checkpoint: _Checkpoint, token: tuple[int, int]) -> None:
        self._plan = plan
        self._checkpoint = checkpoint
        self._token = token
        self._resumed_ns = checkpoint.progress_ns
        self._restore_ns = plan.restore_ns if self._resumed_ns else 0

    def list_ends_ns(self, compute_ns: int) -> range:
        """Return the times into the attempt at which its checkpoints are complete, for an instance of ``compute_ns``."""
        count = (compute_ns - self._resumed_ns - 1) // self._plan.every_ns
        period_ns = self._plan.every_ns + self._plan.cost_ns
        first_ns = self._restore_ns + period_ns
        return range(first_ns, first_ns + count * period_ns, period_ns)

    def compute_duration_ns(self, compute_ns: int) -> int:
        """Return the time that the attempt needs to restore, to compute the rest and to write its checkpoints."""
        writing_ns = len(self.list_ends_ns(compute_ns)) * self._plan.cost_ns
        return self._restore_ns + max(0, compute_ns - self._resumed_ns) + writing_ns

    def save(self, number: int) -> None:
        """Store the attempt's checkpoint ``number``, counted from 1."""
        checkpoint = self._checkpoint
        if self._token >= checkpoint.fence:
            checkpoint.progress_ns = max(checkpoint.progress_ns, self._resumed_ns + number * self._plan.every_ns)


class CheckpointStore:
    """The latest checkpoints of one job's instances."""

    def __init__(self, tasks: Sequence[TaskPlan]) -> None:
        self._tasks = tasks
        self._checkpoints: dict[tuple[int, int], _Checkpoint] = {}

    def resume(self, orders: Iterable[Order], incarnation: int) -> dict[Order, CheckpointWriter]:
        """Return a writer for each attempt that takes checkpoints. ``orders``: one decision of a JobMaster."""
        resumed = []
        gang_progress_ns: dict[int, int] = {}
        for order in orders:
            task = self._tasks[order.task]
            if task.checkpoints is not None:
                checkpoint = self._checkpoints.setdefault((order.task, order.instance), _Checkpoint())
                resumed.append((order, task.checkpoints, checkpoint))
                if task.is_gang:
                    others_ns = gang_progress_ns.get(order.task, checkpoint.progress_ns)
                    gang_progress_ns[order.task] = min(others_ns, checkpoint.progress_ns)
        writers = {}
        for order, plan, checkpoint in resumed:
            token = (incarnation, order.attempt)
            if token > checkpoint.fence and not order.backup:
                checkpoint.fence = token
                checkpoint.progress_ns = gang_progress_ns.get(order.task, checkpoint.progress_ns)
            writers[order] = CheckpointWriter(plan, checkpoint, token)
        return writers
