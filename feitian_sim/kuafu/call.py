"""RPC state at the caller and at the server, and the envelopes that travel between them.

Proxies carry envelopes for processes. A :class:`Request` is answered by a :class:`Response`; a request with number 0 is a
note, a one-way message without an answer.

Timeouts are relative, as in gRPC. A request carries what is left of its timeout when it leaves the caller's machine, and
the server starts to count when it reads the request. The server never learns that the caller has given up.

A call's timeout is a deadline, unless its message has a true attribute ``has_idle_timeout``. Then it bounds the silence,
like the timeout of a socket: it does not expire while the request or the answer is being transmitted, and starts again
when the request has arrived. A transfer that is retried until it succeeds needs this, or a slow link would stop it.
While flow control holds the request back, it also starts again with each answer to the requests ahead: a busy server is
not a silent one. A server may also report progress itself (``Endpoint.is_progressing``), as with the interim responses of
SMB2.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal, NamedTuple

from feitian_sim.hardware import Flow, Machine
from feitian_sim.kernel import SimulatedError, Timer
from feitian_sim.kuafu.method_stats import Method, format_method_name

if TYPE_CHECKING:
    from feitian_sim.kuafu.connection import ConnectionEnd
    from feitian_sim.kuafu.credits import Credits
    from feitian_sim.kuafu.endpoint import Endpoint
    from feitian_sim.kuafu.inbox import Inbox
    from feitian_sim.kuafu.proxy import Proxy

ErrorKind = Literal["deadline", "refused", "reset", "remote", "denied", "too-large", "unavailable", "uncertain"]
#: Where a request is: waiting for credit or the connection; on the network, itself or its answer; waiting for room in the
#: inbox; or none of these.
Stage = Literal["queued", "in-transit", "backlogged", "at-rest"]


@dataclass(frozen=True, slots=True)
class CallError:
    """The reason why a call ended without a reply."""

    kind: ErrorKind
    address: str
    text: str = ""

    @property
    def may_have_run(self) -> bool:
        """Whether the server may have executed this attempt, or may still do so."""
        return self.kind not in ("refused", "unavailable", "denied", "too-large")

    def __str__(self) -> str:
        return f"{self.kind} by {self.address}" + (f": {self.text}" if self.text else "")


class CallFailed(SimulatedError):
    """Raised in a client's process when the call for which it waits fails."""

    def __init__(self, error: CallError) -> None:
        # The one argument is the error itself: SimPy makes a new exception from the arguments of the old one.
        super().__init__(error)
        self.error = error

    def __str__(self) -> str:
        return str(self.error)

    @property
    def kind(self) -> ErrorKind:
        """The kind of the error, one of ``ErrorKind``."""
        return self.error.kind


#: Counters of a call that never left.
_UNCOUNTED = Method("")


@dataclass(slots=True, eq=False, repr=False)
class PendingCall:
    """Caller-side state of a call in progress.

    Exactly one of its callbacks is called, once, unless the call is cancelled.
    """

    caller: Endpoint
    number: int
    address: str
    #: The server's proxy and machine.
    proxy: Proxy
    peer: Machine
    on_reply: Callable[[Any], object]
    on_error: Callable[[CallError], object]
    since_ns: int = 0
    method: Method = _UNCOUNTED
    #: The timeout, its deadline, and the flow that carries the reply's data, if there is one.
    within_ns: int = 0
    until_ns: int = 0
    stream: Flow | None = None
    #: The calls that the server has made for this one, and whose progress counts as its own.
    downstream: tuple[PendingCall, ...] = ()
    #: The request, if the call has an idle timeout, and the time after which its transmission no longer counts.
    request: Request | None = None
    cutoff_ns: int | None = None
    #: In a pipeline, the number of the call that the server answers first. This one does not time out before it ends.
    behind: int = 0
    #: When the request of a call with an idle timeout arrived, and when the reply did; None until then.
    delivered_ns: int | None = None
    replied_ns: int | None = None
    #: Set by the keepalive: the timer that runs while the peer is unreachable, and whether the peer's machine has gone
    #: down since the call started.
    suspicion: Timer | None = None
    broken: bool = False

    @property
    def moves(self) -> bool:
        """Whether the reply's data, or that of a downstream call, is currently streaming at a nonzero rate."""
        is_streaming = self.stream is not None and self.stream.active and self.stream.rate_bytes_per_s > 0
        return is_streaming or any(call.moves for call in self.downstream)

    @property
    def active_ns(self) -> int:
        """The latest time at which a call with an idle timeout made progress; the start of any other call."""
        if self.request is not None and self.request.is_moving(self.within_ns):
            active_ns = self.caller.now_ns
        else:
            active_ns = self.since_ns if self.delivered_ns is None else self.delivered_ns
            if self.request is not None and self.request.stage in ("queued", "backlogged"):
                active_ns = max(active_ns, self.request.account.answered_ns)
        return active_ns if self.cutoff_ns is None else min(active_ns, self.cutoff_ns)

    def measure_transmission_ns(self, error: CallError) -> int:
        """Return how long a call with an idle timeout was in transit before it failed just now; 0 for any other call."""
        if self.request is None or error.kind == "deadline":
            return 0
        until_ns = self.caller.now_ns if self.request.stage == "in-transit" else self.active_ns
        return until_ns - self.since_ns

    def stop_timer(self) -> None:
        """Cancel the call's keepalive timer, if one is running."""
        if self.suspicion is not None:
            self.suspicion.cancel()

    def cancel(self) -> None:
        """Cancel the call: neither callback will be called. The server may still execute it."""
        self.caller.forget(self)


class Once(NamedTuple):
    """Request id of an at-most-once call: the caller's globally unique identity and a number.

    ``oldest_open``: the caller has ended all its calls with a lower number. ``again``: whether this is a retry.
    ``incarnation``: the id of the server process as the caller knew it at the first attempt (it changes on restart); 0 if
    unknown.
    """

    caller: str
    number: int
    oldest_open: int
    again: bool
    incarnation: int


class Request:
    """A request in transit to the server. Number 0 marks a note, a one-way message without an answer.

    ``end``: the sending connection end. ``account``: the flow-control account charged for the request. ``sequence``: its
    position in the stream; 0 if it has none. ``arrived_ns``: arrival time at the server if usage accounting is on,
    otherwise -1.
    """

    __slots__ = (
        "account",
        "address",
        "arrived_ns",
        "caller",
        "capability",
        "deadline_ns",
        "end",
        "message",
        "number",
        "once",
        "sequence",
        "size_bytes",
        "stage",
        "timeout_ns",
        "tries",
    )

    def __init__(
        self,
        end: ConnectionEnd,
        caller: Endpoint,
        address: str,
        number: int,
        message: Any,
        size_bytes: int,
        now_ns: int,
        timeout_ns: int,
        capability: object | None,
        once: Once | None = None,
    ) -> None:
        self.end = end
        self.caller = caller
        self.address = address
        self.number = number
        self.message = message
        self.size_bytes = size_bytes
        self.timeout_ns = timeout_ns
        #: When the timeout ends: for the caller at first, and for the server once it has read the request.
        self.deadline_ns = now_ns + timeout_ns
        self.capability = capability
        self.once = once
        self.account: Credits
        self.arrived_ns = -1
        self.sequence = 0
        self.stage: Stage = "queued"
        self.tries = 0

    @property
    def request(self) -> Request:
        """Itself, so that every envelope names the request to which it belongs."""
        return self

    @property
    def has_idle_timeout(self) -> bool:
        """Whether its timeout bounds the silence, and not the whole call."""
        return getattr(self.message, "has_idle_timeout", False)

    def deduct_wait(self) -> None:
        """Shorten the timeout by the wait for the connection or for credit, which the caller's machine can measure."""
        if not (self.has_idle_timeout and self.number in self.caller.calls):
            self.timeout_ns = max(0, self.deadline_ns - self.caller.now_ns)

    def restart_idle_timeout(self) -> None:
        """Record that it has reached the server's proxy or process, if its call has an idle timeout."""
        pending = self.caller.calls.get(self.number)
        if pending is not None and pending.request is self:
            pending.delivered_ns = self.caller.now_ns
            self.deadline_ns = pending.active_ns + pending.within_ns

    def is_moving(self, silence_ns: int) -> bool:
        """Return whether it or its answer is being transmitted, or it is queued behind messages that are.

        See :meth:`ConnectionEnd.is_acknowledging` for ``silence_ns``.
        """
        is_blocked = self.stage == "queued" and self.end.ready and not self.account.transit
        if is_blocked or self.stage in ("backlogged", "at-rest"):
            return False
        return self.end.is_acknowledging(silence_ns)

    @property
    def payload_class(self) -> type:
        """The class of the message that it carries for a service on Fuxi; else that of its own message."""
        return getattr(self.message, "payload_type", type(self.message))

    def build_cause_label(self) -> tuple[str, ...]:
        """Return the label of this request in a causal chain: its method, sender and target."""
        return ("message", format_method_name(type(self.message)), self.caller.address, self.address)


class Response:
    """The result of a call, in transit to the caller. ``error`` is None for a reply."""

    __slots__ = ("credit_bytes", "error", "incarnation", "message", "request", "sequence", "size_bytes", "tries")

    def __init__(
        self, request: Request, message: Any, error: CallError | None, size_bytes: int, incarnation: int = 0
    ) -> None:
        self.request = request
        self.sequence = 0
        self.message = message
        self.error = error
        self.size_bytes = self.credit_bytes = size_bytes
        #: Incarnation of the process that answered; 0 if its operating system answered.
        self.incarnation = incarnation
        self.tries = 0

    def build_cause_label(self) -> tuple[str, ...]:
        """Return the label of this response in a causal chain: method, server, caller and error kind, if any."""
        request = self.request
        error = () if self.error is None else (self.error.kind,)
        return ("answer", format_method_name(type(request.message)), request.address, request.caller.address, *error)


Envelope = Request | Response


class IncomingCall:
    """Server-side state of a request. The handler answers it exactly once, immediately or later."""

    __slots__ = ("answered", "inbox", "is_shed", "message", "on_answer", "request", "server")

    def __init__(self, server: Endpoint, request: Request) -> None:
        self.server = server
        self.request = request
        self.message = request.message
        self.answered = self.is_shed = False
        #: The inbox in which it takes up room, if any.
        self.inbox: Inbox | None = None
        #: Called when the answer has been sent.
        self.on_answer: Callable[[], object] | None = None

    @property
    def sender(self) -> str:
        """The caller's address."""
        return self.request.caller.address

    @property
    def machine(self) -> Machine:
        """The caller's machine."""
        return self.request.caller.machine

    @property
    def subject(self) -> str:
        """The caller's authenticated identity: a user or a platform module."""
        return self.request.caller.credential.subject

    @property
    def deadline_ns(self) -> int:
        """When the timeout ends, counted from the reading of the request. Downstream calls need no later deadline."""
        return self.request.deadline_ns

    @property
    def has_expired(self) -> bool:
        """Whether the timeout has ended at this server. The caller may have given up long before: this is no fence."""
        return self.request.deadline_ns <= self.server.sim.now

    def is_behind_bulk(self, silence_ns: int) -> bool:
        """Return whether large requests, which this one may have overtaken, are still arriving on its connection."""
        end = self.request.end
        return end.account_of(self.request, bulk=True).transit > 0 and end.is_acknowledging(silence_ns)

    def expire(self) -> None:
        """End the call without a reply, because its timeout has ended while it was queued."""
        self.server.expire(self)

    def shed(self) -> None:
        """Count the call as turned away without being executed. Call this before answering with the service's error."""
        if not self.is_shed:
            self.is_shed = True
            self.server.get_call_counters(self).shed += 1

    def mark_streaming(self, flow: Flow) -> None:
        """Mark the reply's data as streaming to the caller: the deadline becomes an inactivity timeout.

        This matches a socket timeout, which counts from the last byte received. A read from a busy but live server
        therefore continues instead of timing out and starting over.
        """
        self.request.caller.on_stream_started(self.request.number, flow)

    def depend_on(self, *calls: PendingCall) -> None:
        """Keep the call from timing out while the data of one of ``calls`` streams, as progress reports would."""
        if (pending := self.request.caller.calls.get(self.request.number)) is not None:
            pending.downstream += calls

    def reply(self, message: object) -> None:
        """Answer the call."""
        self.server.answer(self, message, None)

    def fail(self, text: str) -> None:
        """Answer with an error text: the caller gets a ``remote`` error."""
        self.server.answer(self, None, CallError("remote", self.server.address, text))

    def fail_uncertain(self, text: str) -> None:
        """Answer that the request may or may not have taken effect: the caller gets an ``uncertain`` error."""
        self.server.answer(self, None, CallError("uncertain", self.server.address, text))
