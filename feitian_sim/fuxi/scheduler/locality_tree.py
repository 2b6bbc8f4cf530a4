"""The locality tree: units wait at machines, at racks and at the cluster (Fuxi, VLDB 2014, sec. 3.3).

A unit with unmet demand waits at the cluster, and also at every machine and rack that it prefers. Resources freed on a
machine are offered to three queues: the machine's, its rack's, the cluster's. Units are served in this order: first those
within their group's minimum quota; then by priority; then the machine's queue before the rack's before the cluster's;
then by the fairness policy's key; then by waiting time. :mod:`.wait_queue` explains how a queue finds the first unit
without scanning all of them. Gangs, and masters that are not admitted, wait in two more queues of the cluster only.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

from feitian_sim.fuxi.scheduler.allocations import ELASTIC, App, Machine, Unit
from feitian_sim.fuxi.scheduler.fairness import FairnessPolicy, Party
from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.quota import Group
from feitian_sim.fuxi.scheduler.wait_queue import Order, WaitQueue

MACHINE, RACK, CLUSTER = 0, 1, 2

_Standing = tuple[int, int, float, tuple[int, int, int, int]]


@dataclass(slots=True, eq=False)
class Queue:
    """The resource requests that wait for one machine, one rack or the whole cluster."""

    node: int
    level: int
    wait_queues: dict[tuple[Group, Party | None], WaitQueue] = field(default_factory=dict)


def can_grant(unit: Unit, machine: Machine) -> bool:
    """Return whether ``machine`` and the quota of ``unit`` have room for one more of its processes."""
    room = unit.group.count_room(unit.shape)
    return (room is None or room > 0) and machine.fit(unit.shape, machine.open_free()) > 0


class LocalityTree:
    """The queues of all machines and racks and of the cluster."""

    def __init__(self, racks: list[int], policy: FairnessPolicy, several_groups: bool, totals: Sequence[int]) -> None:
        self.policy = policy
        self._totals = totals
        self._rack_of = racks
        self._machines = len(racks)
        self._several_groups = several_groups
        self._order = Order(policy.key, policy.parties in ("app", "task"))
        #: Whether wait queues are compared by the policy's key.
        self._compared = policy.parties != "nothing"
        self._by_user = policy.parties == "user"
        self._top = len(racks) + (max(racks) + 1 if racks else 0)
        self._queues: dict[int, Queue] = {}
        #: The queues of the cluster, by :attr:`Unit.queue`.
        self.queues = [Queue(self._top + number, CLUSTER) for number in range(3)]
        self._queues.update({queue.node: queue for queue in self.queues})

    def rerank(self) -> None:
        """Invalidate all cached fairness keys, because the cluster's total capacity or the ages have changed."""
        self._order.epoch += 1

    def settle(self, unit: Unit, preferences_changed: bool = True) -> None:
        """Update which queues a request waits in, after its count or its locality preferences have changed."""
        if not unit.wanted:
            if unit.preferred_machines or unit.preferred_racks:
                unit.forget_preferences()
            if unit.entries:
                self.leave(unit)
            return
        top = self._top + unit.queue
        if not preferences_changed and top in unit.entries:
            return
        nodes: dict[int, None] = {}
        if unit.queue == ELASTIC:
            nodes = dict.fromkeys(unit.preferred_machines)
            nodes.update(dict.fromkeys(self._machines + rack for rack in unit.preferred_racks))
        nodes[top] = None
        for node in [node for node in unit.entries if node not in nodes]:
            self._leave(unit, node)
        for node in nodes:
            if node not in unit.entries:
                self._enter(unit, node)

    def leave(self, unit: Unit) -> None:
        """Remove a resource request from all queues."""
        for node in list(unit.entries):
            self._leave(unit, node)

    def deduct_preferences(self, unit: Unit, machine: int, count: int) -> None:
        """Deduct ``count`` grants on ``machine`` from a request's machine and rack preferences."""
        if unit.preferred_machines:
            self._fulfil(unit, unit.preferred_machines, machine, machine, count)
        if unit.preferred_racks:
            rack = self._rack_of[machine]
            self._fulfil(unit, unit.preferred_racks, rack, self._machines + rack, count)

    def on_key_decreased(self, app: App) -> None:
        """Reposition the waiting requests of an application after its usage or its remaining work has decreased."""
        if self._order.shifting:
            for unit in app.units.values():
                if unit.wanted and self._top + unit.queue in unit.entries:
                    self.queues[unit.queue].wait_queues[self._queue_key(unit)].on_usage_decreased(unit)

    def find_best_for(self, machine: Machine, bit: int) -> tuple[Unit, int] | None:
        """Return (request, locality level) for the next request to serve on ``machine``, or None."""
        if not self.queues[ELASTIC].wait_queues:
            return None
        free = machine.open_free()
        if self._several_groups:
            found = self._find_best_within(machine, bit, free, self._limit_to_minimum)
            if found is not None:
                return found
        return self._find_best_within(machine, bit, free, self._limit_to_maximum)

    def list_rivals(self, first: Unit, machine: Machine) -> list[Unit]:
        """Return the other requests that fit on ``machine`` and equal ``first`` by quota and priority, in order."""
        rank = self.compute_precedence(first)[:2]
        rivals = [
            unit
            for unit in self.list_waiting_in(ELASTIC)
            if unit is not first and unit.wanted and not unit.avoid >> machine.index & 1
            if can_grant(unit, machine) and self.compute_precedence(unit)[:2] == rank
        ]
        rivals.sort(key=self.compute_precedence)
        rivals.sort(
            key=lambda unit: (machine.index not in unit.preferred_machines, machine.rack not in unit.preferred_racks)
        )
        return rivals

    def find_best_anywhere(
        self, with_room: Callable[[Shape], int], maximum: Sequence[int], group: Group | None, queue: int = ELASTIC
    ) -> Unit | None:
        """Return the first waiting request that fits on some machine and needs at most ``maximum`` resources.

        If ``group`` is given, only requests of that quota group are considered.
        """
        wait_queues = [
            wait_queue
            for wait_queue in self.queues[queue].wait_queues.values()
            if group is None or wait_queue.group is group
        ]
        for limit in (
            (self._limit_to_minimum, self._limit_to_maximum) if self._several_groups else (self._limit_to_maximum,)
        ):
            best: Unit | None = None
            first: _Standing | None = None
            for wait_queue in wait_queues:
                within = limit(wait_queue.group, maximum)
                unit = wait_queue.find_best(within, 0, with_room) if within is not None else None
                if unit is not None:
                    standing = self._rank(unit, CLUSTER)
                    if first is None or standing < first:
                        best, first = unit, standing
            if best is not None:
                return best
        return None

    def find_first(self, queue: int, group: Group | None = None) -> Unit | None:
        """Return the first request in a queue of the cluster for which its quota has room, whether it fits or not."""
        return self.find_best_anywhere(lambda shape: -1, self._totals, group, queue)

    def compute_precedence(self, unit: Unit) -> tuple[Any, ...]:
        """Return the sort key of a waiting request; the smallest key is served first."""
        guaranteed = not self._several_groups or unit.group.count_guaranteed(unit.shape) > 0
        return (not guaranteed, *self._rank(unit, CLUSTER))

    def list_waiting(self) -> Iterator[Unit]:
        """Yield all waiting resource requests."""
        for queue in range(len(self.queues)):
            yield from self.list_waiting_in(queue)

    def list_waiting_in(self, queue: int) -> Iterator[Unit]:
        """Yield the requests in one queue of the cluster."""
        for wait_queue in self.queues[queue].wait_queues.values():
            yield from wait_queue.list_units()

    def _find_best_within(
        self,
        machine: Machine,
        bit: int,
        free: Sequence[int],
        limit: Callable[[Group, Sequence[int]], Sequence[int] | None],
    ) -> tuple[Unit, int] | None:
        best: tuple[Unit, int] | None = None
        first: _Standing | None = None
        for node in (machine.index, self._machines + machine.rack, self._top):
            queue = self._queues.get(node)
            if queue is None:
                continue
            for wait_queue in queue.wait_queues.values():
                within = limit(wait_queue.group, free)
                unit = wait_queue.find_best(within, bit) if within is not None else None
                if unit is not None:
                    standing = self._rank(unit, queue.level)
                    if first is None or standing < first:
                        best, first = (unit, queue.level), standing
        return best

    def _rank(self, unit: Unit, level: int) -> _Standing:
        return (-unit.priority, level, self.compute_fairness_key(unit), unit.turn)

    def compute_fairness_key(self, unit: Unit) -> float:
        """The fairness key of the party of ``unit``."""
        if self._order.shifting:
            return self._order.get_key(unit.party)
        return self.policy.key(unit.party) if self._compared else 0.0

    @staticmethod
    def _limit_to_minimum(group: Group, free: Sequence[int]) -> Sequence[int] | None:
        """Limit ``free`` to the group's unused guaranteed quota; return None if nothing remains."""
        if any(group.firm_claims):
            free = LocalityTree._limit_to_maximum(group, free)
        within = [
            there if there < sure - used else sure - used
            for there, sure, used in zip(free, group.minimum, group.used, strict=True)
        ]
        return within if max(within) > 0 else None

    @staticmethod
    def _limit_to_maximum(group: Group, free: Sequence[int]) -> Sequence[int]:
        """Limit ``free`` to the group's maximum quota, and mark the group as ``capped`` if the limit applies."""
        if group.maximum is None:
            return free
        binds = False
        within = []
        for there, allowed in zip(free, group.compute_room_below_maximum(), strict=True):
            if allowed < there:
                binds = True
                there = allowed
            within.append(there)
        if binds:
            group.capped = True
        return within

    def _fulfil(self, unit: Unit, preferred: dict[int, int], place: int, node: int, count: int) -> None:
        left = preferred.get(place)
        if left is None:
            return
        if left > count:
            preferred[place] = left - count
            return
        del preferred[place]
        if preferred is unit.preferred_machines:
            unit.prefer(place, False)
        if node in unit.entries:
            self._leave(unit, node)

    def _queue_key(self, unit: Unit) -> tuple[Group, Party | None]:
        return (unit.group, unit.party if self._by_user else None)

    def _enter(self, unit: Unit, node: int) -> None:
        queue = self._queues.get(node)
        if queue is None:
            level = MACHINE if node < self._machines else RACK
            queue = self._queues[node] = Queue(node, level)
        key = self._queue_key(unit)
        wait_queue = queue.wait_queues.get(key)
        if wait_queue is None:
            wait_queue = queue.wait_queues[key] = WaitQueue(node, unit.group, self._order, node >= self._top)
        wait_queue.enter(unit)

    def _leave(self, unit: Unit, node: int) -> None:
        queue = self._queues[node]
        key = self._queue_key(unit)
        wait_queue = queue.wait_queues[key]
        wait_queue.leave(unit)
        if not wait_queue.live:
            del queue.wait_queues[key]
            if not queue.wait_queues and node < self._top:
                del self._queues[node]
