"""Memberships of replicated logs over time, for invariants that count quorums."""

from collections.abc import Iterable

from feitian_sim.checking import protocols
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel.names import split_names


class KnowsMembers(Invariant):
    """Base class of invariants that need the membership history of each Paxos group."""

    def __init__(self) -> None:
        super().__init__()
        #: By group and slot: the members that choose the slots after it. The first members are at slot 0.
        self.memberships: dict[str, dict[int, frozenset[int]]] = {}
        #: For groups with user-defined quorums: the machine of each member.
        self.machines: dict[str, dict[int, str]] = {}
        # By group, membership and phase: the minimal quorums.
        self._quorums: dict[tuple[str, frozenset[int], int], list[frozenset[int]]] = {}

    @on("replog.quorums")
    def _on_quorums_declared(self, now_ns: int, fact: protocols.QuorumsDeclared) -> None:
        members = _parse_numbers(fact.members)
        self.machines.setdefault(fact.group, {}).update(zip(sorted(members), split_names(fact.machines), strict=True))
        for phase, quorums in enumerate((fact.phase1, fact.phase2), 1):
            self._quorums[fact.group, members, phase] = [_parse_numbers(quorum) for quorum in quorums.split()]

    def is_quorum(self, group: str, members: frozenset[int], voters: Iterable[int], *, phase: int) -> bool:
        """Return whether ``voters`` include a quorum of ``members``: a declared one, or else a majority."""
        present, declared = members.intersection(voters), self._quorums.get((group, members, phase))
        return 2 * len(present) > len(members) if declared is None else any(quorum <= present for quorum in declared)

    @on("replog.members")
    def _on_group_bootstrapped(self, now_ns: int, fact: protocols.GroupBootstrapped) -> None:
        self.memberships.setdefault(fact.group, {0: frozenset(range(fact.count))})

    @on("replog.members_changed")
    def _on_members_changed(self, now_ns: int, fact: protocols.MembersChanged) -> None:
        self.memberships[fact.group].setdefault(fact.slot, parse_members(fact))

    def get_members(self, group: str, slot: float = float("inf")) -> frozenset[int]:
        """Return the members that vote on a log slot; by default, the latest members."""
        known = self.memberships[group]
        return known[max((since for since in known if since < slot), default=0)]


def parse_members(fact: protocols.MembersChanged) -> frozenset[int]:
    """Parse the set of member ids from a ``replog.members_changed`` fact."""
    return _parse_numbers(fact.members)


def _parse_numbers(text: str) -> frozenset[int]:
    return frozenset(map(int, text.split(",")))
