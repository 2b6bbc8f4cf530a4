"""Messages of ACE: between users, routers, instances of applications, and control servers."""

from feitian_sim.kernel import record
from feitian_sim.services.ace.errors import OK

#: Size of a request with its headers, and of a response without its page. Source: HTTP Archive, a few hundred bytes each.
_REQUEST_BYTES = 700
_HEADER_BYTES = 400


@record
class Visit:
    """User to router: request a page. ``cookie``: the instance that served this visitor before."""

    application: str
    page: str
    request: str
    item: int = 0
    user: int = 0
    cookie: str = ""

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _REQUEST_BYTES


@record
class Answer:
    """Router to user: the page, or an error. ``tries``: instances that got the request; ``via``: the router."""

    status: int
    version: str = ""
    cookie: str = ""
    tries: int = 0
    size_bytes: int = 0
    via: str = ""

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + self.size_bytes


# Routers and instances


@record
class Serve:
    """Router to instance: execute the page of this request."""

    visit: Visit

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _REQUEST_BYTES


@record
class Page:
    """Instance to router: the page, or an error status. With 503 the instance has not started the request."""

    status: int
    version: str
    size_bytes: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + self.size_bytes


@record
class Closed:
    """Instance to router: the instance is stopping and has not started this request."""


@record
class Check:
    """Router to instance: health check."""

    application: str


@record
class Checked:
    """Instance to router: whether the instance is healthy."""

    is_healthy: bool


@record
class ReadCpuTime:
    """Router to instance: a scrape of its CPU time, for the autoscaler. It needs no thread of the application."""

    application: str


@record
class CpuTime:
    """Instance to router: its CPU time from its boot until ``sampled_ns``."""

    busy_ns: int
    sampled_ns: int


# The control server


@record
class Started:
    """Instance to control server: this boot of the instance is now serving at this address."""

    application: str
    instance: str
    boot: int
    address: str


@record
class TargetReport:
    """A router's health and load report for one VM. Counts cover the time since the previous report."""

    address: str
    is_healthy: bool
    in_flight: int
    requests: int
    errors: int
    #: CPU utilisation of the instance, in a window that ends at ``measured_ns``; both are 0 without a measurement.
    busy_ratio: float
    measured_ns: int


@record
class PoolReport:
    """A router's report on an application."""

    application: str
    #: Requests without an answer: the mean over ``scale.metric_window``, or the count with ``scale.immediate``.
    in_flight: float
    #: Rate of requests answered in the last report interval.
    requests_per_s: float
    targets: tuple[TargetReport, ...]


@record
class Report:
    """Router to control server: load and health of all applications."""

    router: str
    pools: tuple[PoolReport, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 64 + sum([64 + 32 * len(pool.targets) for pool in self.pools])


@record
class ReleaseVersion:
    """Developer to control server: release a version. The reply is :class:`Done` or an :class:`Answer` 404."""

    application: str
    version: str
    token: str = ""


@record
class Done:
    """Reply from the control server: the request has been recorded durably."""


# The operator


@record
class DrainRouter:
    """Operator to router: deregister, and reply when all in-flight requests have ended.

    ``returns_to_service``: register again instead.
    """

    returns_to_service: bool = False
    #: The fencing token of an elected operator; 0 for any other.
    epoch: int = 0


def list_error_codes(answer: object) -> tuple[str, ...]:
    """The error codes in an answer of ACE; none for any other answer."""
    return (str(answer.status),) if isinstance(answer, Answer | Page) and answer.status != OK else ()
