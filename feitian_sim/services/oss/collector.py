"""Garbage collector: every server finishes abandoned work, and compacts shared files with little live data.

An overdue intent log entry belongs to a server that has died or given up. The index then shows whether a file belongs to
an object, and how much of a shared (multi-object) file is live. Every step is idempotent, so several servers may collect
at the same time. The server may only be slow, so its writes are fenced before the index is read.
"""

from collections.abc import Generator, Sequence
from contextlib import suppress
from typing import Any

from feitian_sim.kernel import SimulatedError, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguRejected
from feitian_sim.pangu.content.extents import Extent, sum_extent_bytes
from feitian_sim.services.oss.config import SpaceConfig
from feitian_sim.services.oss.content import Content, from_record
from feitian_sim.services.oss.data_files import DataFiles
from feitian_sim.services.oss.deleted_bytes import parse_note_file
from feitian_sim.services.oss.facts import FileRewritten, LeftoverCollected
from feitian_sim.services.oss.index import FILES, OBJECTS, UNFINISHED, Index
from feitian_sim.services.oss.intent_log import NO_OBJECT, IntentLog
from feitian_sim.services.oss.names import RowKey
from feitian_sim.services.oss.object_rows import ObjectRow, Piece, decode_object_row
from feitian_sim.services.oss.space import Space
from feitian_sim.services.oss.uploads import Uploads

#: A live piece of an object, with the key of its row and its content.
LiveRecord = tuple[RowKey, Piece, Content]
#: Records that are looked up, and moved, at once.
_AT_ONCE = 100


class Collector:
    """The garbage collector of one OSS server process. ``pangu``: the client for background transfers."""

    def __init__(
        self,
        sim: Simulation,
        index: Index,
        intents: IntentLog,
        files: DataFiles,
        space: Space,
        uploads: Uploads,
        pangu: PanguClient,
        config: SpaceConfig,
    ) -> None:
        self._sim = sim
        self._index = index
        self._intents = intents
        self._files = files
        self._space = space
        self._uploads = uploads
        self._pangu = pangu
        self._config = config
        self._preloaded = space.use.preloaded
        space.rewrite = self.rewrite

    def collect_periodically(self, first_ns: int) -> Steps:
        """Periodically finish the work of overdue intent log entries, starting after ``first_ns``."""
        yield self._sim.timeout(first_ns)
        while True:
            # Work that fails is retried in the next pass.
            with suppress(SimulatedError):
                yield from self._check()
            yield self._sim.timeout(self._config.collect_every)

    def _check(self) -> Steps:
        rows: Any = yield from self._index.tables.scan(UNFINISHED, (), ())
        for (what,), row in rows:
            if row["due"] <= self._sim.now and (yield from self._finish(what, (row["path"], row["rest"]), row["upload"])):
                self._sim.emit(LeftoverCollected(what))

    def _finish(self, what: str, key: RowKey, upload: str) -> Generator[Any, Any, bool]:
        """Finish the work of one intent log entry; return False if it is too early to do so."""
        if what == upload:
            return (yield from self._uploads.collect(key, upload))
        if parse_note_file(what):
            return (yield from self._count_again(what))
        if key == NO_OBJECT:
            yield from self._finish_shared(what)
            return True
        yield from self._uploads.fence_part(key, upload, what) if upload else self._space.fence(what, [key])
        if (yield from self._is_named(what, key, upload)):
            yield from self._intents.remove(what)
        else:
            yield from self._space.delete_file(what)
        return True

    def _is_named(self, path: str, key: RowKey, upload: str) -> Generator[Any, Any, bool]:
        """Return whether the object ``key``, or its multipart upload, references the file ``path``.

        The upload is checked first, because on completion the object takes over the parts before the upload is removed.
        """
        if upload:
            parts = yield from self._uploads.list_pieces(key, upload)
            if any(piece.file == path for piece in parts):
                return True
        found = yield from self._index.read_object_row(key)
        return any(piece.file == path for piece in found.pieces)

    # Shared files

    def _count_again(self, note: str) -> Generator[Any, Any, bool]:
        """Recount a shared file's deleted bytes after a server died without persisting its count.

        Return False if the file is not full yet or is being compacted.
        """
        path = parse_note_file(note)
        row: Any = yield from self._index.tables.get(FILES, (path,))
        if row is not None and not (row["size"] and (yield from self._intents.claim(path))):
            # It is not full yet, or is just being rewritten.
            return False
        if row is not None:
            yield from self._rewrite(path)
        yield from self._intents.remove(note)
        return True

    def _finish_shared(self, path: str) -> Steps:
        """Recover a shared file: a server died before closing it, or while rewriting it."""
        yield from self._intents.write(path, NO_OBJECT)
        try:
            if self._preloaded.get_file_size_bytes(path):
                # It never had a writer, but it may have been deleted.
                yield from self._pangu.stat(path)
            else:
                # From now on no other writer appends to it.
                writer = yield from self._pangu.recover_log(path)
                yield from writer.close()
        except PanguRejected as rejected:
            if rejected.code == "no-node":
                yield from self._space.forget_shared(path)
                return
            if rejected.code != "sealed":
                raise
        yield from self._rewrite(path, may_have_writer=not self._preloaded.get_file_size_bytes(path))

    def rewrite(self, path: str) -> Steps:
        """Compact a full shared file: move its live data and delete it, unless another server is doing that."""
        if (yield from self._intents.claim(path)):
            yield from self._rewrite(path)

    def _rewrite(self, path: str, *, may_have_writer: bool = False) -> Steps:
        row: Any = yield from self._index.tables.get(FILES, (path,))
        records = yield from self._read(path)
        if may_have_writer:
            yield from self._space.fence(path, _list_keys(_decode_records(records)))
        living = yield from self._list_live_records(path, records)
        size_bytes, live_bytes = sum_extent_bytes(records), sum([piece.size_bytes for _, piece, _ in living])
        if row is not None and live_bytes >= self._config.rewrite_threshold * size_bytes > 0:
            # Less was deleted than was counted, or the count was lost with its server.
            yield from self._space.correct(path, size_bytes, size_bytes - live_bytes - row["deleted"])
            yield from self._intents.remove(path)
            return
        for first in range(0, len(living), _AT_ONCE):
            yield self._sim.all_of(
                [self._intents.run(self._move(*record)) for record in living[first : first + _AT_ONCE]]
            )
        if (yield from self._list_live_records(path, records)):
            # Some could not be moved. The note is still there: another server tries again.
            return
        yield from self._space.forget_shared(path)
        self._sim.emit(FileRewritten(path, size_bytes, live_bytes))

    def _read(self, path: str) -> Generator[Any, Any, Sequence[Extent]]:
        """Read all records of a shared file."""
        if self._preloaded.get_file_size_bytes(path):
            yield from self._pangu.read_file(path)
            return self._preloaded.build_records(path)
        records: Sequence[Extent] = yield from self._pangu.read_records(path)
        return records

    def _list_live_records(self, path: str, records: Sequence[Extent]) -> Generator[Any, Any, list[LiveRecord]]:
        """Return the live records of a shared file: those that objects still reference."""
        reported = _decode_records(records)
        live_records: list[LiveRecord] = []
        keys = _list_keys(reported)
        for at in range(0, len(keys), _AT_ONCE):
            batch = keys[at : at + _AT_ONCE]
            rows = yield from self._index.tables.get_batch(OBJECTS, batch)
            for key, row in zip(batch, rows, strict=True):
                pieces = [piece for piece in decode_object_row(row).pieces if piece.file == path]
                live_records += [(key, piece, reported[piece.offset_bytes][0]) for piece in pieces]
        return live_records

    def _move(self, key: RowKey, piece: Piece, content: Content) -> Steps:
        """Copy a live object extent out of a file being compacted, and point the index to the new location."""
        written = yield from self._files.write(content, key)

        def move_piece(found: ObjectRow) -> ObjectRow:
            self._files.check_deadline(written)
            # The object may have been deleted meanwhile.
            return found.move_piece(piece, written.pieces) if piece in found.pieces else found

        yield from self._files.commit(written, key, lambda: self._space.change(key, move_piece, files=written.files))


def _decode_records(records: Sequence[Extent]) -> dict[int, tuple[Content, RowKey]]:
    """Return the content of each record of a shared file and the key of its object, by offset."""
    decoded: dict[int, tuple[Content, RowKey]] = {}
    offset_bytes = 0
    for record in records:
        content, (first, rest) = from_record(record.value)
        decoded[offset_bytes] = content, (first, rest)
        offset_bytes += record.length_bytes
    return decoded


def _list_keys(decoded: dict[int, tuple[Content, RowKey]]) -> list[RowKey]:
    return list(dict.fromkeys(key for _, key in decoded.values()))
