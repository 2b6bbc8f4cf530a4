"""ObjectClient, the interface of the object store for other packages: operations on buckets and objects.

Operations are SimPy generators: ``got = yield from client.get("photos", "2024/a.jpg")``. They raise :class:`OssError`
with a ``code`` of the real service (:mod:`.errors`). If the code is in ``UNCERTAIN``, a write may have taken effect, or
may do so later. :meth:`ObjectClient.request` is the underlying callback API for one request.

A request goes to one of the servers, and is retried on another under the client policy. A write keeps its request id
and its date across retries, so the index applies it only once.

Objects larger than the configured ``part`` size are transferred in parts, several at once.

Each operation ends with an ``oss.operation`` fact.
"""

from collections.abc import Callable, Generator, Iterable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from feitian_sim.kernel import Simulation, Steps, noop
from feitian_sim.kuafu import CallError, Endpoint, ServiceCaller
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.kuafu.load_balancing import BalanceName
from feitian_sim.kuafu.service_client import NameResolver
from feitian_sim.services.oss import messages as m
from feitian_sim.services.oss.config import OssClientConfig
from feitian_sim.services.oss.content import (
    Content,
    compute_etag,
    compute_multipart_etag,
    concatenate,
    create_content,
    slice_content,
    sum_content_bytes,
)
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
from feitian_sim.services.oss.facts import Operation, Progress
from feitian_sim.services.oss.object_rows import Versioning

#: Gets the answer to a request, or an :class:`OssError`.
Done = Callable[[Any], object]

SERVICE = "oss"
_TARGET = f"nuwa://cell/{SERVICE}"
#: These requests are not retried, since a retry would be rejected if the first attempt succeeded.
_ONCE = (m.DeleteBucket, m.AbortUpload)
#: These requests carry an object's data. Unless the user has set a time limit, they continue while it moves.
_TRANSFERS = (m.PutObject, m.UploadPart, m.GetObject)
_CODES = {
    "denied": ACCESS_DENIED,
    "too-large": ENTITY_TOO_LARGE,
    "refused": SERVICE_UNAVAILABLE,
    "unavailable": SERVICE_UNAVAILABLE,
    "remote": INTERNAL_ERROR,
}


class _PartMeter:
    """Emits ``oss.progress`` for the parts of one operation, which runs inside a ``with`` block."""

    def __init__(self, sim: Simulation, load: str, op: str) -> None:
        self._sim, self._load, self._op = sim, load, op
        self._moved_bytes = 0

    def __enter__(self) -> Callable[[int], None]:
        return self._add

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        # Otherwise the client's process is dead, or the run is over.
        if error is None or isinstance(error, OssError):
            self._add(-self._moved_bytes)

    def _add(self, size_bytes: int) -> None:
        self._moved_bytes += size_bytes
        if self._load:
            self._sim.emit(Progress(self._load, self._op, size_bytes))


class ObjectClient:
    """A client process of the object store. Several operations may run at once."""

    def __init__(
        self,
        endpoint: Endpoint,
        resolver: NameResolver,
        config: OssClientConfig,
        *,
        name: str,
        load: str = "",
        balance: BalanceName = "least-outstanding",
    ) -> None:
        self._sim = endpoint.sim
        self._clock = endpoint.machine.clock
        stream = self._sim.stream("oss.client", name, "backoff")
        self._caller = ServiceCaller(
            endpoint, resolver, stream, balance=balance, retry=config, service=SERVICE, is_of_workload=bool(load)
        )
        self._config = config
        self.name = name
        self.load = load
        self._requests = 0
        self._written = 0

    # Requests

    def request(self, message: Any, done: Done, until_ns: int | None = None) -> None:
        """Send a request; ``done`` gets the answer or an :class:`OssError`, at the latest at the time ``until_ns``."""
        if hasattr(message, "request"):
            self._requests += 1
            name = f"{self.name.replace('/', '.')}~{self._requests}"
            message = replace(message, request=m.RequestId(name, self._clock.wall_ns))
        has_limit = until_ns is not None or self._config.deadline or self._config.attempt_timeout
        if isinstance(message, _TRANSFERS) and not has_limit:
            message = replace(message, has_idle_timeout=True)
        repeatable = not isinstance(message, _ONCE)

        def find_call_error(reply: Any) -> CallError | None:
            if not isinstance(reply, m.Rejected):
                return None
            if reply.code == INTERNAL_ERROR and repeatable:
                # As after a reset, the outcome is unknown.
                return CallError("reset", SERVICE, f"{INTERNAL_ERROR}: {reply.text}")
            return CallError("unavailable", SERVICE, reply.text) if reply.code == SERVICE_UNAVAILABLE else None

        def on_reply(reply: Any) -> None:
            done(OssError(reply.code, reply.text) if isinstance(reply, m.Rejected) else reply)

        def on_failure(error: CallError) -> None:
            if error.text.startswith(INTERNAL_ERROR):
                done(OssError(INTERNAL_ERROR, error.text.partition(": ")[2]))
            else:
                done(OssError(_CODES.get(error.kind, REQUEST_TIMEOUT), str(error)))

        left_ns = max(0, self._config.request_ns(self._sim.now, until_ns))
        self._caller.call(
            _TARGET, message, left_ns, on_reply, on_failure, repeatable=repeatable, error_in=find_call_error
        )

    def query(self, message: object, until_ns: int | None = None) -> Steps:
        """Send a request; returns its answer, at the latest at the time ``until_ns``. Raises :class:`OssError`."""
        ended = CallEvent(self._sim)
        self.request(message, ended.arrived, until_ns)
        answer = yield ended
        if isinstance(answer, OssError):
            raise answer
        return answer

    def _run_operation(self, op: str, bucket: str, steps: Steps, size_bytes: int = 0) -> Steps:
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
            size_bytes = sum_content_bytes(answer.content)
        self._sim.emit(Operation(self.name, self.load, op, bucket, size_bytes, start_ns, ""))
        return answer

    # Buckets

    def create_bucket(self, bucket: str, versioning: Versioning = "") -> Steps:
        """Create a bucket. ``versioning="Enabled"``: it keeps the versions of its objects."""
        yield from self._run_operation("create-bucket", bucket, self.query(m.CreateBucket(bucket, versioning)))

    def delete_bucket(self, bucket: str) -> Steps:
        """Delete an empty bucket."""
        yield from self._run_operation("delete-bucket", bucket, self.query(m.DeleteBucket(bucket)))

    def set_versioning(self, bucket: str, versioning: Versioning) -> Steps:
        """Set a bucket's versioning state: ``Enabled`` keeps new object versions, and ``Suspended`` does not."""
        yield from self._run_operation("set-versioning", bucket, self.query(m.SetVersioning(bucket, versioning)))

    def list_buckets(self) -> Generator[Any, Any, tuple[m.BucketInfo, ...]]:
        """Return all buckets, sorted by name."""
        listed: m.BucketsListed = yield from self._run_operation("list-buckets", "", self.query(m.ListBuckets()))
        return listed.buckets

    # Objects

    def create_content(self, size_bytes: int) -> Content:
        """Return new, unique content of ``size_bytes`` bytes."""
        self._written += 1
        return create_content(f"{self.name}#{self._written}", size_bytes)

    def put(
        self, bucket: str, key: str, content: Content, conditions: m.Conditions | None = None, until_ns: int | None = None
    ) -> Generator[Any, Any, m.ObjectInfo]:
        """Write an object, using a multipart upload if it is larger than the configured part size.

        ``until_ns``: the time at which the caller gives up, if that is before the client's own deadline.
        """
        size_bytes, until_ns = sum_content_bytes(content), self._config.end_ns(self._sim.now, until_ns)
        steps = (
            self.query(m.PutObject(bucket, key, content, conditions), until_ns)
            if size_bytes <= self._config.part
            else self._put_parts(bucket, key, content, conditions, until_ns)
        )
        info: m.ObjectInfo = yield from self._run_operation("put", bucket, steps, size_bytes)
        return info

    def predict_etag(self, content: Content) -> str:
        """Return the entity tag that :meth:`put` gives an object with this content. It depends on the part size."""
        if sum_content_bytes(content) <= self._config.part:
            return compute_etag(content)
        return compute_multipart_etag([compute_etag(part) for part in self._split(content)])

    def _split(self, content: Content) -> Sequence[Content]:
        part_bytes = self._config.part
        return [
            slice_content(content, start, start + part_bytes)
            for start in range(0, sum_content_bytes(content), part_bytes)
        ]

    def _put_parts(
        self, bucket: str, key: str, content: Content, conditions: m.Conditions | None, until_ns: int | None
    ) -> Generator[Any, Any, m.ObjectInfo]:
        initiated: m.UploadInitiated = yield from self.query(m.InitiateUpload(bucket, key), until_ns)
        upload = initiated.upload
        messages = [
            m.UploadPart(bucket, key, upload, number, part) for number, part in enumerate(self._split(content), 1)
        ]
        try:
            with _PartMeter(self._sim, self.load, "put") as count:
                parts = yield from self._send_in_parallel(messages, until_ns, lambda part: count(part.size_bytes))
                return (yield from self._complete(bucket, key, upload, parts, conditions, until_ns))
        except OssError:
            # If this abort fails, the service eventually aborts the upload itself.
            self.request(m.AbortUpload(bucket, key, upload), noop)
            raise

    def _complete(
        self,
        bucket: str,
        key: str,
        upload: str,
        parts: Sequence[m.PartInfo],
        conditions: m.Conditions | None,
        until_ns: int | None = None,
    ) -> Generator[Any, Any, m.ObjectInfo]:
        named = tuple([(part.number, part.etag) for part in parts])
        info: m.ObjectInfo = yield from self.query(m.CompleteUpload(bucket, key, upload, named, conditions), until_ns)
        # The answer to a retry has no size if the object has been replaced meanwhile.
        return replace(info, size_bytes=info.size_bytes or sum([part.size_bytes for part in parts]))

    def _send_in_parallel(
        self, messages: Sequence[object], until_ns: int | None, on_answer: Callable[[Any], None]
    ) -> Generator[Any, Any, list[Any]]:
        """Send the requests with limited concurrency, and return their answers in order. Raises the first error."""
        answers: list[Any] = [None] * len(messages)
        ended, waiting, left = CallEvent(self._sim), iter(enumerate(messages)), len(messages)

        def send_next() -> None:
            for place, message in waiting:
                self.request(message, partial(on_reply, place), until_ns)
                return

        def on_reply(place: int, answer: Any) -> None:
            nonlocal left
            left -= 1
            answers[place] = answer
            if not isinstance(answer, OssError) and not ended.triggered:
                on_answer(answer)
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
        until_ns: int | None = None,
    ) -> Generator[Any, Any, m.ObjectGot]:
        """Read an object, or its bytes from ``start_bytes`` up to ``end_bytes``. A negative start counts from the end.

        ``until_ns``: as in :meth:`put`.
        """
        requested = m.GetObject(bucket, key, start_bytes, end_bytes, version, conditions)
        got: m.ObjectGot = yield from self._run_operation("get", bucket, self._get(requested, until_ns))
        return got

    def _get(self, requested: m.GetObject, until_ns: int | None) -> Generator[Any, Any, m.ObjectGot]:
        until_ns = self._config.end_ns(self._sim.now, until_ns)
        part_bytes, start = self._config.part, requested.start_bytes
        if start < 0:
            tail: m.ObjectGot = yield from self.query(requested, until_ns)
            return tail
        while True:
            end = start + part_bytes if requested.end_bytes is None else min(requested.end_bytes, start + part_bytes)
            first: m.ObjectGot = yield from self.query(replace(requested, end_bytes=end), until_ns)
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
                with _PartMeter(self._sim, self.load, "get") as count:
                    count(sum_content_bytes(first.content))
                    others = yield from self._send_in_parallel(
                        parts, until_ns, lambda got: count(sum_content_bytes(got.content))
                    )
            except OssError as error:
                if error.code not in (PRECONDITION_FAILED, NO_SUCH_KEY):
                    raise
                # The object was replaced while it was read.
                continue
            return m.ObjectGot(info, concatenate([first.content, *(got.content for got in others)]))

    def head_object(
        self, bucket: str, key: str, version: str = "", conditions: m.Conditions | None = None
    ) -> Generator[Any, Any, m.ObjectInfo]:
        """The metadata of an object, without its content."""
        requested = m.HeadObject(bucket, key, version, conditions)
        info: m.ObjectInfo = yield from self._run_operation("head", bucket, self.query(requested))
        return info

    def copy(
        self, source: tuple[str, str], bucket: str, key: str, version: str = "", conditions: m.Conditions | None = None
    ) -> Generator[Any, Any, m.ObjectInfo]:
        """Copy the object ``source``, given as (bucket, name), to ``key`` in ``bucket``.

        The result has no entity tag and no size if an answer was lost, and both objects were gone before the retry.
        """
        requested = m.CopyObject(bucket, key, *source, version, conditions)
        info: m.ObjectInfo = yield from self._run_operation("copy", bucket, self.query(requested))
        return info

    def delete(self, bucket: str, key: str, version: str = "", conditions: m.Conditions | None = None) -> Steps:
        """Delete an object, or one of its versions. A missing object is not an error."""
        yield from self._run_operation("delete", bucket, self.query(m.DeleteObject(bucket, key, version, conditions)))

    def delete_many(self, bucket: str, keys: Iterable[str]) -> Generator[Any, Any, tuple[str, ...]]:
        """Delete up to 1,000 objects; return an error code for each, which is empty on success."""
        requested = m.DeleteObjects(bucket, tuple(keys))
        deleted: m.ObjectsDeleted = yield from self._run_operation("delete-many", bucket, self.query(requested))
        return deleted.errors

    def list(
        self, bucket: str, prefix: str = "", delimiter: str = "", after: str = "", maximum: int = 1000
    ) -> Generator[Any, Any, m.ObjectsListed]:
        """One page of the objects whose names start with ``prefix``, sorted by name.

        Names with the ``delimiter`` after the prefix are shown as one common prefix. ``after``: the ``next`` of the
        previous page.
        """
        requested = m.ListObjects(bucket, prefix, delimiter, after, maximum)
        listed: m.ObjectsListed = yield from self._run_operation("list", bucket, self.query(requested))
        return listed

    def list_versions(
        self, bucket: str, prefix: str = "", after: str = "", maximum: int = 1000
    ) -> Generator[Any, Any, m.ObjectsListed]:
        """As :meth:`list`, with all versions of each object, the newest first."""
        requested = m.ListVersions(bucket, prefix, after, maximum)
        listed: m.ObjectsListed = yield from self._run_operation("list-versions", bucket, self.query(requested))
        return listed

    # Multipart uploads

    def initiate_upload(self, bucket: str, key: str) -> Generator[Any, Any, str]:
        """Start a multipart upload; returns its id."""
        requested = m.InitiateUpload(bucket, key)
        initiated: m.UploadInitiated = yield from self._run_operation("initiate-upload", bucket, self.query(requested))
        return initiated.upload

    def upload_part(
        self, bucket: str, key: str, upload: str, number: int, content: Content
    ) -> Generator[Any, Any, m.PartInfo]:
        """Upload a part, replacing any existing part with the same number."""
        steps = self.query(m.UploadPart(bucket, key, upload, number, content))
        part: m.PartInfo = yield from self._run_operation("upload-part", bucket, steps, sum_content_bytes(content))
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
        steps = self._complete(bucket, key, upload, tuple(parts), conditions)
        info: m.ObjectInfo = yield from self._run_operation("complete-upload", bucket, steps)
        return info

    def abort_upload(self, bucket: str, key: str, upload: str) -> Steps:
        """Drop an upload and its parts."""
        yield from self._run_operation("abort-upload", bucket, self.query(m.AbortUpload(bucket, key, upload)))

    def list_parts(self, bucket: str, key: str, upload: str) -> Generator[Any, Any, tuple[m.PartInfo, ...]]:
        """Return the parts of an upload, sorted by part number."""
        listed: m.PartsListed = yield from self._run_operation(
            "list-parts", bucket, self.query(m.ListParts(bucket, key, upload))
        )
        return listed.parts

    def list_uploads(self, bucket: str, prefix: str = "") -> Generator[Any, Any, tuple[m.UploadInfo, ...]]:
        """The uploads in progress."""
        listed: m.UploadsListed = yield from self._run_operation(
            "list-uploads", bucket, self.query(m.ListUploads(bucket, prefix))
        )
        return listed.uploads
