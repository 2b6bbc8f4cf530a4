"""A new monitor continues pending alarms under the conditions of Prometheus."""

import numpy as np
import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.shennong.alarms import AlarmEvaluator
from feitian_sim.shennong.rules.absence import AbsenceRule
from feitian_sim.shennong.rules.threshold import ThresholdRule
from tests.support.shennong.subjects import machines, seen

MINUTE = 60 * SECOND
MACHINE = machines(1, 1)
FULL_DISK = """
extends: prometheus
name: pending
duration: 50m
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1}}
nuwa: {servers: 3}
shennong:
  rules: [{name: full, kind: threshold, metric: disk.used_ratio, above: 90%, aggregate: last, for: 30m}]
faults:
  - {kind: disk-full, at: 2m, target: {disk: r1/m1/d0}}
  - {kind: process-kill, at: 15m, restart_after: 1m, target: {leader: shennong.monitor}}
"""


def find_firing_minute(for_min: int, terms: list[range], healthy_minute: int = -1) -> int | None:
    """Evaluate a condition that holds from minute 0 on, with a new evaluator for the minutes of each term."""
    rule = ThresholdRule(kind="threshold", name="load", metric="machine.load", above=1, **{"for": f"{for_min}m"})
    pending = ()
    for minutes in terms:
        evaluator = AlarmEvaluator([rule])
        evaluator.inherit_pending(pending)
        for minute in minutes:
            values = np.array([0.0 if minute == healthy_minute else 2.0])
            if evaluator.evaluate(minute * MINUTE, {"load": seen(minute * MINUTE, MACHINE, values)}):
                return minute
        pending = evaluator.list_restorable()
    return None


@pytest.mark.parametrize(
    ("for_min", "terms", "minute"),
    [
        pytest.param(30, [range(13), range(15, 200)], 16 + 18, id="the-rest-of-for"),
        pytest.param(30, [range(29), range(31, 200)], 32 + 10, id="grace-period"),
        pytest.param(9, [range(8), range(10, 200)], 10 + 9, id="short-for"),
        pytest.param(10, [range(8), range(10, 200)], 10 + 10, id="never-later-than-a-new-start"),
        pytest.param(30, [range(13), range(71, 200)], 72 + 18, id="longest-outage"),
        pytest.param(30, [range(13), range(72, 200)], 72 + 30, id="outage-too-long"),
        pytest.param(30, [range(13), range(15, 16), range(20, 200)], 21 + 18, id="restart-before-restoring"),
        pytest.param(30, [range(13), range(15, 20), range(25, 200)], 26 + 15, id="two-restarts"),
    ],
)
def test_a_pending_alarm_is_restored_at_the_second_evaluation(for_min: int, terms: list[range], minute: int):
    assert find_firing_minute(for_min, terms) == minute


@pytest.mark.parametrize(("healthy_minute", "minute"), [(12, 15 + 30), (16, 17 + 30)])
def test_an_alarm_whose_condition_has_ended_is_not_restored(healthy_minute: int, minute: int):
    assert find_firing_minute(30, [range(13), range(15, 200)], healthy_minute) == minute


def test_an_absence_is_restored_once_the_new_monitor_has_seen_the_silence():
    """It is pending from minute 3 to 12. The new monitor starts at minute 15, and knows of the silence at minute 18."""
    rule = AbsenceRule(name="silent", metric="machine.load", above="150s", **{"for": "30m"})
    samples = {minute: {"silent": seen(minute * MINUTE, MACHINE, [np.nan])} for minute in range(60)}
    first, second = AlarmEvaluator([rule]), AlarmEvaluator([rule])
    assert not any(first.evaluate(minute * MINUTE, samples[minute]) for minute in range(13))
    second.inherit_pending(first.list_restorable())
    assert [minute for minute in range(15, 60) if second.evaluate(minute * MINUTE, samples[minute])] == [18 + 21]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "minute"),
    [("shennong.servers=1", 17.75 + 18), ("shennong.servers=3", 16.75 + 18)],
)
def test_prometheus_restores_a_pending_alarm(setting: str, minute: float):
    """The alarm is pending from 2.75 min, and last evaluated at 14.75 min. Another monitor has samples at 16.75 min."""
    (fired_s,) = (
        build(load_text(FULL_DISK, overrides=[setting])).run().tables.read_column("shennong.alarm_fired", "time_s")
    )
    assert fired_s / 60 == pytest.approx(minute, abs=0.05)
