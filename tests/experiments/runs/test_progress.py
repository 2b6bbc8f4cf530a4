"""Progress reports where an experiment stands."""

import pytest

from feitian_sim.experiments.runs.progress import Progress, ProgressReporter
from tests.support.timing import FakeClock


def test_finished_runs_count() -> None:
    received: list[Progress] = []
    reporter = ProgressReporter(received.append, runs=2, duration_s=10.0)
    reporter.notify(0, 10.0, last=True)
    reporter.notify(1, 5.0, last=True)
    assert "run 2 of 2" in received[1].label
    assert [progress.done_ratio for progress in received] == [0.5, 0.75]


def test_what_is_fresh_is_not_reported_again(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = FakeClock()
    monkeypatch.setattr("feitian_sim.experiments.runs.progress.monotonic", clock)
    received: list[Progress] = []
    reporter = ProgressReporter(received.append, runs=1, duration_s=1.0)
    for _ in range(1000):
        reporter.notify(0, 0.5)
    assert len(received) == 1
    clock.now_s += 1
    reporter.notify(0, 0.6)
    assert len(received) == 2
