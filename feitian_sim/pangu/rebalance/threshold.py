"""The ``threshold`` rebalancer: brings disk use within a band around the mean, like the HDFS balancer."""

from typing import Literal

from pydantic import Field

from feitian_sim.kernel import Ratio
from feitian_sim.pangu.rebalance.plan import Plan
from feitian_sim.pangu.rebalance.rebalancer import Move, Rebalancer, Situation


class ThresholdRebalance(Rebalancer):
    """Moves replicas until every server's disk use is within ``threshold`` of the mean.

    Servers above that band give first to servers below the band, then to all servers below the mean. After that, servers
    above the mean give to servers below the band. The fullest server gives first, and no server crosses the mean.

    Source: the Balancer of HDFS (hadoop.apache.org, "HDFS User Guide", and HDFS-14904 for the order). Expected: it ends
    with every server within the band. Because it stops early and takes no server past the mean, it moves at most as much
    as perfect balance would need: n / (N + n) of the data when n servers join N.
    """

    kind: Literal["threshold"] = "threshold"
    threshold: Ratio = Field(
        default=0.1,
        gt=0,
        description="Half the width of the band around the mean use (a share of capacity); default 10%. Source: the "
        "option -threshold of the HDFS balancer.",
    )

    def plan(self, situation: Situation) -> list[Move]:
        """Pair up servers in HDFS's order, and plan moves for each pair until one of the two reaches the mean."""
        plan = Plan(situation, self.budget_bytes(situation))
        ascending = plan.list_emptiest_first()
        mean = plan.mean
        # Only a small chunk suits a server that is within one chunk of the mean. Searching for it is costly and gains
        # little, so it waits until the other servers have nothing to exchange.
        distant = [server for server in ascending if abs(plan.compute_excess_bytes(server, mean)) >= plan.largest_bytes]
        self._pair_servers(plan, distant)
        if not plan.moves:
            self._pair_servers(plan, ascending)
        return plan.moves

    def _pair_servers(self, plan: Plan, ascending: list[int]) -> None:
        """Add the moves between the servers ``ascending``, which are ordered from the emptiest to the fullest."""
        mean = plan.mean
        ratios = plan.compute_used_ratios().tolist()
        descending = ascending[::-1]
        over = [server for server in descending if ratios[server] > mean + self.threshold]
        above = [server for server in descending if mean < ratios[server] <= mean + self.threshold]
        under = [server for server in ascending if ratios[server] < mean - self.threshold]
        below = [server for server in ascending if mean - self.threshold <= ratios[server] < mean]
        for sources, targets in ((over, under), (over, below), (above, under)):
            for source in sources:
                targets[:] = filter(plan.can_donate, targets)
                for target in targets:
                    if not plan.can_donate(source):
                        break
                    if plan.is_open(source, target):
                        _exchange(plan, source, target, mean)


def _exchange(plan: Plan, source: int, target: int, mean: float) -> None:
    """Plan moves from ``source`` to ``target`` until one of them reaches the mean disk utilization."""
    while True:
        max_bytes = min(plan.compute_excess_bytes(source, mean), -plan.compute_excess_bytes(target, mean))
        move = plan.find(source, target, max_bytes) if max_bytes > 0 else None
        if move is None:
            return
        plan.take(move)
