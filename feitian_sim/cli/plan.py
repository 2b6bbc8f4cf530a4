"""``feitian plan``: finds the smallest purchase, or the value of one key, that meets a scenario's requirements."""

from __future__ import annotations

import json
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json
from feitian_sim.cli.progress import progress_listener, study_progress
from feitian_sim.cli.run import draw
from feitian_sim.cli.summary import shown_path
from feitian_sim.cli.sweep import engine_options, sweep_figures

if TYPE_CHECKING:
    from feitian_sim.experiments.planning.document import Decision
    from feitian_sim.experiments.planning.planner import Options
    from feitian_sim.experiments.runs.executors import Engine


@click.command("plan", short_help="Find the smallest purchase that meets the requirements.")
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--vary", "varied", multiple=True, metavar="KEY=A,B,...",
              help="Variants: pangu.redundancy=replicas-3,rs-6-3. Default: the file's sweep. Repeatable.")  # fmt: skip
@click.option("--set", "settings", multiple=True, metavar="KEY=VALUE", help="Set a key in every variant. Repeatable.")
@click.option("--find", "searched", metavar="KEY=LOW..HIGH[:STEP]",
              help="Search one numeric key of any scenario instead of a purchase.")  # fmt: skip
@click.option("--no-confirm", is_flag=True, help="Do not confirm the result at the real chunk size.")
@click.option("--seed", type=click.IntRange(0, 2**63 - 1), help="Random seed, instead of the file's.")
@click.option("--runs", type=click.IntRange(2, 50_000), help="Runs of each candidate, instead of the file's.")
@engine_options
@click.option("-o", "--output", type=click.Path(path_type=Path), default=Path("results"), show_default=True,
              metavar="DIR", help="Folder for the results folder.")  # fmt: skip
@click.option("--data", type=click.Path(path_type=Path), metavar="DIR", help="Folder with published traces.")
@click.option("--no-figures", is_flag=True, help="Draw no figures and write no report.html.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
@click.option("-q", "--quiet", is_flag=True, help="Do not show progress.")
def plan_command(
    file: Path, *, varied: tuple[str, ...], settings: tuple[str, ...], searched: str | None, no_confirm: bool,
    seed: int | None, runs: int | None, jobs: int, engine: str, scheduler: str | None, output: Path, data: Path | None,
    no_figures: bool, as_json: bool, quiet: bool,
) -> ExitCode:  # fmt: skip
    """Find what to buy so that FILE meets the lines under expect: at the end of the horizon under plan:.

    For each variant, the search tests capacity, then durability, then the incident under load. A requirement is met only
    if its 95 % interval is. The exit code is 1 when nothing in the range meets the requirements, and 2 when a
    required figure cannot be estimated. `feitian resume` continues a search that was stopped.
    """
    from feitian_sim.experiments.planning import planner
    from feitian_sim.experiments.results.signals import interruptible
    from feitian_sim.experiments.runs.executors import engine_of
    from feitian_sim.scenario.source.overrides import split_axes

    overrides, axes = split_axes((*settings, *varied))
    executor = engine_of(engine, jobs, scheduler)
    if searched is not None:
        from feitian_sim.cli.find import answer_found
        from feitian_sim.experiments.planning.find import find
        from feitian_sim.experiments.studies.sweep import SweepOptions

        render = None if no_figures else sweep_figures
        options = SweepOptions(overrides, axes, seed, runs, executor, output, data, render=render)
        with interruptible(), study_progress(quiet) as listener:
            document = find(file, searched, options, listener)
        return answer_found(document, as_json)
    folders = (data,) if data else ()
    work = partial(
        planner.plan, file, overrides, axes, output, seed=seed, runs=runs, data=folders, confirm=not no_confirm
    )
    return answer_plan(work, executor, jobs, no_figures, as_json, quiet)


def answer_plan(
    work: Callable[[Options], tuple[Decision, Path]], engine: Engine, jobs: int, no_figures: bool, as_json: bool,
    quiet: bool,
) -> ExitCode:  # fmt: skip
    """Start or continue a plan with ``work``, and print the decision."""
    from feitian_sim.experiments.planning.planner import Options
    from feitian_sim.experiments.planning.text import decision_lines
    from feitian_sim.experiments.results.manifest import SCHEMA_VERSION
    from feitian_sim.experiments.results.signals import interruptible

    with interruptible(), progress_listener(quiet, _describe) as listener:
        decision, directory = work(Options(engine, jobs, None if no_figures else draw, listener))
    if as_json:
        content = json.loads(decision.model_dump_json())
        print_json({"schema_version": SCHEMA_VERSION, **content, "directory": str(directory)})
    else:
        click.echo("\n".join((*decision_lines(decision), "", f"Results  {shown_path(directory)}")))
        for label, name in (("Report", "" if no_figures else "report.html"), ("Scenario", decision.scenario_file)):
            if name:
                click.echo(f"{label:<8} {shown_path(directory)}/{name}")
    if decision.chosen is not None:
        return ExitCode.DONE
    is_unknown = all(variant.binding and variant.binding.estimate is None for variant in decision.variants)
    return ExitCode.REJECTED if is_unknown else ExitCode.FAILED


def _describe(progress: tuple[float, str]) -> tuple[float, str]:
    return progress
