"""Service registration without a leader: all servers serve, and clients find them by the service's name.

Each incarnation of a server registers in Nuwa with its own session, and re-registers with a new one when the session has
expired. So a dead server leaves the list with its session. At time 0 all servers are registered, and the machines know
them, without a message.
"""

from feitian_sim.hardware import Machine
from feitian_sim.kuafu import NameResolver
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.discovery import Registration, format_service_directory
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.server_process import ServerProcess


class NamedServers:
    """Registered servers of ``nuwa://cell/<service>``. ``session_ns``: how long a dead server stays listed."""

    def __init__(self, nuwa: NuwaCell, service: str, session_ns: int) -> None:
        self._nuwa = nuwa
        self._service = service
        self.session_ns = session_ns
        # The current session of each server.
        self._sessions: dict[ServerProcess, NuwaClient] = {}
        # The servers that have been registered since before time 0, by their names in the list.
        self._first: dict[str, str] = {}
        nuwa.make(format_service_directory(service))
        nuwa.named[service] = self

    def add(self, process: ServerProcess) -> None:
        """Keep a server registered from its next start on."""
        process.on_start.append(lambda: self._register(process))

    def _register(self, process: ServerProcess) -> None:
        machine, owner = process.machine, process.owner
        entry = machine.name.replace("/", ".")
        client = self._nuwa.client(owner, machine, f"{self._service}@{machine.name}", timeout_ns=self.session_ns)
        client.on_session_end.append(
            lambda: self._register(process) if owner.alive and self._sessions.get(process) is client else None
        )
        self._sessions[process] = client
        if self._nuwa.started:
            client.open(Registration(client, self._service, entry, process.address).register)
            return
        self._nuwa.preload_session(client)
        self._nuwa.make_ephemeral(
            client.session, format_service_directory(self._service) + entry, process.address.encode()
        )
        self._first[entry] = process.address

    def withdraw(self, process: ServerProcess) -> None:
        """Deregister a server until it next starts or is restored."""
        client = self._sessions.pop(process, None)
        if client is not None:
            client.close()

    def restore(self, process: ServerProcess) -> None:
        """Register a running server again if it was withdrawn."""
        if process not in self._sessions:
            self._register(process)

    def list_candidates(self) -> list[str]:
        """See :class:`~feitian_sim.nuwa.discovery.NamedService`."""
        return [process.machine.name for process in self._sessions if process.alive]

    def list_absent(self) -> list[str]:
        """Return an empty list: this service has no election from which a candidate could be absent."""
        return []

    def list_addresses(self) -> list[str]:
        """See :class:`~feitian_sim.nuwa.discovery.NamedService`."""
        return [process.address for process in self._sessions if process.alive]

    def prepare_resolver(self, machine: Machine) -> NameResolver:
        """Return a machine's name resolver, preloaded with the servers' addresses if the run has not started."""
        resolver = self._nuwa.agent(machine).resolver
        if not self._nuwa.started:
            resolver.preload(self._service, tuple([address for _, address in sorted(self._first.items())]))
        return resolver
