"""Errors of OSS, with the codes that users of the real service know.

Source of the codes: Alibaba Cloud, Object Storage Service, "Error codes" (alibabacloud.com/help/doc-detail/32005.html).
"""

from feitian_sim.runtime.service_error import ServiceError

ACCESS_DENIED = "AccessDenied"
BUCKET_ALREADY_EXISTS = "BucketAlreadyExists"
BUCKET_NOT_EMPTY = "BucketNotEmpty"
ENTITY_TOO_LARGE = "EntityTooLarge"
ENTITY_TOO_SMALL = "EntityTooSmall"
INVALID_ARGUMENT = "InvalidArgument"
INVALID_BUCKET_NAME = "InvalidBucketName"
INVALID_OBJECT_NAME = "InvalidObjectName"
INVALID_PART = "InvalidPart"
INVALID_PART_ORDER = "InvalidPartOrder"
INVALID_RANGE = "InvalidRange"
#: A delete marker cannot be read.
METHOD_NOT_ALLOWED = "MethodNotAllowed"
NO_SUCH_BUCKET = "NoSuchBucket"
NO_SUCH_KEY = "NoSuchKey"
NO_SUCH_UPLOAD = "NoSuchUpload"
NO_SUCH_VERSION = "NoSuchVersion"
#: The answer to If-None-Match, if the object is the one that the client has.
NOT_MODIFIED = "NotModified"
PRECONDITION_FAILED = "PreconditionFailed"
#: The service could not execute the request; a write may have taken effect.
INTERNAL_ERROR = "InternalError"
#: A conflicting change is in progress: nothing was done.
OPERATION_ABORTED = "OperationAborted"
#: The client got no answer: a write may have taken effect.
REQUEST_TIMEOUT = "RequestTimeout"
#: The request is older than the outcomes that the index remembers: an earlier attempt may have taken effect.
REQUEST_TOO_OLD = "RequestTimeTooSkewed"
#: No server could be reached, the servers are overloaded, or the client's circuit breaker is open: nothing was done.
SERVICE_UNAVAILABLE = "ServiceUnavailable"

#: After these errors a write may have taken effect, or may do so later.
UNCERTAIN = (INTERNAL_ERROR, REQUEST_TIMEOUT, REQUEST_TOO_OLD)

#: The codes that servers return, except to a request that is too old. Clients generate the others, also for a call that
#: the guard denies.
SERVER_ERRORS = (
    BUCKET_ALREADY_EXISTS, BUCKET_NOT_EMPTY, ENTITY_TOO_SMALL, INVALID_ARGUMENT, INVALID_BUCKET_NAME,
    INVALID_OBJECT_NAME, INVALID_PART, INVALID_PART_ORDER, INVALID_RANGE, METHOD_NOT_ALLOWED, NO_SUCH_BUCKET, NO_SUCH_KEY,
    NO_SUCH_UPLOAD, NO_SUCH_VERSION, NOT_MODIFIED, PRECONDITION_FAILED, INTERNAL_ERROR, OPERATION_ABORTED,
    SERVICE_UNAVAILABLE,
)  # fmt: skip


class OssError(ServiceError):
    """A request to OSS has failed."""
