"""Upmaps, which replace single disks of a placement group after hashing, and the balancer that writes them.

Upmaps are rows of int64[n, 3]: a group, the disk to replace, and its replacement. They are sorted by group, and those of
one group apply in their order. Source: Ceph, ``pg_upmap_items`` and the balancer module in upmap mode.
"""

from typing import NamedTuple

import numpy as np

from feitian_sim.kernel.jit.compiled import compiled
from feitian_sim.pangu.crush.algorithm import Disks, Floats, Ints, Mask

#: The balancer stops when each disk is within so many groups of its share. Source: Ceph, ``upmap_max_deviation``.
MAX_DEVIATION = 5.0
NO_UPMAPS: Ints = np.zeros((0, 3), dtype=np.int64)
#: Deviations that differ by less are equal.
_ROUNDING = 1e-6


class Constraints(NamedTuple):
    """What a rule requires of the disks of a group. All arrays are by disk, the first two for each of several levels."""

    #: A group has at most ``limits`` pieces in one of the ``domains``, which are numbered from 0.
    domains: Ints
    limits: Ints
    #: The balancer moves a piece only between disks of one scope, such as a rack that the rule has chosen for it.
    scopes: Ints

    def hold(self, disks: Disks) -> Mask:
        """Return whether each row of ``disks`` is within the limits. Gaps count nowhere."""
        is_legal = np.ones(len(disks), dtype=np.bool_)
        is_placed = disks >= 0
        for domains, limits in zip(self.domains, self.limits, strict=True):
            by_piece = np.where(is_placed, domains[disks], -1)
            for piece in range(disks.shape[1]):
                counts = (by_piece == by_piece[:, [piece]]).sum(axis=1)
                is_legal &= ~is_placed[:, piece] | (counts <= limits[disks[:, piece]])
        return is_legal


def apply_upmaps(hashed: Disks, groups: Ints, upmaps: Ints, is_in: Mask, constraints: Constraints | None) -> Disks:
    """Return the disks of the ascending ``groups``, to which hashing gives the disks ``hashed``.

    An upmap has no effect if its replacement is out or in the group. With ``constraints``, a group loses all its upmaps
    if the result breaks them.
    """
    disks = hashed.copy()
    if not len(upmaps) or not len(upmaps := upmaps[np.isin(upmaps[:, 0], groups)]):
        return disks
    rows = np.searchsorted(groups, upmaps[:, 0])
    ranks = np.arange(len(rows)) - np.searchsorted(rows, rows)
    for rank in range(ranks.max(initial=-1) + 1):
        own_rows = rows[ranks == rank]
        _, sources, targets = upmaps[ranks == rank].T
        before = disks[own_rows]
        is_free = is_in[targets] & (before != targets[:, np.newaxis]).all(axis=1)
        is_replaced = (before == sources[:, np.newaxis]) & is_free[:, np.newaxis]
        disks[own_rows] = np.where(is_replaced, targets[:, np.newaxis], before)
    if constraints is not None:
        broken_rows = rows[~constraints.hold(disks[rows])]
        disks[broken_rows] = hashed[broken_rows]
    return disks


def list_upmaps(hashed: Disks, disks: Disks) -> Ints:
    """Return the upmaps that turn the table ``hashed`` of all groups into ``disks``."""
    groups, pieces = np.nonzero(hashed != disks)
    return np.column_stack([groups, hashed[groups, pieces], disks[groups, pieces]]).astype(np.int64)


class _Balancing(NamedTuple):
    hashed: Disks
    disks: Disks
    #: By disk: its pieces above its share, and whether it has none that could move.
    deviations: Floats
    is_stuck: Mask
    #: The flat index of each piece before the first move, disk by disk, and where those of each disk start.
    pieces: Ints
    starts: Ints
    #: By domain of the first level: the last source of this round for all of whose pieces it was full.
    rejections: Ints


def balance(hashed: Disks, disks: Disks, shares: Floats, constraints: Constraints, max_deviation: float) -> Disks:
    """Return ``disks``, int32[groups, width], after moves that bring each disk within ``max_deviation`` of its share.

    A piece moves from the disk furthest above its share to the legal one furthest below, until all disks are close
    enough or no move helps. A disk without a share gets no pieces. ``hashed``: the table before any upmaps.
    """
    counts = np.bincount(disks.ravel() + 1, minlength=len(shares) + 1)
    balancing = _Balancing(
        hashed=hashed,
        disks=disks.copy(),
        deviations=counts[1:] - shares / shares.sum() * counts[1:].sum(),
        is_stuck=np.zeros(len(shares), dtype=np.bool_),
        pieces=np.argsort(disks.ravel(), kind="stable"),
        starts=np.cumsum(counts),
        rejections=np.zeros(constraints.domains[0].max() + 1, dtype=np.int64),
    )
    deviations = balancing.deviations
    # First the disks that are too full give to any below its share. Then any above it gives to those that are too empty.
    for min_source, max_target in ((max_deviation, 0.0), (0.0, -max_deviation)):
        balancing.is_stuck[:] = False
        while True:
            sources = np.flatnonzero((deviations > min_source + _ROUNDING) & ~balancing.is_stuck)
            targets = np.flatnonzero((deviations < max_target - _ROUNDING) & (shares > 0))
            if not len(sources) or not len(targets):
                break
            sources = sources[deviations[sources] > deviations[sources].max() - 1 + _ROUNDING]
            sources = sources[np.argsort(-deviations[sources], kind="stable")]
            targets = targets[np.argsort(deviations[targets], kind="stable")]
            balancing.rejections[:] = -1
            _move_pieces(balancing, constraints, sources, targets, max_target)
    return balancing.disks


def measure_deviation(disks: Disks, shares: Floats, constraints: Constraints) -> float:
    """Return the ``max_deviation`` that a balancer has left in ``disks``: the most groups above a disk's share.

    Groups that no legal move takes off a disk do not count, such as those of a small host that the rule needs. Nor do
    disks below their share, which limit no capacity and may be filling.
    """
    counts = np.bincount(disks.ravel() + 1, minlength=len(shares) + 1)[1:]
    even_disks = balance(disks, disks, shares, constraints, 0.0)
    even_counts = np.bincount(even_disks.ravel() + 1, minlength=len(shares) + 1)[1:]
    excess = counts - np.maximum(even_counts, shares / shares.sum() * counts.sum())
    return max(0.0, float(excess.max()))


def _count_others(disks: Disks, constraints: Constraints, group: int, place: int, level: int, target: int) -> int:
    """Return the pieces of a group, apart from that in ``place``, in the domain of ``target``."""
    count = 0
    for other in range(disks.shape[1]):
        disk = disks[group, other]
        if other != place and disk >= 0 and constraints.domains[level, disk] == constraints.domains[level, target]:
            count += 1
    return count


def _can_move(balancing: _Balancing, constraints: Constraints, group: int, place: int, target: int) -> bool:
    for other in range(balancing.disks.shape[1]):
        # An upmap to a disk that hashing has put into another place of the group would have no effect.
        if other != place and (balancing.disks[group, other] == target or balancing.hashed[group, other] == target):
            return False
    for level in range(1, len(constraints.domains)):
        if _count_others(balancing.disks, constraints, group, place, level, target) >= constraints.limits[level, target]:
            return False
    return True


def _move_piece(balancing: _Balancing, constraints: Constraints, source: int, target: int) -> bool:
    """Move a piece from ``source`` to ``target`` if one may go there, and return whether it did."""
    disks = balancing.disks
    first = balancing.starts[source]
    count = balancing.starts[source + 1] - first
    is_domain_full = True
    for turn in range(count):
        # The offset spreads the moves over the groups.
        piece = balancing.pieces[first + (turn + first * 7919 + balancing.starts[target] * 104729) % count]
        group = piece // disks.shape[1]
        place = piece % disks.shape[1]
        if disks[group, place] != source:
            continue
        if _count_others(disks, constraints, group, place, 0, target) >= constraints.limits[0, target]:
            continue
        is_domain_full = False
        if _can_move(balancing, constraints, group, place, target):
            disks[group, place] = target
            balancing.deviations[source] -= 1
            balancing.deviations[target] += 1
            return True
    if is_domain_full:
        balancing.rejections[constraints.domains[0, target]] = source
    return False


@compiled(lambda _balancing, _constraints, sources, targets, _max_target: len(sources) * (30 + len(targets) / 10))
def _move_pieces(
    balancing: _Balancing, constraints: Constraints, sources: Ints, targets: Ints, max_target: float
) -> None:
    """Move one piece off each of the ``sources``. The ``targets`` take turns, in their order."""
    deviations = balancing.deviations
    for number in range(len(sources)):
        source = sources[number]
        balancing.is_stuck[source] = True
        for turn in range(len(targets)):
            target = targets[(number + turn) % len(targets)]
            if constraints.scopes[target] != constraints.scopes[source]:
                continue
            if balancing.rejections[constraints.domains[0, target]] == source:
                continue
            helps = deviations[target] < min(max_target, deviations[source] - 1) - _ROUNDING
            if helps and _move_piece(balancing, constraints, source, target):
                balancing.is_stuck[source] = False
                break
