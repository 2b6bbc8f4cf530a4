"""One server of Echo on its machine, through all its restarts."""

from feitian_sim.hardware import Machine
from feitian_sim.kuafu import IncomingCall
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.server_process import ServerProcess
from tests.support.echo.messages import USE, Echo, Say

ROLE = "echo.server"
PORT = 7900


class EchoServer(ElectedServer[int]):
    """A candidate for the leadership. The leader answers. Its term is only a number: it has no state to recover."""

    def __init__(self, context: CellContext, machine: Machine, election: LeaderElection) -> None:
        process = ServerProcess(context.kuafu, context.identities, machine, ROLE, PORT)
        super().__init__(process, election, rejection="this server is not the leader")
        self.serve(Say, self._say, USE)

    def on_elected(self) -> None:
        """Serve at once."""
        self.term = 1
        self.announce()

    def _say(self, _: int, call: IncomingCall) -> None:
        call.reply(Echo(call.message.text))
