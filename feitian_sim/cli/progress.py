"""Progress display on stderr: a status line on a terminal, periodic lines otherwise, nothing with --quiet."""

import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from operator import attrgetter
from time import monotonic

import click

from feitian_sim.cli.status_line import has_terminal, show_status
from feitian_sim.cli.untrusted_input import print_message
lazy from feitian_sim.experiments.runs.progress import ACTIVITY, Listener
lazy from feitian_sim.kernel.jit.compiled import set_compilation_listener

#: Shortest time between two lines without a terminal, so that logs of CI systems stay short.
_LINE_EVERY_S = 15.0
_COMPILING_NOTE = (
    "note: compiling the loops that this run needs, or waiting for another process that does; "
    "this takes up to a minute, once for this installation"
)
_COMPILING = "compiling (first use only)"


@contextmanager
def show_step(step: str, quiet: bool = False) -> Iterator[None]:
    """On a terminal, show a spinner, the elapsed time and ``step``, until the block reports another step or ends.

    Also say once that loops are being compiled. With ``quiet``, show nothing. Blocks must not be nested.
    """
    is_compiling = False
    has_printed_note = False

    def note_compilation(is_active: bool) -> None:
        nonlocal is_compiling, has_printed_note
        is_compiling = is_active
        if is_active and not has_printed_note:
            has_printed_note = True
            print_message(_COMPILING_NOTE)

    def describe() -> str:
        return f"{_COMPILING}; {ACTIVITY.step}" if is_compiling else str(ACTIVITY)

    if quiet:
        yield
        return
    ACTIVITY.step = step
    set_compilation_listener(note_compilation)
    try:
        with show_status(describe, _get_start_s()) if has_terminal() else nullcontext():
            yield
    finally:
        set_compilation_listener(None)


def _get_start_s() -> float:
    """Return when the command first showed a step, so that the elapsed time continues from one block to the next."""
    context = click.get_current_context(silent=True)
    now_s = time.monotonic()
    return now_s if context is None else float(context.meta.setdefault("feitian.started_s", now_s))


@contextmanager
def open_progress_listener[P](
    quiet: bool, describe: Callable[[P], tuple[float, str]], first_step: str, every_s: float = _LINE_EVERY_S
) -> Iterator[Callable[[P], None] | None]:
    """Yield a listener that shows progress while the block runs, or None with ``quiet``.

    ``describe`` returns the fraction done and a label. Without a terminal, lines are at least ``every_s`` apart.
    """
    last_s = monotonic()
    is_terminal = has_terminal()

    def show(progress: P) -> None:
        nonlocal last_s
        if message := getattr(progress, "message", ""):
            print_message(message)
        elif is_terminal:
            _, ACTIVITY.step = describe(progress)
        elif monotonic() - last_s >= every_s:
            last_s = monotonic()
            share, label = describe(progress)
            click.echo(f"{share:4.0%}  {label}" if every_s else label, err=True)

    with show_step(first_step, quiet):
        yield None if quiet else show


def show_progress(
    quiet: bool, every_s: float | None = None, first_step: str = "loading the scenario"
) -> AbstractContextManager[Listener | None]:
    """Show the simulated time of a run, or the finished runs of a study."""
    describe = attrgetter("done_ratio", "label")
    return open_progress_listener(quiet, describe, first_step, _LINE_EVERY_S if every_s is None else every_s)
