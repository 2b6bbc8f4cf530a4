"""Liveness of a service's operations, with and without clients that give up, on synthetic facts."""

from types import SimpleNamespace

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.checking.liveness import AnsweredAgain, Recoverable
from feitian_sim.kernel import SECOND


class Answered(AnsweredAgain):
    id, name, claim, service = "answered", "x.answered", "operations succeed again", "x"


def after(outcomes: str, *, clients_give_up: bool, at_s: int = 31) -> Answered:
    """The invariant after operations that start at ``at_s`` and succeed (+) or fail (-). The bound passes at 30 s."""
    config = CheckConfig.model_validate({"converge": "20s", "liveness": {"after": "10s", "core": ["r0/m0"]}})
    invariant = Answered(config, Recoverable())
    invariant.clients_give_up = clients_give_up
    handlers = invariant.build_subscriptions()
    for number, sign in enumerate(outcomes):
        outcome = "ok" if sign == "+" else "fail"
        fact = SimpleNamespace(service="x", client="c", number=number, key="k", op="get", outcome=outcome, result="busy")
        handlers["history.invoked"](at_s * SECOND, fact)
        handlers["history.returned"](40 * SECOND, fact)
    return invariant


def test_failures_without_a_success_violate() -> None:
    invariant = after("--", clients_give_up=True)
    assert not invariant.settled(60 * SECOND)
    with pytest.raises(InvariantViolated, match="no such operation has succeeded"):
        invariant.at_end(60 * SECOND)


@pytest.mark.parametrize(("outcomes", "at_s"), [("-++", 31), ("--+", 31), ("--", 29)])
def test_failures_beside_a_success_and_those_within_the_bound_do_not(outcomes: str, at_s: int) -> None:
    invariant = after(outcomes, clients_give_up=True, at_s=at_s)
    invariant.at_end(60 * SECOND)
    assert invariant.settled(60 * SECOND) == ("+" in outcomes)


def test_any_failure_violates_if_clients_do_not_give_up() -> None:
    with pytest.raises(InvariantViolated, match="get k of c, started in a healthy core, ended as fail: busy"):
        after("+++-", clients_give_up=False)
