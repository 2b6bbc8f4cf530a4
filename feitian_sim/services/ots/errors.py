"""Errors of OTS, with the codes that users of the real service know.

Source of codes and texts: Alibaba Cloud, Tablestore, "Error codes" (alibabacloud.com/help/doc-detail/27300.htm).
"""

from feitian_sim.runtime.service_error import ServiceError

PARAMETER_INVALID = "OTSParameterInvalid"
#: The values of a key do not fit the table's key columns.
INVALID_KEY = "OTSInvalidPK"
#: There is no such table, or it exists already.
NOT_EXIST = "OTSObjectNotExist"
ALREADY_EXIST = "OTSObjectAlreadyExist"
#: A deleted table of this name still has rows.
TABLE_NOT_READY = "OTSTableNotReady"
#: The instance has as many tables as it may.
QUOTA_EXHAUSTED = "OTSQuotaExhausted"
NO_PERMISSION = "OTSNoPermissionAccess"
#: No worker has answered in time. Whether a write was done is not known.
TIMEOUT = "OTSTimeout"
#: The worker's admission policy has rejected the last attempt.
SERVER_BUSY = "OTSServerBusy"
#: The client's circuit breaker is open: the request was never sent.
SERVER_UNAVAILABLE = "OTSServerUnavailable"
#: The write is older than the outcomes that its partition remembers. Whether an earlier attempt was done is not known.
TOO_OLD = "OTSRequestTimeout"
#: Errors that may pass. An attempt of a write may have taken effect.
TRANSIENT = (TIMEOUT, SERVER_BUSY, SERVER_UNAVAILABLE, TOO_OLD)


class OtsError(ServiceError):
    """Error of an operation on a table."""
