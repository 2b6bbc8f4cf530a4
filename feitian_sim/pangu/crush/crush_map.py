"""A CRUSH map and one of its pools, in Ceph's own terms: devices have ids from 0, and buckets have negative ids."""

import math
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import count
from typing import Literal, NamedTuple

import numpy as np

from feitian_sim.pangu.crush import algorithm
from feitian_sim.pangu.crush.algorithm import FULL_REWEIGHT, Disks, Floats, Ints, Mask, Tree
from feitian_sim.pangu.crush.upmaps import Constraints

#: The name of the type of a device.
DEVICE = "osd"

Operation = Literal[
    "take",
    "choose_firstn",
    "choose_indep",
    "chooseleaf_firstn",
    "chooseleaf_indep",
    "emit",
    "set_choose_tries",
    "set_chooseleaf_tries",
]


class Bucket(NamedTuple):
    """A straw2 bucket: the name of its type, and the weight of each item by its id, in order. Any unit will do."""

    type: str
    weights: Mapping[int, int]


class Step(NamedTuple):
    """A step of a rule. ``number``: the id to take, the tries, or the items to choose; from 0 down, of the width."""

    operation: Operation
    number: int = 0
    type: str = DEVICE


@dataclass(frozen=True)
class Pool:
    """``groups`` is Ceph's ``pg_num``, ``placed_groups`` its ``pg_placement_num``, and ``width`` its ``size``."""

    id: int
    width: int
    groups: int
    placed_groups: int
    rule: tuple[Step, ...]

    def compute_inputs(self, groups: Ints) -> Ints:
        """Return the input of the rule for each of the ``groups``."""
        inputs: Ints = algorithm.hash_pair(fold(groups, self.placed_groups), self.id)
        return inputs

    def list_slots(self) -> Ints | None:
        """Return the group of each of the power of two of slots to which objects are hashed; None if each has one.

        A group that has not been split yet has two slots.
        """
        slot_count = 1 << (self.groups - 1).bit_length()
        return None if slot_count == self.groups else fold(np.arange(slot_count), self.groups)


def fold(numbers: Ints, count: int) -> Ints:
    """Reduce ``numbers`` to below ``count`` by their low bits, so that a larger count only splits some of the results."""
    mask = (1 << (count - 1).bit_length()) - 1
    folded: Ints = np.where(numbers & mask < count, numbers & mask, numbers & (mask >> 1))
    return folded


@dataclass(frozen=True, eq=False)
class CrushMap:
    """A tree of ``buckets`` by their ids, over the disks of a cluster.

    ``device_ids``: the id of each disk. Any other device in the tree is out. ``reweights``: by device id, the share of
    its groups that a device accepts, if it is not 1. ``total_tries``: the tunable ``choose_total_tries``.
    """

    buckets: Mapping[int, Bucket]
    device_ids: tuple[int, ...]
    reweights: Mapping[int, float] = field(default_factory=dict)
    total_tries: int = 50

    def map_groups(self, pool: Pool, groups: Ints, is_in: Mask) -> Disks:
        """Return the disks of ``groups`` before any upmaps: int32[groups, width], with -1 for a gap.

        ``is_in``: a mask of the disks. One that is out keeps its weight in the tree, unlike in :meth:`remove_devices`.
        """
        reweights = self._reweights.copy()
        reweights[: len(is_in)] *= is_in
        inputs = pool.compute_inputs(groups)
        return algorithm.map_inputs(self._tree, self._encode_rule(pool), reweights, inputs, pool.width)

    def remove_devices(self, device_ids: Set[int]) -> CrushMap:
        """Return the map without these devices, whose weight each bucket above them loses."""
        buckets: dict[int, Bucket] = {}
        lost_weights: dict[int, int] = {}
        for bucket_id in self._bucket_numbers:
            bucket = self.buckets[bucket_id]
            weights = {
                item: max(0, weight - lost_weights.get(item, 0))
                for item, weight in bucket.weights.items()
                if item not in device_ids
            }
            buckets[bucket_id] = Bucket(bucket.type, weights)
            lost_weights[bucket_id] = sum(bucket.weights.values()) - sum(weights.values())
        return replace(self, buckets=buckets)

    def inherit_ids(self, previous: CrushMap, successors: Sequence[int]) -> CrushMap:
        """Return the map in which disks and buckets have the ids that they had in ``previous``, and new ones unused ids.

        ``successors``: the number here of each disk of ``previous``, or -1. A bucket is the earlier one of its type and
        root with which it shares the most disks.
        """
        pairs = zip(previous.device_ids, successors, strict=True)
        ids = {self.device_ids[disk]: device_id for device_id, disk in pairs if disk >= 0}
        children = {item for bucket in self.buckets.values() for item in bucket.weights}
        roots = self.buckets.keys() - children
        shared: Counter[tuple[int, int]] = Counter()
        for root in sorted(roots & previous.buckets.keys()):
            old_paths = {path[-1]: path[1:-1] for path, _ in previous.walk((root,))}
            for path, _ in self.walk((root,)):
                by_type = {previous.buckets[item].type: item for item in old_paths.get(ids.get(path[-1], -1), ())}
                shared.update(
                    (item, by_type[kind]) for item in path[1:-1] if (kind := self.buckets[item].type) in by_type
                )
        ids |= {root: root for root in roots}
        taken = set(ids.values())
        for (item, old_item), _ in shared.most_common():
            if item not in ids and old_item not in taken:
                ids[item] = old_item
                taken.add(old_item)
        own = {*self.buckets, *self._device_numbers}
        used = {*previous.buckets, *previous.device_ids}
        free_buckets = count(min(own | used) - 1, -1)
        free_devices = count(max(own | used) + 1)
        for item in sorted(own - ids.keys()):
            ids[item] = item if item not in used else next(free_buckets if item < 0 else free_devices)
        return replace(
            self,
            buckets={
                ids[bucket_id]: Bucket(bucket.type, {ids[item]: weight for item, weight in bucket.weights.items()})
                for bucket_id, bucket in self.buckets.items()
            },
            device_ids=tuple(ids[device_id] for device_id in self.device_ids),
            reweights={ids[device_id]: share for device_id, share in self.reweights.items() if device_id in ids},
        )

    def compute_shares(self, pool: Pool) -> Floats:
        """Return the share of the pool's pieces that each disk should hold by its weight and reweight; they sum to 1."""
        shares = np.zeros(len(self._device_numbers))
        for root, _, piece_count in self._list_takes(pool):
            weights = np.zeros(len(shares))
            for path, weight in self.walk((root,)):
                weights[self._device_numbers[path[-1]]] = weight
            weights *= self._reweights
            shares += weights / max(1.0, weights.sum()) * piece_count / pool.width
        return shares[: len(self.device_ids)]

    def derive_constraints(self, pool: Pool) -> Constraints:
        """Return what the pool's rule requires of the disks of a group, for upmaps."""
        takes = self._list_takes(pool)
        depth = max(len(choices) for _, choices, _ in takes)
        domains = np.tile(np.arange(len(self._device_numbers)), (depth, 1))
        limits = np.ones_like(domains)
        scopes = np.full(domains.shape[1], -1)
        for root, choices, _ in takes:
            quotas = [math.prod(step.number for step in choices[level + 1 :]) for level in range(len(choices))]
            for path, _weight in self.walk((root,)):
                device = self._device_numbers[path[-1]]
                ancestors = {self.buckets[bucket].type: self._bucket_numbers[bucket] for bucket in path[:-1]}
                scopes[device] = self._bucket_numbers[root]
                for level, (step, quota) in enumerate(zip(choices, quotas, strict=True)):
                    if step.type in ancestors:
                        domains[level, device] = domains.shape[1] + ancestors[step.type]
                        limits[level, device] = quota
                        if quota > 1:
                            scopes[device] = ancestors[step.type]
        disks = slice(len(self.device_ids))
        return Constraints(domains=domains[:, disks].copy(), limits=limits[:, disks].copy(), scopes=scopes[disks])

    def _list_takes(self, pool: Pool) -> list[tuple[int, list[Step], int]]:
        """Return, for each part of the rule, the bucket that it takes, its choices, and the pieces that it emits."""
        takes = []
        choices: list[Step] = []
        root = 0
        open_count = pool.width
        for step in pool.rule:
            if step.operation == "take":
                root = step.number
                choices = []
            elif step.operation.startswith("choose"):
                choices.append(step._replace(number=_resolve_count(step, pool)))
            elif step.operation == "emit":
                piece_count = min(open_count, math.prod(choice.number for choice in choices))
                open_count -= piece_count
                takes.append((root, choices, piece_count))
        return takes

    def walk(self, path: tuple[int, ...]) -> Iterator[tuple[tuple[int, ...], int]]:
        """Yield the ids from the start of ``path`` down to each device below its end, and the weight of that device."""
        for item, weight in self.buckets[path[-1]].weights.items():
            if item >= 0:
                yield (*path, item), weight
            else:
                yield from self.walk((*path, item))

    def _encode_rule(self, pool: Pool) -> Ints:
        tries = self.total_tries + 1
        leaf_tries = 1
        rows = []
        for step in pool.rule:
            if step.operation == "set_choose_tries":
                tries = step.number if step.number > 0 else tries
            elif step.operation == "set_chooseleaf_tries":
                leaf_tries = step.number if step.number > 0 else leaf_tries
            elif step.operation == "take":
                rows.append((algorithm.TAKE, ~self._bucket_numbers[step.number], 0, 0, 0))
            elif step.operation == "emit":
                rows.append((algorithm.EMIT, 0, 0, 0, 0))
            else:
                operation = algorithm.CHOOSE_INDEP if step.operation.endswith("indep") else algorithm.CHOOSE_FIRSTN
                wanted_type = self._type_numbers.get(step.type, len(self._type_numbers))
                step_leaf_tries = leaf_tries if step.operation.startswith("chooseleaf") else 0
                rows.append((operation, _resolve_count(step, pool), wanted_type, tries, step_leaf_tries))
        return np.array(rows, dtype=np.int64)

    @cached_property
    def _bucket_numbers(self) -> dict[int, int]:
        """The number of each bucket, which is above the numbers of all that it contains."""
        numbers: dict[int, int] = {}

        def visit(bucket_id: int) -> None:
            if bucket_id < 0 and bucket_id not in numbers:
                for item in self.buckets[bucket_id].weights:
                    visit(item)
                numbers[bucket_id] = len(numbers)

        for bucket_id in self.buckets:
            visit(bucket_id)
        return numbers

    @cached_property
    def _device_numbers(self) -> dict[int, int]:
        """The number of each device: that of its disk, or a higher one if it is none of the cluster's."""
        in_tree = (item for bucket in self.buckets.values() for item in bucket.weights if item >= 0)
        return {device_id: number for number, device_id in enumerate(dict.fromkeys((*self.device_ids, *in_tree)))}

    @cached_property
    def _type_numbers(self) -> dict[str, int]:
        names = dict.fromkeys((DEVICE, *(bucket.type for bucket in self.buckets.values())))
        return {name: number for number, name in enumerate(names)}

    @cached_property
    def _reweights(self) -> Ints:
        reweights = np.zeros(len(self._device_numbers), dtype=np.int64)
        reweights[: len(self.device_ids)] = [
            round(self.reweights.get(device_id, 1) * FULL_REWEIGHT) for device_id in self.device_ids
        ]
        return reweights

    @cached_property
    def _tree(self) -> Tree:
        buckets = [self.buckets[bucket_id] for bucket_id in self._bucket_numbers]
        by_bucket = [{item: weight for item, weight in bucket.weights.items() if weight > 0} for bucket in buckets]
        items = [item for weights in by_bucket for item in weights]
        nodes = [self._device_numbers[item] if item >= 0 else ~self._bucket_numbers[item] for item in items]
        return Tree(
            types=np.array([self._type_numbers[bucket.type] for bucket in buckets], dtype=np.int64),
            starts=np.cumsum([0, *map(len, by_bucket)], dtype=np.int64),
            item_ids=np.array(items + [0] * algorithm.LANES, dtype=np.int64).astype(np.uint32),
            item_nodes=np.array(nodes, dtype=np.int64),
            inverse_weights=1 / np.array([weight for weights in by_bucket for weight in weights.values()], np.float64),
            device_ids=np.array(list(self._device_numbers), dtype=np.int64),
        )


def _resolve_count(step: Step, pool: Pool) -> int:
    return step.number if step.number > 0 else max(0, pool.width + step.number)
