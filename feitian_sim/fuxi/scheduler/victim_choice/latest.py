"""``latest``: the application that was submitted last."""

from __future__ import annotations

from typing import Literal

from feitian_sim.fuxi.scheduler.victim_choice.policy import PreemptionPolicy, Victim


class LatestFirst(PreemptionPolicy):
    """The most recently submitted application goes first: it has done the least work, so the least is redone."""

    kind: Literal["latest"] = "latest"

    def rank(self, victim: Victim) -> tuple[float, ...]:
        """By submission, the last one first."""
        return (-victim.submitted_ns, -victim.arrival)
