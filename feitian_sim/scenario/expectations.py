"""Expectations: ``pangu.read_latency_s.p99 < 200ms``, a metric, a comparison, a value with its unit.

``expect:`` decides the exit code of a run. A metric without a value (nothing of its kind happened) meets no expectation:
a recovery time below 30 minutes is not shown by a run in which nothing was recovered. Nor does a recovery that had not
ended when the run did, however short it had lasted. Operations of a continuing load are different: some are always in
flight, and those that have lasted for less than the bound do not violate it.

An expectation that does not hold is either failed, or not known: a detection that had not ended after 50 s may take less
than a minute or more.
"""

from __future__ import annotations

import operator
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from feitian_sim.kernel.metric import upper_bound
from feitian_sim.kernel.units import parse_value
from feitian_sim.scenario.metrics import MetricTable

OPERATORS: Mapping[str, Callable[[float, float], bool]] = {
    "==": operator.eq,
    "!=": operator.ne,
    "<=": operator.le,
    ">=": operator.ge,
    "<": operator.lt,
    ">": operator.gt,
}
_GRAMMAR = re.compile(r"^\s*(?P<metric>[\w.-]+(\[[\w-]+\][\w.]*)?)\s*(?P<op>==|!=|<=|>=|<|>)\s*(?P<value>\S.*?)\s*$")


@dataclass(frozen=True, slots=True)
class Expectation:
    """One line of ``expect:``; ``limit`` is in the metric's unit."""

    text: str
    metric: str
    op: str
    limit: float
    unit: str

    def check(self, values: Mapping[str, float | None]) -> Outcome:
        """Evaluate it against the metrics of a run (or any values in the same units)."""
        found = values.get(self.metric)
        if found is None:
            return Outcome(self, found, held=False, failed=True)
        return Outcome(self, found, self._holds(found), not self._may_hold(found))

    def _holds(self, found: float) -> bool:
        """Whether it holds for every possible final value: part of what it measures may not have ended."""
        holds = OPERATORS[self.op]
        if self.op == "!=":
            return not found <= self.limit <= upper_bound(found)
        return holds(found, self.limit) and holds(upper_bound(found), self.limit)

    def _may_hold(self, found: float) -> bool:
        """Whether it holds for at least one possible final value."""
        holds = OPERATORS[self.op]
        if self.op == "==":
            return found <= self.limit <= upper_bound(found)
        return holds(found, self.limit) or holds(upper_bound(found), self.limit)


@dataclass(frozen=True, slots=True)
class Outcome:
    """An expectation with the measured value; neither held nor failed while what it measures had not ended."""

    expectation: Expectation
    found: float | None
    held: bool
    failed: bool


def parse_expectation(text: str, metrics: MetricTable) -> Expectation:
    """Read one expectation. Raises ValueError with a remedy."""
    match = _GRAMMAR.match(text)
    if match is None:
        raise ValueError(
            f"{text!r} is not an expectation: write METRIC OP VALUE, for example pangu.chunks_lost == 0 "
            f"(operators: {', '.join(OPERATORS)})"
        )
    metric, statistic = metrics.split(match["metric"])
    if metric.statistics and statistic is None:
        raise ValueError(
            f"{metric.id} has many values: say which, {metric.id}.mean or .p95 ({', '.join(metric.statistic_names)})"
        )
    if statistic is not None and not metric.statistics:
        raise ValueError(f"{metric.id} is a single value; leave .{statistic} out")
    name = metric.id if statistic is None else f"{metric.id}.{statistic}"
    unit = metric.unit_of(name)
    limit = parse_value(match["value"], unit, name)
    if metric.category == "share" and unit and limit > 1:
        raise ValueError(f"{name} is a share between 0 and 1: write {limit:g}% or {limit / 100:g}")
    return Expectation(text, name, match["op"], limit, unit)
