"""The ``quota-share`` fairness policy: the quota group using the least of its own minimum goes first."""

from typing import ClassVar, Literal

from feitian_sim.fuxi.scheduler.fairness.policy import Among, FairnessPolicy, Party


class QuotaShareFairness(FairnessPolicy):
    """Lets quota groups borrow spare resources in proportion to their guaranteed minimums.

    The group with the lowest ratio of usage to minimum goes first; a group without a minimum comes last.
    """

    kind: Literal["quota-share"] = "quota-share"
    compares: ClassVar[Among] = "group"

    def key(self, party: Party) -> float:
        """Return the quota group's largest ratio of usage to guaranteed minimum, over all resources."""
        ratios = [used / sure if sure else float("inf") for used, sure in zip(party.used, party.minimum, strict=True)
                  if used]  # fmt: skip
        return max(ratios, default=0.0)
