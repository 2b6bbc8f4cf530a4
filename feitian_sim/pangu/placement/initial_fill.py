"""Gives each server or disk the share of the preloaded dataset that the column ``fill`` of the machine list states.

The policy places the dataset as usual. Replicas then move from servers above their share to servers below it, wherever
the policy's rule still holds afterwards. Unlike a limit on each server's space, this cannot fail when the rule and the
fills contradict each other: the rule wins. Nothing moves under a policy with fixed groups, since moving single replicas
would change its risk of loss.

If the list states the fill of each disk, replicas then move between the disks of each server. A policy with groups
of disks remaps whole groups instead, which keeps its risk of loss.
"""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.bulk import draw_below
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.leveling import mask_within_limits
from feitian_sim.pangu.placement.mixing import Floats, hash_pairs
from feitian_sim.pangu.placement.policy import Ints, PlacementPolicy, Servers, obeying

#: The search ends after this many rounds, or after this many in a row with hardly a move.
_ROUNDS, _IDLE_ROUNDS = 400, 20
_FEWEST_TRIES = 4096
#: Rounds of fitting the sizes of groups, and the range of these sizes relative to the mean.
_FITS, _GROUP_SIZES = 30, (0.25, 4.0)
#: The fill of all pools can be far from that of one, and a wide code approaches it slowly. The fit has at most so many
#: rounds, and ends once each disk is within this share of its target.
_POOL_FITS, _POOL_TOLERANCE = 300, 0.002


def match_fill(policy: PlacementPolicy, view: ClusterView, rows: Servers, sizes: Ints, stream: Stream) -> None:
    """Change ``rows``, int32[n, width], in place until servers hold bytes in proportion to ``view.initial_bytes``.

    ``sizes``: bytes of one replica or piece of each row. ``view.used_bytes`` holds the rows placed before these. Does
    nothing, and draws nothing, if the view has no initial bytes.
    """
    shares = view.initial_bytes * view.alive
    if not shares.any():
        return
    width, mean_bytes = rows.shape[1], float(sizes.mean())
    used = view.used_bytes + sum(np.bincount(column, sizes, view.count) for column in rows.T)
    # A disk cannot be filled to its last byte with whole chunks.
    room = np.maximum(view.capacity_bytes - 2 * view.disks * sizes.max(), 0)
    surplus = used - _divide_bytes(float(used.sum()), shares, room)
    idle = 0
    for number in range(_ROUNDS):
        if np.ptp(surplus) <= mean_bytes or idle == _IDLE_ROUNDS:
            return
        # Replicas move from above a level to below it. Levels other than 0 let a surplus pass through a third server,
        # and share it evenly where it cannot be removed.
        excess = surplus - (surplus.min() + stream.uniform() * np.ptp(surplus) if number % 2 else 0.0)
        below = np.flatnonzero((excess < -mean_bytes / 2) & (shares > 0))
        idle += 1
        if not len(below):
            continue
        needed = min(-excess[below].sum(), excess[excess > 0].sum()) / mean_bytes
        row = np.unique(draw_below(stream, min(4 * len(rows), max(_FEWEST_TRIES, int(4 * needed))), len(rows)))
        place, target = draw_below(stream, len(row), width), below[draw_below(stream, len(row), len(below))]
        source, size, moved = rows[row, place], sizes[row], rows[row].astype(np.int64)
        has_disk = (moved == target[:, None]).sum(axis=1) < view.disks[target]
        moved[np.arange(len(row)), place] = target
        kept = np.flatnonzero(has_disk & (excess[source] > 0))
        kept = kept[obeying(policy, view, moved[kept])] if len(kept) else kept
        # Random order, so that the first files do not get all the moves.
        kept = kept[stream.permutation(len(kept))]
        kept = kept[mask_within_limits(source[kept], size[kept], excess)]
        kept = kept[mask_within_limits(target[kept], size[kept], -excess)]
        rows[row[kept], place[kept]] = target[kept]
        surplus += np.bincount(target[kept], size[kept], view.count) - np.bincount(source[kept], size[kept], view.count)
        if len(kept) > len(row) // _FEWEST_TRIES:
            idle = 0


def _divide_bytes(total_bytes: float, shares: Ints, room_bytes: Ints) -> Floats:
    """Divide bytes among the servers by their ``shares``. What a server has no room for goes to the others."""
    target_bytes: Floats = shares / shares.sum() * total_bytes
    is_full = np.zeros(len(shares), dtype=np.bool_)
    while (target_bytes > room_bytes).any():
        is_full |= target_bytes > room_bytes
        left_bytes = total_bytes - float(room_bytes[is_full].sum())
        target_bytes = np.where(is_full, room_bytes, shares / max(1, int(shares[~is_full].sum())) * left_bytes)
    return target_bytes


def keep_fullest(stated: Floats, capacity: Floats | Ints, server: Ints, totals: Floats) -> Floats:
    """Return the bytes of each disk if each server holds ``totals`` instead of the ``stated`` bytes of its disks.

    The fullest disk decides the usable capacity, so it keeps its fill for as long as the server's other disks can make
    up the difference.
    """
    fills, highest = stated / np.maximum(capacity, 1), np.zeros(len(totals))
    np.maximum.at(highest, server, fills)
    used, left = np.zeros(len(stated)), totals.astype(np.float64)
    stages = stated * (fills == highest[server]), stated, highest[server] * capacity
    for step in (*np.diff(stages, axis=0, prepend=0.0), capacity * float(totals.max())):
        room = np.bincount(server, step, len(totals))
        share = np.clip(left / np.maximum(room, 1e-9), 0, 1)
        used += step * share[server]
        left -= room * share
    return used


def compute_disk_targets(view: ClusterView, disks: Servers, sizes: Floats) -> Floats:
    """Divide what ``disks``, int32[n, width], put on each server among its disks, by their stated fills.

    ``sizes``: of one piece of each row. The result has the same unit.
    """
    listed = view.disk_list
    assert listed.initial_bytes is not None
    stated = listed.initial_bytes * view.alive[listed.server]
    totals = np.bincount(listed.server[disks.ravel()], np.repeat(sizes, disks.shape[1]), view.count)
    scale = float(stated.sum() / totals.sum()) or 1.0
    return keep_fullest(stated, listed.capacity_bytes, listed.server, totals.astype(np.float64) * scale) / scale


def fit_groups(groups: Servers, targets: Floats, *, rounds: int = _FITS, tolerance: float = 0.0) -> Floats:
    """Return each group's share of the data, so that the disks fill in proportion to ``targets`` if they can.

    Whole groups come to within a percent or so of a target, and their sizes make up the rest (proportional fitting).
    It ends after so many ``rounds``, or once all disks are within the relative ``tolerance``.
    """
    shares = np.ones(len(groups))
    for _ in range(rounds):
        loads = sum((np.bincount(column, shares, len(targets)) for column in groups.T), np.zeros(len(targets)))
        ratios = targets / targets.sum() * loads.sum() / np.maximum(loads, 1e-9)
        if np.abs(ratios[loads > 0] - 1).max(initial=0.0) < tolerance:
            break
        shares = np.clip(shares * sum(ratios[column] for column in groups.T) / groups.shape[1], *_GROUP_SIZES)
    return shares / float(shares.sum())


def weigh_groups_by_fill(policy: PlacementPolicy, view: ClusterView) -> tuple[Servers, Floats] | None:
    """Return the policy's groups of disks, and the share of the data in each that gives the stated fill of each disk.

    The groups of an imported pool give each disk the fill of all pools. None without such groups or fills.
    """
    listed = view.disk_list
    group_map = policy.create_group_map()
    if group_map is not None and (shares := group_map.cluster.compute_pool_shares()) is not None:
        own = group_map.cluster.start.table.by_slot.disks
        return None if own.min() < 0 else (own, fit_groups(own, shares, rounds=_POOL_FITS, tolerance=_POOL_TOLERANCE))
    if listed.initial_bytes is None or (groups := policy.disk_groups(view)) is None or groups.min() < 0:
        return None
    if not (stated := listed.initial_bytes * view.alive[listed.server]).any():
        return None
    return groups, fit_groups(groups, compute_disk_targets(view, groups, fit_groups(groups, stated)))


def deal_to_groups(groups: Servers, shares: Floats, sizes: Ints) -> Servers:
    """Return a row of ``groups`` for each chunk of ``sizes``, so that each group gets its share to within a chunk."""
    order = np.argsort(hash_pairs(np.arange(len(sizes)), np.array([0])))
    middles = (np.cumsum(sizes[order]) - sizes[order] / 2) / sizes.sum()
    disks = np.empty((len(sizes), groups.shape[1]), dtype=np.int32)
    disks[order] = groups[np.searchsorted(np.cumsum(shares)[:-1], middles)]
    return disks
