"""The ``fifo`` fairness policy: the resource request that has waited longest goes first."""

from typing import ClassVar, Literal

from feitian_sim.fuxi.scheduler.fairness.policy import Among, FairnessPolicy, Party


class FifoFairness(FairnessPolicy):
    """Orders requests of equal priority by waiting time alone (Fuxi, VLDB 2014, section 3.3).

    This is simple, but a large application that arrives first keeps all others waiting.
    """

    kind: Literal["fifo"] = "fifo"
    compares: ClassVar[Among] = "nothing"

    def key(self, party: Party) -> float:
        """Return the same key for every party, so that waiting time alone decides."""
        return 0.0
