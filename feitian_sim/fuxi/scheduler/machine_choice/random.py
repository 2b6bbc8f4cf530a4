"""The ``random`` placement policy: chooses any machine with room."""

from typing import Literal

from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.machine_choice.policy import Cluster, MachineChoice, draw_machine


class RandomChoice(MachineChoice):
    """Places each process on a uniformly random machine with room; the baseline for the other policies.

    Large machines get no more processes than small machines while both have room.
    """

    kind: Literal["random"] = "random"

    def choose(self, cluster: Cluster, candidates: int, shape: Shape) -> int:
        """Return a random machine from ``candidates``."""
        return draw_machine(candidates, cluster.stream)

    def at_once(self, cluster: Cluster, machine: int, shape: Shape, fit: int) -> int:
        """Return 1, so that a new machine is chosen for every process."""
        return 1
