"""Invariants of random access files: what a read may return, given the writes, acks and flushes.

They are checked against a model of each block, derived from the client guarantees and not from the platform's code:

- The client that has the file open reads its last acknowledged write, or a write that it started later.
- When another client opens the file, each block holds a write started by an earlier client: no older than the last
  flushed one and, unless one of the file's chunk servers has crashed or had a disk error since, no older than the last
  acknowledged one.
- A value that the new client has read stays until the next write.
- Once another client has opened the file, the previous one can neither read nor write it.
"""

from collections.abc import Set
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.pangu.facts import trace as trace_facts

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


class KnowsBlockServers(Invariant):
    """Base class of invariants that need to know which machines were sent the writes of each random access file."""

    def __init__(self) -> None:
        super().__init__()
        self._servers: dict[str, set[str]] = {}

    def get_object_name(self, path: str) -> str:
        """Return the name of the object that the file at ``path`` stores; by default the path itself."""
        return path

    def get_servers(self, name: str) -> Set[str]:
        """Return the machines that were ever sent a write of the object ``name``."""
        return self._servers.get(name, frozenset())

    @on("pangu.replicas_addressed")
    def _on_replicas_addressed(self, now_ns: int, fact: trace_facts.ReplicasAddressed) -> None:
        machines = (address.removeprefix("tcp://").rpartition(":")[0] for address in split_names(fact.addresses))
        self._servers.setdefault(self.get_object_name(fact.path), set()).update(machines)


class KnowsCacheLosses(KnowsBlockServers):
    """Base class of invariants that need to know when the unflushed writes of a file may have been lost."""

    def __init__(self) -> None:
        super().__init__()
        self._losses_ns: dict[str, list[int]] = {}

    def has_lost_cache(self, name: str, from_ns: int, until_ns: int) -> bool:
        """Return whether a server of the object ``name`` crashed or had a disk error within this interval."""
        times_ns = (time_ns for server in self.get_servers(name) for time_ns in self._losses_ns.get(server, ()))
        return any(from_ns <= time_ns <= until_ns for time_ns in times_ns)

    @on("hardware.machine_crashed")
    def _on_machine_crashed(self, now_ns: int, fact: hardware_facts.MachineCrashed) -> None:
        self._losses_ns.setdefault(fact.machine, []).append(now_ns)

    @on("hardware.disk_failed", "hardware.io_failed")
    def _on_disk_failed(self, now_ns: int, fact: hardware_facts.DiskFailed | hardware_facts.IoFailed) -> None:
        self._losses_ns.setdefault(fact.disk.rpartition("/")[0], []).append(now_ns)


class BlocksAreAsWritten(KnowsCacheLosses):
    """PG14: a read of a random access file returns a value that the preceding writes and flushes allow."""

    id = "PG14"
    name = "pangu.block-reads-match-writes"
    needs = ("block-history",)
    is_built_on = True
    claim = "a block read is the last one written or, after a crash, one that was never flushed"

    def __init__(self) -> None:
        super().__init__()
        self.files: dict[str, File] = {}

    @on("pangu.blocks_opened")
    def _on_blocks_opened(self, now_ns: int, fact: trace_facts.BlocksOpened) -> None:
        file = self.files.setdefault(fact.path, File())
        if fact.is_new:
            file.blocks = {}
        file.holder, file.turn, file.opened_ns, file.sent = fact.holder, file.turn + 1, now_ns, {}

    @on("pangu.blocks_sent")
    def _on_blocks_sent(self, now_ns: int, fact: trace_facts.BlocksSent) -> None:
        file = self.files[fact.path]
        if fact.holder != file.holder:
            file.late[fact.holder, fact.number] = None
            return
        file.sent[fact.number] = [Write(value, file.turn) for value in fact.contents.split()]
        for place, write in enumerate(file.sent[fact.number], fact.first):
            file.block(place).append(write)

    @on("pangu.blocks_written")
    def _on_blocks_written(self, now_ns: int, fact: trace_facts.BlocksWritten) -> None:
        self.evaluated += 1
        file = self.files[fact.path]
        if (fact.holder, fact.number) in file.late:
            self.violate(now_ns, f"{fact.holder} wrote to {fact.path} after {file.holder} had opened it")
        if fact.holder == file.holder:
            for write in file.sent.pop(fact.number, ()):
                write.acknowledged_ns = now_ns

    @on("pangu.blocks_flushed")
    def _on_blocks_flushed(self, now_ns: int, fact: trace_facts.BlocksFlushed) -> None:
        file = self.files[fact.path]
        if fact.holder != file.holder:
            return
        for writes in file.blocks.values():
            last = _find_last_acknowledged(writes, fact.started_ns, file.turn)
            if writes[last].turn == file.turn:
                del writes[:last]

    @on("pangu.blocks_read")
    def _on_blocks_read(self, now_ns: int, fact: trace_facts.BlocksRead) -> None:
        self.evaluated += 1
        file = self.files[fact.path]
        if fact.holder != file.holder:
            if fact.started_ns > file.opened_ns:
                self.violate(now_ns, f"{fact.holder} read {fact.path} after {file.holder} had opened it")
            return
        for place, value in enumerate(fact.contents.split(), fact.first):
            writes = file.block(place)
            first = _find_last_acknowledged(writes, fact.started_ns, file.turn)
            if all(write.value != value for write in writes[first:]) and writes[first].turn != file.turn:
                may_be_lost = self.has_lost_cache(fact.path, writes[first].acknowledged_ns, now_ns)
                first = 0 if self.excuse("unflushed-at-crash", may_be_lost) else first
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
    def _on_blocks_held(self, now_ns: int, fact: trace_facts.BlocksHeld) -> None:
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


def _find_last_acknowledged(writes: list[Write], until_ns: int, turn: int) -> int:
    """Return the index of the last write acknowledged by ``until_ns``, or 0 if there is none.

    ``turn`` numbers the times that the file was opened; writes from that session take precedence over all others.
    """
    acknowledged = [place for place, write in enumerate(writes) if write.acknowledged_ns <= until_ns]
    own = [place for place in acknowledged if writes[place].turn == turn]
    return (own or acknowledged or [0])[-1]
