"""A replica: one member of a replicated log, as a pure state machine that turns inputs into effects.

The caller passes in the time on the member's own clock, and passes the random number for an election to
:meth:`Replica.on_timer` and :meth:`Replica.redraw_timeout`. State that must survive a crash is written as journal
records. A message that depends on a record is not sent until that record is durable (:mod:`.effects`).
"""

from collections.abc import Callable, Collection, Iterable
from typing import Any

from feitian_sim.paxos.acceptor import Acceptor
from feitian_sim.paxos.config import PaxosConfig
from feitian_sim.paxos.context import ReplicaContext
from feitian_sim.paxos.effects import Effect, Elected, Lost
from feitian_sim.paxos.election_timer import ElectionTimer
from feitian_sim.paxos.follower import Follower
from feitian_sim.paxos.learner import Learner
from feitian_sim.paxos.log_entries import Ballot
from feitian_sim.paxos.messages import (
    Accept,
    Accepted,
    Fetch,
    Heartbeat,
    HeartbeatSeen,
    Install,
    Learn,
    Message,
    Prepare,
    PreVote,
    PreVoted,
    Promise,
    Rejected,
    Resigned,
    Snapshot,
    TooFarBehind,
)
from feitian_sim.paxos.quorums import Quorums
from feitian_sim.paxos.records import Record
from feitian_sim.paxos.role import Role

NOT_LEADING = "this member does not lead"


class Replica:
    """One member of a Paxos group, for the lifetime of one process (an incarnation).

    ``records`` and ``snapshot`` are the durable contents of its disk. Every new member starts with one record, so an
    empty journal means that the disk and its promises were lost. Such a member takes its membership from ``members``, and
    learns chosen entries but never votes. With ``first_leader``, all members start in that leader's term, as if the group
    had been running before. ``quorums`` are majorities by default.
    """

    __slots__ = ("_context", "_follower", "_handlers", "_learner", "_role")

    def __init__(
        self,
        me: int,
        config: PaxosConfig,
        members: tuple[int, ...],
        now_ns: int,
        records: Iterable[Record],
        snapshot: Snapshot | None = None,
        *,
        first_leader: int | None = None,
        quorums: Quorums | None = None,
        group: str = "",
    ) -> None:
        kept = list(records)
        self._context = context = ReplicaContext(me, config, quorums or Quorums(), voter=bool(kept))
        known = context.acceptor.replay(kept, snapshot)
        context.members = known if kept else tuple(sorted(members))
        context.snapshot = snapshot
        context.note_ballot(context.acceptor.promised)
        self._learner = Learner(context, now_ns)
        self._role = Role(context, self._learner, ElectionTimer.create(context, group, now_ns))
        self._follower = Follower(context, self._learner, self._role)
        if not kept:
            context.acceptor.start_blank(context.members)
        if first_leader is not None:
            self._role.start_with_leader(Ballot(1, first_leader), now_ns)
        self._handlers: dict[type, Callable[[int, Any, int], None]] = {
            Accept: self._follower.on_accept,
            Accepted: self._on_accepted,
            Heartbeat: self._follower.on_heartbeat,
            HeartbeatSeen: self._on_heartbeat_seen,
            PreVote: self._follower.on_pre_vote,
            PreVoted: self._on_pre_voted,
            Prepare: self._follower.on_prepare,
            Promise: self._on_promise,
            Rejected: self._on_rejected,
            TooFarBehind: self._on_too_far_behind,
            Fetch: self._on_fetch,
            Learn: self._on_learn,
            Install: self._on_install,
            Resigned: self._follower.on_resigned,
        }

    def start(self, now_ns: int, uniform: float) -> list[Effect]:
        """Start the replica: re-apply the chosen entries and, for the group's first leader, take the lead.

        ``uniform`` in (0, 1) determines the first election timeout.
        """
        assert self._context.written <= 1, "started twice"
        if self._role.leader is None:
            self._role.timer.start_without_leader(uniform, now_ns)
        else:
            self._role.timer.draw(uniform, now_ns)
        self._learner.replay()
        if self._role.leadership is not None:
            self._context.out.append(Elected(self._role.leadership.ballot))
        return self._take_effects()

    # State

    @property
    def ballot(self) -> Ballot:
        """The highest ballot that this replica has promised."""
        return self._context.acceptor.promised

    @property
    def leader(self) -> int | None:
        """The member that this replica considers the leader, or None."""
        return self._role.leader

    @property
    def acceptor(self) -> Acceptor:
        """This replica's acceptor, which holds its promises and accepted values."""
        return self._context.acceptor

    @property
    def has_full_batch(self) -> bool:
        """Whether this replica leads, and a full batch of commands waits for its window."""
        return self._role.leadership is not None and self._role.leadership.has_full_batch

    @property
    def max_follower_lag(self) -> int:
        """The chosen slots that a follower may lack although it keeps up; 0 unless this replica leads."""
        return 0 if self._role.leadership is None else sum(self._role.leadership.recent_batch_sizes)

    @property
    def is_leader(self) -> bool:
        """Whether this replica is the leader and has applied all entries chosen before its term."""
        return self._role.leadership is not None and self._role.leadership.established

    @property
    def is_voter(self) -> bool:
        """Whether this replica may vote. A member whose disk was lost may not."""
        return self._context.acceptor.voter

    @property
    def is_receiving_snapshot(self) -> bool:
        """Whether this replica applies nothing until the remaining parts of a snapshot have arrived."""
        return self._learner.is_receiving

    @property
    def members(self) -> tuple[int, ...]:
        """The members as of the last chosen slot."""
        return self._context.members

    @property
    def chosen(self) -> int:
        """The last slot of the log prefix that is chosen and applied."""
        return self._context.acceptor.log.chosen

    @property
    def base(self) -> int:
        """The last slot that has been compacted into a snapshot."""
        return self._context.acceptor.log.base

    def compute_lease_expiry_ns(self, now_ns: int) -> int:
        """Return the time until which this replica may answer reads locally; at most ``now_ns`` if it may not."""
        leadership = self._role.leadership
        if leadership is None or not leadership.established:
            return now_ns
        return leadership.lease.compute_expiry_ns(self._context.members, now_ns)

    # Time

    @property
    def next_wake_ns(self) -> int | None:
        """Time at which :meth:`on_timer` must be called."""
        return self._role.next_wake_ns

    @property
    def announce_due_ns(self) -> int | None:
        """Time at which :meth:`announce` must be called; None if the others know all chosen slots."""
        leadership = self._role.leadership
        return leadership.announce_due_ns if leadership is not None else None

    @property
    def answer_due_ns(self) -> int | None:
        """Time from which an answer to the leader is overdue; None if this member does not lead."""
        leadership = self._role.leadership
        return leadership.answer_due_ns if leadership is not None else None

    def announce(self, now_ns: int) -> list[Effect]:
        """Notify the other members of the chosen slots."""
        if self._role.leadership is not None:
            self._role.leadership.beat(now_ns)
        return self._take_effects()

    def redraw_timeout(self, now_ns: int, uniform: float) -> None:
        """Restart the election timer with a timeout set by ``uniform`` in (0, 1), after promising another's ballot.

        The losers of an election are the members with the longer timeouts. If they kept them, the next election would be
        late. Source: Ongaro and Ousterhout, ATC 2014, sec. 5.2; etcd draws at every change of term.
        """
        self._role.timer.draw(uniform, now_ns)

    def election_is_due(self, now_ns: int) -> bool:
        """Whether :meth:`on_timer` would start an election now, and so need a random number."""
        role = self._role
        return role.leadership is None and role.withheld is None and role.may_campaign and role.timer.due_ns <= now_ns

    def on_timer(self, now_ns: int, uniform: float) -> list[Effect]:
        """Handle a timer wake-up: send heartbeats or a withheld promise, step down, or start an election.

        ``uniform`` in (0, 1) sets the next election timeout if an election starts.
        """
        leadership = self._role.leadership
        if leadership is not None:
            if leadership.has_lost_quorum(now_ns):
                self._role.step_down(now_ns)
            elif leadership.is_disk_stalled(now_ns):
                self._role.resign(now_ns)
            elif now_ns >= leadership.next_beat_ns:
                leadership.beat(now_ns)
                leadership.release_reads(now_ns)
        elif self._role.withheld is not None:
            self._follower.send_withheld_promise(now_ns)
        elif self.election_is_due(now_ns):
            self._role.on_election_timeout(now_ns, uniform)
        return self._take_effects()

    def campaign(self, now_ns: int) -> list[Effect]:
        """Start an election as soon as no lease forbids it; retry until this member or a newer leader wins."""
        self._role.request_campaign(now_ns)
        return self._take_effects()

    def resign(self, now_ns: int) -> list[Effect]:
        """Give up the leadership, and release the followers from their leases."""
        self._role.resign(now_ns)
        return self._take_effects()

    # Proposals and reads

    def propose(self, ticket: Any, value: Any, size_bytes: int, now_ns: int) -> list[Effect]:
        """Propose a command. Exactly one later :class:`Apply` or :class:`Lost` effect carries ``ticket``."""
        if self._role.leadership is None:
            self._context.out.append(Lost(ticket, NOT_LEADING))
        else:
            self._role.leadership.propose(ticket, value, size_bytes, now_ns)
        return self._take_effects()

    def read(self, ticket: Any, now_ns: int) -> list[Effect]:
        """Start a linearizable read. A :class:`Ready` or :class:`Lost` effect with ``ticket`` reports the result."""
        if self._role.leadership is None:
            self._context.out.append(Lost(ticket, NOT_LEADING))
        else:
            self._role.leadership.read(ticket, now_ns)
        return self._take_effects()

    def change_members(self, ticket: Any, members: tuple[int, ...], now_ns: int) -> list[Effect]:
        """Propose to add or remove one member. The result is reported with ``ticket``, as for :meth:`propose`."""
        reason = NOT_LEADING
        if self._role.leadership is not None:
            reason = self._role.leadership.change_members(ticket, members, now_ns)
        if reason:
            self._context.out.append(Lost(ticket, reason))
        return self._take_effects()

    def greet(self, newcomer: int, now_ns: int) -> list[Effect]:
        """At the leader: send a heartbeat to a joining member, so that it fetches the log."""
        if self._role.leadership is not None:
            self._role.leadership.send_heartbeats((newcomer,), now_ns)
        return self._take_effects()

    def get_progress(self, member: int) -> int:
        """Return the last chosen slot that ``member``, which may still be joining, has reported to this leader."""
        if member == self._context.me:
            return self.chosen
        return self._role.leadership.matched.get(member, 0) if self._role.leadership is not None else 0

    def is_held_by(self, members: tuple[int, ...], now_ns: int) -> bool:
        """Return whether quorums of ``members`` for both phases have answered this leader within its lease."""
        leadership = self._role.leadership
        return (
            leadership is not None
            and now_ns < leadership.lease.compute_expiry_ns(members, now_ns)
            and self._context.quorums.can_elect(leadership.lease.list_bound_members(now_ns), members)
        )

    # Disk

    def on_durable(self, count: int, now_ns: int) -> list[Effect]:
        """Handle the disk's confirmation that the first ``count`` records written by this process are durable."""
        context = self._context
        assert count <= context.written, "records are durable that were never written"
        context.durable = max(context.durable, count)
        campaign = self._role.campaign
        if campaign is not None:
            campaign.on_durable()
            self._role.lead_if_won(now_ns)
        if self._role.leadership is not None:
            self._role.leadership.on_durable()
            self._choose(now_ns)
        return self._take_effects()

    def on_snapshot_saved(self, snapshot: Snapshot, now_ns: int) -> list[Effect]:
        """Handle the confirmation that ``snapshot`` is durable, and compact the log.

        If the snapshot came from another member, the state machine must already have been restored from it.
        """
        self._learner.on_snapshot_saved(snapshot, now_ns)
        return self._take_effects()

    # Messages

    def on_message(self, sender: int, message: Message, now_ns: int) -> list[Effect]:
        """Handle a message from a current or former member."""
        self._handlers[message.__class__](sender, message, now_ns)
        return self._take_effects()

    def _take_effects(self) -> list[Effect]:
        out, self._context.out = self._context.out, []
        return out

    # Answers to a candidate

    def _on_pre_voted(self, sender: int, message: PreVoted, now_ns: int) -> None:
        self._context.note_ballot(message.promised)
        campaign = self._role.campaign
        if campaign is not None and campaign.ballot == message.ballot:
            if message.granted:
                campaign.on_pre_vote_granted(sender)
            else:
                campaign.on_pre_vote_denied(message.promised)

    def _on_promise(self, sender: int, message: Promise, now_ns: int) -> None:
        role = self._role
        if role.leadership is not None and role.leadership.ballot == message.ballot:
            role.leadership.on_promise(sender, message.entries, now_ns)
        elif role.campaign is not None and role.campaign.ballot == message.ballot:
            role.campaign.on_promise(sender, message.entries)
            role.lead_if_won(now_ns)

    def _on_rejected(self, sender: int, message: Rejected, now_ns: int) -> None:
        role = self._role
        self._context.note_ballot(message.promised)
        if role.leadership is not None and role.leadership.ballot == message.ballot:
            role.step_down(now_ns)
        elif role.campaign is not None and role.campaign.ballot == message.ballot:
            role.campaign = None

    def _on_too_far_behind(self, sender: int, message: TooFarBehind, now_ns: int) -> None:
        role = self._role
        if role.campaign is not None and role.campaign.ballot == message.ballot:
            role.campaign = None
        elif (
            role.leadership is not None
            and role.leadership.ballot == message.ballot
            and message.base > self._context.acceptor.log.chosen
        ):
            # Members unknown at this leader's election have advanced without it, so it can choose nothing. This does not
            # follow from a late answer of a member that has since caught up with this leader.
            role.step_down(now_ns)
        if role.leadership is None:
            self._learner.catch_up(sender, message.base, now_ns)

    # Catching up. A leader needs none: its campaign has found everything chosen before.

    def _on_fetch(self, sender: int, message: Fetch, now_ns: int) -> None:
        self._learner.give(sender, message.first, message.snapshot_index, message.offset)

    def _on_learn(self, sender: int, message: Learn, now_ns: int) -> None:
        if self._role.leadership is None:
            self._learner.learn(sender, message, now_ns)

    def _on_install(self, sender: int, message: Install, now_ns: int) -> None:
        if self._role.leadership is None and self._learner.install(sender, message, now_ns):
            self._role.campaign = None

    # Answers to a leader

    def _on_accepted(self, sender: int, message: Accepted, now_ns: int) -> None:
        leadership = self._role.leadership
        if leadership is None or leadership.ballot != message.ballot:
            return
        leadership.on_accepted(sender, message.first, message.last)
        leadership.lease.record_answer(sender, message.sent_ns)
        leadership.record_progress(sender, message.chosen)
        self._choose(now_ns)
        leadership.release_reads(now_ns)

    def _on_heartbeat_seen(self, sender: int, message: HeartbeatSeen, now_ns: int) -> None:
        leadership = self._role.leadership
        if leadership is None or leadership.ballot != message.ballot:
            return
        leadership.record_progress(sender, message.chosen)
        if message.bound:
            leadership.lease.record_answer(sender, message.sent_ns)
            leadership.release_reads(now_ns)

    def _choose(self, now_ns: int) -> None:
        """Apply the batches that a quorum has accepted, then send more batches and answer waiting reads."""
        role, context = self._role, self._context
        leadership = role.leadership
        assert leadership is not None, "only a leader chooses"
        any_chosen = False
        while (round_ := leadership.take_chosen()) is not None:
            any_chosen = True
            members = context.members
            assert round_.first == context.acceptor.log.chosen + 1, "rounds are chosen out of order"
            for slot, ticket in enumerate(round_.tickets, round_.first):
                self._learner.choose_next(ticket)
                if slot == leadership.own_noop:
                    leadership.establish()
            leadership.on_round_chosen(round_, members, now_ns)
            if not context.is_member:
                # The leader has removed itself. This heartbeat informs the others, which may elect another leader.
                leadership.beat(now_ns)
                role.resign(now_ns)
                return
        if any_chosen:
            leadership.advance(now_ns)
            leadership.release_reads(now_ns)
            leadership.announce_chosen(now_ns)

    # Heartbeat elision

    def is_idle(self, listeners: Collection[int]) -> bool:
        """Return whether only heartbeats are in progress; ``listeners`` are the members that receive them."""
        role = self._role
        if role.leadership is not None:
            return role.leadership.is_idle(listeners)
        return role.campaign is None and not self._learner.installing and role.leader is not None

    def assume_round(self, at_ns: int, listeners: Iterable[int]) -> None:
        """Update the leader as if ``listeners`` had answered a heartbeat sent at ``at_ns``, without sending it."""
        leadership = self._role.leadership
        assert leadership is not None, "only a leader sends heartbeats"
        for member in listeners:
            leadership.lease.record_answer(member, at_ns)
        leadership.next_beat_ns = at_ns + self._context.config.heartbeat

    def assume_heartbeat(self, at_ns: int) -> None:
        """Update a follower as if a heartbeat from its leader had arrived at ``at_ns``."""
        assert self._role.leadership is None, "a leader receives no heartbeats"
        self._role.timer.record_past_contact(at_ns)
