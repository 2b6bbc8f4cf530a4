"""Expectations such as ``pangu.read_latency_s.p99 < 200ms``: a metric, an operator and a value.

``expect:`` decides the exit code of a run. A metric without a value (no such event happened) meets no expectation: a run
in which nothing was recovered does not show a recovery time below 30 minutes. Neither does a recovery that was unfinished
at the end of the run, however short it was so far. A continuous workload is different: some operations are always in
flight, and those that have lasted less than the limit do not violate it.

An expectation that does not hold has either failed or is undecided. For example, a detection that had not ended after 50
s may or may not take less than a minute.
"""

import operator
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from feitian_sim.kernel.measures.metric import get_upper_bound
from feitian_sim.kernel.units import parse_value
from feitian_sim.scenario import design_rows
from feitian_sim.scenario.metrics import MetricTable

OPERATORS: Mapping[str, Callable[[float, float], bool]] = {
    "==": operator.eq,
    "!=": operator.ne,
    "<=": operator.le,
    ">=": operator.ge,
    "<": operator.lt,
    ">": operator.gt,
}
_GRAMMAR = re.compile(r"^\s*(?P<metric>[\w.-]+(\[[^\]]+\][\w.]*)?)\s*(?P<op>==|!=|<=|>=|<|>)\s*(?P<value>\S.*?)\s*$")


@dataclass(frozen=True, slots=True)
class Expectation:
    """One line of ``expect:``; ``limit`` is in the metric's unit."""

    text: str
    metric: str
    op: str
    limit: float
    unit: str

    @property
    def is_of_design(self) -> bool:
        """Whether the metric is one of :data:`.design_rows.DESIGN_ROWS`, which no single run measures."""
        return self.metric.startswith(design_rows.PREFIX)

    def check(self, values: Mapping[str, float | None]) -> Outcome:
        """Evaluate the expectation against the metrics of a run (or any values in the same units)."""
        found = values.get(self.metric)
        if found is None:
            return Outcome(self, found, held=False, failed=True)
        return Outcome(self, found, self._holds(found), not self._may_hold(found))

    def _holds(self, found: float) -> bool:
        """Return whether the expectation holds for every possible final value, as ``found`` may be a lower bound."""
        holds = OPERATORS[self.op]
        if self.op == "!=":
            return not found <= self.limit <= get_upper_bound(found)
        return holds(found, self.limit) and holds(get_upper_bound(found), self.limit)

    def _may_hold(self, found: float) -> bool:
        """Return whether the expectation holds for at least one possible final value of ``found``."""
        holds = OPERATORS[self.op]
        if self.op == "==":
            return found <= self.limit <= get_upper_bound(found)
        return holds(found, self.limit) or holds(get_upper_bound(found), self.limit)


@dataclass(frozen=True, slots=True)
class Outcome:
    """An expectation's result. ``held`` and ``failed`` are both false if unfinished work leaves it undecided."""

    expectation: Expectation
    found: float | None
    held: bool
    failed: bool


def parse_expectation(text: str, metrics: MetricTable) -> Expectation:
    """Parse one expectation. Raises ValueError with a message that suggests a fix."""
    match = _GRAMMAR.match(text)
    if match is None:
        raise ValueError(
            f"{text!r} is not an expectation: write METRIC OP VALUE, for example pangu.chunks_lost == 0 "
            f"(operators: {', '.join(OPERATORS)})"
        )
    name = match["metric"]
    if name.startswith(design_rows.PREFIX):
        unit = design_rows.find_row(name).unit
        limit = parse_value(match["value"], unit, name)
        # A switch to more replicas can write more than is stored.
        if unit == "ratio" and limit > 1 and name != "design.switch_ratio":
            raise ValueError(f"{name} is a share between 0 and 1: write {limit:g}% or {limit / 100:g}")
        return Expectation(text, name, match["op"], limit, unit)
    if name.startswith("durability."):
        raise ValueError(
            f"{name} cannot be an expectation: require nines with `feitian durability FILE --target NINES`, or use a "
            "row of `feitian assess`, such as design.yearly_loss_ratio"
        )
    metric, statistic = metrics.split(match["metric"])
    if metric.statistics and statistic is None:
        statistics = metric.statistic_names
        examples = " or .".join(statistics[:2] if metric.only_statistics else ("mean", "p95"))
        raise ValueError(f"{metric.id} has many values: say which, {metric.id}.{examples} ({', '.join(statistics)})")
    if statistic is not None and not metric.statistics:
        raise ValueError(f"{metric.id} is a single value; leave .{statistic} out")
    name = metric.id if statistic is None else f"{metric.id}.{statistic}"
    unit = metric.get_value_unit(name)
    limit = parse_value(match["value"], unit, name)
    if metric.category == "share" and unit and limit > 1:
        raise ValueError(f"{name} is a share between 0 and 1: write {limit:g}% or {limit / 100:g}")
    return Expectation(text, name, match["op"], limit, unit)
