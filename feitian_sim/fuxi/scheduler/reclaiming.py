"""Reclaiming: parties above their fair share are requested to return units to those below.

The fairness policy compares parties (applications, users or groups) by a key, such as the dominant share. The waiting
party with the smallest key gets one more unit from the party with the largest, as long as the donor's key stays at or
above the receiver's. This is repeated until nothing changes. So the allocation is that of progressive filling (Ghodsi et
al., NSDI 2011, algorithm 1), whichever application came first, as far as the units fit on the machines.

Nothing is preempted. An application is requested to end workers between two instances, so that no work is lost, and keeps
the units until then (:attr:`.allocations.Unit.requested`). The freed resources are reserved for the unit for which they
were reclaimed, until a poorer party takes the reservation over.
Units of higher priority, application masters, gangs, and usage within a group's minimum are spared.
"""

import math
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from heapq import heapify, heappop, heappush, heapreplace

from feitian_sim.fuxi.scheduler.allocations import MASTER, Accounting, App, Machine, Moves, Unit, sum_counts
from feitian_sim.fuxi.scheduler.fairness import FairnessPolicy, Party
from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.quota import Group, add
from feitian_sim.fuxi.scheduler.victim_search import VictimSearch


def reclaim(
    accounting: Accounting, policy: FairnessPolicy, apps: Iterable[App], waiting: Iterable[Unit], moves: Moves
) -> list[Machine]:
    """Reclaim resources for requests below their fair share; return the machines with new reservations."""
    needs = [(unit, left) for unit in waiting if (left := unit.wanted - sum_counts(unit.claimed))]
    if not needs:
        return []
    giving = _Reclaimable(accounting, policy, apps, moves)
    takers = [(-unit.priority, giving.predict_key(unit, 0), unit.turn, unit, left) for unit, left in needs]
    heapify(takers)
    touched: dict[Machine, None] = {}
    while takers:
        _, _, turn, unit, left = heappop(takers)
        machine = giving.reclaim_one(unit) if left else None
        # If there is nothing for it now, there is nothing later: it becomes no poorer, and the others no richer.
        if machine is not None:
            touched[machine] = None
            heappush(takers, (-unit.priority, giving.predict_key(unit, 0), turn, unit, left - 1))
    return list(touched)


class _Reclaimable:
    """The allocations that can be reclaimed for fairness, those of the best-served owners first."""

    def __init__(self, accounting: Accounting, policy: FairnessPolicy, apps: Iterable[App], moves: Moves) -> None:
        self._machines = accounting.machines
        self._accounting = accounting
        self._policy = policy
        self._moves = moves
        #: By unit, the machines on which it may still be reclaimed, as bits; listed when it is first asked to give.
        self._places: dict[Unit, int] = {}
        #: By party, its keys with a number of processes of a shape more; dropped when its planned use changes.
        self._keys: dict[Party, dict[tuple[Shape, int], float]] = {}
        units = (unit for app in apps for unit in app.units.values())
        self._givers = [
            (-self.predict_key(unit, -1), unit.turn, unit)
            for unit in units
            if (unit.held or unit.claimed) and _can_give(unit)
        ]
        heapify(self._givers)
        #: Machines on which there is nothing for a party's units of a shape and a priority, as bits.
        self._vain: dict[tuple[Party, Group, Shape, int], int] = {}
        #: The machine of the last reservation, on which there may be room for more.
        self._latest = 0

    def predict_key(self, unit: Unit, count: int) -> float:
        """Return the fairness key that ``unit``'s owner would have with ``count`` more of its processes.

        All pending reservations and reclaims are treated as completed.
        """
        keys = self._keys.get(unit.party)
        if keys is None:
            keys = self._keys[unit.party] = {}
        key = keys.get((unit.shape, count))
        if key is None:
            use = _predict_use(unit.party)
            add(use, unit.shape, count)
            key = keys[unit.shape, count] = self._compute_key(unit.party, use)
        return key

    def _list_places(self, unit: Unit) -> int:
        places = self._places.get(unit)
        if places is None:
            bits, requested = self._accounting.index.bits, unit.requested
            places = sum([bits[index] for index, count in unit.held.items() if count > requested.get(index, 0)])
            places |= sum([bits[index] for index in unit.claimed])
            places = self._places[unit] = places & self._accounting.index.open
        return places

    def _compute_key(self, party: Party, use: list[int]) -> float:
        used, party.used = party.used, use
        try:
            return self._policy.key(party)
        finally:
            party.used = used

    def reclaim_one(self, unit: Unit) -> Machine | None:
        """Reclaim and reserve room for one more process of ``unit``, and return the machine.

        Returns None if no application, user or quota group with a larger share can give up resources.
        """
        minimum = self.predict_key(unit, 1)
        if minimum == self.predict_key(unit, 0):
            # The key does not depend on the use: parties with equal keys would reclaim from each other for ever.
            minimum = math.nextafter(minimum, math.inf)
        aside = []
        machine = None
        while self._givers and machine is None:
            before, turn, other = self._givers[0]
            kept = -self.predict_key(other, -1)
            if kept != before:
                # The others' keys only fall.
                heapreplace(self._givers, (kept, turn, other))
                continue
            if -kept < minimum:
                break
            if self._may_reclaim(unit, other):
                machine = self._find(unit, other, minimum)
            if machine is None:
                heappop(self._givers)
                if self._places.get(other, 1):
                    aside.append((before, turn, other))
        for entry in aside:
            heappush(self._givers, entry)
        return machine

    @staticmethod
    def _may_reclaim(unit: Unit, other: Unit) -> bool:
        has_right = other.group is unit.group or other.group.over_minimum()
        return has_right and other.party is not unit.party and other.priority <= unit.priority

    def _find(self, unit: Unit, other: Unit, minimum: float) -> Machine | None:
        """Reserve room for one more process of ``unit`` on a machine that runs ``other``, chosen round-robin."""
        kind = (unit.party, unit.group, unit.shape, unit.priority)
        while among := self._list_places(other) & ~unit.avoid & ~self._vain.get(kind, 0):
            # The next machine in turn.
            among = among >> self._latest << self._latest or among
            bit = among & -among
            machine = self._machines[bit.bit_length() - 1]
            given, has_more_room = self._choose_victims(unit, other, machine, minimum)
            if given is None:
                self._vain[kind] = self._vain.get(kind, 0) | bit
                continue
            for giver, count in given.items():
                if cancelled := min(count, _count_claims(giver, unit, machine)):
                    self._accounting.claim(giver, machine, -cancelled)
                if count > cancelled:
                    self._accounting.request_return(giver, machine, count - cancelled)
                    self._moves.add(giver, machine.index, cancelled - count, "fairness")
                self._keys.pop(giver.party, None)
                if giver in self._places and not _count_staying(giver, machine) and machine.index not in giver.claimed:
                    self._places[giver] &= ~bit
            self._accounting.claim(unit, machine, 1)
            self._keys.pop(unit.party, None)
            # Stay on this machine if it has room for another unit; else advance to the next machine.
            self._latest = machine.index + (not has_more_room)
            return machine
        return None

    def _choose_victims(
        self, unit: Unit, first: Unit, machine: Machine, minimum: float
    ) -> tuple[dict[Unit, int] | None, bool]:
        """Return the processes to reclaim on a machine so that one more process of ``unit`` fits, and whether two do.

        Processes of ``first`` are reclaimed before any others. None means that not enough can be reclaimed.
        """
        if machine.is_reserved_against(unit):
            return None, False
        ending = machine.count_ending()
        short = machine.compute_shortfall(unit.shape, ending)
        over = unit.group.compute_excess_over_maximum(unit.shape)
        spare = {unit.group: over}
        uses: dict[Party, list[int]] = {}
        given: dict[Unit, int] = {}
        for other in self._list_donors(unit, first, machine) if max(*short, *over) > 0 else ():
            above = spare.get(other.group) or spare.setdefault(other.group, other.group.compute_usage_above_minimum())
            is_first = other.party not in uses
            use = uses.get(other.party) or uses.setdefault(other.party, _predict_use(other.party))
            for _ in range(_count_staying(other, machine) + _count_claims(other, unit, machine)):
                if not _relieves(other, unit, short, over):
                    break
                add(use, other.shape, -1)
                key, is_first = self.predict_key(other, -1) if is_first else self._compute_key(other.party, use), False
                if key < minimum or (other.group is not unit.group and not _may_take(unit, other, above)):
                    add(use, other.shape, 1)
                    break
                for dimension, amount in other.shape.needs:
                    short[dimension] -= amount
                    above[dimension] -= amount
                given[other] = given.get(other, 0) + 1
                if machine.get_gpu_demand(unit):
                    ending[other] = ending.get(other, 0) + 1
                    short = machine.compute_shortfall(unit.shape, ending)
            if max(*short, *over) <= 0:
                break
        if max(*short, *over) > 0:
            return None, False
        if len(given) > 1:
            given = VictimSearch(unit, machine).drop_unnecessary(given)
            short = machine.compute_shortfall(unit.shape, Counter(machine.count_ending()) + Counter(given))
        return given, unit.shape.fit([-amount for amount in short]) > 0

    def _list_donors(self, unit: Unit, first: Unit, machine: Machine) -> Iterator[Unit]:
        """Yield ``first``, then the other units on ``machine`` that may give to ``unit``, the best served first."""
        yield first
        others = [
            other
            for other in {**machine.units, **machine.claims}
            if other is not first and _can_give(other) and self._may_reclaim(unit, other)
        ]
        yield from sorted(others, key=lambda donor: -self.predict_key(donor, -1))


def _can_give(unit: Unit) -> bool:
    return unit.number != MASTER and not unit.is_gang


def _may_take(unit: Unit, giver: Unit, above: Sequence[int]) -> bool:
    """Whether ``unit`` may have a process of another group, which is ``above`` its minimum by these amounts.

    Only a request within its own group's minimum, which could preempt it, gets a process that is partly guaranteed.
    """
    if max(above) <= 0:
        return False
    after = list(above)
    add(after, giver.shape, -1)
    return not giver.group.is_deficit(after) or unit.group.count_entitled(unit.shape) > 0


def _relieves(giver: Unit, unit: Unit, short: Sequence[int], over: Sequence[int]) -> bool:
    """Whether ending one process of ``giver`` frees a resource that ``unit`` is missing.

    ``short``: what is missing on the machine; ``over``: by how much the group of ``unit`` would exceed its maximum.
    """
    same_group = giver.group is unit.group
    return any(short[place] > 0 or (same_group and over[place] > 0) for place, _ in giver.shape.needs)


def _count_staying(unit: Unit, machine: Machine) -> int:
    """Return how many processes of ``unit`` on ``machine`` are granted and not being reclaimed."""
    return unit.held.get(machine.index, 0) - unit.requested.get(machine.index, 0)


def _count_claims(giver: Unit, unit: Unit, machine: Machine) -> int:
    """Return how many reservations of ``giver`` on ``machine`` may go to ``unit``; none where GPUs were assigned."""
    return 0 if machine.get_gpu_demand(unit) else giver.claimed.get(machine.index, 0)


def _predict_use(party: Party) -> list[int]:
    """Return an application's, user's or group's usage once pending reservations and releases complete."""
    return [used + change for used, change in zip(party.used, party.changing, strict=True)]
