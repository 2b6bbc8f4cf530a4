"""The ``copyset`` policy: places chunks only on a few fixed groups of servers."""

from __future__ import annotations

from collections import deque
from typing import Literal

import numpy as np
from pydantic import Field

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.fixed_groups import FixedGroupsPlacement


class CopysetPlacement(FixedGroupsPlacement):
    """Places a chunk's replicas on one of the copysets of a random server.

    See Cidon et al., Copysets, ATC 2013. ``ceil(scatter_width / (replicas - 1))`` permutations of the servers are split
    into groups whose members are on distinct racks. Because few groups are used, a burst of failures rarely destroys a
    whole group, but loses more data when it does. A server's chunks are rebuilt from only ``scatter_width`` other
    servers. Like the paper, the policy assumes equal servers: a copyset with a full member gets no more chunks, so small
    servers limit the large servers in their copysets.
    """

    kind: Literal["copyset"] = "copyset"
    scatter_width: int = Field(default=4, ge=1, description="Servers that share chunks with a server (count).")

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Generate the random copysets (fixed sets of servers) from all servers that have disks."""
        rounds = max(1, -(-self.scatter_width // max(1, replicas - 1)))
        groups = [group for _ in range(rounds) for group in _one_round(view, replicas, stream)]
        self._sets = np.array(groups, dtype=np.int64).reshape(len(groups), replicas)


def _one_round(view: ClusterView, replicas: int, stream: Stream) -> list[list[int]]:
    """Split one random permutation of the servers into copysets.

    A server whose rack is already in the current group is deferred to the next group.
    """
    with_disks = np.flatnonzero(view.capacity_bytes > 0)
    waiting = deque(with_disks[stream.permutation(len(with_disks))].tolist())
    enough_racks = len(np.unique(view.rack[with_disks])) >= replicas
    rack_of = view.rack.tolist() if enough_racks else list(range(view.count))
    groups: list[list[int]] = []
    while True:
        by_rack: dict[int, int] = {}
        passed: list[int] = []
        while waiting and len(by_rack) < replicas:
            server = waiting.popleft()
            if by_rack.setdefault(rack_of[server], server) != server:
                passed.append(server)
        if len(by_rack) < replicas:
            return groups
        groups.append(list(by_rack.values()))
        waiting.extendleft(reversed(passed))
