"""The ``spread`` placement policy: chooses the emptiest machines first."""

from typing import Literal

from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.fuxi.scheduler.free_index import LEVELS, Shape, choose_next_machine
from feitian_sim.fuxi.scheduler.machine_choice.policy import Cluster, MachineChoice


class SpreadChoice(MachineChoice):
    """Worst fit: cycles through the emptiest machines, filling each to the next lower free-capacity bucket.

    The load is even to within 1/16 of a machine, which spreads disk load, link load and the impact of failures.
    """

    kind: Literal["spread"] = "spread"

    def choose(self, cluster: Cluster, candidates: int, shape: Shape) -> int:
        """Return the next of the machines that stay emptiest, in round-robin order.

        A process that needs a fraction of a CPU core is placed on the same machine as the previous one, if there is room.
        """
        shares_core = shape.vector[0] % MILLICORES > 0
        start = cluster.latest if shares_core else cluster.latest + 1
        for level in reversed(cluster.index.rank_after(shape)):
            emptiest = candidates & level
            if emptiest:
                return choose_next_machine(emptiest, max(0, start))
        raise AssertionError("every machine is on a level")

    def at_once(self, cluster: Cluster, machine: int, shape: Shape, fit: int) -> int:
        """Return how many processes bring the machine down to the next lower free-capacity bucket."""
        free, capacity = cluster.index.free(machine), cluster.index.capacity(machine)
        floor = cluster.index.level(machine)
        maximum = fit
        for dimension, amount in shape.needs:
            above = free[dimension] - capacity[dimension] * floor // LEVELS
            maximum = min(maximum, above // amount + 1)
        return max(1, maximum)
