"""A few fixed cases of the fuzzer, its earlier findings, and a planted bug for each of its oracles."""

import gc
import math
import signal
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.experiments.answer.triggers import list_fault_windows
from feitian_sim.kernel.jit.compiled import set_compile_mode
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.pangu.batched.copies import loop
from feitian_sim.pangu.risk.cycles import _Sampler
from feitian_sim.scenario.platform.wiring import Platform, RunResult
from tests.support.timing import HANG_TIMEOUT_S, FakeClock
from tests.tools.fuzz import oracles
from tests.tools.fuzz.campaign import read_finding, write_finding
from tests.tools.fuzz.cases import Case, case_of, settled
from tests.tools.fuzz.oracles import Verdict, evaluate
from tests.tools.fuzz.shrinking import shrink

_FINDINGS = sorted(Path(__file__).with_name("findings").glob("*.yaml"))
_SCENARIO = {"name": "small", "duration": "2s", "cluster": {"racks": 1, "machines_per_rack": 1}}
_SMALL = Case(_SCENARIO, "run", ("--no-figures",))


@pytest.fixture(autouse=True)
def _without_cpu_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(oracles, "STUCK_CPU_S", HANG_TIMEOUT_S)
    monkeypatch.setattr(oracles, "CASE_CPU_S", HANG_TIMEOUT_S)


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> FakeClock:
    """The CPU clock of the oracles."""
    fake = FakeClock()
    monkeypatch.setattr(oracles, "process_time", fake)
    return fake


@pytest.mark.slow
@pytest.mark.parametrize("number", range(2))
def test_a_random_scenario_runs_or_is_rejected(number: int, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(oracles, "EVENT_CAP", 3000)
    case = settled(case_of(0, number, quick=True))
    verdict = evaluate(case)
    assert verdict.status != "finding", f"{verdict.cause}\n{verdict.detail}\n{case}"


@pytest.mark.slow
@pytest.mark.parametrize("file", _FINDINGS, ids=lambda file: file.stem)
def test_a_finding_stays_fixed(file: Path):
    """The head of each file says whether it must be accepted or rejected, and with which words."""
    status, _, words = file.read_text(encoding="utf-8").partition("# Expected: ")[2].splitlines()[0].partition(": ")
    verdict = evaluate(read_finding(file))
    assert (verdict.status, words in verdict.detail) == (status, True), verdict


def test_a_case_depends_only_on_its_seed_and_number():
    assert case_of(3, 1) == case_of(3, 1) != case_of(3, 2)


def _crash(platform: Platform) -> None:
    raise KeyError("planted")


def _loop_of_events(platform: Platform) -> None:
    platform.sim.call_later(0, _loop_of_events, platform)


def _loop_of_code(platform: Platform) -> None:
    oracles.process_time.now_s += 2 * oracles.STUCK_CPU_S
    while True:
        pass


@pytest.mark.slow
@pytest.mark.parametrize(
    ("plant", "cause"), [(_crash, "KeyError in"), (_loop_of_events, "time stands still"), (_loop_of_code, "no progress")]
)
@pytest.mark.usefixtures("clock")
def test_crashes_and_hangs_are_found(plant, cause: str, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(oracles, "STALL_EVENTS", 2000)
    monkeypatch.setattr(Platform, "_sample", plant)
    assert evaluate(_SMALL).cause.startswith(cause)


@pytest.mark.slow
def test_a_long_garbage_collection_is_no_hang(clock: FakeClock, monkeypatch: pytest.MonkeyPatch):
    class SlowGarbage:
        def __del__(self) -> None:
            clock.now_s += 2 * oracles.STUCK_CPU_S
            signal.raise_signal(signal.SIGPROF)

    def collect(platform: Platform) -> None:
        monkeypatch.setattr(Platform, "_sample", sample)
        cycle: list[object] = [SlowGarbage()]
        cycle.append(cycle)
        del cycle
        gc.collect(0)
        signal.raise_signal(signal.SIGPROF)

    sample = Platform._sample
    monkeypatch.setattr(Platform, "_sample", collect)
    assert evaluate(_SMALL).status == "accepted"


@pytest.mark.slow
@pytest.mark.parametrize(("ticks", "status"), [(1, "accepted"), (5, "finding")])
def test_slow_batched_copies_are_a_hang_only_if_their_clock_stands(
    ticks: int, status: str, clock: FakeClock, monkeypatch: pytest.MonkeyPatch
):
    def note_waits_slowly(copies) -> None:
        for _ in range(ticks):
            clock.now_s += oracles.STUCK_CPU_S / 3
            signal.raise_signal(signal.SIGPROF)
        note_waits(copies)

    note_waits = loop._note_waits
    monkeypatch.setattr(loop, "_note_waits", note_waits_slowly)
    monkeypatch.setattr(oracles, "CASE_CPU_S", math.inf)
    scenario = {
        "name": "repair",
        "duration": "1h",
        "cluster": {"racks": 4, "machines_per_rack": 1},
        "pangu": {"model": "batched", "dataset": {"bytes": "4GiB"}},
        "faults": [{"kind": "machine-loss", "at": "1m", "target": {"machine": "r3/m0"}}],
    }
    with set_compile_mode("never"):
        assert evaluate(Case(scenario, "run", ("--no-figures",))).status == status


def test_a_run_that_advances_at_the_cap_is_no_hang(monkeypatch: pytest.MonkeyPatch):
    def tick(platform: Platform) -> None:
        platform.sim.call_later(1, tick, platform)

    monkeypatch.setattr(Platform, "_sample", tick)
    assert evaluate(_SMALL) == Verdict("accepted", capped=True)


def test_an_impossible_metric_is_found(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(RunResult, "metrics", {"hardware.machine_crashes_count": -1.0})
    assert evaluate(_SMALL).cause == "metric hardware.machine_crashes_count"


def test_a_resolved_file_that_describes_another_run_is_found(monkeypatch: pytest.MonkeyPatch):
    load = oracles.load
    monkeypatch.setattr(oracles, "load", lambda file, data: load(file, seed=5, data=data))
    requests = {"kind": "requests", "arrival": {"kind": "poisson", "rate": "9/s"}, "service": "1ms"}
    case = Case(_SCENARIO | {"load": [requests]}, "run", ("--no-figures",))
    assert evaluate(case).cause == "the resolved file gives another digest"


def test_a_finding_is_shrunk_to_its_cause_and_can_be_read_again(tmp_path: Path):
    def run(case: Case) -> Verdict:
        return Verdict("finding", "planted") if {"b": 2} in case.scenario.get("load", ()) else Verdict("accepted")

    case = Case({"seed": 1, "load": [{"a": 1}, {"b": 2}, {"c": 3}]}, "compare", ("--vary", "load[0].b=1,2"))
    smaller, verdict = shrink(case, run(case), math.inf, run)
    assert smaller.scenario == {"load": [{"b": 2}]}
    write_finding(tmp_path / "finding.yaml", smaller, verdict)
    assert read_finding(tmp_path / "finding.yaml") == smaller


@pytest.mark.slow
def test_many_faults_are_matched_with_their_ends_without_getting_stuck():
    """Comparing each of 100,000 starts with each end took 10^10 steps."""
    starts_s = np.arange(100_000.0)
    names = dict.fromkeys(("fault", "kind", "target"), np.full(len(starts_s), "x", dtype=object))
    tables = {"faults.started": names | {"time_s": starts_s}, "faults.ended": names | {"time_s": starts_s + 0.5}}
    windows = list_fault_windows(Tables(lambda kind: tables.get(kind, {}), duration_s=1e6, warmup_s=0), 1e6)
    assert [window.end_s for window in windows] == list(starts_s + 0.5)


@pytest.mark.slow
def test_long_failure_biasing_is_abandoned_and_a_stuck_batch_is_found(clock: FakeClock, monkeypatch: pytest.MonkeyPatch):
    scenario = {
        "name": "biasing",
        "duration": "1d",
        "cluster": {"racks": 4, "machines_per_rack": 2},
        "pangu": {"model": "batched", "dataset": {"bytes": "1GiB", "file_size": "1GiB"}},
        "faults": [{"kind": "disk-fail", "rate": "4%/year", "target": {"role": "pangu.chunkserver", "mode": "all"}}],
        "durability": {"cycles": 100_000_000, "precision": 1e-6},
    }
    case = Case(scenario, "durability", ("--no-figures", "--runs", "1"))
    sample = _Sampler.run

    def slow_sample(sampler: _Sampler, count: int) -> object:
        clock.now_s += 0.6 * oracles.CASE_CPU_S
        return sample(sampler, count)

    monkeypatch.setattr(_Sampler, "run", slow_sample)
    assert evaluate(case) == Verdict("abandoned")
    monkeypatch.setattr(_Sampler, "_advance", lambda *_: _loop_of_code(None))
    assert evaluate(case).cause == "no progress in pangu/risk/cycles.py"
