"""A job's task graph and remaining work, as its JobMaster reports them to the scheduler's fairness policy."""

from dataclasses import dataclass
from functools import cached_property

from feitian_sim.fuxi.resources import MILLICORES, Vector
from feitian_sim.kernel import record
from feitian_sim.kernel.portable_math import sum_sequentially

#: The remedy for a component that needs more than JobMasters do by default.
TRACK_INSTANCES = "set fuxi.jobs.track_instances: true in the scenario, so that all variants share it"


@record
class TaskProgress:
    """One task of a job."""

    name: str
    #: Positions in :attr:`JobProgress.tasks` of the tasks that it depends on; all are smaller than its own.
    after: tuple[int, ...]
    #: The resources of one worker: thousandths of a core, bytes of memory, and so on.
    vector: Vector
    instances: int
    #: Instances without a result, running ones included.
    remaining: int
    #: The mean computing time of an instance, in seconds; for a gang with ``requested_time``, that time.
    instance_s: float


@dataclass(frozen=True)
class JobProgress:
    """The tasks of a job in dependency order."""

    tasks: tuple[TaskProgress, ...]

    @cached_property
    def remaining_core_s(self) -> float:
        """The work of all instances without a result, in core-seconds."""
        return sum_sequentially([task.remaining * task.instance_s * task.vector[0] for task in self.tasks]) / MILLICORES

    @cached_property
    def paths_s(self) -> tuple[float, ...]:
        """For each task, the longest path from its start to the job's end (its bottom level), in seconds.

        An unfinished task counts with the time of one instance.
        """
        paths_s = [0.0] * len(self.tasks)
        for number in reversed(range(len(self.tasks))):
            task = self.tasks[number]
            paths_s[number] += task.instance_s if task.remaining else 0.0
            for parent in task.after:
                paths_s[parent] = max(paths_s[parent], paths_s[number])
        return tuple(paths_s)
