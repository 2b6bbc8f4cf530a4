"""Linearizable reads: answered at once under the leader's lease, else after a round of heartbeats (ReadIndex).

If a quorum acknowledges heartbeats sent after a read arrived, no other member was the leader when it arrived (Ongaro's
thesis, 2014, sec. 6.4). Reads that arrive during a heartbeat round share the next round.
"""

from collections import deque
from typing import Any

from feitian_sim.paxos.context import ReplicaContext
from feitian_sim.paxos.effects import Ready
from feitian_sim.paxos.lease import LeaderLease


class Reads:
    """The linearizable reads that are waiting for the leader to confirm its leadership."""

    __slots__ = ("_context", "_lease", "_requested_ns", "_waiting")

    def __init__(self, context: ReplicaContext, lease: LeaderLease) -> None:
        self._context = context
        self._lease = lease
        # Pairs of request time and ticket, in order.
        self._waiting: deque[tuple[int, Any]] = deque()
        # Time at which the last round started.
        self._requested_ns = -(1 << 62)

    def __len__(self) -> int:
        return len(self._waiting)

    def record_round(self, now_ns: int) -> None:
        """Record the start of a heartbeat round."""
        self._requested_ns = now_ns

    def add(self, ticket: Any, now_ns: int, *, established: bool) -> bool:
        """Answer a read now if the lease allows, else queue it. Return whether it needs a new heartbeat round."""
        if established and now_ns < self._lease.compute_expiry_ns(self._context.members, now_ns):
            self._context.out.append(Ready(ticket))
            return False
        self._waiting.append((now_ns, ticket))
        return len(self._waiting) == 1

    def release(self, now_ns: int) -> bool:
        """Answer the reads confirmed by a quorum. Return whether the rest need a new heartbeat round."""
        waiting = self._waiting
        if not waiting:
            return False
        last_seen_ns = self._lease.find_quorum_sent_ns(self._context.members, now_ns)
        while waiting and waiting[0][0] <= last_seen_ns:
            self._context.out.append(Ready(waiting.popleft()[1]))
        return bool(waiting) and self._requested_ns < waiting[0][0]

    def clear(self) -> list[Any]:
        """Remove and return the tickets of all waiting reads."""
        rest = [ticket for _, ticket in self._waiting]
        self._waiting.clear()
        return rest
