"""``feitian import``: writes a scenario from the output of another system's tools."""

from __future__ import annotations

import shlex
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

import click

if TYPE_CHECKING:
    from feitian_sim.experiments.importers.imported import Imported

_FILE = click.Path(exists=True, dir_okay=False, path_type=Path)


@click.group("import", short_help="Write a scenario from a dump of your cluster or disk.")
def import_command() -> None:
    """Write a commented scenario from a dump of your cluster or disk.

    Each importer reads files only, and lists what it read, assumed and ignored. The scenario simulates Feitian on that
    hardware with that layout, not the protocols of the system that wrote the dump.
    """


def _output_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options ``output`` and ``force``."""
    command = click.option("--force", is_flag=True, help="Overwrite existing files.")(command)
    return click.option(
        "-o",
        "--output",
        type=click.Path(dir_okay=False, path_type=Path),
        default="scenario.yaml",
        show_default=True,
        help="The scenario to write. A machine list is written beside it.",
    )(command)


def _write(imported: Imported, output: Path, force: bool, next_command: str) -> None:
    """Write the files, and print the account and the subcommand to try next."""
    if not output.name:
        raise click.UsageError("-o needs a file name, such as scenario.yaml")
    paths = imported.write(output, force=force)
    click.echo("\n".join([f"Wrote {' and '.join(map(str, paths))}", *imported.account()]))
    click.echo(f"Next: feitian {next_command} {shlex.quote(str(output))}", err=True)


@import_command.command("fio", short_help="Fit a disk model to results of fio.")
@click.argument("files", nargs=-1, required=True, type=_FILE)
@click.option("--preset", metavar="NAME", help="The disk model that supplies what the results do not determine.")
@_output_options
def fio_command(files: tuple[Path, ...], preset: str | None, output: Path, force: bool) -> None:
    """Fit a disk model to FILES, the results of `fio --output-format=json` on one disk.

    Prints each measurement beside the same run on the simulated disk, and writes a scenario with that disk.
    """
    from feitian_sim.experiments.importers.fio import import_fio

    fitted = import_fio(files, preset)
    click.echo("\n".join(fitted.comparison))
    for warning in fitted.warnings:
        click.echo(f"warning: {warning}", err=True)
    _write(fitted.imported, output, force, "run")
