"""How the time of a disk request varies: the pure functions that the explicit and the batched model share.

- **Positioning** is its mean times a draw from a table of quantiles.
- **Reordering.** A small read takes a random place in the queue, on average its own. The wait of a request that a disk
  picks by distance, or that one of many flash channels serves, is about exponential.
- **Streams.** Bulk transfers on a hard disk take turns, and the head seeks once per turn. That slows the transfer of
  bytes. The seeks that a transfer makes for itself, to its parts or to a log, take no longer beside other streams.
"""

from collections.abc import Sequence
from functools import cache

import numpy as np

from feitian_sim.kernel import MILLISECOND
from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.kernel.portable_math import FloatArray, logs, sum_sequentially

#: Pairs of a percentile and a value, both ascending.
Percentiles = tuple[tuple[float, float], ...]

#: Entries of a table of quantiles: a power of two, and enough for p99.99.
QUANTILES = 1 << 14
#: Requests that a SATA disk can reorder (native command queuing).
MAX_DEPTH = 32
#: A rotation of 8.3 ms, of which a uniform share is waited, plus a seek of 1 ms and more with the square root of the
#: distance between two uniform tracks, 8.5 ms on average (Ruemmler and Wilkes, IEEE Computer 1994). In milliseconds.
HDD_PERCENTILES: Percentiles = (
    (0, 1.1), (0.1, 2.3), (1, 3.9), (5, 6.1), (10, 7.4), (25, 9.9), (50, 12.7), (75, 15.5), (90, 17.9), (95, 19.1),
    (99, 21.0), (99.9, 22.3), (100, 23.3),
)  # fmt: skip
#: The minimum, mean, p99 and maximum of random reads of a SATA SSD at depth 1 (louwrentius/fio-plot), joined by an
#: exponential distribution. In microseconds.
SSD_PERCENTILES: Percentiles = ((0, 39), (50, 60), (75, 80), (90, 105), (95, 124), (99, 166), (99.9, 230), (100, 628))
#: The time in which all streams of a disk get a turn, and the longest and the shortest turn. Source: Linux CFQ,
#: target_latency, slice_sync and twice slice_idle.
_ROUND_NS, _MAX_TURN_NS, _MIN_TURN_NS = 300 * MILLISECOND, 100 * MILLISECOND, 16 * MILLISECOND
#: Bytes that a server requests at once, so that no other stream comes between them. Source: the object size of Ceph, and
#: dfs.datanode.readahead.bytes of HDFS.
_CONTIGUOUS_BYTES = 4 << 20


def _list_probabilities() -> FloatArray:
    return np.asarray((np.arange(QUANTILES) + 0.5) / QUANTILES)


@cache
def tabulate_factors(percentiles: Percentiles) -> Sequence[float]:
    """Return :data:`QUANTILES` ascending, equally likely values with mean 1, linear between the given points."""
    ranks, values = np.array([(-1, percentiles[0][1]), *percentiles, (101, percentiles[-1][1])], dtype=np.float64).T
    wanted = 100 * _list_probabilities()
    # Not np.interp, whose last bit depends on the processor.
    below = np.searchsorted(ranks, wanted) - 1
    factors = values[below] + np.diff(values)[below] * ((wanted - ranks[below]) / np.diff(ranks)[below])
    return tuple((factors * (QUANTILES / sum_sequentially(factors.tolist()))).tolist())


@cache
def tabulate_shifts() -> Sequence[float]:
    """Return :data:`QUANTILES` equally likely shifts of a place in a queue: exponential, less the mean of 1."""
    return tuple((-logs(_list_probabilities()) - 1.0).tolist())


@inlined
def compute_reordered_share(depth: int, max_depth: int, has_head: bool) -> float:
    """Return how much of ``reordering`` applies at a queue depth. Requests beyond ``max_depth`` wait in order."""
    if depth > max_depth:
        return max_depth / depth
    return depth / max_depth if has_head else 1.0


@inlined
def weigh_stream(size_bytes: int) -> float:
    """Return how much a contiguous transfer counts as a stream: 0 to 1, in steps that add up without rounding."""
    return (1024 - 1024 * _CONTIGUOUS_BYTES // max(size_bytes, _CONTIGUOUS_BYTES)) / 1024


@inlined
def compute_stream_slowdown(streams: float, seek_ns: int) -> float:
    """Return the factor by which seeks between ``streams`` (:func:`weigh_stream`) divide a disk's bandwidth."""
    if streams <= 1.0:
        return 1.0
    turn_ns = max(float(_MIN_TURN_NS), min(float(_MAX_TURN_NS), _ROUND_NS / streams))
    return 1.0 + min(1.0, streams - 1.0) * seek_ns / turn_ns


@inlined
def compute_work_slowdown(streams: float, seek_ns: int, bytes_ratio: float) -> float:
    """Return :func:`compute_stream_slowdown` for work that transfers for ``bytes_ratio`` of its time, and else seeks."""
    return 1.0 + bytes_ratio * (compute_stream_slowdown(streams, seek_ns) - 1.0)
