"""The JobMaster process: connects the pure :class:`JobMaster` (the *core*) to the network, Nuwa and Pangu.

1. Start up: register with the FuxiMaster, locate the input files in Pangu, and open the snapshot, all at the same time.
   Then create the core (:meth:`JobServer._advance`). After a restart, first recover the workers that still run.
2. Pass each event to the core with ``update_core``: the decisions of the FuxiMaster (:mod:`..appmaster.server`), and the
   reports of workers.
3. Execute what the core has decided (:meth:`JobServer._execute_effects`): request resources, start and stop workers,
   and send instances to them.
4. Write new results to the snapshot, one write at a time (:meth:`JobServer._save_soon`).
5. When all instances are committed, rename the output files to their final names, and report the end to the FuxiMaster.
"""

from collections.abc import Generator
from functools import partial
from typing import Any

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.fuxi.appmaster.server import AppMasterServer
from feitian_sim.fuxi.job.attempts import AttemptHistory
from feitian_sim.fuxi.job.checkpoints import CheckpointStore
from feitian_sim.fuxi.job.data_program import JobCommitter
from feitian_sim.fuxi.job.effects import Effects
from feitian_sim.fuxi.job.inputs import locate_splits
from feitian_sim.fuxi.job.instance_sizes import compute_sizes
from feitian_sim.fuxi.job.job_facts import JobRecorder
from feitian_sim.fuxi.job.job_master import JobMaster
from feitian_sim.fuxi.job.job_messages import ListOutputs
from feitian_sim.fuxi.job.output_commit import commit_files, plan_commit
from feitian_sim.fuxi.job.plan import JobPlan
from feitian_sim.fuxi.job.shared import JobCell
from feitian_sim.fuxi.job.snapshot import Snapshot, check_snapshot_size
from feitian_sim.fuxi.job.snapshot_file import SnapshotFile
from feitian_sim.fuxi.job.split import Split
from feitian_sim.fuxi.job.work_builder import WorkBuilder
from feitian_sim.fuxi.job.worker_calls import Report, WorkerCalls
from feitian_sim.fuxi.messages import Gang, Preference
from feitian_sim.fuxi.permissions import NOTIFY_APPLICATION
from feitian_sim.fuxi.worker_messages import Results, WorkerList, WorkerSpec, WorkersReady
from feitian_sim.hardware import MachineClock
from feitian_sim.kernel import SimulatedError, Timer
from feitian_sim.kuafu import IncomingCall
from feitian_sim.pangu.client.retry import PanguError, PanguRejected


class JobServer(AppMasterServer):
    """One incarnation of a job's JobMaster process. Its state machine identifies machines by index."""

    calls: WorkerCalls
    core: JobMaster | None

    def __init__(self, host: ApplicationHost, cell: JobCell, plan: JobPlan) -> None:
        # A true clock: a JobMaster only measures how long instances take, and errors of the machine's clock are left out.
        clock = MachineClock(host.sim, host.machine.name, lambda: None)
        super().__init__(host, WorkerCalls(host, cell.config), clock, cell.config.adopt_timeout)
        self._cell = cell
        self._plan = plan
        self._checkpoints = cell.checkpoints.setdefault(self._app, CheckpointStore(plan.tasks))
        self._history = cell.histories.setdefault(self._app, AttemptHistory())
        self._machines = host.datacenter.machines
        # The job's inputs, and the previous attempt's snapshot; known once startup has finished.
        self._splits: list[list[Split]] | None = None
        self._snapshot: Snapshot | None = None
        self._is_claimed = False
        # Machines that were lost before the core existed; the snapshot may list outputs on them.
        self._lost_in_startup: list[str] = []
        self._has_ended = False
        # The report of workers to which the core reacts now, until its answer is being computed.
        self._report: Report | None = None
        self._save_timer: Timer | None = None
        self._is_saving = False
        self._saved_ns = -(10**18)
        self._file = SnapshotFile(
            self._owner,
            self._app,
            self._attempt,
            lambda number: host.nuwa(f"fuxi.job.{self._app}.{self._attempt}.{number}"),
            self.kill,
            host.config.retry,
        )
        host.endpoint.serve(Results, self._on_results, NOTIFY_APPLICATION)
        host.endpoint.serve(ListOutputs, self._on_list_outputs, NOTIFY_APPLICATION)

    # Step 1: startup

    def start(self) -> None:
        """Locate the input files and open the snapshot; FuxiMaster registration is already in progress."""
        self._owner.process(self._locate_inputs())
        self._file.open(self._on_session_opened)

    def _locate_inputs(self) -> Generator[Any, Any]:
        client = None
        if any(task.files for task in self._plan.tasks) and self._host.pangu is not None:
            client = self._host.pangu(f"fuxi.job.{self._app}.{self._attempt}")
        try:
            self._splits = yield from locate_splits(self._plan, client)
        except SimulatedError as error:
            self.link.end(False, str(error))
            return
        self._advance()

    def _on_session_opened(self) -> None:
        if self._attempt == 1:
            self._on_snapshot_claimed(None)
        else:
            self._file.claim(self._on_snapshot_claimed)

    def _on_snapshot_claimed(self, snapshot: Snapshot | None) -> None:
        self._snapshot = snapshot
        self._is_claimed = True
        self._advance()

    def _advance(self) -> None:
        """Create the core and start the job, once the inputs, the granted resources and the snapshot are known."""
        if self.core is not None or self._splits is None or self._held is None or not self._is_claimed:
            return
        draws = self._sim.stream("fuxi.job", self._app)
        sizes = compute_sizes(self._plan, self._splits, draws)
        instances = [size.instances for size in sizes]
        rejection = check_snapshot_size(list(zip(instances, self._plan.count_snapshot_integers(), strict=True)))
        if rejection:
            self.link.end(False, rejection)
            return
        racks = [machine.rack for machine in self._machines]
        delays = self._host.config.schedule.machine_wait > 0
        core = self.core = JobMaster(self._plan, sizes, self._cell.config, racks, self._attempt, delays)
        self.calls.workers = core.pool.workers
        self._work = WorkBuilder(
            self._app,
            core,
            self._cell.shuffles,
            self._cell.files,
            self._host.config.call,
            draws.child("failures"),
        )
        self._record = JobRecorder(self._sim, self._app, core, self._machines, self._history)
        if self._attempt == 1 and not self._held:
            core.start(self._sim.now)
            self._record.emit_plan()
            self._record.emit_started()
            self._execute_effects()
            return
        core.restore(
            self._snapshot, {(unit - 1, self._get_place(name)): count for (unit, name), count in self._held.items()}
        )
        self._record.emit_plan()
        for machine in self._lost_in_startup:
            core.on_machine_lost(self._get_place(machine), self._sim.now)
        self._recover_workers()

    # Step 2: reports of workers, and requests of running instances

    def _on_workers_ready(self, call: IncomingCall) -> None:
        message: WorkersReady = call.message
        if self.core is not None:
            self._record.record_ready(message.workers)
        self._answer_report(
            Report(call, message.machine, message.workers), "on_workers_ready", message.unit - 1, message.workers
        )

    def _on_results(self, call: IncomingCall) -> None:
        if self.core is None:
            # The workers keep their results, and send them again.
            call.fail("the master is coming up")
            return
        message: Results = call.message
        if message.unstarted:
            self.core.on_instances_returned(message.unstarted, self._sim.now)
        workers = list({result.worker: None for result in message.results})
        self._answer_report(Report(call, message.machine, workers), "on_results", message.results)

    def _answer_report(self, report: Report, method: str, *args: Any) -> None:
        """Pass a worker report to the state machine's ``method``, and reply with the workers' next task instances."""
        self._report = report
        self.update_core(method, self._get_place(report.machine), *args)
        if self._report is not None:
            self._report = None
            self.calls.answer(report)

    def _on_list_outputs(self, call: IncomingCall) -> None:
        """Answer a consumer that asks where its input is, and that may report outputs which it could not fetch."""
        core = self.core
        if core is None or core.is_held:
            call.fail("the master is coming up")
            return
        request: ListOutputs = call.message
        edge = core.tasks[request.task].plan.edges[request.edge]
        for place in request.gone:
            # The output may only be out of reach; it counts as lost.
            core.on_output_lost(edge.source, place, self._sim.now)
        reply = self._work.answer(request)
        if len(reply.offer.instances):
            # The consumer has waited for these outputs; its polling is not the cause.
            self._sim.blame(f"{self._app} committed outputs of task {edge.source}")
        call.reply(reply)
        if request.gone:
            self.update_core("wake")

    # Step 3: the decisions of the core

    def _execute_effects(self) -> None:
        """Turn the decisions of the core into messages, facts and timers."""
        core = self.core
        assert core is not None, "only a core decides"
        effects = core.take_effects()
        self._record.record_effects(effects)
        if effects.committed:
            for number in dict.fromkeys(piece[0] for piece in effects.committed):
                self._sim.note_condition_start(f"{self._app} committed outputs of task {number}")
        for machine in dict.fromkeys(effects.polls) if effects.polls else ():
            self.calls.poll(
                self._get_machine_name(machine), lambda reply: self.update_core("record_progress", reply.workers)
            )
        if self._cell.reports_progress and (effects.wants or effects.committed):
            self.link.report(core.describe_progress())
        # Most decisions only assign instances.
        if effects.changes_workers:
            self._return_units(effects)
            self._request_workers(effects)
            for (place, task), workers in effects.starts.items():
                self.calls.start(self._get_machine_name(place), self._describe_worker(task), workers)
        if effects.dispatches:
            writers = self._checkpoints.resume(effects.dispatches, self._attempt)
            for order in effects.dispatches:
                worker = core.pool.workers.get(order.worker)
                if worker is not None:
                    worker.works.append(self._work.build(order, writers.get(order)))
            report = self._report
            self._report = None
            self.calls.assign(effects.dispatches, report)
        for place, workers in effects.recalls.items():
            self.calls.recall(self._get_machine_name(place), workers)
        for place, pieces in effects.forget.items():
            self.calls.forget(self._get_machine_name(place), pieces)
        for place, reason in effects.bad:
            self.link.report_bad_machine(self._get_machine_name(place), reason)
        if effects.ended is not None:
            ok, reason = effects.ended
            if ok and (self._plan.committer is not None or any(task.output_path for task in self._plan.tasks)):
                self._owner.process(self._commit(plan_commit(self._app, core.tasks)))
            else:
                self._end(ok, reason)
            return
        self._save_soon(core)
        self._wake_at(core.plan_next_check(self._sim.now))

    def _request_workers(self, effects: Effects) -> None:
        """Send the FuxiMaster the number of workers wanted, and the preferred machines."""
        for want in effects.wants:
            plan = self._plan.tasks[want.task]
            preferences = [
                Preference("machine", self._get_machine_name(machine_index), count)
                for machine_index, count in want.preferences.items()
            ]
            avoid = None if want.avoid is None else tuple(map(self._get_machine_name, want.avoid))
            self.link.want(
                want.task + 1,
                want.delta,
                vector=plan.vector,
                priority=plan.priority,
                preferences=preferences,
                avoid=avoid,
                gang=Gang(plan.requested_ns) if plan.is_gang else None,
            )

    def _describe_worker(self, task: int) -> WorkerSpec:
        plan = self._plan.tasks[task]
        return WorkerSpec(task + 1, plan.vector, plan.package, plan.memory_bytes, plan.threads)

    def _get_place(self, machine: str) -> int:
        return self._host.datacenter.machine(machine).index

    def _get_machine_name(self, place: int) -> str:
        return self._machines[place].name

    # Step 4: the snapshot

    def _save_soon(self, core: JobMaster) -> None:
        """Write a snapshot at most every ``snapshot_every``, but at once if it has the last result of a task."""
        if not core.commits.dirty or self._is_saving:
            return
        now_ns = self._sim.now
        due_ns = now_ns if core.commits.is_urgent else max(now_ns, self._saved_ns + self._cell.config.snapshot_every)
        if self._save_timer is not None and self._save_timer.active:
            if due_ns > now_ns:
                return
            self._save_timer.cancel()
        if due_ns == now_ns:
            self._save()
        else:
            self._save_timer = self._owner.start_timer(due_ns - now_ns, self._save)

    def _save(self) -> None:
        core = self.core
        if core is None or core.is_over or self._is_saving or not core.commits.dirty:
            return
        self._is_saving = True
        self._saved_ns = self._sim.now
        self._file.write(core.commits.build_snapshot(), self._on_snapshot_saved)

    def _on_snapshot_saved(self) -> None:
        self._is_saving = False
        self.update_core("on_snapshot_saved")

    # Step 5: the end of the job

    def _commit(self, final_paths: dict[str, str]) -> Generator[Any, Any]:
        """Make the job's output visible, pass it to the committer if there is one, and end the job."""
        reason = yield from self._rename_output(final_paths)
        committer = self._plan.committer
        if reason or committer is None:
            self._end(not reason, reason)
        else:
            # If the FuxiMaster has ended the job, it may have deleted files before they were listed.
            files = list(final_paths.values())
            self._file.confirm_running(lambda: self._owner.process(self._run_committer(committer, files)))

    def _rename_output(self, final_paths: dict[str, str]) -> Generator[Any, Any, str]:
        """Rename the committed files, waiting out an outage of Pangu. Return the reason of a failure, or ""."""
        if self._host.pangu is None:
            return ""
        client = self._host.pangu(f"fuxi.commit.{self._app}.{self._attempt}")
        while True:
            try:
                yield from commit_files(self._sim, client, self._app, final_paths, self._cell.files)
            except PanguRejected as error:
                return f"output cannot be committed: {error}"
            except PanguError:
                yield self._sim.timeout(self._host.config.retry)
            else:
                return ""

    def _run_committer(self, committer: JobCommitter, files: list[str]) -> Generator[Any, Any]:
        reason = yield from committer.commit(self._host, files)
        self._end(not reason, reason)

    def _end(self, ok: bool, reason: str) -> None:
        self._has_ended = True
        self._record.emit_ended(ok, reason, self._file.writes)
        self._record.emit_decisions(self.calls.scheduled, self.calls.deciding_ns)
        self._cell.outputs.end(self._app)
        self.link.end(ok, reason)
        self._file.close()

    # Recovery after a restart of this process or of the FuxiMaster

    def _adopt(self, machine: str, reply: WorkerList) -> None:
        core = self.core
        assert core is not None, "machines are queried only once the core exists"
        core.adopt(self._get_place(machine), reply.workers, reply.kept, self._sim.now)
        if not core.is_held:
            self._execute_effects()

    def _adopt_late(self, machine: str, reply: WorkerList) -> None:
        """Adopt the workers of a predecessor that the FuxiMaster had not listed at this JobMaster's start.

        A FuxiMaster that is cut off lists only its own side of the partition, while the predecessor works on the other.
        """
        assert self.core is not None, "a JobMaster lists its workers only after its start"
        if states := [state for state in reply.workers if self.core.pool.can_adopt(state.unit - 1, state.worker)]:
            for state in states:
                self.link.record_adoption(state.unit, machine)
            self.update_core("adopt_late", self._get_place(machine), states, reply.kept)

    def _stop_orphans(self, machine: str, reply: WorkerList) -> None:
        self._adopt_late(machine, reply)
        super()._stop_orphans(machine, reply)

    def _finish_recovery(self) -> None:
        for task in self.core.tasks if self.core is not None and self.core.is_held else ():
            if task.plan.is_gang and any(unit == task.number + 1 for unit, _ in self._held or ()):
                # A new FuxiMaster does not know that these workers are a gang, or when it started.
                started_ns = min((worker.given_ns for worker in task.workers.values()), default=self._sim.now)
                gang = Gang(task.plan.requested_ns, started_ns)
                self.link.want(task.number + 1, 0, vector=task.plan.vector, priority=task.plan.priority, gang=gang)
        super()._finish_recovery()

    def on_machine_lost(self, machine: str) -> None:
        """Handle a lost machine. During startup, keep the notice until the snapshot is restored."""
        if self.core is None:
            self._lost_in_startup.append(machine)
        super().on_machine_lost(machine)

    def _reconcile_workers(self) -> None:
        core = self.core
        if core is not None:
            # When an application registers, the FuxiMaster resets its requests to return units, and sends them again.
            core.pool.to_return.clear()
        if core is None or core.is_held or core.is_over:
            return
        for place in core.pool.list_machines():
            known = {worker.number: worker.ready for worker in core.pool.list_workers_on(place)}
            name = self._get_machine_name(place)
            for task in core.tasks:
                starting = [number for number, ready in known.items() if not ready and number in task.workers]
                if starting:
                    # The command is idempotent. A Tubo that lost it starts the workers now.
                    self.calls.start(name, self._describe_worker(task.number), starting)
            self.calls.query(
                name, partial(self._reconcile_machine, place, [number for number, ready in known.items() if ready])
            )

    def _reconcile_machine(self, place: int, known: list[int], reply: WorkerList) -> None:
        """Reconcile workers with a machine's reply; ``known`` workers missing from the reply count as gone."""
        self._adopt_late(self._get_machine_name(place), reply)
        units = {state.worker: state.unit for state in reply.workers}
        self.update_core("on_results", place, reply.kept)
        self.update_core("on_workers_gone", place, [number for number in known if number not in units], "vanished")
        for number, unit in units.items():
            self.update_core("on_workers_ready", place, unit - 1, [number])

    # Facts

    def _emit_started(self) -> None:
        self._record.emit_started()

    def emit_replaced(self) -> None:
        """Emit what this JobMaster has done, because its successor is ready."""
        if not self._has_ended:
            self._record.emit_replaced(self.calls.scheduled, self.calls.deciding_ns)

    def emit_stopped(self) -> None:
        """Emit what this JobMaster has done, if the FuxiMaster has ended the job without it."""
        if not self._has_ended:
            self._record.emit_stopped(self.calls.scheduled, self.calls.deciding_ns)

    def emit_open(self) -> None:
        """At the end of the run, emit the job's progress, unless it has ended or has not started.

        If the process has died, this is the progress at that time.
        """
        if self.core is not None and not self._has_ended:
            self._record.emit_open(self.calls.scheduled, self.calls.deciding_ns)
