"""RDS agent: a process on each host that upgrades and monitors the database members on that host.

Before the agent is upgraded, the members on its host stop, and a primary hands over to its standby. The members restart
with the new agent's version. The agent exports their replication lag and missing standbys to monitoring.
"""

from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.runtime.drain_commands import StaleDrainFilter
from feitian_sim.runtime.retry import OnError, OnReply
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.services.rds import messages as m
from feitian_sim.services.rds.permissions import OPERATE
from feitian_sim.services.rds.ports import AGENT_ROLE, format_agent_address
from feitian_sim.services.rds.server import DatabaseProgram

#: Timeout for stopping the members.
_STOP_NS = 120 * SECOND


class DatabaseAgent:
    """RDS agent on one host. ``program`` is the guest program that runs in the database VMs."""

    def __init__(self, process: ServerProcess, program: DatabaseProgram) -> None:
        self.process = process
        self.daemon = process.daemon
        self._program = program
        self._drain_filter = StaleDrainFilter(AGENT_ROLE)
        self._is_drained = False
        process.serve(m.StopMembers, self._stop, OPERATE)
        process.on_start.append(self._resume)
        self.daemon.export("rds.lag_s", lambda: program.compute_max_lag_ns(process.machine) / SECOND)
        self.daemon.export("rds.alone_count", lambda: program.count_unreplicated(process.machine))

    def _stop(self, call: IncomingCall) -> None:
        """Stop the host's database servers, letting primaries hand over first; reply when all have stopped."""
        if not self._drain_filter.admit(call, self.process.machine.name):
            return
        if call.message.returns_to_service:
            self._resume()
            call.reply(m.Stopped())
            return
        self._is_drained = True
        members = self._program.on(self.process.machine)
        left = [len(members)]

        def on_stopped() -> None:
            left[0] -= 1
            if not self._is_drained:
                # The host was returned to service during the handover.
                self._resume()
            if not left[0]:
                call.reply(m.Stopped())

        for member in members:
            member.pause(on_stopped)
        if not members:
            call.reply(m.Stopped())

    def _resume(self) -> None:
        self._is_drained = False
        for member in self._program.on(self.process.machine):
            member.resume()


def vacate(
    operator: Endpoint, machine: str, returns_to_service: bool, epoch: int, on_reply: OnReply, on_error: OnError
) -> None:
    """See :data:`~feitian_sim.runtime.drain_commands.Attempt`."""
    operator.call(format_agent_address(machine), m.StopMembers(returns_to_service, epoch), _STOP_NS, on_reply, on_error)
