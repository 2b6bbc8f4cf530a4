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
    edges_s = np.concatenate([[tables.warmup_s], served_s[served_s >= tables.warmup_s], [math.inf]])
    if not np.any(end_s >= tables.warmup_s):
        return None
    gaps_s, longest = np.diff(np.minimum(edges_s, tables.duration_s)), 0.0
    for gap in np.argsort(-gaps_s, kind="stable").tolist():
        if gaps_s[gap] <= longest:
            break
        from_s, to_s = float(edges_s[gap]), float(edges_s[gap + 1])
        # A request that succeeded within the gap was served before it: only its response was in flight.
        waiting = (start_s < to_s) & (end_s > from_s) & (has_failed | (end_s >= to_s))
        if waiting.any():
            until_s = min(to_s, float(end_s[waiting].max()), tables.duration_s)
            pause_s = until_s - max(from_s, float(start_s[waiting].min()))
            if pause_s > longest:
                longest = pause_s if math.isfinite(to_s) else AtLeast(pause_s)
    return longest
