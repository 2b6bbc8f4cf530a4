"""Context shared by all processes of one Shennong deployment."""

from collections.abc import Callable
from dataclasses import dataclass

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Simulation
from feitian_sim.kuafu import Endpoint, Identities, Kuafu
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.roster import Roster
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.shennong.config import ShennongConfig
from feitian_sim.shennong.costs import Costs
from feitian_sim.shennong.rounds import Rounds


@dataclass(frozen=True, slots=True)
class MonitoringContext:
    """Shared dependencies from which Shennong's processes are built.

    ``masters`` is the master's leader election. ``roster`` creates the ``Roster`` for a process's endpoint.
    """

    sim: Simulation
    kuafu: Kuafu
    identities: Identities
    config: ShennongConfig
    masters: LeaderElection
    rounds: Rounds
    costs: Costs
    roster: Callable[[Endpoint], Roster]

    def process(self, machine: Machine, role: str, port: int) -> ServerProcess:
        """A new process on a machine."""
        return ServerProcess(self.kuafu, self.identities, machine, role, port)
