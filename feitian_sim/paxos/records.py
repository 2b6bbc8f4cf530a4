"""Records: what a member writes to its disk in order to keep its promises after a crash.

Replaying the records in order restores the acceptor and the known part of the log (:class:`.acceptor.Acceptor`).
"""

from feitian_sim.kernel import record
from feitian_sim.paxos.log_entries import EMPTY_BYTES, NO_BALLOT, NOOP, Ballot, Entry

_HEADER_BYTES = 48


@record
class Promised:
    """Journal record of a promise: the member accepts no ballot below ``ballot``."""

    ballot: Ballot

    @property
    def size_bytes(self) -> int:
        """Bytes on the disk."""
        return _HEADER_BYTES


@record
class AcceptedSlots:
    """Entries accepted from slot ``first`` on. The slots up to ``chosen`` were known to be chosen."""

    first: int
    entries: tuple[Entry, ...]
    chosen: int

    @property
    def size_bytes(self) -> int:
        """Bytes on the disk."""
        return _HEADER_BYTES + sum(entry.size_bytes for entry in self.entries)


@record
class LearnedSlots:
    """Chosen entries from slot ``first`` on, learned from another member."""

    first: int
    entries: tuple[Entry, ...]

    @property
    def size_bytes(self) -> int:
        """Bytes on the disk."""
        return _HEADER_BYTES + sum(entry.size_bytes for entry in self.entries)


@record
class Base:
    """The record that restarts the journal after a snapshot of slot ``index``.

    This record and the snapshot replace all earlier records. ``members`` is the membership after ``index``. A journal
    that does not start with this record has lost data. ``voter`` is False if this member ever lost a disk, because it may
    have forgotten promises.
    """

    index: int
    members: tuple[int, ...]
    promised: Ballot
    chosen: int
    entries: tuple[tuple[int, Entry], ...]
    voter: bool = True

    @property
    def size_bytes(self) -> int:
        """Bytes on the disk."""
        return _HEADER_BYTES + sum(entry.size_bytes for _, entry in self.entries)


Record = Promised | AcceptedSlots | LearnedSlots | Base


def count_written_bytes(appended: Record) -> int:
    """Return the bytes that appending a record writes to the disk.

    The entries of a :class:`Base` are on the disk already. A journal keeps the segment files that hold them and does not
    copy them, as in etcd and ZooKeeper.
    """
    return _HEADER_BYTES if isinstance(appended, Base) else appended.size_bytes


def create_first_record(members: tuple[int, ...], first_leader: int | None = None) -> Base:
    """Return the first record of a new member's journal, so that an empty journal always means a lost disk.

    A newly added replica starts with an empty membership list. With a ``first_leader``, the group starts in that leader's
    term: all members have promised its ballot and hold its no-op.
    """
    if first_leader is None:
        return Base(0, members, NO_BALLOT, 0, ())
    assert first_leader in members, f"{first_leader} leads a group of {members}"
    ballot = Ballot(1, first_leader)
    return Base(0, members, ballot, 1, ((1, Entry(ballot, NOOP, EMPTY_BYTES)),))
