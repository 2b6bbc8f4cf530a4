"""Invariants of ACE: user requests, the instances that receive them, and the number of instances.

They are evaluated from what routers send, instances execute and browsers receive. Only the instance limit is taken from
the control server.
"""

from collections import Counter
from collections.abc import Mapping
from types import SimpleNamespace
from typing import TYPE_CHECKING

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.eventual_invariant import Core
from feitian_sim.checking.invariant import Handler, Invariant, on
from feitian_sim.checking.liveness import AnsweredAgain, Recoverable
from feitian_sim.kernel.names import split_names
from feitian_sim.services.ecs.invariants import TransitionsEnd

if TYPE_CHECKING:
    from feitian_sim.services.ace import facts

_ACE = ("ace",)
_LOADS = ("web",)
#: How much later than its other timers a router's timer of a health check may fire.
_LATE_TIMER_NS = 1_000_000_000
_ROUNDING = 1e-6


class WritingPagesRunOnce(Invariant):
    """AC1: at-most-once execution, checked against the pages that instances execute."""

    id = "AC1"
    name = "ace.writes-at-most-once"
    needs = _ACE
    exercised_by = _LOADS
    claim = "a page that writes is executed at most once for each request of a user"

    def __init__(self) -> None:
        super().__init__()
        # The instance that started each request.
        self._started: dict[str, str] = {}

    @on("ace.page_started")
    def _on_started(self, now_ns: int, fact: facts.PageStarted) -> None:
        if not fact.writes:
            return
        self.evaluated += 1
        if fact.request in self._started:
            before = self._started[fact.request]
            self.violate(now_ns, f"request {fact.request} runs at {fact.address}, and has run at {before}")
        self._started[fact.request] = fact.address


class UnhealthyInstancesGetNothing(Invariant):
    """AC2: routers send no requests to unhealthy instances; checked against each router's health checks."""

    id = "AC2"
    name = "ace.no-routing-to-unhealthy"
    needs = _ACE
    exercised_by = _LOADS
    claim = "a router sends no request to an instance that has failed its last health checks, or has passed none"

    def __init__(self) -> None:
        super().__init__()
        # By router and instance: whether it is healthy, and the number of consecutive checks that disagree.
        self._health: dict[tuple[str, str], tuple[bool, int]] = {}

    @on("ace.checked")
    def _on_health_checked(self, now_ns: int, fact: facts.HealthChecked) -> None:
        of = fact.router, fact.address
        if of not in self._health:
            self._health[of] = fact.ok, 0
            return
        is_healthy, in_a_row = self._health[of]
        in_a_row = 0 if fact.ok == is_healthy else in_a_row + 1
        # An instance that was never healthy needs one passed check; any other needs several.
        needed = fact.fall if is_healthy else 1
        self._health[of] = (fact.ok, 0) if in_a_row >= needed else (is_healthy, in_a_row)

    @on("ace.sent")
    def _on_request_sent(self, now_ns: int, fact: facts.RequestSent) -> None:
        self.evaluated += 1
        is_healthy, _ = self._health.get((fact.router, fact.address), (False, 0))
        if not is_healthy:
            self.violate(now_ns, f"{fact.router} has sent {fact.request} to {fact.address}, which is not healthy")


class HealthyInstancesReturn(Invariant):
    """AC9: a router keeps probing every listed instance, and uses it again once it has passed ``rise`` checks.

    This holds under all faults. Waiting for the liveness phase would show nothing: by then the control server has
    replaced the instance. Time is counted by the router's own timer, so its pauses and its clock do not matter.
    """

    id = "AC9"
    name = "ace.healthy-instances-return"
    needs = _ACE
    claim = "a router keeps checking each listed instance, and uses it again when it has passed its checks"

    def __init__(self) -> None:
        super().__init__()
        # By router, application and instance: the router's intervals that have started since the last check.
        self._unchecked: dict[str, dict[str, dict[str, int]]] = {}
        # By router and instance: consecutive passed checks after which it was not used.
        self._passed: Counter[tuple[str, str]] = Counter()

    @on("ace.checked")
    def _on_health_checked(self, now_ns: int, fact: facts.HealthChecked) -> None:
        self.evaluated += 1
        for pool in self._unchecked.get(fact.router, {}).values():
            pool.pop(fact.address, None)
        of = fact.router, fact.address
        self._passed[of] = self._passed[of] + 1 if fact.ok and not fact.is_used else 0
        if self._passed[of] >= fact.rise:
            self.violate(now_ns, f"{fact.address} has passed {fact.rise} checks, and {fact.router} does not use it")

    @on("ace.pool_listed")
    def _on_pool_listed(self, now_ns: int, fact: facts.PoolListed) -> None:
        pools = self._unchecked.setdefault(fact.router, {})
        before = pools.get(fact.application, {})
        pools[fact.application] = {address: before.get(address, 0) + 1 for address in split_names(fact.addresses)}
        for address, intervals in pools[fact.application].items():
            silent_ns = (intervals - 1) * fact.interval_ns
            if silent_ns > 2 * fact.check_ns + _LATE_TIMER_NS:
                self.violate(now_ns, f"{fact.router} lists {address}, and has not checked it for {silent_ns / 1e9:.1f} s")


class UtilizationIsBounded(Invariant):
    """AC11: the CPU utilisation on which the autoscaler acts is physically possible."""

    id = "AC11"
    name = "ace.utilization-within-capacity"
    needs = _ACE
    claim = "no router reports that an instance uses more CPU time than its vCPUs have"

    @on("ace.checked")
    def _on_health_checked(self, now_ns: int, fact: facts.HealthChecked) -> None:
        self.evaluated += 1
        if fact.busy_ratio > 1 + _ROUNDING:
            self.violate(now_ns, f"{fact.router} reports that {fact.address} is {fact.busy_ratio:.1%} busy")


class ThreadsAreGivenBack(Invariant):
    """AC7: a router's count of in-flight requests does not leak.

    Users would notice a leak only when all threads of all instances appear busy.
    """

    id = "AC7"
    name = "ace.no-thread-leaks"
    needs = _ACE
    exercised_by = _LOADS
    claim = "a router counts no more requests at an instance than it has sent there and is still waiting for"

    def __init__(self) -> None:
        super().__init__()
        # By router and instance; the calls of a router that has died stay in it.
        self._open: Counter[tuple[str, str]] = Counter()

    @on("ace.sent")
    def _on_request_sent(self, now_ns: int, fact: facts.RequestSent) -> None:
        self.evaluated += 1
        self._open[fact.router, fact.address] += 1
        waiting = self._open[fact.router, fact.address]
        # A request is retried before its failed call is released.
        if fact.in_flight > waiting + 1:
            self.violate(now_ns, f"{fact.router} counts {fact.in_flight} requests at {fact.address}, and has {waiting}")

    @on("ace.returned")
    def _on_request_returned(self, now_ns: int, fact: facts.RequestReturned) -> None:
        self._open[fact.router, fact.address] -= 1


class NothingIsCutOff(Invariant):
    """AC3: a draining instance answers its in-flight requests before it reports that it can be stopped."""

    id = "AC3"
    name = "ace.graceful-drain"
    needs = _ACE
    exercised_by = _LOADS
    claim = "a draining instance answers its in-flight requests before it is stopped"
    remedy = "an instance must leave: add a release to the application, or let it scale in"

    def __init__(self) -> None:
        super().__init__()
        self._open: Counter[str] = Counter()

    @on("ace.page_started")
    def _on_started(self, now_ns: int, fact: facts.PageStarted) -> None:
        self._open[fact.address] += 1

    @on("ace.page_finished")
    def _on_page_finished(self, now_ns: int, fact: facts.PageFinished) -> None:
        self._open[fact.address] -= 1

    @on("ace.closed")
    def _on_instance_closed(self, now_ns: int, fact: facts.InstanceClosed) -> None:
        self.evaluated += 1
        if self._open[fact.address] > 0 and not self.excuse("drain-timed-out", fact.waited_ns >= fact.max_ns):
            self.violate(now_ns, f"{fact.address} is stopped with {self._open[fact.address]} pages in flight")


class InstancesAreLimited(Invariant):
    """AC4: an application stays within its instance limit; checked as instances are requested and removed."""

    id = "AC4"
    name = "ace.instance-limits"
    needs = _ACE
    claim = "an application stays within its instance limit, and instance names are unique"

    def __init__(self) -> None:
        super().__init__()
        self._there: dict[str, dict[str, None]] = {}
        self._names: dict[str, None] = {}

    @on("ace.instance_requested")
    def _on_instance_requested(self, now_ns: int, fact: facts.InstanceRequested) -> None:
        self.evaluated += 1
        there = self._there.setdefault(fact.application, {})
        there[fact.instance] = None
        if fact.instance in self._names:
            self.violate(now_ns, f"{fact.instance} is requested a second time")
        if len(there) > fact.maximum:
            self.violate(now_ns, f"{fact.application} has {len(there)} instances, and may have {fact.maximum}")
        self._names[fact.instance] = None

    @on("ace.instance_leaving", "ace.instance_still_leaving")
    def _on_instance_leaving(self, now_ns: int, fact: facts.InstanceLeaving | facts.InstanceStillLeaving) -> None:
        self._there.setdefault(fact.application, {}).pop(fact.instance, None)


class OldLeavesAfterNewServes(Invariant):
    """AC8: a release keeps the last old instance until a new instance has served.

    The check uses whether an instance has ever served, because only the control server knows its current health.
    """

    id = "AC8"
    name = "ace.zero-downtime-release"
    needs = _ACE
    claim = "a release does not take away the last old instance before a new one has served"
    remedy = "an instance must leave: add a release to the application, or let it scale in"

    def __init__(self) -> None:
        super().__init__()
        # The version of each instance that is not being removed, by application.
        self._staying: dict[str, dict[str, str]] = {}
        self._served: dict[str, None] = {}

    @on("ace.instance_requested")
    def _on_instance_requested(self, now_ns: int, fact: facts.InstanceRequested | facts.InstanceServing) -> None:
        self._staying.setdefault(fact.application, {})[fact.instance] = fact.version

    @on("ace.instance_serving")
    def _on_instance_serving(self, now_ns: int, fact: facts.InstanceServing) -> None:
        self._on_instance_requested(now_ns, fact)
        self._served[fact.instance] = None

    @on("ace.instance_still_leaving")
    def _on_still_leaving(self, now_ns: int, fact: facts.InstanceStillLeaving | facts.InstanceLeaving) -> None:
        self._staying.setdefault(fact.application, {}).pop(fact.instance, None)

    @on("ace.instance_leaving")
    def _on_instance_leaving(self, now_ns: int, fact: facts.InstanceLeaving) -> None:
        self._on_still_leaving(now_ns, fact)
        staying = self._staying[fact.application]
        self.evaluated += 1
        versions = {*staying.values()}
        is_last_old = fact.reason == "replaced" and len(versions) == 1 and fact.version not in versions
        if is_last_old and not any(name in self._served for name in staying):
            self.violate(now_ns, f"{fact.instance} is replaced by {' '.join(staying)}, of which none has served yet")


class RequestsEndOnce(Invariant):
    """AC6: every user request ends exactly once and by its deadline; checked at the browsers."""

    id = "AC6"
    name = "ace.requests-end-once"
    needs = _LOADS
    claim = "each request of a user is answered, rejected or timed out, once and in time"

    def __init__(self) -> None:
        super().__init__()
        self._open: dict[str, int] = {}

    @on("ace.page_requested")
    def _on_request(self, now_ns: int, fact: facts.PageRequested) -> None:
        self._open[fact.request] = fact.until_ns

    @on("ace.ended")
    def _on_request_ended(self, now_ns: int, fact: facts.RequestEnded) -> None:
        self.evaluated += 1
        until_ns = self._open.pop(fact.request, None)
        if until_ns is None:
            self.violate(now_ns, f"request {fact.request} has ended twice")
        elif now_ns > until_ns:
            self.violate(now_ns, f"request {fact.request} has ended {(now_ns - until_ns) / 1e9:.3f} s too late")

    def at_end(self, now_ns: int) -> None:
        """Report each request that is past its deadline and still unfinished at the end of the run."""
        for request, until_ns in self._open.items():
            if until_ns < now_ns:
                self.violate(now_ns, f"request {request} has not ended, and should have at {until_ns / 1e9:.3f} s")


class PagesAreServedAgain(AnsweredAgain):
    """AC5: every page request succeeds while the core (the machines kept fault-free) is healthy.

    This is NW15 for pages, checked at the browsers. Responses from routers outside the core are exempt. So is a writing
    request that was lost at a router or instance outside the core, because it is not retried.
    """

    id = "AC5"
    name = "ace.available"
    needs = _LOADS
    claim = "with a healthy core, each request of a user gets its page, also while a version is released"

    def __init__(self, config: CheckConfig, recoverable: Recoverable, core: Core) -> None:
        super().__init__(config, recoverable)
        self._roles = core.roles
        # The attempts of each writing request.
        self._writes: dict[str, list[facts.RequestSent]] = {}

    def build_subscriptions(self) -> Mapping[str, Handler]:
        """Subscribe to the browsers' request facts instead of a client operation history."""
        return {
            "ace.page_requested": self._on_request,
            "ace.sent": self._on_request_sent,
            "ace.ended": self._on_request_ended,
        }

    def _on_request(self, now_ns: int, fact: facts.PageRequested) -> None:
        self._open[fact.request, 0] = now_ns, SimpleNamespace(op=fact.op, key=fact.key)
        if fact.writes:
            self._writes[fact.request] = []

    def _on_request_sent(self, now_ns: int, fact: facts.RequestSent) -> None:
        self._writes.get(fact.request, []).append(fact)

    def _is_lost_outside(self, error: str, attempts: list[facts.RequestSent]) -> bool:
        """Whether the router or instance that the error blames is, or may be, on a machine outside the core."""
        blamed = []
        if error in ("502", "504"):
            blamed = [attempt.address for attempt in attempts]
        elif error == "no-router":
            blamed = [attempt.router for attempt in attempts] or split_names(self._roles["ace.router"].placed)
        return any(address.removeprefix("tcp://").partition(":")[0] not in self._core for address in blamed)

    def _on_request_ended(self, now_ns: int, fact: facts.RequestEnded) -> None:
        attempts = self._writes.pop(fact.request, None)
        is_due = bool(fact.error) and self._open[fact.request, 0][0] >= self._from_ns
        is_outside = bool(fact.via) and fact.via not in self._core
        is_lost = is_due and attempts is not None and self._is_lost_outside(fact.error, attempts)
        self.excuse(
            "router-outside-core" if is_outside else "write-lost-outside-core", is_lost or (is_due and is_outside)
        )
        if is_outside or is_lost:
            del self._open[fact.request, 0]
        else:
            outcome = "unknown" if fact.error else "ok"
            self._on_returned(now_ns, SimpleNamespace(client=fact.request, number=0, outcome=outcome, result=fact.error))


class ApplicationsConverge(TransitionsEnd):
    """AC10: releases, rollbacks, scaling and drains finish, and leave no VM behind (EC11 for applications)."""

    id = "AC10"
    name = "ace.applications-converge"
    needs = _LOADS
    claim = "with a healthy core, an application gets its desired healthy instances, and all others are deleted"


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of ACE."""
    safety: list[Invariant] = [
        WritingPagesRunOnce(),
        UnhealthyInstancesGetNothing(),
        HealthyInstancesReturn(),
        UtilizationIsBounded(),
        ThreadsAreGivenBack(),
        NothingIsCutOff(),
        InstancesAreLimited(),
        OldLeavesAfterNewServes(),
        RequestsEndOnce(),
    ]
    if context.core is None:
        return safety
    available = PagesAreServedAgain(context.config, context.recoverable, context.core)
    return [*safety, available, ApplicationsConverge(context.core)]
