"""Wiring of OTS: at startup it is submitted as a Fuxi service, then its tables are created."""

from collections.abc import Generator, Iterable, Mapping, Sequence
from functools import partial
from itertools import chain, pairwise
from typing import Any

from feitian_sim.fuxi.messages import Submitted
from feitian_sim.fuxi.service.client import ServiceClient
from feitian_sim.fuxi.service.description import ServiceDescription
from feitian_sim.fuxi.service.facts import PartitionLoaded, PartitionPreloaded
from feitian_sim.fuxi.wiring import FuxiCell
from feitian_sim.kernel import ScenarioError, Simulation, Steps
from feitian_sim.kernel.units import format_size
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.retry import retry_setup
from feitian_sim.services.common.startup import Latch
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.config import OtsClientConfig, OtsConfig, TableConfig
from feitian_sim.services.ots.errors import ALREADY_EXIST, TRANSIENT, OtsError
from feitian_sim.services.ots.keys import (
    Key,
    KeyType,
    decode_key,
    encode_key,
    encode_table_prefix,
    truncate_to_first_column,
)
from feitian_sim.services.ots.metrics import USER
from feitian_sim.services.ots.partition.compaction_policies import resolve_compaction_policy
from feitian_sim.services.ots.partition.initial_rows import InitialRows, InitialTable
from feitian_sim.services.ots.partition.program import TableProgram
from feitian_sim.services.ots.records import Records
from feitian_sim.services.ots.schema import MAX_ROWS_READ

_PROGRAM = "ots.partition"
_PORT = 7400
#: Sample records per partition, from which the partition bounds of an empty table are computed.
_SAMPLE = 64


class OtsCell:
    """The OTS deployment of a simulated cluster.

    ``service_tables`` holds the initial rows of tables that other services create. ``service_files`` lists the files that
    store exactly these rows, as (index among Pangu's service files, size in bytes). ``service_splits`` has, by table, the
    keys of the rows at which its initial partitions start, beside the first.
    """

    def __init__(
        self,
        context: CellContext,
        config: OtsConfig,
        service_tables: Sequence[InitialTable] = (),
        service_files: Sequence[tuple[int, int]] = (),
        service_splits: Mapping[str, Sequence[Key]] | None = None,
    ) -> None:
        self.config = config
        self._context = context
        self._sim = context.sim
        self._fuxi = context.cell(FuxiCell)
        self._nuwa = context.cell(NuwaCell)
        self._clients = 0
        self._tables = {
            table.name: table for table in sorted(config.tables, key=lambda table: encode_table_prefix(table.name))
        }
        records = {name: _build_records(table) for name, table in self._tables.items()}
        splits = {
            name: _split_evenly(records[name], config.count_partitions(table)) for name, table in self._tables.items()
        }
        self._splits = {**splits, **(service_splits or {})}
        bounds = list_bounds(self._splits)
        # Default partitions share files, so that the number of workers does not decide what pangu.dataset must be.
        shared = {
            encode_key(encode_table_prefix(name), key)
            for name, table in self._tables.items()
            if table.partitions is None
            for key in splits[name]
        }
        pangu = context.cell(PanguCell)
        files = (
            (pangu.dataset_path(number), pangu.dataset_size_bytes(number)) for number in range(pangu.dataset_paths())
        )
        there = [records[name] for name, table in self._tables.items() if table.records]
        reserved = [(pangu.service_file(number), size_bytes) for number, size_bytes in service_files]
        rows = InitialRows(
            tables=[*service_tables, *there],
            bounds=bounds,
            files=chain(reserved, files),
            block_bytes=config.storage.block,
            splits=shared,
            own_paths={path for path, _ in reserved},
        )
        self._records, self._initial = records, rows
        policy = context.policy("ots.storage.compaction", lambda: resolve_compaction_policy(config.storage.compaction))
        self._fuxi.services.programs[_PROGRAM] = TableProgram(
            config.storage, config.cost, truncate_to_first_column, policy, rows
        )
        self._service = _build_service_description(config, bounds)
        # The tables whose first partition has not been loaded yet, each with the event of that load.
        self._first_loads = {table: self._sim.event() for table in self._splits}
        self._sim.facts.subscribe(PartitionLoaded, self._record_load)
        self._ready = Latch()
        #: Calls its callback as soon as the tables of the scenario exist and are served.
        self.when_ready = self._ready.call_when_open
        context.at_start += [partial(self._emit_preloaded, rows, bounds), self._submit]

    def client(
        self,
        endpoint: Endpoint,
        *,
        internal: bool = False,
        config: OtsClientConfig | None = None,
        is_of_workload: bool = False,
    ) -> TableClient:
        """Create a client for the process at ``endpoint``. ``internal`` marks its requests as non-user traffic.

        ``config`` replaces ``ots.client``. All clients of one table must have the same ``catalogue`` and ``deadline``.
        ``is_of_workload``: see :meth:`NuwaCell.client`.
        """
        self._clients += 1
        config = config or self.config.client
        session = partial(self._create_nuwa_client, endpoint, is_of_workload=is_of_workload)
        service = ServiceClient(endpoint, session, self.config.instance, config, "ots", is_of_workload=is_of_workload)
        name = f"{endpoint.identity}.{self._clients}"
        client = TableClient(self._sim, service, self.config.instance, name, config)
        client.rows.is_internal = internal
        return client

    def expect_reads(self, table: str, names: Iterable[str]) -> None:
        """Before the run, register an endless sample of the initial records that a load reads, to warm the caches."""
        prefix = encode_table_prefix(table)
        self._initial.expect_reads(self._records[table], (encode_key(prefix, (name,)) for name in names))

    def _create_nuwa_client(self, endpoint: Endpoint, number: int, *, is_of_workload: bool) -> NuwaClient:
        name = f"ots.{endpoint.identity}.{number}"
        return self._nuwa.client(endpoint.owner, endpoint.machine, name, is_of_workload=is_of_workload)

    # Startup

    def _emit_preloaded(self, rows: InitialRows, bounds: Sequence[bytes]) -> None:
        """Publish for checkers which dataset files each initial partition needs."""
        for low, high in pairwise((*bounds, b"")) if self._sim.facts.wants(PartitionPreloaded) else ():
            paths = " ".join(file.path for file in rows.list_files(low))
            self._sim.emit(PartitionPreloaded(self._service.name, low.hex(), high.hex(), paths))

    def _submit(self) -> None:
        machine = self._context.datacenter.setup_machine
        owner = self._sim.owner("ots.setup")
        endpoint = self._context.kuafu.open_endpoint(owner, machine, _PORT, self._context.identities.issue_for_user(USER))
        submitted = partial(self._on_submitted, self.client(endpoint, internal=True))
        self._fuxi.client(machine, USER, owner).submit_service(self._service.name, self._service, submitted)

    def _on_submitted(self, tables: TableClient, answer: object) -> None:
        if not isinstance(answer, Submitted):
            raise ScenarioError(f"ots: Fuxi rejects the service {self._service.name}: {answer}")
        self._sim.process(self._create_tables(tables))

    def _create_tables(self, tables: TableClient) -> Generator[Any, Any]:
        for table in self._tables.values():
            yield from ensure_table(self._sim, tables, table.name, table.key)
            yield from self.await_partitions(tables, table.name)
        self._ready.open()

    def await_partitions(self, tables: TableClient, table: str) -> Steps:
        """During a set-up, wait until the initial partitions of an existing table are served."""
        keys = self._splits.get(table, ())
        for first in range(0, len(keys), MAX_ROWS_READ):
            read = partial(tables.get_batch, table, keys[first : first + MAX_ROWS_READ])
            yield from retry_setup(self._sim, read, OtsError, TRANSIENT)
        # No split key lies in the first partition, so none of these reads has reached it.
        if table in self._first_loads:
            yield self._first_loads[table]

    def _record_load(self, _: int, loaded: PartitionLoaded) -> None:
        if loaded.app != self._service.name:
            return
        for table in list(self._first_loads):
            first_key = encode_table_prefix(table).hex()
            if loaded.low <= first_key and (not loaded.high or first_key < loaded.high):
                self._first_loads.pop(table).succeed()


def ensure_table(sim: Simulation, client: TableClient, name: str, key: Mapping[str, KeyType]) -> Steps:
    """Create a table during a set-up, unless it exists. Raises :class:`OtsError` if OTS rejects it for good."""
    try:
        yield from retry_setup(sim, partial(client.create_table, name, key), OtsError, TRANSIENT)
    except OtsError as error:
        if error.code != ALREADY_EXIST:
            raise


def _build_records(table: TableConfig) -> Records:
    """The initial records of a table, or sample records from which its partition bounds are computed."""
    partitions = table.partitions or 1
    count = table.records or (_SAMPLE * partitions if partitions > 1 else 0)
    return Records(encode_table_prefix(table.name), count, table.fields, table.field_size)


def _split_evenly(records: Records, partitions: int) -> Sequence[Key]:
    """Return the keys that split the records into partitions of equal size."""
    cuts = dict.fromkeys(records.count * place // partitions for place in range(1, partitions))
    return [decode_key(records.key(cut)) for cut in cuts if cut]


def list_bounds(splits: Mapping[str, Sequence[Key]]) -> tuple[bytes, ...]:
    """Return the ascending start keys of all partitions, given the keys at which each table is split."""
    lows = {encode_key(encode_table_prefix(table), key[:1]) for table, keys in splits.items() for key in ((), *keys)}
    return b"", *sorted(lows)


def _build_service_description(config: OtsConfig, bounds: tuple[bytes, ...]) -> ServiceDescription:
    """Build the service description with which OTS is submitted to Fuxi."""
    role = {
        "instances": config.workers,
        "resources": config.resources,
        "threads": config.thread_count,
        "admission": config.admission,
        "program": _PROGRAM,
        "spread": True,
    }
    partitions = {
        "bounds": bounds,
        "max": max(config.max_partitions, len(bounds)),
        "split_bytes": format_size(config.split_bytes),
        "hot": config.hot,
    }
    return ServiceDescription.model_validate(
        {"name": config.instance, "user": USER, "roles": {"worker": role}, "partitions": partitions}
    )
