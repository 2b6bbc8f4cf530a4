"""Estimated values with a 95 % confidence interval and effective sample size, and data-loss estimates."""

import math
from dataclasses import dataclass

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.kernel.portable_math import sum_sequentially

Floats = npt.NDArray[np.float64]
#: Half of a 95 % interval, in standard errors.
Z = 1.959964


@dataclass(frozen=True, slots=True)
class Estimate:
    """A non-negative estimate with its 95 % confidence interval.

    ``effective`` is the effective sample size, (sum of weights)² / sum of squared weights (Kong, 1992). It is infinite
    for an amount that was counted rather than sampled.
    """

    value: float
    low: float
    high: float
    effective: float = math.inf

    @staticmethod
    def exact(value: float) -> Estimate:
        """An amount without uncertainty."""
        return Estimate(value, value, value)

    @staticmethod
    def from_samples(weights: Floats, count: int) -> Estimate:
        """Estimate the mean of ``count`` samples, given only the non-zero ones in ``weights``."""
        total, squares = float(weights.sum()), float((weights * weights).sum())
        if not squares:
            return Estimate(0.0, 0.0, 0.0, 0.0)
        value = total / count
        half = Z * math.sqrt(max(0.0, squares / count - value * value) / max(1, count - 1))
        return Estimate(value, max(0.0, value - half), value + half, total * total / squares)

    def __add__(self, other: Estimate) -> Estimate:
        """Add two amounts. Their interval bounds are added too, which is valid for any correlation of the errors."""
        value = self.value + other.value
        spread = sum_sequentially((term.value / value) ** 2 / term.effective for term in (self, other) if term.value)
        effective = 1 / spread if spread else math.inf if value else min(self.effective, other.effective)
        return Estimate(value, self.low + other.low, self.high + other.high, effective)

    def __mul__(self, other: Estimate | float) -> Estimate:
        """The product with a number, or with an independent amount."""
        if not isinstance(other, Estimate):
            return Estimate(self.value * other, self.low * other, self.high * other, self.effective)
        value = self.value * other.value
        below = math.hypot((self.value - self.low) * other.value, (other.value - other.low) * self.value)
        above = math.hypot((self.high - self.value) * other.value, (other.high - other.value) * self.value)
        return Estimate(
            value, max(self.low * other.low, value - below), value + above, min(self.effective, other.effective)
        )

    def widen(self, share: float) -> Estimate:
        """Return the amount with an added independent uncertainty: a factor between 1 / (1 + share) and 1 + share."""
        return self * Estimate(1.0, 1 / (1 + share), 1 + share)

    def cap_at(self, limit: float) -> Estimate:
        """Return the amount with its value and its interval at most ``limit``."""
        return Estimate(min(self.value, limit), min(self.low, limit), min(self.high, limit), self.effective)

    @property
    def error_ratio(self) -> float:
        """The standard error as a share of the value; infinite for an uncertain zero."""
        if not self.value:
            return 0.0 if self.effective == math.inf else math.inf
        return (self.high - self.low) / (2 * Z * self.value)

    def compute_error_towards(self, other: float) -> float:
        """Return the one-sided standard error in the direction of ``other``."""
        return (self.high - self.value if other > self.value else self.value - self.low) / Z

    def count_errors_above(self, other: Estimate) -> float:
        """By how many standard errors this amount exceeds the other; 0 if it does not.

        Positive amounts are compared by their logarithms, as the interval of a small count is far from symmetric.
        """
        if self.value <= other.value * (1 + 1e-9):
            return 0.0
        if self.low > 0 and other.value > 0:
            gap = math.log(self.value / other.value)
            half = math.hypot(math.log(self.value / self.low), math.log(other.high / other.value))
        else:
            gap, half = self.value - other.value, math.hypot(self.value - self.low, other.high - other.value)
        return Z * gap / half if half else math.inf


ZERO = Estimate.exact(0.0)


@dataclass(frozen=True, slots=True)
class Losses:
    """Expected data loss in a time span: incidents, lost redundancy groups, and lost bytes of user data.

    ``hazard`` is -ln P(no loss). It equals ``incidents`` if incidents occur at random times.
    """

    incidents: Estimate = ZERO
    hazard: Estimate = ZERO
    groups: Estimate = ZERO
    size_bytes: Estimate = ZERO

    def __add__(self, other: Losses) -> Losses:
        """Add the losses of two time spans or two causes."""
        return Losses(
            self.incidents + other.incidents,
            self.hazard + other.hazard,
            self.groups + other.groups,
            self.size_bytes + other.size_bytes,
        )

    def widen(self, share: float) -> Losses:
        """See :meth:`Estimate.widen`."""
        return Losses(*(amount.widen(share) for amount in (self.incidents, self.hazard, self.groups, self.size_bytes)))

    @property
    def effective(self) -> float:
        """The smaller effective sample size of the incident estimate and the lost-bytes estimate."""
        return min(self.incidents.effective, self.size_bytes.effective)


class Degenerate(Exception):
    """A method is not applicable to this scenario; the message gives the reason."""


def draw_columns(weights: Floats, stream: Stream) -> npt.NDArray[np.int64]:
    """Draw one column index per row, with probability proportional to ``weights``."""
    sums = np.cumsum(weights, axis=1)
    picked: npt.NDArray[np.int64] = (sums < stream.uniforms(len(weights))[:, np.newaxis] * sums[:, -1:]).sum(axis=1)
    return picked


def compute_hazard(chance: Estimate, trials: float = 1) -> Estimate:
    """-ln P(no loss) in ``trials`` independent trials, each with loss probability ``chance``."""

    def convert(probability: float) -> float:
        return math.inf if probability >= 1 else -trials * math.log1p(-probability)

    # A sampled probability may exceed 1; the value stays finite, so that it can be scaled.
    return Estimate(
        convert(min(chance.value, _CERTAIN)), convert(min(chance.low, _CERTAIN)), convert(chance.high), chance.effective
    )


_CERTAIN = 1 - 1e-12
