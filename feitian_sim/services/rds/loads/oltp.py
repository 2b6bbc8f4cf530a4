"""Transaction load on a database: TPC-C, or a mix read from a BenchBase configuration."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator
from itertools import accumulate, count, cycle
from typing import Any

from feitian_sim.kernel import SECOND, ScenarioError, Simulation, Steps, Stream
from feitian_sim.kernel.settings.data_files import open_text
from feitian_sim.services.rds.client import OpenTransaction
from feitian_sim.services.rds.config import DatabaseConfig, RecordsDataset, TpccDataset, origin_of
from feitian_sim.services.rds.datasets import RECORDS
from feitian_sim.services.rds.engine.tables import Layout
from feitian_sim.services.rds.errors import DUPLICATE_KEY, RdsError
from feitian_sim.services.rds.loads.config import RdsOltpLoad
from feitian_sim.services.rds.loads.dry_run import DryRun
from feitian_sim.services.rds.loads.mixes import SHAPES, TPCC, read_mix
from feitian_sim.services.rds.loads.tpcc import WAITS, Terminal
from feitian_sim.services.rds.statements import Delete, Insert, Select, SelectRange, Statement, Update
from feitian_sim.services.rds.wiring import RdsCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import MixDropped, MixRead
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.readiness import watch_start
from feitian_sim.workloads.traces.account import TraceAccount

_USER = "rds-oltp"
#: Records of a range.
_RANGE = 10


def database_named(cell: RdsCell, load: str, name: str) -> DatabaseConfig:
    """Return the config that defines database ``name``'s initial tables. Raises ScenarioError if unknown."""
    databases = {database.name: database for database in cell.config.databases}
    if name not in databases:
        raise ScenarioError(f"load {load}: rds.databases has no {name} (databases: {', '.join(databases) or 'none'})")
    return origin_of(databases[name], databases.values())


class OltpClients:
    """Runs one OLTP load, distributing its transactions over the client processes."""

    def __init__(self, config: RdsOltpLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._account: TraceAccount | None = None

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._context = context
        self._sim: Simulation = context.sim
        cell = context.cell(RdsCell)
        weights = {"InsertRecord": 1.0} if config.weights.insert_record else config.weights.model_dump()
        if config.file is not None:
            with open_text(context.data_file(config.file)) as text:
                named, self._account = read_mix(config.file, text.read())
            weights = {TPCC.get(transaction, transaction): weight for transaction, weight in named.items()}
        self._dataset = database_named(cell, self.name, config.database).dataset
        wanted = TpccDataset if any(op in WAITS for op in weights) else RecordsDataset
        if not isinstance(self._dataset, wanted):
            kind = "tpcc" if wanted is TpccDataset else "records"
            raise ScenarioError(f"load {self.name}: the database {config.database} needs the dataset {{kind: {kind}}}")
        self._ops = tuple(op for op, weight in weights.items() if weight)
        self._ends = tuple(accumulate(weight for weight in weights.values() if weight))
        self._clients = [
            cell.client_of(endpoint, config.database, f"{self.name}-{number}", self.name)
            for number, endpoint in enumerate(context.endpoints(self.name, config.processes, _USER))
        ]
        self._draws: dict[int, Stream] = {}
        self._inserted = count(1)
        cell.program.expected_pages[config.database].append(self._sample_pages)
        self._driver = LoadDriver.of(context, self.name, self._start, config)
        self._sim.final_probes.append(self._driver.emit_account)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        if self._account is not None:
            self._sim.emit(MixRead(self.name, self._account.rows, self._account.kept))
            for reason, rows in sorted(self._account.dropped.items()):
                self._sim.emit(MixDropped(self.name, reason, rows))
        cell = self._context.cell(RdsCell)
        start = watch_start(self._sim, self.name, f"database {self.config.database}", self._driver.start)
        self._sim.call_at(self.config.start, cell.when_ready, self.config.database, start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    def _start(self, worker: int, ended: Ended) -> None:
        """Start a randomly chosen transaction.

        Each closed-loop client has its own random stream, since its next transaction starts when the previous one ends.
        """
        entity = worker if self.config.arrival is None else -1
        draws = self._draws.get(entity)
        if draws is None:
            draws = self._context.stream(self.name, "arrivals" if entity < 0 else f"client-{worker}", "operation")
            self._draws[entity] = draws
        self._sim.process(self._run(worker, self._draw_op(draws), draws, ended))

    def _draw_op(self, draws: Stream) -> str:
        return self._ops[bisect_right(self._ends, draws.uniform() * self._ends[-1], hi=len(self._ends) - 1)]

    def _draw_steps(self, worker: int, op: str, draws: Stream, inserted: Iterator[int]) -> Any:
        """Draw the inputs of a transaction, and return its function. ``inserted`` numbers new records."""
        if isinstance(self._dataset, TpccDataset):
            warehouses = self._dataset.warehouses
            return Terminal(worker % warehouses + 1, warehouses, draws).start(op)
        return _execute_one_by_one([self._draw_statement(letter, draws, inserted) for letter in SHAPES[op]])

    def _sample_pages(self, layout: Layout) -> Iterator[int]:
        """Yield the pages of endless transactions like those of this load, from which buffer pools are warmed."""
        draws, transaction = self._context.stream(self.name, "past", "operation"), DryRun(layout)
        for worker in cycle(range(self.config.clients or 1)) if self.config.arrival is None else count():
            yield from self._draw_steps(worker, self._draw_op(draws), draws, count(1))(transaction)

    def _run(self, worker: int, op: str, draws: Stream, ended: Ended) -> Steps:
        waits = WAITS.get(op) if self.config.arrival is None and self.config.terminal_waits else None
        steps = self._draw_steps(worker, op, draws, self._inserted)
        if waits is not None:
            yield self._sim.timeout(waits.keying_s * SECOND)
        is_done = True
        try:
            yield from self._clients[worker % len(self._clients)].transaction(steps, op)
        except RdsError as error:
            is_done = error.code == DUPLICATE_KEY
        if waits is not None:
            yield self._sim.timeout(waits.think_ns(draws))
        ended(is_done)

    def _draw_statement(self, letter: str, draws: Stream, inserted: Iterator[int]) -> Statement:
        """Build a statement on a random record; ``letter`` gives its type (:data:`~.mixes.SHAPES`)."""
        assert isinstance(self._dataset, RecordsDataset), "these statements are for records"
        number = 1 + draws.integer(self._dataset.count)
        match letter:
            case "r":
                return SelectRange(RECORDS, (number,), (), _RANGE)
            case "u":
                return Update(RECORDS, (number,), add={"value": 1})
            case "d":
                return Delete(RECORDS, (number,))
            case "i":
                return Insert(RECORDS, (self._dataset.count + next(inserted),), {"value": 0})
        return Select(RECORDS, (number,), letter == "l")


def _execute_one_by_one(statements: list[Statement]) -> Any:
    """Return a transaction function that executes the statements sequentially, one round trip each."""

    def steps(t: OpenTransaction) -> Steps:
        for statement in statements:
            yield from t.do(statement)

    return steps
