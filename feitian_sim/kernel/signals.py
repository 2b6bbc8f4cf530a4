"""Deferral of Ctrl-C and SIGTERM, for code that must not be interrupted at an arbitrary point."""

import signal
import threading  # noqa: TID251 (only the main thread has signal handlers)
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType

SIGNALS = (signal.SIGINT, signal.SIGTERM)


@contextmanager
def defer_signals() -> Iterator[Callable[[], None]]:
    """Delay SIGINT and SIGTERM until the end of the block, or until it calls the function that is yielded."""
    if threading.current_thread() is not threading.main_thread():
        yield lambda: None
        return
    held: list[tuple[int, FrameType | None]] = []
    before = {number: signal.signal(number, lambda n, frame: held.append((n, frame))) for number in SIGNALS}

    def deliver() -> None:
        while held:
            arrived, frame = held.pop(0)
            handler = before[signal.Signals(arrived)]
            if callable(handler):
                handler(arrived, frame)
            elif handler == signal.SIG_DFL:
                signal.signal(arrived, signal.SIG_DFL)
                signal.raise_signal(arrived)

    try:
        yield deliver
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
        deliver()
