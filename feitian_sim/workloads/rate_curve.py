"""Rate curve: non-homogeneous Poisson arrivals, whose rate changes over time. Pure.

The rate is a mean times a factor that is interpolated linearly between given points. The next arrival occurs when the
area under the curve reaches an exponential draw (time change of a Poisson process; Law, Simulation Modeling and Analysis,
ch. 8.6.2). So every arrival uses exactly one draw, and no draw is discarded.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from math import sqrt

from feitian_sim.kernel.portable_math import plain_sum
from feitian_sim.workloads.shape_config import CrowdConfig

#: A time and the factor from then on, in order of time.
Points = Sequence[tuple[int, float]]


class RateCurve:
    """A rate multiplier that is piecewise linear in time, and constant outside the given points."""

    def __init__(self, points: Points) -> None:
        self._times = [time_ns for time_ns, _ in points]
        self._factors = [factor for _, factor in points]

    def factor(self, time_ns: int) -> float:
        """The factor at a time."""
        times, factors = self._times, self._factors
        place = bisect_right(times, time_ns)
        if place in (0, len(times)):
            return factors[max(0, place - 1)]
        share = (time_ns - times[place - 1]) / (times[place] - times[place - 1])
        return factors[place - 1] + share * (factors[place] - factors[place - 1])

    def after(self, time_ns: int, area_ns: float) -> int | None:
        """The time at which the area under the curve since ``time_ns`` reaches ``area_ns``; None if never."""
        now_ns, factor = time_ns, self.factor(time_ns)
        for place in range(bisect_right(self._times, time_ns), len(self._times)):
            end_ns, end = self._times[place], self._factors[place]
            span_ns = end_ns - now_ns
            if not span_ns:
                factor = end
                continue
            whole_ns = span_ns * (factor + end) / 2
            if whole_ns > area_ns:
                slope = (end - factor) / span_ns
                return now_ns + int(2 * area_ns / (factor + sqrt(factor * factor + 2 * slope * area_ns)))
            now_ns, factor, area_ns = end_ns, end, area_ns - whole_ns
        return now_ns + int(area_ns / factor) if factor else None


def day_points(factors: Sequence[float], day_ns: int, until_ns: int) -> list[tuple[int, float]]:
    """Return curve points that repeat the daily ``factors`` until ``until_ns``, scaled to a mean of 1."""
    scale, step = len(factors) / plain_sum(factors), len(factors)
    count = until_ns * step // day_ns + 2
    return [(place * day_ns // step, factors[place % step] * scale) for place in range(count)]


def with_crowds(points: Points, crowds: Sequence[CrowdConfig]) -> list[tuple[int, float]]:
    """Add flash crowds to a curve's points. Each crowd peaks at the mean rate times its factor."""
    usual = RateCurve(points)
    curves = []
    for crowd in crowds:
        corners = (crowd.at, crowd.at + crowd.rise, crowd.at + crowd.rise + crowd.duration)
        heights = (0.0, crowd.factor - 1, crowd.factor - 1, 0.0)
        curves.append(RateCurve(tuple(zip((*corners, corners[-1] + crowd.rise), heights, strict=True))))
    times = sorted({*usual._times, *[time_ns for curve in curves for time_ns in curve._times]})
    return [
        (time_ns, usual.factor(time_ns) + plain_sum([curve.factor(time_ns) for curve in curves])) for time_ns in times
    ]
