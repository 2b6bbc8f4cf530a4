"""The rule ``absence``: the time without a sample."""

from typing import Literal

import numpy as np

from feitian_sim.kernel import SECOND
from feitian_sim.shennong.rules.rule import Floats, Ints, Rule, RuleEvaluator, Seen, pad_rows


class AbsenceRule(Rule):
    """Absence rule: the score is the time since a monitored entity's last sample.

    For an entity that has never sent a sample, the time counts from its first evaluation. It has no score until the limit
    has passed, so that an alarm inherited from the previous monitor keeps firing.
    """

    kind: Literal["absence"] = "absence"

    @property
    def unit(self) -> str:
        """The unit of the score: seconds."""
        return "s"

    def evaluator(self) -> RuleEvaluator:
        """Return an evaluator that remembers when each monitored entity first appeared."""
        return _Silence(self.limits()[0])


class _Silence:
    def __init__(self, limit_s: float) -> None:
        self._limit_s = limit_s
        self._known_ns: Ints = np.zeros(0, dtype=np.int64)

    def scores(self, seen: Seen) -> Floats:
        self._known_ns = pad_rows(self._known_ns, len(seen.subjects), seen.now_ns)
        was_received = seen.last_seen_ns > 0
        silence_s = (seen.now_ns - np.where(was_received, seen.last_seen_ns, self._known_ns)) / SECOND
        return np.where(was_received | (silence_s > self._limit_s), silence_s, np.nan)
