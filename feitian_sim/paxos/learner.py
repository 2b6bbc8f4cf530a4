"""The learner: applies chosen entries in order, and handles catch-up of this member and of others.

If requested entries have been compacted out of the log, a snapshot is sent instead, in parts that the receiver requests
one by one (Ongaro and Ousterhout, ATC 2014, sec. 7). The log is compacted up to a snapshot only once that snapshot is
durable, whichever member made it. While a snapshot is being installed, nothing else is applied. The member still accepts
new slots: a busy leader may compact them before they could be fetched, and one snapshot would follow another.
"""

from typing import Any

from feitian_sim.paxos.context import ReplicaContext
from feitian_sim.paxos.effects import Apply, Cut, Restore, TakeSnapshot
from feitian_sim.paxos.log_entries import Members
from feitian_sim.paxos.messages import Fetch, Install, Learn, Snapshot

_NEVER = 1 << 62


class Learner:
    """Applies one member's log to its state machine."""

    __slots__ = ("_context", "_fetch_due_ns", "_receiving", "_sending", "_snapshot_due", "installing")

    def __init__(self, context: ReplicaContext, now_ns: int) -> None:
        self._context = context
        self._fetch_due_ns = now_ns
        #: Slot of the snapshot that is being installed, or 0.
        self.installing = 0
        # Slot of the snapshot that is being received, and its bytes so far.
        self._receiving = (0, 0)
        # By member, the snapshot of which it gets parts. A newer snapshot does not restart the transfer.
        self._sending: dict[int, Snapshot] = {}
        # Slot at which the next own snapshot is due; none while one is being saved.
        self._snapshot_due = self._choose_snapshot_slot()

    @property
    def is_receiving(self) -> bool:
        """Whether some parts of a snapshot that is ahead of this log have arrived, but not all."""
        return self._receiving[0] > self._context.acceptor.log.chosen

    def replay(self) -> None:
        """After a restart: apply the chosen entries again."""
        log = self._context.acceptor.log
        for slot in range(log.base + 1, log.chosen + 1):
            self._apply(slot, None)

    def advance(self, upto: int) -> None:
        """Mark the slots up to ``upto`` as chosen, and apply the values that this member accepted for them."""
        log = self._context.acceptor.log
        while log.chosen < upto:
            self.choose_next(None)

    def choose_next(self, ticket: Any) -> None:
        """Mark the next slot as chosen, and apply the value that this member accepted for it."""
        log = self._context.acceptor.log
        log.choose_next()
        self._apply(log.chosen, ticket)

    def _apply(self, slot: int, ticket: Any) -> None:
        """Pass the value of a chosen slot to the state machine."""
        context = self._context
        entry = context.acceptor.log.get_entry(slot)
        assert entry is not None, f"slot {slot} is applied and not there"
        assert not self.installing, f"slot {slot} is applied while a snapshot is put in place"
        value = entry.value
        if value.__class__ is Members:
            context.members = value.members
        context.out.append(Apply(slot, entry.ballot, value, ticket))
        if slot >= self._snapshot_due:
            self._snapshot_due = _NEVER
            context.out.append(TakeSnapshot(slot, context.members))

    # Entries that this member is missing

    def catch_up(self, leader: int, chosen: int, now_ns: int) -> None:
        """Fetch the missing entries up to slot ``chosen`` from ``leader``, at most once per retry interval."""
        context = self._context
        if chosen > context.acceptor.log.chosen and not self.installing and now_ns >= self._fetch_due_ns:
            self._fetch(leader, now_ns)

    def _fetch(self, member: int, now_ns: int) -> None:
        context = self._context
        self._fetch_due_ns = now_ns + context.config.retry
        context.send(member, Fetch(context.acceptor.log.chosen + 1, *self._receiving))

    def learn(self, sender: int, message: Learn, now_ns: int) -> None:
        """Store chosen entries from another member, and fetch more."""
        context, log = self._context, self._context.acceptor.log
        before = log.chosen
        if self.installing or not context.acceptor.learn(message.first, message.entries):
            return
        for slot in range(before + 1, log.chosen + 1):
            self._apply(slot, None)
        if message.chosen > log.chosen:
            self._fetch(sender, now_ns)

    def install(self, sender: int, message: Install, now_ns: int) -> bool:
        """Receive a part of a snapshot that is ahead of this log. Returns whether the install starts."""
        snapshot = message.snapshot
        if snapshot.index <= self._context.acceptor.log.chosen or self.installing:
            return False
        index, received_bytes = self._receiving
        if message.offset != (received_bytes if snapshot.index == index else 0):
            return False
        if message.end < snapshot.size_bytes:
            self._receiving = (snapshot.index, message.end)
            self._fetch(sender, now_ns)
            return False
        self._receiving = (0, 0)
        self.installing = snapshot.index
        self._context.out.append(Restore(snapshot))
        return True

    def on_snapshot_saved(self, snapshot: Snapshot, now_ns: int) -> None:
        """Compact the log up to a snapshot that has become durable.

        If the snapshot came from another member, the state machine has already been restored from it.
        """
        context, log = self._context, self._context.acceptor.log
        if snapshot.index == self.installing:
            self.installing = 0
            self._fetch_due_ns = now_ns
        if snapshot.index <= log.base:
            return
        assert not self.installing or snapshot.index <= log.chosen, "another snapshot than the one put in place"
        if snapshot.index > log.chosen:
            context.members = snapshot.members
        context.snapshot = snapshot
        context.acceptor.rebase(snapshot)
        context.out.append(Cut(context.written))
        self._snapshot_due = self._choose_snapshot_slot()

    def _choose_snapshot_slot(self) -> int:
        """Return the slot of the next own snapshot. Members take turns, so that the others commit at full speed.

        Source: Ongaro's thesis, 2014, sec. 5.1.2; ZooKeeper randomizes ``snapCount`` for the same reason.
        """
        context = self._context
        every = context.config.snapshot_every
        base = context.acceptor.log.base
        offset = every * context.members.index(context.me) // len(context.members) if context.is_member else 0
        return base + every - (base + offset) % every

    # Entries that others are missing

    def give(self, to: int, first: int, snapshot_index: int = 0, offset: int = 0) -> None:
        """Send another member the chosen entries from slot ``first`` on, or a part of a snapshot (see :class:`Fetch`)."""
        context, log = self._context, self._context.acceptor.log
        if first > log.chosen:
            return
        if first <= log.base:
            snapshot = self._sending.pop(to, None)
            if snapshot is None or snapshot.index != snapshot_index or snapshot.index < first:
                snapshot = context.snapshot
            assert snapshot is not None, "a log that is cut without a snapshot"
            offset = offset if snapshot.index == snapshot_index else 0
            end = min(offset + context.config.catch_up_bytes, snapshot.size_bytes)
            if end < snapshot.size_bytes:
                self._sending[to] = snapshot
            context.send(to, Install(snapshot, offset, end))
        else:
            found = log.list_chosen_from(first, context.config.catch_up_bytes)
            context.send(to, Learn(first, tuple(found), log.chosen))
