"""Gives each server or disk the share of the preloaded dataset that the column ``fill`` of the machine list states.

The policy places the dataset as usual. Replicas then move from servers above their share to servers below it, wherever
the policy's rule still holds afterwards. Unlike a limit on each server's space, this cannot fail when the rule and the
fills contradict each other: the rule wins. Nothing moves under a policy with fixed groups, since moving single replicas
would change its risk of loss.

If the list states the fill of each disk, replicas then move between the disks of each server. A policy with groups
of disks remaps whole groups instead, which keeps its risk of loss.
"""

import math
from collections.abc import Iterator

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.leveling import locate_first_pieces, mask_within_limits
from feitian_sim.pangu.placement.mixing import Floats, hash_pairs
from feitian_sim.pangu.placement.policy import Ints, Mask, PlacementPolicy, Servers, obeying

#: The search ends after this many rounds, or after this many idle ones in a row.
_ROUNDS, _IDLE_ROUNDS = 600, 20
#: A round is idle if its moves are at most this share of the pieces by which all servers miss their fill.
_IDLE_RATIO = 1 / 2048
#: The moves that a round tries: at least, at most, and for each move that the round before has made.
_FEWEST_TRIES, _MOST_TRIES, _TRIES_PER_MOVE = 1 << 12, 1 << 15, 256
#: Pieces that a server offers beside two for each that it must give, and the most pieces that a round looks at.
_SPARE_OFFERS, _MOST_SCANNED = 4, 1 << 17
#: Both upper limits are for up to so many pieces. They grow with more, so that the rounds suffice.
_USUAL_PIECES = 1 << 22
#: The targets among which each piece chooses once the rule forbids most moves.
_CHOICES = 8
#: Divisions of the servers into bands before those into racks and zones have their turn again.
_BANDINGS = 3
#: Rounds of fitting the sizes of groups, and the range of these sizes relative to the mean.
_FITS, _GROUP_SIZES = 30, (0.25, 4.0)
#: The fill of all pools can be far from that of one, and a wide code approaches it slowly. The fit has at most so many
#: rounds, and ends once each disk is within this share of its target.
_POOL_FITS, _POOL_TOLERANCE = 300, 0.002


def match_fill(policy: PlacementPolicy, view: ClusterView, rows: Servers, sizes: Ints, stream: Stream) -> None:
    """Change ``rows``, int32[n, width], in place until servers hold bytes in proportion to ``view.initial_bytes``.

    ``sizes``: bytes of one replica or piece of each row. ``view.used_bytes`` holds the rows placed before these. Does
    nothing, and draws nothing, if the view has no initial bytes.

    Each round moves pieces within scopes, such as racks, from the servers above their scope's level to those below it.
    The scopes change once few moves succeed. So the cost follows the moves that are possible, not those that are wanted.
    """
    shares = view.initial_bytes * view.alive
    if not shares.any():
        return
    # All amounts are in pieces of the mean size.
    mean_bytes = float(sizes.mean())
    weights, largest = sizes / mean_bytes, float(sizes.max()) / mean_bytes
    held = sum((np.bincount(column, weights, view.count) for column in rows.T), np.zeros(view.count))
    # A disk cannot be filled to its last byte with whole chunks.
    room = np.maximum(view.capacity_bytes - 2 * view.disks * sizes.max(), 0)
    total_bytes = float(view.used_bytes.sum() + rows.shape[1] * sizes.sum())
    wanted = (_divide_bytes(total_bytes, shares, room) - view.used_bytes) / mean_bytes
    surplus = held - wanted
    scopes = _generate_scopes(view, surplus, stream)
    scope, tries, choices, idle = next(scopes), _FEWEST_TRIES, 1, 0
    for _ in range(_ROUNDS):
        if np.ptp(surplus) <= 1 or idle == _IDLE_ROUNDS:
            return
        excess = _compute_excess(surplus, scope, shares > 0, largest)
        # Each idle round doubles the offers, to find the last legal moves.
        offers = (2 * excess.clip(0) + _SPARE_OFFERS * (excess > 0.5)) * 2**idle
        row, place = _draw_pieces(rows, wanted + surplus, offers * tries / max(offers.sum(), tries), stream)
        source, size = rows[row, place], weights[row]
        target = _choose_least_crowded(view, rows, row, source, _draw_targets(excess, scope, source, choices, stream))
        kept = np.flatnonzero(_mask_legal_moves(policy, view, rows, row, place, target))
        choices = _CHOICES if 2 * len(kept) < len(row) else choices
        kept = kept[mask_within_limits(source[kept], size[kept], excess)]
        kept = kept[mask_within_limits(target[kept], size[kept], -excess)]
        rows[row[kept], place[kept]] = target[kept]
        surplus += np.bincount(target[kept], size[kept], view.count) - np.bincount(source[kept], size[kept], view.count)
        idle = 0 if len(kept) > _IDLE_RATIO * np.abs(surplus).sum() else idle + 1
        if idle or _TRIES_PER_MOVE * len(kept) <= len(row):
            scope = next(scopes)
        tries = min(max(_TRIES_PER_MOVE * len(kept), _FEWEST_TRIES), _MOST_TRIES * math.ceil(rows.size / _USUAL_PIECES))


def _generate_scopes(view: ClusterView, surplus: Floats, stream: Stream) -> Iterator[Servers]:
    """Yield ways to divide the servers into scopes that are leveled by themselves: each is int32[servers].

    Rules hardly forbid a move within a rack or a zone. Bands of servers with a similar ``surplus``, which the caller
    keeps up to date, let it pass through a third server, and share it evenly where it cannot be removed.
    """
    while True:
        yield from (view.rack, view.zone, np.zeros_like(view.rack))
        for _ in range(_BANDINGS):
            cuts = np.sort(surplus.min() + stream.uniforms(2) * np.ptp(surplus))
            yield np.searchsorted(cuts, surplus).astype(np.int32)


def _compute_excess(surplus: Floats, scope: Servers, is_open: Mask, largest: float) -> Floats:
    """Return the pieces that each server must give to reach the level of its ``scope``, or take if negative.

    It is 0 in a scope where no server can take a piece. Only open servers do, and the others give all that they have.
    """
    count = int(scope.max()) + 1
    low, high = np.full(count, surplus.max()), np.full(count, surplus.min())
    np.minimum.at(low, scope[is_open], surplus[is_open])
    np.maximum.at(high, scope, surplus)
    mean = np.bincount(scope, surplus) / np.maximum(np.bincount(scope, is_open), 1)
    # The mean may be so close to an end that the ``largest`` piece does not fit in between.
    margin = np.minimum((high - low) / 2, largest)
    excess = np.where(is_open, surplus - np.clip(mean, low + margin, high - margin)[scope], surplus.clip(0))
    return np.where(np.bincount(scope, excess < -0.5)[scope] > 0, excess, 0.0)


def _draw_pieces(rows: Servers, held: Floats, offers: Floats, stream: Stream) -> tuple[Ints, Ints]:
    """Return the rows, all distinct, and the places of about ``offers`` of each server's ``held`` pieces, or fewer."""
    chances = np.divide(offers, held, out=np.zeros(len(held)), where=held > 1e-6)
    count = min(math.ceil(chances.max() * rows.size), rows.size, _MOST_SCANNED * math.ceil(rows.size / _USUAL_PIECES))
    step = rows.size / max(count, 1)
    # The whole part of a point is the piece, and its fraction decides whether the piece is offered.
    points = (np.arange(count) + stream.uniforms(count)) * step
    pieces = np.minimum(points.astype(np.int64), rows.size - 1)
    pieces = pieces[points - pieces < (chances * step).take(rows.take(pieces))]
    # Random order, so that the first files do not get all the moves. Keys of one byte are sorted fastest.
    order = np.argsort((256 * stream.uniforms(len(pieces))).astype(np.uint8), kind="stable")
    return locate_first_pieces(pieces[order], rows)


def _draw_targets(excess: Floats, scope: Servers, source: Servers, choices: int, stream: Stream) -> Ints:
    """Draw servers from the scope of each ``source``, in proportion to what they lack: int64[choices, n]."""
    takers = np.flatnonzero(excess < -0.5)
    takers = takers[np.argsort(scope[takers], kind="stable")]
    lacking = -excess[takers]
    lots = np.repeat(takers, np.ceil(lacking * _MOST_TRIES / max(lacking.sum(), _MOST_TRIES)).astype(np.int64))
    counts = np.bincount(scope[lots])
    first, counts = (counts.cumsum() - counts)[scope[source]], counts[scope[source]]
    # Equal steps from one draw reach the most racks.
    points = stream.uniforms(len(source)) + np.arange(choices)[:, np.newaxis] / choices
    points -= points >= 1
    targets: Ints = lots[first + (points * counts).astype(np.int64)]
    return targets


def _choose_least_crowded(view: ClusterView, rows: Servers, row: Ints, source: Servers, targets: Ints) -> Ints:
    """Return each move's first target, of int64[choices, n], whose rack has the fewest other pieces of its row."""
    if len(targets) == 1:
        return targets.ravel()
    racks = view.rack[targets]
    crowds = np.zeros(targets.shape, dtype=np.int8) - (racks == view.rack[source])
    for column in rows.take(row, axis=0).T:
        crowds += racks == view.rack[column]
    chosen: Ints = targets[crowds.argmin(axis=0), np.arange(len(row))]
    return chosen


def _mask_legal_moves(
    policy: PlacementPolicy, view: ClusterView, rows: Servers, row: Ints, place: Ints, target: Ints
) -> Mask:
    """Return a mask of the moves whose ``target`` has a disk for the piece, and after which the row obeys the rule."""
    if not len(row):
        return np.zeros(0, dtype=np.bool_)
    # Stored column by column: numpy is slow along short rows.
    moved = rows.take(row, axis=0).astype(np.int64, order="F")
    has_disk: Mask = (moved == target[:, np.newaxis]).sum(axis=1) < view.disks[target]
    moved[np.arange(len(row)), place] = target
    return has_disk & obeying(policy, view, moved)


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
