"""The latencies and failures of the named operations of users' loads."""

from collections.abc import Mapping

import numpy as np

from feitian_sim.kernel.measures.columns import count_rows
from feitian_sim.kernel.measures.metric import Column, Kinds, Measured, Metric, Tables, select_rows
from feitian_sim.runtime.load_requests import LoadRequests

OPERATION = "workloads.operation"


def convert_to_requests(tables: Tables, rows: Mapping[str, Column]) -> LoadRequests:
    """Return the facts of operations as requests, so that they are measured by the same rules."""
    is_open = rows["outcome"] == "open"
    labels = {"load": rows["workload"], "op": rows["op"]}
    return LoadRequests(
        tables, {}, labels, rows["start_s"], rows["time_s"], ~is_open & (rows["outcome"] != "ok"), is_open
    )


def _split_by_name(tables: Tables) -> dict[str, Tables]:
    def keep_only(name: str) -> Tables:
        def read(kind: str) -> Mapping[str, Column]:
            return select_rows(tables.columns(kind), op=name) if kind == OPERATION else tables.columns(kind)

        return Tables(read, duration_s=tables.duration_s, warmup_s=tables.warmup_s)

    return {name: keep_only(name) for name in sorted(set(tables.read_column(OPERATION, "op")))}


def _measure_latency_s(tables: Tables) -> Measured:
    if not count_rows(rows := tables.select_after_warmup(OPERATION)):
        return None
    return convert_to_requests(tables, rows).measure_latency(np.ones(count_rows(rows), dtype=np.bool_))


def _count(tables: Tables, *outcomes: str) -> float | None:
    return float(count_rows(tables.select_after_warmup(OPERATION, outcome=outcomes))) if tables.count(OPERATION) else None


_BY_NAME = Kinds("operation", _split_by_name)
_SCOPE = f"named operations of the custom loads ({OPERATION}), after the warm-up. Brackets select one name, as in"

OPERATION_METRICS: tuple[Metric, ...] = (
    Metric(
        "workloads.operation_latency_s",
        "s",
        f"Duration of the {_SCOPE} workloads.operation_latency_s[read].p99. One that failed or has an unknown outcome "
        "counts as no faster than any other: a statistic that it could raise is a lower bound.",
        _measure_latency_s,
        label="operation latency",
        category="duration",
        better="lower",
        statistics=True,
        kinds=_BY_NAME,
    ),
    Metric(
        "workloads.operations_succeeded_count",
        "",
        f"Successes among the {_SCOPE} workloads.operations_succeeded_count[read].",
        lambda tables: _count(tables, "ok"),
        label="successful operations",
        category="total",
        kinds=_BY_NAME,
    ),
    Metric(
        "workloads.operations_failed_count",
        "",
        f"Failures, without an effect or with an unknown outcome, among the {_SCOPE} "
        "workloads.operations_failed_count[write].",
        lambda tables: _count(tables, "fail", "unknown"),
        label="failed operations",
        category="failure",
        better="lower",
        kinds=_BY_NAME,
    ),
)
