"""The cluster map for hash-based placement: servers, racks, weights, and each placement group's servers."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints

Mask = npt.NDArray[np.bool_]


class GroupTable:
    """Maps placement groups to their servers, and servers to their placement groups.

    ``rows`` is int64[groups, replicas], with -1 where a replica has no server.
    """

    def __init__(self, rows: Ints) -> None:
        self.rows = rows
        self._by_server = np.argsort(rows.ravel(), kind="stable")
        self._servers = rows.ravel()[self._by_server]

    @property
    def ranks(self) -> Ints:
        """For each placement group and each of its servers, the group's index among that server's groups.

        Shape: int64[groups, replicas].
        """
        ranks = np.empty(self.rows.size, dtype=np.int64)
        ranks[self._by_server] = np.arange(self.rows.size) - np.searchsorted(self._servers, self._servers)
        return ranks.reshape(self.rows.shape)

    def holding(self, servers: Sequence[int]) -> Ints:
        """Return the placement groups that include all these servers, in ascending order."""
        first, after = np.searchsorted(self._servers, [servers[0], servers[0] + 1])
        groups: Ints = self._by_server[first:after] // self.rows.shape[1]
        for server in servers[1:]:
            groups = groups[(self.rows[groups] == server).any(axis=1)]
        return groups


class ClusterMap:
    """The servers of a cluster, dead or alive, and the placement groups computed from them."""

    def __init__(self, view: ClusterView) -> None:
        self.view = view.copy()
        self.rack = self.view.rack
        #: By server, its capacity: the share of the groups that it gets.
        self.weight = view.capacity_bytes.astype(np.float64)
        self.numbers, inverse, sizes = np.unique(self.rack, return_inverse=True, return_counts=True)
        #: By rack in order of ``numbers``: its weight, and its servers, padded with -1 to the largest.
        self.rack_weight = np.bincount(inverse, weights=self.weight).astype(np.float64)
        self.members = np.full((len(sizes), int(sizes.max(initial=0))), -1, dtype=np.int64)
        by_rack = np.argsort(inverse, kind="stable")
        within = np.arange(view.count) - np.repeat(np.cumsum(sizes) - sizes, sizes)
        self.members[inverse[by_rack], within] = by_rack
        #: The groups with every server usable, and with those that were usable last.
        self.home = GroupTable(np.zeros((0, 0), dtype=np.int64))
        self.last: tuple[bytes, GroupTable] = b"", self.home

    @property
    def with_disks(self) -> Mask:
        """Mask of the servers that can have replicas at all: bool[servers]."""
        has: Mask = self.weight > 0
        return has

    def is_of(self, view: ClusterView) -> bool:
        """Return whether ``view`` has the same servers and racks as this map; weights are not compared."""
        return np.array_equal(self.rack, view.rack)


def best_on_other_racks(
    lengths: npt.NDArray[np.float64], servers: Ints, rack: npt.NDArray[np.int32], racks: Ints
) -> Ints:
    """Return each row's highest-scoring server outside that row's ``racks``, or -1 if there is none.

    ``lengths`` holds the scores (CRUSH straw lengths) as float64[n, servers], with minus infinity for servers that cannot
    be used. The scores of the excluded racks are overwritten.
    """
    if not len(servers):
        return np.full(len(lengths), -1)
    for column in range(racks.shape[1]):
        lengths[rack[servers][np.newaxis, :] == racks[:, column : column + 1]] = -np.inf
    best = np.argmax(lengths, axis=1)
    found = lengths[np.arange(len(lengths)), best] > -np.inf
    return np.where(found, servers[best], -1)
