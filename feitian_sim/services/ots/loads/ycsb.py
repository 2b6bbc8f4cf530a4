"""YCSB load on an OTS table: open or closed loop, with a few callbacks per operation.

The data that each operation wrote or read is emitted for checkers, as in a history load: a row as ``field:tag`` of its
cells, joined by spaces. Every cell written has a unique tag.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Mapping
from functools import partial
from itertools import accumulate
from typing import Any

from feitian_sim.kernel import ScenarioError, Simulation, Steps, Stream
from feitian_sim.kernel.portable_math import plain_sum
from feitian_sim.kernel.settings.data_files import open_text
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.errors import TRANSIENT, OtsError
from feitian_sim.services.ots.keys import table_prefix
from feitian_sim.services.ots.loads.config import YcsbLoad, YcsbProperties, misfits, read_properties
from feitian_sim.services.ots.loads.facts import TableOperation, YcsbStarted
from feitian_sim.services.ots.loads.record_choice import Ranges, RecordChooser
from feitian_sim.services.ots.records import RecordNames, field_names, first_row, record_bytes
from feitian_sim.services.ots.row_requests import Done, RowWrite
from feitian_sim.services.ots.rows import Blob, Row
from feitian_sim.services.ots.schema import MAX_BYTES_WRITTEN
from feitian_sim.services.ots.wiring import OtsCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import Invoked, Returned
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.readiness import watch_start

_USER = "ycsb"
#: Records that are written at once before the first operation.
_FILL_ROWS = 100
#: Room for the headers of such a batch.
_FILL_HEADER_BYTES = 1024


class YcsbClients:
    """Runs one YCSB load, distributing its operations over the client processes."""

    def __init__(self, config: YcsbLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._context = context
        self._sim: Simulation = context.sim
        self._cell = context.cell(OtsCell)
        self._properties = of = self._read_properties(context)
        self._records, self._has_records = self._count_records()
        #: Records that can be used: all up to the first that is not inserted yet.
        self._count = self._next_record = self._records
        self._inserted_early: dict[int, None] = {}
        ordered = of.insertorder == "ordered"
        self._names = RecordNames(self._records, hashed=self._has_records or not ordered, ordered=ordered)
        expected = round(of.operationcount * of.insertproportion / plain_sum(of.proportions.values()))
        self._chooser = RecordChooser(of.requestdistribution, self._records, expected)
        is_sequential = of.requestdistribution == "sequential"
        self._ranges = Ranges(self._records, self.config.processes) if is_sequential else None
        self._ops = tuple(op for op, share in of.proportions.items() if share)
        self._ends = tuple(accumulate(share for share in of.proportions.values() if share))
        if self._has_records and not is_sequential and any(op not in ("insert", "update") for op in self._ops):
            self._cell.expect_reads(config.table, self._sample_names())
        self._fields = field_names(of.fieldcount)
        # A batch of the initial records is one write, and one record of a log, which travels in one message.
        chunk_bytes, message_bytes = context.cell(PanguCell).chunk_size_bytes, context.kuafu.max_message_size
        batch_bytes = min(MAX_BYTES_WRITTEN, chunk_bytes // 4, message_bytes) - _FILL_HEADER_BYTES
        row_bytes = record_bytes(table_prefix(config.table), of.fieldcount, of.fieldlength)
        self._batch_rows = max(1, min(_FILL_ROWS, batch_bytes // row_bytes))
        self._clients: list[TableClient] = [
            self._cell.client(endpoint, is_of_workload=True)
            for endpoint in context.endpoints(self.name, config.processes, _USER)
        ]
        self._rows = [client.rows for client in self._clients]
        self._draws: dict[int, Stream] = {}
        self._cells = 0
        self._requests = 0
        limit = config.limit or of.operationcount or None
        self._driver = LoadDriver.of(context, self.name, self._start, config.model_copy(update={"limit": limit}))
        self._sim.final_probes.append(self._driver.emit_account)

    def _read_properties(self, context: LoadContext) -> YcsbProperties:
        file = self.config.file
        if file is None:
            return self.config.properties({})
        with open_text(context.data_file(file)) as text:
            found = read_properties(file, text.read())
        try:
            return self.config.properties(found)
        except ValueError as error:
            raise ScenarioError(f"load {self.name}, with {file}: {error}") from None

    def _sample_names(self) -> Iterator[str]:
        draws = self._context.stream(self.name, "past", "operation")
        while True:
            yield self._names[self._chooser.choose(draws, self._records)]

    def _count_records(self) -> tuple[int, bool]:
        """Return the initial record count, and whether the table is preloaded with those records."""
        tables = self._cell.config.tables
        for _, message in misfits(self.config, self._properties, tables):
            raise ScenarioError(f"load {self.name}: {message}")
        there = next(table.records for table in tables if table.name == self.config.table)
        return (there, True) if there else (self._properties.recordcount, False)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        start = watch_start(self._sim, self.name, "OTS", lambda: self._sim.process(self._run()))
        self._sim.call_at(self.config.start, self._cell.when_ready, start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    def _run(self) -> Steps:
        """Write the records if the table has none, then start the load."""
        if not self._has_records:
            firsts = iter(range(0, self._records, self._batch_rows))
            yield self._sim.all_of([self._sim.process(self._fill(client, firsts)) for client in self._clients])
        self._is_checked = self._sim.facts.wants(Invoked)
        written = 0 if self._has_records else self._records
        self._sim.emit(YcsbStarted(self.name, self.config.table, self._records, written))
        self._driver.start()

    def _fill(self, client: TableClient, firsts: Iterator[int]) -> Steps:
        client.rows.is_internal = True
        for first in firsts:
            names = [self._names[number] for number in range(first, min(first + self._batch_rows, self._records))]
            of = self._properties
            writes = [RowWrite("put", (name,), first_row(name, of.fieldcount, of.fieldlength)) for name in names]
            while writes:
                # Writes that time out are retried with the same values.
                try:
                    errors = yield from client.write_batch(self.config.table, writes)
                except OtsError as error:
                    if error.code not in TRANSIENT:
                        raise ScenarioError(f"load {self.name}: its records cannot be written: {error}") from None
                else:
                    writes = [write for write, code in zip(writes, errors, strict=True) if code in TRANSIENT]
        client.rows.is_internal = False

    # Operations

    def _start(self, worker: int, ended: Ended) -> None:
        """Start a randomly chosen operation.

        Each closed-loop client has its own random stream, since its next operation starts when the previous one ends.
        """
        entity = worker if self.config.arrival is None else -1
        draws = self._draws.get(entity)
        if draws is None:
            draws = self._context.stream(self.name, "arrivals" if entity < 0 else f"client-{worker}", "operation")
            self._draws[entity] = draws
        op = self._ops[bisect_right(self._ends, draws.uniform() * self._ends[-1], hi=len(self._ends) - 1)]
        now_ns = self._sim.now
        unfinished = self._sim.unfinished.start(now_ns, TableOperation.kind, op, self.name)
        done = partial(self._on_operation_ended, op, now_ns, unfinished, ended)
        if op == "insert":
            number, self._next_record = self._next_record, self._next_record + 1
            self._put(worker, self._names[number], partial(self._on_inserted, number, done))
            return
        if self._ranges is None:
            name = self._names[self._chooser.choose(draws, self._count)]
        else:
            name = self._names.at(self._ranges.take(worker % self.config.processes))
        if op == "read":
            self._read(worker, name, draws, done)
        elif op == "update":
            self._update(worker, name, draws, done)
        elif op == "modify":
            self._read(worker, name, draws, partial(self._modify, worker, name, draws, done))
        else:
            self._scan(worker, name, draws, done)

    def _on_operation_ended(self, op: str, start_ns: int, unfinished: int, ended: Ended, result: Any) -> None:
        error = _error(result)
        self._sim.emit(TableOperation(self.name, op, start_ns, error))
        self._sim.unfinished.end(unfinished)
        ended(not error)

    def _on_inserted(self, number: int, done: Done, result: Any) -> None:
        """Handle a finished insert. A record becomes selectable once its insert and all earlier inserts have ended."""
        self._inserted_early[number] = None
        while self._count in self._inserted_early:
            del self._inserted_early[self._count]
            self._count += 1
        done(result)

    def _modify(self, worker: int, name: str, draws: Stream, done: Done, result: Any) -> None:
        if _error(result):
            done(result)
        else:
            self._update(worker, name, draws, done)

    def _read(self, worker: int, name: str, draws: Stream, done: Done) -> None:
        columns = () if self._properties.readallfields else (draws.choice(self._fields),)
        if self._is_checked:
            done = self._record_invocation(worker, "get", name, columns, done)
        self._rows[worker % len(self._rows)].read(self.config.table, ((name,),), done, columns)

    def _scan(self, worker: int, name: str, draws: Stream, done: Done) -> None:
        minimum, maximum = self._properties.minscanlength, self._properties.maxscanlength
        limit = minimum + draws.integer(maximum - minimum + 1)
        if self._ranges is not None:
            self._ranges.skip(worker % self.config.processes, limit - 1)
        if self._is_checked:
            done = self._record_invocation(worker, "scan", name, (limit,), done)
        self._rows[worker % len(self._rows)].scan(self.config.table, (name,), (), done, limit=limit)

    def _update(self, worker: int, name: str, draws: Stream, done: Done) -> None:
        cell = self._new_cell()
        row = self._row(cell) if self._properties.writeallfields else {draws.choice(self._fields): cell}
        if self._is_checked:
            done = self._record_invocation(worker, "update", name, row, done)
        self._rows[worker % len(self._rows)].write(self.config.table, (RowWrite("update", (name,), row),), done)

    def _put(self, worker: int, name: str, done: Done) -> None:
        row = self._row(self._new_cell())
        if self._is_checked:
            done = self._record_invocation(worker, "put", name, row, done)
        self._rows[worker % len(self._rows)].write(self.config.table, (RowWrite("put", (name,), row),), done)

    def _new_cell(self) -> Blob:
        self._cells += 1
        return Blob(f"{self.name}.{self._cells}".encode(), self._properties.fieldlength)

    def _row(self, cell: Blob) -> Row:
        return dict.fromkeys(self._fields, cell)

    # For checkers

    def _record_invocation(
        self, worker: int, op: str, name: str, requested: Row | tuple[str | int, ...], done: Done
    ) -> Done:
        """Record a request's start in the history; return a callback that records its result."""
        client, number = f"{self.name}-{worker}", self._requests
        self._requests += 1
        argument = _as_text(requested) if isinstance(requested, Mapping) else " ".join(map(str, requested))
        self._sim.emit(Invoked("ots", self.name, client, number, name, op, argument))
        return partial(self._record_result, client, number, op, done)

    def _record_result(self, client: str, number: int, op: str, done: Done, result: Any) -> None:
        error = _error(result)
        if error:
            outcome = "unknown" if error in TRANSIENT and op in ("update", "put") else "fail"
            self._sim.emit(Returned(self.name, client, number, outcome, error))
        else:
            self._sim.emit(Returned(self.name, client, number, "ok", _result_text(op, result)))
        done(result)


def _error(result: Any) -> str:
    """The error code of a request; empty if it has succeeded."""
    if isinstance(result, OtsError):
        return result.code
    return result[0] if result and isinstance(result[0], str) else ""


def _result_text(op: str, result: Any) -> str:
    """The result of a request as text; for a scan, its rows with their keys, joined by commas."""
    if op == "get":
        return "none" if result[0] is None else _as_text(result[0])
    if op == "scan":
        return ",".join(f"{name} {_as_text(row)}" for (name,), row in result)
    return ""


def _as_text(row: Row) -> str:
    return " ".join(f"{field}:{cell.tag.hex()}" for field, cell in row.items() if isinstance(cell, Blob))
