"""Browser: a user's client of web applications.

A page is requested once, from any router. If that router dies during the request, the request is sent to another router.
The exception is a page that writes and may already have been executed: it is retried only at the same router, and the
browser gives up if that router does not come back.
"""

from collections.abc import Callable, Collection
from typing import NamedTuple

from feitian_sim.kernel import Simulation
from feitian_sim.kuafu import CallError, ServiceCaller
from feitian_sim.services.ace import messages as m
from feitian_sim.services.ace.errors import NO_ROUTER, OK, TIMED_OUT
from feitian_sim.services.ace.facts import PageEnded, PageRequested, RequestEnded
from feitian_sim.services.ace.ports import ROUTERS

_ROUTERS = f"nuwa://cell/{ROUTERS}"


#: The result of a request that no router has answered.
_NO_ANSWER = m.Answer(0)


class Visitor(NamedTuple):
    """The data that a browser sends with each request of a visit. ``cookie`` comes from the last response."""

    user: int
    cookie: str = ""


class Browser:
    """Simulates the browsers of one application's users. ``writing`` names the pages that write data."""

    def __init__(
        self,
        sim: Simulation,
        caller: ServiceCaller,
        application: str,
        writing: Collection[str],
        timeout_ns: int,
        *,
        name: str,
        load: str,
    ) -> None:
        self._sim = sim
        self._caller = caller
        self._application = application
        self._writing = writing
        self._timeout_ns = timeout_ns
        self._name = name
        self._load = load
        self._requests = 0

    def get(self, page: str, item: int, visitor: Visitor, done: Callable[[str, str], object]) -> None:
        """Request a page; ``done(error, cookie)`` is called when the request ends. ``error`` is empty on success."""
        self._requests += 1
        request = f"{self._name}~{self._requests}"
        start_ns, unfinished = self._sim.now, self._sim.unfinished
        is_safe, until_ns = page not in self._writing, start_ns + self._timeout_ns
        self._sim.trace(PageRequested, request, self._application, page, not is_safe, until_ns)
        number = unfinished.start(start_ns, PageEnded.kind, page, self._load)

        def finish(error: str, answer: m.Answer) -> None:
            unfinished.end(number)
            self._sim.trace(RequestEnded, request, error, answer.via)
            self._sim.trace(PageEnded, self._load, self._application, page, start_ns, error, answer.version, answer.tries)
            done(error, answer.cookie or visitor.cookie)

        def on_answer(answer: m.Answer) -> None:
            finish("" if answer.status == OK else str(answer.status), answer)

        def on_failure(error: CallError) -> None:
            finish(TIMED_OUT if error.kind == "deadline" else NO_ROUTER, _NO_ANSWER)

        message = m.Visit(self._application, page, request, item, visitor.user, visitor.cookie)
        self._caller.call(_ROUTERS, message, self._timeout_ns, on_answer, on_failure, repeatable=is_safe)
