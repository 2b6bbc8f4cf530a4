"""The scores of alarm rules, against closed forms and against plain versions of them."""

import math
import statistics
from typing import Any

import numpy as np
import pytest

from feitian_sim.kernel import MILLISECOND, SECOND
from feitian_sim.shennong.alarms import AlarmEvaluator
from feitian_sim.shennong.rules import RULES
from feitian_sim.shennong.rules.rule import Rule, Seen, Subjects
from feitian_sim.shennong.rules.threshold import ThresholdRule
from feitian_sim.testing import check_alarm_rule
from tests.support.shennong.subjects import machines, processes, seen

NAN = math.nan


def rule(kind: str, **options: Any) -> Rule:
    given = {"kind": kind, "name": "one", "metric": "disk.errors_count", "above": 1, **options}
    return RULES[kind].model_validate(given)


GIVEN: dict[str, dict[str, Any]] = {
    "absence": {"above": "30s"},
    "rate": {"above": "2/s"},
    "ratio": {"over": "disk.busy_ratio"},
    "expected": {"load": "disk.bytes_per_s"},
}


@pytest.mark.slow
@pytest.mark.parametrize("kind", RULES)
def test_every_kind_keeps_the_contract(kind: str) -> None:
    check_alarm_rule(rule(kind, **GIVEN.get(kind, {})))


class Spoilt(ThresholdRule):
    """Rule that breaks the contract in one way."""

    wrong: str

    def evaluator(self) -> Spoilt:
        return self

    def scores(self, seen: Seen) -> Any:
        values = seen.values[0]
        match self.wrong:
            case "modifies its input":
                values[0] += 1
            case "an array of numpy":
                return values.tolist()
            case "a score for each subject":
                return values[:-1]
            case "of float64":
                return values > 1
            case "the order of the subjects":
                return values + np.arange(len(values))
            case "cannot be computed: divide by zero":
                return 1 / (seen.last_seen_ns - seen.last_seen_ns)
            case "different scores":
                MEMORY.append(1)
                return values * len(MEMORY) if len(MEMORY) > 120 else values
        return values


MEMORY: list[int] = []


@pytest.mark.parametrize(
    "wrong",
    [
        "modifies its input",
        "an array of numpy",
        "a score for each subject",
        "of float64",
        "the order of the subjects",
        "cannot be computed: divide by zero",
        "different scores",
    ],
)
def test_a_rule_that_breaks_the_contract_learns_how(wrong: str) -> None:
    with pytest.raises(AssertionError, match=wrong):
        check_alarm_rule(Spoilt(kind="threshold", name="one", metric="disk.errors_count", above=1, wrong=wrong))


def test_a_rate_is_the_change_over_the_time_between_samples() -> None:
    """A missing sample makes the time longer; the first sample has no rate."""
    evaluator, two = rule("rate", metric="process.memory_bytes", above="1MB/s").evaluator(), machines(1, 2)
    assert np.isnan(evaluator.scores(seen(SECOND, two, [5, NAN]))).all()
    assert np.isnan(evaluator.scores(seen(2 * SECOND, two, [NAN, 1]))).all()
    assert evaluator.scores(seen(5 * SECOND, two, [9, 7])).tolist() == [1.0, 2.0]


def test_a_ratio_to_zero_is_unknown() -> None:
    evaluator = rule("ratio", over="disk.busy_ratio").evaluator()
    scores = evaluator.scores(seen(SECOND, machines(1, 3), [6, 6, NAN], [3, 0, 1]))
    assert scores[0] == 2
    assert np.isnan(scores[1:]).all()


def test_a_baseline_is_the_mean_and_deviation_of_earlier_samples() -> None:
    """As the statistics module has them while the window is not full."""
    draws = np.random.default_rng(1)
    evaluator, few = rule("baseline", signed=True, samples=2, noise=0).evaluator(), machines(1, 3)
    past: list[list[float]] = [[], [], []]
    evaluated = 0
    for now in range(1, 60):
        values = np.where(draws.random(3) < 0.2, NAN, 1e6 + draws.random(3))
        scores = evaluator.scores(seen(now * SECOND, few, values))
        for subject, value in enumerate(values):
            if len(past[subject]) < 2 or math.isnan(value):
                assert math.isnan(scores[subject])
            else:
                earlier = past[subject]
                distance = (value - statistics.fmean(earlier)) / statistics.pstdev(earlier)
                assert scores[subject] == pytest.approx(distance, rel=1e-6, abs=1e-6)
                evaluated += 1
            if not math.isnan(value):
                past[subject].append(value)
    assert evaluated > 100


def test_a_baseline_forgets_what_is_older_than_its_window() -> None:
    """After a step the mean is within 1/e of the new level when a window has passed."""
    evaluator, one = rule("baseline", signed=True, window=50, samples=1, noise=1000).evaluator(), machines(1, 1)
    for now in range(1, 1001):
        evaluator.scores(seen(now * SECOND, one, [100]))
    for now in range(1001, 1051):
        evaluator.scores(seen(now * SECOND, one, [200]))
    # The deviation is less than the noise: the score is the difference in thousands.
    (score,) = evaluator.scores(seen(2000 * SECOND, one, [200]))
    assert 200 - 1000 * score == pytest.approx(200 - 100 * (1 - 1 / 50) ** 50)


@pytest.mark.parametrize(("measure", "signed"), [("ratio", False), ("distance", False), ("distance", True)])
def test_peers_are_of_one_role_and_kind(measure: str, signed: bool) -> None:
    """As the statistics module has the median of each group."""
    draws = np.random.default_rng(2)
    parts = [processes("pangu.master", 1, 3), processes("pangu.chunkserver", 2, 5), processes("nuwa.server", 1, 2)]
    columns = [sum((getattr(part, name) for part in parts), ()) for name in ("names", "machines", "racks", "roles")]
    kinds = tuple("old" if name.endswith("m4") else "new" for name in columns[1])
    subjects = Subjects(*columns, kinds)
    evaluator = rule("peers", measure=measure, signed=signed, noise=0).evaluator()
    evaluated = 0
    for now in range(1, 30):
        values = np.where(draws.random(15) < 0.2, NAN, draws.random(15))
        scores = evaluator.scores(seen(now * SECOND, subjects, values))
        for subject, value in enumerate(values):
            key = (subjects.roles[subject], kinds[subject])
            peers = [value for value, *of in zip(values, subjects.roles, kinds, strict=True) if tuple(of) == key]
            peers = [peer for peer in peers if not math.isnan(peer)]
            if len(peers) < 3 or math.isnan(value):
                assert math.isnan(scores[subject])
                continue
            middle = statistics.median(peers)
            spread = 1.4826 * statistics.median(abs(peer - middle) for peer in peers)
            distance = (value - middle) / spread
            expected = value / middle if measure == "ratio" else distance if signed else abs(distance)
            assert scores[subject] == pytest.approx(expected)
            evaluated += 1
    assert evaluated > 100


def test_what_stands_out_among_idle_peers_is_more_than_noise() -> None:
    """A median of zero is taken for a tenth of a core."""
    evaluator = rule("peers", metric="process.cpu_cores", above=20).evaluator()
    assert evaluator.scores(seen(SECOND, machines(1, 5), [0, 0, 0.02, 0, 8])).tolist() == pytest.approx(
        [0, 0, 0.2, 0, 80]
    )


def test_what_is_expected_is_the_median_at_this_load() -> None:
    """The peers' latency grows by a fifth for each unit of load; a few of them are far above it, and stand out."""
    draws = np.random.default_rng(3)
    load = 10 * draws.random(200)
    usual = 1.2**load
    factor = np.where(np.arange(200) % 10 == 7, 5.0, 1.0)
    evaluator = rule("expected", load="disk.bytes_per_s").evaluator()
    scores = evaluator.scores(seen(SECOND, machines(5, 40), usual * factor, load))
    assert scores == pytest.approx(factor, rel=0.02)


@pytest.mark.parametrize(("degree", "fits"), [(1, False), (2, True)])
def test_the_degree_limits_which_curves_are_expected(degree: int, fits: bool) -> None:
    """The logarithm of the value is the square of the load."""
    load = np.linspace(0, 2, 40)
    evaluator = rule("expected", load="disk.bytes_per_s", degree=degree).evaluator()
    scores = evaluator.scores(seen(SECOND, machines(1, 40), np.exp(load**2), load))
    assert (scores == pytest.approx(np.ones(40), rel=0.02)) == fits


def test_peers_with_one_load_are_compared_with_their_median() -> None:
    evaluator = rule("expected", load="disk.bytes_per_s").evaluator()
    scores = evaluator.scores(seen(SECOND, machines(1, 11), [2.0] * 10 + [6.0], [0.0] * 11))
    assert scores == pytest.approx([1.0] * 10 + [3.0], rel=0.01)


def test_a_silent_machine_is_found_when_heartbeats_say_so() -> None:
    """Heartbeats each period, machines that fail at any time: absence is found after limit - period/2 in the mean, and on
    average half an evaluation later."""
    period_ns, evaluation_ns, count = 10 * SECOND, SECOND, 400
    evaluator, subjects = AlarmEvaluator([rule("absence", above="30s")]), machines(20, 20)
    # Machine n fails at the n-th of equally spaced instants between 100 s and 110 s.
    failed_ns = np.array([100 * SECOND + (2 * number + 1) * period_ns // (2 * count) for number in range(count)])
    phase_ns = np.array([(7 * number % count) * period_ns // count for number in range(count)])
    found_ns = {}
    for now_ns in range(evaluation_ns, 150 * SECOND, evaluation_ns):
        until_ns = np.minimum(failed_ns, now_ns)
        last_seen_ns = (until_ns - phase_ns) // period_ns * period_ns + phase_ns
        view = seen(now_ns, subjects, [NAN] * count, last_seen_ns=last_seen_ns)
        found_ns |= {alarm.subject: alarm.fired_ns for alarm in evaluator.evaluate(now_ns, {"one": view})}
    taken_s = [(found_ns[name] - failed_ns[place]) / SECOND for place, name in enumerate(subjects.names)]
    assert statistics.fmean(taken_s) == pytest.approx(30 - 10 / 2 + 1 / 2, abs=0.1)
    assert 20 <= min(taken_s) <= max(taken_s) <= 31


@pytest.mark.slow
@pytest.mark.parametrize(("phi", "deviations"), [(1, 1.28), (8, 5.61)])
def test_suspicion_of_the_accrual_detector(phi: float, deviations: float) -> None:
    """A silence is suspected at the mean interval and so many deviations: normal quantiles of 1 - 10^-phi."""
    evaluator = AlarmEvaluator([rule("accrual", above=phi, min_std_deviation="1ns")])
    one, last_seen_ns = machines(1, 1), SECOND
    # Intervals of 90 and 110 ms have a mean of 100 ms and a deviation of 10 ms.
    for number in range(200):
        last_seen_ns += (90 if number % 2 else 110) * MILLISECOND
        assert not evaluator.evaluate(last_seen_ns, {"one": seen(last_seen_ns, one, [1])})
    now_ns = last_seen_ns
    while not evaluator.firing:
        now_ns += MILLISECOND // 20
        evaluator.evaluate(now_ns, {"one": seen(now_ns, one, [NAN], last_seen_ns=[last_seen_ns])})
    assert (now_ns - last_seen_ns) / MILLISECOND == pytest.approx(100 + 10 * deviations, abs=0.1)
