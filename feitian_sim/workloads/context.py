"""The context that a load gets, and the interface of a load: ``setup``, ``start`` and ``check``."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Protocol, runtime_checkable

from feitian_sim.hardware import Machine
from feitian_sim.hardware.location import Location, select_client_machines
from feitian_sim.kernel import ScenarioError, Stream
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.kuafu import Endpoint
from feitian_sim.kuafu.address import TcpAddress
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.workloads.paced_config import ShapedLoad
from feitian_sim.workloads.rate_curve import RateCurve, build_rate_curve
from feitian_sim.workloads.servers.client import Client
from feitian_sim.workloads.servers.hosting import HostedServers, validate_place
from feitian_sim.workloads.servers.server import Server


@dataclass
class _PortCounter:
    next_port: int = 100_000


@dataclass
class LoadContext:
    """Gives loads access to the platform, to port allocation, and to state shared among loads."""

    cells: CellContext
    base_dir: Path | None = None
    data_dirs: Sequence[Path] = ()
    #: The end of the run, where it is known.
    duration_ns: int | None = None
    #: The error message for each command, gauge and kind of fact that the run's models cannot give a controller.
    unsupported: Mapping[str, str] = field(default_factory=dict)
    _shared: dict[type[Any], Any] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.sim = self.cells.sim
        self.datacenter = self.cells.datacenter
        self.kuafu = self.cells.kuafu
        self.identities = self.cells.identities
        #: Objects of the users' own classes that loads name, by their references.
        self.programs = self.cells.programs
        #: The machines on which the load's clients run.
        self.client_machines = self.datacenter.client_machines or self.datacenter.machines

    def place_clients(self, clients_on: Location | str | None) -> LoadContext:
        """Return the context of a load with this value of ``clients_on``. It shares all other state with this one."""
        if clients_on is None:
            return self
        names = select_client_machines(clients_on, self.datacenter.config, self.cells.added_later)
        context = replace(self)
        context.client_machines = tuple(map(self.datacenter.machine, names))
        return context

    def cell[T](self, kind: type[T]) -> T:
        """Return the deployed subsystem of class ``kind``. Raises ScenarioError if the scenario has none."""
        return self.cells.cell(kind)

    def client_machine(self, number: int) -> Machine:
        """Return the machine for a load's process: round-robin over :attr:`client_machines`."""
        return self.client_machines[number % len(self.client_machines)]

    def endpoints(self, load: str, count: int, user: str) -> list[Endpoint]:
        """Create ``count`` client processes for a load, authenticated as ``user``, and return their endpoints."""
        credential = self.identities.issue_for_user(user)
        return [
            self.kuafu.open_endpoint(
                self.sim.owner(f"load.{load}.{number}"), self.client_machine(number), self.ports(1), credential
            )
            for number in range(count)
        ]

    def start_server(self, server_class: type[Server], machine: Machine, role: str, **settings: object) -> str:
        """Run a ``Server`` on ``machine`` from time 0, and return its address. ``role`` starts with ``plugin.``.

        The ``settings`` become attributes of each incarnation; lists, sets and dicts among them become read-only.
        """
        if message := self.unsupported.get("start_server"):
            raise ScenarioError(message)
        address = self.server_address(machine, role)
        self.shared(HostedServers).add(self.cells, server_class, machine, role, settings)
        return address

    def server_address(self, machine: Machine, role: str) -> str:
        """Return the address of the ``Server`` with ``role`` on ``machine``, also before it is started."""
        validate_place(role, machine)
        ports = self.shared(HostedServers).directory.ports
        if role not in ports:
            ports[role] = self.ports(1)
        return str(TcpAddress(machine.name, ports[role]))

    def create_client(self, load: str, number: int = 0) -> Client:
        """Create a process of a load that calls users' servers. It runs on ``client_machine(number)``."""
        name = f"load.{load}.{number}"
        credential = self.identities.issue_for_user(load)
        endpoint = self.kuafu.open_endpoint(self.sim.owner(name), self.client_machine(number), self.ports(1), credential)
        return Client(endpoint, self.shared(HostedServers).directory, name)

    def ports(self, count: int) -> int:
        """Reserve ``count`` consecutive ports on all machines, and return the first."""
        counter = self.shared(_PortCounter)
        first = counter.next_port
        counter.next_port += count
        return first

    def shared[T](self, kind: type[T]) -> T:
        """The one instance of a class that all loads of the run share, created on first use."""
        found: T = self._shared.setdefault(kind, kind())
        return found

    def data_file(self, name: str) -> Path:
        """Return the path of a data file. Raises ScenarioError if it is not found."""
        return find_data_file(name, self.base_dir, self.data_dirs)

    def curve(self, load: ShapedLoad) -> RateCurve | None:
        """Return the shape of a load, or None if its rate is constant. Raises ScenarioError for a bad file."""
        return build_rate_curve(load, self.data_file, self.duration_ns)

    def stream(self, load: str, entity: str, purpose: str) -> Stream:
        """Return the load's random stream for ``entity`` (a client, or the arrivals) and ``purpose``."""
        return self.sim.stream(f"load.{load}", entity, purpose)


class RunningLoad(Protocol):
    """Interface of a load during a run. User-defined loads implement the same three methods."""

    def setup(self, context: LoadContext) -> None:
        """Get the required subsystems and random streams from the context, and read files. Schedule nothing yet."""
        ...

    def start(self) -> None:
        """Schedule the first operations."""
        ...

    def check(self) -> list[str]:
        """Check the load's bookkeeping after the run, and return a message for each inconsistency."""
        ...


@runtime_checkable
class Finite(Protocol):
    """A load that may have nothing left to do before the run is over."""

    @property
    def finished(self) -> bool:
        """Whether all its operations have started and ended."""
        ...
