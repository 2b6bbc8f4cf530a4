"""Sequential placement of millions of chunks, choosing each replica by the current fill of a few servers."""

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.kernel.jit.compiled import allocating, compiled, floats, inlined, ints, unsigned
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, PlacementPolicy, Servers

#: Chunks whose draws are made at once.
_BLOCK_ROWS = 1 << 16
_LOWER_BITS = 0xFFFFFFFF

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
    *,
    hashed: bool = False,
) -> Servers:
    """Place chunks of ``sizes`` bytes one at a time on distinct racks; return a row of servers per chunk.

    Each chunk's space is counted before the next is placed. For each replica, ``choices`` candidates are drawn uniformly,
    with replacement, from the servers with room on unused racks. Each candidate is compared with the best so far: the
    less full one wins with probability ``preference``, but the earlier one is kept if their utilizations differ by less
    than ``tolerance``. If there are too few racks, this falls back to ``policy.place``, which may raise
    :class:`PlacementImpossible`. ``domain`` maps each server to a failure domain of whole racks; a chunk uses distinct
    ones until none is left. With ``hashed``, a chunk takes one draw from ``stream`` and derives its others from it, which
    is several times faster.
    """
    filling = view.copy()
    domain = view.rack if domain is None else domain
    rows = np.empty((len(sizes), replicas), dtype=np.int32)
    width = choices + (preference < 1.0)
    for first in range(0, len(sizes), _BLOCK_ROWS):
        last = min(first + _BLOCK_ROWS, len(sizes))
        if hashed:
            draws = _derive_uniforms(stream.uniforms(last - first), replicas * width)
        else:
            draws = stream.uniforms((last - first) * replicas * width)
        draws = draws.reshape(last - first, replicas, width)
        row = first
        while row < last:
            free = filling.candidates((), int(sizes[row:last].max()))
            by_rack = free[np.lexsort((view.rack[free], domain[free]))]
            placed = _fill(
                rows[row:last],
                sizes[row:last],
                draws[row - first :],
                by_rack,
                _find_spans(domain[by_rack]),
                _find_spans(view.rack[by_rack]),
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


def _find_spans(labels: Servers) -> Ints:
    """Return the run of equal labels around each element: its start in the upper 32 bits, its length in the lower."""
    starts = np.flatnonzero(np.diff(labels, prepend=-1))
    lengths = np.diff(starts, append=len(labels))
    return np.repeat(starts << 32 | lengths, lengths)


@inlined
def _exclude(taken: Ints, count: int, span: int) -> int:
    """Insert ``span`` among the first ``count`` of the ascending spans ``taken``; return its number of servers."""
    servers = span & _LOWER_BITS
    for before in range(count):
        taken[before], span = min(taken[before], span), max(taken[before], span)
    taken[count] = span
    return servers


@compiled(lambda seeds, count: 3 * len(seeds) * count)
@allocating
def _derive_uniforms(seeds: Floats, count: int) -> Floats:
    """Derive ``count`` uniform draws from each of the draws ``seeds``: float64[seeds, count].

    They are the outputs of SplitMix64 (Steele et al., OOPSLA 2014) seeded with the draw's 53 bits, without its last step,
    which changes only bits that are not used.
    """
    draws = np.empty((len(seeds), count), np.float64)
    for row in range(len(seeds)):
        state = np.uint64(seeds[row] * 2.0**53)
        for column in range(count):
            state += np.uint64(0x9E3779B97F4A7C15)
            word = (state ^ state >> np.uint64(30)) * np.uint64(0xBF58476D1CE4E5B9)
            word = (word ^ word >> np.uint64(27)) * np.uint64(0x94D049BB133111EB)
            draws[row, column] = np.int32(word >> np.uint64(33)) * 2.0**-31
    return draws


@compiled(lambda _rows, _sizes, draws, *_: 3 * draws.size)
@allocating
def _fill(
    rows: Servers,
    sizes: Ints,
    draws: Floats,
    by_rack: Ints,
    domain_spans: Ints,
    rack_spans: Ints,
    used: Ints,
    capacity: Ints,
    choices: int,
    preference: float,
    tolerance: float,
) -> int:
    """Place chunks, one per row, until racks or disk space run out; return how many were placed.

    Servers are known by their index in ``by_rack``. No branch depends on a draw, because the processor would mispredict
    half of them, and indices are unsigned, because numba checks the sign of others.
    """
    replicas, takes_emptiest = rows.shape[1], preference >= 1.0 and tolerance == 0.0
    ratios = floats(len(by_rack))
    for index, server in enumerate(by_rack):
        ratios[index] = np.float64(used[server]) / capacity[server]
    # The chunk's servers so far, and the spans of their domains or racks in ascending order.
    chosen, taken = ints(replicas), ints(replicas)
    for row in range(len(rows)):
        others, size, shares_domains = len(by_rack), sizes[row], False
        for place in range(replicas):
            if others <= 0:
                others, shares_domains = len(by_rack), True
                for before in range(place):
                    others -= _exclude(taken, before, rack_spans[chosen[before]])
                if others <= 0:
                    return row
            # The last draw of a replica decides whether the emptier is kept.
            emptier = preference >= 1.0 or draws[row, place, choices] < preference
            best, lowest = 0, np.inf
            for choice in range(choices):
                other = int(draws[row, place, choice] * others)
                for before in range(place):
                    other += taken[before] & _LOWER_BITS & -int(other >= taken[before] >> 32)
                ratio = ratios[unsigned(other)]
                if takes_emptiest:
                    wins, lowest = ratio < lowest, min(ratio, lowest)
                else:
                    gap = ratios[unsigned(best)] - ratio
                    wins = (choice == 0) | (gap != 0.0) & (abs(gap) >= tolerance) & ((gap > 0.0) == emptier)
                best ^= (best ^ other) & -int(wins)
            chosen[place] = best
            server = by_rack[unsigned(chosen[place])]
            if capacity[unsigned(server)] - used[unsigned(server)] < size:
                return row
            rows[row, place] = server
            span = rack_spans[unsigned(best)] if shares_domains else domain_spans[unsigned(best)]
            others -= _exclude(taken, place, span)
        for place in range(replicas):
            filled = unsigned(rows[row, place])
            used[filled] += size
            ratios[unsigned(chosen[place])] = np.float64(used[filled]) / capacity[filled]
    return len(rows)
