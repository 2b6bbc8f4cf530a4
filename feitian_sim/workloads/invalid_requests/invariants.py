"""Invariants of all tenant services: invalid requests are rejected, and processes can be drained for maintenance."""

from typing import TYPE_CHECKING, ClassVar, Protocol

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.liveness import Recoverable
from feitian_sim.checking.pinned_members import PinnedMembers

if TYPE_CHECKING:
    from feitian_sim.workloads.invalid_requests import facts as invalid_requests_facts

_WRONG = ("invalid-requests",)


class _VacatingStarted(Protocol):
    """Fields of the facts, defined in a higher layer, that report the start and end of a drain."""

    role: str
    machine: str


_VacatingEnded = _VacatingStarted


class InvalidRequestsAreRejected(Invariant):
    """TN1: each request of the ``invalid-requests`` load is rejected with its expected error code."""

    id = "TN1"
    name = "tenants.invalid-requests-rejected"
    needs = _WRONG
    claim = "an invalid request is rejected with its error code, whatever fails"

    @on("invalid_requests.answered")
    def _on_answered(self, now_ns: int, fact: invalid_requests_facts.InvalidRequestAnswered) -> None:
        self.evaluated += 1
        expected = fact.expected.split()
        if fact.code not in expected:
            got = f"rejected with {fact.code} ({fact.text})" if fact.code else "executed"
            self.violate(now_ns, f"the request to {fact.request} was {got}; {' or '.join(expected)} is right")


class RejectionsLeaveNothing(Invariant):
    """TN2: rejected requests have no effect, so the tenant's fixture is unchanged afterwards."""

    id = "TN2"
    name = "tenants.rejections-have-no-effect"
    needs = _WRONG
    claim = "a rejected request changes nothing"
    remedy = "the invalid-requests load must end within the run: give it fewer requests, or a shorter think"

    def __init__(self) -> None:
        super().__init__()
        self._requests: dict[str, list[str]] = {}

    @on("invalid_requests.answered")
    def _on_answered(self, now_ns: int, fact: invalid_requests_facts.InvalidRequestAnswered) -> None:
        self._requests.setdefault(fact.load, []).append(fact.request)

    @on("invalid_requests.fixture_read")
    def _on_fixture_read(self, now_ns: int, fact: invalid_requests_facts.FixtureRead) -> None:
        self.evaluated += 1
        if fact.found != fact.made:
            requests = "; ".join(self._requests.get(fact.load, ()))
            self.violate(now_ns, f"{fact.load} has made {fact.made}, and finds {fact.found} after these: {requests}")


class EndsInTime(Invariant):
    """Base class for invariants that require work to finish in time once the checked machines are healthy."""

    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__()
        assert config.liveness is not None
        self._recoverable = recoverable
        self._healed_ns = config.liveness.after
        self._core = config.liveness.core
        self._bound_ns = config.converge
        #: The work that has not ended, by a key: since when, and what it is.
        self._open: dict[str, tuple[int, str]] = {}

    def settled(self, now_ns: int) -> bool:
        """Whether all work has ended."""
        return not self._open

    def at_end(self, now_ns: int) -> None:
        """Report a violation for work that is still unfinished past the time bound."""
        for key, (started_ns, what) in self._open.items():
            waited_ns = now_ns - max(started_ns, self._healed_ns)
            if waited_ns >= self._bound_ns and not self._is_excused(key):
                self.violate(now_ns, f"{what} has not ended after {waited_ns / 1e9:.1f} s in a healthy core")

    def _is_excused(self, key: str) -> bool:
        """Return whether no protocol could finish this work."""
        return bool(self._recoverable.explain_rejection())


class RejectionsArrive(EndsInTime):
    """TN3: invalid requests get a conclusive answer.

    Detects endless retries, as when a server replies with an internal error or leaks a lock.
    """

    id = "TN3"
    name = "tenants.invalid-requests-answered"
    needs = _WRONG
    claim = "with a healthy core, an invalid request is rejected, and valid requests after it are served"

    def __init__(self, config: CheckConfig, recoverable: Recoverable, pinned: PinnedMembers) -> None:
        super().__init__(config, recoverable)
        self._pinned = pinned
        self._last_steps: dict[str, invalid_requests_facts.StepTried] = {}

    def _is_excused(self, key: str) -> bool:
        step = self._last_steps[key]
        is_needed = self._pinned.prevent_request(step.database, reads_replica=step.reads_replica)
        return super()._is_excused(key) or self.excuse("local-disk-lost", is_needed)

    @on("invalid_requests.tried")
    def _on_step_tried(self, now_ns: int, fact: invalid_requests_facts.StepTried) -> None:
        self._last_steps[fact.load] = fact
        started_ns, _ = self._open.get(fact.load, (now_ns, ""))
        self._open[fact.load] = started_ns, f"the step to {fact.step} (last error: {fact.before or 'none'})"

    @on("invalid_requests.decided")
    def _on_step_decided(self, now_ns: int, fact: invalid_requests_facts.StepDecided) -> None:
        self.evaluated += 1
        del self._open[fact.load]


class VacatingEnds(EndsInTime):
    """TN4: every drain that the ``maintenance`` load requests on a machine kept healthy finishes in time."""

    id = "TN4"
    name = "tenants.evacuations-finish"
    needs = ("maintenance",)
    claim = "with a healthy core, a host, an agent of databases or a router is drained when the operator requests it"

    @on("workloads.vacating_started")
    def _on_vacating_started(self, now_ns: int, fact: _VacatingStarted) -> None:
        if fact.machine in self._core:
            self._open[f"{fact.role}@{fact.machine}"] = now_ns, f"the request to drain {fact.role} on {fact.machine}"

    @on("workloads.vacating_ended")
    def _on_vacating_ended(self, now_ns: int, fact: _VacatingEnded) -> None:
        self.evaluated += self._open.pop(f"{fact.role}@{fact.machine}", None) is not None


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of invalid requests and of maintenance."""
    safety: list[Invariant] = [InvalidRequestsAreRejected(), RejectionsLeaveNothing()]
    if context.core is None:
        return safety
    return [
        *safety,
        RejectionsArrive(context.config, context.recoverable, context.core.pinned),
        VacatingEnds(context.config, context.recoverable),
    ]
