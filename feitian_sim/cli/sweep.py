"""``feitian sweep``: runs a scenario with every combination of the swept parameter values."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import MAX_LINES, print_json, print_table, quantity
from feitian_sim.cli.progress import study_progress
from feitian_sim.cli.untrusted_input import print_message

if TYPE_CHECKING:
    from feitian_sim.experiments.results.manifest import RunRecord
    from feitian_sim.experiments.results.summary import Verdict
    from feitian_sim.experiments.studies.study import Point
    from feitian_sim.experiments.studies.sweep import SweepOptions, SweepResult

#: Number of metrics in the printed table; the figure shows more, summary.csv has all.
_COLUMNS = 4
#: Maximum number of points named for one missed expectation; --json and summary.json have all.
_MAX_MISSES = 4
_WIDTH = 100

#: The most points of a sweep that ``--dry-run`` gives a pilot run.
_PILOT_POINTS = 8


def engine_options(command: Callable[..., ExitCode]) -> Callable[..., ExitCode]:
    """Add the options that select where the runs of a study are executed."""
    jobs = click.option(
        "-j", "--jobs", type=click.IntRange(1, 1024), default=1, show_default=True, help="Number of processes."
    )
    engine = click.option("--engine", type=click.Choice(["local", "dask"]), default="local", show_default=True,
                          help="What runs the simulations.")  # fmt: skip
    scheduler = click.option(
        "--scheduler", metavar="ADDRESS", help="Dask scheduler: tcp://host:8786. Default: new local workers."
    )
    return jobs(engine(scheduler(command)))


@click.command("sweep", short_help="Run a scenario at all combinations of the values on its axes.")
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--set", "settings", multiple=True, metavar="KEY=A,B,...",
              help="An axis: pangu.placement=random,copyset; or set one key. Repeatable.")  # fmt: skip
@click.option("--seed", type=click.IntRange(0, 2**63 - 1), help="Random seed, instead of the file's.")
@click.option("--runs", type=click.IntRange(1, 100_000), help="Runs at each point, instead of the file's.")
@engine_options
@click.option("--dry-run", is_flag=True, help="Only show what would be run, and how long it would take.")
@click.option("--keep-going/--fail-fast", default=True, show_default=True, help="What to do when a run fails.")
@click.option("-o", "--output", type=click.Path(path_type=Path), default=Path("results"), show_default=True,
              metavar="DIR", help="Folder for the results folder.")  # fmt: skip
@click.option("--data", type=click.Path(path_type=Path), metavar="DIR", help="Folder with published traces.")
@click.option("--no-figures", is_flag=True, help="Draw no figures.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
@click.option("-q", "--quiet", is_flag=True, help="Do not show progress.")
def sweep_command(
    file: Path, settings: tuple[str, ...], seed: int | None, runs: int | None, jobs: int, engine: str,
    scheduler: str | None, dry_run: bool, keep_going: bool, output: Path, data: Path | None, no_figures: bool,
    as_json: bool, quiet: bool,
) -> ExitCode:  # fmt: skip
    """Run FILE at every combination of the values on its axes: those under sweep:, or those given with --set.

    All points use the same random draws. The exit code is 4 when some runs failed, 1 when an expectation did not hold.
    """
    from feitian_sim.experiments.results.signals import interruptible
    from feitian_sim.experiments.runs.executors import engine_of
    from feitian_sim.experiments.studies.sweep import SweepOptions, sweep
    from feitian_sim.scenario.source.overrides import split_axes

    overrides, axes = split_axes(settings)
    options = SweepOptions(
        overrides,
        axes,
        seed,
        runs,
        engine_of(engine, jobs, scheduler),
        output,
        data,
        fail_fast=not keep_going,
        render=None if no_figures else sweep_figures,
    )
    if dry_run:
        return print_dry_run(file, options, jobs)
    print_warnings(file, options)
    with interruptible(), study_progress(quiet) as listener:
        done = sweep(file, options, listener)
    return answer(done, as_json)


def answer(done: SweepResult, as_json: bool) -> ExitCode:
    """Print the results of a sweep."""
    print_problems(done)
    if as_json:
        print_json(_document(done))
    else:
        _print(done)
    return exit_code(done)


def exit_code(done: SweepResult) -> ExitCode:
    """Return the exit code of a sweep or comparison."""
    if done.failed:
        return ExitCode.SOME_FAILED
    return ExitCode.DONE if done.held else ExitCode.FAILED


def print_problems(done: SweepResult) -> None:
    """Print failed runs, warnings and missed expectations to stderr, merging duplicates within each point."""
    for failed in done.failed:
        print_message(f"failed: {' '.join(failed.point.overrides)} run {failed.run}: {failed.reason}")
    runs: dict[tuple[str, Point, str], list[int]] = {}
    for point, record in done.records:
        for warning in record.warnings:
            runs.setdefault(("warning", point, warning), []).append(record.run)
    for missed in done.missed_expectations:
        status = "did not hold" if missed.declared is None else "failed as expected"
        runs.setdefault((status, missed.point, missed.expectation), []).append(missed.run)
    for (status, point, text), numbers in runs.items():
        which = f"run {numbers[0]}" if len(numbers) == 1 else f"{len(numbers)} runs"
        print_message(f"{status}: {' '.join(point.overrides)} {which}: {text}")


def print_warnings(file: Path, options: SweepOptions) -> None:
    """Print the configuration warnings for all parameter combinations of a sweep before it runs."""
    from feitian_sim.experiments.studies.study import axes_of, points_of
    from feitian_sim.scenario import load

    data = (options.data,) if options.data else ()
    base = load(file, options.overrides, options.seed, options.runs, data)
    reported: dict[str, None] = {}
    if base.scenario.baseline:
        reported["baseline has no effect in a sweep or comparison: only `feitian run` adds a fault-free run"] = None
    for point in points_of(axes_of(base, options.axes)):
        loaded = load(file, (*options.overrides, *point.overrides), options.seed, options.runs, data)
        reported.update(dict.fromkeys(str(warning) for warning in loaded.warnings))
    for warning in reported:
        print_message(f"warning: {warning}")


def sweep_figures(folder: Path) -> list[Path]:
    """Draw the figures of a sweep into its folder."""
    from feitian_sim.report import no_figure_reason, render_study

    paths = render_study(folder)
    if not paths:
        print_message(f"no figure: {no_figure_reason(folder)}")
    return paths


def print_dry_run(file: Path, options: SweepOptions, jobs: int, min_runs: int = 1) -> ExitCode:
    """Print the planned runs and their estimated cost, without running the sweep.

    ``min_runs`` is the number of runs per point if neither the file nor the command line sets it.
    """
    from dataclasses import replace

    from feitian_sim.experiments.estimate.estimate import PILOT_S, estimate
    from feitian_sim.experiments.studies.study import axes_of, points_of
    from feitian_sim.scenario import load

    data = (options.data,) if options.data else ()
    base = load(file, options.overrides, options.seed, options.runs, data)
    if options.runs is None and base.scenario.runs == 1:
        options = replace(options, runs=min_runs)
    points = points_of(axes_of(base, options.axes))
    all_loaded = [load(file, (*options.overrides, *point.overrides), None, options.runs, data) for point in points]
    # Each pilot run builds a platform, so a large sweep is estimated from a sample of its points.
    sample = all_loaded
    if len(points) > _PILOT_POINTS:
        sample = [all_loaded[n * (len(points) - 1) // (_PILOT_POINTS - 1)] for n in range(_PILOT_POINTS)]
    found = [estimate(loaded, PILOT_S / len(sample)) for loaded in sample]
    total_s = sum(point.cpu_seconds for point in found) * len(points) / len(sample)
    print_table(
        ("what", "rough estimate"),
        [
            ("points", str(len(points))),
            ("runs", str(sum(loaded.scenario.runs for loaded in all_loaded))),
            ("CPU time for each process", quantity(total_s / jobs, "s")),
            ("memory at once", quantity(max(prediction.memory_bytes for prediction in found) * jobs, "bytes")),
        ],
    )
    return ExitCode.DONE


def study_document(done: SweepResult) -> dict[str, Any]:
    """Return the JSON entries that sweeps and comparisons have in common."""
    return {
        "scenario": done.name,
        "seed": done.seed,
        "digest": done.digest,
        "failed": [failure.document() for failure in done.failed],
        "missed_expectations": [
            {"axes": dict(failure.point.values), "run": failure.run, "expectation": failure.expectation}
            | ({"expected": True} if failure.declared else {})
            for failure in done.missed_expectations
        ],
        "directory": str(done.directory),
        "figures": [str(path) for path in done.figures],
    }


def _document(done: SweepResult) -> dict[str, Any]:
    from feitian_sim.experiments.results.manifest import SCHEMA_VERSION
    from feitian_sim.experiments.results.summary import expectation_row
    from feitian_sim.experiments.studies.sweep import verdicts_of

    return {
        "schema_version": SCHEMA_VERSION,
        **study_document(done),
        "axes": list(done.axes),
        "points": [
            {"axes": dict(point.values), "run": record.run, "digest": record.digest, "metrics": record.metrics}
            for point, record in done.records
        ],
        "expectations": [
            {"axes": dict(point.values), **expectation_row(verdict)}
            for point, verdicts in verdicts_of(done.study, done.found).items()
            for verdict in verdicts
        ],
    }


def _print(done: SweepResult) -> None:
    """Print a sweep's question, expectation results, and a table of its leading metrics."""
    from feitian_sim.experiments.answer.simulated_share import shared_layout_sentence
    from feitian_sim.experiments.results.summary import units_of
    from feitian_sim.experiments.studies.sweep import verdicts_of
    from feitian_sim.scenario.metrics import library

    shown = done.shown[:_COLUMNS]
    units = units_of(tuple(library()))
    verdicts = verdicts_of(done.study, done.found)
    rows = [
        (
            *(dict(point.values).get(key, "") for key in done.axes),
            *(_cell(name, units[name], records, verdicts[point]) for name in shown),
        )
        for point, records in done.found.by_point.items()
    ]
    texts = (done.study.base.scenario.question or "", *_expectation_lines(verdicts))
    if done.study.sharing_layout and done.study.run_count > 1:
        is_all = done.study.sharing_layout == done.study.points
        texts += (shared_layout_sentence(f"The runs of {'each point' if is_all else 'some points'}"),)
    head = [line for text in texts for line in textwrap.wrap(text, _WIDTH, subsequent_indent="  ")]
    if head:
        click.echo("\n".join((*head, "")))
    maximum = MAX_LINES - 5
    columns = (*done.axes, *map(library().label, shown))
    print_table(columns, rows[:maximum], right=range(len(done.axes), len(columns)))
    if len(rows) > maximum:
        click.echo(f"... {len(rows) - maximum} more points in summary.csv")
    click.echo(f"digest {done.digest}")
    click.echo(f"results in {done.directory}")


def _expectation_lines(verdicts: Mapping[Point, Sequence[Verdict]]) -> list[str]:
    """Return a line per expectation, listing the parameter combinations where it failed, with values and runs.

    Failed expectations come first.
    """
    from feitian_sim.experiments.results.summary import expectation_row
    from feitian_sim.experiments.studies.comparison_table import expectation_label, verdict_cell
    from feitian_sim.scenario.metrics import library

    missed, met = [], []
    for at_points in zip(*verdicts.values(), strict=True):
        first = at_points[0]
        name = expectation_label(first.text, first.metric, library().label(first.metric))
        cells = {
            " ".join(point.overrides): verdict_cell(expectation_row(verdict))
            for point, verdict in zip(verdicts, at_points, strict=True)
            if not verdict.held
        }
        passed = f"PASS at {len(at_points) - len(cells)} of {len(at_points)} points"
        if not cells:
            met.append(f"{name}: {passed}")
            continue
        misses = [" ".join((cell.text, *cell.notes[:1], "at", label)) for label, cell in cells.items()]
        more = [f"{len(misses) - _MAX_MISSES} more"] if len(misses) > _MAX_MISSES else []
        missed.append(f"{name}: {'; '.join((*misses[:_MAX_MISSES], *more, passed))}")
    return missed + met


def _cell(name: str, unit: str, records: Sequence[RunRecord], verdicts: Sequence[Verdict]) -> str:
    """Format a metric's mean for one parameter combination, prefixed with the verdict of its expectations."""
    from feitian_sim.experiments.results.statistics import mean

    values = [record.metrics[name] for record in records if name in record.metrics]
    text = quantity(mean(values), unit) if values else "-"
    own = [verdict for verdict in verdicts if verdict.metric == name]
    if not own:
        return text
    if all(verdict.held for verdict in own):
        return f"PASS {text}"
    return f"{'FAILED' if any(verdict.runs_failed for verdict in own) else 'UNKNOWN'} {text}"
