"""A leadership: one member's term as the leader under its ballot.

The leader first re-proposes the values reported in the promises that it received, with no-ops in the holes, and then
proposes a no-op of its own. When that no-op is chosen, the leader has applied everything chosen before, and starts to
serve. Proposals are queued and sent in batches (group commit: one message per member, one record and one sync). A batch
in flight is called a round, and a window limits their number. A membership change is sent in a batch of its own. Nothing
more is proposed until the change is chosen and a quorum of the new members has promised the ballot.
"""

from collections import deque
from collections.abc import Collection
from typing import Any

from feitian_sim.paxos.campaign import Campaign
from feitian_sim.paxos.context import ReplicaContext
from feitian_sim.paxos.effects import Elected, Lost
from feitian_sim.paxos.lease import LeaderLease
from feitian_sim.paxos.linearizable_reads import Reads
from feitian_sim.paxos.log_entries import EMPTY_BYTES, NOOP, Members
from feitian_sim.paxos.messages import Accept, Heartbeat
from feitian_sim.paxos.rounds import Round, Rounds

#: Why the result of a proposal is unknown.
DEPOSED = "the leader was deposed"


_MAX_DOUBLINGS = 6


class Leadership:
    """The state of a replica while it leads."""

    __slots__ = (
        "_barrier",
        "_campaign",
        "_context",
        "_last_sent_ns",
        "_next_slot",
        "_queue",
        "_recovered",
        "_rounds",
        "_since_ns",
        "announce_due_ns",
        "ballot",
        "established",
        "lease",
        "matched",
        "next_beat_ns",
        "own_noop",
        "reads",
        "recent_batch_sizes",
    )

    def __init__(self, context: ReplicaContext, campaign: Campaign, now_ns: int) -> None:
        self._context = context
        self._campaign = campaign
        self.ballot = campaign.ballot
        self._since_ns = now_ns
        self.lease = LeaderLease(context.me, context.config.lease, context.config.clock_error, context.quorums)
        self.reads = Reads(context, self.lease)
        #: Whether the own no-op is chosen, and so everything chosen before is applied.
        self.established = False
        #: The slot up to which each member has reported to know the log.
        self.matched: dict[int, int] = {}
        self.next_beat_ns = now_ns + context.config.heartbeat
        #: Time at which the others must learn which slots are chosen; None if they know.
        self.announce_due_ns: int | None = None
        # A member that keeps up can lack two windows: one is in flight, and the next reports that the first is chosen.
        rounds = 2 * context.config.window
        #: The slots of each of those latest chosen rounds.
        self.recent_batch_sizes = deque([1] * rounds, maxlen=rounds)
        # Time of the last message to the others.
        self._last_sent_ns = now_ns
        self._rounds = Rounds(context)
        self._queue: deque[tuple[Any, int, Any]] = deque()
        self._next_slot = context.acceptor.log.chosen + 1
        self._recovered: deque[tuple[Any, int]] = deque(campaign.list_values_to_propose(context.acceptor.log.chosen))
        # Slot of a change of members that is not chosen yet, or 0.
        self._barrier = 0
        #: Slot of the own no-op; 0 until it is proposed.
        self.own_noop = 0

    @classmethod
    def create_established(cls, context: ReplicaContext, campaign: Campaign, now_ns: int) -> Leadership:
        """Return the state of a Paxos group's initial leader, whose no-op all members already store in slot 1."""
        leadership = cls(context, campaign, now_ns)
        leadership.established = True
        leadership.own_noop = 1
        for member in context.members:
            leadership.lease.record_answer(member, now_ns)
            leadership.matched[member] = 1
        return leadership

    # Proposing

    def propose(self, ticket: Any, value: Any, size_bytes: int, now_ns: int) -> None:
        """Queue a command."""
        self._queue.append((value, size_bytes, ticket))
        self.advance(now_ns)

    def change_members(self, ticket: Any, members: tuple[int, ...], now_ns: int) -> str:
        """Queue the addition or removal of one member. Returns the reason for a rejection, or an empty string."""
        context = self._context
        if not self.established:
            return "no entry of the leader's own ballot is chosen yet"
        if self._barrier or any(isinstance(value, Members) for value, _, _ in self._queue):
            return "another change of members is in flight"
        if len(set(members) ^ set(context.members)) != 1 or not members:
            return "members change one at a time"
        change = Members(tuple(sorted(members)))
        self.propose(ticket, change, change.size_bytes, now_ns)
        return ""

    @property
    def has_full_batch(self) -> bool:
        """Whether the commands that wait for the window fill a batch, if they are as large as the first."""
        config = self._context.config
        count = len(self._queue)
        return count > 0 and (count >= config.batch_commands or count * self._queue[0][1] >= config.batch_bytes)

    def advance(self, now_ns: int) -> None:
        """Send pending proposals in batches, up to the limit on batches in flight."""
        while len(self._rounds) < self._context.config.window and not self._barrier and self._campaign.is_won:
            batch = self._take_next_batch()
            if not batch:
                return
            self._send_round(batch, now_ns)

    def _take_next_batch(self) -> list[tuple[Any, int, Any]]:
        """Take the next batch to propose: recovered values first, then the leader's no-op, then queued commands."""
        config = self._context.config
        batch: list[tuple[Any, int, Any]] = []
        total_bytes = 0
        while len(batch) < config.batch_commands:
            if self._recovered:
                value, size_bytes = self._recovered[0]
                item: tuple[Any, int, Any] = (value, size_bytes, None)
            elif not self.own_noop:
                item = (NOOP, EMPTY_BYTES, None)
            elif self._queue:
                item = self._queue[0]
            else:
                break
            is_change = item[0].__class__ is Members
            if batch and (is_change or total_bytes + item[1] > config.batch_bytes):
                break
            self._take(len(batch))
            batch.append(item)
            total_bytes += item[1]
            if is_change:
                self._barrier = self._next_slot
                break
        return batch

    def _take(self, behind: int) -> None:
        if self._recovered:
            self._recovered.popleft()
        elif not self.own_noop:
            self.own_noop = self._next_slot + behind
        else:
            self._queue.popleft()

    def _send_round(self, batch: list[tuple[Any, int, Any]], now_ns: int) -> None:
        context = self._context
        values = tuple((value, size_bytes) for value, size_bytes, _ in batch)
        accepted = context.acceptor.accept(self.ballot, self._next_slot, values)
        assert accepted, "a leader that is bound to a ballot above its own"
        round_ = Round(self._next_slot, values, tuple(ticket for _, _, ticket in batch), context.written)
        round_.proposed_ns = now_ns
        self._next_slot = round_.last + 1
        self._rounds.start(round_)
        self._send(round_, context.others, now_ns)
        self.announce_due_ns = None
        self._last_sent_ns = now_ns
        self.next_beat_ns = now_ns + context.config.heartbeat

    def _send(self, round_: Round, members: tuple[int, ...], now_ns: int) -> None:
        context = self._context
        round_.sent_ns = now_ns
        message = Accept(self.ballot, round_.first, round_.values, context.acceptor.log.chosen, now_ns)
        for member in members:
            context.send(member, message)

    # Answers

    def on_accepted(self, member: int, first: int, last: int) -> None:
        """Record that ``member`` has accepted the slots ``first`` to ``last``."""
        self._rounds.on_accepted(member, first, last)

    def on_durable(self) -> None:
        """Count the leader's own vote for each batch whose journal record has become durable."""
        self._rounds.on_durable()

    def record_progress(self, member: int, chosen: int) -> None:
        """Record that ``member`` has learned the log up to slot ``chosen``."""
        if chosen > self.matched.get(member, 0):
            self.matched[member] = chosen

    def on_promise(self, member: int, entries: tuple[Any, ...], now_ns: int) -> None:
        """Handle a promise that arrives late, or that was requested after a membership change."""
        was_won = self._campaign.is_won
        self._campaign.on_promise(member, entries)
        if not was_won and self._campaign.is_won:
            self._recover_rest()
            self.advance(now_ns)

    def take_chosen(self) -> Round | None:
        """Remove and return the oldest batch in flight if a quorum has accepted it, else None."""
        round_ = self._rounds.take_chosen()
        if round_ is not None:
            self.recent_batch_sizes.append(len(round_.values))
        return round_

    def establish(self) -> None:
        """Start serving as leader, once this leader's no-op is chosen and all earlier slots are applied."""
        assert not self.established, "established twice"
        self.established = True
        self._context.out.append(Elected(self.ballot))

    def on_round_chosen(self, round_: Round, members_before: tuple[int, ...], now_ns: int) -> None:
        """Complete the pending membership change if the applied batch ``round_`` contained it.

        ``members_before`` is the membership before the batch was applied.
        """
        if round_.first != self._barrier:
            return
        context = self._context
        self._barrier = 0
        self.send_heartbeats(tuple(member for member in members_before if member not in context.members), now_ns)
        if not self._campaign.is_won:
            self._campaign.request_again()
        self._recover_rest()

    def _recover_rest(self) -> None:
        if not self.own_noop:
            self._recovered = deque(self._campaign.list_values_to_propose(self._next_slot - 1))

    # Time

    def send_heartbeats(self, members: tuple[int, ...], now_ns: int) -> None:
        """Send a heartbeat to the given members."""
        message = Heartbeat(self.ballot, self._context.acceptor.log.chosen, now_ns)
        for member in members:
            if member != self._context.me:
                self._context.send(member, message)

    def beat(self, now_ns: int) -> None:
        """Send a heartbeat to the other members, and resend batches whose acknowledgement is overdue."""
        context = self._context
        self.announce_due_ns = None
        self._last_sent_ns = now_ns
        self.next_beat_ns = now_ns + context.config.heartbeat
        self.reads.record_round(now_ns)
        self.send_heartbeats(context.others, now_ns)
        if not self._campaign.is_won:
            self._campaign.request_again()
        for round_ in self._rounds:
            # Exponential backoff: otherwise copies of slow messages would fill the network until nothing gets through.
            if now_ns - round_.sent_ns >= context.config.retry << min(round_.resent, _MAX_DOUBLINGS):
                round_.resent += 1
                missing = tuple(member for member in context.others if not round_.accepted >> member & 1)
                self._send(round_, missing, now_ns)

    def announce_chosen(self, now_ns: int) -> None:
        """Notify the followers soon of newly chosen slots, unless a batch is still in flight."""
        after_ns = self._context.config.announce_after
        if self._rounds:
            self.announce_due_ns = None
        elif not after_ns:
            self.beat(now_ns)
        elif self.announce_due_ns is None:
            self.announce_due_ns = now_ns + after_ns
            self.next_beat_ns = min(self.next_beat_ns, self.announce_due_ns)

    # Reading

    def read(self, ticket: Any, now_ns: int) -> None:
        """Answer a read now if the lease is valid, or else after a quorum acknowledges a new heartbeat round."""
        if self.reads.add(ticket, now_ns, established=self.established):
            self.beat(now_ns)
            self.release_reads(now_ns)

    def release_reads(self, now_ns: int) -> None:
        """Answer the reads confirmed by a quorum, and send new heartbeats if later reads need them."""
        if self.established and self.reads.release(now_ns):
            self.beat(now_ns)

    def has_lost_quorum(self, now_ns: int) -> bool:
        """Return whether a quorum has been silent for so long that another member may have become the leader."""
        last_seen_ns = max(self._since_ns, self.lease.find_quorum_sent_ns(self._context.members, now_ns))
        config = self._context.config
        return now_ns - last_seen_ns > config.election_timeout + config.election_spread

    @property
    def _sync_due_ns(self) -> int | None:
        """Time at which a leader that needs its disk stops waiting for it; None if it does not wait."""
        config = self._context.config
        since_ns = self._rounds.unsynced_since_ns if config.leader_needs_disk else None
        return None if since_ns is None else since_ns + config.election_timeout

    def is_disk_stalled(self, now_ns: int) -> bool:
        """Return whether the leader must step down because its own disk has not synced in time."""
        due_ns = self._sync_due_ns
        return due_ns is not None and due_ns <= now_ns

    @property
    def next_wake_ns(self) -> int:
        """Time of the next heartbeat, or of the timeout of the leader's disk if that is earlier."""
        due_ns = self._sync_due_ns
        return self.next_beat_ns if due_ns is None else min(self.next_beat_ns, due_ns)

    @property
    def answer_due_ns(self) -> int:
        """Time from which an answer to the oldest unanswered message, or the leader's own sync, is overdue."""
        oldest = next(iter(self._rounds), None)
        if oldest is not None:
            sent_ns = oldest.sent_ns
        elif self.announce_due_ns is not None:
            # Until then the others cannot acknowledge the chosen slots.
            sent_ns = self.announce_due_ns
        else:
            sent_ns = self._last_sent_ns
        config = self._context.config
        return sent_ns + (min(config.retry, config.election_timeout) if config.leader_needs_disk else config.retry)

    def is_idle(self, listeners: Collection[int]) -> bool:
        """Whether nothing is in progress, and all of ``listeners`` know every chosen slot."""
        chosen = self._context.acceptor.log.chosen
        return (
            self.established
            and not (self._rounds or self._queue or self.reads)
            and self._campaign.is_won
            and all(self.matched.get(member) == chosen for member in listeners if member != self._context.me)
        )

    def end(self) -> None:
        """End the leadership, and report all pending proposals and reads as :class:`Lost`."""
        lost = [ticket for round_ in self._rounds.clear() for ticket in round_.tickets]
        lost += [ticket for _, _, ticket in self._queue]
        lost += self.reads.clear()
        self._queue.clear()
        self._context.out.extend(Lost(ticket, DEPOSED) for ticket in lost if ticket is not None)
