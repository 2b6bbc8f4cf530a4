"""Paired differences between a variant and the baseline, run by run, on the same random numbers.

Run n of every variant gets the same failures, load and jitter (common random numbers), so shared noise cancels in the
difference. Confidence intervals hold for all variants at once, by Dunnett's procedure (JASA 50, 1955): the paired
differences share the baseline, so their correlation is one half. Quantiles and maxima are skewed, so they get BCa
bootstrap intervals (Efron, JASA 82, 1987), with Bonferroni's correction for several variants.
"""

import math
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from hashlib import blake2b
from typing import Literal
lazy import warnings

import numpy as np
lazy from scipy.optimize import brentq
lazy from scipy.stats import bootstrap, multivariate_t

from feitian_sim.experiments.results.statistics import (
    CONFIDENCE,
    compute_confidence_interval,
    compute_metric_interval,
    compute_t_quantile,
    mean,
)
from feitian_sim.kernel.measures.metric import AtLeast, get_upper_bound

Method = Literal["equal", "t", "Dunnett", "BCa", "censored", "one layout", "none"]
#: Minimum number of runs for a bootstrap: with fewer, the resamples hardly differ.
_FEWEST_FOR_BOOTSTRAP = 8
_RESAMPLES = 2000
_SKEWED = (".p50", ".p95", ".p99", ".p999", ".max")


@dataclass(frozen=True, slots=True)
class Difference:
    """Variant minus baseline: the mean of the paired differences and its simultaneous 95 % interval.

    ``low`` and ``high`` are None for fewer than two pairs, and infinite on a side where an operation had not ended.
    ``method`` is how the interval was computed.
    """

    value: float
    low: float | None
    high: float | None
    pairs: int
    method: Method

    @property
    def is_within_chance(self) -> bool | None:
        """Whether the interval includes zero, although the runs are not all equal.

        None if that is unknown: without an interval, or if lower bounds have widened it to include zero.
        """
        if self.low is None or self.high is None:
            return None
        includes_zero = self.low <= 0 <= self.high and self.low < self.high
        return None if includes_zero and self.method == "censored" else includes_zero


def estimate_difference(name: str, ours: Sequence[float], baseline: Sequence[float], variants: int) -> Difference:
    """Return a metric's mean paired difference from the baseline, with its confidence interval.

    The interval is corrected for ``variants`` simultaneous comparisons with this baseline. If some values are lower
    bounds, it covers all possible differences and may be unbounded.
    """
    pairs = [float(our_value) - float(other) for our_value, other in zip(ours, baseline, strict=True)]
    minimum = [float(our_value) - get_upper_bound(other) for our_value, other in zip(ours, baseline, strict=True)]
    greatest = [get_upper_bound(our_value) - float(other) for our_value, other in zip(ours, baseline, strict=True)]
    if minimum != greatest:
        edges = [estimate_difference(name, edge, [0.0] * len(edge), variants) for edge in (minimum, greatest)]
        low = -math.inf if edges[0].low is None else edges[0].low
        high = math.inf if edges[1].high is None else edges[1].high
        known = len(pairs) > 1 and (low, high) != (-math.inf, math.inf)
        return Difference(mean(pairs), low if known else None, high if known else None, len(pairs), "censored")
    value = mean(pairs)
    if len(pairs) < 2 or not all(map(math.isfinite, pairs)):
        return Difference(value, None, None, len(pairs), "none")
    if min(pairs) == max(pairs):
        return Difference(value, value, value, len(pairs), "equal")
    if name.endswith(_SKEWED) and len(pairs) >= _FEWEST_FOR_BOOTSTRAP:
        low_high = bootstrap_mean_interval(name, pairs, 1 - (1 - CONFIDENCE) / max(1, variants))
        if low_high is not None:
            return Difference(value, *low_high, len(pairs), "BCa")
    error = float(np.std(pairs, ddof=1)) / math.sqrt(len(pairs))
    half = compute_critical_value(variants, len(pairs) - 1) * error
    return Difference(value, value - half, value + half, len(pairs), "t" if variants == 1 else "Dunnett")


def bootstrap_mean_interval(name: str, values: Sequence[float], confidence: float) -> tuple[float, float] | None:
    """Return the mean's BCa bootstrap interval, seeded by ``name``; None if the values are too similar."""
    seed = int.from_bytes(blake2b(name.encode(), digest_size=8).digest(), "big")
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        found = bootstrap(
            (np.array(values),),
            np.mean,
            n_resamples=_RESAMPLES,
            confidence_level=confidence,
            method="BCa",
            rng=np.random.default_rng(seed),
        ).confidence_interval
    low, high = float(found.low), float(found.high)
    return (low, high) if math.isfinite(low) and math.isfinite(high) else None


@lru_cache(maxsize=256)
def compute_critical_value(variants: int, freedom: int, confidence: float = CONFIDENCE) -> float:
    """Return Dunnett's two-sided critical value for ``variants`` comparisons with one baseline.

    For a single comparison, this is Student's t value. With probability ``confidence``, it bounds the largest absolute
    value of ``variants`` t variables that have ``freedom`` degrees of freedom and pairwise correlation one half.
    """
    alone = compute_t_quantile((1 + confidence) / 2, freedom)
    if variants == 1:
        return alone
    shape = np.full((variants, variants), 0.5) + 0.5 * np.eye(variants)
    law = multivariate_t(shape=shape, df=freedom)
    edge = np.ones(variants)

    def measure_excess_coverage(bound: float) -> float:
        inside = law.cdf(bound * edge, lower_limit=-bound * edge, random_state=1, maxpts=20_000 * variants)
        return float(inside) - confidence

    # Bonferroni's bound is an upper bound.
    above = compute_t_quantile(1 - (1 - confidence) / (2 * variants), freedom) * 1.02
    return float(brentq(measure_excess_coverage, alone, above, xtol=1e-3))


def compute_variant_interval(name: str, values: Sequence[float]) -> tuple[float, float] | None:
    """The 95 % interval of one variant's mean: BCa for skewed metrics with enough runs, else Student's t."""
    is_known = not any(isinstance(value, AtLeast) for value in values)
    if is_known and name.endswith(_SKEWED) and len(values) >= _FEWEST_FOR_BOOTSTRAP and min(values) < max(values):
        bootstrapped = bootstrap_mean_interval(name, values, CONFIDENCE)
        if bootstrapped is not None:
            return bootstrapped
    return compute_metric_interval(name, values)


def estimate_runs_needed(values: Sequence[float], precision: float) -> int:
    """Estimate the runs needed to narrow the interval's half-width to ``precision`` times the mean.

    Returns the current count if that is already enough. Raises ValueError for fewer than two values.
    """
    if (reached := compute_relative_half_width(values)) <= precision:
        return len(values)
    return 2 * len(values) if math.isinf(reached) else math.ceil(len(values) * (reached / precision) ** 2)


def compute_relative_half_width(values: Sequence[float]) -> float:
    """Return half of the interval of the mean as a share of the mean. Raises ValueError for fewer than two values."""
    low_high = compute_confidence_interval(values)
    if low_high is None:
        raise ValueError("two runs at least are needed to see how much they vary")
    half, centre = (low_high[1] - low_high[0]) / 2, abs(mean(values))
    return half / centre if centre else math.inf if half else 0.0
