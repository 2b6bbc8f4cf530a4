"""The state shared by the FuxiMaster's components, and the conversion of scheduler moves to messages.

A move is a grant or revocation decided by the scheduler. Each move goes into two outboxes. The machine's Tubo learns
which processes it may run, and the application master learns which resources it holds.
:meth:`MasterContext.take_messages` flushes the outboxes once per simulated timestamp.
"""

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from typing import Literal

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.facts import UnitsGranted, UnitsRecalled, UnitsRevoked
from feitian_sim.fuxi.master.effects import Effect, Emit, Send
from feitian_sim.fuxi.master.hard_records import AppRecord
from feitian_sim.fuxi.master.outbox import AllowBox, GrantBox
from feitian_sim.fuxi.messages import EndApp, Preference, UnitDemand
from feitian_sim.fuxi.ports import format_tubo_address
from feitian_sim.fuxi.resources import Vector, fits
from feitian_sim.fuxi.scheduler.scheduler import Move, Place, Scheduler
from feitian_sim.fuxi.trace_facts import GroupCharged, format_amounts
from feitian_sim.kernel import Fact, noop

#: ``keeping``: its description is being written; ``waiting``: no master runs; ``ending``: its end is being written.
State = Literal["keeping", "waiting", "starting", "running", "ending"]
#: The reason recorded for a machine that is disabled because the operator drains it.
DRAINED = "drained"
#: ``unknown``: it has not reported to this FuxiMaster; ``lost``: its processes must end before it is used again.
Standing = Literal["unknown", "up", "lost"]


@dataclass(slots=True, eq=False)
class UnitState:
    """The FuxiMaster's record of one resource unit of an application.

    ``outstanding`` is the number requested minus the number granted; it is negative if a cancellation crossed a grant in
    flight.
    """

    vector: Vector
    priority: int
    outstanding: int = 0


@dataclass(slots=True, eq=False)
class AppState:
    """An application that has not ended."""

    record: AppRecord
    state: State
    #: Since when it waits for a master.
    since_ns: int
    #: Requests that are answered once its description, or its end, is durable.
    tickets: list[int] = field(default_factory=list)
    #: Requests that are answered when it ends.
    watching: dict[int, None] = field(default_factory=dict)
    #: The latest attempt of its master that is known here; it only grows.
    attempt: int = 0
    #: The latest attempt that is known to have ended. A late message from it or about it must not revive it.
    ended_attempt: int = 0
    #: The machine on which its master runs or is to run; -1 while none is chosen.
    machine: int = -1
    #: The address of its master; empty until it is known.
    address: str = ""
    #: Whether its master has registered with this FuxiMaster. Only then are grants sent to it.
    registered: bool = False
    #: Whether the scheduler has a request for its master.
    requested: bool = False
    #: Whether the Tubo has acknowledged the command to start its master.
    ordered: bool = False
    #: How many of its masters have ended, and the machines on which one could not be started or did not answer.
    failures: int = 0
    avoid: dict[str, None] = field(default_factory=dict)
    #: Where its next master should run, if there is room.
    preferences: tuple[Preference, ...] = ()
    #: The resources and the priority of its master; those of its workers by unit.
    master: UnitState = field(default_factory=lambda: UnitState((), 0))
    units: dict[int, UnitState] = field(default_factory=dict)
    #: Machines on which it says that it holds units, and which have not reported to this FuxiMaster yet.
    claims: dict[int, None] = field(default_factory=dict)
    #: All machines on which its master knew of units once it had registered; None until then.
    claimed_machines: Collection[str] | None = None
    grants: GrantBox = field(default_factory=GrantBox)
    #: Sequence number of the last :class:`Demand` that was applied.
    received: int = 0

    @property
    def name(self) -> str:
        """The application's name."""
        return self.record.app

    def is_outdated(self, attempt: int) -> bool:
        """Whether this attempt of its master has ended or has a successor."""
        return attempt < self.attempt or attempt <= self.ended_attempt


@dataclass(slots=True, eq=False)
class MachineState:
    """A machine, as its Tubo reports it."""

    index: int
    name: str
    rack: str
    capacity: Vector
    standing: Standing = "unknown"
    #: Incarnation of its Tubo, and how often the machine has booted.
    incarnation: int = 0
    boot: int = 0
    #: Sequence number of the last :class:`MachineUpdates` that was applied.
    received: int = 0
    health: int = 100
    #: Since when it is disabled, and why; -1 while it is not.
    disabled_ns: int = -1
    reason: str = ""
    #: Applications that have marked it as bad, and when.
    marks: dict[str, int] = field(default_factory=dict)
    allow: AllowBox = field(default_factory=AllowBox)
    #: By application: the latest command to end its processes here, until the Tubo acknowledges it.
    ends: dict[str, EndApp] = field(default_factory=dict)

    @property
    def disabled(self) -> bool:
        """Whether the machine is on the cluster's blacklist, so that no resources are granted on it."""
        return self.disabled_ns >= 0

    @property
    def drained(self) -> bool:
        """Whether the operator has marked the machine for draining and has not returned it to service."""
        return self.reason == DRAINED


class MasterContext:
    """The state shared by the components of one FuxiMaster."""

    def __init__(
        self, config: FuxiConfig, places: Sequence[Place], capacities: Sequence[Vector], scheduler: Scheduler, epoch: int
    ) -> None:
        self.config = config
        self.scheduler = scheduler
        #: Larger than in every earlier term. Tubos and application masters reject messages with an older epoch than they
        #: know.
        self.epoch = epoch
        self.machines = [
            MachineState(index, place.name, place.rack, capacity)
            for index, (place, capacity) in enumerate(zip(places, capacities, strict=True))
        ]
        self.index = {place.name: index for index, place in enumerate(places)}
        #: Applications that have not ended, by name. None of them is in ``outcomes``.
        self.apps: dict[str, AppState] = {}
        #: Outcomes of applications that have ended.
        self.outcomes: dict[str, tuple[bool, str]] = {}
        #: Whether a fact of each grant is wanted.
        self.emit_grants = False
        #: Whether a checker wants the use of quota and the waiting requests.
        self.is_checked = False
        #: Called for each machine that is granted to an application for its master.
        self.on_master_granted: Callable[[AppState, MachineState, int], object] = noop
        #: Called with the moves of each decision, for checkers.
        self.on_applied: list[Callable[[Sequence[Move]], object]] = []
        #: For an observer, which clears them: applications whose unacknowledged grants may have changed, and machines
        #: whose status or received reports may have.
        self.changed_apps: dict[str, None] = {}
        self.changed_machines: dict[int, None] = {}
        self._effects: list[Effect] = []
        self._machines_to_notify: dict[int, None] = {}
        self._apps_to_notify: dict[str, None] = {}

    # Effects

    def do(self, effect: Effect) -> None:
        """Add an effect."""
        self._effects.append(effect)

    def emit(self, fact: Fact) -> None:
        """Add a fact to be published."""
        self._effects.append(Emit(fact))

    def take(self) -> list[Effect]:
        """Return the effects added since the last call, and clear them."""
        effects, self._effects = self._effects, []
        return effects

    # Moves

    def apply(self, moves: Sequence[Move], now_ns: int) -> None:
        """Queue the scheduler's grants and revocations for the Tubos and application masters concerned."""
        for move in moves:
            app = self.apps.get(move.app)
            machine = self.machines[move.machine]
            if app is None or move.reason == "machine-gone":
                # The application has ended; or the loss of the machine is reported as a whole.
                continue
            if move.reason == "fairness":
                # The Tubo learns nothing: the units stay allowed until the application has ended the workers.
                self.emit(UnitsRecalled(move.app, move.unit, machine.name, -move.count))
                app.grants.request_return(move.unit, machine.name, -move.count)
                self._apps_to_notify[move.app] = None
                continue
            if move.count < 0:
                self.emit(UnitsRevoked(move.app, -move.count, move.reason))
            if self.emit_grants:
                self._emit_grant(move, machine, now_ns)
            if self.is_checked and move.count > 0:
                self._emit_charge(move, app)
            if move.unit == 0:
                machine.allow.add(move.app, 0, app.master.vector, move.count)
                if move.count > 0:
                    self.on_master_granted(app, machine, now_ns)
            else:
                unit = app.units[move.unit]
                machine.allow.add(move.app, move.unit, unit.vector, move.count)
                app.grants.add(move.unit, machine.name, move.count)
                if move.count > 0:
                    unit.outstanding -= move.count
                self.notify_app(move.app)
            self._machines_to_notify[move.machine] = None
        for trace in self.on_applied:
            trace(moves)

    def _emit_grant(self, move: Move, machine: MachineState, now_ns: int) -> None:
        waited_ns = now_ns - move.since_ns if move.count > 0 else 0
        reason = "" if move.count > 0 else move.reason
        self.emit(UnitsGranted(move.app, move.unit, machine.name, move.count, waited_ns, reason))

    def _emit_charge(self, move: Move, app: AppState) -> None:
        group = self.scheduler.groups[app.record.group]
        vector = app.master.vector if move.unit == 0 else app.units[move.unit].vector
        used = format_amounts(group.used)
        maximum = format_amounts(group.maximum or ())
        self.emit(GroupCharged(group.name, move.app, move.unit, format_amounts(vector), used, maximum))

    # Holdings from the time of another FuxiMaster

    def verify_claim(self, app: AppState, machine: MachineState, now_ns: int) -> None:
        """Verify an application's claim to hold resources on a machine; if false, notify it that they are lost."""
        if machine.standing == "unknown":
            app.claims[machine.index] = None
            return
        app.claims.pop(machine.index, None)
        there = self.scheduler.list_allocations(machine.index)
        if not any(name == app.name and unit for name, unit, _, _, _ in there):
            self.notify_lost(app, machine, now_ns)

    def check_unclaimed(self, app: AppState, machine: MachineState) -> None:
        """Notify an application that has units on a machine without having claimed any there.

        The earlier FuxiMaster declared the machine lost, and was deposed before the machine learned of it. Or the
        application's master was restarted before the machine reported to this FuxiMaster.
        """
        if app.claimed_machines is not None and machine.name not in app.claimed_machines:
            app.grants.report_unclaimed(machine.name)
            self.notify_app(app.name)

    def notify_lost(self, app: AppState, machine: MachineState, now_ns: int) -> None:
        """Notify an application that its resources and outputs on a machine are lost.

        Grants on that machine that were not yet sent are dropped and requested again, since the application is still
        waiting for them.
        """
        for number, count in app.grants.queue_lost(machine.name).items():
            unit = app.units[number]
            before = max(0, unit.outstanding)
            unit.outstanding += count
            again = UnitDemand(number, max(0, unit.outstanding) - before, unit.vector, unit.priority)
            self.apply(self.scheduler.change_requests(app.name, [again], now_ns), now_ns)
        self.notify_app(app.name)

    def settle_claims(self, machine: MachineState, now_ns: int) -> None:
        """Verify the resources that applications claim on a machine, now that it has reported."""
        for app in self.apps.values():
            if machine.index in app.claims:
                self.verify_claim(app, machine, now_ns)

    # Messages

    def notify_machine(self, index: int) -> None:
        """Mark the machine's outbox to be checked at the next flush."""
        self._machines_to_notify[index] = None

    def notify_app(self, app: str) -> None:
        """Mark the application's outbox to be checked at the next flush."""
        self._apps_to_notify[app] = self.changed_apps[app] = None

    @property
    def has_messages(self) -> bool:
        """Whether any outbox may have something to send."""
        return bool(self._machines_to_notify or self._apps_to_notify)

    def take_messages(self) -> list[Effect]:
        """All messages that can be sent now. Each receiver has at most one unanswered message."""
        found: list[Effect] = []
        machines, self._machines_to_notify = self._machines_to_notify, {}
        for index in machines:
            machine = self.machines[index]
            allow = machine.allow.take_next_allow(self.epoch, self.config.grace) if machine.standing == "up" else None
            if allow is not None:
                found.append(Send("allow", format_tubo_address(machine.name), allow, index))
        apps, self._apps_to_notify = self._apps_to_notify, {}
        for name in apps:
            app = self.apps.get(name)
            granted = app.grants.take_next_granted(name, self.epoch) if app is not None and app.registered else None
            if granted is not None:
                assert app is not None, name
                found.append(Send("grant", app.address, granted, app=name))
        return found

    # Queries

    def fits_somewhere(self, vector: Vector) -> bool:
        """Return whether a process that needs ``vector`` would fit on some empty machine."""
        return any(fits(vector, machine.capacity) for machine in self.machines)

    def list_holdings(self, app: str) -> list[tuple[int, MachineState, int]]:
        """Return the application's granted worker resources as (resource unit id, machine, count)."""
        held = self.scheduler.count_grants(app)
        return [(unit, self.machines[machine], count) for (unit, machine), count in held.items() if unit]
