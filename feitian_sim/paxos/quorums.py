"""Quorum systems: which sets of members can elect a leader (phase 1), and which can commit an entry (phase 2).

Paxos is safe if every quorum of phase 1 intersects every quorum of phase 2 (Howard, Malkhi and Spiegelman, "Flexible
Paxos", OPODIS 2016). Quorums of different memberships need not intersect: each slot has one membership, and a leader
proposes nothing after a change until a phase 1 quorum of the new members has promised its ballot.
"""

from abc import abstractmethod
from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from itertools import accumulate, combinations
from typing import NamedTuple

from feitian_sim.kernel import StrictModel

#: The largest group whose quorums are enumerated. Source: own choice; its 65,536 subsets take about a second.
MAX_MEMBERS = 16


class Member(NamedTuple):
    """A member of a replicated log."""

    #: Counted from 0, the first leader. A member that joins later gets the next unused number.
    number: int
    #: The index of its zone; 0 in a cluster without zones.
    zone: int


class QuorumSystem(StrictModel):
    """Base class of quorum systems. Its fields are its options in the scenario.

    Both methods get the ``voters`` that have answered, which are never empty, and the current ``members``. Both are in
    order of number. The result must depend on nothing else, because it is cached. A superset of a quorum must be one.
    """

    @abstractmethod
    def is_phase1_quorum(self, voters: tuple[Member, ...], members: tuple[Member, ...]) -> bool:
        """Return whether the promises of ``voters`` elect a leader."""

    @abstractmethod
    def is_phase2_quorum(self, voters: tuple[Member, ...], members: tuple[Member, ...]) -> bool:
        """Return whether ``voters`` commit an entry. Such a set also grants the leader's lease and confirms reads."""


class Majority(QuorumSystem):
    """More than half of the members, in both phases (Lamport, "Paxos Made Simple", 2001)."""

    def is_phase1_quorum(self, voters: tuple[Member, ...], members: tuple[Member, ...]) -> bool:
        """See :meth:`QuorumSystem.is_phase1_quorum`."""
        return 2 * len(voters) > len(members)

    def is_phase2_quorum(self, voters: tuple[Member, ...], members: tuple[Member, ...]) -> bool:
        """See :meth:`QuorumSystem.is_phase2_quorum`."""
        return 2 * len(voters) > len(members)


QUORUM_SYSTEMS: Mapping[str, type[QuorumSystem]] = {"majority": Majority}


def build_bit_set(numbers: Iterable[int]) -> int:
    """Return the bit set of distinct member numbers."""
    return sum(1 << number for number in numbers)


class Phase(dict[int, bool]):
    """Maps a bit set of voters to whether they include a quorum of one phase and membership. It fills on demand."""

    def __init__(self, is_quorum: Callable[..., bool], members: tuple[Member, ...]) -> None:
        self._is_quorum = is_quorum
        self._members = members

    def __missing__(self, bits: int) -> bool:
        voters = tuple([member for member in self._members if bits >> member.number & 1])
        self[bits] = is_quorum = bool(voters and self._is_quorum(voters, self._members))
        return is_quorum

    def list_minimal(self) -> list[tuple[int, ...]]:
        """Return the quorums that need each of their members, smallest first."""
        numbers = [member.number for member in self._members]
        subsets = (subset for size in range(len(numbers)) for subset in combinations(numbers, size + 1))
        return [
            subset
            for subset in subsets
            if self[bits := build_bit_set(subset)] and not any(self[bits ^ 1 << number] for number in subset)
        ]


class Quorums:
    """A quorum system applied to one group. ``zones`` are those of its members, by number; by default all are 0."""

    def __init__(self, system: QuorumSystem | None = None, zones: Iterable[int] = ()) -> None:
        self._system = Majority() if system is None else system
        kind = type(self._system)
        self.is_majority = (
            kind.is_phase1_quorum is Majority.is_phase1_quorum and kind.is_phase2_quorum is Majority.is_phase2_quorum
        )
        self.zones = dict(enumerate(zones))
        self._phases: dict[tuple[int, ...], tuple[Phase, Phase]] = {}

    def get_phases(self, members: tuple[int, ...]) -> tuple[Phase, Phase]:
        """Return the quorums of ``members`` in phase 1 and in phase 2."""
        if (phases := self._phases.get(members)) is None:
            system, placed = self._system, tuple(Member(number, self.zones.get(number, 0)) for number in members)
            phases = self._phases[members] = (
                Phase(system.is_phase1_quorum, placed),
                Phase(system.is_phase2_quorum, placed),
            )
        return phases

    def can_elect(self, voters: Iterable[int], members: tuple[int, ...]) -> bool:
        """Return whether ``voters`` include a phase 1 quorum of ``members``, and so hold every committed entry."""
        return self.get_phases(members)[0][build_bit_set(voters)]

    def can_commit(self, voters: Iterable[int], members: tuple[int, ...]) -> bool:
        """Return whether ``voters`` include a phase 2 quorum of ``members``, and so sustain an elected leader."""
        return self.get_phases(members)[1][build_bit_set(voters)]

    def can_recover(self, voters: Sequence[int], members: tuple[int, ...]) -> bool:
        """Return whether ``voters`` can both elect a leader and commit entries."""
        return self.can_elect(voters, members) and self.can_commit(voters, members)

    def count_tolerated(self, members: tuple[int, ...], domains: Sequence[Hashable] | None = None) -> int:
        """Return how many failure domains can be lost, whichever they are, so that the group still recovers.

        ``domains`` has the domain of each member; by default each has its own.
        """
        domains = members if domains is None else domains
        sizes = Counter(domains)
        if self.is_majority:
            # Without enumeration, for groups of any size.
            return sum(2 * lost < len(members) for lost in accumulate(sorted(sizes.values(), reverse=True)))
        for count in range(1, len(sizes) + 1):
            for lost in combinations(sizes, count):
                left = [member for member, domain in zip(members, domains, strict=True) if domain not in lost]
                if not self.can_recover(left, members):
                    return count - 1
        return 0

    def find_defect(self, members: tuple[int, ...]) -> str:
        """Enumerate the subsets of ``members``, and describe the first requirement that is violated; "" if none is."""
        everyone, phases = build_bit_set(members), self.get_phases(members)
        for number, phase in enumerate(phases, 1):
            if not phase[everyone]:
                return f"all {len(members)} members together are no quorum of phase {number}"
        for voters in (subset for size in range(1, len(members)) for subset in combinations(members, size)):
            bits, others = build_bit_set(voters), [member for member in members if member not in voters]
            for number, phase in enumerate(phases, 1):
                if phase[bits] and not all(phase[bits | 1 << other] for other in others):
                    return f"members {list(voters)} are a quorum of phase {number}, but a superset of them is not"
            if phases[0][bits] and phases[1][everyone ^ bits]:
                return f"the phase 1 quorum {list(voters)} does not intersect the phase 2 quorum {others}"
        return ""
