"""The ``drf`` fairness policy: the party with the smallest dominant share goes first."""

from typing import ClassVar, Literal

from pydantic import Field

from feitian_sim.fuxi.scheduler.fairness.policy import FairnessPolicy, Party


class DrfFairness(FairnessPolicy):
    """Dominant resource fairness (Ghodsi et al., NSDI 2011): the smallest dominant share goes first.

    A party's dominant share is its largest share of any resource of the cluster. No party gains by requesting more than
    it needs, none envies another, and none would be better off with an equal part of every resource.
    """

    kind: Literal["drf"] = "drf"
    reads_jobs: ClassVar[bool] = False
    among: Literal["app", "user", "group"] = Field(
        default="app",
        description="What is compared by its share: applications, users or groups; default app. "
        "Source: NSDI 2011, sec. 4, users or jobs.",
    )

    def key(self, party: Party) -> float:
        """The dominant share."""
        share = 0.0
        for used, whole in zip(party.used, party.totals, strict=True):
            if whole and used / whole > share:
                share = used / whole
        return share
