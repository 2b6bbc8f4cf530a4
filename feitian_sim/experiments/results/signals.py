"""Signal handling: Ctrl-C and SIGTERM end a run at once, except while its results are written or moved into place.

Both are raised as KeyboardInterrupt (SIGTERM as its subclass :class:`Terminated`), which no handler in this package
swallows. A simulated process may still swallow an exception, so the signal is also remembered and checked between events.
"""

import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType

from feitian_sim.kernel.signals import SIGNALS

_requested: list[int] = []


class Terminated(KeyboardInterrupt):
    """SIGTERM arrived."""


@contextmanager
def raise_on_signals() -> Iterator[None]:
    """Make SIGTERM raise Terminated and Ctrl-C raise KeyboardInterrupt inside the block (main thread only)."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    _requested.clear()
    before = {number: signal.signal(number, _interrupt) for number in SIGNALS}
    # Python prints and drops an exception in a destructor. The signal is remembered, so nothing needs to be printed.
    hook = sys.unraisablehook
    sys.unraisablehook = lambda dropped: None if issubclass(dropped.exc_type, KeyboardInterrupt) else hook(dropped)
    try:
        yield
    finally:
        sys.unraisablehook = hook
        for number, handler in before.items():
            signal.signal(number, handler)
        _requested.clear()


def raise_if_requested() -> None:
    """Raise the exception for a signal received earlier, in case simulated code swallowed it."""
    if _requested:
        raise _create_interrupt(_requested[0])


def _interrupt(number: int, frame: FrameType | None) -> None:
    _requested.append(number)
    raise _create_interrupt(number)


def _create_interrupt(number: int) -> KeyboardInterrupt:
    return Terminated("SIGTERM") if number == signal.SIGTERM else KeyboardInterrupt("Ctrl-C")
