"""The second phase of a check ends when all that must happen in it has happened, and no sooner."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from types import SimpleNamespace
from typing import Any

import pytest

from feitian_sim.checking.checker import Checker
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant
from feitian_sim.experiments.check.run_trial import Finding, evaluate_trial
from feitian_sim.experiments.check.trial import Trial, TrialGenerator
from feitian_sim.kernel import SECOND, FactBus, Simulation
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.invariants.coordination import TreeIsAsCommanded
from feitian_sim.scenario import load
from feitian_sim.scenario.invariants import select_invariants
from feitian_sim.workloads.history_recorder import Ended, HistoryRecorder, PlannedOperation
from feitian_sim.workloads.nuwa.config import NuwaHistoryLoad
from tests.support.paths import REPOSITORY

_MS = SECOND // 1000
_NUWA = REPOSITORY / "scenarios" / "check" / "nuwa.yaml"
_SCENARIO = load(_NUWA).scenario
_END_NS = _SCENARIO.duration
_HEALED_NS = 600 * _MS
_QUIET_NS = 450 * _MS


def _generator(whole: float) -> TrialGenerator:
    return TrialGenerator(load(_NUWA, [f"check.end_early.full_run_share={whole}"]))


def _run(generator: TrialGenerator, trial: Trial) -> tuple[Finding, int]:
    """What was found, and when the run ended."""
    sims: list[Simulation] = []
    finding = evaluate_trial(generator, trial, sims.append)
    return finding, sims[0].now


def _oracles(name: str) -> tuple[Checker, Invariant, Callable[[str, int, Any], None]]:
    """All oracles, the one of this name, and how they receive a fact of any kind."""
    config = CheckConfig.model_validate(
        {
            "faults_until": "600ms",
            "converge": "1100ms",
            "liveness": {"after": "600ms", "core": ["rack0/m0"]},
            "end_early": {"quiet": "450ms"},
        }
    )
    parts = ("nuwa", "nuwa-history")
    checker = Checker(config, FactBus(lambda: 0), parts, select_invariants(config, parts))
    (found,) = (invariant for invariant in checker.invariants if invariant.id == name)
    return checker, found, partial(_emit, found)


def _emit(invariant: Invariant, kind: str, now_ns: int, fact: Any) -> None:
    invariant.build_subscriptions()[kind](now_ns, fact)


def _on_request(number: int) -> Any:
    return SimpleNamespace(service="nuwa", client="ops-0", number=number, op="put", key="f0")


def _answer(number: int, outcome: str) -> Any:
    return SimpleNamespace(client="ops-0", number=number, outcome=outcome, result="")


# Whole runs


@pytest.mark.slow
def test_most_seeds_end_early_and_the_others_run_to_their_end():
    early, whole = _generator(0.0), _generator(1.0)
    trials = [early.draw_trial(seed) for seed in (0, 1)]
    ends = [_run(early, trial)[1] for trial in trials]
    assert _SCENARIO.check is not None
    assert all(_SCENARIO.check.faults_until + _QUIET_NS <= end < _END_NS for end in ends), ends
    assert [_run(whole, trial)[1] for trial in trials] == [_END_NS] * 2


@pytest.mark.slow
def test_seeds_that_run_on_are_drawn():
    generator = _generator(0.5)
    ends = [_run(generator, generator.draw_trial(seed))[1] for seed in range(5)]
    assert 0 < sum(end == _END_NS for end in ends) < 5


@pytest.mark.slow
def test_a_run_ends_at_the_same_time_whoever_evaluates_it():
    generator = _generator(0.0)
    trial = generator.draw_trial(1)
    alone = replace(trial, invariants=("NW6",))
    assert _run(generator, alone)[1] == _run(generator, trial)[1] < _END_NS


@pytest.mark.slow
def test_a_core_that_answers_nobody_is_waited_for(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(NuwaClient, "_finish", lambda *_: None)
    generator = _generator(0.0)
    finding, end_ns = _run(generator, replace(generator.draw_trial(1), invariants=("NW15",)))
    assert end_ns == _END_NS
    assert finding.invariant == "NW15"


@pytest.mark.slow
def test_without_a_healed_core_a_run_has_its_whole_length():
    generator = _generator(0.0)
    assert _run(generator, replace(generator.draw_trial(1), after=None))[1] == _END_NS


@pytest.mark.parametrize(("until_answered", "started"), [(False, 2), (True, 4)])
def test_operations_that_were_not_answered_count_only_where_nobody_insists(until_answered: bool, started: int):
    outcomes = ["unknown", "fail", "ok", "ok"]

    class Doer:
        service = "nuwa"

        def draw(self, client: int, number: int, op: str, key: str) -> str:
            return ""

        def do(self, client: int, wish: PlannedOperation, ended: Ended) -> None:
            assert not recorder.finished
            ended(outcomes.pop(0), "")

    sim = Simulation(1)
    config = NuwaHistoryLoad.model_validate(
        {"kind": "nuwa-history", "clients": 1, "operations": 2, "until_answered": until_answered}
    )
    context: Any = SimpleNamespace(
        cells=SimpleNamespace(at_load_stop=[], driven_loads=[], at_setup_end=[]), sim=sim, stream=sim.stream
    )
    recorder = HistoryRecorder(context, "load", config, config.ratios, Doer())
    recorder.start()
    sim.run_until(SECOND)
    assert recorder.finished
    assert recorder.started == started


# What each still waits for


def test_operations_are_waited_for_until_one_that_was_started_in_a_healthy_core_is_answered():
    _, oracle, notify = _oracles("NW15")
    notify("history.invoked", 500 * _MS, _on_request(0))
    notify("history.returned", 700 * _MS, _answer(0, "ok"))
    assert not oracle.settled(1000 * _MS)
    notify("history.invoked", 800 * _MS, _on_request(1))
    notify("history.returned", 900 * _MS, _answer(1, "unknown"))
    assert not oracle.settled(1000 * _MS)
    notify("history.invoked", 910 * _MS, _on_request(2))
    notify("history.returned", 950 * _MS, _answer(2, "ok"))
    assert oracle.settled(1000 * _MS)
    notify("history.invoked", 960 * _MS, _on_request(3))
    assert not oracle.settled(1000 * _MS)


def test_a_leader_has_stayed_after_a_stretch_without_elections():
    _, oracle, notify = _oracles("NW15a")
    assert not oracle.settled(_HEALED_NS + _QUIET_NS - 1)
    assert oracle.settled(_HEALED_NS + _QUIET_NS)
    notify("replog.leader_elected", 800 * _MS, SimpleNamespace(group="nuwa", member="a"))
    assert not oracle.settled(_HEALED_NS + _QUIET_NS)
    assert oracle.settled(800 * _MS + _QUIET_NS)


@pytest.mark.parametrize("gone", ["nuwa.session_lost", "nuwa.session_abandoned"])
def test_a_silent_session_is_waited_for_while_it_counts(gone: str):
    checker, oracle, notify = _oracles("NW9L")
    (tree,) = (invariant for invariant in checker.invariants if isinstance(invariant, TreeIsAsCommanded))
    sessions: dict[int, Any] = tree.model.sessions
    sessions[7] = object()
    notify("nuwa.session_founded", 100 * _MS, SimpleNamespace(session=7, timeout_ns=600 * _MS))
    assert oracle.settled(1000 * _MS)
    notify(gone, 300 * _MS, SimpleNamespace(session=7, owner="a"))
    assert not oracle.settled(1000 * _MS)
    del sessions[7]
    assert oracle.settled(1000 * _MS)


def test_a_notice_is_waited_for_once_there_is_something_to_report():
    checker, oracle, notify = _oracles("NW10L")
    (tree,) = (invariant for invariant in checker.invariants if isinstance(invariant, TreeIsAsCommanded))
    watch = SimpleNamespace(owner="a", number=1, what="node", path="/f", session=7)
    tree.model.sessions[7] = None
    notify("nuwa.watch_set", 700 * _MS, watch)
    notify(
        "nuwa.operation", 710 * _MS, SimpleNamespace(owner="a", op="get", path="/f", start_ns=700 * _MS, error="", zxid=3)
    )
    assert oracle.settled(1000 * _MS)
    tree.model.changes["/f"] = [2, 4]
    assert not oracle.settled(1000 * _MS)
    notify("nuwa.notice", 900 * _MS, SimpleNamespace(owner="a", number=1))
    assert oracle.settled(1000 * _MS)


def test_nothing_is_owed_to_a_client_whose_session_is_over():
    checker, oracle, notify = _oracles("NW10L")
    (tree,) = (invariant for invariant in checker.invariants if isinstance(invariant, TreeIsAsCommanded))
    tree.model.sessions[7] = None
    notify("nuwa.watch_set", 700 * _MS, SimpleNamespace(owner="a", number=1, what="node", path="/f", session=7))
    notify(
        "nuwa.operation", 710 * _MS, SimpleNamespace(owner="a", op="get", path="/f", start_ns=700 * _MS, error="", zxid=3)
    )
    tree.model.changes["/f"] = [4]
    assert not oracle.settled(1000 * _MS)
    del tree.model.sessions[7]
    assert oracle.settled(1000 * _MS)


def test_what_does_not_know_better_waits_for_the_bound():
    class Late(Invariant):
        id = "X1"
        claim = "something happens"
        when = "liveness"

    class Always(Late):
        when = "always"

    assert not Late().settled(0)
    assert Always().settled(0)


@pytest.mark.slow
@pytest.mark.parametrize(("until", "is_elided"), [("300ms", True), ("2s", False)])
def test_heartbeats_are_elided_again_once_no_message_can_be_affected(until: str, is_elided: bool):
    generator = _generator(whole=1)
    fault = {"kind": "network-duplicate", "at": "0s", "duration": until, "share": 0.1, "target": {"machine": "r0/m0"}}
    trial = replace(generator.draw_trial(0), faults=(fault,))
    explicit, elided = (evaluate_trial(generator, replace(trial, elide=elide)) for elide in (False, True))
    assert not explicit.failed
    assert not elided.failed
    assert elided.events < 0.6 * explicit.events if is_elided else elided.events == explicit.events


@pytest.mark.slow
def test_heartbeats_are_explicit_only_around_a_fault_of_messages():
    generator = _generator(whole=1)
    fault = {"kind": "network-duplicate", "at": "2s", "duration": "300ms", "share": 1, "target": {"machine": "r0/m0"}}
    trial = replace(generator.draw_trial(0), faults=(fault,), loads=(), after="3000000us", elide=True)
    affected: dict[int | None, int] = {None: 0, 100 * _MS: 0}

    def count(margin_ns: int | None, sim: Simulation) -> None:
        sim.facts.subscribe("faults.deviation", lambda *_: affected.update({margin_ns: affected[margin_ns] + 1}))

    always, around = (
        evaluate_trial(generator, replace(trial, margin_ns=margin_ns), partial(count, margin_ns))
        for margin_ns in affected
    )
    assert not always.failed
    assert not around.failed
    assert around.events < 0.5 * always.events
    # Without a load there are only heartbeats to affect.
    assert affected[100 * _MS] == pytest.approx(affected[None], abs=4)
    assert affected[None] >= 8


@pytest.mark.slow
def test_drawn_faults_of_messages_are_over_when_the_core_is_healed():
    generator = TrialGenerator(load(_NUWA), "network")
    faults = [
        fault for seed in range(30) for fault in generator.build_scenario(generator.draw_trial(seed)).scenario.faults
    ]
    delays = [fault for fault in faults if fault.kind == "network-delay"]
    assert any(delay.delay_jitter for delay in delays)
    assert all(delay.at + delay.jitter + delay.lasting.value <= generator.check.faults_until for delay in delays)
