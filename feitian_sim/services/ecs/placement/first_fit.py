"""``first-fit``: the first host that has room."""

from typing import Literal

from feitian_sim.services.ecs.placement.hosts import HostTable, Mask
from feitian_sim.services.ecs.placement.needs import Need
from feitian_sim.services.ecs.placement.policy import HostPolicy


class FirstFit(HostPolicy):
    """The first host that has room, in the order in which hosts were added."""

    kind: Literal["first-fit"] = "first-fit"

    def choose(self, hosts: HostTable, need: Need, allowed: Mask, uniform: float) -> int:
        """The allowed host with the lowest index."""
        first = int(allowed.argmax()) if len(allowed) else -1
        return first if first >= 0 and allowed[first] else -1
