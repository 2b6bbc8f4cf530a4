"""Facts about connections, calls and flow control."""

from collections.abc import Callable
from typing import Any

from feitian_sim.kernel import Fact, Owner, fact


@fact("kuafu.connection_opened", canonical=False, detail=True)
class ConnectionOpened(Fact):
    """A proxy has opened a connection to another."""

    opener: str
    peer: str


@fact("kuafu.connection_closed", canonical=False, detail=True)
class ConnectionClosed(Fact):
    """A connection was closed; ``reason`` is idle, reset or unreachable."""

    opener: str
    peer: str
    reason: str


@fact("kuafu.connections", canonical=False)
class Connections(Fact):
    """A sample of the open connections: the total, and the maximum per machine."""

    total: int
    maximum: int


@fact("kuafu.method", canonical=False)
class MethodTotals(Fact):
    """Totals of one message class (``pangu.Heartbeat``) over the whole run.

    ``one_way`` counts one-way messages. ``latency_ns`` is the sum over the calls that were answered.
    """

    method: str
    calls: int
    one_way: int
    answered: int
    failed: int
    expired: int
    sent_bytes: int
    latency_ns: int


@fact("kuafu.answered", canonical=False)
class CallsAnswered(Fact):
    """A sample of the number of calls that were answered so far, and of the sum of their latencies."""

    calls: int
    latency_ns: int


@fact("kuafu.service_totals", canonical=False)
class ServiceTotals(Fact):
    """A sample of the running totals of a service.

    ``operations``, ``retries``: of all its clients. ``shed``: calls that servers turned away without executing them.
    ``abandoned``: calls that servers executed and answered after their caller had stopped waiting.
    """

    service: str
    operations: int
    retries: int
    shed: int
    abandoned: int


@fact("kuafu.workload_retry", canonical=False)
class WorkloadRetry(Fact):
    """A request of a workload to ``service`` gets another attempt. The retries of other clients have no fact."""

    service: str


@fact("kuafu.release", canonical=False)
class ReleaseTotals(Fact):
    """Error totals of the processes that run one faulty software release, over the whole run.

    ``calls``: calls received. ``failed``: calls failed with an internal error. ``damaged``: corrupted answers sent.
    ``unread``: calls and one-way messages rejected because they came from older versions.
    """

    module: str
    version: str
    calls: int
    failed: int
    damaged: int
    unread: int


@fact("kuafu.envelope_made", canonical=False, detail=True)
class EnvelopeMade(Fact):
    """A request, response or one-way message was submitted to a connection, to be sent when there is credit.

    ``account``: the flow-control account charged, whose window is ``window_bytes``. ``flow``: identifies the sender for
    fair queueing.
    """

    account: str
    window_bytes: int
    quantum_bytes: int
    flow: str
    sort: str
    number: int
    size_bytes: int


@fact("kuafu.envelope_left", canonical=False, detail=True)
class EnvelopeLeft(Fact):
    """A request, response or one-way message was sent on a connection.

    ``used_bytes``: the credits in use according to its flow-control account. ``stream``: the ordered stream to which it
    belongs; empty if it is unordered. ``at_handshake``: whether it left when the handshake ended, without a wait for
    credit.
    """

    account: str
    window_bytes: int
    stream: str
    flow: str
    sort: str
    number: int
    size_bytes: int
    used_bytes: int
    at_handshake: bool


@fact("kuafu.envelope_arrived", canonical=False, detail=True)
class EnvelopeArrived(Fact):
    """A message reached the other end of its connection. A response also frees its request's credits."""

    account: str
    stream: str
    sort: str
    number: int
    size_bytes: int
    frees: str
    frees_bytes: int


@fact("kuafu.account_reported", canonical=False, detail=True)
class AccountReported(Fact):
    """The final state of a flow-control account: credits in use, and bytes that wait for credit.

    Emitted at the end of the run for each account of every connection that is neither broken nor half-open.
    """

    account: str
    machine: str
    peer: str
    used_bytes: int
    waiting_bytes: int


@fact("kuafu.request_arrived", canonical=False, detail=True)
class RequestArrived(Fact):
    """A message has reached a process that has a handler for it, and is about to be authorized."""

    machine: str
    subject: str


@fact("kuafu.request_checked", canonical=False, detail=True)
class RequestChecked(Fact):
    """A message has gone through ``checks`` authorization checks, one per required permission.

    ``needs``: one line per permission, with its resource after a space. ``capability``: the text form of the presented
    capability, empty for none. ``rejected``: the reason, empty if the message was allowed. ``clock_ns``: the wall clock
    of the machine.
    """

    machine: str
    subject: str
    checks: int
    rejected: str
    needs: str
    capability: str
    clock_ns: int


@fact("kuafu.request_admitted", canonical=False, detail=True)
class RequestAdmitted(Fact):
    """A message passed its ``checks`` authorization checks and went to its handler or the handler's queue."""

    address: str
    machine: str
    subject: str
    message: str
    checks: int


@fact("kuafu.window_exhausted", canonical=False, detail=True)
class WindowExhausted(Fact):
    """A request is queued because the flow-control window is full."""

    machine: str
    address: str


@fact("kuafu.answered_again", canonical=False, detail=True)
class AnsweredAgain(Fact):
    """A duplicate request was not executed: it got the cached reply, or an unknown-outcome error."""

    server: str
    caller: str


# The steps of each call, for exports of traces and for invariants


@fact("kuafu.call_made", canonical=False, detail=True)
class CallMade(Fact):
    """A process has made a call to an address."""

    number: int
    method: str
    machine: str
    process: str
    address: str


@fact("kuafu.call_arrived", canonical=False, detail=True)
class CallArrived(Fact):
    """A call has reached the process that serves it."""

    number: int
    machine: str
    process: str


@fact("kuafu.call_answered", canonical=False, detail=True)
class CallAnswered(Fact):
    """A server is done with a call: it has sent a reply or an error, or has died."""

    number: int
    error: str


@fact("kuafu.call_ended", canonical=False, detail=True)
class CallEnded(Fact):
    """A call has ended for its caller; ``error`` is empty if it got the reply."""

    number: int
    error: str


@fact("kuafu.port_opened", canonical=False, detail=True)
class PortOpened(Fact):
    """A process has opened the port at ``address``. ``role`` is empty if the process runs under no daemon."""

    address: str
    machine: str
    role: str
    process: str


@fact("kuafu.process_changed", canonical=False, detail=True)
class ProcessChanged(Fact):
    """The process at ``address`` has changed its state. ``text`` is for a sequence diagram: ``becomes the leader``."""

    address: str
    text: str


@fact("kuafu.leadership_exposed", canonical=False, detail=True)
class LeadershipExposed(Fact):
    """A user's server has started at ``address``. ``is_leader()`` returns whether it regards itself as a leader."""

    address: str
    is_leader: Callable[[], bool]


@fact("kuafu.leadership_assigned", canonical=False, detail=True)
class LeadershipAssigned(Fact):
    """The user's server at ``address`` has assigned a value to its attribute ``is_leader``."""

    address: str


@fact("kuafu.message_sent", canonical=False, detail=True)
class MessageSent(Fact):
    """A process has sent the call ``number``, or a one-way message if that is 0, from one address to another.

    ``envelope`` identifies the message when it arrives. It is None if the message could not leave its machine.
    """

    envelope: object
    sender: str
    receiver: str
    number: int
    message: object


@fact("kuafu.message_arrived", canonical=False, detail=True)
class MessageArrived(Fact):
    """A call or a one-way message has reached a running process."""

    envelope: object


@fact("kuafu.result_sent", canonical=False, detail=True)
class ResultSent(Fact):
    """A process has answered ``request`` with a reply or an error."""

    #: A ``Request``, and a ``CallError`` or None. Their module imports this one.
    request: Any
    message: object
    error: Any


@fact("kuafu.result_arrived", canonical=False, detail=True)
class ResultArrived(Fact):
    """A running process has received a result for its call ``number``: from the server, or a local error.

    ``is_awaited`` is false if the call had already ended.
    """

    number: int
    #: A ``CallError``, or None.
    error: Any
    is_awaited: bool


@fact("kuafu.message_served", canonical=False, detail=True)
class MessageServed(Fact):
    """A port has registered a handler for a message class."""

    message_class: type


@fact("kuafu.message_received", canonical=False, detail=True)
class MessageReceived(Fact):
    """A request or one-way message of ``message_class`` has arrived and passed authorization.

    ``payload_class``: the class of the message that it carries for a service on Fuxi; else its own.
    """

    message_class: type
    payload_class: type
    sender: Owner
    receiver: Owner


@fact("kuafu.reply_sent", canonical=False, detail=True)
class ReplySent(Fact):
    """A server is about to send its reply to a request of ``payload_class``."""

    payload_class: type
    sender: Owner
    receiver: Owner


@fact("kuafu.message_denied", canonical=False, detail=True)
class MessageDenied(Fact):
    """A request or one-way message failed authentication or authorization."""

    reason: str


@fact("kuafu.result_received", canonical=False, detail=True)
class ResultReceived(Fact):
    """A call has ended for its caller: with an ``answer``, or with this kind of ``error``."""

    answer: object
    error: str


@fact("kuafu.request_timed_out", canonical=False, detail=True)
class RequestTimedOut(Fact):
    """A client of ``service`` has failed a request for lack of an answer. ``until_ns``: the request's own deadline.

    ``longest_backoff_ns``: the longest pause that the client's policy can draw. ``may_give_up``: whether the policy also
    limits the attempts, by a count, a budget, a circuit breaker or a user's class.
    """

    service: str
    until_ns: int
    longest_backoff_ns: int
    may_give_up: bool
