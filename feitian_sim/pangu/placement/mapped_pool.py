"""The groups of an imported pool on the imported hardware, with the upmaps and the tolerance that the dump implies."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import lru_cache

import numpy as np

from feitian_sim.pangu.crush.algorithm import Disks, Floats, Ints
from feitian_sim.pangu.crush.crush_map import CrushMap
from feitian_sim.pangu.crush.map_file import BucketRecord, ImportedPools, PoolRecord, list_buckets
from feitian_sim.pangu.crush.upmaps import apply_upmaps, balance, list_upmaps, measure_deviation
from feitian_sim.pangu.placement.cluster_map import compute_piece_shares, sum_by_disk
from feitian_sim.pangu.placement.initial_fill import keep_fullest

#: A listed fill or count is met to the nearest whole group.
_FIT_GROUPS = 0.5


@dataclass(frozen=True)
class MappedPool:
    """A pool, and the devices of its groups after upmaps: int32[groups, width], as indexes of the map's device ids."""

    record: PoolRecord
    crush_map: CrushMap
    disks: Disks

    @classmethod
    def create(cls, record: PoolRecord, crush_map: CrushMap) -> MappedPool:
        """Map all groups of a pool."""
        groups = np.arange(record.groups)
        is_in = np.ones(len(crush_map.device_ids), dtype=np.bool_)
        hashed = crush_map.map_groups(record.create_pool(), groups, is_in)
        return cls(record, crush_map, apply_upmaps(hashed, groups, record.number_upmaps(crush_map), is_in, None))

    def count_groups(self) -> Ints:
        """Return the groups of each device."""
        return np.bincount(self.disks.ravel() + 1, minlength=len(self.crush_map.device_ids) + 1)[1:]

    def compute_shares(self) -> Floats:
        """Return each device's share of the pool's bytes. The sum is below 1 if some pieces have no device."""
        sizes = compute_piece_shares(self.disks, self.record.create_pool().list_slots())
        return sum_by_disk(self.disks, sizes, len(self.crush_map.device_ids))

    def fit(self, targets: Floats) -> MappedPool:
        """Return the pool with further upmaps, which give the devices groups in proportion to ``targets``."""
        constraints = self.crush_map.derive_constraints(self.record.create_pool())
        disks = balance(self.disks, self.disks, targets, constraints, _FIT_GROUPS)
        device_ids = self.crush_map.device_ids
        upmaps = {group: list(pairs) for group, pairs in self.record.upmaps.items()}
        for group, source, target in list_upmaps(self.disks, disks).tolist():
            upmaps.setdefault(group, []).append((device_ids[source], device_ids[target]))
        return MappedPool(self.record.model_copy(update={"upmaps": upmaps}), self.crush_map, disks)

    def fit_fills(self, buckets: Mapping[int, BucketRecord], used: Floats, capacities: Floats) -> MappedPool:
        """Return the pool with upmaps that give the devices their ``used`` bytes, as far as the rule allows."""
        # The rule may not allow the listed total of a host. Its fullest disk, which limits the capacity, keeps its fill.
        parents = {item: bucket_id for bucket_id, bucket in buckets.items() for item in bucket.items}
        hosts = np.unique([parents.get(device_id, 0) for device_id in self.crush_map.device_ids], return_inverse=True)[1]
        totals = np.bincount(hosts, self.fit(used).count_groups()) * used.sum() / max(1, int(self.count_groups().sum()))
        return self.fit(keep_fullest(used, capacities, hosts, totals)) if totals.any() else self

    def adopt_deviation(self, buckets: Mapping[int, BucketRecord]) -> MappedPool:
        """Return the pool with ``max_deviation`` set to the imbalance that the real cluster's balancer has left.

        That is the largest number of groups by which a device exceeds its share of the weights in ``buckets``.
        """
        pool = self.record.create_pool()
        # The balancer aims at the CRUSH weights, not at a weight set.
        shares = replace(self.crush_map, buckets=list_buckets(buckets, None)).compute_shares(pool)
        if not shares.any():
            return self
        deviation = measure_deviation(self.disks, shares, self.crush_map.derive_constraints(pool))
        return replace(self, record=self.record.model_copy(update={"max_deviation": round(deviation, 2)}))


# An assessment alternates between today's design and another.
@lru_cache(maxsize=2)
def complete_pools(imported: ImportedPools) -> list[PoolRecord]:
    """Return the pools of a map file, with the upmaps and tolerances that its import has left to the simulator."""
    file = imported.file
    has_tolerance = file.design.balancer and file.upmaps != "backfilling"
    if file.is_mapped or (file.upmaps == "reported" and not has_tolerance):
        return file.pools
    devices = {number: device for number, device in file.devices.items() if device.machine or file.upmaps == "reported"}
    reweights = {number: device.reweight for number, device in devices.items()}
    used = np.array([device.used for device in devices.values()], dtype=np.float64)
    capacities = np.array([device.capacity for device in devices.values()], dtype=np.float64)
    records = []
    for record in file.pools:
        crush_map = CrushMap(list_buckets(file.buckets, record), tuple(devices), reweights, file.total_tries)
        pool = MappedPool.create(record, crush_map)
        if used.any():
            pool = pool.fit_fills(file.buckets, used, capacities)
        records.append((pool.adopt_deviation(file.buckets) if has_tolerance else pool).record)
    return records
