"""The election timer: how long a member waits for its leader before it starts an election."""

from feitian_sim.kernel.components import Component, require_integer
from feitian_sim.paxos.context import ReplicaContext
from feitian_sim.paxos.lease import FollowerLease


class ElectionTimer(Component):
    """Decides how long a member of a Paxos group waits for its leader. Each member of every replicated log has one.

    Each election uses a new random timeout, so timeouts differ by member. No member votes while its leader's lease lasts,
    so a short timeout cannot depose a working leader; a controller's ``resign_leader`` can.
    """

    overridable = ("choose_timeout_ns", "record_contact")
    readable = ("group", "member", "members", "last_proposer", "chosen_slot")

    __slots__ = ("_config", "_context", "_group", "due_ns", "follower_lease", "timeout_ns")

    def __init__(self, context: ReplicaContext, group: str, now_ns: int) -> None:
        config = context.config
        self._context = context
        self._group = group
        self._config = config
        self.follower_lease = FollowerLease(config.lease, now_ns)
        #: The current timeout.
        self.timeout_ns = config.election_timeout
        #: Time at which the member starts an election, unless a leader's message arrives first.
        self.due_ns = now_ns + self.timeout_ns

    @property
    def member(self) -> int:
        """The number of the member in its group, from 0."""
        return self._context.me

    @property
    def group(self) -> str:
        """The name of the group, which tells Nuwa's log from those of masters."""
        return self._group

    @property
    def members(self) -> tuple[int, ...]:
        """The numbers of all members that this one knows."""
        return self._context.members

    @property
    def last_proposer(self) -> int:
        """The member with the highest ballot that this one has promised: its leader, or a candidate."""
        return self._context.acceptor.promised.proposer

    @property
    def chosen_slot(self) -> int:
        """How far this member's log is known to be chosen."""
        return self._context.acceptor.log.chosen

    def choose_timeout_ns(self, uniform: float) -> int:
        """Return the timeout, from a random number in (0, 1). It is asked at the start, and at each election."""
        config = self._config
        return config.election_timeout + config.election_delay + int(uniform * config.election_spread)

    def draw(self, uniform: float, now_ns: int) -> None:
        """Restart with a new random timeout."""
        assert 0.0 < uniform < 1.0, f"{uniform} is no draw"
        self.timeout_ns = require_integer(self, "choose_timeout_ns", self.choose_timeout_ns(uniform), minimum=1)
        self.due_ns = now_ns + self.timeout_ns

    def start_without_leader(self, uniform: float, now_ns: int) -> None:
        """Start the timer of a member that has just booted, and knows no leader.

        The member waits only for its lease and a heartbeat, not for a whole timeout: the others may need its vote, which
        it denies until the lease ends. That needs the pre-vote, without which a campaign would depose a working leader.
        """
        self.draw(uniform, now_ns)
        config = self._config
        if config.pre_vote:
            self.due_ns = min(self.due_ns, now_ns + max(config.lease, config.heartbeat) + self._delay_ns)

    @property
    def _delay_ns(self) -> int:
        """The part of the timeout that follows the detection of a lost leader, and differs by member."""
        return max(0, self.timeout_ns - self._config.election_timeout)

    def record_contact(self, at_ns: int) -> None:
        """Renew the follower's lease and restart the timer, on a message from the leader at ``at_ns``.

        An override may set ``self.timeout_ns``, and must then call this method. To see the heartbeats of an idle group
        too, set ``elide: false`` in its ``log``.
        """
        self.follower_lease.record_contact(at_ns)
        self.due_ns = at_ns + self.timeout_ns

    def record_past_contact(self, at_ns: int) -> None:
        """As :meth:`record_contact`, for a message that later ones may have followed."""
        self.follower_lease.record_contact(at_ns)
        self.extend(at_ns)

    def extend(self, now_ns: int) -> None:
        """Postpone this member's election after it promised another candidate, to give that candidate time to win."""
        self.due_ns = max(self.due_ns, now_ns + self.timeout_ns)

    def release(self, now_ns: int) -> None:
        """Release the lease and shorten the timer after the leader resigns or exits.

        The member with the shortest timeout then starts the next election. A member that has just restarted waits until
        it may vote.
        """
        self.follower_lease.release(now_ns)
        self.due_ns = max(now_ns + self._delay_ns, self.follower_lease.bound_until_ns)
