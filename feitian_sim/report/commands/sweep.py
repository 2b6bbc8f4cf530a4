"""The report of a sweep: whether and how its variants differ, the expectations, and a row for each variant."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from feitian_sim.experiments.answer.goals import expectation_label, get_label
from feitian_sim.experiments.answer.ranges import describe_values
from feitian_sim.experiments.answer.simulated_share import shared_layout_sentence
from feitian_sim.experiments.results.summary import measured
from feitian_sim.experiments.studies.study import create_points
from feitian_sim.kernel.measures.phrases import join_words
from feitian_sim.kernel.number_format import counted, format_labelled, format_quantity, format_row
from feitian_sim.report.build import check_finished
from feitian_sim.report.data.run_data import read_document
from feitian_sim.report.model import Heading, Priority, Report, Row, Table, Text
from feitian_sim.report.sections.utilisation import describe_shared_limit

if TYPE_CHECKING:
    from feitian_sim.report.figures.drawing.gallery import Gallery

Part = Mapping[str, Any]
LOWER_BOUND_LEGEND = "A value with > is a lower bound: the run ended first, or requests failed."
#: Metrics in the main table, unless the scenario names more. summary.csv has all.
_MAX_METRICS = 4
#: How many metrics, missed expectations, or variants that miss one, the answer names.
_MAX_NAMED = 3


def build_report(folder: Path) -> Report:
    """Return the report of a sweep. Raises EnvironmentFailure if it is not finished."""
    summary = read_finished(folder, "summary.json")
    labelled = zip(summary["points"], create_points(part["axes"] for part in summary["points"]), strict=True)
    points = [{**part, "name": point.name or "unchanged", "texts": point.texts} for part, point in labelled]
    summary = {**summary, "points": points}
    shown = summary["shown"]
    if not shown or (summary.get("sameness") and not summary["show"]):
        shown = list(dict.fromkeys((*summary.get("asked", ()), *shown)))
    metrics = shown[: max(_MAX_METRICS, len(summary.get("show", ())))]
    method = []
    if (sharing := summary.get("sharing_layout")) and summary["runs"] > 1:
        who = "each variant" if len(sharing) >= len(points) else "some variants"
        method.append(shared_layout_sentence(f"The runs of {who}"))
    return Report(
        title=f"{summary['scenario']}: sweep",
        question=summary.get("question", ""),
        sections=[
            _describe_effect(summary, shown, folder),
            _describe_expectations(points),
            _tabulate_means(summary, metrics),
            Text(
                sentences=method,
            ),
            tabulate_expectations({_format_name(point): point["expectations"] for point in points}),
            _tabulate_intervals(summary, shown[len(metrics) if summary["runs"] == 1 else 0 :]),
        ],
        draw=partial(draw_figures, "sweep", folder),
    )


def read_finished(folder: Path, name: str) -> dict[str, Any]:
    """Return a document that a study writes at its end. Raises EnvironmentFailure if it is missing or damaged."""
    check_finished(folder, name)
    return read_document(folder / name)


def list_run_folders(folder: Path) -> list[Path]:
    """Return the folders of the finished runs of all variants."""
    return sorted(done.parent for done in folder.glob("runs/**/run=*/DONE"))


def draw_figures(kind: str, folder: Path, width_in: float | None) -> Gallery:
    """Draw the figures of a sweep or a comparison."""
    from feitian_sim.report.figures.study.catalogue import draw_study

    return draw_study(kind, folder, width_in)


def format_verdicts(verdicts: Sequence[Part]) -> str:
    """Return one word for the stored results of some expectations, or a dash for none."""
    if all(verdict["ok"] for verdict in verdicts):
        return "PASS" if verdicts else "-"
    return "FAILED" if any(verdict["runs_failed"] for verdict in verdicts) else "UNKNOWN"


def describe_declared(points: Sequence[Part]) -> list[str]:
    """Return a sentence if the scenario foresees failures at these ``points`` of summary.json."""
    missed = [verdict for point in points for verdict in point["expectations"] if not verdict["ok"]]
    count = sum(bool(verdict.get("expected")) for verdict in missed)
    if not count:
        return []
    which = "every failure" if count == len(missed) else f"{count} of the {len(missed)} failures"
    return [f"The scenario predicts {which} under expected_failures."]


def tabulate_expectations(variants: Mapping[str, Sequence[Part]]) -> Table:
    """Return a group of rows for each expectation, given the stored results by the name of their variant."""
    groups: dict[str, dict[str, Part]] = {}
    for name, verdicts in variants.items():
        for verdict in verdicts:
            groups.setdefault(verdict["text"], {})[name] = verdict
    rows: list[Row | Heading] = []
    for group in groups.values():
        first = next(iter(group.values()))
        rows.append(Heading(_label_expectation(first)))
        values = format_row([measured(verdict) for verdict in group.values()], first["unit"])
        for (name, verdict), value in zip(group.items(), values, strict=True):
            result = format_verdicts([verdict])
            if not verdict["ok"] and verdict["runs"] > 1:
                result += (
                    f" in {verdict['runs_failed'] or verdict['runs'] - verdict['runs_held']} of {verdict['runs']} runs"
                )
            if verdict.get("expected"):
                result += ", as expected"
            rows.append(Row([name, value, result], [verdict["metric"]]))
    return Table(
        title="Expectations",
        columns=("", "value", "result"),
        rows=rows,
        numeric=[1],
        legend="The value is the mean if the expectation holds, and else that of the worst run.",
        priority=Priority.DETAIL,
    )


def format_estimates(estimates: Sequence[Part], unit: str) -> list[tuple[str, str]]:
    """Return the mean and the 95 % interval of each stored estimate, all in one multiple of ``unit``."""
    values = [value for estimate in estimates for value in (measured(estimate), *(estimate["interval"] or (None, None)))]
    texts = format_row(values, unit)
    cells = []
    for estimate, mean, low, high in zip(estimates, texts[::3], texts[1::3], texts[2::3], strict=True):
        has_interval = estimate["interval"] and None not in estimate["interval"]
        cells.append((mean, f"{low} to {high}" if has_interval and low != high else "-"))
    return cells


def _format_name(point: Part) -> str:
    return str(point["name"])


def _label_expectation(verdict: Part) -> str:
    return expectation_label(verdict["text"], verdict["metric"], get_label(verdict["metric"]))


def _find_estimates(summary: Part, metric: str) -> dict[int, Part]:
    """Return the estimates of a metric by the position of their point."""
    points = enumerate(summary["points"])
    return {index: row for index, point in points for row in point["metrics"] if row["name"] == metric}


def _describe_effect(summary: Part, shown: Sequence[str], folder: Path) -> Text:
    points = summary["points"]
    if not points:
        return Text(sentences=["No run has finished, so there are no results."], is_summary=True)
    metrics = summary.get("show", [])[:_MAX_NAMED]
    sameness = summary.get("sameness", "")
    results = [(point["digests"], point["metrics"]) for point in points]
    if len(points) > 1 and all(result == results[0] for result in results):
        sameness = "The variants do not differ: their runs are identical, so the swept values have no effect here."
    if sameness:
        sentences = [sameness, describe_shared_limit(list_run_folders(folder))]
    else:
        varying = [name for name in shown if len({row["value"] for row in _find_estimates(summary, name).values()}) > 1]
        metrics = metrics or (varying or shown)[:1]
        sentences = [_describe_range(summary, metric) for metric in metrics]
    return Text(sentences=list(filter(None, sentences)), metrics=metrics, is_summary=True)


def _describe_range(summary: Part, metric: str) -> str:
    estimates = _find_estimates(summary, metric)
    first = next(iter(estimates.values()), {"label": get_label(metric), "unit": ""})
    values = {
        _format_name(point): measured(estimates[index]) if index in estimates else None
        for index, point in enumerate(summary["points"])
    }
    return describe_values(first["label"], first["unit"], values)


def _describe_expectations(points: Sequence[Part]) -> Text:
    expectations = list(zip(*(point["expectations"] for point in points), strict=True))
    missed = [verdicts for verdicts in expectations if not all(verdict["ok"] for verdict in verdicts)]
    sentences = [sentence for verdicts in missed[:_MAX_NAMED] for sentence in _describe_misses(points, verdicts)]
    if len(missed) > _MAX_NAMED:
        sentences.append(f"Some variants miss {counted(len(missed) - _MAX_NAMED, 'more expectation')}.")
    result: Literal["", "PASS", "FAILED"] = ""
    if any(verdict["runs_failed"] and not verdict.get("expected") for verdicts in missed for verdict in verdicts):
        result = "FAILED"
    elif expectations and not missed:
        result = "PASS"
        what = _label_expectation(expectations[0][0]) if len(expectations) == 1 else ""
        sentences.append(
            f"Every variant meets {f'the expectation {what}' if what else f'all {len(expectations)} expectations'}."
        )
    return Text(
        sentences=[*sentences, *describe_declared(points)],
        verdict=result,
        metrics=[verdicts[0]["metric"] for verdicts in expectations],
        is_summary=True,
    )


def _describe_misses(points: Sequence[Part], verdicts: Sequence[Part]) -> Iterator[str]:
    """Yield where one expectation fails, and where the runs do not decide it."""
    failed: list[str] = []
    undecided: list[str] = []
    for point, verdict in zip(points, verdicts, strict=True):
        if verdict["runs_failed"]:
            value = "not measured" if verdict["value"] is None else format_quantity(measured(verdict), verdict["unit"])
            runs = f", in {verdict['runs_failed']} of {verdict['runs']} runs" if verdict["runs"] > 1 else ""
            failed.append(f"{_format_name(point)} ({value}{runs})")
        elif not verdict["ok"]:
            undecided.append(_format_name(point))
    for verb, names in (("fails", failed), ("cannot be decided", undecided)):
        if len(names) > _MAX_NAMED:
            names[1:] = [f"{len(names) - 1} more of the {len(points)} variants"]
        if names:
            yield f"The expectation {_label_expectation(verdicts[0])} {verb} with {join_words(names)}."


def _tabulate_means(summary: Part, metrics: Sequence[str]) -> Table:
    points = summary["points"]
    columns = [[key, *(point["texts"].get(key, "unchanged") for point in points)] for key in summary["axes"]]
    legend = [f"Means of {summary['runs']} runs." if summary["runs"] > 1 else "One run of each variant."]
    for metric in metrics:
        if estimates := _find_estimates(summary, metric):
            first = next(iter(estimates.values()))
            values = [measured(estimates[index]) if index in estimates else None for index in range(len(points))]
            columns.append(format_labelled(first["label"], values, first["unit"]))
            if any(estimate["at_least"] for estimate in estimates.values()):
                legend[1:] = [LOWER_BOUND_LEGEND]
    if not all(verdict["ok"] for point in points for verdict in point["expectations"]):
        columns.append(["expectations", *(format_verdicts(point["expectations"]) for point in points)])
    return Table(
        columns=[column[0] for column in columns],
        rows=[Row(cells, metrics) for cells in zip(*(column[1:] for column in columns), strict=True)],
        numeric=range(len(summary["axes"]), len(columns)),
        legend=" ".join(legend),
    )


def _tabulate_intervals(summary: Part, metrics: Sequence[str]) -> Table:
    columns = ("", "mean", "95 % interval") if summary["runs"] > 1 else ("", "value")
    rows: list[Row | Heading] = []
    for metric in metrics:
        if estimates := _find_estimates(summary, metric):
            first = next(iter(estimates.values()))
            rows.append(Heading(first["label"]))
            for index, cells in zip(estimates, format_estimates(list(estimates.values()), first["unit"]), strict=True):
                rows.append(Row([_format_name(summary["points"][index]), *cells][: len(columns)], [metric]))
    return Table(
        title="Intervals of the means" if summary["runs"] > 1 else "More metrics",
        columns=columns,
        rows=rows,
        numeric=range(1, len(columns)),
        legend="summary.csv has every metric of every run.",
        priority=Priority.DETAIL,
    )
