"""``feitian resume`` and ``feitian status``: continue or inspect an unfinished study."""

from functools import partial
from pathlib import Path
from typing import Any

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import check_single_json_folder, format_count, format_quantity_lazily, print_json, print_table
from feitian_sim.cli.study import execute
from feitian_sim.cli.untrusted_input import ResultsCommand
lazy from feitian_sim.cli.output import shorten_path
lazy from feitian_sim.experiments.kinds import resume
lazy from feitian_sim.experiments.studies.request import read_plan
lazy from feitian_sim.experiments.studies.status import list_stopped_studies, locate_study, read_status
lazy from feitian_sim.kernel.shell import format_command


@click.command("resume", cls=ResultsCommand, short_help="Continue a study that was stopped.")
@options.combine_options(options.directories, options.execution, options.create_trust_option())
def resume_command(directories: tuple[Path, ...], **given: Any) -> ExitCode:
    """Run what is missing, damaged or has failed in DIR; finished runs are kept. Repeating the command does the same.

    DIR is the results folder of any study, even if it was killed before DIR existed. If other code of the simulator
    wrote it, the study starts again, and the earlier results are kept beside it. With several folders, the finished
    ones are skipped.
    """
    left = [folder for folder in directories if len(directories) == 1 or read_status(folder).state != "finished"]
    check_single_json_folder(left, given["as_json"])
    if not left:
        click.echo(f"all {len(directories)} are finished")
        for root in dict.fromkeys(directory.absolute().parent for directory in directories):
            for name in list_stopped_studies(root):
                command = format_command("feitian", "resume", Path(shorten_path(root / name)))
                click.echo(f"another one was stopped: {command}")
        return ExitCode.DONE
    return max(execute(read_plan(locate_study(folder))["kind"], partial(resume, folder), given) for folder in left)


@click.command("status", cls=ResultsCommand, short_help="Show the progress of a study.")
@options.directories
@options.as_json
def status_command(directories: tuple[Path, ...], as_json: bool) -> None:
    """Show for each DIR how many runs are finished, whether a process is running, and what is left to do."""
    check_single_json_folder(directories, as_json)
    for directory in directories:
        _print_status(directory, as_json)


def _print_status(directory: Path, as_json: bool) -> None:
    found = read_status(directory)
    if as_json:
        print_json(found.dump())
        return
    print_table(
        ("what", "value"),
        [
            ("scenario", found.name),
            ("state", found.state),
            (
                "finished",
                f"{found.finished} of {format_count(found.runs, 'run')} at {format_count(found.points, 'point')}",
            ),
            ("failed", str(found.failed)),
            ("CPU time so far", format_quantity_lazily(found.cpu_seconds, "s")),
            ("expected for the other runs", format_quantity_lazily(found.left_cpu_seconds, "s")),
            ("folder", str(found.directory)),
        ],
    )
    if found.state == "stopped":
        click.echo(f"Next     {format_command('feitian', 'resume', directory)}")
