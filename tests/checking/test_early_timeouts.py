"""KF8 sees the timeouts of clients, and objects to those that come before the deadline."""

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.kernel import MILLISECOND, Simulation
from feitian_sim.kuafu.client_policy import ClientPolicyConfig
from feitian_sim.kuafu.invariants import NoEarlyTimeouts


def time_out(left_ms: int, **policy: object) -> NoEarlyTimeouts:
    """Report a timeout with this much time left, of a client whose longest backoff is 1 s before jitter."""
    sim = Simulation(seed=1)
    invariant = NoEarlyTimeouts()
    for kind, handler in invariant.build_subscriptions().items():
        sim.facts.subscribe(kind, handler)
    ClientPolicyConfig.model_validate(policy).report_timeout(sim, "ots", left_ms * MILLISECOND)
    return invariant


@pytest.mark.parametrize(("jitter", "longest_ms"), [("none", 1000), ("proportional", 1500)])
def test_a_timeout_may_be_one_backoff_early_and_no_more(jitter: str, longest_ms: int) -> None:
    assert time_out(longest_ms, jitter=jitter).evaluated == 1
    with pytest.raises(InvariantViolated, match="before its deadline"):
        time_out(longest_ms + 1, jitter=jitter)


def test_a_client_with_limited_attempts_may_give_up_early() -> None:
    assert time_out(20_000, attempts=3).evaluated == 0
