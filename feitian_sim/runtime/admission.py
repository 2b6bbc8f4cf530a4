"""Admission control: which of the requests that wait for a server's threads are served, and in which order.

:class:`AdmissionQueue` decides, without a clock. :class:`Admission` puts it in front of a number of threads, and
:func:`make_admission` in front of the RPC handlers of a server that has no threads of its own.

CoDel and adaptive LIFO follow Maurer, "Fail at Scale", ACM Queue 13(8), 2015. That is the form of CoDel for servers: the
slowly rising drop rate of RFC 8289 relies on senders that back off as TCP does.
"""

from collections import deque
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Annotated, Any, Literal, Self

from pydantic import Field, model_validator

from feitian_sim.hardware.resources import open_meter
from feitian_sim.hardware.time_integral import TimeIntegral
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.kernel.settings.types import Duration, StrictModel, WithOwnPolicy, mark_as_text
from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.kuafu.endpoint import Handler

#: Why a request was not served. Only with ``expired`` has the caller given up; the others need an error reply.
Reason = Literal["expired", "predicted", "full", "codel", "policy"]
_NEVER = 1 << 62
#: Sections that checks draw: ones that change the order of service, and ones that reject requests under little load.
REORDERING: tuple[dict[str, Any], ...] = (
    {"order": "lifo", "drop_expired": "never"},
    {"order": "adaptive-lifo", "lifo_after": "5ms"},
)
SHEDDING: tuple[dict[str, Any], ...] = (
    {"max_queue": 1, "drop_expired": "predicted"},
    {"order": "adaptive-lifo", "lifo_after": "5ms", "codel": {"target": "2ms", "interval": "20ms"}},
)
#: The same for a server that has threads only with such a section.
FEW_THREADS = tuple({"threads": 2, **section} for section in (*REORDERING, *SHEDDING))


class CodelConfig(StrictModel):
    """CoDel: a request may wait for ``interval``, but only for ``target`` if it joins a standing queue."""

    target: Duration = Field(
        default=mark_as_text("5ms"),
        gt=0,
        description="Longest wait of a request that joins a standing queue; default 5ms. Source: Maurer, ACM Queue 2015.",
    )
    interval: Duration = Field(
        default=mark_as_text("100ms"),
        gt=0,
        description="A queue that has not been empty for this time is standing; also the longest wait in any other "
        "queue; default 100ms. Source: as target.",
    )

    @model_validator(mode="after")
    def _check_target(self) -> Self:
        if self.target > self.interval:
            raise ValueError("target is longer than interval: shorten target, or set interval to about 20 times target")
        return self


class AdmissionConfig(WithOwnPolicy):
    """How a server treats the requests that wait for its threads."""

    max_queue: int | None = Field(
        default=None,
        ge=0,
        description="Requests that may wait (count), not counting those in service; further ones are rejected; "
        "default no limit. Source: own choice.",
    )
    drop_expired: Literal["never", "passed", "predicted"] = Field(
        default="passed",
        description="Which waiting requests are dropped because of their deadline: none (never), those whose deadline "
        "has passed (passed), or also those that recent service times predict to miss it (predicted: deadline-aware "
        "shedding); default passed. Source: Beyer et al., Site Reliability Engineering, 2016, ch. 22.",
    )
    order: Literal["fifo", "lifo", "adaptive-lifo"] = Field(
        default="fifo",
        description="Which request is served next: the oldest (fifo), the newest (lifo), or the newest only while the "
        "queue is standing (adaptive-lifo); default fifo. Source: Maurer, ACM Queue 2015.",
    )
    lifo_after: Duration = Field(
        default=mark_as_text("100ms"),
        description="With adaptive-lifo, a queue that has not been empty for this time is standing; default 100ms. "
        "Source: CoDel's interval in Maurer, ACM Queue 2015.",
    )
    codel: CodelConfig | None = Field(
        default=None,
        description="Limits the wait with CoDel; {} selects the published values; default off. Source: own choice.",
    )

    @staticmethod
    def get_policy_base() -> type[AdmissionPolicy]:
        """The class that a user's policy extends; it applies in addition to the other keys."""
        return AdmissionPolicy


class HandlerAdmissionConfig(AdmissionConfig):
    """Admission control of a server that otherwise starts every request on arrival."""

    threads: Annotated[int, Acts.CAPACITY] = Field(
        default=64,
        ge=1,
        description="Requests in service at a time (count), each until it is answered; the others wait; default 64. "
        "Source: own choice.",
    )


@dataclass(slots=True, eq=False)
class Waiting[Item]:
    """A request in a queue. Times are simulated nanoseconds since the start of the run."""

    #: The server's own record of the request.
    item: Item
    arrived_ns: int
    #: When its caller gives up.
    deadline_ns: int
    #: A hashable key; requests of one kind have similar service times.
    kind: object = None
    #: When CoDel drops it.
    codel_ns: int = _NEVER


class AdmissionPolicy:
    """Base class of a user's admission policy. Each queue has its own object; it must not change its arguments.

    It is asked only about requests that find no free thread. ``waiting`` is in order of arrival.
    """

    def admit(self, request: Waiting[Any], waiting: Sequence[Waiting[Any]], now_ns: int) -> bool:
        """Return whether an arriving request may join the queue."""
        return True

    def select(self, waiting: Sequence[Waiting[Any]], now_ns: int) -> int | None:
        """Return the index of the next request in ``waiting``, which is not empty; None leaves it to ``order``."""
        return None

    def keep(self, request: Waiting[Any], now_ns: int) -> bool:
        """Return whether the selected request is served. If not, it is rejected and another is selected."""
        return True


class AdmissionQueue[Item]:
    """The requests that found no free thread. Each leaves once: through :meth:`pop`, or by ``drop(item, reason)``.

    There are no timers: waits and deadlines are checked when a request arrives or a thread becomes free.
    """

    def __init__(
        self, config: AdmissionConfig, drop: Callable[[Item, Reason], object], policy: AdmissionPolicy | None = None
    ) -> None:
        self._config = config
        self._drop = drop
        self._policy = policy
        #: In order of arrival. Read-only.
        self.waiting: deque[Waiting[Item]] = deque()
        #: Whether :meth:`observe` has any effect.
        self.predicts = config.drop_expired == "predicted"
        # Otherwise dead requests would fill a bounded queue, stay under newer ones, or make the queue seem standing.
        self._sweeps = config.max_queue is not None or config.order != "fifo" or config.codel is not None
        self._empty_ns = 0
        # Smoothed service time and its mean deviation, by kind.
        self._service_ns: dict[object, tuple[int, int]] = {}

    def __len__(self) -> int:
        return len(self.waiting)

    def __iter__(self) -> Iterator[Item]:
        return (request.item for request in self.waiting)

    def push(self, item: Item, now_ns: int, deadline_ns: int, kind: object = None) -> None:
        """Queue or drop a request. A request that finds a free thread and an empty queue must bypass the queue."""
        config, waiting = self._config, self.waiting
        if not waiting:
            self._empty_ns = now_ns
        elif self._sweeps:
            self._sweep(now_ns)
        request = Waiting(item, now_ns, deadline_ns, kind)
        if (codel := config.codel) is not None:
            request.codel_ns = now_ns + (codel.target if now_ns - self._empty_ns > codel.interval else codel.interval)
        if config.max_queue is not None and len(waiting) >= config.max_queue:
            self._drop(item, "full")
        elif self._policy is not None and not self._policy.admit(request, waiting, now_ns):
            self._drop(item, "policy")
        else:
            waiting.append(request)

    def pop(self, now_ns: int, fits: Callable[[Item], object] | None = None) -> Item | None:
        """Return the request that a free thread serves, after dropping unfit ones; None if none is left.

        With ``fits``, only requests for which it is true are considered; the others keep their places.
        """
        if self._sweeps:
            self._sweep(now_ns)
        while self.waiting:
            among = self.waiting if fits is None else deque(entry for entry in self.waiting if fits(entry.item))
            if not among:
                break
            request = self._take(among, now_ns)
            if fits is not None:
                self.waiting.remove(request)
            reason = self._find_drop_reason(request, now_ns)
            # The last request is served whatever the prediction: the thread would idle, and a prediction that is
            # too high would never be corrected.
            if reason is None and self.predicts and among and self._will_miss(request, now_ns):
                reason = "predicted"
            if reason is None and self._policy is not None and not self._policy.keep(request, now_ns):
                reason = "policy"
            if reason is None:
                return request.item
            self._drop(request.item, reason)
        return None

    def observe(self, service_ns: int, kind: object = None) -> None:
        """Record the time from the start of a request's service to its answer, smoothed as in RFC 6298."""
        mean_ns, deviation_ns = self._service_ns.get(kind, (service_ns, service_ns // 2))
        error_ns = service_ns - mean_ns
        self._service_ns[kind] = mean_ns + error_ns // 8, deviation_ns + (abs(error_ns) - deviation_ns) // 4

    def remove(self, unwanted: Callable[[Item], bool]) -> list[Item]:
        """Remove and return the requests that the server ends for reasons of its own, oldest first."""
        requests = list(self.waiting)
        self.waiting.clear()
        removed: list[Item] = []
        for request in requests:
            if unwanted(request.item):
                removed.append(request.item)
            else:
                self.waiting.append(request)
        return removed

    def _take(self, waiting: deque[Waiting[Item]], now_ns: int) -> Waiting[Item]:
        config = self._config
        if self._policy is not None and (index := self._policy.select(waiting, now_ns)) is not None:
            request = waiting[index]
            del waiting[index]
            return request
        if config.order == "fifo" or (config.order == "adaptive-lifo" and now_ns - self._empty_ns <= config.lifo_after):
            return waiting.popleft()
        return waiting.pop()

    def _sweep(self, now_ns: int) -> None:
        """Drop overdue requests from the old end of the queue."""
        waiting = self.waiting
        while waiting and (reason := self._find_drop_reason(waiting[0], now_ns)) is not None:
            request = waiting.popleft()
            self._drop(request.item, reason)
        if not waiting:
            self._empty_ns = now_ns

    def _find_drop_reason(self, request: Waiting[Item], now_ns: int) -> Reason | None:
        if request.deadline_ns <= now_ns and self._config.drop_expired != "never":
            return "expired"
        return "codel" if request.codel_ns < now_ns else None

    def _will_miss(self, request: Waiting[Item], now_ns: int) -> bool:
        """Whether less time remains than RFC 6298's bound on the service time, plus a margin for the reply.

        An overloaded FIFO queue serves requests that only just pass this test, so the mean would not be enough. The
        server cannot measure the reply's transit time, and reserves a tenth of the time that the request had on arrival.
        """
        mean_ns, deviation_ns = self._service_ns.get(request.kind, (0, 0))
        return (
            request.deadline_ns - now_ns < mean_ns + 4 * deviation_ns + (request.deadline_ns - request.arrived_ns) // 10
        )


class Admission[Item]:
    """``threads`` threads behind an admission queue. Each request gets ``start(item)`` or ``reject(item, reason)``.

    The server calls :meth:`finish` once for each started request. ``meter`` follows the number of busy threads.
    """

    def __init__(
        self,
        sim: Simulation,
        config: AdmissionConfig,
        threads: int,
        start: Callable[[Item], object],
        reject: Callable[[Item, Reason], object],
        meter: TimeIntegral | None = None,
    ) -> None:
        self._sim = sim
        self._threads = threads
        self._start = start
        self.queue = queue_for(sim, config, reject)
        #: Requests in service.
        self.busy = 0
        self._meter = meter

    def submit(self, item: Item, deadline_ns: int, kind: object = None) -> None:
        """Start, queue or reject a request whose caller gives up at the time ``deadline_ns``."""
        if self.busy < self._threads and not self.queue.waiting:
            self._change_busy(1)
            self._start(item)
        else:
            self.queue.push(item, self._sim.now, deadline_ns, kind)

    def finish(self, started_ns: int, kind: object = None) -> None:
        """Free the thread of a request whose service began at ``started_ns``, and start the next request."""
        queue, now_ns = self.queue, self._sim.now
        self._change_busy(-1)
        if queue.predicts:
            queue.observe(now_ns - started_ns, kind)
        while queue.waiting and self.busy < self._threads and (item := queue.pop(now_ns)) is not None:
            self._change_busy(1)
            self._start(item)

    def _change_busy(self, by: int) -> None:
        self.busy += by
        if self._meter is not None:
            self._meter.change(by)


def queue_for[Item](
    sim: Simulation, config: AdmissionConfig, drop: Callable[[Item, Reason], object]
) -> AdmissionQueue[Item]:
    """Return a server's queue, with a new object of the user's policy if ``config`` names one."""
    return AdmissionQueue(config, drop, config.create_own_policy())


class HandlerAdmission:
    """A decorator that makes RPC handlers share ``config.threads`` threads.

    A call holds its thread until it is answered, so do not decorate long polls, or calls that other decorated calls wait
    for. ``reject(call)`` must answer with the service's error for overload. With a ``resource_type`` (see
    :mod:`feitian_sim.hardware.utilization`), the threads are a candidate for the busiest resource.
    """

    def __init__(
        self, endpoint: Endpoint, config: HandlerAdmissionConfig, reject: Handler, resource_type: str = ""
    ) -> None:
        self._endpoint = endpoint
        self._reject = reject
        meter = None
        if resource_type:
            name = endpoint.address.removeprefix("tcp://")
            meter = open_meter(endpoint.sim, resource_type, name, config.threads, endpoint.owner)
        self._threads = Admission(endpoint.sim, config, config.threads, self._start, self._drop, meter)
        #: The calls that hold a thread, and since when.
        self.in_service: dict[IncomingCall, int] = {}

    def __call__(self, handler: Handler) -> Handler:
        """Return the handler to register in place of ``handler``."""
        return partial(self.submit, handler)

    def submit(self, handler: Handler, call: IncomingCall) -> None:
        """Start, queue or reject a call."""
        self._threads.submit((handler, call), call.deadline_ns, self.classify_call(call))

    def classify_call(self, call: IncomingCall) -> object:
        """Return a key that calls with similar service times share."""
        return type(call.message)

    def release(self, call: IncomingCall) -> None:
        """Free a call's thread in a separate event, so that no handler runs inside another that is answering."""
        call.on_answer = None
        self._endpoint.owner.call_later(0, self._threads.finish, self.in_service.pop(call), self.classify_call(call))

    def _start(self, item: tuple[Handler, IncomingCall]) -> None:
        handler, call = item
        self.in_service[call] = self._endpoint.now_ns
        call.on_answer = partial(self.release, call)
        handler(call)

    def _drop(self, item: tuple[Handler, IncomingCall], reason: Reason) -> None:
        call = item[1]
        call.shed()
        if reason == "expired":
            call.expire()
        else:
            self._reject(call)
        self._endpoint.allow_again(call)


def make_admission(
    endpoint: Endpoint, config: HandlerAdmissionConfig | None, reject: Handler, resource_type: str = ""
) -> Callable[[Handler], Handler]:
    """Return a :class:`HandlerAdmission`; without a config, a decorator that does nothing."""
    return (lambda handler: handler) if config is None else HandlerAdmission(endpoint, config, reject, resource_type)
