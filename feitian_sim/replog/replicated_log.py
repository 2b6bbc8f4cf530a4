"""One member of a replicated log on its machine: executes the effects of its replica (:mod:`feitian_sim.paxos`).

Messages go through Kuafu, and records to a journal on a disk. A message that depends on a record leaves when that record
is durable. Each command costs CPU time at the leader before it is proposed, and at the other members before it is
accepted. A restart reads the snapshot and the journal from the disk, and spends time on each object and command, before
the member takes part again. Until the first snapshot, the preloaded state costs as much as a snapshot of it.
"""

from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Any, Protocol

from feitian_sim.hardware import DataCenter, Disk, Machine
from feitian_sim.hardware.disk.streaming import stream_file
from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import Owner, Simulation, Timer, noop
from feitian_sim.kuafu import Endpoint, Need
from feitian_sim.kuafu.facts import MessageArrived, MessageSent, ProcessChanged
from feitian_sim.paxos import (
    MESSAGES,
    Apply,
    Cut,
    Deposed,
    Effect,
    Elected,
    Lost,
    Members,
    Noop,
    Ready,
    Replica,
    Restore,
    Send,
    Snapshot,
    TakeSnapshot,
    Write,
    create_first_record,
)
from feitian_sim.paxos.log_entries import Ballot
from feitian_sim.paxos.messages import Accept, Fetch, Heartbeat, HeartbeatSeen, Install, Learn, Resigned
from feitian_sim.replog.catch_up import CatchUpMeter
from feitian_sim.replog.config import ReplogConfig
from feitian_sim.replog.durability_trace import TRACED_FACTS, DurabilityTrace
from feitian_sim.replog.facts import (
    Applied,
    BatchDurable,
    GroupBootstrapped,
    LeaderAbsent,
    LeaderDeposed,
    LeaderElected,
    MemberBlank,
    MemberRecovered,
    MembersChanged,
    SnapshotSaved,
)
from feitian_sim.replog.group import Group
from feitian_sim.replog.heartbeat_elision import HeartbeatElision
from feitian_sim.replog.replacement import NO_MAJORITY, choose_next_members
from feitian_sim.replog.stable_store import StableStore
from feitian_sim.replog.transport import Transport
from feitian_sim.replog.vacancy import Vacancy

#: Permission to send members' messages. The group itself checks that the sender is one of its members.
_MEMBERS = Need("call", "replog://cell/members")
#: Error of a member that is still recovering its log.
RECOVERING = "this member reads its log"
#: A TCP segment without data, in an Ethernet frame of the minimum size.
_CLOSING_PACKET_BYTES = 64


class StateMachine(Protocol):
    """The replicated state. It is deterministic: the same commands give the same state and results on every member."""

    def apply(self, index: int, command: Any) -> Any:
        """Apply the next command and return the result for its proposer."""
        ...

    def take_snapshot(self) -> tuple[Any, int]:
        """A copy of the state that later commands do not change, and its size in bytes."""
        ...

    @property
    def object_count(self) -> int:
        """The number of objects in the state; loading each costs ``load_cpu``."""
        ...

    def restore(self, image: Any) -> None:
        """Replace the state with a copy returned by :meth:`take_snapshot`."""
        ...


class ReplicatedLog:
    """One incarnation (process lifetime) of a member of a replicated log.

    ``on_lead(epoch)``, ``on_follow()`` and ``on_members()`` are lists of callbacks, called when this member becomes
    leader, when it is deposed, and when the membership changes.

    Leases and election timers use the machine's own monotonic clock. The replica reports when it must next be woken,
    which is rarely while heartbeats are elided (:mod:`.heartbeat_elision`).
    """

    __slots__ = (
        "_answer_timer",
        "_backlog",
        "_catch_up",
        "_clock",
        "_closed_ballot",
        "_cpu",
        "_effects",
        "_elections",
        "_elision",
        "_endpoint",
        "_group",
        "_held",
        "_loading",
        "_network",
        "_newcomer",
        "_on_newcomer_answer",
        "_owner",
        "_proposals",
        "_sim",
        "_store",
        "_timer",
        "_timer_due_ns",
        "_trace",
        "_transport",
        "_vacancy",
        "config",
        "machine",
        "me",
        "on_follow",
        "on_lead",
        "on_members",
        "ready",
        "replica",
        "state",
    )

    def __init__(
        self,
        sim: Simulation,
        datacenter: DataCenter,
        owner: Owner,
        endpoint: Endpoint,
        disk: Disk,
        group: Group,
        me: int,
        state: StateMachine,
        config: ReplogConfig,
        *,
        newcomer: bool = False,
    ) -> None:
        self._sim = sim
        self._endpoint = endpoint
        self._transport = Transport(endpoint, window=config.window, silence_ns=config.retry)
        self._owner = owner
        self.machine: Machine = endpoint.machine
        self._clock = self.machine.clock
        self._group = group
        self._network = datacenter.network
        self.me = me
        self.config = config
        self._timer: Timer | None = None
        self._timer_due_ns = 0
        # Wakes a leader that elides its heartbeats when an answer is overdue.
        self._answer_timer: Timer | None = None
        self._elections = sim.stream("replog", f"{group.name}/{me}", "election")
        self._elision = HeartbeatElision(group, datacenter.network, endpoint, config.heartbeat)
        #: Whether the member takes part in the group. False while it recovers its log.
        self.ready = False
        # The number of the unfinished recovery; -1 if the member had nothing to recover.
        self._loading = -1
        self._cpu = self.machine.cpu
        subsystem = group.name.partition(".")[0]
        self._backlog = open_meter(sim, f"{subsystem}_log", self.machine.name, owner=owner)
        self._proposals: deque[tuple[Any, Any, int, int]] = deque()
        self.state = state
        self.on_lead: list[Callable[[int], object]] = []
        self.on_follow: list[Callable[[], object]] = []
        self.on_members: list[Callable[[], object]] = []
        self._held: list[Send] = []
        # The ballot of the last leader whose exit has closed its connection to this member.
        self._closed_ballot: Ballot | None = None
        # The latest newcomer, and the slot up to which it must know the log before it becomes a member.
        self._newcomer = (-1, 0)
        # The step of a replacement that waits for the newcomer to answer a heartbeat.
        self._on_newcomer_answer: Callable[[], object] | None = None
        # The effects that are being executed now.
        self._effects: list[Effect] | None = None
        self._store = StableStore(
            sim, owner, disk, f"{group.name}/{me}", self._on_records_durable, self._on_synced, nvram=config.nvram
        )
        if group.vacancy is None:
            group.vacancy = Vacancy(sim, group.name, LeaderAbsent)
            group.declare_quorums(sim, group.members)
        self._vacancy = group.vacancy
        self._catch_up = CatchUpMeter(sim, group.name, self.machine.name)
        self._trace: DurabilityTrace | None = None
        if any(map(sim.facts.wants, TRACED_FACTS)):
            self._trace = DurabilityTrace(sim, group.name, me, group.texts)
        sim.trace(GroupBootstrapped, group.name, len(group.members))
        for message in MESSAGES:
            endpoint.subscribe(message, self._on_message, _MEMBERS, tolerates_disorder=True)
        owner.on_death(self._on_death)
        datacenter.on_change(self._review, owner)
        self._clock.on_change(owner, self._on_clock_changed)
        self._start_replica(newcomer)

    # Start and recovery

    def _start_replica(self, newcomer: bool) -> None:
        group = self._group
        founding = self.me not in group.founders and not newcomer and self._store.is_empty
        if founding or newcomer:
            group.founders[self.me] = None
        blank = self._store.was_damaged or (self._store.is_empty and not newcomer and not founding)
        if founding:
            self._store.preload((create_first_record(group.members, group.first_leader),))
        elif newcomer and self._store.is_empty and not blank:
            self._store.preload((create_first_record(()),))
        if blank:
            self._sim.emit(MemberBlank(group.name, self.me, self.machine.name))
        records, snapshot = self._store.read_durable_state()
        self.replica = Replica(
            self.me,
            self.config,
            group.members,
            self._clock.monotonic_ns,
            records,
            snapshot,
            first_leader=group.first_leader if founding and not self._sim.now else None,
            quorums=group.quorums,
            group=group.name,
        )
        if founding or newcomer or blank:
            self._start(0, self._sim.now, fresh=True)
            return
        # Without a snapshot, the state machine holds the preloaded state, which must be read as well.
        image_bytes = snapshot.size_bytes if snapshot is not None else self.state.take_snapshot()[1]
        size_bytes = image_bytes + sum(record.size_bytes for record in records)
        self._loading = self._sim.unfinished.start(self._sim.now, MemberRecovered.kind, group.name)
        stream_file(self._store.disk, "read", size_bytes, self._owner, partial(self._read_back, self._sim.now))

    def _read_back(self, since_ns: int) -> None:
        # Records that the previous process wrote and did not sync may be on the disk. They count once they are durable.
        self._store.sync_kept(self._replay, since_ns)

    def _replay(self, since_ns: int) -> None:
        if self._trace is not None:
            self._trace.on_recovered(self.replica.acceptor)
        commands = self.replica.chosen - self.replica.base
        snapshot = self._store.snapshot
        objects = snapshot.object_count if snapshot is not None else self.state.object_count
        cost_ns = objects * self.config.load_cpu + commands * self.config.replay_cpu
        self._cpu.submit(cost_ns, self._owner, self._start, commands, since_ns)

    def _start(self, commands: int, since_ns: int, fresh: bool = False) -> None:
        self.ready = True
        self._sim.unfinished.end(self._loading)
        self._group.running[self.me] = self
        snapshot = self._store.snapshot
        if snapshot is not None:
            self.state.restore(snapshot.image)
        if not fresh:
            index = self.replica.base
            self._sim.emit(MemberRecovered(self._group.name, self.me, index, commands, self._sim.now - since_ns))
        self._execute(self.replica.start(self._clock.monotonic_ns, self._elections.uniform()))
        self._review_group()

    def _on_death(self) -> None:
        self._sim.unfinished.end(self._loading)
        self._vacancy.on_leader_lost(self)
        if self._group.running.get(self.me) is self:
            del self._group.running[self.me]
            self._resume_heartbeats()
            self._review_group()
            if self.config.detects_exit and self.config.self_elect and self.machine.up and self.leader == self.me:
                self._close_connections()

    def _close_connections(self) -> None:
        """Send the packets by which the machine of an exited leader closes its connections to the other members."""
        addresses = self._group.addresses
        for member in self._group.running.values():
            deliver = partial(member._owner.call_later, 0, member._receive_close, self.replica.ballot)
            envelope = (self._group.name, self.replica.ballot, member.me)
            self._sim.trace(MessageSent, envelope, addresses[self.me], addresses[member.me], 0, "connection closed")
            self._network.send(self.machine, member.machine, _CLOSING_PACKET_BYTES, None, deliver)

    def _receive_close(self, ballot: Ballot) -> None:
        """Treat the exit of a leader as its resignation: its lease has ended with its process."""
        self._sim.trace(MessageArrived, (self._group.name, ballot, self.me))
        self._closed_ballot = ballot
        self._receive(ballot.proposer, Resigned(ballot))

    # State and requests

    @property
    def is_paused(self) -> bool:
        """Whether this member's process is paused."""
        return self._owner.paused

    @property
    def is_relayed(self) -> bool:
        """Whether this member's proxy passes messages on; ground truth, for measurement only."""
        return self._endpoint.proxy.is_relaying

    @property
    def is_leader(self) -> bool:
        """Whether this member is the leader and has applied all slots chosen before its term."""
        return self.ready and self.replica.is_leader

    @property
    def is_up_to_date(self) -> bool:
        """Whether this member has recovered its log and knows a leader. A non-member needs no leader."""
        return self.ready and (self.replica.leader is not None or self.me not in self.replica.members)

    @property
    def has_working_disk(self) -> bool:
        """Whether the disk of its log serves requests."""
        return self._store.disk.is_serving

    @property
    def leader(self) -> int | None:
        """The number of the member that this member considers the leader."""
        return self.replica.leader

    @property
    def epoch(self) -> int:
        """The current ballot number, which increases with every new leader and serves as a fencing token."""
        return self.replica.ballot.number

    @property
    def applied(self) -> int:
        """Number of the last applied slot."""
        return self.replica.chosen

    @property
    def lease_until_ns(self) -> int:
        """The time, on the machine's clock, until which this member may serve reads from its local state.

        Without a valid lease, this time is not in the future.
        """
        self._count_elided_heartbeats()
        return self.replica.compute_lease_expiry_ns(self._clock.monotonic_ns)

    def propose(
        self, command: Any, size_bytes: int, on_result: Callable[[Any], object], on_lost: Callable[[str], object]
    ) -> None:
        """Propose a command to be chosen and applied. One of the callbacks is called, once."""
        if not self.is_leader:
            on_lost(RECOVERING if not self.ready else "this member does not lead")
            return
        cost_ns = self.config.propose_cpu + (len(self.replica.members) - 1) * self.config.send_cpu
        # Two cores may work on two commands at once. Their order must be kept, since the second may depend on the
        # first.
        # The members apply this very object, many in one event.
        self._sim.note_condition_start(id(command))
        self._proposals.append(((on_result, on_lost), command, size_bytes, self.epoch))
        self._cpu.submit(cost_ns, self._owner, self._propose)

    def _propose(self) -> None:
        ticket, command, size_bytes, epoch = self._proposals.popleft()
        if epoch != self.epoch:
            # It waited for the CPU beyond the end of its term. The state that the next term starts from lacks it.
            ticket[1]("this member does not lead")
            return
        self._execute(self.replica.propose(ticket, command, size_bytes, self._clock.monotonic_ns))
        if self.replica.has_full_batch:
            self._backlog.set(1)

    def read(self, on_ready: Callable[[], object], on_lost: Callable[[str], object]) -> None:
        """Call ``on_ready`` once local reads are safe: at once under a lease, else after a quorum confirms."""
        if not self.ready:
            on_lost(RECOVERING)
            return
        self._count_elided_heartbeats()
        if self._trace is not None:
            on_ready = self._trace.read(on_ready)
        self._execute(self.replica.read((on_ready, on_lost), self._clock.monotonic_ns))

    def change_members(
        self, members: tuple[int, ...], on_result: Callable[[Any], object], on_lost: Callable[[str], object]
    ) -> None:
        """Add or remove one member. A new member's address must already be registered with the group."""
        self._count_elided_heartbeats()
        self._execute(self.replica.change_members((on_result, on_lost), members, self._clock.monotonic_ns))
        self._resume_heartbeats()

    def replace_member(self, leaving: int | None, joining: int | None) -> str:
        """Advance a member replacement by one step. Call this on the leader.

        Return the condition that the replacement is waiting for, or an empty string when it is done.
        """
        now_ns, replica = self._clock.monotonic_ns, self.replica
        self._on_newcomer_answer = None
        if joining is not None and self._newcomer[0] != joining:
            self._newcomer = (joining, replica.chosen)
        members, waits_for = self._plan_replacement(leaving, joining)
        if members is not None:
            self.change_members(members, noop, noop)
        elif waits_for and joining is not None and joining not in replica.members:
            if waits_for == NO_MAJORITY:
                # The answer counts only for one lease, which may be over when the operator repeats its command.
                self._on_newcomer_answer = partial(self._admit_newcomer, leaving, joining)
            self._execute(replica.greet(joining, now_ns))
        return waits_for

    def _plan_replacement(self, leaving: int | None, joining: int | None) -> tuple[tuple[int, ...] | None, str]:
        self._count_elided_heartbeats()
        now_ns, replica = self._clock.monotonic_ns, self.replica
        return choose_next_members(
            replica.members,
            leaving,
            joining,
            joining is None or replica.get_progress(joining) >= self._newcomer[1],
            lambda members: replica.is_held_by(members, now_ns),
        )

    def _admit_newcomer(self, leaving: int | None, joining: int) -> None:
        """Make the newcomer a member if its answer completes the quorums."""
        self._on_newcomer_answer = None
        if not self.is_leader or joining in self.replica.members:
            return
        members, _ = self._plan_replacement(leaving, joining)
        if members is not None:
            self.change_members(members, noop, noop)

    def campaign(self) -> None:
        """Start an election now."""
        if self.ready:
            self._resume_leader_heartbeats()
            self._execute(self.replica.campaign(self._clock.monotonic_ns))

    def resign(self) -> None:
        """Give up the leadership."""
        if self.ready:
            self._resume_heartbeats()
            self._execute(self.replica.resign(self._clock.monotonic_ns))

    # Messages and records

    def _on_message(self, sender: str, message: Any) -> None:
        number = self._group.find_member_number(sender)
        if number is None or not self.ready:
            return
        if type(message) is Fetch and self._transport.is_answering_fetch(sender):
            return
        if self._catch_up.target_slot and isinstance(message, Learn | Install):
            self._catch_up.record_answer()
        commands = len(getattr(message, "values", ()))
        # The cost of the first command is part of receiving the message.
        if commands > 1 and self.config.accept_cpu:
            cost_ns = (commands - 1) * self.config.accept_cpu
            self._cpu.submit(cost_ns, self._owner, self._receive, number, message)
        else:
            self._receive(number, message)

    def _receive(self, sender: int, message: Any) -> None:
        closed = self._closed_ballot
        if closed is not None and isinstance(message, Accept | Heartbeat) and message.ballot == closed:
            # It was queued when the connection closed, and would restart the election timer.
            return
        self._resume_leader_heartbeats(sender)
        leader = None if self.config.pre_vote else self._find_leader()
        now_ns = self._clock.monotonic_ns
        before = self.replica.ballot
        effects = self.replica.on_message(sender, message, now_ns)
        promised = self.replica.ballot
        # One draw for each ballot, not for each heartbeat, so that elision does not change the draws.
        if promised != before and promised.proposer != self.me:
            self.replica.redraw_timeout(now_ns, self._elections.uniform())
        self._execute(effects)
        if leader is not None and leader.elides_for(self) and leader.replica.ballot != self.replica.ballot:
            # This member has promised a higher ballot, and would reject the heartbeats that renew the leader's lease.
            leader._resume_heartbeats()
        if self._on_newcomer_answer is not None and sender == self._newcomer[0] and type(message) is HeartbeatSeen:
            self._on_newcomer_answer()

    def _on_records_durable(self, count: int) -> None:
        held, self._held = self._held, []
        for send in held:
            if send.after <= count:
                self._transport.send(self._group.addresses[send.to], send.message)
            else:
                self._held.append(send)
        self._execute(self.replica.on_durable(count, self._clock.monotonic_ns))

    def _on_synced(self, records: int, since_ns: int) -> None:
        if self._trace is not None:
            self._trace.on_durable(records)
        self._sim.trace(BatchDurable, self._group.name, self.me, records, self._sim.now - since_ns)

    # Effects

    def _execute(self, effects: list[Effect]) -> None:
        if self._effects is not None:
            # A callback has caused further effects. They come after the current ones: otherwise a read would see only a
            # part of what the replica has chosen.
            self._effects += effects
            return
        if self._backlog.level and not self.replica.has_full_batch:
            self._backlog.set(0)
        self._effects = effects
        for effect in effects:
            kind = type(effect)
            if kind is Send:
                if type(effect.message) is Fetch:  # type: ignore[union-attr]
                    source = self._group.running.get(effect.to, self)  # type: ignore[union-attr]
                    self._catch_up.record_fetch(self.applied, source.applied)
                elif type(effect.message) is Accept:  # type: ignore[union-attr]
                    self._elision.on_batch_sent()
                if effect.after <= self._store.durable:  # type: ignore[union-attr]
                    self._transport.send(self._group.addresses[effect.to], effect.message)  # type: ignore[union-attr]
                else:
                    self._held.append(effect)  # type: ignore[arg-type]
            elif kind is Apply:
                self._sim.on_behalf(id(effect.value), self._apply, effect)  # type: ignore[union-attr]
            elif kind is Write:
                self._store.write(effect.record)  # type: ignore[union-attr, arg-type]
                if self._trace is not None:
                    self._trace.on_written(effect.record)  # type: ignore[union-attr, arg-type]
            else:
                self._execute_rarely(effect)
            if not self._owner.alive:
                return
        self._effects = None
        if self._catch_up.target_slot:
            self._catch_up.record_progress(self.applied)
        if self._store.written != self._store.durable:
            self._store.sync()
        self._arm()

    def _execute_rarely(self, effect: Effect) -> None:
        match effect:
            case Ready():
                effect.ticket[0]()
            case Lost():
                effect.ticket[1](effect.reason)
            case Elected():
                self._sim.emit(LeaderElected(self._group.name, self.me, effect.ballot.number))
                self._sim.trace(ProcessChanged, self._group.addresses[self.me], "becomes the leader")
                self._vacancy.on_elected(self)
                self._elision.start_term(self)
                for lead in self.on_lead:
                    lead(effect.ballot.number)
            case Deposed():
                # The followers assume heartbeats that no leader sends any more.
                self._resume_heartbeats()
                self._sim.emit(LeaderDeposed(self._group.name, self.me, effect.ballot.number))
                self._vacancy.on_leader_lost(self)
                for follow in self.on_follow:
                    follow()
            case TakeSnapshot():
                image, size_bytes = self.state.take_snapshot()
                snapshot = Snapshot(effect.index, effect.members, image, size_bytes, object_count=self.state.object_count)
                self._store.save(snapshot, self._on_snapshot_saved)
            case Restore():
                cost_ns = effect.snapshot.object_count * self.config.load_cpu
                self._cpu.submit(cost_ns, self._owner, self._store.save, effect.snapshot, self._on_snapshot_installed)
            case Cut():
                self._store.cut_before(effect.record)

    def _apply(self, effect: Apply) -> None:
        value, ticket = effect.value, effect.ticket
        result = None
        if isinstance(value, Members):
            text = ",".join(map(str, value.members))
            self._group.declare_quorums(self._sim, value.members)
            self._sim.emit(MembersChanged(self._group.name, self.me, effect.slot, text))
            for changed in self.on_members:
                changed()
        elif not isinstance(value, Noop):
            result = self.state.apply(effect.slot, value)
        if self._sim.facts.wants(Applied):
            self._sim.emit(Applied(self._group.name, self.me, effect.slot, self._group.texts.get_repr(value)))
        if ticket is not None:
            ticket[0](result)

    def _on_snapshot_saved(self, snapshot: Snapshot) -> None:
        self._sim.emit(SnapshotSaved(self._group.name, self.me, snapshot.index, snapshot.size_bytes, False))
        self._execute(self.replica.on_snapshot_saved(snapshot, self._clock.monotonic_ns))

    def _on_snapshot_installed(self, snapshot: Snapshot) -> None:
        if snapshot.index > self.replica.chosen:
            self.state.restore(snapshot.image)
        self._sim.emit(SnapshotSaved(self._group.name, self.me, snapshot.index, snapshot.size_bytes, True))
        self._catch_up.record_snapshot(snapshot.size_bytes)
        members = self.replica.members
        self._execute(self.replica.on_snapshot_saved(snapshot, self._clock.monotonic_ns))
        if self.replica.members != members:
            for changed in self.on_members:
                changed()

    # Timers

    def _on_timer(self) -> None:
        self._timer = None
        if self._elision.is_active:
            return
        now_ns = self._clock.monotonic_ns
        uniform = self._elections.uniform() if self.replica.election_is_due(now_ns) else 0.5
        self._execute(self.replica.on_timer(now_ns, uniform))

    def _arm(self) -> None:
        """Set the timer for the time at which the replica must be woken."""
        if self._group.eliding and self._elision.is_active:
            self._arm_announcement()
            self._arm_answer_timer()
            return
        if self.config.elide and self.replica.is_leader and self._elision.start(self):
            for member in self._group.running.values():
                if self._elision.reaches(member):
                    member.stop_timer()
            return
        due_ns = self.replica.next_wake_ns
        if due_ns is None or (self._group.eliding and self._leader_elides()):
            return
        if self._timer is not None and self._timer.active:
            # A timer that fires too early sets the next one.
            if self._timer_due_ns <= due_ns:
                return
            self._timer.cancel()
        self._timer_due_ns = due_ns
        self._timer = self._clock.start_timer(self._owner, due_ns, self._on_timer)

    def _arm_announcement(self) -> None:
        """Set the timer for announcing chosen slots to the followers, since elided heartbeats announce nothing."""
        due_ns = self.replica.announce_due_ns
        if due_ns is not None and (self._timer is None or not self._timer.active):
            self._timer_due_ns = due_ns
            self._timer = self._clock.start_timer(self._owner, due_ns, self._announce)

    def _announce(self) -> None:
        self._timer = None
        due_ns, now_ns = self.replica.announce_due_ns, self._clock.monotonic_ns
        # A later command may have announced the chosen slots, and its own announcement may be due only later.
        if due_ns is not None and due_ns <= now_ns:
            self._execute(self.replica.announce(now_ns))
        else:
            self._arm()

    def _arm_answer_timer(self) -> None:
        """Set the timer that fires when a follower's reply is overdue.

        A message is lost if its receiver has forgotten the connection. While heartbeats are elided, only this timer
        causes such a message to be resent.
        """
        if self._answer_timer is not None and self._answer_timer.active:
            return
        due_ns = self.replica.answer_due_ns
        if due_ns is not None and not self.replica.is_idle(self._elision.numbers):
            self._answer_timer = self._clock.start_timer(self._owner, due_ns, self._answer_is_due)

    def _answer_is_due(self) -> None:
        self._answer_timer = None
        if not self._elision.is_active or self.replica.is_idle(self._elision.numbers):
            return
        due_ns = self.replica.answer_due_ns
        if due_ns is not None and due_ns <= self._clock.monotonic_ns:
            self._resume_heartbeats()
        else:
            self._arm_answer_timer()

    def _on_clock_changed(self) -> None:
        """Reset the timers after the machine's clock has changed."""
        for timer in (self._timer, self._answer_timer):
            if timer is not None:
                timer.cancel()
        self._timer = self._answer_timer = None
        if self.ready:
            self._arm()

    # Heartbeat elision

    def follows(self, leader: ReplicatedLog) -> bool:
        """Whether this member follows ``leader`` and has nothing in progress."""
        replica = self.replica
        return (
            self._owner.alive
            and replica.leader == leader.me
            and replica.ballot == leader.replica.ballot
            and replica.is_idle(())
        )

    def _leader_elides(self) -> bool:
        """Return whether the leader elides its heartbeats to this member, in which case silence is expected."""
        leader = self._find_leader()
        return leader is not None and leader is not self and leader.elides_for(self)

    def _find_leader(self) -> ReplicatedLog | None:
        """Return the running member that this member considers the leader, possibly itself."""
        number = self.replica.leader
        return self._group.running.get(number) if number is not None else None

    def elides_for(self, member: ReplicatedLog) -> bool:
        """Whether this leader elides heartbeats that the other member would receive."""
        return self._elision.is_active and self._elision.reaches(member)

    def _resume_leader_heartbeats(self, sender: int = -1) -> None:
        """Resume the leader's real heartbeats if ``sender`` is not among the receivers of the elided ones.

        A candidate that is cut off from the leader may still reach this member. The elided heartbeats would have renewed
        this member's lease to its leader, so they must be applied before the candidate's message is handled.
        """
        leader = self._find_leader() if self._group.eliding else None
        if (
            leader is not None
            and leader.elides_for(self)
            and not leader._elision.reaches(self._group.running.get(sender))
        ):
            leader._resume_heartbeats()

    def stop_timer(self) -> None:
        """Stop the election timer while heartbeats are elided."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _count_elided_heartbeats(self) -> None:
        """Renew the lease as if the heartbeats elided so far had been sent."""
        if self._elision.is_active:
            sent_ns = self._elision.compute_last_elided_ns(self._clock.monotonic_ns)
            if sent_ns >= 0:
                self.replica.assume_round(sent_ns, self._elision.numbers)

    def _review(self, _: Machine | None = None) -> None:
        """After a change in the data centre, recheck whether the leader can work and elision may continue."""
        if self._vacancy.holder is self:
            members, running = self.replica.members, self._group.running
            reached = [member for member in members if member in running and self._reaches(running[member])]
            self._vacancy.review(works=not self._owner.paused and self._group.quorums.can_commit(reached, members))
            self._elision.review_paths(self)
        if self._elision.is_active and not self._elision.is_still_valid(self):
            self._resume_heartbeats()

    def _reaches(self, other: ReplicatedLog) -> bool:
        reachable = self._network.reachable
        return (
            not other._owner.paused
            and (other is self or (self.is_relayed and other.is_relayed))
            and reachable(self.machine, other.machine)
            and reachable(other.machine, self.machine)
        )

    def _review_group(self) -> None:
        for member in list(self._group.running.values()):
            member._review()

    def _resume_heartbeats(self) -> None:
        """Resume sending heartbeats, and give each follower the time of the last elided heartbeat."""
        if not self._elision.is_active:
            return
        if self.replica.is_leader:
            self._count_elided_heartbeats()
        sent_ns = self._elision.compute_last_elided_ns(self._clock.monotonic_ns)
        for member in self._elision.end():
            if sent_ns >= 0 and member is not self and member._owner.alive and member.replica.leader == self.me:
                member.replica.assume_heartbeat(sent_ns)
            if member._owner.alive:
                member._arm()
