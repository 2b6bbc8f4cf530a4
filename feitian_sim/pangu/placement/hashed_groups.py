"""Hash-based placement: each chunk belongs to a placement group, which is hashed to servers.

Base of ``crush`` and ``rendezvous``.
"""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Sequence
from functools import partial
from typing import ClassVar

import numpy as np
import numpy.typing as npt
from pydantic import Field, PrivateAttr

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.bulk import fill_in_blocks
from feitian_sim.pangu.placement.cluster_map import ClusterMap, GroupTable, Mask
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.mixing import mixed, row_hashes, straws
from feitian_sim.pangu.placement.policy import (
    DistinctRacksPlacement,
    Ints,
    PlacementImpossible,
    Servers,
    free_servers,
    on_other_domains,
)
from feitian_sim.pangu.placement.rule import NEVER, Chooser, SpreadRule

#: Replicas of groups on a server by default: the number of placement groups per OSD at which Ceph aims.
_GROUPS_PER_SERVER = 100
#: Pairs of a group and a server that are hashed at once, to bound the memory.
_MAX_PAIRS_PER_BATCH = 1 << 21


class HashedGroupsPlacement(DistinctRacksPlacement):
    """Assigns each chunk to a uniformly random placement group, whose servers are computed by hashing.

    A subclass implements :meth:`choose` to select a group's servers among the usable ones. The result must not change
    when a server outside the group becomes unusable, so that only the groups of a lost server are recomputed. In the
    preloaded dataset a group uses one disk on each of its servers, like Ceph's placement groups.
    """

    computes: ClassVar[bool] = True

    groups: int | None = Field(
        default=None,
        ge=1,
        le=1 << 24,
        description="Groups of chunks that go together (count); by default as many as put 100 replicas of groups on a "
        "server, rounded to a power of two. Source: Ceph, mon_target_pg_per_osd.",
    )

    _seed: npt.NDArray[np.int64] = PrivateAttr(default_factory=lambda: np.zeros(1, dtype=np.int64))
    _replicas: int = PrivateAttr(default=0)
    _count: int = PrivateAttr(default=0)
    #: The map of the cluster of ``prepare``, and that of the last other cluster.
    _own: ClusterMap | None = PrivateAttr(default=None)
    _other: ClusterMap | None = PrivateAttr(default=None)
    _given: SpreadRule | None = PrivateAttr(default=None)

    @abstractmethod
    def choose(self, cluster: ClusterMap, groups: Ints, usable: Mask, count: int) -> Ints:
        """Return ``count`` usable servers on distinct racks for each placement group in ``groups``.

        The result is int64[n, count], padded with -1 if there are too few.
        """

    def default_groups(self, servers: int, replicas: int) -> int:
        """Return the number of placement groups to use when the ``groups`` option is not set."""
        wanted = max(1.0, _GROUPS_PER_SERVER * servers / max(1, replicas))
        return 1 << round(float(np.log2(wanted)))

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Seed the hash function, record the server weights, and compute every placement group's servers."""
        self._seed = np.array([int(stream.uniform() * 2**53)])
        self._replicas = replicas
        self._count = self.groups or self.default_groups(int((view.capacity_bytes > 0).sum()), replicas)
        self._own, self._other = self._mapped(view), None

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
        if len(chosen) < wanted:
            beside = usable & ~np.isin(view.rack, view.rack[np.array(chosen, dtype=np.int64)])
            substitutes = self.choose(cluster, np.array([group]), beside, wanted - len(chosen))[0]
            chosen = _add(view, chosen, substitutes, beside, wanted)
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
        table = self._table(self._map_of(view), usable).rows
        complete: Ints = table[(table >= 0).all(axis=1)]
        return complete

    def group_ranks(self, view: ClusterView, rows: Servers, first: int = 0) -> Servers:
        """For each chunk and each of its servers, return its placement group's index on that server; -1 if it has no
        group.

        A chunk's group is identified by its row of servers. If several groups have the same servers, a hash of the chunk
        picks one.
        """
        table = self._table(self._map_of(view), view.alive)
        hashes, wanted = row_hashes(table.rows[:, : rows.shape[1]]), row_hashes(rows)
        order = np.argsort(hashes, kind="stable")
        start, end = (np.searchsorted(hashes[order], wanted, side=side) for side in ("left", "right"))
        draws = (mixed(self._seed, ~np.arange(first, first + len(rows))) >> np.uint64(1)).astype(np.int64)
        groups = order[np.minimum(start + draws % np.maximum(end - start, 1), len(order) - 1)]
        ranks: Servers = table.ranks[:, : rows.shape[1]].astype(np.int32)[groups]
        ranks[end == start] = -1
        return ranks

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
        now = self._table(cluster, view.alive)
        if existing:
            # The servers of a chunk placed before the last failure are those of the whole cluster.
            for table in (now, cluster.home):
                groups = table.holding(existing)
                if len(groups):
                    group = int(stream.choice(groups))
                    return group, now.rows[group]
        group = stream.integer(len(now.rows))
        return group, now.rows[group] if not existing else np.zeros(0, dtype=np.int64)

    def _map_of(self, view: ClusterView) -> ClusterMap:
        """Return the cluster map for ``view``, building a new one if the servers changed since ``prepare``."""
        own = self._prepared()
        if own.is_of(view):
            return own
        if self._other is None or not self._other.is_of(view):
            self._other = self._mapped(view)
        return self._other

    def _mapped(self, view: ClusterView) -> ClusterMap:
        cluster = ClusterMap(view)
        cluster.home = GroupTable(self._rows(cluster, np.arange(self._count), cluster.with_disks))
        return cluster

    def _table(self, cluster: ClusterMap, usable: Mask) -> GroupTable:
        """Return each placement group's servers, using only ``usable`` servers; the last result is cached."""
        usable = usable & cluster.with_disks
        if (usable == cluster.with_disks).all():
            return cluster.home
        key = usable.tobytes()
        if cluster.last[0] != key:
            rows = cluster.home.rows.copy()
            lost = np.flatnonzero((~usable[rows] | (rows < 0)).any(axis=1))
            rows[lost] = self._rows(cluster, lost, usable)
            cluster.last = key, GroupTable(rows)
        return cluster.last[1]

    def _rows(self, cluster: ClusterMap, groups: Ints, usable: Mask) -> Ints:
        step = max(1, _MAX_PAIRS_PER_BATCH // max(1, len(cluster.rack)))
        rows = np.full((len(groups), self._replicas), -1, dtype=np.int64)
        choose = self.choose if self._given is None else partial(self._choose_under, self._given)
        for first in range(0, len(groups), step):
            rows[first : first + step] = choose(cluster, groups[first : first + step], usable, self._replicas)
        return rows

    def _choose_under(self, rule: SpreadRule, cluster: ClusterMap, groups: Ints, usable: Mask, count: int) -> Ints:
        """Like :meth:`choose`, but each piece goes to the longest straw among the servers that ``rule`` prefers.

        A straw ``ln(u) / weight`` is minus an exponential waiting time. A server that wins adds another to its own, so
        that every piece is drawn in proportion to the weights.
        """
        view, keys, index = cluster.view, mixed(self._seed, groups), np.arange(len(groups))

        def straw(hashes: npt.NDArray[np.uint64], servers: Ints) -> npt.NDArray[np.float64]:
            uniform = ((mixed(hashes, servers) >> np.uint64(11)).astype(np.float64) + 0.5) * 2.0**-53
            drawn: npt.NDArray[np.float64] = np.log(uniform) / np.maximum(cluster.weight[servers], 1.0)
            return drawn

        lengths = straw(keys[:, np.newaxis], np.arange(view.count)[np.newaxis, :])
        rows, complete = np.zeros((len(groups), count), dtype=np.int64), np.ones(len(groups), dtype=np.bool_)
        for place in range(count):
            costs = np.where(usable, rule.costs(view, rows[:, :place]), NEVER)
            lowest = costs.min(axis=1, keepdims=True)
            rows[:, place] = best = np.where(costs == lowest, lengths, -np.inf).argmax(axis=1)
            complete &= lowest[:, 0] < NEVER
            held = (rows[:, : place + 1] == best[:, np.newaxis]).sum(axis=1)
            lengths[index, best] += straw(mixed(keys, ~held), best)
        rows[~complete] = -1
        return rows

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
