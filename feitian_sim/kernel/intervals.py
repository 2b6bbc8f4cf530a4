"""Calculations on intervals of time that the metrics of several services share. All times are in seconds."""

from __future__ import annotations

import math
from collections.abc import Iterable

import numpy as np

from feitian_sim.kernel.metric import AtLeast, Column, Durations, Tables

#: Start and end; the end is infinity if the interval was still open at the end of the run.
Interval = tuple[float, float]


def merged(intervals: Iterable[Interval]) -> list[Interval]:
    """The union of intervals in the order of time: those that overlap or touch become one."""
    union: list[Interval] = []
    for start_s, end_s in sorted(intervals):
        if union and start_s <= union[-1][1]:
            union[-1] = union[-1][0], max(union[-1][1], end_s)
        else:
            union.append((start_s, end_s))
    return union


def lengths(intervals: Iterable[Interval], tables: Tables) -> Durations:
    """Return each interval's length; unfinished ones count until the end of the run, as lower bounds."""
    start_s, end_s = np.array(list(intervals), dtype=np.float64).reshape(-1, 2).T
    has_ended = np.isfinite(end_s)
    return Durations((end_s - start_s)[has_ended], tables.duration_s - start_s[~has_ended])


def longest_pause(served_s: Column, start_s: Column, end_s: Column, has_failed: Column, tables: Tables) -> float | None:
    """Return the longest outage after the warm-up, during which clients needed a service but none was served.

    ``served_s``: the times at which requests were served, in ascending order. The other columns describe the requests;
    ``end_s`` is infinity for those in flight at the end of the run. An outage starts with the first request that waits or
    fails. The result is a lower bound if the service had not recovered by the end, and None if there was no request.
    """
    if not np.any(end_s >= tables.warmup_s):
        return None
    served_s = served_s[served_s >= tables.warmup_s]
    from_s, to_s = np.append(tables.warmup_s, served_s), np.append(served_s, math.inf)
    # A request that succeeded within a gap was served before it: only its response was in flight.
    first_s = np.minimum(
        _first_start_s(start_s, end_s, to_s),
        _first_start_s(start_s[has_failed], end_s[has_failed], from_s),
    )
    last_s = min(tables.duration_s, np.max(end_s[has_failed | np.isinf(end_s)], initial=0.0))
    pauses_s = np.append(served_s, last_s) - np.maximum(from_s, first_s)
    closed_s, open_s = float(np.max(pauses_s[:-1], initial=0.0)), float(pauses_s[-1])
    return AtLeast(open_s) if open_s > closed_s else closed_s


def _first_start_s(start_s: Column, end_s: Column, times_s: Column) -> Column:
    """For each of ``times_s``, return the earliest start of the requests that end then or later, or infinity."""
    order = np.argsort(end_s)
    earliest_s = np.minimum.accumulate(np.append(start_s[order], math.inf)[::-1])[::-1]
    return earliest_s[np.searchsorted(end_s[order], times_s)]
