"""The worker runtime of a machine: the process through which its workers talk to their application masters.

A worker executes its work items one at a time. It keeps each result until its application master releases it. The
application's reporter (:mod:`.reporter`) notifies the master of workers and results. A new master queries the workers'
state, and receives the running work items and the retained results.

The workers' code runs in this process, so killing it kills the machine's workers. It has one endpoint for all workers: a
pair of machines shares one connection and one signature, however many workers there are.
"""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.facts import WorkInterrupted
from feitian_sim.fuxi.messages import Ack, Probe
from feitian_sim.fuxi.permissions import NOTIFY_WORKERS
from feitian_sim.fuxi.ports import WORKER_PORT, WORKER_ROLE
from feitian_sim.fuxi.prober import answer_probe
from feitian_sim.fuxi.process_table import RUNNING, LocalApp, ProcessTable, WorkerProcess
from feitian_sim.fuxi.trace_facts import WorkDone, WorkStarted
from feitian_sim.fuxi.worker.computing import Computing, WorkerCores
from feitian_sim.fuxi.worker.reporter import Reporter
from feitian_sim.fuxi.worker.work import Work
from feitian_sim.fuxi.worker_messages import (
    Assign,
    Forget,
    ListWorkers,
    Recall,
    Result,
    WorkerList,
    WorkerState,
)
from feitian_sim.hardware import Daemon, DataCenter, Machine, TrafficClass
from feitian_sim.kernel import Owner, SimulatedError, Simulation
from feitian_sim.kuafu import Endpoint, Identities, IncomingCall, Kuafu
from feitian_sim.pangu.client import PanguClient


class WorkerRuntime:
    """The runtime of one machine through all its incarnations."""

    __slots__ = (
        "_config", "_identities", "_kuafu", "_make_pangu", "_pangu", "_reporters", "_table", "computing", "daemon",
        "datacenter", "endpoint", "machine", "owner", "sim",
    )  # fmt: skip

    def __init__(
        self,
        sim: Simulation,
        datacenter: DataCenter,
        kuafu: Kuafu,
        machine: Machine,
        table: ProcessTable,
        identities: Identities,
        config: FuxiConfig,
        pangu: Callable[..., PanguClient] | None,
    ) -> None:
        self.sim = sim
        self.datacenter = datacenter
        self._kuafu = kuafu
        self.machine = machine
        self._table = table
        self._identities = identities
        self._config = config
        self._make_pangu = pangu
        self._pangu: dict[TrafficClass, PanguClient] = {}
        self._reporters: dict[str, Reporter] = {}
        self.owner = sim.owner(f"{WORKER_ROLE}@{machine.name}")
        self.computing = Computing(machine, datacenter.energy, self.compute_slowdown)
        machine.cpu.on_pace(self.computing.on_pace_changed)
        self.daemon = Daemon(machine, f"{WORKER_ROLE}@{machine.name}", WORKER_ROLE, self._boot)

    def _boot(self, owner: Owner) -> None:
        self.owner = owner
        self._reporters = {}
        self._pangu = {}
        self.computing.restart()
        owner.on_resume(self.computing.discount_pause)
        self.endpoint: Endpoint = self._kuafu.open_endpoint(
            owner, self.machine, WORKER_PORT, self._identities.issue_for_module(WORKER_ROLE, self.machine.name)
        )
        handlers = {Assign: self._assign, Forget: self._forget, Recall: self._serve_recall, ListWorkers: self._request}
        for message, handler in handlers.items():
            self.endpoint.serve(message, handler, NOTIFY_WORKERS)
        self.endpoint.serve(Probe, answer_probe, NOTIFY_WORKERS)
        owner.on_death(self._on_died)

    def _on_died(self) -> None:
        for process in self._table.list_processes():
            if isinstance(process, WorkerProcess) and process.owner is not None:
                process.owner.kill()

    def compute_slowdown(self) -> float:
        """The factor by which the workers' computing takes longer than on a healthy machine."""
        return self.machine.cpu.compute_slowdown(self.owner)

    def ensure_pangu_client(self, traffic_class: TrafficClass) -> PanguClient:
        """Return the workers' Pangu client for a traffic class. Raises SimulatedError if there is no Pangu."""
        client = self._pangu.get(traffic_class)
        if client is None:
            if self._make_pangu is None:
                raise SimulatedError("this cell has no Pangu")
            # The tokens of its operations are made from its name, so no two clients ever have the same.
            name = self.daemon.name if self.daemon.incarnation == 1 else self.owner.name
            name = name if traffic_class == "normal" else f"{name}.{traffic_class}"
            client = self._pangu[traffic_class] = self._make_pangu(self.owner, self.machine, name, traffic_class)
        return client

    # From the Tubo

    def on_worker_ready(self, worker: WorkerProcess) -> None:
        """A worker is up: notify its application master."""
        if self.daemon.alive and worker.queue:
            # It has work already. Its result will show that the worker is ready.
            self._start_next(worker)
        elif self.daemon.alive:
            self._ensure_reporter(worker.app).report_ready(worker)
        elif worker.owner is not None:
            # The runtime is dead, so the worker's code cannot run.
            worker.owner.kill()

    # From applications' masters

    def _resolve_app(self, call: IncomingCall) -> LocalApp | None:
        """Return the application that a call addresses, or fail the call and return None.

        The call fails if the application is unknown or has ended, or if a newer incarnation of its master has already
        called.
        """
        message: Assign | Forget | Recall | ListWorkers = call.message
        app = self._table.apps.get(message.app)
        if app is None or app.ended:
            call.fail(f"there is nothing of {message.app} here")
            return None
        if message.attempt < app.attempt:
            call.fail(f"attempt {app.attempt} of {app.name} has spoken here")
            return None
        app.attempt = message.attempt
        return app

    def _assign(self, call: IncomingCall) -> None:
        app = self._resolve_app(call)
        if app is None:
            return
        call.reply(Ack(self._table.epoch))
        self._take(app, call.message)

    def _take(self, app: LocalApp, message: Assign) -> None:
        """Deliver the work in an Assign message to the workers."""
        app.address = message.address
        if message.forget:
            self._drop_results(app, message.forget)
        for number, work in message.work:
            worker = app.workers.get(number)
            if worker is not None and worker.state == RUNNING:
                self._deliver(worker, work)
                if message.batch_ns and worker.queue and worker.batch is None and worker.owner is not None:
                    worker.batch = worker.owner.start_timer(message.batch_ns, self._end_batch, worker)

    def _deliver(self, worker: WorkerProcess, work: Work) -> None:
        piece = work.piece
        kept = worker.kept.get(piece)
        if kept is not None:
            # The work is done already; the result may have been lost with a master.
            self._ensure_reporter(worker.app).report_results((kept,))
        elif worker.piece is None:
            self._start(worker, work)
        elif worker.piece != piece and piece not in worker.queue:
            worker.queue[piece] = work

    def _start_next(self, worker: WorkerProcess) -> None:
        self._start(worker, worker.queue.pop(next(iter(worker.queue))))

    def _start(self, worker: WorkerProcess, work: Work) -> None:
        worker.piece = piece = work.piece
        worker.started_ns = self.sim.now
        if self.sim.facts.wants(WorkStarted):
            self.sim.emit(WorkStarted(*self._identify_worker(worker), _format_piece(piece)))
        if worker.context is None:
            worker.context = RunningWorker(self, worker)
            assert worker.owner is not None, worker
            worker.owner.on_death(partial(self._emit_interrupted, worker))
        worker.context.begin(work)
        work.start(worker.context, partial(self._on_work_done, worker, piece))

    def _emit_interrupted(self, worker: WorkerProcess) -> None:
        if worker.piece is not None:
            self.sim.trace(WorkInterrupted, self.machine.name, worker.app.name, _format_piece(worker.piece))

    def _on_work_done(self, worker: WorkerProcess, piece: Any, ok: bool, reason: str, output: Any) -> None:
        if worker.piece != piece or worker.owner is None or not worker.owner.alive:
            return
        if self.sim.facts.wants(WorkDone):
            self.sim.emit(WorkDone(*self._identify_worker(worker), _format_piece(piece), ok))
        result = Result(worker.number, piece, ok, reason, worker.started_ns, output, self.sim.now)
        worker.kept[piece] = result
        worker.piece = None
        worker.ended.append(result)
        if worker.batch is None:
            self._report(worker, ())
        elif not ok or not worker.queue:
            self._end_batch(worker)
        if worker.queue:
            self._start_next(worker)

    def _end_batch(self, worker: WorkerProcess) -> None:
        """Report a batch that is done, has failed, is recalled or has timed out; hand back unstarted work."""
        if worker.batch is not None:
            worker.batch.cancel()
            worker.batch = None
        unstarted = [(worker.number, piece) for piece in worker.queue] if worker.queue else ()
        worker.queue.clear()
        self._report(worker, unstarted)

    def _report(self, worker: WorkerProcess, unstarted: Sequence[tuple[int, Any]]) -> None:
        results, worker.ended = worker.ended, []
        self._ensure_reporter(worker.app).report_results(results, unstarted)

    def _identify_worker(self, worker: WorkerProcess) -> tuple[str, str, int, int]:
        return self.machine.name, worker.app.name, worker.unit.number, worker.number

    def _forget(self, call: IncomingCall) -> None:
        app = self._resolve_app(call)
        if app is None:
            return
        call.reply(Ack(self._table.epoch))
        self._drop_results(app, call.message.pieces)

    def _serve_recall(self, call: IncomingCall) -> None:
        app = self._resolve_app(call)
        if app is None:
            return
        call.reply(Ack(self._table.epoch))
        for number in call.message.workers:
            worker = app.workers.get(number)
            if worker is not None and worker.batch is not None:
                self._end_batch(worker)

    def _drop_results(self, app: LocalApp, pieces: tuple[Any, ...]) -> None:
        for worker in app.workers.values():
            kept = worker.kept
            if kept:
                for piece in pieces:
                    kept.pop(piece, None)

    def _request(self, call: IncomingCall) -> None:
        message: ListWorkers = call.message
        app = self._table.apps.get(message.app)
        if app is not None and message.attempt < app.attempt:
            call.fail(f"attempt {app.attempt} of {app.name} has spoken here")
            return
        if app is None or app.ended:
            call.reply(WorkerList(message.app, self.machine.name, ()))
            return
        is_new = message.attempt > app.attempt
        app.attempt, app.address = message.attempt, message.address
        for worker in app.workers.values() if is_new else ():
            # Work that waits was given by the earlier master. The new one assigns it again, and learns the results now.
            worker.queue.clear()
            worker.ended.clear()
        running = [worker for worker in app.workers.values() if worker.state == RUNNING]
        states = tuple(
            WorkerState(
                worker=running_worker.number,
                unit=running_worker.unit.number,
                piece=running_worker.piece,
                started_ns=running_worker.started_ns,
                progress=running_worker.context.measure_progress() if running_worker.context else 0.0,
            )
            for running_worker in running
        )
        kept = tuple(result for worker in running for result in worker.kept.values())
        if app.name in self._reporters and self._reporters[app.name].address != message.address:
            # The answer contains everything that has not reached the earlier master.
            self._reporters.pop(app.name).stop()
        call.reply(WorkerList(app.name, self.machine.name, states, kept))

    def _ensure_reporter(self, app: LocalApp) -> Reporter:
        reporter = self._reporters.get(app.name)
        if reporter is None or reporter.app is not app:
            reporter = self._reporters[app.name] = Reporter(self.endpoint, app, self._config, self._take)
        return reporter


class RunningWorker:
    """The :class:`~feitian_sim.fuxi.worker.work.WorkContext` of a running worker."""

    __slots__ = ("_cores", "_planned_ns", "_runtime", "_submitted_ns", "_worker")

    def __init__(self, runtime: WorkerRuntime, worker: WorkerProcess) -> None:
        self._runtime = runtime
        self._worker = worker
        self._cores: WorkerCores | None = None
        # The computing time of the present work item, if it states one, and how much of it has been started.
        self._planned_ns = 0
        self._submitted_ns = 0

    def begin(self, work: Work) -> None:
        """Measure progress against this work item from now on."""
        self._planned_ns = getattr(work, "compute_ns", 0)
        self._submitted_ns = 0

    def measure_progress(self) -> float:
        """Return the share of the work item's computation that is done."""
        left_ns = 0 if self._cores is None else self._cores.measure_left_ns()
        return (self._submitted_ns - left_ns) / max(1, self._planned_ns, self._submitted_ns)

    @property
    def sim(self) -> Simulation:
        """The simulation."""
        return self._runtime.sim

    @property
    def owner(self) -> Owner:
        """The worker's process."""
        assert self._worker.owner is not None, "a worker that runs is a process"
        return self._worker.owner

    @property
    def machine(self) -> Machine:
        """The worker's machine."""
        return self._runtime.machine

    @property
    def datacenter(self) -> DataCenter:
        """The hardware."""
        return self._runtime.datacenter

    @property
    def app(self) -> str:
        """The application."""
        return self._worker.app.name

    @property
    def master(self) -> str:
        """The address of the application's master."""
        return self._worker.app.address

    @property
    def worker(self) -> int:
        """The worker's number."""
        return self._worker.number

    @property
    def endpoint(self) -> Endpoint:
        """The endpoint of the runtime."""
        return self._runtime.endpoint

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute for ``duration_ns`` on the worker's own CPU cores, then call ``then(*args)``."""
        owner = self._worker.owner
        if owner is not None and owner.alive:
            if self._cores is None:
                self._cores = self._runtime.computing.create_cores(self._worker, owner)
            self._submitted_ns += duration_ns
            self._cores.start(duration_ns, then, args)

    def pangu(self, traffic_class: TrafficClass = "normal") -> PanguClient:
        """The machine's client of Pangu for a traffic class."""
        return self._runtime.ensure_pangu_client(traffic_class)


def _format_piece(piece: Any) -> str:
    """Format a work item's identifier as text for facts."""
    return "/".join(map(str, piece)) if isinstance(piece, tuple) else str(piece)
