"""Sliding windows, aggregation at the monitor, and the time to detect that follows from them."""

import numpy as np
import pandas as pd
import pytest

from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.scenario import build, load, load_text
from feitian_sim.shennong.rules import RULES
from feitian_sim.shennong.rules.rule import Seen, Subjects
from feitian_sim.shennong.rules.windows import SlidingWindow
from tests.support.paths import TESTS

#: Agents read in the first half of every 4 s, and the monitor evaluates 1 s before the end of a period.
FULL_DISK = """
name: full-disk
duration: 4m
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 2}}
shennong:
  inspect: 4s
  period: 4s
  rules: [{name: full, kind: threshold, metric: disk.used_ratio, above: 45%}]
faults: [{kind: disk-full, at: 2m, duration: 100s, target: {disk: r2/m0/d1}}]
"""


def detect_s(*settings: str) -> float:
    metrics = build(load_text(FULL_DISK, overrides=settings)).run().metrics
    assert metrics["shennong.precision_ratio"] == 1
    return metrics["shennong.detect_s.max"]


@pytest.mark.parametrize("aggregate", ["mean", "sum", "max", "min"])
@pytest.mark.parametrize("length", [1, 7])
def test_a_window_agrees_with_pandas_on_samples_with_gaps_and_a_new_subject(aggregate, length):
    samples = np.random.default_rng(1).random((50, 3))
    samples[samples < 0.3] = np.nan
    samples[:10, 2] = np.nan
    frame = pd.DataFrame(samples)
    expected = frame.rolling(length, min_periods=1).agg(aggregate).where(frame.notna()).to_numpy()
    window = SlidingWindow(length, aggregate)
    for time, row in enumerate(samples):
        count = 2 if time < 10 else 3
        np.testing.assert_allclose(window.add(time, row[:count]), expected[time, :count])


@pytest.mark.parametrize(
    ("keys", "score"),
    [
        ({"kind": "threshold", "above": 1}, (16 + 25) / 2),
        ({"kind": "ratio", "above": 1, "over": "y"}, (16 + 25) / (4 + 5)),
        ({"kind": "rate", "above": "1/s"}, (25 - 9) / 2),
    ],
)
def test_a_rule_scores_its_window(keys, score):
    evaluator = (rule := RULES[keys["kind"]](name="rule", metric="x", window="2s", **keys)).evaluator()
    subjects = Subjects(("r0/m0",), ("r0/m0",), ("r0",), ("",))
    for second in range(1, 6):
        values = (np.array([second**2.0]), np.array([float(second)]))[: len(rule.metrics)]
        scores = evaluator.scores(Seen(second * SECOND, subjects, values, np.array([second * SECOND])))
    assert scores == pytest.approx([score])


@pytest.mark.parametrize(
    ("keys", "message"), [(["window=10s"], "multiple of 4s"), (["window=8s", "aggregate=last"], "no effect")]
)
def test_a_window_that_cannot_work_is_rejected(keys, message):
    with pytest.raises(ScenarioError, match=message):
        load_text(FULL_DISK, overrides=[f"shennong.rules[0].{key}" for key in keys])


@pytest.mark.slow
@pytest.mark.parametrize("place", ["agent", "monitor"])
def test_a_mean_is_the_same_wherever_it_is_taken(place):
    """Of 30 samples 14 must be high. The fault starts with the third of a period, so that takes five more periods."""
    settings = ["shennong.period=12s", "shennong.rules[0].window=2m", "faults[0].at=128s"]
    assert detect_s(*settings, f"shennong.aggregate_at={place}") == pytest.approx(3 + 5 * 12, abs=0.1)


@pytest.mark.slow
@pytest.mark.parametrize(("place", "delay_s"), [("agent", 7), ("monitor", 67)])
def test_a_monitor_that_gets_every_sample_knows_when_a_silence_began(place, delay_s):
    rules = "shennong.rules=[{name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 30s, period: 1m}]"
    faults = "faults=[{kind: process-kill, at: 112s, target: {role: shennong.agent, machine: r2/m0}}]"
    assert detect_s(rules, faults, f"shennong.aggregate_at={place}") == pytest.approx(delay_s, abs=0.1)


@pytest.mark.slow
def test_the_alarm_of_a_long_period_detects_a_fault_that_ended_long_before():
    settings = ["duration=11m", "shennong.rules[0].period=10m", "shennong.rules[0].above=10%"]
    assert detect_s(*settings) == pytest.approx(479, abs=0.1)


@pytest.mark.slow
@pytest.mark.parametrize("keys", [[], ["kind=ratio", "metric=ace.server_errors_count", "over=ace.answers_count"]])
def test_a_burn_rate_alarm_at_the_routers_detects_an_outage_of_all_hosts(keys):
    """14.4 % of 6 min are 52 s, like 1.44 % of an hour. A page fails after 5 to 20 s, and samples are 15 s apart."""
    rule = [f"shennong.rules[0].{key}" for key in ("window=6m", "above=14.4%", *keys)]
    settings = ["duration=9m", "faults[0].at=7m", "load[0].arrival.kind=constant", *rule]
    metrics = build(load(TESTS / "data/models/alarm-has-no-sliding-window.yaml", settings)).run().metrics
    assert metrics["shennong.recall_ratio"] == 1
    assert 52 <= metrics["shennong.detect_s.max"] <= 52 + 20 + 15
