"""A Nuwa server: its replica of the state, the sessions of its clients, their reads, writes and watches.

Each server holds a member of the replicated log (:mod:`feitian_sim.replog`) and the state made from it. A client is
connected to one server at a time, which notifies it of the changes that it watches. That server answers the client's
reads, never from a state older than the client has seen (each read states that slot). The leader answers fresh reads,
under its lease. Writes go through the client's server to the leader. They carry their number in the session, and so are
executed once however often they arrive. Only the leader decides which sessions have expired. A server that has been
replaced, or is receiving a snapshot, sends its clients to another one. So does a server that has lost its leader, at
each client's next request.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from feitian_sim.hardware import DataCenter, Disk, Machine
from feitian_sim.kernel import Owner, ScenarioError, Simulation, Timer, noop
from feitian_sim.kuafu import CallError, Endpoint, Identities, IncomingCall, Kuafu
from feitian_sim.nuwa.apply_thread import ApplyThread
from feitian_sim.nuwa.commands import Command, EndSession, OpenSession
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.nuwa.facts import CommandApplied, SessionBootstrapped, SessionExpired, StateReported
from feitian_sim.nuwa.messages import (
    Attach,
    Close,
    Detach,
    Fired,
    Forward,
    FreshRead,
    Open,
    Ping,
    Read,
    ReadKind,
    Replacement,
    ReplaceServer,
    Reply,
    Servers,
    Touch,
    Write,
)
from feitian_sim.nuwa.paths import ROOT, get_parent
from feitian_sim.nuwa.permissions import SERVER_NEEDS
from feitian_sim.nuwa.results import Answer, make_error
from feitian_sim.nuwa.session_expiry import SessionExpiry
from feitian_sim.nuwa.state import NuwaState
from feitian_sim.nuwa.trace import compute_tree_checksum, describe_applied
from feitian_sim.nuwa.watches import Watch, WatchTable, has_changed, list_changes_below
from feitian_sim.replog import Group, ReplicatedLog

NUWA_PORT = 7200
NUWA_ROLE = "nuwa.server"


@dataclass(slots=True, eq=False, repr=False)
class AttachedClient:
    """A client connected to this server: its address, connection number and count of notifications sent."""

    session: int
    address: str
    #: The server's epoch when the client connected.
    epoch: int
    attach: int = 0
    events: int = 0


def _identify(command: Command | OpenSession | EndSession) -> object:
    """Return a key that is equal for all attempts of one client request, and for no other request."""
    match command:
        case Command():
            return command.session, command.sequence
        case OpenSession():
            return command.nonce
        case EndSession():
            return command.session


class NuwaServer:
    """One Nuwa server. The object persists across process restarts."""

    def __init__(
        self,
        sim: Simulation,
        datacenter: DataCenter,
        kuafu: Kuafu,
        identities: Identities,
        machine: Machine,
        number: int,
        group: Group,
        config: NuwaConfig,
        *,
        is_newcomer: bool = False,
    ) -> None:
        self._sim = sim
        self._datacenter = datacenter
        self._kuafu = kuafu
        self._identities = identities
        self.machine = machine
        self.number = number
        self._group = group
        self._config = config
        # Whether its next incarnation is the first one of a newcomer.
        self._is_newcomer = is_newcomer
        #: The state at time 0.
        self.origin: Any = None
        self.state = NuwaState(config.value_limit)
        self.log: ReplicatedLog | None = None
        self.expiry: SessionExpiry | None = None
        #: For facts only, and shared by the cell's servers: the true time of each session's last heartbeat.
        self.heartbeats_ns: dict[int, int] = {}
        self.watches = WatchTable()
        self.attached: dict[int, AttachedClient] = {}
        self._deleted: dict[str, int] = {}
        #: Reads and attachments that wait until this server's state is as new as the client's: (slot, call).
        self._waiting: list[tuple[int, IncomingCall]] = []
        # The commands that it has proposed and not yet applied, by epoch and identity: who waits for the answer.
        self._proposed: dict[tuple[int, object], list[Callable[[Answer], object]]] = {}
        self._expiry_timer: Timer | None = None
        #: Called when the leadership changes.
        self.on_turn: Callable[[], object] = noop
        #: Called with a session whose client was sent a notice, or was attached or detached.
        self.on_doubt: Callable[[int], object] = lambda _: None
        self._owner: Owner | None = None
        self._is_traced = False

    @property
    def address(self) -> str:
        """The address at which it serves."""
        return f"tcp://{self.machine.name}:{NUWA_PORT}"

    @property
    def alive(self) -> bool:
        """Whether its process is alive."""
        return self._owner is not None and self._owner.alive

    def is_exchange_certain(self, address: str) -> bool:
        """Whether it runs, and would certainly exchange a message with ``address``; for elision only."""
        return self.alive and self._endpoint.is_exchange_certain(address)

    @property
    def leads(self) -> bool:
        """Whether it is the leader as far as it knows."""
        return self.alive and self.log is not None and self.log.is_leader

    def is_up_to_date(self) -> bool:
        """Whether the server has replayed its log and either follows a leader or is the leader."""
        return self.log is not None and self.log.is_up_to_date

    def count_state_bytes(self) -> int:
        """Return the memory used by the server's state: the bytes of all values and paths."""
        return self.state.tree.size_bytes

    def count_sessions(self) -> int:
        """Return the number of client sessions in the server's state."""
        return len(self.state.sessions)

    @property
    def disk(self) -> Disk:
        """The disk that holds its log."""
        if not self.machine.disks:
            raise ScenarioError(f"cluster.machine.disks: Nuwa needs a disk for its log, and {self.machine.name} has none")
        return self.machine.disks[-1]

    @property
    def has_lost_its_disk(self) -> bool:
        """Whether the server can no longer vote because its disk failed or it started without its journal."""
        return self.disk.failed or (self.log is not None and not self.log.replica.is_voter)

    def boot(self, owner: Owner) -> None:
        """Start or restart the server as the process ``owner``."""
        self._owner = owner
        self._is_traced = self._sim.facts.wants(CommandApplied)
        self.state = NuwaState(self._config.value_limit)
        if self.origin is not None:
            self.state.restore(self.origin)
        self.expiry = None
        self.watches = WatchTable()
        self.attached = {}
        self._deleted = {}
        self._expiry_timer = None
        credential = self._identities.issue_for_module(NUWA_ROLE, self.machine.name)
        self._endpoint: Endpoint = self._kuafu.open_endpoint(owner, self.machine, NUWA_PORT, credential)
        self._waiting = []
        self._proposed = {}
        apply_ns = self._config.apply_cpu
        self._apply_thread = ApplyThread(self._sim, self.machine, owner, apply_ns) if apply_ns else None
        handlers: dict[type, Callable[..., object]] = {
            Open: self._open,
            Attach: self._attach,
            Ping: self._ping,
            Close: self._close,
            Read: self._read,
            Write: self._write,
            Forward: self._on_forward,
            FreshRead: self._on_fresh_read,
            Touch: self._on_touch,
            ReplaceServer: self._replace,
        }
        for message, handler in handlers.items():
            own = self._restrict_to_subject(handler) if message in (Attach, Ping, Close, Write) else handler
            self._endpoint.serve(message, own, SERVER_NEEDS[message])
        self._endpoint.subscribe(Detach, self._detach, SERVER_NEEDS[Detach])
        owner.on_death(self._on_death)
        self.machine.clock.on_change(owner, self.arm_expiry)
        self.log = ReplicatedLog(
            sim=self._sim,
            datacenter=self._datacenter,
            owner=owner,
            endpoint=self._endpoint,
            disk=self.disk,
            group=self._group,
            me=self.number,
            state=self,
            config=self._config.log,
            newcomer=self._is_newcomer,
        )
        self._is_newcomer = False
        self.log.on_lead.append(self._on_elected)
        self.log.on_follow.append(self._on_deposed)
        self.log.on_members.append(self._on_members_changed)
        if self.log.is_leader:
            self._on_elected(self.log.epoch)

    def _on_death(self) -> None:
        self.log = None
        self.expiry = None
        self.on_turn()

    # The cell's servers

    @property
    def servers(self) -> Servers:
        """The current Nuwa members as (id, address), according to this server."""
        members = self.log.replica.members if self.log is not None else ()
        return tuple([(number, self._group.addresses[number]) for number in members])

    @property
    def _has_left(self) -> bool:
        """Whether this server is outside the Nuwa membership: removed, or not yet added."""
        return self.log is not None and self.log.ready and self.number not in self.log.replica.members

    @property
    def _is_syncing(self) -> bool:
        """Whether it is receiving a snapshot. As in ZooKeeper, it then serves no clients: its state is far behind."""
        return self.log is not None and self.log.replica.is_receiving_snapshot

    @property
    def _epoch(self) -> int:
        return self.log.epoch if self.log is not None else 0

    def _has_lost_leader(self, client: AttachedClient) -> bool:
        """Return whether it has lost its leader since ``client`` connected. ZooKeeper then closes the connection."""
        return self.log is None or self.log.leader is None or self.log.epoch != client.epoch

    def _on_members_changed(self) -> None:
        if self._has_left:
            # Its state is no longer updated: clients must connect to another server.
            self._detach_all()
        # Clients whose pings are elided must send one to learn of it.
        self.on_turn()

    def _detach_all(self) -> None:
        for session in list(self.attached):
            self.watches.forget(str(session))
        self.attached.clear()

    def _replace(self, call: IncomingCall) -> None:
        """Advance the replacement of a server by one step."""
        log, order = self.log, call.message
        leaving, joining = self._group.find_member_number(order.leaving), self._group.find_member_number(order.joining)
        if (order.leaving and leaving is None) or (order.joining and joining is None):
            call.reply(Replacement("there is no such server", ""))
        elif log is None or not log.is_leader:
            leader = log.leader if log is not None else None
            address = self._group.addresses[leader] if leader not in (None, self.number) else ""
            call.reply(Replacement("the leader is looked for", address))
        else:
            waits_for = log.replace_member(leaving, joining)
            call.reply(Replacement(waits_for, self.address, self.servers))

    # Replicated state

    def apply(self, index: int, command: Any) -> Answer:
        """Apply a committed command, fire watches, and answer the reads that waited for this state."""
        answer = self.state.apply(index, command)
        if self._is_traced:
            self._sim.emit(describe_applied(self.number, index, command, answer))
            if isinstance(command, OpenSession) and answer.ok:
                self._sim.emit(SessionBootstrapped(answer.value, command.timeout_ns))
        for change in self.state.take_changes():
            self._sim.note_condition_start(f"nuwa:/{change.path}")
            if change.path != ROOT:
                self._sim.note_condition_start(f"nuwa:/{get_parent(change.path)}")
            if change.kind == "deleted":
                self._deleted[change.path] = change.zxid
            for watch in self.watches.fire(change):
                self._fire(watch, change.path, change.kind, change.zxid)
        if self.expiry is not None and answer.ok:
            # A repeated request must not revive a session whose end is proposed already.
            if isinstance(command, OpenSession) and (answer.value == index or self.expiry.knows(answer.value)):
                self.expiry.track(answer.value, command.timeout_ns, self.machine.clock.monotonic_ns)
                self.heartbeats_ns[answer.value] = self._sim.now
                self.arm_expiry()
            elif isinstance(command, EndSession):
                self.expiry.forget(command.session)
                self.heartbeats_ns.pop(command.session, None)
        elif isinstance(command, OpenSession) and answer.ok:
            # Its leader may have died before applying it.
            self.heartbeats_ns.setdefault(answer.value, self._sim.now)
        if isinstance(command, EndSession) and command.session in self.attached:
            self.watches.forget(str(command.session))
            del self.attached[command.session]
            self.on_doubt(command.session)
        self._answer_waiting()
        return answer

    def take_snapshot(self) -> tuple[Any, int]:
        """Return a snapshot of the state and its size. It includes deleted paths, for watchers that connect later."""
        image, size_bytes = self.state.take_snapshot()
        return (image, dict(self._deleted)), size_bytes + sum(len(path) + 8 for path in self._deleted)

    @property
    def object_count(self) -> int:
        """The number of files, directories, sessions and deleted paths in a snapshot."""
        return len(self.state.tree.nodes) + len(self.state.sessions) + len(self._deleted)

    def restore(self, image: Any) -> None:
        """Restore the state from a snapshot. Clients must attach again, since the changes in between are unknown."""
        state, deleted = image
        self.state.restore(state)
        self._deleted = dict(deleted)
        self.emit_state("restored")
        self._detach_all()
        self._answer_waiting()
        # Clients whose pings are elided must send one to learn of it.
        self.on_turn()

    def emit_state(self, reason: str) -> None:
        """Emit a checksum of the state for checkers."""
        if self._is_traced:
            self._sim.emit(StateReported(self.number, self.state.zxid, compute_tree_checksum(self.state.tree), reason))

    def attach(self, session: int, address: str, watches: tuple[tuple[Watch, int], ...], number: int = 0) -> None:
        """Connect a client to this server. Watches fire immediately for changes that the client has missed."""
        self.watches.forget(str(session))
        self.attached[session] = AttachedClient(session, address, self._epoch, number)
        self.on_doubt(session)
        for watch, since_zxid in watches:
            if watch.what == "below":
                self.watches.add(watch)
                for zxid, path, kind in list_changes_below(self.state.tree, self._deleted, watch.path, since_zxid):
                    self._fire(watch, path, kind, zxid)
            elif has_changed(self.state.tree, self._deleted, watch, since_zxid):
                self._fire(watch, watch.path, "changed", self.state.zxid)
            else:
                self.watches.add(watch)

    def _fire(self, watch: Watch, path: str, kind: str, zxid: int) -> None:
        client = self.attached.get(int(watch.client))
        if client is not None:
            client.events += 1
            self.on_doubt(client.session)
            fired = Fired(client.session, client.attach, client.events, watch.number, path, kind, zxid)
            self._endpoint.notify(client.address, fired)

    # Leadership and session expiry

    def _on_elected(self, _: int) -> None:
        sessions = ((session.number, session.timeout_ns) for session in self.state.sessions.values())
        self.expiry = SessionExpiry(sessions, self.machine.clock.monotonic_ns)
        if self._config.extends_sessions and self._sim.now:
            self.expiry.extend_all(self._config.log.election_timeout)
        self.arm_expiry()
        self.on_turn()

    def _on_deposed(self) -> None:
        self.expiry = None
        self.on_turn()

    def arm_expiry(self) -> None:
        """Reschedule the session expiry timer, after the clock or the set of simulated pings has changed."""
        if self.expiry is None:
            return
        assert self._owner is not None
        due_ns = self.expiry.find_next_due_ns()
        if self._expiry_timer is not None:
            self._expiry_timer.cancel()
        if due_ns is not None:
            self._expiry_timer = self.machine.clock.start_timer(self._owner, due_ns, self._expire_silent)

    def _expire_silent(self) -> None:
        """Expire the sessions that are overdue now, once this server is confirmed to be the leader.

        A leader that resumes after a pause may have a successor that renews the sessions (etcd issue 15247).
        """
        if self.expiry is not None and self.log is not None:
            self.log.read(partial(self._expire, self.machine.clock.monotonic_ns), noop)

    def _expire(self, now_ns: int) -> None:
        if self.expiry is None or self.log is None:
            return
        for session in self.expiry.pop_expired(now_ns):
            # A session without a heartbeat was preloaded at time 0.
            last_ns = self.heartbeats_ns.get(session, 0)
            self._sim.emit(SessionExpired(session, self.expiry.compute_silence_ns(session, now_ns), last_ns))
            self.expiry.forget(session)
            self.log.propose(EndSession(session, True), EndSession(session, True).size_bytes, noop, noop)
        self.arm_expiry()

    def _confirm(self, session: int, done: Callable[[Answer], object]) -> None:
        """Handle a client's heartbeat at the leader: verify its own leadership, then renew the session."""
        if self.log is None or self.expiry is None:
            done(make_error(self.state.zxid, "no-leader"))
            return

        def on_leadership_confirmed() -> None:
            if self.expiry is None or not self.expiry.knows(session):
                done(make_error(self.state.zxid, "session-expired"))
                return
            self.expiry.record_contact(session, self.machine.clock.monotonic_ns)
            self.heartbeats_ns[session] = self._sim.now
            if self._config.extends_sessions:
                # The heartbeat has ended an extension, so the session may be due sooner.
                self.arm_expiry()
            done(Answer(self.state.zxid))

        self.log.read(on_leadership_confirmed, lambda _: done(make_error(self.state.zxid, "no-leader")))

    # Sessions

    def _restrict_to_subject(self, handler: Callable[[IncomingCall], object]) -> Callable[[IncomingCall], None]:
        """Wrap ``handler`` so that only the identity that opened a session may use it; ids are not secret."""

        def handle(call: IncomingCall) -> None:
            session = self.state.sessions.get(call.message.session)
            if session is not None and session.subject and session.subject != call.subject:
                call.reply(Reply(make_error(self.state.zxid, "denied", "this session has another owner"), 0))
            else:
                handler(call)

        return handle

    def _open(self, call: IncomingCall) -> None:
        request: Open = call.message
        sender = call.sender

        def on_opened(answer: Answer) -> None:
            present = self.attached.get(answer.value) if answer.ok else None
            # A late attempt must not restart the numbers of a connection that the client is using.
            if answer.ok and (present is None or not (present.attach or present.events)):
                self.attached[answer.value] = AttachedClient(answer.value, sender, self._epoch)
                self.on_doubt(answer.value)
            self._reply(call, answer)

        self._to_leader(OpenSession(request.owner, request.nonce, request.timeout_ns, call.subject), call, on_opened)

    def _close(self, call: IncomingCall) -> None:
        self._to_leader(EndSession(call.message.session, False), call, lambda answer: self._reply(call, answer))

    def _attach(self, call: IncomingCall) -> None:
        request: Attach = call.message
        if self._is_syncing:
            self._reply(call, make_error(self.state.zxid, "detached"))
            return
        if request.seen_zxid > self.state.zxid:
            self._waiting.append((request.seen_zxid, call))
            return
        if request.session not in self.state.sessions:
            self._check_unknown_session(call, request.session)
            return
        present = self.attached.get(request.session)
        if present is not None and present.attach > request.attach:
            # This request is late: the client has left and returned since.
            self._reply(call, make_error(self.state.zxid, "detached"))
            return
        self.attach(request.session, call.sender, request.watches, request.attach)
        self._touch(request.session, call)

    def _detach(self, sender: str, message: Detach) -> None:
        client = self.attached.get(message.session)
        if client is not None and (client.address, client.attach) == (sender, message.attach):
            self.watches.forget(str(message.session))
            del self.attached[message.session]

    def _check_unknown_session(self, call: IncomingCall, session: int) -> None:
        """Check a locally unknown session with the leader, since this server's state may be stale."""
        if self.leads:
            self._await_fresh_state(lambda: self._attach_or_reject(call, session), call)
        else:
            self._query_leader(FreshRead("stat", "/"), call, lambda answer: self._evaluate_unknown(call, session, answer))

    def _evaluate_unknown(self, call: IncomingCall, session: int, answer: Answer) -> None:
        if answer.ok and answer.zxid > self.state.zxid:
            self._waiting.append((answer.zxid, call))
        elif answer.ok:
            self._attach_or_reject(call, session)
        else:
            self._reply(call, answer)

    def _attach_or_reject(self, call: IncomingCall, session: int) -> None:
        """Attach the client, or reject its session as expired, now that this server has caught up with the leader."""
        if session in self.state.sessions:
            self._attach(call)
        else:
            self._reply(call, make_error(self.state.zxid, "session-expired"))

    def _ping(self, call: IncomingCall) -> None:
        session = call.message.session
        if session not in self.attached:
            # This server was restarted or restored from a snapshot: the client must register its watches again.
            self._reply(call, make_error(self.state.zxid, "detached"))
            return
        self._touch(session, call)

    def _on_touch(self, call: IncomingCall) -> None:
        self._confirm(call.message.session, call.reply)

    def _touch(self, session: int, call: IncomingCall) -> None:
        """Inform the leader that the client is alive, and reply after its answer.

        A server that is cut off from the leader must not prolong the client's lease.
        """
        if self.leads:
            self._confirm(session, lambda answer: self._reply(call, answer))
        else:
            self._query_leader(Touch(session), call, lambda answer: self._reply(call, answer))

    # Reads

    def _read(self, call: IncomingCall) -> None:
        self.machine.cpu.submit(self._config.read_cpu, self._endpoint.owner, self._answer_read, call)

    def _answer_read(self, call: IncomingCall) -> None:
        request: Read = call.message
        if request.fresh and not self.leads:
            self._query_leader(FreshRead(request.kind, request.path), call, lambda answer: self._reply(call, answer))
        elif request.fresh:
            self._await_fresh_state(lambda: self._reply(call, self._read_tree(request.kind, request.path)), call)
        elif request.session not in self.attached or self._is_syncing:
            # This server was restarted or restored from a snapshot and does not know the client's watches. The client
            # could see a change of which it is never notified.
            self._reply(call, make_error(self.state.zxid, "detached"))
        elif self._has_lost_leader(self.attached[request.session]):
            self._reply(call, make_error(self.state.zxid, "no-leader"))
        elif request.seen_zxid > self.state.zxid:
            self._waiting.append((request.seen_zxid, call))
        else:
            if request.watch is not None and (request.watch_missing or request.path in self.state.tree.nodes):
                self.watches.add(request.watch)
            self._reply(call, self._read_tree(request.kind, request.path))

    def _read_tree(self, kind: ReadKind, path: str) -> Answer:
        tree, zxid = self.state.tree, self.state.zxid
        self._sim.note_prerequisite(f"nuwa:/{path}")
        match kind:
            case "get":
                return tree.get(path, zxid)
            case "stat":
                return tree.stat(path, zxid)
            case "names":
                return tree.list_names(path, zxid)
        names = tree.list_names(path, zxid)
        if not names.ok:
            return names
        files = [name for name in names.value if not name.endswith("/")]
        return Answer(zxid, tuple((name, tree.nodes[path + name].value) for name in files))

    def _answer_waiting(self) -> None:
        if not self._waiting:
            return
        ready = [call for zxid, call in self._waiting if zxid <= self.state.zxid]
        self._waiting = [(zxid, call) for zxid, call in self._waiting if zxid > self.state.zxid]
        for call in ready:
            if isinstance(call.message, Attach):
                self._attach(call)
            else:
                self._answer_read(call)

    def _await_fresh_state(self, then: Callable[[], object], call: IncomingCall) -> None:
        assert self.log is not None
        self.log.read(then, lambda _: self._reply(call, make_error(self.state.zxid, "no-leader")))

    def _on_fresh_read(self, call: IncomingCall) -> None:
        if not self.leads:
            call.reply(make_error(self.state.zxid, "no-leader"))
            return
        assert self.log is not None
        request: FreshRead = call.message
        self.log.read(
            lambda: call.reply(self._read_tree(request.kind, request.path)),
            lambda _: call.reply(make_error(self.state.zxid, "no-leader")),
        )

    # Writes

    def _write(self, call: IncomingCall) -> None:
        self.machine.cpu.submit(self._config.write_cpu, self._endpoint.owner, self._take_write, call)

    def _take_write(self, call: IncomingCall) -> None:
        request: Write = call.message
        command = Command(request.session, request.sequence, request.answered, request.change, self.machine.clock.wall_ns)
        self._to_leader(command, call, lambda answer: self._reply(call, answer))

    def _to_leader(
        self, command: Command | OpenSession | EndSession, call: IncomingCall, done: Callable[[Answer], object]
    ) -> None:
        if self.leads:
            self._propose(command, done)
        else:
            self._query_leader(Forward(command), call, done)

    def _propose(self, command: Command | OpenSession | EndSession, done: Callable[[Answer], object]) -> None:
        """Propose a client's command. One that is still on its way through the log is not proposed again.

        Otherwise retries would fill the log faster than it is written, and delay every later command.
        """
        assert self.log is not None
        key = (self.log.epoch, _identify(command))
        proposed = self._proposed
        proposed.setdefault(key, []).append(done)
        if len(proposed[key]) > 1:
            return

        def answer_all(answer: Answer) -> None:
            for waiter in proposed.pop(key):
                waiter(answer)

        def fail_all(_: object) -> None:
            answer_all(make_error(self.state.zxid, "no-leader"))

        on_result = partial(self._apply_thread.submit, answer_all) if self._apply_thread else answer_all
        self.log.propose(command, command.size_bytes, on_result, fail_all)

    def _query_leader(self, message: object, call: IncomingCall, done: Callable[[Answer], object]) -> None:
        leader = self.log.leader if self.log is not None else None
        if self._has_left or self._is_syncing:
            done(make_error(self.state.zxid, "detached"))
            return
        if leader is None or leader == self.number:
            done(make_error(self.state.zxid, "no-leader"))
            return

        def on_error(_: CallError) -> None:
            done(make_error(self.state.zxid, "no-leader"))

        left_ns = max(1, call.deadline_ns - self._sim.now)
        self._endpoint.call(self._group.addresses[leader], message, left_ns, done, on_error)

    def _on_forward(self, call: IncomingCall) -> None:
        if not self.leads:
            call.reply(make_error(self.state.zxid, "no-leader"))
            return
        self._propose(call.message.command, call.reply)

    def _reply(self, call: IncomingCall, answer: Answer) -> None:
        session = getattr(call.message, "session", 0)
        attached = self.attached.get(session)
        if not call.answered:
            servers: Servers = ()
            if isinstance(call.message, Open | Attach | Ping) and self.log is not None:
                servers = self.servers if self.log.replica.members != self._group.members else ()
            call.reply(Reply(answer, attached.events if attached is not None else 0, servers))
