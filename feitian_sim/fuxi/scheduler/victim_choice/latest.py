"""The ``latest`` preemption policy: preempts the most recently submitted application first."""

from typing import Literal

from feitian_sim.fuxi.scheduler.victim_choice.policy import PreemptionPolicy, Victim


class LatestFirst(PreemptionPolicy):
    """Preempts the most recently submitted application first, because it has the least work to redo."""

    kind: Literal["latest"] = "latest"

    def rank(self, victim: Victim) -> tuple[float, ...]:
        """Rank victims by submission time, most recent first."""
        return (-victim.submitted_ns, -victim.arrival)
