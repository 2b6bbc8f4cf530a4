"""Garbage accounting for shared files (those holding many small objects): how many bytes of each are deleted.

A server accumulates the bytes that it deletes, and periodically adds the sum to the file's index row. It writes an intent
log entry before its first deletion in a file, and removes the entry once the row is updated. If the server dies in
between, the collector finds the entry and scans the file instead.
"""

from collections.abc import Callable, Generator, Iterable
from contextlib import suppress
from typing import Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.oss.index import FILES, Index
from feitian_sim.services.oss.intent_log import NO_OBJECT, IntentLog
from feitian_sim.services.oss.object_rows import Piece
from feitian_sim.services.ots.errors import OtsError
from feitian_sim.services.ots.messages import CONDITION_FAILED, Condition


class Count:
    """In-memory count of a shared file's deleted bytes that have not yet been added to its index row."""

    __slots__ = ("is_certain", "note", "noted", "size_bytes", "users")

    def __init__(self, note: str, noted: CallEvent) -> None:
        self.size_bytes = 0
        #: Object changes in progress that may delete bytes in the file.
        self.users = 0
        #: Whether everything is counted. If not, the note stays.
        self.is_certain = True
        self.note = note
        #: Is triggered when the note is written.
        self.noted = noted


def note_of(file: str, stamp: str) -> str:
    """Return the name of the intent log entry that marks a file as having uncounted deleted bytes."""
    return f"{file} {stamp}"


def parse_note_file(note: str) -> str:
    """Return the file path from a name built by :func:`note_of`; empty for any other intent log entry."""
    file, separator, _ = note.partition(" ")
    return file if separator else ""


class DeletedBytes:
    """Batches one OSS server process's counts of deleted bytes in shared files.

    ``on_change(file)``: runs after a file's index row has been updated.
    """

    def __init__(
        self, sim: Simulation, index: Index, intents: IntentLog, every_ns: int, on_change: Callable[[str], Steps]
    ) -> None:
        self._sim = sim
        self._index = index
        self._intents = intents
        self._every_ns = every_ns
        self._on_change = on_change
        self._counts: dict[str, Count] = {}
        self._is_waiting = False

    def expect(self, pieces: Iterable[Piece]) -> Generator[Any, Any, list[Count]]:
        """Write intent log entries before these object extents may be deleted; return their files' counters.

        Pass the counters to :meth:`settle` afterwards.
        """
        expected = []
        for file in dict.fromkeys([piece.file for piece in pieces if piece.shared]):
            count = self._counts.get(file)
            if count is None:
                count = self._counts[file] = Count(note_of(file, self._index.allocate_stamp()), CallEvent(self._sim))
                self._intents.run(self._note(file, count))
            count.users += 1
            expected.append(count)
        try:
            for count in expected:
                if not count.noted.triggered:
                    yield count.noted
        except OtsError:
            self.settle(expected)
            raise
        return expected

    def _note(self, file: str, count: Count) -> Steps:
        try:
            yield from self._intents.write(count.note, NO_OBJECT)
        except OtsError as error:
            # Those that wait for it fail too.
            del self._counts[file]
            count.noted.defused = True
            count.noted.fail(error)
            return
        count.noted.arrived(None)
        self._wait()

    def _wait(self) -> None:
        if not self._is_waiting:
            self._is_waiting = True
            self._intents.call_later(self._every_ns, self._persist)

    def add(self, pieces: Iterable[Piece]) -> None:
        """Add the sizes of these deleted object extents to their shared files' counters."""
        for piece in pieces:
            if piece.shared:
                self._counts[piece.file].size_bytes += piece.size_bytes

    def settle(self, counts: Iterable[Count], *, is_certain: bool = True) -> None:
        """Release the counters from :meth:`expect`. ``is_certain``: whether the index write's outcome is known."""
        for count in counts:
            count.users -= 1
            count.is_certain &= is_certain

    def _persist(self) -> None:
        self._is_waiting = False
        for file, count in list(self._counts.items()):
            if count.noted.triggered and not count.users:
                del self._counts[file]
                self._intents.run(self._write(file, count))
        if self._counts:
            self._wait()

    def _write(self, file: str, count: Count) -> Steps:
        yield from self.write(file, count.size_bytes)
        if count.is_certain:
            # A removal that fails may have happened nevertheless.
            with suppress(OtsError):
                yield from self._intents.remove(count.note)
        yield from self._on_change(file)

    def write(self, file: str, deleted_bytes: int, size_bytes: int = 0) -> Steps:
        """Add ``deleted_bytes`` to a shared file's index row. A nonzero ``size_bytes`` sets the file's final size."""
        while deleted_bytes or size_bytes:
            row: Any = yield from self._index.tables.get(FILES, (file,))
            if row is None:
                # The file was rewritten meanwhile.
                return
            cells = {"deleted": row["deleted"] + deleted_bytes, "size": size_bytes or row["size"]}
            as_read = Condition(equals=tuple(row.items()))
            try:
                yield from self._index.tables.update(FILES, (file,), cells, condition=as_read)
            except OtsError as error:
                if error.code != CONDITION_FAILED:
                    raise
            else:
                return
