"""The simulator's ground-truth view of a service's active leader, used to skip heartbeat events.

No simulated process uses this view: each finds the leader through Nuwa. Heartbeat elision (:mod:`.heartbeats`) uses it to
check whether a heartbeat would certainly arrive.
"""

from collections.abc import Sequence
from typing import Protocol

from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.runtime.elected_server import ElectedServer


class Numbered(Protocol):
    """A leader's term, identified by its epoch."""

    @property
    def epoch(self) -> int:
        """Epoch of the leader, which grows with each new one."""


class ActiveLeader[Term: Numbered]:
    """The active leader among the servers of one service."""

    def __init__(self, datacenter: DataCenter, servers: Sequence[ElectedServer[Term]]) -> None:
        self._network = datacenter.network
        self._servers = servers

    @property
    def serving(self) -> ElectedServer[Term] | None:
        """The current leader, or None. If several servers claim leadership, the highest epoch wins."""
        return max((server for server in self._servers if server.term is not None), key=_get_epoch, default=None)

    @property
    def term(self) -> Term | None:
        """The leader's term; None when there is no leader."""
        serving = self.serving
        return serving.term if serving is not None else None

    def get_epoch(self) -> int:
        """The leader's epoch; 0 when there is no leader."""
        term = self.term
        return term.epoch if term is not None else 0

    def serves_at(self, address: str, epoch: int) -> bool:
        """Whether the current leader has this address and this epoch."""
        serving = self.serving
        return serving is not None and _get_epoch(serving) == epoch and serving.process.address == address

    def get_zone_latency_ns(self, machine: Machine) -> int:
        """The latency between the zones of a machine and of the leader; 0 when there is no leader."""
        serving = self.serving
        return self._network.get_zone_latency_ns(machine, serving.machine) if serving is not None else 0

    def elide(self, server: str, elided: bool) -> None:
        """Record whether a server's heartbeats are elided from now on.

        Leaders that only acknowledge heartbeats need not override this or :meth:`record_contact`.
        """

    def record_contact(self, server: str, at_ns: int) -> None:
        """Record that a server's last elided heartbeat arrived at ``at_ns``."""


def _get_epoch[Term: Numbered](server: ElectedServer[Term]) -> int:
    return server.term.epoch if server.term is not None else 0
