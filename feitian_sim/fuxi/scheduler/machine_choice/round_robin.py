"""The ``round-robin`` placement policy: cycles through the machines."""

from typing import Literal

from pydantic import Field

from feitian_sim.fuxi.scheduler.free_index import Shape, choose_next_machine
from feitian_sim.fuxi.scheduler.machine_choice.policy import Cluster, MachineChoice


class RoundRobinChoice(MachineChoice):
    """Chooses the next machine with room after the last one chosen, regardless of its load."""

    kind: Literal["round-robin"] = "round-robin"
    units: int = Field(
        default=0,
        ge=0,
        description="Units on a machine before the next one's turn (count), 0: as many as fit; default 0. Source: the "
        "fewest messages for a grant.",
    )

    def choose(self, cluster: Cluster, candidates: int, shape: Shape) -> int:
        """The next machine with room after the last one chosen."""
        return choose_next_machine(candidates, cluster.latest + 1)

    def at_once(self, cluster: Cluster, machine: int, shape: Shape, fit: int) -> int:
        """Return ``fit``, limited to the ``units`` option if that is not 0."""
        return min(fit, self.units) if self.units else fit
