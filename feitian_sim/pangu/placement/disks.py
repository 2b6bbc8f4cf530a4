"""Assigns each preloaded replica or fragment to a disk of its server, in the explicit and batched models.

A server fills its disks in passes of one replica per disk, and starts every pass after the first at a pseudo-random disk.
Disks therefore fill evenly (in proportion to their capacity), and the disks of one chunk on different servers are
independent. If servers fill at the same rate, plain round robin would put a chunk on the same disk number of every
server, and far fewer sets of disks would share data than in a real cluster.

A replica's *rank* is its position in the server's fill order. Placement groups and the stated fill of each disk take
precedence over ranks (:func:`..dataset.choose_disks`).

Pieces of one stripe on one server go to distinct disks. The first takes the disk of its rank. Each later one takes that
of :func:`compute_retry_rank`, for the first attempt that gives a disk which the stripe does not use yet. Its own rank
would put it on the neighboring disk, so that few pairs of disks would share stripes.
"""

from collections.abc import Sequence
from functools import cache, lru_cache
from typing import Any

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel.jit.compiled import inlined

#: Attempts of :func:`compute_retry_rank`, after which a piece takes the first disk that its stripe does not use.
ATTEMPTS = 64
#: Written replicas go in turn to the disks whose fill is within this of their server's emptiest. Source: HDFS,
#: AvailableSpaceVolumeChoosingPolicy, whose threshold of 10 GB is this share of a 2 TB disk.
BALANCED_RATIO = 0.005
#: Servers whose passes are computed together, which shares the cost of the numpy calls.
_SERVERS_AT_ONCE = 16


@inlined
def compute_position(server: Any, rank: Any, disks: Any) -> Any:
    """Map a server's ``rank``-th replica or fragment to a point in [0, 1) that selects one of its ``disks`` disks.

    Takes integers or int64 arrays. The randomness comes from a 32-bit hash whose products stay below 2**63, so numpy,
    numba and Python give the same result.
    """
    round_number = rank // disks
    word = (server * 0x3C6EF35F + round_number) & 0xFFFFFFFF
    word = (word ^ word >> 16) * 0x21F0AAAD & 0xFFFFFFFF
    word = (word ^ word >> 15) * 0x735A2D97 & 0xFFFFFFFF
    slot = (rank + (round_number > 0) * (word ^ word >> 15)) % disks
    # Within its slot a piece moves on by the golden ratio in each round, which fills unequal disks evenly too.
    offset = (round_number + server * 0x10001 & 0x7FFFFFFF) * 0x9E3779B9 & 0xFFFFFFFF
    return (slot + (offset + 0.5) / 2.0**32) / disks


@inlined
def compute_retry_rank(rank: Any, attempt: Any, disks: Any) -> Any:
    """Return the rank that gives a pseudo-random disk to a piece whose stripe has an earlier piece on the server.

    Takes integers or int64 arrays, and can be compiled like :func:`compute_position`. ``attempt`` counts from 0.
    """
    return ((rank * ATTEMPTS + attempt) % 0x3FFFFFFF + 0x40000000) * disks


def compute_boundaries(capacities: Sequence[int]) -> npt.NDArray[np.float64]:
    """Return the cumulative capacity fractions of a server's disks, which map a :func:`compute_position` to a disk."""
    ends: npt.NDArray[np.float64] = np.cumsum(capacities, dtype=np.int64) / max(1, sum(capacities))
    return ends


@lru_cache(8)
def _compute_first_disks(batch: int, disks: int, rounds: int) -> npt.NDArray[np.int64]:
    """The disk at which each pass starts, int64[servers, rounds], for a batch of servers with equal disks."""
    servers = batch * _SERVERS_AT_ONCE + np.arange(_SERVERS_AT_ONCE)[:, np.newaxis]
    return np.asarray(compute_position(servers, np.arange(rounds) * disks, disks) * disks, dtype=np.int64)


@cache
def _tabulate_pass_orders(disks: int) -> npt.NDArray[np.int64]:
    """The order of the disks in a pass, int64[disks, disks], by the disk at which it starts."""
    return np.add.outer(np.arange(disks), np.arange(disks)) % disks


def assign_disks_by_rank(
    server: int,
    ranks: npt.NDArray[np.integer],
    capacities: Sequence[int],
    stripes: npt.NDArray[np.integer] | None = None,
) -> npt.NDArray[np.int64]:
    """Return the disk index on ``server`` for each replica, given its position in the fill order (``ranks``).

    ``stripes`` gives the stripe of each piece, if several of one may be on the server; these get distinct disks.
    """
    count, ranks = max(1, len(capacities)), ranks.astype(np.int64, copy=False)
    rounds = int(ranks.max(initial=0)) // count + 1
    if stripes is not None and (stripes[1:] > stripes[:-1]).all():
        stripes = None
    if stripes is None and rounds < len(ranks) and min(capacities, default=0) == max(capacities, default=0) > 0:
        # Equal disks take their turns in order, so only the first disk of each pass has to be computed.
        firsts = _compute_first_disks(server // _SERVERS_AT_ONCE, count, -(-rounds // 64) * 64)[server % _SERVERS_AT_ONCE]
        return np.asarray(_tabulate_pass_orders(count).take(firsts, axis=0).take(ranks), dtype=np.int64)
    ends = compute_boundaries(capacities)
    disks = np.asarray(np.searchsorted(ends, compute_position(server, ranks, count), side="right"), dtype=np.int64)
    if stripes is None:
        return disks
    order = np.argsort(stripes, kind="stable")
    earlier = np.arange(len(order)) - np.searchsorted(stripes[order], stripes[order])
    for nth in range(1, int(earlier.max(initial=0)) + 1):
        left = np.flatnonzero(earlier == nth)
        for attempt in range(ATTEMPTS + count):
            if not len(left):
                break
            points = compute_position(server, compute_retry_rank(ranks[order[left]], attempt, count), count)
            disks[order[left]] = np.searchsorted(ends, points, side="right") if attempt < ATTEMPTS else attempt - ATTEMPTS
            before = disks[order[left[:, np.newaxis] - np.arange(1, nth + 1)]]
            left = left[(before == disks[order[left], np.newaxis]).any(axis=1)]
    return disks
