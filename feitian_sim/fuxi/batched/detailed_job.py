"""Runs a job by the JobMaster's real logic, with events in place of its messages and its workers' processes."""

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

import numpy as np

from feitian_sim.fuxi.batched.instance_data import InstanceData
from feitian_sim.fuxi.batched.limits import moves_data
from feitian_sim.fuxi.batched.uniform_job import UniformJob
from feitian_sim.fuxi.job.attempts import AttemptHistory
from feitian_sim.fuxi.job.checkpoints import CheckpointStore, CheckpointWriter
from feitian_sim.fuxi.job.effects import Effects, Order
from feitian_sim.fuxi.job.instance_sizes import compute_sizes
from feitian_sim.fuxi.job.instance_work import InstanceOutput
from feitian_sim.fuxi.job.job_facts import JobRecorder
from feitian_sim.fuxi.job.job_master import JobMaster
from feitian_sim.fuxi.job.job_messages import ListOutputs, OutputList
from feitian_sim.fuxi.job.phase_log import Phase
from feitian_sim.fuxi.job.plan import JobPlan, TaskPlan
from feitian_sim.fuxi.job.program import MayFail
from feitian_sim.fuxi.job.snapshot import Snapshot, TaskRecord
from feitian_sim.fuxi.job.work_builder import WorkBuilder, draw_failure
from feitian_sim.fuxi.messages import Preference
from feitian_sim.fuxi.worker_messages import Result, WorkerState

if TYPE_CHECKING:
    from feitian_sim.fuxi.batched.cell import BatchedFuxi


@dataclass(slots=True, eq=False)
class _Run:
    """An attempt on a worker. At ``since_ns``, it had ``left_ns`` to compute on a healthy machine."""

    order: Order
    started_ns: int
    left_ns: int
    #: The start of its computing, and of the present speed; its work in the energy account, 0 while it does not compute.
    computes_ns: int = 0
    since_ns: int = 0
    pace: float = 1.0
    work: int = 0
    checkpoints: CheckpointWriter | None = None
    #: Whether its machine has been cut off since ``since_ns``, so that its checkpoints are not stored.
    is_cut_off: bool = False
    #: None if it moves no data.
    data: InstanceData | None = None


def _only_computes(task: TaskPlan) -> bool:
    return not (task.program or task.failure_ratio or task.checkpoints or any(edge.stream for edge in task.edges))


class DetailedJob:
    """A job from the start of its master on, or from the event that ended its :class:`UniformJob`."""

    def __init__(self, cell: BatchedFuxi, plan: JobPlan) -> None:
        self._cell = cell
        self._sim = cell.sim
        self._plan = plan
        self._machines = cell.machines
        draws = cell.sim.create_private_stream("fuxi.job", plan.name, "", 1)
        self._failures = draws.child("failures")
        self._storage = storage = cell.storage if moves_data(plan) else None
        splits = [() if storage is None else storage.list_splits(task) for task in plan.tasks]
        delays = storage is not None and cell.config.schedule.machine_wait > 0
        self.core = JobMaster(plan, compute_sizes(plan, splits, draws), cell.job_config, cell.racks, delays=delays)
        if storage is not None:
            self._builder = WorkBuilder(
                plan.name, self.core, storage.shuffles, contents={}, call_ns=0, draws=self._failures
            )
        self._record = JobRecorder(cell.sim, plan.name, self.core, cell.machines.hardware, AttemptHistory())
        self._checkpoints = CheckpointStore(plan.tasks)
        self._programs = [
            task.program if task.program and isinstance(task.program, MayFail) else None for task in plan.tasks
        ]
        # By task: whether its instances only compute, and cannot fail.
        self._is_plain = [
            storage is None and not self._record.wants_details and _only_computes(task) for task in plan.tasks
        ]
        # What the scheduler has yet to grant to each task, and how much of that it should on each machine.
        self._wanted = [0] * len(plan.tasks)
        self._preferred: list[dict[int, int]] = [{} for _ in plan.tasks]
        # The task of each worker, and the attempts by worker; those of stream consumers that wait for their input.
        self._tasks: dict[int, int] = {}
        self._runs: dict[int, _Run] = {}
        self._reading: dict[int, _Run] = {}
        self._results: dict[int, list[Result]] = {}
        self._wake_ns: int | None = None
        self._saved_ns = -cell.job_config.snapshot_every
        self._snapshots = self._scheduled = 0
        self._is_stopped = False

    @property
    def has_local_output(self) -> bool:
        """Whether the loss of a machine without its workers can concern the job."""
        return any(task.leaves_local for task in self.core.tasks)

    def start(self) -> None:
        """Start a job that has not run before."""
        self.core.start(self._sim.now)
        self._record.emit_started()
        self.flush()

    def take_over(self, job: UniformJob) -> None:
        """Continue ``job``, as a restarted JobMaster would. Workers that are starting start again."""
        core = self.core
        now_ns = self._sim.now
        waves = job.detach()
        held: Counter[tuple[int, int]] = Counter()
        for wave in waves:
            for machine, count in wave.places:
                held[wave.task.number, machine] += count
        records = tuple(TaskRecord(np.arange(task.plan.instances) < task.done) for task in job.tasks)
        core.restore(Snapshot(1, 0, records), held)
        for before, task in zip(job.tasks, core.tasks, strict=True):
            task.was_started = before.blockers <= 0
            task.attempts_started = before.started
            task.requested = self._wanted[task.number] = before.requested + sum(count for _, count in before.granted)
            task.table.finished = before.done
            task.table.finished_ns = before.done * before.time_ns
            np.asarray(task.table.started)[: before.started] = np.asarray(task.table.attempt)[: before.started] = 1
            self._scheduled += before.started
        self._record.take_over(job.started_ns, job.ready, job.start_ns, job.logs)
        for wave in waves:
            if wave.first is None:
                job.log_wave(wave, Phase.START)
            for machine, first, count in wave.list_instances():
                for instance in range(first, first + count):
                    order = Order(len(self._tasks), machine, wave.task.number, instance, 1, False)
                    self._tasks[order.worker] = order.task
                    core.adopt(
                        machine, [WorkerState(order.worker, order.task + 1, order.piece, wave.since_ns)], (), now_ns
                    )
                    left_ns = wave.since_ns + wave.task.time_ns - now_ns
                    run = self._runs[order.worker] = _Run(order, wave.since_ns, left_ns, wave.since_ns)
                    self._compute(run)
        core.finish_recovery(now_ns)
        for before in job.tasks:
            for machine, count in before.granted:
                self.on_units_granted(before.number, machine, count)
            for machine, count in before.to_return.items():
                self.on_reclaim_requested(before.number, machine, count)

    # From the cell; it calls ``flush`` afterwards

    def on_units_granted(self, number: int, machine: int, count: int) -> None:
        """Pass a grant to the JobMaster."""
        self._wanted[number] -= count
        preferred = self._preferred[number]
        if machine in preferred:
            preferred[machine] = max(0, preferred[machine] - count)
        self.core.on_units_granted(number, machine, count, self._sim.now)

    def on_reclaim_requested(self, number: int, machine: int, count: int) -> None:
        """Pass a request to give workers back to the JobMaster."""
        self.core.on_reclaim_requested(number, machine, count, self._sim.now)

    def on_machine_disturbed(self, machine: int) -> None:
        """Continue the computations on a machine at its present speed, or end them if it has crashed."""
        for worker in self.core.pool.list_workers_on(machine):
            run = self._runs.get(worker.number)
            if run is not None and run.work:
                self._stop_computing(run)
                self._compute(run)
            if run is not None and run.data is not None and machine in self._machines.crashed:
                run.data.cancel()

    def on_machine_lost(self, machine: int) -> None:
        """Pass the loss of a machine to the JobMaster."""
        for worker in self.core.pool.list_workers_on(machine):
            self._forget(worker.number)
        self._results.pop(machine, None)
        self.core.on_machine_lost(machine, self._sim.now)

    def suspend(self) -> None:
        """The master has died or is cut off: workers finish their instances, and get no others."""
        self.core.pool.is_held = True

    def cancel_requests(self) -> None:
        """The FuxiMaster has dropped the requests of the lost master."""
        self.core.pool.to_return.clear()
        for task in self.core.tasks:
            task.requested = self._wanted[task.number] = 0
            task.preferred.clear()
            self._preferred[task.number].clear()

    def resume(self) -> None:
        """Continue under a master that is new or connected again."""
        self.core.finish_recovery(self._sim.now)
        self.flush()

    def stop(self) -> None:
        """Stop all workers of a job that has ended."""
        self._is_stopped = True
        if not self.core.is_over:
            self._record.emit_stopped(self._scheduled, 0)
        for worker in list(self.core.pool.workers.values()):
            self.core.pool.stop(worker)
        self._stop_workers(self.core.take_effects())

    def emit_open(self) -> None:
        """Emit the progress of a job that is unfinished at the end of the run."""
        self._record.emit_open(self._scheduled, 0)

    # The JobMaster's decisions

    def flush(self) -> None:
        """Execute the JobMaster's decisions."""
        if self._is_stopped:
            return
        core = self.core
        cell = self._cell
        now_ns = self._sim.now
        commits = core.commits
        is_due = commits.is_urgent or now_ns >= self._saved_ns + cell.job_config.snapshot_every
        if commits.dirty and is_due and not core.is_held and not core.is_over:
            self._saved_ns = now_ns
            self._snapshots += 1
            commits.seal()
            core.on_snapshot_saved(now_ns)
        effects = core.take_effects()
        self._record.record_effects(effects)
        if effects.changes_workers:
            self._start_workers(effects)
            self._stop_workers(effects)
        if effects.polls:
            core.record_progress(self._list_states(), now_ns)
        if effects.dispatches:
            self._dispatch(effects.dispatches)
        if effects.tasks_ended and self._reading:
            reading = self._reading
            self._reading = {}
            for run in reading.values():
                self._read(run)
        if effects.ended is not None:
            ok, reason = effects.ended
            if ok and self._storage is not None:
                self._storage.commit(self._plan.name, core.tasks)
            self._record.emit_ended(ok, reason, self._snapshots)
            cell.end(self._plan.name, ok, reason)
            return
        wake_ns = core.plan_next_check(now_ns)
        if wake_ns is not None and wake_ns != self._wake_ns:
            self._wake_ns = wake_ns
            self._sim.call_at(max(wake_ns, now_ns), self._wake, wake_ns)
        if cell.needs_progress and (effects.wants or effects.committed):
            cell.report(self._plan.name, core.describe_progress())
        if effects.wants:
            self._request(effects)

    def _list_states(self) -> Iterator[WorkerState]:
        """Yield the progress of the workers that can be reached."""
        for worker, run in self._runs.items():
            order = run.order
            if not self._machines.is_silent(order.machine):
                compute_ns = self.core.tasks[order.task].sizes.compute_ns.item(order.instance)
                done_ns = max(0, compute_ns - (self._find_left_ns(run) if run.work else run.left_ns))
                yield WorkerState(worker, order.task + 1, order.piece, run.started_ns, done_ns / max(1, compute_ns))

    def _request(self, effects: Effects) -> None:
        avoids: dict[int, tuple[str, ...] | None] = {}
        for want in effects.wants:
            avoids.setdefault(want.task)
            if want.avoid is not None:
                avoids[want.task] = tuple([self._cell.names[machine] for machine in want.avoid])
        demands = []
        for number, avoid in avoids.items():
            # By totals, since the JobMaster may have decided before it had all grants of one decision.
            task = self.core.tasks[number]
            changed = [machine for want in effects.wants if want.task == number for machine in want.preferences]
            preferences = tuple(self._update_preferences(number, changed)) if changed else ()
            demands.append(task.plan.build_demand(number + 1, task.requested - self._wanted[number], avoid, preferences))
            self._wanted[number] = task.requested
        self._cell.request(self._plan.name, demands)

    def _update_preferences(self, number: int, machines: list[int]) -> Iterator[Preference]:
        """Yield the deltas that bring the scheduler's preferences for these machines to the JobMaster's."""
        known = self._preferred[number]
        wanted = self.core.tasks[number].preferred
        for machine in machines:
            count = wanted.get(machine, 0)
            if delta := count - known.get(machine, 0):
                known[machine] = count
                yield Preference("machine", self._cell.names[machine], delta)

    def _start_workers(self, effects: Effects) -> None:
        machines = self._machines
        for (machine, number), workers in effects.starts.items():
            together: dict[int, list[int]] = {}
            for worker in workers:
                self._tasks[worker] = number
                start_ns = self._cell.draw_start_ns(self._plan.name, self._plan.tasks[number], worker)
                together.setdefault(start_ns, []).append(worker)
            for start_ns, some in together.items():
                report = (machine, machines.incarnations[machine], self._on_workers_ready, machine, number, some)
                machines.hardware[machine].cpu.delay(start_ns, None, machines.report, *report)

    def _stop_workers(self, effects: Effects) -> None:
        stopped: dict[int, list[tuple[int, int]]] = {}
        for (machine, number), workers in effects.stops.items():
            stopped.setdefault(number, []).append((machine, len(workers)))
            for worker in workers:
                self._forget(worker)
        for machine, workers in effects.revoked.items():
            for worker in workers:
                stopped.setdefault(self._tasks[worker], []).append((machine, 1))
                self._forget(worker)
        name = self._plan.name
        tasks = self._plan.tasks
        for number, places in stopped.items():
            self._cell.release(name, number + 1, tasks[number].vector, places)
        for (machine, number), count in effects.unused.items():
            self._cell.release(name, number + 1, tasks[number].vector, [(machine, count)], has_process=False)

    def _forget(self, worker: int) -> None:
        self._tasks.pop(worker, None)
        self._reading.pop(worker, None)
        run = self._runs.pop(worker, None)
        if run is not None and run.work:
            self._stop_computing(run)
        if run is not None and run.data is not None:
            run.data.cancel()

    def _wake(self, wake_ns: int) -> None:
        if wake_ns == self._wake_ns and not self._is_stopped:
            self._wake_ns = None
            self.core.wake(self._sim.now)
            self.flush()

    # The workers

    def _on_workers_ready(self, machine: int, number: int, workers: list[int]) -> None:
        if not self._is_stopped:
            self._record.record_ready(workers)
            self.core.on_workers_ready(machine, number, workers, self._sim.now)
            self.flush()

    def _dispatch(self, orders: list[Order]) -> None:
        for order in orders:
            if order.backup:
                # It resumes from the checkpoints of the attempt that still runs.
                original = self._runs.get(self.core.tasks[order.task].table.worker[order.instance])
                if original is not None and original.work:
                    self._save_checkpoints(original)
        writers = self._checkpoints.resume(orders, self.core.attempt)
        for order in orders:
            self._assign(order, writers.get(order))

    def _assign(self, order: Order, checkpoints: CheckpointWriter | None) -> None:
        if order.worker in self._tasks:
            self._scheduled += 1
            compute_ns = self.core.tasks[order.task].sizes.compute_ns.item(order.instance)
            if checkpoints is not None:
                compute_ns = checkpoints.compute_duration_ns(compute_ns)
            run = self._runs[order.worker] = _Run(order, self._sim.now, compute_ns, checkpoints=checkpoints)
            if self._storage is None:
                self._read(run)
            elif order.machine not in self._machines.crashed:
                work = self._builder.build(order, checkpoints)
                run.data = InstanceData(self._storage, self, work, self._machines.hardware[order.machine])
                run.data.read(partial(self._end_read, run))

    def list_outputs(self, machine: int, request: ListOutputs) -> OutputList | None:
        """See :class:`.instance_data.OutputSource`."""
        core = self.core
        if core.is_held or self._machines.is_silent(machine):
            return None
        for source in request.gone:
            core.on_output_lost(self._plan.tasks[request.task].edges[request.edge].source, source, self._sim.now)
        reply = self._builder.answer(request)
        if request.gone:
            core.wake(self._sim.now)
        if request.gone or core.commits.dirty:
            self._sim.call_later(0, self.flush)
        return reply

    def _end_read(self, run: _Run, failure: str) -> None:
        run.computes_ns = self._sim.now
        if failure:
            self._end_attempt(run, self._sim.now, failure)
        else:
            self._compute(run)

    def _read(self, run: _Run) -> None:
        """Start computing, unless the instance streams from a task that has not ended."""
        tasks = self.core.tasks
        for edge in self._plan.tasks[run.order.task].edges:
            if edge.stream and edge.pattern != "none" and not tasks[edge.source].is_done:
                self._reading[run.order.worker] = run
                return
        run.computes_ns = self._sim.now
        self._compute(run)

    def _compute(self, run: _Run) -> None:
        machine = run.order.machine
        if machine not in self._machines.crashed:
            run.since_ns = self._sim.now
            run.is_cut_off = machine in self._machines.cut_off
            run.pace = self._machines.hardware[machine].slow_factor
            run.work = self._cell.start_work(self._plan.name, machine, self._plan.tasks[run.order.task].vector[0])
            self._sim.call_later(
                run.left_ns if run.pace == 1 else int(run.left_ns * run.pace), self._on_computed, run, run.work
            )

    def _find_left_ns(self, run: _Run) -> int:
        return max(0, run.left_ns - int((self._sim.now - run.since_ns) / run.pace))

    def _stop_computing(self, run: _Run) -> None:
        self._save_checkpoints(run)
        run.left_ns = self._find_left_ns(run)
        self._cell.end_work(run.work)
        run.work = 0

    def _save_checkpoints(self, run: _Run) -> None:
        """Store the last checkpoint that ``run`` has completed since ``since_ns``. Checkpoints thus need no events."""
        writer = run.checkpoints
        if writer is None or run.is_cut_off:
            return
        compute_ns = self.core.tasks[run.order.task].sizes.compute_ns.item(run.order.instance)
        ends_ns = writer.list_ends_ns(compute_ns)
        duration_ns = writer.compute_duration_ns(compute_ns)
        written = bisect_right(ends_ns, duration_ns - self._find_left_ns(run))
        if written > bisect_right(ends_ns, duration_ns - run.left_ns):
            writer.save(written)

    def _on_computed(self, run: _Run, work: int) -> None:
        if run.work != work or (self._is_plain[run.order.task] and self._advance(run)):
            return
        self._stop_computing(run)
        order = run.order
        if run.data is None:
            failure = draw_failure(self.core.tasks[order.task], order, self._programs[order.task], self._failures)
            self._end_attempt(run, self._sim.now, failure)
        else:
            run.data.write(partial(self._end_attempt, run, self._sim.now))

    def _advance(self, run: _Run) -> bool:
        """Let a worker start its next instance in the same event, if that is all that the JobMaster decides."""
        order = run.order
        core = self.core
        now_ns = self._sim.now
        worker = core.pool.workers[order.worker]
        if self._results or order.machine in self._machines.irregular or not core.advance(worker, now_ns):
            return False
        self._record.record_computed(order, run.started_ns)
        self._scheduled += 1
        run.order = Order(order.worker, order.machine, order.task, worker.instance, worker.attempt, False)
        run.started_ns = run.computes_ns = run.since_ns = now_ns
        run.left_ns = core.tasks[order.task].sizes.compute_ns.item(worker.instance)
        self._sim.call_later(run.left_ns, self._on_computed, run, run.work)
        effects = core.pool.effects
        is_due = now_ns >= self._saved_ns + self._cell.job_config.snapshot_every
        if is_due or effects.dispatches or effects.changes_workers or core.plan_next_check(now_ns) != self._wake_ns:
            self.flush()
        return True

    def _end_attempt(self, run: _Run, computed_ns: int, failure: str) -> None:
        order = run.order
        now_ns = self._sim.now
        output = None
        if not failure:
            size_bytes = 0 if run.data is None else self.core.tasks[order.task].sizes.output_bytes.item(order.instance)
            read_ns = 0 if run.data is None else run.data.read_ns
            output = InstanceOutput(
                output_bytes=size_bytes,
                read_ns=read_ns,
                shuffle_ns=run.computes_ns - run.started_ns - read_ns,
                compute_ns=computed_ns - run.computes_ns,
                write_ns=now_ns - computed_ns,
                locality=None if run.data is None else run.data.locality,
            )
        result = Result(order.worker, order.piece, not failure, failure, run.started_ns, output, now_ns)
        self._machines.report(
            order.machine, self._machines.incarnations[order.machine], self._report, order.machine, result
        )

    def _report(self, machine: int, result: Result) -> None:
        """Queue a result; those of one instant are handled together."""
        if not self._results:
            self._sim.call_later(0, self._handle_results)
        self._results.setdefault(machine, []).append(result)

    def _handle_results(self) -> None:
        results = self._results
        self._results = {}
        if not self._is_stopped:
            for machine, some in results.items():
                self.core.on_results(machine, some, self._sim.now)
            self.flush()
