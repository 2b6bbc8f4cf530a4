"""Resource requests in the FuxiMaster: registered in full, then changed by deltas (Fuxi, VLDB 2014, sec. 3).

1. An application master registers with all its requests (:meth:`ResourceRequests.on_register`).
2. From then on it sends only numbered changes (:meth:`ResourceRequests.on_demand`). A repeated change is ignored. After a
   gap in the numbers, or a failover of the FuxiMaster, the application master must register again.
3. The requests go to the scheduler, whose grants are queued for the Tubos and for the application master.

Each resource unit has a balance: the number requested minus the number granted, which may be negative. The application's
resource client keeps the same balance. While it is positive, the scheduler has something to grant. When an application
master re-registers, grants that it has not received yet are subtracted from its reported demand.
"""

from dataclasses import replace

from feitian_sim.fuxi.master.applications import Applications
from feitian_sim.fuxi.master.context import AppState, MasterContext, UnitState
from feitian_sim.fuxi.master.effects import Reject, Reply, Send
from feitian_sim.fuxi.messages import Ack, Demand, Holding, Register, Registered, UnitDemand
from feitian_sim.fuxi.scheduler.scheduler import UnitRejected


class ResourceRequests:
    """The resource requests of all applications."""

    def __init__(self, context: MasterContext, applications: Applications) -> None:
        self._context = context
        self._applications = applications

    def on_register(self, ticket: int, message: Register, now_ns: int) -> None:
        """Handle an application master's registration, which carries all its resource requests."""
        context = self._context
        app = self._applications.check_attempt(ticket, message.app, message.attempt)
        if app is None:
            return
        is_same_session = message.attempt == app.attempt and message.epoch == context.epoch
        if message.attempt > app.attempt or not is_same_session:
            app.received = 0
        if is_same_session:
            app.received = message.seq
            app.grants.acknowledge_up_to(message.received)
        elif message.epoch == 0:
            # A master that has just started gets the full state with the answer.
            app.grants.reset()
        context.changed_apps[app.name] = None
        self._applications.note_registration(app, message, now_ns)
        rejection = self._define(app, message.demands)
        if rejection:
            self._applications.end(app, False, rejection)
            context.do(Reject(ticket, rejection))
            return
        # If the answer to its registration was lost, it has grants coming although it names an earlier epoch.
        pending_grants = app.grants.count_pending()
        totals = []
        for demand in message.demands:
            unit = app.units[demand.unit]
            unit.outstanding = demand.wanted - pending_grants.get(demand.unit, 0)
            totals.append(replace(demand, wanted=max(0, unit.outstanding)))
        app.registered = True
        holdings = (
            () if is_same_session else tuple(Holding(u, m.name, count) for u, m, count in context.list_holdings(app.name))
        )
        disabled = tuple(machine.name for machine in context.machines if machine.disabled)
        # Any other master has these notices in its outbox.
        is_new = message.epoch == 0
        lost = tuple(machine.name for machine in context.machines if machine.standing == "lost") if is_new else ()
        context.do(Reply(ticket, Registered(context.epoch, holdings, disabled, app.grants.settled, lost)))
        if message.progress is not None:
            context.scheduler.report(app.name, message.progress)
        try:
            moves = context.scheduler.register(app.name, totals, now_ns)
        except UnitRejected as error:
            self._applications.end(app, False, str(error))
            return
        context.apply(moves, now_ns)
        if not is_same_session:
            self._check_claims(app, message, now_ns)
        if app.grants.in_flight is not None:
            # The application master re-registered because of this message, or it is still in flight. Resending is
            # idempotent.
            context.do(Send("grant", app.address, app.grants.in_flight, app=app.name))
        context.notify_app(app.name)

    def on_demand(self, ticket: int, message: Demand, now_ns: int) -> None:
        """Handle an application master's incremental change to its resource requests."""
        context = self._context
        app = self._applications.check_attempt(ticket, message.app, message.attempt)
        if app is None:
            return
        if not app.registered or message.epoch != context.epoch or message.seq > app.received + 1:
            context.do(Reply(ticket, Ack(context.epoch, resync=True)))
            return
        context.do(Reply(ticket, Ack(context.epoch)))
        if message.seq <= app.received:
            return
        app.received = message.seq
        rejection = self._define(app, message.changes)
        if rejection:
            self._applications.end(app, False, rejection)
            return
        changes = []
        for change in message.changes:
            unit = app.units[change.unit]
            before = max(0, unit.outstanding)
            unit.outstanding += change.wanted
            wanted = max(0, unit.outstanding) - before
            changes.append(change if wanted == change.wanted else replace(change, wanted=wanted))
        if message.progress is not None:
            context.scheduler.report(app.name, message.progress)
        try:
            moves = context.scheduler.change_requests(app.name, changes, now_ns)
        except UnitRejected as error:
            self._applications.end(app, False, str(error))
            return
        context.apply(moves, now_ns)

    def _define(self, app: AppState, demands: tuple[UnitDemand, ...]) -> str:
        """Record newly defined resource units. Return an error if one can never be granted, otherwise ""."""
        for demand in demands:
            unit = app.units.get(demand.unit)
            if unit is not None:
                unit.priority = demand.priority
                continue
            if not demand.vector:
                return f"unit {demand.unit} is wanted before it is defined"
            if not self._context.fits_somewhere(demand.vector):
                names = self._context.scheduler.dimensions.names
                need = ", ".join(f"{name} {amount}" for name, amount in zip(names, demand.vector, strict=True))
                return f"no machine could run a unit {demand.unit}: it needs {need}"
            app.units[demand.unit] = UnitState(demand.vector, demand.priority)
        return ""

    def _check_claims(self, app: AppState, message: Register, now_ns: int) -> None:
        """Verify the resources that an application was granted by an earlier FuxiMaster; some may be gone."""
        machines = [machine for _, machine, _ in self._context.list_holdings(app.name)]
        if message.epoch:
            app.claimed_machines = {holding.machine for holding in message.holdings}
        else:
            # A master that has just started knows only the machines that have reported so far.
            app.claimed_machines = {machine.name for machine in machines}
        for machine in machines:
            self._context.check_unclaimed(app, machine)
        for name in dict.fromkeys(holding.machine for holding in message.holdings):
            index = self._context.index.get(name)
            if index is not None:
                self._context.verify_claim(app, self._context.machines[index], now_ns)
