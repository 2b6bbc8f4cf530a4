"""The ECS instances (VMs) that each database needs, and how they are provisioned."""

from collections.abc import Generator, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from feitian_sim.hardware import ClusterConfig
from feitian_sim.kernel import ScenarioError, Simulation, Steps
from feitian_sim.runtime.retry import retry_setup
from feitian_sim.services.ecs.client import InstanceClient
from feitian_sim.services.ecs.errors import NO_STOCK, THROTTLING, TIMEOUT, EcsError
from feitian_sim.services.ecs.placement import PlacementGroup
from feitian_sim.services.ecs.placement.groups import SUBGROUP
from feitian_sim.services.ecs.wiring import EcsCell
from feitian_sim.services.rds.config import DatabaseConfig, RdsConfig, resolve_origin
from feitian_sim.services.rds.datasets import build_initial_tables, compute_initial_bytes
from feitian_sim.services.rds.facts import DatabaseRequested, InstanceRejected
from feitian_sim.services.rds.member import MemberSettings
from feitian_sim.services.rds.server import ROLE

#: Disks are sold in whole GiB.
_GIB = 1 << 30
#: See ``DatabaseConfig.disk``.
_MIN_DEFAULT_DISK_BYTES = 20 * _GIB


@dataclass(frozen=True, slots=True)
class MemberInstance:
    """An ECS instance that a database needs. A database's instances are spread over zones and racks where possible."""

    settings: MemberSettings

    @property
    def disks(self) -> Mapping[str, int]:
        """The size in bytes of each disk that it needs from ECS, by device."""
        return {} if self.settings.database.local_disk else self.settings.disks

    @property
    def name(self) -> str:
        """Name of the database server that runs in this VM."""
        return self.settings.name


def build_member_instances(database: DatabaseConfig, others: Iterable[DatabaseConfig] = ()) -> list[MemberInstance]:
    """Return the VMs that a database needs: those for the primary and standby, then the read replicas.

    ``others``: the databases from whose backups it may be restored. A restored database has the tables of its source.
    """
    origin = resolve_origin(database, others)
    tables = build_initial_tables(origin)
    disks = {
        "vdb": _round_up_to_gib(database.disk or max(_MIN_DEFAULT_DISK_BYTES, compute_initial_bytes(database, origin)))
    }
    if database.log_disk:
        # Two headers precede the log.
        disks["vdc"] = _round_up_to_gib(2 * database.storage.log)
    return [
        MemberInstance(MemberSettings(database, name, role == "replica", tables, disks))
        for name, role in database.members
    ]


def _round_up_to_gib(size_bytes: int) -> int:
    return -(-size_bytes // _GIB) * _GIB


class DatabaseInstances:
    """Creates the ECS instances of all databases as soon as ECS is ready."""

    def __init__(self, sim: Simulation, ecs: EcsCell, config: RdsConfig, cluster: ClusterConfig) -> None:
        self._cluster = cluster
        self._sim = sim
        self._ecs = ecs
        self._config = config
        self._flavours = {
            database.name: database.choose_flavour(ecs.config.flavours) or "" for database in config.databases
        }

    def start(self, client: InstanceClient) -> None:
        """Request the VMs of all databases once ECS is ready."""
        self._ecs.when_ready(partial(self._schedule_databases, client))

    def _schedule_databases(self, client: InstanceClient) -> None:
        for database in self._config.databases:
            # A restored database is created at its restore point, any other at once.
            start_ns = 0 if database.restore is None else database.restore.at
            self._sim.call_at(max(self._sim.now, start_ns), self._make, client, database)

    def _make(self, client: InstanceClient, database: DatabaseConfig) -> None:
        self._sim.emit(DatabaseRequested(database.name))
        instances = build_member_instances(database, self._config.databases)
        if database.first_leader is None:
            self._run_all(client, instances)
        else:
            self._sim.process(self._run_primary_first(client, instances, database.first_leader.select(self._cluster)))

    def _run_all(self, client: InstanceClient, instances: list[MemberInstance]) -> None:
        for instance in instances:
            self._sim.process(self._run(client, instance))

    def _run_primary_first(self, client: InstanceClient, instances: list[MemberInstance], hosts: Sequence[str]) -> Steps:
        """Boot the first member on one of ``hosts`` before the others exist, so that it wins the lease."""
        yield from self._run(client, instances[0], hosts)
        self._run_all(client, instances[1:])

    def _run(self, client: InstanceClient, instance: MemberInstance, hosts: Sequence[str] = ()) -> Generator[Any, Any]:
        database, is_rejected = instance.settings.database, False
        group = f"rds/{database.name}"
        if len(self._cluster.zone_names) > 1:
            # Read replicas must not push the standby into the zone of its primary.
            group += SUBGROUP + ("replicas" if instance.settings.is_replica else "writers")

        def attempt() -> Steps:
            nonlocal is_rejected
            try:
                yield from client.run(
                    self._flavours[database.name],
                    image=next(iter(self._ecs.config.images)),
                    program=ROLE,
                    settings=instance.name,
                    disks=[(size_bytes, "") for size_bytes in instance.disks.values()],
                    first_hosts=hosts,
                    group=PlacementGroup(group, at_most_per_host=1, spread=True),
                    security_group="rds",
                    name=f"rds-{instance.name}",
                    is_pinned=database.local_disk,
                )
            except EcsError as error:
                if not is_rejected:
                    is_rejected = True
                    self._sim.emit(InstanceRejected(database.name, instance.name, error.text))
                raise

        try:
            yield from retry_setup(self._sim, attempt, EcsError, (NO_STOCK, THROTTLING, TIMEOUT))
        except EcsError as error:
            raise ScenarioError(f"rds: {instance.name}: ECS rejects its instance: {error.text}") from error
