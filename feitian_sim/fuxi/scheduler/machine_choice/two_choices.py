"""The ``two-choices`` placement policy: chooses the emptier of two random machines."""

from typing import Literal

from pydantic import Field

from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.fuxi.scheduler.machine_choice.policy import Cluster, MachineChoice, draw_machine


class TwoChoicesChoice(MachineChoice):
    """Power of two choices: samples a few random machines and chooses the emptiest.

    Nearly as even as ``spread`` without scanning all machines (Mitzenmacher, IEEE TPDS 2001; batch sampling of Sparrow,
    SOSP 2013).
    """

    kind: Literal["two-choices"] = "two-choices"
    choices: int = Field(
        default=2,
        ge=1,
        le=64,
        description="Machines drawn for a unit, of which the emptiest is taken (count); default 2. Source: "
        "Mitzenmacher, IEEE TPDS 2001; Sparrow's probe ratio.",
    )

    def choose(self, cluster: Cluster, candidates: int, shape: Shape) -> int:
        """Draw ``choices`` random candidates and return the emptiest; the first one drawn wins a tie."""
        drawn = [draw_machine(candidates, cluster.stream) for _ in range(self.choices)]
        return max(drawn, key=cluster.index.level)

    def at_once(self, cluster: Cluster, machine: int, shape: Shape, fit: int) -> int:
        """Return 1, so that new machines are sampled for every process."""
        return 1
