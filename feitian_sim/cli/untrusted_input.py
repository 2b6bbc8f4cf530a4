"""Handles untrusted input: terminal control characters in text, and damaged results folders."""

import io
import os
import re
import traceback
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, TextIO

import click

lazy from feitian_sim.kernel.errors import EnvironmentFailure, FeitianError

#: C0 and C1 control characters, except tab and line ends. A terminal executes them: OSC 52 writes to the clipboard.
_CONTROL = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]|\r(?!\n)")
#: The styles of a report on a terminal: reset, bold, dim, red, green and yellow. None of them can hide or move text.
_STYLE = re.compile(r"(\x1b\[(?:0|1|2|3[123])(?:;(?:1|2|3[123]))*m)")
#: An error that passed through one of these modules came from a simulation, whose input had been validated.
_SIMULATING = ("feitian_sim.experiments.runs.single_run", "feitian_sim.scenario.platform.wiring")


def escape_control_characters(text: str) -> str:
    """The text with control characters written as escapes, in a form that is also valid in a JSON string."""
    return _CONTROL.sub(lambda match: f"\\u{ord(match[0]):04x}", text)


def print_message(text: str) -> None:
    """Print a message on stderr with control characters escaped, since it may quote an untrusted file."""
    click.echo(escape_control_characters(text), err=True)


def discard_output(stream: TextIO) -> None:
    """Send a stream to the null device, so that no later write fails, nor Python's flush at exit."""
    with open(os.devnull, "wb") as nothing:
        os.dup2(nothing.fileno(), stream.fileno())


class PrintableStream(io.TextIOBase):
    """A text stream that applies :func:`escape_control_characters`, except to the styles of a report on a terminal.

    Once the reader has closed the pipe (``feitian run ... | head``), the output is discarded and the work continues.
    """

    encoding = "utf-8"
    errors = "strict"

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream

    def write(self, text: str) -> int:
        """Write the text, and return its length."""
        # Splitting puts the styles at the odd positions.
        parts = _STYLE.split(text) if self._stream.isatty() else [text]
        parts[::2] = map(escape_control_characters, parts[::2])
        try:
            self._stream.write("".join(parts))
        except BrokenPipeError:
            discard_output(self._stream)
        return len(text)

    def flush(self) -> None:
        """Flush the underlying stream."""
        try:
            self._stream.flush()
        except BrokenPipeError:
            discard_output(self._stream)

    def close(self) -> None:
        """Do nothing: the underlying stream belongs to the caller."""

    def isatty(self) -> bool:
        """Whether the underlying stream is a terminal."""
        return self._stream.isatty()

    def fileno(self) -> int:
        """The descriptor of the underlying stream."""
        return self._stream.fileno()


@contextmanager
def report_damaged_results(folders: Sequence[Path]) -> Iterator[None]:
    """Report an unexpected error in the block as EnvironmentFailure: a file in one of the folders is damaged.

    Any value in any file may be missing or of another type, and the hashes in the manifest prove nothing, because
    whoever changes a file can update them. Errors in a repeated simulation are still reported as bugs.
    """
    try:
        yield
    except FeitianError, click.ClickException, click.Abort, click.exceptions.Exit, BrokenPipeError, MemoryError:
        raise
    except Exception as error:
        if any(frame.f_globals.get("__name__") in _SIMULATING for frame, _ in traceback.walk_tb(error.__traceback__)):
            raise
        reason = str(error).partition("\n")[0][:200]
        raise EnvironmentFailure(
            f"{' or '.join(map(str, folders))} has a file that is damaged or from another version "
            f"({type(error).__name__}: {reason}): run the scenario again. If this version wrote the folder and it is "
            "unchanged, this is a bug in feitian: please report it with the output of --debug"
        ) from error


class ResultsCommand(click.Command):
    """A command whose path arguments are results folders; it runs inside :func:`report_damaged_results`."""

    def invoke(self, ctx: click.Context) -> Any:
        """Run the command."""
        given = next(ctx.params[str(param.name)] for param in self.params if isinstance(param, click.Argument))
        with report_damaged_results(given if isinstance(given, tuple) else [given]):
            return super().invoke(ctx)
