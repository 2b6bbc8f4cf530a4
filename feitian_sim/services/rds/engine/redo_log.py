"""Redo log: a circular write-ahead log on a disk. A transaction has committed when its record is durable here.

Transactions that commit while a flush is in progress share the next one (group commit). Recent records also stay in
memory, so that lagging followers can catch up.
"""

from collections import deque
from collections.abc import Callable, Generator
from dataclasses import dataclass
from typing import Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.rds.engine.disk import Disk
from feitian_sim.services.rds.engine.pages import PAGE_BYTES
from feitian_sim.services.rds.engine.redo import BatchReader, Redo, count_blocks, encode_batch

#: Blocks that recovery reads at once.
_READ_BLOCKS = 256
_NEVER_NS = 1 << 62


@dataclass(frozen=True, slots=True)
class LogPlace:
    """Log position from which recovery can start: all earlier changes are already in the pages on disk."""

    #: Records up to this one are not needed.
    lsn: int
    #: Number of the block where the next batch starts, counted from the start of the log, and the checksum before it.
    position: int
    seal: int


class RedoLog:
    """Circular redo log that occupies ``blocks`` blocks of a file, starting at block ``first``.

    ``run`` starts a generator in the server's process. ``on_durable()`` is called whenever more records become durable.
    """

    def __init__(
        self,
        sim: Simulation,
        file: Disk,
        first: int,
        blocks: int,
        *,
        groups: bool,
        keep_bytes: int,
        run: Callable[[Steps], object],
        on_durable: Callable[[], object],
    ) -> None:
        self._sim = sim
        self._file = file
        self._first = first
        self._blocks = blocks
        self._groups = groups
        self._keep_bytes = keep_bytes
        self._run = run
        self._on_durable = on_durable
        self._position = self._seal = 0
        self._needed = LogPlace(0, 0, 0)
        # Start of each batch: the number of its first record, its position and the checksum before it.
        self._batches: deque[tuple[int, int, int]] = deque()
        self._pending: deque[Redo] = deque()
        # Blocks that they take if each is written by itself.
        self._pending_blocks = 0
        self._is_writing = False
        self._waiting: list[tuple[int, CallEvent]] = []
        #: Called when a checkpoint should make room.
        self.on_full: Callable[[], object] = lambda: None
        self._room: CallEvent | None = None
        #: The last record, and the last that is durable here.
        self.last_lsn = self.durable_lsn = 0
        #: Epochs of the records: each with the number of its first one.
        self.epochs: list[tuple[int, int]] = []
        #: The last records, and their size.
        self.tail: deque[Redo] = deque()
        self._tail_bytes = 0
        # By reader, such as a follower or the archiver: the LSN after which records are retained for it, and until when.
        self._kept_for: dict[str, tuple[int, int]] = {}
        #: Flushes, and records in them.
        self.flushes = 0

    # Recovery

    def start(self, place: LogPlace, epochs: list[tuple[int, int]]) -> None:
        """Reset the log to continue from ``place``, discarding any later records and their epochs."""
        self._needed, self._position, self._seal = place, place.position, place.seal
        self.last_lsn = self.durable_lsn = place.lsn
        self.epochs = [epoch for epoch in epochs if epoch[1] <= place.lsn]
        self._batches.clear()
        self._pending.clear()
        self._pending_blocks = 0
        self.tail.clear()
        self._tail_bytes = 0

    def recover(self, place: LogPlace, epochs: list[tuple[int, int]]) -> Steps:
        """Load the records after ``place`` into memory, stopping at the first torn or stale block."""
        self.start(place, epochs)
        reader, read = BatchReader(place.position, place.seal), 0
        while not reader.is_over and read < self._blocks:
            count = min(_READ_BLOCKS, self._blocks - read)
            for block in (yield from self._read(place.position + read, count)):
                batch = reader.take(block)
                if reader.is_over:
                    break
                if batch:
                    self._batches.append((batch[0].lsn, self._position, self._seal))
                    self._position, self._seal = reader.position, reader.seal
                    for record in batch:
                        if record.lsn > self.last_lsn:
                            self._note(record)
            read += count
        self.durable_lsn = self.last_lsn

    def _read(self, position: int, count: int) -> Generator[Any, Any, list[bytes]]:
        place = position % self._blocks
        here = min(count, self._blocks - place)
        found = list((yield from self._file.read((self._first + place) * PAGE_BYTES, here * PAGE_BYTES)))
        if here < count:
            found += yield from self._file.read(self._first * PAGE_BYTES, (count - here) * PAGE_BYTES)
        return found

    # Appending

    def append(self, record: Redo) -> None:
        """Append the next record. It is written immediately, or with the next batch if a flush is in progress."""
        assert record.lsn == self.last_lsn + 1, f"record {record.lsn} does not follow {self.last_lsn}"
        self._note(record)
        self._pending.append(record)
        self._pending_blocks += count_blocks((record,))
        if not self._is_writing:
            self._is_writing = True
            self._run(self._write())

    def _note(self, record: Redo) -> None:
        self.last_lsn = record.lsn
        if not self.epochs or self.epochs[-1][0] != record.epoch:
            self.epochs.append((record.epoch, record.lsn))
        self.tail.append(record)
        self._tail_bytes += record.size_bytes
        if self._tail_bytes <= self._keep_bytes:
            return
        now_ns = self._sim.now
        needed_lsn = min([self._needed.lsn, *(lsn for lsn, until_ns in self._kept_for.values() if until_ns > now_ns)])
        while self._tail_bytes > self._keep_bytes and self.tail[0].lsn <= needed_lsn:
            self._tail_bytes -= self.tail.popleft().size_bytes

    def _write(self) -> Steps:
        """Write and flush batches until nothing is pending."""
        while self._pending:
            since_ns = self._sim.now
            batch = [self._pending.popleft()]
            room_bytes = self._blocks // 4 * PAGE_BYTES - batch[0].size_bytes
            while self._groups and self._pending and self._pending[0].size_bytes <= room_bytes:
                room_bytes -= self._pending[0].size_bytes
                batch.append(self._pending.popleft())
            count = count_blocks(batch)
            assert self._position + count - self._needed.position <= self._blocks, "a record was appended without room"
            if 2 * (self._position + count - self._needed.position) > self._blocks:
                self.on_full()
            blocks, seal = encode_batch(batch, self._position, self._seal)
            self._batches.append((batch[0].lsn, self._position, self._seal))
            place = self._position % self._blocks
            here = min(count, self._blocks - place)
            yield from self._file.write((self._first + place) * PAGE_BYTES, here * PAGE_BYTES, blocks[:here])
            if here < count:
                yield from self._file.write(self._first * PAGE_BYTES, (count - here) * PAGE_BYTES, blocks[here:])
            yield from self._file.flush()
            self._position, self._seal = self._position + count, seal
            self._pending_blocks -= sum([count_blocks((record,)) for record in batch])
            self.flushes += 1
            if not self._groups:
                self._sim.costs_ns["rds.flush_wait", ""] += len(self._pending) * (self._sim.now - since_ns)
            self.durable_lsn = batch[-1].lsn
            self._notify_durable()
        self._is_writing = False

    def _notify_durable(self) -> None:
        waiting, self._waiting = self._waiting, []
        for lsn, event in waiting:
            if lsn <= self.durable_lsn:
                event.arrived(None)
            else:
                self._waiting.append((lsn, event))
        self._on_durable()

    def await_durable(self, lsn: int) -> Steps:
        """Wait until the log is durable up to a record."""
        if lsn > self.durable_lsn:
            event = CallEvent(self._sim)
            self._waiting.append((lsn, event))
            yield event

    # Space

    def place_of(self, lsn: int) -> LogPlace:
        """Return the latest log position from which reading finds all records after ``lsn``."""
        found = self._needed
        for first, position, seal in self._batches:
            if first > lsn + 1:
                break
            found = LogPlace(lsn, position, seal)
        if lsn >= self.durable_lsn and not self._is_writing:
            return LogPlace(lsn, self._position, self._seal)
        return found

    @property
    def end(self) -> tuple[int, int]:
        """Position after the last durable batch, and the checksum there."""
        return self._position, self._seal

    def has_room(self, size_bytes: int) -> bool:
        """Return whether the log has space for ``size_bytes``. If not, :meth:`await_room` waits for a checkpoint.

        Call this before changing the pages. A checkpoint writes no page whose redo record is not durable, so it would
        deadlock with a record that waits for space.
        """
        count = 1 + size_bytes // PAGE_BYTES
        return self._position + self._pending_blocks + count - self._needed.position <= self._blocks

    def await_room(self) -> Steps:
        """Wait until a checkpoint has made room."""
        if self._room is None:
            self._room = CallEvent(self._sim)
        room = self._room
        self.on_full()
        yield room

    def release(self, place: LogPlace) -> None:
        """Free the log space before ``place``, and wake any writers that wait for space."""
        self._needed = place
        while self._batches and self._batches[0][1] < place.position:
            self._batches.popleft()
        if self._room is not None:
            room, self._room = self._room, None
            room.arrived(None)

    def keep_for(self, member: str, until_ns: int) -> None:
        """Retain new records in memory until ``until_ns``, for a follower that is copying pages.

        A repeated call extends the deadline and keeps the original starting point.
        """
        lsn = self._kept_for[member][0] if member in self._kept_for else self.last_lsn
        self._kept_for[member] = lsn, until_ns

    def keep_after(self, reader: str, lsn: int, until_ns: int = _NEVER_NS) -> None:
        """Retain the records after ``lsn`` until ``until_ns``, the next call for this reader, or :meth:`forget`."""
        self._kept_for[reader] = lsn, until_ns

    def forget(self, member: str) -> None:
        """Stop retaining records in memory for this follower or reader (see :meth:`keep_for`)."""
        self._kept_for.pop(member, None)

    def list_durable_after(self, lsn: int) -> list[Redo] | None:
        """Return the durable records after ``lsn``, or None if some of them are no longer in memory."""
        if lsn >= self.durable_lsn:
            return []
        if not self.tail or self.tail[0].lsn > lsn + 1:
            return None
        records = []
        for record in reversed(self.tail):
            if record.lsn <= lsn:
                break
            if record.lsn <= self.durable_lsn:
                records.append(record)
        return records[::-1]

    def find_first_after(self, lsn: int) -> Redo | None:
        """The first record after ``lsn``, durable or not, if there is one."""
        earliest = None
        for record in reversed(self.tail):
            if record.lsn <= lsn:
                break
            earliest = record
        return earliest
