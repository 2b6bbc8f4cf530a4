"""``feitian compare``: compares scenario variants on the same random numbers, in a table and figures."""

from __future__ import annotations

import shutil
import sys
import textwrap
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json, print_table
from feitian_sim.cli.progress import study_progress
from feitian_sim.cli.summary import shown_path
from feitian_sim.cli.sweep import (
    engine_options,
    exit_code,
    print_dry_run,
    print_problems,
    print_warnings,
    study_document,
    sweep_figures,
)
from feitian_sim.cli.untrusted_input import print_message, reading_results

if TYPE_CHECKING:
    from feitian_sim.experiments.studies.compare import Compared
    from feitian_sim.experiments.studies.comparison import Comparison
    from feitian_sim.experiments.studies.comparison_table import TableCell, TableRow

#: Size of the screen that the result should fit on.
_LINES, _COLUMNS = 30, 100
#: Labels of rows are wrapped, but to no fewer characters than this.
_MIN_LABEL_WIDTH = 30
#: Characters between two columns of a table.
_GAP = 3


@click.command("compare", short_help="Compare variants of a scenario under the same random draws.")
@click.argument("paths", nargs=-1, required=True, type=click.Path(path_type=Path), metavar="FILE | DIR DIR...")
@click.option("--vary", "varied", multiple=True, metavar="KEY=A,B,...",
              help="Variants: pangu.placement=random,copyset. Default: the file's sweep. Repeatable.")  # fmt: skip
@click.option("--set", "settings", multiple=True, metavar="KEY=VALUE", help="Set a key in every variant. Repeatable.")
@click.option("--baseline", metavar="VARIANT", help="Variant that the others are compared with. Default: the first.")
@click.option("--metric", "metrics", multiple=True, metavar="METRIC", help="Show only this metric. Repeatable.")
@click.option("--seed", type=click.IntRange(0, 2**63 - 1), help="Random seed, instead of the file's.")
@click.option("--runs", type=click.IntRange(1, 100_000), help="Runs of each variant. Default: the file's, or 5.")
@click.option("--precision", metavar="SHARE", help="Add runs until the interval is this share of the mean: 5%.")
@click.option("--of", "precise", metavar="METRIC", help="Metric for --precision. Default: the first that varies.")
@click.option("--max-runs", type=click.IntRange(2), default=200, show_default=True, help="Max runs with --precision.")
@engine_options
@click.option("--dry-run", is_flag=True, help="Only show what would be run, and how long it would take.")
@click.option("-o", "--output", type=click.Path(path_type=Path), default=Path("results"), show_default=True,
              metavar="DIR", help="Folder for the results folder.")  # fmt: skip
@click.option("--data", type=click.Path(path_type=Path), metavar="DIR", help="Folder with published traces.")
@click.option("--no-figures", is_flag=True, help="Draw no figures and write no report.html.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
@click.option("-q", "--quiet", is_flag=True, help="Do not show progress.")
def compare_command(paths: tuple[Path, ...], as_json: bool, metrics: tuple[str, ...], **given: Any) -> ExitCode:
    """Run every variant of FILE under the same failures and the same load, and compare them; or compare results DIR DIR.

    It prints which variants meet the expectations, which one to choose and at what price, and a table. Each cell has the
    mean over runs and its difference to the baseline, in brackets if the 95 % interval includes zero. * marks a variant
    that meets the expectations and is significantly better than all others, by 2 % or more. `feitian explain METRIC`
    explains a number.
    """
    from feitian_sim.experiments.results.reader import Results
    from feitian_sim.experiments.studies.compare import compare_results
    from feitian_sim.kernel import ScenarioError
    from feitian_sim.scenario.metrics import library

    for metric in (*metrics, *([given["precise"]] if given["precise"] else ())):
        try:
            library().split(metric)
        except ValueError as error:
            raise ScenarioError(str(error)) from None
    if len(paths) > 1 or paths[0].is_dir():
        with reading_results(paths):
            comparison = compare_results(paths)
            for label, path in zip(comparison.labels, paths, strict=True):
                for warning in Results(path).manifest.get("warnings", ()):
                    print_message(f"warning: {label}: {warning}")
            _print(comparison, None, metrics, as_json)
        return ExitCode.DONE
    return _compare_file(paths[0], metrics, as_json, **given)


def _compare_file(
    path: Path, metrics: tuple[str, ...], as_json: bool, *, varied: tuple[str, ...], settings: tuple[str, ...],
    baseline: str | None, seed: int | None, runs: int | None, precision: str | None, precise: str | None, max_runs: int,
    jobs: int, engine: str, scheduler: str | None, dry_run: bool, output: Path, data: Path | None, no_figures: bool,
    quiet: bool,
) -> ExitCode:  # fmt: skip
    from feitian_sim.experiments.results.signals import interruptible
    from feitian_sim.experiments.runs.executors import engine_of
    from feitian_sim.experiments.studies.compare import RUNS, Precision, compare
    from feitian_sim.experiments.studies.sweep import SweepOptions
    from feitian_sim.scenario.source.overrides import split_axes

    overrides, axes = split_axes((*settings, *varied))
    options = SweepOptions(
        overrides, axes, seed, runs, engine_of(engine, jobs, scheduler), output, data,
        render=None if no_figures else sweep_figures,
    )  # fmt: skip
    if dry_run:
        return print_dry_run(path, options, jobs, min_runs=RUNS)
    print_warnings(path, options)
    wanted = None if precision is None else Precision(_share(precision), precise, max_runs)
    with interruptible(), study_progress(quiet) as listener:
        done = compare(path, options, baseline, wanted, listener)
    return answer_compared(done, metrics, as_json)


def answer_compared(done: Compared, metrics: tuple[str, ...], as_json: bool) -> ExitCode:
    """Print the results of a comparison."""
    print_problems(done.swept)
    _print(done.comparison, done, metrics, as_json)
    return exit_code(done.swept)


def _share(text: str) -> float:
    try:
        share = float(text.removesuffix("%")) / (100 if text.endswith("%") else 1)
    except ValueError:
        share = 0.0
    if not 0 < share < 1:
        raise click.BadParameter(f"{text!r} is not a share between 0 and 1: write 5%", param_hint="--precision")
    return share


def _print(comparison: Comparison, done: Compared | None, metrics: tuple[str, ...], as_json: bool) -> None:
    from feitian_sim.experiments.studies.comparison_table import main_rows

    if metrics:
        comparison = replace(comparison, show=metrics)
    if as_json:
        print_json(_document(comparison, done))
        return
    document = comparison.document({}, only_goals=True)
    if metrics:
        document["goals"] = [name for name in document["goals"] if name in comparison.shown_first]
    width = min(_COLUMNS, shutil.get_terminal_size().columns) if sys.stdout.isatty() else _COLUMNS
    head = [line for text in (comparison.question, *document["answer"]) for line in textwrap.wrap(text, width)]
    foot = textwrap.wrap(_legend(comparison), width)
    foot += [f"not measured: {name}" for name in comparison.shown_first if name not in comparison.metrics]
    if done is not None:
        directory = shown_path(done.swept.directory)
        has_page = any(path.name == "report.html" for path in done.swept.figures)
        foot += [f"Results  {directory}", *[f"Report   {directory}/report.html"] * has_page]
        foot.append(f"digest {done.swept.digest}")
    # An empty line and the two of the table's header.
    room = _LINES - len(head) - len(foot) - 3
    for count in range(room, 0, -1) if room > 0 else (1,):
        lines = _table_lines(main_rows(document, count), comparison.labels, width)
        if len(lines) <= room:
            break
    click.echo("\n".join((*head, "")))
    print_table(("", *comparison.labels), lines, right=range(1, len(comparison.labels) + 1))
    click.echo("\n".join(foot))


def _legend(comparison: Comparison) -> str:
    counts = sorted({len(comparison.runs[label]) for label in comparison.labels})
    runs = "1 run" if counts == [1] else f"Means of {'/'.join(map(str, counts))} runs"
    return f"{runs}; % against {comparison.baseline}; [ ] or ~ not significant; * best of all"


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


def _document(comparison: Comparison, done: Compared | None) -> dict[str, Any]:
    from feitian_sim.experiments.results.summary import definitions_of
    from feitian_sim.scenario.metrics import library

    document = comparison.document(definitions_of(tuple(library())))
    return document if done is None else document | study_document(done.swept)
