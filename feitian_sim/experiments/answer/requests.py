"""The requests of each load, whatever serves them, and their statistics within a window of time.

A request is a fact with a ``load``, a ``start_ns``, and an ``ok`` or an ``error``. A load of the user's own therefore
needs no declaration to appear in the summary.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

import numpy as np

from feitian_sim.kernel.columns import among, peek, row_count
from feitian_sim.kernel.metric import AtLeast, Column, Durations, Tables
from feitian_sim.kernel.request_bins import with_bins
from feitian_sim.kernel.request_latency import find_binned_start_s, loads_of
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.runtime.subsystem import resolved
from feitian_sim.scenario.metrics import library
from feitian_sim.scenario.platform.requests import requests_of
from feitian_sim.scenario.subsystems import SUBSYSTEMS


@dataclass(frozen=True, slots=True)
class WindowStats:
    """Request statistics of one load in a time window. Latencies are None if there is none to measure."""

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
    #: The open requests that have outlasted every answered one, and a second. The others have no outcome yet.
    overdue: int = 0

    @property
    def count(self) -> int:
        """The number of all requests."""
        return self.succeeded + self.errors + self.open

    @property
    def error_ratio(self) -> float:
        """The errors as a share of the requests that ended or are overdue, as in ``ace.errors_ratio``."""
        return self.errors / max(1, self.succeeded + self.errors + self.overdue)

    def latency(self, field: str) -> float | None:
        """Return the latency statistic ``field``, wrapped in ``AtLeast`` if it is only a lower bound."""
        value: float | None = getattr(self, field)
        return AtLeast(value) if value is not None and field in self.lower_bounds else value


def _active_s(requests: LoadRequests) -> tuple[float, float]:
    is_complete = requests.tables.count("run.load_complete", load=str(requests.load[0])) > 0
    last_s = float(np.max(requests.open_end_s + requests.spread_s)) if is_complete else np.inf
    first_s = float(np.min(requests.start_s - requests.spread_s))
    return max(first_s, find_binned_start_s(requests.tables, str(requests.load[0]))), last_s


def measure_rate(requests: LoadRequests, spans_s: Sequence[tuple[float, float]]) -> float | None:
    """Return one load's answers per second within ascending, disjoint spans; None if it was not active in any."""
    active_s = float(np.sum(np.diff(np.clip(spans_s, *_active_s(requests)))))
    requests = requests.count_rejections_as_failures()
    is_inside = np.searchsorted(np.ravel(spans_s), requests.end_s, side="right") % 2 == 1
    return requests.count(is_inside & requests.answered) / active_s if active_s > 0 else None


def window_stats(
    requests: LoadRequests, from_s: float, until_s: float, *, ended_only: bool = False
) -> WindowStats | None:
    """Statistics of one load's requests that were in flight in a window; None if the load was not active in it.

    ``ended_only`` leaves out the requests that outlast the window, which belong to the incident that follows it.
    """
    requests = requests.count_rejections_as_failures()
    start_s, end_s, answered = requests.start_s, requests.open_end_s, requests.answered
    first_s, last_s = _active_s(requests)
    span_s = min(until_s, last_s) - max(from_s, first_s)
    if span_s <= 0:
        return None
    ended_within = (end_s >= from_s) & (end_s < until_s if ended_only else end_s <= until_s)
    chosen = ended_within if ended_only else (end_s >= from_s) & (start_s <= until_s)
    del end_s  # Arrays of millions of requests are released as soon as possible.
    stats = summarize_requests(requests, chosen, requests.count(ended_within & answered) / span_s)
    sample = Durations(requests.lasted_s(chosen & answered), recurring=requests.lasted_s(chosen & requests.in_flight))
    sample = sample.repeated(requests.weights(chosen & answered))
    if not sample.has_backlog or requests.tables.are_closed(requests.load[:1]).any():
        return stats
    return replace(stats, offered_per_s=requests.count((start_s >= from_s) & (start_s <= until_s)) / span_s)


def summarize_requests(requests: LoadRequests, chosen: Column, rate_per_s: float) -> WindowStats:
    """Return the counts and latencies of the requests in the mask ``chosen``."""
    sample = requests.latency(chosen)
    if not sample:
        return WindowStats(rate_per_s, succeeded=0, errors=0, open=0, p50_s=None, p99_s=None, max_s=None)
    values = {
        "p50_s": sample.quantile(0.5),
        "p99_s": sample.quantile(0.99),
        "max_s": sample.longest(),
    }
    waiting_s = requests.lasted_s(chosen & requests.in_flight)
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
    )


def collect_loads(
    tables: Tables, kinds: Sequence[str], cuts_s: Sequence[float]
) -> Iterator[tuple[str, list[str], LoadRequests]]:
    """Yield the name of each load of a run, those of ``kinds`` that ended its requests, and :func:`requests_of` it."""
    loads: dict[str, list[str]] = {load: [] for load in tables.column("run.unfinished", "load")}
    for kind in kinds:
        for load in dict.fromkeys(loads_of(with_bins(tables).columns(kind))):
            loads.setdefault(load, []).append(kind)
    for load, own in loads.items():
        if load and (requests := requests_of(tables, load, own, SUBSYSTEMS, cuts_s)) is not None:
            yield load, own, requests


def measure_durations(metric: str, tables: Tables) -> Durations | None:
    """Return the sample behind the statistics of a metric of durations; None if it is empty."""
    sample = library().split(f"{metric}.p50")[0].compute(tables)
    return sample if isinstance(sample, Durations) and len(sample) else None


def classify_requests(kind: str, ended: Mapping[str, Column]) -> tuple[Column, Column]:
    """Return masks of the facts of ``kind`` that succeeded, and of those that latency metrics count as failures.

    A request that was rightly rejected, for a missing key for example, is in neither.
    """
    if "ok" in ended or "error" not in ended:
        ok = peek(ended, "ok").astype(np.bool_) if "ok" in ended else np.ones(row_count(ended), dtype=np.bool_)
        return ok, ~ok
    rules = (system.is_failure for system in SUBSYSTEMS if kind.startswith(f"{system.name}."))
    is_failure, errors = next((resolved(rule) for rule in rules if rule), bool), peek(ended, "error")
    return errors == "", among(errors, [code for code in dict.fromkeys(errors) if code and is_failure(code)])
