"""Errors of ECS, with the codes that users of the real service know.

Source of codes and texts: Alibaba Cloud, ECS, "API error center" (error-center.alibabacloud.com/status/product/Ecs).
"""

from feitian_sim.runtime.service_error import ServiceError

#: No host has room for the instance, or its flavour is too large for any host.
NO_STOCK = "OperationDenied.NoStock"
NO_FLAVOUR = "InvalidInstanceType.NotFound"
NO_IMAGE = "InvalidImageId.NotFound"
NO_INSTANCE = "InvalidInstanceId.NotFound"
NO_DISK = "InvalidDiskId.NotFound"
NO_SNAPSHOT = "InvalidSnapshotId.NotFound"
NO_HOST = "InvalidDedicatedHostId.NotFound"
QUOTA = "QuotaExceed.ElasticQuota"
#: A disk smaller than its snapshot, or not in whole GiB.
DISK_SIZE = "InvalidDiskSize.TooSmall"
INSTANCE_STATUS = "IncorrectInstanceStatus"
DISK_STATUS = "IncorrectDiskStatus"
#: A migration to the host on which the instance runs.
SAME_HOST = "InvalidParameter.SameHost"
PARAMETER = "InvalidParameter"
FORBIDDEN = "Forbidden.RAM"
#: The master is overloaded, or the client's circuit breaker is open: nothing was done.
THROTTLING = "Throttling"
#: No master answered in time. Whether the request was executed is unknown.
TIMEOUT = "RequestTimeout"

#: The codes that servers return. Clients generate the others, also for a call that the guard denies.
SERVER_ERRORS = (
    NO_STOCK, NO_FLAVOUR, NO_IMAGE, NO_INSTANCE, NO_DISK, NO_SNAPSHOT, NO_HOST, QUOTA, DISK_SIZE, INSTANCE_STATUS,
    DISK_STATUS, SAME_HOST, PARAMETER, THROTTLING,
)  # fmt: skip


class EcsError(ServiceError):
    """Error of a request to ECS."""
