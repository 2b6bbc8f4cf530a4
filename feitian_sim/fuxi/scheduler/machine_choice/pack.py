"""The ``pack`` placement policy: chooses the fullest machines first."""

from typing import Literal

from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.machine_choice.policy import Cluster, MachineChoice, draw_machine


class PackChoice(MachineChoice):
    """Best fit: fills the machine that is fullest with the process, measured to within 1/16 of a machine.

    This leaves whole machines free for large units, and concentrates the load on few disks and links.
    """

    kind: Literal["pack"] = "pack"

    def choose(self, cluster: Cluster, candidates: int, shape: Shape) -> int:
        """Return one of the fullest candidates: the last chosen machine if possible, otherwise a random one."""
        for level in cluster.index.rank_after(shape):
            fullest = candidates & level
            if fullest:
                has_latest = cluster.latest >= 0 and fullest >> cluster.latest & 1
                return cluster.latest if has_latest else draw_machine(fullest, cluster.stream)
        raise AssertionError("every machine is on a level")
