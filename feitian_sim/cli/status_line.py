"""The last line of a terminal while a command works: a spinner, the elapsed time and the current step.

A thread draws the line, so the line also moves while the main thread compiles or waits. The thread reads no state of a
simulation, and no process is forked from this one: workers come from a fork server.
"""

import io
import os
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, redirect_stderr, redirect_stdout, suppress
from itertools import cycle
from time import monotonic
from typing import TextIO, cast

from feitian_sim.cli.untrusted_input import escape_control_characters

#: The time between two frames, and before the first: a short command shows none.
_FRAME_S = 0.2
_SPINNER = "⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏"
_ASCII_SPINNER = "|/-\\"
_ERASE_LINE = "\r\x1b[K"
_DEFAULT_COLUMNS = 80


def has_terminal() -> bool:
    """Return whether stderr is a terminal that can erase a line."""
    return sys.stderr.isatty() and os.environ.get("TERM") != "dumb"


@contextmanager
def show_status(describe: Callable[[], str], started_s: float) -> Iterator[None]:
    """Show the text that ``describe`` returns on stderr, with the time since ``started_s`` on the monotonic clock.

    Whatever the block prints appears above the line. The line is erased when the block ends.
    """
    line = _StatusLine(sys.stderr, describe, started_s)
    thread = threading.Thread(target=line.draw_until_closed, name="status line", daemon=True)
    with ExitStack() as stack:
        stack.enter_context(redirect_stderr(cast("TextIO", _SharedStream(sys.stderr, line))))
        if sys.stdout.isatty():
            stack.enter_context(redirect_stdout(cast("TextIO", _SharedStream(sys.stdout, line))))
        stack.callback(line.close)
        thread.start()
        yield


class _StatusLine:
    """Draws and erases the line. A lock keeps the frames apart from other output."""

    def __init__(self, terminal: TextIO, describe: Callable[[], str], started_s: float) -> None:
        self._terminal = terminal
        self._describe = describe
        self._started_s = started_s
        self._lock = threading.RLock()
        self._closed = threading.Event()
        self._is_drawn = False
        #: Whether other output has begun a line, which a frame would overwrite.
        self._is_within_line = False

    def draw_until_closed(self) -> None:
        is_unicode = (self._terminal.encoding or "").lower().startswith("utf")
        frames = cycle(_SPINNER if is_unicode else _ASCII_SPINNER)
        # The terminal may be closed while the command continues.
        with suppress(OSError):
            while not self._closed.wait(_FRAME_S):
                self._draw(next(frames))

    def write_above(self, stream: TextIO, text: str) -> None:
        with self._lock:
            self._erase()
            stream.write(text)
            stream.flush()
            if text:
                self._is_within_line = not text.endswith("\n")

    def close(self) -> None:
        self._closed.set()
        with self._lock, suppress(OSError):
            self._erase()

    def _draw(self, frame: str) -> None:
        minutes, seconds = divmod(int(monotonic() - self._started_s), 60)
        step = " ".join(escape_control_characters(self._describe()).split())
        # A line that wraps could not be erased.
        text = f"{frame} {minutes}:{seconds:02} {step}"[: self._count_columns() - 1]
        with self._lock:
            if not self._closed.is_set() and not self._is_within_line:
                self._is_drawn = True
                self._terminal.write(_ERASE_LINE + text)
                self._terminal.flush()

    def _erase(self) -> None:
        if self._is_drawn:
            self._terminal.write(_ERASE_LINE)
            self._terminal.flush()
            self._is_drawn = False

    def _count_columns(self) -> int:
        try:
            return os.get_terminal_size(self._terminal.fileno()).columns or _DEFAULT_COLUMNS
        except OSError:
            return _DEFAULT_COLUMNS


class _SharedStream(io.TextIOBase):
    """A stream to the terminal that has the status line."""

    encoding = "utf-8"
    errors = "strict"

    def __init__(self, stream: TextIO, line: _StatusLine) -> None:
        self._stream = stream
        self._line = line

    def write(self, text: str) -> int:
        self._line.write_above(self._stream, text)
        return len(text)

    def isatty(self) -> bool:
        return True

    def fileno(self) -> int:
        return self._stream.fileno()
