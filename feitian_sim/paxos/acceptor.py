"""The acceptor: the promises and accepted values of one member, and the records that preserve them.

The rule on which the protocol rests: a promise or an acceptance counts once its record is durable, and is never
revoked.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import Any

from feitian_sim.paxos.log import Log
from feitian_sim.paxos.log_entries import NO_BALLOT, Ballot, Entry
from feitian_sim.paxos.messages import Snapshot
from feitian_sim.paxos.records import AcceptedSlots, Base, LearnedSlots, Promised, Record


class Acceptor:
    """Promises and accepted values. ``write(record)`` appends a record to the member's journal."""

    __slots__ = ("_write", "log", "promised", "voter")

    def __init__(self, write: Callable[[Record], None], *, voter: bool) -> None:
        self._write = write
        self.promised = NO_BALLOT
        #: Whether it may promise: it must know every promise that it has made.
        self.voter = voter
        self.log = Log()

    def promise(self, ballot: Ballot) -> bool:
        """Promise to accept nothing below ``ballot``. Returns False if a higher ballot is promised."""
        if ballot < self.promised:
            return False
        if ballot > self.promised:
            self.promised = ballot
            self._write(Promised(ballot))
        return True

    def accept(self, ballot: Ballot, first: int, values: Sequence[tuple[Any, int]]) -> bool:
        """Accept values in the slots from ``first`` on. Returns False if a higher ballot is promised."""
        if not self.promise(ballot):
            return False
        log = self.log
        if first > log.last:
            # The common case: all slots are new.
            entries = [Entry(ballot, value, size_bytes) for value, size_bytes in values]
            log.extend(first, entries)
            self._write_run(first, entries)
            return True
        run: list[Entry] = []
        run_first = first
        for slot, (value, size_bytes) in enumerate(values, first):
            if self._needs(ballot, slot, value):
                entry = Entry(ballot, value, size_bytes)
                log.put(slot, entry)
                run.append(entry)
            else:
                self._write_run(run_first, run)
                run, run_first = [], slot + 1
        self._write_run(run_first, run)
        return True

    def _needs(self, ballot: Ballot, slot: int, value: Any) -> bool:
        """Return whether accepting ``value`` in ``slot`` under ``ballot`` would change the log.

        A chosen slot already holds the same value, which the leader found in its campaign.
        """
        if slot <= self.log.chosen:
            return False
        present = self.log.get_entry(slot)
        if present is None or present.ballot != ballot:
            return True
        assert present.value == value, f"two values in slot {slot} under {ballot}"
        return False

    def _write_run(self, first: int, run: list[Entry]) -> None:
        if run:
            self._write(AcceptedSlots(first, tuple(run), self.log.chosen))

    def learn(self, first: int, entries: Sequence[Entry]) -> bool:
        """Store chosen entries from another member, from slot ``first`` on; return whether the chosen prefix grew."""
        log = self.log
        if first > log.chosen + 1 or first + len(entries) - 1 <= log.chosen:
            return False
        fresh = entries[log.chosen + 1 - first :]
        start = log.chosen + 1
        for slot, entry in enumerate(fresh, start):
            log.learn(slot, entry)
        self._write(LearnedSlots(start, tuple(fresh)))
        return True

    def start_blank(self, members: tuple[int, ...]) -> None:
        """Start a new journal after a disk loss, with a first record that marks this member as a non-voter."""
        assert not self.voter, "a member that votes has a journal"
        self._write(Base(0, members, NO_BALLOT, 0, (), voter=False))

    def rebase(self, snapshot: Snapshot) -> None:
        """Restart the journal after a durable snapshot, keeping only the entries beyond the snapshot's index."""
        log = self.log
        log.cut(snapshot.index)
        after = log.list_accepted_from(snapshot.index + 1)
        self._write(Base(snapshot.index, snapshot.members, self.promised, log.chosen, after, self.voter))

    def replay(self, records: Iterable[Record], snapshot: Snapshot | None) -> tuple[int, ...]:
        """Recover from the journal. Return the membership at the last compacted slot, or () if it is unknown."""
        members: tuple[int, ...] = ()
        kept = list(records)
        for record in kept:
            match record:
                case Promised():
                    assert record.ballot >= self.promised, "a journal whose promises go back"
                    self.promised = record.ballot
                case AcceptedSlots():
                    # Accepting implies a promise: the entries hold the ballot.
                    self.promised = max(self.promised, record.entries[0].ballot)
                    self.log.refill(list(enumerate(record.entries, record.first)), record.chosen)
                case LearnedSlots():
                    last = record.first + len(record.entries) - 1
                    self.log.refill(list(enumerate(record.entries, record.first)), last)
                case Base():
                    assert record.promised >= self.promised, "a journal whose promises go back"
                    self.promised = record.promised
                    self.voter = record.voter
                    members = record.members
                    self.log.cut(record.index)
                    self.log.refill(record.entries, record.chosen)
        if kept and not isinstance(kept[0], Base):
            self.voter = False
        if snapshot is not None and snapshot.index >= self.log.base:
            # If the snapshot is ahead, the crash came after it was saved and before the journal was restarted.
            self.log.cut(snapshot.index)
            members = snapshot.members
        assert snapshot is not None or self.log.base == 0, "the log was cut at a snapshot that is not there"
        assert snapshot is None or snapshot.index == self.log.base, "the snapshot is older than where the log starts"
        return members
