"""A member's role: follower, candidate or leader, and the transitions between them.

A member leads or campaigns under a ballot only while it has promised no higher one.
"""

from feitian_sim.paxos.campaign import Campaign
from feitian_sim.paxos.context import ReplicaContext
from feitian_sim.paxos.effects import Deposed
from feitian_sim.paxos.election_timer import ElectionTimer
from feitian_sim.paxos.leadership import Leadership
from feitian_sim.paxos.learner import Learner
from feitian_sim.paxos.log_entries import Ballot
from feitian_sim.paxos.messages import Prepare, Resigned


class Role:
    """One member's role: the leader that it follows, its campaign or its leadership, and its election timer."""

    __slots__ = ("_context", "_learner", "_requested_above", "campaign", "leader", "leadership", "timer", "withheld")

    def __init__(self, context: ReplicaContext, learner: Learner, timer: ElectionTimer) -> None:
        self._context = context
        self._learner = learner
        self.timer = timer
        self.campaign: Campaign | None = None
        self.leadership: Leadership | None = None
        #: The member that this replica considers the leader, or None.
        self.leader: int | None = None
        #: Without pre-vote: the request that this member has promised, and answers when its lease ends.
        self.withheld: Prepare | None = None
        # The ballot promised when :meth:`request_campaign` was last called; None if it was not, or the request is done.
        self._requested_above: Ballot | None = None

    # Candidate

    @property
    def may_campaign(self) -> bool:
        """Whether this member may start an election when its timer expires."""
        context = self._context
        wants = context.config.self_elect or self._requested_above is not None
        return wants and context.acceptor.voter and context.is_member and not self._learner.installing

    @property
    def next_wake_ns(self) -> int | None:
        """Time of the next heartbeat, withheld promise or election, if no message arrives before."""
        if self.leadership is not None:
            return self.leadership.next_wake_ns
        if self.withheld is not None:
            # The member cannot campaign earlier.
            return self.timer.follower_lease.bound_until_ns
        return self.timer.due_ns if self.may_campaign else None

    def request_campaign(self, now_ns: int) -> None:
        """Start an election as soon as no lease forbids it; retry until this member or a newer leader wins."""
        if self.leadership is None:
            self._requested_above = self._context.acceptor.promised
            if self.may_campaign:
                self._start_campaign(now_ns)

    def on_election_timeout(self, now_ns: int, uniform: float) -> None:
        """Start an election with a new random timeout, because the leader was silent for too long."""
        self.timer.draw(uniform, now_ns)
        self._start_campaign(now_ns)

    def _start_campaign(self, now_ns: int) -> None:
        timer = self.timer
        timer.due_ns = now_ns + timer.timeout_ns
        assert self.may_campaign, "an ineligible member campaigns"
        assert self.leadership is None, "a leader starts a campaign"
        if not timer.follower_lease.is_free(now_ns):
            # Its own follower's lease still binds it to a leader.
            until_ns = timer.follower_lease.bound_until_ns
            timer.due_ns = until_ns if self._requested_above is not None else max(timer.due_ns, until_ns)
            return
        self.leader = None
        self.withheld = None
        self.campaign = Campaign(self._context)
        self.campaign.start()

    def lead_if_won(self, now_ns: int) -> None:
        """Become the leader if a quorum has promised."""
        campaign, context = self.campaign, self._context
        if campaign is None or not campaign.is_won:
            return
        assert context.acceptor.promised == campaign.ballot, "a candidate that is bound to another ballot"
        assert not self._learner.installing, "a candidate that puts a snapshot in place"
        self.campaign = None
        self._requested_above = None
        self.leader = context.me
        self.leadership = Leadership(context, campaign, now_ns)
        self.leadership.advance(now_ns)

    # Leader

    def start_with_leader(self, ballot: Ballot, now_ns: int) -> None:
        """Initialize the role for a group that starts with the proposer of ``ballot`` as its leader."""
        context = self._context
        assert context.acceptor.promised == ballot, "the journal does not start in the first leader's term"
        self.leader = ballot.proposer
        self.timer.follower_lease.skip_restart_wait()
        self.timer.record_contact(now_ns)
        if ballot.proposer == context.me:
            self.leadership = Leadership.create_established(context, Campaign.create_won(context, ballot), now_ns)

    def resign(self, now_ns: int) -> None:
        """Give up the leadership, and release the followers from their leases."""
        leadership, context = self.leadership, self._context
        self.campaign = None
        self._requested_above = None
        if leadership is not None:
            leadership.lease.give_up()
            for member in context.others:
                context.send(member, Resigned(leadership.ballot))
            self.step_down(now_ns)

    def step_down(self, now_ns: int) -> None:
        """Stop leading. Pending proposals and reads are reported as having an unknown outcome."""
        leadership, self.leadership = self.leadership, None
        self.campaign = None
        self.leader = None
        self.timer.due_ns = now_ns + self.timer.timeout_ns
        if leadership is not None:
            leadership.end()
            if leadership.established:
                self._context.out.append(Deposed(leadership.ballot))

    # Follower

    def is_removed(self, sender: int, chosen: int) -> bool:
        """Whether the candidate ``sender``, which knows the log up to ``chosen``, is no longer a member.

        A candidate that knows more of the log than this member may have been added since.
        """
        context = self._context
        return bool(context.members) and sender not in context.members and chosen <= context.acceptor.log.chosen

    def is_bound(self, sender: int, chosen: int, now_ns: int) -> bool:
        """Whether this member must not support ``sender`` as a candidate now."""
        context = self._context
        if not context.acceptor.voter or self.is_removed(sender, chosen):
            return True
        if self.leadership is not None and now_ns < self.leadership.lease.compute_expiry_ns(context.members, now_ns):
            return True
        return sender != self.leader and not self.timer.follower_lease.is_free(now_ns)

    def adopt_ballot(self, ballot: Ballot, now_ns: int) -> None:
        """Stop leading or campaigning under a lower ballot, after promising another member's ``ballot``."""
        if self.leadership is not None and self.leadership.ballot < ballot:
            self.step_down(now_ns)
        if self.campaign is not None and self.campaign.ballot < ballot:
            self.campaign = None
        if self.leader != ballot.proposer:
            self.leader = None
        self.timer.extend(now_ns)

    def follow(self, leader: int, ballot: Ballot, now_ns: int) -> bool:
        """Follow ``leader`` and promise its ``ballot``; return False if a higher ballot is already promised."""
        context = self._context
        context.note_ballot(ballot)
        assert leader == ballot.proposer, f"{leader} leads under {ballot}, which is another's"
        if ballot < context.acceptor.promised:
            return False
        assert self.leadership is None or self.leadership.ballot < ballot, f"two leaders of {ballot}"
        if ballot > context.acceptor.promised:
            context.acceptor.promise(ballot)
            self.adopt_ballot(ballot, now_ns)
        self.campaign = None
        self.withheld = None
        if self._requested_above is not None and ballot > self._requested_above:
            self._requested_above = None
        self.leader = leader
        self.timer.record_contact(now_ns)
        return True

    def on_leader_resigned(self, sender: int, ballot: Ballot, now_ns: int) -> None:
        """Handle the resignation of the leader of ``ballot``: release the lease if this member follows it."""
        if sender != self.leader or ballot != self._context.acceptor.promised or self.leadership is not None:
            return
        self.leader = None
        self.timer.release(now_ns)
        if self._requested_above is not None:
            self.timer.due_ns = self.timer.follower_lease.bound_until_ns
