"""ObjectClient, the interface of the object store for other packages: operations on buckets and objects.

Operations are SimPy generators: ``got = yield from client.get("photos", "2024/a.jpg")``. They raise :class:`OssError`
with a ``code`` of the real service (:mod:`.errors`). If the code is in ``UNCERTAIN``, a write may have taken effect, or
may do so later. :meth:`ObjectClient.request` is the underlying callback API for one request.

A request goes to one of the servers, and is retried on another if that one dies. A write keeps its request id across
retries, so the index applies it only once.

Objects larger than the configured ``part`` size are transferred in parts, several at once.

Each operation ends with an ``oss.operation`` fact.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from feitian_sim.kernel import SECOND, Owner, Simulation, Steps, noop
from feitian_sim.kuafu import CallError, ServiceCaller
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.oss import messages as m
from feitian_sim.services.oss.config import OssClientConfig
from feitian_sim.services.oss.content import Content, content_of, joined, part_of, size_of
from feitian_sim.services.oss.errors import (
    ACCESS_DENIED,
    ENTITY_TOO_LARGE,
    INTERNAL_ERROR,
    NO_SUCH_KEY,
    PRECONDITION_FAILED,
    REQUEST_TIMEOUT,
    SERVICE_UNAVAILABLE,
    OssError,
)
from feitian_sim.services.oss.facts import Operation
from feitian_sim.services.oss.object_rows import Versioning

#: Gets the answer to a request, or an :class:`OssError`.
Done = Callable[[Any], object]

SERVICE = "oss"
#: These requests are not retried, since a retry would be rejected if the first attempt succeeded.
_ONCE = (m.DeleteBucket, m.AbortUpload)
_CODES = {
    "denied": ACCESS_DENIED,
    "too-large": ENTITY_TOO_LARGE,
    "refused": SERVICE_UNAVAILABLE,
    "unavailable": SERVICE_UNAVAILABLE,
    "remote": INTERNAL_ERROR,
}
_LONGEST_PAUSE_NS = 5 * SECOND


class ObjectClient:
    """A client process of the object store. Several operations may run at once."""

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        caller: ServiceCaller,
        config: OssClientConfig,
        *,
        name: str,
        load: str = "",
    ) -> None:
        self._sim = sim
        self._owner = owner
        self._backoff = sim.stream("oss.client", name, "backoff")
        self._caller = caller
        self._config = config
        self.name = name
        self.load = load
        self._requests = 0
        self._written = 0

    # Requests

    def request(self, message: Any, done: Done) -> None:
        """Send a request; ``done`` gets the answer, or an :class:`OssError`."""
        if hasattr(message, "request"):
            self._requests += 1
            message = replace(message, request=f"{self.name.replace('/', '.')}~{self._requests}")
        self._send(message, self._sim.now + self._config.deadline, self._config.backoff, done)

    def _send(self, message: object, until_ns: int, pause_ns: int, done: Done) -> None:
        repeatable = not isinstance(message, _ONCE)

        def answered(reply: Any) -> None:
            if isinstance(reply, m.Refused):
                ended(OssError(reply.code, reply.text), repeatable and reply.code == INTERNAL_ERROR)
            else:
                done(reply)

        def failed(error: CallError) -> None:
            code = _CODES.get(error.kind, REQUEST_TIMEOUT)
            ended(OssError(code, str(error)), code == SERVICE_UNAVAILABLE)

        def ended(error: OssError, may_succeed: bool) -> None:
            if may_succeed and self._sim.now + 2 * pause_ns < until_ns:
                longer_ns = min(2 * pause_ns, _LONGEST_PAUSE_NS)
                delay_ns = int(pause_ns * (0.5 + self._backoff.uniform()))
                self._owner.call_later(delay_ns, self._send, message, until_ns, longer_ns, done)
            else:
                done(error)

        left_ns = until_ns - self._sim.now
        self._caller.call(f"nuwa://cell/{SERVICE}", message, left_ns, answered, failed, repeatable=repeatable)

    def query(self, message: object) -> Steps:
        """Send a request; returns its answer. Raises :class:`OssError`."""
        ended = CallEvent(self._sim)
        self.request(message, ended.arrived)
        answer = yield ended
        if isinstance(answer, OssError):
            raise answer
        return answer

    def _operation(self, op: str, bucket: str, steps: Steps, size_bytes: int = 0) -> Steps:
        """Execute an operation and emit its outcome."""
        start_ns, unfinished = self._sim.now, self._sim.unfinished
        number = unfinished.start(start_ns, Operation.kind, op, self.load)
        try:
            answer = yield from steps
        except OssError as error:
            self._sim.emit(Operation(self.name, self.load, op, bucket, size_bytes, start_ns, error.code))
            raise
        finally:
            # Also when the client's process dies.
            unfinished.end(number)
        if isinstance(answer, m.ObjectGot):
            size_bytes = size_of(answer.content)
        self._sim.emit(Operation(self.name, self.load, op, bucket, size_bytes, start_ns, ""))
        return answer

    # Buckets

    def create_bucket(self, bucket: str, versioning: Versioning = "") -> Steps:
        """Create a bucket. ``versioning="Enabled"``: it keeps the versions of its objects."""
        yield from self._operation("create-bucket", bucket, self.query(m.CreateBucket(bucket, versioning)))

    def delete_bucket(self, bucket: str) -> Steps:
        """Delete an empty bucket."""
        yield from self._operation("delete-bucket", bucket, self.query(m.DeleteBucket(bucket)))

    def set_versioning(self, bucket: str, versioning: Versioning) -> Steps:
        """Set a bucket's versioning state: ``Enabled`` keeps new object versions, and ``Suspended`` does not."""
        yield from self._operation("set-versioning", bucket, self.query(m.SetVersioning(bucket, versioning)))

    def list_buckets(self) -> Generator[Any, Any, tuple[m.BucketInfo, ...]]:
        """Return all buckets, sorted by name."""
        listed: m.BucketsListed = yield from self._operation("list-buckets", "", self.query(m.ListBuckets()))
        return listed.buckets

    # Objects

    def new_content(self, size_bytes: int) -> Content:
        """Return new, unique content of ``size_bytes`` bytes."""
        self._written += 1
        return content_of(f"{self.name}#{self._written}", size_bytes)

    def put(
        self, bucket: str, key: str, content: Content, conditions: m.Conditions | None = None
    ) -> Generator[Any, Any, m.ObjectInfo]:
        """Write an object, using a multipart upload if it is larger than the configured part size."""
        size_bytes = size_of(content)
        steps = (
            self.query(m.PutObject(bucket, key, content, conditions))
            if size_bytes <= self._config.part
            else self._put_parts(bucket, key, content, conditions)
        )
        info: m.ObjectInfo = yield from self._operation("put", bucket, steps, size_bytes)
        return info

    def _put_parts(
        self, bucket: str, key: str, content: Content, conditions: m.Conditions | None
    ) -> Generator[Any, Any, m.ObjectInfo]:
        initiated: m.UploadInitiated = yield from self.query(m.InitiateUpload(bucket, key))
        upload, part_bytes = initiated.upload, self._config.part
        starts = range(0, size_of(content), part_bytes)
        try:
            parts = yield from self._in_parallel(
                [
                    m.UploadPart(bucket, key, upload, number, part_of(content, start, start + part_bytes))
                    for number, start in enumerate(starts, start=1)
                ]
            )
            named = [(part.number, part.etag) for part in parts]
            info: m.ObjectInfo = yield from self.query(m.CompleteUpload(bucket, key, upload, tuple(named), conditions))
            return info
        except OssError:
            # If this abort fails, the service eventually aborts the upload itself.
            self.request(m.AbortUpload(bucket, key, upload), noop)
            raise

    def _in_parallel(self, messages: Sequence[object]) -> Generator[Any, Any, list[Any]]:
        """Send the requests with limited concurrency, and return their answers in order. Raises the first error."""
        answers: list[Any] = [None] * len(messages)
        ended, waiting, left = CallEvent(self._sim), iter(enumerate(messages)), len(messages)

        def send_next() -> None:
            for place, message in waiting:
                self.request(message, partial(answered, place))
                return

        def answered(place: int, answer: Any) -> None:
            nonlocal left
            left -= 1
            answers[place] = answer
            if isinstance(answer, OssError) or not left:
                ended.arrived(answer)
            elif not ended.triggered:
                send_next()

        for _ in range(self._config.parallel):
            send_next()
        last = yield ended
        if isinstance(last, OssError):
            raise last
        return answers

    def get(
        self,
        bucket: str,
        key: str,
        start_bytes: int = 0,
        end_bytes: int | None = None,
        version: str = "",
        conditions: m.Conditions | None = None,
    ) -> Generator[Any, Any, m.ObjectGot]:
        """Read an object, or its bytes from ``start_bytes`` up to ``end_bytes``. A negative start counts from the end."""
        requested = m.GetObject(bucket, key, start_bytes, end_bytes, version, conditions)
        got: m.ObjectGot = yield from self._operation("get", bucket, self._get(requested))
        return got

    def _get(self, requested: m.GetObject) -> Generator[Any, Any, m.ObjectGot]:
        part_bytes, start = self._config.part, requested.start_bytes
        if start < 0:
            tail: m.ObjectGot = yield from self.query(requested)
            return tail
        while True:
            end = start + part_bytes if requested.end_bytes is None else min(requested.end_bytes, start + part_bytes)
            first: m.ObjectGot = yield from self.query(replace(requested, end_bytes=end))
            info = first.info
            last = info.size_bytes if requested.end_bytes is None else min(requested.end_bytes, info.size_bytes)
            same = m.Conditions(if_match=info.etag)
            parts = [
                replace(requested, start_bytes=at, end_bytes=min(at + part_bytes, last), conditions=same)
                for at in range(end, last, part_bytes)
            ]
            if not parts:
                return first
            try:
                others = yield from self._in_parallel(parts)
            except OssError as error:
                if error.code not in (PRECONDITION_FAILED, NO_SUCH_KEY):
                    raise
                # The object was replaced while it was read.
                continue
            return m.ObjectGot(info, joined([first.content, *(got.content for got in others)]))

    def head(
        self, bucket: str, key: str, version: str = "", conditions: m.Conditions | None = None
    ) -> Generator[Any, Any, m.ObjectInfo]:
        """The metadata of an object, without its content."""
        requested = m.HeadObject(bucket, key, version, conditions)
        info: m.ObjectInfo = yield from self._operation("head", bucket, self.query(requested))
        return info

    def copy(
        self, source: tuple[str, str], bucket: str, key: str, version: str = "", conditions: m.Conditions | None = None
    ) -> Generator[Any, Any, m.ObjectInfo]:
        """Copy the object ``source``, given as (bucket, name), to ``key`` in ``bucket``."""
        requested = m.CopyObject(bucket, key, *source, version, conditions)
        info: m.ObjectInfo = yield from self._operation("copy", bucket, self.query(requested))
        return info

    def delete(self, bucket: str, key: str, version: str = "", conditions: m.Conditions | None = None) -> Steps:
        """Delete an object, or one of its versions. A missing object is not an error."""
        yield from self._operation("delete", bucket, self.query(m.DeleteObject(bucket, key, version, conditions)))

    def delete_many(self, bucket: str, keys: Iterable[str]) -> Generator[Any, Any, tuple[str, ...]]:
        """Delete up to 1,000 objects; return an error code for each, which is empty on success."""
        requested = m.DeleteObjects(bucket, tuple(keys))
        deleted: m.ObjectsDeleted = yield from self._operation("delete-many", bucket, self.query(requested))
        return deleted.errors

    def list(
        self, bucket: str, prefix: str = "", delimiter: str = "", after: str = "", maximum: int = 1000
    ) -> Generator[Any, Any, m.ObjectsListed]:
        """One page of the objects whose names start with ``prefix``, sorted by name.

        Names with the ``delimiter`` after the prefix are shown as one common prefix. ``after``: the ``next`` of the
        previous page.
        """
        requested = m.ListObjects(bucket, prefix, delimiter, after, maximum)
        listed: m.ObjectsListed = yield from self._operation("list", bucket, self.query(requested))
        return listed

    def list_versions(
        self, bucket: str, prefix: str = "", after: str = "", maximum: int = 1000
    ) -> Generator[Any, Any, m.ObjectsListed]:
        """As :meth:`list`, with all versions of each object, the newest first."""
        requested = m.ListVersions(bucket, prefix, after, maximum)
        listed: m.ObjectsListed = yield from self._operation("list-versions", bucket, self.query(requested))
        return listed

    # Multipart uploads

    def initiate_upload(self, bucket: str, key: str) -> Generator[Any, Any, str]:
        """Start a multipart upload; returns its id."""
        requested = m.InitiateUpload(bucket, key)
        initiated: m.UploadInitiated = yield from self._operation("initiate-upload", bucket, self.query(requested))
        return initiated.upload

    def upload_part(
        self, bucket: str, key: str, upload: str, number: int, content: Content
    ) -> Generator[Any, Any, m.PartInfo]:
        """Upload a part, replacing any existing part with the same number."""
        steps = self.query(m.UploadPart(bucket, key, upload, number, content))
        part: m.PartInfo = yield from self._operation("upload-part", bucket, steps, size_of(content))
        return part

    def complete_upload(
        self,
        bucket: str,
        key: str,
        upload: str,
        parts: Iterable[m.PartInfo],
        conditions: m.Conditions | None = None,
    ) -> Generator[Any, Any, m.ObjectInfo]:
        """Complete a multipart upload by assembling the given parts into the object."""
        named = tuple([(part.number, part.etag) for part in parts])
        steps = self.query(m.CompleteUpload(bucket, key, upload, named, conditions))
        info: m.ObjectInfo = yield from self._operation("complete-upload", bucket, steps)
        return info

    def abort_upload(self, bucket: str, key: str, upload: str) -> Steps:
        """Drop an upload and its parts."""
        yield from self._operation("abort-upload", bucket, self.query(m.AbortUpload(bucket, key, upload)))

    def list_parts(self, bucket: str, key: str, upload: str) -> Generator[Any, Any, tuple[m.PartInfo, ...]]:
        """Return the parts of an upload, sorted by part number."""
        listed: m.PartsListed = yield from self._operation(
            "list-parts", bucket, self.query(m.ListParts(bucket, key, upload))
        )
        return listed.parts

    def list_uploads(self, bucket: str, prefix: str = "") -> Generator[Any, Any, tuple[m.UploadInfo, ...]]:
        """The uploads in progress."""
        listed: m.UploadsListed = yield from self._operation(
            "list-uploads", bucket, self.query(m.ListUploads(bucket, prefix))
        )
        return listed.uploads
