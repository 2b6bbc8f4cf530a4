"""Lists the rows of the table of variants, which sweeps and comparisons share. Nothing is ranked or left out to fit."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from feitian_sim.experiments.answer.loads import list_table_workloads
from feitian_sim.experiments.answer.simulated_share import is_request_count
from feitian_sim.experiments.answer.summary_rows import SummaryValue, select_summary
from feitian_sim.experiments.answer.text import explain_system, get_system_title
from feitian_sim.experiments.sweep.measurements import TIMELINE_TITLE, Measurements, StoredRun, format_workload_title
from feitian_sim.runtime.subsystem import sort_by_dependencies
from feitian_sim.runtime.workload_metrics import FAILED, FAILED_RATIO, LATENCY, RATE, REQUESTS, UNANSWERED, format_name
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.subsystems import SUBSYSTEMS


@dataclass(frozen=True, slots=True, kw_only=True)
class TableRow:
    """A row of the table of variants, as it is stored with the results."""

    #: The title of its group of rows, such as ``Pangu (storage)`` or ``Workload users``.
    group: str
    #: The name of its value.
    name: str
    label: str
    #: Whether it belongs to the Summary, which comes before the expectations.
    is_summary: bool = True
    #: Whether it counts requests, and so is an estimate if requests were sampled.
    counts_requests: bool = False
    #: A sentence for the legend of the table, or empty.
    note: str = ""


def list_table_rows(
    runs: Sequence[StoredRun], measurements: Measurements, requested: Sequence[str] = ()
) -> tuple[TableRow, ...]:
    """Return the rows that any variant has: the Summary with the ``requested`` values, the timeline and the workloads."""
    workload_rows = _list_workload_rows(runs, requested)
    in_workloads = {row.name for row in workload_rows}
    rows = [
        TableRow(
            group=value.group,
            name=value.name,
            label=value.label,
            counts_requests=is_request_count(value.name),
            note=value.note,
        )
        for value in _select_summary(runs, [name for name in requested if name not in in_workloads])
    ]
    titles = {row.group for row in rows}
    measured_rows = []
    for name, quantity in measurements.quantities.items():
        if quantity.group:
            is_new_system = quantity.system and get_system_title(quantity.system) not in titles
            measured_rows.append(
                TableRow(
                    group=quantity.group,
                    name=name,
                    label=quantity.label,
                    is_summary=False,
                    counts_requests=quantity.counts_requests,
                    note=explain_system(quantity.system) if is_new_system else "",
                )
            )
    details = [*workload_rows, *measured_rows]
    groups = list(dict.fromkeys((TIMELINE_TITLE, *(row.group for row in details))))
    return (*rows, *sorted(details, key=lambda row: groups.index(row.group)))


@dataclass(frozen=True, slots=True, kw_only=True)
class WorkloadValueNames:
    """The names of a workload's main values."""

    requests: str
    failed: str
    unanswered: str
    rate: str
    p99: str


def name_workload_values(workload: str) -> WorkloadValueNames:
    """Return the names under which a study has the main values of a workload."""
    return WorkloadValueNames(
        requests=format_name(REQUESTS, workload),
        failed=format_name(FAILED, workload),
        unanswered=format_name(UNANSWERED, workload),
        rate=format_name(RATE, workload),
        p99=format_name(LATENCY, workload, "p99"),
    )


def _list_workload_rows(runs: Sequence[StoredRun], requested: Sequence[str]) -> list[TableRow]:
    """Return the rows of each workload's metrics."""
    workloads = [name for run in runs for name in list_table_workloads(run.record.metrics, run.record.shortfalls)]
    rows = []
    for workload in dict.fromkeys(workloads):
        labels = {
            format_name(REQUESTS, workload): "requests",
            format_name(FAILED, workload): "failed",
        }
        if (name := format_name(FAILED_RATIO, workload)) in requested:
            labels[name] = "share failed"
        name = format_name(UNANSWERED, workload)
        if name in requested or any(run.record.metrics.get(name) for run in runs):
            labels[name] = "unanswered"
        labels[format_name(RATE, workload)] = "req/s"
        for statistic in LATENCY.statistic_names:
            labels[format_name(LATENCY, workload, statistic)] = f"{statistic} latency"
        rows += [
            TableRow(
                group=format_workload_title(workload),
                name=name,
                label=label,
                is_summary=False,
                counts_requests=is_request_count(name),
            )
            for name, label in labels.items()
        ]
    return rows


def _select_summary(runs: Sequence[StoredRun], requested: Sequence[str]) -> Sequence[SummaryValue]:
    variants: list[tuple[Loaded, Mapping[str, float]]] = []
    for run in runs:
        if run.loaded is None:
            return _select_without_scenarios(runs)
        variants.append((run.loaded, run.record.metrics))
    return select_summary(variants, requested) if variants else ()


def _select_without_scenarios(runs: Sequence[StoredRun]) -> list[SummaryValue]:
    """Return the rows of all systems that apply to some run."""
    return [
        SummaryValue(system.title or system.name, row.metric, row.label)
        for system in sort_by_dependencies(SUBSYSTEMS)
        for row in system.summary
        if any(row.applies(run.record.metrics) for run in runs)
    ]
