"""A leader's failure detector, which declares a worker dead after a heartbeat timeout.

The leader scans at multiples of ``scan``. A server is dead when no heartbeat has arrived for its timeout, which a
:class:`DetectionPolicy` sets. A server whose heartbeats are elided (assumed to arrive, not simulated) never times out;
see :mod:`.heartbeats`.

Only time in which the leader runs counts as silence. While it is paused, heartbeats wait in its queue.
"""

from abc import abstractmethod
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import StrictModel
from feitian_sim.kernel.plugin_errors import build_result_error


@dataclass(frozen=True, slots=True)
class HeartbeatArrival:
    """A heartbeat that has reached the master."""

    #: The server's index, from 0.
    server: int
    #: When it was sent. This serves as its sequence number, since a server sends one in each period.
    sent_ns: int
    at_ns: int
    #: Since the server's previous heartbeat arrived. None if that says nothing about the server: for its first heartbeat
    #: to this master, its first after it was declared dead, and around a pause of the master itself.
    interval_ns: int | None


class DetectionPolicy(StrictModel):
    """The base class of failure detectors; its fields are the options.

    A detector gives each server a timeout. A suspicion level that grows with the silence, such as phi, is the timeout at
    which it reaches its threshold. Each master gets a new object when it is elected. Keep state in attributes that start
    with an underscore.
    """

    def start(self, servers: int, every_ns: int) -> None:
        """Set up the state for this many servers, which send a heartbeat every ``every_ns``. Optional."""

    def heartbeat(self, arrival: HeartbeatArrival) -> None:
        """Record a heartbeat. Optional. It needs ``pangu.heartbeat.elide: false``."""

    def returned(self, server: int, silence_ns: int) -> None:
        """Record that a server that was declared dead has registered again after ``silence_ns``. Optional."""

    @abstractmethod
    def timeout_ns(self, server: int, now_ns: int) -> int | None:
        """Return the silence after which ``server`` is dead, counted from its last heartbeat or report.

        ``pangu.heartbeat.timeout`` is the upper limit, and None selects it. Called at the start, after each
        heartbeat or report, and when the timeout has expired: a longer one then defers the decision.
        """

    @property
    def observes_heartbeats(self) -> bool:
        """Whether :meth:`heartbeat` is defined."""
        return type(self).heartbeat is not DetectionPolicy.heartbeat


class FixedTimeout(DetectionPolicy):
    """Declares a server dead after ``pangu.heartbeat.timeout`` without a heartbeat, as GFS and HDFS do."""

    kind: Literal["fixed-timeout"] = "fixed-timeout"

    def timeout_ns(self, server: int, now_ns: int) -> None:
        """Select the configured timeout."""


DETECTORS: Mapping[str, type[DetectionPolicy]] = frozendict({"fixed-timeout": FixedTimeout})


class FailureDetector:
    """Tracks each server's last heartbeat, and finds the servers that have timed out.

    ``timeout_ns`` is the longest timeout. ``every_ns`` is the heartbeat period, for ``policy``.
    """

    def __init__(
        self,
        count: int,
        timeout_ns: int,
        scan_ns: int,
        now_ns: int,
        policy: DetectionPolicy | None = None,
        every_ns: int = 0,
    ) -> None:
        # A timeout of centuries means "never", and must fit into the arrays of 64-bit times.
        self._timeout_ns = min(timeout_ns, 1 << 62)
        self._scan_ns = scan_ns
        # A new leader gives every server the full timeout for its first heartbeat.
        self._last_seen_ns: npt.NDArray[np.int64] = np.full(count, now_ns, dtype=np.int64)
        self._watched = np.ones(count, dtype=np.bool_)
        self._elided = np.zeros(count, dtype=np.bool_)
        # The earliest expiry among the watched servers, or None. A cache, valid only while ``_is_fresh``.
        self._expiry_ns: int | None = None
        self._is_fresh = False
        self._policy = policy or FixedTimeout()
        self._policy.start(count, every_ns)
        self._timeouts_ns = np.array([self._query_timeout(server, now_ns) for server in range(count)], dtype=np.int64)
        # The arrival of each server's last heartbeat, if the interval to its next one is meaningful.
        self._arrivals_ns: dict[int, int] = {}
        self._resumed_ns = 0

    def _query_timeout(self, server: int, now_ns: int) -> int:
        timeout_ns = self._policy.timeout_ns(server, now_ns)
        if timeout_ns is None:
            return self._timeout_ns
        if not isinstance(timeout_ns, int | np.integer) or timeout_ns <= 0:
            raise build_result_error(self._policy, "timeout_ns", timeout_ns, "whole nanoseconds above 0, or None")
        return min(int(timeout_ns), self._timeout_ns)

    def record_heartbeat(self, server: int, sent_ns: int, at_ns: int) -> None:
        """Record a heartbeat that was sent as a message, and pass it to the policy."""
        self._note_contact(server, at_ns)
        before_ns = self._arrivals_ns.pop(server, None)
        if sent_ns >= self._resumed_ns:
            self._arrivals_ns[server] = at_ns
        if self._policy.observes_heartbeats:
            interval_ns = None if before_ns is None else at_ns - before_ns
            self._policy.heartbeat(HeartbeatArrival(server, sent_ns, at_ns, interval_ns))
        self._timeouts_ns[server] = self._query_timeout(server, at_ns)

    def record_contact(self, server: int, at_ns: int) -> None:
        """Record a sign of life from ``server`` at ``at_ns``, such as a report or an elided heartbeat."""
        self._note_contact(server, at_ns)
        self._timeouts_ns[server] = self._query_timeout(server, at_ns)

    def _note_contact(self, server: int, at_ns: int) -> None:
        if not self._watched[server]:
            self._arrivals_ns.pop(server, None)
            self._policy.returned(server, at_ns - int(self._last_seen_ns[server]))
        self._last_seen_ns[server] = max(int(self._last_seen_ns[server]), at_ns)
        self._watched[server] = True
        self._is_fresh = self._is_fresh and bool(self._elided[server])

    def expect(self, server: int, now_ns: int) -> None:
        """Give a server that is being added the longest timeout to register."""
        self._watched[server], self._timeouts_ns[server] = True, self._timeout_ns
        self._arrivals_ns.pop(server, None)
        self._note_contact(server, now_ns)

    def discount_pause(self, start_ns: int, end_ns: int) -> None:
        """Do not count the leader's own pause as silence. Pass this method to :meth:`Owner.on_resume`."""
        np.minimum(self._last_seen_ns + (end_ns - start_ns), end_ns, out=self._last_seen_ns)
        self._arrivals_ns.clear()
        self._resumed_ns = end_ns
        self._is_fresh = False

    def elide(self, server: int, elided: bool) -> None:
        """Set whether the server's heartbeats are elided. A server with elided heartbeats never times out."""
        self._elided[server] = elided
        self._is_fresh = False

    def pop_timed_out(self, now_ns: int) -> list[int]:
        """Return the servers that have newly timed out, in ascending order.

        A server is not returned again until after its next heartbeat.
        """
        late = self._watched & ~self._elided & (self._last_seen_ns + self._timeouts_ns <= now_ns)
        for server in np.flatnonzero(late).tolist():
            self._timeouts_ns[server] = self._query_timeout(server, now_ns)
            late[server] = self._last_seen_ns[server] + self._timeouts_ns[server] <= now_ns
        self._watched[late] = False
        self._is_fresh = False
        return [int(server) for server in np.flatnonzero(late)]

    def stop_watching(self, server: int) -> bool:
        """Treat a server as timed out until its next heartbeat. Return False if it has timed out already."""
        was_watched = bool(self._watched[server])
        self._watched[server] = False
        self._is_fresh = False
        return was_watched

    def list_stale(self, since_ns: int) -> list[int]:
        """Return the servers without a heartbeat after ``since_ns`` that have not timed out yet, in ascending order."""
        stale: list[int] = np.flatnonzero(self._watched & ~self._elided & (self._last_seen_ns <= since_ns)).tolist()
        return stale

    def find_next_check_ns(self, now_ns: int) -> int | None:
        """Return the first scan time at which a server could time out, or None if no server can."""
        if not self._is_fresh:
            open_ends = (self._last_seen_ns + self._timeouts_ns)[self._watched & ~self._elided]
            self._expiry_ns = int(open_ends.min()) if len(open_ends) else None
            self._is_fresh = True
        if self._expiry_ns is None:
            return None
        due_ns = max(self._expiry_ns, now_ns + 1)
        return -(-due_ns // self._scan_ns) * self._scan_ns
