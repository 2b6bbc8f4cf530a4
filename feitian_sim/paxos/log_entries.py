"""Ballots, and the values that a slot of the log can hold: a command, a no-op, or a change of members."""

from typing import Any, NamedTuple

from feitian_sim.kernel import record

#: Size of a slot without a command, with its headers.
EMPTY_BYTES = 32
_MEMBER_BYTES = 8
_PROPOSER_BITS = 16


class Ballot(NamedTuple):
    """A ballot: the number under which one leader proposes. Ballots are compared by round, then by proposer.

    A ballot contains its proposer, so two candidates of one round never share a ballot (Lamport, "Paxos Made Simple",
    2001, sec. 2.2: proposers draw their numbers from disjoint sets).
    """

    round: int
    proposer: int

    @property
    def number(self) -> int:
        """The ballot as one integer, which grows with the ballot: a fencing token."""
        return (self.round << _PROPOSER_BITS) + self.proposer + 1

    def next_for(self, proposer: int) -> Ballot:
        """Return the ballot of ``proposer`` whose round number is one higher than this ballot's."""
        return Ballot(self.round + 1, proposer)


#: Lower than every ballot used for a proposal.
NO_BALLOT = Ballot(0, -1)


@record
class Noop:
    """A no-op entry, which fills a hole in the log or starts a leader's term; the state machine never sees it."""


@record
class Members:
    """A membership change entry: the members from the next slot on, in ascending order."""

    members: tuple[int, ...]

    @property
    def size_bytes(self) -> int:
        """Bytes in the log."""
        return EMPTY_BYTES + _MEMBER_BYTES * len(self.members)


class Entry(NamedTuple):
    """A slot's content at one member: the value, and the ballot under which it was last accepted."""

    ballot: Ballot
    value: Any
    size_bytes: int


NOOP = Noop()
