"""Rate curve: the shape of an open load, as a factor of its rate over time.

The rate is a mean times a factor that is interpolated linearly between given points. The next arrival occurs when the
area under the curve reaches an exponential draw (time change of a Poisson process; Law, Simulation Modeling and Analysis,
ch. 8.6.2). So every arrival uses exactly one draw, and no draw is discarded.
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator, Sequence
from itertools import accumulate, pairwise
from pathlib import Path

from feitian_sim.kernel import MILLISECOND, YEAR, ScenarioError, limits
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.kernel.settings.user_tables import Table
from feitian_sim.kernel.units import format_duration, parse_ratio
from feitian_sim.workloads.paced_config import ShapedLoad

#: A ramp is cut into up to this many pieces where it must be approximated.
_PIECES = 20
#: The shortest time between two factors of a day. Source: own assumption; a finer curve averages out within a request.
_MIN_STEP_NS = MILLISECOND
#: A time and the factor from then on, in order of time.
Points = Sequence[tuple[int, float]]


class RateCurve:
    """A rate multiplier that is piecewise linear in time, and constant outside the given points."""

    def __init__(self, points: Points) -> None:
        self._times = [time_ns for time_ns, _ in points]
        self._factors = [factor for _, factor in points]
        areas = [(end_ns - time_ns) * (factor + end) / 2 for (time_ns, factor), (end_ns, end) in pairwise(points)]
        self._areas = [0.0, *accumulate(areas)]

    def compute_factor(self, time_ns: int, *, before: bool = False) -> float:
        """The factor at a time. At a step it is the new factor, or with ``before`` the old one."""
        times, factors = self._times, self._factors
        place = (bisect_left if before else bisect_right)(times, time_ns)
        if place in (0, len(times)):
            return factors[max(0, place - 1)]
        if times[place] == time_ns:
            return factors[place]
        share = (time_ns - times[place - 1]) / (times[place] - times[place - 1])
        return factors[place - 1] + share * (factors[place] - factors[place - 1])

    def compute_area_ns(self, from_ns: int, until_ns: int) -> float:
        """The area under the curve: the time in which the unshaped load has as many arrivals."""
        return self._compute_area_until(until_ns) - self._compute_area_until(from_ns)

    def _compute_area_until(self, time_ns: int) -> float:
        place = max(0, bisect_right(self._times, time_ns) - 1)
        return (
            self._areas[place]
            + (time_ns - self._times[place]) * (self._factors[place] + self.compute_factor(time_ns)) / 2
        )

    def list_cut_times(self) -> Iterator[int]:
        """Yield times, in order, between which the factor changes by at most 5 % of the higher end of its ramp."""
        for (from_ns, first), (until_ns, last) in pairwise(zip(self._times, self._factors, strict=True)):
            count = 1 if first == last else math.ceil(_PIECES * abs(last - first) / max(first, last))
            if until_ns > from_ns:
                yield from (from_ns + (until_ns - from_ns) * piece // count for piece in range(count))
        yield self._times[-1]

    def find_time_for_area(self, time_ns: int, compute_area_ns: float) -> int | None:
        """The time at which the area under the curve since ``time_ns`` reaches ``compute_area_ns``; None if never."""
        now_ns, factor = time_ns, self.compute_factor(time_ns)
        for place in range(bisect_right(self._times, time_ns), len(self._times)):
            end_ns, end = self._times[place], self._factors[place]
            span_ns = end_ns - now_ns
            if not span_ns:
                factor = end
                continue
            whole_ns = span_ns * (factor + end) / 2
            if whole_ns > compute_area_ns:
                slope = (end - factor) / span_ns
                reached = math.sqrt(max(0.0, factor * factor + 2 * slope * compute_area_ns))
                return now_ns + (int(2 * compute_area_ns / (factor + reached)) if compute_area_ns else 0)
            now_ns, factor, compute_area_ns = end_ns, end, compute_area_ns - whole_ns
        return now_ns + int(compute_area_ns / factor) if factor else None


def build_day_points(factors: Sequence[float], day_ns: int, until_ns: int) -> list[tuple[int, float]]:
    """Return curve points that repeat the daily ``factors`` until ``until_ns``, scaled to a mean of 1.

    Raises ScenarioError if they are too close together or too many.
    """
    scale, step = len(factors) / sum_sequentially(factors), len(factors)
    count = until_ns * step // day_ns + 2
    if day_ns < step * _MIN_STEP_NS:
        raise ScenarioError(
            f"day.length: {format_duration(day_ns)} is too short for {step} factors: they must be at least "
            f"{format_duration(_MIN_STEP_NS)} apart"
        )
    limits.DAY_POINTS.check(count, "day.length")
    return [(place * day_ns // step, factors[place % step] * scale) for place in range(count)]


def build_rate_curve(load: ShapedLoad, find_file: Callable[[str], Path], duration_ns: int | None) -> RateCurve | None:
    """Return the curve of a load in a run of ``duration_ns``, or None if its rate is constant.

    ``find_file`` locates the file of a daily curve. Raises ScenarioError if that is missing or invalid.
    """
    if not load.is_shaped:
        return None
    days, stages = [(0, 1.0)], [(0, 1.0)]
    for stage in load.stages:
        stages += (stage.at, stages[-1][1]), (stage.at + stage.rise, stage.factor)
    times = {time_ns for time_ns, _ in stages}
    if load.day is not None:
        factors = load.day.factors if load.day.file is None else read_factors(find_file(load.day.file))
        days = build_day_points(factors, load.day.length, duration_ns or getattr(load, "stop", None) or YEAR)
        # The product of two ramps is not linear.
        times.update(stage.at + stage.rise * piece // _PIECES for stage in load.stages for piece in range(_PIECES))
    crowds = []
    for crowd in load.crowds:
        corners = crowd.at, crowd.at + crowd.rise, crowd.end_ns - crowd.rise, crowd.end_ns
        crowds.append(RateCurve(tuple(zip(corners, (0.0, crowd.factor - 1, crowd.factor - 1, 0.0), strict=True))))
        times.update(corners)
    day, staged = RateCurve(days), RateCurve(stages)

    def combine_factors(time_ns: int, before: bool) -> float:
        usual = day.compute_factor(time_ns) * staged.compute_factor(time_ns, before=before)
        return usual + sum_sequentially([crowd.compute_factor(time_ns, before=before) for crowd in crowds])

    times.update(time_ns for time_ns, _ in days)
    points = ((time_ns, combine_factors(time_ns, before)) for time_ns in sorted(times) for before in (True, False))
    return RateCurve(tuple(dict.fromkeys(points)))


def read_factors(path: Path) -> list[float]:
    """Return the factors in the file of a daily curve. Raises ScenarioError."""
    factors = []
    for line, (value,) in Table(path, ("value",), numbers=("value",)):
        try:
            factors.append(parse_ratio(value))
        except ValueError:
            factors.append(math.nan)
        if not 0 <= factors[-1] < math.inf:
            raise ScenarioError(f"{path}:{line}: value must be a number of at least 0, not {value!r}")
    if not any(factors):
        raise ScenarioError(f"{path}: the daily curve has no values above 0")
    return factors
