"""The report of a comparison: a table with a column for each variant, the choice, and the differences in detail."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from feitian_sim.experiments.compare.compare import Compare
from feitian_sim.experiments.compare.overview import Group, list_columns, list_groups, list_repair_outcomes
from feitian_sim.experiments.planning.model import CONSEQUENCES, RepairOutcome
from feitian_sim.experiments.results.statistics import describe_coverage
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.results.summary import read_measured_value
from feitian_sim.kernel.number_format import format_number, format_row, pluralize
from feitian_sim.report.commands import sweep
from feitian_sim.report.data.variant_table import Part, VariantTable, is_always_idle, read_comparison_table
from feitian_sim.report.model import Cell, Heading, Mark, Priority, Report, Row, Section, Table, Text
from feitian_sim.report.sections.estimates import add_coverage
from feitian_sim.report.sections.variants import Line, explain_marks, format_intervals, list_failures, tabulate_variants

#: Under conditions: the values by variant, and the recovery.
_MAIN_FIGURES = 2
_OUTCOME_TITLE = "State of the data at the end"


def build_report(folder: Path) -> Report:
    """Return the report of a comparison. Raises EnvironmentFailure if it is unfinished."""
    if not (folder / Compare.document_file).is_file():
        # A comparison without a finished run has only the summary of a sweep.
        return sweep.build_report(folder)
    document = read_document(folder / Compare.document_file)
    summary = sweep.read_finished(folder, "summary.json")
    size = f"comparison of {pluralize(len(list_columns(document)), 'variant')}"
    if document["conditions"]:
        size += f" under {pluralize(len(document['conditions']), 'condition')}"
    report = describe_comparison(document)
    tables = [_read_table(document, group) for group in list_groups(document)]
    return replace(
        report,
        sections=[*report.sections, sweep.tabulate_single_runs(folder, tables)],
        title=summary["scenario"],
        conditions=sweep.describe_study(size, summary),
        storage=sweep.describe_shared_storage(summary),
        lead_figure_count=sweep.LEAD_FIGURE_COUNT,
        draw=partial(sweep.draw_figures, "compare", folder),
        png_count=_MAIN_FIGURES if document["conditions"] else None,
    )


def describe_comparison(document: Part) -> Report:
    """Return a report without figures, from the content of comparison.json."""
    tables = []
    main: list[Section] = []
    failures = []
    for group in list_groups(document):
        table = _read_table(document, group)
        tables.append(table)
        title = f"Condition: {group.title}" if group.title else ""
        failures += [f"{title}. {failure}" if title else failure for failure in list_failures(table)]
        main += tabulate_variants(table, title=title, outcomes=list(_list_outcomes(document, group)))
    legend = explain_marks(tables, baseline=document["names"].get(document["baseline"], document["baseline"]))
    consequences = [
        f'"{outcome}" means that {consequence}.'
        for outcome, consequence in CONSEQUENCES.items()
        if outcome in document["unrepaired"].values()
    ]
    by_name = {metric["name"]: metric for metric in document["metrics"]}
    goals = [by_name[name] for name in document["selected"] or document["goals"] if name in by_name]
    others = [metric for metric in document["metrics"] if metric not in goals and not is_always_idle(metric)]
    sections: list[Section] = [
        *main,
        replace(legend, sentences=[*legend.sentences, *consequences]),
        Text(sentences=document["answer"], is_summary=True),
        Text(title="How it was simulated", sentences=document["method"]),
        _tabulate_losses(document),
        _tabulate_differences(document, goals, "Intervals and differences", Priority.DETAIL),
        _tabulate_differences(document, others, "All other metrics", Priority.APPENDIX),
        Table(
            title="Definitions",
            columns=("metric", "name", "better", "definition"),
            rows=[
                Row([metric["label"], metric["name"], metric["better"] or "", metric["definition"]])
                for metric in (*goals, *others)
            ],
            priority=Priority.APPENDIX,
        ),
    ]
    return Report(title="comparison", question=document["question"], sections=sections, failures=failures)


def _read_table(document: Part, group: Group) -> VariantTable:
    return read_comparison_table(document, dict(zip(list_columns(document), group.labels, strict=True)))


def _get_name(document: Part, label: str) -> str:
    return label if document["conditions"] else str(document["names"].get(label, label))


def _list_outcomes(document: Part, group: Group) -> Iterator[Line]:
    """Yield the rows on incomplete repairs and on lost data, if any variant of the group has either."""
    if outcomes := list_repair_outcomes(document, group):
        ranks = {outcome.value: rank for rank, outcome in enumerate(RepairOutcome)}
        yield Line(
            group=_OUTCOME_TITLE,
            label="Fully repaired",
            cells=[Cell(outcome, Mark.FAILING if outcome in CONSEQUENCES else None) for outcome in outcomes],
            numbers=[ranks.get(outcome) for outcome in outcomes],
        )
    losses = [document["runs_with_loss"].get(label) for label in group.labels]
    if any(loss and loss["hits"] for loss in losses):
        yield Line(
            group=_OUTCOME_TITLE,
            label="Runs that lost data",
            cells=[Cell(f"{loss['hits']} of {loss['runs']}" if loss else "-") for loss in losses],
            numbers=[loss["hits"] if loss else None for loss in losses],
            metrics=["pangu.chunks_lost"],
        )


def _tabulate_losses(document: Part) -> Table:
    losses = {label: loss for label, loss in document["runs_with_loss"].items() if loss}
    rows = [
        Row(
            [
                _get_name(document, label),
                f"{loss['hits']} of {loss['runs']}",
                " to ".join(format_row(loss["interval"], "ratio")),
            ]
        )
        for label, loss in losses.items()
    ]
    return Table(
        title="Runs that lost data",
        columns=("", "runs", "95 % interval of their share"),
        rows=rows if any(loss["hits"] for loss in losses.values()) else [],
        numeric=(1, 2),
        priority=Priority.DETAIL,
    )


def _tabulate_differences(document: Part, metrics: Sequence[Part], title: str, priority: Priority) -> Table:
    baselines = dict.fromkeys(document["variants"], document["baseline"])
    for condition in document["conditions"]:
        baselines |= dict.fromkeys(condition["labels"].values(), condition["baseline"])
    baseline_name = document["names"].get(document["baseline"], document["baseline"])
    rows: list[Row | Heading] = []
    for metric in metrics:
        cells = metric["variants"]
        rows.append(Heading(metric["label"]))
        means = format_row([read_measured_value(cell) for cell in cells.values()], metric["unit"])
        coverages = [describe_coverage(cell["runs"], document["run_counts"][label]) for label, cell in cells.items()]
        means = list(map(add_coverage, means, coverages, strict=True))
        ends = [cell["interval"] if None not in (cell["interval"] or ()) else None for cell in cells.values()]
        for label, *estimate in zip(cells, means, format_intervals(ends, metric["unit"]), strict=True):
            change = ["", "", ""]
            if difference := cells[label].get("difference"):
                percentages = _format_difference(difference, cells[baselines[label]]["value"])
                change = [*percentages, {True: "yes", False: "no", None: "-"}[difference["within_chance"]]]
            rows.append(Row([_get_name(document, label), *estimate, *change], [metric["name"]]))
    return Table(
        title=title,
        columns=("", "mean", "95 % interval", "change, %", "95 % interval", "within chance"),
        rows=rows,
        numeric=range(1, 6),
        legend=(
            f"Changes are against {baseline_name}, between runs with the same failures "
            "and workload. Their intervals hold for all variants at once."
        ),
        priority=priority,
    )


def _format_difference(difference: Part, baseline: float | None) -> tuple[str, str]:
    """Return a difference and its interval in percent of the baseline."""
    if difference["value"] is None or not baseline or difference["bound"] == "unknown":
        return "-", "-"
    change = difference["value"] / abs(baseline)
    if difference["bound"]:
        return f"{'>' if difference['bound'] == 'lower' else '<'} {_format_percent(change)}", "-"
    if not difference["interval"] or None in difference["interval"]:
        return _format_percent(change), "-"
    low, high = (end / abs(baseline) for end in difference["interval"])
    if low < -1 <= change and baseline > 0:
        # An amount cannot fall by more than all of it.
        low = -1.0
    return _format_percent(change), f"{_format_percent(low)} to {_format_percent(high)}"


def _format_percent(share: float) -> str:
    """Format a share in percent, with its sign, two significant digits and at most two decimals."""
    size = abs(100 * share)
    rounded = round(size, 0 if size >= 10 else 1 if size >= 1 else 2)
    return f"{'-' if share < 0 else '+'}{format_number(rounded)}" if rounded else "0"
