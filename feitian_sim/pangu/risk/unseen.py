"""Estimates, from a sample of a dataset, how many distinct sets of servers, disks or racks the whole dataset uses.

A *set* is a combination of members that hold the pieces of one chunk, such as the three servers of its replicas. The
survey of a large dataset places only a sample of the chunks (:class:`~.layout.Layout`), so the whole dataset may use sets
that are *unseen* in the sample. There are three cases:

1. No set occurs exactly once in the sample. Then the sample is taken to contain all sets.
2. Sets repeat no more often than random draws from all possible sets would. Then the placement policy is taken to use
   all possible sets.
3. Sets repeat more often. Then the placement policy uses only some sets, and their number follows from how many sets
   occur once and twice (Shen, Chao and Lin, Ecology 84, 2003).

Cases 2 and 3 model the number of occurrences of a set in the sample as a Poisson variable with the mean
``density * rate``. The *density* is the mean number of occurrences over all sets that the policy uses. The *rate* of a
set is how likely the set is relative to the average set: a set of fuller members has a higher rate. So a set is unseen
with the probability ``exp(-density * rate)``.

:func:`compute_unseen_per_once` is the extrapolation by that model. It serves for sets of failures too, which
:mod:`.sampler` and :mod:`.incidents` draw: such a set "occurs" once for each row that it destroys.
"""

import math

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream, portable_math
from feitian_sim.pangu.risk.estimates import Floats

#: More repeats than this many standard deviations above chance show that some sets are not used.
_SIGNIFICANT_DEVIATIONS = 4.0
#: The number of random sets whose rates represent the rates of all sets.
_RATE_SAMPLE_SIZE = 1 << 13
_BISECTION_STEPS = 24


def compute_unseen_per_once(means: Floats, weight: int, exposed_ratios: Floats | None = None) -> Floats:
    """Return the expected number of sets that only the whole dataset has, for each set that occurs once in the sample.

    ``means``: how often such a set is expected to occur in the sample; positive. ``exposed_ratios``: the probability with
    which each real occurrence counts, such as that of a group that still awaits its repair; by default 1.
    """
    exposed = np.ones(1) if exposed_ratios is None else exposed_ratios
    spared = portable_math.exps(np.maximum(weight * portable_math.logs(np.maximum(1 - exposed, 1e-300)), -700.0))
    # The probabilities that the sample and that the dataset lack the set, each over that of no occurrence in the sample.
    not_in_sample = portable_math.exps(means * spared)
    not_in_dataset = portable_math.exps(np.maximum(means * (1 - weight * exposed), -700.0))
    return (not_in_sample - not_in_dataset) / (means * exposed)


def estimate_unseen(counts: npt.NDArray[np.integer], possible: float, weight: int, loads: Floats, size: int) -> float:
    """Return the expected number of sets that occur in the whole dataset but not in the sample.

    - ``counts``: for each set in the sample, how often it occurs; all are positive.
    - ``possible``: the number of sets that could occur.
    - ``weight``: the size of the dataset divided by the size of the sample.
    - ``loads``: how much each member holds, in any unit. A set is drawn in proportion to the product of its loads.
    - ``size``: the number of members in a set.
    """
    seen_once_count = int(np.count_nonzero(counts == 1))
    if weight == 1 or not seen_once_count:
        return 0.0
    relative_loads = loads[loads > 0] / loads[loads > 0].mean()
    rates = _sample_rates(relative_loads, size)
    draw_count = int(counts.sum(dtype=np.int64))
    density_if_all_used = draw_count / possible

    # A repeat is a pair of draws that gave the same set, so a set that occurs n times has n * (n - 1) / 2 repeats.
    sum_of_squared_counts = float(np.einsum("i,i", counts, counts, dtype=np.float64, casting="unsafe"))
    repeats = (sum_of_squared_counts - draw_count) / 2
    # Two random draws give the same set with the probability 1 / possible. Uneven loads make that more likely.
    pair_count = draw_count * (draw_count - 1) / 2
    unevenness = float((relative_loads * relative_loads).mean()) ** size
    repeats_by_chance = pair_count / possible * unevenness
    if repeats <= repeats_by_chance + _SIGNIFICANT_DEVIATIONS * math.sqrt(repeats_by_chance):
        # Case 2. The whole dataset contains a set with the probability 1 - exp(-weight * density * rate).
        used_share = float(-np.expm1(-weight * density_if_all_used * rates).mean())
        return max(0.0, possible * used_share - len(counts))

    # Case 3. Adding 1 keeps the ratio above 0 if no set occurs twice.
    twice_per_once = (np.count_nonzero(counts == 2) + 1) / seen_once_count
    density = _fit_density(rates, twice_per_once, min_density=density_if_all_used)
    once_by_rate = rates * _compute_relative_absence(rates, density)
    unseen_count = seen_once_count * float(
        np.average(compute_unseen_per_once(density * rates, weight), weights=once_by_rate)
    )
    return min(unseen_count, max(0.0, possible - len(counts)))


def _sample_rates(relative_loads: Floats, size: int) -> Floats:
    """Return the rates of random sets of ``size`` members: the products of their loads, scaled to a mean of 1."""
    members = (Stream(0).uniforms(_RATE_SAMPLE_SIZE * size) * len(relative_loads)).astype(np.int64)
    rates: Floats = relative_loads[members].reshape(size, _RATE_SAMPLE_SIZE).prod(axis=0)
    rates /= rates.mean()
    return rates


def _compute_relative_absence(rates: Floats, density: float) -> Floats:
    """Return for each rate a value proportional to the probability that the sample lacks a set of that rate.

    The largest value is scaled to 1, which avoids underflow. The scale cancels out, since callers use only ratios.
    """
    relative_absence: Floats = np.exp(-density * (rates - rates.min()))
    return relative_absence


def _fit_density(rates: Floats, twice_per_once: float, min_density: float) -> float:
    """Return the density at which ``twice_per_once`` sets are expected to occur twice for each set that occurs once.

    The result is at least ``min_density``. The search is a bisection on a logarithmic scale.
    """
    low = min_density
    high = max(low, 2 * twice_per_once / float(rates.min()))
    for _ in range(_BISECTION_STEPS):
        density = math.sqrt(low * high)
        # For a Poisson variable, P(1) = P(0) * mean and P(2) = P(1) * mean / 2. Common factors are left out.
        once_by_rate = rates * _compute_relative_absence(rates, density)
        expected_once = once_by_rate.sum()
        expected_twice = density * (rates * once_by_rate).sum() / 2
        if expected_twice < twice_per_once * expected_once:
            low = density
        else:
            high = density
    return high
