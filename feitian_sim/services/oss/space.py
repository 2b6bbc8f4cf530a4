"""Space reclamation: frees the bytes that objects no longer reference.

A file that holds one object is deleted with that object. For a file shared by several objects, deleted bytes are counted
(:mod:`.deleted_bytes`). Once such a file is full and its live fraction falls below a threshold, the live data is moved to
other files and the file is deleted.
"""

from collections.abc import Callable, Generator, Iterable, Sequence
from contextlib import suppress
from typing import Any

from feitian_sim.kernel import SimulatedError, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguRejected
from feitian_sim.services.oss.config import SpaceConfig
from feitian_sim.services.oss.deleted_bytes import Count, DeletedBytes
from feitian_sim.services.oss.errors import OssError
from feitian_sim.services.oss.index import FILES, OBJECTS, Index
from feitian_sim.services.oss.intent_log import NO_OBJECT, IntentLog
from feitian_sim.services.oss.messages import NO_REQUEST, RequestId
from feitian_sim.services.oss.names import RowKey
from feitian_sim.services.oss.object_rows import ObjectRow, Piece, Version, find_released_pieces
from feitian_sim.services.oss.space_use import SpaceUse


class Space:
    """Reclaims the space of deleted object data, in one incarnation of an OSS server."""

    def __init__(
        self,
        sim: Simulation,
        index: Index,
        intents: IntentLog,
        pangu: PanguClient,
        config: SpaceConfig,
        use: SpaceUse,
    ) -> None:
        self._index = index
        self._intents = intents
        self._pangu = pangu
        self._config = config
        #: What the simulation itself sees of the space.
        self.use = use
        self._deleted = DeletedBytes(sim, index, intents, config.count_every, self.check_one)
        #: Rewrites a full shared file with little live data.
        self.rewrite: Callable[[str], Steps]
        #: Ends the upload from which a version was made, before the object drops that version.
        self.end_upload: Callable[[RowKey, Version], Steps]

    def change(
        self,
        key: RowKey,
        decide: Callable[[ObjectRow], ObjectRow],
        request: RequestId = NO_REQUEST,
        check: Callable[[], Steps] | None = None,
        files: tuple[str, ...] = (),
    ) -> Generator[Any, Any, bool | None]:
        """Change an object (:meth:`.Index.change`) and release the bytes that it no longer references.

        Returns whether this call changed it; None if the same ``request`` changed it, perhaps through another server.
        ``check()`` runs between the read of the row and the write, and may raise :class:`OssError`.
        ``files``: see :meth:`.Index.write_once`.
        """
        counts: list[Count] = []

        def prepare(before: ObjectRow, after: ObjectRow) -> Steps:
            self._deleted.settle(counts)
            counts.clear()
            if check is not None:
                yield from check()
            kept = dict.fromkeys(version.origin for version in after.versions)
            for version in before.versions:
                if version.origin not in kept and version.is_of_parts:
                    yield from self.end_upload(key, version)
            pieces = find_released_pieces(before, after)
            yield from self.expect(key, pieces)
            counts.extend((yield from self._deleted.expect(pieces)))

        try:
            changed = yield from self._index.change(key, decide, prepare, request, files)
        except SimulatedError as error:
            self._deleted.settle(counts, is_certain=isinstance(error, OssError))
            raise
        if changed is None:
            self._deleted.settle(counts)
            return False
        self._deleted.settle(counts, is_certain=changed.is_own)
        if not changed.is_own:
            # The collector finds any orphaned data by the notes.
            return None
        self.use.on_row_changed(changed.before, changed.after)
        pieces = find_released_pieces(changed.before, changed.after)
        self._deleted.add(pieces)
        self.release(pieces)
        return True

    def expect(self, key: RowKey, pieces: Iterable[Piece]) -> Steps:
        """Log the intent to delete the unshared files of ``pieces`` once the index stops referencing them."""
        yield from self._intents.write_many([piece.file for piece in pieces if not piece.shared], key)

    def fence(self, path: str, keys: Sequence[RowKey]) -> Steps:
        """Keep writes that are still on their way from making these objects reference the file ``path``."""
        yield from self._index.tables.fence(OBJECTS, keys, path)

    def release(self, pieces: Iterable[Piece]) -> None:
        """Delete the files of byte ranges that the index no longer references, except shared files."""
        for piece in pieces:
            if not piece.shared:
                self._intents.run(self.delete_file(piece.file))

    def delete_file(self, path: str) -> Steps:
        """Delete a file that no object references, then remove its intent log entry."""
        try:
            yield from self._pangu.delete(path)
        except PanguRejected as rejected:
            if rejected.code != "no-node":
                raise
        self.use.on_file_deleted(path)
        yield from self._intents.remove(path)

    # Shared files

    def start_shared(self, path: str) -> Steps:
        """Write the intent log entry and the table row for a shared file before the file is created."""
        yield from self._intents.write(path, NO_OBJECT)
        yield from self._index.tables.put(FILES, (path,), {"size": 0, "deleted": 0})

    def is_full(self, path: str, size_bytes: int, unused_bytes: int) -> Steps:
        """Record that a shared file is full; ``unused_bytes`` of it are not referenced by the index."""
        yield from self._deleted.write(path, unused_bytes, size_bytes)
        # A removal that fails may have happened nevertheless.
        with suppress(SimulatedError):
            yield from self._intents.remove(path)
        yield from self.check_one(path)

    def correct(self, path: str, size_bytes: int, deleted_bytes: int) -> Steps:
        """After a scan, adjust a shared file's deleted-byte count by ``deleted_bytes`` (may be negative)."""
        yield from self._deleted.write(path, deleted_bytes, size_bytes)

    def check_one(self, path: str) -> Steps:
        """Compact a full shared file if its share of live data is below the rewrite threshold.

        A failed check is retried, because the file may have no intent log entry that would alert the collector.
        """
        try:
            row: Any = yield from self._index.tables.get(FILES, (path,))
            if row is not None and row["size"] and 1 - row["deleted"] / row["size"] < self._config.rewrite_threshold:
                yield from self.rewrite(path)
        except SimulatedError:
            self._intents.call_later(self._config.collect_every, self._intents.run, self.check_one(path))

    def forget_shared(self, path: str) -> Steps:
        """Delete a multi-object file that has no live data left, along with its table row."""
        yield from self._index.tables.delete(FILES, (path,))
        yield from self.delete_file(path)
