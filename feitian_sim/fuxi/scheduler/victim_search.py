"""Chooses the victims that make room for one process on one machine. It changes nothing.

Victims are taken in order until the process fits. Then each is spared again if the others suffice, the last first, as in
Kubernetes (``selectVictimsOnNode``). A gang is one victim, and counts with its processes on all machines.

A group gives only while it borrows. That makes the choice a knapsack problem, so the search backtracks.
"""

import math
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from feitian_sim.fuxi.scheduler.allocations import Machine, Unit, sum_counts
from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.quota import Group, add

#: The number of victims of each unit: processes on the machine, or 1 for a whole gang.
type Victims = dict[Unit, int]

#: Below all priorities.
NO_VICTIM = -(1 << 62)
#: A search gives up after this many dead ends, since its worst case is exponential.
_MAX_DEAD_ENDS = 50


class Cost(NamedTuple):
    """The harm of a preemption, as a sort key."""

    #: Whether another group falls below its minimum.
    breaks_guarantee: bool
    #: The highest priority of a victim.
    priority: int
    #: The number of processes that end, on all machines.
    processes: int


def count_processes(unit: Unit) -> int:
    """Return how many processes end if one of ``unit`` is preempted."""
    return sum_counts(unit.held) if unit.is_gang else 1


class VictimSearch:
    """The search for one more process of ``unit`` on ``machine``."""

    def __init__(self, unit: Unit, machine: Machine) -> None:
        self._unit = unit
        self._machine = machine
        self._ending = machine.count_ending()
        self._short = machine.compute_shortfall(unit.shape, self._ending)
        self._over = unit.group.compute_excess_over_maximum(unit.shape)

    def suffices(self, victims: Victims) -> bool:
        """Whether the process fits on the machine and within its group's maximum once ``victims`` have ended."""
        return not self._list_missing(victims)

    def choose(self, candidates: Sequence[Unit]) -> Victims | None:
        """Return victims of which none is unnecessary, or None. ``candidates`` are in preemption order."""
        for may_break_guarantee in (False, True):
            for priority in sorted({other.priority for other in candidates}):
                lowest = [other for other in candidates if other.priority <= priority]
                victims = self._choose_among(lowest, may_break_guarantee)
                if victims is not None:
                    return victims
        return None

    def compute_cost(self, victims: Victims) -> Cost:
        """Return the harm of preempting ``victims``."""
        return Cost(
            breaks_guarantee=any(group.is_deficit(above) for group, above in self._sum_borrowed(victims).items()),
            priority=max((other.priority for other in victims), default=NO_VICTIM),
            processes=sum(count * count_processes(other) for other, count in victims.items()),
        )

    def _choose_among(self, candidates: Sequence[Unit], may_break_guarantee: bool) -> Victims | None:
        if not self.suffices(self._take_all(candidates)) or self._is_hopeless(candidates, may_break_guarantee):
            return None
        victims = self._search(candidates, may_break_guarantee)
        if victims is not None and all(count_processes(other) == 1 for other in victims):
            return victims
        # The order of the policy has led to a gang, or to too many dead ends.
        choices = [victims] if victims is not None else []
        choices += [{other: 1} for other in candidates if self.suffices({other: 1})]
        by_size = sorted(candidates, key=lambda other: (count_processes(other), -self._measure_relief(other)))
        if by_size != candidates and (fewer := self._search(by_size, may_break_guarantee)) is not None:
            choices.append(fewer)
        allowed = [choice for choice in choices if self._is_allowed(choice, may_break_guarantee)]
        return min(allowed, key=self.compute_cost, default=None)

    def _is_hopeless(self, candidates: Sequence[Unit], may_break_guarantee: bool) -> bool:
        """Whether other groups surely borrow too little. That is common, and the search is slow to find it out."""
        by_group: dict[Group, list[Unit]] = {}
        for other in candidates:
            by_group.setdefault(other.group, []).append(other)
        if self._unit.group in by_group or (self._machine.get_gpu_demand(self._unit) and self._machine.has_shared_gpus()):
            return False
        return any(
            sum(self._bound_freed(units, dimension, may_break_guarantee) for units in by_group.values()) < short
            for dimension, _ in self._unit.shape.needs
            if (short := self._short[dimension]) > 0
        )

    def _bound_freed(self, units: Sequence[Unit], dimension: int, may_break_guarantee: bool) -> float:
        """Return an upper bound of what ``units`` of one group may free in ``dimension``: a fractional knapsack."""
        gains = [other.shape.vector[dimension] * self._count_here(other) for other in units]
        bound = 0
        for borrowed_in, borrowed in enumerate(units[0].group.compute_usage_above_minimum()):
            if borrowed <= 0:
                continue
            losses = [other.shape.vector[borrowed_in] * count_processes(other) for other in units]
            if not all(losses):
                return math.inf
            # Something must remain borrowed if a last victim is to follow.
            budget = borrowed - 1 if may_break_guarantee else borrowed
            budget -= budget % math.gcd(*losses)
            bound = max(bound, *(budget * gain // loss for gain, loss in zip(gains, losses, strict=True)))
        return bound + max(gains) if may_break_guarantee else bound

    def _search(self, candidates: Sequence[Unit], may_break_guarantee: bool) -> Victims | None:
        """Search depth first: take one more victim of the candidate at ``place``, or else pass on to the next."""
        available = self._take_all(candidates)
        stack: list[tuple[int, Victims]] = [(0, {})]
        visited: set[object] = set()
        dead_ends = 0
        while stack and dead_ends < _MAX_DEAD_ENDS:
            place, victims = stack.pop()
            missing = self._list_missing(victims)
            if not missing:
                return self.drop_unnecessary(victims)
            if place == len(candidates):
                dead_ends += 1
                continue
            other = candidates[place]
            taken = victims.get(other, 0)
            if dead_ends:
                state = (place, taken, self._summarize(victims))
                if state in visited:
                    continue
                visited.add(state)
            stack.append((place + 1, victims))
            if taken < available[other] and any(other.shape.vector[dimension] for dimension in missing):
                more = victims | {other: taken + 1}
                if self._is_allowed(more, may_break_guarantee):
                    stack.append((place, more))
        return None

    def drop_unnecessary(self, victims: Victims) -> Victims:
        """Return ``victims`` without those that the others make unnecessary, sparing high priorities first."""
        victims = dict(victims)
        last_first = reversed(victims)
        for other in sorted(last_first, key=lambda victim: -victim.priority):
            while victims[other] and self.suffices(victims | {other: victims[other] - 1}):
                victims[other] -= 1
        return {other: count for other, count in victims.items() if count}

    def _take_all(self, candidates: Iterable[Unit]) -> Victims:
        return {other: 1 if other.is_gang else other.held[self._machine.index] for other in candidates}

    def _count_here(self, other: Unit) -> int:
        """Return how many processes one victim of ``other`` has on the machine."""
        return other.held[self._machine.index] if other.is_gang else 1

    def _measure_relief(self, other: Unit) -> float:
        """Return the fraction of the shortfall that a process of ``other`` frees, in its worst resource."""
        amounts = zip(other.shape.vector, self._short, strict=True)
        return min([1.0, *(amount / short for amount, short in amounts if short > 0)])

    def _summarize(self, victims: Victims) -> object:
        """Return a key that is equal for victims that free the same resources."""
        counts: Counter[tuple[Group, Shape, int, int]] = Counter()
        for other, count in victims.items():
            counts[other.group, other.shape, self._count_here(other), count_processes(other)] += count
        return frozenset(counts.items())

    def _list_missing(self, victims: Victims) -> list[int]:
        """Return the dimensions in which the process does not fit yet."""
        unit = self._unit
        short = list(self._short)
        over = list(self._over)
        for other, count in victims.items():
            add(short, other.shape, -count * self._count_here(other))
            if other.group is unit.group and unit.group.maximum is not None:
                add(over, other.shape, -count * count_processes(other))
        if victims and self._machine.get_gpu_demand(unit):
            # Shares of different GPUs do not add up.
            ending = Counter({other: count * self._count_here(other) for other, count in victims.items()})
            short = self._machine.compute_shortfall(unit.shape, ending + Counter(self._ending))
        return [dimension for dimension, _ in unit.shape.needs if short[dimension] > 0 or over[dimension] > 0]

    def _sum_borrowed(self, victims: Victims) -> dict[Group, list[int]]:
        """Return what each other group that loses ``victims`` then has above its minimum."""
        borrowed: dict[Group, list[int]] = {}
        for other, count in victims.items():
            if other.group is not self._unit.group:
                if other.group not in borrowed:
                    borrowed[other.group] = other.group.compute_usage_above_minimum()
                add(borrowed[other.group], other.shape, -count * count_processes(other))
        return borrowed

    def _is_allowed(self, victims: Victims, may_break_guarantee: bool) -> bool:
        """Whether each other group still borrows before its last victim ends, and keeps its minimum if it must."""
        for group, above in self._sum_borrowed(victims).items():
            if not may_break_guarantee and group.is_deficit(above):
                return False
            if not any(_borrows_with(other, above) for other in victims if other.group is group):
                return False
        return True


def _borrows_with(victim: Unit, above: Sequence[int]) -> bool:
    before = list(above)
    add(before, victim.shape, count_processes(victim))
    return max(before) > 0
