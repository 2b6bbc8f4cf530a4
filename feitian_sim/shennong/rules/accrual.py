"""The rule ``accrual``: scores how improbable a gap in samples is, given the earlier sample intervals.

Source: Hayashibara and others, "The phi accrual failure detector", SRDS 2004. phi = -log10 P(an interval is longer than
the current gap), assuming normally distributed intervals. phi reaches 1 at 1.28 standard deviations above the mean, 3 at
3.09, and 8 at 5.61.
"""

from __future__ import annotations

from typing import Literal

import numpy as np
from pydantic import Field

from feitian_sim.kernel import SECOND, Duration, written
from feitian_sim.kernel.portable_math import log, normal_tail_logs
from feitian_sim.shennong.rules.moving_moments import MovingMoments
from feitian_sim.shennong.rules.rule import Floats, Ints, Rule, RuleEvaluator, Seen, grown


class AccrualRule(Rule):
    """Accrual failure detector: the score is phi, the negative decimal logarithm of the probability that the next sample
    comes even later."""

    kind: Literal["accrual"]
    window: int = Field(
        default=1000,
        ge=2,
        description="Intervals over which their mean and deviation move (count); default 1000. Source: Hayashibara et "
        "al., SRDS 2004, sec. 5.",
    )
    samples: int = Field(
        default=3,
        ge=1,
        description="Intervals that must be known before a subject is scored (count); default 3. Source: own assumption.",
    )
    min_std_deviation: Duration = Field(
        default=written("100ms"),
        gt=0,
        description="Minimum standard deviation of the intervals, in time units; default 100ms. Source: "
        "min-std-deviation of Akka's PhiAccrualFailureDetector.",
    )

    def evaluator(self) -> RuleEvaluator:
        """Return an evaluator that tracks the mean and variance of each monitored entity's sample intervals."""
        return _Suspicion(self)


class _Suspicion:
    def __init__(self, rule: AccrualRule) -> None:
        self._rule = rule
        self._intervals = MovingMoments(rule.window)
        self._last_seen_ns: Ints = np.zeros(0, dtype=np.int64)

    def scores(self, seen: Seen) -> Floats:
        rule, past, count = self._rule, self._intervals, len(seen.subjects)
        past.grow(count)
        before_ns = grown(self._last_seen_ns, count, 0)
        self._last_seen_ns = seen.last_seen_ns.copy()
        is_new = (before_ns > 0) & (seen.last_seen_ns > before_ns)
        past.add(np.where(is_new, (seen.last_seen_ns - before_ns) / SECOND, np.nan))
        silence_s = (seen.now_ns - seen.last_seen_ns) / SECOND
        beyond = (silence_s - past.mean) / np.maximum(past.deviation, rule.min_std_deviation / SECOND)
        return np.where(past.count >= rule.samples, normal_tail_logs(beyond) / -log(10.0), np.nan)
