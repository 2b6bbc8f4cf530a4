"""The requests of each load, whatever serves them.

A request is a fact with a ``load``, a ``start_ns``, and an ``ok`` or an ``error``. A load of the user's own therefore
needs no declaration to appear in the summary.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import pairwise
from pathlib import Path

import numpy as np

from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.kernel.measures.incident import Segment, Trigger, divide
from feitian_sim.kernel.measures.metric import Column, Durations, Floats, Metric, Tables, select_rows
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.runtime.segment_stats import WindowStats, attribute_times_s, measure
from feitian_sim.runtime.subsystem import Subsystem
from feitian_sim.runtime.workload_metrics import BY_WORKLOAD
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.platform.requests import collect_load_requests
from feitian_sim.workloads.operation_metrics import OPERATION, convert_to_requests


def create_request_finder(
    run_folder: Path, tables: Tables, subsystems: Sequence[Subsystem], cuts_s: Sequence[float] = ()
) -> Callable[[str], LoadRequests | None]:
    """Return a function from the name of a load to its requests, in the stored run with these tables."""
    lookup = FactLookup(run_folder)
    ended = [(entry.load, entry.kind) for entry in lookup.list_requests()]
    binned = lookup.list_binned_kinds()

    def find_requests(name: str) -> LoadRequests | None:
        kinds = [kind for load, kind in ended if load == name] or binned
        return collect_load_requests(tables, name, kinds, subsystems, cuts_s)

    return find_requests


def list_operations(tables: Tables) -> Iterator[tuple[str, LoadRequests]]:
    """Yield the named operations of users' loads, by load and name, each group with a label such as ``kv: read``."""
    columns = tables.columns(OPERATION)
    for load in dict.fromkeys(columns["workload"]) if columns else ():
        of_load = select_rows(columns, workload=load)
        for name in sorted(set(of_load["op"])):
            yield f"{load}: {name}", convert_to_requests(tables, select_rows(of_load, op=name))


def measure_after_warmup(requests: LoadRequests, warmup_s: float) -> WindowStats | None:
    """Return the statistics of one load from ``warmup_s`` on; None if it was not active then."""
    segments = divide((), (), warmup_s, requests.tables.duration_s)
    return measure(requests, segments, [range(len(segments))])[0]


def measure_in_bins(
    requests: LoadRequests, edges_s: Floats, triggers: Sequence[Trigger]
) -> tuple[WindowStats | None, ...]:
    """Return a load's statistics in each bin between ``edges_s``, by the rules of the table of phases."""
    starting: list[list[Trigger]] = [[] for _ in edges_s[1:]]
    for trigger in triggers:
        starting[np.searchsorted(edges_s[1:-1], trigger.start_s, side="right")].append(trigger)
    segments = [
        Segment(start_s=start_s, end_s=end_s, triggers=tuple(own))
        for (start_s, end_s), own in zip(pairwise(edges_s.tolist()), starting, strict=True)
    ]
    return measure(requests, segments, [[index] for index in range(len(segments))])


def find_latency_times_s(requests: LoadRequests, rows: Column | slice, triggers: Sequence[Trigger]) -> Floats:
    """Return the time to which the table of phases attributes the latency of each request in ``rows``."""
    trigger_starts_s = sorted(trigger.start_s for trigger in triggers)
    return attribute_times_s(requests.start_s[rows], requests.end_s[rows], trigger_starts_s)


def find_distribution(name: str) -> Metric | None:
    """Return the built-in metric of which ``name`` is a mean, a percentile or a maximum; None for any other value."""
    try:
        metric, statistic = build_metric_table().split(name)
    except ValueError:
        # The metrics of a user's own kind of load are unknown without its code.
        return None
    has_sample = metric.statistics and metric.kinds is not BY_WORKLOAD
    return metric if has_sample and statistic not in ("count", "open") else None


def measure_durations(metric: str, tables: Tables) -> Durations | None:
    """Return the sample behind the statistics of a metric of durations; None if it is empty."""
    sample = build_metric_table().split(f"{metric}.p50")[0].compute(tables)
    return sample if isinstance(sample, Durations) and len(sample) else None
