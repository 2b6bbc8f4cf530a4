"""Entry point of the command: a group of subcommands, each imported only when it is used."""

import atexit
import gc
import os
import sys
from collections.abc import Callable
from typing import NoReturn
lazy from difflib import get_close_matches

import click

from feitian_sim.cli.error_handler import run_and_report_errors
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.trust import Trust, enable_announcements, use_trust
lazy from feitian_sim.cli.assess import assess_command
lazy from feitian_sim.cli.check import check_command
lazy from feitian_sim.cli.compare import compare_command
lazy from feitian_sim.cli.completion import completion_command
lazy from feitian_sim.cli.dayu import dayu_command
lazy from feitian_sim.cli.diff import diff_command
lazy from feitian_sim.cli.doctor import doctor_command
lazy from feitian_sim.cli.durability import durability_command
lazy from feitian_sim.cli.estimate import estimate_command
lazy from feitian_sim.cli.explore import explore_command
lazy from feitian_sim.cli.export import export_command
lazy from feitian_sim.cli.import_ import import_command
lazy from feitian_sim.cli.init import init_command
lazy from feitian_sim.cli.lint import lint_command, show_command
lazy from feitian_sim.cli.reference import explain_command, list_command, schema_command
lazy from feitian_sim.cli.report import report_command
lazy from feitian_sim.cli.resume import resume_command, status_command
lazy from feitian_sim.cli.run import run_command
lazy from feitian_sim.cli.sensitivity import sensitivity_command
lazy from feitian_sim.cli.sweep import sweep_command
lazy from feitian_sim.cli.validate import validate_command
lazy from feitian_sim.cli.verify import verify_command
lazy from feitian_sim.cli.version import format_version
lazy from feitian_sim.cli.why import why_command

#: The subcommands by purpose, each with what imports it and its line in ``--help``, so that help imports none of them.
GROUPS: dict[str, dict[str, tuple[Callable[[], click.Command], str]]] = {
    "Write a scenario": {
        "init": (lambda: init_command, "Write an example scenario to start from."),
        "import": (lambda: import_command, "Write a scenario from a dump of your cluster or disk."),
        "lint": (lambda: lint_command, "Check scenario files without running them."),
        "show": (lambda: show_command, "Print a scenario with all defaults and settings filled in."),
        "estimate": (lambda: estimate_command, "Estimate run time and memory roughly."),
    },
    "Simulate": {
        "run": (lambda: run_command, "Run a scenario and write its results."),
        "sweep": (lambda: sweep_command, "Run a scenario at all combinations of the values on its axes."),
        "compare": (lambda: compare_command, "Compare variants of a scenario under the same random draws."),
        "sensitivity": (lambda: sensitivity_command, "Find the settings and defaults that move a result most."),
        "resume": (lambda: resume_command, "Continue a study that was stopped."),
        "status": (lambda: status_command, "Show the progress of a study."),
        "dayu": (lambda: dayu_command, "Plan and execute rollouts of new versions, also step by step."),
    },
    "Plan capacity": {
        "assess": (lambda: assess_command, "Assess storage designs: survival, capacity, cost, risk and repair."),
        "durability": (lambda: durability_command, "Compare policies and codes by durability and repair traffic."),
    },
    "Inspect results": {
        "report": (lambda: report_command, "Draw the figures and the HTML page of results again."),
        "explore": (lambda: explore_command, "Inspect a run in the browser: racks, plots, events, stories."),
        "why": (lambda: why_command, "Find out why something happened: its causes, back to the fault."),
        "export": (lambda: export_command, "Write results in formats of other tools."),
    },
    "Test and reproduce": {
        "check": (lambda: check_command, "Search for failures under random faults, with many seeds."),
        "validate": (lambda: validate_command, "Compare simulated results with published ones."),
        "verify": (lambda: verify_command, "Run a result again and compare the digests."),
        "diff": (lambda: diff_command, "Find the first event that differs between two runs."),
    },
    "Reference and setup": {
        "list": (lambda: list_command, "List scenarios, faults, policies, workloads, metrics and more."),
        "explain": (lambda: explain_command, "Explain a label of a screen, a term, a key, a metric or an id."),
        "schema": (lambda: schema_command, "Print the JSON Schema of scenario files, for editors."),
        "doctor": (lambda: doctor_command, "Check the environment: versions, folders, disk space."),
        "completion": (lambda: completion_command, "Print the completion script for bash, zsh or fish."),
    },
}
COMMANDS = {name: entry for group in GROUPS.values() for name, entry in group.items()}

#: What a command lets a scenario do (SECURITY.md). Any other command has ``Trust.NONE``; ``dayu`` has its own table.
TRUST: dict[str, Trust] = {
    **dict.fromkeys(
        ("run", "estimate", "compare", "sweep", "sensitivity", "assess", "durability", "check", "validate"),
        Trust.NAMED,
    ),
    **dict.fromkeys(("lint", "show"), Trust.READ),
}


class Commands(click.Group):
    """The group of subcommands; imports a subcommand when it is needed."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return the subcommand names in the order of ``COMMANDS``."""
        return list(COMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """The subcommand with that name."""
        if cmd_name not in COMMANDS:
            return None
        load_command, _ = COMMANDS[cmd_name]
        return load_command()

    def resolve_command(self, ctx: click.Context, args: list[str]) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the subcommand; for an unknown one, suggest the most similar."""
        if args and args[0] not in COMMANDS and not args[0].startswith("-"):
            near = get_close_matches(args[0], COMMANDS, n=1)
            hint = f", did you mean {near[0]!r}?" if near else f" (commands: {', '.join(COMMANDS)})"
            raise click.UsageError(f"there is no command {args[0]!r}{hint}", ctx)
        return super().resolve_command(ctx, args)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Print the subcommands in ``--help``, with one section per category."""
        width = max(map(len, COMMANDS))
        for title, group in GROUPS.items():
            with formatter.section(title):
                formatter.write_dl([(name.ljust(width), line) for name, (_, line) in group.items()])


@click.group(cls=Commands, context_settings={"help_option_names": ["-h", "--help"]})
@click.option(
    "--version",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=lambda *given: _print_version(*given),
    help="Print the version and exit.",
)
@click.option("--debug", is_flag=True, help="Show tracebacks.")
@click.pass_context
def feitian(ctx: click.Context, debug: bool) -> None:
    """Simulate the Feitian (Apsara) cloud platform: clusters, load and faults from a YAML file.

    Start with `feitian init` and `feitian run quickstart.yaml`. Exit codes: 0 done, all expectations held;
    1 an expectation, invariant or validation failed; 2 wrong usage, input or environment; 3 internal error;
    4 some runs of a study failed; 130 or 143 interrupted.

    A scenario can name Python code (file.py:Class). Commands that simulate a scenario file execute that code and print
    its files. All others, including lint, show and the commands for results folders, execute it only with --trust.
    """
    ctx.with_resource(use_trust(TRUST.get(ctx.invoked_subcommand or "", Trust.NONE)))
    ctx.with_resource(enable_announcements())


def _print_version(ctx: click.Context, _: click.Parameter, wanted: bool) -> None:
    if wanted and not ctx.resilient_parsing:
        click.echo(format_version())
        ctx.exit()


def main(arguments: list[str] | None = None) -> NoReturn:
    """Run the command and end the process with its exit code."""
    # A command creates few reference cycles; at default thresholds the garbage collector takes a tenth of the time of
    # imports and figures.
    gc.set_threshold(1_000_000, 20, 20)
    # Skip the search for cycles at process exit.
    atexit.register(gc.freeze)
    sys.exit(int(invoke(sys.argv[1:] if arguments is None else arguments)))


def invoke(arguments: list[str]) -> ExitCode:
    """Run the command; returns its exit code."""
    # pydantic searches for plugins in all installed packages at each start; there are none for this command.
    os.environ.setdefault("PYDANTIC_DISABLE_PLUGINS", "__all__")
    # Arrow's own allocator reserves a gigabyte of addresses, which a limit on virtual memory counts.
    os.environ.setdefault("ARROW_DEFAULT_MEMORY_POOL", "system")
    # --debug is accepted anywhere, because it concerns the command as a whole.
    debug = "--debug" in arguments
    rest = [argument for argument in arguments if argument != "--debug"]
    return run_and_report_errors(lambda: feitian.main(rest, prog_name="feitian", standalone_mode=False), debug=debug)
