"""Selects the rows of the summary from those that the systems declare. Runs, sweeps and comparisons all use this rule."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from feitian_sim.kernel.measures.phrases import capitalize
from feitian_sim.runtime.subsystem import sort_by_dependencies
from feitian_sim.runtime.summary import SummaryRow, show_if_positive
from feitian_sim.scenario import Loaded

#: The title of the values that the scenario names under ``show``, and that no system has in its summary.
REQUESTED_TITLE = "Requested metrics"
_FLOWS = ("hardware.flow_s.count", "hardware.flow_s.open", "hardware.flows_failed_count")
#: The rows of the workloads that run on the hardware alone, which no system declares.
_HARDWARE_ROWS = (
    SummaryRow("hardware.flow_s.mean", "Mean flow completion time"),
    SummaryRow("hardware.flow_s.p99", "p99 flow completion time"),
    SummaryRow("hardware.flows_failed_count", "Flows aborted", if_positive=_FLOWS),
    show_if_positive("hardware.cross_zone_bytes", "Traffic between zones"),
    show_if_positive("hardware.cross_zone_usd", "Cost of traffic between zones"),
    SummaryRow("workloads.request_wait_s.mean", "Mean queueing time"),
    SummaryRow("workloads.request_response_s.mean", "Mean response time"),
)


@dataclass(frozen=True, slots=True)
class SummaryValue:
    """A value of the summary, as it is stored with the results."""

    #: The title of its group of rows, such as ``Nuwa (coordination)``.
    group: str
    #: The name of the value, such as ``fuxi.failover_s.max``.
    name: str
    label: str
    #: A sentence for the legend of its table; empty if the title and the label say all.
    note: str = ""


def select_summary(
    variants: Sequence[tuple[Loaded, Mapping[str, float | None]]], requested: Sequence[str] = ()
) -> tuple[SummaryValue, ...]:
    """Return the values that apply to any variant, from the lowest system up, and then the other ``requested`` values.

    A variant is a scenario with its measured values by name. A single run is one variant.
    """
    systems = {system.name: system for loaded, _ in variants for system in loaded.scenario.used}
    selected: dict[str, SummaryValue] = {}
    for row in _HARDWARE_ROWS:
        if row.metric in requested or any(row.applies(values) for _, values in variants):
            selected[row.metric] = SummaryValue("Hardware", row.metric, row.label)
    for system in sort_by_dependencies(systems.values()):
        own = [values for loaded, values in variants if system in loaded.scenario.used]
        for row in system.summary:
            if row.metric in requested or any(row.applies(values) for values in own):
                selected[row.metric] = SummaryValue(system.title or system.name, row.metric, row.label, row.note)
    for name in requested:
        label = variants[0][0].metrics.label(name)
        selected.setdefault(name, SummaryValue(REQUESTED_TITLE, name, capitalize(label)))
    return tuple(selected.values())
