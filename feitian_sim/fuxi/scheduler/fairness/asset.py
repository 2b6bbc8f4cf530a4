"""The ``asset`` fairness policy: the contender with the smallest sum of resource shares goes first."""

from typing import ClassVar, Literal

from pydantic import Field

from feitian_sim.fuxi.scheduler.fairness.policy import FairnessPolicy, Party
from feitian_sim.kernel.portable_math import sum_sequentially


class AssetFairness(FairnessPolicy):
    """Asset fairness: the application, user or quota group with the smallest sum of resource shares goes first.

    Equal shares of different resources are worth the same (Ghodsi et al., NSDI 2011, section 5.1). A party can end up
    with less than an equal part of every resource.
    """

    kind: Literal["asset"] = "asset"
    reads_jobs: ClassVar[bool] = False
    among: Literal["app", "user", "group"] = Field(
        default="app",
        description="What is compared by its share: applications, users or groups; default app. Source: as drf.",
    )

    def key(self, party: Party) -> float:
        """Return the sum of the party's shares of each cluster resource."""
        return sum_sequentially([used / whole for used, whole in zip(party.used, party.totals, strict=True) if whole])
