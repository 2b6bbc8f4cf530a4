"""Hash-based placement: each chunk belongs to a placement group, which is hashed to disks.

Base of ``crush`` and ``rendezvous``.
"""

from collections.abc import Sequence
from contextlib import suppress
from typing import ClassVar

import numpy as np
import numpy.typing as npt
from pydantic import Field, PrivateAttr

from feitian_sim.kernel import Stream
from feitian_sim.pangu.config.listed_groups import ListedGroups
from feitian_sim.pangu.placement.bulk import fill_in_blocks, group_equal_rows
from feitian_sim.pangu.placement.cluster_map import ClusterMap, Shape
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.group_map import GroupMap
from feitian_sim.pangu.placement.listed_map import ListedMap
from feitian_sim.pangu.placement.mixing import compute_straws, hash_pairs, hash_rows
from feitian_sim.pangu.placement.policy import (
    DistinctRacksPlacement,
    Ints,
    Mask,
    PlacementImpossible,
    RepairChoice,
    Sampling,
    Servers,
    free_servers,
    on_other_domains,
)
from feitian_sim.pangu.placement.rule import Chooser, SpreadRule
from feitian_sim.pangu.placement.shared_maps import find_map

#: Replicas or pieces of groups on a disk by default: the number of placement groups per OSD at which Ceph aims.
_GROUPS_PER_DISK = 100
_DISTINCT_RACKS = SpreadRule(rack=1)


class HashedGroupsPlacement(DistinctRacksPlacement):
    """Assigns each chunk to a uniformly random placement group, whose disks are computed by hashing.

    A group's disks do not change when a server outside it becomes unusable, so only the groups of a lost server are
    recomputed. If the machine list states the fill of each disk, groups are remapped to match it, as a balancer does.
    """

    computes: ClassVar[bool] = True
    remaps_groups: ClassVar[bool] = True

    groups: int | None = Field(
        default=None,
        ge=1,
        le=1 << 24,
        description="Groups of chunks that go together (count); by default as many as put 100 replicas or pieces of "
        "groups on a disk, rounded to a power of two. Source: Ceph, mon_target_pg_per_osd.",
    )
    balancer: bool = Field(
        default=False,
        description="Whether pieces of groups are remapped, at the start and after growth, until each disk is within one "
        "group of its share, where the rule allows it; default false. Source: Ceph, the balancer in upmap mode, with "
        "upmap_max_deviation 1.",
    )

    _seed: npt.NDArray[np.int64] = PrivateAttr(default_factory=lambda: np.zeros(1, dtype=np.int64))
    #: The map of the cluster of ``prepare``, and that of the last other cluster.
    _own: ClusterMap | None = PrivateAttr(default=None)
    _other: ClusterMap | None = PrivateAttr(default=None)
    _spread_rule: SpreadRule | None = PrivateAttr(default=None)
    _is_code: bool = PrivateAttr(default=False)
    _listed: ListedGroups | None = PrivateAttr(default=None)

    def create_cluster_map(self, view: ClusterView, shape: Shape) -> ClusterMap:
        """Return the map of ``view`` with the policy's hash function."""
        raise NotImplementedError

    def for_stripes(self) -> HashedGroupsPlacement:
        """Return a copy that hashes each position of a group independently."""
        made = self.model_copy(deep=True)
        made._is_code = True
        return made

    def with_listed_groups(self, listed: ListedGroups) -> HashedGroupsPlacement:
        """Return a copy that hashes only what ``listed`` does not say."""
        made = self.model_copy(update={"groups": len(listed.names)}, deep=True)
        made._listed = listed
        return made

    def deal_to_listed_groups(self, first: int, count: int) -> Servers | None:
        """Give each listed group a share of the rows in proportion to its objects."""
        if self._listed is None:
            return None
        return self._get_own_map().start.table.disks[self._listed.deal(np.arange(first, first + count))]

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Seed the hash function, and record the weights. Servers that join later do not count yet."""
        self._seed = np.array([int(stream.uniform() * 2**53)])
        is_present = (view.capacity_bytes > 0) & (~view.joins_later | view.joins_later[view.capacity_bytes > 0].all())
        shape = Shape(
            group_count=self.count_groups(int(view.disks[is_present].sum()), replicas),
            width=replicas,
            is_code=self._is_code,
            rule=self._spread_rule or _DISTINCT_RACKS,
            has_balancer=self.balancer,
            seed=int(self._seed[0]),
        )
        self._own = self._create_map(view, shape)
        self._other = None

    def count_groups(self, disks: int, width: int) -> int:
        """Return the option ``groups``, or its default for a cluster of so many disks."""
        return self.groups or 1 << round(float(np.log2(max(1.0, _GROUPS_PER_DISK * disks / max(1, width)))))

    def create_group_map(self) -> GroupMap | None:
        """Return a new map of the groups as they are at the start, if the policy backfills."""
        return GroupMap(self._get_own_map()) if self.backfills else None

    def follow(self, previous: HashedGroupsPlacement, successors: Ints) -> Servers | None:
        """Return :meth:`disk_groups` after the cluster of ``previous`` has become this one (:meth:`.ClusterMap.follow`).

        A default number of groups stays as it was, as it does in a run. None if the two do not hash alike.
        """
        before = previous._get_own_map()
        cluster = self._get_own_map()
        if type(cluster) is not type(before) or self._listed is not None:
            return None
        shape = cluster.shape
        if self.groups is None and previous.groups is None and shape.width == before.shape.width:
            cluster = self.create_cluster_map(cluster.view, shape._replace(group_count=before.shape.group_count))
        return cluster.follow(before, successors).table.by_slot.disks

    def place(
        self,
        view: ClusterView,
        replicas: int,
        stream: Stream,
        *,
        writer: int | None = None,
        exclude: Sequence[int] = (),
        existing: Sequence[int] = (),
        size_bytes: int = 0,
    ) -> tuple[int, ...]:
        """Choose servers from a random placement group; if ``existing`` is given, from a group that contains it.

        Servers that cannot be used are replaced as if they were dead.
        """
        usable = _mask(view, free_servers(view, existing, exclude, size_bytes))
        cluster = self._map_of(view)
        group, row = self._group_of(cluster, view, existing, stream)
        wanted = len(existing) + replicas
        chosen = _add(view, list(existing), row, usable, wanted)
        while len(chosen) < wanted:
            free = free_servers(view, chosen, exclude, size_bytes)
            free = on_other_domains(view, free, chosen, view.rack, "racks", relaxed=bool(existing))
            chosen.append(self._choose_by_hash(cluster, group, free))
        return tuple(chosen[len(existing) :])

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Assign each chunk to a uniformly random placement group, replacing full servers as if they were dead."""

        def draw(filling: ClusterView, rows: int, size_bytes: int) -> Ints:
            table = self.groups_on(filling, filling.usable((), size_bytes))
            if not len(table) or replicas > table.shape[1]:
                raise PlacementImpossible("no group has room on servers of enough racks")
            drawn: Ints = table[(stream.uniforms(rows) * len(table)).astype(np.int64), :replicas]
            return drawn

        return fill_in_blocks(self, view, replicas, stream, sizes, draw)

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Return a repair target for each row of ``holders``: the new server of a placement group that has these."""
        exclude = np.flatnonzero(~_mask(view, free)).tolist()
        targets = np.full(len(holders), -1)
        for servers, rows in group_equal_rows(holders):
            with suppress(PlacementImpossible):
                (targets[rows],) = self.place(view, 1, stream, exclude=exclude, existing=servers)
        members = self.draw_ambiguous_members(view, free, holders, stream)
        is_apart = (view.rack[holders] != view.rack[members, np.newaxis]).all(axis=1)
        return np.where((members >= 0) & is_apart, members, targets)

    def draw_ambiguous_members(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """For each row of ``holders`` that several groups have, draw a further ``free`` member of these groups.

        Such rows must not share one target: with two replicas, a server would send all its copies to one other.
        The result is -1 for other rows, and if the drawn group has no such member.
        """
        cluster = self._map_of(view)
        table = cluster.find_table(view.alive)
        is_free = _mask(view, free)
        targets = np.full(len(holders), -1)
        for servers, rows in group_equal_rows(holders):
            groups = _find_groups_with(cluster, view, servers)
            if len(groups) > 1:
                members = table.rows[groups[(stream.uniforms(len(rows)) * len(groups)).astype(np.int64)]]
                fits = (members >= 0) & is_free[members] & ~np.isin(members, servers)
                has_fit = fits.any(axis=1)
                targets[rows[has_fit]] = members[has_fit, fits[has_fit].argmax(axis=1)]
        return targets

    def describe_repair(self) -> RepairChoice:
        """Repairs go to the group's new server. While that is busy, a random draw stands for the next best hash."""
        return RepairChoice(rule=SpreadRule(rack=1), sampling=Sampling(), prefers_planned=True)

    def given(self, rule: SpreadRule) -> HashedGroupsPlacement:
        """Return a copy whose placement groups keep ``rule``."""
        made = self.model_copy(deep=True)
        made._spread_rule = rule
        return made

    def chooser(
        self, view: ClusterView, existing: Sequence[int], stream: Stream, writer: int | None, size_bytes: int
    ) -> Chooser:
        """Choose the servers of the chunk's placement group where they are legal, and otherwise by their hash."""
        cluster = self._map_of(view)
        group, row = self._group_of(cluster, view, existing, stream)
        members = row.tolist()

        def choose(legal: Ints, so_far: Sequence[int]) -> int:
            for server in members:
                if members.count(server) > so_far.count(server) and server in legal:
                    return int(server)
            return self._choose_by_hash(cluster, group, legal)

        return choose

    def groups_on(self, view: ClusterView, usable: Mask) -> Ints:
        """Return the servers of the complete placement groups, if only the ``usable`` servers are used."""
        return self._map_of(view).find_table(usable).by_slot.complete

    def disk_groups(self, view: ClusterView) -> Servers:
        """Return the disks of each placement group on the live servers; a group of twice the size is listed twice."""
        return self._map_of(view).find_table(view.alive).by_slot.disks

    def group_disks(self, view: ClusterView, rows: Servers, first: int = 0) -> Servers:
        """For each chunk and each of its servers, return the disk of its placement group; -1 if it has no group.

        A chunk's group is identified by its row of servers. If several groups have the same servers, a hash of the chunk
        picks one.
        """
        cluster = self._map_of(view)
        if rows.shape[1] != cluster.shape.width:
            return np.full(rows.shape, -1, dtype=np.int32)
        table = cluster.find_table(view.usable()).by_slot
        (hashes, order), wanted = table.by_hash, hash_rows(rows)
        # Searching in order is several times faster in a large table.
        start, end, ascending = *np.empty((2, len(rows)), dtype=np.int64), np.argsort(wanted)
        start[ascending], end[ascending] = (
            np.searchsorted(hashes, wanted[ascending], side) for side in ("left", "right")
        )
        draws = (hash_pairs(self._seed, ~np.arange(first, first + len(rows))) >> np.uint64(1)).astype(np.int64)
        groups = order[np.minimum(start + draws % np.maximum(end - start, 1), len(order) - 1)]
        disks: Servers = cluster.disks.index[table.disks[groups]]
        disks[end == start] = -1
        return disks

    @property
    def copysets(self) -> Ints:
        """Each placement group's servers at the start: int64[groups, replicas], -1 if racks are too few."""
        return self._get_own_map().start.table.rows

    def _choose_by_hash(self, cluster: ClusterMap, group: int, servers: Ints) -> int:
        """Return the server that stands in for one of a group's own, which is full or excluded."""
        hashes = hash_pairs(hash_pairs(self._seed, np.array([group])), servers)
        return int(servers[np.argmax(compute_straws(hashes, cluster.weight[servers]))])

    def _group_of(
        self, cluster: ClusterMap, view: ClusterView, existing: Sequence[int], stream: Stream
    ) -> tuple[int, Ints]:
        """Pick a placement group, containing ``existing`` if possible; return it with its current servers."""
        if existing:
            groups = _find_groups_with(cluster, view, existing)
            if len(groups):
                group = int(stream.choice(groups))
                return group, cluster.find_table(view.alive).rows[group]
            return stream.integer(cluster.shape.group_count), np.zeros(0, dtype=np.int64)
        slots = cluster.slots
        group = stream.integer(cluster.shape.group_count) if slots is None else int(stream.choice(slots))
        return group, cluster.find_servers(group, view.alive)

    def _map_of(self, view: ClusterView) -> ClusterMap:
        """Return the cluster map for ``view``. Servers beyond those of ``prepare`` are taken to have joined since."""
        own = self._get_own_map()
        if own.is_of(view):
            return own
        if self._other is None or not self._other.is_of(view):
            other = view.copy()
            if view.disk_list.extends(own.disks):
                other.joins_later[:] = np.pad(~own.present, (0, view.count - own.view.count), constant_values=True)
            self._other = self._create_map(other, own.shape)
        return self._other

    def _create_map(self, view: ClusterView, shape: Shape) -> ClusterMap:
        cluster = find_map(self.create_cluster_map, view, shape, options=repr(self))
        return cluster if self._listed is None else ListedMap(cluster, self._listed)

    def _get_own_map(self) -> ClusterMap:
        if self._own is None:
            raise RuntimeError(f"{type(self).__name__}.prepare must be called before anything is placed")
        return self._own


def _find_groups_with(cluster: ClusterMap, view: ClusterView, servers: Sequence[int]) -> Ints:
    """Return the placement groups that include all these servers now, or else those that did at the start."""
    groups = cluster.find_table(view.alive).find_groups_with(servers)
    # The servers of a chunk placed before the last failure are those of the whole cluster.
    return groups if len(groups) else cluster.start.table.find_groups_with(servers)


def _add(view: ClusterView, chosen: list[int], servers: Ints, usable: Mask, wanted: int) -> list[int]:
    racks = [int(view.rack[server]) for server in chosen]
    for server in servers.tolist():
        if len(chosen) < wanted and server >= 0 and usable[server] and int(view.rack[server]) not in racks:
            chosen.append(server)
            racks.append(int(view.rack[server]))
    return chosen


def _mask(view: ClusterView, servers: Ints) -> Mask:
    mask = np.zeros(view.count, dtype=np.bool_)
    mask[servers] = True
    return mask
