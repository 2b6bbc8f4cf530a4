"""The client of Fuxi for other packages: it submits, watches and stops applications.

Each call is retried until a FuxiMaster answers it, also after a failover. The client chooses the application's name, so
submission is idempotent. The ``done`` callback gets the answer, or the reason if the request was rejected.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.messages import NOT_SERVING, OVERLOADED, GetAppStatus, Kind, Status, Stop, Submit
from feitian_sim.kernel import Steps
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.retry import retry_setup
from feitian_sim.runtime.service_error import CAPABILITY_EXPIRED, ServiceError, choose_denial_code

#: Gets the answer of the FuxiMaster, or the reason for a rejection.
Done = Callable[[Any], object]
_REJECTED = ("denied", "too-large")


class Rejected(str):
    """The reason why the FuxiMaster rejected a request."""

    __slots__ = ()


class Denied(Rejected):
    """The reason why a request was not let through. An earlier attempt of the same request may have been executed."""

    __slots__ = ()


class CapabilityExpired(Denied):
    """A denial that ends when the client's capability is renewed."""

    __slots__ = ()


class FuxiClient:
    """The Fuxi client of one process; it makes requests on behalf of ``user``."""

    def __init__(self, endpoint: Endpoint, directory: LeaderDirectory, user: str, config: FuxiConfig) -> None:
        self._endpoint = endpoint
        self._finder = LeaderFinder(endpoint, directory)
        self.user = user
        self._config = config

    def submit(
        self, app: str, kind: Kind, description: Any, done: Done, *, group: str = "", size_bytes: int = 4096
    ) -> None:
        """Submit an application, and call ``done(Submitted)`` once the FuxiMaster has persisted it."""
        request = Submit(app, kind, self.user, description, size_bytes, group, token=self._endpoint.create_token())
        self._request(request, self._config.call, done)

    def submit_service(self, app: str, description: Any, done: Done, *, group: str = "") -> None:
        """Submit a service, and retry while the client's capability has expired and awaits its renewal."""
        sim = self._endpoint.sim

        def attempt() -> Steps:
            answered = CallEvent(sim)
            self.submit(app, "service", description, answered.arrived, group=group)
            answer = yield answered
            if isinstance(answer, CapabilityExpired):
                raise ServiceError(CAPABILITY_EXPIRED, answer)
            done(answer)

        self._endpoint.owner.process(retry_setup(sim, attempt, ServiceError, (), self._config.retry))

    def stop(self, app: str, done: Done) -> None:
        """Stop an application."""
        self._request(Stop(app, self._endpoint.create_token()), self._config.call, done)

    def fetch_status(self, app: str, done: Done) -> None:
        """Fetch an application's current state, and pass it to ``done`` as a ``Status``."""
        self._request(GetAppStatus(app), self._config.call, done)

    def end_of(self, app: str, done: Done) -> None:
        """Call ``done(Status)`` once the application has ended, or if the FuxiMaster does not know it."""

        def on_status(status: Status | Rejected) -> None:
            if isinstance(status, Status) and status.state in ("waiting", "running"):
                self.end_of(app, done)
            else:
                done(status)

        self._request(GetAppStatus(app, until_ended=True), self._config.watch, on_status)

    def _request(self, message: object, deadline_ns: int, done: Done) -> None:
        def on_error(error: CallError) -> None:
            if choose_denial_code(error, error.kind) == CAPABILITY_EXPIRED:
                done(CapabilityExpired(error.text))
            elif error.kind in _REJECTED:
                done(Denied(error.text))
            elif error.kind == "remote" and error.text not in (NOT_SERVING, OVERLOADED):
                done(Rejected(error.text))
            else:
                self._endpoint.owner.call_later(self._config.retry, self._request, message, deadline_ns, done)

        if self._finder.is_resolved:
            self._finder.call(message, deadline_ns, done, on_error)
        else:
            self._finder.notify_on_leader_change(partial(self._request, message, deadline_ns, done))
