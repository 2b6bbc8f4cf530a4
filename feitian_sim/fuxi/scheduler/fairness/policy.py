"""The interface for fairness policies, which order waiting resource requests that are otherwise tied.

Freed resources are assigned by guaranteed quota first, then by priority, then by locality. To break ties, the policy
compares *parties*: applications, users or quota groups. The party with the smallest key goes first; if keys are equal,
the request that has waited longest goes first.
"""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Sequence
from typing import ClassVar, Literal

from feitian_sim.kernel import StrictModel

#: What a policy compares; "nothing": all are equal, and time alone decides.
Among = Literal["nothing", "app", "user", "group"]


class Party:
    """An application, user or quota group that a fairness policy ranks, with its usage and guaranteed minimum."""

    __slots__ = ("changing", "epoch", "known", "minimum", "name", "totals", "used")

    def __init__(self, name: str, used: list[int], totals: Sequence[int], minimum: Sequence[int] = ()) -> None:
        self.name = name
        #: In the order of the cell's dimensions, as the amounts below.
        self.used = used
        #: The capacity of all machines that are up together.
        self.totals = totals
        #: A group's minimum quota; empty of an application or user.
        self.minimum = minimum
        #: Resources reserved for it, less those it is returning: the pending change of ``used``.
        self.changing = [0] * len(used)
        #: The policy's last key, None once the use has changed, and for which size of the cluster it was computed.
        self.known: float | None = None
        self.epoch = 0


class FairnessPolicy(StrictModel):
    """The base class of fairness policies; its fields are the options. Check yours with ``feitian_sim.testing``.

    The policy orders waiting requests by ranking *parties* (applications, users or quota groups). It also drives
    rebalancing: an application gives up a worker if its party's key would still be at least the receiver's new key (see
    :mod:`..reclaiming`).

    ``key`` must not decrease when a party's usage of any resource increases, all else being equal: a grant never moves a
    party forward in the queue.
    """

    #: What is compared; a policy with a choice defines a field ``among`` instead.
    compares: ClassVar[Among] = "app"

    @property
    def parties(self) -> Among:
        """What this policy compares: applications, users, quota groups, or nothing."""
        chosen: Among = getattr(self, "among", self.compares)
        return chosen

    @abstractmethod
    def key(self, party: Party) -> float:
        """The party's sort key: the smallest goes first."""
