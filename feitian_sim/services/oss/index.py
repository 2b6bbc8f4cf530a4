"""The index of OSS: its tables in OTS, as one server reads and writes them.

- buckets, by name: a bucket
- objects, by path in two columns: an object with its versions (:mod:`.object_rows`)
- uploads, by path and id: a multipart upload in progress, with its parts
- files, by file: a shared file, its size when it is full, and how much of it was deleted
- unfinished, by file or upload: work that a server has started, and that others finish if it dies

A server caches a bucket for a short time (``bucket_cache_ttl``). So a change of a bucket takes effect everywhere after
this time, and is acknowledged then. A write that took longer checks the bucket again, both before and after it
writes its index row.

While the refresh of a bucket gets no answer, a GET or HEAD that finds its object uses the expired copy. Only an empty
bucket is deleted, and a new bucket has a new id, so the expired copy can hide an object but leads to no deleted one.
Therefore a miss waits for the refresh, as do listings, copies and writes. One exception remains: an index row that is
still on its way when its bucket is deleted can be read through an expired copy until its write is rolled back.
"""

from collections.abc import Callable, Generator, Mapping
from dataclasses import replace
from functools import partial
from typing import Any, cast

from feitian_sim.kernel import MINUTE, Owner, Simulation, Steps, record
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.oss.conflicts import Conflict, ConflictQueues
from feitian_sim.services.oss.errors import NO_SUCH_BUCKET, OPERATION_ABORTED, OssError
from feitian_sim.services.oss.messages import NO_REQUEST, RequestId
from feitian_sim.services.oss.names import (
    RowKey,
    build_index_path,
    check_bucket_name,
    check_object_name,
    skip_prefix,
    split_row_key,
)
from feitian_sim.services.oss.object_rows import STAMP, ObjectRow, Versioning, change_of, decode_object_row
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.errors import OtsError
from feitian_sim.services.ots.keys import KeyType
from feitian_sim.services.ots.messages import CONDITION_FAILED, Condition
from feitian_sim.services.ots.row_requests import REJECTED_BEFORE, RowWrite
from feitian_sim.services.ots.rows import Row

BUCKETS, OBJECTS, UPLOADS = "oss_buckets", "oss_objects", "oss_uploads"
FILES, UNFINISHED = "oss_files", "oss_unfinished"
#: The key columns of each table.
TABLES: Mapping[str, Mapping[str, KeyType]] = frozendict(
    {
        BUCKETS: {"name": "string"},
        OBJECTS: {"path": "binary", "rest": "binary"},
        UPLOADS: {"path": "binary", "rest": "binary", "upload": "string"},
        FILES: {"file": "string"},
        UNFINISHED: {"what": "string"},
    }
)
#: Maximum time for which a bucket that is being deleted is closed to writes.
CLOSED_NS = 2 * MINUTE


@record
class Bucket:
    """A bucket's metadata as read by a server. ``id`` distinguishes it from later buckets of the same name."""

    name: str
    id: str
    versioning: Versioning
    created_ns: int
    #: Unless 0, it is being deleted: nothing can be written to it. From this time on, any server may reopen it.
    closed_until_ns: int
    read_ns: int


@record
class Change:
    """An object's index row before and after a change.

    ``is_own``: whether this server applied the change exactly as given. If False, another server may have applied it, or
    it has already been overwritten.
    """

    before: ObjectRow
    after: ObjectRow
    is_own: bool


def decode_bucket(name: str, row: Row, read_ns: int) -> Bucket:
    """The bucket that a row describes."""
    versioning = cast("Versioning", row["versioning"])
    closed_until_ns = cast("int", row.get("closed_until", 0))
    return Bucket(name, str(row["id"]), versioning, cast("int", row["created"]), closed_until_ns, read_ns)


class Index:
    """One OSS server process's access to the index tables. ``name``: unique across servers and restarts."""

    def __init__(self, sim: Simulation, owner: Owner, tables: TableClient, name: str, remember_buckets_ns: int) -> None:
        self._sim = sim
        self._owner = owner
        self.tables = tables
        self._name = name
        self._remember_ns = remember_buckets_ns
        self._buckets: dict[str, Bucket] = {}
        # By bucket whose refresh is in flight: an event that occurs when the refresh has ended or is overdue.
        self._refreshes: dict[str, CallEvent] = {}
        # The names of the buckets whose refresh is overdue or has failed, until a read of the bucket is answered.
        self._unanswered: set[str] = set()
        self._stamps = 0
        self._conflicts = ConflictQueues(sim)

    def allocate_stamp(self) -> str:
        """A unique id for a write, an upload or a bucket."""
        self._stamps += 1
        return f"{self._name}.{self._stamps}"

    def write_once(
        self, table: str, write: RowWrite, request: RequestId, *, final: bool = False, files: tuple[str, ...] = ()
    ) -> Generator[Any, Any, bool]:
        """Apply a write at most once for a client's request, and return whether this call applied it.

        ``files``: the new files that the write references. Whoever deletes one as unused first sets a fence with its path
        on the row, so that the write fails if it is still on its way.
        """
        return self.tables.write_once(table, write, request.name, final=final, date_ns=request.date_ns, fences=files)

    # Buckets

    def resolve_bucket(
        self, name: str, *, fresh: bool = False, until_ns: int | None = None
    ) -> Generator[Any, Any, Bucket]:
        """Look up a bucket; raise :class:`OssError` if it does not exist. ``fresh``: bypass the cache."""
        known = self._buckets.get(name)
        if known is not None and not fresh and not self._is_expired(known, self._sim.now):
            return known
        check_bucket_name(name)
        read_ns = self._sim.now
        row = yield from self.tables.limit_to_deadline(until_ns).get(BUCKETS, (name,))
        self._buckets.pop(name, None)
        self._unanswered.discard(name)
        if row is None:
            raise OssError(NO_SUCH_BUCKET, f"there is no bucket {name}")
        bucket = decode_bucket(name, row, read_ns)
        if 0 < bucket.closed_until_ns <= read_ns:
            yield from self._reopen_bucket(bucket, until_ns)
            return (yield from self.resolve_bucket(name, fresh=True, until_ns=until_ns))
        # A closed bucket may be deleted, and its name reused, at any moment.
        if not bucket.closed_until_ns:
            self._buckets[name] = bucket
        return bucket

    def _reopen_bucket(self, bucket: Bucket, until_ns: int | None) -> Steps:
        """Call off an overdue deletion. Its last write may still be on its way, and then finds the row changed."""
        closed = require_closed(bucket, bucket.closed_until_ns)
        try:
            yield from self.tables.limit_to_deadline(until_ns).update(
                BUCKETS, (bucket.name,), {"closed_until": 0}, condition=closed
            )
        except OtsError as error:
            if error.code != CONDITION_FAILED:
                raise

    def _is_expired(self, bucket: Bucket, at_ns: int) -> bool:
        return at_ns - bucket.read_ns >= self._remember_ns

    def _wait_for_refresh(self, name: str, until_ns: int) -> Steps:
        """Refresh the expired copy of a bucket in the background, and wait until that has ended or is overdue."""
        if name not in self._refreshes:
            self._refreshes[name] = CallEvent(self._sim)
            wait_ns = self.tables.config.compute_refresh_wait_ns(until_ns - self._sim.now)
            self._owner.process(self._refresh(name, wait_ns))
        if name not in self._unanswered:
            yield self._refreshes[name]

    def _refresh(self, name: str, wait_ns: int) -> Steps:
        timer = self._owner.start_timer(wait_ns, self._mark_unanswered, name)
        try:
            yield from self.resolve_bucket(name, fresh=True)
        except OssError:
            # The bucket was deleted, and its copy is gone.
            pass
        except OtsError:
            self._mark_unanswered(name)
        timer.cancel()
        self._refreshes.pop(name).arrived(None)

    def _mark_unanswered(self, name: str) -> None:
        self._unanswered.add(name)
        self._refreshes[name].arrived(None)

    def resolve_bucket_for_write(self, name: str, key: str, request: RequestId) -> Generator[Any, Any, Bucket]:
        """Look up a bucket for a request that writes the object ``key``.

        Raises :class:`OssError` if the bucket is being deleted, unless another attempt has applied the request.
        """
        bucket = yield from self.resolve_bucket(name)
        if bucket.closed_until_ns and not (yield from self.was_done(build_object_key(bucket, key), request)):
            raise OssError(OPERATION_ABORTED, f"bucket {name} is being deleted")
        return bucket

    def is_bucket_present(self, bucket: Bucket) -> Generator[Any, Any, bool]:
        """Whether the bucket still exists; it may have been deleted during a slow write."""
        while self._is_expired(bucket, self._sim.now):
            try:
                current = yield from self.resolve_bucket(bucket.name)
            except OssError:
                return False
            if current.id != bucket.id:
                return False
            bucket = current
            if bucket.closed_until_ns:
                # The outcome of the deletion decides.
                yield self._sim.timeout(self._remember_ns)
        return True

    def close_bucket(self, bucket: Bucket, until_ns: int) -> Steps:
        """Close a bucket to writes before its deletion, and wait until every server has stopped writing."""
        if bucket.closed_until_ns:
            raise OssError(OPERATION_ABORTED, f"bucket {bucket.name} is being deleted")
        yield from self.change_bucket(bucket, {"closed_until": until_ns})

    def change_bucket(self, bucket: Bucket, cells: Row, request: RequestId = NO_REQUEST) -> Steps:
        """Update a bucket's row once per ``request`` id, and wait until every server's cached copy has expired."""
        same = Condition(equals=(("id", bucket.id),))
        try:
            yield from self.write_once(BUCKETS, RowWrite("update", (bucket.name,), cells, condition=same), request)
        except OtsError as error:
            if error.code == CONDITION_FAILED:
                raise OssError(NO_SUCH_BUCKET, f"bucket {bucket.name} was deleted") from None
            raise
        self._buckets.pop(bucket.name, None)
        yield self._sim.timeout(self._remember_ns)

    def is_empty(self, bucket: Bucket) -> Generator[Any, Any, bool]:
        """Whether a bucket has no objects, no versions of deleted ones, and no uploads."""
        path = build_index_path(bucket.id, "")
        for table in (OBJECTS, UPLOADS):
            rows = yield from self.tables.scan(table, (path,), (skip_prefix(path),), limit=1, columns=(STAMP,))
            if rows:
                return False
        return True

    # Objects

    def read_object_row(self, key: RowKey, until_ns: int | None = None) -> Generator[Any, Any, ObjectRow]:
        """Read an object's index row, which holds all its versions."""
        return decode_object_row((yield from self.tables.limit_to_deadline(until_ns).get(OBJECTS, key)))

    def find_object(
        self, bucket_name: str, name: str, version: str, until_ns: int
    ) -> Generator[Any, Any, tuple[RowKey, ObjectRow]]:
        """Return the key and the index row of an object, for a GET or HEAD of ``version`` (empty: the current one).

        While the refresh of the bucket gets no answer, this uses the expired copy if that leads to the version.
        Raises :class:`OssError` if the bucket does not exist.
        """
        arrival_ns = self._sim.now
        bucket = self._buckets.get(bucket_name)
        if bucket is not None and self._is_expired(bucket, arrival_ns):
            yield from self._wait_for_refresh(bucket_name, until_ns)
            bucket = self._buckets.get(bucket_name)
        if bucket is not None and self._is_expired(bucket, arrival_ns) and bucket_name in self._unanswered:
            key = build_object_key(bucket, name)
            row = yield from self.read_object_row(key, until_ns)
            found = row.find_version(version) if version else row.current
            if found is not None:
                return key, row
        if bucket is None or self._is_expired(bucket, arrival_ns):
            bucket = yield from self.resolve_bucket(bucket_name, until_ns=until_ns)
        key = build_object_key(bucket, name)
        return key, (yield from self.read_object_row(key, until_ns))

    def change(
        self,
        key: RowKey,
        decide: Callable[[ObjectRow], ObjectRow],
        prepare: Callable[[ObjectRow, ObjectRow], Steps],
        request: RequestId = NO_REQUEST,
        files: tuple[str, ...] = (),
    ) -> Generator[Any, Any, Change | None]:
        """Change an object with one conditional write of its index row.

        ``decide(object)`` computes the new state from the current one, or raises :class:`OssError`. It is called again if
        another server wrote the row first. If it returns the current state, nothing is written, and the result is None.
        ``prepare(before, after)`` runs between the read of the row and the write.

        ``request``: the client's request id. Another server may be executing a retry of the same request. The change is
        applied at most once; if this call changes nothing, no other server can apply the request later.
        ``files``: see :meth:`write_once`.
        """
        return (yield from self._conflicts.run(key, partial(self._try_change, key, decide, prepare, request, files)))

    def _try_change(
        self,
        key: RowKey,
        decide: Callable[[ObjectRow], ObjectRow],
        prepare: Callable[[ObjectRow, ObjectRow], Steps],
        request: RequestId,
        files: tuple[str, ...],
    ) -> Generator[Any, Any, Change | None]:
        """Make one attempt of :meth:`change`. Raises :class:`Conflict` if the row changes meanwhile."""
        before = yield from self.read_object_row(key)
        rejection: OssError | None = None
        try:
            after = decide(before)
        except OssError as error:
            after, rejection = before, error
        if after is before:
            is_done = yield from self.was_done(key, request)
            if rejection is None:
                return None
            if not is_done:
                raise rejection
            # Another server has done it, when the conditions still held.
            return Change(before, before, is_own=False)
        after = replace(after, stamp=self.allocate_stamp())
        yield from prepare(before, after)
        try:
            is_done = yield from self._write(key, before, after, request, files)
        except OtsError as error:
            if error.code == REJECTED_BEFORE:
                raise OssError(OPERATION_ABORTED, "another server has refused this request") from None
            if error.code == CONDITION_FAILED:
                raise Conflict from None
            raise
        # If it was done before, that may have been this very write, whose answer was lost.
        return Change(before, after, is_done or (yield from self.read_object_row(key)).stamp == after.stamp)

    def was_done(self, key: RowKey, request: RequestId) -> Generator[Any, Any, bool]:
        """Return whether a request's change was already applied; if not, prevent any server from applying it."""
        if not request.name:
            return False
        never = RowWrite("update", key, {}, condition=Condition(equals=((STAMP, ""),)))
        try:
            yield from self.write_once(OBJECTS, never, request, final=True)
        except OtsError as error:
            if error.code not in (CONDITION_FAILED, REJECTED_BEFORE):
                raise
            return False
        return True

    def _write(
        self, key: RowKey, before: ObjectRow, after: ObjectRow, request: RequestId, files: tuple[str, ...]
    ) -> Generator[Any, Any, bool]:
        """Replace ``before`` with ``after`` if the row is unchanged; False if the request was applied before."""
        unchanged = Condition(equals=((STAMP, before.stamp),)) if before.versions else Condition(exists=False)
        if after.versions:
            cells, drop = change_of(before, after)
            write = RowWrite("update", key, cells, drop, unchanged)
        else:
            write = RowWrite("delete", key, condition=unchanged)
        return (
            yield from self.write_once(OBJECTS, write, request if request.name else RequestId(after.stamp), files=files)
        )


def require_closed(bucket: Bucket, until_ns: int) -> Condition:
    """Return the condition that a bucket is still closed for the deletion that has closed it until ``until_ns``."""
    return Condition(equals=(("id", bucket.id), ("closed_until", until_ns)))


def build_object_key(bucket: Bucket, name: str) -> RowKey:
    """Return the key of an object's index row. Raises :class:`OssError` if the object name is invalid."""
    check_object_name(name)
    return split_row_key(build_index_path(bucket.id, name))
