"""``pack``: the fullest machines first."""

from __future__ import annotations

from typing import Literal

from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.machine_choice.policy import Cluster, MachineChoice, drawn_machine


class PackChoice(MachineChoice):
    """The fullest machine that has room, as full as it gets (best fit, to within 1/16 of a machine): leaves whole
    machines free for large units, and loads few disks and links."""

    kind: Literal["pack"] = "pack"

    def choose(self, cluster: Cluster, candidates: int, shape: Shape) -> int:
        """Among the fullest, the machine that was chosen last; otherwise a drawn one."""
        for level in cluster.index.levels:
            fullest = candidates & level
            if fullest:
                has_latest = cluster.latest >= 0 and fullest >> cluster.latest & 1
                return cluster.latest if has_latest else drawn_machine(fullest, cluster.stream)
        raise AssertionError("every machine is on a level")
