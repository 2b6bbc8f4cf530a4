"""The rule ``accrual``: scores how improbable a gap in samples is, given the earlier sample intervals.

Source: Hayashibara and others, "The phi accrual failure detector", SRDS 2004. phi = -log10 P(an interval is longer than
the current gap), assuming normally distributed intervals. phi reaches 1 at 1.28 standard deviations above the mean, 3 at
3.09, and 8 at 5.61.
"""

from collections.abc import Sequence
from functools import cache
from typing import Annotated, Literal

import numpy as np
from pydantic import Field

from feitian_sim.kernel import SECOND, Duration, mark_as_text
from feitian_sim.kernel.portable_math import log, normal_quantiles, normal_tail_logs, power
from feitian_sim.kernel.settings.marks import Recovery
from feitian_sim.shennong.rules.moving_moments import MovingMoments
from feitian_sim.shennong.rules.rule import Floats, Ints, Rule, RuleEvaluator, Seen, pad_rows


class AccrualRule(Rule):
    """Accrual failure detector: the score is phi, the negative decimal logarithm of the probability that the next sample
    comes even later."""

    kind: Literal["accrual"] = "accrual"
    window: Annotated[int, Recovery.WAITS] = Field(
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
        default=mark_as_text("100ms"),
        gt=0,
        description="Minimum standard deviation of the intervals, in time units; default 100ms. Source: "
        "min-std-deviation of Akka's PhiAccrualFailureDetector.",
    )

    def evaluator(self) -> RuleEvaluator:
        """Return an evaluator that tracks the mean and variance of each monitored entity's sample intervals."""
        return _Suspicion(self)


class PhiAccrual:
    """The suspicion level phi of each of ``rows`` monitored entities, from the intervals between their arrivals.

    The mean and deviation move over ``window`` intervals. Results are NaN until ``samples`` intervals are known.
    """

    def __init__(self, window: int, samples: int, min_deviation_ns: int, rows: int = 1) -> None:
        self._samples = samples
        self._min_deviation_s = min_deviation_ns / SECOND
        self._intervals = MovingMoments(window)
        self._intervals.grow(rows)

    def add(self, intervals_ns: Sequence[float] | Floats) -> None:
        """Record an interval for each row; NaN for none. More intervals than rows add rows."""
        self._intervals.grow(len(intervals_ns))
        self._intervals.add(np.asarray(intervals_ns) / SECOND)

    def phi(self, silences_ns: Sequence[int] | Ints) -> Floats:
        """Return phi for each row after its silence."""
        mean_s, deviation_s = self._compute_moments()
        beyond = (np.asarray(silences_ns) / SECOND - self._intervals.mean) / deviation_s
        return np.where(np.isnan(mean_s), np.nan, normal_tail_logs(beyond) / -log(10.0))

    def silence_ns(self, phi: float) -> Floats:
        """Return for each row the silence at which it reaches ``phi``. Raises ValueError unless 0 < phi <= 300."""
        mean_s, deviation_s = self._compute_moments()
        return (mean_s + _convert_phi_to_deviations(phi) * deviation_s) * SECOND

    def _compute_moments(self) -> tuple[Floats, Floats]:
        past = self._intervals
        return np.where(past.count >= self._samples, past.mean, np.nan), np.maximum(past.deviation, self._min_deviation_s)


@cache
def _convert_phi_to_deviations(phi: float) -> float:
    if not 0 < phi <= 300:
        raise ValueError(f"phi must be above 0 and at most 300; found {phi}")
    return -float(normal_quantiles(np.array([power(10.0, -phi)]))[0])


class _Suspicion:
    def __init__(self, rule: AccrualRule) -> None:
        self._accrual = PhiAccrual(rule.window, rule.samples, rule.min_std_deviation, rows=0)
        self._last_seen_ns: Ints = np.zeros(0, dtype=np.int64)

    def scores(self, seen: Seen) -> Floats:
        before_ns = pad_rows(self._last_seen_ns, len(seen.subjects), 0)
        self._last_seen_ns = seen.last_seen_ns.copy()
        is_new = (before_ns > 0) & (seen.last_seen_ns > before_ns)
        self._accrual.add(np.where(is_new, seen.last_seen_ns - before_ns, np.nan))
        return self._accrual.phi(seen.now_ns - seen.last_seen_ns)
