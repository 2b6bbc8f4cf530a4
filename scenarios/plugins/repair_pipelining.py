"""Repair pipelining (Li et al., "Repair Pipelining for Erasure-Coded Storage", ATC 2017), as a repair plan."""

from pydantic import Field

from feitian_sim.pangu.recovery.repair_plan import TARGET, PieceRepair, RepairPlan


class Pipelining(RepairPlan):
    """The helpers form a chain. Each adds its own data to a slice and passes it on, so no link carries more than a piece.

    With k helpers a repair takes 1 + (k - 1) / slices of the time to transfer one piece (sec. 3.2).
    """

    slices: int = Field(default=64, ge=1, description="Parts in which a piece is rebuilt (count).")

    def route(self, repair: PieceRepair) -> list[dict[int, int]]:
        """Return the same chain for every slice. It enters each rack once, and that of the target last."""
        rack = repair.view.rack
        racks = {helper: rack[server] for helper, server in repair.helpers.items()}
        chain = sorted(racks, key=lambda helper: (racks[helper] == rack[repair.target], racks[helper]))
        return [dict(zip(chain, [*chain[1:], TARGET], strict=True))] * self.slices
