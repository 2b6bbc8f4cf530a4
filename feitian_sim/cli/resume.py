"""``feitian resume`` and ``feitian status``: continue or inspect an unfinished sweep or comparison."""

from __future__ import annotations

from pathlib import Path

import click

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import one_for_json, print_json, print_table, quantity
from feitian_sim.cli.progress import study_progress
from feitian_sim.cli.sweep import answer, engine_options, sweep_figures
from feitian_sim.cli.trust_option import trust_option
from feitian_sim.cli.untrusted_input import ResultsCommand


@click.command("resume", cls=ResultsCommand, short_help="Continue a sweep or a comparison that was stopped.")
@click.argument("directories", nargs=-1, required=True, type=click.Path(path_type=Path), metavar="DIR...")
@engine_options
@click.option("--no-figures", is_flag=True, help="Draw no figures.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
@click.option("-q", "--quiet", is_flag=True, help="Do not show progress.")
@trust_option()
def resume_command(
    directories: tuple[Path, ...], jobs: int, engine: str, scheduler: str | None, no_figures: bool, as_json: bool,
    quiet: bool,
) -> ExitCode:  # fmt: skip
    """Run what is missing or has failed in DIR; finished runs are kept.

    DIR is the results folder of a sweep, comparison or durability study, even if it was killed before DIR existed.
    With several folders, the finished ones are skipped.
    """
    from feitian_sim.cli.summary import shown_path
    from feitian_sim.experiments.studies.status import status_of
    from feitian_sim.experiments.studies.sweep import stopped_in

    left = [folder for folder in directories if len(directories) == 1 or status_of(folder).state != "finished"]
    one_for_json(left, as_json)
    if not left:
        click.echo(f"all {len(directories)} are finished")
        for root in dict.fromkeys(directory.absolute().parent for directory in directories):
            for name in stopped_in(root):
                click.echo(f"another one was stopped: feitian resume {shown_path(root / name)}")
        return ExitCode.DONE
    return max(_resumed(directory, jobs, engine, scheduler, no_figures, as_json, quiet) for directory in left)


def _resumed(
    directory: Path, jobs: int, engine: str, scheduler: str | None, no_figures: bool, as_json: bool, quiet: bool
) -> ExitCode:
    from feitian_sim.experiments.results.signals import interruptible
    from feitian_sim.experiments.runs.executors import engine_of
    from feitian_sim.experiments.studies.study import read_plan
    from feitian_sim.experiments.studies.sweep import SweepOptions, compared, resume, unfinished

    stored = read_plan(unfinished(directory)[2])
    if stored["kind"] == "plan":
        from feitian_sim.cli.plan import answer_plan
        from feitian_sim.experiments.planning import planner

        executor = engine_of(engine, jobs, scheduler)
        return answer_plan(lambda options: planner.resume(directory, options), executor, jobs, no_figures, as_json, quiet)
    if stored["kind"] == "durability":
        from feitian_sim.cli.durability import resume_durability

        return resume_durability(directory, engine_of(engine, jobs, scheduler), no_figures, as_json, quiet)
    options = SweepOptions(engine=engine_of(engine, jobs, scheduler), render=None if no_figures else sweep_figures)
    if "find" in stored:
        from feitian_sim.cli.find import answer_found
        from feitian_sim.experiments.planning import find

        with interruptible(), study_progress(quiet) as listener:
            found = find.resume(directory, options, listener)
        return answer_found(found, as_json)
    with interruptible(), study_progress(quiet) as listener:
        done = resume(directory, options, listener)
    if done.study.kind == "compare":
        from feitian_sim.cli.compare import answer_compared
        from feitian_sim.experiments.studies.compare import Compared

        return answer_compared(Compared(done, compared(done.study, done.found)), (), as_json)
    return answer(done, as_json)


@click.command("status", cls=ResultsCommand, short_help="Show the progress of a sweep or a comparison.")
@click.argument("directories", nargs=-1, required=True, type=click.Path(path_type=Path), metavar="DIR...")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
def status_command(directories: tuple[Path, ...], as_json: bool) -> None:
    """Show for each DIR how many runs are finished, whether a process is running, and what is left to do."""
    one_for_json(directories, as_json)
    for directory in directories:
        _print_status(directory, as_json)


def _print_status(directory: Path, as_json: bool) -> None:
    from feitian_sim.experiments.studies.status import status_of

    found = status_of(directory)
    if as_json:
        print_json(found.document())
        return
    print_table(
        ("what", "value"),
        [
            ("scenario", found.name),
            ("state", found.state),
            ("finished", f"{found.finished} of {found.runs} runs at {found.points} points"),
            ("failed", str(found.failed)),
            ("CPU time so far", quantity(found.cpu_seconds, "s")),
            ("expected for the other runs", quantity(found.left_cpu_seconds, "s")),
            ("folder", str(found.directory)),
        ],
    )
    if found.state == "stopped":
        click.echo(f"Next     feitian resume {directory}")
