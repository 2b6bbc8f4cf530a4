"""``feitian report``: draws the figures and the HTML report of existing results."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from feitian_sim.cli import options
from feitian_sim.cli.progress import showing_step
from feitian_sim.cli.untrusted_input import ResultsCommand, print_message

if TYPE_CHECKING:
    from collections.abc import Callable

FORMATS = ("svg", "pdf", "png")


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
def report_command(
    directories: tuple[Path, ...], figures_only: bool, formats: tuple[str, ...], width_in: float | None
) -> None:
    """Write report.html, all figures and a run's console.html into each results folder DIR."""
    from feitian_sim.report.render import render, report

    for directory in directories:
        draw_figures = partial(render, formats=formats or FORMATS, width_in=width_in)
        draw = draw_figures if figures_only or formats or width_in else report
        _draw(directory, draw, listed_formats=formats or ("html", "svg"))


def _draw(directory: Path, draw: Callable[[Path], list[Path]], listed_formats: tuple[str, ...]) -> None:
    from feitian_sim.cli.output import shown_path
    from feitian_sim.experiments.results.store import locate, wrapping_os_errors
    from feitian_sim.report.figures.study.catalogue import no_figure_reason

    folder = locate(directory)
    with wrapping_os_errors(folder), showing_step(f"drawing the figures of {shown_path(folder)}"):
        paths = draw(folder)
    for path in paths:
        if path.suffix.removeprefix(".") in listed_formats:
            click.echo(shown_path(path))
    if reason := no_figure_reason(folder) if paths else "no fact has data for a figure":
        print_message(f"{shown_path(folder)}: no figures: {reason}")
