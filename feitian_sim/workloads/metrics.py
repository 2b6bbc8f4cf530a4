"""Metrics shared by all loads. Metrics specific to one kind of load are declared in its ``LoadKind``."""

from feitian_sim.kernel.measures.columns import count_rows
from feitian_sim.kernel.measures.metric import Measured, Metric, Tables, total
from feitian_sim.kernel.measures.request_latency import FAILURES_COUNT, compute_per_active_s, request_latencies
from feitian_sim.workloads.operation_metrics import OPERATION_METRICS

_REQUEST = "workloads.request"
_READ = "workloads.mix_read"


def _count_skipped_rows(tables: Tables) -> float | None:
    return tables.total("workloads.mix_dropped", "rows") if tables.count(_READ) else None


def _measure_dropped_work(tables: Tables) -> float | None:
    works = tables.lookup("workloads.work_read", "load", "work")
    return max(
        (tables.total("workloads.work_dropped", "work", load=load) / work for load, work in works.items() if work),
        default=None,
    )


def _list_custom_loads(tables: Tables) -> tuple[str, ...]:
    return tuple(tables.read_column("workloads.custom_load", "load"))


def _measure_custom_latency_s(tables: Tables) -> Measured:
    return request_latencies(tables, _REQUEST, "custom", load=loads) if (loads := _list_custom_loads(tables)) else None


def _count_custom_requests(tables: Tables, *, ok: bool) -> float | None:
    return (
        float(count_rows(tables.select_after_warmup(_REQUEST, load=loads, ok=ok)))
        if (loads := _list_custom_loads(tables))
        else None
    )


def _measure_custom_per_s(tables: Tables) -> Measured:
    count = _count_custom_requests(tables, ok=True)
    return None if count is None else compute_per_active_s(tables, _REQUEST, count, loads=_list_custom_loads(tables))


METRICS: tuple[Metric, ...] = (
    Metric(
        "workloads.dropped_count",
        "",
        "Arrivals of open loads that were not started: workloads.dropped and workloads.dropped_batch.",
        lambda tables: tables.count("workloads.dropped") + float(tables.total("workloads.dropped_batch", "count")),
        label="arrivals dropped by loads",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "workloads.trace_dropped_work_ratio",
        "ratio",
        "Share of the work in a trace or mix file that its load leaves out, for the reasons in workloads.work_dropped. "
        "Work is core time, bytes or operations (workloads.work_read). Of several loads, the largest share.",
        _measure_dropped_work,
        label="share of trace work left out",
        category="share",
    ),
    Metric(
        "workloads.custom_latency_s",
        "s",
        "Time from start to end of each request of the custom loads (workloads.request), after the warm-up. "
        f"{FAILURES_COUNT}",
        _measure_custom_latency_s,
        label="custom request latency",
        category="duration",
        better="lower",
        headline=("p99",),
        statistics=True,
    ),
    Metric(
        "workloads.custom_requests_per_s",
        "1/s",
        "Requests of the custom loads that succeeded (workloads.request), per second of activity after the warm-up.",
        _measure_custom_per_s,
        label="custom request throughput",
        category="rate",
        better="higher",
        headline=True,
    ),
    Metric(
        "workloads.custom_failed_count",
        "",
        "Requests of the custom loads that ended with an error (workloads.request), after the warm-up.",
        lambda tables: _count_custom_requests(tables, ok=False),
        label="failed custom requests",
        category="failure",
        better="lower",
        headline=True,
    ),
    *OPERATION_METRICS,
)

TRACE_METRICS: tuple[Metric, ...] = tuple(
    Metric(
        f"workloads.trace_{name}_count",
        "",
        f"Rows of block traces, object traces and mix files {definition}.",
        compute,
        label=label,
        category="total",
    )
    for name, definition, compute, label in (
        ("rows", "that were read: kept and dropped", total(_READ, "rows"), "request trace rows"),
        ("kept", f"that are used ({_READ})", total(_READ, "kept"), "request trace rows used"),
        (
            "dropped",
            "that were left out, for the reasons in workloads.mix_dropped",
            _count_skipped_rows,
            "request trace rows skipped",
        ),
    )
)
