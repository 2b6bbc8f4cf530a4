"""A load of clients that call Echo."""

from functools import partial

from feitian_sim.kuafu import ServiceCaller
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from tests.support.echo.facts import Answered
from tests.support.echo.loads.config import EchoLoad
from tests.support.echo.messages import Echo, Say


class EchoClients:
    """One load: a process on the first client machine, which sends a new text in each operation."""

    def __init__(self, config: EchoLoad, name: str) -> None:
        self._config = config
        self._name = name

    def setup(self, context: LoadContext) -> None:
        """Open a port, and prepare the pace that the scenario asks for."""
        self._sim = context.sim
        machine = context.datacenter.client_machines[0]
        owner, user = self._sim.owner(f"load.{self._name}"), context.identities.issue_for_user(self._name)
        self._caller = ServiceCaller(
            context.kuafu.open_endpoint(owner, machine, context.ports(1), user),
            context.cell(NuwaCell).agent(machine).resolver,
            context.stream(self._name, "caller", "retry"),
        )
        self._driver = LoadDriver.of(context, self._name, self._start, self._config)

    def start(self) -> None:
        """Begin when the scenario says so."""
        self._sim.call_at(self._config.start, self._driver.start)

    def check(self) -> list[str]:
        """What does not add up after the run."""
        return self._driver.check()

    def _start(self, worker: int, ended: Ended) -> None:
        text = f"{worker} at {self._sim.now}"
        answered, failed = partial(self._answered, text, ended), lambda _: ended(False)
        self._caller.call("nuwa://cell/echo", Say(text), self._config.deadline, answered, failed, repeatable=True)

    def _answered(self, text: str, ended: Ended, reply: Echo) -> None:
        self._sim.emit(Answered(text, reply.text))
        ended(True)
