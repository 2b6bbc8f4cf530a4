"""Builds a Nuwa cell (one Nuwa cluster) in a data centre: servers in different racks, and their clients.

At time 0 the cell is already running: server 0 leads, and every server has the preloaded sessions, files and watches. If
the machines start with no software, the cell starts once it is installed, and only the files are preloaded.
"""

from collections import Counter
from collections.abc import Sequence
from typing import Any
from weakref import WeakSet

from feitian_sim.hardware import Daemon, DataCenter, Machine
from feitian_sim.kernel import Owner, ScenarioError, Unfinished, noop
from feitian_sim.kuafu import Endpoint, Identities, Kuafu
from feitian_sim.nuwa.agent import Agent
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.commands import Command, Create, OpenSession
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.nuwa.discovery import SERVICES, NamedService, format_service_directory
from feitian_sim.nuwa.facts import SessionExpired
from feitian_sim.nuwa.heartbeat_elision import HeartbeatElision
from feitian_sim.nuwa.messages import Servers
from feitian_sim.nuwa.operator import NuwaOperator
from feitian_sim.nuwa.server import NUWA_PORT, NUWA_ROLE, NuwaServer
from feitian_sim.nuwa.server_order import ServerOrder
from feitian_sim.nuwa.state import NuwaState
from feitian_sim.nuwa.trace import emit_bootstrapped
from feitian_sim.paxos import Quorums
from feitian_sim.replog import Group

_FIRST_CLIENT_PORT = 30_000


class NuwaCell:
    """One Nuwa cluster, with a server on each of ``machines``."""

    def __init__(
        self,
        datacenter: DataCenter,
        kuafu: Kuafu,
        identities: Identities,
        machines: Sequence[Machine],
        config: NuwaConfig,
        quorums: Quorums | None = None,
    ) -> None:
        self._sim = sim = datacenter.sim
        self._kuafu = kuafu
        self._identities = identities
        self.config = config
        addresses = {number: f"tcp://{machine.name}:{NUWA_PORT}" for number, machine in enumerate(machines)}
        self._datacenter = datacenter
        self.group = Group("nuwa", addresses, first_leader=0, quorums=quorums)
        #: The servers that processes know when they start, from the configuration of their machines.
        self.configured: Servers = tuple(addresses.items())
        self.servers = [
            NuwaServer(
                sim=sim,
                datacenter=datacenter,
                kuafu=kuafu,
                identities=identities,
                machine=machine,
                number=number,
                group=self.group,
                config=config,
            )
            for number, machine in enumerate(machines)
        ]
        self.elision = HeartbeatElision(
            sim, self.servers, self.group.quorums, datacenter.network.elided_traffic, elide=config.elide
        )
        datacenter.on_change(self.elision.review)
        kuafu.on_loss.append(self.elision.resume)
        #: The process of each server, by its number; those that were replaced stay in the list.
        self.daemons = [self._make_daemon(server) for server in self.servers]
        # The state at time 0, which `prepare` fills.
        self._origin = NuwaState(config.value_limit)
        self._prepared = 0
        self.make(SERVICES)
        self._clients = 0
        self._clients_by_machine: Counter[int] = Counter()
        self._metered_clients: WeakSet[NuwaClient] = WeakSet()
        self._old_clients: list[NuwaClient] = []
        self._agents: dict[int, Agent] = {}
        #: The services of the platform, by their names.
        self.named: dict[str, NamedService] = {}
        #: Whether sessions and watches are created by messages. Before the cell starts, they are preloaded as existing
        #: before time 0; never on bare machines.
        self.started = all(machine.is_bare for machine in machines)
        for machine in datacenter.machines:
            if machine.is_bare:
                # An agent created later would never be installed.
                self.agent(machine)
        sim.final_probes.append(self._emit_abandoned)

    def _make_daemon(self, server: NuwaServer) -> Daemon:
        server.on_turn = self.elision.review
        server.on_doubt = self.elision.doubt
        server.heartbeats_ns = self.servers[0].heartbeats_ns
        daemon = Daemon(server.machine, f"{NUWA_ROLE}-{server.number}", NUWA_ROLE, server.boot, disk=server.disk)
        daemon.holds = server.count_state_bytes
        daemon.serves = server.is_up_to_date
        daemon.export("nuwa.sessions_count", server.count_sessions)
        return daemon

    # Replacement of servers

    def create_replacement(self, machine: Machine) -> Daemon:
        """Create a replacement server on a machine that has none; start it before requesting the replacement.

        Like the initial servers, it starts with the preloaded files. If a server was already created on the machine but
        never started, it is reused: two members with one address would be confused in a quorum.
        """
        for daemon in self.daemons:
            if daemon.machine is machine and not daemon.incarnation:
                return daemon
        number = len(self.servers)
        server = NuwaServer(
            sim=self._sim,
            datacenter=self._datacenter,
            kuafu=self._kuafu,
            identities=self._identities,
            machine=machine,
            number=number,
            group=self.group,
            config=self.config,
            is_newcomer=True,
        )
        self.group.admit(number, server.address, machine.zone)
        server.origin = self.servers[0].origin
        self.servers.append(server)
        self.daemons.append(self._make_daemon(server))
        return self.daemons[-1]

    def operator(self, endpoint: Endpoint) -> NuwaOperator:
        """Create a Nuwa operator that sends through ``endpoint``, whose credential must permit membership changes."""
        return NuwaOperator(endpoint, self.configured, self.config, self._configure)

    def _configure(self, servers: Servers) -> None:
        self.configured = servers

    @property
    def leader(self) -> NuwaServer | None:
        """The server that leads."""
        return next((server for server in self.servers if server.leads), None)

    @property
    def most_advanced(self) -> NuwaServer:
        """The leader, or if there is none, the server with the highest applied slot.

        Applied commands are always committed. Other servers may hold a command only in their logs, and learn that it was
        committed once there is a leader again.
        """
        return self.leader or max(self.servers, key=lambda server: server.state.zxid)

    def list_addresses(self, service: str) -> list[str]:
        """The addresses that are registered under the name of a service."""
        nodes, directory = self.most_advanced.state.tree.nodes, format_service_directory(service)
        names = nodes[directory].children if directory in nodes else ()
        return [nodes[directory + name].value.decode() for name in names]

    @property
    def agents(self) -> Sequence[Agent]:
        """The per-machine Nuwa agents that have been started."""
        return tuple(self._agents.values())

    def measure_cost(self) -> dict[str, int]:
        """Count the sessions and watches of clients that run. The sessions of others end by their timeouts (NW9L).

        An agent is a cache that fills on demand, for example when a restarted process needs a capability. So its one
        session and its one watch for each service are left out.
        """
        sessions = dict.fromkeys(self.most_advanced.state.sessions)
        watches = sum(client.watch_count for client in self._metered_clients)
        for agent in self.agents:
            if agent.client is not None:
                sessions.pop(agent.client.session, None)
                watches -= min(agent.client.watch_count, len(agent.resolver.followed))
        return {"sessions": sum(session not in self.elision.abandoned for session in sessions), "watches": watches}

    def _emit_abandoned(self) -> None:
        """Report sessions without a client that have not expired yet."""
        sessions = self.most_advanced.state.sessions
        for session, since_ns in self.elision.abandoned.items():
            if session in sessions:
                self._sim.emit(Unfinished(SessionExpired.kind, "session", "", since_ns, 1))

    # Before time 0

    def _allocate_slot(self) -> int:
        # Slots before the first leader's own: the log starts with them applied.
        self._prepared += 1
        return self._prepared

    def _apply(self, command: Any) -> Any:
        if len(value := command.change.value) > self.config.value_limit:
            path = command.change.path
            raise ScenarioError(f"nuwa.value_limit is too small: the platform stores {len(value)} bytes in {path}")
        answer = self._origin.apply(1, command)
        assert answer.ok, f"{command} cannot have happened: {answer.text}"
        self._origin.take_changes()
        return answer.value

    def make(self, path: str, value: bytes = b"") -> None:
        """Preload a file or directory, as existing before time 0. Raises ScenarioError if its value is too large."""
        session = self._open_initial_session("the beginning", self.config.session)
        self._apply(Command(session, self._allocate_slot(), 0, Create(path, value), 0))
        del self._origin.sessions[session]

    def _open_initial_session(self, owner: str, timeout_ns: int, subject: str = "") -> int:
        # Preloaded sessions have negative numbers, which cannot collide with slots.
        number = -self._allocate_slot()
        self._origin.zxid = number
        self._origin.open_as(number, OpenSession(owner, f"before {number}", timeout_ns, subject))
        return number

    def preload_session(self, client: NuwaClient) -> None:
        """Give a client a session that already exists at time 0; the client connects when Nuwa starts.

        If Nuwa is not installed at time 0, the client instead opens a session as soon as Nuwa is available.
        """
        if self.started:
            client.open(noop)
            return
        client.session = self._open_initial_session(client.name, client.timeout_ns, client.subject)
        self._old_clients.append(client)

    def make_ephemeral(self, session: int, path: str, value: bytes, *, sequential: bool = False) -> str:
        """Preload an ephemeral file of a preloaded session; returns its path."""
        return str(self._apply(Command(session, self._allocate_slot(), 0, Create(path, value, True, sequential), 0)))

    def start(self) -> None:
        """Start the servers with the prepared state."""
        self.started = True
        self._origin.zxid = 1
        self._origin.forget_answers()
        image, _ = self._origin.take_snapshot()
        emit_bootstrapped(self._sim, self._origin)
        for server in self.servers:
            server.origin = image
        for daemon in self.daemons:
            daemon.start()
        for client in self._old_clients:
            self.servers[client.server].attach(client.session, client.address, client.watches)
            client.start(client.session, 1)

    # Clients

    def agent(self, machine: Machine) -> Agent:
        """The agent of a machine, started on first use."""
        agent = self._agents.get(machine.index)
        if agent is None:
            agent = self._agents[machine.index] = Agent(machine, self.client, lambda: self.started)
            agent.daemon.start()
            if not self.started and agent.client is not None:
                self.preload_session(agent.client)
                agent.resolver.start(agent.client)
        return agent

    def client(
        self,
        owner: Owner,
        machine: Machine,
        name: str,
        *,
        timeout_ns: int | None = None,
        first: int | None = None,
        is_metered: bool = True,
        is_of_workload: bool = False,
    ) -> NuwaClient:
        """A client for a process of ``machine``; it has no session until it opens one.

        ``first``: index of the server that it tries first; a server on its own machine or in its own zone takes
        precedence. By default it is one in its own zone. ``is_metered``: whether its watches count in
        :meth:`measure_cost`. ``is_of_workload``: whether a lost session counts in ``nuwa.client_sessions_lost_count``.
        """
        number = self._clients
        self._clients += 1
        endpoint = self._kuafu.open_endpoint(
            owner, machine, _FIRST_CLIENT_PORT + number, self._identities.issue_for_user(f"nuwa/{name}")
        )
        addresses = [address for _, address in self.configured]
        near = endpoint.select_in_own_zone(addresses)
        order_key = name
        if first is None:
            # During the run, a machine cannot know how many clients the others have created.
            turn = machine.index + self._clients_by_machine[machine.index] if self.started else number
            self._clients_by_machine[machine.index] += 1
            first = addresses.index(near[turn % len(near)])
            order_key = f"{machine.name}/{turn}"
        elif (local := f"tcp://{machine.name}:{NUWA_PORT}") in addresses:
            first = addresses.index(local)
        elif addresses[first % len(addresses)] not in near:
            first = addresses.index(near[first % len(near)])
        client = NuwaClient(
            self._sim,
            owner,
            endpoint,
            lambda: self.configured,
            self.config,
            self.elision,
            name,
            order=ServerOrder(self._sim, order_key, first=self.configured[first % len(addresses)][0]),
            timeout_ns=timeout_ns,
            is_of_workload=is_of_workload,
        )
        if is_metered:
            self._metered_clients.add(client)
        return client
