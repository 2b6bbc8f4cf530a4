"""Tubo 土伯, the guard of the gate of the underworld: the agent that starts, watches and ends processes.

This is the thin driver around the Tubo's state machine (:mod:`.tubo`). It starts from the machine's process table,
registers with each new FuxiMaster, and executes the state machine's decisions. It reports process state changes to the
FuxiMaster and the application masters. Simultaneous changes share one message, which is retried until it is answered.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

from feitian_sim.fuxi.facts import Allowed, TuboAdopted, WorkerReady
from feitian_sim.fuxi.messages import Ack, Allow, Beat, EndApp, EndMaster, Hello, MachineUpdates, StartMaster, Welcome
from feitian_sim.fuxi.packages.pangu_source import PanguSource
from feitian_sim.fuxi.packages.settings import cache_settings
from feitian_sim.fuxi.permissions import NOTIFY_TUBO
from feitian_sim.fuxi.ports import TUBO_PORT, TUBO_ROLE
from feitian_sim.fuxi.prober import Prober, ProbeTarget
from feitian_sim.fuxi.process_table import (
    ENDING,
    STARTING,
    LocalApp,
    LocalMaster,
    Process,
    ProcessTable,
    WorkerProcess,
)
from feitian_sim.fuxi.trace_facts import (
    AccountingAudited,
    ExitUnreported,
    MachineOffered,
    MemoryOverused,
    WorkerCommand,
    format_amounts,
)
from feitian_sim.fuxi.tubo.effects import AllowanceApplied, Effect, Kill, NotifyApp, Start
from feitian_sim.fuxi.tubo.environment import TuboContext
from feitian_sim.fuxi.tubo.exit_notifier import ExitNotifier
from feitian_sim.fuxi.tubo.launcher import Launcher, MasterLauncher
from feitian_sim.fuxi.tubo.status_reports import StatusReports
from feitian_sim.fuxi.tubo.tubo import Tubo
from feitian_sim.fuxi.worker.runtime import WorkerRuntime
from feitian_sim.fuxi.worker_messages import StartWorkers, StopWorkers
from feitian_sim.hardware import Machine
from feitian_sim.kernel import Simulation, Timer
from feitian_sim.kuafu import CallError, IncomingCall
from feitian_sim.pangu.client import PanguClient
from feitian_sim.runtime.heartbeats import Heartbeats
from feitian_sim.runtime.packages.cache import PackageCache
from feitian_sim.runtime.registration import WorkerRegistration
from feitian_sim.runtime.server_process import ServerProcess


class TuboServer:
    """The Tubo of one machine through all its restarts."""

    def __init__(
        self, sim: Simulation, machine: Machine, table: ProcessTable, runtime: WorkerRuntime, parts: TuboContext
    ) -> None:
        self._sim = sim
        self.machine = machine
        self.table = table
        self._runtime = runtime
        self._parts = parts
        self._config = parts.config
        #: Set before the first start.
        self.heartbeats: Heartbeats | None = None
        self._incarnation = 0
        self._master_launcher = MasterLauncher(sim, machine, parts)
        self._packages = PackageCache(parts.datacenter, machine, cache_settings(parts.config))
        self.process = ServerProcess(parts.kuafu, parts.identities, machine, TUBO_ROLE, TUBO_PORT)
        self.process.on_start.append(self._start)
        self.daemon = self.process.daemon
        self._serve_commands()

    def _start(self) -> None:
        parts, machine, config, process = self._parts, self.machine, self._config, self.process
        self._incarnation += 1
        self._reporting = False
        self._flushing = False
        self._wake: Timer | None = None
        self._wakes_ns = 0
        self._pangu: PanguClient | None = None
        # Applications whose masters are to be notified of ended workers.
        self._notifying: dict[str, LocalApp] = {}
        # The health score that was last sent to the FuxiMaster, and the launch score at the last check.
        self._health = self._launch_score = 100
        self.core = Tubo(machine.name, self._incarnation, parts.capacity_of(machine), self.table, config.tubo)
        self._packages.serve(process.endpoint, self._create_package_source() if parts.pangu is not None else None)
        self._launcher = Launcher(
            sim=self._sim,
            owner=process.owner,
            machine=machine,
            table=self.table,
            packages=self._packages,
            config=config,
            up=self._on_process_up,
            failed=self._on_launch_failed,
            gone=self._on_process_gone,
        )
        self._exit_notifier = ExitNotifier(process.endpoint, machine.name, config.call, config.retry)
        self.table.watcher = self._on_process_died
        machine.on_disks = partial(process.call_later, 0, self._check_health)
        process.owner.on_death(self._stop_watching)
        assert self.heartbeats is not None, "its heartbeats were not set"
        directory = parts.directory(machine)
        self._registration = WorkerRegistration(process, self, directory, parts.leader, self.heartbeats, config.call)
        # The score may have changed while a registration was in flight.
        self._registration.on_elide = lambda elided: self._check_health() if elided else None
        if self._sim.facts.wants(MachineOffered):
            self._sim.emit(MachineOffered(machine.name, format_amounts(parts.capacity_of(machine))))
        self._adopt()
        epoch = parts.leader.get_epoch()
        if epoch and not self._sim.now:
            self.core.on_welcome(Welcome(epoch, ()), 0)
        self._registration.start()

    def _stop_watching(self) -> None:
        self.table.watcher = None
        self.machine.on_disks = None

    def _serve_commands(self) -> None:
        serve = self.process.serve
        start_master = self._order(lambda core, message, now: core.start_master(message, now))
        serve(Allow, self._require_registration(self._allow), NOTIFY_TUBO)
        serve(StartMaster, self._require_registration(start_master), NOTIFY_TUBO)
        serve(EndMaster, self._order(lambda core, message, _: core.end_master(message)), NOTIFY_TUBO)
        serve(EndApp, self._order(lambda core, message, now: core.end_app(message, now)), NOTIFY_TUBO)
        serve(StartWorkers, self._order(lambda core, message, now: core.start_workers(message, now)), NOTIFY_TUBO)
        serve(StopWorkers, self._order(lambda core, message, now: core.stop_workers(message, now)), NOTIFY_TUBO)

    def _adopt(self) -> None:
        """Adopt the existing processes: running, starting or ending."""
        now_ns = self._sim.now
        there = self.table.list_processes()
        for process in there:
            if process.state == STARTING:
                self._launcher.start(process)
            elif process.state == ENDING:
                self._launcher.kill(process)
            elif isinstance(process, WorkerProcess):
                self.core.due.watch(process, now_ns)
                self._emit_overuse(process)
            elif isinstance(process, LocalMaster):
                self._probe_master(process)
        unreaped, self.table.unreaped = self.table.unreaped, []
        for process in unreaped:
            self._sim.trace(ExitUnreported, self.machine.name, process.app.name, "tubo")
            self._on_process_died(process)
        for app in self.table.apps.values():
            if app.gone:
                self._notifying[app.name] = app
        self._run(self.core.wake(now_ns))
        if there:
            masters = sum(isinstance(process, LocalMaster) for process in there)
            self._sim.emit(TuboAdopted(self.machine.name, len(there) - masters, masters))

    def _create_package_source(self) -> PanguSource:
        parts = self._parts
        return PanguSource(
            parts.datacenter.network, self.process.endpoint, parts.config.packages, self._ensure_pangu_client
        )

    def _ensure_pangu_client(self) -> PanguClient:
        assert self._parts.pangu is not None, "a cell without Pangu has no packages"
        if self._pangu is None:
            name = f"{TUBO_ROLE}@{self.machine.name}#{self._incarnation}"
            self._pangu = self._parts.pangu(self.process.owner, self.machine, name)
        return self._pangu

    # Commands

    def _require_registration(self, order: Callable[[IncomingCall], None]) -> Callable[[IncomingCall], None]:
        """Wrap a command handler so that it rejects commands while the Tubo is registering.

        The Hello in flight does not include the command, so the reply to that Hello would undo it.
        """

        def on_command(call: IncomingCall) -> None:
            if self._registration.known_to:
                order(call)
            else:
                call.fail("this Tubo says Hello just now")

        return on_command

    def _allow(self, call: IncomingCall) -> None:
        answer, effects = self.core.allow(call.message, self._sim.now)
        call.reply(answer)
        if answer.resync:
            self._registration.register()
        self._run(effects)

    def _order(
        self, decide: Callable[[Tubo, Any, int], tuple[Ack | str, list[Effect]]]
    ) -> Callable[[IncomingCall], None]:
        def on_command(call: IncomingCall) -> None:
            answer, effects = decide(self.core, call.message, self._sim.now)
            if isinstance(answer, str):
                call.fail(answer)
            else:
                call.reply(answer)
                if self._sim.facts.wants(WorkerCommand):
                    self._emit_command(call.message)
            self._run(effects)

        return on_command

    def _emit_command(self, order: object) -> None:
        if isinstance(order, (StartWorkers, StopWorkers)):
            for worker in order.workers:
                self._sim.emit(WorkerCommand(self.machine.name, order.app, worker, isinstance(order, StopWorkers)))

    # Effects of the core

    def _run(self, effects: list[Effect]) -> None:
        for effect in effects:
            match effect:
                case Start():
                    self._launcher.start(effect.process)
                case Kill():
                    self._launcher.kill(effect.process)
                case NotifyApp():
                    self._notifying[effect.app.name] = effect.app
                case AllowanceApplied():
                    if self._sim.facts.wants(Allowed):
                        self._sim.emit(Allowed(self.machine.name, effect.app, effect.unit, effect.delta))
        due_ns = self.core.due.time_ns
        late = due_ns is not None and (self._wake is None or due_ns < self._wakes_ns)
        if not self._flushing and (late or self._notifying or (self.core.updates.pending and not self._reporting)):
            self._flushing = True
            self.process.owner.call_later(0, self._flush)

    def _flush(self) -> None:
        self._flushing = False
        self._report()
        if self._notifying:
            reporting, self._notifying = self._notifying, {}
            for app in reporting.values():
                self._exit_notifier.notify(app)
        due_ns = self.core.due.time_ns
        if due_ns is not None and (self._wake is None or due_ns < self._wakes_ns):
            if self._wake is not None:
                self._wake.cancel()
            self._wakes_ns = due_ns
            self._wake = self.process.call_later(max(0, due_ns - self._sim.now), self._on_wake_timer)

    def _on_wake_timer(self) -> None:
        self._wake = None
        self._run(self.core.wake(self._sim.now))
        if self._sim.facts.wants(AccountingAudited):
            self._sim.emit(AccountingAudited(f"{TUBO_ROLE}@{self.machine.name}", self.table.audit()))

    # Processes

    def _on_process_up(self, process: Process) -> None:
        if process.state != STARTING:
            return
        if isinstance(process, LocalMaster):
            self._master_launcher.start(process)
            self._probe_master(process)
        self._run(self.core.on_process_up(process, self._sim.now))
        if isinstance(process, WorkerProcess):
            if self._sim.facts.wants(WorkerReady):
                self._emit_ready(process)
            self._emit_overuse(process)
            self._runtime.on_worker_ready(process)
        self._check_health()

    def _probe_master(self, master: LocalMaster) -> None:
        """Probe an application master until it or this Tubo ends."""
        master_owner = master.owner
        assert master_owner is not None, master
        owner = self.process.owner.create_part(f"prober of {master_owner.name}")
        master_owner.on_death(owner.kill)
        prober = Prober(
            datacenter=self._parts.datacenter,
            owner=owner,
            endpoint=self.process.endpoint,
            config=self._config,
            list_targets=lambda: [ProbeTarget(master.app.name, self.machine.name, master.address, is_master=True)],
            give_up=lambda _: self._run(self.core.give_up(master)),
        )
        prober.schedule()

    def _emit_ready(self, process: WorkerProcess) -> None:
        self._sim.emit(
            WorkerReady(
                self.machine.name,
                process.app.name,
                process.unit.number,
                process.number,
                start_ns=process.ready_ns - process.requested_ns,
                waiting_ns=process.allowed_ns - process.requested_ns,
                package_ns=process.fetched_ns - process.allowed_ns,
            )
        )

    def _emit_overuse(self, process: WorkerProcess) -> None:
        if self.core.due.overuses(process) and self._sim.facts.wants(MemoryOverused):
            name = (self.machine.name, process.app.name, process.unit.number, process.number)
            self._sim.emit(MemoryOverused(*name, self.core.due.compute_next_check_ns(self._sim.now)))

    def _on_launch_failed(self, process: Process, reason: str) -> None:
        self._run(self.core.on_launch_failed(process, reason))
        self._check_health()

    def _on_process_gone(self, process: Process) -> None:
        self._run(self.core.on_process_gone(process))

    def _on_process_died(self, process: Process) -> None:
        self._launcher.emit_ended(process, "crashed")
        self._run(self.core.on_process_died(process))

    # Registration and heartbeats

    def _count_disks(self) -> tuple[int, int]:
        disks = self.machine.disks
        return sum(disk.works and not disk.failed for disk in disks), len(disks)

    def build_hello(self) -> Hello:
        """Build the registration message, which lists the machine's resources and running processes."""
        hello = self.core.build_hello(*self._count_disks())
        self._health = hello.health
        return hello

    def accept_registration(self, reply: Welcome) -> int:
        """Apply a FuxiMaster's registration reply; return its epoch, or 0 if the reply is stale."""
        if reply.epoch < self.table.epoch:
            return 0
        self._run(self.core.on_welcome(reply, self._sim.now))
        return reply.epoch

    def heartbeat(self) -> Beat:
        """Build a heartbeat with the machine's health score."""
        self._health = self.core.compute_health(*self._count_disks())
        return Beat(self.machine.name, self._incarnation, self._health)

    def accept_heartbeat_reply(self, reply: Ack) -> int:
        """The FuxiMaster's epoch, or 0 if it requests a new registration."""
        return 0 if reply.resync else reply.epoch

    # Reports

    def _report(self) -> None:
        """Report what has changed to the FuxiMaster."""
        if not self._registration.known_to or self._reporting:
            return
        updates = self.core.updates.prepare_next()
        if updates is not None:
            self._reporting = True
            answered = partial(self._on_report_answered, updates)
            self._registration.finder.call(updates, self._config.call, answered, self._on_report_failed)

    def _on_report_answered(self, updates: MachineUpdates, reply: Ack) -> None:
        self._reporting = False
        if reply.resync or reply.epoch != self._registration.known_to:
            self._registration.register()
            return
        self.core.updates.acknowledge(updates)
        self._report()

    def _on_report_failed(self, _: CallError) -> None:
        self.process.call_later(self._config.retry, self._report_again)

    def _report_again(self) -> None:
        self._reporting = False
        self._report()

    def _check_health(self) -> None:
        """Report a changed health score at once, since the simulator may skip routine heartbeats."""
        before, self._launch_score = self._launch_score, self.core.launch_score
        if self._launch_score < self._config.disable.health <= before:
            self.process.call_later(self._config.disable.reenable_after, self._forget_launches)
        if self.core.compute_health(*self._count_disks()) != self._health:
            self._registration.beat()

    def _forget_launches(self) -> None:
        """Reset the launch history: a disabled machine has no new launches by which its score could recover."""
        self.core.forget_launches()
        self._check_health()

    @property
    def updates(self) -> StatusReports | None:
        """The Tubo's pending reports to the FuxiMaster; None while the Tubo is down."""
        return self.core.updates if self.process.alive else None

    @property
    def incarnation_and_boot(self) -> tuple[int, int]:
        """The Tubo's incarnation number and the machine's boot number."""
        return self._incarnation, self.table.boot
