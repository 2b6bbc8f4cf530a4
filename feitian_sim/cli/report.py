"""``feitian report``: draws the figures and the HTML report of existing results."""

from collections.abc import Callable
from functools import partial
from pathlib import Path

import click

from feitian_sim.cli import options
from feitian_sim.cli.progress import show_step
from feitian_sim.cli.untrusted_input import ResultsCommand, print_message
lazy from feitian_sim.cli.output import shorten_path
lazy from feitian_sim.experiments.kinds import read_study_kind
lazy from feitian_sim.experiments.results.store import locate, wrap_os_errors
lazy from feitian_sim.report.figures.drawing.builder import Layout
lazy from feitian_sim.report.figures.drawing.fonts import note_missing_characters
lazy from feitian_sim.report.figures.study.catalogue import explain_missing_figure
lazy from feitian_sim.report.render import render, report

FORMATS = ("svg", "pdf", "png")
_KINDS_OVER_TIME = ("run", "sweep", "compare")


@click.command("report", cls=ResultsCommand, short_help="Draw the figures and the HTML page of results again.")
@options.directories
@click.option("--figures-only", is_flag=True, help="Write only the figures, as SVG, PDF and PNG, and their data as CSV.")
@click.option(
    "--format",
    "formats",
    multiple=True,
    type=click.Choice(FORMATS),
    help="Only this format; implies --figures-only. Repeatable.",
)
@click.option(
    "--width",
    "width_in",
    type=click.FloatRange(2, 20),
    metavar="INCHES",
    help="The width of the figures, such as 3.3; implies --figures-only.",
)
@click.option(
    "--from",
    "start_s",
    callback=options.parse_seconds,
    metavar="TIME",
    help="The start of the time axes, such as 30s; implies --figures-only.",
)
@click.option(
    "--to",
    "end_s",
    callback=options.parse_seconds,
    metavar="TIME",
    help="The end of the time axes; implies --figures-only. Default: soon after the last activity.",
)
@click.option(
    "--bin",
    "bin_s",
    callback=options.parse_seconds,
    metavar="TIME",
    help="The width of the bins of rates and percentiles, such as 500ms; implies --figures-only.",
)
def report_command(
    directories: tuple[Path, ...],
    figures_only: bool,
    formats: tuple[str, ...],
    width_in: float | None,
    start_s: float | None,
    end_s: float | None,
    bin_s: float | None,
) -> None:
    """Write report.html, all figures and a run's console.html into each results folder DIR."""
    if bin_s == 0:
        raise click.UsageError("--bin is 0: give a positive time, such as 500ms")
    if end_s is not None and end_s <= (start_s or 0.0):
        raise click.UsageError(f"--to is {end_s:g}s: give a time after the start of the axes, {start_s or 0:g}s")
    layout = Layout(start_s=start_s, end_s=end_s, bin_s=bin_s)
    has_times = layout != Layout()
    draw_figures = partial(render, formats=formats or FORMATS, width_in=width_in)
    draw = draw_figures if figures_only or formats or width_in or has_times else report
    with layout.activate(), note_missing_characters():
        for directory in directories:
            if has_times:
                _check_has_time_axes(directory)
            _draw(directory, draw, listed_formats=formats or ("html", "svg"))


def _check_has_time_axes(directory: Path) -> None:
    if read_study_kind(locate(directory)).name not in _KINDS_OVER_TIME:
        raise click.UsageError(f"{directory} has no figure over simulated time: leave out --from, --to and --bin")


def _draw(directory: Path, draw: Callable[[Path], list[Path]], listed_formats: tuple[str, ...]) -> None:
    folder = locate(directory)
    with wrap_os_errors(folder), show_step(f"drawing the figures of {shorten_path(folder)}"):
        paths = draw(folder)
    for path in paths:
        if path.suffix.removeprefix(".") in listed_formats:
            click.echo(shorten_path(path))
    if reason := explain_missing_figure(folder) if paths else "no fact has data for a figure":
        print_message(f"{shorten_path(folder)}: no figures: {reason}")
