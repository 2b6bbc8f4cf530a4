"""Memberships of replicated logs over time, for invariants that count majorities."""

from __future__ import annotations

from feitian_sim.checking import protocols
from feitian_sim.checking.invariant import Invariant, on


class KnowsMembers(Invariant):
    """Base class of invariants that need the membership history of each Paxos group."""

    def __init__(self) -> None:
        super().__init__()
        #: By group and slot: the members that choose the slots after it. The first members are at slot 0.
        self.memberships: dict[str, dict[int, frozenset[int]]] = {}

    @on("replog.members")
    def _founded(self, now_ns: int, fact: protocols.GroupFounded) -> None:
        self.memberships.setdefault(fact.group, {0: frozenset(range(fact.count))})

    @on("replog.members_changed")
    def _changed(self, now_ns: int, fact: protocols.MembersChanged) -> None:
        self.memberships[fact.group].setdefault(fact.slot, members_in(fact))

    def members_for(self, group: str, slot: float = float("inf")) -> frozenset[int]:
        """Return the members that vote on a log slot; by default, the latest members."""
        known = self.memberships[group]
        return known[max((since for since in known if since < slot), default=0)]


def members_in(fact: protocols.MembersChanged) -> frozenset[int]:
    """Parse the set of member ids from a ``replog.members_changed`` fact."""
    return frozenset(map(int, fact.members.split(",")))
