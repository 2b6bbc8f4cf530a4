"""Measures of a layout: balance, and movement when the cluster changes.

*Balance*: how evenly the dataset is spread over servers, racks and power domains.

*Movement*: the share of the data that moves when racks or servers are added or removed, and the minimum possible. For a
policy that computes locations (CRUSH, rendezvous hashing), the same chunks are placed with the same random numbers before
and after the change, and the results are compared. Where placements are stored, growth counts what a rebalancer must move
until the servers are as even as the rule allows. Data on a removed server must move in any case.
"""

import math
from dataclasses import dataclass

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.placement.policy import mask_all_distinct
from feitian_sim.pangu.risk.layout import Layout, split_into_blocks


@dataclass(frozen=True, slots=True)
class Spread:
    """Statistics of disk utilization across disks, servers, racks or power domains, as fractions of capacity.

    ``sd`` is the population standard deviation.
    """

    count: int
    minimum: float
    p10: float
    p50: float
    p90: float
    maximum: float
    mean: float
    sd: float


def spread_over(
    layout: Layout, domain: npt.NDArray[np.integer], used_bytes: npt.NDArray[np.integer | np.floating]
) -> Spread:
    """Return statistics of the fill of the failure domains with disks, given the domain and bytes of each server."""
    names, where = np.unique(domain[layout.servers], return_inverse=True)
    used = np.bincount(where, weights=used_bytes[layout.servers], minlength=len(names))
    capacity = np.bincount(where, weights=layout.view.capacity_bytes[layout.servers], minlength=len(names))
    return spread_of(used / capacity)


def fill_ratio(layout: Layout) -> float:
    """Stored bytes, with all replicas or parities, over the raw capacity of the servers."""
    return layout.weight * int(layout.used_bytes.sum()) / layout.raw_bytes


def spread_of(ratios: npt.NDArray[np.float64]) -> Spread:
    """Return statistics of these fills."""
    low, p10, p50, p90, high = np.percentile(ratios, [0, 10, 50, 90, 100]).tolist()
    return Spread(
        count=len(ratios),
        minimum=low,
        p10=p10,
        p50=p50,
        p90=p90,
        maximum=high,
        mean=float(np.mean(ratios)),
        sd=float(np.std(ratios)),
    )


def measure_apart_ratio(layout: Layout, domain: npt.NDArray[np.int32]) -> float:
    """Return the fraction of chunks whose copies are all in different failure domains; 1 if there are none."""
    if not layout.chunks:
        return 1.0
    rows = layout.rows
    return sum(
        int(np.count_nonzero(mask_all_distinct(domain.take(rows[block].T).T))) for block in split_into_blocks(len(rows))
    ) / len(rows)


def count_spare_domains(layout: Layout, domain: npt.NDArray[np.int32], most: int = 1) -> int:
    """Return the number of failure domains beyond those that a chunk or stripe needs with ``most`` pieces in each."""
    return len(np.unique(domain[layout.servers])) - math.ceil(layout.scheme.width / most)


@dataclass(frozen=True, slots=True)
class Movement:
    """The fraction of replicas that move when servers are added or removed, and the minimum possible.

    ``servers`` is the number added; it is negative for a removal.
    """

    servers: int
    moved_ratio: float
    optimum_ratio: float
    #: False if the other servers have no legal place for a whole chunk or stripe, so that nothing can move.
    has_legal_place: bool = True


def compute_moved_ratio(
    before: npt.NDArray[np.integer], after: npt.NDArray[np.integer], *, by_position: bool = False
) -> float:
    """Return the fraction of replicas in ``after`` that are on a server or disk that lacked the chunk in ``before``.

    ``by_position`` is for stripes, whose pieces differ: one stays only if its own column does.
    """
    if not len(before):
        return 0.0
    if by_position:
        return float((before != after).mean())
    stays = np.zeros(len(before))
    for column in range(before.shape[1]):
        # The n-th piece on a server stays if the server still gets n pieces.
        server = before[:, [column]]
        stays += (after == server).sum(axis=1) > (before[:, :column] == server).sum(axis=1)
    return float(1 - stays.sum() / before.size)


def compute_growth_optimum(capacity_before: int, capacity_added: int) -> float:
    """Return the minimum fraction of data to move for balance after growth: the added share of the capacity."""
    return capacity_added / (capacity_before + capacity_added)


def compute_removal_optimum(layout: Layout, removed: npt.NDArray[np.int64]) -> float:
    """Return the minimum fraction of replicas to move when removing servers: those stored on ``removed``."""
    gone = np.zeros(layout.view.count, dtype=np.bool_)
    gone[removed] = True
    pieces = sum(int(np.count_nonzero(gone.take(layout.rows[block]))) for block in split_into_blocks(len(layout.rows)))
    return pieces / layout.rows.size if layout.chunks else 0.0
