"""Commit gate for semi-synchronous replication: acknowledges a commit once its record is durable. No I/O.

The record must be on the primary's own disk and, unless the primary runs unreplicated, on the standby.
"""

from collections import deque
from collections.abc import Callable


class CommitGate:
    """The commits of a primary that wait for acknowledgement, in log order.

    ``inherited_lsn``: the end of the log at the promotion. These records are committed without the standby: clients can
    read their rows at once, and no member that lacks them is in the in-sync set.
    """

    def __init__(self, *, is_unreplicated: bool, inherited_lsn: int) -> None:
        #: Whether commits are acknowledged without the standby.
        self.is_unreplicated = is_unreplicated
        #: The last records that are durable here, and that the standby has.
        self.durable_lsn = inherited_lsn
        self.standby_lsn = 0
        #: The last record that clients may have seen. It stays committed, whatever the standby reports later.
        self.released_lsn = inherited_lsn
        self._waiting: deque[tuple[int, int, Callable[[], object]]] = deque()

    @property
    def committed_lsn(self) -> int:
        """The highest LSN whose commit can be acknowledged."""
        if self.is_unreplicated:
            return self.durable_lsn
        return min(self.durable_lsn, max(self.standby_lsn, self.released_lsn))

    def require_standby(self) -> None:
        """Make all later commits wait for the standby. What is committed stays so."""
        if self.is_unreplicated:
            self.is_unreplicated = False
            self.released_lsn = self.durable_lsn

    def wait(self, lsn: int, now_ns: int, then: Callable[[], object]) -> None:
        """Call ``then()`` when the commit can be answered."""
        self._waiting.append((lsn, now_ns, then))
        self.advance()

    def advance(self) -> None:
        """Release the commits that can now be acknowledged."""
        self.released_lsn = self.committed_lsn
        while self._waiting and self._waiting[0][0] <= self.released_lsn:
            self._waiting.popleft()[2]()

    def open(self) -> None:
        """Release all waiting commits after the primary is deposed; they are not reported as committed."""
        waiting, self._waiting = self._waiting, deque()
        for _, _, then in waiting:
            then()

    @property
    def has_waiters(self) -> bool:
        """Whether any commit waits."""
        return bool(self._waiting)

    @property
    def waiting_since_ns(self) -> int | None:
        """When the oldest commit started waiting, if only the standby's ack is missing; otherwise None."""
        if not self._waiting or self._waiting[0][0] > self.durable_lsn:
            return None
        return self._waiting[0][1]
