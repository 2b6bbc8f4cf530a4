"""Output of the command: tables and JSON on stdout, messages on stderr."""

import io
import json
import os
import shutil
import stat
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Literal

import click
lazy from rich import box
lazy from rich.console import Console
lazy from rich.table import Table

lazy from feitian_sim.experiments.results.ownership import CONSOLE_FILE
lazy from feitian_sim.kernel import number_format
lazy from feitian_sim.kernel.number_format import format_quantity
lazy from feitian_sim.report.formats.terminal import WIDTH, format_footer, format_screen

if TYPE_CHECKING:
    from feitian_sim.report.model import Report

#: In a wider terminal, lines of text would be hard to follow.
_MAX_TERMINAL_WIDTH = 132


def print_json(document: object) -> None:
    """Print one JSON document."""
    click.echo(json.dumps(document, indent=2, ensure_ascii=False, allow_nan=False))


def print_report(report: Report, *, everything: bool = False) -> None:
    """Print a report without its footer: with ``everything``, also its details."""
    width = min(_MAX_TERMINAL_WIDTH, shutil.get_terminal_size().columns) if sys.stdout.isatty() else WIDTH
    is_coloured = sys.stdout.isatty() and not os.environ.get("NO_COLOR")
    click.echo(format_screen(report, width=width, everything=everything, is_coloured=is_coloured))


def is_piped() -> bool:
    """Return whether another process reads stdout."""
    try:
        return stat.S_ISFIFO(os.fstat(sys.stdout.fileno()).st_mode)
    except OSError:
        return False


def print_footer(report: Report, directory: Path) -> None:
    """Print the last lines of a screen: the pages in the results folder ``directory``, and the commands to use next."""

    def show_if_present(name: str) -> str | None:
        return shorten_path(directory / name) if (directory / name).is_file() else None

    page = show_if_present("report.html")
    click.echo(format_footer(report, shorten_path(directory), page, console=show_if_present(CONSOLE_FILE)))


def shorten_path(path: Path) -> str:
    """A path relative to the current directory, if it is below it."""
    try:
        return str(path.resolve().relative_to(Path.cwd().resolve()))
    except ValueError:
        return str(path)


def check_single_json_folder(directories: Sequence[object], as_json: bool) -> None:
    """Raise a usage error if --json, which prints one document, is combined with several folders.

    This can happen when a shell pattern matches more folders than expected.
    """
    if as_json and len(directories) > 1:
        raise click.UsageError(f"--json works with one folder, but {len(directories)} are given: name only one")


def print_table(
    columns: Sequence[str], rows: Sequence[Sequence[str]], right: Sequence[int] = (), commands: Sequence[int] = ()
) -> None:
    """Print a table without frames; the columns in ``right`` hold numbers.

    Cells that are too wide for the terminal wrap, except in the columns in ``commands``, which are meant to be pasted.
    """
    table = Table(box=box.SIMPLE_HEAD, pad_edge=False, show_edge=False)
    for number, column in enumerate(columns):
        justify: Literal["right", "left"] = "right" if number in right else "left"
        table.add_column(column, justify=justify, overflow="fold", no_wrap=number in commands)
    for row in rows:
        table.add_row(*row)
    # A pipe has no width: lines that a script will read are never folded.
    width = None if sys.stdout.isatty() else 100_000
    console = Console(highlight=False, markup=False, emoji=False, width=width, color_system=None, file=io.StringIO())
    console.print(table)
    assert isinstance(console.file, io.StringIO)
    for line in console.file.getvalue().splitlines():
        click.echo(line.rstrip())


def format_quantity_lazily(value: float | None, unit: str = "") -> str:
    """Call :func:`~feitian_sim.kernel.number_format.format_quantity`, importing it lazily.

    The lazy import keeps ``--help`` from loading numpy.
    """
    return format_quantity(value, unit)


def format_count(count: int, noun: str) -> str:
    """Return a count with its noun. The import is deferred, so that ``--help`` does not load the kernel."""
    return number_format.pluralize(count, noun)
