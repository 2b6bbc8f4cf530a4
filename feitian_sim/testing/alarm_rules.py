"""Contract test for alarm rules: the requirements that every rule must meet.

``check_alarm_rule(MyRule(name="mine", metric="disk.latency_s", above=3))`` raises AssertionError naming the violated one.
Each monitored entity gets a score or NaN. Two evaluators with the same input give the same scores. An evaluator does not
change its input, or depend on the order of the entities. Samples may be missing, and new entities may appear.
"""

from dataclasses import replace

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import SECOND, Simulation, Stream
from feitian_sim.process_lock import hold_process_lock
from feitian_sim.shennong.rules.rule import Rule, RuleEvaluator, Seen, Subjects

_PERIOD_NS = 10 * SECOND
_PERIODS = 60
#: Number of subjects at the start, and from the middle of the test on.
_FEW, _ALL = 40, 60
#: Scores in another order of subjects differ by no more than this share: sums of floats are not exact.
_ROUNDING = 1e-6


@hold_process_lock()
def check_alarm_rule(rule: Rule) -> None:
    """Check a rule on ten minutes of synthetic samples with gaps. Raises AssertionError on a violation."""
    assert rule.metrics, "it names no metric: metrics is empty"
    seen = _draw_views(Simulation(seed=1).stream("testing.alarm_rules"), len(rule.metrics))
    order = Simulation(seed=2).stream("testing.alarm_rules").uniforms(_FEW).argsort(kind="stable")
    evaluator, mixed = rule.evaluator(), rule.evaluator()
    scores = []
    for view in seen:
        before = [column.copy() for column in (*view.values, view.last_seen_ns)]
        scores.append(_compute_checked_scores(evaluator, view))
        for column, was in zip((*view.values, view.last_seen_ns), before, strict=True):
            assert np.array_equal(column, was, equal_nan=True), "an evaluator modifies its input: make a copy"
        places = np.concatenate([order, np.arange(_FEW, len(view.subjects))])
        found = _compute_checked_scores(mixed, _reorder_view(view, places))
        same = np.allclose(found, scores[-1][places], rtol=_ROUNDING, atol=_ROUNDING, equal_nan=True)
        assert same, "scores depend on the order of the subjects"
    again = rule.evaluator()
    for view, score in zip(seen, scores, strict=True):
        same = np.array_equal(_compute_checked_scores(again, view), score, equal_nan=True)
        assert same, "two evaluators with the same input give different scores: they must not share state"


def _compute_checked_scores(evaluator: RuleEvaluator, view: Seen) -> npt.NDArray[np.float64]:
    try:
        with np.errstate(divide="raise", invalid="raise", over="raise"):
            scores = evaluator.scores(view)
    except FloatingPointError as error:
        raise AssertionError(f"a score cannot be computed: {error}; return NaN where the score is undefined") from error
    shape = (len(view.subjects),)
    assert isinstance(scores, np.ndarray), f"scores must be an array of numpy; found {type(scores).__name__}"
    assert scores.shape == shape, f"there must be a score for each subject: {shape}; found {scores.shape}"
    assert scores.dtype == np.float64, f"scores must be of float64; found {scores.dtype}"
    return scores.copy()


def _draw_views(draw: Stream, metrics: int) -> list[Seen]:
    last_seen_ns = np.zeros(_ALL, dtype=np.int64)
    views = []
    for number in range(1, _PERIODS + 1):
        now_ns, count = number * _PERIOD_NS, _FEW if number < _PERIODS // 2 else _ALL
        is_missing = draw.uniforms(_ALL) < 0.1
        # All are silent for a while.
        is_missing |= number % 20 == 10
        last_seen_ns = np.where(is_missing, last_seen_ns, now_ns - (draw.uniforms(_ALL) * SECOND).astype(np.int64))
        values = tuple(np.where(is_missing, np.nan, 1 + draw.uniforms(_ALL))[:count] for _ in range(metrics))
        views.append(Seen(now_ns, _build_subjects(count), values, last_seen_ns[:count]))
    return views


def _build_subjects(count: int) -> Subjects:
    machines = tuple(f"r{number // 10}/m{number % 10}" for number in range(count))
    roles = tuple(("pangu.chunkserver", "fuxi.tubo")[number % 2] for number in range(count))
    names = tuple(f"{role}@{machine}" for role, machine in zip(roles, machines, strict=True))
    return Subjects(names, machines, tuple(name.partition("/")[0] for name in machines), roles)


def _reorder_view(view: Seen, places: npt.NDArray[np.int64]) -> Seen:
    subjects = view.subjects
    columns = (
        tuple(column[place] for place in places)
        for column in (subjects.names, subjects.machines, subjects.racks, subjects.roles)
    )
    values = tuple(column[places] for column in view.values)
    return replace(view, subjects=Subjects(*columns), values=values, last_seen_ns=view.last_seen_ns[places])
