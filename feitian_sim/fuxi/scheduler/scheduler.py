"""The scheduler's interface: pure, incremental, without a clock (F2, F3, F8).

Every call is one event: a request changes, processes have ended, a machine joins, leaves or is closed. The event is
recorded, and whatever it makes possible is decided at once; the result is a list of moves. While gangs wait or a
reservation exists, it is decided in :meth:`Scheduler.waited` instead (:mod:`.backfill`). The whole problem is never
solved again. The caller supplies the time (``now_ns``) and the random stream. Machines are numbers in the order of
``machines``.

The cost of a call depends on what it changes. A request costs a few operations on bit sets of machines
(:mod:`.free_index`). Freed resources cost a check of the queue heads of one machine, its rack and the cluster
(:mod:`.locality_tree`).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence

from feitian_sim.fuxi.messages import Gang, UnitDemand
from feitian_sim.fuxi.progress import JobProgress
from feitian_sim.fuxi.resources import Dimensions, Vector
from feitian_sim.fuxi.scheduler.allocations import (
    ELASTIC,
    GANG,
    MASTER,
    UNADMITTED,
    Accounting,
    App,
    Move,
    Moves,
    Place,
    Unit,
    total,
)
from feitian_sim.fuxi.scheduler.backfill import Backfill
from feitian_sim.fuxi.scheduler.config import ScheduleConfig, fairness_from, machine_choice_from, preemption_from
from feitian_sim.fuxi.scheduler.delay_scheduling import DelayScheduling
from feitian_sim.fuxi.scheduler.fairness import FairnessPolicy, Party
from feitian_sim.fuxi.scheduler.fairness.policy import AgeClock
from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.granting import Granting
from feitian_sim.fuxi.scheduler.inspection import SchedulerView, check_accounting, check_admission, check_reservation
from feitian_sim.fuxi.scheduler.locality_tree import LocalityTree
from feitian_sim.fuxi.scheduler.machine_choice import MachineChoice
from feitian_sim.fuxi.scheduler.master_limit import MasterLimit
from feitian_sim.fuxi.scheduler.preemption import Preemption
from feitian_sim.fuxi.scheduler.quota import DEFAULT, AccessDenied, Group, groups_of
from feitian_sim.fuxi.scheduler.reclaiming import reclaim
from feitian_sim.fuxi.scheduler.victim_choice import PreemptionPolicy
from feitian_sim.kernel import SECOND, SimulatedError, Stream, noop

__all__ = ["AccessDenied", "Move", "Place", "Scheduler", "UnitRejected"]


class UnitRejected(SimulatedError):
    """A resource request has no valid resource vector, or conflicts with its earlier definition."""


class Scheduler:
    """Tracks machines, applications and their allocations, and makes the scheduling decisions for each event.

    ``fairness``, ``machine_choice``, ``preemption``: custom policy objects that override those named in ``config``.
    ``stream``: the random stream for randomized policies.
    ``has_reports``: whether jobs report their progress even if the fairness policy does not read it.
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
        has_reports: bool = False,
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
        self._tree = LocalityTree(racks, self._fairness, several, self._accounting.totals)
        choice = machine_choice or machine_choice_from(config.machine_choice)
        self._delay = DelayScheduling(config.machine_wait, config.rack_wait, racks)
        self._granting = Granting(self._accounting, self._tree, choice, stream or Stream(0), racks, several, self._delay)
        victims = preemption or preemption_from(config.preemption)
        self._preemption = Preemption.create(self._accounting, self._tree, tuple(self.groups.values()), victims)
        self._preempts = config.preempts
        #: For checkers: called with the moves of each round of preemption, before anything is granted.
        self.on_preempted: Callable[[Moves], object] = noop
        #: Whether :meth:`reclaim` can have an effect.
        self.reclaims = config.reclaims and self._fairness.parties != "nothing"
        self._apps: dict[str, App] = {}
        self._parties: dict[str, Party] = {}
        self._submissions = 0
        #: Whether the caller must pass the progress of jobs to :meth:`report`.
        self.needs_progress = has_reports or self._fairness.needs_progress
        self._compares = self._fairness.parties
        self._ages = AgeClock()
        # The priorities that requests have had.
        self._priorities: dict[int, None] = {}
        self._is_strict = config.backfill == "none"
        groups = tuple(self.groups.values())
        self._backfill = Backfill(self._accounting, self._tree, self._granting, groups, self._apps, config)
        self._masters = MasterLimit(self._tree, self._accounting.totals, groups, config.master_share)
        self._unadmitted = self._tree.queues[UNADMITTED].wait_queues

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
            self._tree.key_decreased(unit.app)
        context.up = False
        self._resize(machine, self.dimensions.zero)
        return self._answer(moves)

    def close(self, machine: int) -> list[Move]:
        """Cordon a machine: nothing new is granted on it, but existing processes keep running."""
        self._accounting.machines[machine].closed = True
        self._drop_claims(machine)
        self._backfill.invalidate()
        self._granting.freed(self._accounting.machines[machine])
        return self._answer(Moves())

    def open(self, machine: int) -> list[Move]:
        """Uncordon a machine, so that its resources can be granted again."""
        self._accounting.machines[machine].closed = False
        self._backfill.invalidate()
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

    def choose_group(self, user: str, group: str = "") -> str:
        """Return ``group``, or if that is empty the first quota group that admits ``user``."""
        if group:
            return group
        return next((name for name, quota in self.groups.items() if quota.admits(user)), next(iter(self.groups)))

    def add_app(
        self,
        app: str,
        user: str,
        group: str = DEFAULT,
        submitted_ns: int = 0,
        is_service: bool = False,
        *,
        number: int | None = None,
    ) -> None:
        """Add an application, which may then request resources. Adding it twice has no effect. Raises AccessDenied.

        ``number`` orders applications that were submitted at the same time; by default they keep the order of the calls.
        """
        if app in self._apps and not self._apps[app].ended:
            return
        self.check_access(app, user, group)
        context = self._add(app, user, self.groups[group], submitted_ns)
        context.is_service = is_service
        if number is not None and not context.units:
            context.order = number

    def check_access(self, app: str, user: str, group: str) -> None:
        """Raise AccessDenied unless the quota group exists and admits the user."""
        if group not in self.groups:
            raise AccessDenied(f"{app}: there is no quota group {group!r} ({', '.join(self.groups)})")
        if not self.groups[group].admits(user):
            raise AccessDenied(f"{app}: user {user!r} may not use quota group {group!r}")

    def report(self, app: str, progress: JobProgress) -> None:
        """Record a job's task graph and remaining work for the fairness policy. Raises KeyError."""
        context = self._apps[app]
        context.progress = progress
        for party in (context.party, *(unit.party for unit in context.units.values())):
            party.job, party.known = progress, None
        self._tree.key_decreased(context)

    def remove_app(self, app: str) -> list[Move]:
        """Remove an ended application and drop its requests; its resources count as used until they are freed."""
        context = self._apps.get(app)
        if context is None:
            return []
        context.ended = True
        self._masters.release(context)
        if MASTER in context.units:
            self._backfill.allow_larger()
        for unit in list(context.units.values()):
            if unit.wanted:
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
            self._priorities[priority] = None
        self._tree.settle(known)

    def wants(self, app: str, changes: Sequence[UnitDemand], now_ns: int) -> list[Move]:
        """Change an application's requests by these deltas. Raises UnitRejected, KeyError for an unknown application."""
        return self._changed(app, changes, now_ns, False)

    def register(self, app: str, demands: Sequence[UnitDemand], now_ns: int) -> list[Move]:
        """Replace all requests of an application, cancelling those not listed. Raises UnitRejected, KeyError."""
        self._forget_requested(self._apps[app])
        if len(self._apps[app].units) > 1:
            # The job has lost its master or has a new one, so the reservation can or cannot rely on its workers.
            self._backfill.invalidate()
        named = [demand.unit for demand in demands]
        others = [UnitDemand(unit, 0, priority=context.priority) for unit, context in self._apps[app].units.items()
                  if unit not in named]  # fmt: skip
        return self._changed(app, [*demands, *others], now_ns, True)

    def freed(self, app: str, unit: int, machine: int, count: int, now_ns: int) -> list[Move]:
        """Release the resources of ``count`` exited processes, and offer them to waiting requests at once."""
        return self.freed_together(app, unit, ((machine, count),), now_ns)

    def freed_together(self, app: str, unit: int, exited: Iterable[tuple[int, int]], now_ns: int) -> list[Move]:
        """As :meth:`freed`, for several pairs of machine and count."""
        context = self._apps.get(app)
        of = None if context is None else context.units.get(unit)
        if of is None:
            return []
        self._advance(now_ns)
        for machine, count in exited:
            self._went(of, machine, count)
            self._granting.freed(self._accounting.machines[machine])
        self._tree.key_decreased(of.app)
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
        self._masters.admit(context)
        self._backfill.invalidate()
        if of.is_gang:
            self._backfill.track(of)
        of.group.allow_overcommit()
        place.overcommitted = min(place.free) < 0
        self._accounting.show(place)

    def hold(self, on: bool) -> list[Move]:
        """Suspend granting (``on``), or resume it and offer the free resources to all waiting requests."""
        released = self._granting.held and not on
        self._granting.held = on
        moves = Moves()
        if released:
            self._admit(moves, serve=False)
            if not self._backfill.defers:
                self._granting.serve_all(moves)
            for machine in self._accounting.machines:
                if machine.claims:
                    self._granting.freed(machine)
        return self._answer(moves)

    def wake(self, now_ns: int) -> list[Move]:
        """Run the periodic preemption for high-priority requests and for quota groups below their minimum."""
        self._advance(now_ns)
        within_minimum = [group for group in self.groups.values() if not group.over_minimum()]
        moves = self._adjust(now_ns)
        if any(group.over_minimum() for group in within_minimum):
            # These grants came after the preemption. If they ended before the next one, a group could borrow forever.
            moves += self._adjust(now_ns)
        # A group whose victims were spared still borrows, so requests that found no victim may find one now.
        while self._preemption.has_spared_borrowers and (further_moves := self._adjust(now_ns)):
            moves += further_moves
        return moves

    def _adjust(self, now_ns: int) -> list[Move]:
        """Preempt, and then grant what has become available."""
        moves = Moves()
        self._preemption.has_spared_borrowers = False
        if self._preempts and not self._granting.held:
            for machine in self._preemption.run(moves, self._backfill.find_barrier(), self._backfill.is_next_barrier):
                self._granting.freed(machine)
            self.on_preempted(moves)
        elif not self._granting.held and (masters := self._list_lost_masters()):
            for machine in self._preemption.make_room_for_masters(masters, moves):
                self._granting.freed(machine)
            self.on_preempted(moves)
        self._answer(moves)
        self._backfill.run(moves, now_ns)
        return moves.all()

    def _list_lost_masters(self) -> list[Unit]:
        """Return the waiting masters whose workers hold resources. Only such a master can give these back."""
        return [
            unit
            for unit in self._tree.waiting_in(ELASTIC)
            if unit.number == MASTER and any(other.held for other in unit.app.units.values() if other is not unit)
        ]

    @property
    def next_wait_ns(self) -> int | None:
        """The time to call :meth:`waited`, which may have passed. Call it after the other events of that instant."""
        delay_ns, cycle_ns = self._delay.next_due_ns, self._backfill.due_ns
        return cycle_ns if delay_ns is None else delay_ns if cycle_ns is None else min(delay_ns, cycle_ns)

    def waited(self, now_ns: int) -> list[Move]:
        """Relax the requests whose wait for their preferred machines has expired, and run a due scheduling cycle."""
        self._advance(now_ns)
        moves = Moves()
        if self._delay.is_on and (relaxed := self._delay.due()):
            self._backfill.invalidate()
            for unit in sorted(relaxed, key=self._tree.precedence):
                self._serve(unit, moves)
                self._tree.settle(unit)
            self._answer(moves)
        self._backfill.run(moves, now_ns)
        return moves.all()

    @property
    def has_waiting(self) -> bool:
        """Whether a request waits for resources."""
        return bool(self._tree.queues[ELASTIC].wait_queues or self._tree.queues[GANG].wait_queues)

    @property
    def may_preempt(self) -> bool:
        """Whether :meth:`wake` can have an effect: there are several quota groups, or requests of several priorities."""
        return self._preempts and (len(self.groups) > 1 or len(self._priorities) > 1)

    @property
    def may_reclaim(self) -> bool:
        """Whether :meth:`reclaim` can have an effect now: nothing is reclaimed for a gang."""
        return self.reclaims and bool(self._tree.queues[ELASTIC].wait_queues)

    def count_unadmitted(self) -> int:
        """The number of jobs that wait because masters have their maximum share."""
        return sum(wait_queue.live for wait_queue in self._unadmitted.values())

    def reclaim(self, now_ns: int) -> list[Move]:
        """Run the periodic fairness check: reclaim resources from applications above their fair share."""
        self._advance(now_ns)
        moves = Moves()
        if self.reclaims and not self._granting.held:
            for machine in reclaim(
                self._accounting, self._fairness, self._apps.values(), self._tree.waiting_in(ELASTIC), moves
            ):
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

    def standing(self) -> SchedulerView:
        """A read-only view of the present state, for checkers."""
        groups = tuple(self.groups.values())
        return SchedulerView(
            self._accounting, self._tree, self._apps, groups, self._preempts, self._backfill, self._is_strict
        )

    def free(self, machine: int) -> Vector:
        """The grantable resources of a machine."""
        return self._accounting.index.free(machine)

    def used_on(self, machine: int) -> Vector:
        """The granted resources of a machine, including those being released."""
        of = self._accounting.machines[machine]
        return tuple([whole - free for whole, free in zip(of.capacity, of.free, strict=True)])

    def capacity(self) -> Vector:
        """The capacity of all machines together."""
        return tuple(self._accounting.totals)

    def used(self) -> Vector:
        """Return the total granted resources, including those being released."""
        return tuple(sum(column) for column in zip(*(group.used for group in self.groups.values()), strict=True))

    def check(self) -> None:
        """Raises AssertionError when an invariant is broken."""
        check_accounting(self._accounting, self.groups, self._apps, self._tree)
        check_reservation(self._accounting, self._backfill, self._granting.held)
        check_admission(self._masters, self._apps)

    # Internals

    def _changed(self, app: str, changes: Sequence[UnitDemand], now_ns: int, totals: bool) -> list[Move]:
        context = self._apps[app]
        self._advance(now_ns)
        moves = Moves()
        units = []
        for change in changes:
            unit = context.units.get(change.unit)
            if unit is None:
                unit = self._define(context, change.unit, change.vector, change.priority)
            elif change.vector:
                self.define(app, change.unit, change.vector, change.priority)
            if change.gang is not None:
                self._make_gang(unit, change.gang)
            self._change(unit, change, now_ns, totals)
            if unit.number == MASTER and unit.wanted:
                self._masters.request(unit)
            elif unit.wanted and not context.is_admitted:
                # Its master runs on a machine that has not reported since a failover.
                self._masters.admit(context)
            units.append((unit, totals or bool(change.preferences)))
        if len(units) > 1:
            units.sort(key=lambda entry: (-entry[0].priority, self._tree.key(entry[0]), entry[0].number))
        for unit, preferences_changed in units:
            if unit.wanted:
                self._serve(unit, moves)
            self._tree.settle(unit, preferences_changed)
        for unit, _ in units:
            if unit.claimed:
                self._granting.trim_claims(unit)
        return self._answer(moves)

    def _serve(self, unit: Unit, moves: Moves) -> None:
        """Grant free resources to a request at once, unless it must wait for a cycle or for admission."""
        if self._granting.held or unit.queue == UNADMITTED or self._backfill.defers:
            return
        if unit.is_gang:
            self._backfill.start_if_fits(unit, moves)
        else:
            self._granting.serve_arrival(unit, moves)

    def _make_gang(self, unit: Unit, gang: Gang) -> None:
        if not unit.is_gang:
            self._tree.leave(unit)
            for machine in self._accounting.drop_claims(unit):
                self._granting.freed(machine)
            unit.is_gang, unit.queue, unit.estimate_ns = True, GANG, gang.estimate_ns
        # After a failover, the job may report before its machines do.
        unit.granted_ns = unit.granted_ns or gang.granted_ns
        if unit.held:
            self._backfill.track(unit)
        if unit is self._backfill.holder or unit.wanted:
            self._backfill.invalidate()

    def _admit(self, moves: Moves, *, serve: bool = True) -> None:
        while self._unadmitted and (master := self._masters.admit_next()) is not None:
            if serve:
                self._serve(master, moves)
                self._tree.settle(master)

    def _advance(self, now_ns: int) -> None:
        self._delay.now_ns = now_ns
        ages = self._ages
        if not ages.is_read:
            ages.now_ns = now_ns
        elif now_ns - ages.now_ns >= SECOND:
            ages.now_ns = now_ns
            self._tree.rerank()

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
            self._backfill.allow_larger()
            unit.blacklist = 0
            for name in change.avoid:
                index = self._indices.get(name)
                unit.blacklist |= 0 if index is None else 1 << index
        if unit.wanted and not before and unit.preferred_machines:
            self._delay.start(unit)
        else:
            self._delay.update(unit)

    def _answer(self, moves: Moves) -> list[Move]:
        for gang in list(self._accounting.claiming) if self._accounting.claiming else ():
            if self._granting.settle_claims(gang, moves):
                self._backfill.track(gang)
        self._backfill.changed(moves, self._delay.now_ns)
        if self._unadmitted and not self._granting.held:
            self._admit(moves)
            self._backfill.changed(moves, self._delay.now_ns)
        return moves.all()

    def _went(self, unit: Unit, machine: int, count: int) -> None:
        if self._accounting.gone(unit, self._accounting.machines[machine], count):
            self._granting.usage_decreased(unit.group)
            if unit.is_gang:
                self._backfill.released(unit, self._delay.now_ns)
                return
            if unit.shape.vector[0]:
                self._backfill.may_improve = True
            if unit.number == MASTER or unit.app.is_service:
                self._backfill.allow_larger()

    def _resize(self, machine: int, capacity: Vector) -> None:
        groups: list[Group] = list(self.groups.values())
        self._accounting.resize(self._accounting.machines[machine], capacity, groups)
        self._tree.rerank()
        self._backfill.invalidate()
        for group in groups:
            self._granting.usage_decreased(group)
        if any(any(group.firm_claims) for group in groups):
            self._drop_overbooked_claims()
        self._granting.freed(self._accounting.machines[machine])

    def _drop_overbooked_claims(self) -> None:
        """Cancel the firm claims for which a smaller cluster has no quota; they would block their group."""
        for unit in self._tree.waiting():
            if unit.has_firm_claims and unit.group.is_overbooked(unit.shape):
                for machine in self._accounting.drop_claims(unit):
                    self._granting.freed(machine)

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
        self._submissions += 1
        context = App(app, user, group, self._party(app, user, group, submitted_ns), submitted_ns, self._submissions)
        context.has_reports = self.needs_progress
        self._apps[app] = context
        return context

    def _party(self, app: str, user: str, group: Group, submitted_ns: int) -> Party:
        kind = self._compares
        if kind in ("app", "task"):
            own = Party(app, [0] * len(group.used), self._accounting.totals)
            own.submitted_ns, own.clock = submitted_ns, self._ages
            return own
        name = f"user {user}" if kind == "user" else f"group {group.name}"
        party = self._parties.get(name)
        if party is None:
            used = [0] * len(group.used) if kind == "user" else group.used
            party = self._parties[name] = Party(name, used, self._accounting.totals, group.minimum)
        return party

    def _define(self, app: App, unit: int, vector: Vector, priority: int) -> Unit:
        made = app.units[unit] = Unit(app, unit, self._shape(app.name, unit, vector), priority)
        self._priorities[priority] = None
        if self._compares == "task" and unit != MASTER:
            made.party = self._party(app.name, app.user, app.group, app.submitted_ns)
            made.party.job, made.party.task = app.party.job, unit - 1
        return made

    def _shape(self, app: str, unit: int, vector: Vector) -> Shape:
        # Only a master may need nothing: any number of workers would fit.
        if len(vector) != len(self._accounting.totals) or min(vector) < 0 or (unit != MASTER and not any(vector)):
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
