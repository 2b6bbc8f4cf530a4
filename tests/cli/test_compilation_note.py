"""Progress says once that loops are being compiled, also if a worker compiles them."""

import sys

import pytest

from feitian_sim.cli.progress import show_progress
from feitian_sim.experiments.runs.executors import SingleProcessPool, wait_for_any
from feitian_sim.kernel.jit.compiled import report_compilation

NOTE = "once for this installation"


@pytest.mark.parametrize("is_terminal", [False, True])
@pytest.mark.parametrize(("quiet", "count"), [(False, 1), (True, 0)])
def test_the_note_is_printed_once_unless_quiet(quiet, count, is_terminal, capsys, monkeypatch) -> None:
    monkeypatch.setattr(sys.stderr, "isatty", lambda: is_terminal)
    with show_progress(quiet):
        report_compilation(True)
        report_compilation(True)
    assert capsys.readouterr().err.count(NOTE) == count


@pytest.mark.slow
def test_the_parent_prints_the_note_for_a_worker(capsys) -> None:
    with show_progress(quiet=False), SingleProcessPool() as pool:
        future = pool.submit(report_compilation, True)
        future.result()
        wait_for_any([future])
        pool.submit(report_compilation, False).result()
        wait_for_any([future])
    assert NOTE in capsys.readouterr().err
