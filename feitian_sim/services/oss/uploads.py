"""Multipart uploads: an object in parts, which several processes may upload at once.

An upload is a row of the index with a cell for each part, and each part has its own file. Completion takes two steps.
First the upload is marked, so that its parts can no longer change. Then one write of the object's row adopts the parts
without copying them, so the object appears atomically. If the server dies between the two steps, the client or the
collector finishes the work.

The mark names every request that has started to complete the upload. They are fenced before the upload ends, so
that a slow one cannot write an object whose parts are gone.
"""

from collections.abc import Generator, Mapping, Sequence
from itertools import pairwise
from typing import Any

from feitian_sim.kernel import Simulation, Steps, record
from feitian_sim.services.oss import messages as m
from feitian_sim.services.oss.conditions import check_to_write
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.oss.content import compute_etag, compute_multipart_etag, sum_content_bytes
from feitian_sim.services.oss.data_files import DataFiles
from feitian_sim.services.oss.errors import (
    ENTITY_TOO_SMALL,
    INVALID_ARGUMENT,
    INVALID_PART,
    INVALID_PART_ORDER,
    NO_SUCH_BUCKET,
    NO_SUCH_UPLOAD,
    OPERATION_ABORTED,
    OssError,
)
from feitian_sim.services.oss.index import OBJECTS, UPLOADS, Bucket, Index, build_object_key
from feitian_sim.services.oss.intent_log import IntentLog
from feitian_sim.services.oss.listing import build_object_info, scan_key
from feitian_sim.services.oss.names import RowKey, build_index_path, check_object_name, name_in, skip_prefix
from feitian_sim.services.oss.object_rows import ObjectRow, Piece, Version, decode_version, encode_version
from feitian_sim.services.oss.objects import Objects, check_page_size
from feitian_sim.services.oss.space import Space
from feitian_sim.services.ots.errors import OtsError
from feitian_sim.services.ots.messages import CONDITION_FAILED, Condition
from feitian_sim.services.ots.row_requests import RowWrite
from feitian_sim.services.ots.rows import Row

_INITIATED, _STATE, _SINCE, _CHANGED = "initiated", "state", "since", "changed"
_PART = "part_"
#: States of an upload whose parts cannot change any more. The first is followed by a stamp and the requests, one a line.
_COMPLETING, _ABORTING = "completing ", "aborting"


@record
class Upload:
    """A multipart upload, decoded from its index row.

    ``state``: empty while parts can change; otherwise completing or aborting (``since_ns``: when completion started).
    ``changed`` identifies the last write of a part; None if there was none.
    """

    key: RowKey
    id: str
    state: str
    since_ns: int
    changed: str | None
    parts: Mapping[int, Version]

    @property
    def pieces(self) -> tuple[Piece, ...]:
        """The storage locations of the data of all parts."""
        return tuple([piece for part in self.parts.values() for piece in part.pieces])

    @property
    def completions(self) -> Sequence[str]:
        """The ids of the requests that have started to complete the upload."""
        return self.state.split("\n")[1:]


class Uploads:
    """Handlers for multipart upload requests, in one incarnation of an OSS server."""

    def __init__(
        self,
        sim: Simulation,
        index: Index,
        intents: IntentLog,
        files: DataFiles,
        space: Space,
        objects: Objects,
        config: OssConfig,
    ) -> None:
        self._sim = sim
        self._index = index
        self._intents = intents
        self._objects = objects
        self._files = files
        self._space = space
        self._config = config
        space.end_upload = self.end

    def initiate(self, requested: m.InitiateUpload) -> Generator[Any, Any, m.UploadInitiated]:
        """Start an upload."""
        check_object_name(requested.key)
        bucket = yield from self._index.resolve_bucket_for_write(requested.bucket, requested.key, requested.request)
        key, upload = build_object_key(bucket, requested.key), requested.request.name or self._index.allocate_stamp()
        yield from self._intents.write(upload, key, upload, within_ns=self._config.space.abort_uploads_after)
        row: Row = {_INITIATED: self._sim.now, _STATE: ""}
        # An earlier try may have made it, and the client may have uploaded parts, or ended it, since.
        new = Upload(key, upload, "", 0, None, {})
        yield from self._write(new, row, Condition(exists=False), m.RequestId(upload, requested.request.date_ns))
        if not (yield from self._index.is_bucket_present(bucket)):
            yield from self._remove(new, ())
            raise OssError(NO_SUCH_BUCKET, f"bucket {requested.bucket} was deleted")
        return m.UploadInitiated(upload)

    def put_part(self, requested: m.UploadPart, until_ns: int) -> Generator[Any, Any, m.PartInfo]:
        """Upload a part, replacing any existing part with the same number."""
        if not 1 <= requested.number <= m.MAX_PARTS:
            raise OssError(INVALID_ARGUMENT, f"parts have numbers from 1 to {m.MAX_PARTS}, not {requested.number}")
        bucket = yield from self._index.resolve_bucket(requested.bucket)
        key = build_object_key(bucket, requested.key)
        # Check the upload before the bytes are written.
        yield from self._open(key, requested.upload)
        written = yield from self._files.write(requested.content, key, upload=requested.upload, give_up_ns=until_ns)
        etag, size_bytes = compute_etag(requested.content), sum_content_bytes(requested.content)
        part = Version("", self._sim.now, etag, size_bytes, written.pieces)
        yield from self._files.commit(written, key, lambda: self._add(key, requested, part, written.files))
        return m.PartInfo(requested.number, etag, size_bytes)

    def _add(
        self, key: RowKey, requested: m.UploadPart, part: Version, files: tuple[str, ...]
    ) -> Generator[Any, Any, bool | None]:
        """Add a part to the upload's row, once for each request, and release the part that it replaces.

        Return True, or None if the request was applied before. The collector then finds out which data the row has.
        """
        upload = requested.upload
        number = requested.number
        while True:
            found = yield from self._open(key, upload)
            old = found.parts.get(number)
            replaced = old.pieces if old is not None else ()
            yield from self._space.expect(key, replaced)
            as_read = Condition(
                equals=((_STATE, ""), (_format_part_column(number), None if old is None else encode_version(old)))
            )
            cells: Row = {_format_part_column(number): encode_version(part), _CHANGED: self._index.allocate_stamp()}
            write = RowWrite("update", (*key, upload), cells, condition=as_read)
            try:
                is_own = yield from self._index.write_once(UPLOADS, write, requested.request, files=files)
            except OtsError as error:
                if error.code != CONDITION_FAILED:
                    raise
                continue
            if not is_own:
                return None
            self._space.release(replaced)
            return True

    def complete(self, requested: m.CompleteUpload) -> Generator[Any, Any, m.ObjectInfo]:
        """Complete a multipart upload by assembling the requested parts into the object."""
        numbers = [number for number, _ in requested.parts]
        if not numbers:
            raise OssError(INVALID_ARGUMENT, "an object has one part at least")
        if any(later <= earlier for earlier, later in pairwise(numbers)):
            raise OssError(INVALID_PART_ORDER, "parts are named in the order of their numbers")
        bucket = yield from self._index.resolve_bucket_for_write(requested.bucket, requested.key, requested.request)
        key = build_object_key(bucket, requested.key)
        try:
            return (yield from self._complete(bucket, key, requested))
        except OssError as error:
            # Before a rejection, other attempts are fenced. A write to a deleted bucket was done, but rolled back.
            if error.code == NO_SUCH_BUCKET or not (yield from self._index.was_done(key, requested.request)):
                raise
        # An earlier attempt completed it, and the object has been replaced or deleted since. The client adds the size.
        etag = compute_multipart_etag([etag for _, etag in requested.parts])
        return build_object_info(requested.key, self._objects.create_version(bucket, requested.upload, etag, 0, ()))

    def _complete(self, bucket: Bucket, key: RowKey, requested: m.CompleteUpload) -> Generator[Any, Any, m.ObjectInfo]:
        stamp = self._index.allocate_stamp()
        request = requested.request if requested.request.name else m.RequestId(stamp)
        while True:
            upload = yield from self._find(key, requested.upload)
            if upload is None:
                # It may have been completed by a request whose answer was lost.
                return (yield from self._reply_if_completed(key, requested))
            if upload.state == _ABORTING:
                raise _build_no_upload_error(requested.upload)
            new = self._assemble_version(self._select_parts(upload, requested), bucket, requested.upload)
            state = "\n".join([_COMPLETING + stamp, *dict.fromkeys([*upload.completions, request.name])])
            if (yield from self._write(upload, {_STATE: state, _SINCE: self._sim.now}, _as_read(upload))):
                break

        def decide(found: ObjectRow) -> ObjectRow:
            if found.find_by_origin(requested.upload) is not None:
                return found
            check_to_write(requested.conditions, found.current)
            return found.add_version(new)

        def check() -> Steps:
            # An object that was completed and replaced meanwhile has ended the upload, and its parts are gone.
            if (yield from self._find(key, requested.upload)) is None:
                raise _build_no_upload_error(requested.upload)

        try:
            is_new = yield from self._space.change(key, decide, request, check)
        except OssError as error:
            if error.code == OPERATION_ABORTED and (yield from self._find(key, requested.upload)) is None:
                # It was fenced by an abort, or by another completion.
                return (yield from self._reply_if_completed(key, requested))
            if not upload.state:
                # Nothing was done. Unless another request completes the upload, its parts can change again.
                yield from self._write(upload, {_STATE: ""}, Condition(equals=((_STATE, state),)))
            raise
        if not is_new:
            return (yield from self._reply_if_completed(key, requested))
        self._intents.run(self.end(key, new))
        yield from self._objects.confirm(bucket, key, new)
        return build_object_info(requested.key, new)

    def _reply_if_completed(self, key: RowKey, requested: m.CompleteUpload) -> Generator[Any, Any, m.ObjectInfo]:
        """Build the reply to a completion request when another request completed the upload with the same parts."""
        found = yield from self._index.read_object_row(key)
        version = found.find_by_origin(requested.upload)
        if version is None or version.etag != compute_multipart_etag([etag for _, etag in requested.parts]):
            raise _build_no_upload_error(requested.upload)
        self._intents.run(self.end(key, version))
        return build_object_info(requested.key, version)

    def _select_parts(self, upload: Upload, requested: m.CompleteUpload) -> list[Version]:
        """Validate the parts named in a completion request, and return them."""
        chosen = []
        for number, etag in requested.parts:
            part = upload.parts.get(number)
            if part is None or part.etag != etag:
                raise OssError(INVALID_PART, f"there is no part {number} with the entity tag {etag}")
            chosen.append(part)
        smallest_bytes = self._config.min_part_size
        if any(part.size_bytes < smallest_bytes for part in chosen[:-1]):
            raise OssError(ENTITY_TOO_SMALL, f"every part but the last has {smallest_bytes} bytes at least")
        return chosen

    def _assemble_version(self, parts: Sequence[Version], bucket: Bucket, upload: str) -> Version:
        pieces = tuple([piece for part in parts for piece in part.pieces])
        size_bytes = sum([part.size_bytes for part in parts])
        return self._objects.create_version(
            bucket, upload, compute_multipart_etag([part.etag for part in parts]), size_bytes, pieces
        )

    def end(self, key: RowKey, version: Version) -> Steps:
        """Remove the completed upload that produced ``version``, if it still exists, and release unused parts."""
        upload = yield from self._find(key, version.origin)
        if upload is not None:
            # A single request has made the version, and is not applied twice.
            if len(upload.completions) > 1:
                yield from self._fence(upload)
            kept = dict.fromkeys(version.pieces)
            yield from self._remove(upload, [piece for piece in upload.pieces if piece not in kept])

    def _fence(self, upload: Upload) -> Steps:
        """Prevent the requests that have started to complete an upload from writing the object from now on."""
        for request in upload.completions:
            yield from self._index.tables.fence(OBJECTS, [upload.key], request)

    def fence_part(self, key: RowKey, upload_id: str, path: str) -> Steps:
        """Keep a write that is still on its way from making the file ``path`` a part of the upload."""
        yield from self._index.tables.fence(UPLOADS, [(*key, upload_id)], path)

    def _end_if_completed(self, upload: Upload) -> Generator[Any, Any, bool]:
        """Stop the completions of an upload. If one has written the object, end the upload and return True."""
        yield from self._fence(upload)
        version = (yield from self._index.read_object_row(upload.key)).find_by_origin(upload.id)
        if version is not None:
            yield from self.end(upload.key, version)
        return version is not None

    def abort(self, requested: m.AbortUpload) -> Generator[Any, Any, m.Done]:
        """Drop an upload and its parts, unless a completion has already written the object."""
        bucket = yield from self._index.resolve_bucket(requested.bucket)
        yield from self._drop(build_object_key(bucket, requested.key), requested.upload)
        return m.Done()

    def _drop(self, key: RowKey, upload_id: str) -> Steps:
        while True:
            upload = yield from self._find(key, upload_id)
            if upload is None:
                raise _build_no_upload_error(upload_id)
            if upload.completions and (yield from self._end_if_completed(upload)):
                raise _build_no_upload_error(upload_id)
            if (yield from self._write(upload, {_STATE: _ABORTING}, _as_read(upload))):
                break
        yield from self._remove(upload, upload.pieces)

    def collect(self, key: RowKey, upload_id: str) -> Generator[Any, Any, bool]:
        """Clean up an expired upload or an interrupted completion; return False if it is too early to do so."""
        upload = yield from self._find(key, upload_id)
        if upload is None:
            yield from self._intents.remove(upload_id)
            return True
        if upload.state.startswith(_COMPLETING):
            if self._sim.now < upload.since_ns + self._config.space.collect_after:
                return False
            if (yield from self._end_if_completed(upload)):
                return True
        yield from self._drop(key, upload_id)
        return True

    def _remove(self, upload: Upload, pieces: Sequence[Piece]) -> Steps:
        yield from self._space.expect(upload.key, pieces)
        yield from self._index.tables.delete(UPLOADS, (*upload.key, upload.id))
        self._space.release(pieces)
        yield from self._intents.remove(upload.id)

    # Reads

    def list_parts(self, requested: m.ListParts) -> Generator[Any, Any, m.PartsListed]:
        """List the parts of an upload."""
        bucket = yield from self._index.resolve_bucket(requested.bucket)
        upload = yield from self._open(build_object_key(bucket, requested.key), requested.upload)
        parts = sorted(upload.parts.items())
        return m.PartsListed(tuple([m.PartInfo(number, part.etag, part.size_bytes) for number, part in parts]))

    def list(self, requested: m.ListUploads) -> Generator[Any, Any, m.UploadsListed]:
        """List the uploads in progress."""
        check_page_size(requested.maximum)
        bucket = yield from self._index.resolve_bucket(requested.bucket)
        path = build_index_path(bucket.id, requested.prefix)
        rows: Any = yield from self._index.tables.scan(
            UPLOADS, scan_key(path), scan_key(skip_prefix(path)), limit=requested.maximum, columns=(_INITIATED,)
        )
        uploads = [m.UploadInfo(name_in((path, rest)), upload, row[_INITIATED]) for (path, rest, upload), row in rows]
        return m.UploadsListed(tuple(uploads))

    def list_pieces(self, key: RowKey, upload_id: str) -> Generator[Any, Any, tuple[Piece, ...]]:
        """Return the storage locations of an upload's parts; empty if the upload has ended."""
        upload = yield from self._find(key, upload_id)
        return () if upload is None else upload.pieces

    # Rows

    def _find(self, key: RowKey, upload_id: str) -> Generator[Any, Any, Upload | None]:
        row: Any = yield from self._index.tables.get(UPLOADS, (*key, upload_id))
        if row is None:
            return None
        parts = {int(name[len(_PART) :]): decode_version(cell) for name, cell in row.items() if name.startswith(_PART)}
        return Upload(key, upload_id, row[_STATE], row.get(_SINCE, 0), row.get(_CHANGED), parts)

    def _open(self, key: RowKey, upload_id: str) -> Generator[Any, Any, Upload]:
        """Return an upload that still accepts parts. Raises :class:`OssError` if there is none."""
        upload = yield from self._find(key, upload_id)
        if upload is None or upload.state:
            raise _build_no_upload_error(upload_id)
        return upload

    def _write(
        self, upload: Upload, cells: Row, condition: Condition, request: m.RequestId = m.NO_REQUEST
    ) -> Generator[Any, Any, bool]:
        """Conditionally update an upload's row, once for each ``request`` id; return whether the condition held."""
        write = RowWrite("update", (*upload.key, upload.id), cells, condition=condition)
        try:
            yield from self._index.write_once(UPLOADS, write, request)
        except OtsError as error:
            if error.code != CONDITION_FAILED:
                raise
            return False
        return True


def _as_read(upload: Upload) -> Condition:
    """Return the condition that neither the state nor any part has changed since the upload was read."""
    return Condition(equals=((_STATE, upload.state), (_CHANGED, upload.changed)))


def _format_part_column(number: int) -> str:
    return f"{_PART}{number:05}"


def _build_no_upload_error(upload_id: str) -> OssError:
    return OssError(NO_SUCH_UPLOAD, f"there is no upload {upload_id}")
