"""Session expiry: pure logic that finds the sessions whose clients sent no heartbeat within their timeout.

Only the leader decides, by its own clock. A new leader gives every session its full timeout again, since it does not know
the last heartbeats that its predecessor received (Burrows, OSDI 2006, sec. 2.8). Sessions whose pings are not simulated
count as alive (:mod:`.heartbeat_elision`).

Sessions that may expire are kept in a heap by expiry time. An entry whose time has grown is refreshed lazily when it
reaches the top. An idle session therefore costs nothing.
"""

from collections.abc import Iterable
from heapq import heapify, heappop, heappush, heapreplace


class SessionExpiry:
    """One leader's view of the sessions: their timeouts, and the last heartbeat of each client."""

    def __init__(self, sessions: Iterable[tuple[int, int]], now_ns: int) -> None:
        self._timeouts = dict(sessions)
        self._last_seen_ns = dict.fromkeys(self._timeouts, now_ns)
        # Sessions whose clients must send pings: only these may expire.
        self._unconfirmed = dict.fromkeys(self._timeouts)
        # Heap of (expiry time, session); it may contain stale entries.
        self._due = [(now_ns + timeout_ns, session) for session, timeout_ns in self._timeouts.items()]
        heapify(self._due)
        # By session: what is added to its timeout until its next heartbeat.
        self._extensions_ns: dict[int, int] = {}

    def extend_all(self, by_ns: int) -> None:
        """Add ``by_ns`` to the timeout of each present session, until its next heartbeat."""
        self._extensions_ns = dict.fromkeys(self._timeouts, by_ns)

    def track(self, session: int, timeout_ns: int, now_ns: int) -> None:
        """Start tracking a session, or refresh it if its client repeated the open request."""
        if session not in self._timeouts:
            self._timeouts[session] = timeout_ns
            self._last_seen_ns[session] = now_ns
            self._expect_pings(session)
        self.record_contact(session, now_ns)

    def forget(self, session: int) -> None:
        """Stop tracking a session that has ended."""
        self._timeouts.pop(session, None)
        self._last_seen_ns.pop(session, None)
        self._extensions_ns.pop(session, None)
        self._unconfirmed.pop(session, None)

    def knows(self, session: int) -> bool:
        """Whether the session exists."""
        return session in self._timeouts

    def record_contact(self, session: int, at_ns: int) -> None:
        """Record that the session's client was alive at ``at_ns``."""
        if session in self._timeouts and at_ns > self._last_seen_ns[session]:
            self._last_seen_ns[session] = at_ns
            if self._extensions_ns.pop(session, 0):
                heappush(self._due, (self._compute_expiry_ns(session), session))

    def mark_alive(self, session: int, sure: bool) -> None:
        """Treat the client as alive without pings if ``sure`` is true; otherwise expect its pings again."""
        if sure:
            self._unconfirmed.pop(session, None)
        elif session in self._timeouts and session not in self._unconfirmed:
            self._expect_pings(session)

    def _expect_pings(self, session: int) -> None:
        self._unconfirmed[session] = None
        heappush(self._due, (self._compute_expiry_ns(session), session))

    def _compute_expiry_ns(self, session: int) -> int:
        return self._last_seen_ns[session] + self._timeouts[session] + self._extensions_ns.get(session, 0)

    def compute_silence_ns(self, session: int, now_ns: int) -> int:
        """How long the client has been silent towards this leader."""
        return now_ns - self._last_seen_ns[session]

    def pop_expired(self, now_ns: int) -> list[int]:
        """Expired sessions, in the order in which they were opened."""
        over: dict[int, None] = {}
        while (due_ns := self.find_next_due_ns()) is not None and due_ns <= now_ns:
            over[heappop(self._due)[1]] = None
        for session in over:
            # It stays in the heap until it has ended.
            heappush(self._due, (self._compute_expiry_ns(session), session))
        return [session for session in self._timeouts if session in over] if over else []

    def find_next_due_ns(self) -> int | None:
        """Time at which the next session would expire."""
        due = self._due
        while due:
            due_ns, session = due[0]
            if session not in self._unconfirmed:
                heappop(due)
            elif due_ns < (expires_ns := self._compute_expiry_ns(session)):
                heapreplace(due, (expires_ns, session))
            else:
                return due_ns
        return None
