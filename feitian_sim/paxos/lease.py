"""Leases: how long a leader may answer from its own state, because no other member can lead meanwhile.

A member that receives a message from its leader supports no other candidate for the lease duration, by its own clock,
counted from *receipt*. The leader counts from when it *sent*, which is earlier, and ends its lease earlier still by the
bound on clock error. So while it holds a lease, a quorum of members is bound to it (Gray and Cheriton, SOSP 1989; master
leases of Chandra et al., "Paxos Made Live", PODC 2007, sec. 5.2). A restarted member does not know to which leader it was
bound, and waits for a whole lease before it supports any candidate.
"""

from __future__ import annotations

from feitian_sim.paxos.log_entries import quorum_of

_NEVER = -(1 << 62)


class LeaderLease:
    """The leader's lease, computed from the send time of the last message that each member has answered.

    Times are on the leader's clock.
    """

    __slots__ = ("_length_ns", "_me", "_sent_ns")

    def __init__(self, me: int, lease_ns: int, clock_error_ns: int) -> None:
        self._me = me
        self._length_ns = lease_ns - clock_error_ns
        self._sent_ns: dict[int, int] = {}

    def answered(self, member: int, sent_ns: int) -> None:
        """Record that ``member`` has answered a message sent at ``sent_ns``."""
        if sent_ns > self._sent_ns.get(member, _NEVER):
            self._sent_ns[member] = sent_ns

    def quorum_sent_ns(self, members: tuple[int, ...], now_ns: int) -> int:
        """Return the latest time T such that a quorum has answered messages sent at T or later."""
        received = sorted(
            (now_ns if member == self._me else self._sent_ns.get(member, _NEVER) for member in members), reverse=True
        )
        return received[quorum_of(members) - 1]

    def until_ns(self, members: tuple[int, ...], now_ns: int) -> int:
        """End of the lease; in the past if there is none."""
        return self.quorum_sent_ns(members, now_ns) + self._length_ns

    def give_up(self) -> None:
        """End the lease now."""
        self._sent_ns.clear()


class FollowerLease:
    """A follower's side of the lease: the time until which it supports no other candidate."""

    __slots__ = ("_forgotten_until_ns", "_lease_ns", "bound_until_ns")

    def __init__(self, lease_ns: int, now_ns: int) -> None:
        self._lease_ns = lease_ns
        # The member may still be bound to an unknown leader from before its restart. No message can release it from that
        # lease.
        self._forgotten_until_ns = now_ns + lease_ns
        #: The member supports no candidate before this time.
        self.bound_until_ns = self._forgotten_until_ns

    def record_contact(self, at_ns: int) -> None:
        """Renew the lease on a message that arrived from the leader at ``at_ns``."""
        self.bound_until_ns = max(self.bound_until_ns, at_ns + self._lease_ns)

    def released(self, now_ns: int) -> None:
        """End the lease early because the leader has resigned; the waiting period after a restart still applies."""
        self.bound_until_ns = max(now_ns, self._forgotten_until_ns)

    def is_free(self, now_ns: int) -> bool:
        """Whether the member may support a candidate."""
        return now_ns >= self.bound_until_ns
