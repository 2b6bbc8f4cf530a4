"""One-sided connections: those that only one of two separated machines knows.

Both ends of a connection share one object, so what one does is normally seen by the other at once. That must not happen
while nothing passes between their machines (design rule 3). If an end then crashes or gives up, the other keeps
retransmitting until its own timeout. If an end then opens a connection, the other does not get it. The two views are
reconciled when the machines are in contact again, which stands for the first keepalive probe that arrives.
"""

from feitian_sim.hardware import Network
from feitian_sim.kuafu.connection import Connection, ConnectionEnd


class OneSidedConnections:
    """The one-sided connections of a data centre."""

    def __init__(self, network: Network) -> None:
        self._network = network
        # Each connection with the end that knows it.
        self._ends: dict[Connection, ConnectionEnd] = {}

    def is_separated(self, end: ConnectionEnd) -> bool:
        """Whether the two ends are on different machines, between which nothing passes in either direction."""
        reachable = self._network.reachable
        return not (end.machine is end.peer or reachable(end.machine, end.peer) or reachable(end.peer, end.machine))

    def add(self, end: ConnectionEnd) -> None:
        """Record that only ``end`` knows its connection."""
        end.connection.is_one_sided = True
        self._ends[end.connection] = end

    def remove(self, connection: Connection) -> None:
        """Forget a connection that is closed, or now known to both ends."""
        connection.is_one_sided = False
        self._ends.pop(connection, None)

    def list_in_contact(self) -> list[ConnectionEnd]:
        """Return the ends whose machines are no longer separated, oldest first."""
        return [end for end in self._ends.values() if not self.is_separated(end)]
