"""Messages of OSS: requests of clients and their answers. Any request may be answered with :class:`Rejected`."""

from feitian_sim.kernel import record
from feitian_sim.services.oss.content import Content, sum_content_bytes
from feitian_sim.services.oss.object_rows import Versioning

#: Headers of a request or answer, and what a list has for each entry beside its name.
_HEAD_BYTES = 512
_ENTRY_BYTES = 200
#: Parts of one upload.
MAX_PARTS = 10_000


@record
class RequestId:
    """Identifies a write in all its attempts, at any server. ``date_ns``: when it was made, by the client's wall clock.

    The index remembers the outcome of a request for a limited time, and rejects a later attempt by its date.
    """

    name: str
    date_ns: int | None = None


#: A write that is not deduplicated across servers.
NO_REQUEST = RequestId("")


@record
class Conditions:
    """Preconditions of a request; if one fails, the request has no effect.

    ``if_match`` and ``if_none_match`` are entity tags, where ``*`` matches any object.
    """

    #: The object must be this one.
    if_match: str = ""
    #: It must not be this one.
    if_none_match: str = ""
    #: It must have been written after, or not after, this instant.
    if_modified_since_ns: int | None = None
    if_unmodified_since_ns: int | None = None


# Buckets


@record
class CreateBucket:
    """Client to server: create a bucket."""

    bucket: str
    versioning: Versioning = ""
    request: RequestId = NO_REQUEST


@record
class DeleteBucket:
    """Client to server: delete a bucket that has no objects and no uploads."""

    bucket: str


@record
class SetVersioning:
    """Client to server: enable or suspend versioning for a bucket."""

    bucket: str
    versioning: Versioning
    request: RequestId = NO_REQUEST


@record
class ListBuckets:
    """Client to server: list the buckets."""


@record
class BucketInfo:
    """Metadata of one bucket in a bucket listing."""

    name: str
    versioning: Versioning
    created_ns: int


@record
class BucketsListed:
    """Answer to :class:`ListBuckets`: the buckets, sorted by name."""

    buckets: tuple[BucketInfo, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEAD_BYTES + _ENTRY_BYTES * len(self.buckets)


# Objects


@record
class PutObject:
    """Client to server: write an object."""

    bucket: str
    key: str
    content: Content
    conditions: Conditions | None = None
    request: RequestId = NO_REQUEST
    #: See :mod:`feitian_sim.kuafu.call`.
    has_idle_timeout: bool = False

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEAD_BYTES + sum_content_bytes(self.content)


@record
class GetObject:
    """Client to server: read an object, or its bytes from ``start_bytes`` up to ``end_bytes`` (None: the end).

    A negative ``start_bytes`` counts from the end of the object.
    """

    bucket: str
    key: str
    start_bytes: int = 0
    end_bytes: int | None = None
    version: str = ""
    conditions: Conditions | None = None
    #: See :mod:`feitian_sim.kuafu.call`.
    has_idle_timeout: bool = False


@record
class HeadObject:
    """Client to server: read the metadata of an object."""

    bucket: str
    key: str
    version: str = ""
    conditions: Conditions | None = None


@record
class ObjectInfo:
    """Metadata of an object, or of one of its versions."""

    key: str
    etag: str
    size_bytes: int
    #: When it was written.
    created_ns: int
    version: str
    is_latest: bool = True
    #: Whether it is a delete marker.
    is_marker: bool = False


@record
class ObjectGot:
    """Answer to :class:`GetObject`: the object's metadata, and its content or the requested byte range."""

    info: ObjectInfo
    content: Content

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEAD_BYTES + sum_content_bytes(self.content)


@record
class DeleteObject:
    """Client to server: delete an object, or only one of its versions."""

    bucket: str
    key: str
    version: str = ""
    conditions: Conditions | None = None
    request: RequestId = NO_REQUEST


@record
class DeleteObjects:
    """Client to server: delete these objects."""

    bucket: str
    keys: tuple[str, ...]
    request: RequestId = NO_REQUEST

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEAD_BYTES + sum([len(key.encode()) for key in self.keys])


@record
class ObjectsDeleted:
    """Answer to :class:`DeleteObjects`: for each object an error code, empty if it is deleted."""

    errors: tuple[str, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEAD_BYTES + sum(1 + len(error) for error in self.errors)


@record
class CopyObject:
    """Client to server: write an object with the content of another one."""

    bucket: str
    key: str
    source_bucket: str
    source_key: str
    source_version: str = ""
    #: For the source.
    conditions: Conditions | None = None
    request: RequestId = NO_REQUEST


@record
class ListObjects:
    """Client to server: list at most ``maximum`` objects whose names start with ``prefix`` and follow ``after``.

    Names that contain the ``delimiter`` after the prefix are grouped into one common prefix, which ends with the
    delimiter.
    """

    bucket: str
    prefix: str = ""
    delimiter: str = ""
    after: str = ""
    maximum: int = 1000


@record
class ListVersions:
    """Client to server: list like :class:`ListObjects`, but with all versions of each object.

    ``maximum`` counts objects, not versions.
    """

    bucket: str
    prefix: str = ""
    after: str = ""
    maximum: int = 1000


@record
class ObjectsListed:
    """One page of objects and common prefixes, sorted by name.

    ``next``: the value to pass as ``after`` for the next page; empty on the last page.
    """

    objects: tuple[ObjectInfo, ...]
    prefixes: tuple[str, ...]
    next: str

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        names = sum([len(info.key) for info in self.objects]) + sum(map(len, self.prefixes))
        return _HEAD_BYTES + names + _ENTRY_BYTES * (len(self.objects) + len(self.prefixes))


# Multipart uploads


@record
class InitiateUpload:
    """Client to server: start a multipart upload."""

    bucket: str
    key: str
    request: RequestId = NO_REQUEST


@record
class UploadInitiated:
    """Answer to :class:`InitiateUpload`: the upload id to use in later requests."""

    upload: str


@record
class UploadPart:
    """Client to server: upload a part, replacing any existing part with the same number."""

    bucket: str
    key: str
    upload: str
    number: int
    content: Content
    request: RequestId = NO_REQUEST
    #: See :mod:`feitian_sim.kuafu.call`.
    has_idle_timeout: bool = False

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEAD_BYTES + sum_content_bytes(self.content)


@record
class PartInfo:
    """Metadata of one part of a multipart upload."""

    number: int
    etag: str
    size_bytes: int = 0


@record
class CompleteUpload:
    """Client to server: assemble the object from ``parts``, (number, entity tag) pairs in ascending order."""

    bucket: str
    key: str
    upload: str
    parts: tuple[tuple[int, str], ...]
    conditions: Conditions | None = None
    request: RequestId = NO_REQUEST

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEAD_BYTES + _ENTRY_BYTES * len(self.parts)


@record
class AbortUpload:
    """Client to server: drop an upload and all its parts."""

    bucket: str
    key: str
    upload: str


@record
class ListParts:
    """Client to server: list the parts of an upload."""

    bucket: str
    key: str
    upload: str


@record
class PartsListed:
    """Answer to :class:`ListParts`: the parts, sorted by part number."""

    parts: tuple[PartInfo, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEAD_BYTES + _ENTRY_BYTES * len(self.parts)


@record
class ListUploads:
    """Client to server: list the uploads in progress of objects whose names start with ``prefix``."""

    bucket: str
    prefix: str = ""
    maximum: int = 1000


@record
class UploadInfo:
    """Metadata of a multipart upload in progress."""

    key: str
    upload: str
    initiated_ns: int


@record
class UploadsListed:
    """Answer to :class:`ListUploads`: the uploads, sorted by object name."""

    uploads: tuple[UploadInfo, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEAD_BYTES + _ENTRY_BYTES * len(self.uploads)


# Answers to any request


@record
class Done:
    """The request was executed."""


@record
class Rejected:
    """The request has failed. ``code``: one of :mod:`.errors`."""

    code: str
    text: str


def list_error_codes(answer: object) -> tuple[str, ...]:
    """The error codes in an answer of OSS; none for any other answer."""
    if isinstance(answer, ObjectsDeleted):
        return tuple(filter(None, answer.errors))
    return (answer.code,) if isinstance(answer, Rejected) else ()
