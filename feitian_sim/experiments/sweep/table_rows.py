"""Lists the rows of the table of variants, which sweeps and comparisons share. Nothing is ranked or left out to fit."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from feitian_sim.experiments.answer.simulated_share import is_request_count
from feitian_sim.experiments.answer.summary_rows import SummaryValue, select_summary
from feitian_sim.experiments.answer.text import explain_system, get_system_title
from feitian_sim.experiments.sweep.measurements import Measurements, StoredRun
from feitian_sim.runtime.subsystem import building_order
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
    rows = [
        TableRow(
            group=value.group,
            name=value.name,
            label=value.label,
            counts_requests=is_request_count(value.name),
            note=value.note,
        )
        for value in _select_summary(runs, requested)
    ]
    titles = {row.group for row in rows}
    measured = [values for by_run in measurements.values.values() for values in by_run.values()]
    for name, quantity in measurements.quantities.items():
        if quantity.group and (not quantity.needs_positive or any(values.get(name) for values in measured)):
            is_new_system = quantity.system and get_system_title(quantity.system) not in titles
            rows.append(
                TableRow(
                    group=quantity.group,
                    name=name,
                    label=quantity.label,
                    is_summary=False,
                    counts_requests=quantity.counts_requests,
                    note=explain_system(quantity.system) if is_new_system else "",
                )
            )
    return tuple(rows)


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
        for system in building_order(SUBSYSTEMS)
        for row in system.summary
        if any(row.applies(run.record.metrics) for run in runs)
    ]
