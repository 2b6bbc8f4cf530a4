"""The size of a change of a metric, and whether it is more than chance."""

import math
from collections.abc import Callable, Sequence
from itertools import combinations

from feitian_sim.experiments.results.statistics import compute_confidence_interval, mean

#: The metric in runs 0, 1, ... of one scenario; None where the run failed or did not measure it.
Sample = Sequence[float | None]
#: Smaller relative changes do not matter.
MIN_CHANGE = 0.02
MIN_SIZE = math.log1p(MIN_CHANGE)
#: The size of a change from or to zero, which has no ratio: as a hundredfold one.
UNBOUNDED_SIZE = math.log(100)


def pair_up(changed: Sample, baseline: Sample) -> tuple[list[float], list[float]]:
    """Return both samples with only the runs that both have measured."""
    pairs = [(new, old) for new, old in zip(changed, baseline, strict=False) if new is not None and old is not None]
    return [new for new, _ in pairs], [old for _, old in pairs]


def measure_size(changed: Sample, baseline: Sample, *, is_share: bool = False) -> float | None:
    """Return the absolute logarithm of the ratio of the paired means, so that a half counts as much as a double.

    A share also changes as much as its remainder does: 99.9 % to 99.8 % is a doubling. None without a pair.
    """
    new, old = pair_up(changed, baseline)
    if not new:
        return None
    size = _measure_ratio(mean(new), mean(old))
    return max(size, _measure_ratio(1 - mean(new), 1 - mean(old))) if is_share else size


def _measure_ratio(new: float, old: float) -> float:
    if new == old:
        return 0.0
    return abs(math.log(new / old)) if new * old > 0 else UNBOUNDED_SIZE


def is_beyond_chance(changed: Sample, baseline: Sample) -> bool:
    """Whether the 95 % interval of the change excludes zero, on a logarithmic scale if all values are positive.

    Several pairs get Student's paired test. A single pair is compared with the difference of two independent runs of the
    baseline, which overstates its error. Equal counts in a few runs do not show that a count is constant.
    """
    new, old = pair_up(changed, baseline)
    unchanged = [float(value) for value in baseline if value is not None]
    transform: Callable[[float], float] = math.log if all(value > 0 for value in (*new, *unchanged)) else float
    differences = [transform(after) - transform(before) for after, before in zip(new, old, strict=True)]
    if paired := compute_confidence_interval(differences):
        return not paired[0] <= 0 <= paired[1]
    spread = compute_confidence_interval([transform(value) for value in unchanged])
    if not differences or spread is None or (spread[0] == spread[1] and unchanged[0].is_integer()):
        return False
    return abs(differences[0]) > (spread[1] - spread[0]) / 2 * math.sqrt(2 * len(unchanged))


def is_lower(first: Sample, second: Sample, *, is_share: bool) -> bool:
    """Whether the paired mean of ``first`` is lower by enough to matter."""
    ours, theirs = pair_up(first, second)
    return (measure_size(first, second, is_share=is_share) or 0) >= MIN_SIZE and mean(ours) < mean(theirs)


def list_ordered_pairs(samples: Sequence[Sample], *, is_share: bool) -> list[tuple[int, int]]:
    """Return the positions (lower, higher) of the samples that differ beyond chance, and by enough to matter."""
    return [
        (lower, higher)
        for pair in combinations(range(len(samples)), 2)
        for lower, higher in (pair, pair[::-1])
        if is_lower(samples[lower], samples[higher], is_share=is_share)
        and is_beyond_chance(samples[lower], samples[higher])
    ]
