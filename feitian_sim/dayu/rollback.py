"""Decides, without I/O, whether a rollout continues, pauses, stops or rolls back at a health gate.

:mod:`.gates` finds the problems, and :mod:`.controller` carries out the decision.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from feitian_sim.dayu.config import Answer


@dataclass(frozen=True, slots=True)
class GateDecision:
    """The decision at a rollout's health gate, and whether it consumed one of the operator's answers."""

    verdict: Answer
    by_operator: bool


def decide_gate(
    rollout_kind: str, problem: str, on_alarm: Answer, *, interactive: bool, answers: Sequence[Answer]
) -> GateDecision | None:
    """Decide at a gate that found ``problem`` (empty if none); None if the gate must wait for the operator.

    In an ``interactive`` rollout the first of the unused ``answers`` decides, whatever the gate found. The initial
    deployment is never interactive.
    """
    if interactive and rollout_kind != "deploy":
        return GateDecision(answers[0], by_operator=True) if answers else None
    return GateDecision(on_alarm if problem else "go", by_operator=False)
