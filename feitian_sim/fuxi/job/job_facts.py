"""Emits the facts of a JobMaster, and accumulates the totals for its final fact."""

from collections.abc import Iterable, Iterator, Sequence

from feitian_sim.fuxi.job.attempts import AttemptHistory
from feitian_sim.fuxi.job.data_program import DataProgram
from feitian_sim.fuxi.job.effects import Attempt, Effects, Order, Piece
from feitian_sim.fuxi.job.facts import (
    BadMachineFound,
    InstanceAbandoned,
    InstanceCommitted,
    InstanceDispatched,
    InstanceDrawn,
    InstanceEnded,
    InstanceOpen,
    InstancePhases,
    InstanceRestored,
    JobDecisions,
    JobEnded,
    JobInterrupted,
    JobLaunched,
    JobOpen,
    JobStarted,
    MachineAvoided,
    MachineCleared,
    OutputLost,
    TaskCapped,
    TaskEnded,
    TaskPlanned,
    TaskStarted,
)
from feitian_sim.fuxi.job.instance_sizes import Ints
from feitian_sim.fuxi.job.instance_table import COMMITTED, NONE
from feitian_sim.fuxi.job.instance_work import InstanceOutput
from feitian_sim.fuxi.job.job_master import JobMaster
from feitian_sim.fuxi.job.phase_log import Phase, PhaseLog
from feitian_sim.fuxi.job.task_master import TaskMaster, Worker
from feitian_sim.fuxi.trace_facts import format_amounts
from feitian_sim.hardware import Machine
from feitian_sim.kernel import Simulation
from feitian_sim.pangu.reads.locality import ReadLocality

#: Reasons in ``fuxi.instance_abandoned``.
_STOPPED = "stopped"
_WORKER_LOST = "worker lost without a JobMaster"
_NOTHING_READ = ReadLocality()


class JobRecorder:
    """Emits the facts for one incarnation of a job's JobMaster."""

    def __init__(
        self, sim: Simulation, app: str, core: JobMaster, machines: Sequence[Machine], history: AttemptHistory
    ) -> None:
        self._sim = sim
        self._app = app
        self._core = core
        self._machines = machines
        self._history = history
        self._started_ns = sim.now
        self._is_launched = False
        # The task of each worker that is not ready yet, and when it was requested.
        self._starting: dict[int, tuple[int, int]] = {}
        self._started = 0
        self._start_ns = 0
        self._measured = 0
        self._overhead_ns = 0
        self._locality = ReadLocality()
        # By number, for the tasks that have started and have instances to run.
        self._logs: dict[int, PhaseLog] = {}
        # Computing times of the instances that run on data: what the core plans with is an estimate.
        self._computed: dict[int, dict[int, int]] = {
            number: {} for number, task in enumerate(core.plan.tasks) if isinstance(task.program, DataProgram)
        }

    def emit_started(self) -> None:
        """Emit ``JobStarted``: the JobMaster is ready to run the job."""
        tasks = self._core.tasks
        for task in tasks:
            if task.was_started:
                self._open_log(task.number)
        instances = sum(task.table.count for task in tasks)
        committed = sum(task.table.committed for task in tasks)
        known = (len(tasks), instances, committed, self._core.adopted)
        self._sim.emit(JobStarted(self._app, self._core.attempt, *known))

    def take_over(self, started_ns: int, workers: int, start_ns: int, logs: dict[int, PhaseLog]) -> None:
        """Continue the totals of a job that ran without a recorder since ``started_ns``.

        ``workers`` have become ready in ``start_ns`` together; ``logs`` are those of the running tasks.
        """
        self._started_ns, self._started, self._start_ns = started_ns, workers, start_ns
        self._is_launched = workers > 0
        self._logs = logs

    def emit_plan(self) -> None:
        """Emit the planned tasks, and the detail facts for their compute times and the already committed instances."""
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
            vector = format_amounts(task.plan.vector)
            self._sim.emit(TaskPlanned(self._app, self._core.attempt, *known, vector, task.plan.is_gang))

    def _emit_draws(self) -> None:
        for task in self._core.tasks:
            for instance, compute_ns in enumerate(task.sizes.compute_ns.tolist()):
                self._sim.emit(InstanceDrawn(self._app, self._core.attempt, task.number, instance, compute_ns))

    def _emit_restored(self) -> None:
        for task in self._core.tasks:
            for instance in task.table.find_in_state(COMMITTED).tolist():
                self._sim.emit(InstanceRestored(self._app, self._core.attempt, task.number, instance))

    def record_ready(self, workers: Iterable[int]) -> None:
        """Record the startup time of workers that have become ready."""
        for worker in workers:
            if worker in self._starting:
                # The start of a worker that was stopped meanwhile is in the log already.
                if worker in self._core.pool.workers:
                    self._log_start(worker)
                _, requested_ns = self._starting.pop(worker)
                self._started += 1
                self._start_ns += self._sim.now - requested_ns

    def _open_log(self, number: int) -> None:
        if number not in self._logs and not self._core.tasks[number].is_done:
            self._logs[number] = PhaseLog(self._sim.now)

    def _log(self, number: int, phase: Phase, from_ns: int, until_ns: int) -> None:
        if log := self._logs.get(number):
            log.add(phase, from_ns, until_ns)

    def _log_start(self, worker: int) -> None:
        number, requested_ns = self._starting[worker]
        self._log(number, Phase.START, requested_ns, self._sim.now)

    def _close_log(self, number: int) -> None:
        task = self._core.tasks[number]
        for worker in task.workers.values():
            if worker.instance != NONE:
                self._log(number, Phase.OTHER, worker.given_ns, self._sim.now)
            elif worker.number in self._starting:
                self._log_start(worker.number)
        self._sim.emit(self._logs.pop(number).summarize(self._app, task.plan, self._sim.now))

    def _close_logs(self) -> None:
        """Emit the phases of the unfinished tasks, because the job, this incarnation or the run has ended."""
        for number in list(self._logs):
            self._close_log(number)

    def _add_phases(self, number: int, instance: int, started_ns: int, held_ns: int, output: InstanceOutput) -> None:
        """Record the phases of a successful attempt."""
        time_ns = started_ns
        for phase, duration_ns in (
            (Phase.READ, output.read_ns),
            (Phase.SHUFFLE, output.shuffle_ns),
            (Phase.COMPUTE, output.compute_ns),
            (Phase.WRITE, output.write_ns),
        ):
            if duration_ns or phase is Phase.COMPUTE:
                self._log(number, phase, time_ns, time_ns + duration_ns)
                time_ns += duration_ns
        if output.locality is not None:
            self._locality.add(output.locality)
        if number in self._computed:
            self._computed[number][instance] = output.compute_ns
        if held_ns >= 0:
            self._measured += 1
            self._overhead_ns += held_ns - (time_ns - started_ns)

    @property
    def wants_details(self) -> bool:
        """Whether an attempt has more facts than :meth:`record_computed` emits."""
        return self._sim.facts.wants(InstancePhases) or self._sim.facts.wants(InstanceDispatched)

    def record_computed(self, order: Order, started_ns: int) -> None:
        """Record an attempt that has only computed, and succeeded now (:meth:`JobMaster.advance`)."""
        _, machine, number, instance, attempt, _ = order
        self._log(number, Phase.COMPUTE, started_ns, self._sim.now)
        self._measured += 1
        task = self._core.plan.tasks[number].name
        is_backup = order.piece in self._history.backups
        self._sim.emit(
            InstanceEnded(
                self._app, task, instance, attempt, self._machines[machine].name, started_ns, True, is_backup, ""
            )
        )

    def record_effects(self, effects: Effects) -> None:
        """Emit the facts for the JobMaster's latest decisions, and update the totals."""
        for (_, number), workers in effects.starts.items():
            for worker in workers:
                self._starting[worker] = number, self._sim.now
        for workers in (*effects.stops.values(), *effects.revoked.values()):
            for worker in workers:
                if worker in self._starting:
                    self._log_start(worker)
        for number, _, _ in effects.lost:
            self._open_log(number)
        for number in effects.tasks_started:
            self._open_log(number)
            task = self._core.tasks[number]
            after = ",".join(self._core.plan.tasks[edge.source].name for edge in task.plan.edges)
            self._sim.emit(TaskStarted(self._app, task.plan.name, task.table.count, after))
            if 0 < task.plan.workers < task.table.count:
                self._sim.emit(TaskCapped(self._app, task.plan.name, 1 - task.plan.workers / task.table.count))
        if effects.dispatches and not self._is_launched:
            self._is_launched = True
            self._sim.emit(JobLaunched(self._app))
        wants, incarnation = self._sim.facts.wants, self._core.attempt
        for order in effects.dispatches:
            if order.backup:
                self._history.backups.add(order.piece)
        if effects.attempts:
            self._record_attempts(effects.attempts)
        for piece, place, started_ns in effects.stopped:
            self._leave_behind(piece, place, started_ns, _STOPPED)
        if effects.committed and wants(InstanceCommitted):
            for number, instance, attempt in effects.committed:
                self._sim.emit(
                    InstanceCommitted(self._app, self._core.tasks[number].plan.name, instance, attempt, incarnation)
                )
        if effects.lost and wants(OutputLost):
            for number, instance, attempt in effects.lost:
                self._sim.emit(OutputLost(self._app, self._core.tasks[number].plan.name, instance, attempt, incarnation))
        for machine in effects.cleared:
            self._sim.trace(MachineCleared, self._app, incarnation, self._machines[machine].name)
        if effects.dispatches and wants(InstanceDispatched):
            for order in effects.dispatches:
                name = self._machines[order.machine].name
                what = (*order.piece, name, order.worker, order.backup)
                self._sim.emit(InstanceDispatched(self._app, incarnation, *what))
        for number in effects.tasks_ended:
            task = self._core.tasks[number]
            started = (task.table.count, task.attempts_started, task.backups_started)
            self._sim.emit(TaskEnded(self._app, task.plan.name, *started))
        if effects.committed:
            for number in [number for number in self._logs if self._core.tasks[number].is_done]:
                self._close_log(number)
        for machine, reason in effects.bad:
            self._sim.emit(BadMachineFound(self._app, self._machines[machine].name, reason))
            self._sim.trace(MachineAvoided, self._app, incarnation, self._machines[machine].name)

    def _record_attempts(self, attempts: Iterable[Attempt]) -> None:
        facts = self._sim.facts
        history = self._history
        for attempt in attempts:
            task = self._core.tasks[attempt.task].plan.name
            output = attempt.output
            read = _NOTHING_READ
            if isinstance(output, InstanceOutput):
                self._add_phases(attempt.task, attempt.instance, attempt.started_ns, attempt.held_ns, output)
                read = output.locality or read
                if facts.wants(InstancePhases):
                    times = (output.read_ns, output.shuffle_ns, output.compute_ns, output.write_ns)
                    self._sim.emit(InstancePhases(self._app, task, attempt.instance, *times))
            else:
                self._log(attempt.task, Phase.OTHER, attempt.started_ns, attempt.ended_ns)
            if facts.wants(InstanceEnded):
                piece = (attempt.task, attempt.instance, attempt.attempt)
                ended = InstanceEnded(
                    job=self._app,
                    task=task,
                    instance=attempt.instance,
                    attempt=attempt.attempt,
                    machine=self._machines[attempt.machine].name,
                    started_ns=attempt.started_ns,
                    ok=attempt.ok,
                    backup=piece in history.backups,
                    reason=attempt.reason,
                    failed=attempt.failed,
                    is_repeat=piece in history.reported,
                    on_machine_bytes=read.on_machine_bytes,
                    in_rack_bytes=read.in_rack_bytes,
                    off_rack_bytes=read.off_rack_bytes,
                )
                history.reported.add(piece)
                facts.emit_at(attempt.ended_ns, ended)

    def _list_running(self) -> Iterator[tuple[Piece, Worker]]:
        """Yield the attempts that run as far as this JobMaster knows, and whose end no other JobMaster has seen."""
        for worker in self._core.pool.workers.values():
            piece = (worker.task, worker.instance, worker.attempt)
            if worker.instance != NONE and piece not in self._history.reported:
                yield piece, worker

    def _leave_behind(self, piece: Piece, place: int, started_ns: int, reason: str) -> None:
        """Note how an attempt ended, in case no JobMaster reports its end."""
        number, instance, attempt = piece
        self._history.left_behind[piece] = InstanceAbandoned(
            job=self._app,
            task=self._core.tasks[number].plan.name,
            instance=instance,
            attempt=attempt,
            machine=self._machines[place].name,
            started_ns=started_ns,
            ended_ns=self._sim.now,
            backup=piece in self._history.backups,
            reason=reason,
            failed=reason == _WORKER_LOST,
        )

    def _emit_abandoned(self) -> None:
        history = self._history
        for piece, abandoned in history.left_behind.items():
            if piece not in history.reported:
                history.reported.add(piece)
                self._sim.emit(abandoned)

    def _stop_attempts(self) -> None:
        """Emit the attempts that have no fact yet, because the job has ended."""
        for piece, worker in self._list_running():
            self._leave_behind(piece, worker.machine, worker.given_ns, _STOPPED)
        self._emit_abandoned()

    def emit_replaced(self, scheduled: int, deciding_ns: int) -> None:
        """Emit the phases and totals of a JobMaster whose successor is ready, and note the attempts that it leaves."""
        self._emit_interrupted(scheduled, deciding_ns)
        for piece, worker in self._list_running():
            reason = _WORKER_LOST if self._machines[worker.machine].up else "machine lost"
            self._leave_behind(piece, worker.machine, worker.given_ns, reason)

    def emit_stopped(self, scheduled: int, deciding_ns: int) -> None:
        """Emit the phases, totals and remaining attempts of a job that the FuxiMaster has ended."""
        self._emit_interrupted(scheduled, deciding_ns)
        self._stop_attempts()

    def _emit_interrupted(self, scheduled: int, deciding_ns: int) -> None:
        self._close_logs()
        sums = self._summarize()
        self._sim.emit(
            JobInterrupted(
                job=self._app,
                attempt=self._core.attempt,
                attempts=sums["attempts"],
                workers=sums["workers"],
                worker_start_ns=sums["worker_start_ns"],
                instance_overhead_ns=sums["instance_overhead_ns"],
                scheduled=scheduled,
                deciding_ns=deciding_ns,
            )
        )

    def emit_ended(self, ok: bool, reason: str, snapshots: int) -> None:
        """Emit ``JobEnded`` with the job's outcome and totals."""
        self._close_logs()
        self._stop_attempts()
        core = self._core
        computed = [self._list_compute_ns(task) for task in core.tasks]
        self._sim.emit(
            JobEnded(
                job=self._app,
                attempt=core.attempt,
                ok=ok,
                reason=reason,
                ran_ns=self._sim.now - self._started_ns,
                critical_ns=core.plan.compute_critical_path_ns([int(times_ns.max()) for times_ns in computed]),
                work_ns=sum(int(times_ns.sum()) for times_ns in computed),
                snapshots=snapshots,
                **self._summarize(),
            )
        )

    def _list_compute_ns(self, task: TaskMaster) -> Ints:
        """Return the compute time of each of a task's instances: measured if it ran on real data, else planned."""
        measured = self._computed.get(task.number)
        if not measured:
            return task.sizes.compute_ns
        times_ns = task.sizes.compute_ns.copy()
        times_ns[list(measured)] = list(measured.values())
        return times_ns

    def _summarize(self) -> dict[str, int]:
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

    def emit_open(self, scheduled: int, deciding_ns: int) -> None:
        """Emit the progress and running instances of a job that is unfinished at the end of the run."""
        core, now_ns = self._core, self._sim.now
        starting = [
            now_ns - requested_ns for worker, (_, requested_ns) in self._starting.items() if worker in core.pool.workers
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
                **self._summarize(),
            )
        )
        self._close_logs()
        for piece, worker in self._list_running():
            self._history.reported.add(piece)
            self._sim.emit(
                InstanceOpen(
                    job=self._app,
                    task=core.tasks[worker.task].plan.name,
                    instance=worker.instance,
                    attempt=worker.attempt,
                    machine=self._machines[worker.machine].name,
                    started_ns=worker.given_ns,
                    backup=piece in self._history.backups,
                )
            )
        self._emit_abandoned()

    def emit_decisions(self, scheduled: int, deciding_ns: int) -> None:
        """Emit how many instances were scheduled, and how long it took to decide."""
        self._sim.emit(JobDecisions(self._app, self._core.attempt, scheduled, deciding_ns))
