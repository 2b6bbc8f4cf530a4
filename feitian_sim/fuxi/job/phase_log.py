"""Divides the elapsed time of a task among the phases of its workers, for both models.

Each moment is shared equally among the workers that are busy in it. A moment without a busy worker is waiting. So the
parts add up to the elapsed time, and a straggler counts in full while it runs alone.
"""

from enum import IntEnum

from feitian_sim.fuxi.job.facts import TaskPhases
from feitian_sim.fuxi.job.plan import TaskPlan


class Phase(IntEnum):
    """What a busy worker does; see :class:`.TaskPhases`."""

    START = 0
    READ = 1
    SHUFFLE = 2
    COMPUTE = 3
    WRITE = 4
    OTHER = 5


class PhaseLog:
    """The busy periods of a task's workers from ``since_ns`` on. Adjacent periods of one phase take no memory."""

    __slots__ = ("_changes", "_instances", "_since_ns", "_work_ns")

    def __init__(self, since_ns: int) -> None:
        self._since_ns = since_ns
        # By time and phase, the change of the number of workers in that phase.
        self._changes: dict[tuple[int, Phase], int] = {}
        self._instances = 0
        self._work_ns = 0

    def add(self, phase: Phase, from_ns: int, until_ns: int, workers: int = 1) -> None:
        """Record a period of some workers, in any order. A period of computing stands for a successful attempt."""
        if phase is Phase.COMPUTE:
            self._instances += workers
            self._work_ns += workers * (until_ns - from_ns)
        from_ns = max(from_ns, self._since_ns)
        if from_ns < until_ns:
            changes = self._changes
            if change := changes.pop((from_ns, phase), 0) + workers:
                changes[from_ns, phase] = change
            changes[until_ns, phase] = changes.get((until_ns, phase), 0) - workers

    def summarize(self, job: str, task: TaskPlan, now_ns: int) -> TaskPhases:
        """Return the fact for the time until ``now_ns``, by which all recorded periods have ended."""
        parts_ns = [0] * len(Phase)
        busy = 0
        max_busy = 0
        last_ns = self._since_ns
        # The share of a worker that was busy whenever any was. A period gets its growth from start to end.
        share_ns = 0
        wait_ns = 0
        for (time_ns, phase), change in sorted(self._changes.items()):
            if time_ns > last_ns:
                if busy:
                    share_ns += (time_ns - last_ns) // busy
                    max_busy = max(max_busy, busy)
                else:
                    wait_ns += time_ns - last_ns
                last_ns = time_ns
            parts_ns[phase] -= change * share_ns
            busy += change
        # The largest part takes the nanoseconds that the divisions have left.
        parts_ns[parts_ns.index(max(parts_ns))] += last_ns - self._since_ns - wait_ns - sum(parts_ns)
        return TaskPhases(
            job=job,
            task=task.name,
            since_ns=self._since_ns,
            wait_ns=wait_ns + now_ns - last_ns,
            start_ns=parts_ns[Phase.START],
            read_ns=parts_ns[Phase.READ],
            shuffle_ns=parts_ns[Phase.SHUFFLE],
            compute_ns=parts_ns[Phase.COMPUTE],
            write_ns=parts_ns[Phase.WRITE],
            other_ns=parts_ns[Phase.OTHER],
            workers=max_busy,
            instances=self._instances,
            work_ns=self._work_ns,
            has_compute_time=task.has_compute_time,
        )
