"""Inputs for building a cell (a subsystem's running servers): simulation, Kuafu, credentials, other cells."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from feitian_sim.hardware import Daemon, DataCenter, Machine
from feitian_sim.kernel import ScenarioError
from feitian_sim.kuafu import Endpoint, Identities, Kuafu
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.paxos import Quorums
from feitian_sim.runtime.health import Condition, inspect_roles
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.roster import KnownRoster, Roster
from feitian_sim.runtime.subsystem import Layout, Subsystem, resolve_reference

#: ``vacate(operator, machine, returns_to_service, done, epoch)``: drain a machine's process, or return it to service;
#: then call ``done``. ``epoch``: the operator's fencing token, or 0 if it is not elected.
Vacate = Callable[[Endpoint, str, bool, Callable[[], object], int], object]


class CellContext:
    """Builds each subsystem's cell (its running servers), and collects processes, leaders and hooks.

    ``policies(key)`` returns a new instance of the user-defined class at a scenario key, or None if there is none.
    ``programs`` holds the user-defined classes that workloads name, keyed by reference. ``added_later`` lists machines
    that may be absent at the start. ``data_file(name)`` returns the path of a file that the scenario names.
    """

    def __init__(
        self,
        datacenter: DataCenter,
        kuafu: Kuafu,
        identities: Identities,
        *,
        policies: Callable[[str], Any] = lambda key: None,
        programs: Mapping[str, Any] | None = None,
        added_later: Collection[str] = (),
        data_file: Callable[[str], Path] = Path,
    ) -> None:
        self.sim = datacenter.sim
        self.datacenter = datacenter
        self.kuafu = kuafu
        self.identities = identities
        self._policies = policies
        self.programs = programs if programs is not None else {}
        self.data_file = data_file
        self.added_later = added_later
        #: The subsystems built so far, by name.
        self.subsystems: dict[str, Subsystem] = {}
        #: The cells so far, by their class.
        self.cells: dict[type[Any], Any] = {}
        self._cell_of: dict[str, Any] = {}
        #: Every process that a fault can reach.
        self.daemons: list[Daemon] = []
        #: Called with each process that is installed during the run.
        self.on_installed: list[Callable[[Daemon], object]] = []
        #: For each role that elects a leader: the name of the leader's machine, or None while there is no leader.
        self.leaders: dict[str, Callable[[], str | None]] = {}
        #: The classes of messages that users' servers handle, as keys.
        self.plugin_messages: dict[type, None] = {}
        #: The roles whose leader needs data on particular machines, so that not every process can take over.
        self.pinned_roles: list[str] = []
        #: For roles whose followers are not simply their other processes: the names of the followers' machines.
        self.standbys: dict[str, Callable[[], Sequence[str]]] = {}
        #: By the key and role of a fault's target: returns those processes in VMs now, of one database or of any.
        self.guest_finders: dict[tuple[str, str], Callable[[str | None], Sequence[Daemon]]] = {}
        #: For each role under which applications run: returns the names of their machines now, by application.
        self.applications: dict[str, Callable[[], Mapping[str, Sequence[str]]]] = {}
        #: The quorums of each role that keeps a replicated log.
        self.quorums: dict[str, Quorums] = {}
        #: Called when all cells and loads are built, before the first event.
        self.at_start: list[Callable[[], object]] = []
        #: Called when the ``stop`` of a load has come.
        self.at_load_stop: list[Callable[[], object]] = []
        #: The loads that call ``at_setup_end`` with their name before their first request.
        self.driven_loads: list[str] = []
        self.at_setup_end: list[Callable[[str], object]] = []
        #: Called at the end of a run that is checked, to emit facts about the last state.
        self.at_end: list[Callable[[], object]] = []
        #: Called at each inspection of a run that is checked, to emit facts about the current state.
        self.at_inspection: list[Callable[[], object]] = []
        #: By role: drains users' work from a machine's process of this role, before the process is stopped.
        self.vacating: dict[str, Vacate] = {}
        #: Makes the roster of a process.
        self.roster: Callable[[Endpoint], Roster] = lambda _: KnownRoster(datacenter)
        self._machines: dict[str, Sequence[Machine]] = {}
        self._hosted: list[Daemon] = []
        racks = [
            [machine.name for machine in datacenter.machines if machine.rack == rack]
            for rack in range(datacenter.config.racks)
        ]
        diskless = tuple(machine.name for machine in datacenter.machines if not machine.disks)
        clients = [machine.name for machine in datacenter.client_machines]
        self.layout = Layout(datacenter.config, racks, clients, diskless, added_later)

    def build(self, subsystem: Subsystem, config: Any, **options: Any) -> Any:
        """Build a subsystem and start its servers. ``options`` are passed to the subsystem's build function."""
        for role, placement in subsystem.roles.items():
            self._machines[role] = [self.datacenter.machine(name) for name in placement(config, self.layout)]
        self.subsystems[subsystem.name] = subsystem
        for role in subsystem.quorums:
            zones = [machine.zone for machine in self._machines[role]]
            self.quorums[role] = Quorums(self.policy(f"{subsystem.name}.log.quorums"), zones)
        cell = resolve_reference(subsystem.build)(self, config, **options)
        self.cells[type(cell)] = self._cell_of[subsystem.name] = cell
        hosted, self._hosted = self._hosted, []
        for daemon in hosted:
            daemon.start()
        return cell

    def inspect_health(self) -> Iterator[tuple[str, Condition]]:
        """Yield the current conditions of health, each with the name of its subsystem."""
        for name, subsystem in self.subsystems.items():
            for condition in (*inspect_roles(self, subsystem), *resolve_reference(subsystem.health)(self._cell_of[name])):
                yield name, condition

    def measure_cost(self) -> Iterator[tuple[str, int]]:
        """Yield the name and current value of the subsystems' gauges of cost."""
        for name, subsystem in self.subsystems.items():
            yield from resolve_reference(subsystem.cost)(self._cell_of[name]).items()

    # For builders

    def cell[T](self, kind: type[T]) -> T:
        """Return the already built subsystem of class ``kind``. Raises ScenarioError if there is none."""
        found = self.find(kind)
        if found is None:
            raise ScenarioError(f"there is no {kind.__name__}: add its section to the scenario")
        return found

    def find[T](self, kind: type[T]) -> T | None:
        """Return the already built subsystem of class ``kind``, or None if there is none."""
        found: T | None = self.cells.get(kind)
        return found

    def find_named(self, subsystem: str) -> Any:
        """Return the already built subsystem of this name, or None. Unlike :meth:`find`, it needs no import."""
        return self._cell_of.get(subsystem)

    def policy(self, key: str, default: Callable[[], Any] = lambda: None) -> Any:
        """Return the user-defined policy at a scenario key such as ``pangu.placement``, or else ``default()``."""
        own = self._policies(key)
        return own if own is not None else default()

    def machines(self, role: str) -> Sequence[Machine]:
        """The machines on which a role runs, as its subsystem declares."""
        return self._machines[role]

    def servers[T](
        self,
        role: str,
        make: Callable[[Machine, int], T],
        *,
        leads: Callable[[T], object] | None = None,
        name: str = "",
    ) -> list[T]:
        """Create a server on each machine of a role by calling ``make(machine, number)``.

        The servers start once the subsystem is built. Each server must have either a ``daemon`` attribute (its process),
        or a ``boot(owner)`` method that runs at each process start and optionally a ``disk`` for its journal. In the
        second case ``name`` is the process name, by default the role with a number. For a role that elects a leader,
        ``leads(server)`` returns whether a server is the leader.
        """
        places = [(make(machine, number), machine) for number, machine in enumerate(self.machines(role))]
        for number, (server, machine) in enumerate(places):
            of: Any = server
            if not hasattr(of, "daemon"):
                disk = getattr(of, "disk", None)
                self.host(Daemon(machine, name or f"{role}-{number}", role, of.boot, disk=disk))
            else:
                self.host(of.daemon)
        if leads is not None:
            self.leaders[role] = lambda: next((machine.name for server, machine in places if leads(server)), None)
        return [server for server, _ in places]

    def host(self, daemon: Daemon) -> None:
        """Register a process as a fault target, and start it once its subsystem is built."""
        self.daemons.append(daemon)
        self._hosted.append(daemon)

    def on_daemon_installed(self, daemon: Daemon) -> None:
        """Register a process that is installed during the run as a fault target."""
        for installed in self.on_installed:
            installed(daemon)

    def election(self, service: str, directory: str, session_ns: int, *, starts_ready: bool = True) -> LeaderElection:
        """Create the leader election of ``nuwa://cell/service``; see :class:`LeaderElection`."""
        election = LeaderElection(
            self.sim, self.cell(NuwaCell), service, directory, session_ns, starts_ready=starts_ready
        )
        self.datacenter.on_change(lambda _: election.review(self.datacenter.network))
        return election
