"""An endpoint: a port of a machine through which one process calls others and serves their calls.

All handlers are callbacks on slotted objects; no SimPy process is started for a message.

Calling: a pending call is recorded with its deadline before its message leaves. It ends once: by its answer, by its
deadline, or by an error that the proxy or the operating system reports.

Serving: each served message class states the permission that it needs. The guard checks every message in one place
before any handler, so a server cannot bypass it. A request counts as held from its arrival. If the process dies, its
proxy therefore knows to which callers a reset must be sent. A process that holds too many bytes of a method gets no more
of its requests until it has answered some (:mod:`.inbox`). Checks that need a core do not change the order in which the
messages of a connection reach the process (:mod:`.check_queue`).
"""

from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

from feitian_sim.hardware import Flow, Machine
from feitian_sim.hardware.network.elided_traffic import ElidedTraffic
from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import Owner, Simulation, Timer
from feitian_sim.kuafu.call import CallError, IncomingCall, Once, PendingCall, Request, Response
from feitian_sim.kuafu.check_queue import CheckQueues
from feitian_sim.kuafu.client import CallEvent, CallFuture
from feitian_sim.kuafu.facts import AnsweredAgain
from feitian_sim.kuafu.fair_queue import FairQueue
from feitian_sim.kuafu.guard import Credential, Need
from feitian_sim.kuafu.inbox import Inbox
from feitian_sim.kuafu.messages import MAX_DATAGRAM_BYTES, RESET_BYTES, wire_bytes
from feitian_sim.kuafu.method_stats import ServiceCounters, format_method_name
from feitian_sim.kuafu.reply_table import ReplyTable

if TYPE_CHECKING:
    from feitian_sim.hardware.accounts import ProcessAccount
    from feitian_sim.hardware.release import Release
    from feitian_sim.kuafu.proxy import Proxy
    from feitian_sim.kuafu.rpc import Kuafu

Handler = Callable[[IncomingCall], object]
NoteHandler = Callable[[str, Any], object]
_NEVER = 1 << 62
#: No cached capability, so it must be derived from the message.
_UNKNOWN = sentinel("_UNKNOWN")


class Endpoint:
    """An RPC port on a machine, owned by one process until that process dies."""

    __slots__ = (
        "_backlog_since_ns",
        "_check_queues",
        "_checks_ns",
        "_entry",
        "_handlers",
        "_held",
        "_inboxes",
        "_kuafu",
        "_needs",
        "_once",
        "_presented",
        "_replies",
        "_subscribers",
        "_timer",
        "_tokens",
        "_unadmitted",
        "account",
        "address",
        "calls",
        "credential",
        "drops_expired",
        "incarnation",
        "incarnations",
        "is_progressing",
        "is_retired",
        "machine",
        "may_delay_replies",
        "owner",
        "proxy",
        "release",
        "service",
    )

    def __init__(self, kuafu: Kuafu, owner: Owner, proxy: Proxy, address: str, credential: Credential) -> None:
        self._kuafu = kuafu
        #: The proxy of its machine, or its own proxy if machines have none.
        self.proxy = proxy
        self.owner = owner
        self.machine: Machine = proxy.machine
        #: ``tcp://machine:port``.
        self.address = address
        #: The credential with which the process authenticates.
        self.credential = credential
        # The capability presented with each message class whose resource is always the same.
        self._presented: dict[type, object | None] = {}
        #: The calls that it has made and that have not ended, by number, in order.
        self.calls: dict[int, PendingCall] = {}
        # The one timer for the deadlines of all calls, and when it fires: at the earliest of them or before.
        self._timer: Timer | None = None
        self._checks_ns = _NEVER
        #: Number of this process among all that ever opened an endpoint.
        self.incarnation = kuafu.allocate_incarnation()
        self._tokens = 0
        #: Incarnations of the servers that have answered at-most-once calls, by address.
        self.incarnations: dict[str, int] = {}
        self._handlers: dict[type, Handler] = {}
        self._subscribers: dict[type, NoteHandler] = {}
        self._needs: dict[type, Need] = {}
        self._entry: Need | None = None
        # Requests that have arrived and are not answered, by the call's number.
        self._held: dict[int, IncomingCall] = {}
        self._inboxes: dict[type, Inbox] = {}
        #: Says whether the work on a message that this process holds is advancing, which restarts an idle timeout.
        self.is_progressing: Callable[[object], bool] | None = None
        # Requests that wait for the end of a pause or of their permission check, by the call's number.
        self._unadmitted: dict[int, Request] = {}
        self._check_queues = CheckQueues()
        #: Whether a request is dropped if its timeout ends before it leaves the inbox.
        self.drops_expired = True
        #: Whether a fault may make the process slow to send a reply, so that its later messages leave first.
        self.may_delay_replies = True
        self._backlog_since_ns = 0
        self._once: dict[type, None] = {}
        self._replies: ReplyTable | None = None
        #: The account of its process; set where accounts are kept.
        self.account: ProcessAccount
        #: The release that its process runs.
        self.release: Release
        #: The service to which its work counts; empty for the subsystem that defines each message.
        self.service = ""
        #: Set by a process that makes no more calls through this endpoint: its capabilities are no longer renewed.
        self.is_retired = False
        kuafu.guard.hold(self)

    @property
    def alive(self) -> bool:
        """Whether its process is alive."""
        return self.owner.alive

    @property
    def sim(self) -> Simulation:
        """The simulation to which it belongs."""
        return self._kuafu.sim

    @property
    def now_ns(self) -> int:
        """The simulated time."""
        return self._kuafu.sim.now

    @property
    def identity(self) -> str:
        """A name that is unique among all processes of the run."""
        return f"{self.address}#{self.incarnation}"

    def create_token(self) -> str:
        """Return an idempotency token that is unique among all requests of the run."""
        self._tokens += 1
        return f"{self.identity}~{self._tokens}"

    def get_machine(self, address: str) -> Machine:
        """The machine of an address."""
        return self._kuafu.ensure_proxy(address).machine

    def round_trip_ns(self, address: str) -> int:
        """The mean time of an empty call to ``address`` on an idle network and an open connection."""
        kuafu, network = self._kuafu, self._kuafu.network
        way_ns = network.compute_message_latency_ns(self.machine, self.get_machine(address), 0)
        hosts_ns = 2 * kuafu.socket_ns + kuafu.config.send_cpu + kuafu.config.cpu_per_message
        return 2 * (way_ns + hosts_ns) + network.latency.jitter

    def select_in_own_zone(self, addresses: Sequence[str]) -> Sequence[str]:
        """Return the addresses in this process's zone; all of them if it has none."""
        return self._kuafu.select_in_zone(self.machine, addresses)

    def get_counters(self, service: str) -> ServiceCounters:
        """Return the running totals of a service, such as ``ots``, which all its clients and servers share."""
        return self._kuafu.get_counters(service)

    def get_call_counters(self, call: IncomingCall) -> ServiceCounters:
        """Return the running totals of the service to which an incoming call counts."""
        kind = getattr(call.message, "payload_type", type(call.message))
        return self.get_counters(self.service or format_method_name(kind).partition(".")[0])

    # State established before time 0

    def preload_connection(self, address: str) -> None:
        """Start the run already connected to, and mutually authenticated with, the process at ``address``."""
        end = self.proxy.preload_end(self._kuafu.ensure_proxy(address))
        end.proofs[self.incarnation] = None
        other = self._kuafu.process_at(address)
        if other is not None:
            end.other.proofs[other.incarnation] = None
            self._kuafu.guard.mark_verified(self.machine.name, other.credential)
            self._kuafu.guard.mark_verified(other.machine.name, self.credential)

    # Calling

    def call(
        self,
        address: str,
        message: object,
        deadline_ns: int,
        on_reply: Callable[[Any], object],
        on_error: Callable[[CallError], object],
        once: Once | None = None,
    ) -> PendingCall:
        """Send ``message``. One of the callbacks gets the result, at the latest ``deadline_ns`` from now.

        For a message with an idle timeout (:mod:`.call`), that time counts from the last progress.
        """
        kuafu = self._kuafu
        target = kuafu.proxies_by_address.get(address) or kuafu.ensure_proxy(address)
        kuafu.last_number = number = kuafu.last_number + 1
        pending = PendingCall(self, number, address, target, target.machine, on_reply, on_error)
        owner = self.owner
        if not owner.alive:
            return pending
        if not self.calls:
            kuafu.callers[self.incarnation] = self
        self.calls[number] = pending
        pending.since_ns = now_ns = kuafu.sim.now
        pending.within_ns = deadline_ns
        pending.until_ns = until_ns = now_ns + deadline_ns
        if until_ns < self._checks_ns:
            self._check_at(until_ns)
        if kuafu.keepalive.troubled:
            kuafu.keepalive.consider(pending)
        size_bytes = wire_bytes(message)
        pending.method = method = kuafu.get_method(type(message))
        method.calls += 1
        method.sent_bytes += size_bytes
        request = self._send(target, address, number, message, size_bytes, now_ns, deadline_ns, once)
        if getattr(message, "has_idle_timeout", False):
            pending.request = request
        return pending

    def notify(self, address: str, message: object) -> Request | None:
        """Send a note: a one-way message in the connection's order. It is lost only if the connection breaks.

        Returns its envelope, for :meth:`Request.is_moving`; None if it cannot be sent.
        """
        return self._send_one_way(address, message, False)

    def send_datagram(self, address: str, message: object) -> None:
        """Send a one-way message without a connection. It may be lost, duplicated and reordered."""
        assert wire_bytes(message) <= MAX_DATAGRAM_BYTES, f"{type(message).__name__} is too large for a datagram"
        self._send_one_way(address, message, True)

    def _send_one_way(self, address: str, message: object, is_datagram: bool) -> Request | None:
        if not self.owner.alive:
            return None
        kuafu = self._kuafu
        target = kuafu.proxies_by_address.get(address) or kuafu.ensure_proxy(address)
        size_bytes = wire_bytes(message)
        method = kuafu.get_method(type(message))
        method.notes += 1
        method.sent_bytes += size_bytes
        return self._send(target, address, 0, message, size_bytes, kuafu.sim.now, 0, None, is_datagram)

    def _send(
        self,
        target: Proxy,
        address: str,
        number: int,
        message: Any,
        size_bytes: int,
        now_ns: int,
        timeout_ns: int,
        once: Once | None = None,
        is_datagram: bool = False,
    ) -> Request | None:
        kuafu, proxy = self._kuafu, self.proxy
        if not proxy.alive or size_bytes > kuafu.max_message_size:
            if number:
                self.owner.call_later(0, self.fail_call, number, self._cannot_leave(address, size_bytes))
            return None
        end = proxy.ends.get(target.index)
        if is_datagram:
            end = proxy.ensure_datagram_end(target)
        elif end is None or end.connection.broken or now_ns - end.last_ns > kuafu.idle_ns:
            end = proxy.end_to(target)
        kind = type(message)
        capability = self._presented.get(kind, _UNKNOWN)
        if capability is _UNKNOWN:
            capability = self._present_capability(kind, message)
        if self.incarnation not in end.proofs:
            kuafu.log_in(end, self)
        request = Request(end, self, address, number, message, size_bytes, now_ns, timeout_ns, capability, once)
        end.query(request)
        return request

    def _present_capability(self, kind: type, message: Any) -> object | None:
        kuafu = self._kuafu
        need = kuafu.needs.get(kind)
        if need is None:
            # No process serves this message, so no process will require a capability.
            return None
        capability = kuafu.guard.choose_capability(self.credential, need, message)
        if isinstance(need.resource, str) or self.credential.is_single:
            self._presented[kind] = capability
        return capability

    def renew(self, credential: Credential) -> None:
        """Authenticate with another credential from now on."""
        self.credential = credential
        self._presented.clear()

    def _cannot_leave(self, address: str, size_bytes: int) -> CallError:
        if not self.proxy.alive:
            return CallError("reset", address, "the proxy of this machine is down")
        largest = self._kuafu.config.max_message_size
        return CallError("too-large", address, f"the message has {size_bytes} bytes, {largest} is the most")

    def send(self, address: str, message: object, deadline_ns: int) -> CallFuture:
        """Make a call whose result is received later: ``reply = yield endpoint.send(...).receive()``."""
        sent = CallFuture(self)
        self.call(address, message, deadline_ns, sent.on_reply, sent.on_error)
        return sent

    def query(self, address: str, message: object, deadline_ns: int) -> CallEvent:
        """Make a call and wait for it: ``reply = yield endpoint.query(...)``. Raises :class:`CallFailed`."""
        ended = CallEvent(self._kuafu.sim)
        self.call(address, message, deadline_ns, ended.arrived, ended.failed)
        return ended

    def forget(self, pending: PendingCall) -> None:
        """Remove a pending call without calling its callbacks."""
        if self.calls.pop(pending.number, None) is not None:
            pending.stop_timer()

    def receive_answer(self, response: Response) -> None:
        """End a call with its answer, after the messages that came before it on the connection."""
        request = response.request
        if self.owner.deferred is not None:
            self.owner.run(self.receive_answer, response)
        elif self._check_queues and request.end.other in self._check_queues:
            deliver = partial(self.on_result, request.number, response.message, response.error)
            self._check_queues.append(self, request.end.other, 0, deliver)
        else:
            self.on_result(request.number, response.message, response.error)

    def on_result(self, number: int, message: object, error: CallError | None) -> None:
        """Pass a call's result to its callback, unless the call has already ended."""
        if self.owner.deferred is not None:
            self.owner.run(self.on_result, number, message, error)
            return
        pending = self.calls.pop(number, None)
        if pending is None:
            return
        if pending.suspicion is not None:
            pending.stop_timer()
        method = pending.method
        if error is None:
            method.answered += 1
            pending.replied_ns = self._kuafu.sim.now
            method.latency_ns += pending.replied_ns - pending.since_ns
            pending.on_reply(message)
        else:
            method.failed += 1
            pending.on_error(error)

    def fail_call(self, number: int, error: CallError) -> None:
        """Fail a pending call with an error reported by the proxy or the operating system."""
        self.on_result(number, None, error)

    def on_stream_started(self, number: int, flow: Flow) -> None:
        """Record the flow that streams the reply data of call ``number`` ahead of the reply itself."""
        pending = self.calls.get(number)
        if pending is not None:
            pending.stream = flow

    def is_exchange_certain(self, address: str) -> bool:
        """Whether a message to ``address`` and its answer would certainly arrive without delay.

        Every elision of heartbeats depends on this; simulated code must not use it. Whatever makes the result false
        calls the listeners of :meth:`DataCenter.on_change`, except the death of either process.
        """
        peer = self._kuafu.process_at(address)
        return (
            peer is not None
            and not self._has_fault()
            and not peer._has_fault()
            and self.release.reads(peer.release)
            and peer.release.reads(self.release)
            and self._kuafu.is_path_healthy(self.machine, peer.machine)
        )

    def _has_fault(self) -> bool:
        """Return whether a fault of this process or of its proxy may lose or delay its messages."""
        kuafu = self._kuafu
        cpu = self.machine.cpu
        return (
            self.owner.paused
            or not self.proxy.is_relaying
            or cpu.is_slowed(self.owner)
            or cpu.is_slowed(self.proxy.owner)
            or self.release.spoils_replies
            or kuafu.intercepted.get(self.machine.name, 0) > 0
            or any(daemon.hosts(self.owner) for daemon in kuafu.losing_replies)
        )

    def is_separated_from(self, address: str) -> bool:
        """Whether nothing passes to or from the machine of ``address``. This is for elision, not for simulated code."""
        peer = self._kuafu.ensure_proxy(address).machine
        reachable = self._kuafu.network.reachable
        return not (reachable(self.machine, peer) or reachable(peer, self.machine))

    def assume_lost_heartbeats(self, address: str, *, since_ns: int, every_ns: int) -> None:
        """Put the connection to ``address`` in the state that elided heartbeats, lost since ``since_ns``, would leave."""
        peer = self._kuafu.ensure_proxy(address)
        self.proxy.assume_lost_heartbeats(peer, span_ns=self.now_ns - since_ns, every_ns=every_ns)

    @property
    def elided_traffic(self) -> ElidedTraffic:
        """The counter of the bytes that elided heartbeats would carry."""
        return self._kuafu.network.elided_traffic

    def elide_heartbeats(self, address: str, more: int) -> None:
        """Adjust by ``more`` the number of processes with elided (not simulated) heartbeats to ``address``.

        The connection does not go idle while that number is positive. ``more`` may be negative.
        """
        near, far = self.proxy, self._kuafu.ensure_proxy(address)
        near.heartbeats[far.index] = left = near.heartbeats.get(far.index, 0) + more
        if not left:
            del near.heartbeats[far.index]
            end = near.ends.get(far.index)
            if end is not None:
                end.last_ns = self.now_ns
                self._kuafu.open_connections.check_later(end.connection)

    def _check_at(self, time_ns: int) -> None:
        """Schedule the next deadline check at ``time_ns``. All calls share one timer, since few time out."""
        if self._timer is not None:
            self._timer.cancel()
        self._checks_ns = time_ns
        self._timer = self.owner.start_timer(max(0, time_ns - self._kuafu.sim.now), self._check_deadlines)

    def _check_deadlines(self) -> None:
        checked_ns, self._checks_ns, self._timer = self._checks_ns, _NEVER, None
        if not self.calls:
            return
        # Not by the present time: after a pause, answers that have arrived meanwhile come first.
        for pending in [call for call in self.calls.values() if call.until_ns <= checked_ns]:
            if pending.moves or pending.behind in self.calls:
                pending.until_ns = self._kuafu.sim.now + pending.within_ns
            elif (until_ns := pending.active_ns + pending.within_ns) > checked_ns:
                pending.until_ns = until_ns
            elif self._hears_progress(pending):
                pending.cutoff_ns = None
                pending.until_ns = self._kuafu.sim.now + pending.within_ns
            else:
                self.on_result(pending.number, None, CallError("deadline", pending.address))
        next_ns = min((call.until_ns for call in self.calls.values()), default=_NEVER)
        if next_ns < self._checks_ns:
            self._check_at(next_ns)

    def _hears_progress(self, pending: PendingCall) -> bool:
        """Return whether the server reports progress on a call with an idle timeout, or on one ahead of it.

        These reports are not simulated as messages. They arrive if an acknowledgement of TCP would.
        """
        request = pending.request
        server = self._kuafu.process_at(pending.address)
        if request is None or server is None or server.is_progressing is None or server.owner.deferred is not None:
            return False
        is_held_back = request.stage in ("queued", "backlogged")
        return request.end.is_acknowledging(pending.within_ns) and any(
            server.is_progressing(call.message)
            for call in server._held.values()
            if call.request is request or (is_held_back and type(call.message) is type(request.message))
        )

    # Serving

    def serve(self, message_class: type, handler: Handler, needs: Need, *, once: bool = False) -> None:
        """Call ``handler(call)`` for each authorized request of this class.

        ``once``: execute at most once. A request that arrives again with the same id gets the same answer, and is not
        executed again.
        """
        assert message_class not in self._handlers, f"{message_class.__name__} is served twice at {self.address}"
        self._handlers[message_class] = handler
        if once:
            self._once[message_class] = None
            if self._replies is None:
                self._replies = ReplyTable(self.incarnation, self.answer)
        self._register_need(message_class, needs)

    def decorate(self, message_class: type, decorator: Callable[[Handler], Handler]) -> None:
        """Replace the handler of a served message class with ``decorator(handler)``."""
        self._handlers[message_class] = decorator(self._handlers[message_class])

    def subscribe(
        self, message_class: type, handler: NoteHandler, needs: Need, *, tolerates_disorder: bool = False
    ) -> None:
        """Call ``handler(sender_address, message)`` for each authorized one-way message of this class.

        ``tolerates_disorder``: the protocol claims to need neither order nor unique delivery. Faults that duplicate or
        reorder then treat these notes as datagrams, so that checks test the claim.
        """
        if tolerates_disorder:
            self._kuafu.disorder_tolerant_classes.add(message_class)
        assert message_class not in self._subscribers, f"{message_class.__name__} has two note handlers at {self.address}"
        self._subscribers[message_class] = handler
        self._register_need(message_class, needs)

    def admit_only(self, entry: Need) -> None:
        """Also require this permission for every message. Must be called before the port serves anything."""
        assert not self._needs, f"{self.address} serves already"
        self._entry = entry

    def _register_need(self, message_class: type, needs: Need) -> None:
        assert isinstance(needs, Need), f"{message_class.__name__} is served without saying what it needs"
        self._needs[message_class] = needs if self._entry is None else needs.chain_with(self._entry)
        self._kuafu.needs[message_class] = needs

    def receive(self, request: Request) -> None:
        """Authenticate and authorize an incoming message, then dispatch it to its handler."""
        if self.owner.deferred is not None:
            # The process is paused: the message stays in the socket until the process continues.
            if request.number:
                self._unadmitted[request.number] = request
            self.owner.run(self.receive, request)
            return
        kuafu, message = self._kuafu, request.message
        request.deadline_ns = kuafu.sim.now + request.timeout_ns
        kind = type(message)
        need = self._needs.get(kind)
        if need is None:
            if request.number:
                error = CallError("remote", self.address, "this message is not served here")
                self._respond(request, None, error)
            return
        end, caller = request.end, request.caller
        proof = end.proofs[caller.incarnation]
        if proof is not None:
            reason = kuafu.authenticate(end, caller, proof, self.machine)
            if reason:
                self._deny(request, reason)
                return
        resource = need.resource
        if not isinstance(resource, str):
            resource = resource(message)
        check, subject = kuafu.guard.check, caller.credential.subject
        verdict = check(self.machine.name, subject, request.capability, need.permission, resource)
        also = need.also
        while also is not None and not verdict.reason:
            verdict = check(self.machine.name, subject, request.capability, also.permission, also.of(message))
            also = also.also
        if verdict.reason:
            self._deny(request, verdict.reason)
        elif verdict.cpu_ns > kuafu.inline_ns or end in self._check_queues:
            if request.number:
                self._unadmitted[request.number] = request
            cpu_ns = verdict.cpu_ns if verdict.cpu_ns > kuafu.inline_ns else 0
            self._check_queues.append(self, end, cpu_ns, partial(self._admit, request))
        else:
            self._admit(request)

    def _deny(self, request: Request, reason: str) -> None:
        if request.number:
            self._respond(request, None, CallError("denied", self.address, reason))
        else:
            for callback in self._kuafu.on_loss:
                callback()

    def _admit(self, request: Request) -> None:
        if not request.number:
            note_handler = self._subscribers.get(type(request.message))
            if note_handler is not None:
                note_handler(request.caller.address, request.message)
            return
        self._unadmitted.pop(request.number, None)
        kind = type(request.message)
        inbox = self._inboxes.get(kind)
        if inbox is None:
            inbox = self._inboxes[kind] = Inbox(self._kuafu.inbox_bytes)
        if inbox.backlog is None:
            if inbox.has_room(request.size_bytes):
                self._handle(request, inbox)
                return
            if not any(other.backlog for other in self._inboxes.values()):
                self._backlog_since_ns = self.sim.now
            inbox.backlog = FairQueue(self._kuafu.config.quantum)
        request.stage = "backlogged"
        inbox.backlog.push(request.end, request.size_bytes, request)

    def _handle(self, request: Request, inbox: Inbox) -> None:
        call = IncomingCall(self, request)
        call.inbox = inbox
        self._held[request.number] = call
        inbox.held_bytes += request.size_bytes
        handler = self._handlers.get(type(request.message))
        if handler is None:
            call.fail("no call handler for the message")
        elif self.drops_expired and request.deadline_ns <= self._kuafu.sim.now:
            self.expire(call)
        elif request.once is None or self._is_new(call, request.once):
            handler(call)

    def _is_new(self, call: IncomingCall, once: Once) -> bool:
        """Whether an at-most-once request has not been executed by this process yet."""
        if self._replies is None or type(call.message) not in self._once:
            return True
        is_new = self._replies.admit(call, once)
        if not is_new and self.sim.facts.wants(AnsweredAgain):
            self.sim.emit(AnsweredAgain(self.address, call.sender))
        return is_new

    def answer(self, call: IncomingCall, message: object, error: CallError | None, late_ns: int = 0) -> None:
        """Send the result of a call back to its caller, after ``late_ns``."""
        if not self.owner.alive:
            return  # a dead process sends nothing: its operating system resets the call (``die``)
        assert not call.answered, f"{type(call.message).__name__} was answered twice at {self.address}"
        call.answered = True
        sim = self._kuafu.sim
        if sim.delays and self.may_delay_replies:
            late_ns += sim.get_injected_delay_ns("reply", self.machine.name, sim.now)
        if late_ns:
            # The handler sees the call as answered, but it is still reset if the process dies before the reply is sent.
            self.owner.call_later(late_ns, self._send_answer, call, message, error)
        else:
            self._send_answer(call, message, error)

    def _send_answer(self, call: IncomingCall, message: object, error: CallError | None) -> None:
        request = call.request
        if self._held.pop(request.number, None) is None:
            return
        if request.number not in request.caller.calls and not call.is_shed:
            self.get_call_counters(call).abandoned += 1
        self._respond(request, message, error)
        if request.once is not None and self._replies is not None:
            self._replies.store_result(request.once, message, error)
        if call.on_answer is not None:
            call.on_answer()
        self.release_inbox(call)

    def release_inbox(self, call: IncomingCall) -> None:
        """Give a call's room in the inbox to the next requests, whose handlers may run at once.

        A handler must do this before it waits for another request of the same method. The caller's window still bounds
        what it holds.
        """
        inbox = call.inbox
        if inbox is not None:
            call.inbox = None
            inbox.held_bytes -= call.request.size_bytes
            if inbox.backlog is not None and not inbox.is_admitting:
                self._admit_more(inbox)

    def expire(self, call: IncomingCall) -> None:
        """End a call whose timeout has ended at this server: its caller would discard the answer."""
        self._kuafu.get_method(type(call.message)).expired += 1
        call.shed()
        self.answer(call, None, CallError("deadline", self.address))

    def allow_again(self, call: IncomingCall) -> None:
        """Let a retry execute an at-most-once call that was answered without being executed."""
        if call.request.once is not None and self._replies is not None:
            self._replies.reopen(call.request.once)

    def _admit_more(self, inbox: Inbox) -> None:
        """Handle backlogged requests while the inbox has room. Iterative, since many may expire in a row."""
        open_meter(self.sim, "inbox", self.address.removeprefix("tcp://")).add(self.sim.now - self._backlog_since_ns)
        self._backlog_since_ns = self.sim.now
        inbox.is_admitting = True
        while inbox.backlog and inbox.has_room(inbox.backlog.peek_size_bytes()):
            request: Request = inbox.backlog.pop()
            request.stage = "at-rest"
            if request.has_idle_timeout:
                request.restart_idle_timeout()
                request.deadline_ns = self.sim.now + request.timeout_ns
            self._handle(request, inbox)
        inbox.is_admitting = False
        if not inbox.backlog:
            inbox.backlog = None

    def _respond(self, request: Request, message: object, error: CallError | None) -> None:
        self._unadmitted.pop(request.number, None)
        if not request.end.connection.broken:
            size_bytes = wire_bytes(message) if error is None else RESET_BYTES + len(error.text)
            request.end.other.answer(Response(request, message, error, size_bytes, self.incarnation))

    def die(self) -> None:
        """Handle the death of the process: drop its outgoing calls and reset all unanswered calls to it."""
        for pending in self.calls.values():
            pending.stop_timer()
        self.calls.clear()
        held = [call.request for call in self._held.values()]
        for inbox in self._inboxes.values():
            held += inbox.backlog.clear() if inbox.backlog is not None else []
        held += self._unadmitted.values()
        self._unadmitted.clear()
        self._check_queues.clear()
        for call in self._held.values():
            call.answered = True
        self._held.clear()
        self._inboxes.clear()
        if not self.machine.up or not self.proxy.alive:
            return
        for request in held:
            self._respond(request, None, CallError("reset", self.address))

    @property
    def inbox_bytes(self) -> int:
        """Bytes of unanswered requests of a method above which a process gets no more; the same for all processes."""
        return self._kuafu.inbox_bytes

    @property
    def held_bytes(self) -> int:
        """Total bytes of the requests in the inboxes of the process."""
        return sum(inbox.held_bytes for inbox in self._inboxes.values())
