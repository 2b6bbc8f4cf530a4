"""Stands in for the groups of a cluster that is too large to hash during an import.

The simulator has to hash them anyway. It then adds what the import has left out: see ``complete_pools``.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from functools import cache

import numpy as np

from feitian_sim.pangu.crush.algorithm import Floats, Ints
from feitian_sim.pangu.crush.crush_map import CrushMap
from feitian_sim.pangu.crush.map_file import BucketRecord, PoolRecord
from feitian_sim.pangu.placement.mapped_pool import MappedPool

#: The most hashes of an import, which take about a second.
MAX_HASHES = 10**8


@dataclass(frozen=True)
class EstimatedPool(MappedPool):
    """A pool without ``disks``, whose devices have the ``shares`` of their weights, or of their listed fills."""

    shares: Floats

    @classmethod
    def create(cls, record: PoolRecord, crush_map: CrushMap) -> MappedPool:
        """Divide the pool by the weights."""
        disks = np.zeros((0, record.width), dtype=np.int32)
        return cls(record, crush_map, disks, crush_map.compute_shares(record.create_pool()))

    def count_groups(self) -> Ints:
        """Return the expected groups of each device, rounded up."""
        return np.ceil(self.shares * self.record.groups * self.record.width).astype(np.int64)

    def compute_shares(self) -> Floats:
        """Return each device's expected share of the pool's bytes."""
        return self.shares

    def fit_fills(self, buckets: Mapping[int, BucketRecord], used: Floats, capacities: Floats) -> MappedPool:
        """Return the pool with the shares of the ``used`` bytes."""
        return replace(self, shares=used / used.sum())

    def adopt_deviation(self, buckets: Mapping[int, BucketRecord]) -> MappedPool:
        """Return the pool as it is."""
        return self


def choose_pool_type(records: Iterable[PoolRecord], buckets: Mapping[int, BucketRecord]) -> type[MappedPool]:
    """Return ``EstimatedPool`` if the groups of these pools need more than ``MAX_HASHES``, and else ``MappedPool``."""

    @cache
    def count_hashes(bucket_id: int) -> float:
        """Return the mean hashes of one descent from a bucket: one for each item of each bucket on the way."""
        items = buckets[bucket_id].items
        return len(items) + sum(count_hashes(item) for item in items if item < 0) / max(1, len(items))

    hashes = sum(
        record.groups * record.width * max(count_hashes(item) for step, item, _ in record.rule if step == "take")
        for record in records
    )
    return EstimatedPool if hashes > MAX_HASHES else MappedPool
