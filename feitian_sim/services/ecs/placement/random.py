"""``random``: chooses a random host among those that have room."""

from typing import Literal

import numpy as np

from feitian_sim.services.ecs.placement.hosts import HostTable, Mask
from feitian_sim.services.ecs.placement.needs import Need
from feitian_sim.services.ecs.placement.policy import HostPolicy

#: Far more than there are hosts, and far less than the 2^53 values of a draw.
_ENOUGH = 1 << 26


class RandomFit(HostPolicy):
    """Chooses uniformly among the hosts with room, and among their GPUs; the baseline for other policies."""

    kind: Literal["random"] = "random"

    def choose(self, hosts: HostTable, need: Need, allowed: Mask, uniform: float) -> int:
        """Return a uniformly random allowed host, using ``uniform`` to index the hosts in rank order."""
        candidates = np.flatnonzero(allowed)
        if not len(candidates):
            return -1
        place = int(uniform * len(candidates))
        return int(candidates[np.argpartition(hosts.rank[candidates], place)[place]])

    def gpu(self, hosts: HostTable, host: int, need: Need, uniform: float) -> int:
        """Return a random GPU that has room, using low-order digits of ``uniform`` unused by the host choice."""
        candidates = np.flatnonzero(hosts.gpu_devices[:, host] >= need.gpu_thousandths)
        return int(candidates[int(uniform * _ENOUGH % 1 * len(candidates))])
