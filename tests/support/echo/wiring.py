"""Builds Echo on a data centre."""

from feitian_sim.runtime.cell_context import CellContext
from tests.support.echo.config import EchoConfig
from tests.support.echo.server import ROLE, EchoServer

SERVICE = "echo"


class EchoCell:
    """The servers of one Echo."""

    def __init__(self, context: CellContext, config: EchoConfig) -> None:
        election = context.election(SERVICE, "/echo/servers/", config.session)
        self.servers = context.servers(
            ROLE, lambda machine, _: EchoServer(context, machine, election), leads=lambda server: server.term is not None
        )
