"""Shrinking, with an evaluator that fails a trial if and only if certain lines of it are there: nothing is simulated."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

import pytest

from feitian_sim.experiments.check.run_trial import Finding
from feitian_sim.experiments.check.shrink import Shrinker, Shrunk, minimise
from feitian_sim.experiments.check.trial import Trial, TrialGenerator
from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.scenario import load
from tests.support.paths import REPOSITORY

_GENERATOR = TrialGenerator(load(REPOSITORY / "scenarios" / "check" / "three.yaml"))
_TIME_NS = 500_000_000
Fails = Callable[[Trial], bool]


def _kills(*names: str) -> tuple[dict[str, Any], ...]:
    return tuple({"kind": "process-kill", "name": name} for name in names)


def _names(trial: Trial) -> list[str]:
    return [str(fault.get("name", fault["kind"])) for fault in trial.faults]


def _script(count: int) -> dict[str, Any]:
    steps = [{"client": number % 4, "at": f"{number}ms", "op": "get", "key": f"k{number}"} for number in range(count)]
    return {"kind": "nuwa-history", "name": "ops", "script": steps}


def _keys(trial: Trial) -> list[str]:
    return [step["key"] for line in trial.loads for step in line.get("script", ())]


def _shrunk(trial: Trial, fails: Fails, budget: int = 500) -> tuple[Shrunk, list[Trial]]:
    requested: list[Trial] = []

    def evaluating(_: TrialGenerator, candidate: Trial, recorder: Any = None) -> Finding:
        requested.append(candidate)
        return Finding(candidate.seed, "NW1", time_ns=_TIME_NS) if fails(candidate) else Finding(candidate.seed)

    return Shrinker(_GENERATOR, trial, evaluating(_GENERATOR, trial), budget, evaluating).run(), requested[1:]


def _needs(names: Sequence[str]) -> Fails:
    return lambda trial: set(names) <= set(_names(trial))


@pytest.mark.parametrize("needed", [(), ("f3",), ("f0", "f19"), ("f5", "f6", "f7"), ("f0", "f7", "f13", "f18")])
def test_the_faults_that_matter_are_left_and_no_other(needed):
    found, requested = _shrunk(Trial(7, _kills(*(f"f{number}" for number in range(20))), ()), _needs(needed))
    assert tuple(_names(found.trial)) == needed
    assert not found.stopped
    assert found.runs == len(requested)


def test_no_single_fault_can_go_even_where_parts_can_replace_each_other():
    def fails(trial: Trial) -> bool:
        names = set(_names(trial))
        # Either pair will do, and with one of each it takes a third.
        return {"a", "b"} <= names or {"c", "d"} <= names or {"a", "c", "e"} <= names

    found, _ = _shrunk(Trial(7, _kills(*"abcdefgh"), ()), fails)
    assert fails(found.trial)
    names = _names(found.trial)
    for name in names:
        assert not fails(replace(found.trial, faults=_kills(*(other for other in names if other != name))))


def test_whole_clients_go_before_single_operations():
    trial = Trial(7, (), (_script(40),))
    found, requested = _shrunk(trial, lambda trial: {"k5", "k13"} <= set(_keys(trial)))
    assert _keys(found.trial) == ["k5", "k13"]
    # Both are of client 1: three clients went at one blow each.
    sizes = [len(_keys(trial)) for trial in requested]
    assert sizes.index(30) < sizes.index(5)


def test_a_fault_goes_under_another_seed_that_needs_it_not():
    def fails(trial: Trial) -> bool:
        return "a" in _names(trial) and ("b" in _names(trial) or trial.seed == 10)

    found, _ = _shrunk(Trial(7, _kills(*"abc"), ()), fails)
    assert _names(found.trial) == ["a"]
    assert found.trial.seed == 10
    assert found.finding.seed == 10


def test_operations_that_are_drawn_keep_their_seed():
    drawn = {"kind": "nuwa-history", "name": "ops"}

    def fails(trial: Trial) -> bool:
        return bool(trial.loads) and "script" not in trial.loads[0] and "a" in _names(trial)

    found, requested = _shrunk(Trial(7, _kills(*"ab"), (drawn,)), fails)
    assert _names(found.trial) == ["a"]
    assert {trial.seed for trial in requested} == {7}


def test_the_time_after_the_violation_goes():
    found, _ = _shrunk(Trial(7, (), (), after="400000us", core=("r0/m0",)), lambda trial: True)
    assert found.trial.duration == "501ms"
    assert found.trial.after is None


def test_a_violation_at_the_end_makes_nothing_longer():
    end_ns = _GENERATOR.loaded.scenario.duration

    def evaluating(_: TrialGenerator, candidate: Trial, recorder: Any = None) -> Finding:
        return Finding(candidate.seed, "NW6", time_ns=end_ns)

    trial = Trial(7, (), ())
    assert Shrinker(_GENERATOR, trial, evaluating(_GENERATOR, trial), 50, evaluating).run().trial.duration is None


def test_the_best_so_far_is_kept_when_the_budget_is_spent():
    needed = ("f3", "f11", "f17")
    found, requested = _shrunk(Trial(7, _kills(*(f"f{number}" for number in range(20))), ()), _needs(needed), budget=12)
    assert set(needed) <= set(_names(found.trial))
    assert len(found.trial.faults) < 20
    assert len(requested) == found.runs == 12
    assert found.stopped


def test_a_trial_that_fails_otherwise_or_cannot_be_built_is_not_the_same():
    def evaluating(_: TrialGenerator, candidate: Trial, recorder: Any = None) -> Finding:
        if "a" not in _names(candidate):
            return Finding(candidate.seed, "NW8", time_ns=_TIME_NS)
        if "b" not in _names(candidate):
            raise ScenarioError("a needs b")
        return Finding(candidate.seed, "NW1", time_ns=_TIME_NS)

    trial = Trial(7, _kills(*"abc"), ())
    assert _names(Shrinker(_GENERATOR, trial, evaluating(_GENERATOR, trial), 100, evaluating).run().trial) == ["a", "b"]


def _with_messages(needed: Sequence[int], monkeypatch: pytest.MonkeyPatch) -> Shrunk:
    def record(_: Simulation, affected: list[dict[str, Any]]) -> None:
        affected += [{"kind": "network-message", "name": f"m{number}"} for number in range(30)]

    monkeypatch.setattr("feitian_sim.experiments.check.shrink._record_deviations", record)

    def evaluating(_: TrialGenerator, candidate: Trial, recorder: Any = None) -> Finding:
        if recorder is not None:
            recorder(None)
        kinds = {fault["kind"] for fault in candidate.faults}
        failed = "network-loss" in kinds or {f"m{number}" for number in needed} <= set(_names(candidate))
        return Finding(candidate.seed, "NW1", time_ns=_TIME_NS) if failed else Finding(candidate.seed)

    trial = Trial(7, ({"kind": "network-loss", "loss": 0.3}, *_kills(*"xyz")), ())
    return Shrinker(_GENERATOR, trial, evaluating(_GENERATOR, trial), 500, evaluating).run()


def test_a_rate_becomes_the_messages_that_matter(monkeypatch: pytest.MonkeyPatch):
    assert _names(_with_messages((4, 21), monkeypatch).trial) == ["m4", "m21"]


def test_a_rate_stays_where_many_messages_matter(monkeypatch: pytest.MonkeyPatch):
    assert _names(_with_messages((1, 4, 9, 16, 25), monkeypatch).trial) == ["network-loss"]


@pytest.mark.parametrize("count", [1, 2, 3, 7, 50])
def test_one_needed_among_many_is_found_in_about_twice_the_logarithm(count):
    for needed in range(count):
        evaluated_seeds: list[int] = []

        def fails(left: list[int], needed: int = needed, requested: list[int] = evaluated_seeds) -> bool:
            requested.append(len(left))
            return needed in left

        assert minimise(list(range(count)), fails) == [needed]
        assert len(evaluated_seeds) <= 4 * count.bit_length()
