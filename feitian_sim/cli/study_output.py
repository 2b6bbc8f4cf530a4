"""How the command prints each kind of study. The answer comes before the figures are drawn, the footer after."""

from __future__ import annotations

import shutil
import sys
import textwrap
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, NamedTuple

import click

from feitian_sim.cli.output import MAX_LINES, print_table, quantity
from feitian_sim.cli.summary import format_notes, print_footer, print_summary, shown_path

if TYPE_CHECKING:
    from feitian_sim.experiments.answer.comparison_table import TableCell, TableRow
    from feitian_sim.experiments.answer.notes import Note
    from feitian_sim.experiments.compare.comparison import Comparison
    from feitian_sim.experiments.studies.result import StudyResult

    Result = StudyResult[Any]

Options = Mapping[str, Any]
#: Size of the screen that the result should fit on.
_LINES, _COLUMNS = 30, 100
#: Labels of rows are wrapped, but to no fewer characters than this.
_MIN_LABEL_WIDTH = 30
#: Characters between two columns of a table.
_GAP = 3
#: Lines that :func:`_print_paths` prints at most.
_FOOTER_LINES = 3
#: Metrics in the table of a sweep; the figure shows more, and summary.csv has all.
_SWEEP_METRICS = 4
#: Maximum number of variants of a durability study side by side; more are split into several tables.
_SIDE_BY_SIDE = 5


def _print_paths(result: Result) -> None:
    directory = shown_path(result.directory)
    click.echo(f"Results  {directory}")
    if (result.directory / "report.html").is_file():
        click.echo(f"Report   {directory}/report.html")
    if scenario := result.document.get("scenario_file"):
        click.echo(f"Scenario {directory}/{scenario}")
    click.echo(f"digest {result.digest}")


def _print_notes_and_paths(result: Result) -> None:
    """The footer of a study whose answer shows the values that the scenario requires."""
    for line in format_notes(result.notes, (requirement.metric for requirement in result.study.base.requirements)):
        click.echo(line)
    _print_paths(result)


class Printer(NamedTuple):
    """Prints a kind of study. ``problems`` returns lines for stderr, also with ``--json``."""

    answer: Callable[[Result, Options], None]
    problems: Callable[[Result], Sequence[str]] = lambda _: ()
    footer: Callable[[Result], None] = _print_notes_and_paths
    #: Whether the answer includes the warnings that arise during the study.
    shows_warnings: bool = False


def _violation(result: Result) -> list[str]:
    notes = (result.violation, *result.details.violation_notes)
    return [f"feitian: an invariant of the simulator was violated: {'; '.join(notes)}"] if result.violation else []


def _missed(result: Result) -> list[str]:
    from feitian_sim.experiments.sweep.sweep import group_runs

    missed = (result.details.outcomes if result.study.kind == "compare" else result.details).missed
    return [
        f"{status}: {line}"
        for status, is_declared in (("did not hold", False), ("failed as expected", True))
        for line in group_runs((at.point, at.run, at.expectation) for at in missed if bool(at.declared) == is_declared)
    ]


def _print_run(result: Result, given: Options) -> None:
    print_summary(
        result.details, notes=result.notes, scenario=result.study.base.scenario, everything=given.get("everything", False)
    )


def _print_sweep(result: Result, _: Options) -> None:
    from feitian_sim.experiments.sweep import text

    summary = result.details.summary
    texts = (summary["question"], *text.answer_lines(summary))
    if head := [line for each in texts for line in textwrap.wrap(each, _COLUMNS, subsequent_indent="  ")]:
        click.echo("\n".join((*head, "")))
    (columns, rows), maximum = text.table(summary, _SWEEP_METRICS), MAX_LINES - 3 - _FOOTER_LINES
    expected = [expectation.metric for expectation in result.study.base.expectations]
    note_lines = format_notes(result.notes, [*summary["shown"][:_SWEEP_METRICS], *expected])
    maximum -= len(note_lines)
    print_table(columns, rows[:maximum], right=range(len(summary["axes"]), len(columns)))
    if len(rows) > maximum:
        click.echo(f"... {len(rows) - maximum} more points in summary.csv")
    for line in note_lines:
        click.echo(line)


def _print_find(result: Result, _: Options) -> None:
    from feitian_sim.experiments.planning.find import answer_lines, table

    click.echo("\n".join((*answer_lines(result.document), "")))
    print_table(*table(result.document), right=(0, 1))


def _print_sensitivity(result: Result, _: Options) -> None:
    from feitian_sim.experiments.sensitivity import text

    findings = result.details
    for line in text.answer_lines(findings):
        click.echo(textwrap.fill(line, _COLUMNS, subsequent_indent="  ", break_on_hyphens=False))
    for variant in findings.variants:
        if rows := text.table_rows(findings, variant):
            click.echo(f"\nWith {variant.label}:" if variant.label else "")
            print_table(text.COLUMNS, rows, right=(1, 4, 5))
    click.echo()
    for line in (text.LEGEND, *text.coverage_lines(findings)):
        click.echo(textwrap.fill(line, _COLUMNS, subsequent_indent="  ", break_on_hyphens=False))
    for line in format_notes(result.notes, [findings.metric]):
        click.echo(line)


def _invalid_candidates(result: Result) -> list[str]:
    rows = (row for row in result.document["candidates"] if row["error"])
    return [f"cannot be run: {result.document['key']}={row['value']}: {row['error']}" for row in rows]


def _print_plan(result: Result, _: Options) -> None:
    from feitian_sim.experiments.planning.text import decision_lines

    click.echo("\n".join((*decision_lines(result.details), "")))


def _print_durability(result: Result, _: Options) -> None:
    from feitian_sim.experiments.durability.formatting import answer_lines, table_rows

    document = result.document
    click.echo("\n".join(answer_lines(document)) + "\n")
    variants = document["variants"]
    for first in range(0, len(variants), _SIDE_BY_SIDE):
        some = variants[first : first + _SIDE_BY_SIDE]
        columns = ("", *(variant["label"] for variant in some))
        print_table(columns, table_rows({**document, "variants": some}), right=tuple(range(1, len(columns))))
    if "incidents_seen" in variants[0]["methods"]["plain"]:
        horizon = quantity(variants[0]["horizon_s"], "s").replace("1 year", "a year", variants[0]["horizon_s"] < 3.2e7)
        click.echo(f"{document['runs']} simulated runs of {horizon} for each variant, same failures; 95 % intervals")
    for line in result.warnings:
        click.echo(line)


def _print_place(result: Result, _: Options) -> None:
    from feitian_sim.experiments.place.text import LEVEL_COLUMNS, answer_lines, level_tables, table_rows, wrapped

    variants = result.details
    click.echo("\n".join(answer_lines(variants)) + "\n")
    for rows, labels in level_tables(variants):
        for line in wrapped([labels]):
            click.echo(line)
        print_table(LEVEL_COLUMNS, rows, right=(1, 2, 5, 6))
        click.echo()
    columns = ("", *dict.fromkeys(variant.label for variant in variants))
    print_table(columns, table_rows(variants), right=tuple(range(1, len(columns))))
    for line in wrapped([f"warning: {warning}" for warning in result.warnings[len(result.study.warnings) :]]):
        click.echo(line)


def _print_compare(result: Result, given: Options) -> None:
    print_comparison(result.details.comparison, given.get("metrics", ()), result.notes)


def print_comparison(comparison: Comparison, metrics: Sequence[str], notes: Sequence[Note] = ()) -> None:
    """Print the answer of a comparison, and as much of its table as fits on the screen; only ``metrics`` if given."""
    from feitian_sim.experiments.answer.comparison_table import main_rows

    if metrics:
        comparison = replace(comparison, show=tuple(metrics))
    document = comparison.document({}, only_goals=True)
    if metrics:
        document["goals"] = [name for name in document["goals"] if name in comparison.shown_first]
    width = min(_COLUMNS, shutil.get_terminal_size().columns) if sys.stdout.isatty() else _COLUMNS
    head = [line for text in (comparison.question, *document["answer"]) for line in textwrap.wrap(text, width)]
    foot = textwrap.wrap(_legend(comparison), width)
    foot += [f"not measured: {name}" for name in comparison.shown_first if name not in comparison.metrics]
    expected = [verdict.metric for verdicts in comparison.verdicts.values() for verdict in verdicts]
    # An empty line and the two of the table's header.
    room = _LINES - len(head) - len(foot) - _FOOTER_LINES - 3
    for count in range(room, 0, -1) if room > 0 else (1,):
        rows = main_rows(document, count)
        lines = _table_lines(rows, comparison.labels, width)
        shown = [row.metric["name"] for row in rows if row.metric]
        note_lines = format_notes(notes, [*shown, *expected])
        if len(lines) + len(note_lines) <= room:
            break
    click.echo("\n".join((*head, "")))
    print_table(("", *comparison.labels), lines, right=range(1, len(comparison.labels) + 1))
    click.echo("\n".join((*foot, *note_lines)))


def _legend(comparison: Comparison) -> str:
    counts = sorted({len(comparison.runs[label]) for label in comparison.labels})
    runs = "1 run" if counts == [1] else f"Means of {'/'.join(map(str, counts))} runs"
    return f"{runs}; % against {comparison.baseline}; [ ] or ~ small or uncertain; * best of all"


def _table_lines(rows: Sequence[TableRow], labels: Sequence[str], width: int) -> list[tuple[str, ...]]:
    """The lines of the table, with as much detail in the cells as the width allows; long labels are wrapped."""
    longest = max((len(row.label) for row in rows), default=0)
    # Which of its notes a cell of a metric, and one of an expectation, gets.
    for of_metrics, of_others in ((0, 0), (0, 1), (1, 0), (1, 1), (2, 1), (2, None), (None, None)):
        cells = [[_cell_text(cell, of_metrics if row.metric else of_others) for cell in row.cells] for row in rows]
        left = width - sum(_GAP + max(map(len, column)) for column in zip(labels, *cells, strict=True))
        if left >= (longest if of_metrics == 0 else min(longest, _MIN_LABEL_WIDTH)):
            break
    lines: list[tuple[str, ...]] = []
    for row, texts in zip(rows, cells, strict=True):
        first, *rest = textwrap.wrap(row.label, max(left, _MIN_LABEL_WIDTH), subsequent_indent="  ")
        lines += [(first, *texts), *((line, *[""] * len(texts)) for line in rest)]
    return lines


def _cell_text(cell: TableCell, detail: int | None) -> str:
    note = cell.notes[min(detail, len(cell.notes) - 1)] if cell.notes and detail is not None else ""
    return f"{'* ' if cell.state == 'best' else ''}{cell.text} {note}".rstrip()


#: By the name of the kind.
PRINTERS = {
    "run": Printer(_print_run, _violation, print_footer),
    "sweep": Printer(_print_sweep, _missed, _print_paths),
    "compare": Printer(_print_compare, _missed, _print_paths),
    "sensitivity": Printer(_print_sensitivity, footer=_print_paths),
    "find": Printer(_print_find, _invalid_candidates),
    "place": Printer(_print_place, shows_warnings=True),
    "durability": Printer(_print_durability, shows_warnings=True),
    "plan": Printer(_print_plan, shows_warnings=True),
}
