"""The latencies that figures and the console plot. Failed and dropped requests count as they do in the metrics."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from feitian_sim.kernel.measures.columns import blocks
from feitian_sim.kernel.measures.metric import Column, Floats
from feitian_sim.report.data.series import BAND_ERRORS, Series, counts, window_largest, window_of, window_percentiles

if TYPE_CHECKING:
    from feitian_sim.runtime.load_requests import LoadRequests


class LatencySample(NamedTuple):
    """Requests as parallel arrays. A row stands for ``weights`` requests, of which ``simulated`` were simulated."""

    end_s: Floats
    latency_s: Floats
    weights: Column
    simulated: Column
    #: The latency of these rows is a lower bound.
    failed: Column
    #: The true starts of the failed rows.
    failed_start_s: Floats
    #: The starts of the requests that had not ended with the run. They are in none of the other arrays.
    open_start_s: Floats

    @classmethod
    def of(cls, requests: LoadRequests) -> LatencySample:
        """Return the latencies of one load's requests. Failures count as in :meth:`Durations.with_failures`."""
        ended = ~requests.in_flight
        repeats = requests.weights(ended)
        failed = requests.failed[ended]
        latency_s = requests.lasted_s(ended)
        slowest_s = np.max(latency_s, where=~failed | failed.all(), initial=0.0)
        np.maximum(latency_s, slowest_s, out=latency_s, where=failed)
        return cls(
            end_s=requests.end_s[ended],
            latency_s=latency_s,
            weights=repeats,
            simulated=repeats if requests.simulated is None else requests.simulated[ended],
            failed=failed,
            failed_start_s=requests.start_s[requests.failed],
            open_start_s=requests.start_s[requests.in_flight],
        )


def trace_percentile(sample: LatencySample, windows: Floats, percent: float) -> Series:
    """Return a percentile of the requests that ended in each window, at its middle; 100 gives the slowest request.

    Few requests end while they stall. A window with too few for the percentile gets a bound: the value of that rank
    among them, or among them and the ages of those still waiting if that is higher. A window in which no request
    succeeded is NaN. If the simulated requests stand for more, the band is their sampling error.
    """
    if percent == 100:
        values_s = window_largest(sample.end_s, sample.latency_s, windows)
    else:
        values_s = window_percentiles(sample.end_s, sample.latency_s, windows, percent, sample.weights, sample.simulated)
    has_success = counts(sample.end_s, windows) > counts(sample.end_s[sample.failed], windows)
    values_s[~has_success] = np.nan
    is_sparse = np.isnan(values_s) & has_success
    if is_sparse.any():
        values_s[is_sparse] = list(_bound_sparse_windows(sample, windows, is_sparse, percent / 100))
    middles_s = (windows[:-1] + windows[1:]) / 2
    if percent == 100 or np.sum(sample.simulated) >= np.sum(sample.weights) - 0.5:
        return Series(middles_s, values_s, is_bound=is_sparse)
    low_s, high_s = _estimate_rank_error(sample, windows, percent / 100)
    return Series(middles_s, values_s, np.minimum(low_s, values_s), np.maximum(high_s, values_s), is_sparse)


def _find_ranked(values: Floats, repeats: Column, share: float) -> float:
    """Return the smallest value that more than ``share`` of all do not exceed; NaN if there is none."""
    if not len(values):
        return np.nan
    order = np.argsort(values, kind="stable")
    totals = np.cumsum(repeats[order])
    return float(values[order[np.searchsorted(totals[:-1], share * totals[-1], side="right")]])


def _bound_sparse_windows(sample: LatencySample, windows: Floats, is_sparse: Column, share: float) -> Iterator[float]:
    start_s = sample.end_s - sample.latency_s
    start_s[sample.failed] = sample.failed_start_s
    # Of millions of requests, few touch a sparse window.
    sparse_before = np.append(0, np.cumsum(is_sparse))
    touches = np.empty(len(start_s), dtype=np.bool_)
    for block in blocks(len(start_s)):
        first = window_of(start_s[block], windows)
        touches[block] = sparse_before[window_of(sample.end_s[block], windows) + 1] > sparse_before[first]
    open_count = len(sample.open_start_s)
    start_s = np.append(start_s[touches], sample.open_start_s)
    last = np.append(window_of(sample.end_s[touches], windows), np.full(open_count, len(windows)))
    latency_s = np.append(sample.latency_s[touches], np.zeros(open_count))
    repeats = np.append(sample.weights[touches], np.ones(open_count))
    for window in np.flatnonzero(is_sparse):
        has_ended = last == window
        is_present = has_ended | ((last > window) & (start_s < windows[window + 1]))
        lasted_s = np.where(has_ended, latency_s, windows[window + 1] - start_s)
        of_ended_s = _find_ranked(lasted_s[has_ended], repeats[has_ended], share)
        yield float(np.fmax(of_ended_s, _find_ranked(lasted_s[is_present], repeats[is_present], share)))


def _estimate_rank_error(sample: LatencySample, windows: Floats, share: float) -> tuple[Floats, Floats]:
    """Return the 95 % interval of a percentile in each window, from that of its rank (Woodruff, JASA 47, 1952)."""
    low_s = np.full(len(windows) - 1, np.nan)
    high_s = low_s.copy()
    ended_in = window_of(sample.end_s, windows)
    for window in np.unique(ended_in):
        is_inside = ended_in == window
        repeats = sample.weights[is_inside].astype(np.float64)
        excess = max(0.0, float(np.sum(repeats**2 / sample.simulated[is_inside] - repeats)))
        half = BAND_ERRORS * np.sqrt(share * (1 - share) * excess) / np.sum(repeats)
        low_s[window] = _find_ranked(sample.latency_s[is_inside], repeats, share - half)
        high_s[window] = _find_ranked(sample.latency_s[is_inside], repeats, share + half)
    return low_s, high_s
