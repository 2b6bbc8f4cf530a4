"""The servers that may take one more replica or piece. Used by repair, moves and hot-chunk copies."""

from collections.abc import Callable, Sequence

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.config.throttle import REBUILD_PROPOSALS
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, Mask, PlacementImpossible, PlacementPolicy, obeying, place_checked
from feitian_sim.pangu.placement.spread import SpreadRule
from feitian_sim.pangu.rebalance import keeps_rule


def find_best_targets(
    rule: SpreadRule, view: ClusterView, holders: Sequence[int], size_bytes: int, exclude: Sequence[int] = ()
) -> Mask:
    """Return a mask of the legal servers with room or, if there is none, of those that give the most even spread.

    ``holders`` lists a server once for each replica or piece. Busy servers are included: the caller waits for them
    rather than take a worse place. A server whose working disks all hold a piece is never included.
    """
    usable = view.find_copy_targets(exclude, size_bytes)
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


def prefers_rack_source(config: RepairConfig, policy: PlacementPolicy) -> bool:
    """Return whether a copy reads from the rack of its target where it can."""
    return "same-rack" in (config.source, config.target) or policy.repairs_in_rack


def stays_in_rack(config: RepairConfig, policy: PlacementPolicy, holders: Sequence[int]) -> bool:
    """Return whether the first attempt of a repair waits for a target on the rack of a source, if one is legal."""
    return config.target == "same-rack" or (policy.repairs_in_rack and len(holders) == 2)


def restrict_to_racks(
    policy: PlacementPolicy, view: ClusterView, holders: Sequence[int], sources: Sequence[int], allowed: Mask
) -> Mask:
    """Return the legal servers of ``allowed`` on the racks of ``sources``, which are the holders with a free slot.

    If no holder has a legal server on its rack, return ``allowed``.
    """
    near = np.flatnonzero(allowed & (view.rack[:, np.newaxis] == view.rack[list(holders)]).any(axis=1))
    if len(near):
        near = near[obeying(policy, view, np.column_stack([np.tile(holders, (len(near), 1)), near]))]
    if not len(near):
        return allowed
    restricted = np.zeros(view.count, dtype=np.bool_)
    restricted[near] = (view.rack[near, np.newaxis] == view.rack[list(sources)]).any(axis=1)
    return restricted


def choose_free_target(
    policy: PlacementPolicy,
    view: ClusterView,
    stream: Stream,
    *,
    holders: Sequence[int],
    size_bytes: int,
    allowed: Mask,
    free: Mask,
) -> int | None:
    """Return the policy's choice among the ``free`` servers, or None if it is better to wait for another ``allowed`` one.

    Raises PlacementImpossible if the policy accepts no allowed server.
    """

    def choose(among: Mask) -> int:
        is_excluded = ~among & view.alive
        if policy.rule is None:
            is_excluded[list(holders)] = False
        exclude = np.flatnonzero(is_excluded).tolist()
        (server,) = place_checked(policy, view, 1, stream, exclude=exclude, existing=holders, size_bytes=size_bytes)
        return int(server)

    if not (allowed & ~free).any():
        return choose(allowed)
    if not free.any():
        return None
    try:
        target = choose(free)
    except PlacementImpossible:
        return None
    if allowed[target] and not free[target]:
        # A policy that computes one server, whatever is excluded, waits for it.
        return None
    after = (*holders, target)
    if policy.satisfied(view, after) or keeps_rule(policy, view, (*holders, choose(allowed)), after):
        return target
    return None


def choose_least_busy(propose: Callable[[], int | None], view: ClusterView, slots: Ints) -> int | None:
    """Return the target of a rebuild, or None if the first proposal is None. ``slots``: those of each server.

    The load of a proposal is the share of its slots that receive repairs, plus that share of its rack.
    """
    best = None
    lowest = np.inf
    for _ in range(REBUILD_PROPOSALS):
        if lowest == 0 or (server := propose()) is None:
            break
        in_rack = view.alive & (view.rack == view.rack[server])
        load = view.clones_in[server] / slots[server] + view.clones_in[in_rack].sum() / slots[in_rack].sum()
        if load < lowest:
            best = server
            lowest = load
    return best


def compute_excess(rule: SpreadRule, view: ClusterView, servers: Sequence[int]) -> int:
    """Return :meth:`.SpreadRule.excess` of one chunk or stripe: 0 if the rule holds."""
    return int(rule.excess(view, np.array([servers], dtype=np.int64))[0])


def without(servers: Sequence[int], leaving: int) -> tuple[int, ...]:
    """Return ``servers`` less one piece on ``leaving``, which may hold several."""
    place = servers.index(leaving)
    return (*servers[:place], *servers[place + 1 :])
