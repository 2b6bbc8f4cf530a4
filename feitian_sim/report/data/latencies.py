"""The latency of a workload over time: a dot for each request, and percentiles in bins.

Both follow the rule of the table of phases (:mod:`~feitian_sim.runtime.segment_stats`): a request belongs to its start,
or to the start of the last trigger that it met.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

import numpy as np

from feitian_sim.experiments.answer.requests import find_latency_times_s, measure_in_bins
from feitian_sim.experiments.runs.stored_requests import RequestOutcome, classify_outcomes
from feitian_sim.kernel.measures.columns import split_into_blocks
from feitian_sim.kernel.measures.incident import Trigger
from feitian_sim.kernel.measures.metric import Column, Floats
from feitian_sim.report.data.series import BAND_ERRORS, Series, locate_windows

if TYPE_CHECKING:
    from feitian_sim.runtime.load_requests import LoadRequests

#: The field of ``WindowStats`` for each percent.
_FIELDS = {50: "p50_s", 99: "p99_s", 100: "max_s"}
#: With more requests of one outcome, their dots are thinned out, and a uniform sample of this size shows their density.
_MAX_DOTS = 3000
#: The grid of which each occupied cell keeps a dot: moments of the run, and rows for each decade of latency.
_MOMENTS = 300
_ROWS_PER_DECADE = 6
#: The rows of the grid reach from 1 µs to 12 days.
_LOWEST_DECADE = -6
_ROWS = 12 * _ROWS_PER_DECADE
#: The rows of the grid for a linear axis, from the smallest to the largest value.
_LINEAR_ROWS = 30


@dataclass(frozen=True, slots=True, kw_only=True)
class Dots:
    """The requests of a workload that have one outcome, or the values that plug-ins have recorded under one name."""

    #: The time in seconds (x) and the latency or value (y) of each dot that is drawn, in order of time.
    series: Series
    #: The number of dots before thinning.
    count: int

    @classmethod
    def of(cls, x: Floats, y: Floats, count: int) -> Dots:
        """Return the dots that remain of ``count``."""
        selection = "" if len(x) == count else f"{len(x):,} of {count:,}, favouring outliers"
        return cls(series=Series(x, y, selection=selection), count=count)

    def format_label(self, name: str) -> str:
        """Return the entry of the legend, which says if the dots were thinned out."""
        return f"{name} ({self.series.selection})" if self.series.selection else name


def place_dots(requests: LoadRequests, triggers: Sequence[Trigger]) -> dict[RequestOutcome, Dots]:
    """Return the dots of each outcome that occurs. ``requests`` must not be rows of histograms.

    Of many requests, these remain: the slowest of each moment, one in each cell of a grid over time and latency, and a
    uniform sample. Each outcome is thinned out by itself, so a rare failure is never lost among successes.
    """
    outcomes = classify_outcomes(requests)
    duration_s = requests.tables.duration_s

    def locate(rows: Column) -> Series:
        return Series(find_latency_times_s(requests, rows, triggers), requests.end_s[rows] - requests.start_s[rows])

    def thin_out(rows: Column, count: int) -> Column:
        return rows if count <= _MAX_DOTS else rows[_select_dots(locate(rows), _scramble(rows), count, duration_s)]

    dots = {}
    for outcome in RequestOutcome:
        if count := int(np.count_nonzero(outcomes == outcome)):
            # Block by block, which bounds the memory. The result is that of thinning out all rows at once.
            parts = [
                thin_out(block.start + np.flatnonzero(outcomes[block] == outcome), count)
                for block in split_into_blocks(len(outcomes))
            ]
            kept = locate(thin_out(np.concatenate(parts), count))
            order = np.argsort(kept.x, kind="stable")
            dots[outcome] = Dots.of(kept.x[order], kept.y[order], count)
    return dots


def place_value_dots(values: Series, duration_s: float) -> Dots:
    """Return the dots of ``values``, which are in order of time, for a linear axis.

    Of many values, these remain: the smallest and the largest of each moment, one in each cell of a grid over time and
    value, and a uniform sample.
    """
    count = len(values.x)
    if count <= _MAX_DOTS:
        return Dots(series=values, count=count)
    lots = _scramble(np.arange(count))
    moments = _find_moments(values.x, duration_s)
    heights = (values.y - values.y.min()) / (np.ptp(values.y) or 1.0)
    cells = moments * _LINEAR_ROWS + np.minimum(heights * _LINEAR_ROWS, _LINEAR_ROWS - 1).astype(np.int64)
    is_kept = lots < _MAX_DOTS / count
    is_kept[_find_largest(moments, values.y)] = True
    is_kept[_find_largest(moments, -values.y)] = True
    is_kept[_find_largest(cells, -lots)] = True
    return Dots.of(values.x[is_kept], values.y[is_kept], count)


def _find_moments(times_s: Floats, duration_s: float) -> Column:
    """Return the column of the grid for each time."""
    return np.clip(times_s * (_MOMENTS / duration_s), 0, _MOMENTS - 1).astype(np.int64)


def _scramble(rows: Column) -> Floats:
    """Return a number in [0, 1) for each row, which follows no rhythm of the requests (the mixer of SplitMix64)."""
    bits = (rows.astype(np.uint64) + np.uint64(1)) * np.uint64(0x9E3779B97F4A7C15)
    bits = (bits ^ (bits >> np.uint64(30))) * np.uint64(0xBF58476D1CE4E5B9)
    bits = (bits ^ (bits >> np.uint64(27))) * np.uint64(0x94D049BB133111EB)
    uniforms: Floats = (bits >> np.uint64(11)).astype(np.float64) / 2.0**53
    return uniforms


def _select_dots(dots: Series, lots: Floats, count: int, duration_s: float) -> Column:
    """Return a mask of the dots that remain of ``count`` requests. ``lots`` choose among dots that are alike."""
    moments = _find_moments(dots.x, duration_s)
    decades = np.log10(np.maximum(dots.y, 10.0**_LOWEST_DECADE)) - _LOWEST_DECADE
    cells = moments * _ROWS + np.minimum(decades * _ROWS_PER_DECADE, _ROWS - 1).astype(np.int64)
    is_kept: Column = lots < _MAX_DOTS / count
    is_kept[_find_largest(moments, dots.y)] = True
    is_kept[_find_largest(cells, -lots)] = True
    return is_kept


def _find_largest(groups: Column, values: Floats) -> Column:
    """Return the index of the first largest value in each group."""
    largest = np.full(np.max(groups, initial=0) + 1, -np.inf)
    np.maximum.at(largest, groups, values)
    candidates = np.flatnonzero(values == largest[groups])
    return candidates[np.unique(groups[candidates], return_index=True)[1]]


def trace_percentiles(requests: LoadRequests, windows: Floats, triggers: Sequence[Trigger]) -> dict[int, Series]:
    """Return the steps of the p50, the p99 and the maximum (100) of the latency, by percent.

    A bin is NaN if no request succeeded in it, unless most of its requests are unanswered. A value is marked as a bound
    if failed or unanswered requests could raise it, or if its bin has too few requests: a p99 needs a hundred. If the
    simulated requests stand for more, the band is their sampling error.
    """
    measured = measure_in_bins(requests, windows, triggers)
    shown = {
        index: stats for index, stats in enumerate(measured) if stats and (stats.succeeded or stats.open > stats.errors)
    }
    simulated = np.array([stats.count if stats else 0 for stats in measured], dtype=np.float64)
    is_sampled = requests.simulated is not None and np.sum(requests.simulated) < np.sum(simulated) - 0.5
    row_windows = None
    if is_sampled:
        row_windows = locate_windows(find_latency_times_s(requests, slice(None), triggers), windows)
        simulated = np.bincount(row_windows, requests.simulated, len(measured)).astype(np.float64)
    curves = {}
    for percent, field in _FIELDS.items():
        needed = 100 / (100 - percent) if percent < 100 else 0
        values_s = np.full(len(windows), np.nan)
        is_bound = np.zeros(len(windows), dtype=np.bool_)
        for index, stats in shown.items():
            values_s[index] = getattr(stats, field)
            is_bound[index] = field in stats.lower_bounds or simulated[index] < needed
        values_s[-1] = values_s[-2]
        curves[percent] = Series(windows, values_s, is_bound=is_bound)
        if row_windows is not None and percent < 100:
            low_s, high_s = _estimate_rank_error(requests, row_windows, len(measured), percent / 100)
            curves[percent] = Series(
                windows, values_s, np.minimum(low_s, values_s), np.maximum(high_s, values_s), is_bound
            )
    return curves


def _find_ranked(values: Floats, repeats: Column, share: float) -> float:
    """Return the smallest value that more than ``share`` of all do not exceed."""
    order = np.argsort(values, kind="stable")
    totals = np.cumsum(repeats[order])
    return float(values[order[np.searchsorted(totals[:-1], share * totals[-1], side="right")]])


def _estimate_rank_error(requests: LoadRequests, row_windows: Column, count: int, share: float) -> tuple[Floats, Floats]:
    """Return a percentile's 95 % interval in ``count`` bins, from that of its rank (Woodruff, JASA 47, 1952)."""
    assert requests.simulated is not None
    low_s = np.full(count + 1, np.nan)
    high_s = low_s.copy()
    for window in np.unique(row_windows):
        is_inside = row_windows == window
        failed = requests.failed[is_inside]
        latency_s = requests.compute_durations_s(is_inside)
        # As in Durations.with_failures.
        np.maximum(latency_s, np.max(latency_s, where=~failed, initial=0.0), out=latency_s, where=failed)
        repeats = requests.select_weights(is_inside).astype(np.float64)
        excess = max(0.0, float(np.sum(repeats**2 / requests.simulated[is_inside] - repeats)))
        half = BAND_ERRORS * np.sqrt(share * (1 - share) * excess) / np.sum(repeats)
        low_s[window] = _find_ranked(latency_s, repeats, share - half)
        high_s[window] = _find_ranked(latency_s, repeats, share + half)
    low_s[-1] = low_s[-2]
    high_s[-1] = high_s[-2]
    return low_s, high_s
