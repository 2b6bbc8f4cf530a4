"""The life of alarms, against a version that looks at one subject at a time."""

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np
import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.shennong.alarms import Alarm, AlarmEvaluator
from feitian_sim.shennong.rules.absence import AbsenceRule
from feitian_sim.shennong.rules.rule import Rule, Seen, Subjects
from feitian_sim.shennong.rules.threshold import ThresholdRule
from tests.support.shennong.subjects import machines, processes, seen

STEP_NS = 10 * SECOND
MACHINES, PROCESSES = machines(3, 4), processes("pangu.chunkserver", 3, 4)


def threshold(name: str, **options: Any) -> ThresholdRule:
    keys = {key.removesuffix("_"): value for key, value in options.items()}
    return ThresholdRule(**{"kind": "threshold", "name": name, "metric": "machine.load", **keys})


class PlainEvaluator:
    """Alarms by their definition: every subject, one after the other, with its whole history."""

    def __init__(self, rules: Sequence[Rule]) -> None:
        self._rules = rules
        self._scores: dict[tuple[str, str], list[tuple[int, float]]] = {}
        self._pending: dict[tuple[str, str], int] = {}
        self.fired: dict[tuple[str, str], tuple[int, int]] = {}

    def evaluate(self, now_ns: int, seen: Mapping[str, Seen]) -> Iterator[tuple[str, str, str, int, int]]:
        first = {name for rule in self._rules for name in rule.inhibits}
        order = sorted(self._rules, key=lambda rule: rule.name in first)
        changed = [change for rule in order for change in self._rule(rule, now_ns, seen[rule.name])]
        names = [rule.name for rule in self._rules]
        return iter(sorted(changed, key=lambda change: names.index(change[0])))

    def _rule(self, rule: Rule, now_ns: int, seen: Seen) -> Iterator[tuple[str, str, str, int, int]]:
        groups: dict[str, list[int]] = {}
        of = seen.subjects
        for row in range(len(of)):
            part = {"machine": of.machines, "rack": of.racks, "role": of.roles, None: of.names}[rule.group]
            groups.setdefault(part[row], []).append(row)
        for part, rows in groups.items():
            key = (rule.name, part)
            for row in rows:
                if not math.isnan(value := seen.values[0][row]):
                    self._scores.setdefault((rule.name, of.names[row]), []).append((now_ns, value))
            inside = sum(self._inside(rule, key, (rule.name, of.names[row]), now_ns) for row in rows)
            holds = inside / len(rows) >= rule.share if rule.group else inside == 1
            if not holds:
                self._pending.pop(key, None)
                if key in self.fired:
                    yield *key, "resolved", *self.fired.pop(key)
                continue
            since_ns = self._pending.setdefault(key, now_ns)
            is_reported = any(not math.isnan(seen.values[0][row]) for row in rows)
            if key in self.fired or not is_reported or now_ns - since_ns < rule.for_:
                continue
            if self._is_silenced(rule, part, of, rows[0]):
                self._pending[key] = now_ns
            else:
                self.fired[key] = (since_ns, now_ns)
                yield *key, "firing", since_ns, now_ns

    def _inside(self, rule: Rule, key: tuple[str, str], subject: tuple[str, str], now_ns: int) -> bool:
        """Whether the last score is beyond the limit. It was held against the limit of its time."""
        scores = self._scores.get(subject, [])
        if not scores or now_ns - scores[-1][0] >= rule.stale_after:
            self._last[subject] = False
        elif scores[-1][0] == now_ns:
            limit, clear = rule.limits()
            limit = clear if key in self.fired else limit
            value = scores[-1][1]
            self._last[subject] = value > limit if rule.above is not None else value < limit
        return self._last[subject]

    @property
    def _last(self) -> dict[tuple[str, str], bool]:
        return self.__dict__.setdefault("last", {})

    def _is_silenced(self, rule: Rule, part: str, of: Subjects, row: int) -> bool:
        around = {part}
        if rule.group is None:
            around |= {of.machines[row], of.racks[row], of.roles[row]}
        elif rule.group == "machine":
            around |= {of.racks[row]}
        return any(
            rule.name in other.inhibits and (other.name, there) in self.fired for other in self._rules for there in around
        )


RULES = [
    threshold("plain", above=0.7),
    threshold("held", above=0.7, clear=0.4, for_="30s", stale_after="25s"),
    threshold("below", below=0.2, clear=0.5),
    threshold("racks", above=0.6, clear=0.5, group="rack", share="50%", for_="10s", inhibits=["plain", "inner"]),
    threshold("inner", above=0.6, for_="10s", stale_after="15s"),
    threshold("roles", above=0.6, group="role", share=0.4, inhibits=["inner"]),
    threshold("by-machine", below=0.3, group="machine", share="100%", stale_after="1s"),
]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_alarms_are_those_of_the_definition(seed: int) -> None:
    draws = np.random.default_rng(seed)
    evaluator, plain = AlarmEvaluator(RULES), PlainEvaluator(RULES)
    reported = 0
    values = {rule.name: draws.random(12) for rule in RULES}
    for now_ns in range(STEP_NS, 150 * STEP_NS, STEP_NS):
        views = {}
        for rule in RULES:
            moved = draws.random(12) < 0.3
            values[rule.name] = np.where(moved, draws.random(12), values[rule.name])
            column = np.where(draws.random(12) < 0.2, np.nan, values[rule.name])
            subjects = PROCESSES if rule.name in ("inner", "roles") else MACHINES
            views[rule.name] = seen(now_ns, subjects, column)
        changed = evaluator.evaluate(now_ns, views)
        found = [(alarm.rule, alarm.subject, alarm.state, alarm.since_ns, alarm.fired_ns) for alarm in changed]
        assert found == list(plain.evaluate(now_ns, views))
        assert {(alarm.rule, alarm.subject) for alarm in evaluator.firing} == set(plain.fired)
        reported += len(found)
    assert reported > 500


def test_alarms_from_before_continue_until_their_condition_has_ended() -> None:
    """They are not raised again. Of a subject without a score nothing is known until its rule forgets it."""
    rule = threshold("high", above=0.7, for_="1m", stale_after="30s")
    names = MACHINES.names
    kept = [Alarm("high", subject, "firing", 1, 2, 0.9) for subject in (*names[:3], "r9/m9")]
    evaluator = AlarmEvaluator([rule], kept)
    assert evaluator.firing == tuple(kept)

    def evaluate(now_ns: int, *values: float) -> list[tuple[str, str, int]]:
        column = [*values, *[0.0] * (len(names) - len(values))]
        changed = evaluator.evaluate(now_ns, {"high": seen(now_ns, MACHINES, column)})
        return [(alarm.subject, alarm.state, alarm.fired_ns) for alarm in changed]

    assert evaluate(100 * SECOND, 0.8, 0.1, math.nan, 0.8) == [(names[1], "resolved", 2)]
    assert evaluate(129 * SECOND, 0.8, 0.1, math.nan, 0.8) == []
    assert evaluate(130 * SECOND, 0.8, 0.1, math.nan, 0.8) == [(names[2], "resolved", 2), ("r9/m9", "resolved", 2)]
    assert evaluate(160 * SECOND, 0.8, 0.1, math.nan, 0.8) == [(names[3], "firing", 160 * SECOND)]
    assert [alarm.subject for alarm in evaluator.firing] == [names[0], names[3]]


def test_a_silent_machine_is_not_raised_again_by_the_next_monitor() -> None:
    """A monitor that has never learned of a machine cannot know that it is back."""
    rule = AbsenceRule(kind="absence", name="lost", metric="process.up", above="30s")
    first, (name, *_) = AlarmEvaluator([rule]), MACHINES.names
    last_seen_ns = [SECOND] + [50 * SECOND] * 11
    (fired,) = first.evaluate(50 * SECOND, {"lost": seen(50 * SECOND, MACHINES, [0.0] * 12, last_seen_ns=last_seen_ns)})
    assert (fired.subject, fired.value) == (name, 49)
    second = AlarmEvaluator([rule], first.firing)
    for now_ns in range(60 * SECOND, 200 * SECOND, STEP_NS):
        view = seen(now_ns, MACHINES, [0.0] * 12, last_seen_ns=[0] + [now_ns] * 11)
        assert second.evaluate(now_ns, {"lost": view}) == []
    view = seen(200 * SECOND, MACHINES, [0.0] * 12, last_seen_ns=[200 * SECOND] * 12)
    assert [alarm.state for alarm in second.evaluate(200 * SECOND, {"lost": view})] == ["resolved"]
