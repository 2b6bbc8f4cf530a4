"""Alarm evaluation: the state machine from pending to firing to resolved, with hysteresis and inhibition.

A *subject* is a monitored machine, disk or process. At each evaluation of a rule (:meth:`_RuleAlarms.evaluate`):

1. The rule computes a score for each subject (:mod:`feitian_sim.shennong.rules`).
2. The condition holds for a subject whose score is beyond the limit, or for a group with enough such subjects. While the
   alarm fires, the limit is the rule's ``clear`` (hysteresis). Without a score the condition keeps its state, until it
   goes stale.
3. An alarm whose condition has started to hold is *pending*.
4. An alarm whose condition has held for the rule's ``for`` is *firing*. It fires only at an evaluation with a score, so
   missing samples trigger only absence rules.
5. A firing alarm whose condition has ended is *resolved*.

A firing alarm can inhibit other rules' alarms for the same component, or for a component within it. An inhibited alarm
restarts its pending period instead of firing, and so it inhibits no other alarms.

Source: the states and ``for`` are those of Prometheus' alerting rules, and inhibition is that of its Alertmanager.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence, Set
from graphlib import TopologicalSorter
from typing import Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import record
from feitian_sim.kernel.components import Component
from feitian_sim.kernel.plugin_errors import build_result_error
from feitian_sim.shennong.pending_alarms import (
    GRACE_PERIOD_NS,
    RESTORING_EVALUATION,
    PendingAlarm,
    compute_restored_since_ns,
)
from feitian_sim.shennong.rules.peer_groups import factorize_keys
from feitian_sim.shennong.rules.rule import Floats, Ints, Rule, RuleOptions, Seen, Subjects, pad_rows

Bools = npt.NDArray[np.bool_]
State = Literal["pending", "firing", "resolved"]
#: Sentinel time for an event that has not happened.
_NEVER = -1
#: By grouping: the column with an alarm's subject, then those with the parts of the platform that contain it.
_PARTS: Mapping[str | None, tuple[str, ...]] = {
    None: ("names", "machines", "racks", "roles"),
    "machine": ("machines", "racks"),
    "rack": ("racks",),
    "role": ("roles",),
}


@record
class Alarm:
    """An alarm that one rule raises for one monitored entity (``subject``).

    ``since_ns`` is when the condition started to hold. ``value`` is the rule's score at that time; if the rule groups
    entities, it is the share of them that met the condition. ``fired_ns`` is 0 while the alarm is pending.
    """

    rule: str
    subject: str
    state: State
    since_ns: int
    fired_ns: int
    value: float


class AlarmEvaluator(Component):
    """Decides which alarms fire, from the scores of all rules. The active monitor service has one.

    ``kept`` are alarms inherited from an earlier evaluator. They keep firing until their rule finds that their condition
    has ended, or they go stale.
    """

    overridable = ("adjust_scores", "list_silenced")
    readable = ("firing",)

    def __init__(self, rules: Sequence[Rule], kept: Iterable[Alarm] = ()) -> None:
        kept = tuple(kept)
        self._names = [rule.name for rule in rules]
        self._inhibitors = map_inhibitors(rules)
        by_name = {rule.name: rule for rule in rules}
        # Rules that inhibit others are evaluated before them.
        self._alarms = {
            name: _RuleAlarms(by_name[name], [alarm for alarm in kept if alarm.rule == name])
            for name in TopologicalSorter(self._inhibitors).static_order()
        }

    def evaluate(self, now_ns: int, seen: Mapping[str, Seen]) -> list[Alarm]:
        """Evaluate each rule on its samples; returns the alarms that just fired or resolved, by rule and subject."""
        changed = {
            name: alarms.evaluate(now_ns, seen[name], self.list_silenced(name), self._adjust)
            for name, alarms in self._alarms.items()
            if name in seen
        }
        return [alarm for name in self._names for alarm in changed.get(name, ())]

    def inherit_pending(self, pending: Sequence[PendingAlarm]) -> None:
        """Continue the pending alarms of an earlier evaluator (:mod:`.pending_alarms`). Call this before evaluating."""
        for name, alarms in self._alarms.items():
            alarms.unrestored = {alarm.subject: alarm for alarm in pending if alarm.rule == name}

    def list_restorable(self) -> tuple[PendingAlarm, ...]:
        """Return the pending alarms that a later evaluator may continue."""
        return tuple(alarm for name in self._names for alarm in self._alarms[name].list_restorable())

    def list_silenced(self, name: str) -> Set[str]:
        """Return the set of subjects, machines, racks and roles for which the rule ``name`` may not fire now."""
        return {alarm.subject for other in self._inhibitors[name] for alarm in self._alarms[other].iter_firing()}

    def adjust_scores(self, name: str, seen: Seen, scores: Floats) -> Floats:
        """Return the scores to compare with the limit of the rule ``name``: one for each subject, NaN if it has none."""
        return scores

    def _adjust(self, name: str, seen: Seen, scores: Floats) -> Floats:
        adjusted = self.adjust_scores(name, seen, scores)
        if adjusted is not scores and np.shape(adjusted) != scores.shape:
            raise build_result_error(self, "adjust_scores", adjusted, f"an array of {len(scores)} scores")
        return np.asarray(adjusted)

    @property
    def firing(self) -> tuple[Alarm, ...]:
        """The firing alarms, ordered by rule and then by monitored entity."""
        return tuple(alarm for name in self._names for alarm in self._alarms[name].iter_firing())


class _RuleAlarms:
    """Alarm state of one rule, with an array row for each monitored entity or group of entities."""

    def __init__(self, rule: Rule, kept: Iterable[Alarm]) -> None:
        self._rule = rule
        self._evaluator = rule.evaluator()
        self._sign = 1.0 if rule.above is not None else -1.0
        self._limit, self._clear = (self._sign * limit for limit in rule.limits())
        #: Inherited alarms whose subjects have not appeared yet, and when the first subject appeared.
        self._kept = {alarm.subject: alarm for alarm in kept}
        self._first_ns = _NEVER
        #: Inherited pending alarms by subject, until they are restored.
        self.unrestored: dict[str, PendingAlarm] = {}
        self._evaluations = 0
        self._evaluated_ns = _NEVER
        self._subjects: Subjects | None = None
        #: The row of the alarm of each subject.
        self._alarm_of: Ints = np.zeros(0, dtype=np.int64)
        #: Whether the condition holds for a subject by its last score, and when that was.
        self._subject_holds: Bools = np.zeros(0, dtype=np.bool_)
        self._scored_ns: Ints = np.zeros(0, dtype=np.int64)
        #: For each alarm its subject, and the parts of the platform that contain it.
        self._within: list[tuple[str, ...]] = []
        self._since_ns: Ints = np.zeros(0, dtype=np.int64)
        self._fired_ns: Ints = np.zeros(0, dtype=np.int64)
        self._values: Floats = np.zeros(0)

    def evaluate(
        self, now_ns: int, seen: Seen, silenced: Set[str], adjust: Callable[[str, Seen, Floats], Floats]
    ) -> list[Alarm]:
        """Update the alarms from new samples, and return those that fired or resolved.

        Alarms are inhibited for the components listed in ``silenced`` and for everything within them.
        """
        if seen.subjects is not self._subjects:
            self._add_subjects(seen.subjects, now_ns)
        scores = adjust(self._rule.name, seen, self._evaluator.scores(seen))
        holds, values, has_score = self._update_conditions(scores, now_ns)
        becomes_pending = holds & (self._since_ns == _NEVER)
        self._since_ns[becomes_pending] = now_ns
        self._values[becomes_pending] = values[becomes_pending]
        self._evaluations += 1
        self._evaluated_ns = now_ns
        if self.unrestored and self._evaluations >= RESTORING_EVALUATION:
            self._restore_pending(scores, now_ns)
        is_firing = self._fired_ns != _NEVER
        has_held_long_enough = now_ns - self._since_ns >= self._rule.for_
        may_fire = holds & ~is_firing & has_score & has_held_long_enough
        resolves = is_firing & ~holds
        changed = []
        for row in np.flatnonzero(may_fire | resolves).tolist():
            if not holds[row]:
                changed.append(self._build_alarm(row, "resolved"))
            elif silenced.isdisjoint(self._within[row]):
                self._fired_ns[row] = now_ns
                changed.append(self._build_alarm(row, "firing"))
            else:
                # Inhibited: the pending period starts again.
                self._since_ns[row] = now_ns
        self._since_ns[~holds] = _NEVER
        self._fired_ns[~holds] = _NEVER
        return changed + self._resolve_missing(now_ns)

    def _update_conditions(self, scores: Floats, now_ns: int) -> tuple[Bools, Floats, Bools]:
        """Return three per-alarm arrays: whether the condition holds, its value, and whether a score exists."""
        is_scored = ~np.isnan(scores)
        limit = np.where(self._fired_ns[self._alarm_of] != _NEVER, self._clear, self._limit)
        still_holds = self._subject_holds & (now_ns - self._scored_ns < self._rule.stale_after)
        self._subject_holds = np.where(is_scored, self._sign * scores > limit, still_holds)
        self._scored_ns = np.where(is_scored, now_ns, self._scored_ns)
        if self._rule.group is None:
            return self._subject_holds, scores, is_scored
        count = len(self._within)
        shares = np.bincount(self._alarm_of, self._subject_holds, count) / np.bincount(self._alarm_of, minlength=count)
        return shares >= self._rule.share, shares, np.bincount(self._alarm_of, is_scored, count) > 0

    def _restore_pending(self, scores: Floats, now_ns: int) -> None:
        """Credit the inherited alarms that are pending again with their earlier wait, and forget those that have ended.

        One whose subjects lack scores stays inherited: a new monitor needs time to see a silence, or to fill a window.
        """
        unscored = np.bincount(self._alarm_of, np.isnan(scores), len(self._within))
        for row, (subject, *_) in enumerate(self._within):
            if subject not in self.unrestored:
                continue
            if self._since_ns[row] != _NEVER:
                since_ns = compute_restored_since_ns(self.unrestored.pop(subject), self._rule.for_, now_ns)
                self._since_ns[row] = min(self._since_ns[row], since_ns)
            elif not unscored[row]:
                del self.unrestored[subject]

    def list_restorable(self) -> list[PendingAlarm]:
        """Return the pending alarms that a later evaluator may continue, including those not yet restored here."""
        if self._rule.for_ < GRACE_PERIOD_NS:
            return []
        pending = (
            PendingAlarm(self._rule.name, self._within[row][0], int(self._since_ns[row]), self._evaluated_ns)
            for row in np.flatnonzero((self._since_ns != _NEVER) & (self._fired_ns == _NEVER)).tolist()
        )
        return list(({alarm.subject: alarm for alarm in pending} | self.unrestored).values())

    def iter_firing(self) -> Iterator[Alarm]:
        """The alarms that fire."""
        yield from (self._build_alarm(row, "firing") for row in np.flatnonzero(self._fired_ns != _NEVER).tolist())
        yield from self._kept.values()

    def _add_subjects(self, subjects: Subjects, now_ns: int) -> None:
        """Add rows for newly monitored entities, and attach the alarms inherited for them."""
        self._subjects = subjects
        if self._first_ns == _NEVER:
            self._first_ns = now_ns
        first_new_subject = len(self._subject_holds)
        first_new_alarm = len(self._within)
        parts = zip(*(getattr(subjects, column) for column in _PARTS[self._rule.group]), strict=True)
        self._within, self._alarm_of = factorize_keys(parts)
        self._subject_holds = pad_rows(self._subject_holds, len(subjects), False)
        self._scored_ns = pad_rows(self._scored_ns, len(subjects), now_ns)
        self._since_ns = pad_rows(self._since_ns, len(self._within), _NEVER)
        self._fired_ns = pad_rows(self._fired_ns, len(self._within), _NEVER)
        self._values = pad_rows(self._values, len(self._within), 0.0)
        for row in range(first_new_alarm, len(self._within)) if self._kept else ():
            alarm = self._kept.pop(self._within[row][0], None)
            if alarm is not None:
                self._since_ns[row], self._fired_ns[row], self._values[row] = alarm.since_ns, alarm.fired_ns, alarm.value
                self._subject_holds[first_new_subject:] |= self._alarm_of[first_new_subject:] == row

    def _resolve_missing(self, now_ns: int) -> list[Alarm]:
        """Resolve inherited alarms whose monitored entity has not appeared within ``stale_after``."""
        if not self._kept or now_ns - self._first_ns < self._rule.stale_after:
            return []
        kept, self._kept = self._kept, {}
        return [
            Alarm(alarm.rule, alarm.subject, "resolved", alarm.since_ns, alarm.fired_ns, alarm.value)
            for alarm in kept.values()
        ]

    def _build_alarm(self, row: int, state: State) -> Alarm:
        fired_ns = max(int(self._fired_ns[row]), 0)
        since_ns, value = int(self._since_ns[row]), float(self._values[row])
        return Alarm(self._rule.name, self._within[row][0], state, since_ns, fired_ns, value)


def map_inhibitors(rules: Iterable[RuleOptions]) -> dict[str, list[str]]:
    """For each rule, the rules that inhibit it."""
    rules = tuple(rules)
    return {rule.name: [other.name for other in rules if rule.name in other.inhibits] for rule in rules}
