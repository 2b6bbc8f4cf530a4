"""The built-in rebalancers, one per module, and their registry.

A scenario can load a custom rebalancer as ``file.py:Class``, a subclass of :class:`Rebalancer`.
"""

from collections.abc import Mapping
from typing import Any

from feitian_sim.kernel import build_policy
from feitian_sim.pangu.rebalance.greedy import GreedyRebalance
from feitian_sim.pangu.rebalance.lazy import LazyRebalance
from feitian_sim.pangu.rebalance.none import NoRebalance
from feitian_sim.pangu.rebalance.rebalancer import Move, Rebalancer, Situation, keeps_rule
from feitian_sim.pangu.rebalance.threshold import ThresholdRebalance
from feitian_sim.pangu.rebalance.two_choices import TwoChoicesRebalance

__all__ = ["REBALANCERS", "Move", "Rebalancer", "Situation", "create_rebalancer", "keeps_rule"]

REBALANCERS: Mapping[str, type[Rebalancer]] = frozendict(
    {
        "none": NoRebalance,
        "threshold": ThresholdRebalance,
        "two-choices": TwoChoicesRebalance,
        "lazy": LazyRebalance,
        "greedy": GreedyRebalance,
    }
)


def create_rebalancer(value: str | Mapping[str, Any] | Rebalancer) -> Rebalancer:
    """Return the rebalancer for an id, a ``{kind: id, ...options}`` mapping or an instance.

    Raises ValueError.
    """
    return build_policy(value, REBALANCERS, "rebalancer")
