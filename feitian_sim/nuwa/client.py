"""The client library: one session with Nuwa for one process.

Operations are asynchronous. Each ends once, with an :class:`~feitian_sim.nuwa.results.Answer`; :meth:`NuwaClient.wait`
turns one into an event for a SimPy process.

The client keeps its session alive by pings to the server to which it is connected. If that server does not answer, the
client attaches to the next one in its own order (:mod:`.server_order`). If the server has lost its leader, the client
starts that order from the beginning, so an election parts the clients that earlier failures have gathered. It registers
its watches at the new server, and sends its unanswered operations again with the same numbers, so that nothing is
executed twice. The client knows until when its session is certainly valid (``lease_until_ns``). Callbacks report when
the session is *suspended* (the connection is lost) and when it is over.

A session that is over for its client may still exist in Nuwa, where a new leader restarts its timeout. Its ephemeral
files would then block the process's next session. So after the callbacks, in which the process steps down, the client
closes the session, and retries until Nuwa answers or the process dies. Only this client can do that: Nuwa accepts the
request only from the identity that opened the session, and the process's next client may have another identity.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Owner, Simulation, Timer, noop
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.nuwa.commands import Change, Create, Delete, Multi, Put
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.nuwa.facts import (
    AnswerDelivered,
    CommandSent,
    ContactMade,
    NoticeDelivered,
    Operation,
    SessionAbandoned,
    SessionLost,
    SessionOpened,
    WatchFired,
    WatchSet,
)
from feitian_sim.nuwa.heartbeat_elision import HeartbeatElision
from feitian_sim.nuwa.messages import Attach, Close, Detach, Fired, Open, Ping, Read, ReadKind, Reply, Servers, Write
from feitian_sim.nuwa.ordered_delivery import OrderedDelivery
from feitian_sim.nuwa.permissions import CLIENT_NEEDS
from feitian_sim.nuwa.results import Answer, make_error
from feitian_sim.nuwa.server_order import ServerOrder
from feitian_sim.nuwa.trace import describe_delivered, describe_sent
from feitian_sim.nuwa.watches import Watch, WatchProgress, What
from feitian_sim.zhongkui.verify import Reason

Done = Callable[[Answer], object]
Notice = Callable[[Fired], object]

#: Pings per session timeout.
_PINGS = 3
#: Denials that are not final: a server that has missed a key rotation catches up, and an expired capability is renewed.
_PASSING_DENIALS = (Reason.KEY_UNKNOWN.value, Reason.EXPIRED.value)


@dataclass(slots=True, eq=False, repr=False)
class PendingOperation:
    """An operation that has not ended."""

    message: Write | Read
    op: str
    path: str
    since_ns: int
    done: Done
    #: Number of attempts that failed because there was no leader.
    tries: int = 0
    #: The connection on which it was last sent. Only that attempt is retried.
    connection: int = -1
    #: The timer of its retry after an attempt that found no leader.
    backoff: Timer | None = None
    #: Number of attempts that have run or may still run.
    possible_runs: int = 0


class NuwaClient:
    """A Nuwa client: one session with its operations and watches.

    ``configured()`` returns the servers in the machine's configuration. The client learns of other servers from the
    connected server, and rereads the configuration after trying all known servers. ``order``: the order in which it tries
    them.
    """

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        endpoint: Endpoint,
        configured: Callable[[], Servers],
        config: NuwaConfig,
        elision: HeartbeatElision,
        name: str,
        *,
        order: ServerOrder,
        timeout_ns: int | None = None,
        is_of_workload: bool = False,
    ) -> None:
        self._sim = sim
        self._is_of_workload = is_of_workload
        self._owner = owner
        self._endpoint = endpoint
        self.machine: Machine = endpoint.machine
        #: The session's time is measured by the monotonic reading of the machine's clock.
        self._clock = self.machine.clock
        self._configured = configured
        #: The cell's servers, as far as it knows.
        self.servers = servers = configured()
        self._addresses = dict(servers)
        self._config = config
        self._elision = elision
        self._order = order
        self.name = name
        #: The session timeout.
        self.timeout_ns = timeout_ns or config.session
        self.ping_ns = self.timeout_ns // _PINGS
        #: Number of the server to which it is connected or tries to connect.
        self.server = order.first
        self.session = 0
        self.is_connected = False
        self.is_over = False
        self._seen_zxid = 0
        self._attaches = 0
        # Counts the servers given up. A call carries it, so that its late failure does not end a newer connection.
        self._connection = 0
        self._delivery = OrderedDelivery(owner, config.request_deadline, self._deliver, self._on_notice_missing)
        self._contact_ns = self._clock.monotonic_ns
        self._ping: Timer | None = None
        self._ping_due_ns = 0
        self._expiry_timer: Timer | None = None
        self._on_open: list[Callable[[], object]] = []
        #: Callbacks: the session is over, is suspended, or is connected again.
        self.on_session_end: list[Callable[[], object]] = []
        self.on_suspended: list[Callable[[], object]] = []
        self.on_connected: list[Callable[[], object]] = []
        #: Callbacks: the session is over, and the client has finished closing it.
        self.on_closed: list[Callable[[], object]] = []
        # Servers given up in a row. The client pauses after each round of the cell.
        self._attempts = 0
        # In this reconnection: the first server that had no leader, and whether the client has tried it a second time.
        self._first_leaderless: int | None = None
        self._has_gone_back = False
        self._sequence = 0
        self._answered = 0
        self._unanswered: dict[int, PendingOperation] = {}
        self._parked: list[PendingOperation] = []
        self._watches: dict[int, tuple[Watch, WatchProgress, Notice]] = {}
        # Watches whose read is not answered yet. The server that answers the read registers the watch.
        self._unset: dict[int, None] = {}
        self._watch_number = 0
        endpoint.subscribe(Fired, self._on_fired, CLIENT_NEEDS[Fired])
        owner.on_death(self._on_death)
        self._clock.on_change(owner, self._on_clock_changed)

    def _on_death(self) -> None:
        if self.session and not self.is_over:
            self._sim.trace(SessionAbandoned, self.session)
        self.is_connected = False
        self._elision.on_client_gone(self)

    @property
    def address(self) -> str:
        """The address to which servers send watch notifications."""
        return self._endpoint.address

    @property
    def is_paused(self) -> bool:
        """Whether its process is paused."""
        return self._owner.paused

    @property
    def subject(self) -> str:
        """The client's authenticated identity: a user or a platform module."""
        return self._endpoint.credential.subject

    @property
    def watch_count(self) -> int:
        """Number of watches that are set or requested; 0 once the process or its session has ended."""
        return len(self._watches) if self._owner.alive and not self.is_over else 0

    @property
    def notices_received(self) -> int:
        """Number of watch notifications received from the current server."""
        return self._delivery.received

    # Session

    def open(self, on_open: Callable[[], object]) -> None:
        """Open a session, and call ``on_open()`` once it is established."""
        self._on_open.append(on_open)
        self._try_open()

    def start(self, session: int, zxid: int) -> None:
        """Start with a session opened before time 0, which the client's server knows."""
        self.session, self._seen_zxid = session, zxid
        self._contact_ns = self._clock.monotonic_ns
        self._on_connected()

    def _try_open(self) -> None:
        if not self._owner.alive or self.session:
            return
        message = Open(self.name, self._endpoint.address, self.timeout_ns)
        self._call(message, partial(self._on_open_answer, self._clock.monotonic_ns), self._on_open_failed)

    def _on_open_answer(self, sent_ns: int, answer: Answer) -> None:
        if not answer.ok:
            self._on_open_failed(None)
            return
        if self.session:
            return
        self.session = answer.value
        self._contact_ns = sent_ns
        self._sim.emit(SessionOpened(self.name, self.session))
        self._on_connected()
        waiting, self._on_open = self._on_open, []
        for callback in waiting:
            callback()

    def _on_open_failed(self, _: CallError | None) -> None:
        self.server = self._choose_next_server()
        self._owner.call_later(self._config.retry, self._try_open)

    def close(self) -> None:
        """End the session."""
        self._end_session("closed")

    def give_up(self) -> None:
        """End a session that is no longer certainly valid. Unlike after :meth:`close`, it is reported as lost."""
        self._end_session("out of touch")

    def _try_close(self) -> None:
        deadline_ns = self._config.request_deadline
        self._endpoint.call(
            self._addresses[self.server], Close(self.session), deadline_ns, self._on_close_reply, self._on_close_failed
        )

    def _on_close_reply(self, reply: Reply) -> None:
        if reply.answer.error in ("no-leader", "detached"):
            self._on_close_failed(None)
        else:
            self._retire()

    def _on_close_failed(self, error: CallError | None) -> None:
        if error is not None and error.kind == "denied" and error.text not in _PASSING_DENIALS:
            self._retire()
            return
        self.server = self._choose_next_server()
        self._owner.call_later(self._config.retry, self._try_close)

    def _retire(self) -> None:
        """Finish closing. The client makes no more calls, so the endpoint's capabilities are no longer renewed."""
        self._endpoint.is_retired = True
        for callback in self.on_closed:
            callback()

    @property
    def lease_until_ns(self) -> int:
        """Time until which the session is certainly valid, by this machine's clock; in the past if in doubt."""
        if self.is_over or not self.session:
            return self._clock.monotonic_ns
        contact_ns = self._contact_ns
        if self._elision.is_elided(self):
            contact_ns = max(contact_ns, self._elision.compute_last_elided_ns(self) or 0)
        return contact_ns + self.timeout_ns - self.ping_ns // 2

    def _on_connected(self) -> None:
        was, self.is_connected = self.is_connected, True
        self._arm_ping()
        self._arm_expiry()
        if not was:
            for callback in list(self.on_connected):
                callback()
            self._send_parked()
        self._elision.on_ping_answered(self)

    def _note_contact(self, sent_ns: int) -> None:
        if self._sim.facts.wants(ContactMade):
            time_ns = self._clock.find_time_ns(sent_ns)
            assert time_ns is not None, "a message was sent in the future"
            self._sim.emit(ContactMade(self.session, time_ns))
        if sent_ns > self._contact_ns:
            self._contact_ns = sent_ns

    def _arm_ping(self) -> None:
        if self._ping is not None:
            self._ping.cancel()
        self._ping_due_ns = self._clock.monotonic_ns + self.ping_ns
        self._ping = self._clock.start_timer(self._owner, self._ping_due_ns, self._send_ping)

    def _send_ping(self) -> None:
        if self.is_over or not self.is_connected:
            return
        sent_ns = self._clock.monotonic_ns
        self._arm_ping()
        self._endpoint.call(
            self._addresses[self.server],
            Ping(self.session),
            # Time must be left to try another server.
            min(self._config.request_deadline, self.ping_ns),
            partial(self._on_ping_reply, self._connection, sent_ns),
            partial(self._on_server_lost, self._connection),
        )

    def _on_ping_reply(self, connection: int, sent_ns: int, reply: Reply) -> None:
        if connection != self._connection or self.is_over:
            return
        if not reply.answer.ok:
            self._on_server_lost(connection, None)
            return
        self._note_contact(sent_ns)
        self._arm_expiry()
        self._learn_servers(reply)
        self._delivery.call_after(reply.events, partial(self._elision.on_ping_answered, self), noop)

    def _on_notice_missing(self) -> None:
        """Handle a lost watch notification by switching to another server, which reports the missed changes."""
        self._on_server_lost(self._connection, None)

    def _arm_expiry(self) -> None:
        """Restart the timer that ends the session if no server responds within the session timeout."""
        if self._expiry_timer is not None:
            self._expiry_timer.cancel()
        self._expiry_timer = self._clock.start_timer(self._owner, self._contact_ns + self.timeout_ns, self._check_expiry)

    def _on_clock_changed(self) -> None:
        """Reschedule the ping and expiry timers after the machine's clock has changed."""
        if self._ping is not None and not self.is_over and not self._elision.is_elided(self):
            self._ping.cancel()
            if self.is_connected:
                self._ping = self._clock.start_timer(self._owner, self._ping_due_ns, self._send_ping)
            self._arm_expiry()

    def _check_expiry(self) -> None:
        if self._elision.is_elided(self):
            return
        if self._clock.monotonic_ns - self._contact_ns < self.timeout_ns:
            self._arm_expiry()
        else:
            self.give_up()

    def stop_pinging(self) -> None:
        """Cancel the ping and expiry timers, because pings are no longer simulated."""
        for timer in (self._ping, self._expiry_timer):
            if timer is not None:
                timer.cancel()

    def resume_pings(self, last_elided_ns: int | None, first_ns: int) -> None:
        """Resume sending pings, starting one ping interval after the last elided (not simulated) ping.

        If no ping was elided yet, ``last_elided_ns`` is None and the first ping is sent at ``first_ns``.
        """
        if not self._owner.alive or self.is_over:
            return
        if last_elided_ns is not None:
            self._note_contact(last_elided_ns)
        next_ns = first_ns if last_elided_ns is None else last_elided_ns + self.ping_ns
        self._ping_due_ns = next_ns
        self._ping = self._clock.start_timer(self._owner, next_ns, self._send_ping)
        self._arm_expiry()

    def _on_server_lost(self, connection: int, _: CallError | None, *, is_leaderless: bool = False) -> None:
        """Reconnect, because the server of ``connection`` is silent, does not know this client, or lost its leader."""
        if connection != self._connection or self.is_over or not self.session:
            return
        self._connection += 1
        if self.is_connected:
            self.is_connected = False
            self._elision.end(self)
            for callback in list(self.on_suspended):
                callback()
        self._attempts += 1
        ends_round = self._attempts % len(self.servers) == 0
        starts_over = ends_round or (is_leaderless and self._attempts == 1)
        self.server = self._start_round() if starts_over else self._choose_next_server()
        self._owner.call_later(self._config.retry if ends_round else 0, self._attach)

    def _choose_next_server(self) -> int:
        """Return the id of the server that follows the current one in this client's order."""
        rank = self._order.rank
        later = [number for number, _ in self.servers if rank(number) > rank(self.server)]
        return min(later, key=rank) if later else self._start_round()

    def _start_round(self) -> int:
        """Reread the configuration, and return the id of the first server in this client's order."""
        # All known servers may have been replaced while the client was disconnected.
        last = self.servers[-1][0]
        newer = tuple([server for server in self._configured() if server[0] > last])
        self.servers += newer
        self._addresses.update(newer)
        return min([number for number, _ in self.servers], key=self._order.rank)

    def _learn_servers(self, reply: Reply) -> None:
        """Update the server list from a reply. The current server's address is kept even if it was removed."""
        if reply.servers:
            self.servers = reply.servers
            self._addresses = {self.server: self._addresses[self.server], **dict(reply.servers)}

    def _attach(self) -> None:
        if self.is_over or self.is_connected:
            return
        self._delivery.restart()
        self._elision.doubt(self.session)
        self._attaches += 1
        for _, progress, _ in self._watches.values():
            progress.attach_again()
        self._call(
            Attach(self.session, self._seen_zxid, self.watches, self._attaches),
            partial(self._on_attach_answer, self._connection, self._clock.monotonic_ns),
            partial(self._on_server_lost, self._connection),
        )

    def _on_attach_answer(self, connection: int, sent_ns: int, answer: Answer) -> None:
        if connection != self._connection or self.is_over or self.is_connected:
            return
        if answer.error == "session-expired":
            self._end_session("expired")
        elif not answer.ok:
            if answer.error == "no-leader" and self._first_leaderless is None:
                self._first_leaderless = self.server
            self._on_server_lost(connection, None)
        else:
            self._note_contact(sent_ns)
            if self._go_back():
                return
            self._first_leaderless = None
            self._has_gone_back = False
            # A server that accepts the session may still fail the operations: only their answer ends the round.
            if not self._unanswered and not self._parked:
                self._attempts = 0
            self._on_connected()
            for operation in list(self._unanswered.values()):
                if operation.connection != connection:
                    self._send(operation)

    def _go_back(self) -> bool:
        """Now that there is a leader, try the first server that had none once more. Return whether the client does so.

        Otherwise all clients that search during an election would gather at the server that first knows its result.
        """
        earlier = self._first_leaderless
        if self._has_gone_back or earlier is None or earlier == self.server or earlier not in self._addresses:
            return False
        self._has_gone_back = True
        self._connection += 1
        self.server = earlier
        self._attach()
        return True

    def _end_session(self, reason: str) -> None:
        if self.is_over:
            return
        self.is_over = True
        self.is_connected = False
        self._elision.on_client_gone(self)
        self.stop_pinging()
        self._sim.emit(SessionLost(self.name, self.session, reason, self._is_of_workload))
        self._delivery.release()
        unfinished = [*self._unanswered.values(), *self._parked]
        self._unanswered.clear()
        self._parked.clear()
        for callback in list(self.on_session_end):
            callback()
        for operation in unfinished:
            self._finish(operation, make_error(self._seen_zxid, "session-expired"))
        if self.session and self._owner.alive:
            # Also after the answer "expired": that leader may fail before its decision is committed.
            self._try_close()
        else:
            self._retire()

    # Operations

    def create(self, path: str, value: bytes, done: Done, *, ephemeral: bool = False, sequential: bool = False) -> None:
        """Create a file with a value, or a directory. The answer's value is its path."""
        self._change("create", path, Create(path, value, ephemeral, sequential), done)

    def put(self, path: str, value: bytes, done: Done, *, version: int = -1) -> None:
        """Change a file's value. The answer's value is the new version."""
        self._change("put", path, Put(path, value, version), done)

    def delete(self, path: str, done: Done, *, version: int = -1) -> None:
        """Delete a file or an empty directory."""
        self._change("delete", path, Delete(path, version), done)

    def multi(self, changes: tuple[Create | Put | Delete, ...], done: Done) -> None:
        """Apply several changes atomically."""
        self._change("multi", changes[0].path if changes else "/", Multi(changes), done)

    def read(
        self,
        kind: ReadKind,
        path: str,
        done: Done,
        *,
        fresh: bool = False,
        watch: Notice | None = None,
        what: What | None = None,
        watch_missing: bool = True,
    ) -> None:
        """Read a value (``get``), a :class:`Stat` (``stat``), a directory's names, or its files with their values.

        ``fresh``: make the read linearizable. ``watch(notice)`` is called once when the result changes, or on every
        change if ``what="below"``. Without ``watch_missing``, no watch is set on a path that does not exist.
        """
        assert watch is None or not fresh, "the leader answers a linearizable read, and sets no watch"
        watched: Watch | None = None
        if watch is not None:
            self._watch_number += 1
            watched = Watch(
                str(self.session),
                self._watch_number,
                path,
                what or ("names" if kind in ("names", "values") else "node"),
            )
            self._watches[watched.number] = (watched, WatchProgress(self._seen_zxid), watch)
            self._unset[watched.number] = None
            self._sim.trace(WatchSet, self.name, self.session, watched.number, path, watched.what)
        message = Read(self.session, kind, path, self._seen_zxid, fresh, watched, watch_missing)
        self._start(PendingOperation(message, f"fresh {kind}" if fresh else kind, path, self._sim.now, done))

    def wait(self, operation: Callable[..., None], *args: Any, **options: Any) -> CallEvent:
        """Start an operation and return its event: ``answer = yield client.wait(client.create, path, value)``."""
        event = CallEvent(self._sim)
        operation(*args, event.arrived, **options)
        return event

    def _change(self, op: str, path: str, change: Change, done: Done) -> None:
        self._sequence += 1
        message = Write(self.session, self._sequence, self._answered, change)
        if self._sim.facts.wants(CommandSent):
            self._sim.emit(describe_sent(self.session, self._sequence, change))
        self._start(PendingOperation(message, op, path, self._sim.now, done))

    def _start(self, operation: PendingOperation) -> None:
        if self.is_over or not self.session:
            self._owner.call_later(0, self._finish, operation, make_error(self._seen_zxid, "session-expired"))
        elif self.is_connected:
            self._send(operation)
        else:
            self._parked.append(operation)

    def _send(self, operation: PendingOperation) -> None:
        if isinstance(operation.message, Write):
            self._unanswered[operation.message.sequence] = operation
        if operation.backoff is not None:
            operation.backoff.cancel()
        operation.possible_runs += 1
        operation.connection = connection = self._connection
        on_error = partial(self._on_operation_failed, operation, connection)
        dropped = partial(self._on_answer_dropped, operation)
        done = partial(self._on_operation_answer, operation, connection)
        if isinstance(operation.message, Read):
            done = partial(self._read_here, operation, self._attaches, done)
        self._call(operation.message, done, on_error, dropped)

    def _read_here(self, operation: PendingOperation, attaches: int, done: Done, answer: Answer) -> None:
        """Deliver a read's answer, or retry if the client has since reconnected and may have missed notifications."""
        if attaches == self._attaches or self.is_over:
            done(answer)
        elif self.is_connected:
            self._send(operation)
        else:
            self._parked.append(operation)

    def _on_operation_answer(self, operation: PendingOperation, connection: int, answer: Answer) -> None:
        if isinstance(operation.message, Write) and operation.message.sequence not in self._unanswered:
            return
        if answer.error == "no-leader" and not self.is_over:
            if connection == operation.connection:
                pause_ns = min(self._config.retry << operation.tries, self._config.backoff_max)
                operation.tries += 1
                operation.backoff = self._owner.start_timer(pause_ns, self._send_again, operation)
            self._on_server_lost(connection, None, is_leaderless=True)
            return
        if answer.error == "detached" and not self.is_over:
            self._retry_elsewhere(operation, connection, None)
            return
        if answer.zxid > self._seen_zxid:
            self._seen_zxid = answer.zxid
        if answer.error == "session-expired":
            self._end_session("expired")
            if isinstance(operation.message, Write):
                # It has ended with all unanswered writes.
                return
        self._finish(operation, answer)

    def _send_again(self, operation: PendingOperation) -> None:
        if isinstance(operation.message, Write) and operation.message.sequence not in self._unanswered:
            # Another server has answered it meanwhile, or it has ended with the session.
            return
        if self.is_over:
            self._finish(operation, make_error(self._seen_zxid, "session-expired"))
        elif self.is_connected:
            self._send(operation)
        elif not isinstance(operation.message, Write):
            self._parked.append(operation)

    def _on_operation_failed(self, operation: PendingOperation, connection: int, error: CallError) -> None:
        if not error.may_have_run:
            operation.possible_runs -= 1
        if error.kind in ("denied", "too-large") and error.text not in _PASSING_DENIALS:
            if isinstance(operation.message, Write) and operation.message.sequence not in self._unanswered:
                # Another attempt has been answered, or it has ended with the session.
                return
            is_unknown = error.kind == "denied" and isinstance(operation.message, Write) and operation.possible_runs > 0
            self._finish(operation, make_error(self._seen_zxid, "uncertain" if is_unknown else error.kind, error.text))
            return
        if self.is_over:
            # Writes have ended with the session; a read that was in progress ends now.
            if not isinstance(operation.message, Write):
                self._finish(operation, make_error(self._seen_zxid, "session-expired"))
            return
        self._retry_elsewhere(operation, connection, error)

    def _on_answer_dropped(self, operation: PendingOperation) -> None:
        """Queue a read for retry after its answer was dropped because earlier notifications are missing.

        Writes need no action here: all unanswered writes are resent on reconnection.
        """
        if not isinstance(operation.message, Write):
            self._parked.append(operation)

    def _retry_elsewhere(self, operation: PendingOperation, connection: int, error: CallError | None) -> None:
        """Retry an operation on the next server, because that of ``connection`` did not answer it."""
        if not isinstance(operation.message, Write):
            self._parked.append(operation)
        self._on_server_lost(connection, error)
        if self.is_connected:
            # The client is connected to another server already.
            self._send_parked()

    def _send_parked(self) -> None:
        parked, self._parked = self._parked, []
        for operation in parked:
            self._send(operation)

    def _finish(self, operation: PendingOperation, answer: Answer) -> None:
        message = operation.message
        if self.is_connected:
            self._attempts = 0
        if isinstance(message, Write):
            self._unanswered.pop(message.sequence, None)
            # A write that waits for a connection has no answer either.
            parked = (other.message.sequence for other in self._parked if isinstance(other.message, Write))
            unsent = min(parked, default=self._sequence + 1)
            while self._answered + 1 < unsent and self._answered + 1 not in self._unanswered:
                self._answered += 1
        elif message.watch is not None:
            self._watch_answered(message.watch, answer, watch_missing=message.watch_missing)
        path, since_ns = operation.path, operation.since_ns
        self._sim.trace(Operation, self.name, operation.op, path, since_ns, answer.error, answer.zxid)
        if self._sim.facts.wants(AnswerDelivered):
            self._sim.emit(describe_delivered(message, operation.op, path, answer))
        operation.done(answer)

    def _watch_answered(self, watch: Watch, answer: Answer, *, watch_missing: bool) -> None:
        self._unset.pop(watch.number, None)
        entry = self._watches.get(watch.number)
        if entry is None:
            return
        if answer.ok or (answer.error == "no-node" and watch_missing):
            entry[1].advance_to(answer.zxid)
        else:
            del self._watches[watch.number]

    # Replies and notices, in order

    def _call(
        self,
        message: object,
        done: Done,
        on_error: Callable[[CallError], object],
        dropped: Callable[[], object] = noop,
    ) -> None:
        """Call the server, and delay its answer until all earlier watch notifications have arrived."""
        server, attaches = self.server, self._attaches

        def on_reply(reply: Reply) -> None:
            self._learn_servers(reply)
            self._delivery.call_after(
                reply.events if attaches == self._attaches else 0, partial(done, reply.answer), dropped
            )

        self._endpoint.call(self._addresses[server], message, self._config.request_deadline, on_reply, on_error)

    def _on_fired(self, sender: str, fired: Fired) -> None:
        if fired.session != self.session or self.is_over:
            return
        # Notices of an earlier connection are ignored: they were counted from another start, also if the client has
        # returned to the same server.
        if sender == self._addresses[self.server]:
            if fired.attach == self._attaches:
                self._delivery.take(fired)
        elif (entry := self._watches.get(fired.number)) is not None and entry[0].what == "below":
            # The former server does not know that the client has left, and would report every later change too.
            self._endpoint.notify(sender, Detach(self.session, fired.attach))

    def _deliver(self, fired: Fired) -> None:
        entry = self._watches.get(fired.number)
        if entry is None:
            return
        watch, progress, callback = entry
        if fired.zxid > self._seen_zxid:
            self._seen_zxid = fired.zxid
        if watch.what != "below":
            del self._watches[fired.number]
        elif not progress.is_new(fired.path, fired.zxid):
            return
        self._sim.trace(NoticeDelivered, self.name, self.session, fired.number, fired.path, fired.kind, fired.zxid)
        self._sim.trace(WatchFired, self.name, fired.path, fired.kind, fired.zxid)
        callback(fired)

    def preload_watch(self, path: str, what: What, callback: Notice) -> None:
        """Register a watch that has existed since before time 0 at the client's server."""
        self._watch_number += 1
        watch = Watch(str(self.session), self._watch_number, path, what)
        self._watches[watch.number] = (watch, WatchProgress(1), callback)

    @property
    def watches(self) -> tuple[tuple[Watch, int], ...]:
        """The registered watches, each with the last log slot that the client has seen for that watch."""
        return tuple(
            (watch, progress.since_zxid)
            for watch, progress, _ in self._watches.values()
            if watch.number not in self._unset
        )
