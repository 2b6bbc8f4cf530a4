"""Emits the facts of a JobMaster, and accumulates the totals for its final fact."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence

from feitian_sim.fuxi.job.data_program import DataProgram
from feitian_sim.fuxi.job.effects import Attempt, Effects, Order
from feitian_sim.fuxi.job.facts import (
    BadMachineFound,
    InstanceCommitted,
    InstanceDispatched,
    InstanceDrawn,
    InstanceEnded,
    InstanceOpen,
    InstancePhases,
    InstanceRestored,
    JobDecisions,
    JobEnded,
    JobLaunched,
    JobOpen,
    JobStarted,
    MachineAvoided,
    OutputLost,
    TaskCapped,
    TaskEnded,
    TaskPhases,
    TaskPlanned,
    TaskStarted,
)
from feitian_sim.fuxi.job.instance_sizes import Ints
from feitian_sim.fuxi.job.instance_table import COMMITTED, NONE
from feitian_sim.fuxi.job.instance_work import InstanceOutput
from feitian_sim.fuxi.job.job_master import JobMaster
from feitian_sim.fuxi.job.task_master import TaskMaster
from feitian_sim.fuxi.trace_facts import amounts_of
from feitian_sim.hardware import Machine
from feitian_sim.kernel import Simulation
from feitian_sim.pangu.read_locality import ReadLocality


class JobRecorder:
    """Emits the facts for one incarnation of a job's JobMaster."""

    def __init__(self, sim: Simulation, app: str, core: JobMaster, machines: Sequence[Machine]) -> None:
        self._sim = sim
        self._app = app
        self._core = core
        self._machines = machines
        self._started_ns = sim.now
        self._is_launched = False
        # When each worker that is not ready yet was requested.
        self._starting: dict[int, int] = {}
        self._started = 0
        self._start_ns = 0
        self._measured = 0
        self._overhead_ns = 0
        self._locality = ReadLocality()
        # For each task: instances measured, and their times to read, compute and write.
        self._phases: defaultdict[int, list[int]] = defaultdict(lambda: [0, 0, 0, 0])
        # Computing times of the instances that run on data: what the core plans with is an estimate.
        self._computed: dict[int, dict[int, int]] = {
            number: {} for number, task in enumerate(core.plan.tasks) if isinstance(task.program, DataProgram)
        }

    def started(self) -> None:
        """Emit ``JobStarted``: the JobMaster is ready to run the job."""
        tasks = self._core.tasks
        instances = sum(task.table.count for task in tasks)
        committed = sum(task.table.committed for task in tasks)
        known = (len(tasks), instances, committed, self._core.adopted)
        self._sim.emit(JobStarted(self._app, self._core.attempt, *known))

    def take_over(self, started_ns: int, workers: int, start_ns: int, computed: Sequence[int]) -> None:
        """Continue the totals of a job that ran without a recorder since ``started_ns``.

        ``workers`` have become ready in ``start_ns`` together; ``computed`` has the finished instances of each task.
        """
        self._started_ns, self._started, self._start_ns = started_ns, workers, start_ns
        self._is_launched = workers > 0
        for task, count in zip(self._core.tasks, computed, strict=True):
            if count and not task.was_ended:
                self._phases[task.number] = [count, 0, count * task.sizes.compute_ns.item(0), 0]

    def planned(self) -> None:
        """Emit the detail facts for the planned tasks, their compute times and the already committed instances."""
        if self._sim.facts.wants(TaskPlanned):
            self._emit_tasks()
        if self._sim.facts.wants(InstanceDrawn):
            self._emit_draws()
        if self._sim.facts.wants(InstanceRestored):
            self._emit_restored()

    def _emit_tasks(self) -> None:
        for task in self._core.tasks:
            edges = task.plan.edges
            after = ",".join(str(edge.source) for edge in edges if not edge.stream)
            along = ",".join(str(edge.source) for edge in edges if edge.stream and edge.pattern != "none")
            known = (task.number, task.plan.name, task.table.count, after, any(edge.stream for edge in edges), along)
            vector = amounts_of(task.plan.vector)
            self._sim.emit(TaskPlanned(self._app, self._core.attempt, *known, vector, task.plan.is_gang))

    def _emit_draws(self) -> None:
        for task in self._core.tasks:
            for instance, compute_ns in enumerate(task.sizes.compute_ns.tolist()):
                self._sim.emit(InstanceDrawn(self._app, self._core.attempt, task.number, instance, compute_ns))

    def _emit_restored(self) -> None:
        for task in self._core.tasks:
            for instance in task.table.with_state(COMMITTED).tolist():
                self._sim.emit(InstanceRestored(self._app, self._core.attempt, task.number, instance))

    def ready(self, workers: Iterable[int]) -> None:
        """Record the startup time of workers that have become ready."""
        for worker in workers:
            requested_ns = self._starting.pop(worker, None)
            if requested_ns is not None:
                self._started += 1
                self._start_ns += self._sim.now - requested_ns

    def _add_phases(self, number: int, instance: int, held_ns: int, output: InstanceOutput) -> None:
        """Add a successful attempt's read, compute and write times to its task's totals."""
        read_ns, compute_ns, write_ns = output.read_ns, output.compute_ns, output.write_ns
        sums = self._phases[number]
        sums[0] += 1
        sums[1] += read_ns
        sums[2] += compute_ns
        sums[3] += write_ns
        if output.locality is not None:
            self._locality.add(output.locality)
        if number in self._computed:
            self._computed[number][instance] = compute_ns
        if held_ns >= 0:
            self._measured += 1
            self._overhead_ns += held_ns - read_ns - compute_ns - write_ns

    @property
    def wants_details(self) -> bool:
        """Whether an attempt has more facts than :meth:`computed` emits."""
        return self._sim.facts.wants(InstancePhases) or self._sim.facts.wants(InstanceDispatched)

    def computed(self, order: Order, started_ns: int) -> None:
        """Record an attempt that has only computed, and succeeded now (:meth:`JobMaster.advance`)."""
        _, machine, number, instance, attempt, _ = order
        sums = self._phases[number]
        sums[0] += 1
        sums[2] += self._sim.now - started_ns
        self._measured += 1
        task = self._core.plan.tasks[number].name
        self._sim.emit(
            InstanceEnded(self._app, task, instance, attempt, self._machines[machine].name, started_ns, True, False, "")
        )

    def effects(self, effects: Effects) -> None:
        """Emit the facts for the JobMaster's latest decisions, and update the totals."""
        for workers in effects.starts.values():
            for worker in workers:
                self._starting[worker] = self._sim.now
        for number in effects.tasks_started:
            task = self._core.tasks[number]
            after = ",".join(self._core.plan.tasks[edge.source].name for edge in task.plan.edges)
            self._sim.emit(TaskStarted(self._app, task.plan.name, task.table.count, after))
            if 0 < task.plan.workers < task.table.count:
                self._sim.emit(TaskCapped(self._app, task.plan.name, 1 - task.plan.workers / task.table.count))
        if effects.dispatches and not self._is_launched:
            self._is_launched = True
            self._sim.emit(JobLaunched(self._app))
        wants, incarnation = self._sim.facts.wants, self._core.attempt
        if effects.attempts:
            self._attempts(effects.attempts)
        if effects.committed and wants(InstanceCommitted):
            for number, instance, attempt in effects.committed:
                self._sim.emit(
                    InstanceCommitted(self._app, self._core.tasks[number].plan.name, instance, attempt, incarnation)
                )
        if effects.lost and wants(OutputLost):
            for number, instance, attempt in effects.lost:
                self._sim.emit(OutputLost(self._app, self._core.tasks[number].plan.name, instance, attempt, incarnation))
        if effects.dispatches and wants(InstanceDispatched):
            for order in effects.dispatches:
                name = self._machines[order.machine].name
                what = (*order.piece, name, order.worker, order.backup)
                self._sim.emit(InstanceDispatched(self._app, incarnation, *what))
        for number in effects.tasks_ended:
            task = self._core.tasks[number]
            started = (task.table.count, task.attempts_started, task.backups_started)
            self._sim.emit(TaskEnded(self._app, task.plan.name, *started))
            if number in self._phases:
                self._sim.emit(TaskPhases(self._app, task.plan.name, *self._phases[number]))
        for machine, reason in effects.bad:
            self._sim.emit(BadMachineFound(self._app, self._machines[machine].name, reason))
            self._sim.trace(MachineAvoided, self._app, incarnation, self._machines[machine].name)

    def _attempts(self, attempts: Iterable[Attempt]) -> None:
        facts = self._sim.facts
        ended, phases = facts.wants(InstanceEnded), facts.wants(InstancePhases)
        for number, instance, attempt, place, started_ns, ok, backup, reason, ended_ns, held_ns, output in attempts:
            task = self._core.tasks[number].plan.name
            if isinstance(output, InstanceOutput):
                self._add_phases(number, instance, held_ns, output)
                if phases:
                    times = (output.read_ns, output.compute_ns, output.write_ns)
                    self._sim.emit(InstancePhases(self._app, task, instance, *times))
            if ended:
                machine = self._machines[place].name
                reported = InstanceEnded(self._app, task, instance, attempt, machine, started_ns, ok, backup, reason)
                facts.emit_at(ended_ns, reported)

    def ended(self, ok: bool, reason: str, snapshots: int) -> None:
        """Emit ``JobEnded`` with the job's outcome and totals."""
        core = self._core
        computed = [self._compute_ns(task) for task in core.tasks]
        self._sim.emit(
            JobEnded(
                job=self._app,
                attempt=core.attempt,
                ok=ok,
                reason=reason,
                ran_ns=self._sim.now - self._started_ns,
                critical_ns=core.plan.longest_path_ns([int(times_ns.max()) for times_ns in computed]),
                work_ns=sum(int(times_ns.sum()) for times_ns in computed),
                snapshots=snapshots,
                **self._sums(),
            )
        )

    def _compute_ns(self, task: TaskMaster) -> Ints:
        """Return the compute time of each of a task's instances: measured if it ran on real data, else planned."""
        measured = self._computed.get(task.number)
        if not measured:
            return task.sizes.compute_ns
        times_ns = task.sizes.compute_ns.copy()
        times_ns[list(measured)] = list(measured.values())
        return times_ns

    def _sums(self) -> dict[str, int]:
        """Return the instance and worker statistics so far, keyed by fact field name."""
        tasks = self._core.tasks
        return {
            "instances": sum(task.table.count for task in tasks),
            "attempts": sum(task.attempts_started for task in tasks),
            "failed": self._core.failed_attempts,
            "backups": sum(task.backups_started for task in tasks),
            "workers": self._started,
            "worker_start_ns": self._start_ns // max(1, self._started),
            "instance_overhead_ns": self._overhead_ns // max(1, self._measured),
            "on_machine_bytes": self._locality.on_machine_bytes,
            "in_rack_bytes": self._locality.in_rack_bytes,
            "off_rack_bytes": self._locality.off_rack_bytes,
        }

    def open(self, scheduled: int, deciding_ns: int) -> None:
        """Emit the progress and running instances of a job that is unfinished at the end of the run."""
        core, now_ns = self._core, self._sim.now
        starting = [
            now_ns - requested_ns for worker, requested_ns in self._starting.items() if worker in core.pool.workers
        ]
        self._sim.emit(
            JobOpen(
                job=self._app,
                attempt=core.attempt,
                starting=len(starting),
                starting_ns=sum(starting),
                scheduled=scheduled,
                deciding_ns=deciding_ns,
                is_backing_off=any(task.retry_delays.until_ns for task in core.tasks),
                **self._sums(),
            )
        )
        for number, phases in self._phases.items():
            task = core.tasks[number]
            if task.table.committed < task.table.count:
                self._sim.emit(TaskPhases(self._app, task.plan.name, *phases))
        for worker in core.pool.workers.values():
            if worker.instance != NONE:
                task = core.tasks[worker.task]
                is_backup = task.backups.get(worker.instance) == worker.number
                what = (worker.instance, worker.attempt, self._machines[worker.machine].name, worker.given_ns, is_backup)
                self._sim.emit(InstanceOpen(self._app, task.plan.name, *what))

    def decisions(self, scheduled: int, deciding_ns: int) -> None:
        """Emit how many instances were scheduled, and how long it took to decide."""
        self._sim.emit(JobDecisions(self._app, self._core.attempt, scheduled, deciding_ns))
