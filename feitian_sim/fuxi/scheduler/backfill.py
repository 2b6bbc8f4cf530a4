"""Gangs, reservations and backfilling: what may start before the first waiting request.

Usually freed resources go to the first request that fits them (:mod:`.granting`). While a gang waits or a reservation
exists, grants are deferred to a *cycle*, which runs after all events of an instant:

1. Requests start in order until one does not fit: the *head*. A gang starts with all its processes or none.
2. The head gets a reservation (:mod:`.reservation`), unless the policy is ``greedy``.
3. Other requests start if they leave the reservation alone. A gang may also use it if its requested time ends before the
   head's shadow time. With the policy ``none``, nothing starts. Then, and while the head has a shadow time, later
   requests do not preempt by priority.

With ``backfill_every``, step 3 runs only at multiples of that time, and only if something has changed since it last ran.

A request is passed over if its quota holds it back, if preemption has made room for it, or if it cannot fit even when all
workers of jobs have ended. Without gangs, a request gets a reservation only after ``reserve_after`` without a grant, and
only if smaller requests exist. Reservations are soft state: a new FuxiMaster plans them again.
"""

from collections.abc import Collection, Iterable, Mapping
from itertools import chain

from feitian_sim.fuxi.resources import fits
from feitian_sim.fuxi.scheduler.allocations import (
    ELASTIC,
    GANG,
    MASTER,
    Accounting,
    App,
    Machine,
    Moves,
    Unit,
    sum_counts,
)
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.fuxi.scheduler.free_index import list_machines_in_mask
from feitian_sim.fuxi.scheduler.granting import Granting
from feitian_sim.fuxi.scheduler.locality_tree import LocalityTree
from feitian_sim.fuxi.scheduler.quota import Group
from feitian_sim.fuxi.scheduler.reservation import Reservation, plan_by_draining, plan_by_estimates
from feitian_sim.kernel import SECOND

#: A cycle waits this long for the rest of a gang that is ending, whose machines report one by one. Source: own
#: assumption, far above the time of a report; Slurm has CompleteWait for this.
_COMPLETE_WAIT_NS = SECOND


class Backfill:
    """Runs the scheduling cycles and keeps the reservation."""

    def __init__(
        self,
        accounting: Accounting,
        tree: LocalityTree,
        granting: Granting,
        groups: Collection[Group],
        apps: Mapping[str, App],
        config: ScheduleConfig,
    ) -> None:
        self._accounting = accounting
        self._tree = tree
        self._granting = granting
        self._groups = groups
        self._apps = apps
        self._policy = config.backfill
        self._backfill_every_ns = config.backfill_every
        self._keeps_order = config.backfill == "none" or config.backfill_every > 0
        self._reserve_after_ns = config.reserve_after
        self._elastic = tree.queues[ELASTIC].wait_queues
        self._gangs = tree.queues[GANG].wait_queues
        self._head: Unit | None = None
        #: The request that has the reservation, and the reservation.
        self.holder: Unit | None = None
        self.reservation = Reservation({})
        # Whether the reservation must be planned again before it is relied upon.
        self._is_stale = False
        #: Whether processes have ended that the plan did not rely on, so that the head may have an earlier shadow time.
        self.may_improve = False
        # Running gangs with a requested time; gangs that are ending, with the time until which a cycle waits for them.
        self._running: dict[Unit, None] = {}
        self._ending: dict[Unit, int] = {}
        # Requests that cannot fit until machines join, or masters or services leave.
        self._too_large: dict[Unit, None] = {}
        self._cycle_ns: int | None = None
        self._check_ns: int | None = None
        self._backfill_ns: int | None = None

    @property
    def defers(self) -> bool:
        """Whether grants wait for a cycle."""
        return bool(self._gangs or self.holder or self._cycle_ns is not None or (self._keeps_order and self._elastic))

    @property
    def is_cycle_pending(self) -> bool:
        """Whether free resources have not been offered yet."""
        return self._cycle_ns is not None

    @property
    def is_backfill_pending(self) -> bool:
        """Whether the requests behind the head wait for the next multiple of ``backfill_every``."""
        return self._backfill_ns is not None

    @property
    def due_ns(self) -> int | None:
        """The time at which to call :meth:`run`."""
        if self._cycle_ns is None:
            if self._backfill_ns is None:
                return self._check_ns
            return self._backfill_ns if self._check_ns is None else min(self._check_ns, self._backfill_ns)
        return max(self._cycle_ns, min(self._ending.values())) if self._ending else self._cycle_ns

    @property
    def _is_draining(self) -> bool:
        return self.holder is not None and self.reservation.shadow_ns is None

    def find_barrier(self) -> Unit | None:
        """Return the head if a preemption for a later request could delay it. Machines that drain protect themselves."""
        head = self._tree.find_first(GANG) if self._gangs and self.is_cycle_pending else self._head
        if head is None or self._policy != "easy":
            return head if self._policy == "none" else None
        return head if head.is_gang and not (head is self.holder and self._is_draining) else None

    def is_next_barrier(self, unit: Unit) -> bool:
        """Whether ``unit`` would take the place of :meth:`find_barrier` once room is made for all requests before it."""
        return self._may_be_head(unit) and (unit.is_gang or self._policy == "none")

    # Events

    def offer_freed(self, moves: Moves, now_ns: int) -> None:
        """Offer the resources that an event has freed, now or in a cycle."""
        if self.defers:
            self._granting.defer(moves)
            if self._cycle_ns is None:
                self._cycle_ns = now_ns
        else:
            self._granting.run(moves)
        if self._check_ns is None and self._policy != "greedy" and (self._elastic or self._is_draining):
            self._check_ns = now_ns + self._reserve_after_ns

    def invalidate(self) -> None:
        """Plan the reservation again, since machines or requests have changed."""
        self._is_stale = True
        self._too_large.clear()

    def allow_larger(self) -> None:
        """Consider again the requests that could not fit, since a master or a service has released resources."""
        self._too_large.clear()

    def track(self, gang: Unit) -> None:
        """Record that ``gang`` runs."""
        self._is_stale = True
        if gang.estimate_ns:
            self._running[gang] = None

    def on_gang_released(self, gang: Unit, now_ns: int) -> None:
        """Record that processes of ``gang`` have ended."""
        self._is_stale = True
        if gang.held or gang.returning:
            self._ending.setdefault(gang, now_ns + _COMPLETE_WAIT_NS)
        else:
            self._running.pop(gang, None)
            self._ending.pop(gang, None)

    def run(self, moves: Moves, now_ns: int) -> None:
        """Run the cycle, or the check for a starving request, if it is due."""
        if self._ending:
            self._ending = {gang: until_ns for gang, until_ns in self._ending.items() if until_ns > now_ns}
        if self._check_ns is not None and self._check_ns <= now_ns:
            self._check_head(now_ns)
        is_backfill_due = self._backfill_ns is not None and self._backfill_ns <= now_ns
        if is_backfill_due and self._cycle_ns is None:
            self._cycle_ns = now_ns
        if self._cycle_ns is not None and not self._ending:
            self._cycle_ns = None
            self._backfill_ns = None
            if not self._granting.held:
                self._run_cycle(moves, now_ns, may_backfill=is_backfill_due or not self._backfill_every_ns)

    def _check_head(self, now_ns: int) -> None:
        self._check_ns = None
        if self._is_draining or self._too_large:
            # Jobs have started or stopped waiting, and a holder gets machines in place of those that it was granted.
            self.invalidate()
        elif self.defers or (head := self._tree.find_first(ELASTIC)) is None:
            return
        elif (starves_ns := max(head.since_ns, head.granted_ns) + self._reserve_after_ns) > now_ns:
            self._check_ns = starves_ns
            return
        elif not self._has_smaller(head):
            return
        if self._cycle_ns is None:
            self._cycle_ns = now_ns

    def _has_smaller(self, unit: Unit) -> bool:
        """Whether some worker fits where ``unit`` does not."""
        others = (other for app in self._apps.values() for other in app.units.values() if other.number != MASTER)
        return any(other.shape is not unit.shape and not fits(unit.shape.vector, other.shape.vector) for other in others)

    # The cycle

    def _run_cycle(self, moves: Moves, now_ns: int, *, may_backfill: bool) -> None:
        tree, passed = self._tree, []
        while (head := self._find_head()) is not None:
            if self._start_gang(head, moves) if head.is_gang else self._start_elastic(head, moves):
                # Claims that it no longer needs are free.
                self._granting.defer(moves)
                continue
            if self._blocks(head, now_ns):
                break
            tree.leave(head)
            passed.append(head)
        self._head = head
        if self.holder is not head:
            self._cancel()
        for unit in passed:
            tree.settle(unit)
        if head is not None and self._policy == "none":
            self._granting.deferred.clear()
            return
        if head is not None and not may_backfill:
            self._backfill_ns = now_ns + -now_ns % self._backfill_every_ns
            return
        if head is not None and self._gangs:
            self._backfill_gangs(head, moves, now_ns)
        self._granting.resume(moves)
        if self.holder is not None and not self.holder.wanted:
            # It was served on machines that its new reservation released. The next cycle cancels that reservation.
            self._cycle_ns = now_ns

    def _find_head(self) -> Unit | None:
        gang = self._tree.find_first(GANG) if self._gangs else None
        other = self._tree.find_first(ELASTIC) if self._elastic else None
        return gang or other if gang is None or other is None else min(gang, other, key=self._tree.compute_precedence)

    def _start_elastic(self, unit: Unit, moves: Moves) -> bool:
        """Grant what fits to the head, which may use the reserved resources."""
        withheld = self.reservation.withheld
        is_served = self._granting.serve_turn(unit, moves)
        # The holder did not fit in the last cycle, so only machines that have changed since then can have room.
        for machine in (
            () if is_served or not withheld else list(self._granting.deferred if unit is self.holder else withheld)
        ):
            if machine in withheld and not unit.avoid >> machine.index & 1 and unit.shape.fit(machine.free_after({})):
                before = withheld[machine]
                self._withhold(machine, ())
                is_served = self._granting.serve_turn(unit, moves)
                if unit is self.holder:
                    del withheld[machine]
                else:
                    self._withhold(machine, before)
                    self._is_stale = True
                if is_served:
                    break
        if unit is self.holder and not withheld and self._policy != "none":
            self._cancel()
        return is_served

    def start_if_fits(self, gang: Unit, moves: Moves) -> bool:
        """Grant all processes of ``gang`` if they fit into the free resources that are not reserved."""
        return self._fits(gang, ()) and self._grant(gang, moves)

    def _start_gang(self, gang: Unit, moves: Moves) -> bool:
        """As :meth:`start_if_fits`, but the gang may use the reserved resources."""
        withheld = self.reservation.withheld
        if not self._fits(gang, withheld):
            return False
        if gang is not self.holder and self._fits(gang, ()):
            return self._grant(gang, moves)
        for machine in withheld:
            self._withhold(machine, ())
        self._grant(gang, moves)
        if gang is self.holder:
            self._cancel()
        for machine, amounts in self.reservation.withheld.items():
            self._withhold(machine, amounts)
        return True

    def _grant(self, gang: Unit, moves: Moves) -> bool:
        self._granting.serve(gang, moves)
        assert not gang.wanted, f"{gang.app.name}/{gang.number} got a part of its gang"
        self._tree.settle(gang)
        self.track(gang)
        return True

    def _fits(self, gang: Unit, reserved: Collection[Machine]) -> bool:
        """Whether all of ``gang`` fits, with what is withheld on the ``reserved`` machines."""
        shape, left, index = gang.shape, gang.wanted, self._accounting.index
        room = gang.group.count_room(shape)
        if room is not None and room < left:
            return False
        with_room = index.with_room(shape) & ~gang.avoid
        if with_room.bit_count() >= left:
            return True
        if shape.fit(self._sum_free()) < left:
            return False
        machines = self._accounting.machines
        others = (machines[number] for number in list_machines_in_mask(with_room) if machines[number] not in reserved)
        usable = index.open & ~gang.avoid
        for machine in chain(reserved, others):
            if usable >> machine.index & 1:
                free = machine.free_after({}) if machine in reserved else index.free(machine.index)
                left -= machine.fit(shape, free, reserved=machine in reserved)
                if left <= 0:
                    return True
        return False

    def _sum_free(self) -> list[int]:
        free = self._accounting.totals
        for group in self._groups:
            free = [there - used for there, used in zip(free, group.used, strict=True)]
        return free

    def _may_be_head(self, unit: Unit) -> bool:
        if unit.number == MASTER or unit in self._too_large or sum_counts(unit.claimed) >= unit.wanted:
            return False
        room = unit.group.count_room(unit.shape)
        return room is None or room >= (unit.wanted if unit.is_gang else 1)

    def _blocks(self, unit: Unit, now_ns: int) -> bool:
        """Whether ``unit``, which does not fit, is the head. If so, it gets the reservation where one is needed."""
        if not self._may_be_head(unit):
            return False
        if self._policy == "greedy":
            return True
        if unit is not self.holder:
            self._cancel()
            is_starving = now_ns >= max(unit.since_ns, unit.granted_ns) + self._reserve_after_ns
            if not self._gangs and self._policy == "easy" and not (is_starving and self._has_smaller(unit)):
                return True
        elif not self._is_stale and (unit.is_gang or len(self.reservation.withheld) <= unit.wanted):
            return True
        if unit.is_gang and not self._elastic and not self._list_candidates(unit):
            return True
        if self._reserve(unit, now_ns):
            return True
        self._too_large[unit] = None
        return False

    def _list_candidates(self, head: Unit) -> list[Unit]:
        """The other gangs that the free resources of all machines together could hold."""
        index, free = self._accounting.index, self._sum_free()
        if not self.reservation.withheld and self._tree.find_best_anywhere(index.with_room, free, None, GANG) is None:
            return []
        return [
            gang
            for gang in self._tree.list_waiting_in(GANG)
            if gang.wanted * gang.shape.vector[0] <= free[0] and gang is not head and gang.shape.fit(free) >= gang.wanted
        ]

    def _backfill_gangs(self, head: Unit, moves: Moves, now_ns: int) -> None:
        def is_short(gang: Unit) -> bool:
            shadow_ns = self.reservation.shadow_ns
            return shadow_ns is not None and 0 < gang.estimate_ns <= shadow_ns - now_ns

        candidates = self._list_candidates(head)
        if candidates and self.may_improve and self.holder is head and head.is_gang:
            self._reserve(head, now_ns)
        extra = self._sum_free()
        for machine, amounts in self.reservation.withheld.items() if candidates else ():
            extra = [
                left - max(0, min(kept, free)) for left, kept, free in zip(extra, amounts, machine.free, strict=True)
            ]
        candidates = [gang for gang in candidates if is_short(gang) or gang.shape.fit(extra) >= gang.wanted]
        for gang in sorted(candidates, key=self._tree.compute_precedence):
            if self._elastic:
                self._granting.serve_all(moves, before=gang)
            is_started = self._start_gang(gang, moves) if is_short(gang) else self.start_if_fits(gang, moves)
            if is_started and self.holder is head and head.is_gang:
                self._reserve(head, now_ns)

    # The reservation

    def _reserve(self, unit: Unit, now_ns: int) -> bool:
        """Plan the reservation of ``unit``, and return whether it can ever fit."""
        accounting, before = self._accounting, self.reservation.withheld
        # Without backfilling nothing overtakes the head, so it only matters whether it can fit.
        is_strict = self._policy == "none"
        planned = None
        if unit.is_gang and not is_strict:
            planned = plan_by_estimates(accounting, unit, self._running, before, now_ns)
        count = unit.wanted if unit.is_gang else 1 if is_strict else unit.wanted - sum_counts(unit.claimed)
        planned = planned or plan_by_draining(accounting, unit, count, before)
        if planned is None:
            self._cancel()
            return False
        self.holder = unit
        self._replace(Reservation({}) if is_strict else planned)
        self._is_stale = self.may_improve = False
        return True

    def _cancel(self) -> None:
        if self.holder is not None:
            self.holder = None
            self._replace(Reservation({}))

    def _replace(self, reservation: Reservation) -> None:
        before, self.reservation = self.reservation.withheld, reservation
        for machine in before:
            if machine not in reservation.withheld:
                self._withhold(machine, ())
        for machine, amounts in reservation.withheld.items():
            if amounts != machine.withheld:
                self._withhold(machine, amounts)

    def _withhold(self, machine: Machine, amounts: Iterable[int]) -> None:
        machine.withheld = tuple(amounts)
        machine.holder = self.holder if machine.withheld else None
        self._accounting.show(machine)
        self._granting.deferred[machine] = None
