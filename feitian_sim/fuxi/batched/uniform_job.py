"""Runs a job whose instances all take their task's time, at a cost of one event for each wave of workers.

A *wave* is the workers of a task that were granted in one decision: they start together, and finish each round of
instances together. No instance can fail or straggle here, so the only decisions are those of
:mod:`~feitian_sim.fuxi.job.task_master` about the number of workers.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from feitian_sim.fuxi.batched.limits import moves_data
from feitian_sim.fuxi.job.facts import (
    InstanceEnded,
    InstanceOpen,
    JobEnded,
    JobLaunched,
    JobOpen,
    JobStarted,
    TaskCapped,
    TaskEnded,
    TaskStarted,
)
from feitian_sim.fuxi.job.phase_log import Phase, PhaseLog
from feitian_sim.fuxi.job.plan import JobPlan, TaskPlan
from feitian_sim.fuxi.job.task_master import compute_request_delta, count_workers
from feitian_sim.fuxi.progress import JobProgress

if TYPE_CHECKING:
    from feitian_sim.fuxi.batched.cell import BatchedFuxi

#: Numbers of workers by machine.
Places = list[tuple[int, int]]


def is_uniform(plan: JobPlan) -> bool:
    """Whether :class:`UniformJob` can run the job."""
    for task in plan.tasks:
        has_streams = any(edge.stream for edge in task.edges)
        if has_streams or task.failure_ratio or task.fixed_ns is None or task.checkpoints is not None:
            return False
    return not moves_data(plan)


class UniformTask:
    """The counts of one task. Instances start and finish in the order of their numbers."""

    __slots__ = (
        "blockers",
        "done",
        "granted",
        "number",
        "plan",
        "requested",
        "started",
        "time_ns",
        "to_return",
        "workers",
    )

    def __init__(self, number: int, plan: TaskPlan) -> None:
        self.number = number
        self.plan = plan
        self.time_ns = plan.fixed_ns or 0
        #: The tasks that it depends on and that have not ended.
        self.blockers = len(plan.edges)
        self.started = self.done = self.workers = self.requested = 0
        #: Grants for which no wave has started yet.
        self.granted: Places = []
        #: Machine -> how many workers are to be given back there after their present instances.
        self.to_return: dict[int, int] = {}


@dataclass(slots=True, eq=False)
class Wave:
    """Workers that have been starting since ``since_ns``, or running the instances from ``first`` on."""

    task: UniformTask
    places: Places
    since_ns: int
    first: int | None = None
    #: For each place, the number of its work in the energy account.
    works: list[int] = field(default_factory=list)

    def list_instances(self) -> Iterator[tuple[int, int, int]]:
        """Yield the machine, the first instance and the count of each place of a running wave."""
        first = self.first
        if first is not None:
            for machine, count in self.places:
                yield machine, first, count
                first += count


class UniformJob:
    """A job from the start of its master on."""

    __slots__ = (
        "_cell",
        "_changed",
        "_left",
        "_plan",
        "_sim",
        "logs",
        "ready",
        "start_ns",
        "started_ns",
        "tasks",
        "waves",
    )

    def __init__(self, cell: BatchedFuxi, plan: JobPlan) -> None:
        self._cell = cell
        self._sim = cell.sim
        self._plan = plan
        self.tasks = [UniformTask(number, task) for number, task in enumerate(plan.tasks)]
        self._left = len(self.tasks)
        self._changed: dict[UniformTask, None] = {}
        self.waves: dict[Wave, None] = {}
        #: By number, for the tasks that have started and not ended.
        self.logs: dict[int, PhaseLog] = {}
        self.started_ns = cell.sim.now
        #: Workers that have become ready, and the sum of their start times.
        self.ready = self.start_ns = 0

    def start(self) -> None:
        """Request the workers of the tasks that depend on no other."""
        instances = self._plan.instances
        self._sim.emit(JobStarted(self._plan.name, 1, len(self.tasks), instances, 0, 0))
        self._cell.instances_waiting += instances
        for task in self.tasks:
            if not task.blockers:
                self._start_task(task)
        self.flush()

    def on_units_granted(self, number: int, machine: int, count: int) -> None:
        """Record a grant; :meth:`flush` starts its workers."""
        task = self.tasks[number]
        task.granted.append((machine, count))
        task.requested -= count
        self._changed[task] = None

    def on_reclaim_requested(self, number: int, machine: int, count: int) -> None:
        """Give ``count`` more workers back after their present instances; a negative count withdraws the request."""
        to_return = self.tasks[number].to_return
        to_return[machine] = max(0, to_return.get(machine, 0) + count)

    def flush(self) -> None:
        """Start the granted workers, and adjust the requests of the tasks that have changed."""
        changed = self._changed
        self._changed = {}
        demands = []
        for task in changed:
            missing = count_workers(task.plan, task.plan.instances - task.done) - task.workers
            if task.granted:
                missing -= self._start_workers(task, missing)
            if delta := compute_request_delta(missing, task.requested):
                task.requested += delta
                demands.append(task.plan.build_demand(task.number + 1, delta))
        if demands:
            self._cell.request(self._plan.name, demands)

    def describe_progress(self) -> JobProgress:
        """Return the job's remaining work, for the fairness policy."""
        sizes = [(task.plan.instances, task.plan.instances - task.done, float(task.time_ns)) for task in self.tasks]
        return self._plan.build_progress(sizes)

    def log_wave(self, wave: Wave, phase: Phase) -> None:
        """Record what a wave has been doing until now, unless its task has ended."""
        if log := self.logs.get(wave.task.number):
            log.add(phase, wave.since_ns, self._sim.now, sum([count for _, count in wave.places]))

    def _close_log(self, number: int) -> None:
        task = self.tasks[number]
        if task.workers:
            for wave in self.waves:
                if wave.task is task:
                    self.log_wave(wave, Phase.START if wave.first is None else Phase.OTHER)
        self._sim.emit(self.logs.pop(number).summarize(self._plan.name, task.plan, self._sim.now))

    def _start_task(self, task: UniformTask) -> None:
        self.logs[task.number] = PhaseLog(self._sim.now)
        after = ",".join([self._plan.tasks[edge.source].name for edge in task.plan.edges])
        self._sim.emit(TaskStarted(self._plan.name, task.plan.name, task.plan.instances, after))
        if 0 < task.plan.workers < task.plan.instances:
            self._sim.emit(TaskCapped(self._plan.name, task.plan.name, 1 - task.plan.workers / task.plan.instances))
        self._changed[task] = None

    def _start_workers(self, task: UniformTask, maximum: int) -> int:
        """Start a wave of at most ``maximum`` of the granted workers, return the other grants, and return its size."""
        granted = task.granted
        task.granted = []
        used, unused, count = self._split(task, granted, max(0, maximum))
        if used:
            task.workers += count
            wave = Wave(task, used, self._sim.now)
            self.waves[wave] = None
            self._sim.call_later(self._cell.draw_start_ns(self._plan.name, task.plan, 0), self._advance, wave)
        if unused:
            self._cell.release(self._plan.name, task.number + 1, task.plan.vector, unused, has_process=False)
        return count

    @staticmethod
    def _split(task: UniformTask, places: Places, maximum: int, *, returns: bool = False) -> tuple[Places, Places, int]:
        """Return the workers to keep, at most ``maximum``, the others, and how many are kept.

        With ``returns``, those that are to be given back are not kept.
        """
        kept = []
        others = []
        left = maximum
        to_return = task.to_return
        for machine, count in places:
            staying = count
            if to_return and (owed := to_return.get(machine, 0)):
                staying = max(0, count - owed) if returns else count
                to_return[machine] = max(0, owed - count + min(staying, left))
            if staying > left:
                staying = left
            if staying:
                kept.append((machine, staying))
                left -= staying
            if staying < count:
                others.append((machine, count - staying))
        return kept, others, maximum - left

    def _advance(self, wave: Wave) -> None:
        """Give the next instances to a wave that is ready or has finished, and stop the workers that get none."""
        if wave not in self.waves:
            return
        task = wave.task
        cell = self._cell
        name = self._plan.name
        now_ns = self._sim.now
        size = sum([count for _, count in wave.places])
        self.log_wave(wave, Phase.START if wave.first is None else Phase.COMPUTE)
        if wave.first is not None:
            self._finish(wave, size)
        else:
            if not self.ready:
                self._sim.emit(JobLaunched(name))
            self.ready += size
            self.start_ns += size * (now_ns - wave.since_ns)
        busy, idle, count = self._split(task, wave.places, task.plan.instances - task.started, returns=True)
        if busy:
            wave.places = busy
            wave.since_ns = now_ns
            wave.first = task.started
            wave.works = [cell.start_work(name, machine, task.plan.vector[0] * some) for machine, some in busy]
            task.started += count
            cell.instances_waiting -= count
            cell.instances_running += count
            self._sim.call_later(task.time_ns, self._advance, wave)
        else:
            del self.waves[wave]
        if idle:
            task.workers -= size - count
            cell.release(name, task.number + 1, task.plan.vector, idle)
        self._changed[task] = None
        if task.done == task.plan.instances and not task.blockers:
            self._end(task)
        if self._left:
            if cell.needs_progress:
                cell.report(name, self.describe_progress())
            self.flush()

    def _finish(self, wave: Wave, size: int) -> None:
        task = wave.task
        cell = self._cell
        emit = self._sim.emit
        for work in wave.works:
            cell.end_work(work)
        names = (self._plan.name, task.plan.name)
        for machine, first, count in wave.list_instances():
            emit(InstanceEnded(*names, first, 1, cell.names[machine], wave.since_ns, True, False, "", count))
        task.done += size
        cell.instances_running -= size

    def _end(self, task: UniformTask) -> None:
        # Workers that were still starting come here again.
        task.blockers = -1
        plan = self._plan
        count = task.done
        self._sim.emit(TaskEnded(plan.name, task.plan.name, count, count, 0))
        self._close_log(task.number)
        for other in self.tasks[task.number + 1 :]:
            for edge in other.plan.edges:
                if edge.source == task.number:
                    other.blockers -= 1
                    if not other.blockers:
                        self._start_task(other)
        self._left -= 1
        if not self._left:
            critical_ns = plan.compute_critical_path_ns([other.time_ns for other in self.tasks])
            work_ns = sum([other.done * other.time_ns for other in self.tasks])
            count = plan.instances
            ran_ns = self._sim.now - self.started_ns
            self._sim.emit(
                JobEnded(
                    job=plan.name,
                    attempt=1,
                    ok=True,
                    reason="",
                    ran_ns=ran_ns,
                    critical_ns=critical_ns,
                    work_ns=work_ns,
                    instances=count,
                    attempts=count,
                    failed=0,
                    backups=0,
                    workers=self.ready,
                    worker_start_ns=self.start_ns // self.ready,
                    instance_overhead_ns=0,
                    on_machine_bytes=0,
                    in_rack_bytes=0,
                    off_rack_bytes=0,
                    snapshots=0,
                )
            )
            self._cell.end(plan.name, True, "")

    def detach(self) -> list[Wave]:
        """Stop running the job, and return its waves, whose workers keep their resources."""
        waves = list(self.waves)
        self.waves = {}
        cell = self._cell
        for wave in waves:
            for work in wave.works:
                cell.end_work(work)
        for task in self.tasks:
            cell.instances_waiting -= task.plan.instances - task.started
            cell.instances_running -= task.started - task.done
        return waves

    def stop(self) -> None:
        """Stop all workers of a job that has ended."""
        for number in list(self.logs):
            self._close_log(number)
        for wave in self.detach():
            self._cell.release(self._plan.name, wave.task.number + 1, wave.task.plan.vector, wave.places)

    def emit_open(self) -> None:
        """Emit the progress of a job that is unfinished at the end of the run."""
        name = self._plan.name
        emit = self._sim.emit
        now_ns = self._sim.now
        starting = [(count, wave) for wave in self.waves if wave.first is None for _, count in wave.places]
        started = sum(task.started for task in self.tasks)
        emit(
            JobOpen(
                job=name,
                attempt=1,
                instances=self._plan.instances,
                attempts=started,
                failed=0,
                backups=0,
                workers=self.ready,
                worker_start_ns=self.start_ns // max(1, self.ready),
                starting=sum(count for count, _ in starting),
                starting_ns=sum(count * (now_ns - wave.since_ns) for count, wave in starting),
                instance_overhead_ns=0,
                on_machine_bytes=0,
                in_rack_bytes=0,
                off_rack_bytes=0,
                scheduled=started,
                deciding_ns=0,
            )
        )
        for number in list(self.logs):
            self._close_log(number)
        for wave in self.waves:
            for machine, first, count in wave.list_instances():
                emit(
                    InstanceOpen(
                        job=name,
                        task=wave.task.plan.name,
                        instance=first,
                        attempt=1,
                        machine=self._cell.names[machine],
                        started_ns=wave.since_ns,
                        backup=False,
                        count=count,
                    )
                )
