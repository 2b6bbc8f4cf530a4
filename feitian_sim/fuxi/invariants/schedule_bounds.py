"""Lower bounds of every schedule: a job's critical path, and total work divided by capacity (FX13, FX14).

These are Graham's two bounds on list schedules (SIAM J. Appl. Math. 17, 1969). The checks need no tolerance: a task
instance takes at least its sampled compute time, since faults only slow machines down, and startup and IO add to it.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.fuxi.invariants.jobs import JOBS
from feitian_sim.fuxi.invariants.resources import parse_vector

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts, trace_facts
    from feitian_sim.fuxi.job import facts as job_facts


class TaskTimes:
    """One task of a job: its dependencies, the resources of an instance, and the compute time of each instance."""

    def __init__(self, vector: tuple[int, ...], after: tuple[int, ...], along: tuple[int, ...]) -> None:
        self.vector = vector
        #: Tasks that must be complete before an instance of this task starts, and before its last instance ends.
        self.after = after
        self.along = along
        self.times_ns: dict[int, int] = {}


class JobTimes:
    """The task timings of one job, measured from the start of its first JobMaster."""

    def __init__(self, since_ns: int) -> None:
        self.since_ns = since_ns
        self.tasks: dict[int, TaskTimes] = {}
        self.numbers: dict[str, int] = {}
        self._ends_ns: dict[int, int] = {}

    def compute_earliest_start_ns(self, task: int) -> int:
        """The earliest time after the job's start at which an instance of a task can start computing."""
        return max(map(self.compute_earliest_end_ns, self.tasks[task].after), default=0)

    def compute_earliest_end_ns(self, task: int) -> int:
        """The earliest time after the start of the job at which a task can be complete."""
        known = self._ends_ns.get(task)
        if known is None:
            task_times = self.tasks[task]
            own_ns = self.compute_earliest_start_ns(task) + max(task_times.times_ns.values(), default=0)
            known = self._ends_ns[task] = max(own_ns, *map(self.compute_earliest_end_ns, task_times.along), 0)
        return known

    @property
    def critical_ns(self) -> int:
        """Length of the critical path."""
        return max(map(self.compute_earliest_end_ns, self.tasks), default=0)

    def sum_work(self) -> tuple[int, ...]:
        """Return resources times compute time, summed over all task instances, for each resource type."""
        parts = [[amount * sum(task.times_ns.values()) for amount in task.vector] for task in self.tasks.values()]
        return tuple(map(sum, zip(*parts, strict=True)))


class CriticalPathBound(Invariant):
    """FX13: a task starts after the tasks that it waits for, and ends after those that it reads as a stream."""

    id = "FX13"
    name = "fuxi.critical-path-bound"
    needs = JOBS
    is_built_on = True
    claim = "no instance and no job is complete before the longest chain of tasks up to it could be computed"
    remedy = "add a load of kind fuxi-jobs whose jobs end within the run"

    def __init__(self) -> None:
        super().__init__()
        self.jobs: dict[str, JobTimes] = {}

    @on("fuxi.task_planned")
    def _on_task_planned(self, now_ns: int, fact: job_facts.TaskPlanned) -> None:
        job = self.jobs.setdefault(fact.app, JobTimes(now_ns))
        if fact.number not in job.tasks:
            job.numbers[fact.task] = fact.number
            job.tasks[fact.number] = TaskTimes(
                parse_vector(fact.vector), parse_vector(fact.after), parse_vector(fact.along)
            )

    @on("fuxi.instance_drawn")
    def _on_instance_drawn(self, now_ns: int, fact: job_facts.InstanceDrawn) -> None:
        times_ns = self.jobs[fact.app].tasks[fact.task].times_ns
        before_ns = times_ns.setdefault(fact.instance, fact.compute_ns)
        if before_ns != fact.compute_ns:
            text = f"instance {fact.instance} of {fact.app}, task {fact.task}, takes {fact.compute_ns} ns"
            self.violate(
                now_ns, f"{text} for attempt {fact.incarnation} of its master, and took {before_ns} ns for an earlier one"
            )

    @on("fuxi.instance_committed")
    def _on_instance_committed(self, now_ns: int, fact: job_facts.InstanceCommitted) -> None:
        job = self.jobs.get(fact.app)
        if job is None:
            return
        self.evaluated += 1
        task = job.numbers[fact.task]
        min_ns = job.compute_earliest_start_ns(task) + job.tasks[task].times_ns[fact.instance]
        text = f"instance {fact.instance} of {fact.app}/{fact.task} was done"
        self._evaluate(now_ns, text, now_ns - job.since_ns, min_ns)

    @on("fuxi.job_ended")
    def _on_job_ended(self, now_ns: int, fact: job_facts.JobEnded) -> None:
        job = self.jobs.get(fact.job)
        if job is not None and fact.ok:
            self.evaluated += 1
            self._evaluate(now_ns, f"{fact.job} was done", now_ns - job.since_ns, job.critical_ns)

    def _evaluate(self, now_ns: int, what: str, took_ns: int, min_ns: int) -> None:
        if took_ns < min_ns:
            took, minimum = f"{took_ns / 1e9:.6f} s", f"{min_ns / 1e9:.6f} s"
            self.violate(now_ns, f"{what} {took} after its job started, but its chain takes {minimum}")

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        self.jobs.pop(fact.app, None)


class CapacityBound(Invariant):
    """FX14: no set of jobs finishes faster than the total capacity of the machines allows.

    Whenever a job ends, the bound is checked for each window from a finished job's start until now, using the finished
    jobs that started in that window.
    """

    id = "FX14"
    name = "fuxi.capacity-bound"
    needs = JOBS
    claim = "no set of jobs is complete before all machines together could have done its work"
    remedy = "add a load of kind fuxi-jobs whose jobs end within the run"

    def __init__(self, chains: CriticalPathBound) -> None:
        super().__init__()
        self._chains = chains
        self._capacity: dict[str, tuple[int, ...]] = {}
        self._open: dict[str, None] = {}
        # Jobs whose JobMaster reported their end, until the FuxiMaster has stored it: a later JobMaster may report it
        # again.
        self._over_already: dict[str, None] = {}
        # Jobs that have ended since the cell was last idle: the start time and work of each.
        self._ended: list[tuple[int, tuple[int, ...]]] = []

    @on("fuxi.machine_offered")
    def _on_machine_offered(self, now_ns: int, fact: trace_facts.MachineOffered) -> None:
        self._capacity[fact.machine] = parse_vector(fact.vector)

    @on("fuxi.task_planned")
    def _on_task_planned(self, now_ns: int, fact: job_facts.TaskPlanned) -> None:
        if fact.app in self._over_already:
            return
        if not self._open:
            # An idle period splits the jobs into two sets, which are evaluated separately.
            self._ended.clear()
        self._open[fact.app] = None

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        self._open.pop(fact.app, None)
        self._over_already.pop(fact.app, None)

    @on("fuxi.job_ended")
    def _on_job_ended(self, now_ns: int, fact: job_facts.JobEnded) -> None:
        job = self._chains.jobs.get(fact.job)
        if job is None or not fact.ok or fact.job not in self._open:
            return
        del self._open[fact.job]
        self._over_already[fact.job] = None
        self._ended.append((job.since_ns, job.sum_work()))
        self.evaluated += 1
        self._evaluate(now_ns, sorted(self._ended, reverse=True))

    def _evaluate(self, now_ns: int, latest_first: Iterable[tuple[int, tuple[int, ...]]]) -> None:
        capacity = [sum(amounts) for amounts in zip(*self._capacity.values(), strict=True)]
        together = [0] * len(capacity)
        for count, (since_ns, work) in enumerate(latest_first, 1):
            together = [before + more for before, more in zip(together, work, strict=True)]
            took_ns = now_ns - since_ns
            for place, (all_work, maximum) in enumerate(zip(together, capacity, strict=True)):
                if all_work > maximum * took_ns:
                    text = f"{count} jobs were done within {took_ns / 1e9:.6f} s"
                    minimum = f"{all_work / maximum / 1e9:.6f} s" if maximum else "for ever"
                    self.violate(
                        now_ns, f"{text}, and what they do takes {minimum} on all machines, in dimension {place}"
                    )
