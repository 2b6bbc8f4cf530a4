"""``random``: any machine."""

from __future__ import annotations

from typing import Literal

from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.machine_choice.policy import Cluster, MachineChoice, drawn_machine


class RandomChoice(MachineChoice):
    """Any machine with room, each equally likely, a unit at a time: the yardstick of the others.

    Large machines get no more than small ones while both have room."""

    kind: Literal["random"] = "random"

    def choose(self, cluster: Cluster, candidates: int, shape: Shape) -> int:
        """A drawn machine with room."""
        return drawn_machine(candidates, cluster.stream)

    def at_once(self, cluster: Cluster, machine: int, shape: Shape, fit: int) -> int:
        """One, then another draw."""
        return 1
