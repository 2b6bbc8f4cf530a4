"""The ``greedy`` rebalancer: moves replicas from the fullest to the emptiest server, like Ceph's upmap."""

from typing import Literal

import numpy as np
from pydantic import Field

from feitian_sim.kernel import Ratio
from feitian_sim.pangu.rebalance.plan import Plan
from feitian_sim.pangu.rebalance.rebalancer import Move, Rebalancer, Situation

#: Of the fullest and of the emptiest servers, how many are tried when the rule forbids the best pair.
_TRIED = 16


class GreedyRebalance(Rebalancer):
    """Greedy single moves from the fullest server to the emptiest that the placement rule allows.

    It stops when no server is further than ``max_deviation`` from the mean. At most the share ``misplaced`` of all bytes
    is in flight, and no move starts while a chunk is under-replicated.

    Source: docs.ceph.com, "Balancer Module" (upmap mode, upmap_max_deviation, target_max_misplaced_ratio; no changes
    while degraded). Expected: the narrowest distribution of all, the maximum deviation falling with every round.
    """

    kind: Literal["greedy"] = "greedy"
    max_deviation: Ratio = Field(
        default=0.02,
        gt=0,
        description="No server need be nearer to the mean use (a share of capacity); default 2%. Source: "
        "upmap_max_deviation of Ceph is 5 placement groups of some 150 on a disk, 3 % of what is on it.",
    )
    misplaced: Ratio = Field(
        default=0.05,
        gt=0,
        description="Share of all bytes that may be on the move at once, at least one chunk; default 5%. Source: "
        "target_max_misplaced_ratio of Ceph.",
    )

    def plan(self, situation: Situation) -> list[Move]:
        """Plan moves by repeatedly picking the best remaining move; plan none while chunks are under-replicated."""
        if situation.degraded:
            return []
        plan = Plan(situation, self.budget_bytes(situation))
        mean = plan.mean
        left_bytes = self.misplaced * float(situation.view.used_bytes[plan.members].sum())
        # A share that is smaller than a chunk allows one move at a time.
        left_bytes = max(left_bytes, plan.largest_bytes)
        left_bytes -= sum(move.size_bytes for move in situation.moves)
        while True:
            move = self._find_best_move(plan, mean, left_bytes)
            if move is None:
                return plan.moves
            left_bytes -= move.size_bytes
            plan.take(move)

    def _find_best_move(self, plan: Plan, mean: float, max_bytes: float) -> Move | None:
        ratios, servers = plan.compute_used_ratios(), plan.with_budget()
        ascending = servers[np.argsort(ratios[servers], kind="stable")]
        givers = ascending[ratios[ascending] > mean][::-1][:_TRIED]
        takers = ascending[ratios[ascending] < mean][:_TRIED]
        # The pairs that differ most, first; equal ones in the order of the servers.
        for pair in np.argsort(ratios[takers] - ratios[givers, np.newaxis], axis=None, kind="stable").tolist():
            source, target = givers.item(pair // len(takers)), takers.item(pair % len(takers))
            above, below = ratios.item(source) - mean, mean - ratios.item(target)
            if max(above, below) <= self.max_deviation or not plan.is_open(source, target):
                continue
            # The target must not become fuller than the source.
            capacity_bytes = plan.view.capacity_bytes
            level_bytes = (above + below) / (1 / capacity_bytes.item(source) + 1 / capacity_bytes.item(target))
            move = plan.find(source, target, min(max_bytes, level_bytes))
            if move is not None:
                return move
        return None
