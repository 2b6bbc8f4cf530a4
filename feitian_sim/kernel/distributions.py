"""Probability distributions of simulated quantities, sampled by inverse CDF from one uniform random number.

The set of distributions is fixed. Each implements ``quantile(u)`` for u in (0, 1) with the operations of
:mod:`feitian_sim.kernel.portable_math`, so samples are bit-identical on every platform. Each sample consumes exactly one
uniform number (common random numbers). The quantiles are the textbook ones (Law, Simulation Modeling and Analysis, ch.
8).
"""

from bisect import bisect_right
from functools import cached_property
from itertools import pairwise
from typing import Annotated, Any, Literal
lazy from math import gamma

import numpy as np
import numpy.typing as npt
from pydantic import AfterValidator, BeforeValidator, Discriminator, Field, PlainSerializer, Tag, model_validator

from feitian_sim.kernel import portable_math
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.kernel.random_streams import Stream
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.kernel.settings.types import Duration, Frequency, Size, StrictModel
from feitian_sim.kernel.units import SECOND

FloatArray = npt.NDArray[np.float64]
IntArray = npt.NDArray[np.int64]
_BISECTIONS = 50
_NEARLY_ALL = 0.999
#: With heavier tails than these, extreme draws overflow.
_MIN_SHAPE, _MAX_SIGMA = 0.1, 10


class Distribution(StrictModel, OneValue):
    """Base class of distributions over a non-negative quantity (nanoseconds, bytes)."""

    def quantile(self, uniform: float) -> float:
        """Return the inverse CDF at ``uniform``: the value below which that fraction of samples lies."""
        return float(self.quantiles(np.array([uniform]))[0])

    def quantiles(self, uniforms: FloatArray) -> FloatArray:
        """Apply :meth:`quantile` to each element, with bit-identical results."""
        raise TypeError(f"{type(self).__name__} has no quantiles")

    def compute_mean(self) -> float:
        """The expected value; ``inf`` where there is none."""
        raise TypeError(f"{type(self).__name__} has no expected value")

    def share_below(self, value: float) -> float:
        """Return the CDF at ``value``, found by bisection of the quantile function."""
        low, high = 0.0, 1.0
        for _ in range(_BISECTIONS):
            middle = (low + high) / 2
            low, high = (middle, high) if self.quantile(middle) <= value else (low, middle)
        return low

    def sample(self, stream: Stream) -> int:
        """Draw one value, rounded down to a whole unit; consumes one uniform draw from ``stream``."""
        return int(self.quantile(stream.uniform()))

    def draw_samples(self, stream: Stream, count: int) -> IntArray:
        """Draw ``count`` values as int64; each consumes one uniform draw from ``stream``."""
        return self.quantiles(stream.uniforms(count)).astype(np.int64)


class Constant[Q: int](Distribution):
    """Constant: always the same value."""

    kind: Literal["constant"] = "constant"
    value: Q = Field(description="The value.")

    def quantile(self, uniform: float) -> float:
        """See :meth:`Distribution.quantile`."""
        return float(self.value)

    def quantiles(self, uniforms: FloatArray) -> FloatArray:
        """See :meth:`Distribution.quantiles`."""
        return np.full(uniforms.shape, float(self.value))

    def compute_mean(self) -> float:
        """See :meth:`Distribution.compute_mean`."""
        return float(self.value)


class Uniform[Q: int](Distribution):
    """Uniform distribution: any value between two bounds, each equally likely."""

    kind: Literal["uniform"]
    low: Q = Field(description="Smallest value.")
    high: Q = Field(description="Largest value.")

    @model_validator(mode="after")
    def _check_order(self) -> Uniform[Q]:
        if self.low > self.high:
            raise ValueError("low must not be above high")
        return self

    def quantile(self, uniform: float) -> float:
        """See :meth:`Distribution.quantile`."""
        low = float(self.low)
        return low + uniform * (float(self.high) - low)

    def quantiles(self, uniforms: FloatArray) -> FloatArray:
        """See :meth:`Distribution.quantiles`."""
        low = float(self.low)
        return low + uniforms * (float(self.high) - low)

    def compute_mean(self) -> float:
        """See :meth:`Distribution.compute_mean`."""
        return (float(self.low) + float(self.high)) / 2


class Exponential[Q: int](Distribution):
    """Exponential distribution, memoryless, with a given mean: -mean ln(1 - u)."""

    kind: Literal["exponential"]
    mean: Q = Field(description="Mean.")

    def quantile(self, uniform: float) -> float:
        """See :meth:`Distribution.quantile`."""
        return -float(self.mean) * portable_math.log(1.0 - uniform)

    def quantiles(self, uniforms: FloatArray) -> FloatArray:
        """See :meth:`Distribution.quantiles`."""
        return -float(self.mean) * portable_math.logs(1.0 - uniforms)

    def compute_mean(self) -> float:
        """See :meth:`Distribution.compute_mean`."""
        return float(self.mean)


class Weibull[Q: int](Distribution):
    """Weibull distribution, failures early (shape < 1) or late (shape > 1): scale (-ln(1 - u))^(1/shape)."""

    kind: Literal["weibull"]
    shape: float = Field(ge=_MIN_SHAPE, description="Shape; below 1 failures come early, above 1 late.")
    scale: Q = Field(description="Scale: the value that 63.2 % of draws stay below.")

    def quantiles(self, uniforms: FloatArray) -> FloatArray:
        """See :meth:`Distribution.quantiles`."""
        return float(self.scale) * portable_math.powers(-portable_math.logs(1.0 - uniforms), 1.0 / self.shape)

    def compute_mean(self) -> float:
        """See :meth:`Distribution.compute_mean`."""
        return float(self.scale) * gamma(1.0 + 1.0 / self.shape)


class LogNormal[Q: int](Distribution):
    """Log-normal distribution, the exponential of a normal one: median e^(sigma z)."""

    kind: Literal["lognormal"]
    median: Q = Field(description="Median.")
    sigma: float = Field(gt=0, le=_MAX_SIGMA, description="Standard deviation of the natural logarithm.")

    def quantiles(self, uniforms: FloatArray) -> FloatArray:
        """See :meth:`Distribution.quantiles`."""
        return float(self.median) * portable_math.exps(self.sigma * portable_math.normal_quantiles(uniforms))

    def compute_mean(self) -> float:
        """See :meth:`Distribution.compute_mean`."""
        return float(self.median) * portable_math.exp(self.sigma * self.sigma / 2)


class Pareto[Q: int](Distribution):
    """Pareto distribution, with a heavy tail: minimum (1 - u)^(-1/shape), cut at ``maximum`` when given."""

    kind: Literal["pareto"]
    shape: float = Field(ge=_MIN_SHAPE, description="Tail index; the mean is infinite at or below 1.")
    minimum: Q = Field(description="Smallest value.")
    maximum: Q | None = Field(default=None, description="Largest value; draws above it become it.")

    def quantiles(self, uniforms: FloatArray) -> FloatArray:
        """See :meth:`Distribution.quantiles`."""
        values: FloatArray = float(self.minimum) * portable_math.powers(1.0 - uniforms, -1.0 / self.shape)
        return values if self.maximum is None else np.minimum(values, float(self.maximum))

    def compute_mean(self) -> float:
        """See :meth:`Distribution.compute_mean`; with a ``maximum``, the mean of the capped distribution."""
        low, shape = float(self.minimum), self.shape
        if self.maximum is None:
            return low * shape / (shape - 1) if shape > 1 else float("inf")
        high = float(self.maximum)
        if shape == 1:
            return low * (1.0 + portable_math.log(high / low))
        tail = low * portable_math.power(low / high, shape - 1)
        return (low * shape - tail) / (shape - 1)


class Empirical[Q: int](Distribution):
    """Empirical distribution: a list of measured values, each with its weight."""

    kind: Literal["empirical"]
    values: tuple[Q, ...] = Field(min_length=1, description="The values, ascending.")
    weights: tuple[float, ...] = Field(default=(), description="Weight of each value; equal when left out.")

    @model_validator(mode="after")
    def _check_lengths(self) -> Empirical[Q]:
        if self.weights and len(self.weights) != len(self.values):
            raise ValueError(f"{len(self.values)} values need as many weights, not {len(self.weights)}")
        if any(weight < 0 for weight in self.weights) or (self.weights and not any(self.weights)):
            raise ValueError("weights must not be negative, and one at least must be above 0")
        return self

    def quantiles(self, uniforms: FloatArray) -> FloatArray:
        """See :meth:`Distribution.quantiles`."""
        weights = np.array(self.weights or (1.0,) * len(self.values))
        edges = np.cumsum(weights)
        index = np.searchsorted(edges, uniforms * edges[-1], side="right")
        values: FloatArray = np.array([float(value) for value in self.values])
        chosen: FloatArray = values[np.minimum(index, len(weights) - 1)]
        return chosen

    def compute_mean(self) -> float:
        """See :meth:`Distribution.compute_mean`."""
        weights = self.weights or (1.0,) * len(self.values)
        total = sum_sequentially(float(v) * w for v, w in zip(self.values, weights, strict=True))
        return total / sum_sequentially(weights)


class Histogram[Q: int](Distribution):
    """Histogram distribution: a weighted mixture of uniform distributions on adjacent intervals."""

    kind: Literal["histogram"]
    edges: tuple[Q, ...] = Field(min_length=2, description="The bounds of the intervals, ascending.")
    weights: tuple[Annotated[float, Field(gt=0)], ...] = Field(description="Weight of each interval.")

    @model_validator(mode="after")
    def _check_lengths(self) -> Histogram[Q]:
        if len(self.weights) != len(self.edges) - 1:
            raise ValueError(f"{len(self.edges)} edges need {len(self.edges) - 1} weights, not {len(self.weights)}")
        if any(low > high for low, high in pairwise(self.edges)):
            raise ValueError("edges must ascend")
        return self

    def quantiles(self, uniforms: FloatArray) -> FloatArray:
        """See :meth:`Distribution.quantiles`."""
        sums, edges = np.cumsum((0.0, *self.weights)), np.array([float(edge) for edge in self.edges])
        reached = uniforms * sums[-1]
        part = np.minimum(np.searchsorted(sums, reached, side="right"), len(self.weights)) - 1
        values: FloatArray = edges[part] + (reached - sums[part]) / np.diff(sums)[part] * np.diff(edges)[part]
        return values

    def compute_mean(self) -> float:
        """See :meth:`Distribution.compute_mean`."""
        middles = ((float(low) + float(high)) / 2 for low, high in pairwise(self.edges))
        total = sum_sequentially(middle * weight for middle, weight in zip(middles, self.weights, strict=True))
        return total / sum_sequentially(self.weights)


class Bathtub(Distribution):
    """Piecewise exponential lifetime: the rate of failure depends on the age, as with infant mortality and wear-out."""

    kind: Literal["bathtub"]
    ages: tuple[Duration, ...] = Field(min_length=1, description="The ages at which the rate changes, ascending.")
    rates: tuple[Annotated[Frequency, Field(gt=0)], ...] = Field(
        description="The rate of failure before the first age, between the ages, and after the last: 5%/year."
    )

    @model_validator(mode="after")
    def _check_lengths(self) -> Bathtub:
        if len(self.rates) != len(self.ages) + 1:
            raise ValueError(f"{len(self.ages)} ages need {len(self.ages) + 1} rates, not {len(self.rates)}")
        if any(young >= old for young, old in pairwise((0, *self.ages))):
            raise ValueError("ages must ascend, from above 0")
        return self

    @cached_property
    def _periods(self) -> tuple[list[float], ...]:
        """The start age, failure rate per nanosecond and initial cumulative hazard of each age interval."""
        starts, rates = np.array((0, *self.ages), dtype=np.float64), np.array(self.rates) / SECOND
        return starts.tolist(), rates.tolist(), [0.0, *np.cumsum(np.diff(starts) * rates[:-1]).tolist()]

    def quantile(self, uniform: float) -> float:
        """See :meth:`Distribution.quantile`."""
        starts, rates, hazards = self._periods
        reached = -portable_math.log(1.0 - uniform)
        period = bisect_right(hazards, reached, lo=1) - 1
        return starts[period] + (reached - hazards[period]) / rates[period]

    def quantiles(self, uniforms: FloatArray) -> FloatArray:
        """See :meth:`Distribution.quantiles`."""
        starts, rates, hazards = map(np.array, self._periods)
        reached = -portable_math.logs(1.0 - uniforms)
        period = np.searchsorted(hazards[1:], reached, side="right")
        values: FloatArray = starts[period] + (reached - hazards[period]) / rates[period]
        return values

    def compute_mean(self) -> float:
        """See :meth:`Distribution.compute_mean`."""
        _, rates, hazards = map(np.array, self._periods)
        surviving = np.append(portable_math.exps(-hazards), 0.0)
        return float(sum_sequentially((-np.diff(surviving) / rates).tolist()))


def _as_constant(value: Any) -> Any:
    return value if isinstance(value, (dict, Distribution)) else {"kind": "constant", "value": value}


def _dump_short_form(value: Distribution) -> Any:
    dumped = value.model_dump(mode="json", exclude_none=True)
    return dumped["value"] if isinstance(value, Constant) else dumped


def _get_kind(value: Any) -> str | None:
    kind = value.get("kind") if isinstance(value, dict) else getattr(value, "kind", "constant")
    return None if kind is None else str(kind)


_SHORTHAND = BeforeValidator(_as_constant)
_PLAIN = PlainSerializer(_dump_short_form)

#: Bytes: ``64MiB`` for a constant, or ``{kind: lognormal, median: 64MiB, sigma: 1}``.
SizeDistribution = Annotated[
    Annotated[Constant[Size], Tag("constant")]
    | Annotated[Uniform[Size], Tag("uniform")]
    | Annotated[Exponential[Size], Tag("exponential")]
    | Annotated[Weibull[Size], Tag("weibull")]
    | Annotated[LogNormal[Size], Tag("lognormal")]
    | Annotated[Pareto[Size], Tag("pareto")]
    | Annotated[Empirical[Size], Tag("empirical")]
    | Annotated[Histogram[Size], Tag("histogram")],
    Discriminator(_get_kind),
    _SHORTHAND,
    _PLAIN,
]
#: Nanoseconds: ``10s`` for a constant, or ``{kind: exponential, mean: 10s}``.
DurationDistribution = Annotated[
    Annotated[Constant[Duration], Tag("constant")]
    | Annotated[Uniform[Duration], Tag("uniform")]
    | Annotated[Exponential[Duration], Tag("exponential")]
    | Annotated[Weibull[Duration], Tag("weibull")]
    | Annotated[LogNormal[Duration], Tag("lognormal")]
    | Annotated[Pareto[Duration], Tag("pareto")]
    | Annotated[Empirical[Duration], Tag("empirical")]
    | Annotated[Histogram[Duration], Tag("histogram")]
    | Annotated[Bathtub, Tag("bathtub")],
    Discriminator(_get_kind),
    _SHORTHAND,
    _PLAIN,
]


def _check_advances_time(interval: Distribution) -> Distribution:
    try:
        longest_ns = interval.quantile(_NEARLY_ALL)
    except OverflowError:
        raise ValueError("the interval is too long to be represented: write a shorter time") from None
    if longest_ns < 1:
        raise ValueError("an interval of 0s makes simulated time stand still: write a time above 0s, for example 10s")
    return interval


#: A :data:`DurationDistribution` of the time between repetitions. Single draws may be 0 ns, but not nearly all.
IntervalDistribution = Annotated[DurationDistribution, AfterValidator(_check_advances_time)]
