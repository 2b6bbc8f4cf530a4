"""The latencies of a load's requests from facts, including the requests that failed or were dropped."""

from collections.abc import Callable, Collection, Iterable, Mapping
from math import fsum
from typing import Protocol

import numpy as np

from feitian_sim.kernel.measures.columns import count_rows, is_among, peek, select
from feitian_sim.kernel.measures.intervals import Interval, merge_intervals
from feitian_sim.kernel.measures.metric import Column, Durations, Floats, Tables, select_rows
from feitian_sim.kernel.measures.request_bins import compute_extent_s, get_weights, request_count, with_bins
from feitian_sim.kernel.measures.shortfall import mark_shortened
from feitian_sim.kernel.measures.unfinished import Unfinished

#: For the definitions of latency metrics.
FAILURES_COUNT = (
    "One that failed or was dropped on arrival counts as unanswered, and as no faster than any other: a statistic that "
    "it could raise is a lower bound."
)


def has_requests(kind: str, columns: Collection[str]) -> bool:
    """Return whether facts of ``kind`` with these columns report the completion of workload requests."""
    return "start_s" in columns and ("load" in columns or "owner" in columns) and kind != Unfinished.kind


def read_load_names(columns: Mapping[str, Column]) -> Column:
    """Return each request's workload name: its ``load``, or its ``owner`` prefix (``pages`` for ``pages-7``)."""
    if "load" in columns:
        return peek(columns, "load")
    owners = peek(columns, "owner")
    loads = {owner: load_of(owner) for owner in dict.fromkeys(owners)}
    return np.fromiter(map(loads.__getitem__, owners), object, len(owners))


def collect_dropped_arrivals(tables: Tables) -> Mapping[str, Column]:
    """Return the arrivals that open loads dropped, as weighted rows with ``load``, ``reason`` and ``time_s``."""
    batches = tables.columns("workloads.dropped_batch")
    if not batches:
        return tables.columns("workloads.dropped")
    spread_s = (batches["until_s"] - batches["from_s"]) / 2
    return {**batches, "time_s": batches["from_s"] + spread_s, "weight": batches["count"], "spread_s": spread_s}


def select_within(columns: Mapping[str, Column], periods_s: Column | None) -> Mapping[str, Column]:
    """Return the rows whose ``time_s`` is in one of the ascending periods, [n, 2], ends included; all for None."""
    if not columns or periods_s is None:
        return columns
    times_s = peek(columns, "time_s")
    return select(columns, times_s >= np.append(periods_s[:, 0], np.inf)[np.searchsorted(periods_s[:, 1], times_s)])


def request_latencies(
    tables: Tables,
    kind: str,
    *what: str,
    ended: Mapping[str, Column] | None = None,
    is_failure: Callable[[str], bool] = bool,
    is_included: Callable[[Floats, Floats], Column] | None = None,
    **values: object,
) -> Durations | None:
    """Return the latencies of the requests that end with facts of ``kind``, including unanswered ones; None if none.

    ``ended``: these facts or weighted rows, with ``ok`` or ``error``; by default all after the warm-up. ``values`` select
    among them by column. ``is_included(start_s, end_s)`` returns a mask that selects among all requests; an unfinished
    one ends with the run. ``is_failure(code)``: whether an error is the service's fault; requests with other errors are
    left out. ``what``: the names of the unfinished requests. A load's dropped arrivals count in proportion to the
    selected share of its requests.
    """

    def include(columns: Mapping[str, Column]) -> Mapping[str, Column]:
        if not columns or is_included is None:
            return columns
        end_s = peek(columns, "time_s")
        return select(columns, is_included(peek(columns, "start_s") if "start_s" in columns else end_s, end_s))

    def read_included(name: str) -> Mapping[str, Column]:
        columns = tables.columns(name)
        if name != Unfinished.kind or not columns or is_included is None:
            return columns
        return select(columns, is_included(columns["start_s"], np.full(count_rows(columns), tables.duration_s)))

    ended = include(tables.select_after_warmup(kind) if ended is None else ended)
    done = failed = chosen = select_rows(ended, **values)
    if "ok" in chosen:
        done, failed = select_rows(chosen, ok=True), select_rows(chosen, ok=False)
    elif chosen:
        codes = [code for code in dict.fromkeys(peek(chosen, "error")) if code != "" and is_failure(code)]
        done, failed = select_rows(chosen, error=""), select(chosen, is_among(peek(chosen, "error"), codes))
    took_s = done["time_s"] - done["start_s"] if count_rows(chosen) else None
    found = Tables(read_included, duration_s=tables.duration_s).collect_durations(took_s, kind, *what)
    if found is None or took_s is None:
        return found
    found = found.repeat(get_weights(done)).with_failures(failed["time_s"] - failed["start_s"], get_weights(failed))
    dropped = include(collect_in_flight_drops(tables))
    dropped = select_within(dropped, np.array([[tables.warmup_s, np.inf]]))
    for load in dict.fromkeys(peek(dropped, "load")) if dropped and has_requests(kind, ended) else ():
        selected, whole = (request_count(select(part, read_load_names(part) == load)) for part in (chosen, ended))
        if selected and (count := round(request_count(select_rows(dropped, load=load)) * selected / whole)):
            found = found.with_failures(np.zeros(1), np.array([count]))
    return mark_shortened(found, tables, done["time_s"])


def collect_in_flight_drops(tables: Tables) -> Mapping[str, Column]:
    """Return the arrivals that were dropped because too many requests were in flight."""
    if not (dropped := collect_dropped_arrivals(tables)):
        return {}
    reasons = [reason for reason in dict.fromkeys(peek(dropped, "reason")) if reason.endswith("in flight")]
    return select_rows(dropped, reason=tuple(reasons))


def load_of(owner: str) -> str:
    """Return the name of the workload whose client is ``owner``, or "" if ``owner`` is no workload client."""
    load, _, number = owner.rpartition("-")
    return load if number.isdigit() and "@" not in load else ""


class _Requests(Protocol):
    @property
    def load(self) -> Column: ...
    @property
    def start_s(self) -> Floats: ...
    @property
    def end_s(self) -> Floats: ...


_Collector = Callable[[Tables], _Requests | None]


def find_active_periods(
    tables: Tables, kind: str, collect: _Collector | None = None, loads: Collection[str] = ()
) -> list[Interval]:
    """Return the periods after the warm-up in which ``loads`` (default: all) were active, as in the summary's table.

    A load is active from its first request until its last has ended if it is complete, and else until the end of the
    run; so a stall counts. Without loads, see :func:`find_load_periods`. Requests end with facts of ``kind``;
    ``collect`` is their ``Subsystem.requests``, if any.
    """
    whole_run = Tables(with_bins(tables).columns, duration_s=tables.duration_s)
    names = start_s = end_s = np.zeros(0)
    if collect is not None and (requests := collect(whole_run)) is not None:
        names, start_s, end_s = requests.load, requests.start_s, requests.end_s
    elif has_requests(kind, ended := whole_run.columns(kind)):
        names, (start_s, end_s) = read_load_names(ended), compute_extent_s(ended)
    periods = []
    for load in map(str, filter(None, dict.fromkeys(loads if len(loads) else names))):
        is_own = is_among(names, [load]) if len(names) else np.zeros(0, np.bool_)
        open_s = select_rows(tables.columns("run.unfinished"), ends_as=kind, load=load).get("start_s", np.zeros(0))
        is_complete = not len(open_s) and tables.count("run.load_complete", load=load)
        first_s = np.min(start_s, where=is_own, initial=np.min(open_s) if len(open_s) else tables.duration_s)
        last_s = np.max(end_s, where=is_own, initial=0.0) if is_complete else tables.duration_s
        periods.append((float(first_s), float(last_s)))
    return _clip_to_after_warmup(tables, periods) or find_load_periods(tables)


def find_load_periods(tables: Tables) -> list[Interval]:
    """Return the periods after the warm-up in which a load of any system was active; all of that time if none was."""
    periods = zip(*(tables.read_column("run.load_period", name).tolist() for name in ("from_s", "until_s")), strict=True)
    return _clip_to_after_warmup(tables, periods) or [(tables.warmup_s, tables.duration_s)]


def _clip_to_after_warmup(tables: Tables, periods: Iterable[Interval]) -> list[Interval]:
    settled = ((max(from_s, tables.warmup_s), until_s) for from_s, until_s in periods)
    return merge_intervals(period for period in settled if period[0] < period[1])


def compute_per_period_s(periods: Iterable[Interval], amount: float) -> float:
    """Divide ``amount`` by the seconds of disjoint ``periods``."""
    return amount / max(1e-9, fsum(until_s - from_s for from_s, until_s in periods))


def sum_within(periods: Iterable[Interval], amounts: Column, from_s: Floats, until_s: Floats) -> float:
    """Sum the ``amounts`` whose intervals, from ``from_s`` to ``until_s``, overlap one of the ``periods``."""
    is_within = np.any([(until_s > first_s) & (from_s < last_s) for first_s, last_s in periods], axis=0)
    return float(np.sum(amounts, where=is_within))


def compute_per_active_s(
    tables: Tables, kind: str, amount: float, collect: _Collector | None = None, loads: Collection[str] = ()
) -> float:
    """Divide ``amount`` by the seconds of :func:`find_active_periods`, so that idle time does not dilute a rate."""
    return compute_per_period_s(find_active_periods(tables, kind, collect, loads), amount)


def find_loads(tables: Tables, kind: str, ops: tuple[str, ...]) -> list[str]:
    """Return the loads with one of the operations ``ops`` after the warm-up, ended (facts of ``kind``) or not."""
    parts = (
        with_bins(tables).select_after_warmup(kind, op=ops),
        select_rows(tables.columns("run.unfinished"), ends_as=kind, what=ops),
    )
    return [load for part in parts if part for load in dict.fromkeys(read_load_names(part))]
