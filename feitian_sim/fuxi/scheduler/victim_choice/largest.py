"""The ``largest`` preemption policy: preempts the largest processes first."""

from typing import Literal

from feitian_sim.fuxi.scheduler.victim_choice.policy import PreemptionPolicy, Victim


class LargestFirst(PreemptionPolicy):
    """Preempts the process with the largest share of the machine first, so that the fewest are killed."""

    kind: Literal["largest"] = "largest"

    def rank(self, victim: Victim) -> tuple[float, ...]:
        """Rank victims by size, largest first."""
        return (-victim.share, -victim.submitted_ns)
