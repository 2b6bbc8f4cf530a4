"""The groups of an imported cluster, and of variants of it: the real tree, and as much of the rest as still applies.

=====================================  ===========================  ============================================
The scenario changes                   Rule                         Upmaps
=====================================  ===========================  ============================================
nothing                                the real one                 the real ones; the balancer does not run
disks or machines                      the real one                 those that are still legal, and the balancer
the number of groups, or ``balancer``  the real one                 only the balancer's
the redundancy or the spread           generated, on the real tree  only the balancer's
=====================================  ===========================  ============================================

If the tree has no buckets for the racks or zones of a new spread, they are added. Where that is impossible, the tree is
generated too. The balancer always has the tolerance of the imported layout, so that no variant gains or loses
capacity by another balancer.
"""

from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

import numpy as np

from feitian_sim.pangu.crush.crush_map import DEVICE, CrushMap, Pool, Step
from feitian_sim.pangu.crush.map_file import ImportedPools, PoolRecord
from feitian_sim.pangu.crush.upmaps import NO_UPMAPS, apply_upmaps, balance, list_upmaps
from feitian_sim.pangu.placement import crush_generator
from feitian_sim.pangu.placement.cluster_map import Base, ClusterMap, Shape, compute_piece_shares, sum_by_disk
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.crush_cluster_map import CrushClusterMap, choose_steps
from feitian_sim.pangu.placement.crush_editor import TreeEditor
from feitian_sim.pangu.placement.mapped_pool import complete_pools
from feitian_sim.pangu.placement.mixing import Floats
from feitian_sim.pangu.placement.policy import Ints, Mask, Servers


class _Hashing(NamedTuple):
    pool: Pool
    #: The groups that the reweights of all disks of a domain reject. Ceph leaves them where they were before it had
    #: these reweights (``pg_temp``).
    is_rejected: Mask
    start_disks: Servers


class ImportedMap(CrushClusterMap):
    """Maps the groups of the first imported pool. Raises ScenarioError if no rule can express a changed spread."""

    def __init__(self, view: ClusterView, shape: Shape, tries: int, imported: ImportedPools) -> None:
        self._imported = imported
        self._record, *self._other_records = complete_pools(imported)
        super().__init__(view, shape, tries)

    def create_pool(self) -> tuple[CrushMap, Pool]:
        """Return the edited tree without the devices outside the import, and the real rule if it still applies."""
        editor = self._editor
        crush_map = editor.create_map(self._record).remove_devices(set(editor.foreign_ids))
        crush_map = replace(crush_map, device_ids=editor.device_ids)
        pool = self._record.create_pool()
        if self.shape.group_count != pool.groups:
            pool = replace(pool, groups=self.shape.group_count, placed_groups=self.shape.group_count)
        root = next(step.number for step in pool.rule if step.operation == "take")
        if self._imported.keeps_rule:
            return crush_map, pool
        choices = choose_steps(self.shape.rule, self.view, self.present, self.shape.width) or []
        for choice in choices:
            crush_map = editor.add_level(crush_map, root, choice.level)
        types = [
            DEVICE if choice.level == DEVICE else editor.find_type(crush_map, root, choice.level) for choice in choices
        ]
        if not choices or None in types or editor.find_type(crush_map, root, "machine") is None:
            return super().create_pool()
        choices = [choice._replace(level=str(name)) for choice, name in zip(choices, types, strict=True)]
        rule = crush_generator.create_rule(choices, is_code=self.shape.is_code, tries=self.tries, root=root)
        return crush_map, replace(pool, width=self.shape.width, rule=rule)

    def hash_groups(self, members: Mask, groups: Ints, is_in: Mask) -> Servers:
        """See :meth:`.ClusterMap.hash_groups`."""
        tree = self._find_tree(members)
        disks = tree.map_groups(self._hashing.pool, groups, is_in)
        if (is_rejected := self._hashing.is_rejected[groups]).any():
            disks[is_rejected] = replace(tree, reweights={}).map_groups(self._hashing.pool, groups[is_rejected], is_in)
        return disks

    @cached_property
    def _hashing(self) -> _Hashing:
        """Close the gaps of the real rule, so that every chunk starts with all its pieces."""
        tree = self._find_tree(self.present)
        pool = self.pool
        is_in = self.present[self.disks.server]
        disks = tree.map_groups(pool, np.arange(pool.groups), is_in)
        if disks.min() < 0:
            # An operator would raise the tries.
            steps = (step for step in pool.rule if step.operation != "set_choose_tries")
            pool = replace(pool, rule=(Step("set_choose_tries", self.tries), *steps))
            disks = tree.map_groups(pool, np.arange(pool.groups), is_in)
        is_rejected = disks.min(axis=1) < 0
        if is_rejected.any():
            disks[is_rejected] = replace(tree, reweights={}).map_groups(pool, np.flatnonzero(is_rejected), is_in)
        return _Hashing(pool=pool, is_rejected=is_rejected, start_disks=disks)

    @cached_property
    def start(self) -> Base:
        """The imported groups, as far as the scenario has not changed them."""
        hashed = self._hashing.start_disks
        self.check_complete(hashed)
        if not self._keeps_upmaps:
            return self.create_base(self.present, hashed, self.run_balancer(self.present, hashed, hashed))
        upmaps = self._record.number_upmaps(self.crush_map)
        constraints = self.constraints if self._is_edited else None
        disks = apply_upmaps(hashed, np.arange(len(hashed)), upmaps, self.present[self.disks.server], constraints)
        if self._is_edited:
            disks = self.run_balancer(self.present, hashed, disks)
        return self.create_base(self.present, hashed, disks)

    @cached_property
    def slots(self) -> Ints | None:
        """A pool that stands for all pools of a dump has equal groups, whatever their number."""
        is_stand_in = self._imported.file.upmaps != "reported" and self.shape.group_count == self._record.groups
        return None if is_stand_in else self.pool.list_slots()

    def compute_shares(self, members: Mask) -> Floats:
        """The balancer aims at the CRUSH weights and reweights, not at the capacities or the weight set."""
        if not self._has_real_tree:
            return super().compute_shares(members)
        absent_ids = {*self._list_absent_ids(members), *self._editor.foreign_ids}
        shares = self._editor.create_map(None).remove_devices(absent_ids).compute_shares(self.pool)
        return shares[: len(self.order)]

    @property
    def max_deviation(self) -> float:
        """The tolerance of the imported layout."""
        return self._record.max_deviation

    @cached_property
    def settled(self) -> ClusterMap:
        """The map without the upmaps of an unfinished backfill."""
        if self._imported.file.upmaps != "backfilling" or not self._keeps_upmaps:
            return self
        return ImportedMap(self.view, self.shape, self.tries, replace(self._imported, keeps_data=False))

    def compute_pool_shares(self) -> Floats | None:
        """See :meth:`.ClusterMap.compute_pool_shares`."""
        return self._held_bytes / float(self._held_bytes.sum()) if self._others else None

    def compute_gains(self, is_lost: Mask) -> Floats:
        """See :meth:`.ClusterMap.compute_gains`."""
        gained_bytes = super().compute_gains(is_lost) * self._own_bytes
        for other in self._others:
            gained_bytes += other.compute_gained_bytes(is_lost)[: len(is_lost)]
        return gained_bytes / float(self._held_bytes.sum())

    @property
    def _own_bytes(self) -> float:
        return max(1.0, self._record.raw_bytes * self._imported.overhead_ratio)

    @cached_property
    def _editor(self) -> TreeEditor:
        return TreeEditor(self._imported.file, self.view, self.order)

    @property
    def _has_real_tree(self) -> bool:
        return self.crush_map.device_ids is self._editor.device_ids

    @cached_property
    def _is_edited(self) -> bool:
        """Whether the hardware of the start differs from the import."""
        editor = self._editor
        is_present = self.present[self.disks.server].tolist()
        are_changed = (
            editor.is_changed(disk) if is_there else disk in editor.known_ids for disk, is_there in enumerate(is_present)
        )
        return editor.has_removals or any(are_changed)

    @property
    def _keeps_upmaps(self) -> bool:
        imported = self._imported
        if imported.file.upmaps == "backfilling" and (self._is_edited or not imported.keeps_data):
            return False
        has_groups = self.shape.group_count == self._record.groups
        return imported.keeps_rule and has_groups and self.shape.has_balancer == imported.file.design.balancer

    @cached_property
    def _others(self) -> list[_OtherPool]:
        file = self._imported.file
        has_same_balancer = self.shape.has_balancer == file.design.balancer
        absent_ids = self._list_absent_ids(self.present)
        trees: dict[str, CrushMap] = {}
        others = []
        for record in (pool for pool in self._other_records if pool.raw_bytes):
            if (key := str(record.weights)) not in trees:
                trees[key] = self._editor.create_map(record).remove_devices(absent_ids)
            others.append(
                _OtherPool(
                    record,
                    trees[key],
                    keeps_upmaps=has_same_balancer,
                    is_edited=self._is_edited,
                    has_balancer=self.shape.has_balancer,
                )
            )
        return others

    @cached_property
    def _held_bytes(self) -> Floats:
        """The bytes of all pools on each disk."""
        disks = self.start.table.disks
        own = sum_by_disk(disks, compute_piece_shares(disks, self.slots) * self._own_bytes, len(self.order))
        return sum((other.held_bytes[: len(own)] for other in self._others), own)

    def _list_absent_ids(self, members: Mask) -> set[int]:
        return set(np.array(self._editor.device_ids)[~members[self.disks.server]].tolist())


class _OtherPool:
    """A pool that is not simulated, but fills the disks. Its devices are those of ``crush_map``."""

    def __init__(
        self, record: PoolRecord, crush_map: CrushMap, *, keeps_upmaps: bool, is_edited: bool, has_balancer: bool
    ) -> None:
        self._map = crush_map
        self._pool = record.create_pool()
        self._count = len(crush_map.device_ids)
        self._constraints = crush_map.derive_constraints(self._pool)
        groups = np.arange(record.groups)
        shares = crush_map.compute_shares(self._pool)
        self._hashed = crush_map.map_groups(self._pool, groups, np.ones(self._count, dtype=np.bool_))
        upmaps = record.number_upmaps(crush_map) if keeps_upmaps else NO_UPMAPS
        self._is_in: Mask = shares > 0
        self._disks = apply_upmaps(self._hashed, groups, upmaps, self._is_in, self._constraints if is_edited else None)
        if has_balancer and shares.any() and (is_edited or not keeps_upmaps):
            self._disks = balance(self._hashed, self._disks, shares, self._constraints, record.max_deviation)
        self._upmaps = list_upmaps(self._hashed, self._disks)
        self._piece_bytes = compute_piece_shares(self._disks, self._pool.list_slots()) * record.raw_bytes
        #: The bytes on each device.
        self.held_bytes = sum_by_disk(self._disks, self._piece_bytes, self._count)

    def compute_gained_bytes(self, is_lost: Mask) -> Floats:
        """Return the bytes that each device gains when the disks ``is_lost`` are out."""
        is_out = np.pad(is_lost, (0, self._count + 1 - len(is_lost)))
        groups = np.flatnonzero((is_out[self._disks] | is_out[self._hashed]).any(axis=1))
        if not len(groups):
            return np.zeros(self._count)
        is_in = self._is_in & ~is_out[:-1]
        hashed = self._map.map_groups(self._pool, groups, is_in)
        disks = apply_upmaps(hashed, groups, self._upmaps, is_in, self._constraints)
        piece_bytes = self._piece_bytes[groups]
        return sum_by_disk(disks, piece_bytes, self._count) - sum_by_disk(self._disks[groups], piece_bytes, self._count)
