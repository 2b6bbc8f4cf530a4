"""Echo in the table of subsystems: all that the rest of the platform knows of it."""

from feitian_sim.runtime.subsystem import LoadKind, Subsystem, one_per_rack
from tests.support.echo import facts, messages
from tests.support.echo.config import EchoConfig
from tests.support.echo.loads.config import EchoLoad
from tests.support.echo.metrics import METRICS

ECHO = Subsystem(
    name="echo",  # the key in the scenario, and the prefix of roles, facts and metrics
    config=EchoConfig,
    description="A service that returns what it is sent.",
    lint="tests.support.echo.lint:ERRORS",  # what they find rejects the scenario; `warnings=` only warns
    needs=("nuwa",),  # built before this one; Nuwa need not be in the scenario
    roles={"echo.server": one_per_rack("servers", place=0)},  # faults can name the role; `servers` is a key of EchoConfig
    elected=("echo.server",),  # and its leader or a follower
    facts=(facts,),  # the modules that define them; the triggers of faults can name them
    messages=(messages,),
    metrics=METRICS,
    loads=(LoadKind(EchoLoad, "tests.support.echo.loads.clients:EchoClients", needs=("echo",)),),
    build="tests.support.echo.wiring:EchoCell",  # imported when a run is built
    invariants="tests.support.echo.invariants:invariants",
)
