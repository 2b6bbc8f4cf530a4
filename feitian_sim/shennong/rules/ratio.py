"""The rule ``ratio``: one metric divided by another."""

from typing import Literal

import numpy as np
from pydantic import Field

from feitian_sim.shennong.rules.rule import Floats, RuleEvaluator, Seen
from feitian_sim.shennong.rules.windows import WindowedRule


class RatioRule(WindowedRule):
    """Ratio of two metrics: the score is ``metric`` divided by ``over``."""

    kind: Literal["ratio"] = "ratio"
    over: str = Field(
        description="The metric by which the first is divided: of the same subjects, or of their machines.",
        examples=["machine.memory_used_ratio"],
    )

    @property
    def unit(self) -> str:
        """The unit of the score: a ratio."""
        return "ratio"

    @property
    def metrics(self) -> tuple[str, ...]:
        """The names of the two metrics that the rule needs: numerator and denominator."""
        return self.metric, self.over

    def evaluator(self) -> RuleEvaluator:
        """Return an evaluator whose only state is the window."""
        return self.apply_window(_Ratios())


class _Ratios:
    def scores(self, seen: Seen) -> Floats:
        values, over = seen.values
        return np.where(over != 0, values / np.where(over != 0, over, 1.0), np.nan)
