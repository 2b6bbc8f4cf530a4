"""The order in which one client tries Nuwa's servers."""

from dataclasses import dataclass

from feitian_sim.kernel import Simulation


@dataclass(frozen=True, slots=True)
class ServerOrder:
    """The server number ``first``, and then the others in a random order that ``key`` determines.

    The clients of a lost server thus spread over all others, like ZooKeeper's, which shuffle their lists. Only ``first``
    depends on the client's zone: the one other server of a zone may not be able to serve all its clients. A server that
    joins or leaves does not change the order of the others.
    """

    sim: Simulation
    key: str
    first: int

    def rank(self, number: int) -> float:
        """Return the sort key of the server with this number; a lower one is tried earlier."""
        return 0.0 if number == self.first else self.sim.stream("nuwa", self.key, "server-order").at(number)
