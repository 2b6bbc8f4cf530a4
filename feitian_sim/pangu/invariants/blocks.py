"""Invariants of random access files: what a read may return, given the writes, acks and flushes.

They are checked against a model of each block, derived from the client guarantees and not from the platform's code:

- The client that has the file open reads its last acknowledged write, or a write that it started later.
- When another client opens the file, each block holds a write started by an earlier client: no older than the last
  flushed one and, without a crash or disk failure since, no older than the last acknowledged one.
- A value that the new client has read stays until the next write.
- Once another client has opened the file, the previous one can neither read nor write it.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel import Fact

if TYPE_CHECKING:
    from feitian_sim.pangu import trace_facts

_NEVER = 1 << 62


@dataclass(slots=True)
class Write:
    """A write of one block. ``turn``: the sequence number of the file open during which it was sent."""

    value: str
    turn: int
    acknowledged_ns: int = _NEVER


@dataclass(slots=True)
class File:
    """Model of a random access file: the client that has it open, and each block's possible values.

    The possible values of a block are kept as a list of writes, in order.
    """

    holder: str = ""
    turn: int = 0
    opened_ns: int = 0
    blocks: dict[int, list[Write]] = field(default_factory=dict)
    #: Writes under the current open, by number.
    sent: dict[int, list[Write]] = field(default_factory=dict)
    #: Clients and numbers of writes that were sent when another client had the file.
    late: dict[tuple[str, int], None] = field(default_factory=dict)

    def block(self, place: int) -> list[Write]:
        """Return the writes whose value block ``place`` may hold; an unwritten block holds zeros."""
        return self.blocks.setdefault(place, [Write("(zeros)", 0, 0)])


class BlocksAreAsWritten(Invariant):
    """PG14: a read of a random access file returns a value that the preceding writes and flushes allow."""

    id = "PG14"
    name = "pangu.block-reads-match-writes"
    needs = ("block-history",)
    is_built_on = True
    claim = "a block read is the last one written or, after a crash, one that was never flushed"

    def __init__(self) -> None:
        super().__init__()
        self.files: dict[str, File] = {}
        # Time of the last machine crash or disk failure, at which unflushed writes may be lost.
        self._crash_ns = -1

    @on("hardware.machine_crashed", "hardware.disk_failed", "hardware.io_failed")
    def _crashed(self, now_ns: int, fact: Fact) -> None:
        self._crash_ns = now_ns

    @on("pangu.blocks_opened")
    def _opened(self, now_ns: int, fact: trace_facts.BlocksOpened) -> None:
        file = self.files.setdefault(fact.path, File())
        if fact.is_new:
            file.blocks = {}
        file.holder, file.turn, file.opened_ns, file.sent = fact.holder, file.turn + 1, now_ns, {}

    @on("pangu.blocks_sent")
    def _sent(self, now_ns: int, fact: trace_facts.BlocksSent) -> None:
        file = self.files[fact.path]
        if fact.holder != file.holder:
            file.late[fact.holder, fact.number] = None
            return
        file.sent[fact.number] = [Write(value, file.turn) for value in fact.contents.split()]
        for place, write in enumerate(file.sent[fact.number], fact.first):
            file.block(place).append(write)

    @on("pangu.blocks_written")
    def _written(self, now_ns: int, fact: trace_facts.BlocksWritten) -> None:
        self.evaluated += 1
        file = self.files[fact.path]
        if (fact.holder, fact.number) in file.late:
            self.violate(now_ns, f"{fact.holder} wrote to {fact.path} after {file.holder} had opened it")
        if fact.holder == file.holder:
            for write in file.sent.pop(fact.number, ()):
                write.acknowledged_ns = now_ns

    @on("pangu.blocks_flushed")
    def _flushed(self, now_ns: int, fact: trace_facts.BlocksFlushed) -> None:
        file = self.files[fact.path]
        if fact.holder != file.holder:
            return
        for writes in file.blocks.values():
            last = _last(writes, fact.started_ns, file.turn)
            if writes[last].turn == file.turn:
                del writes[:last]

    @on("pangu.blocks_read")
    def _read(self, now_ns: int, fact: trace_facts.BlocksRead) -> None:
        self.evaluated += 1
        file = self.files[fact.path]
        if fact.holder != file.holder:
            if fact.started_ns > file.opened_ns:
                self.violate(now_ns, f"{fact.holder} read {fact.path} after {file.holder} had opened it")
            return
        for place, value in enumerate(fact.contents.split(), fact.first):
            writes = file.block(place)
            first = _last(writes, fact.started_ns, file.turn)
            may_be_lost = writes[first].turn != file.turn and writes[first].acknowledged_ns <= self._crash_ns
            if all(write.value != value for write in writes[first:]) and self.excuse("unflushed-at-crash", may_be_lost):
                first = 0
            found = [write for write in writes[first:] if write.value == value]
            if not found:
                known = " or ".join(write.value for write in writes[first:])
                self.violate(now_ns, f"{fact.holder} read {value} in block {place} of {fact.path}, not {known}")
            elif found[-1].turn != file.turn:
                # Before the first read all replicas were made equal, and flushed.
                found[-1].acknowledged_ns = 0
                file.blocks[place] = [found[-1], *(write for write in writes if write.turn == file.turn)]


class FlushedBlocksAreHeld(Invariant):
    """PG23: flushed blocks are on the disks of all current replicas.

    Checked after each flush and at the end of the run, because a read checks only one replica.
    """

    id = "PG23"
    name = "pangu.flushed-blocks-durable"
    needs = ("block-history",)
    claim = "each intact, current replica has the last flushed write of every block on its disk, or a later one"
    remedy = "let the block-history load write and flush"

    def __init__(self, reads: BlocksAreAsWritten) -> None:
        super().__init__()
        self._files = reads.files

    @on("pangu.blocks_held")
    def _held(self, now_ns: int, fact: trace_facts.BlocksHeld) -> None:
        file = self._files.get(fact.path)
        if file is None:
            return
        self.evaluated += 1
        for place, value in enumerate(fact.contents.split(), fact.first):
            known = [write.value for write in file.block(place)]
            if value not in known:
                self.violate(
                    now_ns, f"{fact.server} holds {value} in block {place} of {fact.path}, not {' or '.join(known)}"
                )


def _last(writes: list[Write], until_ns: int, turn: int) -> int:
    """Return the index of the last write acknowledged by ``until_ns``, or 0 if there is none.

    ``turn`` numbers the times that the file was opened; writes from that session take precedence over all others.
    """
    acknowledged = [place for place, write in enumerate(writes) if write.acknowledged_ns <= until_ns]
    own = [place for place in acknowledged if writes[place].turn == turn]
    return (own or acknowledged or [0])[-1]
