"""Progress display on stderr: a bar on a terminal, periodic lines otherwise, nothing with --quiet."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

import click

from feitian_sim.cli.output import quantity

if TYPE_CHECKING:
    from feitian_sim.experiments.runs.progress import Listener, Progress
    from feitian_sim.experiments.studies.sweep import StudyProgress

#: Shortest time between two lines without a terminal, so that logs of CI systems stay short.
_LINE_EVERY_S = 15.0


@contextmanager
def shown_progress(quiet: bool) -> Iterator[Listener | None]:
    """A listener that shows progress while the block runs."""
    if quiet:
        yield None
    elif sys.stderr.isatty():
        with _bar() as (bar, task):
            yield lambda progress: bar.update(
                task, completed=progress.done_ratio, description=_format(progress), refresh=True
            )
    else:
        yield _Lines().notify


@contextmanager
def run_progress_listener(quiet: bool) -> Iterator[Callable[[StudyProgress], None] | None]:
    """Yield a listener that shows a sweep's finished runs: a bar on a terminal, otherwise a line per run."""
    if quiet:
        yield None
    elif sys.stderr.isatty():
        with _bar() as (bar, task):
            yield lambda reported: bar.update(
                task, completed=reported.done / reported.runs, description=_format_runs(reported), refresh=True
            )
    else:
        yield lambda reported: click.echo(_format_runs(reported), err=True)


@contextmanager
def bar_or_lines(quiet: bool) -> Iterator[Callable[[float, str, float], None] | None]:
    """Yield a progress callback that takes the fraction done, a label and the elapsed seconds.

    It draws a bar on a terminal and prints lines otherwise. With ``quiet``, None is yielded instead.
    """
    if quiet:
        yield None
    elif sys.stderr.isatty():
        with _bar() as (bar, task):
            yield lambda share, words, _: bar.update(task, completed=share, description=words, refresh=True)
    else:
        last_s = [0.0]

        def line(share: float, text: str, elapsed_s: float) -> None:
            if elapsed_s - last_s[0] >= _LINE_EVERY_S:
                last_s[0] = elapsed_s
                click.echo(f"{share:4.0%}  {text}", err=True)

        yield line


def _format_runs(reported: StudyProgress) -> str:
    left = f", {quantity(max(reported.left_s, 1.0), 's')} left" if reported.done < reported.runs else ""
    return f"{reported.done} of {reported.runs} runs{left}"


class _Lines:
    def __init__(self) -> None:
        self._last_s = 0.0

    def notify(self, progress: Progress) -> None:
        if progress.elapsed_s - self._last_s < _LINE_EVERY_S:
            return
        self._last_s = progress.elapsed_s
        click.echo(f"{progress.done_ratio:4.0%}  {_format(progress)}", err=True)


@contextmanager
def _bar() -> Iterator[Any]:
    from rich.console import Console
    from rich.progress import BarColumn, TaskProgressColumn, TextColumn
    from rich.progress import Progress as Bar

    columns = (BarColumn(bar_width=30), TaskProgressColumn(), TextColumn("{task.description}"))
    with Bar(*columns, console=Console(stderr=True), transient=True, auto_refresh=False) as bar:
        yield bar, bar.add_task("", total=1.0)


def _format(progress: Progress) -> str:
    run = f"run {progress.run + 1} of {progress.runs}, " if progress.runs > 1 else ""
    left = "" if progress.remaining_s is None else f", {quantity(max(progress.remaining_s, 1.0), 's')} left"
    return (
        f"{run}{quantity(progress.sim_s, 's')} of {quantity(progress.duration_s, 's')} simulated, "
        f"{progress.events_per_s:,.0f} events/s{left}"
    )
