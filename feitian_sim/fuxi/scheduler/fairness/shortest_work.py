"""The ``shortest-work`` fairness policy: the job with the least remaining work goes first."""

from typing import ClassVar, Literal

from feitian_sim.fuxi.scheduler.fairness.policy import FairnessPolicy, Party


class ShortestWorkFairness(FairnessPolicy):
    """Shortest remaining work first, in core-seconds.

    On one server this minimises the mean completion time (Schrage, Operations Research 1968); Tetris and Graphene use it
    for DAGs (Grandl et al., OSDI 2016). Large jobs wait longer, and can starve. Services go first.
    """

    kind: Literal["shortest-work"] = "shortest-work"
    uses_run_times: ClassVar[bool] = True

    def key(self, party: Party) -> float:
        """The job's remaining work."""
        return 0.0 if party.job is None else party.job.remaining_core_s
