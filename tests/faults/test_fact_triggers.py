"""Faults that wait for a fact or a message: when they fire, whom they hit, and how a check draws them."""

from dataclasses import replace
from typing import Any

import pytest

from feitian_sim.experiments.check.failure_scenario import format_scenario
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.faults.swarm.trigger_sampler import (
    TRIGGERED_KINDS,
    Occurrence,
    draw_chains,
    draw_leadership_stalls,
    draw_reconnections,
    draw_step_failures,
    draw_trigger,
)
from feitian_sim.hardware import Daemon
from feitian_sim.kernel import SECOND, Fact, Owner, ScenarioError, Stream, fact
from feitian_sim.scenario import load, load_text
from feitian_sim.scenario.platform.wiring import Platform
from tests.support.faults.process_harness import FAULT, Harness, one
from tests.support.paths import REPOSITORY

_NUWA = REPOSITORY / "scenarios" / "check" / "nuwa.yaml"


@fact("bench.stepped")
class Stepped(Fact):
    address: str


class Stepper:
    """The second process of r0/m0 emits a fact a second after its start, and every second from then on."""

    def __init__(self, daemon: Daemon, owner: Owner) -> None:
        self._owner, self._sim = owner, daemon.machine.sim
        if daemon.role == "other":
            owner.start_timer(SECOND, self._step)

    def _step(self) -> None:
        self._sim.emit(Stepped("tcp://r1/m2:80"))
        self._owner.start_timer(SECOND, self._step)


def _deaths(when: dict[str, Any], **keys: Any) -> list[tuple[float, str]]:
    fault = {"kind": "process-kill", "when": {"fact": "bench.stepped", **when}, "target": {"party": "emitter"}, **keys}
    return Harness(fault, boot=Stepper).until(12).died


def test_the_emitter_dies_after_the_nth_fact_and_no_other_process_of_its_machine():
    assert _deaths({"nth": 3, "delay": "250ms"}) == [(3.25, "other@r0/m0")]


def test_it_repeats_as_often_as_asked_and_only_between_start_and_until():
    # Facts at 1, 2 (dies), 3.5, 4.5, 5.5 (dies), 7, 8, 9 (dies), 10.5, 11.5.
    assert [at for at, _ in _deaths({"nth": 2, "every": 3}, restart_after="500ms")] == [2, 5.5, 9]
    assert [at for at, _ in _deaths({"nth": 2, "every": 3, "times": 2}, restart_after="500ms")] == [2, 5.5]
    assert [at for at, _ in _deaths({"nth": 2}, start="4500ms")] == [6]
    assert _deaths({"nth": 2, "delay": "500ms"}, until="2400ms") == []


def test_facts_do_not_count_while_the_fault_is_active():
    assert [at for at, _ in _deaths({"every": 1}, target=one(), restart_after="3500ms")] == [1, 5, 9]


def test_the_peer_of_a_fact_is_the_machine_that_it_names():
    assert _deaths({}, kind="machine-crash", target={"party": "peer"}) == [(1, "pangu.chunkserver@r1/m2")]


def _scenario(fault: str) -> Any:
    return load_text(
        "name: t\nduration: 1s\ncluster: {racks: 3, machines_per_rack: 1}\nnuwa: {servers: 3}\n"
        "load:\n- {kind: nuwa-history, clients: 1, operations: 20}\n"
        "- {kind: nuwa, ratios: {get: 1}, sessions: 1, arrival: {kind: poisson, rate: 20/s}}\n"
        f"faults: [{fault}]\n"
    )


def test_a_lost_reply_is_a_reset_for_a_request_that_was_executed():
    fault = "{kind: process-reply-loss, when: {reply: nuwa.Write}, duration: 0s, target: {party: emitter}}"
    seen: list[str] = []

    def subscribe(facts: Any) -> None:
        facts.subscribe("nuwa.applied", lambda *_: seen.append("applied"))
        facts.subscribe("kuafu.result_received", lambda _, result: seen.append(result.error))

    Platform(_scenario(fault), 0, subscribe=subscribe).simulate()
    assert seen.count("reset") == 1
    assert "applied" in seen[: seen.index("reset")]


def _calls(faults: str) -> list[tuple[float, str]]:
    """Return when Nuwa's servers get the writes of one client and all reads, and when calls fail, with the error."""
    seen: list[tuple[float, str]] = []

    def subscribe(facts: Any) -> None:
        facts.subscribe("kuafu.message_received", lambda ns, got: seen.append((ns / SECOND, got.payload_class.__name__)))
        facts.subscribe("kuafu.result_received", lambda ns, result: seen.append((ns / SECOND, result.error)))

    Platform(_scenario(faults), 0, subscribe=subscribe).simulate()
    return seen


_FAILING = "{kind: rpc-failure, at: 0s, duration: 600ms, target: {role: nuwa.server, mode: all}, message: nuwa.Write, %s}"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("keys", "runs", "errors"),
    [
        ("effects: [refuse]", False, {"refused"}),
        ("effects: [drop]", False, set()),
        ("effects: [stall], delay: 1s", False, set()),
        ("effects: [interrupt]", True, {"reset"}),
        ("caller: nuwa.server", True, set()),
    ],
)
def test_one_kind_of_call_fails_while_the_fault_lasts(keys: str, runs: bool, errors: set[str]):
    seen = _calls(_FAILING % keys)
    during = {what for at_s, what in seen if at_s < 0.6}
    assert "Read" in during
    assert ("Write" in during, during & {"refused", "reset"}) == (runs, errors)
    assert any(what == "Write" and at_s < 0.9 for at_s, what in seen)


def test_a_stalled_call_arrives_late_by_the_delay():
    plain, late = (
        next(at_s for at_s, what in _calls(faults) if what == "Write")
        for faults in ("", _FAILING % "effects: [stall], delay: 70ms")
    )
    assert late - plain == pytest.approx(0.07, abs=1e-4)


def test_a_trigger_with_a_caller_ignores_the_requests_of_others():
    fault = "{kind: process-reply-loss, when: {reply: nuwa.Write, caller: nuwa.server}, target: {party: emitter}}"
    assert "reset" not in {what for _, what in _calls(fault)}


def test_a_failing_call_must_exist():
    with pytest.raises(ScenarioError, match=r"did you mean nuwa\.Write\?"):
        _scenario(_FAILING.replace("Write", "Writ") % "share: 1")


def test_a_trigger_that_never_fires_gets_a_warning():
    fault = "{kind: machine-crash, when: {message: nuwa.Write, nth: 999}, target: {party: peer}}"
    assert any("never fired: it awaited occurrence 999" in text for text in Platform(_scenario(fault), 0).run().warnings)


@pytest.mark.parametrize(
    ("when", "party", "phrase"),
    [
        ("fact: replog.leader_elected", "emitter", "saw 0. Start-up facts at time 0 do not count"),
        ("message: nuwa.Write", "emitter", "`party: peer` is the server"),
        ("reply: nuwa.Write", "peer", "`party: emitter` is the server"),
    ],
)
def test_the_warning_of_a_trigger_without_effect_says_why(when: str, party: str, phrase: str):
    fault = f"{{kind: process-kill, when: {{{when}}}, target: {{party: {party}}}}}"
    assert any(phrase in text for text in Platform(_scenario(fault), 0).run().warnings)


@pytest.mark.parametrize(
    ("keys", "phrase"),
    [
        ("when: {fact: rds.standby_lef}", "did you mean rds.standby_left?"),
        ("when: {reply: nuwa.Writ}", "did you mean nuwa.Write?"),
        ("when: {message: Write}", "write its subsystem and its class"),
        ("when: {nth: 2}", "exactly one of fact, message, reply"),
        ("when: {fact: nuwa.elected, times: 2}", "add every: 1"),
        ("when: {reply: nuwa.Write, caller: nuwa.serve}", "did you mean nuwa.server?"),
        ("when: {fact: nuwa.elected, caller: nuwa.server}", "caller goes with message or reply"),
        ("at: 1ms", "it does not go with at"),
    ],
)
def test_a_wrong_trigger_is_rejected(keys: str, phrase: str):
    with pytest.raises(ScenarioError) as caught:
        _scenario(f"{{kind: machine-crash, {keys}, target: {{party: peer}}}}")
    assert phrase in str(caught.value)


@pytest.fixture(scope="module")
def generator() -> TrialGenerator:
    return TrialGenerator(load(_NUWA))


@pytest.mark.slow
def test_the_census_knows_who_emits_and_what_follows_faults(generator: TrialGenerator):
    found = {seen.name: seen for seen in generator.trigger_kinds.occurrences if seen.key == "fact"}
    assert (found["replog.accepted"].role, found["replog.accepted"].follows_faults) == ("nuwa.server", False)
    assert found["replog.member_recovered"].follows_faults
    assert found["nuwa.server_replaced"].count == 0


@pytest.mark.slow
def test_drawn_triggers_end_with_the_first_phase_and_prefer_what_is_rare(generator: TrialGenerator):
    two = Occurrence("fact", "a.rare", 1), Occurrence("fact", "a.frequent", 1000)
    kinds, stream = replace(generator.trigger_kinds, occurrences=two), Stream(1)
    faults = [FAULT.validate_python(draw_trigger(stream, kinds)) for _ in range(600)]
    assert {fault.kind for fault in faults} == set(TRIGGERED_KINDS)
    assert all(fault.start < fault.until <= kinds.until_ns - fault.lasting.value for fault in faults)
    # Weights of 1/2 and 1/10: 500 are expected, with a standard deviation of 9.
    assert 470 < sum(fault.when.name == "a.rare" for fault in faults) < 530


@pytest.mark.slow
def test_chains_await_recovery_only_with_outages_that_follow_each_other(generator: TrialGenerator):
    seen = (
        Occurrence("fact", "a.step", 100, in_focus=True),
        Occurrence("fact", "a.recovered", 1, in_focus=True, follows_faults=True),
        Occurrence("reply", "a.Write", 100, in_focus=True),
        Occurrence("fact", "b.elsewhere", 1),
    )
    kinds, with_outages, with_repeats = replace(generator.trigger_kinds, occurrences=seen), 0, 0
    for seed in range(40):
        faults = [FAULT.validate_python(line) for line in draw_chains(Stream(seed), kinds)]
        outages, triggers = [fault for fault in faults if not fault.when], [fault for fault in faults if fault.when]
        times = [time_ns for fault in outages for time_ns in (fault.at, fault.at + fault.lasting.value)]
        assert times == sorted(times)
        assert max([*times, *(fault.until + fault.lasting.value for fault in triggers)]) <= kinds.until_ns
        names = [fault.when.name for fault in triggers]
        assert "b.elsewhere" not in names
        assert not outages or names.count("a.recovered") >= 8
        with_outages += bool(outages)
        with_repeats += any(fault.when.every and not fault.when.times for fault in triggers)
    # 30 and 20 are expected, each with a standard deviation of about 3.
    assert 20 < with_outages < 40
    assert 10 < with_repeats < 30


def test_step_failures_hit_only_calls_of_the_focus_and_end_with_the_first_phase(generator: TrialGenerator):
    calls = (
        Occurrence("reply", "a.Put", 50, in_focus=True),
        Occurrence("reply", "b.Append", 50, processes=("peer", "emitter"), is_hosted=True, caller="a.server"),
        Occurrence("reply", "b.Append", 50, caller="c.server"),
    )
    kinds = replace(generator.trigger_kinds, occurrences=calls, calls=calls)
    faults = [FAULT.validate_python(line) for seed in range(40) for line in draw_step_failures(Stream(seed), kinds)]
    assert max((fault.until or fault.at) + fault.lasting.value for fault in faults) <= kinds.until_ns
    failing = {(fault.message, fault.caller) for fault in faults if fault.kind == "rpc-failure"}
    assert failing == {("a.Put", None), ("b.Append", "a.server")}
    assert {(fault.when.name, fault.when.caller) for fault in faults if fault.when} == {("b.Append", "a.server")}


@pytest.mark.slow
def test_a_trial_with_triggers_replays_from_its_file(generator: TrialGenerator):
    trial = max(map(generator.draw_trial, range(10)), key=lambda trial: sum("when" in line for line in trial.faults))
    trial = replace(trial, faults=tuple(line for line in trial.faults if "when" in line))
    platform = Platform(load_text(format_scenario(generator.dump_scenario(trial, "again", "?"))), 0)
    result = platform.run()
    assert result.tables.count("faults.started")
    assert result.digest == evaluate_trial(generator, trial).digest


def test_stalls_hit_the_party_that_is_about_to_act_as_the_leader(generator: TrialGenerator):
    both = ("peer", "emitter")
    occurrences = (
        Occurrence("message", "paxos.HeartbeatSeen", 100, processes=both),
        Occurrence("fact", "nuwa.elected", 1, follows_faults=True),
        Occurrence("reply", "nuwa.Ping", 3, processes=both, caller="nuwa.server"),
        # The callers are clients, which no fault can pause; and a write confirms nothing.
        Occurrence("reply", "nuwa.Read", 100),
        Occurrence("reply", "nuwa.Write", 100, processes=both),
    )
    kinds = replace(generator.trigger_kinds, occurrences=occurrences)
    seeds = [draw_leadership_stalls(Stream(seed), kinds) for seed in range(400)]
    # A quarter, with a standard deviation of 9.
    assert 70 < sum(map(bool, seeds)) < 130
    faults = [FAULT.validate_python(line) for lines in seeds for line in lines]
    aimed = {(fault.kind, fault.when.name, fault.target.party) for fault in faults if fault.when is not None}
    parties = (("paxos.HeartbeatSeen", "peer"), ("nuwa.elected", "emitter"), ("nuwa.Ping", "peer"))
    assert aimed == {(kind, *party) for kind in ("process-pause", "network-clog") for party in parties}
    assert all((fault.until or fault.at) + fault.lasting.value <= kinds.until_ns for fault in faults)


def test_reconnections_restart_a_standby_and_lose_replies_to_its_reads(generator: TrialGenerator):
    calls = (Occurrence("reply", "nuwa.Read", 4, caller="a.master"), Occurrence("reply", "nuwa.Read", 100))
    kinds = replace(generator.trigger_kinds, calls=calls, targets=replace(generator.targets, groups=("a.master",)))
    seeds = [lines for seed in range(400) if (lines := draw_reconnections(Stream(seed), kinds))]
    # A tenth, with a standard deviation of 6.
    assert 20 < len(seeds) < 60
    for kill, loss in (map(FAULT.validate_python, lines) for lines in seeds):
        assert (kill.target.follower, loss.when.caller, loss.start) == ("a.master", "a.master", kill.at)
        assert (loss.when.every in (2, 3), loss.until) == (True, kinds.until_ns)
