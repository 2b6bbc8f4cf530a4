"""Requests about objects: how a server writes, reads, copies, deletes and lists them.

A write puts the bytes into files of Pangu first, and then references them in the object's row of the index. That write to
one row is the commit point. It is conditional on the row being unchanged since it was read. A read fetches the row, then
the bytes. If they were deleted or moved meanwhile, it retries.

``until_ns`` is the call's deadline. It ends reads, and the write of a file of its own. A commit that
has started is not cut short, since that would leave its outcome for the collector to find out.
"""

from collections.abc import Callable, Generator, Iterable
from dataclasses import replace
from functools import partial
from typing import Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.pangu.client.retry import PanguRejected
from feitian_sim.services.oss import messages as m
from feitian_sim.services.oss.conditions import check_to_read, check_to_write
from feitian_sim.services.oss.content import compute_etag, sum_content_bytes
from feitian_sim.services.oss.data_files import DataFiles, Written
from feitian_sim.services.oss.errors import (
    INTERNAL_ERROR,
    INVALID_ARGUMENT,
    INVALID_RANGE,
    METHOD_NOT_ALLOWED,
    NO_SUCH_BUCKET,
    NO_SUCH_KEY,
    NO_SUCH_VERSION,
    UNCERTAIN,
    OssError,
)
from feitian_sim.services.oss.facts import ObjectRead
from feitian_sim.services.oss.index import OBJECTS, Bucket, Index, build_object_key
from feitian_sim.services.oss.intent_log import IntentLog
from feitian_sim.services.oss.listing import Page, build_object_info, scan_key
from feitian_sim.services.oss.names import RowKey, build_index_path, check_object_name
from feitian_sim.services.oss.object_rows import (
    CURRENT,
    NULL,
    ObjectRow,
    Piece,
    Version,
    decode_object_row,
    decode_version,
)
from feitian_sim.services.oss.space import Space
from feitian_sim.services.ots.rows import Row

MAX_LISTED = 1000
MAX_DELETED = 1000


class Objects:
    """Handlers for object requests, in one incarnation of an OSS server."""

    def __init__(self, sim: Simulation, index: Index, intents: IntentLog, files: DataFiles, space: Space) -> None:
        self._sim = sim
        self._index = index
        self._intents = intents
        self._files = files
        self._space = space

    # Writes

    def put(self, requested: m.PutObject, until_ns: int) -> Generator[Any, Any, m.ObjectInfo]:
        """Write an object."""
        check_object_name(requested.key)
        bucket = yield from self._index.resolve_bucket_for_write(requested.bucket, requested.key, requested.request)
        key = build_object_key(bucket, requested.key)
        written = yield from self._files.write(requested.content, key, give_up_ns=until_ns)
        etag, size_bytes = compute_etag(requested.content), sum_content_bytes(requested.content)
        new = self.create_version(bucket, requested.request.name, etag, size_bytes, written.pieces)
        return build_object_info(
            requested.key, (yield from self.publish(bucket, key, written, new, requested.request, requested.conditions))
        )

    def create_version(
        self, bucket: Bucket, origin: str, etag: str, size_bytes: int, pieces: tuple[Piece, ...]
    ) -> Version:
        """Build a new object version with the current time. ``origin``: the request or upload that creates it."""
        origin = origin or self._index.allocate_stamp()
        version_id = origin if bucket.versioning == "Enabled" else NULL
        return Version(version_id, self._sim.now, etag, size_bytes, pieces, origin=origin)

    def publish(
        self,
        bucket: Bucket,
        key: RowKey,
        written: Written,
        new: Version,
        request: m.RequestId,
        conditions: m.Conditions | None = None,
    ) -> Generator[Any, Any, Version]:
        """Commit the written data as the newest version of an object.

        Return that version, or the version that an earlier attempt of the same request created.
        """
        made = new

        def decide(found: ObjectRow) -> ObjectRow:
            nonlocal made
            before = found.find_by_origin(new.origin)
            if before is not None:
                made = before
                return found
            check_to_write(conditions, found.current)
            self._files.check_deadline(written)
            return found.add_version(new)

        def commit() -> Generator[Any, Any, bool | None]:
            # Until its rollback, a server with an expired copy of a deleted bucket would serve the object.
            if not (yield from self._index.is_bucket_present(bucket)):
                raise OssError(NO_SUCH_BUCKET, f"bucket {bucket.name} was deleted")
            return (yield from self._space.change(key, decide, request, files=written.files))

        yield from self._files.commit(written, key, commit)
        yield from self.confirm(bucket, key, new)
        return made

    def confirm(self, bucket: Bucket, key: RowKey, new: Version) -> Steps:
        """Roll a write back if its bucket was deleted meanwhile."""
        if not (yield from self._index.is_bucket_present(bucket)):
            yield from self._space.change(key, lambda found: found.without(new.origin))
            raise OssError(NO_SUCH_BUCKET, f"bucket {bucket.name} was deleted")

    def copy(self, requested: m.CopyObject, until_ns: int) -> Generator[Any, Any, m.ObjectInfo]:
        """Write an object with the content of another one."""
        check_object_name(requested.key)
        bucket = yield from self._index.resolve_bucket_for_write(requested.bucket, requested.key, requested.request)
        key = build_object_key(bucket, requested.key)

        def copy_data(found: Version) -> Generator[Any, Any, tuple[Written, Version]]:
            if any(piece.shared for piece in found.pieces):
                content = yield from self._files.read(found.pieces, 0, found.size_bytes, until_ns)
                return (yield from self._files.write(content, key)), found
            return (yield from self._files.copy(found.pieces, key)), found

        source = m.GetObject(
            requested.source_bucket,
            requested.source_key,
            version=requested.source_version,
            conditions=requested.conditions,
        )
        try:
            written, found = yield from self._use_source(source, copy_data, until_ns)
        except OssError as error:
            # An earlier attempt may have made the copy, before the source changed.
            if error.code in UNCERTAIN or not (yield from self._index.was_done(key, requested.request)):
                raise
            made = (yield from self._index.read_object_row(key)).find_by_origin(requested.request.name)
            made = made or self.create_version(bucket, requested.request.name, "", 0, ())
            yield from self.confirm(bucket, key, made)
            return build_object_info(requested.key, made)
        new = self.create_version(bucket, requested.request.name, found.etag, found.size_bytes, written.pieces)
        return build_object_info(requested.key, (yield from self.publish(bucket, key, written, new, requested.request)))

    def _use_source(self, source: m.GetObject, use: Callable[[Version], Steps], until_ns: int) -> Steps:
        """Run ``use`` on the source of a copy. Unlike a GET, a copy never uses an expired bucket."""
        bucket = yield from self._index.resolve_bucket(source.bucket, until_ns=until_ns)
        key = build_object_key(bucket, source.key)
        row = yield from self._index.read_object_row(key, until_ns)
        return (yield from self._use(source, key, row, use, until_ns))

    def delete(self, requested: m.DeleteObject) -> Generator[Any, Any, m.Done]:
        """Delete an object, or one version of it. A missing object is not an error."""
        bucket = yield from self._index.resolve_bucket_for_write(requested.bucket, requested.key, requested.request)
        key = build_object_key(bucket, requested.key)
        marker = replace(self.create_version(bucket, requested.request.name, "", 0, ()), is_marker=True)

        def decide(found: ObjectRow) -> ObjectRow:
            if found.find_by_origin(marker.origin) is not None:
                return found
            check_to_write(requested.conditions, found.current)
            if requested.version:
                version = found.find_version(requested.version)
                return found if version is None else found.without(version.origin)
            if bucket.versioning:
                return found.add_version(marker)
            return ObjectRow() if found.versions else found

        yield from self._space.change(key, decide, requested.request)
        return m.Done()

    def delete_many(self, requested: m.DeleteObjects) -> Generator[Any, Any, m.ObjectsDeleted]:
        """Delete several objects independently, and return an error code for each."""
        if not 1 <= len(requested.keys) <= MAX_DELETED:
            raise OssError(INVALID_ARGUMENT, f"1 to {MAX_DELETED} objects are deleted at once, not {len(requested.keys)}")
        errors = [INTERNAL_ERROR] * len(requested.keys)

        def delete(place: int, key: str) -> Steps:
            try:
                yield from self.delete(m.DeleteObject(requested.bucket, key, request=requested.request))
                errors[place] = ""
            except OssError as error:
                errors[place] = error.code

        yield self._sim.all_of([self._intents.run(delete(place, key)) for place, key in enumerate(requested.keys)])
        return m.ObjectsDeleted(tuple(errors))

    # Reads

    def head_object(self, requested: m.HeadObject, until_ns: int) -> Generator[Any, Any, m.ObjectInfo]:
        """Read the metadata of an object."""
        _, stored = yield from self._index.find_object(requested.bucket, requested.key, requested.version, until_ns)
        return build_object_info(requested.key, _select_version(stored, requested))

    def get(self, requested: m.GetObject, until_ns: int) -> Generator[Any, Any, m.ObjectGot]:
        """Read an object, or a part of it."""

        def read(found: Version) -> Generator[Any, Any, m.ObjectGot]:
            content = yield from self._files.read(found.pieces, *_resolve_range(requested, found.size_bytes), until_ns)
            return m.ObjectGot(build_object_info(requested.key, found), content)

        key, row = yield from self._index.find_object(requested.bucket, requested.key, requested.version, until_ns)
        got: m.ObjectGot = yield from self._use(requested, key, row, read, until_ns)
        return got

    def _use(
        self, requested: m.GetObject, key: RowKey, found: ObjectRow, use: Callable[[Version], Steps], until_ns: int
    ) -> Steps:
        """Run ``use`` on the requested version in the row ``found``; retry if its data was deleted or moved meanwhile."""
        while True:
            version = _select_version(found, requested)
            try:
                used = yield from use(version)
            except PanguRejected as rejected:
                if rejected.code != "no-node":
                    raise
            else:
                self._sim.trace(ObjectRead, requested.bucket, requested.key, True)
                return used
            before, found = found, (yield from self._index.read_object_row(key, until_ns))
            if found.stamp == before.stamp:
                self._sim.trace(ObjectRead, requested.bucket, requested.key, False)
                raise OssError(INTERNAL_ERROR, f"a file of {requested.key} is gone")

    # Lists

    def list(self, requested: m.ListObjects, until_ns: int) -> Generator[Any, Any, m.ObjectsListed]:
        """List objects."""

        def list_current(row: Row) -> Iterable[Version]:
            version = decode_version(row[CURRENT])
            return () if version.is_marker else (version,)

        page = yield from self._read_page(requested, requested.delimiter, (CURRENT,), list_current, until_ns)
        return page

    def list_versions(self, requested: m.ListVersions, until_ns: int) -> Generator[Any, Any, m.ObjectsListed]:
        """List objects with all their versions."""
        return (yield from self._read_page(requested, "", (), lambda row: decode_object_row(row).versions, until_ns))

    def _read_page(
        self,
        requested: m.ListObjects | m.ListVersions,
        delimiter: str,
        columns: tuple[str, ...],
        shown: Callable[[Row], Iterable[Version]],
        until_ns: int,
    ) -> Generator[Any, Any, m.ObjectsListed]:
        check_page_size(requested.maximum)
        bucket = yield from self._index.resolve_bucket(requested.bucket, until_ns=until_ns)
        page = Page(partial(build_index_path, bucket.id), requested.prefix, delimiter, requested.after, requested.maximum)
        while not page.is_full:
            wanted = page.wanted
            rows: Any = yield from self._index.tables.limit_to_deadline(until_ns).scan(
                OBJECTS, scan_key(page.low), scan_key(page.high), limit=wanted, columns=columns
            )
            page.add(((key, shown(row)) for key, row in rows), is_last=len(rows) < wanted)
        return page.build_reply()


def check_page_size(maximum: int) -> None:
    """Raise :class:`OssError` unless the page size is between 1 and ``MAX_LISTED``."""
    if not 1 <= maximum <= MAX_LISTED:
        raise OssError(INVALID_ARGUMENT, f"a page has 1 to {MAX_LISTED} entries, not {maximum}")


def _select_version(found: ObjectRow, requested: m.GetObject | m.HeadObject) -> Version:
    """Return the requested version. Raises :class:`OssError` if it is missing or a precondition fails."""
    if requested.version:
        version = found.find_version(requested.version)
        if version is None:
            raise OssError(NO_SUCH_VERSION, f"{requested.key} has no version {requested.version}")
        if version.is_marker:
            raise OssError(METHOD_NOT_ALLOWED, "this version is only the mark of a deletion")
    else:
        version = found.current
        if version is None:
            raise OssError(NO_SUCH_KEY, f"there is no object {requested.key}")
    check_to_read(requested.conditions, version)
    return version


def _resolve_range(requested: m.GetObject, size_bytes: int) -> tuple[int, int]:
    """Start and end of the requested range."""
    start_bytes = requested.start_bytes if requested.start_bytes >= 0 else max(0, size_bytes + requested.start_bytes)
    end_bytes = size_bytes if requested.end_bytes is None else min(requested.end_bytes, size_bytes)
    if start_bytes >= end_bytes and (start_bytes or size_bytes):
        raise OssError(INVALID_RANGE, f"the object has {size_bytes} bytes")
    return start_bytes, end_bytes
