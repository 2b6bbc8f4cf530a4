"""How even a rebalancer keeps the disks, once it has finished.

It moves pieces from servers above the mean fill to servers below it, until none is more than its band above the mean. The
spread rule may stop it earlier: with one replica in each zone, no byte leaves a small zone. Differences between the disks
of one server stay.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

import numpy as np

from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, PlacementPolicy, find_repair_choice
from feitian_sim.pangu.rebalance import Rebalancer
from feitian_sim.pangu.survey.hierarchy import Floats, Hierarchy, Limits, limits_of, number_domains

_BISECTIONS = 24
#: The relative error of sums of bytes.
_ROUNDING = 1e-9


@dataclass(frozen=True, slots=True)
class FillCurve:
    """The fill of the fullest disk as a function of the stored bytes over the raw capacity of the intact cluster.

    The slopes are its fill over that of the cluster: as ``placed``, if all servers were ``even``, and at the ``best``
    that legal moves reach. ``band_ratio``: how far above the even fill the rebalancer leaves it.
    """

    placed: float
    even: float = 1.0
    best: float = 1.0
    band_ratio: float = math.inf

    def compute_fullest(self, fill_ratio: float) -> float:
        """Return the fill of the fullest disk at this fill of the cluster; above 1 if it would overflow."""
        return min(self.placed * fill_ratio, max(self.even * fill_ratio + self.band_ratio, self.best * fill_ratio))

    def compute_max_fill(self, limit_ratio: float) -> float:
        """Return the fill of the cluster at which the fullest disk reaches ``limit_ratio``."""
        return max(limit_ratio / self.placed, min((limit_ratio - self.band_ratio) / self.even, limit_ratio / self.best))


def estimate_curve(
    view: ClusterView,
    policy: PlacementPolicy,
    rebalancer: Rebalancer,
    *,
    width: int,
    room_bytes: Ints,
    pace: Floats,
    peak: float,
) -> FillCurve:
    """Return the curve of the disks of ``view.disk_list`` under the prepared ``policy``, for rows of ``width`` pieces.

    ``room_bytes``: the capacity of each disk, 0 if it is not used. ``pace``: its fill as placed, relative to the intact
    cluster and without sampling noise. ``peak``: the highest such fill, with the noise.
    """
    if rebalancer.band_ratio is None:
        return FillCurve(peak)
    present = np.flatnonzero(room_bytes)
    server = view.disk_list.server[present]
    domains = number_domains(view, server)
    machine = domains["machine"]
    capacity_bytes = room_bytes[present]
    server_bytes = np.bincount(machine, capacity_bytes)[machine]
    fills = np.bincount(machine, pace[present] * capacity_bytes)[machine] / server_bytes
    held_bytes = fills * capacity_bytes
    mean = float(held_bytes.sum() / capacity_bytes.sum())
    piece_bytes = float(held_bytes.sum()) / width
    # A server receives until it reaches the mean, and only from rows of which it has no piece.
    ceilings = np.maximum(fills, np.minimum(mean, piece_bytes / server_bytes))
    tree = Hierarchy(domains, "disk")
    limits = find_move_limits(policy, view, width)
    pools = np.unique(_find_pools(policy, view)[server], return_inverse=True)[1]
    legal_bytes = tree.sum_legal_bytes(limits, held_bytes, piece_bytes)
    low = mean
    best = float(fills.max())
    for _ in range(_BISECTIONS):
        middle = (low + best) / 2
        allowed_bytes = np.minimum(ceilings, middle) * capacity_bytes
        keeps_rule = tree.sum_legal_bytes(limits, allowed_bytes.astype(float), piece_bytes) >= legal_bytes * (
            1 - _ROUNDING
        )
        if keeps_rule and np.bincount(pools, allowed_bytes - held_bytes * (1 - _ROUNDING)).min() >= 0:
            best = middle
        else:
            low = middle
    # Sources shed from all their disks alike, so that their fullest disk stays this far above the server.
    within = float((pace[present] / np.maximum(fills, mean)).max())
    return FillCurve(placed=peak, even=within * mean, best=within * best, band_ratio=within * rebalancer.band_ratio)


def find_move_limits(policy: PlacementPolicy, view: ClusterView, width: int) -> Limits:
    """Return the most pieces of a row that a move may leave in one domain, by level."""
    limits = limits_of(policy, view, width)
    preferred = find_repair_choice(policy).rule
    if policy.rule is None and preferred.room(view, view.alive * view.disks, width) >= width:
        return limits | preferred.limits
    return limits


def _find_pools(policy: PlacementPolicy, view: ClusterView) -> Ints:
    """Return the pool of each server, which no piece leaves. Where the legal moves are unknown, each is its own."""
    choice = find_repair_choice(policy)
    has_window = choice.positions is not None and choice.window < choice.positions.max()
    if has_window or "satisfied" in policy.overridden:
        return np.arange(view.count)
    return np.zeros(view.count, dtype=np.int64) if choice.pools is None else choice.pools
