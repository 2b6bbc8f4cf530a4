"""The options that several commands share, each defined once."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource

from feitian_sim.trust import Trust, use_trust
lazy from feitian_sim.kernel.units import SECOND, parse_duration

Command = Callable[..., Any]
Decorator = Callable[[Command], Command]
_REPLAY_HELP = "Allow the scenario in the results folder to execute its code and to read files outside the folder."


def combine_options(*options: Decorator) -> Decorator:
    """Return one decorator that adds the options in this order."""

    def decorate(command: Command) -> Command:
        for option in reversed(options):
            command = option(command)
        return command

    return decorate


def create_output_option(text: str = "Folder for the results folder.", default: str = "results") -> Decorator:
    """Return the option ``-o``."""
    folder = click.Path(path_type=Path)
    return click.option("-o", "--output", type=folder, default=Path(default), show_default=True, metavar="DIR", help=text)


def create_trust_option(text: str = _REPLAY_HELP) -> Decorator:
    """Return the option ``--trust``, with this help text. It sets ``Trust.ALL`` until the command ends."""
    return click.option("--trust", is_flag=True, expose_value=False, callback=_grant, help=text)


def _grant(ctx: click.Context, _: click.Parameter, given: bool) -> None:
    if given and not ctx.resilient_parsing:
        # The root context is closed even if a later option is rejected.
        ctx.find_root().with_resource(use_trust(Trust.ALL))


def parse_seconds(_: click.Context, option: click.Parameter, text: str | None) -> float | None:
    """Return the value of an option such as ``--to 20m`` in seconds; None if the option is not given."""
    if text is None:
        return None
    try:
        return parse_duration(text) / SECOND
    except ValueError as error:
        raise click.BadParameter(str(error)) from None


def reject_unused(reason: str, *names: str) -> None:
    """Raise a usage error if the command line has an option whose parameter is among ``names``."""
    ctx = click.get_current_context()
    for param in ctx.command.params:
        if param.name in names and ctx.get_parameter_source(param.name) is ParameterSource.COMMANDLINE:
            raise click.UsageError(f"{param.opts[-1]} has no effect {reason}")


file = click.argument("file", type=click.Path(path_type=Path))
directories = click.argument("directories", nargs=-1, required=True, type=click.Path(path_type=Path), metavar="DIR...")
as_json = click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
quiet = click.option("-q", "--quiet", is_flag=True, help="Do not show progress.")
no_figures = click.option("--no-figures", is_flag=True, help="Draw no figures and write no HTML pages.")
data = click.option(
    "--data",
    multiple=True,
    type=click.Path(path_type=Path),
    metavar="DIR",
    help="Folder with published traces. Repeatable.",
)
seed = click.option("--seed", type=click.IntRange(0, 2**63 - 1), help="Random seed, instead of the file's.")
runs = click.option("--runs", type=click.IntRange(1, 100_000), help="Runs of each variant, instead of the file's.")
overrides = click.option(
    "--set", "overrides", multiple=True, metavar="KEY=VALUE", help="Set a key: pangu.replicas=2. Repeatable."
)
vary = click.option(
    "--vary", "varied", multiple=True, metavar="KEY=A,B,...",
    help="Variants: pangu.placement=random,copyset; --set with several values is the same. The value today keeps "
    "a key as it is. Default: the file's sweep. Repeatable.",
)  # fmt: skip
dry_run = click.option("--dry-run", is_flag=True, help="Only show what would be run, and how long it would take.")
jobs = click.option(
    "-j", "--jobs", type=click.IntRange(1, 1024), help="Number of processes. Default: all cores, as far as memory allows."
)
#: How a study is executed and printed.
execution = combine_options(
    jobs,
    click.option("--engine", type=click.Choice(["local", "dask"]), default="local", show_default=True,
                 help="What runs the simulations."),
    click.option("--scheduler", metavar="ADDRESS", help="Dask scheduler: tcp://host:8786. Default: new local workers."),
    click.option("--fresh", is_flag=True, help="Simulate all runs again, even if the results folder has them."),
    click.option("--all", "everything", is_flag=True, help="Print all details, and shorten nothing."),
    no_figures, as_json, quiet,
)  # fmt: skip
#: What every command that starts a study takes.
study = combine_options(overrides, seed, create_output_option(), data, execution)
