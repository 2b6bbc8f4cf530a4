"""Facts about web applications."""

from feitian_sim.kernel import Fact, fact


@fact("ace.page", canonical=False)
class PageEnded(Fact):
    """A user's page request has ended.

    ``op``: the page. ``error``: the HTTP error status, or the reason why no response arrived; empty on success.
    ``tries``: the number of instances that received the request.
    """

    load: str
    application: str
    op: str
    start_ns: int
    error: str
    version: str
    tries: int

    def find_served_load(self) -> str:
        """Return the load, unless there was an error."""
        return "" if self.error else self.load


@fact("ace.instance_requested")
class InstanceRequested(Fact):
    """The control server has requested another instance. ``maximum``: the maximum number of instances at a time."""

    application: str
    instance: str
    version: str
    maximum: int


@fact("ace.instance_serving")
class InstanceServing(Fact):
    """An instance has booted, and its application serves. ``start_ns``: when it was requested."""

    application: str
    instance: str
    version: str
    start_ns: int


@fact("ace.instance_leaving")
class InstanceLeaving(Fact):
    """An instance starts to drain: routers send it no more requests, then it is stopped."""

    application: str
    instance: str
    version: str
    reason: str


@fact("ace.instance_gone")
class InstanceGone(Fact):
    """An instance is deleted."""

    application: str
    instance: str
    version: str


@fact("ace.instance_rejected", canonical=False)
class InstanceRejected(Fact):
    """ECS rejected the request for an instance. It is retried; only the first rejection is emitted."""

    application: str
    instance: str
    text: str


@fact("ace.scaled")
class Scaled(Fact):
    """The desired number of an application's instances has changed, by autoscaling or by its configuration."""

    application: str
    before: int
    after: int


@fact("ace.release_started")
class ReleaseStarted(Fact):
    """The release of a new version has started."""

    application: str
    version: str
    before: str


@fact("ace.release_ended")
class ReleaseEnded(Fact):
    """A release has ended: ``outcome`` is ``done``, ``rolled-back``, or ``replaced`` by another release.

    ``reason``: what was wrong with the version.
    """

    application: str
    version: str
    start_ns: int
    outcome: str
    reason: str


@fact("ace.sampled", canonical=False)
class Sampled(Fact):
    """Sample of how many instances of an application version are starting, healthy, unhealthy or draining."""

    application: str
    version: str
    starting: int
    healthy: int
    unhealthy: int
    leaving: int


@fact("ace.instance_still_leaving", canonical=False, detail=True)
class InstanceStillLeaving(Fact):
    """A new control server has found an instance marked as draining in the stored record.

    The previous server may have died before it learned that this mark was durable.
    """

    application: str
    instance: str


@fact("ace.page_requested", canonical=False, detail=True)
class PageRequested(Fact):
    """A user has requested the page ``op`` of the application ``key``.

    The request must end by ``until_ns``. ``writes``: whether the page has side effects.
    """

    request: str
    key: str
    op: str
    writes: bool
    until_ns: int


@fact("ace.ended", canonical=False, detail=True)
class RequestEnded(Fact):
    """The request has ended for its user. ``error``: as in ``ace.page``; ``via``: the machine of the router that has
    answered."""

    request: str
    error: str
    via: str


@fact("ace.page_started", canonical=False, detail=True)
class PageStarted(Fact):
    """An instance has started to execute a page request. ``writes``: whether the page has side effects."""

    address: str
    request: str
    writes: bool


@fact("ace.page_finished", canonical=False, detail=True)
class PageFinished(Fact):
    """An instance has finished executing a page, with or without success."""

    address: str
    request: str


@fact("ace.closed", canonical=False, detail=True)
class InstanceClosed(Fact):
    """An instance may be stopped: it has answered its in-flight requests, or its drain has timed out."""

    address: str
    waited_ns: int
    max_ns: int


@fact("ace.checked", canonical=False, detail=True)
class HealthChecked(Fact):
    """A router has health-checked an instance.

    After ``fall`` consecutive failures, the router must send no requests to the instance until ``rise`` checks have
    passed. ``is_used``: whether the router counts the instance as healthy after this check. ``busy_ratio``: the
    CPU utilisation that it reports for the instance.
    """

    router: str
    address: str
    ok: bool
    rise: int
    fall: int
    is_used: bool = True
    busy_ratio: float = 0.0


@fact("ace.pool_listed", canonical=False, detail=True)
class PoolListed(Fact):
    """The space-separated addresses of an application's instances that a router has loaded from Nuwa.

    It is emitted when the router starts, and then every ``interval_ns`` by the router's own timer. ``check_ns``: the
    interval of health checks plus their timeout.
    """

    router: str
    application: str
    addresses: str
    interval_ns: int
    check_ns: int


@fact("ace.sent", canonical=False, detail=True)
class RequestSent(Fact):
    """A router has sent a request to an instance.

    ``in_flight``: the router's count of requests in flight to that instance, including this request.
    """

    router: str
    address: str
    request: str
    in_flight: int


@fact("ace.returned", canonical=False, detail=True)
class RequestReturned(Fact):
    """A router's call to an instance has ended, with an answer or an error."""

    router: str
    address: str
