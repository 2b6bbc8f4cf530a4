"""``worst-fit``: the emptiest host."""

from typing import Literal

from feitian_sim.services.ecs.placement.hosts import HostTable, Mask
from feitian_sim.services.ecs.placement.needs import Need
from feitian_sim.services.ecs.placement.policy import ResourcePolicy, choose_lowest


class WorstFit(ResourcePolicy):
    """Chooses the host with the most free capacity.

    Free capacity is summed over the resources, each as a share of the largest host's capacity. This spreads the load:
    instances have few neighbours, and the loss of a host stops few instances.
    """

    kind: Literal["worst-fit"] = "worst-fit"

    def choose(self, hosts: HostTable, need: Need, allowed: Mask, uniform: float) -> int:
        """Return the allowed host with the most free capacity."""
        return choose_lowest(hosts, -self.free_share(hosts), allowed)
