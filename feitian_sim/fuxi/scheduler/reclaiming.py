"""Reclaiming: parties above their fair share are requested to return units to those below.

The fairness policy compares parties (applications, users or groups) by a key, such as the dominant share. The waiting
party with the smallest key gets one more unit from the party with the largest, as long as the donor's key stays at or
above the receiver's. This is repeated until nothing changes. So the allocation is that of progressive filling (Ghodsi et
al., NSDI 2011, algorithm 1), whichever application came first, as far as the units fit on the machines.

Nothing is preempted. An application is requested to end workers between two instances, so that no work is lost, and keeps
the units until then (:attr:`.allocations.Unit.requested`). The freed resources are reserved for the unit for which they
were reclaimed. Units of higher priority, application masters, and usage within a group's minimum are spared.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from heapq import heapify, heappop, heappush, heapreplace

from feitian_sim.fuxi.scheduler.allocations import Accounting, Machine, Moves, Unit, total
from feitian_sim.fuxi.scheduler.fairness import FairnessPolicy, Party
from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.quota import Group, add

_MASTER = 0


def reclaim(accounting: Accounting, policy: FairnessPolicy, waiting: Iterable[Unit], moves: Moves) -> list[Machine]:
    """Reclaim resources for requests below their fair share; return the machines with new reservations."""
    needs = [(unit, left) for unit in waiting if (left := unit.wanted - total(unit.claimed))]
    if not needs:
        return []
    giving = _Reclaimable(accounting, policy, moves)
    takers = [(-unit.priority, giving.key(unit, 0), unit.turn, unit, left) for unit, left in needs]
    heapify(takers)
    touched: dict[Machine, None] = {}
    while takers:
        _, _, turn, unit, left = heappop(takers)
        machine = giving.reclaim_one(unit) if left else None
        # If there is nothing for it now, there is nothing later: it becomes no poorer, and the others no richer.
        if machine is not None:
            touched[machine] = None
            heappush(takers, (-unit.priority, giving.key(unit, 0), turn, unit, left - 1))
    return list(touched)


class _Reclaimable:
    """The allocations that can be reclaimed for fairness, those of the best-served owners first."""

    def __init__(self, accounting: Accounting, policy: FairnessPolicy, moves: Moves) -> None:
        self._machines = accounting.machines
        self._accounting = accounting
        self._policy = policy
        self._moves = moves
        #: By unit, the machines on which it may still be reclaimed, as bits.
        self._places: dict[Unit, int] = {}
        for machine in accounting.machines:
            for unit in machine.units if machine.up and not machine.closed else ():
                if unit.number != _MASTER and _staying(unit, machine):
                    self._places[unit] = self._places.get(unit, 0) | 1 << machine.index
        self._givers = [(-self.key(unit, -1), unit.turn, unit) for unit in self._places]
        heapify(self._givers)
        #: Machines on which there is nothing for a party's units of a shape and a priority, as bits.
        self._vain: dict[tuple[Party, Group, Shape, int], int] = {}
        #: The machine of the last reservation, on which there may be room for more.
        self._latest = 0

    def key(self, unit: Unit, count: int) -> float:
        """Return the fairness key that ``unit``'s owner would have with ``count`` more of its processes.

        All pending reservations and reclaims are treated as completed.
        """
        use = _planned_use(unit.party)
        add(use, unit.shape, count)
        return self._key(unit.party, use)

    def _key(self, party: Party, use: list[int]) -> float:
        return self._policy.key(Party(party.name, use, party.totals, party.minimum))

    def reclaim_one(self, unit: Unit) -> Machine | None:
        """Reclaim and reserve room for one more process of ``unit``, and return the machine.

        Returns None if no application, user or quota group with a larger share can give up resources.
        """
        minimum = self.key(unit, 1)
        aside = []
        machine = None
        while self._givers and machine is None:
            before, turn, other = self._givers[0]
            kept = -self.key(other, -1)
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
                if self._places[other]:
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
        while among := self._places[other] & ~unit.avoid & ~self._vain.get(kind, 0):
            # The next machine in turn.
            among = among >> self._latest << self._latest or among
            bit = among & -among
            machine = self._machines[bit.bit_length() - 1]
            given = self._needed(unit, other, machine, minimum)
            if given is None:
                self._vain[kind] = self._vain.get(kind, 0) | bit
                continue
            for giver, count in given.items():
                self._accounting.request_return(giver, machine, count)
                self._moves.add(giver, machine.index, -count, "fairness")
                if not _staying(giver, machine):
                    self._places[giver] &= ~bit
            self._accounting.claim(unit, machine, 1)
            # Stay on this machine if it has room for another unit; else advance to the next machine.
            self._latest = machine.index + (not unit.shape.fit(machine.coming()))
            return machine
        return None

    def _needed(self, unit: Unit, first: Unit, machine: Machine, minimum: float) -> dict[Unit, int] | None:
        """Return the processes to reclaim on a machine so that one more process of ``unit`` fits, or None.

        Processes of ``first`` are reclaimed before any others. None means that not enough can be reclaimed.
        """
        ending = machine.ending()
        short = machine.missing(unit.shape, ending)
        over = unit.group.over_maximum(unit.shape)
        spare = {unit.group: over}
        uses: dict[Party, list[int]] = {}
        given: dict[Unit, int] = {}
        others = [
            candidate
            for candidate in machine.units
            if candidate in self._places and candidate is not first and self._may_reclaim(unit, candidate)
        ]
        others.sort(key=lambda donor: -self.key(donor, -1))
        for other in (first, *others):
            above = spare.setdefault(other.group, other.group.above_minimum())
            use = uses.setdefault(other.party, _planned_use(other.party))
            for _ in range(_staying(other, machine)):
                if not _relieves(other, unit, short, over):
                    break
                add(use, other.shape, -1)
                if self._key(other.party, use) < minimum or (other.group is not unit.group and max(above) <= 0):
                    add(use, other.shape, 1)
                    break
                for dimension, amount in other.shape.needs:
                    short[dimension] -= amount
                    above[dimension] -= amount
                given[other] = given.get(other, 0) + 1
                if machine.gpu_of(unit):
                    ending[other] = ending.get(other, 0) + 1
                    short = machine.missing(unit.shape, ending)
        return given if max(*short, *over) <= 0 else None


def _relieves(giver: Unit, unit: Unit, short: Sequence[int], over: Sequence[int]) -> bool:
    """Whether ending one process of ``giver`` frees a resource that ``unit`` is missing.

    ``short``: what is missing on the machine; ``over``: by how much the group of ``unit`` would exceed its maximum.
    """
    same_group = giver.group is unit.group
    return any(short[place] > 0 or (same_group and over[place] > 0) for place, _ in giver.shape.needs)


def _staying(unit: Unit, machine: Machine) -> int:
    """Return how many processes of ``unit`` on ``machine`` are granted and not being reclaimed."""
    return unit.held.get(machine.index, 0) - unit.requested.get(machine.index, 0)


def _planned_use(party: Party) -> list[int]:
    """Return an application's, user's or group's usage once pending reservations and releases complete."""
    return [used + change for used, change in zip(party.used, party.changing, strict=True)]
