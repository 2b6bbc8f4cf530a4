"""The client of a service for other packages: it reads and writes keys, and finds the workers that serve them.

The client reads the partition table from Nuwa once and caches it. If the worker does not have the key or does not answer,
the client reloads the table and retries as its client policy allows; all requests that wait at one time share one read.
It consists of callbacks only: a request costs its messages and a few calls.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from feitian_sim.fuxi.config.services import ServiceClientConfig
from feitian_sim.fuxi.ports import format_workers_address
from feitian_sim.fuxi.service.messages import BUSY, Answered, ReadRequest, Request
from feitian_sim.fuxi.service.table import NO_WORKER, Routes, decode_table
from feitian_sim.fuxi.service.table_file import format_table_path
from feitian_sim.kernel import MILLISECOND, Timer
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.results import Answer

#: ``done(answered, tries)``: called when a request has ended. None: no worker answered in time. Otherwise, if it is not
#: ``ok``, it is ``BUSY`` or ``CIRCUIT_OPEN``, or it is permanently rejected and ``body`` is the :class:`CallError`.
Done = Callable[[Answered | None, int], object]
#: The result of a request whose next attempt the circuit breaker has stopped.
CIRCUIT_OPEN = Answered(False, "the circuit breaker is open")
#: Errors that are not retried: permission is denied, or the request is too large for any message.
_REJECTED = ("denied", "too-large")
#: Time in which a request fails without being sent. If it took none, a closed loop of requests would stop the clock.
_LOCAL_FAILURE_NS = MILLISECOND


@dataclass(slots=True, eq=False)
class _PendingRequest:
    """A client request that has not completed yet."""

    key: bytes
    write: bool
    body: Any
    size_bytes: int
    until_ns: int
    done: Done
    client: ServiceClient
    tries: int = 0
    pause_ns: int = 0
    may_have_run: bool = False

    def on_reply(self, reply: Answered) -> None:
        """Complete the request with the worker's reply, or retry it if the worker is busy or does not serve the key."""
        client = self.client
        if reply.ok:
            client.policy.succeeded(client.sim.now)
            self.done(reply, self.tries)
        elif reply == BUSY:
            client.policy.failed(client.sim.now)
            client.retry(self, BUSY)
        else:
            self.may_have_run = True
            client.retry(self)

    def on_error(self, error: CallError) -> None:
        """Handle a failed call: complete the request if it was permanently rejected, otherwise retry it."""
        self.may_have_run |= error.may_have_run
        if error.kind in _REJECTED:
            is_unknown = self.write and self.may_have_run
            self.done(None if is_unknown else Answered(False, error), self.tries)
        else:
            self.client.policy.failed(self.client.sim.now)
            self.client.retry(self)


class ServiceClient:
    """Sends the requests of one process to the workers of a service.

    ``nuwa(number)`` creates the Nuwa client for the session with that number. ``service``: the name under which its
    requests count in the overload metrics.
    """

    def __init__(
        self,
        endpoint: Endpoint,
        nuwa: Callable[[int], NuwaClient],
        app: str,
        config: ServiceClientConfig,
        service: str = "fuxi",
        *,
        is_of_workload: bool = False,
    ) -> None:
        self._is_of_workload = is_of_workload
        self._endpoint = endpoint
        self.sim = endpoint.sim
        self.owner = endpoint.owner
        self._make = nuwa
        self._sessions = 0
        self._nuwa: NuwaClient | None = None
        self._app = app
        self._config = config
        self.policy = config.build(self.sim.stream("fuxi.service_client", f"{endpoint.identity}.{app}", "retry"))
        self._counters = endpoint.get_counters(service)
        self._routes: Routes | None = None
        self._is_reading = False
        # Requests that wait for the table, each with its continuation and the timer of its deadline.
        self._waiting: dict[_PendingRequest, tuple[Callable[[_PendingRequest], object], Timer]] = {}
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

        ``done(answered, tries)`` is called by ``until_ns`` or the policy's deadline, whichever is earlier. A request that
        failed may or may not have been served, also when it is retried.
        """
        self._counters.operations += 1
        until_ns = self.policy.start(self.sim.now, until_ns)
        self._request(_PendingRequest(key, write, body, size_bytes, until_ns, done, self))

    @property
    def date_ns(self) -> int:
        """The time of day by the clock of the client's machine."""
        return self._endpoint.machine.clock.wall_ns

    def name_attempt(self, key: bytes) -> str:
        """Return the state, for ``Simulation.blame``, that starts whenever a request for this key is retried."""
        return f"{self._endpoint.identity} requests {key.hex()}"

    def partition_of(self, key: bytes) -> int:
        """Return a key's partition number from the cached table, or 0 before the first request.

        Keys of the same partition can be sent in one request.
        """
        return self._routes.get_partition(key).number if self._routes is not None else 0

    def _request(self, requested: _PendingRequest) -> None:
        routes, now_ns = self._routes, self.sim.now
        if now_ns >= requested.until_ns:
            self._fail_unsent(requested, None)
            return
        if routes is None:
            self._recheck(requested)
            return
        if not self.policy.allows(now_ns):
            # After an attempt that may have been served, the outcome is as unknown as after a timeout.
            self._fail_unsent(requested, None if requested.tries else CIRCUIT_OPEN)
            return
        row = routes.get_partition(requested.key)
        requested.tries += 1
        if row.worker == NO_WORKER:
            self.retry(requested, is_sent=False)
            return
        timeout_ns = self.policy.timeout_ns(now_ns, requested.until_ns)
        message: Request | ReadRequest
        if requested.write:
            key, body, size_bytes = requested.key, requested.body, requested.size_bytes
            message = Request(self._app, row.worker, key, True, body, size_bytes, timeout_ns, requested.may_have_run)
        else:
            message = ReadRequest(self._app, row.worker, requested.key, requested.body, requested.size_bytes)
        self._endpoint.call(
            format_workers_address(row.machine), message, timeout_ns, requested.on_reply, requested.on_error
        )

    def retry(self, requested: _PendingRequest, error: Answered | None = None, *, is_sent: bool = True) -> None:
        """Retry a request after a backoff, or fail it with ``error``. Unless its worker was busy, reload the table."""
        pause_ns = self.policy.pause_ns(self.sim.now, requested.until_ns, requested.tries, requested.pause_ns)
        if pause_ns is not None:
            requested.pause_ns = pause_ns
            self.sim.note_condition_start(self.name_attempt(requested.key), f"a request to {self._app} is being retried")
            self.retries += 1
            self._counters.count_retry(self.sim, is_of_workload=self._is_of_workload)
            self.owner.call_later(pause_ns, self._recheck if error is None else self._request, requested)
            return
        if error is None:
            # Otherwise a client that may not retry would never find a partition that has moved.
            self._read()
        if is_sent:
            self._fail(requested, error)
        else:
            self._fail_unsent(requested, error)

    def _fail_unsent(self, requested: _PendingRequest, error: Answered | None) -> None:
        delay_ns = max(0, min(_LOCAL_FAILURE_NS, requested.until_ns - self.sim.now))
        self.owner.call_later(delay_ns, self._fail, requested, error)

    def _fail(self, requested: _PendingRequest, error: Answered | None) -> None:
        if error is None:
            self._config.report_timeout(self.sim, self._app, requested.until_ns)
        requested.done(error, requested.tries)

    def _recheck(self, requested: _PendingRequest) -> None:
        timer = self.owner.start_timer(max(0, requested.until_ns - self.sim.now), self._on_wait_expired, requested)
        self._waiting[requested] = self.sim.mark_queued(self._request), timer
        self._read()

    def _on_wait_expired(self, requested: _PendingRequest) -> None:
        if self._waiting.pop(requested, None) is not None:
            self._fail(requested, None)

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
        self._nuwa.read("get", format_table_path(self._app), self._on_table_read)

    def _on_table_read(self, answer: Answer) -> None:
        if not answer.ok:
            # There is no table yet, or the session is over.
            if answer.error == "session-expired":
                self._nuwa = None
            self.owner.call_later(self._config.backoff_max, self._get)
            return
        self._is_reading = False
        self._routes = Routes(decode_table(answer.value).partitions)
        waiting, self._waiting = self._waiting, {}
        for requested, (advance, timer) in waiting.items():
            timer.cancel()
            advance(requested)
