"""A connection: the TCP stream between two proxies, shared by all processes of both machines.

Each end sends through its machine's proxy (threads that encode), the network, and the other proxy (threads that
decode). Each direction is one ordered stream of calls, replies and notes: a message that arrives early waits for the
missing ones before it, which :mod:`.loss_recovery` repeats. Bulk messages travel beside the stream.

Each end has one account of credits for each method that it calls, refilled by the answers, and one account for its own
answers, refilled as they arrive. So an answer never waits for a request. Messages without credit wait in a fair queue,
and get their place in the stream when they leave it.

Each process that uses a connection proves its identity once. If the connection is closed because it was idle, both
proxies keep its session: the next connection between them has the same challenge, and neither re-signs, as with the
tickets of TLS (RFC 8446, section 2.2). A session ends when either proxy dies or the connection breaks.
"""

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from feitian_sim.hardware.resources import open_meter
from feitian_sim.kuafu.call import Envelope, Request, Response
from feitian_sim.kuafu.credits import AccountKey, Credits, get_account_key
from feitian_sim.kuafu.facts import WindowExhausted
from feitian_sim.kuafu.loss_recovery import LossRecovery

if TYPE_CHECKING:
    from feitian_sim.hardware import Flow
    from feitian_sim.hardware.network.message_faults import MessageFault
    from feitian_sim.kernel import Timer
    from feitian_sim.kuafu.proxy import Proxy
    from feitian_sim.kuafu.rpc import Kuafu


class Connection:
    """A connection with its two ends, and the challenge that each process using it must answer."""

    __slots__ = ("_nonce", "broken", "ends", "flows", "forgotten_by", "is_one_sided", "open", "plain", "since_ns")

    def __init__(
        self, kuafu: Kuafu, first: Proxy, second: Proxy, end_class: type[ConnectionEnd], nonce: bytes = b""
    ) -> None:
        self.broken = False
        #: The large messages in transit, in both directions.
        self.flows: dict[Flow, None] = {}
        #: The end that has lost the connection's state while the other has not noticed (half-open connection).
        self.forgotten_by: ConnectionEnd | None = None
        #: See :mod:`.one_sided`.
        self.is_one_sided = False
        #: Whether both ends know the connection: it is neither broken nor forgotten.
        self.plain = True
        self.since_ns = kuafu.sim.now
        #: Whether the handshake has succeeded.
        self.open = False
        self._nonce = nonce
        opener, two = end_class(kuafu, self, first, second), end_class(kuafu, self, second, first)
        opener.other, two.other = two, opener
        #: The end that opened the connection, and the other.
        self.ends = (opener, two)

    @property
    def nonce(self) -> bytes:
        """The authentication challenge of the connection's session, generated on first use."""
        if not self._nonce:
            opener = self.ends[0]
            self._nonce = opener.near.generate_nonce(opener.far)
        return self._nonce


class ConnectionEnd:
    """One end of a connection between two proxies; it sends messages under flow control."""

    __slots__ = (
        "_before_handshake",
        "_early",
        "_kuafu",
        "_last_delivered",
        "_last_sent",
        "_recovery",
        "_sim",
        "connection",
        "far",
        "free_ns",
        "last_ns",
        "machine",
        "near",
        "needs_own_syn",
        "other",
        "peer",
        "proofs",
        "ready",
        "request_credits",
        "response_credits",
    )

    def __init__(self, kuafu: Kuafu, connection: Connection, near: Proxy, far: Proxy) -> None:
        self._kuafu = kuafu
        self._sim = kuafu.sim
        #: The proxies at this end and at the other end.
        self.near = near
        self.far = far
        self.connection = connection
        self.machine = near.machine
        self.peer = far.machine
        self.other: ConnectionEnd = self
        #: Whether the handshake is complete at this end.
        self.ready = False
        #: Whether only the other end knows of the connection, whose SYN was lost and waits to be repeated.
        self.needs_own_syn = False
        # The messages that wait for the handshake, in order.
        self._before_handshake: list[Envelope] = []
        self.request_credits: dict[AccountKey, Credits] = {}
        self.response_credits = Credits(kuafu.config.window)
        #: Time of the last use, by which an idle connection is recognized.
        self.last_ns = kuafu.sim.now
        #: Time at which its last message leaves the sending threads.
        self.free_ns = 0
        # Proofs by which local processes answered the challenge; None once the other end has accepted it. By
        # incarnation: a connection would keep the whole memory of processes that have died.
        self.proofs: dict[int, bytes | None] = {}
        # The stream in this direction: sequence numbers, and by number the deliveries that wait for an earlier message.
        self._last_sent = 0
        self._last_delivered = 0
        self._early: dict[int, Callable[[], object]] | None = None
        # None until the first loss.
        self._recovery: LossRecovery | None = None

    # Sending

    def account_of(self, request: Request, *, bulk: bool) -> Credits:
        """Return the flow-control account for small or for bulk requests like this one, creating it if needed."""
        key = get_account_key(request, bulk)
        account = self.request_credits.get(key)
        if account is None:
            config = self._kuafu.config
            account = self.request_credits[key] = Credits(config.max_message_size if bulk else config.window)
        return account

    def query(self, request: Request) -> None:
        """Send a request or one-way message, or queue it until flow-control credit is available."""
        request.account = self.account_of(request, bulk=request.size_bytes > self._kuafu.bulk_above)
        if not self.ready:
            self._before_handshake.append(request)
            if self.needs_own_syn:
                self.near.join_handshake(self)
        elif not self._send_or_queue(request) and self._sim.facts.wants(WindowExhausted):
            self._sim.emit(WindowExhausted(self.machine.name, request.address))

    def _send_or_queue(self, request: Request) -> bool:
        """Return whether the request had credit, and has left."""
        account = request.account
        if not account.waiting and account.take(request.size_bytes):
            self._send(request)
            return True
        self._start_wait(account)
        account.wait(request.caller, request.size_bytes, request, self._kuafu.config.quantum)
        return False

    def answer(self, response: Response) -> None:
        """Send a response, or queue it until flow-control credit is available."""
        if response.size_bytes > self._kuafu.bulk_above:
            # A large answer needs no credit: the caller has requested it, so it cannot be flooded.
            response.credit_bytes = 0
        if self.ready:
            self._send_or_queue_answer(response)
        else:
            self._before_handshake.append(response)

    def _send_or_queue_answer(self, response: Response) -> None:
        account = self.response_credits
        if not account.waiting and account.take(response.credit_bytes):
            self._send(response)
        else:
            self._start_wait(account)
            account.wait(response.request.address, response.credit_bytes, response, self._kuafu.config.quantum)

    def _start_wait(self, account: Credits) -> None:
        # The account of bulk requests has another size, which is no setting of flow control.
        if account.waiting_since_ns is None and account.window == self._kuafu.config.window:
            account.waiting_since_ns = self._sim.now

    def _record_wait(self, account: Credits) -> None:
        if account.waiting_since_ns is not None:
            meter = open_meter(self._sim, "window", f"from {self.machine.name} to {self.peer.name}")
            meter.add(self._sim.now - account.waiting_since_ns)
            account.waiting_since_ns = None
        if account.waiting:
            self._start_wait(account)

    def send_waiting(self) -> None:
        """Send what has waited for the handshake, in its order."""
        if not self.ready:
            return
        envelopes, self._before_handshake = self._before_handshake, []
        for envelope in envelopes:
            if isinstance(envelope, Response):
                self._send_or_queue_answer(envelope)
            else:
                envelope.deduct_wait()
                self._send_or_queue(envelope)

    def _send_waiting(self, account: Credits) -> None:
        waiting = account.waiting
        if not self.ready or waiting is None:
            return
        while waiting and account.take(waiting.peek_size_bytes()):
            envelope = waiting.pop()
            if account is not self.response_credits:
                envelope.deduct_wait()
            self._send(envelope)
        self._record_wait(account)
        if not waiting:
            # A queue is rarely needed, and is larger than all the rest of a connection.
            account.waiting = None

    def _send(self, envelope: Envelope) -> None:
        if self.near.is_paused:
            self.near.send_after_pause(partial(self._transmit_if_connected, envelope))
        else:
            self._transmit(envelope)

    @property
    def _is_closed(self) -> bool:
        return self.connection.broken or self.connection.forgotten_by is self

    def _transmit_if_connected(self, envelope: Envelope) -> None:
        if not self._is_closed:
            self._transmit(envelope)

    def _transmit(self, envelope: Envelope) -> None:
        kuafu = self._kuafu
        self.last_ns = self._sim.now
        envelope.request.stage = "in-transit"
        if envelope.size_bytes > kuafu.bulk_above:
            kuafu.carry_bulk(self, envelope)
            return
        self._last_sent = envelope.sequence = self._last_sent + 1
        if not kuafu.tolerates_disorder(envelope):
            self._carry(envelope, self._occupy_sender(), self._deliver_in_order)
            return
        fault = self._carry(envelope, self._occupy_sender(), self._deliver_in_order, self._deliver_without_credit)
        if fault is not None and fault.is_reordered:
            # It gives up its place in the stream, so that later messages overtake it.
            self._last_sent -= 1
            envelope.sequence = 0

    def _occupy_sender(self) -> int:
        """Queue a message at the proxy's sending threads, and return the time until it leaves them."""
        near, now_ns = self.near, self._sim.now
        # A pool of threads, as for receiving (:mod:`feitian_sim.hardware.network.messages`).
        earliest_ns = now_ns + self._kuafu.socket_ns + near.send_ns
        turn_ns = near.free_ns + near.send_ns // near.threads
        near.free_ns = leaves_ns = turn_ns if turn_ns > earliest_ns else earliest_ns
        # Only one thread at a time writes to a connection.
        turn_ns = self.free_ns + near.send_ns
        self.free_ns = leaves_ns = turn_ns if turn_ns > leaves_ns else leaves_ns
        if leaves_ns > earliest_ns and leaves_ns > near.queued_until_ns:
            near.send_queue.add(leaves_ns - max(earliest_ns, near.queued_until_ns))
            near.queued_until_ns = leaves_ns
        return leaves_ns - now_ns

    def _carry(
        self,
        envelope: Envelope,
        lead_ns: int,
        deliver: Callable[[Envelope], object],
        on_copy: Callable[[Envelope], object] | None = None,
    ) -> MessageFault | None:
        """Put a message on the network after ``lead_ns``, and return the fault that has hit it alone, if any."""
        kuafu, take_ns = self._kuafu, self.far.take_ns
        if kuafu.extra_cpu_ns and type(envelope) is Request:
            take_ns += int(
                kuafu.extra_cpu_ns.get(type(envelope.message), 0) * self.peer.cpu.compute_slowdown(self.far.owner)
            )
        size_bytes, args = envelope.size_bytes, (envelope,)
        return kuafu.carry(
            self.machine, self.peer, size_bytes, lead_ns, take_ns, kuafu.socket_ns, deliver, args, self.on_lost, on_copy
        )

    # Losses

    def on_lost(self, envelope: Envelope) -> None:
        """Arrange for a lost message to be sent again."""
        if self._is_closed:
            return
        envelope.request.stage = "at-rest"
        if envelope.sequence:
            self._recovery = self._recovery or LossRecovery(self._kuafu, self)
            self._recovery.add_loss(envelope)
        else:
            # A message beside the stream has a timer of its own.
            self.back_off(envelope.tries, partial(self.retransmit, envelope))
        envelope.tries += 1

    def back_off(self, timeout_count: int, retransmit: Callable[[], object]) -> Timer | None:
        """Start the retransmission timer after so many timeouts in a row, or give up if the peer is considered gone."""
        if self._is_closed:
            return None
        pause_ns = self._kuafu.config.retransmit << timeout_count
        if pause_ns > self._kuafu.config.keepalive:
            self._kuafu.give_up(self)
            return None
        return self._kuafu.wire.start_timer(pause_ns, retransmit)

    def retransmit(self, envelope: Envelope) -> None:
        """Send a lost message again. For one of the stream, the operating system does that without the proxy."""
        if self._is_closed:
            return
        if self.machine.account is not None:
            self.machine.account.resent += 1
        if envelope.sequence:
            self.last_ns = self._sim.now
            envelope.request.stage = "in-transit"
            self._carry(envelope, 0, self._deliver_in_order)
        else:
            self._send(envelope)

    # Arriving at the other end

    def on_arrival(self, envelope: Envelope) -> None:
        """Deliver an envelope that the remote proxy has received, and update the credits."""
        if self.far.is_paused:
            self.far.deliver_after_pause(self.on_arrival, envelope)
            return
        if not self.connection.plain and self._is_undelivered():
            return
        if type(envelope) is Response:
            envelope.request.stage = "at-rest"
            self._on_response(envelope)
            return
        request: Request = envelope  # type: ignore[assignment]
        account = request.account
        request.stage = "at-rest"
        if request.number:
            account.on_arrival(request.size_bytes)
            request.restart_idle_timeout()
        else:
            account.on_consumed(request.size_bytes)
            if account.waiting:
                self._send_waiting(account)
        self._kuafu.arrive(request)

    def _deliver_in_order(self, envelope: Envelope) -> None:
        """Deliver the messages of the stream in their order: one that arrives early waits."""
        if not self.connection.plain and self._is_undelivered():
            return
        if self._recovery is not None:
            self._recovery.on_arrival()
        if envelope.sequence == self._last_delivered + 1:
            self._last_delivered += 1
            self.on_arrival(envelope)
            if self._early is not None:
                self._deliver_early(self._early)
        elif envelope.sequence:
            self._early = self._early or {}
            self._early[envelope.sequence] = self._sim.mark_queued(partial(self.on_arrival, envelope))
        else:
            self.on_arrival(envelope)

    def _deliver_early(self, early: dict[int, Callable[[], object]]) -> None:
        while deliver := early.pop(self._last_delivered + 1, None):
            self._last_delivered += 1
            deliver()
        if not early:
            self._early = None

    def _deliver_without_credit(self, envelope: Envelope) -> None:
        """Deliver a datagram, or the duplicate of a note."""
        assert isinstance(envelope, Request), envelope
        if self.far.is_paused:
            self.far.deliver_after_pause(self._deliver_without_credit, envelope)
        elif self.connection.plain or not self._is_undelivered():
            self._kuafu.arrive(envelope)

    def _is_undelivered(self) -> bool:
        """Return whether an arriving message must be dropped because the connection is broken or half-open."""
        if self.connection.broken or self.connection.is_one_sided:
            return True
        if self.connection.forgotten_by is self.other:
            self._kuafu.disown(self)
            return True
        return False

    def _on_response(self, response: Response) -> None:
        self.response_credits.on_consumed(response.credit_bytes)
        if self.response_credits.waiting:
            self._send_waiting(self.response_credits)
        request = response.request
        account = request.account
        account.on_answer(request.size_bytes)
        account.answered_ns = self._sim.now
        if account.waiting:
            request.end._send_waiting(account)
        if request.once is not None and response.incarnation:
            request.caller.incarnations[request.address] = response.incarnation
        self._kuafu.return_answer(response)

    def is_acknowledging(self, silence_ns: int) -> bool:
        """Return whether TCP would acknowledge a segment within ``silence_ns`` of its transmission.

        Segments are not simulated, so this is computed from the path. A crashed peer and an isolated one are alike.
        Nothing advances while the proxy at either end is paused.
        """
        network = self._kuafu.network
        here = self.machine
        there = self.peer
        return (
            self.connection.plain
            and not (self.near.is_paused or self.far.is_paused)
            and network.reachable(here, there)
            and network.reachable(there, here)
            and not network.clogged(here, there)
            and 2 * network.compute_message_latency_ns(here, there, 0) < silence_ns
        )

    @property
    def is_known(self) -> bool:
        """Whether this end is still its proxy's current connection to the peer."""
        return self.near.ends.get(self.far.index) is self

    @property
    def is_idle(self) -> bool:
        """Whether the connection has been unused for the idle time and is therefore closed."""
        used_after_ns = self._sim.now - self._kuafu.idle_ns
        if self.last_ns >= used_after_ns or self.other.last_ns >= used_after_ns or self.carries_heartbeats:
            return False
        return not self._is_in_use() and not self.other._is_in_use()

    @property
    def carries_heartbeats(self) -> bool:
        """Whether elided (not simulated) heartbeats keep this connection in use."""
        return self.far.index in self.near.heartbeats or self.near.index in self.far.heartbeats

    def _is_in_use(self) -> bool:
        """Whether any message is in transit, unanswered or waiting at this end."""
        accounts = (*self.request_credits.values(), self.response_credits)
        return bool(self._before_handshake) or any(account.used or account.waiting for account in accounts)

    def check(self) -> None:
        """Raise AssertionError if a flow-control account of this end does not balance."""
        for account in (*self.request_credits.values(), self.response_credits):
            account.check()
