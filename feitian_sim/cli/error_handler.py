"""Error handler: turns an error into a message and an exit code; the only place where the command catches errors."""

import platform
import sys
import traceback
from collections.abc import Callable
from contextlib import redirect_stderr, redirect_stdout
from typing import TextIO, cast

import click

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.untrusted_input import PrintableStream, discard_output, print_message
lazy from feitian_sim.cli.version import format_version
lazy from feitian_sim.kernel.errors import EnvironmentFailure, FeitianError, InvariantError, ScenarioError
lazy from feitian_sim.kernel.shell import format_command


def run_and_report_errors(work: Callable[[], object], *, debug: bool) -> ExitCode:
    """Run ``work`` and report errors. ``work`` may return an ExitCode; any other value counts as success."""
    # On a terminal the status line moves the cursor; messages there use print_message.
    stderr = sys.stderr if sys.stderr.isatty() else cast("TextIO", PrintableStream(sys.stderr))
    with redirect_stdout(cast("TextIO", PrintableStream(sys.stdout))), redirect_stderr(stderr):
        return _report_errors(work, debug)


def _report_errors(work: Callable[[], object], debug: bool) -> ExitCode:
    try:
        outcome = work()
        sys.stdout.flush()
        return outcome if isinstance(outcome, ExitCode) else ExitCode.DONE
    except click.exceptions.Exit as error:
        return ExitCode(error.exit_code)
    except click.Abort as error:
        # Click raises this from the KeyboardInterrupt that it caught.
        cause = error.__cause__
        return _report_interruption(cause if isinstance(cause, KeyboardInterrupt) else KeyboardInterrupt())
    except click.ClickException as error:
        error.show()
        return ExitCode.REJECTED
    except BrokenPipeError:
        return _on_pipe_closed()
    except SystemExit as error:
        # Click ends the process itself when it writes to a closed pipe.
        if isinstance(error.__context__, BrokenPipeError):
            return _on_pipe_closed()
        raise
    except KeyboardInterrupt as error:
        return _report_interruption(error)
    except Exception as error:
        if debug:
            traceback.print_exc()
        return explain_error(error)


def explain_error(error: Exception) -> ExitCode:
    """Explain an error on stderr: errors of this package by their message, all others as a bug report."""
    notes = getattr(error, "__notes__", ())
    if isinstance(error, InvariantError):
        print_stderr("; ".join([f"an invariant was violated: {error}", *notes]))
        return ExitCode.FAILED
    if isinstance(error, ScenarioError):
        print_message("\n".join([str(error), *notes]))
        return ExitCode.REJECTED
    if isinstance(error, EnvironmentFailure):
        print_stderr("; ".join([str(error), *notes]))
        return ExitCode.REJECTED
    if isinstance(error, MemoryError):
        advice = "not enough memory for this scenario: make it smaller, and see `feitian estimate FILE`"
        print_stderr("; ".join([advice, *notes]))
        return ExitCode.REJECTED
    if isinstance(error, FeitianError):
        print_stderr(str(error))
        return ExitCode.INTERNAL
    _report_bug(error)
    return ExitCode.INTERNAL


def print_stderr(message: str) -> None:
    """Print a message to the user on stderr."""
    print_message(f"feitian: {message}")


def _report_bug(error: Exception) -> None:
    frames = traceback.extract_tb(error.__traceback__)
    ours = [frame for frame in frames if "feitian_sim" in frame.filename]
    where = ours[-1] if ours else frames[-1]
    place = where.filename[where.filename.rfind("feitian_sim") :] if ours else where.filename
    notes = "".join(f"  note     {note}\n" for note in getattr(error, "__notes__", ()))
    click.echo(
        "feitian: internal error: this is a bug in feitian. Please report it with these lines:\n"
        f"  error    {type(error).__name__}: {error}\n"
        f"  at       {place}:{where.lineno} in {where.name}\n"
        f"  version  {format_version()}, Python {platform.python_version()}, {platform.platform()}\n"
        f"  command  {format_command('feitian', *sys.argv[1:])}\n"
        f"{notes}"
        "Run the command again with --debug for the whole traceback.",
        err=True,
    )


def _report_interruption(error: KeyboardInterrupt) -> ExitCode:
    terminated = type(error).__name__ == "Terminated"
    notes = [str(note) for note in getattr(error, "__notes__", ())]
    print_stderr("; ".join(["stopped by SIGTERM" if terminated else "interrupted", *notes]))
    return ExitCode.TERMINATED if terminated else ExitCode.INTERRUPTED


def _on_pipe_closed() -> ExitCode:
    # The pipe was opened as a file (`-o /dev/stdout | head`).
    discard_output(sys.stdout)
    return ExitCode.DONE
