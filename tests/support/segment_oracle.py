"""Recomputes the segments of a run, and each cell of a load's table, from raw requests with plain loops.

It imports none of the code under test. Times are in seconds, and an end of None means that the run ended first.
"""

import math
from collections.abc import Collection, Sequence
from itertools import pairwise
from typing import NamedTuple

#: The kinds of periods that cut a run.
CUTTING = ("outage", "leaderless", "repair", "repair-delay", "drain", "rebalancing")


class Request(NamedTuple):
    start_s: float
    end_s: float | None
    has_failed: bool = False


class Interval(NamedTuple):
    """A trigger or a period."""

    name: str
    kind: str
    start_s: float
    end_s: float | None


class Row(NamedTuple):
    """A segment, with the triggers and the cutting periods in force."""

    start_s: float
    end_s: float
    triggers: list[Interval]
    periods: list[Interval]


class Cells(NamedTuple):
    rate_per_s: float
    succeeded: int
    errors: int
    open: int
    p50_s: float | None
    p99_s: float | None
    max_s: float | None


def list_rows(triggers: Sequence[Interval], periods: Sequence[Interval], warmup_s: float, duration_s: float) -> list[Row]:
    """Cut a run at both ends of each trigger and of each cutting period."""
    cutting = [period for period in periods if period.kind in CUTTING and period.start_s != period.end_s]
    first_s = warmup_s
    for trigger in triggers:
        if trigger.start_s < warmup_s:
            first_s = 0.0
    edges_s = {first_s, duration_s}
    for interval in (*triggers, *cutting):
        for time_s in (interval.start_s, interval.end_s):
            if time_s is not None and first_s < time_s < duration_s:
                edges_s.add(time_s)
    return [
        Row(start_s, end_s, _list_in_force(triggers, start_s), _list_in_force(cutting, start_s))
        for start_s, end_s in pairwise(sorted(edges_s))
    ]


def _list_in_force(intervals: Sequence[Interval], time_s: float) -> list[Interval]:
    return [
        interval
        for interval in intervals
        if interval.start_s == time_s
        or (interval.start_s < time_s and (interval.end_s is None or time_s < interval.end_s))
    ]


def add_up_s(intervals: Sequence[Interval], duration_s: float) -> float:
    """Return the total length of some intervals."""
    return sum((duration_s if interval.end_s is None else interval.end_s) - interval.start_s for interval in intervals)


class LoadTable:
    """The requests of one load, sorted into rows. ``is_complete``: whether it had started all its requests."""

    def __init__(self, requests: Sequence[Request], rows: Sequence[Row], *, is_complete: bool) -> None:
        self._rows = rows
        self._is_complete = is_complete
        self._duration_s = rows[-1].end_s
        self._first_s = min(request.start_s for request in requests)
        self._last_s = math.inf
        if is_complete:
            self._last_s = max(math.inf if request.end_s is None else request.end_s for request in requests)
        self._answers = [0] * len(rows)
        self._members: list[list[Request]] = [[] for _ in rows]
        onsets_s = {trigger.start_s for row in rows for trigger in row.triggers}
        for request in requests:
            end_s = self._duration_s if request.end_s is None else request.end_s
            if end_s < rows[0].start_s:
                continue
            if request.end_s is not None and not request.has_failed:
                self._answers[self._find_row(end_s)] += 1
            own_s = request.start_s
            for onset_s in onsets_s:
                if own_s < onset_s <= end_s:
                    own_s = onset_s
            self._members[self._find_row(own_s)].append(request)

    def _find_row(self, time_s: float) -> int:
        for index, row in enumerate(self._rows):
            if time_s < row.end_s:
                return index
        return len(self._rows) - 1

    def measure_active_s(self, group: Collection[int]) -> float:
        """Return for how long the load was active in these rows."""
        rows = [self._rows[index] for index in group]
        return sum(max(0.0, min(row.end_s, self._last_s) - max(row.start_s, self._first_s)) for row in rows)

    def compute_cells(self, group: Collection[int]) -> Cells | None:
        """Return the statistics of these rows together; None if the load was neither active nor has a request there."""
        active_s = self.measure_active_s(group)
        members = [request for index in group for request in self._members[index]]
        if not active_s and not members:
            return None
        answered_s = []
        failed_s = []
        waiting_s = []
        for request in members:
            if request.end_s is None:
                waiting_s.append(self._duration_s - request.start_s)
            elif request.has_failed:
                failed_s.append(request.end_s - request.start_s)
            else:
                answered_s.append(request.end_s - request.start_s)
        # Failing fast must not improve a latency.
        slowest_s = max(answered_s, default=0.0)
        sample = [(time_s, False) for time_s in answered_s] + [(max(time_s, slowest_s), False) for time_s in failed_s]
        is_censored = bool(answered_s) and not self._is_complete
        sample += [(time_s, is_censored) for time_s in waiting_s]
        return Cells(
            rate_per_s=sum(self._answers[index] for index in group) / active_s if active_s else 0.0,
            succeeded=len(answered_s),
            errors=len(failed_s),
            open=len(waiting_s),
            p50_s=_find_quantile(sample, 0.5),
            p99_s=_find_quantile(sample, 0.99),
            max_s=max(sample)[0] if sample else None,
        )


def _find_quantile(sample: list[tuple[float, bool]], share: float) -> float | None:
    """Interpolate linearly. A censored value passes its weight to the longer ones (Efron, 1967), if any of them ended."""
    sample = sorted(sample)
    if len(sample) < 2:
        return sample[0][0] if sample else None
    last_ended = max(index for index, (_, is_censored) in enumerate(sample) if not is_censored)
    weight = 1.0
    below = 0.0
    corners = []
    for index, (time_s, is_censored) in enumerate(sample):
        if is_censored and index < last_ended:
            weight += weight / (len(sample) - index - 1)
        else:
            corners.append((below / (len(sample) - weight) if below else 0.0, time_s))
            below += weight
    for (low, low_s), (high, high_s) in pairwise(corners):
        if share <= high:
            return low_s + (high_s - low_s) * (share - low) / (high - low)
    return corners[-1][1]
