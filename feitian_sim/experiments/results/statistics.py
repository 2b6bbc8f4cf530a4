"""Statistics over runs: the mean of each metric and its 95 % confidence interval by Student's t.

Runs are independent replications (substreams of one seed), so their values are a sample. A single run has no interval. A
total is zero in a run where nothing happened. Any other metric that is missing from some runs is averaged over the
others, and their number is given. Where an operation of some run had not ended, the mean is a lower bound and its
interval has no upper limit.
"""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

lazy from scipy.special import stdtrit
lazy from scipy.stats import binomtest

from feitian_sim.kernel.measures.metric import AtLeast, get_upper_bound
lazy from feitian_sim.scenario.metrics import build_metric_table

CONFIDENCE = 0.95


@dataclass(frozen=True, slots=True)
class Estimate:
    """A metric's mean over runs, its interval (None for one run), and the number of runs that measured it.

    The mean is an :class:`AtLeast` if any run's value is a lower bound.
    """

    name: str
    unit: str
    value: float
    interval: tuple[float, float] | None
    runs: int
    #: Whether it is a total for which nothing happened in any run.
    is_idle: bool = False


def mean(values: Sequence[float]) -> float:
    """Return the arithmetic mean, identical on every Python version.

    If any value is a lower bound, the result is a lower bound too.
    """
    found = math.fsum(values) / len(values)
    if any(isinstance(value, AtLeast) for value in values):
        return AtLeast(found, math.fsum(map(get_upper_bound, values)) / len(values))
    return found


def compute_t_quantile(probability: float, freedom: int) -> float:
    """Return a quantile of Student's t distribution with ``freedom`` degrees of freedom."""
    return float(stdtrit(freedom, probability))


def compute_confidence_interval(values: Sequence[float], confidence: float = CONFIDENCE) -> tuple[float, float] | None:
    """Confidence interval of the mean; None for fewer than two values or values that are not finite.

    Where values are lower bounds, it extends to their upper bounds: to infinity when these are not known.
    """
    if len(values) < 2 or not all(map(math.isfinite, values)):
        return None
    highest = list(map(get_upper_bound, values))
    if highest != list(values):
        low, _ = compute_confidence_interval(list(map(float, values)), confidence) or (math.nan, math.nan)
        above = compute_confidence_interval(highest, confidence)
        return low, math.inf if above is None else above[1]
    centre = float(mean(values))
    variance = math.fsum((value - centre) ** 2 for value in values) / (len(values) - 1)
    if variance == 0:
        return (centre, centre)
    half = compute_t_quantile((1 + confidence) / 2, len(values) - 1) * math.sqrt(variance / len(values))
    return (centre - half, centre + half)


def estimate_over_runs(runs: Sequence[Mapping[str, float]], units: Mapping[str, str]) -> list[Estimate]:
    """Return the mean and confidence interval of every metric, in order of first appearance."""
    names = dict.fromkeys(name for values in runs for name in values)
    return [_estimate(name, units.get(name, ""), [values[name] for values in runs if name in values]) for name in names]


def describe_coverage(measured_count: int, run_count: int) -> str:
    """Return ``2 of 5 runs`` for a mean over only some of the runs; empty if it covers all."""
    return f"{measured_count} of {run_count} runs" if measured_count < run_count else ""


def _estimate(name: str, unit: str, values: list[float]) -> Estimate:
    return Estimate(name, unit, mean(values), compute_metric_interval(name, values), len(values))


def compute_metric_interval(name: str, values: Sequence[float]) -> tuple[float, float] | None:
    """Return the :func:`interval` of the metric value ``name``, cut to its range: not below 0, and a share up to 1.

    Student's interval of a few skewed values reaches beyond the range. The true mean does not, so the cut loses no
    coverage. A metric that has a negative value has no lower limit.
    """
    low_high = compute_confidence_interval(values)
    if low_high is None:
        return None
    low, high = low_high
    if min(values) >= 0:
        low = max(0.0, low)
    if max(values) <= 1 < high and _is_share(name):
        high = 1.0
    return low, high


def _is_share(name: str) -> bool:
    try:
        metric, statistic = build_metric_table().split(name)
    except ValueError:
        return False
    is_ratio_of_losses = metric.category in ("loss", "failure") and metric.unit == "ratio"
    return (metric.category == "share" or is_ratio_of_losses) and statistic not in ("count", "open")


def compute_wilson_interval(hits: int, trials: int, confidence: float = CONFIDENCE) -> tuple[float, float]:
    """Return Wilson's score interval for a proportion (JASA 22, 1927).

    With no hits, the upper bound is 3/n, by the rule of three.
    """
    if hits in (0, trials):
        # One-sided: the proportion at which this many identical outcomes have a probability of 5 %.
        edge = min(1.0, -math.log(1 - confidence) / trials)
        return (0.0, edge) if hits == 0 else (1.0 - edge, 1.0)
    bounds = binomtest(hits, trials).proportion_ci(confidence, method="wilson")
    return float(bounds.low), float(bounds.high)
