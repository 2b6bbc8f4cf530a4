"""Calls to services (K1, K5): by name or address, with load balancing, and retries where they are allowed.

A :class:`NameResolver` supplies the servers of each service and every change. Known servers are used at once; a call made
before they are known waits. Each call keeps one deadline through all its attempts.

Retries: a call that certainly did not run (``refused``, ``unavailable``) may always be retried. A call whose outcome is
unknown (``reset``) is retried on another server if it is idempotent. Any other call goes to the same server again under
the same request id, and the server's reply table (:mod:`.reply_table`) ensures that it runs at most once. The outcome of
an attempt that has timed out is unknown too. The :mod:`.client_policy` decides whether and when to retry.
"""

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cache, partial
from typing import Any, Protocol

from feitian_sim.kernel import Owner, Stream
from feitian_sim.kuafu.address import NUWA, ServiceName
from feitian_sim.kuafu.call import CallError, ErrorKind, Once, PendingCall
from feitian_sim.kuafu.client import CallFuture
from feitian_sim.kuafu.client_policy import FAIL_FAST_NS, ClientPolicyConfig
from feitian_sim.kuafu.config import RetryConfig
from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.kuafu.load_balancing import BalanceName, Balancer
from feitian_sim.kuafu.method_stats import ServiceCounters

Replied = Callable[[Any], object]
Failed = Callable[[CallError], object]

#: Errors after which the server certainly has not executed the call.
NOT_RUN: tuple[ErrorKind, ...] = ("refused", "unavailable")
#: Errors after which it is unknown whether the server has executed the call.
UNKNOWN: tuple[ErrorKind, ...] = ("reset", "deadline")

_DEFAULT_RETRY = cache(RetryConfig)


class NameResolver(Protocol):
    """Resolves the service names of a cell (cluster) to server addresses."""

    @property
    def cell(self) -> str:
        """The name of the cell (cluster) whose services are resolved."""
        ...

    def follow(self, service: str, reported: Callable[[tuple[str, ...]], object], owner: Owner | None = None) -> None:
        """Call ``reported(addresses)`` with the addresses known now, if any, and on each change until ``owner`` dies."""
        ...


class ServiceAddresses:
    """The resolved server addresses of a service, and the calls waiting for the first resolution."""

    __slots__ = ("addresses", "known", "waiting")

    def __init__(self) -> None:
        self.addresses: tuple[str, ...] = ()
        self.known = False
        self.waiting: list[Callable[[], object]] = []

    def update(self, addresses: tuple[str, ...]) -> None:
        """Store the addresses that the resolver reports, and resume the calls that waited for them."""
        self.addresses, self.known = addresses, True
        waiting, self.waiting = self.waiting, []
        for callback in waiting:
            callback()


@dataclass(slots=True, eq=False, repr=False)
class ServiceCall:
    """The state of one call to a service, kept across retries."""

    target: str
    message: object
    until_ns: int
    replied: Replied
    failed: Failed
    repeatable: bool = False
    number: int = 0
    attempts: int = 0
    pause_ns: int = 0
    error_in: Callable[[Any], CallError | None] | None = None
    #: The attempt in flight.
    pending: PendingCall | None = None
    #: Of the latest attempt that may have run, or else of the latest attempt.
    error: CallError | None = None
    tried: list[str] = field(default_factory=list)
    #: The server that may have executed the call: no other server may get it.
    address: str = ""
    #: The server's incarnation as it was known at the first attempt.
    incarnation: int = 0
    over: bool = False


class ServiceCaller:
    """RPC client of one process, with name resolution, load balancing and retries.

    ``prefers_own_zone``: a call's first attempt goes to a server in the caller's zone if there is one, as with
    ``trafficDistribution: PreferClose`` in Kubernetes. Retries go to any zone. ``service``: the service in whose
    metrics its calls and retries count, if any.
    """

    def __init__(
        self,
        endpoint: Endpoint,
        resolver: NameResolver | None,
        stream: Stream,
        *,
        balance: BalanceName = "round-robin",
        retry: ClientPolicyConfig | None = None,
        prefers_own_zone: bool = True,
        service: str = "",
        is_of_workload: bool = False,
    ) -> None:
        self._is_of_workload = is_of_workload
        self._counters = endpoint.get_counters(service) if service else ServiceCounters()
        self._prefers_own_zone = prefers_own_zone
        self._endpoint = endpoint
        self._resolver = resolver
        self._policy = (retry or _DEFAULT_RETRY()).build(stream)
        self._services: dict[str, ServiceAddresses] = {}
        self.balancer = Balancer(balance, endpoint.machine, endpoint.get_machine, stream)
        self._numbers = 0
        # Of the calls that must not run twice: the caller's name in their ids, and all from the oldest that is open.
        self._id = ""
        self._once_calls: deque[ServiceCall] = deque()
        #: Number of repeated attempts.
        self.retries = 0

    def call(
        self,
        target: str,
        message: object,
        deadline_ns: int,
        on_reply: Replied,
        on_error: Failed,
        *,
        repeatable: bool = False,
        error_in: Callable[[Any], CallError | None] | None = None,
    ) -> None:
        """Call ``tcp://host:port`` or ``nuwa://cell/service``. One of the callbacks gets the result, by the deadline.

        ``repeatable``: running the call twice does no harm. Any other call runs at most once. ``error_in(reply)``: the
        error that a reply stands for, such as ``unavailable`` for a service's own code for overload; None for an answer.
        """
        now_ns = self._endpoint.now_ns
        call = ServiceCall(target, message, self._policy.start(now_ns, now_ns + deadline_ns), on_reply, on_error)
        call.repeatable, call.error_in = repeatable, error_in
        self._counters.operations += 1
        self._numbers += 1
        call.number = self._numbers
        if not repeatable:
            self._id = self._id or self._endpoint.create_token()
            self._once_calls.append(call)
            while self._once_calls[0].over:
                self._once_calls.popleft()
        self._resolve(call)

    def send(self, target: str, message: object, deadline_ns: int, *, repeatable: bool = False) -> CallFuture:
        """Make a call whose result is received later: ``reply = yield caller.send(...).receive()``."""
        sent = CallFuture(self._endpoint)
        self.call(target, message, deadline_ns, sent.on_reply, sent.on_error, repeatable=repeatable)
        return sent

    def _resolve(self, call: ServiceCall) -> None:
        if call.over:
            return
        if not call.target.startswith(NUWA):
            self._try(call, (call.target,))
            return
        name = ServiceName.parse(call.target)
        if self._resolver is None or name.cell != self._resolver.cell:
            call.over = True
            error = CallError("unavailable", call.target, f"no resolver knows the cell {name.cell}")
            self._endpoint.owner.call_later(0, call.failed, error)
            return
        service = self._services.get(name.service)
        if service is None:
            service = self._services[name.service] = ServiceAddresses()
            self._resolver.follow(name.service, service.update, self._endpoint.owner)
        if service.known:
            self._try(call, service.addresses)
            return
        service.waiting.append(self._endpoint.sim.mark_queued(partial(self._resolve, call)))
        self._endpoint.owner.call_later(call.until_ns - self._endpoint.now_ns, self._report_if_unresolved, call)

    def _report_if_unresolved(self, call: ServiceCall) -> None:
        if not call.attempts and not call.over:
            self._policy.config.report_timeout(self._endpoint.sim, call.target, call.until_ns)
            self._end(call, CallError("deadline", call.target, "its servers did not become known in time"))

    def _try(self, call: ServiceCall, addresses: tuple[str, ...]) -> None:
        endpoint = self._endpoint
        now_ns = endpoint.now_ns
        if not self._policy.allows(now_ns):
            call.over = True
            error = call.error or CallError("unavailable", call.target, "the circuit breaker is open")
            endpoint.owner.call_later(max(0, min(FAIL_FAST_NS, call.until_ns - now_ns)), call.failed, error)
            return
        if call.attempts:
            self._counters.count_retry(endpoint.sim, is_of_workload=self._is_of_workload)
        call.attempts += 1
        if call.address:
            address = call.address
        elif addresses:
            is_local = self._prefers_own_zone and not call.tried
            address = self.balancer.choose(
                self._endpoint.select_in_own_zone(addresses) if is_local else addresses, call.tried
            )
        else:
            self._on_error(call, "", CallError("unavailable", call.target, "no server found for this name"))
            return
        once = None
        if not call.repeatable:
            if not call.address:
                # It must be the incarnation known now: what other calls learn later says nothing about where this one
                # ran.
                call.incarnation = endpoint.incarnations.get(address, 0)
            once = Once(self._id, call.number, self._once_calls[0].number, bool(call.address), call.incarnation)
        self.balancer.call_started(address)
        call.pending = endpoint.call(
            address,
            call.message,
            self._policy.timeout_ns(now_ns, call.until_ns),
            partial(self._on_reply, call, address),
            partial(self._on_error, call, address),
            once=once,
        )

    def _on_reply(self, call: ServiceCall, address: str, reply: object) -> None:
        if call.error_in is not None and (error := call.error_in(reply)) is not None:
            self._on_error(call, address, error)
            return
        self.balancer.call_ended(address)
        self._policy.succeeded(self._endpoint.now_ns)
        call.over = True
        call.pending = None
        call.replied(reply)

    def _on_error(self, call: ServiceCall, address: str, error: CallError) -> None:
        if call.pending is not None and call.repeatable:
            call.until_ns += call.pending.measure_transmission_ns(error)
        call.pending = None
        if address:
            self.balancer.call_ended(address)
            call.tried.append(address)
        if error.kind in UNKNOWN and not call.repeatable:
            call.address = address
        now_ns, policy, pause_ns = self._endpoint.now_ns, self._policy, None
        if error.kind in (*NOT_RUN, *UNKNOWN):
            policy.failed(now_ns)
            if now_ns < call.until_ns:
                pause_ns = policy.pause_ns(now_ns, call.until_ns, call.attempts, call.pause_ns)
            if pause_ns is None:
                policy.config.report_timeout(self._endpoint.sim, call.target, call.until_ns)
        else:
            policy.succeeded(now_ns)
        if not error.may_have_run and call.error is not None and call.error.may_have_run:
            # The caller must not conclude that nothing was done.
            error = call.error
        if pause_ns is None:
            self._end(call, error)
            return
        call.pause_ns, call.error = pause_ns, error
        self.retries += 1
        self._endpoint.owner.call_later(pause_ns, self._resolve, call)

    def _end(self, call: ServiceCall, error: CallError) -> None:
        call.over = True
        call.failed(error)
