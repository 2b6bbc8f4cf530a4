"""The curves of a run whose facts are in memory."""

from collections.abc import Iterator, Sequence

import numpy as np

from feitian_sim.kernel.measures.metric import Column, Floats, Tables
from feitian_sim.kernel.measures.request_bins import with_bins
from feitian_sim.kernel.measures.request_latency import read_load_names
from feitian_sim.report.data.curves import RunCurves, list_histogram_cuts_s, reduce_run
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.scenario.platform.requests import collect_load_requests
from feitian_sim.scenario.subsystems import SUBSYSTEMS


def collect_workloads(
    tables: Tables, kinds: Sequence[str], cuts_s: Sequence[float]
) -> Iterator[tuple[str, LoadRequests]]:
    """Yield the name and the requests of each workload whose requests are open, or end with facts of ``kinds``."""
    loads: dict[str, list[str]] = {load: [] for load in tables.read_column("run.unfinished", "load")}
    for kind in kinds:
        for load in dict.fromkeys(read_load_names(with_bins(tables).columns(kind))):
            loads.setdefault(load, []).append(kind)
    for load, own in loads.items():
        if load and (requests := collect_load_requests(tables, load, own, SUBSYSTEMS, cuts_s)) is not None:
            yield load, requests


def reduce_tables(tables: Tables, kinds: Sequence[str]) -> RunCurves:
    """Return the curves of a run whose requests end with facts of ``kinds``."""
    return reduce_run(tables, collect_workloads(tables, kinds, list_histogram_cuts_s(tables)))


def create_requests(
    start_s: Floats, end_s: Floats, *, duration_s: float, failed: Column, weight: int = 1
) -> LoadRequests:
    """Return requests of the workload ``web``. Those that end at ``duration_s`` are unanswered."""
    count = len(start_s)
    return LoadRequests(
        tables=Tables(lambda _: {}, duration_s=duration_s),
        facts={},
        labels={"load": np.full(count, "web", dtype=object), "op": np.full(count, "read", dtype=object)},
        start_s=start_s,
        end_s=end_s,
        failed=failed,
        in_flight=end_s >= duration_s,
        weight=None if weight == 1 else np.full(count, weight),
        simulated=None if weight == 1 else np.ones(count),
    )
