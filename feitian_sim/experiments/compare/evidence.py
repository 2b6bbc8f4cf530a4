"""Weighs what paired runs show of two variants: that one is lower by enough to matter, or that it is no higher.

Values are costs here: lower is better. Sizes and margins are shares of the larger value, so a twofold difference is 0.5.
The tests are one-sided paired t tests, against the margin as in trials of superiority and non-inferiority (Blackwelder,
Controlled Clinical Trials 3, 1982). Positive values are compared by the logarithms of their ratios, since the noise of
times and rates grows with their size.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from statistics import fmean
from typing import Literal

from feitian_sim.experiments.results.statistics import CONFIDENCE

#: Where values come from: simulated events, the survey of each run's layout, or one survey that all runs repeat.
Source = Literal["simulation", "layouts", "one layout"]

#: If a coin decides a metric in each variant, two runs show the same false difference once in 8 times, three once in 32.
MIN_RUNS = 3
#: From this number of runs, the ranges of two equivalent variants are disjoint less than once in 100 times.
_MIN_RUNS_FOR_RANGES = 5
_TWOFOLD = 0.5
#: A gap between surveyed values that another layout is not expected to close. Source: own assumption; three standard
#: deviations of the cost of copysets on 30 servers, the noisiest surveyed value of the tutorial, are about 20 %.
_LAYOUT_GAP = 0.25
ERROR_RATE = 1 - CONFIDENCE


@dataclass(frozen=True)
class Evidence:
    """The costs of two variants in at least one pair of runs, and the smallest difference that matters."""

    ours: Sequence[float]
    theirs: Sequence[float]
    margin: float
    source: Source

    @property
    def lead(self) -> float:
        """By how much our mean is lower; negative if it is higher."""
        return measure_lead(fmean(self.ours), fmean(self.theirs))

    @property
    def p_value(self) -> float:
        """The two-sided p-value of any difference."""
        one_sided = self._test_lead(0.0)
        return 2 * min(one_sided, 1 - one_sided)

    def shows_lead(self, max_p_value: float) -> bool:
        """Whether ours is lower by more than the margin. ``max_p_value`` comes from :func:`find_max_p_value`."""
        if not self.lead > self.margin:
            return False
        runs = len(self.ours)
        # Skewed values, such as sizes of losses, can fail a t test although the variants are far apart in all runs.
        gap = measure_lead(max(self.ours), min(self.theirs))
        if self.source == "simulation":
            # A few runs of a discrete distribution often agree, and a t test takes that for certainty. So the sign must
            # survive one further run with a twofold difference in the other direction.
            if runs < MIN_RUNS or runs * self.lead <= _TWOFOLD:
                return False
            if runs >= _MIN_RUNS_FOR_RANGES and gap >= _TWOFOLD:
                return True
        elif gap >= _LAYOUT_GAP:
            return True
        elif self.source == "one layout" or runs < MIN_RUNS:
            return False
        return self.p_value <= max_p_value and self._test_lead(self.margin) <= ERROR_RATE / 2

    def leads_in_every_run(self) -> bool:
        """Whether ours is lower by more than the margin in each pair of runs, however few they are."""
        return all(measure_lead(ours, theirs) > self.margin for ours, theirs in zip(self.ours, self.theirs, strict=True))

    def shows_no_deficit(self) -> bool:
        """Whether ours is not higher by more than the margin: in no run, or not on average by the test."""
        if self.source == "simulation" and len(self.ours) < MIN_RUNS:
            return False
        if all(measure_lead(ours, theirs) >= -self.margin for ours, theirs in zip(self.ours, self.theirs, strict=True)):
            return True
        return self._test_lead(-self.margin) <= ERROR_RATE / 2

    def _test_lead(self, lead: float) -> float:
        """Return the one-sided p-value of the hypothesis that our lead is at most ``lead``; 0.5 without information."""
        from scipy.special import stdtr

        pairs = list(zip(self.ours, self.theirs, strict=True))
        values = (*self.ours, *self.theirs)
        if len(pairs) < 2 or not all(map(math.isfinite, values)):
            return 0.5
        if min(values) > 0 or max(values) < 0:
            required = math.copysign(math.log(1 - abs(lead)), lead)
            leads = [math.copysign(math.log(theirs / ours), theirs - ours) for ours, theirs in pairs]
        else:
            required = lead * max(abs(fmean(self.ours)), abs(fmean(self.theirs)))
            leads = [theirs - ours for ours, theirs in pairs]
        centre = fmean(leads)
        error = math.sqrt(fmean([(value - centre) ** 2 for value in leads]) / (len(pairs) - 1))
        if not error:
            return 0.5 if centre == required else float(centre < required)
        return float(stdtr(len(pairs) - 1, (required - centre) / error))


def measure_lead(ours: float, theirs: float) -> float:
    """Return by how much ``ours`` is lower, as a share of the larger of the two."""
    if ours == theirs:
        return 0.0
    size = max(abs(ours), abs(theirs))
    return math.copysign(1, theirs - ours) if math.isinf(size) else (theirs - ours) / size


def find_max_p_value(p_values: Sequence[float]) -> float:
    """Return the largest p-value that counts among all these tests, for a false discovery rate of 5 %.

    Source: Benjamini and Hochberg, JRSS B 57, 1995.
    """
    if len(p_values) < 2:
        return ERROR_RATE
    from scipy.stats import false_discovery_control

    discoveries = int(sum(false_discovery_control(p_values) <= ERROR_RATE))
    return ERROR_RATE * max(1, discoveries) / len(p_values)
