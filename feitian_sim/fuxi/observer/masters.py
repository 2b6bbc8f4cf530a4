"""Tracks which FuxiMaster is active, and reports elided (not simulated) heartbeats to it."""

from collections.abc import Sequence

from feitian_sim.fuxi.master.leader_term import LeaderTerm
from feitian_sim.fuxi.master.server import FuxiMasterServer
from feitian_sim.hardware import DataCenter
from feitian_sim.runtime.active_leader import ActiveLeader


class ActiveMaster(ActiveLeader[LeaderTerm]):
    """The active FuxiMaster of one cell."""

    def __init__(self, datacenter: DataCenter, masters: Sequence[FuxiMasterServer]) -> None:
        super().__init__(datacenter, masters)
        self._index = {machine.name: machine.index for machine in datacenter.machines}

    def elide(self, server: str, elided: bool) -> None:
        """Start or stop eliding a machine's heartbeats, which then count as received without being simulated."""
        term = self.term
        if term is not None:
            term.elide(self._index[server], elided)

    def record_contact(self, server: str, at_ns: int) -> None:
        """Record that the last elided (not simulated) heartbeat of ``server`` arrived at ``at_ns``."""
        term = self.term
        if term is not None:
            term.core.machines.record_contact(self._index[server], at_ns)
