"""The scheduler: decides which application gets which resources, one event at a time (F2, F3, F8).

The algorithm is incremental scheduling (Fuxi, VLDB 2014, sec. 3). The whole problem is never solved again.

1. An application changes its requests (:meth:`Scheduler.change_requests`). Each request takes free resources at once,
   within its quota: on its preferred machines, then in its preferred racks, then anywhere (:mod:`.granting`).
2. The rest of the request waits in the queues of those machines and racks, and of the cluster (:mod:`.locality_tree`).
3. Processes exit (:meth:`Scheduler.release`). Their resources are offered to the queues of their machine, its rack and
   the cluster, until no waiting request fits.
4. Periodically, :meth:`Scheduler.wake` preempts for higher priorities and for quota groups below their minimum, and
   :meth:`Scheduler.reclaim` asks applications above their fair share to give resources back.

Each event returns a list of moves: grants and revocations. While gangs wait or a reservation exists, steps 1 and 3 only
record the event, and :meth:`Scheduler.on_wait_expired` decides in a scheduling cycle (:mod:`.backfill`).

The scheduler is pure: the caller supplies the time (``now_ns``) and the random stream. A *unit* is one request of an
application, for any number of equal processes. Machines are numbers in the order of ``machines``.

The cost of a call depends on what it changes. A request costs a few operations on bit sets of machines
(:mod:`.free_index`). Freed resources cost a check of the queue heads of one machine, its rack and the cluster.
"""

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
    sum_counts,
)
from feitian_sim.fuxi.scheduler.backfill import Backfill
from feitian_sim.fuxi.scheduler.config import (
    ScheduleConfig,
    build_fairness_policy,
    build_machine_choice,
    build_preemption_policy,
)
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
from feitian_sim.fuxi.scheduler.quota import DEFAULT, AccessDenied, Group, build_groups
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
        self._fairness = fairness or build_fairness_policy(config.fairness)
        self.groups = build_groups(config.groups, width)
        several = len(self.groups) > 1
        self._accounting = Accounting(racks, width, dimensions.gpu)
        self._tree = LocalityTree(racks, self._fairness, several, self._accounting.totals)
        choice = machine_choice or build_machine_choice(config.machine_choice)
        self._delay = DelayScheduling(config.machine_wait, config.rack_wait, racks)
        self._granting = Granting(self._accounting, self._tree, choice, stream or Stream(0), racks, several, self._delay)
        victims = preemption or build_preemption_policy(config.preemption)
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

    # Steps 1 and 2: a request is granted, or waits

    def change_requests(self, app: str, changes: Sequence[UnitDemand], now_ns: int) -> list[Move]:
        """Change an application's requests by these deltas. Raises UnitRejected, KeyError for an unknown application."""
        return self._apply_requests(app, changes, now_ns, are_totals=False)

    def _apply_requests(self, app: str, changes: Sequence[UnitDemand], now_ns: int, *, are_totals: bool) -> list[Move]:
        """Record the changes, which are deltas unless ``are_totals``; grant what is free, and queue the rest."""
        application = self._apps[app]
        self._advance_clock(now_ns)
        moves = Moves()
        units = []
        for change in changes:
            unit = application.units.get(change.unit)
            if unit is None:
                unit = self._define(application, change.unit, change.vector, change.priority)
            elif change.vector:
                self.define(app, change.unit, change.vector, change.priority)
            if change.gang is not None:
                self._make_gang(unit, change.gang)
            self._update_request(unit, change, now_ns, are_totals)
            if unit.number == MASTER and unit.wanted:
                self._masters.request(unit)
            elif unit.wanted and not application.is_admitted:
                # Its master runs on a machine that has not reported since a failover.
                self._masters.admit(application)
            units.append((unit, are_totals or bool(change.preferences)))
        # Serve by priority, then by fairness. What a request does not get now, it waits for in the locality tree.
        if len(units) > 1:
            units.sort(key=lambda entry: (-entry[0].priority, self._tree.compute_fairness_key(entry[0]), entry[0].number))
        for unit, preferences_changed in units:
            if unit.wanted:
                self._serve(unit, moves)
            self._tree.settle(unit, preferences_changed)
        for unit, _ in units:
            if unit.claimed:
                self._granting.trim_claims(unit)
        return self._finish_event(moves)

    def _serve(self, unit: Unit, moves: Moves) -> None:
        """Grant free resources to a request at once, unless it must wait for a cycle or for admission."""
        if self._granting.held or unit.queue == UNADMITTED or self._backfill.defers:
            return
        if unit.is_gang:
            self._backfill.start_if_fits(unit, moves)
        else:
            self._granting.serve_arrival(unit, moves)

    # Step 3: freed resources are offered to the waiting requests

    def release(self, app: str, unit: int, machine: int, count: int, now_ns: int) -> list[Move]:
        """Release the resources of ``count`` exited processes, and offer them to waiting requests at once."""
        return self.release_together(app, unit, ((machine, count),), now_ns)

    def release_together(self, app: str, unit: int, exited: Iterable[tuple[int, int]], now_ns: int) -> list[Move]:
        """As :meth:`release`, for several pairs of machine and count."""
        application = self._apps.get(app)
        request = None if application is None else application.units.get(unit)
        if request is None:
            return []
        self._advance_clock(now_ns)
        for machine, count in exited:
            self._free_exited(request, machine, count)
            self._granting.mark_changed(self._accounting.machines[machine])
        self._tree.on_key_decreased(request.app)
        self._forget_if_done(request)
        return self._finish_event(Moves())

    def _free_exited(self, unit: Unit, machine: int, count: int) -> None:
        """Free the grants of ``count`` exited processes, and note which waiting requests may now fit."""
        if self._accounting.free_exited(unit, self._accounting.machines[machine], count):
            self._granting.on_usage_decreased(unit.group)
            if unit.is_gang:
                self._backfill.on_gang_released(unit, self._delay.now_ns)
                return
            if unit.shape.vector[0]:
                self._backfill.may_improve = True
            if unit.number == MASTER or unit.app.is_service:
                self._backfill.allow_larger()

    def _finish_event(self, moves: Moves) -> list[Move]:
        """End an event: start the gangs whose claims are free, offer freed resources, and admit waiting jobs."""
        for gang in list(self._accounting.claiming) if self._accounting.claiming else ():
            if self._granting.settle_claims(gang, moves):
                self._backfill.track(gang)
        self._backfill.offer_freed(moves, self._delay.now_ns)
        if self._unadmitted and not self._granting.held:
            self._admit_masters(moves)
            self._backfill.offer_freed(moves, self._delay.now_ns)
        return moves.list_moves()

    def _admit_masters(self, moves: Moves, *, serve: bool = True) -> None:
        while self._unadmitted and (master := self._masters.admit_next()) is not None:
            if serve:
                self._serve(master, moves)
                self._tree.settle(master)

    # Step 4: preemption and reclaiming

    def wake(self, now_ns: int) -> list[Move]:
        """Run the periodic preemption for high-priority requests and for quota groups below their minimum."""
        self._advance_clock(now_ns)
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
                self._granting.mark_changed(machine)
            self.on_preempted(moves)
        elif not self._granting.held and (masters := self._list_lost_masters()):
            for machine in self._preemption.make_room_for_masters(masters, moves):
                self._granting.mark_changed(machine)
            self.on_preempted(moves)
        self._finish_event(moves)
        self._backfill.run(moves, now_ns)
        return moves.list_moves()

    def _list_lost_masters(self) -> list[Unit]:
        """Return the waiting masters whose workers hold resources. Only such a master can give these back."""
        return [
            unit
            for unit in self._tree.list_waiting_in(ELASTIC)
            if unit.number == MASTER and any(other.held for other in unit.app.units.values() if other is not unit)
        ]

    def reclaim(self, now_ns: int) -> list[Move]:
        """Run the periodic fairness check: reclaim resources from applications above their fair share."""
        self._advance_clock(now_ns)
        moves = Moves()
        if self.reclaims and not self._granting.held:
            for machine in reclaim(
                self._accounting, self._fairness, self._apps.values(), self._tree.list_waiting_in(ELASTIC), moves
            ):
                self._granting.mark_changed(machine)
        return self._finish_event(moves)

    @property
    def may_preempt(self) -> bool:
        """Whether :meth:`wake` can have an effect: there are several quota groups, or requests of several priorities."""
        return self._preempts and (len(self.groups) > 1 or len(self._priorities) > 1)

    @property
    def may_reclaim(self) -> bool:
        """Whether :meth:`reclaim` can have an effect now: nothing is reclaimed for a gang."""
        return self.reclaims and bool(self._tree.queues[ELASTIC].wait_queues)

    # Time: locality delays and scheduling cycles

    def on_wait_expired(self, now_ns: int) -> list[Move]:
        """Relax the requests whose wait for their preferred machines has expired, and run a due scheduling cycle."""
        self._advance_clock(now_ns)
        moves = Moves()
        if self._delay.is_on and (relaxed := self._delay.take_due()):
            self._backfill.invalidate()
            for unit in sorted(relaxed, key=self._tree.compute_precedence):
                self._serve(unit, moves)
                self._tree.settle(unit)
            self._finish_event(moves)
        self._backfill.run(moves, now_ns)
        return moves.list_moves()

    @property
    def next_wait_ns(self) -> int | None:
        """When :meth:`on_wait_expired` is due, which may have passed. Call it after the other events of that instant."""
        delay_ns, cycle_ns = self._delay.next_due_ns, self._backfill.due_ns
        return cycle_ns if delay_ns is None else delay_ns if cycle_ns is None else min(delay_ns, cycle_ns)

    def _advance_clock(self, now_ns: int) -> None:
        self._delay.now_ns = now_ns
        ages = self._ages
        if not ages.is_read:
            ages.now_ns = now_ns
        elif now_ns - ages.now_ns >= SECOND:
            ages.now_ns = now_ns
            self._tree.rerank()

    # Defining and updating requests

    def register(self, app: str, demands: Sequence[UnitDemand], now_ns: int) -> list[Move]:
        """Replace all requests of an application, cancelling those not listed. Raises UnitRejected, KeyError."""
        self._forget_requested(self._apps[app])
        if len(self._apps[app].units) > 1:
            # The job has lost its master or has a new one, so the reservation can or cannot rely on its workers.
            self._backfill.invalidate()
        named = [demand.unit for demand in demands]
        units = self._apps[app].units
        others = [UnitDemand(number, 0, priority=unit.priority) for number, unit in units.items() if number not in named]
        return self._apply_requests(app, [*demands, *others], now_ns, are_totals=True)

    def _forget_requested(self, app: App) -> None:
        """Cancel reclaim requests, which the application master may have missed; they are issued again later."""
        for unit in app.units.values():
            for machine, _ in self._accounting.forgo(unit):
                self._granting.mark_changed(machine)

    def _update_request(self, unit: Unit, change: UnitDemand, now_ns: int, are_totals: bool) -> None:
        before = unit.wanted
        if are_totals:
            unit.want(0)
            unit.forget_preferences()
        unit.want(max(0, unit.wanted + change.wanted))
        if unit.wanted and not before:
            self._tree.leave(unit)
            unit.start_waiting(now_ns)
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

    def _make_gang(self, unit: Unit, gang: Gang) -> None:
        if not unit.is_gang:
            self._tree.leave(unit)
            for machine in self._accounting.drop_claims(unit):
                self._granting.mark_changed(machine)
            unit.is_gang, unit.queue, unit.estimate_ns = True, GANG, gang.estimate_ns
        # After a failover, the job may report before its machines do.
        unit.granted_ns = unit.granted_ns or gang.granted_ns
        if unit.held:
            self._backfill.track(unit)
        if unit is self._backfill.holder or unit.wanted:
            self._backfill.invalidate()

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
            wanted, shape = known.wanted, self._register_shape(app, unit, vector)
            known.want(0)
            known.shape = shape
            known.want(wanted)
        if priority != known.priority:
            self._tree.leave(known)
            holding = known.group.holding
            held = sum_counts(known.held)
            holding[known.priority] = holding.get(known.priority, 0) - held
            holding[priority] = holding.get(priority, 0) + held
            known.priority = priority
            self._priorities[priority] = None
        self._tree.settle(known)

    def _define(self, app: App, unit: int, vector: Vector, priority: int) -> Unit:
        request = app.units[unit] = Unit(app, unit, self._register_shape(app.name, unit, vector), priority)
        self._priorities[priority] = None
        if self._compares == "task" and unit != MASTER:
            request.party = self._find_party(app.name, app.user, app.group, app.submitted_ns)
            request.party.job, request.party.task = app.party.job, unit - 1
        return request

    def _register_shape(self, app: str, unit: int, vector: Vector) -> Shape:
        # Only a master may need nothing: any number of workers would fit.
        if len(vector) != len(self._accounting.totals) or min(vector) < 0 or (unit != MASTER and not any(vector)):
            raise UnitRejected(f"{app}: unit {unit} needs a vector of {', '.join(self.dimensions.names)}, not {vector}")
        return self._accounting.index.shape(vector)

    # Applications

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
        application = self._add(app, user, self.groups[group], submitted_ns)
        application.is_service = is_service
        if number is not None and not application.units:
            application.order = number

    def _add(self, app: str, user: str, group: Group, submitted_ns: int) -> App:
        known = self._apps.get(app)
        if known is not None and known.units:
            # It ended, was added again, and still has processes from before.
            known.ended = False
            return known
        self._submissions += 1
        application = App(
            app, user, group, self._find_party(app, user, group, submitted_ns), submitted_ns, self._submissions
        )
        application.has_reports = self.needs_progress
        self._apps[app] = application
        return application

    def _find_party(self, app: str, user: str, group: Group, submitted_ns: int) -> Party:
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

    def choose_group(self, user: str, group: str = "") -> str:
        """Return ``group``, or if that is empty the first quota group that admits ``user``."""
        if group:
            return group
        return next((name for name, quota in self.groups.items() if quota.admits(user)), next(iter(self.groups)))

    def check_access(self, app: str, user: str, group: str) -> None:
        """Raise AccessDenied unless the quota group exists and admits the user."""
        if group not in self.groups:
            raise AccessDenied(f"{app}: there is no quota group {group!r} ({', '.join(self.groups)})")
        if not self.groups[group].admits(user):
            raise AccessDenied(f"{app}: user {user!r} may not use quota group {group!r}")

    def report(self, app: str, progress: JobProgress) -> None:
        """Record a job's task graph and remaining work for the fairness policy. Raises KeyError."""
        application = self._apps[app]
        application.progress = progress
        for party in (application.party, *(unit.party for unit in application.units.values())):
            party.job, party.known = progress, None
        self._tree.on_key_decreased(application)

    def remove_app(self, app: str) -> list[Move]:
        """Remove an ended application and drop its requests; its resources count as used until they are freed."""
        application = self._apps.get(app)
        if application is None:
            return []
        application.ended = True
        self._masters.release(application)
        if MASTER in application.units:
            self._backfill.allow_larger()
        for unit in list(application.units.values()):
            if unit.wanted:
                unit.want(0)
                self._tree.settle(unit)
                self._granting.trim_claims(unit)
            self._forget_if_done(unit)
        if not application.units:
            self._apps.pop(app, None)
        return self._finish_event(Moves())

    def _forget_if_done(self, unit: Unit) -> None:
        """Drop a resource request of an ended application once all its resources are released."""
        app = unit.app
        if app.ended and not unit.held and not unit.returning:
            del app.units[unit.number]
            self._accounting.index.forget(unit.shape)
            if not app.units:
                del self._apps[app.name]

    # Machines

    def add_machine(self, machine: int, capacity: Vector) -> list[Move]:
        """Add a machine or change its capacity, and return the resulting allocation changes."""
        machine_state = self._accounting.machines[machine]
        machine_state.up = True
        self._resize(machine, capacity)
        return self._finish_event(Moves())

    def remove_machine(self, machine: int) -> list[Move]:
        """Remove a lost machine; return its lost grants as negative counts, and any resulting new grants."""
        machine_state = self._accounting.machines[machine]
        moves = Moves()
        self._drop_claims(machine)
        for unit in list(machine_state.units):
            held = unit.held.get(machine, 0)
            if held:
                moves.add(unit, machine, -held, "machine-gone")
            self._free_exited(unit, machine, held + unit.returning.get(machine, 0))
            self._tree.on_key_decreased(unit.app)
        machine_state.up = False
        self._resize(machine, self.dimensions.zero)
        return self._finish_event(moves)

    def close(self, machine: int) -> list[Move]:
        """Cordon a machine: nothing new is granted on it, but existing processes keep running."""
        self._accounting.machines[machine].closed = True
        self._drop_claims(machine)
        self._backfill.invalidate()
        self._granting.mark_changed(self._accounting.machines[machine])
        return self._finish_event(Moves())

    def open(self, machine: int) -> list[Move]:
        """Uncordon a machine, so that its resources can be granted again."""
        self._accounting.machines[machine].closed = False
        self._backfill.invalidate()
        self._granting.mark_changed(self._accounting.machines[machine])
        return self._finish_event(Moves())

    def is_open(self, machine: int) -> bool:
        """Whether the index in which requests look for machines offers this one."""
        return bool(self._accounting.index.open >> machine & 1)

    def take_back(self, app: str, unit: int, machine: int) -> list[Move]:
        """Revoke an application's grants for ``unit`` on a machine that is being drained."""
        request = self._apps[app].units[unit]
        place = self._accounting.machines[machine]
        moves = Moves()
        for other, count in self._accounting.forgo(request):
            moves.add(request, other.index, count, "fairness")
            self._granting.mark_changed(other)
        if count := request.held.get(machine, 0):
            self._accounting.notify(request, place, count)
            moves.add(request, machine, -count, "drained")
        return self._finish_event(moves)

    def _resize(self, machine: int, capacity: Vector) -> None:
        groups: list[Group] = list(self.groups.values())
        self._accounting.resize(self._accounting.machines[machine], capacity, groups)
        self._tree.rerank()
        self._backfill.invalidate()
        for group in groups:
            self._granting.on_usage_decreased(group)
        if any(any(group.firm_claims) for group in groups):
            self._drop_overbooked_claims()
        self._granting.mark_changed(self._accounting.machines[machine])

    def _drop_overbooked_claims(self) -> None:
        """Cancel the firm claims for which a smaller cluster has no quota; they would block their group."""
        for unit in self._tree.list_waiting():
            if unit.has_firm_claims and unit.group.is_overbooked(unit.shape):
                for machine in self._accounting.drop_claims(unit):
                    self._granting.mark_changed(machine)

    def _drop_claims(self, machine: int) -> None:
        machine_state = self._accounting.machines[machine]
        for unit, count in list(machine_state.claims.items()):
            self._accounting.claim(unit, machine_state, -count)

    # Recovery after a failover

    def adopt(self, app: str, unit: int, machine: int, count: int, vector: Vector) -> None:
        """Record processes that already run on a machine; never rejected, even for an unknown application."""
        application = self._apps.get(app)
        if application is None:
            application = self._add(app, "", next(iter(self.groups.values())), 0)
            application.ended = True
        request = application.units.get(unit)
        if request is None:
            request = self._define(application, unit, vector, 0)
        place = self._accounting.machines[machine]
        self._accounting.take(request, place, count)
        self._masters.admit(application)
        self._backfill.invalidate()
        if request.is_gang:
            self._backfill.track(request)
        request.group.allow_overcommit()
        place.overcommitted = min(place.free) < 0
        self._accounting.show(place)

    def hold(self, on: bool) -> list[Move]:
        """Suspend granting (``on``), or resume it and offer the free resources to all waiting requests."""
        released = self._granting.held and not on
        self._granting.held = on
        moves = Moves()
        if released:
            self._admit_masters(moves, serve=False)
            if not self._backfill.defers:
                self._granting.serve_all(moves)
            for machine in self._accounting.machines:
                if machine.claims:
                    self._granting.mark_changed(machine)
        return self._finish_event(moves)

    # Views

    @property
    def has_waiting(self) -> bool:
        """Whether a request waits for resources."""
        return bool(self._tree.queues[ELASTIC].wait_queues or self._tree.queues[GANG].wait_queues)

    def count_unadmitted(self) -> int:
        """The number of jobs that wait because masters have their maximum share."""
        return sum(wait_queue.live for wait_queue in self._unadmitted.values())

    def count_grants(self, app: str) -> dict[tuple[int, int], int]:
        """Return an application's grants as (unit, machine) -> count, excluding those being released."""
        application = self._apps.get(app)
        units = application.units.values() if application is not None else ()
        return {(unit.number, machine): count for unit in units for machine, count in unit.held.items()}

    def list_allocations(self, machine: int) -> list[tuple[str, int, Vector, int, int]]:
        """List a machine's allocations as (application, unit, vector, count granted, count being released)."""
        return [
            (unit.app.name, unit.number, unit.shape.vector, unit.held.get(machine, 0), unit.returning.get(machine, 0))
            for unit in self._accounting.machines[machine].units
        ]

    def get_unit_vector(self, machine: int, app: str, unit: int) -> Vector:
        """Return the per-process resources of an application's ``unit``; empty if it is not on ``machine``."""
        application = self._apps.get(app)
        request = None if application is None else application.units.get(unit)
        return request.shape.vector if request is not None and request in self._accounting.machines[machine].units else ()

    def list_waiting(self) -> Iterator[tuple[str, int, int, int]]:
        """Yield each pending request as (application, unit, count wanted, start of the wait in ns)."""
        for unit in self._tree.list_waiting():
            yield unit.app.name, unit.number, unit.wanted, unit.since_ns

    def inspect(self) -> SchedulerView:
        """A read-only view of the present state, for checkers."""
        groups = tuple(self.groups.values())
        return SchedulerView(
            self._accounting, self._tree, self._apps, groups, self._preempts, self._backfill, self._is_strict
        )

    def free(self, machine: int) -> Vector:
        """The grantable resources of a machine."""
        return self._accounting.index.free(machine)

    def sum_used_on(self, machine: int) -> Vector:
        """The granted resources of a machine, including those being released."""
        machine_state = self._accounting.machines[machine]
        return tuple([whole - free for whole, free in zip(machine_state.capacity, machine_state.free, strict=True)])

    def get_total_capacity(self) -> Vector:
        """The capacity of all machines together."""
        return tuple(self._accounting.totals)

    def sum_used(self) -> Vector:
        """Return the total granted resources, including those being released."""
        return tuple(sum(column) for column in zip(*(group.used for group in self.groups.values()), strict=True))

    def check(self) -> None:
        """Raises AssertionError when an invariant is broken."""
        check_accounting(self._accounting, self.groups, self._apps, self._tree)
        check_reservation(self._accounting, self._backfill, self._granting.held)
        check_admission(self._masters, self._apps)
