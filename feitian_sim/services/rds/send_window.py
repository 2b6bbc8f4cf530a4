"""Congestion control of the stream of redo records to one follower.

The queues of simulated links have no limit, and no loss slows a sender. With a fixed window, a backlog would queue for
seconds before a slow link, and the heartbeats of the follower's host would time out behind it.
"""

from collections import deque

from feitian_sim.kernel import MILLISECOND

#: Source: the largest TCP window without scaling (RFC 7323).
_MIN_BYTES = 64 << 10
#: The window holds what the follower takes in this time. Source: the traditional size of a router's buffer, 250 ms at
#: its rate (Appenzeller et al., SIGCOMM 2004).
_QUEUE_NS = 250 * MILLISECOND


class SendWindow:
    """Follows the delivery rate, as the window of BBR does: it doubles in each round trip until the path is full."""

    def __init__(self, max_bytes: int) -> None:
        self._max_bytes = max_bytes
        self._min_round_trip_ns: int | None = None
        # The time and size of recent acknowledgements.
        self._recent: deque[tuple[int, int]] = deque()
        self._recent_bytes = 0

    @property
    def size_bytes(self) -> int:
        """How much may be unacknowledged."""
        return min(self._max_bytes, _MIN_BYTES + self._recent_bytes)

    def admits(self, unanswered_bytes: int, size_bytes: int) -> bool:
        """Whether a message may be sent. It may end beyond the window, but beyond the maximum only if it is alone."""
        fits = unanswered_bytes < self.size_bytes and unanswered_bytes + size_bytes <= self._max_bytes
        return fits or not unanswered_bytes

    def acknowledge(self, size_bytes: int, sent_ns: int, now_ns: int) -> None:
        """Record the answer to a message with ``size_bytes`` of records."""
        if self._min_round_trip_ns is None or now_ns - sent_ns < self._min_round_trip_ns:
            self._min_round_trip_ns = now_ns - sent_ns
        self._recent.append((now_ns, size_bytes))
        self._recent_bytes += size_bytes
        while self._recent[0][0] < now_ns - _QUEUE_NS - 2 * self._min_round_trip_ns:
            self._recent_bytes -= self._recent.popleft()[1]
