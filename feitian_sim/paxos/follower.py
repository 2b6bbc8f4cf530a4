"""The follower: a member's replies to candidates and to the leader."""

from feitian_sim.paxos.context import ReplicaContext
from feitian_sim.paxos.learner import Learner
from feitian_sim.paxos.messages import (
    Accept,
    Accepted,
    Heartbeat,
    HeartbeatSeen,
    Prepare,
    PreVote,
    PreVoted,
    Promise,
    Rejected,
    Resigned,
    TooFarBehind,
)
from feitian_sim.paxos.role import Role


class Follower:
    """One member's handlers for messages from candidates and the leader.

    A rejection is sent only once the promise on which it is based is durable. Otherwise a member with a hanging disk,
    which keeps promising its own ever higher ballots, would abort every other member's campaign with its rejections.
    """

    __slots__ = ("_context", "_learner", "_role")

    def __init__(self, context: ReplicaContext, learner: Learner, role: Role) -> None:
        self._context = context
        self._learner = learner
        self._role = role

    # Messages from candidates

    def on_pre_vote(self, sender: int, message: PreVote, now_ns: int) -> None:
        """Handle a pre-vote: reply whether the candidate's ballot would be promised. No state changes."""
        context, log = self._context, self._context.acceptor.log
        bound = self._role.is_bound(sender, message.chosen, now_ns) or message.ballot < context.acceptor.promised
        granted = not bound and message.chosen >= log.base
        context.send(sender, PreVoted(message.ballot, granted, context.acceptor.promised))
        if not bound and not granted:
            context.send(sender, TooFarBehind(message.ballot, log.base))
        elif self._role.is_removed(sender, message.chosen):
            # The candidate was removed from the group and does not know it, or it would not start an election.
            self._learner.give(sender, message.chosen + 1)

    def on_prepare(self, sender: int, message: Prepare, now_ns: int) -> None:
        """Handle a candidate's request for a promise (phase 1).

        A member that is bound by a lease ignores it. Without pre-vote it promises at once, which deposes its leader, but
        withholds the reply until the lease has ended: the leader may serve reads until then.
        """
        context, log = self._context, self._context.acceptor.log
        context.note_ballot(message.ballot)
        bound = self._role.is_bound(sender, message.first - 1, now_ns)
        if bound and (context.config.pre_vote or not context.acceptor.voter):
            return
        if self._role.is_removed(sender, message.first - 1):
            # As after a pre-vote: the candidate must learn that it was removed.
            self._learner.give(sender, message.first)
            return
        if message.first <= log.base:
            context.send(sender, TooFarBehind(message.ballot, log.base))
        elif not context.acceptor.promise(message.ballot):
            context.send_durable(sender, Rejected(message.ballot, context.acceptor.promised))
        else:
            self._role.adopt_ballot(message.ballot, now_ns)
            if bound:
                self._role.withheld = message
            else:
                context.send_durable(sender, Promise(message.ballot, log.list_accepted_from(message.first)))

    def send_withheld_promise(self, now_ns: int) -> None:
        """Answer the request whose reply was withheld, if the lease has ended."""
        message = self._role.withheld
        if message is not None and self._role.timer.follower_lease.is_free(now_ns):
            self._role.withheld = None
            self.on_prepare(message.ballot.proposer, message, now_ns)

    def on_resigned(self, sender: int, message: Resigned, now_ns: int) -> None:
        """Handle a leader's notice that it has resigned."""
        self._role.on_leader_resigned(sender, message.ballot, now_ns)

    # Messages from the leader

    def on_accept(self, sender: int, message: Accept, now_ns: int) -> None:
        """Handle the leader's request to accept values (phase 2)."""
        context, log, learner = self._context, self._context.acceptor.log, self._learner
        if not self._role.follow(sender, message.ballot, now_ns):
            context.send_durable(sender, Rejected(message.ballot, context.acceptor.promised))
            return
        # A member that no longer votes stores the values too: a busy leader may compact them before they are fetched.
        accepted = context.acceptor.accept(message.ballot, message.first, message.values)
        assert accepted, "rejected the current leader's values"
        if not learner.installing:
            learner.advance(log.find_last_chosen(message.ballot, message.chosen))
        if context.acceptor.voter:
            context.send_durable(
                sender, Accepted(message.ballot, message.first, message.last, log.chosen, message.sent_ns)
            )
        learner.catch_up(sender, message.chosen, now_ns)

    def on_heartbeat(self, sender: int, message: Heartbeat, now_ns: int) -> None:
        """Handle a leader's heartbeat: apply the newly chosen slots, reply, and fetch missing entries."""
        context, log, learner = self._context, self._context.acceptor.log, self._learner
        if not self._role.follow(sender, message.ballot, now_ns):
            context.send_durable(sender, Rejected(message.ballot, context.acceptor.promised))
            return
        if not learner.installing:
            learner.advance(log.find_last_chosen(message.ballot, message.chosen))
        context.send(sender, HeartbeatSeen(message.ballot, log.chosen, message.sent_ns, context.acceptor.voter))
        learner.catch_up(sender, message.chosen, now_ns)
