"""Hash-based placement: each chunk belongs to a placement group, which is hashed to disks.

Base of ``crush`` and ``rendezvous``.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import ClassVar

import numpy as np
import numpy.typing as npt
from pydantic import Field, PrivateAttr

from feitian_sim.kernel import ScenarioError, Stream
from feitian_sim.pangu.listed_groups import ListedGroups
from feitian_sim.pangu.placement.bulk import fill_in_blocks
from feitian_sim.pangu.placement.cluster_map import ClusterMap, GroupTable
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.group_map import GroupMap
from feitian_sim.pangu.placement.initial_fill import disk_targets, fit_groups
from feitian_sim.pangu.placement.leveling import level
from feitian_sim.pangu.placement.mixing import Floats, Rankings, mixed, row_hashes, straws
from feitian_sim.pangu.placement.policy import (
    DistinctRacksPlacement,
    Ints,
    Mask,
    PlacementImpossible,
    RepairChoice,
    Sampling,
    Servers,
    all_differ,
    free_servers,
    on_other_domains,
)
from feitian_sim.pangu.placement.rule import ILLEGAL, NEVER, Chooser, SpreadRule

#: Replicas or pieces of groups on a disk by default: the number of placement groups per OSD at which Ceph aims.
_GROUPS_PER_DISK = 100
#: Groups, and pairs of a group and a server, that are hashed at once, to bound the memory.
_MAX_GROUPS_PER_BATCH, _MAX_PAIRS_PER_BATCH = 1 << 16, 1 << 21
#: Up to this many groups, all are computed again when a new chunk needs one of them.
_FEW_GROUPS = 4096
_DISTINCT_RACKS = SpreadRule(rack=1)


class HashedGroupsPlacement(DistinctRacksPlacement):
    """Assigns each chunk to a uniformly random placement group, whose disks are computed by hashing.

    A group's disks do not change when a server outside it becomes unusable, so only the groups of a lost server are
    recomputed. If the machine list states the fill of each disk, groups are remapped to match it, as a balancer does.
    """

    computes: ClassVar[bool] = True
    remaps_groups: ClassVar[bool] = True
    #: Whether the attempts for a piece go down one ranking of the disks; otherwise each takes the best of a new one.
    ranks_once: ClassVar[bool] = False

    groups: int | None = Field(
        default=None,
        ge=1,
        le=1 << 24,
        description="Groups of chunks that go together (count); by default as many as put 100 replicas or pieces of "
        "groups on a disk, rounded to a power of two. Source: Ceph, mon_target_pg_per_osd.",
    )
    balancer: bool = Field(
        default=False,
        description="Whether groups are remapped at the start until each disk has its share of them, to within about "
        "one group where the spread rule allows it; default false. Source: Ceph, the balancer in upmap mode.",
    )

    _seed: npt.NDArray[np.int64] = PrivateAttr(default_factory=lambda: np.zeros(1, dtype=np.int64))
    _replicas: int = PrivateAttr(default=0)
    _count: int = PrivateAttr(default=0)
    #: The map of the cluster of ``prepare``, and that of the last other cluster.
    _own: ClusterMap | None = PrivateAttr(default=None)
    _other: ClusterMap | None = PrivateAttr(default=None)
    _given: SpreadRule | None = PrivateAttr(default=None)
    _is_code: bool = PrivateAttr(default=False)
    _listed: ListedGroups | None = PrivateAttr(default=None)

    @property
    def attempt_limit(self) -> int:
        """Disks that are drawn for each piece, after which the best of all legal servers is taken."""
        return 200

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
        cluster = self._prepared()
        return self._table(cluster, cluster.present).disks[self._listed.deal(np.arange(first, first + count))]

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Seed the hash function, record the weights, and compute every placement group's disks."""
        self._seed = np.array([int(stream.uniform() * 2**53)])
        self._replicas = replicas
        self._count = self.count_groups(int(view.disks[view.capacity_bytes > 0].sum()), replicas)
        self._own, self._other = self._mapped(view, None), None

    def count_groups(self, disks: int, width: int) -> int:
        """Return the option ``groups``, or its default for a cluster of so many disks."""
        return self.groups or 1 << round(float(np.log2(max(1.0, _GROUPS_PER_DISK * disks / max(1, width)))))

    def create_group_map(self) -> GroupMap | None:
        """Return a new map of the groups as they are at the start, if the policy backfills."""
        if not self.backfills:
            return None
        cluster = self._prepared()
        return GroupMap(
            cluster=cluster,
            find_table=partial(self._table, cluster),
            members=cluster.present if cluster.present.any() else cluster.with_disks,
            rule=self._given or _DISTINCT_RACKS,
            seed=self._seed,
            may_break_rule=self._given is not None,
        )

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
            chosen.append(int(free[np.argmax(self.lengths(cluster, np.array([group]), free)[0])]))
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
        """Return a repair target for each row of ``holders``. Equal rows are of one placement group, and share it."""
        groups, group_of = np.unique(np.sort(holders, axis=1), axis=0, return_inverse=True)
        exclude = np.flatnonzero(~_mask(view, free)).tolist()
        targets = np.full(len(groups), -1)
        for group, servers in enumerate(groups.tolist()):
            with suppress(PlacementImpossible):
                (targets[group],) = self.place(view, 1, stream, exclude=exclude, existing=servers)
        by_row: Ints = targets[group_of.ravel()]
        return by_row

    def describe_repair(self) -> RepairChoice:
        """Repairs go to the group's new server. While that is busy, a random draw stands for the next best hash."""
        return RepairChoice(rule=SpreadRule(rack=1), sampling=Sampling(), prefers_planned=True)

    def given(self, rule: SpreadRule) -> HashedGroupsPlacement:
        """Return a copy whose placement groups keep ``rule``."""
        made = self.model_copy(deep=True)
        made._given = rule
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
            return int(legal[np.argmax(self.lengths(cluster, np.array([group]), legal)[0])])

        return choose

    def groups_on(self, view: ClusterView, usable: Mask) -> Ints:
        """Return the servers of the complete placement groups, if only the ``usable`` servers are used."""
        return self._table(self._map_of(view), usable).complete

    def disk_groups(self, view: ClusterView) -> Servers:
        """Return the disks of each placement group on the live servers."""
        return self._table(self._map_of(view), view.alive).disks

    def group_disks(self, view: ClusterView, rows: Servers, first: int = 0) -> Servers:
        """For each chunk and each of its servers, return the disk of its placement group; -1 if it has no group.

        A chunk's group is identified by its row of servers. If several groups have the same servers, a hash of the chunk
        picks one.
        """
        if rows.shape[1] != self._replicas:
            return np.full(rows.shape, -1, dtype=np.int32)
        cluster = self._map_of(view)
        table = self._table(cluster, view.usable())
        (hashes, order), wanted = table.by_hash, row_hashes(rows)
        # Searching in order is several times faster in a large table.
        start, end, ascending = *np.empty((2, len(rows)), dtype=np.int64), np.argsort(wanted)
        start[ascending], end[ascending] = (
            np.searchsorted(hashes, wanted[ascending], side) for side in ("left", "right")
        )
        draws = (mixed(self._seed, ~np.arange(first, first + len(rows))) >> np.uint64(1)).astype(np.int64)
        groups = order[np.minimum(start + draws % np.maximum(end - start, 1), len(order) - 1)]
        disks: Servers = cluster.disks.index[table.disks[groups]]
        disks[end == start] = -1
        return disks

    @property
    def copysets(self) -> Ints:
        """Each placement group's servers when all are alive: int64[groups, replicas], -1 if racks are too few."""
        return self._prepared().home.rows

    def lengths(self, cluster: ClusterMap, groups: Ints, servers: Ints) -> npt.NDArray[np.float64]:
        """Return each server's hash score (CRUSH straw length) per placement group: float64[groups, servers]."""
        keys = mixed(self._seed, groups)[:, np.newaxis]
        return straws(mixed(keys, servers[np.newaxis, :]), cluster.weight[servers])

    def _group_of(
        self, cluster: ClusterMap, view: ClusterView, existing: Sequence[int], stream: Stream
    ) -> tuple[int, Ints]:
        """Pick a placement group, containing ``existing`` if possible; return it with its current servers."""
        if existing:
            # The servers of a chunk placed before the last failure are those of the whole cluster.
            for table in (now := self._table(cluster, view.alive), cluster.home):
                groups = table.holding(existing)
                if len(groups):
                    group = int(stream.choice(groups))
                    return group, now.rows[group]
            return stream.integer(self._count), np.zeros(0, dtype=np.int64)
        group, usable = stream.integer(self._count), view.alive & cluster.with_disks
        if self._count <= _FEW_GROUPS or cluster.listed or usable.tobytes() in (*cluster.initial, *cluster.latest):
            return group, self._table(cluster, usable).rows[group]
        row = cluster.home.rows[group]
        if row.min() < 0 or not usable[row].all():
            row = cluster.server_of[self._redrawn(cluster, cluster.home, np.array([group]), usable)[0]]
        return group, row

    def _map_of(self, view: ClusterView) -> ClusterMap:
        """Return the cluster map for ``view``, building a new one if the servers changed since ``prepare``."""
        own = self._prepared()
        if own.is_of(view):
            return own
        if self._other is None or not self._other.is_of(view):
            self._other = self._mapped(view, own)
        return self._other

    def _mapped(self, view: ClusterView, before: ClusterMap | None) -> ClusterMap:
        """Compute the groups of ``view``. If it extends the cluster ``before``, remapped pieces stay where they can."""
        cluster = ClusterMap(view)
        empty = np.full((self._count, self._replicas), -1, dtype=np.int32)
        cluster.hashed = disks = self._completed(cluster, np.arange(self._count), empty, cluster.with_disks)
        if self._listed is not None and before is None:
            self._apply_listed(cluster, self._listed)
            return cluster
        if before is not None and before.listed is not None and cluster.disks.extends(before.disks):
            cluster.present = view.alive & cluster.with_disks
            cluster.home = self._extend(cluster, before.home.disks, np.arange(view.count) >= before.view.count)
            return cluster
        if before is not None and before.home.disks is not before.hashed and cluster.disks.extends(before.disks):
            kept = np.where(disks == before.hashed, before.home.disks, disks)
            is_legal = all_differ(kept) & (self._given or _DISTINCT_RACKS).holds(view, cluster.server_of[kept])
            disks = np.where(is_legal[:, np.newaxis], kept, disks)
        present = view.alive & cluster.with_disks
        cluster.present = present
        is_whole = bool((present == cluster.with_disks).all())
        disks = self._remapped(cluster, disks, cluster.with_disks, view.disk_list.initial_bytes if is_whole else None)
        cluster.home = GroupTable(disks, cluster.server_of[disks])
        if not is_whole and present.any():
            # Some machines are still to be added, and those that are there have been balanced without them.
            disks = self._remapped(cluster, self._table(cluster, present).disks, present, view.disk_list.initial_bytes)
            cluster.initial = {present.tobytes(): GroupTable(disks, cluster.server_of[disks])}
        return cluster

    def _apply_listed(self, cluster: ClusterMap, listed: ListedGroups) -> None:
        """Set the tables of ``cluster`` to the listed ones. Raises ScenarioError if these do not fit the scenario."""
        view = cluster.view
        present = view.alive & cluster.with_disks
        cluster.present = present
        cluster.listed = listed
        servers = cluster.server_of[listed.start]
        if len(absent := servers[~present[servers]]):
            raise ScenarioError(
                f"{listed.path}: {view.names[absent[0]]} has groups at the start, but joins later: name it in the "
                "column `in` of the rows that use it"
            )
        rule = self._given or _DISTINCT_RACKS
        for disks in (listed.start, *listed.after.values()):
            is_illegal = (disks >= 0).all(axis=1) & ~rule.holds(view, cluster.server_of[disks.clip(0)])
            if is_illegal.any():
                raise ScenarioError(
                    f"{listed.path}: group {listed.names[is_illegal.argmax()]!r} breaks the spread rule {rule}: set "
                    "pangu.spread to the failure domain of the real cluster, or remove pangu.placement.map"
                )
        is_added = present & ~_mask(view, servers.ravel()) & listed.has_added_machines
        start = self._extend(cluster, listed.start, is_added)
        cluster.initial = {present.tobytes(): start}
        cluster.listed_states = [(present[cluster.disks.server], start)]
        for change, disks in listed.after.items():
            usable = present[cluster.disks.server]
            usable[list(change.joined)] = True
            usable[list(change.out)] = False
            cluster.listed_states.append((usable, self._extend(cluster, disks, is_added)))
        whole = cluster.find_listed_table(cluster.with_disks[cluster.disks.server], cluster.with_disks)
        cluster.home = whole or self._extend(cluster, start.disks, cluster.with_disks & ~present)

    def _extend(self, cluster: ClusterMap, disks: Servers, is_new: Mask) -> GroupTable:
        """Return the groups ``disks`` after the servers ``is_new`` have taken the pieces that hash to them."""
        rule = self._given or _DISTINCT_RACKS
        disks = disks.copy()
        for place, targets in enumerate(cluster.hashed.T):
            left = np.flatnonzero(np.r_[is_new, False][cluster.server_of[targets]] & (disks >= 0).all(axis=1))
            for replaced in np.roll(np.arange(self._replicas), -place):
                if not len(left):
                    break
                moved = disks[left]
                moved[:, replaced] = targets[left]
                is_legal = all_differ(moved) & rule.holds(cluster.view, cluster.server_of[moved])
                disks[left[is_legal]] = moved[is_legal]
                left = left[~is_legal]
        return GroupTable(disks, cluster.server_of[disks])

    def _find_base(self, cluster: ClusterMap, usable: Mask) -> GroupTable:
        """Return the table from which that of the ``usable`` servers follows by replacing the other servers."""
        if cluster.listed is None:
            return cluster.home
        nearest = cluster.find_listed_table(usable[cluster.disks.server], cluster.present | usable)
        start = cluster.initial[cluster.present.tobytes()]
        return nearest or self._extend(cluster, start.disks, usable & ~cluster.present)

    def _remapped(self, cluster: ClusterMap, disks: Servers, usable: Mask, stated: Floats | None) -> Servers:
        """Return the groups after pieces have moved to the ``stated`` bytes of each disk, or else by the balancer."""
        weights: Floats = np.where(usable[cluster.disks.server], cluster.disk_weight if stated is None else stated, 0.0)
        if (stated is None and not self.balancer) or disks.min() < 0 or not weights.any():
            return disks
        view, rule, server_of = cluster.view, self._given or _DISTINCT_RACKS, cluster.server_of

        def may_move(rows: Servers, places: Ints, targets: Ints) -> Mask:
            others, at = server_of[rows], (np.arange(len(rows)), places)
            sources, others[at] = others[at], -1
            return rule.costs_on(view, others, server_of[targets]) <= rule.costs_on(view, others, sources)

        server, disks, sizes = cluster.disks.server, disks.copy(), np.ones(len(disks))
        is_open = usable[server] & (cluster.disk_weight > 0)
        scopes: list[Ints | Servers] = [np.zeros_like(server), view.zone[server], view.rack[server], server]
        level(disks, sizes, weights / weights.sum() * disks.size, is_open, scopes, may_move)
        if stated is not None:
            # The rule may have given a server more or less than is stated.
            level(disks, sizes, disk_targets(view, disks, fit_groups(disks, weights) * len(disks)), is_open, [server])
        return disks

    def _table(self, cluster: ClusterMap, usable: Mask) -> GroupTable:
        """Return each placement group's disks, using only ``usable`` servers; the last result is cached."""
        usable, home = usable & cluster.with_disks, cluster.home
        if (usable == cluster.with_disks).all():
            return home
        key = usable.tobytes()
        if key not in cluster.initial and key not in cluster.latest:
            home = self._find_base(cluster, usable)
            lost = np.unique(np.flatnonzero(~np.r_[usable, False][home.rows]) // self._replicas)
            disks, rows = home.disks.copy(), home.rows.copy()
            disks[lost] = self._redrawn(cluster, home, lost, usable)
            rows[lost] = cluster.server_of[disks[lost]]
            cluster.latest = {key: GroupTable(disks, rows, home, lost)}
        return cluster.initial.get(key) or cluster.latest[key]

    def _redrawn(self, cluster: ClusterMap, home: GroupTable, groups: Ints, usable: Mask) -> Servers:
        """Return the disks of ``groups`` that have lost a server of the table ``home``."""
        # Remapped pieces cannot be computed again, so there the survivors stay.
        stays = np.r_[usable, False][home.rows[groups]] & (home.disks is not cluster.hashed)
        return self._completed(cluster, groups, np.where(stays, home.disks[groups], -1), usable)

    def _completed(self, cluster: ClusterMap, groups: Ints, disks: Servers, usable: Mask) -> Servers:
        """Replace each -1 in the ``disks`` of ``groups`` with a disk of a usable server, as far as there are any."""
        rule = self._given or _DISTINCT_RACKS
        # A stated rule is broken rather than leave a group incomplete; its callers check the groups.
        costs = rule.lowest_costs(cluster.view, usable, self._replicas, ILLEGAL if self._given is None else NEVER)
        for first in range(0, len(groups), _MAX_GROUPS_PER_BATCH):
            batch = slice(first, first + _MAX_GROUPS_PER_BATCH)
            self._draw(cluster, rule, costs, groups[batch], disks[batch], usable)
        return disks

    def _draw(
        self, cluster: ClusterMap, rule: SpreadRule, costs: Ints, groups: Ints, disks: Servers, usable: Mask
    ) -> None:
        """Draw disks, and accept one as a group's n-th piece if it costs at most ``costs[n]`` under the rule."""
        keys, width, server_of = mixed(self._seed, groups), self._replicas, cluster.server_of
        rankings = partial(Rankings, ends=np.cumsum(cluster.disk_weight))
        lasting: dict[int, Rankings] = {}
        counts, left = (disks >= 0).sum(axis=1), np.arange(len(groups))
        for attempt in range(self.attempt_limit * width):
            if not len(left := left[counts[left] < len(costs)]):
                return
            # The positions of a stripe take turns (indep); a replica takes the first free position (firstn).
            place = attempt % width if self._is_code else 0
            rows = left[disks[left, place] < 0] if self._is_code else left
            if not len(rows):
                continue
            if not self.ranks_once:
                drawn = rankings(mixed(keys[rows], np.array([attempt]))).draw(np.arange(len(rows)))
            else:
                if place not in lasting:
                    lasting[place] = rankings(mixed(keys, np.array([place])))
                drawn = lasting[place].draw(rows)
            held, servers = disks[rows], server_of[drawn]
            fits = usable[servers] & (rule.costs_on(cluster.view, server_of[held], servers) <= costs[counts[rows]])
            if rule.machine > 1:
                fits &= (held != drawn[:, np.newaxis]).all(axis=1)
            disks[rows[fits], place if self._is_code else held[fits].argmin(axis=1)] = drawn[fits]
            counts[rows[fits]] += 1
        step = max(1, _MAX_PAIRS_PER_BATCH // cluster.view.count)
        for count in range(len(costs)):
            short = left[counts[left] <= count]
            for rows in (short[first : first + step] for first in range(0, len(short), step)):
                disks[rows, disks[rows].argmin(axis=1)] = self._best(cluster, rule, groups[rows], disks[rows], usable)

    def _best(self, cluster: ClusterMap, rule: SpreadRule, groups: Ints, disks: Servers, usable: Mask) -> Ints:
        """Return one more disk for groups that lack equally many: by the longest straws among the best servers."""
        holders = cluster.server_of[disks[disks >= 0]].reshape(len(groups), -1)
        costs = np.where(usable, rule.costs(cluster.view, holders), NEVER)
        lengths = self.lengths(cluster, groups, np.arange(cluster.view.count))
        servers = np.where(costs == costs.min(axis=1, keepdims=True), lengths, -np.inf).argmax(axis=1)
        first, after = (np.searchsorted(cluster.disks.server, servers, side=side) for side in ("left", "right"))
        own = np.minimum(first[:, np.newaxis] + np.arange((after - first).max()), after[:, np.newaxis] - 1)
        is_free = (own[:, :, np.newaxis] != disks[:, np.newaxis, :]).all(axis=2)
        lengths = straws(mixed(mixed(self._seed, groups)[:, np.newaxis], ~own), cluster.disk_weight[own] * is_free)
        best: Ints = own[np.arange(len(own)), lengths.argmax(axis=1)]
        return best

    def _prepared(self) -> ClusterMap:
        if self._own is None:
            raise RuntimeError(f"{type(self).__name__}.prepare must be called before anything is placed")
        return self._own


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
