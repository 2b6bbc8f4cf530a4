"""The ``smallest`` preemption policy: preempts the smallest processes first."""

from typing import Literal

from feitian_sim.fuxi.scheduler.victim_choice.policy import PreemptionPolicy, Victim


class SmallestFirst(PreemptionPolicy):
    """Preempts the process with the smallest share of the machine first, to free no more than is needed."""

    kind: Literal["smallest"] = "smallest"

    def rank(self, victim: Victim) -> tuple[float, ...]:
        """Rank victims by size, smallest first."""
        return (victim.share, -victim.submitted_ns)
