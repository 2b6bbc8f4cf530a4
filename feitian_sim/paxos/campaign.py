"""A campaign (leader election): a member tries to become the leader, by a pre-vote and then Paxos phase 1.

1. The member asks whether the others would promise its ballot (:meth:`Campaign.start`). This pre-vote changes no state,
   so a member that can send but not receive repeats it forever and deposes no leader.
2. If a quorum agrees, the member promises the ballot itself, and then requests the promises of the others.
3. Each promise contains the values that its sender has accepted. For each slot the member keeps the value with the
   highest ballot (:meth:`Campaign.on_promise`).
4. With the promises of a quorum the member is the leader. It must first propose those values again
   (:meth:`Campaign.list_values_to_propose`).

With ``pre_vote`` off, a campaign starts at step 2. Sources: Lamport, Paxos Made Simple, 2001, sec. 2.2 and 3; for the
pre-vote, Ongaro's thesis, 2014, sec. 9.6.
"""

from typing import Any

from feitian_sim.paxos.context import ReplicaContext
from feitian_sim.paxos.log_entries import NOOP, Ballot, Entry
from feitian_sim.paxos.messages import Prepare, PreVote


class Campaign:
    """One attempt to become the leader under ``ballot``."""

    __slots__ = ("_accepted", "_context", "_granted", "_own_record", "ballot", "first", "preparing", "promised")

    def __init__(self, context: ReplicaContext) -> None:
        self._context = context
        above = max(context.highest, context.acceptor.promised)
        self.ballot: Ballot = above.next_for(context.me)
        self.first = context.acceptor.log.chosen + 1
        #: Whether it has reached phase 1, after the pre-vote.
        self.preparing = False
        self._granted = 1 << context.me
        self.promised = 0
        self._accepted: dict[int, Entry] = {}
        self._own_record = 0

    def start(self) -> None:
        """Send the pre-vote to the other members, or start phase 1 if none is needed."""
        context = self._context
        if not context.config.pre_vote or context.phase1[self._granted]:
            self._prepare()
            return
        for member in context.others:
            context.send(member, PreVote(self.ballot, context.acceptor.log.chosen))

    def on_pre_vote_granted(self, member: int) -> None:
        """Count the pre-vote of ``member``, and start phase 1 once a quorum has granted it."""
        self._granted |= 1 << member
        if not self.preparing and self._context.phase1[self._granted]:
            self._prepare()

    def on_pre_vote_denied(self, promised: Ballot) -> None:
        """Handle a denied pre-vote: retry with a higher ballot if ``promised`` is at least the requested ballot."""
        if not self.preparing and promised >= self.ballot:
            self.ballot = promised.next_for(self._context.me)
            self._granted = 1 << self._context.me
            self.start()

    def _prepare(self) -> None:
        context = self._context
        self.preparing = True
        self.first = context.acceptor.log.chosen + 1
        promised = context.acceptor.promise(self.ballot)
        assert promised, "a candidate that is bound to a ballot above its own"
        self._own_record = context.written
        self._keep_highest_ballots(context.acceptor.log.list_accepted_from(self.first))
        for member in context.others:
            # The own promise must be durable first: otherwise the same ballot could be used again after a crash.
            context.send_durable(member, Prepare(self.ballot, self.first))

    def on_promise(self, member: int, entries: tuple[tuple[int, Entry], ...]) -> None:
        """Count the promise of ``member``, and merge the accepted ``entries`` that it reports."""
        self.promised |= 1 << member
        self._keep_highest_ballots(entries)

    def on_durable(self) -> None:
        """Count this member's own promise once it is durable."""
        if self.preparing and self._context.durable >= self._own_record:
            self.promised |= 1 << self._context.me

    def _keep_highest_ballots(self, entries: tuple[tuple[int, Entry], ...]) -> None:
        for slot, entry in entries:
            present = self._accepted.get(slot)
            assert present is None or present.ballot != entry.ballot or present.value == entry.value, (
                f"two values in slot {slot} under one ballot"
            )
            if present is None or entry.ballot > present.ballot:
                self._accepted[slot] = entry

    @property
    def is_won(self) -> bool:
        """Whether a quorum has promised this campaign's ballot."""
        return self.preparing and self._context.phase1[self.promised]

    def list_values_to_propose(self, after: int) -> list[tuple[Any, int]]:
        """The values to propose for the slots above ``after``, in order: accepted values, and no-ops in the holes."""
        last = max(self._accepted, default=after)
        found: list[tuple[Any, int]] = []
        for slot in range(after + 1, last + 1):
            entry = self._accepted.get(slot)
            found.append((NOOP, 0) if entry is None else (entry.value, entry.size_bytes))
        return found

    def request_again(self) -> None:
        """After a membership change, resend the prepare to the members that have not promised."""
        for member in self._context.others:
            if not self.promised >> member & 1:
                self._context.send(member, Prepare(self.ballot, self._context.acceptor.log.chosen + 1))

    @classmethod
    def create_won(cls, context: ReplicaContext, ballot: Ballot) -> Campaign:
        """Return a campaign that is already won, for the initial leader that a Paxos group starts with."""
        campaign = cls(context)
        campaign.ballot = ballot
        campaign.preparing = True
        for member in context.members:
            campaign.promised |= 1 << member
        return campaign
