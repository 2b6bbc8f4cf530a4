"""Progress display on stderr: a bar on a terminal, periodic lines otherwise, nothing with --quiet."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from operator import attrgetter
from time import monotonic
from typing import TYPE_CHECKING, Any, TypeVar

import click

from feitian_sim.cli.untrusted_input import print_message, printable

if TYPE_CHECKING:
    from feitian_sim.experiments.runs.progress import Listener

#: Shortest time between two lines without a terminal, so that logs of CI systems stay short.
_LINE_EVERY_S = 15.0
_COMPILING_NOTE = "note: compiling the loops that this run needs, each once for this installation; about a minute"
_P = TypeVar("_P")


@contextmanager
def progress_listener(
    quiet: bool, describe: Callable[[_P], tuple[float, str]], every_s: float = _LINE_EVERY_S
) -> Iterator[Callable[[_P], None] | None]:
    """Yield a listener that shows progress while the block runs, or None with ``quiet``.

    ``describe`` returns the fraction done and a label. Without a terminal, lines are at least ``every_s`` apart.
    """
    last_s = monotonic()
    has_printed_note = False

    def print_line(progress: _P) -> None:
        nonlocal last_s
        if message := getattr(progress, "message", ""):
            print_message(message)
        elif monotonic() - last_s >= every_s:
            last_s = monotonic()
            share, label = describe(progress)
            click.echo(f"{share:4.0%}  {label}" if every_s else label, err=True)

    def update_bar(progress: _P) -> None:
        if message := getattr(progress, "message", ""):
            bar.console.out(printable(message), highlight=False)
            return
        share, label = describe(progress)
        bar.update(task, completed=share, description=label, refresh=True)

    def show_compilation() -> None:
        print_note_once(partial(bar.console.out, highlight=False))
        bar.update(task, description="compiling", refresh=True)

    def print_note_once(write: Callable[[str], None]) -> None:
        nonlocal has_printed_note
        if not has_printed_note:
            has_printed_note = True
            write(_COMPILING_NOTE)

    if quiet:
        yield None
    elif sys.stderr.isatty():
        with _bar() as (bar, task), _watching_compilation(show_compilation):
            yield update_bar
    else:
        with _watching_compilation(partial(print_note_once, print_message)):
            yield print_line


@contextmanager
def _watching_compilation(listener: Callable[[], None]) -> Iterator[None]:
    from feitian_sim.kernel.jit.compiled import set_compilation_listener

    set_compilation_listener(listener)
    try:
        yield
    finally:
        set_compilation_listener(None)


def shown_progress(quiet: bool, every_s: float | None = None) -> AbstractContextManager[Listener | None]:
    """Show the simulated time of a run, or the finished runs of a study."""
    return progress_listener(quiet, attrgetter("done_ratio", "label"), _LINE_EVERY_S if every_s is None else every_s)


@contextmanager
def _bar() -> Iterator[Any]:
    from rich.console import Console
    from rich.progress import BarColumn, TaskProgressColumn, TextColumn
    from rich.progress import Progress as Bar

    columns = (BarColumn(bar_width=30), TaskProgressColumn(), TextColumn("{task.description}", markup=False))
    with Bar(*columns, console=Console(stderr=True), transient=True, auto_refresh=False) as bar:
        yield bar, bar.add_task("", total=1.0)
