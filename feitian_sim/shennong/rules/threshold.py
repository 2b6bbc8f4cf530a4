"""The rule ``threshold``: compares a metric's value directly with a limit."""

from typing import Literal

from feitian_sim.shennong.rules.rule import Floats, RuleEvaluator, Seen, infer_unit
from feitian_sim.shennong.rules.windows import WindowedRule


class ThresholdRule(WindowedRule):
    """Threshold: the score is the value of the metric, in its unit."""

    kind: Literal["threshold"] = "threshold"

    @property
    def unit(self) -> str:
        """Unit of the metric."""
        return infer_unit(self.metric)

    def evaluator(self) -> RuleEvaluator:
        """Return an evaluator whose only state is the window."""
        return self.apply_window(_Values())


class _Values:
    def scores(self, seen: Seen) -> Floats:
        return seen.values[0]
