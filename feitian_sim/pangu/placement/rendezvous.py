"""The ``rendezvous`` policy: places each group of chunks on the servers with the highest hash scores."""

from __future__ import annotations

from typing import Literal

import numpy as np

from feitian_sim.pangu.placement.cluster_map import ClusterMap, Mask, best_on_other_racks
from feitian_sim.pangu.placement.hashed_groups import HashedGroupsPlacement
from feitian_sim.pangu.placement.policy import Ints

#: Beyond this many groups by default, scoring every pair of a group and a server takes longer than most studies.
_MAX_GROUPS = 1 << 16


class RendezvousPlacement(HashedGroupsPlacement):
    """Rendezvous (highest random weight) hashing, with replicas on distinct racks.

    See Thaler and Ravishankar, IEEE/ACM ToN 1998. Every server is hashed with the placement group; the best servers of
    the racks are ranked, and the top ones get the replicas. Weighted by capacity w, the score is ``-w / ln(u)``
    (Schindelhauer and Schomaker, SPAA 2005). Data movement is minimal, even with distinct racks: a server that leaves
    moves only its own replicas, and a server that joins takes only its share, evenly from all others. ``crush`` moves
    about as little, but hashes racks first, so per group it scores one rack's servers instead of all servers.

    Chunks are hashed by group, since 10^7 chunks times 1,000 servers would be 10^10 hashes. With g group replicas per
    server, a server's load deviates by ``1 / sqrt(g)`` (10 % by default; hashing each chunk would be as even as
    ``rack-spread``). There are as many copysets as groups, so a burst loses data less often than with ``rack-spread``,
    and the scatter width is at most 2 g for three replicas. By default there are no more than 65,536 groups.
    """

    kind: Literal["rendezvous"] = "rendezvous"

    def default_groups(self, servers: int, replicas: int) -> int:
        """Return a placement group count that gives each server about 100 groups, capped at 65,536 in total."""
        return min(super().default_groups(servers, replicas), _MAX_GROUPS)

    def choose(self, cluster: ClusterMap, groups: Ints, usable: Mask, count: int) -> Ints:
        """Return, for each placement group, the ``count`` highest-scoring usable servers on distinct racks."""
        servers = np.flatnonzero(usable)
        lengths = self.lengths(cluster, groups, servers)
        rows = np.full((len(groups), count), -1, dtype=np.int64)
        racks = np.full((len(groups), 0), -1, dtype=np.int64)
        for place in range(count):
            # The racks taken earlier are barred in the straws already.
            rows[:, place] = best_on_other_racks(lengths, servers, cluster.rack, racks)
            racks = np.where(rows[:, place] < 0, -1, cluster.rack[rows[:, place]])[:, np.newaxis].astype(np.int64)
        return rows
