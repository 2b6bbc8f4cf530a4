"""The requests of each load, whatever serves them, and their statistics within a window of time.

A request is a fact with a ``load``, a ``start_ns``, and an ``ok`` or an ``error``. A load of the user's own therefore
needs no declaration to appear in the summary.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
import numpy.typing as npt

from feitian_sim.experiments.results.fact_lookup import LoadRequests
from feitian_sim.kernel.metric import AtLeast, Durations, Floats, Tables, rows
from feitian_sim.runtime.load_requests import NOT_REQUESTS


@dataclass(frozen=True, slots=True)
class WindowStats:
    """Request statistics of one load in a time window. Latencies are None if all its requests failed."""

    #: Requests that succeeded, per second of the part of the window in which the load was active.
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

    def latency(self, field: str) -> float | None:
        """Return the latency statistic ``field``, wrapped in ``AtLeast`` if it is only a lower bound."""
        value: float | None = getattr(self, field)
        return AtLeast(value) if value is not None and field in self.lower_bounds else value


@dataclass(frozen=True, slots=True)
class Requests:
    """All requests of one load, as parallel arrays. An unfinished request has an infinite end time."""

    start_s: Floats
    end_s: Floats
    failed: npt.NDArray[np.bool_]
    run_end_s: float
    #: Whether the load had issued all of its requests when the run ended.
    is_complete: bool = False

    @property
    def latency_s(self) -> Floats:
        """The latency of each request; an unfinished request counts until the end of the run."""
        return np.minimum(self.end_s, self.run_end_s) - self.start_s

    def within(self, from_s: float, until_s: float, *, ended_only: bool = False) -> WindowStats | None:
        """Statistics of the requests that were in flight in a window; None if the load was not active in it.

        ``ended_only`` leaves out the requests that outlast the window, which belong to the incident that follows it.
        """
        active_until_s = float(np.max(self.end_s)) if self.is_complete else np.inf
        span_s = min(until_s, active_until_s) - max(from_s, float(np.min(self.start_s)))
        if span_s <= 0:
            return None
        ended_within = (self.end_s >= from_s) & (self.end_s <= until_s)
        chosen = ended_within if ended_only else (self.end_s >= from_s) & (self.start_s <= until_s)
        is_open = np.isinf(self.end_s)
        latency_s = self.latency_s
        ended_s, open_s = latency_s[chosen & ~self.failed & ~is_open], latency_s[chosen & is_open]
        found = Durations(ended_s, recurring=open_s) if len(ended_s) else Durations(ended_s, open_s)
        values = {"p50_s": found.quantile(0.5), "p99_s": found.quantile(0.99), "max_s": found.longest()} if found else {}
        arrived = int(np.sum((self.start_s >= from_s) & (self.start_s <= until_s)))
        is_behind = Durations(ended_s, recurring=open_s).has_backlog
        p50_s, p99_s, max_s = map(float, values.values()) if values else (None, None, None)
        return WindowStats(
            int(np.sum(ended_within & ~self.failed)) / span_s,
            len(ended_s),
            int(np.sum(chosen & self.failed)),
            len(open_s),
            p50_s,
            p99_s,
            max_s,
            offered_per_s=arrived / span_s if is_behind else None,
            lower_bounds=tuple(name for name, value in values.items() if isinstance(value, AtLeast)),
        )


def requests_of(tables: Tables, load: str, ended: Sequence[LoadRequests]) -> Requests | None:
    """Collect a load's finished, dropped and unfinished requests; return None if it recorded none."""
    parts = []
    for found in ended:
        columns = tables.columns(found.kind)
        if found.load == load and ("ok" in columns or "error" in columns):
            failed = ~columns["ok"] if "ok" in columns else columns["error"] != ""
            parts.append((columns["start_s"][found.rows], columns["time_s"][found.rows], failed[found.rows]))
    if dropped := rows(tables.columns("workloads.dropped"), load=load):
        times_s = dropped["time_s"][np.char.endswith(dropped["reason"].astype(str), "in flight")]
        parts.append((times_s, times_s, np.ones(len(times_s), dtype=bool)))
    if unfinished := rows(tables.columns("run.unfinished"), load=load):
        is_request = ~np.isin(unfinished["what"].astype(str), NOT_REQUESTS)
        start_s = np.repeat(unfinished["start_s"][is_request], unfinished["count"][is_request])
        parts.append((start_s, np.full(len(start_s), np.inf), np.zeros(len(start_s), dtype=bool)))
    if not any(len(part[0]) for part in parts):
        return None
    start_s, end_s, failed = (np.concatenate(arrays) for arrays in zip(*parts, strict=True))
    is_complete = tables.count("run.load_complete", load=load) > 0
    return Requests(start_s, end_s, failed.astype(bool), tables.duration_s, is_complete)
