"""Series: pure arithmetic that turns fact columns into the numbers that a figure shows.

The figures that runs and studies share show the mean over runs with its confidence interval, as the tables do. The
figures of single systems show the median, with a band from the minimum to the maximum. Few runs have no band.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from statistics import NormalDist

import numpy as np
import numpy.typing as npt
lazy from scipy.special import stdtrit

from feitian_sim.experiments.results.statistics import CONFIDENCE
from feitian_sim.kernel.measures.incident import Trigger
from feitian_sim.kernel.measures.metric import Column

Floats = npt.NDArray[np.float64]
#: Standard errors on each side of a band of sampling error.
BAND_ERRORS = NormalDist().inv_cdf((1 + CONFIDENCE) / 2)
#: Figures show the spread of at least this many runs. Student's t is 12.7 for two runs, 4.3 for three and 2.8 for five.
MIN_BAND_RUNS = 5
#: A pause is a stall if this many events were to be expected in it. By chance, none comes once in 500 million pauses.
_STALL_EVENTS = 20
#: So many triggers get their cuts even if the run has fewer bins.
_MIN_CUT_TRIGGERS = 20


@dataclass(frozen=True, slots=True)
class Series:
    """A data series. ``low`` and ``high`` bound its spread across runs, or the sampling error of a single run."""

    x: Floats
    y: Floats
    low: Floats | None = None
    high: Floats | None = None
    #: A mask of the points or steps that rest on too few requests, or on failed or unanswered ones.
    is_bound: Column | None = None
    #: If the points are only some of the data: which ones, for the CSV file.
    selection: str = ""

    @property
    def largest(self) -> float:
        """The largest finite value shown, 0 when there is none."""
        shown = self.y if self.high is None else np.concatenate([self.y, self.high])
        finite = shown[np.isfinite(shown)]
        return float(finite.max()) if len(finite) else 0.0

    @property
    def active_until(self) -> float:
        """The x from which on the series is zero or has no value; its last x if it never is, and 0 if it always is."""
        active = np.flatnonzero(np.nan_to_num(self.y))
        return float(self.x[min(active[-1] + 1, len(self.x) - 1)]) if len(active) else 0.0


@dataclass(frozen=True, slots=True, kw_only=True)
class Activity:
    """When a workload ran."""

    #: The start of its first request.
    start_s: float
    #: Its first success, or its start if it had none, or the first trigger if that came earlier; not before its start.
    started_up_s: float
    #: The end of its last request if it has stopped on schedule; otherwise infinity.
    end_s: float
    first_trigger_s: float

    @classmethod
    def join(cls, activities: Sequence[Activity]) -> Activity:
        """Return the time in which any of several workloads or runs was active."""
        return cls(
            start_s=min(own.start_s for own in activities),
            started_up_s=min(own.started_up_s for own in activities),
            end_s=max(own.end_s for own in activities),
            first_trigger_s=min(own.first_trigger_s for own in activities),
        )


def compute_edges(duration_s: float, window_s: float) -> Floats:
    """Window edges from 0 to the duration; the last window may be shorter."""
    count = max(1, int(np.ceil(duration_s / window_s - 1e-9)))
    return np.append(np.arange(count) * window_s, duration_s)


def find_cuts_s(
    duration_s: float, width_s: float, triggers: Sequence[Trigger], sorted_times_s: Floats | None = None
) -> Floats:
    """Return the times at which bins of about ``width_s`` must end: 0, the triggers, the stalls, and the duration.

    A stall is a long pause between the events at ``sorted_times_s``. A bin that is much narrower than the others would
    show mostly noise. So a trigger has no cut if it follows another within a quarter of a bin, nor has an end that is as
    close to any cut. Triggers that outnumber the bins are a steady state, and have no cuts.
    """
    cuts_s = [0.0, duration_s]
    starts_s = sorted({trigger.start_s for trigger in triggers if 0 < trigger.start_s < duration_s})
    if len(starts_s) <= max(duration_s / width_s, _MIN_CUT_TRIGGERS):
        for start_s in starts_s:
            if len(cuts_s) == 2 or start_s - cuts_s[-1] >= width_s / 4:
                cuts_s.append(start_s)
        for end_s in sorted({trigger.end_s for trigger in triggers if trigger.end_s and trigger.end_s < duration_s}):
            if min(abs(end_s - cut_s) for cut_s in cuts_s) >= width_s / 4:
                cuts_s.append(end_s)
    ordered_s = np.sort(cuts_s)
    if sorted_times_s is None:
        return ordered_s
    return np.union1d(ordered_s, _find_stall_cuts_s(ordered_s, width_s, sorted_times_s))


def _find_stall_cuts_s(cuts_s: Floats, width_s: float, sorted_times_s: Floats) -> list[float]:
    """Return the start and the end of each stall, including the times before the first and after the last event.

    Pauses that are frequent are the rhythm of the events, and no stalls.
    """
    if len(sorted_times_s) < _STALL_EVENTS:
        return []
    duration_s = cuts_s[-1]
    shortest_s = max(width_s / 4, _STALL_EVENTS * duration_s / len(sorted_times_s))
    before = np.flatnonzero(np.diff(sorted_times_s) >= shortest_s)
    if len(before) > duration_s / width_s / 4:
        return []
    intervals_s = np.delete(np.diff(sorted_times_s), before)
    # Weighted by length, so that it is the interval between two bursts, and not within one.
    usual_s = float(np.average(intervals_s, weights=intervals_s)) if intervals_s.any() else 0.0
    lasts_s = [-np.inf, *sorted_times_s[before], sorted_times_s[-1]]
    nexts_s = [sorted_times_s[0], *sorted_times_s[before + 1], duration_s]
    stall_cuts_s: list[float] = []
    for last_s, next_s in zip(lasts_s, nexts_s, strict=True):
        if next_s - max(last_s, 0.0) < shortest_s:
            continue
        # A stall starts when the next event was due, or with the trigger that came before that could be noticed.
        start_s = cuts_s[min(np.searchsorted(cuts_s, last_s, side="right"), len(cuts_s) - 1)]
        if start_s > 0 and start_s - last_s >= shortest_s:
            start_s = last_s + usual_s + 1e-9
        # The answers to a backlog come at once. They get at least half a bin, or else their rate would have no limit.
        if stall_cuts_s:
            start_s = max(start_s, stall_cuts_s[-1] + width_s / 2)
        following = min(np.searchsorted(cuts_s, next_s, side="right"), len(cuts_s) - 1)
        end_s = duration_s if next_s == duration_s else min(next_s, cuts_s[following] - width_s / 2)
        if end_s - cuts_s[following - 1] < usual_s:
            end_s = cuts_s[following - 1]
        if end_s > start_s:
            stall_cuts_s += [start_s, end_s]
    return stall_cuts_s


def divide_evenly(cuts_s: Floats, width_s: float) -> Floats:
    """Return bin edges that include ``cuts_s``. Between two cuts, the bins are equally wide, and about ``width_s``."""
    parts = [
        np.linspace(start_s, end_s, max(1, round((end_s - start_s) / width_s)), endpoint=False)
        for start_s, end_s in pairwise(cuts_s.tolist())
    ]
    return np.concatenate([*parts, cuts_s[-1:]])


def count_per_window(times_s: Floats, window_edges: Floats, weights: Column | None = None) -> Floats:
    """Count the timestamps that fall in each window, each as often as its entry in ``weights``."""
    return np.histogram(times_s, bins=window_edges, weights=weights)[0].astype(np.float64)


def compute_window_peaks(times_s: Floats, steps: Floats, window_edges: Floats) -> Floats:
    """Return each window's peak of a counter that changes by ``steps``. On ties, decreases apply first."""
    order = np.lexsort((steps, times_s))
    times_s, levels = times_s[order], np.cumsum(steps[order])
    highest = hold_latest(times_s, levels, window_edges[:-1])
    np.maximum.at(highest, locate_windows(times_s, window_edges), levels)
    return highest


def locate_windows(times_s: Floats, window_edges: Floats) -> npt.NDArray[np.int64]:
    """Return the window index of each timestamp. The end of the run belongs to the last window."""
    index = np.searchsorted(window_edges, times_s, side="right") - 1
    return np.clip(index, 0, len(window_edges) - 2).astype(np.int64)


def compute_window_maxima(times_s: Floats, values: Floats, window_edges: Floats) -> Floats:
    """Return the maximum of the non-negative ``values`` in each window, or NaN for an empty window."""
    maxima = np.full(len(window_edges) - 1, -1.0)
    np.maximum.at(maxima, locate_windows(times_s, window_edges), values)
    return np.where(maxima < 0, np.nan, maxima)


def hold_latest(times_s: Floats, values: Floats, at_s: Floats, before: float = 0.0) -> Floats:
    """Return the latest value at each time in ``at_s``, or ``before`` for times before the first value."""
    if not len(times_s):
        return np.full(len(at_s), before)
    index = np.searchsorted(times_s, at_s, side="right") - 1
    return np.where(index >= 0, values[np.maximum(index, 0)].astype(np.float64), before)


def compute_median_over_runs(x: Floats, runs: Sequence[Floats]) -> Series:
    """Combine runs into a median series with a min-max band. Fewer than ``MIN_BAND_RUNS`` have no band."""
    if len(runs) == 1:
        return Series(x, runs[0])
    stacked = np.stack(runs)
    known = ~np.isnan(stacked).all(axis=0)
    middle, low, high = (np.full(len(x), np.nan) for _ in range(3))
    middle[known] = np.nanmedian(stacked[:, known], axis=0)
    low[known] = np.nanmin(stacked[:, known], axis=0)
    high[known] = np.nanmax(stacked[:, known], axis=0)
    return Series(x, middle, low, high) if len(runs) >= MIN_BAND_RUNS else Series(x, middle)


def step_series(windows: Floats, runs: list[Floats]) -> Series:
    """Convert per-window values to a step curve that extends to the end of the last window."""
    return compute_median_over_runs(windows, [np.append(values, values[-1]) for values in runs])


def add_sampling_error(steps: Series, rows: Mapping[str, Column], amount: str) -> Series:
    """Add the 95 % band of sampling error to one run's step curve, which is proportional to the column ``amount``.

    ``rows`` are the requests behind it, divided at the steps by ``with_bins``. The curve has no band if all of them
    were simulated. The variance is that of the Horvitz-Thompson total under Poisson sampling (JASA 47, 1952). Arrivals
    that are more regular, as in a closed loop, vary less.
    """
    if "simulated" not in rows or np.allclose(rows["simulated"], rows["weight"]):
        return steps
    amounts = rows[amount].astype(np.float64)
    variances = amounts**2 * np.maximum(1 / rows["simulated"] - 1 / rows["weight"], 0.0)
    window = locate_windows(rows["time_s"], steps.x)
    totals = np.bincount(window, amounts, len(steps.x) - 1)
    errors = np.sqrt(np.bincount(window, variances, len(totals))) / np.where(totals > 0, totals, np.inf)
    half = BAND_ERRORS * steps.y * np.append(errors, errors[-1])
    return replace(steps, low=np.maximum(steps.y - half, 0.0), high=steps.y + half)


def compute_mean_over_runs(x: Floats, runs: Sequence[Floats]) -> Series:
    """Combine runs of non-negative values into their mean, with its 95 % interval by Student's t.

    A run that is NaN at a point is left out there. A mean of fewer than ``MIN_BAND_RUNS`` runs has no interval.
    """
    if len(runs) == 1:
        return Series(x, runs[0])
    values = np.stack(runs)
    known = np.count_nonzero(~np.isnan(values), axis=0)
    mean = np.nansum(values, axis=0) / np.where(known > 0, known, np.nan)
    if len(runs) < MIN_BAND_RUNS:
        return Series(x, mean)
    freedom = np.where(known >= MIN_BAND_RUNS, known - 1, np.nan)
    half = stdtrit(freedom, (1 + CONFIDENCE) / 2) * np.sqrt(np.nansum((values - mean) ** 2, axis=0) / (freedom * known))
    return Series(x, mean, np.maximum(mean - half, 0.0), mean + half)


def average_steps(runs: Sequence[Series]) -> Series:
    """Return the mean of step curves, up to the end of the shortest. A single run keeps its sampling error.

    The mean is a bound where at least half of its values are.
    """
    if len(runs) == 1:
        return runs[0]
    times_s = np.unique(np.concatenate([run.x for run in runs]))
    times_s = times_s[times_s <= min(run.x[-1] for run in runs)]
    values = [hold_latest(run.x, run.y, times_s) for run in runs]
    selection = next((run.selection for run in runs if run.selection), "")
    mean = replace(compute_mean_over_runs(times_s, values), selection=selection)
    bounds = [hold_latest(run.x, run.is_bound, times_s) for run in runs if run.is_bound is not None]
    if not bounds:
        return mean
    return replace(mean, is_bound=2 * np.sum(bounds, axis=0) >= np.maximum(np.isfinite(values).sum(axis=0), 1))


def hold_over_runs(samples: Sequence[tuple[Floats, Floats]], also_at_s: Sequence[float] = ()) -> Series:
    """Combine each run's (times, values) into one series. A value holds until the next sample of its run."""
    at_s = np.unique(np.concatenate([also_at_s, *(times_s for times_s, _ in samples)]))
    return compute_median_over_runs(at_s, [hold_latest(times_s, values, at_s) for times_s, values in samples])


def downsample_curve(x: Floats, y: Floats, points: int = 1000) -> tuple[Floats, Floats]:
    """Downsample a curve to at most ``points`` points, keeping both ends.

    Half of the points are evenly spaced by rank, and half become denser towards the end.
    """
    if len(x) <= points:
        return x, y
    evenly = np.linspace(0, len(x) - 1, points // 2)
    denser = len(x) - np.geomspace(len(x), 1, points // 2)
    kept = np.unique(np.round(np.concatenate([evenly, denser])).astype(np.int64))
    return x[kept], y[kept]


def downsample_series(x: Floats, y: Floats) -> Series:
    """Return the series of :func:`downsample_curve`, which says if it lacks points."""
    kept_x, kept_y = downsample_curve(x, y)
    return Series(kept_x, kept_y, selection=describe_downsampling(len(kept_x), len(x)))


def describe_downsampling(kept_count: int, count: int) -> str:
    """Return the ``selection`` of a downsampled distribution; empty if it has all its points."""
    return "" if kept_count >= count else f"{kept_count:,} of {count:,} points of the curve, denser in its tail"


def confine_rates(steps: Series, activity: Activity) -> Series:
    """Return the steps of a rate only for the time in which its workload ran. The area below them stays the same.

    The zeros of the start-up and those after a scheduled stop would look like outages.
    """
    edges_s = steps.x
    moving = np.flatnonzero(np.nan_to_num(steps.y[:-1]))
    start_s, end_s = activity.started_up_s, min(activity.end_s, edges_s[-1])
    if len(moving):
        # Long requests move bytes before their first answer.
        start_s = start_s if start_s < edges_s[moving[0] + 1] else max(activity.start_s, edges_s[moving[0]])
        end_s = end_s if end_s > edges_s[moving[-1]] else edges_s[moving[-1] + 1]
    inner_s = edges_s[(edges_s > start_s) & (edges_s < end_s)]
    if len(inner_s) < 3:
        return steps
    # A sliver of a bin would show mostly noise, so it joins its neighbour.
    if (
        inner_s[0] - start_s < (inner_s[1] - inner_s[0]) / 2
        and start_s not in edges_s
        and inner_s[0] < activity.first_trigger_s
    ):
        inner_s = inner_s[1:]
    if end_s - inner_s[-1] < (inner_s[-1] - inner_s[-2]) / 2 and end_s not in edges_s:
        inner_s = inner_s[:-1]
    kept_s = np.concatenate([[start_s], inner_s, [end_s]])
    firsts = np.append(0, np.searchsorted(edges_s, inner_s))

    def confine(rates: Floats) -> Floats:
        confined = np.add.reduceat(rates[:-1] * np.diff(edges_s), firsts) / np.diff(kept_s)
        confined[1:-1] = rates[firsts[1:-1]]
        return np.append(confined, confined[-1])

    low, high = (None if band is None else confine(band) for band in (steps.low, steps.high))
    return Series(kept_s, confine(steps.y), low, high)


def compute_natural_key(name: str) -> tuple[str | int, ...]:
    """Sort key by which ``r2`` comes before ``r10``."""
    return tuple(int(part) if place % 2 else part for place, part in enumerate(re.split(r"(\d+)", name)))
