"""Trace facts for checkers: the records that are durable on members' disks, and the reads allowed.

A fact is emitted when the disk reports that a sync has completed, regardless of what the protocol believes; a checker
compares the two. Members do not subscribe to these facts.
"""

from collections import deque
from collections.abc import Callable
from typing import Any

from feitian_sim.kernel import Simulation
from feitian_sim.paxos import Record
from feitian_sim.paxos.acceptor import Acceptor
from feitian_sim.paxos.records import AcceptedSlots, Base, LearnedSlots, Promised
from feitian_sim.replog.facts import AcceptanceDurable, LearnedDurable, PromiseDurable, ReadAgain, ReadAllowed

#: A run traces its members if one of these facts has a subscriber.
TRACED_FACTS = (AcceptanceDurable, LearnedDurable, PromiseDurable, ReadAgain, ReadAllowed)


class Texts:
    """Caches the ``repr`` of each log value for all members, which share the same value objects."""

    __slots__ = ("_known",)

    def __init__(self) -> None:
        # By the value's identity. The value is kept with its text, so that its identity is not reused.
        self._known: dict[int, tuple[Any, str]] = {}

    def get_repr(self, value: Any) -> str:
        """Return the cached ``repr`` of ``value``."""
        known = self._known.get(id(value))
        if known is None:
            known = self._known[id(value)] = (value, repr(value))
        return known[1]


class DurabilityTrace:
    """Emits facts about the journal records of one member process as they become durable."""

    __slots__ = ("_group", "_member", "_sim", "_texts", "_waiting")

    def __init__(self, sim: Simulation, group: str, member: int, texts: Texts) -> None:
        self._sim = sim
        self._group = group
        self._member = member
        self._texts = texts
        self._waiting: deque[Record] = deque()

    def on_written(self, record: Record) -> None:
        """Track a record that was submitted to the disk and is not durable yet."""
        self._waiting.append(record)

    def on_durable(self, count: int) -> None:
        """Emit the facts for the next ``count`` records, which have become durable."""
        for _ in range(count):
            self._emit(self._waiting.popleft())

    def read(self, on_ready: Callable[[], object]) -> Callable[[], None]:
        """Wrap the callback of a read that starts now, so that a fact is emitted when the read is allowed."""
        requested_ns = self._sim.now

        def on_read_allowed() -> None:
            self._sim.emit(ReadAllowed(self._group, self._member, requested_ns))
            on_ready()

        return on_read_allowed

    def on_recovered(self, acceptor: Acceptor) -> None:
        """Emit the journal's content after a restart. It may hold records whose sync was never acknowledged."""
        self._emit_promise(acceptor.promised)
        for slot, entry in acceptor.log.list_accepted_from(acceptor.log.base + 1):
            ballot, text = entry.ballot, self._texts.get_repr(entry.value)
            self._sim.emit(ReadAgain(self._group, self._member, slot, ballot.round, ballot.proposer, text))

    def _emit(self, record: Record) -> None:
        """Emit the content of a durable record."""
        match record:
            case Promised():
                self._emit_promise(record.ballot)
            case AcceptedSlots():
                self._emit_accepted(enumerate(record.entries, record.first))
            case LearnedSlots():
                self._emit_learned(enumerate(record.entries, record.first))
            case Base():
                self._emit_promise(record.promised)
                # Entries up to ``chosen`` may have been learned, and never accepted here under their ballot.
                self._emit_accepted(entry for entry in record.entries if entry[0] > record.chosen)
                self._emit_learned(entry for entry in record.entries if entry[0] <= record.chosen)

    def _emit_promise(self, ballot: Any) -> None:
        self._sim.emit(PromiseDurable(self._group, self._member, ballot.round, ballot.proposer))

    def _emit_accepted(self, entries: Any) -> None:
        for slot, (ballot, value, _) in entries:
            text = self._texts.get_repr(value)
            self._sim.emit(AcceptanceDurable(self._group, self._member, slot, ballot.round, ballot.proposer, text))

    def _emit_learned(self, entries: Any) -> None:
        for slot, entry in entries:
            self._sim.emit(LearnedDurable(self._group, self._member, slot, self._texts.get_repr(entry.value)))
