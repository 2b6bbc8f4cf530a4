"""The requests of each load, whatever serves them.

A request is a fact with a ``load``, a ``start_ns``, and an ``ok`` or an ``error``. A load of the user's own therefore
needs no declaration to appear in the summary.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path

from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.kernel.measures.incident import divide
from feitian_sim.kernel.measures.metric import Durations, Metric, Tables
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.runtime.segment_stats import WindowStats, measure
from feitian_sim.runtime.subsystem import Subsystem
from feitian_sim.runtime.workload_metrics import BY_WORKLOAD
from feitian_sim.scenario.metrics import library
from feitian_sim.scenario.platform.requests import requests_of


def create_request_finder(
    run_folder: Path, tables: Tables, subsystems: Sequence[Subsystem], cuts_s: Sequence[float] = ()
) -> Callable[[str], LoadRequests | None]:
    """Return a function that returns :func:`requests_of` the load with a name, in the stored run with these tables."""
    lookup = FactLookup(run_folder)
    ended = [(entry.load, entry.kind) for entry in lookup.requests()]
    binned = lookup.binned()

    def find_requests(name: str) -> LoadRequests | None:
        kinds = [kind for load, kind in ended if load == name] or binned
        return requests_of(tables, name, kinds, subsystems, cuts_s)

    return find_requests


def measure_after_warmup(requests: LoadRequests, warmup_s: float) -> WindowStats | None:
    """Return the statistics of one load from ``warmup_s`` on; None if it was not active then."""
    segments = divide((), (), warmup_s, requests.tables.duration_s)
    return measure(requests, segments, [range(len(segments))])[0]


def find_distribution(name: str) -> Metric | None:
    """Return the built-in metric of which ``name`` is a mean, a percentile or a maximum; None for any other value."""
    try:
        metric, statistic = library().split(name)
    except ValueError:
        # The metrics of a user's own kind of load are unknown without its code.
        return None
    has_sample = metric.statistics and metric.kinds is not BY_WORKLOAD
    return metric if has_sample and statistic not in ("count", "open") else None


def measure_durations(metric: str, tables: Tables) -> Durations | None:
    """Return the sample behind the statistics of a metric of durations; None if it is empty."""
    sample = library().split(f"{metric}.p50")[0].compute(tables)
    return sample if isinstance(sample, Durations) and len(sample) else None
