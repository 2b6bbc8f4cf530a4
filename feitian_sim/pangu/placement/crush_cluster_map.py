"""Applies CRUSH to the disks of a cluster, with a generated tree and rule."""

from functools import cached_property
from typing import Self

import numpy as np

from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.crush.crush_map import CrushMap, Pool
from feitian_sim.pangu.crush.upmaps import Constraints
from feitian_sim.pangu.placement import crush_generator
from feitian_sim.pangu.placement.cluster_map import Base, ClusterMap, Shape
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, Mask, Servers
from feitian_sim.pangu.placement.rule import SpreadRule

#: Pool ids are drawn below this.
_POOL_IDS = 1 << 31


def choose_steps(rule: SpreadRule, view: ClusterView, servers: Mask, width: int) -> list[crush_generator.Choice] | None:
    """Return the steps for ``rule`` on ``servers``, or None if the failure domains are to be split into parts.

    Raises ScenarioError if the user has stated the rule, and the servers have room for it, but no steps express it.
    """
    choices = crush_generator.find_choices(rule, view, servers, width)
    if choices is None and not rule.even and rule.room(view, servers * width, width) == width:
        raise ScenarioError(
            f"no CRUSH rule can express the spread {rule} for {width} pieces here: a step takes equally many pieces from "
            "each domain that it draws, and the smallest cannot hold so many; add hardware to it, raise a limit, or set "
            "pangu.spread: null for the most even spread"
        )
    return choices


class CrushClusterMap(ClusterMap):
    """Maps groups with a generated tree and rule, which has so many ``tries`` for each piece."""

    def __init__(self, view: ClusterView, shape: Shape, tries: int) -> None:
        super().__init__(view, shape)
        self.tries = tries
        #: The tree has all servers, also those that join later.
        self.crush_map, self.pool = self.create_pool()
        self._trees = {self.with_disks.tobytes(): self.crush_map}

    def create_pool(self) -> tuple[CrushMap, Pool]:
        """Generate the tree, and a pool with the rule."""
        shape = self.shape
        choices = choose_steps(shape.rule, self.view, self.present, shape.width)
        if choices is None:
            choices = [crush_generator.Choice(crush_generator.PART, shape.width)]
            tree = self._create_split_tree(crush_generator.split_domains(shape.rule, self.view, self.order))
        else:
            levels = ["zone", *(["power_domain"] if shape.rule.power_domain else []), "rack", "machine"]
            tree = crush_generator.create_map(
                crush_generator.label_disks(self.view, levels), self.disk_weight, self.order
            )
        pool = Pool(
            id=shape.seed % _POOL_IDS,
            width=shape.width,
            groups=shape.group_count,
            placed_groups=shape.group_count,
            rule=crush_generator.create_rule(choices, is_code=shape.is_code, tries=self.tries),
        )
        return tree, pool

    def _create_split_tree(self, parts: Ints) -> CrushMap:
        labels = {crush_generator.PART: parts} | crush_generator.label_disks(self.view, ["machine"])
        return crush_generator.create_map(labels, self.disk_weight, self.order)

    @property
    def _has_parts(self) -> bool:
        return any(step.type == crush_generator.PART for step in self.pool.rule)

    def inherit_ids(self, previous: Self, successors: Ints) -> Self:
        """See :meth:`.ClusterMap.inherit_ids`. Buckets keep their ids too, and disks their parts of failure domains."""
        heir = super().inherit_ids(previous, successors)
        tree = self.crush_map
        if self._has_parts and previous._has_parts:
            parts = np.full(len(self.order) + 1, -1)
            parts[successors] = crush_generator.split_domains(previous.shape.rule, previous.view, previous.order)
            tree = self._create_split_tree(
                crush_generator.extend_parts(self.shape.rule, self.view, heir.order, parts[:-1])
            )
        heir.crush_map = tree.inherit_ids(previous.crush_map, successors.tolist())
        heir._trees = {self.with_disks.tobytes(): heir.crush_map}
        return heir

    def hash_groups(self, members: Mask, groups: Ints, is_in: Mask) -> Servers:
        """See :meth:`.ClusterMap.hash_groups`."""
        return self._find_tree(members).map_groups(self.pool, groups, is_in)

    @cached_property
    def start(self) -> Base:
        """The groups at the start. Raises ScenarioError if some have a gap although the rule has room for them."""
        start = super().start
        self.check_complete(start.table.disks)
        return start

    def check_complete(self, disks: Servers) -> None:
        """Raise ScenarioError if the groups of the start have a gap although the spread rule has room for them."""
        width = self.shape.width
        gap_count = int((disks < 0).any(axis=1).sum())
        if gap_count and self.shape.rule.room(self.view, self.present * width, width) == width:
            raise ScenarioError(
                f"CRUSH finds no disk for a piece of {gap_count:,} of the {self.pool.groups:,} groups, since it rarely "
                "draws the smallest failure domains: raise pangu.placement.attempts"
            )

    @cached_property
    def constraints(self) -> Constraints:
        """Those of the rule's steps. An upmap may leave a part of a domain, as long as it keeps the spread rule."""
        if self._has_parts:
            return crush_generator.list_constraints(self.shape.rule, self.view)
        return self.crush_map.derive_constraints(self.pool)

    @cached_property
    def slots(self) -> Ints | None:
        """See :meth:`.Pool.list_slots`."""
        return self.pool.list_slots()

    def _find_tree(self, members: Mask) -> CrushMap:
        key = members.tobytes()
        if key not in self._trees:
            if len(self._trees) > 2:
                self._trees.popitem()
            absent_ids = np.array(self.crush_map.device_ids)[~members[self.disks.server]]
            self._trees[key] = self.crush_map.remove_devices(set(absent_ids.tolist()))
        return self._trees[key]
