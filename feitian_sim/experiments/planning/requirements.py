"""Requirements: ``expect:`` lines, checked by the confidence interval of their metric.

A requirement is met if the whole 95 % interval of the mean satisfies it, missed if no part does, and otherwise uncertain.
``feitian run`` applies ``expect:`` to every single run, so a requirement that one run violates is at best uncertain.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Any

from feitian_sim.experiments.results import statistics
from feitian_sim.kernel.metric import AtLeast, upper_bound
from feitian_sim.scenario.expectations import Expectation


class Result(StrEnum):
    """The answer of a three-valued test."""

    MET = "met"
    UNCERTAIN = "uncertain"
    MISSED = "missed"


@dataclass(frozen=True, slots=True)
class RequirementCheck:
    """A requirement at one candidate. ``value`` and ``interval`` are in the metric's unit, and None if unknown.

    ``note`` says why the result is worse than the interval suggests.
    """

    expectation: Expectation
    result: Result
    value: float | None
    interval: tuple[float, float] | None
    note: str = ""

    @property
    def margins(self) -> tuple[float, float]:
        """The worst and the best distance from the limit, as a share of a nonzero limit; negative on the wrong side."""
        if self.value is None:
            return -math.inf, -math.inf
        op = self.expectation.op
        limit = self.expectation.limit
        low, high = ((end - limit) / (abs(limit) or 1) for end in self.interval or (self.value, self.value))
        if op in ("==", "!="):
            near = max(low, -high, 0.0)
            far = max(-low, high)
            return (-far, -near) if op == "==" else (near, far)
        return (low, high) if op.startswith(">") else (-high, -low)


def check_requirement(
    expectation: Expectation, value: float | None, interval: tuple[float, float] | None = None
) -> RequirementCheck:
    """Check an estimate by its interval, or an exact value by itself. None meets no requirement."""
    span = value
    if value is not None and interval is not None:
        span = AtLeast(interval[0], max(interval[1], upper_bound(value)))
    outcome = expectation.check({expectation.metric: span})
    result = Result.MET if outcome.held else Result.MISSED if outcome.failed else Result.UNCERTAIN
    return RequirementCheck(expectation, result, value, interval)


def check_runs(expectation: Expectation, runs: Sequence[Mapping[str, float]]) -> RequirementCheck:
    """Check a requirement over the metrics of independent runs. A single run is checked by its value.

    A run without the metric misses the requirement, and so does any run that violates an ``==``.
    """
    values = [metrics[expectation.metric] for metrics in runs if expectation.metric in metrics]
    if not values:
        return check_requirement(expectation, None)
    interval = statistics.compute_metric_interval(expectation.metric, values)
    found = check_requirement(expectation, statistics.mean(values), interval)
    outcomes = [expectation.check(metrics) for metrics in runs]
    failed = sum(outcome.failed for outcome in outcomes)
    if len(values) < len(runs):
        return replace(found, result=Result.MISSED, note=f"{len(runs) - len(values)} of {len(runs)} runs gave no value")
    if failed == len(runs) or (failed and expectation.op == "=="):
        return replace(found, result=Result.MISSED)
    if found.result is Result.MET and (violated := sum(not outcome.held for outcome in outcomes)):
        return replace(found, result=Result.UNCERTAIN, note=f"{violated} of {len(runs)} runs violated it")
    return found


def check_figure(expectation: Expectation, assessment: Mapping[str, Any]) -> RequirementCheck:
    """Check a figure of a durability assessment. A loss figure is at best uncertain if its method left losses out."""
    cell = assessment["figures"][expectation.metric]
    value, low, high = (math.inf if number is None else number for number in (cell["value"], *cell["interval"]))
    found = check_requirement(expectation, value, (-math.inf if low > value else low, high))
    if found.result is Result.MET and assessment["left_out"] and cell["method"] == assessment["method"]:
        return replace(found, result=Result.UNCERTAIN, note=f"the estimate leaves out {assessment['left_out']}")
    return found


def overall(checks: Iterable[RequirementCheck]) -> Result:
    """Return the worst of the results."""
    return max((check.result for check in checks), key=list(Result).index, default=Result.MET)


def tightest(checks: Iterable[RequirementCheck]) -> RequirementCheck:
    """Return the check with the worst result and, among those, the least margin. Raises ValueError if empty."""
    return max(checks, key=lambda check: (list(Result).index(check.result), -check.margins[0]))
