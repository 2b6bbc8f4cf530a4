"""Requests about objects: how a server writes, reads, copies, deletes and lists them.

A write puts the bytes into files of Pangu first, and then references them in the object's row of the index. That write to
one row is the commit point. It is conditional on the row being unchanged since it was read. A read fetches the row, then
the bytes. If they were deleted or moved meanwhile, it retries.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable
from dataclasses import replace
from functools import partial
from typing import Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.pangu.client.retry import PanguRefused
from feitian_sim.services.oss import messages as m
from feitian_sim.services.oss.conditions import check_to_read, check_to_write
from feitian_sim.services.oss.content import etag_of, size_of
from feitian_sim.services.oss.data_files import DataFiles, Written
from feitian_sim.services.oss.errors import (
    INTERNAL_ERROR,
    INVALID_ARGUMENT,
    INVALID_RANGE,
    METHOD_NOT_ALLOWED,
    NO_SUCH_BUCKET,
    NO_SUCH_KEY,
    NO_SUCH_VERSION,
    OssError,
)
from feitian_sim.services.oss.facts import ObjectRead
from feitian_sim.services.oss.index import OBJECTS, Bucket, Index, key_in
from feitian_sim.services.oss.listing import Page, info_of, scan_key
from feitian_sim.services.oss.names import RowKey, check_object_name, path_of
from feitian_sim.services.oss.notes import Notes
from feitian_sim.services.oss.object_rows import CURRENT, NULL, ObjectRow, Piece, Version, row_of, version_in
from feitian_sim.services.oss.space import Space
from feitian_sim.services.ots.rows import Row

MOST_LISTED = 1000
MOST_DELETED = 1000


class Objects:
    """Handlers of the requests about objects, in one incarnation of a server."""

    def __init__(self, sim: Simulation, index: Index, notes: Notes, files: DataFiles, space: Space) -> None:
        self._sim = sim
        self._index = index
        self._notes = notes
        self._files = files
        self._space = space

    # Writes

    def put(self, asked: m.PutObject) -> Generator[Any, Any, m.ObjectInfo]:
        """Write an object."""
        check_object_name(asked.key)
        bucket = yield from self._index.bucket_to_write(asked.bucket)
        key = key_in(bucket, asked.key)
        written = yield from self._files.write(asked.content, key)
        etag, size_bytes = etag_of(asked.content), size_of(asked.content)
        new = self.new_version(bucket, asked.request, etag, size_bytes, written.pieces)
        return info_of(asked.key, (yield from self.publish(bucket, key, written, new, asked.conditions)))

    def new_version(self, bucket: Bucket, origin: str, etag: str, size_bytes: int, pieces: tuple[Piece, ...]) -> Version:
        """A version of an object that is written now. ``origin``: the request or the upload that makes it."""
        origin = origin or self._index.new_stamp()
        version_id = origin if bucket.versioning == "Enabled" else NULL
        return Version(version_id, self._sim.now, etag, size_bytes, pieces, origin=origin)

    def publish(
        self, bucket: Bucket, key: RowKey, written: Written, new: Version, conditions: m.Conditions | None = None
    ) -> Generator[Any, Any, Version]:
        """Make the written bytes the newest version of an object.

        Returns that version, or the one that an earlier attempt of the same request made.
        """
        made = new

        def decide(found: ObjectRow) -> ObjectRow:
            nonlocal made
            before = found.made_by(new.origin)
            if before is not None:
                made = before
                return found
            check_to_write(conditions, found.current)
            return found.added(new)

        yield from self._files.name(written, lambda: self._space.change(key, decide, new.origin))
        yield from self.confirm(bucket, key, new)
        return made

    def confirm(self, bucket: Bucket, key: RowKey, new: Version) -> Steps:
        """Roll a write back if its bucket was deleted meanwhile."""
        if not (yield from self._index.still_there(bucket)):
            yield from self._space.change(key, lambda found: found.without(new.origin))
            raise OssError(NO_SUCH_BUCKET, f"bucket {bucket.name} was deleted")

    def copy(self, asked: m.CopyObject) -> Generator[Any, Any, m.ObjectInfo]:
        """Write an object with the content of another one."""
        check_object_name(asked.key)
        bucket = yield from self._index.bucket_to_write(asked.bucket)
        key = key_in(bucket, asked.key)

        def copied(found: Version) -> Generator[Any, Any, tuple[Written, Version]]:
            if any(piece.shared for piece in found.pieces):
                content = yield from self._files.read(found.pieces, 0, found.size_bytes)
                return (yield from self._files.write(content, key)), found
            return (yield from self._files.copy(found.pieces, key)), found

        source = m.GetObject(
            asked.source_bucket, asked.source_key, version=asked.source_version, conditions=asked.conditions
        )
        written, found = yield from self._use(source, copied)
        new = self.new_version(bucket, asked.request, found.etag, found.size_bytes, written.pieces)
        return info_of(asked.key, (yield from self.publish(bucket, key, written, new)))

    def delete(self, asked: m.DeleteObject) -> Generator[Any, Any, m.Done]:
        """Delete an object, or one version of it. A missing object is not an error."""
        bucket = yield from self._index.bucket_to_write(asked.bucket)
        key = key_in(bucket, asked.key)
        marker = replace(self.new_version(bucket, asked.request, "", 0, ()), is_marker=True)

        def decide(found: ObjectRow) -> ObjectRow:
            if found.made_by(marker.origin) is not None:
                return found
            check_to_write(asked.conditions, found.current)
            if asked.version:
                version = found.version(asked.version)
                return found if version is None else found.without(version.origin)
            if bucket.versioning:
                return found.added(marker)
            return ObjectRow() if found.versions else found

        yield from self._space.change(key, decide, marker.origin)
        return m.Done()

    def delete_many(self, asked: m.DeleteObjects) -> Generator[Any, Any, m.ObjectsDeleted]:
        """Delete objects, each by itself."""
        if not 1 <= len(asked.keys) <= MOST_DELETED:
            raise OssError(INVALID_ARGUMENT, f"1 to {MOST_DELETED} objects are deleted at once, not {len(asked.keys)}")
        errors = [INTERNAL_ERROR] * len(asked.keys)

        def delete(place: int, key: str) -> Steps:
            try:
                yield from self.delete(m.DeleteObject(asked.bucket, key, request=asked.request))
                errors[place] = ""
            except OssError as error:
                errors[place] = error.code

        yield self._sim.all_of([self._notes.run(delete(place, key)) for place, key in enumerate(asked.keys)])
        return m.ObjectsDeleted(tuple(errors))

    # Reads

    def head(self, asked: m.HeadObject) -> Generator[Any, Any, m.ObjectInfo]:
        """Read the metadata of an object."""
        bucket = yield from self._index.bucket(asked.bucket)
        found = yield from self._index.object(key_in(bucket, asked.key))
        return info_of(asked.key, _chosen(found, asked))

    def get(self, asked: m.GetObject) -> Generator[Any, Any, m.ObjectGot]:
        """Read an object, or a part of it."""

        def read(found: Version) -> Generator[Any, Any, m.ObjectGot]:
            content = yield from self._files.read(found.pieces, *_range(asked, found.size_bytes))
            return m.ObjectGot(info_of(asked.key, found), content)

        got: m.ObjectGot = yield from self._use(asked, read)
        return got

    def _use(self, asked: m.GetObject, use: Callable[[Version], Steps]) -> Steps:
        """Use the bytes of an object; retry if they were deleted or moved meanwhile."""
        bucket = yield from self._index.bucket(asked.bucket)
        key = key_in(bucket, asked.key)
        found = yield from self._index.object(key)
        while True:
            version = _chosen(found, asked)
            try:
                used = yield from use(version)
            except PanguRefused as refused:
                if refused.code != "no-node":
                    raise
            else:
                self._sim.trace(ObjectRead, asked.bucket, asked.key, True)
                return used
            before, found = found, (yield from self._index.object(key))
            if found.stamp == before.stamp:
                self._sim.trace(ObjectRead, asked.bucket, asked.key, False)
                raise OssError(INTERNAL_ERROR, f"a file of {asked.key} is gone")

    # Lists

    def list(self, asked: m.ListObjects) -> Generator[Any, Any, m.ObjectsListed]:
        """List objects."""

        def shown(row: Row) -> Iterable[Version]:
            version = version_in(row[CURRENT])
            return () if version.is_marker else (version,)

        page = yield from self._page(asked, asked.delimiter, (CURRENT,), shown)
        return page

    def list_versions(self, asked: m.ListVersions) -> Generator[Any, Any, m.ObjectsListed]:
        """List objects with all their versions."""
        return (yield from self._page(asked, "", (), lambda row: row_of(row).versions))

    def _page(
        self,
        asked: m.ListObjects | m.ListVersions,
        delimiter: str,
        columns: tuple[str, ...],
        shown: Callable[[Row], Iterable[Version]],
    ) -> Generator[Any, Any, m.ObjectsListed]:
        check_page_size(asked.most)
        bucket = yield from self._index.bucket(asked.bucket)
        page = Page(partial(path_of, bucket.id), asked.prefix, delimiter, asked.after, asked.most)
        while not page.is_full:
            wanted = page.wanted
            rows: Any = yield from self._index.tables.scan(
                OBJECTS, scan_key(page.low), scan_key(page.high), limit=wanted, columns=columns
            )
            page.add(((key, shown(row)) for key, row in rows), is_last=len(rows) < wanted)
        return page.listed()


def check_page_size(most: int) -> None:
    """Raises :class:`OssError` for a number of entries that no page of a list can have."""
    if not 1 <= most <= MOST_LISTED:
        raise OssError(INVALID_ARGUMENT, f"a page has 1 to {MOST_LISTED} entries, not {most}")


def _chosen(found: ObjectRow, asked: m.GetObject | m.HeadObject) -> Version:
    """The version that a request is about. Raises :class:`OssError` if there is none, or if a condition does not hold."""
    if asked.version:
        version = found.version(asked.version)
        if version is None:
            raise OssError(NO_SUCH_VERSION, f"{asked.key} has no version {asked.version}")
        if version.is_marker:
            raise OssError(METHOD_NOT_ALLOWED, "this version is only the mark of a deletion")
    else:
        version = found.current
        if version is None:
            raise OssError(NO_SUCH_KEY, f"there is no object {asked.key}")
    check_to_read(asked.conditions, version)
    return version


def _range(asked: m.GetObject, size_bytes: int) -> tuple[int, int]:
    """Start and end of the requested range."""
    begin_bytes = asked.begin_bytes if asked.begin_bytes >= 0 else max(0, size_bytes + asked.begin_bytes)
    end_bytes = size_bytes if asked.end_bytes is None else min(asked.end_bytes, size_bytes)
    if begin_bytes >= end_bytes and (begin_bytes or size_bytes):
        raise OssError(INVALID_RANGE, f"the object has {size_bytes} bytes")
    return begin_bytes, end_bytes
