"""Wait queues of resource requests, grouped by shape, so that only the heads of a few groups are compared.

A :class:`ShapeQueue` holds the units that request the same resource vector. It is a heap whose entries may be stale: an
entry is valid while its unit refers to it. A :class:`WaitQueue` holds the shape queues of one quota group (and of one
user, where the fairness policy compares users). The shapes that fit into freed resources are found by a few intersections
of bit sets, with a bit for each shape queue, on ladders as in :mod:`.free_index`. The first unit is found in a list of
the shape queues in order of their heads.

Keys change while units wait, where applications are compared by their usage. A key that has risen is corrected when it
comes to the front, since the stale key is too small. A key that has fallen gets a new entry at once.
"""

from bisect import bisect_left, bisect_right, insort
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from heapq import heapify, heappop, heappush, heapreplace

from feitian_sim.fuxi.scheduler.allocations import Entry, Unit
from feitian_sim.fuxi.scheduler.fairness import Party
from feitian_sim.fuxi.scheduler.free_index import Shape, list_machines_in_mask
from feitian_sim.fuxi.scheduler.quota import Group

#: The place of a unit in its wait queue: negated priority, the party's key, its turn.
Rank = tuple[int, float, tuple[int, int, int, int]]
#: A wait queue with up to _FEW shape queues scans them all. At machines and racks, of which there are many, the threshold
#: is _TIMES_MORE times higher, since ladders have to be built before they save anything.
_FEW = 6
_TIMES_MORE = 8


class Order:
    """Computes the sort keys of waiting requests, including fairness keys that change during the wait."""

    __slots__ = ("_policy_key", "epoch", "serial", "shifting")

    def __init__(self, key: Callable[[Party], float], shifting: bool) -> None:
        self._policy_key = key
        #: Whether applications are compared, so that keys within a shape queue change.
        self.shifting = shifting
        self.serial = 0
        #: Changes when all keys do, because the cluster has become larger or smaller.
        self.epoch = 0

    def get_key(self, party: Party) -> float:
        """Return the cached fairness key of an application, user or quota group, recomputing it if stale."""
        if party.known is None or party.epoch != self.epoch:
            party.known = self._policy_key(party)
            party.epoch = self.epoch
        return party.known

    def create_entry(self, unit: Unit) -> Entry:
        """Create a heap entry for a waiting request."""
        self.serial += 1
        key = self.get_key(unit.party) if self.shifting else 0.0
        return (-unit.priority, key, unit.turn, self.serial, unit)


@dataclass(slots=True, eq=False)
class ShapeQueue:
    """A priority queue of the waiting requests that need the same resource vector."""

    node: int
    shape: Shape
    slot: int
    heap: list[Entry] = field(default_factory=list)
    #: Number of valid entries.
    live: int = 0
    #: The rank of its head in the wait queue's order; None while it is not in it.
    standing: Rank | None = None

    def push(self, entry: Entry) -> None:
        """Add a heap entry, replacing any earlier entry of the same request."""
        if len(self.heap) > 2 * self.live + 16:
            self.heap = [old for old in self.heap if old[4].entries.get(self.node) is old]
            heapify(self.heap)
        entry[4].entries[self.node] = entry
        heappush(self.heap, entry)

    def peek_head(self, order: Order) -> Entry | None:
        """Return the heap entry of the first request, or None if the queue is empty."""
        heap, node = self.heap, self.node
        while heap:
            entry = heap[0]
            unit = entry[4]
            if unit.entries.get(node) is not entry:
                heappop(heap)
                continue
            if order.shifting:
                key = order.get_key(unit.party)
                if key != entry[1]:
                    entry = (entry[0], key, entry[2], entry[3], unit)
                    unit.entries[node] = entry
                    heapreplace(heap, entry)
                    if heap[0] is not entry:
                        continue
            return entry
        return None

    def find_first(self, order: Order, places: int) -> Entry | None:
        """Return the entry of the first request that accepts at least one machine in the bit set ``places``."""
        entry = self.peek_head(order)
        if entry is None or not entry[4].avoid or places & ~entry[4].avoid:
            return entry
        skipped_entries: list[Entry] = []
        while entry is not None and not places & ~entry[4].avoid:
            skipped_entries.append(heappop(self.heap))
            entry = self.peek_head(order)
        for skipped in skipped_entries:
            heappush(self.heap, skipped)
        return entry

    def scan_for_first(self, order: Order, places: int) -> Entry | None:
        """Like ``first``, but scan all requests, for heaps whose keys are not kept up to date."""
        fresh = [order.create_entry(unit) for unit in self.list_units() if not unit.avoid or places & ~unit.avoid]
        return min(fresh, default=None)

    def list_units(self) -> Iterator[Unit]:
        """Yield all queued requests in an arbitrary but deterministic order."""
        for entry in self.heap:
            if entry[4].entries.get(self.node) is entry:
                yield entry[4]

    def renew(self, order: Order) -> None:
        """Recompute all sort keys and rebuild the heap."""
        fresh = []
        for unit in list(self.list_units()):
            unit.entries[self.node] = entry = order.create_entry(unit)
            fresh.append(entry)
        heapify(fresh)
        self.heap = fresh


class _Needs:
    """An index for one resource: ``masks[i]`` is the bit set of queues that need at most ``rungs[i]``."""

    __slots__ = ("masks", "rungs")

    def __init__(self) -> None:
        self.rungs: list[int] = []
        self.masks: list[int] = []

    def add(self, amount: int, bit: int) -> None:
        place = bisect_left(self.rungs, amount)
        if place == len(self.rungs) or self.rungs[place] != amount:
            self.rungs.insert(place, amount)
            self.masks.insert(place, self.masks[place - 1] if place else 0)
        for rung in range(place, len(self.rungs)):
            self.masks[rung] |= bit


class WaitQueue:
    """The resource requests of one quota group that wait for one machine, one rack or the cluster.

    If the fairness policy compares users, each user has a separate queue.
    """

    __slots__ = (
        "_exact",
        "_few",
        "_needs",
        "_order",
        "_queues",
        "_sorted",
        "_used",
        "epoch",
        "group",
        "live",
        "node",
    )

    def __init__(self, node: int, group: Group, order: Order, exact: bool) -> None:
        self.node = node
        self.group = group
        self._order = order
        #: Whether it is notified of keys that fall; if not, all units are scanned.
        self._exact = exact or not order.shifting
        self._few = _FEW if exact else _FEW * _TIMES_MORE
        self._queues: list[ShapeQueue] = []
        self._used: dict[Shape, ShapeQueue] = {}
        #: Shape queues in order of their heads: rank and slot.
        self._sorted: list[tuple[Rank, int]] = []
        self._needs: list[_Needs] | None = None
        #: Number of valid entries.
        self.live = 0
        self.epoch = order.epoch

    def enter(self, unit: Unit) -> None:
        """Add a resource request to the queue."""
        queue = self._used.get(unit.shape)
        if queue is None:
            queue = self._open(unit.shape)
        queue.live += 1
        self.live += 1
        self._push(queue, unit)

    def leave(self, unit: Unit) -> None:
        """Remove a resource request from the queue."""
        del unit.entries[self.node]
        queue = self._used[unit.shape]
        queue.live -= 1
        self.live -= 1
        if not queue.live:
            queue.heap.clear()
            self._set_rank(queue, None)
            if 2 * len(self._sorted) + self._few < len(self._queues):
                self._close_empty()
        elif self._exact:
            entry = queue.peek_head(self._order)
            self._set_rank(queue, entry and entry[:3])

    def on_usage_decreased(self, unit: Unit) -> None:
        """Move a request forward in the queue if its application's fairness key has decreased."""
        queue = self._used[unit.shape]
        if self._order.get_key(unit.party) < unit.entries[self.node][1]:
            self._push(queue, unit)

    def find_best(self, limit: Sequence[int], place: int, room: Callable[[Shape], int] | None = None) -> Unit | None:
        """Return the first request that fits within ``limit`` and accepts the machine whose bit is set in ``place``.

        If ``room`` is given, the request must instead accept at least one of the machines that ``room`` returns for its
        resource vector.
        """
        if self.epoch != self._order.epoch:
            self._renew()
        if not self._exact:
            return self._find_best_among(self._queues, limit, place, room)
        if len(self._queues) <= self._few:
            return self._find_in_rank_order(limit, None, place, room)
        fitting = self._find_fitting(limit)
        if not fitting:
            return None
        if fitting.bit_count() <= self._few:
            return self._find_best_among(
                [self._queues[slot] for slot in list_machines_in_mask(fitting)], limit, place, room
            )
        return self._find_in_rank_order(limit, fitting, place, room)

    def list_units(self) -> Iterator[Unit]:
        """Yield all resource requests in this queue."""
        for queue in self._queues:
            yield from queue.list_units()

    def _find_best_among(
        self, queues: Sequence[ShapeQueue], limit: Sequence[int], place: int, room: Callable[[Shape], int] | None
    ) -> Unit | None:
        best: Entry | None = None
        for queue in queues:
            if not queue.live or not queue.shape.fit(limit):
                continue
            places = place if room is None else room(queue.shape)
            if places:
                entry = (
                    queue.find_first(self._order, places) if self._exact else queue.scan_for_first(self._order, places)
                )
                if entry is not None and (best is None or entry < best):
                    best = entry
        return best and best[4]

    def _find_in_rank_order(
        self, limit: Sequence[int], fitting: int | None, place: int, room: Callable[[Shape], int] | None
    ) -> Unit | None:
        """Search the sub-queues (one per resource vector) in rank order for the first eligible request.

        ``fitting``: the bit set of the sub-queues that fit within ``limit``, or None if it was not computed.
        """
        best: Entry | None = None
        outdated: list[tuple[ShapeQueue, Rank]] = []
        for rank, slot in self._sorted:
            if best is not None and rank > best[:3]:
                break
            queue = self._queues[slot]
            if not (queue.shape.fit(limit) if fitting is None else fitting >> slot & 1):
                continue
            places = place if room is None else room(queue.shape)
            if not places:
                continue
            entry = queue.find_first(self._order, places)
            if self._order.shifting:
                head = queue.peek_head(self._order)
                if head is not None and head[:3] != rank:
                    outdated.append((queue, head[:3]))
            if entry is not None and (best is None or entry < best):
                best = entry
        for queue, head_rank in outdated:
            self._set_rank(queue, head_rank)
        return best and best[4]

    def _find_fitting(self, limit: Sequence[int]) -> int:
        """Return the bit set of sub-queues whose resource vector fits in ``limit``; some may be empty."""
        if self._needs is None:
            self._needs = [_Needs() for _ in limit]
            for queue in self._queues:
                self._note(queue)
        found = -1
        for needs, amount in zip(self._needs, limit, strict=True):
            # A resource that a shape does not need may be missing completely.
            place = bisect_right(needs.rungs, amount if amount > 0 else 0)
            if not place:
                return 0
            found &= needs.masks[place - 1]
            if not found:
                return 0
        return found

    def _open(self, shape: Shape) -> ShapeQueue:
        queue = self._used[shape] = ShapeQueue(self.node, shape, len(self._queues))
        self._queues.append(queue)
        if self._needs is not None:
            self._note(queue)
        return queue

    def _note(self, queue: ShapeQueue) -> None:
        for needs, amount in zip(self._needs or (), queue.shape.vector, strict=True):
            needs.add(amount, 1 << queue.slot)

    def _close_empty(self) -> None:
        self._queues = [queue for queue in self._queues if queue.live]
        self._used = {queue.shape: queue for queue in self._queues}
        for slot, queue in enumerate(self._queues):
            queue.slot = slot
        self._sorted = sorted((queue.standing, queue.slot) for queue in self._queues if queue.standing is not None)
        self._needs = None

    def _push(self, queue: ShapeQueue, unit: Unit) -> None:
        entry = self._order.create_entry(unit)
        queue.push(entry)
        if self._exact and (queue.standing is None or entry[:3] < queue.standing):
            self._set_rank(queue, entry[:3])

    def _set_rank(self, queue: ShapeQueue, rank: Rank | None) -> None:
        """Move a sub-queue to ``rank``, the sort key of its first request; None takes it out of the order."""
        if queue.standing == rank:
            return
        if queue.standing is not None:
            del self._sorted[bisect_left(self._sorted, (queue.standing, queue.slot))]
        if rank is not None:
            insort(self._sorted, (rank, queue.slot))
        queue.standing = rank

    def _renew(self) -> None:
        self.epoch = self._order.epoch
        if not self._order.shifting:
            return
        for queue in self._queues:
            queue.renew(self._order)
            if self._exact:
                head = queue.peek_head(self._order)
                self._set_rank(queue, head and head[:3])
