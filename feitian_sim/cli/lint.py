"""``feitian lint`` and ``feitian show``: check or resolve scenario files without running them."""

from pathlib import Path

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json
lazy from feitian_sim.kernel.number_format import pluralize
lazy from feitian_sim.kernel.problem import Position, Problem
lazy from feitian_sim.runtime.lint import ScenarioProblems
lazy from feitian_sim.scenario import load
lazy from feitian_sim.scenario.lint.batched_limits import list_memory_problems
lazy from feitian_sim.scenario.lint.input_summaries import summarize_inputs
lazy from feitian_sim.scenario.resolved import dump_data

_FILE = click.Path(path_type=Path)
_TRUST_HELP = "Execute the Python code that the scenario names, to check its classes and their options."


@click.command("lint", short_help="Check scenario files without running them.")
@click.argument("files", nargs=-1, required=True, type=_FILE, metavar="FILE...")
@options.combine_options(options.overrides, options.data, options.as_json)
@options.create_trust_option(_TRUST_HELP)
def lint_command(files: tuple[Path, ...], overrides: tuple[str, ...], data: tuple[Path, ...], as_json: bool) -> ExitCode:
    """Show every mistake in each FILE, as file:line:column: message.

    It also says what it read from each machine list, trace and curve.

    Python code that a scenario names (file.py:Class) is not executed without --trust; a note marks each such class.
    """
    problems: list[tuple[str, Problem]] = []
    inputs = []
    for file in files:
        try:
            loaded = load(file, overrides, data=data)
            problems += [("error", problem) for problem in list_memory_problems(loaded.scenario, str(file))]
            problems += [("warning", problem) for problem in loaded.warnings]
            problems += [("note", problem) for problem in loaded.unchecked]
            for summary in summarize_inputs(loaded):
                if summary.error:
                    problems.append(("error", Problem(Position(str(file)), summary.error)))
                else:
                    inputs.append({"scenario": str(file), "file": summary.file, "read": summary.text})
        except ScenarioProblems as error:
            problems += [("error", problem) for problem in error.problems]
            problems += [("note", problem) for problem in error.unchecked]
    wrong = sum(level == "error" for level, _ in problems)
    if as_json:
        dumped = [_dump_problem(*found) for found in problems]
        print_json({"schema_version": 1, "ok": not wrong, "problems": dumped, "inputs": inputs})
    else:
        for entry in inputs:
            click.echo(f"{entry['file']}: {entry['read']}")
        for level, problem in problems:
            text = str(problem)
            click.echo(text if level == "error" else f"{problem.position}: {level}: {problem.message}")
        warnings = sum(level == "warning" for level, _ in problems)
        counts = pluralize(len(files), "file"), pluralize(wrong, "error"), pluralize(warnings, "warning")
        click.echo(", ".join(counts), err=True)
    return ExitCode.REJECTED if wrong else ExitCode.DONE


def _dump_problem(level: str, problem: Problem) -> dict[str, object]:
    place = problem.position
    return {
        "level": level,
        "file": place.file,
        "line": place.line,
        "column": place.column,
        "key": problem.key,
        "message": problem.message,
    }


@click.command("show", short_help="Print a scenario with all defaults and settings filled in.")
@click.argument("file", type=_FILE)
@options.seed
@options.runs
@options.overrides
@options.data
@click.option("--hash", "only_hash", is_flag=True, help="Print only the hash in the name of the results folder.")
@options.as_json
@options.create_trust_option(_TRUST_HELP)
def show_command(
    file: Path, seed: int | None, runs: int | None, overrides: tuple[str, ...], data: tuple[Path, ...], only_hash: bool,
    as_json: bool,
) -> None:  # fmt: skip
    """Print FILE as it would be run, with defaults, extended files and settings filled in.

    Python code that the scenario names (file.py:Class) is not executed without --trust.
    """
    loaded = load(file, overrides, seed, runs, data)
    for problem in loaded.unchecked:
        click.echo(f"{problem.position}: note: {problem.message}", err=True)
    if only_hash:
        click.echo(loaded.config_hash)
    elif as_json:
        print_json({"schema_version": 1, "config_hash": loaded.config_hash, "scenario": dump_data(loaded.scenario)})
    else:
        click.echo(loaded.format_resolved_yaml(), nl=False)
