"""Transaction load on a database: TPC-C, or a mix read from a BenchBase configuration.

The *mix* gives each type of transaction (``op``) a weight. Whenever the load driver starts a transaction, the load draws
a type by these weights, draws the inputs, and runs the transaction on one of its database clients. TPC-C transactions
(:mod:`.tpcc`) need the dataset ``tpcc``. All other types are lists of simple statements (:data:`~.mixes.SHAPES`) on the
dataset ``records``.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterator, Mapping
from itertools import accumulate, count, cycle

from feitian_sim.kernel import SECOND, ScenarioError, Simulation, Steps, Stream, limits
from feitian_sim.kernel.settings.data_files import read_text
from feitian_sim.services.rds.client import OpenTransaction
from feitian_sim.services.rds.config import DatabaseConfig, RecordsDataset, TpccDataset, resolve_origin
from feitian_sim.services.rds.datasets import RECORDS
from feitian_sim.services.rds.engine.tables import Layout
from feitian_sim.services.rds.errors import DUPLICATE_KEY, RdsError
from feitian_sim.services.rds.loads.config import RdsOltpLoad
from feitian_sim.services.rds.loads.dry_run import DryRun
from feitian_sim.services.rds.loads.mixes import SHAPES, TPCC, StatementKind, read_mix
from feitian_sim.services.rds.loads.tpcc import WAITS, Terminal
from feitian_sim.services.rds.statements import Delete, Insert, Select, SelectRange, Statement, Update
from feitian_sim.services.rds.wiring import RdsCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.readiness import watch_start
from feitian_sim.workloads.trace_work import emit_request_account
from feitian_sim.workloads.traces.account import TraceAccount

_USER = "rds-oltp"
#: The number of records that a range query reads.
_RANGE_RECORDS = 10
#: The key of the random stream that all arrivals of an open load share.
_ARRIVALS = -1
#: The dry runs that show which tables a type of transaction changes. One may roll back, as 1 % of new orders do.
_TRIALS = 5

#: Executes the statements of one transaction, whose inputs are already drawn. A retry calls the function again.
TransactionBody = Callable[[OpenTransaction], Steps]


def resolve_origin_database(cell: RdsCell, load: str, name: str) -> DatabaseConfig:
    """Return the config that defines database ``name``'s initial tables. Raises ScenarioError if unknown."""
    databases = {database.name: database for database in cell.config.databases}
    if name not in databases:
        raise ScenarioError(f"load {load}: rds.databases has no {name} (databases: {', '.join(databases) or 'none'})")
    return resolve_origin(databases[name], databases.values())


class _Mix:
    """Types of transactions with positive weights."""

    def __init__(self, weights: Mapping[str, float]) -> None:
        self._ops = tuple(weights)
        self._cumulative_weights = tuple(accumulate(weights.values()))

    def draw_op(self, draws: Stream) -> str:
        """Draw a type of transaction, in proportion to its weight."""
        point = draws.uniform() * self._cumulative_weights[-1]
        return self._ops[bisect_right(self._cumulative_weights, point, hi=len(self._ops) - 1)]


class OltpClients:
    """Runs one OLTP load, distributing its transactions over the client processes."""

    def __init__(self, config: RdsOltpLoad, name: str) -> None:
        self.config = config
        self.name = name
        # Which transactions of the BenchBase file were kept and dropped; None without a file.
        self._account: TraceAccount | None = None

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._context = context
        self._sim: Simulation = context.sim
        cell = context.cell(RdsCell)
        weights = self._read_weights()
        self._dataset = resolve_origin_database(cell, self.name, config.database).dataset
        is_tpcc = any(op in TPCC.values() for op in weights)
        if not isinstance(self._dataset, TpccDataset if is_tpcc else RecordsDataset):
            kind = "tpcc" if is_tpcc else "records"
            raise ScenarioError(f"load {self.name}: the database {config.database} needs the dataset {{kind: {kind}}}")
        self._weights = {op: weight for op, weight in weights.items() if weight}
        self._mix = _Mix(self._weights)
        self._clients = [
            cell.create_client_for(endpoint, config.database, f"{self.name}-{number}", self.name)
            for number, endpoint in enumerate(context.endpoints(self.name, config.processes, _USER))
        ]
        self._streams: dict[int, Stream] = {}
        self._insert_numbers = count(1)
        cell.program.warm_pages[config.database].loads.append(self)
        self._driver = LoadDriver.of(context, self.name, self._start_transaction, config)
        self._sim.final_probes.append(self._driver.emit_account)

    def _read_weights(self) -> dict[str, float]:
        """Return the weight of each type of transaction, from the BenchBase file or else from the scenario."""
        config = self.config
        if config.file is not None:
            content = read_text(self._context.data_file(config.file), limits.SCRIPT_CHARACTERS)
            benchbase_weights, self._account = read_mix(config.file, content)
            return {TPCC.get(transaction, transaction): weight for transaction, weight in benchbase_weights.items()}
        if config.weights.insert_record:
            # The configuration allows this weight only if all weights of TPC-C are 0.
            return {"InsertRecord": 1.0}
        return config.weights.model_dump()

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        if self._account is not None:
            emit_request_account(self._sim, self.name, self._account)
        cell = self._context.cell(RdsCell)
        start = watch_start(self._sim, self.name, f"database {self.config.database}", self._driver.start)
        self._sim.call_at(self.config.start, cell.call_when_ready, self.config.database, start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    def _start_transaction(self, worker: int, ended: Ended) -> None:
        """Start a randomly chosen transaction for the load driver.

        Each closed-loop client has its own random stream, since its next transaction starts when the previous one ends.
        """
        is_closed_loop = self.config.arrival is None
        stream_key = worker if is_closed_loop else _ARRIVALS
        draws = self._streams.get(stream_key)
        if draws is None:
            draws = self._context.stream(self.name, f"client-{worker}" if is_closed_loop else "arrivals", "operation")
            self._streams[stream_key] = draws
        self._sim.process(self._run_transaction(worker, self._mix.draw_op(draws), draws, ended))

    def _run_transaction(self, worker: int, op: str, draws: Stream, ended: Ended) -> Steps:
        """Run one transaction, between the waits of a TPC-C terminal if configured, and report whether it succeeded."""
        has_terminal_waits = self.config.arrival is None and self.config.terminal_waits
        waits = WAITS.get(op) if has_terminal_waits else None
        body = self._draw_body(worker, op, draws, self._insert_numbers)
        if waits is not None:
            yield self._sim.timeout(waits.keying_s * SECOND)
        client = self._clients[worker % len(self._clients)]
        has_succeeded = True
        try:
            yield from client.transaction(body, op)
        except RdsError as error:
            # A duplicate key is the correct answer of a working database: the row to be inserted already exists.
            has_succeeded = error.code == DUPLICATE_KEY
        if waits is not None:
            yield self._sim.timeout(waits.think_ns(draws))
        ended(has_succeeded)

    def sample_pages(self, layout: Layout, *, only_changed: bool) -> Iterator[int]:
        """See :class:`~feitian_sim.services.rds.warm_pages.PageUser`."""
        draws = self._context.stream(self.name, "past", "operation")
        dry_run = DryRun(layout, only_changed=only_changed)
        mix = self._mix
        if only_changed:
            mix = _Mix({op: weight for op, weight in self._weights.items() if self._list_changed_pages(layout, op)})
        is_closed_loop = self.config.arrival is None
        workers = cycle(range(self.config.clients or 1)) if is_closed_loop else count()
        for worker in workers:
            body = self._draw_body(worker, mix.draw_op(draws), draws, insert_numbers=count(1))
            # In a dry run, the body yields page numbers in place of simulation events.
            yield from body(dry_run)

    def list_changed_tables(self, layout: Layout) -> list[str]:
        """See :class:`~feitian_sim.services.rds.warm_pages.PageUser`."""
        pages = {page for op in self._weights for page in self._list_changed_pages(layout, op)}
        return [name for name, table in layout.tables.items() if table.root in pages]

    def _list_changed_pages(self, layout: Layout, op: str) -> list[int]:
        """Return the pages that a few transactions of one type would use to update or delete rows."""
        draws = self._context.stream(self.name, "past", op)
        dry_run = DryRun(layout, only_changed=True)
        return [page for _ in range(_TRIALS) for page in self._draw_body(0, op, draws, count(1))(dry_run)]

    def _draw_body(self, worker: int, op: str, draws: Stream, insert_numbers: Iterator[int]) -> TransactionBody:
        """Draw the inputs of a transaction of type ``op``. ``insert_numbers`` numbers the new records, from 1."""
        if isinstance(self._dataset, TpccDataset):
            warehouses = self._dataset.warehouses
            terminal = Terminal(home=worker % warehouses + 1, warehouses=warehouses, draws=draws)
            body: TransactionBody = terminal.start(op)
            return body
        return _build_body([self._draw_statement(kind, draws, insert_numbers) for kind in SHAPES[op]])

    def _draw_statement(self, kind: StatementKind, draws: Stream, insert_numbers: Iterator[int]) -> Statement:
        """Build a statement on a random initial record, or an insert of the next record after the initial ones."""
        assert isinstance(self._dataset, RecordsDataset), "these statements are for records"
        key = (1 + draws.integer(self._dataset.count),)
        match kind:
            case "select":
                return Select(RECORDS, key)
            case "select_for_update":
                return Select(RECORDS, key, for_update=True)
            case "select_range":
                return SelectRange(RECORDS, low=key, high=(), limit=_RANGE_RECORDS)
            case "update":
                return Update(RECORDS, key, add={"value": 1})
            case "delete":
                return Delete(RECORDS, key)
            case "insert":
                new_key = (self._dataset.count + next(insert_numbers),)
                return Insert(RECORDS, new_key, {"value": 0})


def _build_body(statements: list[Statement]) -> TransactionBody:
    """Return a transaction body that executes the statements in order, with one round trip for each."""

    def execute(transaction: OpenTransaction) -> Steps:
        for statement in statements:
            yield from transaction.do(statement)

    return execute
