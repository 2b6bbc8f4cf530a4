"""The header and the Summary in the report of a run."""

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.simulated_share import describe_model, is_request_count
from feitian_sim.experiments.answer.stalls import PAUSE_LABEL, PAUSE_NOTE, Stall
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.number_format import format_quantity, format_row, format_seconds
from feitian_sim.report.data.run_data import Quantity, RunData
from feitian_sim.report.model import Cell, Mark, Row, Table, Tile
from feitian_sim.report.sections.estimates import (
    COVERAGE_LEGEND,
    ESTIMATE_LEGEND,
    ESTIMATE_MARK,
    add_coverage,
    format_count,
)

NOT_MEASURED = "nothing to measure"
_MARGIN_LEGEND = "The batched model records requests in intervals of time, which limit the precision of that time."


def describe_conditions(answer: Answer, *, seed: int, run_count: int) -> str:
    """Return what was simulated, such as ``5 racks x 4 machines, 200 s, seed 42, explicit model``."""
    duration = format_seconds(answer.duration_s)
    if answer.warmup_s:
        duration += f" including {format_seconds(answer.warmup_s)} of warm-up"
    parts = [answer.cluster, duration, f"seed {seed}"]
    if run_count > 1:
        parts.append(f"{run_count:,} runs")
    parts.append(describe_model(is_batched=answer.is_batched))
    if answer.sampled_loads:
        parts.append("request counts are estimates")
    return ", ".join(filter(None, parts))


def tabulate_summary(data: RunData) -> Table:
    """Return a row for each value of the summary: its system, its label, its value and, over runs, its interval.

    Only the first row of a system names the system. The stalls of the workloads follow.
    """
    quantities = {quantity.metric: quantity for quantity in data.quantities}
    has_intervals = any(quantity.runs > 1 for quantity in data.quantities)
    rows = []
    previous_group = ""
    for entry in data.answer.summary:
        quantity = quantities.get(entry.name)
        value, interval = format_value_and_interval(quantity) if quantity else (NOT_MEASURED, "")
        if quantity and quantity.value is not None and data.answer.sampled_loads and is_request_count(entry.name):
            value = format_count(quantity.value, is_estimate=True)
        value = add_coverage(value, quantity.coverage if quantity else "")
        cells = ["" if entry.group == previous_group else entry.group, entry.label, value]
        rows.append(Row([*cells, interval] if has_intervals else cells, [entry.name]))
        previous_group = entry.group
    notes = [entry.note for entry in data.answer.summary if entry.note]
    for group, stalls in _group_stalls(data).items():
        for stall in stalls:
            cells = [group if stall is stalls[0] else "", _label_stall(stall), _format_stall(stall)]
            rows.append(Row([*cells, ""] if has_intervals else cells))
            notes += [PAUSE_NOTE, _MARGIN_LEGEND] if stall.margin_s else [PAUSE_NOTE]
    legend = list(dict.fromkeys(notes))
    if any(str(row.cells[2]).startswith((">", "≥")) for row in rows):
        legend.append("> marks a lower bound: what it measures had not ended when the run did.")
    if any(str(row.cells[2]).startswith(ESTIMATE_MARK) for row in rows):
        legend.append(ESTIMATE_LEGEND)
    if any(quantities[entry.name].coverage for entry in data.answer.summary if entry.name in quantities):
        legend.append(COVERAGE_LEGEND)
    return Table(
        title="Summary",
        columns=("", "", "mean", "95 % confidence interval") if has_intervals else ("", "", ""),
        rows=rows,
        numeric=(2, 3) if has_intervals else (2,),
        legend=" ".join(legend),
        is_summary=True,
    )


def list_summary_tiles(data: RunData) -> list[Tile]:
    """Return a tile for each row of the Summary, but one for all stalls of a workload. A failed value is marked."""
    quantities = {quantity.metric: quantity for quantity in data.quantities}
    failed_metrics = {verdict.metric for verdict in data.expectations if verdict.runs_failed}
    tiles = []
    for entry in data.answer.summary:
        quantity = quantities.get(entry.name)
        value, interval = format_value_and_interval(quantity) if quantity else ("-", "")
        notes = [] if quantity else [NOT_MEASURED]
        if quantity and quantity.coverage:
            notes.append(f"mean of {quantity.coverage}")
        if interval:
            notes.append(f"95 % interval: {interval}")
        if value.startswith((">", "≥")):
            notes.append("not ended when the run did")
        cell = Cell(value, Mark.FAILING if entry.name in failed_metrics else None)
        tiles.append(Tile(group=entry.group, label=entry.label, value=cell, note="; ".join(notes)))
    for group, stalls in _group_stalls(data).items():
        longest, *others = sorted(stalls, key=lambda stall: -stall.length_s)
        notes = ["no success followed"] if longest.is_open else []
        notes += [f"{stall.operation or 'other requests'}: {_format_stall(stall)}" for stall in others]
        cell = Cell(_format_stall(longest))
        tiles.append(Tile(group=group, label=_label_stall(longest), value=cell, note="; ".join(notes)))
    return tiles


def _group_stalls(data: RunData) -> dict[str, list[Stall]]:
    """Return the stalls of the first run by the title of their workload."""
    scope = " in run 0" if any(quantity.runs > 1 for quantity in data.quantities) else ""
    groups: dict[str, list[Stall]] = {}
    for stall in data.answer.stalls:
        groups.setdefault(f"Workload {stall.workload}{scope}", []).append(stall)
    return groups


def _label_stall(stall: Stall) -> str:
    return f"{PAUSE_LABEL}: {stall.operation}" if stall.operation else PAUSE_LABEL


def _format_stall(stall: Stall) -> str:
    if stall.is_open:
        return format_seconds(AtLeast(stall.length_s))
    if not stall.margin_s:
        return format_seconds(stall.length_s)
    longest = format_seconds(stall.length_s + stall.margin_s)
    return (
        f"under {longest}" if stall.length_s < stall.margin_s / 10 else f"{format_seconds(stall.length_s)} to {longest}"
    )


def format_value_and_interval(quantity: Quantity) -> tuple[str, str]:
    """Format a value and its confidence interval in one unit. The interval is empty unless the runs differ."""
    if quantity.interval is None or quantity.interval[0] == quantity.interval[1]:
        return format_quantity(quantity.value, quantity.unit), ""
    value, low, high = format_row([quantity.value, *quantity.interval], quantity.unit)
    return value, f"{low} or more" if quantity.interval[1] is None else f"{low} to {high}"
