"""Messages between members. Each is one-way; an answer is another message, which may be lost too."""

from dataclasses import dataclass
from typing import Any

from feitian_sim.kernel import record
from feitian_sim.paxos.log_entries import Ballot, Entry

#: Size of the headers and fixed fields.
HEADER_BYTES = 96


class _Small:
    """Base class of the fixed-size messages, which carry no log values."""

    __slots__ = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return HEADER_BYTES


@record
class PreVote(_Small):
    """Pre-vote: would the receiver promise ``ballot``? ``chosen``: the sender's last known chosen slot."""

    ballot: Ballot
    chosen: int


@record
class PreVoted(_Small):
    """Answer to :class:`PreVote`; ``promised`` is the highest ballot that the member has promised."""

    ballot: Ballot
    granted: bool
    promised: Ballot


@record
class Prepare(_Small):
    """Phase 1a: requests a promise of ``ballot`` and the accepted entries from slot ``first`` on."""

    ballot: Ballot
    first: int


@record
class Promise:
    """Phase 1b: the sender accepts nothing below ``ballot`` any more. ``entries``: its accepted entries, by slot."""

    ballot: Ballot
    entries: tuple[tuple[int, Entry], ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return HEADER_BYTES + sum(entry.size_bytes for _, entry in self.entries)


@record
class Rejected(_Small):
    """Rejects the candidate or leader of ``ballot``: the sender has promised the higher ballot ``promised``."""

    ballot: Ballot
    promised: Ballot


@record
class TooFarBehind(_Small):
    """Reply to a candidate that must catch up first, because the sender has compacted the requested slots.

    ``base`` is the last compacted slot.
    """

    ballot: Ballot
    base: int


@record
class Accept:
    """Phase 2a: a request to accept ``values``, as (value, size in bytes) pairs, from slot ``first`` on.

    It also serves as a heartbeat. The slots up to ``chosen`` are chosen. ``sent_ns`` is the time on the leader's clock,
    which the answer echoes.
    """

    ballot: Ballot
    first: int
    values: tuple[tuple[Any, int], ...]
    chosen: int
    sent_ns: int

    @property
    def last(self) -> int:
        """The last slot."""
        return self.first + len(self.values) - 1

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return HEADER_BYTES + sum(size_bytes for _, size_bytes in self.values)


@record
class Accepted(_Small):
    """Phase 2b: the slots ``first`` to ``last`` are accepted under ``ballot``, durably.

    ``chosen``: the sender's last known chosen slot.
    """

    ballot: Ballot
    first: int
    last: int
    chosen: int
    sent_ns: int


@record
class Heartbeat(_Small):
    """The leader of ``ballot`` is alive; the slots up to ``chosen`` are chosen."""

    ballot: Ballot
    chosen: int
    sent_ns: int


@record
class HeartbeatSeen(_Small):
    """Answer to :class:`Heartbeat`: the sender has learned the log up to slot ``chosen``.

    If ``bound`` is set, the sender also promises to support no other candidate for the lease duration. A member that has
    lost its disk cannot promise that.
    """

    ballot: Ballot
    chosen: int
    sent_ns: int
    bound: bool


@record
class Fetch(_Small):
    """Requests the chosen entries from slot ``first`` on, which the sender is missing.

    During a snapshot transfer, the sender has the first ``offset`` bytes of the snapshot of slot ``snapshot_index``.
    """

    first: int
    snapshot_index: int = 0
    offset: int = 0


@record
class Learn:
    """Chosen entries from slot ``first`` on. ``chosen``: the sender's last known chosen slot."""

    first: int
    entries: tuple[Entry, ...]
    chosen: int

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return HEADER_BYTES + sum(entry.size_bytes for entry in self.entries)


@record
class Install:
    """Carries the bytes ``offset`` to ``end`` of a snapshot to a member whose missing entries have been compacted."""

    snapshot: Snapshot
    offset: int
    end: int

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return HEADER_BYTES + self.end - self.offset


@record
class Resigned(_Small):
    """The leader of ``ballot`` has resigned, and releases its followers from their leases."""

    ballot: Ballot


@dataclass(frozen=True, slots=True, eq=False)
class Snapshot:
    """A snapshot of the state machine after slot ``index``, with the membership at that slot."""

    index: int
    members: tuple[int, ...]
    image: Any
    size_bytes: int
    #: The number of objects that loading the image creates.
    object_count: int = 0


Message = (
    PreVote
    | PreVoted
    | Prepare
    | Promise
    | Rejected
    | TooFarBehind
    | Accept
    | Accepted
    | Heartbeat
    | HeartbeatSeen
    | Fetch
    | Learn
    | Install
    | Resigned
)
#: All message classes, for the driver.
MESSAGES: tuple[type, ...] = (
    PreVote,
    PreVoted,
    Prepare,
    Promise,
    Rejected,
    TooFarBehind,
    Accept,
    Accepted,
    Heartbeat,
    HeartbeatSeen,
    Fetch,
    Learn,
    Install,
    Resigned,
)
