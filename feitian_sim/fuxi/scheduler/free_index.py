"""The index of free resources: which machines have room for a unit. A set of machines is a bitmask.

For each dimension there is a ladder of amounts: each rung has the set of machines with at least that much free. The
machines with room for a unit are the intersection of one rung for each dimension. So the answer costs as many ``and`` of
5,000 bits (0.2 us) as the unit has dimensions, however many machines there are. Rungs are the amounts that units actually
request, so that answers are exact. If there are more amounts than a ladder may have rungs, the next lower rung yields
candidates, and these are checked one by one.

A machine is also on one of a few *levels* by how much of it is free, for policies that pack or spread.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence

from feitian_sim.fuxi.resources import Vector

#: Rungs of a ladder, at most.
RUNGS_MAX = 64
#: Levels of free share.
LEVELS = 16


def list_machines_in_mask(mask: int) -> Iterator[int]:
    """Yield the machine indices in the bitmask ``mask``, lowest first."""
    while mask:
        lowest = mask & -mask
        yield lowest.bit_length() - 1
        mask ^= lowest


def choose_next_machine(mask: int, start: int) -> int:
    """Return the first machine in the non-empty bitmask ``mask`` at or after ``start``, wrapping around."""
    above = mask >> start
    if above:
        return start + (above & -above).bit_length() - 1
    return (mask & -mask).bit_length() - 1


class Shape:
    """The per-process resource vector of a request. ``needs``: its (dimension, amount) pairs above 0."""

    __slots__ = ("needs", "users", "vector")

    def __init__(self, vector: Vector) -> None:
        self.vector = vector
        self.needs = tuple((dimension, amount) for dimension, amount in enumerate(vector) if amount > 0)
        #: Units that are defined with it.
        self.users = 0

    def fit(self, free: Sequence[int]) -> int:
        """Return how many processes of this shape fit into ``free``; 0 if a needed amount is negative.

        A master may need nothing. It is a single process, and always fits.
        """
        minimum = -1
        for dimension, amount in self.needs:
            count = free[dimension] // amount
            if count <= 0:
                return 0
            if minimum < 0 or count < minimum:
                minimum = count
        return abs(minimum)


class _Ladder:
    """An index for one resource: for each threshold (rung), the set of machines with at least that much free."""

    __slots__ = ("masks", "rungs", "users")

    def __init__(self) -> None:
        self.rungs: list[int] = []
        self.masks: list[int] = []
        self.users: dict[int, int] = {}

    def register(self, amount: int, free: Sequence[Sequence[int]], dimension: int) -> None:
        """Register a request for ``amount``, and index that threshold unless the threshold limit is reached."""
        self.users[amount] = self.users.get(amount, 0) + 1
        place = bisect_left(self.rungs, amount)
        if place < len(self.rungs) and self.rungs[place] == amount:
            return
        if len(self.rungs) >= RUNGS_MAX and not self._drop_unused():
            return
        place = bisect_left(self.rungs, amount)
        self.rungs.insert(place, amount)
        digits = bytearray((len(free) + 7) // 8)
        for machine, amounts in enumerate(free):
            if amounts[dimension] >= amount:
                digits[machine >> 3] |= 1 << (machine & 7)
        self.masks.insert(place, int.from_bytes(digits, "little"))

    def unregister(self, amount: int) -> None:
        """Unregister a request for ``amount``; its threshold stays indexed until the slot is reused."""
        self.users[amount] -= 1
        if not self.users[amount]:
            del self.users[amount]

    def update(self, bit: int, before: int, after: int) -> None:
        """Update the bitmasks after the free amount of machine ``bit`` changed from ``before`` to ``after``."""
        rungs = self.rungs
        if before < after:
            low, high = bisect_right(rungs, before), bisect_right(rungs, after)
        else:
            low, high = bisect_right(rungs, after), bisect_right(rungs, before)
        masks = self.masks
        for rung in range(low, high):
            masks[rung] ^= bit

    def _drop_unused(self) -> bool:
        for place, amount in enumerate(self.rungs):
            if amount not in self.users:
                del self.rungs[place]
                del self.masks[place]
                return True
        return False


class FreeIndex:
    """An index of free resources on all machines. ``open`` is the bitmask of machines that accept grants."""

    __slots__ = ("_at", "_capacity", "_ladders", "_shapes", "_shown", "_sizes", "bits", "levels", "open")

    def __init__(self, machines: int, dimensions: int) -> None:
        self.bits = [1 << machine for machine in range(machines)]
        self._shown: list[Vector] = [(0,) * dimensions] * machines
        self._capacity: list[Vector] = [(0,) * dimensions] * machines
        #: The set of machines of each capacity.
        self._sizes: dict[Vector, int] = {}
        self._ladders = [_Ladder() for _ in range(dimensions)]
        self._shapes: dict[Vector, Shape] = {}
        self._at = [0] * machines
        #: Sets of machines by their free share, from the fullest to the emptiest.
        self.levels = [0] * LEVELS
        self.levels[0] = (1 << machines) - 1
        self.open = 0

    def shape(self, vector: Vector) -> Shape:
        """Return the shared :class:`Shape` for ``vector`` and add a reference; :meth:`forget` releases it."""
        shape = self._shapes.get(vector)
        if shape is None:
            shape = self._shapes[vector] = Shape(vector)
            for dimension, amount in shape.needs:
                self._ladders[dimension].register(amount, self._shown, dimension)
        shape.users += 1
        return shape

    def forget(self, shape: Shape) -> None:
        """Release a reference to ``shape``, and remove it when no resource request uses it."""
        shape.users -= 1
        if not shape.users:
            del self._shapes[shape.vector]
            for dimension, amount in shape.needs:
                self._ladders[dimension].unregister(amount)

    def set_capacity(self, machine: int, capacity: Vector) -> None:
        """Set a machine's capacity, from which its free fraction is computed."""
        bit, sizes, before = self.bits[machine], self._sizes, self._capacity[machine]
        if others := sizes.pop(before, 0) & ~bit:
            sizes[before] = others
        sizes[capacity] = sizes.get(capacity, 0) | bit
        self._capacity[machine] = capacity

    def capacity(self, machine: int) -> Vector:
        """The capacity of a machine."""
        return self._capacity[machine]

    def free(self, machine: int) -> Vector:
        """The free resources of a machine, as the index knows them."""
        return self._shown[machine]

    def show(self, machine: int, free: Vector, altogether: Sequence[int] | None = None) -> None:
        """Set the resources that one more process could get on ``machine``.

        ``altogether`` is the machine's total free resources, if that differs from ``free``.
        """
        before = self._shown[machine]
        if before == free and altogether is None:
            return
        self._shown[machine] = free
        bit = self.bits[machine]
        for ladder, had, has in zip(self._ladders, before, free, strict=True):
            if had != has:
                ladder.update(bit, had, has)
        level = self._compute_level(altogether or free, self._capacity[machine])
        if level != self._at[machine]:
            self.levels[self._at[machine]] ^= bit
            self.levels[level] ^= bit
            self._at[machine] = level

    def level(self, machine: int) -> int:
        """Return the bucket of the machine's free fraction, from 0 (fullest) to ``LEVELS - 1`` (emptiest)."""
        return self._at[machine]

    def rank_after(self, shape: Shape) -> Sequence[int]:
        """Return sets of machines by the free share that one more process of ``shape`` would leave, the fullest first.

        A process takes a larger share of a smaller machine. Among machines of one size, this is ``levels``.
        """
        if len(self._sizes) < 2 or not shape.needs:
            return self.levels
        by_drop: dict[int, int] = {}
        for capacity, machines in self._sizes.items():
            if shape.fit(capacity):
                drop = max(amount * LEVELS // capacity[dimension] for dimension, amount in shape.needs)
                by_drop[drop] = by_drop.get(drop, 0) | machines
        if len(by_drop) < 2:
            return self.levels
        ranks = [0] * (2 * LEVELS)
        for drop, machines in by_drop.items():
            for rank, level in enumerate(self.levels, LEVELS - drop):
                ranks[rank] |= level & machines
        return ranks

    def with_room(self, shape: Shape) -> int:
        """Return the bitmask of schedulable machines that have room for one process of ``shape``."""
        found = self.open
        unsure = False
        for dimension, amount in shape.needs:
            ladder = self._ladders[dimension]
            place = bisect_right(ladder.rungs, amount) - 1
            if place >= 0:
                found &= ladder.masks[place]
                unsure |= ladder.rungs[place] != amount
            else:
                unsure = True
        return self._filter_exactly(found, shape) if unsure and found else found

    def _filter_exactly(self, found: int, shape: Shape) -> int:
        # Machines that are on the next higher rung in every dimension have room for sure.
        sure = found
        for dimension, amount in shape.needs:
            ladder = self._ladders[dimension]
            place = bisect_left(ladder.rungs, amount)
            sure &= ladder.masks[place] if place < len(ladder.masks) else 0
        for machine in list_machines_in_mask(found ^ sure):
            if shape.fit(self._shown[machine]):
                sure |= self.bits[machine]
        return sure

    @staticmethod
    def _compute_level(free: Sequence[int], capacity: Vector) -> int:
        """Compute a machine's free-capacity bucket from the free fraction of its scarcest resource."""
        minimum = LEVELS - 1
        for has, whole in zip(free, capacity, strict=True):
            if whole > 0:
                level = has * LEVELS // whole
                if level < minimum:
                    minimum = level
        return max(0, minimum)
