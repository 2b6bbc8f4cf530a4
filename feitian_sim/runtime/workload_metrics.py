"""The cells of the table of workloads as metrics, such as ``workloads.latency_s[readers].p99``.

They exist only for single workloads. Their values are those of :func:`.segment_stats.measure` over all segments of a run,
so they are added when the run's timeline is known, and not by ``Metric.compute``.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING

from feitian_sim.kernel.measures.metric import Kinds, Metric, parse_metric_kind
from feitian_sim.runtime.lint import format_names

if TYPE_CHECKING:
    from feitian_sim.runtime.segment_stats import WindowStats

BY_WORKLOAD = Kinds("workload", lambda _tables: {})
_SCOPE = "It is a cell of the table of workloads: name the workload in brackets, as in"
_declare = partial(Metric, compute=lambda _tables: None, kinds=BY_WORKLOAD)

REQUESTS = _declare(
    "workloads.requests_count",
    "",
    "Requests of one workload after the warm-up: those that succeeded, failed, were dropped on arrival, or were open at "
    f"the end of the run. {_SCOPE} workloads.requests_count[readers].",
    label="workload requests",
    category="total",
)
FAILED = _declare(
    "workloads.failed_count",
    "",
    "Requests of one workload that failed or were dropped on arrival, after the warm-up. "
    f"{_SCOPE} workloads.failed_count[readers].",
    label="failed workload requests",
    category="failure",
    better="lower",
)
FAILED_RATIO = _declare(
    "workloads.failed_ratio",
    "ratio",
    "The failed requests of one workload, as a share of its requests that succeeded, failed or are unanswered. "
    f"{_SCOPE} workloads.failed_ratio[readers].",
    label="share of failed workload requests",
    category="failure",
    better="lower",
)
UNANSWERED = _declare(
    "workloads.unanswered_count",
    "",
    "Requests of one workload that were open at the end of the run, and had lasted longer than a second and than every "
    f"successful request. {_SCOPE} workloads.unanswered_count[readers].",
    label="unanswered workload requests",
    # Not a failure: a long job of a healthy cluster can outlast the run.
    category="total",
    better="lower",
)
RATE = _declare(
    "workloads.requests_per_s",
    "1/s",
    "Successful requests of one workload, per second in which the workload was active after the warm-up. "
    f"{_SCOPE} workloads.requests_per_s[readers].",
    label="workload throughput",
    category="rate",
    better="higher",
)
LATENCY = _declare(
    "workloads.latency_s",
    "s",
    "Time from start to end of each request of one workload, after the warm-up. A request that failed or was dropped "
    "counts as no faster than any successful one: a statistic that it could raise is a lower bound. There is no value "
    f"if no request succeeded. {_SCOPE} workloads.latency_s[readers].p99.",
    label="workload latency",
    category="duration",
    better="lower",
    headline=("p99",),
    statistics=True,
    only_statistics=("p50", "p99", "max"),
)
#: In the order of the table's columns.
WORKLOAD_METRICS = (REQUESTS, FAILED, FAILED_RATIO, UNANSWERED, RATE, LATENCY)


def format_name(metric: Metric, workload: str, statistic: str = "") -> str:
    """Return the name of a workload's value, such as ``workloads.latency_s[readers].p99``."""
    name = metric.tag_with_kind(workload).id
    return f"{name}.{statistic}" if statistic else name


def list_names(workload: str) -> list[str]:
    """Return the names of all values that a workload may have."""
    return [name for metric in WORKLOAD_METRICS for name in metric.tag_with_kind(workload).list_value_names()]


def list_workloads(names: Iterable[str]) -> list[str]:
    """Return the workloads that have values among the metric values ``names``."""
    return [parse_metric_kind(name) for name in names if name.startswith(f"{REQUESTS.id}[")]


def list_values(workload: str, stats: WindowStats | None) -> dict[str, float]:
    """Return the values of a workload by name. ``stats`` is None if the workload was not active."""
    if stats is None:
        return {format_name(metric, workload): 0.0 for metric in (REQUESTS, FAILED, FAILED_RATIO, UNANSWERED)}
    values = {
        format_name(REQUESTS, workload): float(stats.count),
        format_name(FAILED, workload): float(stats.errors),
        format_name(FAILED_RATIO, workload): stats.error_ratio,
        format_name(UNANSWERED, workload): float(stats.overdue),
        format_name(RATE, workload): stats.rate_per_s,
    }
    for statistic in LATENCY.statistic_names:
        if stats.succeeded and (latency_s := stats.get_latency(f"{statistic}_s")) is not None:
            values[format_name(LATENCY, workload, statistic)] = latency_s
    return values


def list_unknown_latencies(values: Mapping[str, float]) -> list[str]:
    """Return the names of the latencies that a run lacks although the workload had requests, as if none succeeded."""
    return [
        name
        for workload in list_workloads(values)
        for name in LATENCY.tag_with_kind(workload).list_value_names()
        if values[format_name(REQUESTS, workload)] and name not in values
    ]


def explain_wrong_workload(metric: Metric, workloads: Sequence[str]) -> str:
    """Explain why ``metric`` does not name one of ``workloads`` in brackets; empty if it does, or needs no workload."""
    workload = parse_metric_kind(metric.id)
    if metric.kinds is not BY_WORKLOAD or workload in workloads:
        return ""
    allowed = f"allowed: {format_names(list(workloads))}" if workloads else "the scenario has none under load"
    if workload:
        return f"there is no workload {workload!r} ({allowed})"
    example = metric.tag_with_kind(workloads[0] if workloads else "NAME").list_value_names()[0]
    return f"{metric.id} is measured for each workload: name one, as in {example} ({allowed})"
