"""Leader election: one of the processes of a service leads, and every machine can find it.

Each process has its own Nuwa session and is a candidate in the election's directory. Once the leader is ready to serve,
it registers as ``nuwa://cell/service``. The processes of a machine watch that name through one shared session. At time 0
the first candidate is already elected and registered, and all machines know its address. Machines that start without
software reach this state by exchanging messages. Pangu's masters, FuxiMasters and Zhongkui's authority are elected this
way.
"""

from collections.abc import Callable

from feitian_sim.hardware import Machine
from feitian_sim.hardware.network.network import Network
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.discovery import Registration, Resolver, format_service_directory
from feitian_sim.nuwa.election import Candidate
from feitian_sim.nuwa.facts import ServiceLeaderless
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.replog import Vacancy


class Candidacy:
    """The candidacy of one process: its session, its place in the election and, when it leads, its registration."""

    def __init__(
        self,
        sim: Simulation,
        cell: NuwaCell,
        election: LeaderElection,
        owner: Owner,
        endpoint: Endpoint,
        on_elected: Callable[[], object],
        on_deposed: Callable[[], object],
    ) -> None:
        self._sim = sim
        self._cell = cell
        self._owner = owner
        self._endpoint = endpoint
        self._election = election
        self._on_elected = on_elected
        self._on_deposed = on_deposed
        owner.on_death(lambda: election.vacancy.on_leader_lost(self))
        self._join()

    def _join(self) -> None:
        """Make a new session, and with it a new candidacy."""
        machine = self._endpoint.machine
        election = self._election
        name = f"{election.service}@{machine.name}"
        self.client: NuwaClient = self._cell.client(self._owner, machine, name, timeout_ns=election.session_ns)
        self.candidate = Candidate(
            self._sim, self._owner, self.client, election.directory, self._on_election_won, self._on_leadership_lost
        )
        self._registration = Registration(
            self.client, election.service, _format_entry_name(machine), self._endpoint.address
        )
        self.client.on_session_end.append(self._on_session_expired)

    def _on_election_won(self, _: int) -> None:
        # A paused predecessor has not yet learned that it is deposed.
        vacancy = self._election.vacancy
        vacancy.on_leader_lost(vacancy.holder)
        self._on_elected()

    def _on_leadership_lost(self) -> None:
        self._election.vacancy.on_leader_lost(self)
        self._on_deposed()

    def _on_session_expired(self) -> None:
        """Rejoin the election with a new session after the old one expired, if the process is alive."""
        if self._owner.alive:
            self._join()
            self.enter()

    def enter(self) -> None:
        """Open the session and become a candidate."""
        self.client.open(self.candidate.join_election)

    @property
    def is_leader(self) -> bool:
        """Whether the process is elected. The first candidate is already elected at time 0."""
        return self.candidate.holds

    @property
    def address(self) -> str:
        """The address of the process; empty when it is dead."""
        return self._endpoint.address if self._owner.alive else ""

    def can_lead(self, network: Network) -> bool:
        """Whether the process is not paused, has a proxy and reaches Nuwa; ground truth, for measurement only."""
        if self._owner.paused or not self._endpoint.proxy.is_relaying:
            return False
        return not self._cell.group.is_cut_off(self._endpoint.machine, network)

    def announce(self) -> None:
        """Register the leader's address in Nuwa, so that clients can find it. This ends the leaderless time."""
        self._election.vacancy.on_elected(self)
        self._registration.register()

    def preload_registration(self) -> None:
        """Start with a registration that was made before time 0."""
        self._registration.preload()

    def step_down(self) -> None:
        """Give up the leadership and rejoin the election at the back of the queue."""
        self._registration.withdraw()
        self.candidate.resign()
        self.candidate.join_election()


class LeaderDirectory:
    """The address of the leader, as the processes of one machine learn it from Nuwa."""

    def __init__(self, resolver: Resolver, service: str) -> None:
        self._resolver = resolver
        self._service = service

    def follow(self, endpoint: Endpoint, on_address: Callable[[str], object]) -> None:
        """Call ``on_address(address)`` with the current address and each new one; empty while there is no leader."""
        self._resolver.follow(
            self._service, lambda addresses: on_address(addresses[0] if addresses else ""), endpoint.owner
        )

    def report_silent(self, address: str) -> None:
        """Ignore a report that ``address`` is silent or not the leader: Nuwa's watch reports the next leader."""


class LeaderElection:
    """Elects the leader of ``service`` in the Nuwa ``directory``, with session timeout ``session_ns``.

    With ``starts_ready``, the first leader is registered before time 0. Otherwise it registers when it can serve.
    """

    def __init__(
        self, sim: Simulation, cell: NuwaCell, service: str, directory: str, session_ns: int, *, starts_ready: bool = True
    ) -> None:
        self._sim = sim
        self._cell = cell
        self.service = service
        self.directory = directory
        self.session_ns = session_ns
        self._starts_ready = starts_ready
        self._candidacies: list[Candidacy] = []
        # The last candidacy of each machine.
        self._latest: dict[str, Candidacy] = {}
        cell.named[service] = self
        #: The time without a leader.
        self.vacancy = Vacancy(sim, service, ServiceLeaderless)
        #: Address of the process that was registered before time 0, if any.
        self._first_addresses: tuple[str, ...] = ()
        above = ""
        for name in directory.strip("/").split("/"):
            above += f"/{name}"
            cell.make(f"{above}/")
        cell.make(format_service_directory(service))

    def join_election(
        self, owner: Owner, endpoint: Endpoint, on_elected: Callable[[], object], on_deposed: Callable[[], object]
    ) -> Candidacy:
        """Make a process a candidate. ``on_deposed`` is always called before another process can be elected."""
        candidacy = Candidacy(self._sim, self._cell, self, owner, endpoint, on_elected, on_deposed)
        self._latest[endpoint.machine.name] = candidacy
        if self._cell.started:
            candidacy.enter()
        else:
            self._enter_before_start(candidacy, endpoint)
        return candidacy

    def review(self, network: Network) -> None:
        """After a change in the data centre, count a leader that is paused or cut off from Nuwa as absent."""
        leader = self.vacancy.holder
        if isinstance(leader, Candidacy):
            self.vacancy.review(works=leader.can_lead(network))

    def list_candidates(self) -> list[str]:
        """See :class:`~feitian_sim.nuwa.discovery.NamedService`."""
        return [machine for machine, candidacy in self._latest.items() if candidacy.address]

    def list_absent(self) -> list[str]:
        """See :class:`~feitian_sim.nuwa.discovery.NamedService`."""
        nodes = self._cell.most_advanced.state.tree.nodes
        return [
            machine
            for machine, candidacy in self._latest.items()
            if candidacy.address and candidacy.candidate.path not in nodes
        ]

    def list_addresses(self) -> list[str]:
        """See :class:`~feitian_sim.nuwa.discovery.NamedService`."""
        return [candidacy.address for candidacy in self._latest.values() if candidacy.address and candidacy.is_leader]

    def create_directory(self, machine: Machine) -> LeaderDirectory:
        """Return the lookup object through which the processes of ``machine`` learn the leader's address."""
        resolver = self._cell.agent(machine).resolver
        if not self._cell.started:
            # Only before the start: later, no server would know this pre-set watch, so it would never fire.
            resolver.preload(self.service, self._first_addresses)
        return LeaderDirectory(resolver, self.service)

    def _enter_before_start(self, candidacy: Candidacy, endpoint: Endpoint) -> None:
        """Set up a candidacy for time 0: the first candidate leads, and each later one watches its predecessor."""
        cell, client = self._cell, candidacy.client
        cell.preload_session(client)
        path = cell.make_ephemeral(client.session, f"{self.directory}candidate-", b"", sequential=True)
        if not self._candidacies:
            if self._starts_ready:
                entry = f"{format_service_directory(self.service)}{_format_entry_name(endpoint.machine)}"
                cell.make_ephemeral(client.session, entry, endpoint.address.encode())
                candidacy.preload_registration()
                self._first_addresses = (endpoint.address,)
            candidacy.candidate.preload_campaign(path, "")
            self.vacancy.on_elected(candidacy)
        else:
            candidacy.candidate.preload_campaign(path, self._candidacies[-1].candidate.path)
        self._candidacies.append(candidacy)


def _format_entry_name(machine: Machine) -> str:
    return machine.name.replace("/", ".")
