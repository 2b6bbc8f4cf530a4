"""Plain simulation: estimates losses, with confidence intervals, from those seen in simulated runs."""

import math
from collections.abc import Sequence

import numpy as np
lazy from scipy.special import gammaincinv  # The gamma quantile; scipy.stats takes over a second to import.

from feitian_sim.experiments.results.statistics import CONFIDENCE, compute_wilson_interval
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.risk.estimates import Estimate, Floats, Losses, compute_hazard
from feitian_sim.scenario.platform.batched import Outcome

#: Losses within this time of each other are one incident: the window of a burst in Ford et al., OSDI 2010.
_TOGETHER_NS = 120 * SECOND


def estimate_plain_losses(runs: Sequence[Outcome]) -> Losses:
    """Return the mean losses per run. Effective sample size: the incident count, less if their sizes differ."""
    incidents = np.array([incident for run in runs for incident in _list_incidents(run)], dtype=np.float64).reshape(-1, 2)
    hit = sum(bool(run.losses) for run in runs)
    chance = Estimate(hit / len(runs), *compute_wilson_interval(hit, len(runs)), len(incidents))
    amounts = [_estimate_total(sizes) * (1 / len(runs)) for sizes in (np.ones(len(incidents)), *incidents.T)]
    return Losses(amounts[0], compute_hazard(chance), amounts[1], amounts[2])


def _list_incidents(run: Outcome) -> list[list[int]]:
    """Return the number of chunks or stripes and the bytes newly lost in each data loss incident."""
    incidents: list[list[int]] = []
    last_ns = -math.inf
    for (time_ns, _, size_bytes), groups in zip(run.losses, run.lost_groups, strict=True):
        if not groups:
            continue
        if time_ns - last_ns > _TOGETHER_NS:
            incidents.append([0, 0])
        incidents[-1][0] += groups
        incidents[-1][1] += size_bytes
        last_ns = time_ns
    return incidents


def _estimate_total(sizes: Floats) -> Estimate:
    """Sum the sizes of a Poisson number of incidents, with a gamma confidence interval.

    The interval is that of Fay and Feuer (Statistics in Medicine, 1997). If all sizes are 1, it is the exact Poisson
    interval. Without incidents, the upper end is that for a count of zero.
    """
    total, squares = math.fsum(sizes), math.fsum(sizes * sizes)
    largest, tail = float(sizes.max(initial=1.0)), (1 - CONFIDENCE) / 2
    more, more_squares = total + largest, squares + largest * largest
    high = float(gammaincinv(more * more / more_squares, 1 - tail)) * (more_squares / more)
    if not total:
        return Estimate(0.0, 0.0, high, 0.0)
    effective = total * total / squares
    return Estimate(total, float(gammaincinv(effective, tail)) * (squares / total), high, effective)
