"""The cluster map for hash-based placement: servers, disks, weights, and each placement group's disks."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property

import numpy as np

from feitian_sim.pangu.listed_groups import ListedGroups
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.mixing import Words, row_hashes
from feitian_sim.pangu.placement.policy import Ints, Mask, Servers


class GroupTable:
    """Maps placement groups to their disks and servers, and servers to their placement groups.

    ``disks`` is int32[groups, width] and ``rows`` has their servers, with -1 where a piece has no place. A table that
    differs from ``base`` only in the groups ``changed`` indexes only these.
    """

    def __init__(self, disks: Servers, rows: Ints, base: GroupTable | None = None, changed: Ints | None = None) -> None:
        self.disks, self.rows = disks, rows
        self._base, self._changed = base, changed

    @cached_property
    def complete(self) -> Ints:
        """The rows of the groups that have a place for every piece."""
        return self.rows if self.rows.min() >= 0 else self.rows[(self.rows >= 0).all(axis=1)]

    @cached_property
    def by_hash(self) -> tuple[Words, Ints]:
        """The hashes of the rows in ascending order, and the group of each."""
        hashes = row_hashes(self.rows)
        order = np.argsort(hashes, kind="stable")
        return hashes[order], order

    @cached_property
    def by_disk_hash(self) -> tuple[Words, Ints]:
        """As :attr:`by_hash`, for the rows of disks."""
        hashes = row_hashes(self.disks)
        order = np.argsort(hashes, kind="stable")
        return hashes[order], order

    @cached_property
    def _by_server(self) -> tuple[Ints, Ints]:
        """The indexed groups, server by server, and where those of each server start; server -1 comes first."""
        servers = (self.rows if self._changed is None else self.rows[self._changed]).ravel() + 1
        # Narrow integers are sorted by radix.
        groups = (
            np.argsort(servers.astype(np.min_scalar_type(servers.max(initial=0))), kind="stable") // self.rows.shape[1]
        )
        return groups if self._changed is None else self._changed[groups], np.cumsum(np.bincount(servers))

    def holding(self, servers: Sequence[int]) -> Ints:
        """Return the placement groups that include all these servers, in ascending order."""
        groups, starts = self._by_server
        groups = groups[slice(*starts[servers[0] : servers[0] + 2])] if servers[0] + 1 < len(starts) else groups[:0]
        if self._base is not None:
            groups = np.union1d(groups, self._base.holding(servers))
        for server in reversed(servers):
            groups = groups[(self.rows[groups] == server).any(axis=1)]
        return groups


class ClusterMap:
    """The servers of a cluster, dead or alive, and the placement groups computed from them."""

    #: The disks that hashing gives each group, and the groups after any balancing, with every server usable.
    hashed: Servers
    home: GroupTable
    #: Mask of the servers with disks that are there at the start.
    present: Mask

    def __init__(self, view: ClusterView) -> None:
        self.view = view.copy()
        self.disks = view.disk_list
        #: By server, its capacity: the share of the groups that it gets.
        self.weight = view.capacity_bytes.astype(np.float64)
        #: Mask of the servers that can have replicas at all.
        self.with_disks: Mask = self.weight > 0
        self.disk_weight = self.disks.capacity_bytes * self.with_disks[self.disks.server].astype(np.float64)
        #: The server of each disk, and of disk -1.
        self.server_of: Ints = np.r_[self.disks.server, -1]
        #: By the bytes of a mask of usable servers, their groups: for those at the start, and for the latest.
        self.initial: dict[bytes, GroupTable] = {}
        self.latest: dict[bytes, GroupTable] = {}
        #: The groups of a real cluster, and for each state that they list, a mask of its disks and its table.
        self.listed: ListedGroups | None = None
        self.listed_states: list[tuple[Mask, GroupTable]] = []

    def find_listed_table(self, usable: Mask, members: Mask) -> GroupTable | None:
        """Return the table of the smallest listed state with all ``usable`` disks, and only servers of ``members``."""
        states = [
            (disks, table)
            for disks, table in self.listed_states
            if disks[usable].all() and members[self.disks.server[disks]].all()
        ]
        return min(states, key=lambda state: int(state[0].sum()))[1] if states else None

    def __deepcopy__(self, _memo: object) -> ClusterMap:
        # Its tables are large, and depend on nothing that changes.
        return self

    def is_of(self, view: ClusterView) -> bool:
        """Return whether ``view`` has the same servers and racks as this map; weights are not compared."""
        return np.array_equal(self.view.rack, view.rack)
