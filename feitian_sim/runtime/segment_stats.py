"""Measures the requests of a load in the segments of a run. Tables, metrics and comparisons all use this one rule.

A rate counts answers when they arrive. A latency or a failure belongs to the segment in which the request started, or to
that of the last trigger that started while it was open. So a request that waits through an outage counts neither against
the time before the fault, nor against the time after the outage.
"""

import math
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace

import numpy as np

from feitian_sim.kernel.measures.columns import split_into_blocks
from feitian_sim.kernel.measures.incident import Segment
from feitian_sim.kernel.measures.metric import AtLeast, Column, Durations, Floats
from feitian_sim.runtime.load_requests import LoadRequests


@dataclass(frozen=True, slots=True)
class WindowStats:
    """Request statistics of one load in a group of segments. Latencies are None if there is none to measure."""

    #: Requests that succeeded, per second of the part of the segments in which the load was active.
    rate_per_s: float
    succeeded: int
    #: Requests that failed, and arrivals that were dropped because too many requests were in flight.
    errors: int
    #: Requests that had not ended when the run did.
    open: int
    p50_s: float | None
    p99_s: float | None
    max_s: float | None
    #: The arrival rate, if the open requests are a backlog that the platform does not keep up with.
    offered_per_s: float | None = None
    #: The latency fields that are lower bounds.
    lower_bounds: tuple[str, ...] = ()
    #: The open requests that have outlasted every answered one, and a second. The others have no outcome yet.
    overdue: int = 0
    #: Those of ``lower_bounds`` that also have an upper bound, each with that bound in seconds.
    upper_bounds_s: tuple[tuple[str, float], ...] = ()

    @property
    def count(self) -> int:
        """The number of all requests."""
        return self.succeeded + self.errors + self.open

    @property
    def error_ratio(self) -> float:
        """The errors as a share of the requests that ended or are overdue, as in ``ace.errors_ratio``."""
        return self.errors / max(1, self.succeeded + self.errors + self.overdue)

    def get_latency(self, field: str) -> float | None:
        """Return the latency statistic ``field``, wrapped in ``AtLeast`` if it is only a lower bound."""
        value: float | None = getattr(self, field)
        if value is None or field not in self.lower_bounds:
            return value
        return AtLeast(value, dict(self.upper_bounds_s).get(field, math.inf))


def attribute_times_s(start_s: Floats, end_s: Floats, trigger_starts_s: Sequence[float]) -> Floats:
    """Return the time to which each request's latency belongs: its start, or that of the last trigger that it met.

    ``trigger_starts_s`` is ascending. A request meets a trigger that starts at or before its end.
    """
    onsets_s = np.array([-np.inf, *trigger_starts_s])
    times_s: Floats = np.maximum(start_s, onsets_s[np.searchsorted(onsets_s, end_s, side="right") - 1])
    return times_s


def measure(
    requests: LoadRequests, segments: Sequence[Segment], groups: Iterable[Collection[int]]
) -> tuple[WindowStats | None, ...]:
    """Return one load's statistics in each group of segments; None where it was not active and has no request.

    A group holds indices of ``segments``, which must be all those of the run. Requests that ended before the first
    segment are left out.
    """
    if not segments:
        return tuple(None for _ in groups)
    requests = requests.count_rejections_as_failures()
    counts = _count_by_segment(requests, segments)
    edges_s = [*(segment.start_s for segment in segments), segments[-1].end_s]
    active_s = np.diff(np.clip(edges_s, *find_active_s(requests)))
    load = str(requests.load[0])
    results: list[WindowStats | None] = []
    for group in groups:
        indices = sorted(group)
        rows = counts.list_rows(indices)
        span_s = float(np.sum(active_s[indices]))
        if span_s <= 0 and not len(rows):
            results.append(None)
            continue
        own, chosen = _take(requests, rows, load)
        del rows  # Arrays of millions of requests are released as soon as possible.
        stats = _summarize(own, chosen, float(np.sum(counts.answers[indices])) / span_s if span_s > 0 else 0.0)
        if span_s > 0 and stats.open and _has_backlog(own, chosen):
            stats = replace(stats, offered_per_s=float(np.sum(counts.arrivals[indices])) / span_s)
        results.append(stats)
    return tuple(results)


@dataclass(frozen=True, slots=True)
class _SegmentCounts:
    """The requests of a load by segment."""

    #: The requests that started in each segment, and the answers that arrived in it.
    arrivals: Floats
    answers: Floats
    #: The rows of the requests, ordered by the segment of their latency, and where each segment's rows start and end.
    rows: Column
    bounds: Column

    def list_rows(self, indices: Sequence[int]) -> Column:
        """Return the rows of the requests whose latencies belong to these segments."""
        parts = [self.rows[self.bounds[index] : self.bounds[index + 1]] for index in indices]
        return np.concatenate([self.rows[:0], *parts])


def _count_by_segment(requests: LoadRequests, segments: Sequence[Segment]) -> _SegmentCounts:
    starts_s = np.array([segment.start_s for segment in segments])
    trigger_starts_s = sorted({trigger.start_s for segment in segments for trigger in segment.triggers})
    # Segments count from 1 here, and 0 is the warm-up.
    slots = len(segments) + 1
    arrivals = np.zeros(slots)
    answers = np.zeros(slots)
    slot_of = np.empty(len(requests.start_s), dtype=np.min_scalar_type(slots))
    answered = requests.answered
    for block in split_into_blocks(len(slot_of)):
        start_s = requests.start_s[block]
        end_s = requests.end_s[block]
        weights = np.ones(len(start_s)) if requests.weight is None else requests.weight[block]
        end_slots = np.searchsorted(starts_s, end_s, side="right")
        arrivals += np.bincount(np.searchsorted(starts_s, start_s, side="right"), weights, slots)
        answers += np.bincount(end_slots, weights * answered[block], slots)
        own_slots = np.searchsorted(starts_s, attribute_times_s(start_s, end_s, trigger_starts_s), side="right")
        # As in the metrics, a request that outlasts the warm-up counts.
        slot_of[block] = np.where(end_slots > 0, np.maximum(own_slots, 1), 0)
    rows = np.argsort(slot_of, kind="stable").astype(np.min_scalar_type(len(slot_of)))
    bounds = np.cumsum(np.bincount(slot_of, minlength=slots))
    return _SegmentCounts(arrivals=arrivals[1:], answers=answers[1:], rows=rows, bounds=bounds)


def find_active_s(requests: LoadRequests) -> tuple[float, float]:
    """Return when a load's first request started, and when its last one ended; infinity if it did not complete."""
    load = str(requests.load[0])
    is_complete = requests.tables.count("run.load_complete", load=load) > 0
    last_s = float(np.max(requests.open_end_s + requests.spread_s)) if is_complete else np.inf
    # In whole nanoseconds, so that a load that starts at a cut is not active just before it.
    return round(float(np.min(requests.start_s - requests.spread_s)), 9), last_s


def _take(requests: LoadRequests, rows: Column, load: str) -> tuple[LoadRequests, Column]:
    """Return requests of one load, and a mask of ``rows`` among them.

    Few rows are copied, so that their cost does not depend on the other requests. Many are not, which saves memory.
    """
    if 4 * len(rows) > len(requests.start_s):
        chosen = np.zeros(len(requests.start_s), dtype=np.bool_)
        chosen[rows] = True
        return requests, chosen
    own = LoadRequests(
        tables=requests.tables,
        facts={},
        labels={"load": np.broadcast_to(np.array(load, dtype=object), len(rows))},
        start_s=requests.start_s[rows],
        end_s=requests.end_s[rows],
        failed=requests.failed[rows],
        in_flight=requests.in_flight[rows],
        weight=None if requests.weight is None else requests.weight[rows],
    )
    return own, np.ones(len(rows), dtype=np.bool_)


def _has_backlog(requests: LoadRequests, chosen: Column) -> bool:
    """Return whether the open requests of an open load are more than the platform keeps up with."""
    if requests.tables.are_closed(requests.load[:1]).any():
        return False
    answered = chosen & requests.answered
    sample = Durations(
        requests.compute_durations_s(answered), recurring=requests.compute_durations_s(chosen & requests.in_flight)
    )
    return sample.repeat(requests.select_weights(answered)).has_backlog


def _summarize(requests: LoadRequests, chosen: Column, rate_per_s: float) -> WindowStats:
    sample = requests.measure_latency(chosen)
    if not sample:
        return WindowStats(rate_per_s, succeeded=0, errors=0, open=0, p50_s=None, p99_s=None, max_s=None)
    values = {
        "p50_s": sample.quantile(0.5),
        "p99_s": sample.quantile(0.99),
        "max_s": sample.compute_max(),
    }
    waiting_s = requests.compute_durations_s(chosen & requests.in_flight)
    return WindowStats(
        rate_per_s=rate_per_s,
        succeeded=sample.ended_count,
        errors=requests.count(chosen & requests.failed),
        open=len(waiting_s),
        p50_s=float(values["p50_s"]),
        p99_s=float(values["p99_s"]),
        max_s=float(values["max_s"]),
        lower_bounds=tuple(name for name, value in values.items() if isinstance(value, AtLeast)),
        overdue=int(np.count_nonzero(waiting_s > np.max(sample.ended, initial=1.0))),
        upper_bounds_s=tuple(
            (name, float(value.maximum))
            for name, value in values.items()
            if isinstance(value, AtLeast) and math.isfinite(value.maximum)
        ),
    )
