"""The decision at a gate, without a simulation."""

import pytest

from feitian_sim.dayu.rollback import GateDecision, decide_gate


@pytest.mark.parametrize("on_alarm", ["rollback", "pause", "stop"])
@pytest.mark.parametrize(("kind", "interactive"), [("upgrade", False), ("deploy", True)])
def test_an_automatic_gate_applies_the_policy_only_to_a_problem(kind, interactive, on_alarm):
    mode = {"interactive": interactive, "answers": ("pause",)}
    assert decide_gate(kind, "", on_alarm, **mode) == GateDecision("go", by_operator=False)
    assert decide_gate(kind, "an alarm", on_alarm, **mode) == GateDecision(on_alarm, by_operator=False)


@pytest.mark.parametrize(("problem", "answer"), [("an alarm", "go"), ("", "rollback")])
def test_the_next_answer_of_the_operator_overrides_the_gate(problem, answer):
    decision = decide_gate("upgrade", problem, "pause", interactive=True, answers=(answer, "stop"))
    assert decision == GateDecision(answer, by_operator=True)


def test_an_interactive_gate_waits_without_an_answer():
    assert decide_gate("upgrade", "an alarm", "rollback", interactive=True, answers=()) is None
