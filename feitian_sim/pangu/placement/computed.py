"""Evaluates the function of a policy that ``computes`` its locations, for the dataset, for growth and for a survey.

A policy with groups of disks computes the place of each group. Any other gets, as the hash of a chunk or stripe, a random
stream that depends only on its number, so that the policy can be asked for the same chunk on other servers.
"""

from collections.abc import Sequence

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, PlacementPolicy, Servers, place_checked, place_many_checked

#: The rows that share one call and one stream if the policy has its own ``place_many``.
BLOCK_ROWS = 4096


def place_by_hash(policy: PlacementPolicy, view: ClusterView, width: int, sizes: Ints, first: int = 0) -> Servers:
    """Return the servers of the chunks or stripes of ``sizes`` bytes, numbered from ``first``: int32[n, width].

    Raises PlacementImpossible, and ScenarioError for an invalid result of the policy.
    """
    hashes = Stream(policy.hash_key)
    filling = view.copy()
    rows = np.empty((len(sizes), width), dtype=np.int32)
    is_bulk = "place_many" in policy.overridden
    step = BLOCK_ROWS if is_bulk else 1
    for start in range(0, len(sizes), step):
        block = slice(start, start + step)
        stream = hashes.child(str(first + start))
        if is_bulk:
            rows[block] = place_many_checked(policy, filling, len(sizes[block]), width, stream, sizes[block])
        else:
            rows[start] = place_checked(policy, filling, width, stream, size_bytes=int(sizes[start]))
        np.add.at(filling.used_bytes, rows[block], sizes[block, np.newaxis])
    return rows


def compute_locations(policy: PlacementPolicy, view: ClusterView, width: int, count: int) -> Servers:
    """Return the live servers of each placement group or, without groups, of the first ``count`` chunks or stripes.

    The result is int32[n, width]; -1 is a piece of a group without a place. Free space does not count. Raises as
    :func:`place_by_hash` does.
    """
    if (disks := policy.disk_groups(view)) is not None:
        servers: Servers = np.append(view.disk_list.server, -1).astype(np.int32)[disks]
        return servers
    empty = view.copy()
    empty.used_bytes[:] = 0
    return place_by_hash(policy, empty, width, np.ones(count, dtype=np.int64))


def list_changes(before: Sequence[int], after: Sequence[int], *, is_code: bool) -> tuple[list[int], list[int]]:
    """Return the servers that give a piece, and those that take one, when a row changes from ``before`` to ``after``.

    Replicas are interchangeable. A piece of a stripe stays only if its own position does.
    """
    if is_code:
        changed = [place for place, server in enumerate(before) if server != after[place]]
        return [before[place] for place in changed], [after[place] for place in changed]
    return subtract(before, after), subtract(after, before)


def subtract(servers: Sequence[int], others: Sequence[int]) -> list[int]:
    """Return ``servers`` less one occurrence for each of ``others``."""
    rest = list(servers)
    for server in others:
        if server in rest:
            rest.remove(server)
    return rest
