"""Moves pieces between the disks of each server until each holds its target, such as its stated fill."""

import numpy as np

from feitian_sim.pangu.placement.mixing import Floats, convert_to_uniforms, hash_pairs
from feitian_sim.pangu.placement.policy import Ints, Mask, Servers

#: Rounds after which leveling ends; those in a row without a move after which it does; and those before every other
#: round pairs the disks at random.
_ROUNDS, _IDLE_ROUNDS, _SORTED_ROUNDS = 60, 4, 4
#: Pieces that are sampled on each disk in a round, beside three for each move.
_SPARE_SAMPLES = 8


def level_disks(disks: Servers, sizes: Floats, targets: Floats, is_open: Mask, scope: Ints) -> None:
    """Change ``disks``, int32[n, width], in place until all open disks miss their ``targets`` by about the same.

    That is within one piece, unless the moves are not allowed: a row's disks stay distinct, and a piece stays in its
    ``scope`` (the server of each disk). ``sizes``: of one piece of each row, in the unit of the targets.

    A round pairs the fullest disks of each server with its emptiest, and moves half of the difference.
    """
    unit, opened = float(sizes.mean()), np.flatnonzero(is_open)
    surplus = sum((np.bincount(column, sizes, len(targets)) for column in disks.T), -targets)
    partner, idle = np.arange(len(targets)), 0
    for number in range(_ROUNDS):
        if np.ptp(surplus[opened]) <= unit or idle == _IDLE_ROUNDS:
            return
        key = hash_pairs(np.array([number]), np.array([0]))
        noise = convert_to_uniforms(hash_pairs(key, ~opened))
        is_random = number >= _SORTED_ROUNDS and number % 2
        order = opened[np.lexsort((noise if is_random else surplus[opened] + noise * unit / 2, scope[opened]))]
        first, after = (np.searchsorted(scope[order], scope[order], side=side) for side in ("left", "right"))
        partner[order] = order[first + after - 1 - np.arange(len(order))]
        gap = surplus - surplus[partner]
        quota = np.where(gap > unit * (1 + 1e-6), gap / 2, 0.0)
        idle += 1
        if not quota.any():
            continue
        count = min(2 * disks.size, int(3 * quota.max() / unit + _SPARE_SAMPLES) * len(opened))
        pieces = (convert_to_uniforms(hash_pairs(key, np.arange(count))) * disks.size).astype(np.int64)
        pieces = pieces[quota[disks.take(pieces)] > 0]
        row, place = locate_first_pieces(pieces, disks)
        source = disks[row, place]
        target = partner[source]
        kept = np.flatnonzero((disks[row] != target[:, np.newaxis]).all(axis=1))
        kept = kept[mask_within_limits(source[kept], sizes[row[kept]], quota)]
        disks[row[kept], place[kept]] = target[kept]
        for ends, sign in ((source, -1), (target, 1)):
            surplus += sign * np.bincount(ends[kept], sizes[row[kept]], len(targets))
        idle *= not len(kept)


def locate_first_pieces(pieces: Ints, rows: Servers) -> tuple[Ints, Ints]:
    """Return the row and place of those ``pieces``, flat indices into ``rows``, that are the first of their row."""
    row, numbers = pieces // rows.shape[1], np.arange(len(pieces), dtype=np.int32)
    first = np.empty(len(rows), dtype=np.int32)
    first[row] = len(pieces)
    np.minimum.at(first, row, numbers)
    is_first = first[row] == numbers
    return row[is_first], (pieces - row * rows.shape[1])[is_first]


def mask_within_limits(holders: Ints | Servers, sizes: Ints | Floats, limits: Floats) -> Mask:
    """Mask of the first moves of each server or disk whose sizes add up to its limit, rounded to whole moves."""
    # Numbers of up to 16 bits get a radix sort.
    order = np.argsort(holders.astype(np.min_scalar_type(len(limits))), kind="stable")
    ordered, before = holders[order], np.cumsum(sizes[order]) - sizes[order]
    before -= before[np.searchsorted(ordered, ordered)]
    fits = np.empty(len(holders), dtype=np.bool_)
    fits[order] = before + sizes[order] / 2 < limits[ordered]
    return fits
