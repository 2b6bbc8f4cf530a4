"""Tracks the open connections of a data centre and their number per machine, as they open, close and idle."""

from heapq import heappop, heappush

from feitian_sim.kernel import Simulation
from feitian_sim.kuafu.connection import Connection


class OpenConnections:
    """The currently open connections. Those idle for longer than ``idle_ns`` count as closed.

    An idle connection is never reused: a proxy opens a new one for its next message. So each connection is checked only
    at the earliest time that it could be idle, ``idle_ns`` after its last known use. A connection is not checked while it
    carries heartbeats.
    """

    def __init__(self, sim: Simulation, idle_ns: int) -> None:
        self._sim = sim
        self._idle_ns = idle_ns
        # The open connections, each with whether an idle check is scheduled.
        self._open: dict[Connection, bool] = {}
        self._at_machine: dict[int, int] = {}
        # Number of machines by connection count; and the maximum connection count.
        self._machines_with: dict[int, int] = {}
        self._maximum = 0
        # Heap of (time of the check, sequence number, connection); it may contain closed connections.
        self._checks: list[tuple[int, int, Connection]] = []
        self._check_count = 0

    def add(self, connection: Connection) -> None:
        """Count a newly opened connection and schedule its idle check."""
        if connection not in self._open:
            self._open[connection] = False
            self._count(connection, 1)
            self.check_later(connection)

    def remove(self, connection: Connection) -> None:
        """Stop counting a connection that was closed, or whose state the opening machine has lost."""
        if connection in self._open:
            del self._open[connection]
            self._count(connection, -1)

    def __len__(self) -> int:
        self._remove_idle()
        return len(self._open)

    @property
    def maximum(self) -> int:
        """The maximum number of connections at one machine."""
        self._remove_idle()
        return self._maximum

    def _remove_idle(self) -> None:
        checks, now_ns = self._checks, self._sim.now
        due = []
        while checks and checks[0][0] < now_ns:
            due.append(heappop(checks)[2])
        for connection in due:
            if connection.ends[0].is_idle:
                self.remove(connection)
            elif connection in self._open:
                self._open[connection] = False
                self.check_later(connection)

    def check_later(self, connection: Connection) -> None:
        """Schedule a check of an open connection for when it may have become idle."""
        if self._open.get(connection, True) or connection.ends[0].carries_heartbeats:
            return
        self._open[connection] = True
        used_ns = max(end.last_ns for end in connection.ends)
        self._check_count += 1
        # A connection that waits for an answer may have been last used long ago.
        heappush(self._checks, (max(used_ns + self._idle_ns, self._sim.now), self._check_count, connection))

    def _count(self, connection: Connection, more: int) -> None:
        for end in connection.ends:
            machine, machines_with = end.machine.index, self._machines_with
            before = self._at_machine.get(machine, 0)
            now = self._at_machine[machine] = before + more
            machines_with[before] = machines_with.get(before, 0) - 1
            machines_with[now] = machines_with.get(now, 0) + 1
            # Counts change by one, so the maximum falls by at most one.
            if now > self._maximum or (before == self._maximum and not machines_with[before]):
                self._maximum = now
