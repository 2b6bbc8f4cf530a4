"""The client of a service for other packages: it reads and writes keys, and finds the workers that serve them.

The client reads the partition table from Nuwa once and caches it. If the worker does not have the key or does not answer,
the client reloads the table and retries with exponential backoff; all requests that wait at one time share one read. It
consists of callbacks only: a request costs its messages and a few calls.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from feitian_sim.fuxi.config.services import ServiceClientConfig
from feitian_sim.fuxi.ports import workers_at
from feitian_sim.fuxi.service.messages import Answered, ReadRequest, Request
from feitian_sim.fuxi.service.table import NO_WORKER, Routes, decoded
from feitian_sim.fuxi.service.table_file import table_path
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.results import Answer

#: ``done(answered, tries)``: called when a request has ended; None: it timed out; not ``ok``: it is permanently rejected,
#: and ``body`` is the :class:`CallError`.
Done = Callable[[Answered | None, int], object]
#: Errors that are not retried: permission is denied, or the request is too large for any message.
_REJECTED = ("denied", "too-large")
_TIMEOUT_NS = 30 * SECOND
#: Maximum number of backoff doublings: more than any backoff limit needs.
_DOUBLINGS = 62


@dataclass(slots=True, eq=False)
class _PendingRequest:
    """A client request that has not completed yet."""

    key: bytes
    write: bool
    body: Any
    size_bytes: int
    until_ns: int
    done: Done
    #: Called when the worker does not have the key, or did not answer.
    again: Callable[[_PendingRequest], object]
    tries: int = 0
    #: Called when the table has been read for which the request waits.
    advance: Callable[[_PendingRequest], object] = field(init=False, repr=False)

    def answered(self, reply: Answered) -> None:
        """Complete the request with the worker's reply, or retry it if the worker does not serve the key."""
        if reply.ok:
            self.done(reply, self.tries)
        else:
            self.again(self)

    def failed(self, error: CallError) -> None:
        """Handle a failed call: complete the request if it was permanently rejected, otherwise retry it."""
        if error.kind in _REJECTED:
            self.done(Answered(False, error), self.tries)
        else:
            self.again(self)


class ServiceClient:
    """Sends the requests of one process to the workers of a service.

    ``nuwa(number)`` creates the Nuwa client for the session with that number.
    """

    def __init__(
        self, endpoint: Endpoint, nuwa: Callable[[int], NuwaClient], app: str, config: ServiceClientConfig
    ) -> None:
        self._endpoint = endpoint
        self._sim = endpoint.sim
        self._owner = endpoint.owner
        self._make = nuwa
        self._sessions = 0
        self._nuwa: NuwaClient | None = None
        self._app = app
        self._config = config
        self._routes: Routes | None = None
        self._is_reading = False
        self._waiting: list[_PendingRequest] = []
        #: Number of table reads, and number of retries.
        self.reads = 0
        self.retries = 0

    def query(
        self,
        key: bytes,
        done: Done,
        *,
        write: bool = False,
        body: Any = None,
        size_bytes: int = 256,
        until_ns: int | None = None,
    ) -> None:
        """Send a request to the partition of a key.

        ``done(answered, tries)`` is called by ``until_ns``, which is 30 s from now by default. A request that was not
        answered may or may not have been served, also when it is retried.
        """
        if until_ns is None:
            until_ns = self._sim.now + _TIMEOUT_NS
        self._request(_PendingRequest(key, write, body, size_bytes, until_ns, done, self._again))

    def partition_of(self, key: bytes) -> int:
        """Return a key's partition number from the cached table, or 0 before the first request.

        Keys of the same partition can be sent in one request.
        """
        return self._routes.of(key).number if self._routes is not None else 0

    def _request(self, requested: _PendingRequest) -> None:
        routes = self._routes
        if routes is None:
            self._recheck(requested)
            return
        row = routes.of(requested.key)
        requested.tries += 1
        if row.worker == NO_WORKER:
            self._again(requested)
            return
        now_ns = self._sim.now
        deadline_ns = max(1, min(self._config.call, requested.until_ns - now_ns))
        message: Request | ReadRequest
        if requested.write:
            until_ns = now_ns + deadline_ns
            message = Request(self._app, row.worker, requested.key, True, requested.body, requested.size_bytes, until_ns)
        else:
            message = ReadRequest(self._app, row.worker, requested.key, requested.body, requested.size_bytes)
        self._endpoint.call(workers_at(row.machine), message, deadline_ns, requested.answered, requested.failed)

    def _again(self, requested: _PendingRequest) -> None:
        """Reload the partition table and retry after a backoff, or fail the request if it would time out first."""
        pause_ns = min(self._config.backoff << min(requested.tries - 1, _DOUBLINGS), self._config.backoff_max)
        if self._sim.now + pause_ns >= requested.until_ns:
            requested.done(None, requested.tries)
            return
        self.retries += 1
        self._owner.call_later(pause_ns, self._recheck, requested)

    def _recheck(self, requested: _PendingRequest) -> None:
        requested.advance = self._sim.queued(self._request)
        self._waiting.append(requested)
        self._read()

    def _read(self) -> None:
        if self._is_reading:
            return
        self._is_reading = True
        self._get()

    def _get(self) -> None:
        if self._nuwa is None:
            self._sessions += 1
            self._nuwa = self._make(self._sessions)
            self._nuwa.open(self._get)
            return
        self.reads += 1
        self._nuwa.read("get", table_path(self._app), self._got)

    def _got(self, answer: Answer) -> None:
        if not answer.ok:
            # There is no table yet, or the session is over; requests that wait too long fail.
            if answer.error == "session-expired":
                self._nuwa = None
            self._owner.call_later(self._config.backoff_max, self._not_got)
            return
        self._is_reading = False
        self._routes = Routes(decoded(answer.value).partitions)
        waiting, self._waiting = self._waiting, []
        for requested in waiting:
            requested.advance(requested)

    def _not_got(self) -> None:
        now_ns = self._sim.now
        late = [requested for requested in self._waiting if requested.until_ns <= now_ns]
        self._waiting = [requested for requested in self._waiting if requested.until_ns > now_ns]
        self._get()
        for requested in late:
            requested.done(None, requested.tries)
