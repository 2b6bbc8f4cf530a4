"""The rule ``rate``: the change of the value per second."""

from __future__ import annotations

from typing import Literal

import numpy as np

from feitian_sim.kernel import SECOND
from feitian_sim.shennong.rules.rule import Floats, Ints, Rule, RuleEvaluator, Seen, grown, unit_of

_PER_SECOND = {"B": "B/s", "": "per_s", "ratio": "per_s"}


class RateRule(Rule):
    """Rate of change: the score is the difference between two consecutive samples, per second."""

    kind: Literal["rate"]

    @property
    def unit(self) -> str:
        """Unit of the metric, per second."""
        return _PER_SECOND.get(unit_of(self.metric), "")

    def evaluator(self) -> RuleEvaluator:
        """Return an evaluator that remembers the last sample of each monitored entity."""
        return _Changes()


class _Changes:
    def __init__(self) -> None:
        self._values: Floats = np.zeros(0)
        self._last_seen_ns: Ints = np.zeros(0, dtype=np.int64)

    def scores(self, seen: Seen) -> Floats:
        count, (values,) = len(seen.subjects), seen.values
        before, before_ns = grown(self._values, count, np.nan), grown(self._last_seen_ns, count, 0)
        is_new = ~np.isnan(values) & (seen.last_seen_ns > before_ns)
        self._values = np.where(is_new, values, before)
        self._last_seen_ns = np.where(is_new, seen.last_seen_ns, before_ns)
        passed_s = np.where(is_new, seen.last_seen_ns - before_ns, 1) / SECOND
        return np.where(is_new, (values - before) / passed_s, np.nan)
