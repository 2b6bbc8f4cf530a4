"""The rule ``baseline``: scores how far a value deviates from the monitored entity's own history.

With ``window: 6400``, ``samples: 1`` and ``noise: 0`` it is the windowed Gaussian detector of the Numenta Anomaly
Benchmark (Lavin and Ahmad, ICMLA 2015). That detector's alarm threshold, a probability of 1.0 when rounded to 12 digits,
corresponds to 7.130438 standard deviations.
"""

from typing import Annotated, Literal

import numpy as np
from pydantic import Field

from feitian_sim.kernel.settings.marks import Recovery
from feitian_sim.shennong.rules.comparison import ComparisonRule
from feitian_sim.shennong.rules.moving_moments import MovingMoments
from feitian_sim.shennong.rules.rule import Floats, RuleEvaluator, Seen

#: Standard deviation of samples that were all equal, as in the detector of the benchmark.
_OF_EQUAL = 1e-6


class BaselineRule(ComparisonRule):
    """Moving baseline: the score is the distance from the mean of the monitored entity's earlier samples, in standard
    deviations.
    """

    kind: Literal["baseline"] = "baseline"
    window: Annotated[int, Recovery.WAITS] = Field(
        default=1000,
        ge=2,
        description="Samples over which the mean moves (count); default 1000. Source: own assumption, about 3 hours at a "
        "sample each 10s.",
    )
    samples: int = Field(
        default=30,
        ge=1,
        description="Samples that a subject must have sent before it is scored (count); default 30. Source: own "
        "assumption; the deviation is then known to 13 %.",
    )

    def evaluator(self) -> RuleEvaluator:
        """Return an evaluator that tracks the moving mean and variance of each monitored entity."""
        return _Distances(self)


class _Distances:
    def __init__(self, rule: BaselineRule) -> None:
        self._rule = rule
        self._noise = rule.noise_level
        self._moments = MovingMoments(rule.window)

    def scores(self, seen: Seen) -> Floats:
        (values,), rule, past = seen.values, self._rule, self._moments
        past.grow(len(seen.subjects))
        deviation = np.maximum(past.deviation, self._noise)
        distance = (values - past.mean) / np.where(deviation > 0, deviation, _OF_EQUAL)
        scores = np.where(past.count >= rule.samples, distance if rule.signed else np.abs(distance), np.nan)
        past.add(values)
        return scores
