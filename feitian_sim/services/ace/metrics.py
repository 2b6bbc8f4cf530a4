"""Metrics of web applications: errors and latency seen by users, instance counts, and releases."""

import math
from collections.abc import Iterator

import numpy as np

from feitian_sim.kernel.measures.diagnostic import Diagnostic
from feitian_sim.kernel.measures.incident import Period
from feitian_sim.kernel.measures.intervals import measure_lengths, measure_longest_pause
from feitian_sim.kernel.measures.metric import (
    AtLeast,
    Durations,
    Floats,
    Measured,
    Metric,
    Tables,
    compute_ratio,
    count,
    select_rows,
)
from feitian_sim.kernel.measures.request_latency import FAILURES_COUNT, compute_per_active_s, request_latencies
from feitian_sim.runtime.health import diagnose_stalls
from feitian_sim.runtime.leaderless import Leadership
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.overload_metrics import create_overload_metrics
from feitian_sim.services.ace.ports import CONTROL
from feitian_sim.services.ace.stalls import find_stalls

_PAGE, _REQUESTED, _SERVING = "ace.page", "ace.instance_requested", "ace.instance_serving"
#: Number of evenly spaced instants at which instances are counted: each lifetime is exact to 0.01 % of the run.
_INSTANTS = 10_000
#: Minimum time in flight, in seconds, before a request counts as overdue. Source: own choice.
_OVERDUE_S = 1.0
_STARTED, _ENDED = "ace.release_started", "ace.release_ended"


def _measure_throughput(tables: Tables) -> Measured:
    found = tables.select_after_warmup(_PAGE, error="")
    return compute_per_active_s(tables, _PAGE, len(found["time_s"])) if found else None


def _list_in_flight_starts_s(tables: Tables, **values: object) -> Floats:
    """Start times of the requests that were in flight at the end of the run."""
    return select_rows(tables.columns("run.unfinished"), ends_as=_PAGE, **values).get("start_s", np.zeros(0))


def _count_outcomes(tables: Tables) -> tuple[int, int, int]:
    """Count the served, failed and overdue requests after the warm-up (overdue: outlasting every served page)."""
    served = tables.select_after_warmup(_PAGE, error="")
    took_s = served["time_s"] - served["start_s"] if served else np.zeros(0)
    overdue = np.count_nonzero(tables.duration_s - _list_in_flight_starts_s(tables) > np.max(took_s, initial=_OVERDUE_S))
    return len(took_s), len(tables.select_after_warmup(_PAGE).get("time_s", ())) - len(took_s), int(overdue)


def _count_errors(tables: Tables) -> Measured:
    _, failed, overdue = _count_outcomes(tables)
    if overdue:
        return AtLeast(failed, failed + overdue)
    return float(failed) if tables.count(_PAGE) else None


def _measure_errors_ratio(tables: Tables) -> Measured:
    served, failed, overdue = _count_outcomes(tables)
    if tables.count("workloads.dropped"):
        loads = tuple(dict.fromkeys(tables.read_column(_PAGE, "load")))
        failed += len(tables.select_after_warmup("workloads.dropped", load=loads)["load"])
    requests = served + failed + overdue
    return AtLeast(failed / requests, (failed + overdue) / requests) if overdue else compute_ratio(failed, requests)


def _measure_longest_pause(tables: Tables) -> Measured:
    pauses = []
    for name in dict.fromkeys(tables.read_column(_PAGE, "application").tolist()):
        pages = select_rows(tables.columns(_PAGE), application=name)
        open_s, has_failed = _list_in_flight_starts_s(tables, load=tuple(np.unique(pages["load"]))), pages["error"] != ""
        start_s = np.concatenate([pages["start_s"], open_s])
        end_s = np.concatenate([pages["time_s"], np.full(len(open_s), math.inf)])
        served_s = pages["time_s"][~has_failed]
        pauses.append(measure_longest_pause(served_s, start_s, end_s, np.pad(has_failed, (0, len(open_s))), tables))
    return max((pause for pause in pauses if pause is not None), default=None)


def _count_retries(tables: Tables) -> Measured:
    found = tables.select_after_warmup(_PAGE)
    return float(np.sum(np.maximum(found["tries"] - 1, 0))) if found else None


def _find_first_times_s(tables: Tables, *kinds: str) -> dict[tuple[str, str], float]:
    """The time of the first fact of these kinds about each instance, by application and instance."""
    found: dict[tuple[str, str], float] = {}
    for kind in kinds:
        columns = (tables.read_column(kind, name).tolist() for name in ("application", "instance", "time_s"))
        for application, instance, time_s in zip(*columns, strict=True):
            found[application, instance] = min(time_s, found.get((application, instance), math.inf))
    return found


def _find_leave_times_s(tables: Tables) -> dict[tuple[str, str], float]:
    return _find_first_times_s(tables, "ace.instance_leaving", "ace.instance_gone")


def _measure_instances(tables: Tables) -> Measured:
    requested_s = _find_first_times_s(tables, _REQUESTED, _SERVING)
    if not requested_s:
        return None
    left_s = [time_s for instance, time_s in _find_leave_times_s(tables).items() if instance in requested_s]
    instants_s = tables.warmup_s + (np.arange(_INSTANTS) + 0.5) * (tables.duration_s - tables.warmup_s) / _INSTANTS
    counts: Floats = np.searchsorted(sorted(requested_s.values()), instants_s).astype(np.float64)
    return counts - np.searchsorted(sorted(left_s), instants_s)


def _measure_start_times(tables: Tables) -> Measured:
    ended_s = _find_first_times_s(tables, _SERVING) | _find_leave_times_s(tables)
    found = [
        (time_s, math.inf)
        for instance, time_s in _find_first_times_s(tables, _REQUESTED).items()
        if instance not in ended_s
    ]
    found += zip(
        tables.read_column(_SERVING, "start_s").tolist(), tables.read_column(_SERVING, "time_s").tolist(), strict=True
    )
    return measure_lengths(found, tables) if found else None


def _measure_release_times(tables: Tables) -> Measured:
    """Duration of each release that was not superseded; one still in progress counts until the end of the run."""
    started, ended = tables.columns(_STARTED), tables.columns(_ENDED)
    if not started:
        return None
    finished = select_rows(ended, outcome=("done", "rolled-back")) if ended else {}
    took = finished["time_s"] - finished["start_s"] if finished else np.zeros(0)
    known = list(zip(ended["application"].tolist(), ended["start_s"].tolist(), strict=True)) if ended else []
    starts = zip(started["application"].tolist(), started["time_s"].tolist(), strict=True)
    still = [tables.duration_s - time_s for name, time_s in starts if (name, time_s) not in known]
    return Durations(took, np.array(still, dtype=np.float64))


LEADERSHIP = Leadership(system="ace", title="ACE", services=(CONTROL,))

METRICS: tuple[Metric, ...] = (
    Metric(
        "ace.errors_ratio",
        "ratio",
        "Share of the requests after the warm-up that had an error (ace.page) or were dropped on arrival. A lower bound "
        "if requests were overdue at the end (ace.requests_failed_count).",
        _measure_errors_ratio,
        label="page error rate",
        category="share",
        better="lower",
        headline=True,
    ),
    Metric(
        "ace.page_latency_s",
        "s",
        "Time from a user's request to the page, of each that came after the warm-up (ace.page). One that had not ended "
        "counts with the time until the end of the run. " + FAILURES_COUNT,
        lambda tables: request_latencies(tables, _PAGE),
        statistics=True,
        tail=True,
        label="page latency",
        category="duration",
        better="lower",
        headline=("p99",),
    ),
    Metric(
        "ace.longest_pause_s",
        "s",
        "Longest time after the warm-up in which users requested pages of an application and none was served (ace.page). "
        "If none had been served since, it is a lower bound. Start-up, until the first page or fault, is left out.",
        _measure_longest_pause,
        label="longest time without a success in ACE",
        category="duration",
        better="lower",
        headline=True,
    ),
    Metric(
        "ace.rolled_back_count",
        "",
        "Versions that were rolled back, since they did not get healthy or answered with errors (ace.release_ended).",
        count(_ENDED, if_any=_STARTED, outcome="rolled-back"),
        label="ACE releases rolled back",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "ace.instances_count",
        "",
        "Instances of all applications over the loads' active time after the warm-up, from their request until they "
        "start to drain (ace.instance_requested, ace.instance_leaving), counted at 10,000 evenly spaced instants.",
        _measure_instances,
        statistics=True,
        label="application instances",
        category="level",
        better="lower",
        headline=("mean",),
    ),
    Metric(
        "ace.pages_per_s",
        "1/s",
        "Pages that users got, over the loads' active time after the warm-up (ace.page with an empty error).",
        _measure_throughput,
        label="pages served",
        category="rate",
        better="higher",
    ),
    Metric(
        "ace.requests_failed_count",
        "",
        "Requests of users that ended with an error after the warm-up: a status of HTTP, or no answer (ace.page). "
        "A lower bound if requests were overdue at the end: in flight for over 1 s, and longer than any page took.",
        _count_errors,
        label="page errors",
        category="failure",
        better="lower",
    ),
    Metric(
        "ace.retries_count",
        "",
        "Times that routers sent a request to another instance after the warm-up, since one had not answered (ace.page).",
        _count_retries,
        label="ACE router retries",
        category="total",
        better="lower",
    ),
    Metric(
        "ace.start_s",
        "s",
        "Time from the request for each instance until it serves (ace.instance_serving). One that was still starting "
        "counts with the time until the end of the run.",
        _measure_start_times,
        statistics=True,
        label="application instance start time",
        category="duration",
        better="lower",
    ),
    Metric(
        "ace.release_s",
        "s",
        "Time of each release, until all instances have the version, or have the old one again (ace.release_started, "
        "ace.release_ended). One that is in progress at the end of the run counts with the time until then.",
        _measure_release_times,
        statistics=True,
        label="ACE release time",
        category="duration",
        better="lower",
    ),
    *create_overload_metrics("ace", "ACE", _PAGE),
    LEADERSHIP.create_metric(),
)


def diagnose(run: MeasuredRun) -> Iterator[Diagnostic]:
    """Yield stalled applications."""
    yield from diagnose_stalls(run, find_stalls(run.tables))


def list_periods(tables: Tables) -> list[Period]:
    """Return the periods without a leader."""
    return LEADERSHIP.list_periods(tables)
