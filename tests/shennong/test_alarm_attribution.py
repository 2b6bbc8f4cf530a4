"""SN2 checks an alarm by the samples of the monitor that evaluated it, whichever monitor subscribed last."""

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.kernel import SECOND, Fact
from feitian_sim.shennong import facts
from feitian_sim.shennong.invariants import AlarmsMatchSamples

_NAME = "shennong.monitor"


def _fire(*, sampled: str, evaluating: tuple[str, ...]) -> None:
    """Fire an alarm at 10 s. Only ``sampled`` has a fresh sample; the subscription of ``deposed`` is reported last."""
    history: list[tuple[int, Fact]] = [
        (0, facts.Watched("hot", "cpu", "", "threshold", "", 0.9, SECOND, 60 * SECOND)),
        (1, facts.Subscribed(_NAME, "leader", "cpu", SECOND)),
        (2, facts.Subscribed(_NAME, "deposed", "cpu", SECOND)),
        (9, facts.SamplesCounted("r0/m0", 0, _NAME, 0, sampled, 9 * SECOND)),
    ]
    for monitor in ("deposed", "leader"):
        firing = "hot r0/m0" if monitor in evaluating else ""
        history.append((10, facts.RulesEvaluated(monitor, _NAME, firing, "", "")))
    history.append((11, facts.AlarmFired("hot", "r0/m0", 10 * SECOND, 10 * SECOND, 1.0)))
    handlers = AlarmsMatchSamples().build_subscriptions()
    for time_s, fact in history:
        if fact.kind in handlers:
            handlers[fact.kind](time_s * SECOND, fact)


@pytest.mark.parametrize("evaluating", [("leader",), ("deposed", "leader")])
def test_a_late_subscription_of_a_deposed_monitor_does_not_discredit_an_alarm(evaluating: tuple[str, ...]) -> None:
    _fire(sampled="leader", evaluating=evaluating)


@pytest.mark.parametrize(
    ("evaluating", "says"), [(("leader",), "10000000000 ns after its last sample"), ((), "with no evaluation")]
)
def test_samples_of_another_monitor_do_not_justify_an_alarm(evaluating: tuple[str, ...], says: str) -> None:
    with pytest.raises(InvariantViolated, match=says):
        _fire(sampled="deposed", evaluating=evaluating)
