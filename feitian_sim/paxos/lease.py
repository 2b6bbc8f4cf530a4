"""Leases: how long a leader may answer from its own state, because no other member can lead meanwhile.

A member that receives a message from its leader supports no other candidate for the lease duration, by its own clock,
counted from *receipt*. The leader counts from when it *sent*, which is earlier, and ends its lease earlier still by the
bound on clock error. So while it holds a lease, a quorum of members is bound to it (Gray and Cheriton, SOSP 1989; master
leases of Chandra et al., "Paxos Made Live", PODC 2007, sec. 5.2). A restarted member does not know to which leader it was
bound, and waits for a whole lease before it supports any candidate.

A quorum of phase 2 suffices, because it intersects every quorum that could elect another leader.
"""

from feitian_sim.paxos.quorums import Quorums

_NEVER = -(1 << 62)


class LeaderLease:
    """The leader's lease, computed from the send time of the last message that each member has answered.

    Times are on the leader's clock.
    """

    __slots__ = ("_length_ns", "_me", "_quorums", "_sent_ns")

    def __init__(self, me: int, lease_ns: int, clock_error_ns: int, quorums: Quorums) -> None:
        self._me = me
        self._quorums = quorums
        self._length_ns = lease_ns - clock_error_ns
        self._sent_ns: dict[int, int] = {}

    def record_answer(self, member: int, sent_ns: int) -> None:
        """Record that ``member`` has answered a message sent at ``sent_ns``."""
        if sent_ns > self._sent_ns.get(member, _NEVER):
            self._sent_ns[member] = sent_ns

    def find_quorum_sent_ns(self, members: tuple[int, ...], now_ns: int) -> int:
        """Return the latest time T such that a phase 2 quorum has answered messages sent at T or later."""
        is_quorum, sent_ns = self._quorums.get_phases(members)[1], self._sent_ns
        voters = 1 << self._me
        if is_quorum[voters]:
            return now_ns
        for member in sorted(sent_ns, key=sent_ns.__getitem__, reverse=True):
            voters |= 1 << member
            if is_quorum[voters]:
                return sent_ns[member]
        return _NEVER

    def list_bound_members(self, now_ns: int) -> set[int]:
        """Return the members that are bound to this leader now, including the leader."""
        return {self._me, *(member for member, sent_ns in self._sent_ns.items() if now_ns < sent_ns + self._length_ns)}

    def compute_expiry_ns(self, members: tuple[int, ...], now_ns: int) -> int:
        """End of the lease; in the past if there is none."""
        return self.find_quorum_sent_ns(members, now_ns) + self._length_ns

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

    def skip_restart_wait(self) -> None:
        """Record that the member has never run before, so that it has forgotten no lease."""
        self._forgotten_until_ns = _NEVER

    def record_contact(self, at_ns: int) -> None:
        """Renew the lease on a message that arrived from the leader at ``at_ns``."""
        self.bound_until_ns = max(self.bound_until_ns, at_ns + self._lease_ns)

    def release(self, now_ns: int) -> None:
        """End the lease early because the leader has resigned; the waiting period after a restart still applies."""
        self.bound_until_ns = max(now_ns, self._forgotten_until_ns)

    def is_free(self, now_ns: int) -> bool:
        """Whether the member may support a candidate."""
        return now_ns >= self.bound_until_ns
