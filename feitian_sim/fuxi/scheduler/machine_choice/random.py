"""``random``: any machine."""

from __future__ import annotations

from typing import Literal

from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.machine_choice.policy import Cluster, MachineChoice, drawn_machine


class RandomChoice(MachineChoice):
    """Places each unit on a uniformly random machine with room; the baseline for the other policies.

    Large machines get no more units than small machines while both have room.
    """

    kind: Literal["random"] = "random"

    def choose(self, cluster: Cluster, candidates: int, shape: Shape) -> int:
        """A drawn machine with room."""
        return drawn_machine(candidates, cluster.stream)

    def at_once(self, cluster: Cluster, machine: int, shape: Shape, fit: int) -> int:
        """Return 1, so that a new machine is drawn for every unit."""
        return 1
