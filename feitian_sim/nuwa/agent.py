"""The Nuwa agent of a machine: a daemon that holds the machine's session and resolves service names.

It resolves ``nuwa://`` names for the machine's processes. Its session ends with it, or when Nuwa's session timeout
expires. It then opens another session and reports missed changes to the processes that follow a service.
"""

from collections.abc import Callable

from feitian_sim.hardware import Daemon, Machine
from feitian_sim.kernel import Owner
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.discovery import Resolver
from feitian_sim.nuwa.facts import ServiceResolved

AGENT_ROLE = "nuwa.agent"

#: Makes a client of the cell from an owner, a machine and a name.
ClientMaker = Callable[[Owner, Machine, str], NuwaClient]


class Agent:
    """The Nuwa agent of one machine, kept across restarts. Local processes use its ``resolver``.

    An agent that boots before the Nuwa servers start is given a session that already exists at time 0.
    """

    def __init__(self, machine: Machine, client_of: ClientMaker, cell_runs: Callable[[], bool]) -> None:
        self.machine = machine
        self._cell_runs = cell_runs
        self._client_of = client_of
        self.resolver = Resolver(learned=self._on_resolved)
        self.daemon = Daemon(machine, f"{AGENT_ROLE}@{machine.name}", AGENT_ROLE, self._boot)
        self._incarnation = 0
        #: The client of its present session.
        self.client: NuwaClient | None = None

    def _on_resolved(self, service: str, addresses: tuple[str, ...]) -> None:
        self.machine.sim.trace(ServiceResolved, self.machine.name, service, ",".join(addresses))

    def _boot(self, owner: Owner) -> None:
        self._start(owner, open_now=self._cell_runs())

    def _start(self, owner: Owner, *, open_now: bool) -> None:
        self._incarnation += 1
        client = self._client_of(owner, self.machine, f"agent@{self.machine.name}#{self._incarnation}")
        self.client = client
        client.on_session_end.append(lambda: self._restart(owner))
        if open_now:
            client.open(lambda: self.resolver.use(client))

    def _restart(self, owner: Owner) -> None:
        if owner.alive:
            self._start(owner, open_now=True)
