"""Finds the requests of a load in the facts of a finished run, whatever has served them."""

from collections.abc import Sequence

import numpy as np

from feitian_sim.kernel import FactTables
from feitian_sim.kernel.measures.metric import Tables, select_rows
from feitian_sim.kernel.measures.request_bins import list_binned_kinds, with_bins
from feitian_sim.kernel.measures.request_latency import has_requests, read_load_names
from feitian_sim.kernel.measures.shortfall import Shortfall, find_shortfall
from feitian_sim.pangu.facts.core import Progress
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.runtime.subsystem import Subsystem, resolve_reference
from feitian_sim.workloads.facts import RequestEnded


def collect_load_requests(
    tables: Tables, load: str, kinds: Sequence[str], subsystems: Sequence[Subsystem], cuts_s: Sequence[float] = ()
) -> LoadRequests | None:
    """Collect a load's requests in the whole run, which end with facts of ``kinds``; None if it recorded none.

    If one service serves the load, its own collector is used, so that the summary agrees with its metrics. Histograms
    are divided at the end of the warm-up and at ``cuts_s``.
    """
    # A load that reports its requests itself, such as the acquisitions of locks, may use several calls for each.
    kinds = [RequestEnded.kind] if RequestEnded.kind in kinds else kinds
    whole_run = Tables(with_bins(tables, cuts_s).columns, duration_s=tables.duration_s)
    for system in subsystems if len(kinds) == 1 else ():
        if system.requests and kinds[0].startswith(f"{system.name}."):
            requests: LoadRequests | None = resolve_reference(system.requests)(whole_run)
            if requests is not None and load in requests.load:
                return requests.select_load(load)
    return LoadRequests.of_any_kind(whole_run, load, kinds)


def find_requests(
    facts: FactTables, tables: Tables, load: str, subsystems: Sequence[Subsystem], cuts_s: Sequence[float] = ()
) -> LoadRequests | None:
    """Like :func:`collect_load_requests`, for all kinds of facts that name the load."""
    request_kinds = [kind for kind in facts.list_kinds() if has_requests(kind, facts.list_column_names(kind))]
    kinds = [kind for kind in request_kinds if (read_load_names(tables.columns(kind)) == load).any()]
    return collect_load_requests(tables, load, kinds or list_binned_kinds(facts.list_kinds()), subsystems, cuts_s)


def measure_progress_bytes_per_s(tables: Tables, load: str) -> float | None:
    """Return the speed of a load's open Pangu requests after the warm-up; None unless they were moving at the end."""
    samples = select_rows(tables.columns(Progress.kind), load=load)
    unfinished = select_rows(tables.columns("run.unfinished"), load=load)
    if not samples or not len(unfinished.get("start_s", ())):
        return None

    def sum_bytes(time_s: float) -> float:
        return float(np.sum(samples["in_flight_bytes"][np.abs(samples["time_s"] - time_s) < 1e-6]))

    earlier_s = np.max(samples["time_s"], where=samples["time_s"] < tables.duration_s - 1e-6, initial=-np.inf)
    moved_bytes = sum_bytes(tables.duration_s)
    active_s = tables.duration_s - max(tables.warmup_s, float(unfinished["start_s"].min()))
    if moved_bytes <= sum_bytes(earlier_s) or active_s <= 0:
        return None
    return (moved_bytes - sum_bytes(tables.warmup_s)) / active_s


def is_load_withheld(shortfalls: Sequence[Shortfall], load: str, op: str) -> bool:
    """Whether all statistics of a load with the operation ``op`` are withheld."""
    is_named = any(shortfall.load == load for shortfall in shortfalls)
    return is_named or find_shortfall(shortfalls, f"pangu.{op}_bytes_per_s") is not None
