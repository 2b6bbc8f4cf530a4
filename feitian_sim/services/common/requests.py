"""The client policy of services whose operations consist of several requests, and requests to an elected master."""

from collections.abc import Generator
from dataclasses import replace
from typing import Annotated, Any, NamedTuple

from pydantic import Field

from feitian_sim.kernel import Duration, Stream, mark_as_text
from feitian_sim.kernel.settings.marks import Recovery
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.kuafu.client_policy import FAIL_FAST_NS, NO_DEADLINE, ClientPolicyConfig, Jitter, create_client_field
from feitian_sim.runtime.command_facts import RequestDecided
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.retry_contract import get_request_key
from feitian_sim.runtime.service_error import ServiceError, choose_denial_code


class RequestPolicyConfig(ClientPolicyConfig):
    """A client policy for operations of any length, such as a query. Attempts count for each of their requests."""

    deadline: Duration | None = create_client_field(
        "deadline", None, "the SDKs, which limit only single requests", note="See request_deadline."
    )
    request_deadline: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("60s"),
        gt=0,
        description="Without a deadline: longest time for each request of an operation, with all its attempts, in time "
        "units; default 60s. Source: the read timeout of the Python SDK of OSS; above a failover of masters. "
        "In OSS, the time in which an object's data is being transmitted does not count.",
    )

    def end_ns(self, now_ns: int, until_ns: int | None = None) -> int | None:
        """When an operation that starts now must end: at its deadline or the caller's ``until_ns``; None: never."""
        return until_ns if self.deadline is None else min(now_ns + self.deadline, until_ns or NO_DEADLINE)

    def request_ns(self, now_ns: int, until_ns: int | None, usual_ns: int = 0) -> int:
        """The time that a request has in an operation ending at ``until_ns``. ``usual_ns`` replaces request_deadline."""
        return min(self.deadline or usual_ns or self.request_deadline, (until_ns or NO_DEADLINE) - now_ns)


class MasterClientConfig(RequestPolicyConfig):
    """The client policy of a service that has one elected master."""

    backoff: Duration = create_client_field("backoff", "250ms", "own assumption: short beside a failover")
    backoff_multiplier: float = create_client_field("backoff_multiplier", 1, "own assumption: a new master is found soon")
    jitter: Jitter = create_client_field("jitter", "none", "own assumption: a master has few clients")


class MasterErrors(NamedTuple):
    """A service's exception, and its codes for a missing permission, an unknown outcome, and overload."""

    error: type[ServiceError]
    denied: str
    timeout: str
    overloaded: str


class MasterCaller:
    """Sends the requests of one client process to the elected master of ``service``, under a client policy."""

    def __init__(
        self,
        endpoint: Endpoint,
        directory: LeaderDirectory,
        config: MasterClientConfig,
        stream: Stream,
        service: str,
        errors: MasterErrors,
        *,
        is_of_workload: bool = False,
    ) -> None:
        self._is_of_workload = is_of_workload
        self._sim = endpoint.sim
        self._endpoint = endpoint
        self._finder = LeaderFinder(endpoint, directory)
        self._config = config
        self._policy = config.build(stream)
        self._counters = endpoint.get_counters(service)
        self._service = service
        self._errors = errors

    def query(
        self,
        message: Any,
        until_ns: int | None,
        usual_ns: int = 0,
        *,
        is_patient: bool = False,
        is_accepted: bool = False,
    ) -> Generator[Any, Any, Any]:
        """Return the master's answer, or raise the service's error. See :meth:`RequestPolicyConfig.request_ns`.

        ``is_patient``: ``attempt_timeout`` does not apply, because the master answers only when something has happened.
        ``is_accepted``: the message asks for the end of an operation that the master has accepted.

        An empty token of the message is filled in. The error says "denied" or "overloaded" only if no attempt can have
        run (:mod:`feitian_sim.runtime.retry_contract`).
        """
        if getattr(message, "token", None) == "":
            message = replace(message, token=self._endpoint.create_token())
        sim, policy, errors = self._sim, self._policy, self._errors
        until_ns = policy.start(sim.now, sim.now + self._config.request_ns(sim.now, until_ns, usual_ns))
        self._counters.operations += 1
        attempts = 0
        pause_ns = 0
        may_have_run = is_accepted
        is_overloaded = False
        while sim.now < until_ns:
            if not self._finder.is_resolved:
                # The first lookup of the master is no attempt.
                yield from self._sleep(min(self._config.backoff, until_ns - sim.now))
                continue
            if not policy.allows(sim.now):
                is_overloaded = True
                yield from self._sleep(min(FAIL_FAST_NS, until_ns - sim.now))
                break
            if attempts:
                self._counters.count_retry(sim, is_of_workload=self._is_of_workload)
            attempts += 1
            ended = CallEvent(sim)
            # A call ends at once when another master leads.
            timeout_ns = until_ns - sim.now if is_patient else policy.timeout_ns(sim.now, until_ns)
            self._finder.call(message, timeout_ns, ended.arrived, ended.arrived)
            answer = yield ended
            if isinstance(answer, CallError):
                may_have_run |= answer.may_have_run
                if answer.kind == "denied" and not may_have_run:
                    raise self._reject(message, choose_denial_code(answer, errors.denied), answer.text)
                if answer.kind in ("denied", "uncertain"):
                    raise errors.error(errors.timeout, f"the outcome is unknown: {answer}")
            elif getattr(answer, "code", "") == errors.overloaded:
                is_overloaded = True
            else:
                policy.succeeded(sim.now)
                return answer
            policy.failed(sim.now)
            next_ns = policy.pause_ns(sim.now, until_ns, attempts, pause_ns)
            if next_ns is None:
                break
            yield from self._sleep(pause_ns := next_ns)
        if is_overloaded and not may_have_run:
            raise self._reject(
                message, errors.overloaded, f"{self._service.upper()} is overloaded, or the circuit breaker is open"
            )
        self._config.report_timeout(sim, self._service, until_ns)
        raise errors.error(errors.timeout, f"no master of {self._service.upper()} has answered in time")

    def _reject(self, message: object, code: str, text: str) -> ServiceError:
        """Return the error for a request of which every attempt was turned away."""
        if key := get_request_key(message):
            self._sim.trace(RequestDecided, self._service, key, is_rejected=True)
        return self._errors.error(code, text)

    def _sleep(self, pause_ns: int) -> Generator[Any, Any]:
        """Wait on a timer of the client's process, which stops if that is paused or dies."""
        woken = CallEvent(self._sim)
        self._endpoint.owner.call_later(pause_ns, woken.arrived, None)
        yield woken
