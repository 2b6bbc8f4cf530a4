"""The ``greedy`` rebalancer: moves replicas from the fullest to the emptiest server, like Ceph's upmap."""

from __future__ import annotations

from itertools import islice, product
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
        left_bytes = max(left_bytes, int(situation.lengths.max(initial=0)))
        left_bytes -= sum(move.size_bytes for move in situation.moves)
        while True:
            move = self._best(plan, mean, left_bytes)
            if move is None:
                return plan.moves
            left_bytes -= move.size_bytes
            plan.take(move)

    def _best(self, plan: Plan, mean: float, max_bytes: float) -> Move | None:
        ascending, ratios = plan.by_ratio(), plan.ratios()
        givers = list(islice((server for server in reversed(ascending) if plan.can_donate(server)), _TRIED))
        takers = list(islice((server for server in ascending if plan.can_donate(server)), _TRIED))
        # The pairs that differ most, first; equal ones in the order of the servers.
        pairs = sorted(product(givers, takers), key=lambda pair: float(ratios[pair[1]] - ratios[pair[0]]))
        for source, target in pairs:
            if ratios[source] <= mean or ratios[target] >= mean:
                return None
            if max(ratios[source] - mean, mean - ratios[target]) <= self.max_deviation:
                continue
            move = plan.find(source, target, min(max_bytes, _max_bytes(plan, source, target)))
            if move is not None:
                return move
        return None


def _max_bytes(plan: Plan, source: int, target: int) -> float:
    """Return the most bytes that can move without making ``target`` fuller than ``source``."""
    ratios, capacity = plan.ratios(), plan.view.capacity_bytes.astype(np.float64)
    difference = float(ratios[source] - ratios[target])
    return difference / (1 / float(capacity[source]) + 1 / float(capacity[target]))
