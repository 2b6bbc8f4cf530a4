"""Invalid requests to OSS.

The fixture is a bucket with two objects and an unfinished upload of two small parts. Versioning is enabled after the
first object is written, and that object is then deleted. So it has one unversioned version and a delete marker.
"""

from collections.abc import Callable, Generator, Iterator
from typing import Any

from feitian_sim.kernel import Steps
from feitian_sim.services.oss import errors
from feitian_sim.services.oss import messages as m
from feitian_sim.services.oss.content import compute_etag, create_content
from feitian_sim.services.oss.errors import OssError
from feitian_sim.services.oss.loads.object_history import delete_all
from feitian_sim.services.oss.wiring import OssCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.invalid_requests.tenant import (
    OVERTAKEN,
    InvalidRequest,
    Tenant,
    build_invalid_request,
    catch_error,
)

_SIZE_BYTES = 1000
_RIGHT, _WRONG = create_content("right", _SIZE_BYTES), create_content("wrong", _SIZE_BYTES)
_ETAG = compute_etag(_RIGHT)
_DELETED, _THERE, _UPLOADED = "deleted", "there", "uploaded"
#: The id of a version that was written while the bucket kept none.
_UNVERSIONED = "null"


class OssTenant(Tenant):
    """Tenant that sends invalid requests to OSS."""

    undecided = (*errors.UNCERTAIN, errors.SERVICE_UNAVAILABLE, errors.OPERATION_ABORTED, errors.ACCESS_DENIED)

    def __init__(self, context: LoadContext, name: str) -> None:
        super().__init__(context, name)
        self._cell = cell = context.cell(OssCell)
        machine = context.client_machine(0)
        self._client = cell.client(machine, name, name)
        self._operator = cell.client(machine, f"{name}-operator", name, context.identities.issue_for_operator())
        self._buckets: list[str] = []

    def call_when_ready(self, then: Callable[[], object]) -> None:
        """See :class:`Tenant`."""
        self._cell.when_ready(then)

    def _create_bucket(self) -> Generator[Any, Any, str]:
        self._buckets.append(bucket := self.allocate_name())
        yield from self._client.create_bucket(bucket)
        return bucket

    def make(self) -> Generator[Any, Any, str]:
        """Create the fixture; see :class:`Tenant`.

        Each attempt uses a new bucket, since a failed write may still take effect later.
        """
        client = self._client
        self._bucket = bucket = yield from self._create_bucket()
        yield from client.put(bucket, _DELETED, _RIGHT)
        yield from client.set_versioning(bucket, "Enabled")
        yield from client.delete(bucket, _DELETED)
        there = yield from client.put(bucket, _THERE, _RIGHT)
        self._expires_ns = self.sim.now + self._cell.config.space.abort_uploads_after
        self._upload = yield from client.initiate_upload(bucket, _UPLOADED)
        for number in (1, 2):
            yield from client.upload_part(bucket, _UPLOADED, self._upload, number, _RIGHT)
        self._marker = (yield from client.list_versions(bucket)).objects[0].version
        versions = [(_DELETED, self._marker, ""), (_DELETED, _UNVERSIONED, _ETAG), (_THERE, there.version, _ETAG)]
        return str((["Enabled"], versions, [(1, _ETAG), (2, _ETAG)], _RIGHT))

    def read(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        client, bucket = self._client, self._bucket
        buckets = yield from client.list_buckets()
        listed = yield from client.list_versions(bucket)
        parts = [(1, _ETAG), (2, _ETAG)]
        try:
            parts = [(part.number, part.etag) for part in (yield from client.list_parts(bucket, _UPLOADED, self._upload))]
        except OssError as error:
            if not self._has_expired(error):
                raise
        got = yield from client.get(bucket, _THERE)
        versioning = [info.versioning for info in buckets if info.name == bucket]
        versions = [(info.key, info.version, info.etag) for info in listed.objects]
        return str((versioning, versions, parts, got.content))

    def _has_expired(self, error: OssError) -> bool:
        """Whether the error says that the fixture's upload is gone, at an age at which the service aborts it."""
        return error.code == errors.NO_SUCH_UPLOAD and self.sim.now >= self._expires_ns

    def _query(self, message: object) -> Steps:
        try:
            yield from self._client.query(message)
        except OssError as error:
            raise OssError(OVERTAKEN) if self._has_expired(error) else error from None

    def remove(self) -> Steps:
        """Delete all buckets that this tenant created, so that OSS has to reclaim their space."""
        for bucket in self._buckets:
            yield from delete_all(self.sim, self._client, bucket, has_versions=True)

    def list_requests(self) -> Iterator[InvalidRequest]:
        """See :class:`Tenant`."""
        bucket, upload = self._bucket, (self._bucket, _UPLOADED, self._upload)
        there, first, second = (bucket, _THERE), (1, _ETAG), (2, _ETAG)
        any_object, another = m.Conditions(if_none_match="*"), m.Conditions(if_match=compute_etag(_WRONG))
        table: dict[str, dict[str, object]] = {
            errors.BUCKET_ALREADY_EXISTS: {"create a bucket that exists": m.CreateBucket(bucket)},
            errors.BUCKET_NOT_EMPTY: {"delete a bucket with objects": m.DeleteBucket(bucket)},
            errors.INVALID_BUCKET_NAME: {"create a bucket with capitals": m.CreateBucket("Capitals")},
            errors.NO_SUCH_BUCKET: {"write to a missing bucket": m.PutObject(f"{bucket}-missing", _THERE, _WRONG)},
            errors.INVALID_OBJECT_NAME: {
                "write an object whose name begins with /": m.PutObject(bucket, "/name", _WRONG),
                "read an object with too long a name": m.GetObject(bucket, "n" * 3000),
                "delete an object without a name": m.DeleteObject(bucket, ""),
            },
            errors.INVALID_ARGUMENT: {
                "switch versioning off": m.SetVersioning(bucket, ""),
                "list no objects": m.ListObjects(bucket, maximum=0),
                "list no uploads": m.ListUploads(bucket, maximum=0),
                "upload the part 0": m.UploadPart(*upload, 0, _WRONG),
            },
            errors.NO_SUCH_KEY: {"copy a deleted object": m.CopyObject(*there, bucket, _DELETED)},
            errors.NO_SUCH_VERSION: {"read a missing version": m.GetObject(*there, version="missing")},
            errors.METHOD_NOT_ALLOWED: {"read a delete marker": m.GetObject(bucket, _DELETED, version=self._marker)},
            errors.INVALID_RANGE: {"read behind the end": m.GetObject(*there, _SIZE_BYTES)},
            errors.NOT_MODIFIED: {"read an object unless it exists": m.GetObject(*there, conditions=any_object)},
            errors.PRECONDITION_FAILED: {
                "write an object unless it exists": m.PutObject(*there, _WRONG, any_object),
                "delete an object if it is another": m.DeleteObject(*there, conditions=another),
            },
            errors.NO_SUCH_UPLOAD: {"upload a part under another name": m.UploadPart(*there, self._upload, 1, _WRONG)},
            errors.INVALID_PART: {"complete with another part": m.CompleteUpload(*upload, ((1, compute_etag(_WRONG)),))},
            errors.INVALID_PART_ORDER: {"complete in the wrong order": m.CompleteUpload(*upload, (second, first))},
        }
        if self._cell.config.min_part_size > _SIZE_BYTES:
            table[errors.ENTITY_TOO_SMALL] = {"complete with a small part": m.CompleteUpload(*upload, (first, second))}
        for expected, messages in table.items():
            yield from (build_invalid_request(name, expected, self._query, message) for name, message in messages.items())
        yield build_invalid_request(
            "write without the right", errors.ACCESS_DENIED, self._operator.query, m.PutObject(*there, _WRONG)
        )
        gone = f"{errors.OPERATION_ABORTED} {errors.NO_SUCH_BUCKET}"
        yield build_invalid_request("write to a bucket that is being deleted", gone, self._write_while_deleted)

    def _write_while_deleted(self) -> Steps:
        """Write to a bucket while it is being deleted; the write and the deletion must not both succeed."""
        bucket = yield from self._create_bucket()
        deletion = self.sim.process(catch_error(self._client.delete_bucket(bucket)))
        yield self.sim.timeout(self._cell.config.bucket_cache_ttl // 2)
        yield from self._client.put(bucket, _THERE, _WRONG)
        if (yield deletion) is not None:
            raise OssError(OVERTAKEN)
