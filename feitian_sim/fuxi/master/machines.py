"""The FuxiMaster component that tracks machines: registration, Tubo reports, loss and return.

A Tubo's Hello lists the full state of its machine. The scheduler's counts are reconciled with it, allowing for grants
that were sent to the Tubo but not yet applied. A machine that was declared lost is used again only after all its old
processes have exited.
"""

from feitian_sim.fuxi.facts import MachineBack, MachineLost
from feitian_sim.fuxi.master.applications import Applications
from feitian_sim.fuxi.master.context import AppState, MachineState, MasterContext, UnitState
from feitian_sim.fuxi.master.effects import Reply, Send
from feitian_sim.fuxi.messages import Ack, Beat, Hello, MachineUpdates, MasterExit, Running, Welcome
from feitian_sim.fuxi.ports import format_tubo_address
from feitian_sim.fuxi.trace_facts import MachineEvicted, TuboRegistered
from feitian_sim.runtime.failure_detector import FailureDetector


class Machines:
    """All machines of one FuxiMaster."""

    def __init__(
        self, context: MasterContext, applications: Applications, detector: FailureDetector, now_ns: int
    ) -> None:
        self._context = context
        self._applications = applications
        self._detector = detector
        self._started_ns = now_ns
        self._last_seen_ns: dict[int, int] = {}
        #: Machines whose Tubo has not sent Hello to this FuxiMaster, and which were not declared lost.
        self.unregistered: dict[int, None] = {machine.index: None for machine in context.machines}

    def adopt_all(self, incarnations: dict[int, tuple[int, int]], now_ns: int) -> None:
        """Mark all machines as registered. ``incarnations`` maps a machine to (Tubo incarnation, boot count)."""
        context = self._context
        for index, (incarnation, boot) in incarnations.items():
            machine = context.machines[index]
            machine.incarnation, machine.boot = incarnation, boot
            machine.standing = "up"
            context.emit(TuboRegistered(machine.name, context.epoch))
            context.apply(context.scheduler.add_machine(index, machine.capacity), now_ns)
        self.unregistered.clear()

    def record_contact(self, index: int, at_ns: int) -> None:
        """Record a heartbeat or other message from a machine."""
        self._last_seen_ns[index] = at_ns
        self._detector.record_contact(index, at_ns)

    # Hello

    def on_hello(self, ticket: int, message: Hello, now_ns: int) -> None:
        """Handle a Tubo's registration, which carries the full state of its machine."""
        context = self._context
        machine = context.machines[context.index[message.machine]]
        if message.incarnation < machine.incarnation or self._is_stale(machine, message):
            context.do(Reply(ticket, Welcome(context.epoch, self._list_known_apps(message), machine.allow.settled)))
            return
        self.record_contact(machine.index, now_ns)
        self.unregistered.pop(machine.index, None)
        rebooted = machine.standing == "up" and message.boot != machine.boot
        machine.incarnation, machine.boot = message.incarnation, message.boot
        machine.health = message.health
        machine.received = message.seq if message.epoch == context.epoch else 0
        context.changed_machines[machine.index] = None
        if rebooted:
            self.lose(machine, now_ns)
        if machine.standing == "lost" and (message.running or message.masters):
            # Its processes were declared lost and are not counted: they must end first.
            context.do(Reply(ticket, Welcome(context.epoch, (), machine.allow.settled)))
            return
        context.do(Reply(ticket, Welcome(context.epoch, self._list_known_apps(message), machine.allow.settled)))
        if machine.standing == "up":
            self._reconcile_processes(machine, message, now_ns)
        else:
            self._take_in(machine, message, now_ns)
        context.emit(TuboRegistered(machine.name, context.epoch))
        self._reconcile_masters(machine, message, now_ns)
        if machine.allow.in_flight is not None:
            # The Tubo rejected it before this Hello, or it is still in flight. Applying it is idempotent.
            context.do(Send("allow", format_tubo_address(machine.name), machine.allow.in_flight, machine.index))
        context.notify_machine(machine.index)

    def _is_stale(self, machine: MachineState, message: Hello) -> bool:
        """Whether the Hello was sent before a report that was handled already."""
        return (
            message.incarnation == machine.incarnation
            and message.epoch == self._context.epoch
            and message.boot == machine.boot
            and message.seq < machine.received
        )

    def _list_known_apps(self, message: Hello) -> tuple[str, ...]:
        apps = self._context.apps
        there = [running.app for running in message.running] + [master.app for master in message.masters]
        return tuple(name for name in dict.fromkeys([*there, *message.others]) if name in apps)

    def _take_in(self, machine: MachineState, message: Hello, now_ns: int) -> None:
        """Add a machine to the scheduler, together with the processes that already run there."""
        context = self._context
        machine.standing = "up"
        machine.capacity = message.capacity
        for running in message.running:
            self._adopt(machine, running, running.allowed + running.returning)
            if running.unit and running.held and (app := context.apps.get(running.app)) is not None:
                context.check_unclaimed(app, machine)
        context.settle_claims(machine, now_ns)
        moves = context.scheduler.add_machine(machine.index, machine.capacity)
        # An earlier master may have declared it lost. LossFilter drops the fact if none has.
        context.emit(MachineBack(machine.name))
        context.apply(moves, now_ns)

    def _adopt(self, machine: MachineState, running: Running, count: int) -> None:
        if not count:
            return
        context = self._context
        context.scheduler.adopt(running.app, running.unit, machine.index, count, running.vector)
        app = context.apps.get(running.app)
        if app is not None and running.unit and running.unit not in app.units:
            app.units[running.unit] = UnitState(running.vector, 0)

    def _reconcile_processes(self, machine: MachineState, message: Hello, now_ns: int) -> None:
        """Reconcile the scheduler's process counts with a Tubo's report, allowing for grants still in flight."""
        context = self._context
        if message.epoch == context.epoch:
            machine.allow.acknowledge_up_to(message.received)
        coming = machine.allow.count_pending()
        reported = {(running.app, running.unit): running for running in message.running}
        counted = {
            (app, unit): held + returning
            for app, unit, _, held, returning in context.scheduler.list_allocations(machine.index)
        }
        for key in dict.fromkeys([*reported, *counted]):
            running = reported.get(key)
            there = (running.allowed + running.returning if running is not None else 0) + coming.get(key, (0, 0))[0]
            more = there - counted.get(key, 0)
            if more > 0 and running is not None:
                self._adopt(machine, running, more)
            elif more < 0:
                context.apply(context.scheduler.release(*key, machine.index, -more, now_ns), now_ns)

    def _reconcile_masters(self, machine: MachineState, message: Hello, now_ns: int) -> None:
        """Reconcile the application masters that a machine reports with those expected to run there."""
        there = {master.app: master.attempt for master in message.masters}
        for master in message.masters:
            self._applications.on_master_reported(master, machine, now_ns)
        for app in self._list_apps_with_master_on(machine):
            if app.ordered and there.get(app.name, -1) < app.attempt:
                self._applications.on_master_ended(app.name, app.attempt, "gone", now_ns)

    def _list_apps_with_master_on(self, machine: MachineState) -> list[AppState]:
        return [app for app in self._context.apps.values() if app.machine == machine.index]

    # Heartbeats and reports

    def _is_known(self, machine: MachineState, incarnation: int) -> bool:
        return machine.standing == "up" and machine.incarnation == incarnation

    def on_heartbeat(self, ticket: int, message: Beat, now_ns: int) -> None:
        """Handle a Tubo's heartbeat."""
        context = self._context
        machine = context.machines[context.index[message.machine]]
        known = self._is_known(machine, message.incarnation)
        if known:
            self.record_contact(machine.index, now_ns)
            machine.health = message.health
        context.do(Reply(ticket, Ack(context.epoch, resync=not known)))

    def on_updates(self, ticket: int, message: MachineUpdates, now_ns: int) -> None:
        """Handle a Tubo's report of freed resources and of application masters that started or ended."""
        context = self._context
        machine = context.machines[context.index[message.machine]]
        known = self._is_known(machine, message.incarnation) and message.epoch == context.epoch
        if not known or message.seq > machine.received + 1:
            context.do(Reply(ticket, Ack(context.epoch, resync=True)))
            return
        context.do(Reply(ticket, Ack(context.epoch)))
        self.record_contact(machine.index, now_ns)
        if message.seq <= machine.received:
            return
        machine.received = message.seq
        for freed in message.freed:
            context.apply(context.scheduler.release(freed.app, freed.unit, machine.index, freed.count, now_ns), now_ns)
        for master in message.masters:
            if isinstance(master, MasterExit):
                self._applications.on_master_ended(master.app, master.attempt, master.reason, now_ns)
            else:
                self._applications.on_master_reported(master, machine, now_ns)

    # Losing machines

    def check(self, now_ns: int) -> None:
        """Mark machines as lost if they have been silent for too long."""
        for index in self._detector.pop_timed_out(now_ns):
            machine = self._context.machines[index]
            self.unregistered.pop(index, None)
            if machine.standing != "lost":
                self.lose(machine, now_ns)

    def lose(self, machine: MachineState, now_ns: int) -> None:
        """Declare a machine lost: release its resources, notify all applications, and restart its masters.

        Only an application knows whether it depends on the machine: a job may have left outputs there. YARN likewise
        reports an unusable node to every application master.
        """
        context = self._context
        was_lost = machine.standing == "lost"
        machine.standing = "lost"
        context.changed_machines[machine.index] = None
        context.emit(MachineEvicted(machine.name, context.epoch))
        machine.allow.reset()
        machine.ends.clear()
        has_work = bool(context.scheduler.list_allocations(machine.index))
        # A drained machine without work may be switched off: that is no loss.
        if not was_lost and (has_work or not machine.drained):
            context.emit(MachineLost(machine.name, now_ns - self._last_seen_ns.get(machine.index, self._started_ns)))
        moves = context.scheduler.remove_machine(machine.index)
        for app in context.apps.values():
            app.claims.pop(machine.index, None)
            context.notify_lost(app, machine, now_ns)
        context.apply(moves, now_ns)
        for mastered_app in self._list_apps_with_master_on(machine):
            self._applications.on_master_ended(mastered_app.name, mastered_app.attempt, "machine-lost", now_ns)

    def discount_pause(self, start_ns: int, end_ns: int) -> None:
        """Do not count the master's own pause as silence of the machines."""
        self._detector.discount_pause(start_ns, end_ns)

    def elide(self, index: int, elided: bool) -> None:
        """Start or stop eliding a machine's heartbeats, which then count as received without being simulated."""
        self._detector.elide(index, elided)

    def compute_next_check_ns(self, now_ns: int) -> int | None:
        """The time of the next check for silent machines."""
        return self._detector.find_next_check_ns(now_ns)
