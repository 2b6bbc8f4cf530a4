"""Load that sends a test tenant's invalid requests, and emits their results."""

from collections.abc import Callable, Generator
from typing import Any

from feitian_sim.kernel import MILLISECOND, Steps
from feitian_sim.runtime.service_error import ServiceError
from feitian_sim.runtime.subsystem import resolve_reference
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.invalid_requests.config import InvalidRequestsLoad
from feitian_sim.workloads.invalid_requests.facts import FixtureRead, InvalidRequestAnswered, StepDecided, StepTried
from feitian_sim.workloads.invalid_requests.tenant import OVERTAKEN, InvalidRequest, Tenant

#: Delay before a step is retried.
_AGAIN_NS = 300 * MILLISECOND


class InvalidRequests:
    """Load of invalid requests: a tenant that sends one request at a time."""

    def __init__(self, config: InvalidRequestsLoad, name: str) -> None:
        self.config = config
        self.name = name
        #: See :class:`Finite`.
        self.finished = False

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        tenant = context.cells.subsystems[self.config.service].invalid_requests
        assert tenant is not None, "the configuration accepts only services that declare one"
        self._sim = context.sim
        self._completion = Completion(context, self.name, lambda: self.finished)
        self._tenant: Tenant = resolve_reference(tenant)(context, self.name)
        self._choices, self._pauses = (context.stream(self.name, "tenant", purpose) for purpose in ("choice", "think"))

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._sim.call_at(self.config.start, self._tenant.call_when_ready, lambda: self._sim.process(self._run()))

    def check(self) -> list[str]:
        """Return no errors: the invariants check the answers. See :class:`RunningLoad`."""
        return []

    def _run(self) -> Steps:
        tenant = self._tenant
        made = yield from self._retry_until_decided("make the fixture", tenant.make, lambda _: False)
        left = list(tenant.list_requests())
        for _ in range(min(len(left), self.config.requests or len(left))):
            yield self._sim.timeout(self.config.think.sample(self._pauses))
            yield from self._send(left.pop(self._choices.integer(len(left))))
        found = yield from self._retry_until_decided(
            "read the fixture", tenant.read, lambda code: code not in tenant.undecided
        )
        self._sim.trace(FixtureRead, self.name, made, str(found))
        yield from tenant.remove()
        self.finished = True
        self._completion.check()

    def _send(self, request: InvalidRequest) -> Steps:
        def decides(code: str) -> bool:
            return code in request.expected.split() or code not in (*self._tenant.undecided, *request.undecided)

        answer = yield from self._retry_until_decided(
            request.name, request.send, decides, reads_replica=request.reads_replica
        )
        code, text = (answer.code, answer.text) if isinstance(answer, ServiceError) else ("", "")
        if code != OVERTAKEN:
            self._sim.trace(InvalidRequestAnswered, self.name, request.name, request.expected, code, text)

    def _retry_until_decided(
        self, step: str, steps: Callable[[], Steps], decides: Callable[[str], bool], *, reads_replica: bool = False
    ) -> Generator[Any, Any, Any]:
        """Retry a step until it succeeds or fails with a conclusive code; returns its result or that error."""
        before = ""
        while True:
            self._sim.trace(StepTried, self.name, step, before, self._tenant.database_name, reads_replica)
            try:
                result = yield from steps()
                break
            except ServiceError as error:
                if decides(error.code):
                    result = error
                    break
                before = str(error)
            yield self._sim.timeout(_AGAIN_NS)
        self._sim.trace(StepDecided, self.name)
        return result
