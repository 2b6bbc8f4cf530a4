"""The rule ``peers``: compares a machine's, disk's or process's value with its peers' current values."""

from typing import Literal

import numpy as np
from pydantic import Field

from feitian_sim.shennong.rules.comparison import ComparisonRule
from feitian_sim.shennong.rules.peer_groups import PeerGroups, compute_group_medians
from feitian_sim.shennong.rules.rule import Floats, RuleEvaluator, Seen
from feitian_sim.shennong.rules.windows import WindowedRule

#: Standard deviation of normally distributed values over their median absolute deviation.
_NORMAL = 1.4826


class PeersRule(ComparisonRule, WindowedRule):
    """Scores each value by its ratio to, or its distance from, the median of its peers.

    Peers are the watched processes of the same role, or disks or machines, on the same kind of machine.
    """

    kind: Literal["peers"] = "peers"
    measure: Literal["ratio", "distance"] = Field(
        default="ratio",
        description="The score (no unit); default ratio: the value over the median. distance: from the median, "
        "in standard deviations, which are estimated from the median absolute deviation. Source: Leys et al., J. Exp. "
        "Soc. Psychol. 49 (2013).",
    )
    count: int = Field(
        default=3,
        ge=2,
        description="Peers with a sample, the subject included, that a comparison needs (count); default 3. Source: "
        "with two it is undecidable which is the outlier.",
    )

    @property
    def unit(self) -> str:
        """The unit of the score: a ratio, or empty for a number of standard deviations."""
        return "ratio" if self.measure == "ratio" else ""

    def evaluator(self) -> RuleEvaluator:
        """Return an evaluator whose only state is the grouping of monitored entities into peers."""
        return self.apply_window(_Comparison(self))


class _Comparison:
    def __init__(self, rule: PeersRule) -> None:
        self._rule = rule
        self._noise = rule.noise_level
        self._groups = PeerGroups()

    def scores(self, seen: Seen) -> Floats:
        (values,), codes, rule = seen.values, self._groups.assign_group_numbers(seen.subjects), self._rule
        middle, there = compute_group_medians(values, codes)
        distance, scale = values, middle
        if rule.measure == "distance":
            distance = values - middle if rule.signed else np.abs(values - middle)
            scale = _NORMAL * compute_group_medians(np.abs(values - middle), codes)[0]
        scale = np.maximum(scale, self._noise)
        is_known = (there >= rule.count) & (scale > 0)
        return np.where(is_known, distance / np.where(is_known, scale, 1.0), np.nan)
