"""``worst-fit``: the emptiest host."""

from __future__ import annotations

from typing import Literal

from feitian_sim.services.ecs.placement.hosts import HostTable, Mask
from feitian_sim.services.ecs.placement.needs import Need
from feitian_sim.services.ecs.placement.policy import ResourcePolicy, lowest


class WorstFit(ResourcePolicy):
    """The host that has the most free: the sum over the resources, each as a share of the largest host's.

    It spreads the load: instances have few neighbours, and the loss of a host stops few of them.
    """

    kind: Literal["worst-fit"] = "worst-fit"

    def choose(self, hosts: HostTable, need: Need, allowed: Mask, uniform: float) -> int:
        """The allowed host with the most free."""
        return lowest(hosts, -self.free_share(hosts), allowed)
