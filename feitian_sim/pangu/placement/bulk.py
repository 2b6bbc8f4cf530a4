"""Bulk placement: a vectorized equivalent of ``next_server`` for millions of chunks.

Chunks are placed in blocks, one column at a time; a row is a chunk, and a column holds one replica of each chunk. Each
row's server is redrawn until it is compatible with the servers already chosen, which equals a uniform draw among the
compatible servers. Rows that find none in a few tries (a one-server rack among racks of a thousand) fall back to
``next_server``, so that both methods agree on what is possible. Disk use is updated after each block. So the use that a
policy sees lags by at most one block, and no server is filled beyond its capacity.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, PlacementImpossible, PlacementPolicy, Servers

#: Draws for a row before falling back to ``next_server``.
_TRIES = 16
#: Only stripes have more servers than this. Few domains may be left beside them, so each of them adds ``_TRIES`` draws.
WIDE = 8

#: Whether servers fit beside the rows of servers chosen so far: bool[n] of int64[n] and int64[n, chosen].
Fits = Callable[[Ints, Ints], npt.NDArray[np.bool_]]
#: The next column: (view, free servers, rows chosen so far, stream) -> int64[n], -1 where none was found.
Column = Callable[[ClusterView, Ints, Ints, Stream], Ints]


def place_in_blocks(
    policy: PlacementPolicy,
    view: ClusterView,
    replicas: int,
    stream: Stream,
    sizes: Ints,
    column: Column,
) -> Servers:
    """Implement ``place_many`` using ``column``, which draws one more server for each chunk of a block.

    Raises :class:`PlacementImpossible`.
    """

    def draw(view: ClusterView, count: int, size_bytes: int) -> Ints:
        free = view.candidates((), size_bytes)
        rows = np.empty((count, replicas), dtype=np.int64)
        for place in range(replicas):
            chosen = rows[:, :place]
            drawn = column(view, free, chosen, stream) if len(free) else np.full(count, -1)
            for row in np.flatnonzero(drawn < 0).tolist():
                drawn[row] = policy.next_server(view, chosen[row].tolist(), stream, None, (), size_bytes, False)
            rows[:, place] = drawn
        return rows

    return fill_in_blocks(policy, view, replicas, stream, sizes, draw)


def fill_in_blocks(
    policy: PlacementPolicy,
    view: ClusterView,
    replicas: int,
    stream: Stream,
    sizes: Ints,
    draw: Callable[[ClusterView, int, int], Ints],
    block_rows: int = 1 << 16,
    one: Callable[[ClusterView, int], Sequence[int]] | None = None,
) -> Servers:
    """Return a row of servers for each chunk size in ``sizes``, sampled with ``draw(view, count, size)``.

    Rows that overfill a server are resampled. If ``draw`` finds no room for the largest chunk, each chunk in turn is
    placed by ``one(view, size)``, by default with ``place``. Raises :class:`PlacementImpossible`.
    """
    filling = view.copy()
    rows = np.empty((len(sizes), replicas), dtype=np.int32)
    for first in range(0, len(sizes), block_rows):
        left = np.arange(first, min(first + block_rows, len(sizes)))
        while len(left):
            try:
                drawn = draw(filling, len(left), int(sizes[left].max()))
            except PlacementImpossible:
                for row, size in zip(left.tolist(), sizes[left].tolist(), strict=True):
                    rows[row] = one(filling, size) if one else policy.place(filling, replicas, stream, size_bytes=size)
                    np.add.at(filling.used_bytes, rows[row], size)
                break
            taken = _sum_bytes_by_server(filling, drawn, sizes[left])
            if (taken <= filling.capacity_bytes - filling.used_bytes).all():
                rows[left] = drawn
                filling.used_bytes += taken
                break
            fit = _mask_fitting(filling, drawn, sizes[left])
            rows[left[fit]] = drawn[fit]
            filling.used_bytes += _sum_bytes_by_server(filling, drawn[fit], sizes[left[fit]])
            left = left[~fit]
    return rows


def draw_fitting(free: Ints, chosen: Ints, stream: Stream, fits: Fits) -> Ints:
    """For each chunk (row of ``chosen``), pick random servers from ``free`` until ``fits`` accepts one.

    The result is -1 for a chunk where a few tries all failed.
    """
    return draw_again_until(lambda rows: free[draw_below(stream, len(rows), len(free))], chosen, fits)


def draw_within(free: Ints, group: npt.NDArray[np.integer], near: Ints, chosen: Ints, stream: Stream, fits: Fits) -> Ints:
    """Like :func:`draw_fitting`, but only among the servers in the same ``group`` as the row's server in ``near``."""
    by_group = free[np.argsort(group[free], kind="stable")]
    first, after = (np.searchsorted(group[by_group], group, side=side)[near] for side in ("left", "right"))
    counts = after - first
    return draw_again_until(
        lambda rows: by_group[first[rows] + draw_below(stream, len(rows), counts[rows])], chosen, fits
    )


def draw_again_until(propose: Callable[[Ints], Ints], chosen: Ints, fits: Fits) -> Ints:
    """Return, for each row of ``chosen``, the first proposed server that ``fits``, or -1 after a few tries.

    ``propose`` takes row numbers and returns one candidate server per row.
    """
    drawn = propose(np.arange(len(chosen)))
    left = np.flatnonzero(~fits(drawn, chosen))
    for _ in range(1, _TRIES if chosen.shape[1] < WIDE else _TRIES * chosen.shape[1]):
        if not len(left):
            break
        proposed = propose(left)
        good = fits(proposed, chosen[left])
        drawn[left[good]] = proposed[good]
        left = left[~good]
    drawn[left] = -1
    return drawn


def require_distinct_domains(domain: npt.NDArray[np.integer]) -> Fits:
    """Return a predicate that accepts a server only in a failure domain that its chunk does not use yet."""
    return lambda servers, chosen: _mask_differing(domain[servers], (domain[column] for column in chosen.T))


def mask_not_taken(servers: Ints, chosen: Ints) -> npt.NDArray[np.bool_]:
    """Return a mask of the ``servers`` that are not already in their row of ``chosen``."""
    return _mask_differing(servers, chosen.T)


def _mask_differing(values: npt.NDArray[np.integer], columns: Iterable[npt.NDArray[np.integer]]) -> npt.NDArray[np.bool_]:
    """Mask of the rows in which ``values`` differs from every column. Column by column, since rows are short."""
    differs = np.ones(len(values), dtype=np.bool_)
    for column in columns:
        differs &= column != values
    return differs


def group_equal_rows(holders: Ints) -> Iterator[tuple[list[int], Ints]]:
    """Yield each set of servers among the rows of ``holders``, in ascending order, with the numbers of its rows."""
    ordered = np.sort(holders, axis=1)
    order = np.lexsort(ordered.T)
    starts = np.flatnonzero(np.diff(ordered[order], axis=0).any(axis=1)) + 1
    for rows in np.split(order, starts) if len(order) else ():
        yield ordered[rows[0]].tolist(), rows


def draw_below(stream: Stream, count: int, limit: int | Ints) -> Ints:
    """Draw ``count`` uniform integers from 0 up to, but without, ``limit``."""
    return (stream.uniforms(count) * limit).astype(np.int64)


def _sum_bytes_by_server(view: ClusterView, rows: Ints, sizes: Ints) -> Ints:
    # Sums of whole bytes below 2**53, so the floats of bincount are exact.
    weights = np.repeat(sizes, rows.shape[1])
    return np.bincount(rows.ravel(), weights=weights, minlength=view.count).astype(np.int64)


def _mask_fitting(view: ClusterView, rows: Ints, sizes: Ints) -> npt.NDArray[np.bool_]:
    """Mask of the chunks (rows) that fit on all their servers; earlier chunks take their space first."""
    room = view.capacity_bytes - view.used_bytes
    servers = rows.ravel()
    order = np.argsort(servers, kind="stable")
    ordered, taken = servers[order], np.cumsum(np.repeat(sizes, rows.shape[1])[order])
    starts = np.flatnonzero(np.r_[True, ordered[1:] != ordered[:-1]])
    before = np.r_[0, taken][starts]
    taken -= np.repeat(before, np.diff(np.r_[starts, len(ordered)]))
    fit = np.ones(len(rows), dtype=np.bool_)
    fit[order[taken > room[ordered]] // rows.shape[1]] = False
    return fit
