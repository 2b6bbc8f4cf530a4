"""The scheduler's interface: pure, incremental, without a clock (F2, F3, F8).

Every call is one event: a request changes, processes have ended, a machine joins, leaves or is closed. The event is
recorded, and whatever it makes possible is decided at once; the result is a list of moves. The whole problem is never
solved again. The caller supplies the time (``now_ns``) and the random stream. Machines are numbers in the order of
``machines``.

The cost of a call depends on what it changes. A request costs a few operations on bit sets of machines
(:mod:`.free_index`). Freed resources cost a check of the queue heads of one machine, its rack and the cluster
(:mod:`.locality_tree`).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from feitian_sim.fuxi.messages import UnitDemand
from feitian_sim.fuxi.resources import Dimensions, Vector
from feitian_sim.fuxi.scheduler.allocations import Accounting, App, Move, Moves, Place, Unit, total
from feitian_sim.fuxi.scheduler.config import ScheduleConfig, fairness_from, machine_choice_from, preemption_from
from feitian_sim.fuxi.scheduler.delay_scheduling import DelayScheduling
from feitian_sim.fuxi.scheduler.fairness import FairnessPolicy, Party
from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.granting import Granting
from feitian_sim.fuxi.scheduler.inspection import SchedulerView, check_accounting
from feitian_sim.fuxi.scheduler.locality_tree import LocalityTree
from feitian_sim.fuxi.scheduler.machine_choice import MachineChoice
from feitian_sim.fuxi.scheduler.preemption import Preemption
from feitian_sim.fuxi.scheduler.quota import DEFAULT, AccessDenied, Group, groups_of
from feitian_sim.fuxi.scheduler.reclaiming import reclaim
from feitian_sim.fuxi.scheduler.victim_choice import PreemptionPolicy
from feitian_sim.kernel import SimulatedError, Stream

__all__ = ["AccessDenied", "Move", "Place", "Scheduler", "UnitRejected"]


class UnitRejected(SimulatedError):
    """A resource request has no valid resource vector, or conflicts with its earlier definition."""


class Scheduler:
    """Tracks machines, applications and their allocations, and makes the scheduling decisions for each event.

    ``fairness``, ``machine_choice``, ``preemption``: custom policy objects that override those named in ``config``.
    ``stream``: the random stream for randomized policies.
    """

    def __init__(
        self,
        machines: Sequence[Place],
        dimensions: Dimensions,
        config: ScheduleConfig | None = None,
        *,
        stream: Stream | None = None,
        fairness: FairnessPolicy | None = None,
        machine_choice: MachineChoice | None = None,
        preemption: PreemptionPolicy | None = None,
    ) -> None:
        config = config or ScheduleConfig()
        self.places = tuple(machines)
        self.dimensions = dimensions
        self._indices = {place.name: index for index, place in enumerate(machines)}
        self._rack_numbers = {rack: number for number, rack in enumerate(dict.fromkeys(p.rack for p in machines))}
        racks = [self._rack_numbers[place.rack] for place in machines]
        width = len(dimensions.names)
        self._fairness = fairness or fairness_from(config.fairness)
        self.groups = groups_of(config.groups, width)
        several = len(self.groups) > 1
        self._accounting = Accounting(racks, width, dimensions.gpu)
        self._tree = LocalityTree(racks, self._fairness, several)
        choice = machine_choice or machine_choice_from(config.machine_choice)
        self._delay = DelayScheduling(config.machine_wait, config.rack_wait, racks)
        self._granting = Granting(self._accounting, self._tree, choice, stream or Stream(0), racks, several, self._delay)
        victims = preemption or preemption_from(config.preemption)
        self._preemption = Preemption(self._accounting, self._tree, tuple(self.groups.values()), victims)
        self._preempts = config.preempts
        #: Whether :meth:`reclaim` can have an effect.
        self.reclaims = config.reclaims and self._fairness.parties != "nothing"
        self._apps: dict[str, App] = {}
        self._parties: dict[str, Party] = {}
        self._orders = 0

    # Machines

    def machine_up(self, machine: int, capacity: Vector) -> list[Move]:
        """Add a machine or change its capacity, and return the resulting allocation changes."""
        context = self._accounting.machines[machine]
        context.up = True
        self._resize(machine, capacity)
        return self._answer(Moves())

    def machine_gone(self, machine: int) -> list[Move]:
        """Remove a lost machine; return its lost grants as negative counts, and any resulting new grants."""
        context = self._accounting.machines[machine]
        moves = Moves()
        self._drop_claims(machine)
        for unit in list(context.units):
            held = unit.held.get(machine, 0)
            if held:
                moves.add(unit, machine, -held, "machine-gone")
            self._went(unit, machine, held + unit.returning.get(machine, 0))
        context.up = False
        self._resize(machine, self.dimensions.zero)
        return self._answer(moves)

    def close(self, machine: int) -> list[Move]:
        """Cordon a machine: nothing new is granted on it, but existing processes keep running."""
        self._accounting.machines[machine].closed = True
        self._drop_claims(machine)
        self._granting.freed(self._accounting.machines[machine])
        return self._answer(Moves())

    def open(self, machine: int) -> list[Move]:
        """Uncordon a machine, so that its resources can be granted again."""
        self._accounting.machines[machine].closed = False
        self._granting.freed(self._accounting.machines[machine])
        return self._answer(Moves())

    def is_open(self, machine: int) -> bool:
        """Whether the index in which requests look for machines offers this one."""
        return bool(self._accounting.index.open >> machine & 1)

    def take_back(self, app: str, unit: int, machine: int) -> list[Move]:
        """Revoke an application's grants for ``unit`` on a machine that is being drained."""
        of, place = self._apps[app].units[unit], self._accounting.machines[machine]
        moves = Moves()
        for other, count in self._accounting.forgo(of):
            moves.add(of, other.index, count, "fairness")
            self._granting.freed(other)
        if count := of.held.get(machine, 0):
            self._accounting.notify(of, place, count)
            moves.add(of, machine, -count, "drained")
        return self._answer(moves)

    # Applications

    def add_app(self, app: str, user: str, group: str = DEFAULT, submitted_ns: int = 0) -> None:
        """Add an application, which may then request resources. Adding it twice has no effect. Raises AccessDenied."""
        if app in self._apps and not self._apps[app].ended:
            return
        context = self.groups.get(group)
        if context is None:
            raise AccessDenied(f"{app}: there is no quota group {group!r} ({', '.join(self.groups)})")
        if not context.admits(user):
            raise AccessDenied(f"{app}: user {user!r} may not use quota group {group!r}")
        self._add(app, user, context, submitted_ns)

    def remove_app(self, app: str) -> list[Move]:
        """Remove an ended application and drop its requests; its resources count as used until they are freed."""
        context = self._apps.get(app)
        if context is None:
            return []
        context.ended = True
        for unit in list(context.units.values()):
            unit.want(0)
            self._tree.settle(unit)
            self._granting.trim_claims(unit)
            self._forget_if_done(unit)
        if not context.units:
            self._apps.pop(app, None)
        return self._answer(Moves())

    def define(self, app: str, unit: int, vector: Vector, priority: int = 0) -> None:
        """Set a request's per-process resources and priority (larger is more urgent). Raises UnitRejected."""
        known = self._apps[app].units.get(unit)
        if known is None:
            self._define(self._apps[app], unit, vector, priority)
            return
        if vector and vector != known.shape.vector:
            if known.held or known.returning:
                raise UnitRejected(f"{app}: the resources of unit {unit} cannot change while it runs")
            self._tree.leave(known)
            self._accounting.index.forget(known.shape)
            wanted, shape = known.wanted, self._shape(app, unit, vector)
            known.want(0)
            known.shape = shape
            known.want(wanted)
        if priority != known.priority:
            self._tree.leave(known)
            holding = known.group.holding
            held = total(known.held)
            holding[known.priority] = holding.get(known.priority, 0) - held
            holding[priority] = holding.get(priority, 0) + held
            known.priority = priority
        self._tree.settle(known)

    def wants(self, app: str, changes: Sequence[UnitDemand], now_ns: int) -> list[Move]:
        """Change an application's requests by these deltas. Raises UnitRejected, KeyError for an unknown application."""
        return self._changed(app, changes, now_ns, False)

    def register(self, app: str, demands: Sequence[UnitDemand], now_ns: int) -> list[Move]:
        """Replace all requests of an application, cancelling those not listed. Raises UnitRejected, KeyError."""
        self._forget_requested(self._apps[app])
        named = [demand.unit for demand in demands]
        others = [UnitDemand(unit, 0, priority=context.priority) for unit, context in self._apps[app].units.items()
                  if unit not in named]  # fmt: skip
        return self._changed(app, [*demands, *others], now_ns, True)

    def freed(self, app: str, unit: int, machine: int, count: int, now_ns: int) -> list[Move]:
        """Release the resources of ``count`` exited processes, and offer them to waiting requests at once."""
        context = self._apps.get(app)
        of = None if context is None else context.units.get(unit)
        if of is None:
            return []
        self._delay.now_ns = now_ns
        self._went(of, machine, count)
        self._granting.freed(self._accounting.machines[machine])
        self._forget_if_done(of)
        return self._answer(Moves())

    # Recovery and periodic work

    def adopt(self, app: str, unit: int, machine: int, count: int, vector: Vector) -> None:
        """Record processes that already run on a machine; never rejected, even for an unknown application."""
        context = self._apps.get(app)
        if context is None:
            context = self._add(app, "", next(iter(self.groups.values())), 0)
            context.ended = True
        of = context.units.get(unit)
        if of is None:
            of = self._define(context, unit, vector, 0)
        place = self._accounting.machines[machine]
        self._accounting.take(of, place, count)
        of.group.allow_overcommit()
        place.overcommitted = min(place.free) < 0
        self._accounting.show(place)

    def hold(self, on: bool) -> list[Move]:
        """Suspend granting (``on``), or resume it and offer the free resources to all waiting requests."""
        released = self._granting.held and not on
        self._granting.held = on
        moves = Moves()
        if released:
            self._granting.serve_all(moves)
            for machine in self._accounting.machines:
                if machine.claims:
                    self._granting.freed(machine)
        return self._answer(moves)

    def wake(self, now_ns: int) -> list[Move]:
        """Run the periodic preemption for high-priority requests and for quota groups below their minimum."""
        self._delay.now_ns = now_ns
        moves = Moves()
        if self._preempts and not self._granting.held:
            for machine in self._preemption.run(moves):
                self._granting.freed(machine)
        return self._answer(moves)

    @property
    def next_wait_ns(self) -> int | None:
        """The time to call :meth:`waited`: when the next wait for a preferred machine or rack expires."""
        return self._delay.next_due_ns

    def waited(self, now_ns: int) -> list[Move]:
        """Grant other machines to the requests whose wait for their preferred machines has expired."""
        self._delay.now_ns = now_ns
        moves = Moves()
        for unit in sorted(self._delay.due(), key=self._tree.precedence):
            if not self._granting.held:
                self._granting.serve(unit, moves)
                self._tree.settle(unit)
        return self._answer(moves)

    def reclaim(self, now_ns: int) -> list[Move]:
        """Run the periodic fairness check: reclaim resources from applications above their fair share."""
        self._delay.now_ns = now_ns
        moves = Moves()
        if self.reclaims and not self._granting.held:
            for machine in reclaim(self._accounting, self._fairness, self._tree.waiting(), moves):
                self._granting.freed(machine)
        return self._answer(moves)

    # Views

    def holdings(self, app: str) -> dict[tuple[int, int], int]:
        """Return an application's grants as (unit, machine) -> count, excluding those being released."""
        context = self._apps.get(app)
        units = context.units.values() if context is not None else ()
        return {(unit.number, machine): count for unit in units for machine, count in unit.held.items()}

    def on_machine(self, machine: int) -> list[tuple[str, int, Vector, int, int]]:
        """List a machine's allocations as (application, unit, vector, count granted, count being released)."""
        return [
            (unit.app.name, unit.number, unit.shape.vector, unit.held.get(machine, 0), unit.returning.get(machine, 0))
            for unit in self._accounting.machines[machine].units
        ]

    def vector_on(self, machine: int, app: str, unit: int) -> Vector:
        """Return the per-process resources of an application's ``unit``; empty if it is not on ``machine``."""
        context = self._apps.get(app)
        of = None if context is None else context.units.get(unit)
        return of.shape.vector if of is not None and of in self._accounting.machines[machine].units else ()

    def waiting(self) -> Iterator[tuple[str, int, int, int]]:
        """Yield each pending request as (application, unit, count wanted, start of the wait in ns)."""
        for unit in self._tree.waiting():
            yield unit.app.name, unit.number, unit.wanted, unit.since_ns

    def standing_on(self, machine: int) -> list[tuple[str, int, str, int]]:
        """List a machine's active allocations as (application, unit, quota group, priority)."""
        return [
            (unit.app.name, unit.number, unit.group.name, unit.priority)
            for unit in self._accounting.machines[machine].units
            if machine in unit.held
        ]

    def standing(self) -> SchedulerView:
        """A read-only view of the present state, for checkers."""
        return SchedulerView(self._accounting, self._tree, tuple(self.groups.values()), self._preempts)

    def free(self, machine: int) -> Vector:
        """The grantable resources of a machine."""
        return self._accounting.index.free(machine)

    def capacity(self) -> Vector:
        """The capacity of all machines together."""
        return tuple(self._accounting.totals)

    def used(self) -> Vector:
        """Return the total granted resources, including those being released."""
        return tuple(sum(column) for column in zip(*(group.used for group in self.groups.values()), strict=True))

    def check(self) -> None:
        """Raises AssertionError when an invariant is broken."""
        check_accounting(self._accounting, self.groups, self._apps, self._tree)

    # Internals

    def _changed(self, app: str, changes: Sequence[UnitDemand], now_ns: int, totals: bool) -> list[Move]:
        context = self._apps[app]
        self._delay.now_ns = now_ns
        moves = Moves()
        units = []
        for change in changes:
            unit = context.units.get(change.unit)
            if unit is None:
                unit = self._define(context, change.unit, change.vector, change.priority)
            elif change.vector:
                self.define(app, change.unit, change.vector, change.priority)
            self._change(unit, change, now_ns, totals)
            units.append(unit)
        if not self._granting.held:
            for unit in sorted(units, key=lambda changed_unit: (-changed_unit.priority, changed_unit.number)):
                self._granting.serve(unit, moves)
        for unit, change in zip(units, changes, strict=True):
            self._tree.settle(unit, totals or bool(change.preferences))
            if unit.claimed:
                self._granting.trim_claims(unit)
        return self._answer(moves)

    def _change(self, unit: Unit, change: UnitDemand, now_ns: int, totals: bool) -> None:
        before = unit.wanted
        if totals:
            unit.want(0)
            unit.forget_preferences()
        unit.want(max(0, unit.wanted + change.wanted))
        if unit.wanted and not before:
            self._tree.leave(unit)
            unit.waits_since(now_ns)
        for preference in change.preferences:
            if preference.level == "machine":
                preferred, place = unit.preferred_machines, self._indices.get(preference.name)
            else:
                preferred, place = unit.preferred_racks, self._rack_numbers.get(preference.name)
            if place is not None:
                count = max(0, preferred.get(place, 0) + preference.count)
                preferred[place] = count
                if not count:
                    del preferred[place]
                if preferred is unit.preferred_machines:
                    unit.prefer(place, count > 0)
        if change.avoid is not None:
            unit.blacklist = 0
            for name in change.avoid:
                index = self._indices.get(name)
                unit.blacklist |= 0 if index is None else 1 << index
        if unit.wanted and not before and unit.preferred_machines:
            self._delay.start(unit)
        else:
            self._delay.update(unit)

    def _answer(self, moves: Moves) -> list[Move]:
        self._granting.run(moves)
        return moves.all()

    def _went(self, unit: Unit, machine: int, count: int) -> None:
        if self._accounting.gone(unit, self._accounting.machines[machine], count):
            self._granting.usage_decreased(unit.group)
            self._tree.usage_decreased(unit)

    def _resize(self, machine: int, capacity: Vector) -> None:
        groups: list[Group] = list(self.groups.values())
        self._accounting.resize(self._accounting.machines[machine], capacity, groups)
        self._tree.resized()
        for group in groups:
            self._granting.usage_decreased(group)
        self._granting.freed(self._accounting.machines[machine])

    def _drop_claims(self, machine: int) -> None:
        context = self._accounting.machines[machine]
        for unit, count in list(context.claims.items()):
            self._accounting.claim(unit, context, -count)

    def _forget_requested(self, app: App) -> None:
        """Cancel reclaim requests, which the application master may have missed; they are issued again later."""
        for unit in app.units.values():
            for machine, _ in self._accounting.forgo(unit):
                self._granting.freed(machine)

    def _add(self, app: str, user: str, group: Group, submitted_ns: int) -> App:
        known = self._apps.get(app)
        if known is not None and known.units:
            # It ended, was added again, and still has processes from before.
            known.ended = False
            return known
        self._orders += 1
        context = App(app, user, group, self._party(app, user, group), submitted_ns, self._orders)
        self._apps[app] = context
        return context

    def _party(self, app: str, user: str, group: Group) -> Party:
        kind = self._fairness.parties
        if kind == "app":
            return Party(app, [0] * len(group.used), self._accounting.totals)
        name = f"user {user}" if kind == "user" else f"group {group.name}"
        party = self._parties.get(name)
        if party is None:
            used = [0] * len(group.used) if kind == "user" else group.used
            party = self._parties[name] = Party(name, used, self._accounting.totals, group.minimum)
        return party

    def _define(self, app: App, unit: int, vector: Vector, priority: int) -> Unit:
        made = app.units[unit] = Unit(app, unit, self._shape(app.name, unit, vector), priority)
        return made

    def _shape(self, app: str, unit: int, vector: Vector) -> Shape:
        if len(vector) != len(self.dimensions.names) or not any(amount > 0 for amount in vector) or min(vector) < 0:
            raise UnitRejected(f"{app}: unit {unit} needs a vector of {', '.join(self.dimensions.names)}, not {vector}")
        return self._accounting.index.shape(vector)

    def _forget_if_done(self, unit: Unit) -> None:
        """Drop a resource request of an ended application once all its resources are released."""
        app = unit.app
        if app.ended and not unit.held and not unit.returning:
            del app.units[unit.number]
            self._accounting.index.forget(unit.shape)
            if not app.units:
                del self._apps[app.name]
