"""Calculations on intervals of time that the metrics of several services share. All times are in seconds."""

import math
from collections.abc import Iterable
from typing import NamedTuple

import numpy as np

from feitian_sim.kernel.measures.columns import split_into_blocks
from feitian_sim.kernel.measures.metric import AtLeast, Column, Durations, Tables

#: Start and end; the end is infinity if the interval was still open at the end of the run.
Interval = tuple[float, float]


def merge_intervals(intervals: Iterable[Interval]) -> list[Interval]:
    """The union of intervals in the order of time: those that overlap or touch become one."""
    union: list[Interval] = []
    for start_s, end_s in sorted(intervals):
        if union and start_s <= union[-1][1]:
            union[-1] = union[-1][0], max(union[-1][1], end_s)
        else:
            union.append((start_s, end_s))
    return union


def measure_lengths(intervals: Iterable[Interval], tables: Tables) -> Durations:
    """Return each interval's length; unfinished ones count until the end of the run, as lower bounds."""
    start_s, end_s = np.array(list(intervals), dtype=np.float64).reshape(-1, 2).T
    has_ended = np.isfinite(end_s)
    return Durations((end_s - start_s)[has_ended], tables.duration_s - start_s[~has_ended])


class Pause(NamedTuple):
    """A time in which no request was served. Its length is an ``AtLeast`` if none was served afterwards."""

    length_s: float
    end_s: float


def measure_longest_pause(
    served_s: Column, start_s: Column, end_s: Column, has_failed: Column, tables: Tables
) -> float | None:
    """Return the length of :func:`find_longest_pause`."""
    pause = find_longest_pause(served_s, start_s, end_s, has_failed, tables)
    return None if pause is None else pause.length_s


def find_longest_pause(
    served_s: Column, start_s: Column, end_s: Column, has_failed: Column, tables: Tables, until_s: Column | None = None
) -> Pause | None:
    """Return the longest outage after the warm-up, during which clients needed a service but none was served.

    ``served_s``: the times at which requests were served, in ascending order. The other columns describe the requests;
    ``end_s`` is infinity for those in flight at the end of the run. An outage starts with the first request that waits or
    fails. The result is a lower bound if the service had not recovered by the end, and None if there was no request.

    Start-up is no outage: it lasts until the first request is served, or until an earlier fault. If requests were served
    throughout disjoint intervals, ``served_s`` has their starts and ``until_s`` their ends.
    """
    if not np.any(end_s >= tables.warmup_s):
        return None
    until_s = served_s if until_s is None else until_s
    started_up_s = np.min(tables.read_column("faults.started", "time_s"), initial=served_s[0]) if len(served_s) else 0.0
    measured_from_s = max(tables.warmup_s, float(started_up_s))
    first = np.searchsorted(until_s, measured_from_s)
    served_s, until_s = served_s[first:], until_s[first:]
    last_s = min(tables.duration_s, np.max(end_s, where=has_failed | np.isinf(end_s), initial=0.0))
    first_start, first_failed_start = _FirstStart(start_s, end_s), _FirstStart(start_s[has_failed], end_s[has_failed])

    def compute_pauses_s(from_s: Column, to_s: Column) -> Column:
        # A request that succeeded within a gap was served before it: only its response was in flight.
        first_s = np.minimum(first_start.find_start_s(to_s), first_failed_start.find_start_s(from_s))
        lengths_s: Column = np.where(np.isinf(to_s), last_s, to_s) - np.maximum(from_s, first_s)
        return lengths_s

    closed, previous_s = Pause(0.0, measured_from_s), np.array([measured_from_s])
    for block in split_into_blocks(len(served_s)):
        from_s = np.append(previous_s, until_s[block][:-1])
        pauses_s = compute_pauses_s(from_s, served_s[block])
        longest = np.argmax(pauses_s)
        closed = max(closed, Pause(float(pauses_s[longest]), float(served_s[block][longest])))
        previous_s = until_s[block][-1:]
    open_s = float(compute_pauses_s(previous_s, np.array([math.inf]))[0])
    return Pause(AtLeast(open_s), float(last_s)) if open_s > closed.length_s else closed


class _FirstStart:
    """Finds the earliest start of the requests that end at a given time or later."""

    def __init__(self, start_s: Column, end_s: Column) -> None:
        # Facts are in the order of their ends already. Only the few requests after them need sorting.
        is_earlier = np.append(end_s[1:] < end_s[:-1], True)
        in_order = int(np.argmax(is_earlier)) + 1
        order = in_order + np.argsort(end_s[in_order:])
        parts = (start_s[:in_order], end_s[:in_order]), (start_s[order], end_s[order])
        self._parts = [(np.minimum.accumulate(starts[::-1])[::-1], ends) for starts, ends in parts if len(ends)]

    def find_start_s(self, times_s: Column) -> Column:
        """Return that start for each of ``times_s``, or infinity if there is no such request."""
        starts_s = np.full(len(times_s), math.inf)
        for earliest_s, end_s in self._parts:
            places = np.searchsorted(end_s, times_s)
            np.minimum(starts_s, earliest_s[np.minimum(places, len(end_s) - 1)], out=starts_s, where=places < len(end_s))
        return starts_s
