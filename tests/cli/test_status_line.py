"""In a terminal, a long command shows that it is alive, even while its main thread reports nothing."""

import io
import sys
import threading

import click
import pytest

from feitian_sim.cli import status_line
from feitian_sim.cli.progress import show_progress, show_step
from feitian_sim.cli.untrusted_input import PrintableStream
from feitian_sim.experiments.runs.progress import Progress
from feitian_sim.kernel.jit.compiled import report_compilation
from tests.support.timing import HANG_TIMEOUT_S

ERASE = "\r\x1b[K"


class Terminal(io.StringIO):
    """Records what is written, and lets a test wait for it."""

    def __init__(self) -> None:
        super().__init__()
        self._written = threading.Condition()

    def isatty(self) -> bool:
        return True

    def write(self, text: str) -> int:
        with self._written:
            self._written.notify_all()
            return super().write(text)

    def wait_for_frames(self, text: str, count: int = 1) -> None:
        def is_shown() -> bool:
            return len({frame for frame in self.getvalue().split(ERASE) if text in frame}) >= count

        with self._written:
            assert self._written.wait_for(is_shown, HANG_TIMEOUT_S), self.getvalue()


def attach_terminal(monkeypatch: pytest.MonkeyPatch) -> Terminal:
    terminal = Terminal()
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(sys, "stderr", terminal)
    monkeypatch.setattr(status_line, "_FRAME_S", 0.001)
    return terminal


def test_the_line_moves_while_the_main_thread_compiles(monkeypatch: pytest.MonkeyPatch) -> None:
    terminal = attach_terminal(monkeypatch)
    with show_progress(quiet=False) as listener:
        report_compilation(True)
        terminal.wait_for_frames("compiling (first use only)", count=3)
        report_compilation(False)
        listener(Progress(run=1, runs=8, sim_s=5.0, duration_s=10.0))
        terminal.wait_for_frames("run 2 of 8")
    assert "compiling" not in terminal.getvalue().split(ERASE)[-2]


def test_the_line_has_the_elapsed_time(monkeypatch: pytest.MonkeyPatch) -> None:
    terminal = attach_terminal(monkeypatch)
    monkeypatch.setattr(status_line, "monotonic", lambda: 175.0)
    with status_line.show_status(lambda: "working", started_s=100.0):
        terminal.wait_for_frames("1:15 working")


def test_a_message_and_an_interruption_erase_the_line(monkeypatch: pytest.MonkeyPatch) -> None:
    terminal = attach_terminal(monkeypatch)

    def work() -> None:
        terminal.wait_for_frames("working")
        click.echo("warning: something", err=True)
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt), show_step("working"):
        work()
    assert "warning: something\n" in terminal.getvalue().split(ERASE)
    assert terminal.getvalue().endswith((ERASE, "\n"))


@pytest.mark.parametrize(("quiet", "is_terminal"), [(True, True), (False, False)])
def test_there_is_no_line_with_quiet_or_in_a_log(quiet: bool, is_terminal: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    terminal = attach_terminal(monkeypatch)
    monkeypatch.setattr(terminal, "isatty", lambda: is_terminal)
    monkeypatch.setattr("feitian_sim.cli.progress.show_status", lambda *_: pytest.fail("a line is shown"))
    with show_step("working", quiet):
        pass
    assert ERASE not in terminal.getvalue()


def test_a_terminal_gets_the_styles_of_a_report_but_no_other_escape_sequence() -> None:
    terminal = Terminal()
    PrintableStream(terminal).write("\x1b[1;31mfailed\x1b[0m\x1b[8m\x1b]52;c;")
    assert terminal.getvalue() == "\x1b[1;31mfailed\x1b[0m\\u001b[8m\\u001b]52;c;"
