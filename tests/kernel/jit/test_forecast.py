"""A loop is compiled only if the rest of its work would take longer. The clock and the compiler are fakes."""

from collections.abc import Iterable

import pytest

from feitian_sim.kernel.jit import compiled
from feitian_sim.kernel.jit import forecast as compiled_work
from feitian_sim.kernel.jit.forecast import start_task, track_run

COMPILE_S = 10.0
CALLS = 100


class FakeLoop:
    """A loop that takes as long as its argument says, and records the work after which it is compiled."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, *, steady: bool = False, compile_s: float = COMPILE_S) -> None:
        self.interpreted_s = 0.0
        self.is_compiled = False
        self._loop = compiled._Loop(self._work, lambda cpu_s: cpu_s * 1e6, frequent=False, steady=steady)
        monkeypatch.setattr(compiled, "thread_time", lambda: self.interpreted_s)
        monkeypatch.setattr(compiled, "_estimate_compile_s", lambda _: compile_s)
        monkeypatch.setattr(self._loop, "_locate_marker", lambda _: None)
        monkeypatch.setattr(self._loop, "_switch", self._switch)

    def _work(self, cpu_s: float) -> None:
        self.interpreted_s += cpu_s

    def _switch(self, _arguments) -> None:
        self.is_compiled = True
        self._loop._entry = lambda _: None

    def run(self, cpu_s: float, calls: Iterable[int] = range(CALLS)) -> None:
        """Simulate a run of ``CALLS`` steps, with ``cpu_s`` of work in those of ``calls``."""
        calls = list(calls)
        for call in calls:
            with track_run(lambda call=call: call / CALLS):
                self._loop.call((cpu_s / len(calls),))

    def run_batch(self, runs: int, cpu_s: float) -> None:
        for later in reversed(range(runs)):
            start_task(later)
            self.run(cpu_s)


@pytest.fixture(autouse=True)
def _new_process(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(compiled, "_process", compiled._Process("auto", has_started_numba=True))
    monkeypatch.setattr(compiled_work, "_position", compiled_work._Position())


def test_a_study_does_not_compile_for_its_last_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    loop = FakeLoop(monkeypatch, steady=True)
    loop.run_batch(11, 0.09 * COMPILE_S)
    assert not loop.is_compiled
    loop = FakeLoop(monkeypatch, steady=True)
    for later, share in ((2, 0.3), (1, 0.3), (0, 0.6)):
        start_task(later)
        loop.run(share * COMPILE_S)
    assert not loop.is_compiled


def test_a_long_study_compiles_in_its_first_run(monkeypatch: pytest.MonkeyPatch) -> None:
    loop = FakeLoop(monkeypatch)
    loop.run_batch(30, 0.1 * COMPILE_S)
    assert loop.interpreted_s < 0.1 * COMPILE_S


def test_a_long_run_compiles_a_steady_loop_early(monkeypatch: pytest.MonkeyPatch) -> None:
    loop = FakeLoop(monkeypatch, steady=True)
    loop.run(3 * COMPILE_S)
    assert loop.interpreted_s < 0.15 * COMPILE_S


def test_a_short_burst_is_not_extrapolated_to_the_whole_run(monkeypatch: pytest.MonkeyPatch) -> None:
    loop = FakeLoop(monkeypatch)
    loop.run(0.8 * COMPILE_S, range(5, 10))
    assert not loop.is_compiled


def test_heavy_work_at_the_end_of_a_run_is_compiled(monkeypatch: pytest.MonkeyPatch) -> None:
    loop = FakeLoop(monkeypatch)
    loop.run(5 * COMPILE_S, range(90, 100))
    assert loop.interpreted_s <= COMPILE_S


def test_a_search_of_many_small_batches_compiles(monkeypatch: pytest.MonkeyPatch) -> None:
    loop = FakeLoop(monkeypatch)
    for _ in range(15):
        loop.run_batch(1, 0.1 * COMPILE_S)
    assert loop.interpreted_s <= COMPILE_S


@pytest.mark.parametrize("invested_s", [0.0, 10.0])
def test_a_small_loop_is_compiled_for_later_runs_after_a_large_one(invested_s, monkeypatch: pytest.MonkeyPatch) -> None:
    compiled._process.invested_s = invested_s
    loop = FakeLoop(monkeypatch, compile_s=1.0)
    loop.run(0.5)
    assert loop.is_compiled == (invested_s > 0)


@pytest.mark.parametrize(("cpu_s", "is_loaded"), [(0.6, False), (3.0, True)])
def test_cached_code_is_loaded_only_if_that_repays_the_start_of_numba(
    monkeypatch: pytest.MonkeyPatch, cpu_s: float, is_loaded: bool
) -> None:
    monkeypatch.setattr(compiled, "_process", compiled._Process("auto"))
    monkeypatch.setattr(compiled._Loop, "_is_cached", lambda *_: True)
    loop = FakeLoop(monkeypatch)
    loop.run(cpu_s)
    assert loop.is_compiled == is_loaded
