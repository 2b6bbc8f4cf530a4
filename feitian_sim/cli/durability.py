"""``feitian durability``: compares policies and erasure codes by durability, repair traffic and cost."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json, print_table, quantity
from feitian_sim.cli.progress import progress_listener
from feitian_sim.cli.run import draw
from feitian_sim.cli.summary import shown_path
from feitian_sim.cli.sweep import engine_options

if TYPE_CHECKING:
    from feitian_sim.experiments.runs.executors import Engine

#: Maximum number of variants side by side; more are split into several tables.
_SIDE_BY_SIDE = 5
#: Shortest time between two lines of progress without a terminal.
_STEP_EVERY_S = 2.0


@click.command("durability", short_help="Compare policies and codes by durability, traffic and cost.")
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--vary", "varied", multiple=True, metavar="KEY=A,B,...",
              help="Variants: pangu.redundancy=replicas-3,rs-6-3. Default: the file's sweep. Repeatable.")  # fmt: skip
@click.option("--set", "settings", multiple=True, metavar="KEY=VALUE", help="Set a key in every variant. Repeatable.")
@click.option("--target", type=click.FloatRange(0, 100, min_open=True), metavar="NINES",
              help="Say which variants reach so many nines, the cheapest first.")  # fmt: skip
@click.option("--horizon", metavar="TIME", help="Time that is followed: 10year. Default: the duration, a year at least.")
@click.option("--method", type=click.Choice(["auto", "plain", "counting", "biasing"]),
              help="Method of the answer. Default: the best one that is not rejected.")  # fmt: skip
@click.option("--seed", type=click.IntRange(0, 2**63 - 1), help="Random seed, instead of the file's.")
@click.option(
    "--runs", type=click.IntRange(1, 100_000), help="Simulated runs of each variant. Default: the file's, or 3."
)
@engine_options
@click.option("-o", "--output", type=click.Path(path_type=Path), default=Path("results"), show_default=True,
              metavar="DIR", help="Folder for the results folder.")  # fmt: skip
@click.option("--data", type=click.Path(path_type=Path), metavar="DIR", help="Folder with published traces.")
@click.option("--no-figures", is_flag=True, help="Draw no figures and write no report.html.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
@click.option("-q", "--quiet", is_flag=True, help="Do not show progress.")
def durability_command(
    file: Path, *, varied: tuple[str, ...], settings: tuple[str, ...], target: float | None, horizon: str | None,
    method: str | None, seed: int | None, runs: int | None, output: Path, data: Path | None, no_figures: bool,
    as_json: bool, quiet: bool, jobs: int, engine: str, scheduler: str | None,
) -> ExitCode:  # fmt: skip
    """Simulate years of faults on the dataset of FILE, with the same failures for every variant.

    Data loss is estimated by plain simulation, by counting and by failure biasing. A result is rejected if its effective
    sample size is below 100, or if the methods disagree. Confidence intervals are 95 %. The exit code is 1 when no
    variant reaches the target, 2 when no variant has an accepted estimate, and 4 when only some have one.
    Each variant is one job; `feitian resume` continues a study that was stopped.
    """
    from feitian_sim.experiments.durability.study import Options, study
    from feitian_sim.experiments.results.signals import interruptible
    from feitian_sim.experiments.runs.executors import engine_of
    from feitian_sim.scenario.source.overrides import split_axes

    named = [f"durability.{key}={value}" for key, value in (("horizon", horizon), ("method", method)) if value]
    overrides, axes = split_axes((*settings, *varied, *named))
    options = Options(overrides, axes, seed, runs, target, (data,) if data else ())
    with interruptible(), progress_listener(quiet, _describe, _STEP_EVERY_S) as listener:
        render = None if no_figures else draw
        document, directory = study(file, options, output, render, engine_of(engine, jobs, scheduler), listener)
    return _answer(document, directory, as_json)


def resume_durability(directory: Path, engine: Engine, no_figures: bool, as_json: bool, quiet: bool) -> ExitCode:
    """Continue a stopped durability study, and print its results."""
    from feitian_sim.experiments.durability.study import resume
    from feitian_sim.experiments.results.signals import interruptible

    with interruptible(), progress_listener(quiet, _describe, _STEP_EVERY_S) as listener:
        document, directory = resume(directory, None if no_figures else draw, engine, listener)
    return _answer(document, directory, as_json)


def _describe(progress: tuple[float, str]) -> tuple[float, str]:
    return progress


def _answer(document: dict[str, Any], directory: Path, as_json: bool) -> ExitCode:
    if as_json:
        print_json({**document, "directory": str(directory)})
    else:
        _print(document, directory)
    return _exit_code(document, as_json)


def _print(document: dict[str, Any], directory: Path) -> None:
    from feitian_sim.experiments.durability.formatting import answer_lines, remarks, table_rows

    click.echo("\n".join(answer_lines(document)) + "\n")
    variants = document["variants"]
    for first in range(0, len(variants), _SIDE_BY_SIDE):
        some = variants[first : first + _SIDE_BY_SIDE]
        columns = ("", *(variant["label"] for variant in some))
        print_table(columns, table_rows({**document, "variants": some}), right=tuple(range(1, len(columns))))
    if "incidents_seen" in variants[0]["methods"]["plain"]:
        horizon = quantity(variants[0]["horizon_s"], "s").replace("1 year", "a year", variants[0]["horizon_s"] < 3.2e7)
        click.echo(f"{document['runs']} simulated runs of {horizon} for each variant, same failures; 95 % intervals")
    for line in remarks(document):
        click.echo(line)
    click.echo(f"Results  {shown_path(directory)}")
    if (directory / "report.html").is_file():
        click.echo(f"Report   {shown_path(directory)}/report.html")
    click.echo(f"digest {document['digest']}")


def _exit_code(document: dict[str, Any], as_json: bool) -> ExitCode:
    from feitian_sim.experiments.durability.formatting import remarks

    if as_json:
        for line in remarks(document):
            click.echo(line, err=True)
    answered = [variant["method"] is not None for variant in document["variants"]]
    if not any(answered):
        return ExitCode.REJECTED
    if document["failed"] or not all(answered):
        return ExitCode.SOME_FAILED
    return ExitCode.FAILED if document["target"] and not document["target"]["reached_by"] else ExitCode.DONE
