"""Sequential placement of millions of chunks, choosing each replica by the current fill of a few servers.

These are plain loops over arrays, which numba compiles. Fast-math is off, so the results are bit-identical to the
uncompiled code that ``NUMBA_DISABLE_JIT=1`` runs. Import this module only where chunks are placed in bulk.
"""

from __future__ import annotations

import numpy as np
import numpy.typing as npt
from numba import njit

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, PlacementPolicy, Servers

#: Chunks whose draws are made at once.
_BLOCK_ROWS = 1 << 16

Floats = npt.NDArray[np.float64]


def place_in_turn(
    policy: PlacementPolicy,
    view: ClusterView,
    replicas: int,
    stream: Stream,
    sizes: Ints,
    choices: int,
    preference: float = 1.0,
    tolerance: float = 0.0,
    domain: Servers | None = None,
) -> Servers:
    """Place chunks of ``sizes`` bytes one at a time on distinct racks; return a row of servers per chunk.

    Each chunk's space is counted before the next is placed. For each replica, ``choices`` candidates are drawn uniformly,
    with replacement, from the servers with room on unused racks. Each candidate is compared with the best so far: the
    less full one wins with probability ``preference``, but the earlier one is kept if their utilizations differ by less
    than ``tolerance``. If there are too few racks, this falls back to ``policy.place``, which may raise
    :class:`PlacementImpossible`. ``domain`` maps each server to a failure domain to use instead of its rack.
    """
    filling = view.copy()
    rack = view.rack if domain is None else domain
    rows = np.empty((len(sizes), replicas), dtype=np.int32)
    width = choices + (preference < 1.0)
    for first in range(0, len(sizes), _BLOCK_ROWS):
        last = min(first + _BLOCK_ROWS, len(sizes))
        draws = stream.uniforms((last - first) * replicas * width).reshape(last - first, replicas, width)
        row = first
        while row < last:
            free = filling.candidates((), int(sizes[row:last].max()))
            by_rack = free[np.argsort(rack[free], kind="stable")]
            starts = np.searchsorted(rack[by_rack], np.arange(int(rack.max(initial=0)) + 2))
            placed = _fill(
                rows[row:last],
                sizes[row:last],
                draws[row - first :],
                by_rack,
                starts.astype(np.int64),
                rack,
                filling.used_bytes,
                filling.capacity_bytes,
                choices,
                preference,
                tolerance,
            )
            row += int(placed)
            if not placed:
                rows[row] = policy.place(filling, replicas, stream, size_bytes=int(sizes[row]))
                filling.used_bytes[rows[row]] += sizes[row]
                row += 1
    return rows


@njit(cache=True)
def _fill(
    rows: Servers,
    sizes: Ints,
    draws: Floats,
    by_rack: Ints,
    starts: Ints,
    rack: Servers,
    used: Ints,
    capacity: Ints,
    choices: int,
    preference: float,
    tolerance: float,
) -> int:
    """Place chunks, one per row, until racks or disk space run out; return how many were placed."""
    replicas = rows.shape[1]
    taken = np.empty(replicas, np.int64)
    for row in range(len(rows)):
        others = by_rack.shape[0]
        for place in range(replicas):
            if others <= 0:
                return row
            best = by_rack[_skipping(int(draws[row, place, 0] * others), taken, place, starts)]
            for choice in range(1, choices):
                other = by_rack[_skipping(int(draws[row, place, choice] * others), taken, place, starts)]
                gap = used[best] / capacity[best] - used[other] / capacity[other]
                if gap == 0.0 or abs(gap) < tolerance:
                    continue
                # The last draw of a replica decides whether the emptier is kept.
                emptier = preference >= 1.0 or draws[row, place, choices] < preference
                if (gap > 0.0) == emptier:
                    best = other
            if capacity[best] - used[best] < sizes[row]:
                return row
            rows[row, place] = best
            others -= _bar(rack[best], taken, place, starts)
        for place in range(replicas):
            used[rows[row, place]] += sizes[row]
    return len(rows)


@njit(cache=True)
def _skipping(number: int, taken: Ints, count: int, starts: Ints) -> int:
    """Convert ``number``, an index that skips the ``taken`` racks, to an index into all servers sorted by rack."""
    for position in range(count):
        start = starts[taken[position]]
        if number < start:
            break
        number += starts[taken[position] + 1] - start
    return number


@njit(cache=True)
def _bar(rack: int, taken: Ints, count: int, starts: Ints) -> int:
    """Insert ``rack`` into the sorted array ``taken``; return the number of servers in that rack."""
    position = count
    while position > 0 and taken[position - 1] > rack:
        taken[position] = taken[position - 1]
        position -= 1
    taken[position] = rack
    return int(starts[rack + 1] - starts[rack])
