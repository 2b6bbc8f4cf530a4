"""The report of a comparison: its answer, a table with a column for each variant, and the differences in detail."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from feitian_sim.experiments.compare.compare import Compare
from feitian_sim.experiments.compare.overview import Group, list_columns, list_groups, list_repair_outcomes
from feitian_sim.experiments.results.summary import measured
from feitian_sim.kernel.number_format import counted, format_labelled, format_number, format_row
from feitian_sim.report.commands import sweep
from feitian_sim.report.commands.sweep import Part
from feitian_sim.report.data.run_data import read_document
from feitian_sim.report.model import Heading, Priority, Report, Row, Section, Table, Text
from feitian_sim.report.sections.utilisation import describe_shared_limit

_MAX_EXPECTATIONS = 3
#: Under conditions: the recovery, and the fill of the disks.
_MAIN_FIGURES = 2
#: What each mark before a value of the main table means.
_MARKS = {
    "~": "~ marks a difference from {baseline} that is within chance.",
    "?": "? marks a difference from {baseline} that rests on one layout or one pair of runs, and may be chance.",
}


def build_report(folder: Path) -> Report:
    """Return the report of a comparison. Raises EnvironmentFailure if it is unfinished."""
    if not (folder / Compare.document_file).is_file():
        # A comparison without a finished run has only the summary of a sweep.
        return sweep.build_report(folder)
    document = read_document(folder / Compare.document_file)
    summary = sweep.read_finished(folder, "summary.json")
    return replace(
        describe_comparison(document, sweep.list_run_folders(folder), sweep.describe_declared(summary["points"])),
        title=f"{summary['scenario']}: comparison",
        draw=partial(sweep.draw_figures, "compare", folder),
        png_count=_MAIN_FIGURES if document["conditions"] else None,
    )


def describe_comparison(document: Part, run_folders: Sequence[Path], remarks: Sequence[str] = ()) -> Report:
    """Return a report without figures, from the content of comparison.json and the runs of all variants."""
    answer = list(document["answer"])
    if document["is_same"] and (limit := describe_shared_limit(run_folders)):
        answer.append(limit)
    answer += remarks
    by_name = {metric["name"]: metric for metric in document["metrics"]}
    goals = [by_name[name] for name in document["selected"] or document["goals"] if name in by_name]
    verdicts = {
        _get_name(document, label): [
            entry["variants"][label] for entry in document["expectations"] if label in entry["variants"]
        ]
        for label in document["variants"]
    }
    others = [metric for metric in document["metrics"] if metric not in goals]
    sections: list[Section] = [
        Text(sentences=answer, metrics=document["cited"], is_summary=True),
        _tabulate_groups(document),
        Text(
            title="How it was simulated",
            sentences=document["method"],
        ),
        sweep.tabulate_expectations(verdicts),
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
    return Report(title="comparison", question=document["question"], sections=sections)


def _get_name(document: Part, label: str) -> str:
    return label if document["conditions"] else str(document["names"].get(label, label))


def _tabulate_groups(document: Part) -> Table:
    """Return the main table, with each group of rows under its title unless that is empty."""
    groups = list_groups(document)
    rows: list[Row | Heading] = []
    for group in groups:
        own = _list_group_rows(document, group)
        rows += [Heading(group.title), *own] if group.title and own else own
    columns = [", ".join(document["axes"]), *list_columns(document)]
    legend = _write_legend(document, groups)
    return Table(columns=columns, rows=rows, numeric=range(1, len(columns)), legend=legend, is_summary=True)


def _list_group_rows(document: Part, group: Group) -> list[Row]:
    rows = [*_list_expectation_rows(document, group.labels), *_list_loss_rows(document, group.labels)]
    if outcomes := list_repair_outcomes(document, group):
        rows.append(Row(["fully repaired", *outcomes]))
    rows += [row for metric in group.metrics for row in _list_metric_rows(document, group.labels, metric)]
    return rows


def _choose_mark(document: Part, metric: Part, label: str) -> str:
    """Return the mark of a value; empty for the baseline, a lower bound, or a difference that is beyond chance."""
    difference = metric["variants"].get(label, {}).get("difference")
    if difference is None or difference["bound"]:
        return ""
    if difference["within_chance"] is None and difference["value"] and document["run_counts"][label] > 1:
        return "?"
    return "~" if difference["within_chance"] else ""


def _list_metric_rows(document: Part, labels: Sequence[str], metric: Part) -> list[Row]:
    """Return the row of a metric, and one of its published or closed-form values if there are any."""
    values = [measured(metric["variants"][label]) if label in metric["variants"] else None for label in labels]
    if reference := metric.get("reference"):
        values += [reference["values"].get(label) for label in labels]
    if metric["unit"] == "ratio" and metric["better"] != "higher":
        # Further digits near 100 % matter for an availability, but not for a fill or a risk.
        values = [value and type(value)(float(f"{value:.3g}")) for value in values]
    heading, *numbers = format_labelled(metric["label"], values, metric["unit"])
    marks = [_choose_mark(document, metric, label) for label in labels]
    cells = [f"{mark} {number}".lstrip() for mark, number in zip(marks, numbers, strict=False)]
    rows = [Row([heading, *cells], [metric["name"]])]
    if reference:
        rows.append(Row([f"  reference: {reference['quantity']}", *numbers[len(labels) :]]))
    return rows


def _list_expectation_rows(document: Part, labels: Sequence[str]) -> list[Row]:
    """Return a row for each expectation that a variant misses; the last may stand for several."""
    missed = [
        entry
        for entry in document["expectations"]
        if not all(cell["ok"] for label, cell in entry["variants"].items() if label in labels)
    ]
    groups = [[entry] for entry in missed[: _MAX_EXPECTATIONS - 1]] + [missed[_MAX_EXPECTATIONS - 1 :]]
    rows = []
    for group in filter(None, groups):
        cells = [
            sweep.format_verdicts([entry["variants"][label] for entry in group if label in entry["variants"]])
            for label in labels
        ]
        heading = group[0]["label"] if len(group) == 1 else counted(len(group), "more expectation")
        rows.append(Row([heading, *cells], [cell["metric"] for entry in group for cell in entry["variants"].values()]))
    return rows


def _list_loss_rows(document: Part, labels: Sequence[str]) -> list[Row]:
    losses = [document["runs_with_loss"].get(label) for label in labels]
    if not any(loss and loss["hits"] for loss in losses):
        return []
    cells = [f"{loss['hits']} of {loss['runs']}" if loss else "-" for loss in losses]
    return [Row(["runs that lost data", *cells], ["pangu.chunks_lost"])]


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


def _write_legend(document: Part, groups: Sequence[Group]) -> str:
    cells = [(metric, label) for group in groups for metric in group.metrics for label in group.labels]
    counts = sorted(set(filter(None, document["run_counts"].values())))
    sentences = ["One run of each variant." if counts == [1] else f"Means of {' or '.join(map(str, counts))} runs."]
    marks = {_choose_mark(document, metric, label) for metric, label in cells}
    baseline = document["names"].get(document["baseline"], document["baseline"])
    sentences += [text.format(baseline=baseline) for mark, text in _MARKS.items() if mark in marks]
    if any(metric["variants"].get(label, {}).get("at_least") for metric, label in cells):
        sentences.append(sweep.LOWER_BOUND_LEGEND)
    if any(label not in metric["variants"] for metric, label in cells):
        sentences.append("A dash means no value.")
    return " ".join(sentences)


def _tabulate_differences(document: Part, metrics: Sequence[Part], title: str, priority: Priority) -> Table:
    baselines = dict.fromkeys(document["variants"], document["baseline"])
    for condition in document["conditions"]:
        baselines |= dict.fromkeys(condition["labels"].values(), condition["baseline"])
    baseline_name = document["names"].get(document["baseline"], document["baseline"])
    rows: list[Row | Heading] = []
    for metric in metrics:
        cells = metric["variants"]
        rows.append(Heading(metric["label"]))
        for label, estimate in zip(cells, sweep.format_estimates(list(cells.values()), metric["unit"]), strict=True):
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
            "and load. Their intervals hold for all variants at once."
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
