"""Warnings about loads that completed nothing or reached a limit, from the facts of a finished run."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np

from feitian_sim.kernel import SECOND, FactTables
from feitian_sim.kernel.measures.columns import peek
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.measures.metric import Column, Tables, select_rows
from feitian_sim.kernel.measures.request_bins import get_weights, list_binned_kinds, request_count, with_bins
from feitian_sim.kernel.measures.request_latency import collect_dropped_arrivals, has_requests, read_load_names
from feitian_sim.kernel.number_format import format_seconds, pluralize
from feitian_sim.runtime.load_requests import NOT_REQUESTS
from feitian_sim.runtime.subsystem import LoadKind
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.platform.requests import measure_progress_bytes_per_s
from feitian_sim.workloads.custom import is_controller
from feitian_sim.workloads.facts import FILES_NOT_READY
from feitian_sim.workloads.history_config import HistoryLoad
from feitian_sim.workloads.paced_config import PacedLoad
from feitian_sim.workloads.trace_span import AFTER_THE_END
from feitian_sim.workloads.trace_work import diagnose_files
lazy from feitian_sim.scenario.declarations import find_fact

#: The kinds of requests that run as jobs. They may outlast a run, and make progress by the instances that end.
_JOBS = ("fuxi.app_ended", "odps.statement")
#: A trace gets a warning if more than this share of its rows comes after the end of the run.
_LATE_SHARE = 0.9


def load_warnings(
    loads: Sequence[Any], load_kinds: Sequence[LoadKind], facts: FactTables, tables: Tables
) -> Iterator[Diagnostic]:
    """Yield warnings for a full cluster, for loads that completed no request, and for what loads have dropped."""
    if full := tables.columns("pangu.cluster_full"):
        yield create_warning(
            "cluster-full",
            f"the cluster filled up after {format_seconds(full['time_s'][0])}: {full['full'][0]} of {full['servers'][0]} "
            "chunk servers had no room for a chunk within pangu.full_at.writes, so writes waited or failed; raise "
            "cluster.machine.disk.capacity, add machines, or write less",
        )
    yield from diagnose_files(tables)
    dropped = collect_dropped_arrivals(tables)
    kinds = [kind for kind in facts.list_kinds() if has_requests(kind, facts.list_column_names(kind))] if loads else []
    kinds, tables = [*kinds, *list_binned_kinds(facts.list_kinds())], with_bins(tables)
    disruptive = [kind.name for kind in load_kinds if kind.disruptive]
    for load, name in zip(loads, load_names(loads), strict=True):
        start_s = (getattr(load, "start", 0) + getattr(load, "warm", 0)) / SECOND
        if getattr(load, "kind", "") not in disruptive and not is_controller(load) and start_s < tables.duration_s:
            errors = _count_errors(load, name, kinds, tables)
            if errors is not None and (reason := _explain_no_success(load, name, errors, tables)):
                yield create_warning(
                    "load-completed-nothing", f"workload {name} completed nothing: {reason}", subject=name
                )
        yield from _warn_of_missed_curve(load, name, tables)
        late = int(tables.total("workloads.mix_dropped", "rows", load=name, reason=AFTER_THE_END))
        if late and late > _LATE_SHARE * tables.lookup("workloads.mix_read", "load", "rows")[name]:
            yield create_warning(
                "trace-after-the-end",
                f"workload {name}: {late:,} rows, nearly all of its trace, come {AFTER_THE_END}: raise duration, "
                "choose a part with window or limit, or check that the earliest timestamp is right",
                subject=name,
            )
        if own := select_rows(dropped, load=name):
            at_limit = np.char.endswith(own["reason"].astype(str), "were in flight")
            if count := int(get_weights(own)[at_limit].sum()):
                remedy = (
                    "raise its max_in_flight, or lower its rate" if hasattr(load, "max_in_flight") else "lower its rate"
                )
                yield create_warning(
                    "arrivals-dropped",
                    f"workload {name} dropped {count:,} of its arrivals because {own['reason'][at_limit][0]}, so its "
                    f"latencies are too low: {remedy}",
                    subject=name,
                )
            early = own["reason"][np.char.startswith(own["reason"].astype(str), FILES_NOT_READY)]
            if len(early):
                remedy = ": raise its warm" if early[-1] == FILES_NOT_READY else ""
                yield create_warning(
                    "arrivals-too-early",
                    f"workload {name} dropped {len(early):,} of its arrivals because {early[-1]}{remedy}",
                    subject=name,
                )


def _warn_of_missed_curve(load: Any, name: str, tables: Tables) -> Iterator[Diagnostic]:
    """Yield a warning if a spike or a stage was due while the load was still preparing or waiting for its service."""
    started_s = tables.lookup("workloads.curve_started", "load", "time_s").get(name)
    if started_s is None:
        return
    due_ns = {
        f"crowds[{index}]": max(crowd.at, load.start)
        for index, crowd in enumerate(load.crowds)
        if crowd.end_ns > load.start
    }
    # A stage at the start only sets the initial rate.
    due_ns |= {f"stages[{index}]": stage.at for index, stage in enumerate(load.stages) if stage.at > load.start}
    if missed := [key for key, time_ns in due_ns.items() if time_ns < round(started_s * SECOND)]:
        yield create_warning(
            "load-started-late",
            f"workload {name} started only at {format_seconds(started_s)}, when it and its service were ready, and so "
            f"missed all or part of {', '.join(missed)}: raise at, which counts from the start of the run",
            subject=name,
        )


def _count_errors(load: Any, name: str, kinds: Sequence[str], tables: Tables) -> Counter[str] | None:
    """Count the errors of a workload's ended requests, or None if any request succeeded."""
    errors: Counter[str] = Counter()
    # To a recorded history, an error such as "no such file" is a result; its invariants decide whether it is right.
    kinds = () if isinstance(load, HistoryLoad) else kinds
    # Facts with a ``load`` come first: where a load has them, those with an ``owner`` are only steps of its requests.
    for kind in sorted(kinds, key=lambda kind: "load" not in tables.columns(kind)):
        columns = tables.columns(kind)
        if "load" not in columns and (errors or getattr(load, "kind", "") == "lock"):
            break
        if "ok" not in columns and "error" not in columns:
            continue
        chosen = read_load_names(columns) == name
        failed = ~columns["ok"] if "ok" in columns else columns["error"] != ""
        succeeded = chosen & ~failed
        if succeeded.any() and not (isinstance(load, PacedLoad) and _are_setup(kind, columns, succeeded)):
            return None
        counts = get_weights(columns)[chosen & failed]
        errors += _tally(columns["error"][chosen & failed] if "error" in columns else np.full(len(counts), ""), counts)
    return errors


def _tally(texts: Column, counts: Column) -> Counter[str]:
    found: Counter[str] = Counter()
    for text, count in zip(texts.tolist(), counts.tolist(), strict=True):
        found[text] += count
    return found


def _are_setup(kind: str, columns: Mapping[str, Column], chosen: Column) -> bool:
    setup_ops = what.setup_ops if (what := find_fact(kind)) else ()
    return bool(setup_ops) and all(op in setup_ops for op in peek(columns, "op")[chosen])


def _explain_no_success(load: Any, name: str, errors: Counter[str], tables: Tables) -> str:
    """Explain why a load had no successful request, or return "" if there is no sign of a problem."""
    if service := tables.lookup("workloads.not_started", "load", "service").get(name):
        return f"it never started, because {service} did not become ready before the run ended"
    if getattr(load, "operations", 0) and tables.lookup("workloads.account", "load", "started").get(name) == 0:
        return "its clients issued no request before the run ended; raise duration"
    is_stopped_by_user = getattr(load, "time_limit", None) is not None and "stopped" in errors
    if isinstance(load, HistoryLoad) or is_stopped_by_user:
        return ""
    unfinished = select_rows(tables.columns("run.unfinished"), load=name)
    open_count = 0
    if unfinished:
        is_request = ~np.isin(unfinished["what"].astype(str), NOT_REQUESTS)
        open_count = int(np.sum(unfinished["count"][is_request]))
        is_job = np.isin(unfinished["ends_as"].astype(str), _JOBS)
        if not errors and is_job.any() and tables.count("fuxi.instance_ended"):
            return ""
    if errors:
        still_open = f", and {open_count:,} had not ended" if open_count else ""
        return f"{_format_request_count(errors.total())} failed{still_open}{_describe_commonest_error(errors)}"
    if open_count:
        if measure_progress_bytes_per_s(tables, name) is not None:
            return ""
        return f"its requests never ended ({open_count:,} in flight at the end of the run)"
    if request_count(dropped := select_rows(collect_dropped_arrivals(tables), load=name)):
        return f"its arrivals were dropped{_describe_commonest_error(_tally(dropped['reason'], get_weights(dropped)))}"
    # An open load may have had no arrival yet, and other kinds may record no requests.
    is_closed = isinstance(load, PacedLoad) and load.arrival is None
    return "its clients issued no request before the run ended" if is_closed else ""


def _format_request_count(count: int) -> str:
    return "1 request" if count == 1 else f"{count:,} requests"


def _describe_commonest_error(errors: Counter[str]) -> str:
    """Describe the commonest error. Messages that differ only in numbers are grouped; numeric codes are not."""
    counts: Counter[str] = Counter()
    examples: dict[str, str] = {}
    for error, count in errors.items():
        pattern = error if error.isdigit() else re.sub(r"\d+", "0", error)
        counts[pattern] += count
        examples.setdefault(pattern, error)
    pattern, count = counts.most_common(1)[0]
    return f"; the commonest error ({pluralize(count, 'time')}): {examples[pattern]}" if pattern else ""
