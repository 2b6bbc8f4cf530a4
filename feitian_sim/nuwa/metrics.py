"""Metrics of Nuwa, computed from its facts."""

from collections.abc import Callable, Mapping

import numpy as np

from feitian_sim.kernel.measures.columns import is_among, peek, select
from feitian_sim.kernel.measures.metric import (
    AtLeast,
    Column,
    Durations,
    Measured,
    Metric,
    Tables,
    count,
    lasted,
    select_rows,
)
from feitian_sim.kernel.measures.request_latency import (
    FAILURES_COUNT,
    compute_per_active_s,
    find_loads,
    request_latencies,
)
from feitian_sim.nuwa.facts import STATE_ERRORS

_OPERATION = "nuwa.operation"
_WRITES = ("create", "put", "delete", "multi")
#: Names of open reads in run.unfinished.
_READS = ("get", "linearizable_read")
_EXPIRED = "nuwa.session_expired"


def is_failure(code: str) -> bool:
    """Whether a request that ends with this error code has failed through the fault of Nuwa."""
    return code not in STATE_ERRORS


def _select_load_operations(tables: Tables, columns: Mapping[str, Column]) -> Mapping[str, Column]:
    """Return the operations of nuwa workload clients, excluding those of the platform's own clients."""
    loads = tuple(f"{load}-" for load in tables.read_column("nuwa.account", "load").astype(str))
    if not columns or not loads:
        return {}
    return select(columns, _is_owned(columns, loads))


def _is_owned(columns: Mapping[str, Column], prefixes: tuple[str, ...]) -> Column:
    owners = peek(columns, "owner")
    return is_among(owners, [owner for owner in dict.fromkeys(owners) if owner.startswith(prefixes)])


def _collect_latencies(tables: Tables, *, writes: bool) -> Durations | None:
    columns = _select_load_operations(tables, tables.select_after_warmup(_OPERATION))
    if columns:
        columns = select(columns, is_among(peek(columns, "op"), _WRITES) == writes)
    what = _WRITES if writes else _READS
    return request_latencies(tables, _OPERATION, *what, ended=columns, is_failure=is_failure)


def _build_latency_measure(writes: bool) -> Callable[[Tables], Measured]:
    return lambda tables: _collect_latencies(tables, writes=writes)


def _build_rate_measure(writes: bool) -> Callable[[Tables], Measured]:
    def measure(tables: Tables) -> Measured:
        latencies = _collect_latencies(tables, writes=writes)
        if latencies is None:
            return None
        loads = find_loads(tables, _OPERATION, tuple(_WRITES if writes else _READS))
        return compute_per_active_s(tables, _OPERATION, len(latencies.ended), loads=loads)

    return measure


def _pause(writes: bool) -> Callable[[Tables], Measured]:
    """Return a function that measures the longest time in which writes (or reads) were tried and none succeeded."""

    def measure(tables: Tables) -> Measured:
        still = tables.collect_durations(None, _OPERATION, *(_WRITES if writes else _READS))
        open_s = np.concatenate([still.open, still.recurring]) if still is not None else np.zeros(0)
        columns = _select_load_operations(tables, tables.columns(_OPERATION))
        requested = is_among(peek(columns, "op"), _WRITES) == writes if columns else np.zeros(0, dtype=bool)
        if not len(open_s) and not requested.any():
            return None
        columns = select(columns, requested)
        starts, ends = (columns.get(name, np.zeros(0)) for name in ("start_s", "time_s"))
        good = peek(columns, "error") == "" if columns else requested
        continues = len(open_s) > 0 or _still_requests(tables, columns)
        last_s = tables.duration_s if continues else float(np.max(ends))
        successes = np.sort(ends[good])
        # A pause starts at a success or, if no operation is in flight then, with the next call.
        order = np.argsort(ends, kind="stable")
        calls = np.append(starts[order], np.min(tables.duration_s - open_s, initial=last_s))
        first_call = np.minimum.accumulate(calls[::-1])[::-1]
        after = np.append(-np.inf, successes)
        since = np.maximum(after, first_call[np.searchsorted(ends[order], after, side="right")])
        pauses = np.append(successes, last_s) - np.maximum(since, tables.warmup_s)
        longest = float(np.max(pauses, initial=0.0))
        if not continues:
            return longest
        if longest > pauses[-1]:
            # If the loads start no more operations, the open ones may still make the last pause the longest.
            return AtLeast(longest) if len(open_s) and not _still_requests(tables, columns) else longest
        return AtLeast(longest) if longest else longest

    return measure


def _still_requests(tables: Tables, columns: Mapping[str, Column]) -> bool:
    """Whether any workload that issued the operations in ``columns`` still had operations to start."""
    complete = tables.read_column("run.load_complete", "load").astype(str)
    loads = np.setdiff1d(tables.read_column("nuwa.account", "load").astype(str), complete)
    return bool(_is_owned(columns, tuple(f"{load}-" for load in loads)).any())


def _measure_session_expiry_s(tables: Tables) -> Measured:
    expired = tables.columns(_EXPIRED)
    return tables.collect_durations(expired["time_s"] - expired["last_heartbeat_s"] if expired else None, _EXPIRED)


def _count_lost_client_sessions(tables: Tables) -> Measured:
    lost = select_rows(tables.columns("nuwa.session_lost"), is_of_workload=True, reason=("expired", "out of touch"))
    # The id is 0 if the session never opened.
    return float(np.count_nonzero(lost.get("session", ())))


METRICS: tuple[Metric, ...] = (
    Metric(
        "nuwa.read_latency_s",
        "s",
        "Time from call to answer of each read of a nuwa load that succeeded after the warm-up (nuwa.operation). A read "
        "that had no answer counts with the time until the end of the run. " + FAILURES_COUNT,
        _build_latency_measure(False),
        label="Nuwa read latency",
        category="duration",
        better="lower",
        headline=("p99",),
        statistics=True,
    ),
    Metric(
        "nuwa.write_latency_s",
        "s",
        "Time from call to answer of each create, put, delete or multi of a nuwa load that succeeded after the warm-up "
        "(nuwa.operation). One that had no answer counts with the time until the end of the run. " + FAILURES_COUNT,
        _build_latency_measure(True),
        label="Nuwa write latency",
        category="duration",
        better="lower",
        headline=("p99",),
        statistics=True,
    ),
    Metric(
        "nuwa.reads_per_s",
        "1/s",
        "Reads of nuwa loads that succeeded, over the loads' active time after the warm-up.",
        _build_rate_measure(False),
        label="Nuwa read throughput",
        category="rate",
        better="higher",
    ),
    Metric(
        "nuwa.writes_per_s",
        "1/s",
        "Writes of nuwa loads that succeeded, over the loads' active time after the warm-up.",
        _build_rate_measure(True),
        label="Nuwa write throughput",
        category="rate",
        better="higher",
    ),
    Metric(
        "nuwa.write_pause_s",
        "s",
        "The longest time in which the nuwa loads tried to write and no write succeeded: from a success, or from the "
        "next call if none was in flight then, to the next success or the end of the loads or of the run. A pause that "
        "continues at the end of the run is a lower bound. The warm-up does not count.",
        _pause(True),
        label="longest time without a successful Nuwa write",
        category="duration",
        better="lower",
        headline=True,
    ),
    Metric(
        "nuwa.read_pause_s",
        "s",
        "The longest time in which no read of the nuwa loads succeeded, as in nuwa.write_pause_s.",
        _pause(False),
        label="longest time without a successful Nuwa read",
        category="duration",
        better="lower",
    ),
    Metric(
        "nuwa.session_expiry_s",
        "s",
        "Time since the last heartbeat of a session's client, at any leader, when the session was declared expired "
        "(nuwa.session_expired). A session whose client died or gave it up and that had not expired counts with the time "
        "from then until the end of the run.",
        _measure_session_expiry_s,
        label="time to expire a Nuwa session",
        category="duration",
        statistics=True,
    ),
    Metric(
        "nuwa.client_sessions_lost_count",
        "",
        "Sessions that the workloads' clients lost: Nuwa reported that they had expired, or the client gave them up "
        "because Nuwa was silent, even if it then closed them (nuwa.session_lost). Sessions of the platform's own "
        "processes do not count.",
        _count_lost_client_sessions,
        label="Nuwa sessions lost by clients",
        category="failure",
        better="lower",
    ),
    Metric(
        "nuwa.sessions_expired_count",
        "",
        "Sessions that the leader declared expired, those of the platform's own processes included. A session that its "
        "client gave up and then closed does not count.",
        count("nuwa.session_expired"),
        label="expired Nuwa sessions",
        category="failure",
        better="lower",
    ),
    Metric(
        "nuwa.server_replacement_s",
        "s",
        "Time from the operator's command to add, remove or replace a server until that was done (nuwa.server_replaced: "
        "time_s - start_s). A change that has not ended counts with the time until the end of the run.",
        lasted("nuwa.server_replaced"),
        label="Nuwa membership change",
        category="duration",
        better="lower",
        headline=("max",),
        statistics=True,
    ),
    Metric(
        "nuwa.watches_fired_count",
        "",
        "Notifications of changes that clients received from their watches, the platform's own clients included.",
        count("nuwa.watch_fired"),
        label="Nuwa watch events of all clients",
        category="total",
    ),
)
