"""The ``max-min`` fairness policy: the party with the smallest share of one resource goes first."""

from typing import ClassVar, Literal

from pydantic import Field

from feitian_sim.fuxi.scheduler.fairness.policy import FairnessPolicy, Party


class MaxMinFairness(FairnessPolicy):
    """Max-min fairness on a single resource, as in slot-based schedulers.

    Other resources are ignored, so it can be far from fair with mixed demands. It is the baseline for comparison with
    dominant resource fairness.
    """

    kind: Literal["max-min"] = "max-min"
    reads_jobs: ClassVar[bool] = False
    resource: int = Field(
        default=0,
        ge=0,
        description="Which resource (number in the order of the cell: cpu, memory, storage, virtual ones); default 0. "
        "Source: CPU is what slot schedulers count.",
    )
    among: Literal["app", "user", "group"] = Field(
        default="app",
        description="What is compared by its share: applications, users or groups; default app. Source: as drf.",
    )

    def key(self, party: Party) -> float:
        """Return the party's share of the configured resource."""
        whole = party.totals[self.resource] if self.resource < len(party.totals) else 0
        return party.used[self.resource] / whole if whole else 0.0
