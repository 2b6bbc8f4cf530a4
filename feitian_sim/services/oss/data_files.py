"""Data files: the Pangu files in which an OSS server stores and reads object data.

Small objects are records in a shared log file with one writing server, which starts a new file when the current one is
full or old. Larger objects, and the parts of uploads, have a file each.

A server that dies can leave orphaned files. So it writes an intent log entry before creating a file, and removes the
entry when the index references the file (:mod:`.intent_log`).

A write to the index that has timed out can still arrive. So its row is fenced before its data counts as unused
(:meth:`.Space.fence`): by the server when it closes a shared file, and otherwise by the collector.
"""

from collections.abc import Callable, Generator, Sequence
from dataclasses import replace
from typing import Any

from feitian_sim.kernel import SimulatedError, Simulation, Steps, record
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.log_writer import LogWriter
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.oss.content import (
    Content,
    Run,
    concatenate,
    from_record,
    slice_content,
    sum_content_bytes,
    to_records,
)
from feitian_sim.services.oss.errors import INTERNAL_ERROR, OssError
from feitian_sim.services.oss.intent_log import IntentLog
from feitian_sim.services.oss.names import RowKey
from feitian_sim.services.oss.object_rows import Piece
from feitian_sim.services.oss.space import Space


def format_path_prefix(kind: str, server: str) -> str:
    """Return how the paths of a server's files start. ``kind``: ``objects`` or ``shared``."""
    return f"/oss/{kind}/{server}."


class SharedFile:
    """Shared file: a log file to which this server appends small objects."""

    __slots__ = ("path", "size_bytes", "started_ns", "uncertain", "unsettled", "unused_bytes", "waiting", "writer")

    def __init__(self, path: str, writer: LogWriter, started_ns: int) -> None:
        self.path = path
        self.writer = writer
        self.started_ns = started_ns
        self.size_bytes = 0
        #: Bytes of records that the index will never reference.
        self.unused_bytes = 0
        #: Records of which it is not yet known whether the index will reference them.
        self.unsettled = 0
        #: The objects whose writes to the index have an unknown outcome.
        self.uncertain: dict[RowKey, None] = {}
        #: Triggered when no record is unsettled, if a process waits for that.
        self.waiting: CallEvent | None = None


@record
class Written:
    """Data written durably to Pangu. The index must reference it before ``until_ns``, or it is abandoned."""

    pieces: tuple[Piece, ...]
    until_ns: int
    shared: SharedFile | None = None

    @property
    def files(self) -> tuple[str, ...]:
        """The paths of the files that hold the data."""
        return tuple([piece.file for piece in self.pieces])


class DataFiles:
    """Writes and reads object data in Pangu for one OSS server process, until it restarts.

    ``name``: unique across all servers and their restarts. ``index_timeout_ns``: how long a write to the index may take.
    """

    def __init__(
        self,
        sim: Simulation,
        pangu: PanguClient,
        intents: IntentLog,
        space: Space,
        config: OssConfig,
        name: str,
        index_timeout_ns: int,
    ) -> None:
        self._sim = sim
        self._pangu = pangu
        self._intents = intents
        self._space = space
        # A shared file is closed after this time. Writes that started twice as long ago are no longer sent to the index.
        # So the last write has ended or timed out when the file's note is due.
        self._timeout_ns = (config.space.collect_after - index_timeout_ns) // 2
        self._config = config
        self._name = name
        self._made = 0
        self._shared: SharedFile | None = None
        # Triggered when the creation of the next shared file has succeeded or failed.
        self._opening: CallEvent | None = None

    def _allocate_path(self, kind: str) -> str:
        self._made += 1
        return f"{format_path_prefix(kind, self._name)}{self._made}"

    # Writing

    def write(
        self, content: Content, key: RowKey, *, upload: str = "", give_up_ns: int | None = None
    ) -> Generator[Any, Any, Written]:
        """Write an object's data to Pangu, or one part of a multipart ``upload``. A part always gets its own file.

        ``give_up_ns``: the caller's deadline. It ends the write of an unshared file, which the collector then deletes.
        """
        size_bytes = sum_content_bytes(content)
        if not size_bytes:
            return Written((), self._sim.now + 2 * self._timeout_ns)
        if size_bytes <= self._config.small and not upload:
            return (yield from self._append(content, key))
        path, until_ns = self._allocate_path("objects"), self._sim.now + 2 * self._timeout_ns
        yield from self._intents.write(path, key, upload)
        block_bytes = self._config.block
        yield from self._pangu.write_records(path, to_records(content, block_bytes), until_ns=give_up_ns)
        return self._record_write((Piece(path, 0, size_bytes, block_bytes, False),), until_ns)

    def _record_write(self, pieces: tuple[Piece, ...], until_ns: int, shared: SharedFile | None = None) -> Written:
        self._space.use.on_written(pieces)
        return Written(pieces, until_ns, shared)

    def copy(self, pieces: Sequence[Piece], key: RowKey) -> Generator[Any, Any, Written]:
        """Clone an object's data files for the object ``key`` with Pangu snapshots, copying only chunk references."""
        copied, until_ns = [], self._sim.now + 2 * self._timeout_ns
        for piece in pieces:
            path = self._allocate_path("objects")
            yield from self._intents.write(path, key)
            yield from self._pangu.snapshot(piece.file, path)
            copied.append(replace(piece, file=path))
        return self._record_write(tuple(copied), until_ns)

    def _append(self, content: Content, key: RowKey) -> Generator[Any, Any, Written]:
        shared = yield from self._open_shared()
        size_bytes = sum_content_bytes(content)
        shared.unsettled += 1
        shared.size_bytes += size_bytes
        if shared.size_bytes >= self._config.shared_file:
            self._close(shared)
        try:
            ((_, value),) = to_records(content, size_bytes, key)
            offset_bytes = yield from shared.writer.append(size_bytes, value)
        except PanguError:
            self._on_write_settled(shared, size_bytes)
            self._close(shared)
            raise
        piece = Piece(shared.path, offset_bytes, size_bytes, size_bytes, True)
        return self._record_write((piece,), shared.started_ns + 2 * self._timeout_ns, shared)

    def commit(
        self, written: Written, key: RowKey, naming: Callable[[], Generator[Any, Any, bool | None]]
    ) -> Generator[Any, Any, bool | None]:
        """Commit the data of the object ``key`` to the index by running ``naming()``; release it if that fails.

        Return the result of ``naming()``: whether the index references the data, or None if that is unknown.
        """
        try:
            self.check_deadline(written)
            is_named = yield from naming()
        except OssError:
            self._settle(written, is_named=False)
            raise
        except SimulatedError:
            # The index may reference it, now or later: the collector finds out.
            if written.shared is not None:
                written.shared.uncertain[key] = None
            self._settle(written, is_named=None)
            raise
        self._settle(written, is_named=is_named)
        return is_named

    def check_deadline(self, written: Written) -> None:
        """Raise :class:`OssError` if the collector may delete the data before a write of the index ends."""
        if self._sim.now >= written.until_ns:
            raise OssError(INTERNAL_ERROR, "the request took too long")

    def _settle(self, written: Written, *, is_named: bool | None) -> None:
        if written.shared is not None:
            self._on_write_settled(written.shared, 0 if is_named else sum([piece.size_bytes for piece in written.pieces]))
        elif is_named is False:
            self._space.release(written.pieces)
        elif is_named:
            self._intents.remove_in_background(written.files)

    # Shared files

    def _open_shared(self) -> Generator[Any, Any, SharedFile]:
        while self._shared is None:
            if self._opening is not None:
                yield self._opening
                continue
            self._opening = CallEvent(self._sim)
            path, started_ns = self._allocate_path("shared"), self._sim.now
            try:
                yield from self._space.start_shared(path)
                writer = yield from self._pangu.create_log(path)
            except SimulatedError:
                # No finally: the end of the run may cut it off, and then no process waits any more.
                self._on_open_ended()
                raise
            shared = self._shared = SharedFile(path, writer, started_ns)
            self._intents.call_later(self._timeout_ns, self._close, shared)
            self._on_open_ended()
        return self._shared

    def _on_open_ended(self) -> None:
        """Wake the processes that wait for the next shared file, whose creation has succeeded or failed."""
        opening, self._opening = self._opening, None
        assert opening is not None, "one was being made"
        opening.arrived(None)

    def _on_write_settled(self, shared: SharedFile, unused_bytes: int) -> None:
        shared.unsettled -= 1
        shared.unused_bytes += unused_bytes
        if not shared.unsettled and shared.waiting is not None:
            shared.waiting.arrived(None)

    def _close(self, shared: SharedFile) -> None:
        """Stop appending to a shared file, and close it once the index updates for all its records have ended."""
        if self._shared is shared:
            self._shared = None
            self._intents.run(self._seal(shared))

    def _seal(self, shared: SharedFile) -> Steps:
        if shared.unsettled:
            shared.waiting = CallEvent(self._sim)
            yield shared.waiting
        try:
            yield from shared.writer.close()
            yield from self._space.fence(shared.path, list(shared.uncertain))
        except SimulatedError:
            # The collector seals it.
            return
        yield from self._space.is_full(shared.path, shared.size_bytes, shared.unused_bytes)

    # Reading

    def read(
        self, pieces: Sequence[Piece], start_bytes: int, end_bytes: int, until_ns: int | None = None
    ) -> Generator[Any, Any, Content]:
        """Read an object's bytes from ``start_bytes`` up to ``end_bytes`` from the replicas in Pangu."""
        found: list[Content] = []
        at = 0
        for piece in pieces:
            start, end = max(start_bytes - at, 0), min(end_bytes - at, piece.size_bytes)
            at += piece.size_bytes
            if start >= end:
                continue
            first = start - start % piece.block_bytes
            content = slice_content(
                (yield from self._read_blocks(piece, first, end, until_ns)), start - first, end - first
            )
            if sum_content_bytes(content) != end - start:
                raise OssError(INTERNAL_ERROR, f"{piece.file} is missing bytes of an object")
            found.append(content)
        return concatenate(found)

    def _read_blocks(
        self, piece: Piece, start_bytes: int, end_bytes: int, until_ns: int | None
    ) -> Generator[Any, Any, Content]:
        """Read the whole blocks that cover a byte range of an object extent. ``start_bytes`` must be block-aligned."""
        offset_bytes = piece.offset_bytes + start_bytes
        if not piece.source:
            # A shared file gets no more records after a failed append or a takeover.
            records = yield from self._pangu.read_records(
                piece.file, offset_bytes, end_bytes - start_bytes, until_ns=until_ns, cached=True
            )
            return concatenate([from_record(record.value)[0] for record in records])
        length_bytes = min(end_bytes + -end_bytes % piece.block_bytes, piece.size_bytes) - start_bytes
        read_bytes = yield from self._pangu.read_file(piece.file, offset_bytes, length_bytes, until_ns=until_ns)
        return (Run(piece.source, offset_bytes, min(read_bytes, length_bytes)),)
