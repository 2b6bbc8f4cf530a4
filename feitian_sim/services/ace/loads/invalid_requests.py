"""Invalid requests to ACE. They must not change the served version of an application without releases."""

from collections.abc import Callable, Generator, Iterator
from dataclasses import replace
from typing import Any

from feitian_sim.kernel import SECOND, ScenarioError, Steps
from feitian_sim.kuafu import CallError, ServiceCaller
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.service_error import ServiceError
from feitian_sim.services.ace import errors
from feitian_sim.services.ace import messages as m
from feitian_sim.services.ace.ports import CONTROL, ROUTERS
from feitian_sim.services.ace.wiring import AceCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.invalid_requests.tenant import InvalidRequest, Tenant, build_invalid_request

_CALL_NS = 2 * SECOND
_DENIED, _NOT_FOUND = "denied", str(errors.NOT_FOUND)


class AceTenant(Tenant):
    """Tenant that sends invalid requests to ACE, both as a visitor and as a developer of applications."""

    undecided = (errors.TIMED_OUT, _DENIED, *(code for code in errors.SERVER_ERRORS if code != _NOT_FOUND))

    def __init__(self, context: LoadContext, name: str) -> None:
        super().__init__(context, name)
        self._cell = context.cell(AceCell)
        application = next(
            (candidate for candidate in self._cell.config.applications if not (candidate.releases or candidate.writing)),
            None,
        )
        if application is None:
            raise ScenarioError(f"load {name}: add an application to ace that has no releases and no page that writes")
        self._application, self._page = application, next(iter(application.pages))
        resolver = context.cell(NuwaCell).agent(context.client_machine(0)).resolver
        self._user = ServiceCaller(self.create_endpoint(name), resolver, context.stream(name, "user", "retry"))
        self._operator = ServiceCaller(
            self.create_operator_endpoint(), resolver, context.stream(name, "operator", "retry")
        )

    def call_when_ready(self, then: Callable[[], object]) -> None:
        """See :class:`Tenant`."""
        self._cell.call_when_ready(self._application.name, then)

    def make(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        yield from ()
        return self._application.versions[0].version

    def read(self) -> Generator[Any, Any, str]:
        """Return the version that serves a page, even a failed page. See :class:`Tenant`."""
        answer: m.Answer = yield from self._answer(self._user, self._visit(self._application.name, self._page))
        if not answer.version:
            raise ServiceError(str(answer.status))
        return answer.version

    def list_requests(self) -> Iterator[InvalidRequest]:
        """See :class:`Tenant`."""
        name, versions, request, user = self._application.name, self._application.versions, self._request, self._user
        release = m.ReleaseVersion(name, versions[-1].version)
        yield from (
            build_invalid_request(
                "visit a missing application", _NOT_FOUND, request, user, self._visit("missing", self._page)
            ),
            build_invalid_request(
                "release a missing application", _NOT_FOUND, request, user, replace(release, application="missing")
            ),
            build_invalid_request(
                "release a missing version", _NOT_FOUND, request, user, replace(release, version="missing")
            ),
            build_invalid_request("release without the right", _DENIED, request, self._operator, release),
        )
        for application in self._cell.config.applications:
            if not any(version.errors for version in application.versions):
                yield build_invalid_request(
                    f"visit a missing page of {application.name}",
                    _NOT_FOUND,
                    request,
                    user,
                    self._visit(application.name, "missing"),
                )
        if versions[0].errors == 1:
            yield build_invalid_request(
                "visit a page that fails", str(errors.PAGE_FAILED), request, user, self._visit(name, self._page)
            )

    def _visit(self, application: str, page: str) -> m.Visit:
        return m.Visit(application, page, self.allocate_name())

    def _request(self, caller: ServiceCaller, message: object) -> Steps:
        for code in m.list_error_codes((yield from self._answer(caller, message))):
            raise ServiceError(code)

    def _answer(self, caller: ServiceCaller, message: object) -> Steps:
        ended, service = CallEvent(self.sim), ROUTERS if isinstance(message, m.Visit) else CONTROL
        caller.call(f"nuwa://cell/{service}", message, _CALL_NS, ended.arrived, ended.arrived, repeatable=True)
        answer = yield ended
        if isinstance(answer, CallError):
            raise ServiceError(_DENIED if answer.kind == "denied" else errors.TIMED_OUT, str(answer))
        return answer
