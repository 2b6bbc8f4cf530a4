"""The servers that a spread rule leaves for one more replica or piece. Used by repair, moves and hot-chunk copies."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Mask
from feitian_sim.pangu.placement.spread import SpreadRule


def best_targets(
    rule: SpreadRule, view: ClusterView, holders: Sequence[int], size_bytes: int, exclude: Sequence[int] = ()
) -> Mask:
    """Return a mask of the legal servers with room or, if there is none, of those that give the most even spread.

    ``holders`` lists a server once for each replica or piece. Busy servers are included: the caller waits for them
    rather than take a worse place. A server whose working disks all hold a piece is never included.
    """
    usable = view.usable(exclude, size_bytes)
    for server in holders:
        if rule.machine == 1 or holders.count(server) >= view.disks[server]:
            usable[server] = False
    legal: Mask = usable & rule.allowed(view, holders)
    if legal.any() or not usable.any():
        return legal
    free = np.flatnonzero(usable)
    rows = np.column_stack([np.tile(np.array(holders, dtype=np.int64), (len(free), 1)), free])
    found = rule.excess(view, rows)
    legal[free[found == found.min()]] = True
    return legal


def excess(rule: SpreadRule, view: ClusterView, servers: Sequence[int]) -> int:
    """Return :meth:`.SpreadRule.excess` of one chunk or stripe: 0 if the rule holds."""
    return int(rule.excess(view, np.array([servers], dtype=np.int64))[0])


def without(servers: Sequence[int], leaving: int) -> tuple[int, ...]:
    """Return ``servers`` less one piece on ``leaving``, which may hold several."""
    place = servers.index(leaving)
    return (*servers[:place], *servers[place + 1 :])
