"""The contract of fairness policies: which of the waiting units with equal rights goes first.

A freed resource goes by quota first (what is owed to a group), then by priority, then by locality; among those that are
equal in all of these the policy compares *parties*: applications, users or groups. The party with the smallest key goes
first, and among parties with equal keys the unit that has waited longest.
"""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Sequence
from typing import ClassVar, Literal

from feitian_sim.kernel import StrictModel

#: What a policy compares; "nothing": all are equal, and time alone decides.
Among = Literal["nothing", "app", "user", "group"]


class Party:
    """A party, which is an application, a user or a group: what it uses, of how much, and its guaranteed minimum."""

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

    The policy orders those that wait. It also says who has too much: an application gives a worker back while its party
    would keep at least the key that the receiving party gets (see :mod:`..reclaiming`).

    ``key`` must not fall when the party uses more of anything while all else stays: a grant never brings a party nearer
    to the front.
    """

    #: What is compared; a policy with a choice defines a field ``among`` instead.
    compares: ClassVar[Among] = "app"

    @property
    def parties(self) -> Among:
        """The kind of parties that are compared."""
        chosen: Among = getattr(self, "among", self.compares)
        return chosen

    @abstractmethod
    def key(self, party: Party) -> float:
        """The party's sort key: the smallest goes first."""
