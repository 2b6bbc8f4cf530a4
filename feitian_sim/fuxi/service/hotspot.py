"""Hot spots: policies that decide a partition split, move or merge under too many requests. Pure.

A policy gets the rate of every partition and every serving worker, and names at most a few partitions to split, to move
or to merge. Splitting turns a hot range into two that can be on different workers; moving balances the load of workers. A
partition that cannot be split can have a worker of its own. Merging keeps the number of partitions down after a hot spot.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol, runtime_checkable

from feitian_sim.kernel.portable_math import sum_sequentially

_ANY_SIZE = 1 << 62
#: Below this share of ``move_above`` a worker is idle, and differences between workers are chance. Source: own
#: assumption.
_IDLE = 0.1


@dataclass(frozen=True, slots=True)
class PartitionView:
    """The hot-spot policy's view of a movable partition: its worker, requests per second and size in bytes.

    ``can_split``: whether it may be split. ``next``: the next partition in key order if the two may be merged, otherwise
    0.
    """

    number: int
    worker: int
    per_s: float
    size_bytes: int = 0
    can_split: bool = True
    next: int = 0


@dataclass(frozen=True, slots=True)
class WorkerView:
    """The hot-spot policy's view of a worker: its total requests per second and its number of partitions."""

    number: int
    per_s: float
    partitions: int


@dataclass(frozen=True, slots=True)
class HotLimits:
    """The limits from the service's description.

    ``split_above``, ``move_above``: requests per second of a partition, of a worker. ``imbalance``: maximum multiple of
    the mean load, for workers above a tenth of ``move_above``. ``maximum``: maximum number of partitions.
    ``split_bytes``: a larger partition is split. ``merge_below``: two neighbours with fewer requests per second are
    merged, if more than ``minimum`` partitions are left.
    """

    split_above: float
    move_above: float
    imbalance: float
    maximum: int
    split_bytes: int = _ANY_SIZE
    merge_below: float = 0.0
    minimum: int = 1


@dataclass(frozen=True, slots=True)
class Split:
    """Split this partition into two."""

    partition: int


@dataclass(frozen=True, slots=True)
class Move:
    """Move this partition to that worker."""

    partition: int
    worker: int


@dataclass(frozen=True, slots=True)
class Merge:
    """Merge two adjacent partitions that are on the same worker."""

    first: int
    second: int


Step = Split | Move | Merge


@runtime_checkable
class HotspotPolicy(Protocol):
    """Decides which partitions to split, to move and to merge."""

    def relieve(
        self, partitions: Sequence[PartitionView], workers: Sequence[WorkerView], limits: HotLimits
    ) -> list[Step]:
        """Return the splits, moves and merges to perform now, at most one per partition."""
        ...


class SplitOrMove:
    """Splits partitions above ``split_above`` or ``split_bytes``. A worker above ``move_above`` or far above the mean
    gives one partition away.

    The receiver is the least loaded worker. It gets the partition with the highest rate that leaves it below the former
    load of the giver. So a move never makes a worse hot spot than it removes, and the moves come to an end.

    Neighbours that together are below ``merge_below`` are merged, if the result is no larger than half of
    ``split_bytes``. If they are on two workers, the second one moves first.
    """

    def relieve(
        self, partitions: Sequence[PartitionView], workers: Sequence[WorkerView], limits: HotLimits
    ) -> list[Step]:
        """Return the splits, moves and merges to perform now."""
        steps: list[Step] = []
        room = limits.maximum - sum(worker.partitions for worker in workers)
        hot = sorted(partitions, key=lambda hot_partition: (-hot_partition.per_s, hot_partition.number))
        for partition in hot:
            is_large = partition.per_s > limits.split_above or partition.size_bytes > limits.split_bytes
            if is_large and partition.can_split and room > 0:
                steps.append(Split(partition.number))
                room -= 1
        busy = {step.partition for step in steps if isinstance(step, Split)}
        movable = [candidate for candidate in hot if candidate.number not in busy and candidate.per_s > 0]
        load = {loaded_worker.number: loaded_worker.per_s for loaded_worker in workers}
        counts = {counted_worker.number: counted_worker.partitions for counted_worker in workers}
        while (move := self._move(movable, load, counts, limits)) is not None:
            partition, minimum = move
            steps.append(Move(partition.number, minimum))
            movable.remove(partition)
            load[partition.worker] -= partition.per_s
            load[minimum] += partition.per_s
            counts[minimum] += 1
        return steps + self._plan_merges(
            partitions, {step.partition for step in steps if not isinstance(step, Merge)}, limits
        )

    @staticmethod
    def _plan_merges(partitions: Sequence[PartitionView], busy: set[int], limits: HotLimits) -> list[Step]:
        steps: list[Step] = []
        if not limits.merge_below:
            return steps
        by_number = {partition.number: partition for partition in partitions}
        spare = len(partitions) - limits.minimum
        for first in partitions:
            second = by_number.get(first.next)
            if second is None or spare <= 0 or first.number in busy or second.number in busy:
                continue
            size_bytes = first.size_bytes + second.size_bytes
            if first.per_s + second.per_s < limits.merge_below and size_bytes <= limits.split_bytes // 2:
                is_same_worker = first.worker == second.worker
                steps.append(Merge(first.number, second.number) if is_same_worker else Move(second.number, first.worker))
                busy |= {first.number, second.number}
                spare -= 1
        return steps

    @staticmethod
    def _move(
        movable: Sequence[PartitionView], load: Mapping[int, float], counts: Mapping[int, int], limits: HotLimits
    ) -> tuple[PartitionView, int] | None:
        """Choose a partition to move from the most to the least loaded worker; None if no move is needed or helps."""
        if len(load) < 2:
            return None
        maximum = max(load, key=lambda number: (load[number], -number))
        minimum = min(load, key=lambda number: (load[number], counts[number], number))
        mean = sum_sequentially(load.values()) / len(load)
        if load[maximum] <= limits.move_above and load[maximum] <= max(
            limits.imbalance * mean, _IDLE * limits.move_above
        ):
            return None
        for partition in movable:
            if partition.worker == maximum and partition.per_s < load[maximum] - load[minimum]:
                return partition, minimum
        return None


class LeaveAlone:
    """Hot-spot policy that never splits or moves a partition; a baseline for comparisons."""

    def relieve(
        self, partitions: Sequence[PartitionView], workers: Sequence[WorkerView], limits: HotLimits
    ) -> list[Step]:
        """Return an empty list of steps."""
        return []


#: The policies by their names in descriptions.
HOTSPOT: Mapping[str, type[HotspotPolicy]] = {"split-or-move": SplitOrMove, "leave-alone": LeaveAlone}
