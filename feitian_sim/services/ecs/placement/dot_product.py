"""``dot-product``: chooses the host with the least free capacity in the resources needed most."""

from typing import Literal

from feitian_sim.services.ecs.placement.hosts import HostTable, Mask
from feitian_sim.services.ecs.placement.needs import Need
from feitian_sim.services.ecs.placement.policy import ResourcePolicy, choose_lowest, convert_to_points


class DotProduct(ResourcePolicy):
    """Chooses the host with the smallest dot product of free resources and requested resources.

    Both vectors are normalized by the largest host's capacity. Scores are integers (:func:`points`). Source: DotProd in
    "Beware of Fragmentation", USENIX ATC 2023, sec. 6.1. Tetris (SIGCOMM 2014) takes the largest product instead.
    """

    kind: Literal["dot-product"] = "dot-product"

    def choose(self, hosts: HostTable, need: Need, allowed: Mask, uniform: float) -> int:
        """Return the allowed host with the smallest dot product of free and requested resources."""
        product = self.free_share(hosts, (need.millicores, need.memory_bytes, need.gpu_thousandths))
        return choose_lowest(hosts, -convert_to_points(1 - product / len(self.resources)), allowed)
