"""Wiring of RDS: the VMs that each database needs, their guest program, and clients."""

from collections.abc import Callable
from functools import partial

from feitian_sim.hardware import Daemon, Machine
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.drain_commands import DrainCommands
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.services.common.startup import Latch, await_health
from feitian_sim.services.ecs.guest_process import Incarnation
from feitian_sim.services.ecs.wiring import EcsCell
from feitian_sim.services.oss.client import ObjectClient
from feitian_sim.services.oss.wiring import OssCell
from feitian_sim.services.rds.agent import DatabaseAgent, vacate
from feitian_sim.services.rds.backups import BackupStore
from feitian_sim.services.rds.client import DatabaseClient
from feitian_sim.services.rds.config import DatabaseConfig, RdsClientConfig, RdsConfig, resolve_origin
from feitian_sim.services.rds.datasets import build_initial_tables
from feitian_sim.services.rds.instances import DatabaseInstances, build_member_instances
from feitian_sim.services.rds.lease import format_primary_service, format_replicas_service
from feitian_sim.services.rds.ports import AGENT_PORT, AGENT_ROLE, PRIMARY_ROLE, REPLICA_ROLE, STANDBY_ROLE
from feitian_sim.services.rds.replication_paths import ReplicationPaths
from feitian_sim.services.rds.server import ROLE, DatabaseProgram

_FIRST_CLIENT_PORT = 42_000
_OBJECTS_PORT = 3307


class RdsCell:
    """The RDS deployment of a simulated cluster: holds the VMs' guest program and creates clients."""

    def __init__(self, context: CellContext, config: RdsConfig) -> None:
        self.context = context
        self._sim = context.sim
        self._kuafu = context.kuafu
        self._identities = context.identities
        self._nuwa = context.cell(NuwaCell)
        self.config = config
        oss = context.find(OssCell)
        members = {
            instance.name: instance.settings
            for database in config.databases
            for instance in build_member_instances(database, config.databases)
        }
        #: What runs in the instances of all databases.
        self.program = DatabaseProgram(
            members, None if oss is None else BackupStore(partial(self._create_object_client, oss))
        )
        self.drains = DrainCommands(AGENT_ROLE, vacate)
        self._clients = 0
        self._ready = {database.name: Latch() for database in config.databases}
        for database in config.databases:
            is_complete = partial(self._is_complete, database)
            on_serving = partial(await_health, self._sim, is_complete, self._ready[database.name].open)
            self.program.served[database.name].call_when_open(on_serving)
        self._row_bytes = {
            database.name: {
                table.name: table.row_bytes for table in build_initial_tables(resolve_origin(database, config.databases))
            }
            for database in config.databases
        }

    def call_when_ready(self, database: str, then: Callable[[], object]) -> None:
        """Call ``then`` as soon as the database first has its primary, its standby in sync, and its read replicas."""
        self._ready[database].call_when_open(then)

    def _is_complete(self, database: DatabaseConfig) -> bool:
        primary = self.program.find_primary(database.name)
        if primary is None:
            return False
        followers = [name for name, _ in database.members if name != primary.name]
        are_listed = len(self._nuwa.list_addresses(format_replicas_service(database.name))) >= database.replicas
        return are_listed and all(map(primary.replicates_to, followers))

    def find_primary_machine(self) -> str | None:
        """Return the machine of the first database's primary, skipping databases that currently have none."""
        primaries = (self.program.find_primary(database.name) for database in self.config.databases)
        return next((member.instance.machine.name for member in primaries if member is not None), None)

    def list_standby_machines(self) -> list[str]:
        """Return the machines of :meth:`find_followers`."""
        return [process.machine.name for process in self.find_followers()]

    def find_followers(self) -> list[Daemon]:
        """Return the standby of the first database that has one now. If none is configured, return the read replicas."""
        role = STANDBY_ROLE if any(database.standby for database in self.config.databases) else REPLICA_ROLE
        found = (self.find_processes(role, database.name) for database in self.config.databases)
        return next(filter(None, found), [])

    def find_processes(self, role: str, database: str | None) -> list[Daemon]:
        """Return the running processes of the members that have a role now, in one database or (None) in all."""
        processes: list[Daemon] = []
        for name in [database] if database else [configured.name for configured in self.config.databases]:
            primary = self.program.find_primary(name)
            members = {
                PRIMARY_ROLE: [] if primary is None else [primary],
                STANDBY_ROLE: self.program.list_standbys(name),
                REPLICA_ROLE: self.program.list_replicas(name),
            }
            processes += [member.instance.process for member in members[role]]
        return processes

    def _create_object_client(self, oss: OssCell, instance: Incarnation) -> ObjectClient:
        """Create the OSS client that a database VM uses for backups and restores."""
        endpoint = instance.open_endpoint(_OBJECTS_PORT)
        # A process has a new client for each term as primary. Under one name, their requests would pass for retries.
        name = f"rds.{instance.id}.{endpoint.identity}"
        resolver = self._nuwa.agent(endpoint.machine).resolver
        return ObjectClient(endpoint, resolver, oss.config.client, name=name, balance="round-robin")

    def client(self, machine: Machine, database: str, name: str, load: str = "") -> DatabaseClient:
        """Create a client process on a machine. ``load`` names the load that its transactions belong to."""
        self._clients += 1
        owner, port = self._sim.owner(f"rds.client.{name}"), _FIRST_CLIENT_PORT + self._clients
        endpoint = self._kuafu.open_endpoint(owner, machine, port, self._identities.issue_for_user(name))
        return self.create_client_for(endpoint, database, name, load)

    def create_client_for(
        self, endpoint: Endpoint, database: str, name: str, load: str = "", config: RdsClientConfig | None = None
    ) -> DatabaseClient:
        """A client for the process that has this endpoint. ``config``: by default that of the scenario."""
        resolver = self._nuwa.agent(endpoint.machine).resolver
        finder = LeaderFinder(endpoint, LeaderDirectory(resolver, format_primary_service(database)))
        replicas: list[tuple[str, ...]] = [()]

        def learn(addresses: tuple[str, ...]) -> None:
            replicas[0] = addresses

        resolver.follow(format_replicas_service(database), learn, endpoint.owner)
        return DatabaseClient(
            self._sim,
            endpoint,
            finder,
            lambda: replicas[0],
            database,
            config or self.config.client,
            row_bytes=self._row_bytes.get(database, {}),
            name=name,
            load=load,
        )


def build(context: CellContext, config: RdsConfig) -> RdsCell:
    """Build the RDS deployment and its host agents, and schedule the creation of the database VMs."""
    cell, ecs = RdsCell(context, config), context.cell(EcsCell)
    ecs.programs[ROLE] = cell.program
    ReplicationPaths(context.datacenter)
    instances = DatabaseInstances(context.sim, ecs, config, context.datacenter.config)
    machine = context.datacenter.setup_machine
    context.at_start.append(lambda: instances.start(ecs.client(machine, "rds", name="rds.setup")))

    def create_agent(machine: Machine, _: int) -> DatabaseAgent:
        process = ServerProcess(context.kuafu, context.identities, machine, AGENT_ROLE, AGENT_PORT)
        return DatabaseAgent(process, cell.program)

    context.servers(AGENT_ROLE, create_agent)
    context.leaders[AGENT_ROLE] = cell.find_primary_machine
    if all(database.local_disk for database in config.databases if database.restore is None):
        context.pinned_roles.append(AGENT_ROLE)
    context.standbys[AGENT_ROLE] = cell.list_standby_machines
    for role in (PRIMARY_ROLE, STANDBY_ROLE, REPLICA_ROLE):
        context.guest_finders["role", role] = partial(cell.find_processes, role)
    context.guest_finders["leader", AGENT_ROLE] = lambda _: cell.find_processes(PRIMARY_ROLE, None)[:1]
    context.guest_finders["follower", AGENT_ROLE] = lambda _: cell.find_followers()
    context.vacating[AGENT_ROLE] = cell.drains
    return cell
