"""Finds out whether the variants of a sweep or a comparison give the same results."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from statistics import fmean

from feitian_sim.experiments.answer.goals import MARGIN, Goal
from feitian_sim.experiments.results.statistics import interval
from feitian_sim.kernel.measures.metric import upper_bound
from feitian_sim.kernel.number_format import format_quantity, format_row

#: The metrics of one variant, by run number. Runs with the same number have the same random draws.
Runs = Mapping[int, Mapping[str, float]]
#: A large difference, as a share of the larger value: a factor of 1.5.
_LARGE = 1 / 3
_MAX_NAMED = 2


def describe_sameness(variants: Sequence[Runs], goals: Sequence[Goal], units: Mapping[str, str]) -> str:
    """Return a sentence if the variants differ in none of the measured ``goals``, and else an empty string.

    Means do not differ if they are within ``MARGIN``, or if chance explains a difference that is not large.
    Nothing is claimed of lower bounds, or of a value that only some variants have.
    """
    means: dict[Goal, list[float]] = {}
    is_within_margin = True
    for goal in goals:
        samples = [
            {run: values[goal.metric] for run, values in runs.items() if goal.metric in values} for runs in variants
        ]
        if not any(samples):
            continue
        if not all(samples) or any(upper_bound(value) > value for sample in samples for value in sample.values()):
            return ""
        samples.sort(key=lambda sample: fmean(sample.values()))
        means[goal] = [fmean(samples[0].values()), fmean(samples[-1].values())]
        spread = measure_spread(goal, *means[goal])
        if not spread <= MARGIN:
            if not (spread < _LARGE and _is_chance(samples[0], samples[-1])):
                return ""
            is_within_margin = False
    if len(variants) < 2 or not means:
        return ""
    limit = f" by more than {format_quantity(MARGIN, 'ratio')}" if is_within_margin else " by more than chance"
    if all(low == high for low, high in means.values()):
        limit = ""
    names = [
        f"{goal.label} ({' to '.join(dict.fromkeys(format_row(means[goal], units.get(goal.metric, ''))))})"
        for goal in sorted(means, key=lambda goal: not any(means[goal]))
    ]
    if len(names) > _MAX_NAMED:
        names[1:] = [f"{len(names) - 1} other main metrics"]
    return f"The variants do not differ{limit} in {' or in '.join(names)}."


def measure_spread(goal: Goal, low: float, high: float) -> float:
    """Return the difference of two means as a share of the larger."""
    if low == high:
        return 0.0
    if goal.better == "higher" and goal.category == "share" and 0.5 < low < 1:
        # An availability of 99.99 % is ten times as good as one of 99.9 %.
        return (high - low) / (1 - low)
    return (high - low) / max(abs(low), abs(high))


def _is_chance(lowest: Mapping[int, float], highest: Mapping[int, float]) -> bool:
    """Whether two variants change places in some run, and the 95 % interval of their difference includes zero."""
    differences = [highest[run] - value for run, value in lowest.items() if run in highest]
    if not any(difference < 0 for difference in differences):
        return False
    limits = interval(differences)
    return limits is not None and limits[0] <= 0
