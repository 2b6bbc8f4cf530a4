"""Wiring of ODPS: masters on different racks, the tables of the scenario, and clients."""

from collections.abc import Generator, Iterable, Mapping
from functools import cache, partial
from typing import Any

import pyarrow as pa

from feitian_sim.fuxi.wiring import FuxiCell
from feitian_sim.hardware import Machine
from feitian_sim.hardware.facts import SetupTraffic
from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.kernel.measures.unfinished import Unfinished
from feitian_sim.kuafu import Endpoint
from feitian_sim.pangu.client.initial_file import write_initial_file
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.retry import retry_setup
from feitian_sim.services.common.startup import Latch
from feitian_sim.services.odps.client import OdpsClient
from feitian_sim.services.odps.compiler import Compiler
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.errors import TIMEOUT, UNAVAILABLE, OdpsError
from feitian_sim.services.odps.facts import ProjectSampled, QueryStarted, TablePreloaded
from feitian_sim.services.odps.master import ELECTION, SERVICE, MasterContext, OdpsMaster
from feitian_sim.services.odps.ports import FIRST_CLIENT_PORT, MASTER_ROLE
from feitian_sim.services.odps.queries import FOLDER, QueryContext
from feitian_sim.services.odps.query_job import JobBuilder
from feitian_sim.services.odps.records import Partition, Table, partition_id
from feitian_sim.services.odps.rows import as_csv
from feitian_sim.services.odps.tables import FirstPartition, load_initial_table

_USER = "odps"


class OdpsCell:
    """The ODPS deployment in one cluster: its masters, initial tables and clients."""

    def __init__(self, context: CellContext, config: OdpsConfig) -> None:
        self._context = context
        self.config = config
        self._sim = sim = context.sim
        self._pangu, fuxi = context.cell(PanguCell), context.cell(FuxiCell)
        self._election = context.election(SERVICE, ELECTION, config.session)
        #: The content of files of Pangu, by path.
        self.contents: dict[str, Any] = fuxi.contents
        vector = fuxi.config.resources.dimensions.build_vector(config.worker.compute_amounts())
        queries = QueryContext(
            config,
            JobBuilder(config, vector),
            Compiler(config, context.programs),
            self.contents,
            self._election.create_directory,
        )
        parts = MasterContext(
            kuafu=context.kuafu,
            identities=context.identities,
            election=self._election,
            queries=queries,
            pangu=lambda process, name: self._pangu.client_of(process.owner, process.machine, name),
            fuxi=lambda process: fuxi.client(process.machine, _USER, process.owner),
        )
        self.masters = context.servers(
            MASTER_ROLE, lambda machine, _: OdpsMaster(sim, machine, parts), leads=lambda master: master.term is not None
        )
        self._clients = 0
        self._tables = [load_initial_table(table, context.data_file) for table in config.tables]
        self._ready = Latch()
        #: Calls its callback as soon as the scenario's initial tables have been loaded.
        self.when_ready = self._ready.call_when_open
        context.at_start.append(lambda: sim.process(self._load()))
        sim.probes.append(self._sample)
        sim.final_probes.append(self._emit_waiting)

    # The tables of the scenario

    def _load(self) -> Generator[Any, Any]:
        """Write the initial tables to Pangu concurrently, and register them with the master."""
        machine = self._context.datacenter.setup_machine
        written = [self._sim.process(self._write(machine, table, partitions)) for table, partitions in self._tables]
        yield self._sim.all_of(written)
        if written:
            for link_class, size_bytes in self._context.datacenter.network.sum_traffic_bytes().items():
                self._sim.emit(SetupTraffic(link_class, size_bytes))
        self._ready.open()

    def _write(self, machine: Machine, table: Table, partitions: tuple[FirstPartition, ...]) -> Generator[Any, Any]:
        """Write a table's files, each from a different machine, then register the table with the master."""
        found: list[Partition] = []
        writing: list[Any] = []
        for values, files in partitions:
            written: list[tuple[str, int, int]] = []
            for size_bytes, rows, content in files:
                path = f"{FOLDER}/{table.project}/{table.name}/{len(writing):06d}"
                writing.append(self._sim.process(self._write_file(len(writing), path, size_bytes)))
                if content is not None:
                    self.contents[path] = content
                written.append((path, size_bytes, rows))
            found.append(Partition(partition_id(table, values), table.id, values, tuple(written)))
        yield self._sim.all_of(writing)
        client = self.client(machine, table.project, _USER, f"odps.load.{table.id}")
        yield from self._register(client, table, tuple(found))
        if table.has_rows and self._sim.facts.wants(TablePreloaded):
            self._sim.emit(_build_preload_fact(table, found, self.contents))

    def _register(self, client: OdpsClient, table: Table, partitions: tuple[Partition, ...]) -> Generator[Any, Any]:
        """Register a table, retrying while no master is available or the capability has expired."""
        try:
            yield from retry_setup(
                self._sim, partial(client.upload, table, partitions), OdpsError, (TIMEOUT, UNAVAILABLE)
            )
        except OdpsError as error:
            raise ScenarioError(f"odps: the table {table.name} cannot be created: {error}") from None

    def _write_file(self, number: int, path: str, size_bytes: int) -> Generator[Any, Any]:
        """Write a file from a server. If that falls silent, perhaps for good, start again from the setup machine."""
        sim, datacenter, size_bytes = self._sim, self._context.datacenter, max(1, size_bytes)
        server, writer = datacenter.machines[number % len(datacenter.machines)], sim.owner(f"odps.load.{path}")
        writing = writer.process(write_initial_file(sim, self._pangu.client(server, writer.name), path, size_bytes))
        assert writing is not None, "a new owner is alive"
        while writing.is_alive and datacenter.network.reachable(server, datacenter.setup_machine):
            yield writing | sim.timeout(SECOND)
        if writing.is_alive:
            writer.kill()
            pangu = self._pangu.client(datacenter.setup_machine, f"odps.reload.{path}")
            yield from write_initial_file(sim, pangu, path, size_bytes)

    # Interface for other packages

    def has_rows(self, project: str) -> bool:
        """Whether all initial tables of a project have actual rows, rather than only statistics."""
        return all(table.has_rows for table, _ in self._tables if table.project == project)

    def client(self, machine: Machine, project: str, user: str, name: str, load: str = "") -> OdpsClient:
        """A client process on a machine, which acts for a user."""
        self._clients += 1
        owner, port = self._sim.owner(f"odps.client.{name}"), FIRST_CLIENT_PORT + self._clients
        endpoint = self._context.kuafu.open_endpoint(owner, machine, port, self._context.identities.issue_for_user(user))
        return self.create_client_for(endpoint, project, user, name, load)

    def create_client_for(self, endpoint: Endpoint, project: str, user: str, name: str, load: str = "") -> OdpsClient:
        """Create a client for the process that owns ``endpoint``."""
        # The client of Pangu is created on first use.
        reader = cache(lambda: self._pangu.client_of(endpoint.owner, endpoint.machine, f"odps.{name}"))
        directory = self._election.create_directory(endpoint.machine)
        return OdpsClient(
            self._sim,
            endpoint,
            directory,
            reader,
            self.contents,
            self.config.client,
            project=project,
            user=user,
            name=name,
            load=load,
        )

    def _sample(self) -> None:
        term = next((master.term for master in self.masters if master.term is not None), None)
        if term is not None and self._sim.facts.wants(ProjectSampled):
            for project in self.config.projects:
                waiting, running = term.queries.count_queued_and_running(project)
                self._sim.emit(ProjectSampled(project, waiting, running, term.warehouse.get_project_bytes(project)))

    def _emit_waiting(self) -> None:
        """Report the queries that still wait for their project's quota at the end of the run."""
        term = next((master.term for master in self.masters if master.term is not None), None)
        for started_ns in term.queries.list_waiting_since_ns() if term is not None else ():
            self._sim.emit(Unfinished(QueryStarted.kind, "wait", "", started_ns, 1))


def _build_preload_fact(table: Table, partitions: Iterable[Partition], contents: Mapping[str, Any]) -> TablePreloaded:
    """Build the fact that reports all rows of a table to checkers."""
    parts = []
    for partition in partitions:
        for path, _, rows in partition.files:
            part = contents[path].table
            for (name, _), value in zip(table.partitioned_by, partition.values, strict=True):
                part = part.append_column(name, pa.array([value] * rows, pa.string()))
            parts.append(part)
    columns = ", ".join(f"{name} {kind}" for name, kind in (*table.columns, *table.partitioned_by))
    return TablePreloaded(table.name, columns, as_csv(pa.concat_tables(parts)))
