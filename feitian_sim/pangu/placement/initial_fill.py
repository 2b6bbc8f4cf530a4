"""Gives each server the share of the preloaded dataset that the column ``fill`` of the machine list states.

The policy places the dataset as usual. Replicas then move from servers above their share to servers below it, wherever
the policy's rule still holds afterwards. Unlike a limit on each server's space, this cannot fail when the rule and the
fills contradict each other: the rule wins.
"""

from __future__ import annotations

from collections.abc import Mapping

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, Mask, PlacementPolicy, Servers, obeying

#: The policies that choose servers for each chunk separately. The others keep chunks in groups of servers, or may do so
#: (a user's own), and moving single replicas would change their risk of loss.
FOLLOW_FILL = ("pangu", "random", "rack-spread", "two-choices", "available-space", "hdfs")
#: The search ends after this many rounds, or after this many in a row with hardly a move.
_ROUNDS, _IDLE_ROUNDS = 400, 20
_FEWEST_TRIES = 4096


def follows_fill(placement: str | Mapping[str, object]) -> bool:
    """Whether the policy that ``pangu.placement`` names reproduces the fill of each machine."""
    return (placement if isinstance(placement, str) else placement.get("kind")) in FOLLOW_FILL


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
    surplus = used - np.minimum(shares / shares.sum() * used.sum(), room)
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
        row = np.unique(_below(stream, min(4 * len(rows), max(_FEWEST_TRIES, int(4 * needed))), len(rows)))
        place, target = _below(stream, len(row), width), below[_below(stream, len(row), len(below))]
        source, size, moved = rows[row, place], sizes[row], rows[row].astype(np.int64)
        has_disk = (moved == target[:, None]).sum(axis=1) < view.disks[target]
        moved[np.arange(len(row)), place] = target
        kept = np.flatnonzero(has_disk & (excess[source] > 0))
        kept = kept[obeying(policy, view, moved[kept])] if len(kept) else kept
        # Random order, so that the first files do not get all the moves.
        kept = kept[stream.permutation(len(kept))]
        kept = kept[_within(source[kept], size[kept], excess)]
        kept = kept[_within(target[kept], size[kept], -excess)]
        rows[row[kept], place[kept]] = target[kept]
        surplus += np.bincount(target[kept], size[kept], view.count) - np.bincount(source[kept], size[kept], view.count)
        if len(kept) > len(row) // _FEWEST_TRIES:
            idle = 0


def _below(stream: Stream, count: int, limit: int) -> Ints:
    return (stream.uniforms(count) * limit).astype(np.int64)


def _within(servers: Ints | Servers, sizes: Ints, limits: npt.NDArray[np.float64]) -> Mask:
    """Mask of the first moves of each server whose sizes add up to its limit, rounded to whole moves."""
    order = np.argsort(servers, kind="stable")
    ordered, before = servers[order], np.cumsum(sizes[order]) - sizes[order]
    before -= before[np.searchsorted(ordered, ordered)]
    fits = np.empty(len(servers), dtype=np.bool_)
    fits[order] = before + sizes[order] / 2 < limits[ordered]
    return fits
