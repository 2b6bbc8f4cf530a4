"""Pool: load balancing over the instances of one application in one router.

A request goes to a healthy instance with a free thread, chosen by the configured policy or by session affinity. If there
is none, it is queued. When an instance does not answer, the request is retried on another one, provided that it certainly
did not start or that its page writes nothing. The client policy limits the retries, and the admission policy the queue.

With zones, ``least-outstanding`` prefers the router's zone, unless its instances have a request for every core and one
elsewhere has fewer. Source: zone-aware routing of Envoy, which also spills over when the local zone lacks capacity.
"""

from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Any

from feitian_sim.kernel import SECOND, Owner
from feitian_sim.kernel.components import Component
from feitian_sim.kernel.names import join_names
from feitian_sim.kernel.plugin_errors import build_result_error
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall
from feitian_sim.runtime.admission import queue_for
from feitian_sim.services.ace import messages as m
from feitian_sim.services.ace.config import ApplicationConfig
from feitian_sim.services.ace.errors import BAD_GATEWAY, GATEWAY_TIMEOUT, PAGE_FAILED, UNAVAILABLE
from feitian_sim.services.ace.facts import HealthChecked, PoolListed, RequestReturned, RequestSent
from feitian_sim.services.ace.router.health import Health

#: Errors after which the instance has certainly not started the request.
_NOT_STARTED = ("refused", "unavailable", "denied", "too-large")


class WindowedRate:
    """A counter's rate of increase, measured over a sliding window of at least ``window_ns``."""

    __slots__ = ("_samples", "_window_ns", "measured_ns", "per_s")

    def __init__(self, window_ns: int) -> None:
        self._window_ns = window_ns
        self._samples: deque[tuple[int, int]] = deque()
        #: Increase per second; 0 before the second sample.
        self.per_s = 0.0
        #: The end of the window of ``per_s``.
        self.measured_ns = 0

    def add(self, now_ns: int, total: int) -> None:
        """Add a sample of the counter. A decrease is treated as a counter reset."""
        samples = self._samples
        if samples and total < samples[-1][1]:
            samples.clear()
        # Periodic samples jitter, so 99 % of the window counts as all of it.
        while len(samples) > 1 and now_ns - samples[1][0] >= self._window_ns * 99 // 100:
            samples.popleft()
        if samples and now_ns > samples[0][0]:
            self.per_s = (total - samples[0][1]) * SECOND / (now_ns - samples[0][0])
            self.measured_ns = now_ns
        samples.append((now_ns, total))


class Target:
    """A router's state for one backend VM. Request and error counts reset with each report."""

    __slots__ = ("address", "busy_ns", "errors", "health", "in_flight", "is_known", "is_remote", "requests")

    def __init__(self, address: str, health: Health, *, is_remote: bool) -> None:
        #: Identifies the instance.
        self.address = address
        self.health = health
        #: Whether it is in another zone than the router.
        self.is_remote = is_remote
        #: This router's requests that it has not answered yet.
        self.in_flight = 0
        self.requests = 0
        self.errors = 0
        #: Whether it may get requests: it is in the list of instances.
        self.is_known = True
        #: Its CPU time between the last two scrapes.
        self.busy_ns = WindowedRate(0)


class Request:
    """A user's page request while the router is handling it."""

    __slots__ = ("call", "is_queued", "pause_ns", "sent_ns", "tried", "until_ns", "visit")

    def __init__(self, call: IncomingCall, until_ns: int) -> None:
        self.call = call
        self.until_ns = until_ns
        self.visit: m.Visit = call.message
        self.tried: list[Target] = []
        self.is_queued = False
        self.sent_ns = self.pause_ns = 0


class LoadBalancer(Component):
    """Chooses the instance for a request without session affinity. Each router has one for each application."""

    overridable = ("choose", "record_answer")

    def __init__(self, config: ApplicationConfig, cores: int) -> None:
        self._routing = config.routing
        self._cores = cores
        self._turn = 0

    def choose(self, free: list[Target]) -> Target:
        """Return one of the healthy instances that have a free thread; by default as ``routing.balance`` says."""
        if self._routing.balance == "least-outstanding":
            limit = max(self._cores - 1, min([target.in_flight for target in free]))
            free = [target for target in free if not target.is_remote and target.in_flight <= limit] or free
            minimum = min([target.in_flight for target in free])
            free = [target for target in free if target.in_flight == minimum]
        self._turn += 1
        return free[self._turn % len(free)]

    def record_answer(self, target: Target, latency_ns: int, *, ok: bool) -> None:
        """Learn from a request that the instance has answered, or that has failed."""


class Pool:
    """Balances one application's requests over its instances, within one router.

    ``changed()``: called when an instance's health changes; with immediate autoscaling, also when the request count
    changes. ``serves()``: called when an instance becomes healthy.
    """

    def __init__(
        self,
        owner: Owner,
        endpoint: Endpoint,
        config: ApplicationConfig,
        cores: int,
        changed: Callable[[], object],
        serves: Callable[[], object],
    ) -> None:
        self._sim = endpoint.sim
        self._owner = owner
        self._endpoint = endpoint
        self._via = endpoint.machine.name
        self._config = config
        self._routing = config.routing
        self._cores = cores
        self._changed = changed
        self._serves = serves
        self._at_once = config.scale is not None and config.scale.immediate
        self._writing = config.writing
        self._targets: dict[str, Target] = {}
        self._addresses: tuple[str, ...] = ()
        self._balancer = LoadBalancer.create(config, cores)
        self._policy = config.routing.build(self._sim.stream("ace.router", f"{endpoint.identity}.{config.name}", "retry"))
        self._counters = endpoint.get_counters("ace")
        self._queue = queue_for(self._sim, config.routing.admission, self._shed)
        self._updates: tuple[str, ...] | None = None
        #: Requests received, requests answered, and those answered with a server error.
        self.started = self.answered = self.failed = 0
        self._window_ns = config.scale.metric_window if config.scale is not None else 0
        self._answers = WindowedRate(self._window_ns)
        # The integral of the requests in flight over time, up to ``_integrated_ns``.
        self._in_flight_ns = 0
        self._integrated_ns = self._sim.now
        self._concurrency = WindowedRate(self._window_ns)
        self.measure()

    # Instances

    def on_instances_listed(self, addresses: tuple[str, ...]) -> None:
        """Set the list of instances; it takes effect when the router has reloaded its configuration."""
        is_reloading, self._updates = self._updates is not None, addresses
        if not is_reloading:
            self._owner.call_later(self._routing.reload, self._reload)

    def count_healthy(self) -> int:
        """Count the instances that may get requests."""
        return sum(target.health.is_healthy for target in self._targets.values())

    def _reload(self) -> None:
        addresses, self._updates = dict.fromkeys(self._updates or ()), None
        self._addresses = tuple(addresses)
        for address in [address for address in self._targets if address not in addresses]:
            self._targets.pop(address).is_known = False
        for address in addresses:
            if address not in self._targets:
                is_remote = self._endpoint.get_machine(address).zone != self._endpoint.machine.zone
                target = Target(address, Health(self._routing.health), is_remote=is_remote)
                self._targets[address] = target
                name, every_ns = self._config.name, self._routing.health.every
                self._poll(target, m.Check(name), every_ns, self._on_health_checked)
                if self._config.scale is not None and self._config.scale.cpu is not None:
                    self._poll(target, m.ReadCpuTime(name), max(self._window_ns, every_ns), self._on_scraped)
        self._changed()

    def _poll(
        self, target: Target, message: m.Check | m.ReadCpuTime, every_ns: int, on_reply: Callable[[Target, Any], None]
    ) -> None:
        """Send ``message`` to an instance now, and periodically until it is removed. A failed call's reply is None."""
        if target.is_known:
            replied = partial(on_reply, target)
            self._endpoint.call(target.address, message, self._routing.health.timeout, replied, lambda _: replied(None))
            self._owner.call_later(every_ns, self._poll, target, message, every_ns, on_reply)

    def _on_scraped(self, target: Target, reply: m.CpuTime | None) -> None:
        if reply is None:
            target.busy_ns = WindowedRate(0)
        else:
            # By the time of the sample: a late reply would make the next window too short for its CPU time.
            target.busy_ns.add(reply.sampled_ns, reply.busy_ns)

    def _compute_busy_ratio(self, target: Target) -> float:
        return target.busy_ns.per_s / (SECOND * self._cores)

    def _on_health_checked(self, target: Target, reply: m.Checked | None) -> None:
        ok = reply is not None and reply.is_healthy
        has_changed = target.health.record_check(ok)
        if self._sim.facts.wants(HealthChecked):
            health = self._routing.health
            router, state = self._endpoint.address, (target.health.is_healthy, self._compute_busy_ratio(target))
            self._sim.emit(HealthChecked(router, target.address, ok, health.rise, health.fall, *state))
        if has_changed:
            self._changed()
            if ok:
                self._serves()
                self._send_waiting()

    # Requests

    def serve(self, call: IncomingCall) -> None:
        """Handle a user's request for a page."""
        self._integrate_in_flight()
        self.started += 1
        self._counters.operations += 1
        self._place(Request(call, self._policy.start(self._sim.now, call.deadline_ns)))
        if self._at_once:
            self._changed()

    def _place(self, request: Request) -> None:
        """Send a request to an instance, or queue it."""
        now_ns, tries = self._sim.now, len(request.tried)
        if not self._policy.allows(now_ns):
            self._shed(request)
        elif free := self._free_for(request):
            self._send(request, free)
        else:
            request.is_queued = True
            self._queue.push(request, now_ns, request.until_ns, request.visit.page)
            if request.is_queued:
                wait_ns = max(0, min(self._routing.queue_timeout, request.until_ns - now_ns))
                self._owner.call_later(wait_ns, self._give_up, request, tries)

    def _find_sticky_target(self, request: Request) -> Target | None:
        """The instance for which a request waits if it is busy, by session affinity."""
        sticky = self._targets.get(request.visit.cookie) if self._routing.affinity else None
        return sticky if sticky is not None and sticky.health.is_healthy and sticky not in request.tried else None

    def _free_for(self, request: Request) -> list[Target]:
        """The instances that may get a request now."""
        threads, tried = self._config.threads, request.tried
        if (sticky := self._find_sticky_target(request)) is not None:
            return [sticky] if sticky.in_flight < threads else []
        free = [target for target in self._targets.values() if target.health.is_healthy and target.in_flight < threads]
        return ([target for target in free if target not in tried] or free) if tried else free

    def _choose_target(self, free: list[Target]) -> Target:
        target = self._balancer.choose(free)
        if target not in free:
            raise build_result_error(self._balancer, "choose", target, "one of the targets that it was given")
        return target

    def _send(self, request: Request, free: list[Target]) -> None:
        target = self._find_sticky_target(request) or self._choose_target(free)
        request.is_queued, request.sent_ns = False, self._sim.now
        target.in_flight += 1
        self._sim.trace(RequestSent, self._endpoint.address, target.address, request.visit.request, target.in_flight)
        self._endpoint.call(
            target.address,
            m.Serve(request.visit),
            self._policy.timeout_ns(request.sent_ns, request.until_ns),
            partial(self._on_answer, request, target),
            partial(self._on_failure, request, target),
        )

    def _on_answer(self, request: Request, target: Target, reply: Any) -> None:
        self._sim.trace(RequestReturned, self._endpoint.address, target.address)
        if type(reply) is m.Closed:
            self._on_rejection(request, target)
            return
        target.requests += 1
        target.errors += reply.status >= PAGE_FAILED
        now_ns = self._sim.now
        self._balancer.record_answer(target, now_ns - request.sent_ns, ok=reply.status < PAGE_FAILED)
        if reply.status >= PAGE_FAILED:
            self._policy.failed(now_ns)
        else:
            self._policy.succeeded(now_ns)
        if reply.status == UNAVAILABLE:
            self._retry_or_fail(request, target, UNAVAILABLE, may_repeat=True)
            return
        if self._queue.predicts:
            self._queue.observe(now_ns - request.sent_ns, request.visit.page)
        tries = len(request.tried) + 1
        self._answer(request, m.Answer(reply.status, reply.version, target.address, tries, reply.size_bytes, self._via))
        self._free(target)

    def _on_failure(self, request: Request, target: Target, error: CallError) -> None:
        self._sim.trace(RequestReturned, self._endpoint.address, target.address)
        self._policy.failed(self._sim.now)
        self._balancer.record_answer(target, self._sim.now - request.sent_ns, ok=False)
        if error.kind in _NOT_STARTED:
            self._on_rejection(request, target)
            return
        target.requests += 1
        target.errors += 1
        may_repeat = request.visit.page not in self._writing
        self._retry_or_fail(request, target, GATEWAY_TIMEOUT if error.kind == "deadline" else BAD_GATEWAY, may_repeat)

    def _on_rejection(self, request: Request, target: Target) -> None:
        """Handle a request that the instance did not start because it is gone or stopping."""
        if target.health.record_rejection():
            self._changed()
        self._retry_or_fail(request, target, BAD_GATEWAY, may_repeat=True)

    def _retry_or_fail(self, request: Request, target: Target, status: int, may_repeat: bool) -> None:
        """Retry a request that ``target`` did not answer, or fail it with ``status`` if no retry is allowed."""
        request.tried.append(target)
        tries, pause_ns = len(request.tried), None
        if may_repeat:
            pause_ns = self._policy.pause_ns(self._sim.now, request.until_ns, tries, request.pause_ns)
        if pause_ns is None:
            self._answer(request, m.Answer(status, tries=tries, via=self._via))
        else:
            self._counters.count_retry(self._sim, is_of_workload=True)
            request.pause_ns = pause_ns
            if pause_ns:
                self._owner.call_later(pause_ns, self._place, request)
            else:
                self._place(request)
        self._free(target)

    def _answer(self, request: Request, answer: m.Answer) -> None:
        request.is_queued = False
        self._integrate_in_flight()
        self.answered += 1
        self.failed += answer.status >= PAGE_FAILED
        request.call.reply(answer)

    def _free(self, target: Target) -> None:
        """Free one request slot (thread) of a backend VM, and dispatch queued requests."""
        target.in_flight -= 1
        self._send_waiting()
        if self._at_once:
            self._changed()

    # The queue

    def _send_waiting(self) -> None:
        """Send queued requests, in the order of the admission policy, while there are free threads."""
        queue, threads = self._queue, self._config.threads
        # Without affinity, a free instance suits every request.
        fits = self._free_for if self._routing.affinity else None
        while queue.waiting and any(
            target.health.is_healthy and target.in_flight < threads for target in self._targets.values()
        ):
            request = queue.pop(self._sim.now, fits)
            if request is None:
                return
            self._send(request, self._free_for(request))

    def _give_up(self, request: Request, tries: int) -> None:
        """Queue timeout or deadline: fail the request, unless it was sent meanwhile."""
        if request.is_queued and len(request.tried) == tries:
            self._queue.remove(lambda queued: queued is request)
            self._shed(request)
            if self._at_once:
                self._changed()

    def _shed(self, request: Request, _reason: str = "") -> None:
        request.call.shed()
        self._answer(request, m.Answer(UNAVAILABLE, tries=len(request.tried), via=self._via))

    @property
    def in_flight(self) -> int:
        """Requests that have not been answered."""
        return self.started - self.answered

    # Reports

    def _integrate_in_flight(self) -> None:
        self._in_flight_ns += self.in_flight * (self._sim.now - self._integrated_ns)
        self._integrated_ns = self._sim.now

    def measure(self) -> None:
        """Sample the response rate and the mean concurrency at the end of a report interval."""
        self._answers.add(self._sim.now, self.answered)
        self._integrate_in_flight()
        self._concurrency.add(self._sim.now, self._in_flight_ns)

    def emit_listed(self, interval_ns: int) -> None:
        """Emit, for checkers, the instances that this pool must probe."""
        if self._sim.facts.wants(PoolListed):
            addresses, check_ns = join_names(self._addresses), self._routing.health.every + self._routing.health.timeout
            self._sim.emit(PoolListed(self._endpoint.address, self._config.name, addresses, interval_ns, check_ns))

    def report(self) -> m.PoolReport:
        """Return the pool's load and health since the last report, and reset the per-instance counts."""
        found = []
        for target in self._targets.values():
            counts = target.in_flight, target.requests, target.errors
            cpu = self._compute_busy_ratio(target), target.busy_ns.measured_ns
            found.append(m.TargetReport(target.address, target.health.is_healthy, *counts, *cpu))
            target.requests = target.errors = 0
        # Counts that routers took at different instants do not add up to a count that ever was.
        in_flight = self.in_flight if self._at_once else self._concurrency.per_s / SECOND
        return m.PoolReport(self._config.name, in_flight, self._answers.per_s, tuple(found))
