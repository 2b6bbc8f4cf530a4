"""``best-fit``: the fullest host that has room."""

from __future__ import annotations

from typing import Literal

from feitian_sim.services.ecs.placement.hosts import HostTable, Mask
from feitian_sim.services.ecs.placement.needs import Need
from feitian_sim.services.ecs.placement.policy import ResourcePolicy, lowest


class BestFit(ResourcePolicy):
    """The host that has the least left afterwards: the sum over the resources, each as a share of the largest host's.

    Source: BestFit in "Beware of Fragmentation", USENIX ATC 2023, sec. 6.1. Large hosts stay free for large instances.
    """

    kind: Literal["best-fit"] = "best-fit"

    def choose(self, hosts: HostTable, need: Need, allowed: Mask, uniform: float) -> int:
        """The allowed host with the least free. The instance needs the same on each host, so its need is ignored."""
        return lowest(hosts, self.free_share(hosts), allowed)
