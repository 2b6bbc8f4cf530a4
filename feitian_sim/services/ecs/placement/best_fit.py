"""``best-fit``: the fullest host that has room."""

from typing import Literal

from feitian_sim.services.ecs.placement.hosts import HostTable, Mask
from feitian_sim.services.ecs.placement.needs import Need
from feitian_sim.services.ecs.placement.policy import ResourcePolicy, choose_lowest


class BestFit(ResourcePolicy):
    """Chooses the host with the least free capacity left after the placement.

    Free capacity is summed over the resources, each as a share of the largest host's capacity. Large hosts stay free for
    large instances. Source: BestFit in "Beware of Fragmentation", USENIX ATC 2023, sec. 6.1.
    """

    kind: Literal["best-fit"] = "best-fit"

    def choose(self, hosts: HostTable, need: Need, allowed: Mask, uniform: float) -> int:
        """Return the allowed host with the least free capacity. ``need`` is ignored: it is equal on all hosts."""
        return choose_lowest(hosts, self.free_share(hosts), allowed)
