"""``feitian explore``: writes an interactive viewer for a run as one HTML file, and opens it."""

import sys
from collections.abc import Callable
from math import inf
from pathlib import Path
from typing import Any
lazy import webbrowser

import click

from feitian_sim.cli.options import parse_seconds
from feitian_sim.cli.untrusted_input import ResultsCommand
lazy from feitian_sim.cli.output import shorten_path
lazy from feitian_sim.report.console.page import write_page
lazy from feitian_sim.report.data.stored_run import StoredRun


def run_and_span(what: str) -> Callable[[Callable[..., Any]], Callable[..., Any]]:
    """Return a decorator that adds ``--run``, ``--from`` and ``--to``; ``what`` goes into the help text."""

    def decorate(command: Callable[..., Any]) -> Callable[..., Any]:
        for option in (
            click.option(
                "--to", "to_s", callback=_parse_time_bound, metavar="TIME", help=f"Only {what} up to this time: 20m."
            ),
            click.option(
                "--from", "from_s", callback=_parse_time_bound, metavar="TIME", help=f"Only {what} from this time on."
            ),
            click.option(
                "--run",
                type=click.IntRange(0),
                default=0,
                show_default=True,
                help="Which run, counted over all variants.",
            ),
        ):
            command = option(command)
        return command

    return decorate


def _parse_time_bound(context: click.Context, option: click.Parameter, text: str | None) -> float:
    if (seconds := parse_seconds(context, option, text)) is not None:
        return seconds
    return inf if option.name == "to_s" else 0.0


def open_in_browser(address: str) -> None:
    """Open ``address`` in a browser, but only if stdout is a terminal."""
    if sys.stdout.isatty() and not webbrowser.open(address):
        click.echo(f"no browser was found: open {address}", err=True)


@click.command("explore", cls=ResultsCommand, short_help="Inspect a run in the browser: racks, plots, events, stories.")
@click.argument("directory", type=click.Path(path_type=Path), metavar="DIR")
@run_and_span("the events")
@click.option("-o", "--output", type=click.Path(path_type=Path, dir_okay=False), help="Default: console.html in DIR.")
@click.option("--no-open", is_flag=True, help="Only write the file.")
def explore_command(directory: Path, run: int, from_s: float, to_s: float, output: Path | None, no_open: bool) -> None:
    """Write the console of the results folder DIR as one HTML file that works offline, and open it.

    It shows the racks of machines at any time of the run, the plots with the faults, the events, and the story of each
    machine, chunk, job, partition, request and alarm. The key ? on the page lists its keys.

    Disk use over time, CPU use and degraded chunks of single machines are recorded by feitian run FILE --set
    'cluster.sample_machines=["*"]', which leaves the digest as it is.
    """
    written = write_page(StoredRun(directory, run), output, from_s, to_s)
    for notice in written.notices:
        click.echo(f"note: {notice}", err=True)
    click.echo(shorten_path(written.path))
    if not no_open:
        open_in_browser(written.path.absolute().as_uri())
