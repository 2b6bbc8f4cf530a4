"""What a subsystem's cell is built from: the simulation, Kuafu, credentials, and the cells that were built before."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from pathlib import Path
from typing import Any, TypeVar

from feitian_sim.hardware import Daemon, DataCenter, Machine
from feitian_sim.kernel import ScenarioError
from feitian_sim.kuafu import Endpoint, Identities, Kuafu
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.roster import KnownRoster, Roster
from feitian_sim.runtime.subsystem import Layout, Subsystem, resolved

T = TypeVar("T")
#: ``vacate(operator, machine, is_back, done)``: drain a machine's process, or return it to service; then call ``done``.
Vacate = Callable[[Endpoint, str, bool, Callable[[], object]], object]


class CellContext:
    """Builds the cells of one simulation, and keeps what the rest of the platform needs of them.

    ``policies`` returns a new object of the user's own class at a key of the scenario, or None if there is none.
    ``programs`` are the users' own classes that loads name, by their references. ``added_later``: machines that may be
    absent at the start. ``data_file``: the path of a file that the scenario names.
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
        #: The subsystems built so far, by name.
        self.subsystems: dict[str, Subsystem] = {}
        #: The cells so far, by their class.
        self.cells: dict[type[Any], Any] = {}
        #: Every process that a fault can reach.
        self.daemons: list[Daemon] = []
        #: Called with each process that is installed during the run.
        self.on_installed: list[Callable[[Daemon], object]] = []
        #: For each role that elects a leader: the name of the leader's machine, or None while there is no leader.
        self.leaders: dict[str, Callable[[], str | None]] = {}
        #: Roles of which a majority must run.
        self.quorums: list[str] = []
        #: Called when all cells and loads are built, before the first event.
        self.at_start: list[Callable[[], object]] = []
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
        self._layout = Layout(racks, [machine.name for machine in datacenter.client_machines], diskless, added_later)

    def build(self, subsystem: Subsystem, config: Any, **options: Any) -> Any:
        """Build the cell of a subsystem and start its servers. ``options`` go to its builder."""
        for role, placement in subsystem.roles.items():
            self._machines[role] = [self.datacenter.machine(name) for name in placement(config, self._layout)]
        self.subsystems[subsystem.name] = subsystem
        self.quorums += subsystem.quorums
        cell = resolved(subsystem.build)(self, config, **options)
        self.cells[type(cell)] = cell
        hosted, self._hosted = self._hosted, []
        for daemon in hosted:
            daemon.start()
        return cell

    # For builders

    def cell(self, kind: type[T]) -> T:
        """The cell of another subsystem, by its class. Raises ScenarioError when the scenario has none."""
        found = self.find(kind)
        if found is None:
            raise ScenarioError(f"there is no {kind.__name__}: add its section to the scenario")
        return found

    def find(self, kind: type[T]) -> T | None:
        """The cell of another subsystem, if the scenario has it."""
        found: T | None = self.cells.get(kind)
        return found

    def policy(self, key: str, default: Callable[[], Any] = lambda: None) -> Any:
        """An object of the user's own class at a key of the scenario (``pangu.placement``), else what ``default``
        makes."""
        own = self._policies(key)
        return own if own is not None else default()

    def machines(self, role: str) -> Sequence[Machine]:
        """The machines on which a role runs, as its subsystem declares."""
        return self._machines[role]

    def servers(
        self,
        role: str,
        make: Callable[[Machine, int], T],
        *,
        leads: Callable[[T], object] | None = None,
        name: str = "",
    ) -> list[T]:
        """A server on each machine of a role, made by ``make(machine, number)``. They start when the cell is built.

        A server has its process as ``daemon``, or ``boot(owner)``, which starts an incarnation, and perhaps the ``disk``
        of its journal. ``name`` is then that of the processes, by default the role with a number. ``leads(server)`` says
        whether a server is the leader, where the role elects one.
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
        """Start a process when the cell is built, and let faults reach it."""
        self.daemons.append(daemon)
        self._hosted.append(daemon)

    def installed_later(self, daemon: Daemon) -> None:
        """Let faults reach a process that is installed during the run."""
        for installed in self.on_installed:
            installed(daemon)

    def election(self, service: str, directory: str, session_ns: int) -> LeaderElection:
        """The election of the leader of ``nuwa://cell/service``; candidates have sessions of ``session_ns``."""
        election = LeaderElection(self.sim, self.cell(NuwaCell), service, directory, session_ns)
        self.datacenter.on_change(lambda _: election.review(self.datacenter.network))
        return election
