"""YCSB load on an OTS table: open or closed loop, with a few callbacks per operation.

A YCSB *record* is one row of the table. Records are numbered from 0, and a record's *name* is its key. The load runs in
two phases:

1. Unless the table is preloaded, write the initial records in batches.
2. Start the load driver. For each operation, draw its type (read, update, insert, scan or read-modify-write) and its
   record, and send the request.

The data that each operation wrote or read is emitted for checkers, as in a history load: a row as ``field:tag`` of its
values, joined by spaces. The value of each write has a unique tag.
"""

from bisect import bisect_right
from collections.abc import Iterator, Mapping
from functools import partial
from itertools import accumulate
from typing import Any

from feitian_sim.kernel import SECOND, ScenarioError, Simulation, Steps, Stream, limits
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.kernel.settings.data_files import read_text
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.errors import TRANSIENT, OtsError
from feitian_sim.services.ots.keys import encode_table_prefix
from feitian_sim.services.ots.loads.config import YcsbLoad, YcsbProperties, list_table_mismatches
from feitian_sim.services.ots.loads.facts import TableOperation, YcsbStarted
from feitian_sim.services.ots.loads.property_file import PropertyFile, list_unfollowed, read_properties
from feitian_sim.services.ots.loads.record_choice import Ranges, RecordChooser
from feitian_sim.services.ots.records import RecordNames, build_initial_row, list_field_names, record_bytes
from feitian_sim.services.ots.row_requests import Done, RowWrite
from feitian_sim.services.ots.rows import Blob, Row
from feitian_sim.services.ots.schema import MAX_BYTES_WRITTEN
from feitian_sim.services.ots.wiring import OtsCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import Invoked, Returned, SettingUnused
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.readiness import watch_start

_USER = "ycsb"
#: The maximum number of initial records in one batch.
_MAX_BATCH_ROWS = 100
#: Room for the headers of such a batch.
_BATCH_HEADER_BYTES = 1024
#: The key of the random stream that all arrivals of an open load share.
_ARRIVALS = -1


class YcsbClients:
    """Runs one YCSB load, distributing its operations over the client processes."""

    def __init__(self, config: YcsbLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._file: PropertyFile | None = None

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._context = context
        self._sim: Simulation = context.sim
        self._cell = context.cell(OtsCell)
        properties = self._read_properties(context)
        self._properties = properties
        self._set_up_records()
        self._ops = tuple(op for op, share in properties.proportions.items() if share)
        self._cumulative_shares = tuple(accumulate(share for share in properties.proportions.values() if share))
        has_reads = any(op not in ("insert", "update") for op in self._ops)
        if self._is_preloaded and has_reads and self._sequential_ranges is None:
            self._cell.expect_reads(properties.table, self._sample_names())
        self._fields = list_field_names(properties.fieldcount)
        self._rows_per_batch = self._count_rows_per_batch()
        self._clients: list[TableClient] = [
            self._cell.client(endpoint, is_of_workload=True)
            for endpoint in context.endpoints(self.name, config.processes, _USER)
        ]
        self._streams: dict[int, Stream] = {}
        self._value_count = 0
        self._request_count = 0
        limit = config.limit or properties.operationcount or None
        driver_config = config.model_copy(update={"limit": limit})
        self._driver = LoadDriver.of(context, self.name, self._start_operation, driver_config)
        self._sim.final_probes.append(self._driver.emit_account)

    def _read_properties(self, context: LoadContext) -> YcsbProperties:
        file = self.config.file
        if file is None:
            return self.config.resolve_properties({})
        self._file = read_properties(file, read_text(context.data_file(file), limits.SCRIPT_CHARACTERS))
        try:
            return self.config.resolve_properties(self._file.keys)
        except ValueError as error:
            raise ScenarioError(f"load {self.name}, with {file}: {error}") from None

    def _set_up_records(self) -> None:
        """Determine how many records exist at the start, what their names are, and how operations choose among them."""
        properties = self._properties
        tables = self._cell.config.tables
        for _, message in list_table_mismatches(self.config, properties, tables):
            raise ScenarioError(f"load {self.name}: {message}")
        preloaded_count = next(table.records for table in tables if table.name == self._properties.table)
        self._is_preloaded = bool(preloaded_count)
        self._initial_record_count = preloaded_count or properties.recordcount
        # The number of the record that the next insert creates.
        self._next_insert_number = self._initial_record_count
        # Operations choose among the records below this number: the first record whose insert has not ended.
        self._selectable_count = self._initial_record_count
        # The records whose insert has ended before that of an earlier record.
        self._inserted_early: dict[int, None] = {}

        # A name is a hash of the record's number, unless YCSB's ``insertorder`` asks for names in ascending order.
        # Preloaded records always have hashed names.
        are_inserts_ordered = properties.insertorder == "ordered"
        are_initial_names_hashed = self._is_preloaded or not are_inserts_ordered
        self._names = RecordNames(
            self._initial_record_count, hashed=are_initial_names_hashed, ordered=are_inserts_ordered
        )

        total_share = sum_sequentially(properties.proportions.values())
        expected_insert_count = round(properties.operationcount * properties.insertproportion / total_share)
        self._chooser = RecordChooser(properties.requestdistribution, self._initial_record_count, expected_insert_count)
        is_sequential = properties.requestdistribution == "sequential"
        self._sequential_ranges = Ranges(self._initial_record_count, self.config.processes) if is_sequential else None

    def _count_rows_per_batch(self) -> int:
        """Return how many initial records fit in a batch, which is one write, one record of a log, and one message."""
        chunk_bytes = self._context.cell(PanguCell).chunk_size_bytes
        message_bytes = self._context.kuafu.max_message_size
        batch_bytes = min(MAX_BYTES_WRITTEN, chunk_bytes // 4, message_bytes) - _BATCH_HEADER_BYTES
        properties = self._properties
        row_bytes = record_bytes(
            encode_table_prefix(self._properties.table), properties.fieldcount, properties.fieldlength
        )
        return max(1, min(_MAX_BATCH_ROWS, batch_bytes // row_bytes))

    def _sample_names(self) -> Iterator[str]:
        """Yield, without end, the names of initial records as this load would choose them, to warm the caches."""
        draws = self._context.stream(self.name, "past", "operation")
        while True:
            yield self._names[self._chooser.choose(draws, self._initial_record_count)]

    def start(self) -> None:
        """Start the load at its configured time, or as soon afterwards as OTS is ready. See :class:`RunningLoad`."""
        if self._file is not None:
            clients = self.config.count_clients(len(self._context.datacenter.machines))
            unfollowed = list_unfollowed(self._file, self.config, self._properties, clients, self._initial_record_count)
            for setting, consequence in unfollowed:
                self._sim.emit(SettingUnused(self.name, f"{setting} in {self.config.file}", consequence))
        start = watch_start(self._sim, self.name, "OTS", lambda: self._sim.process(self._fill_table_and_start_driver()))
        self._sim.call_at(self.config.start, self._cell.when_ready, start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    def _fill_table_and_start_driver(self) -> Steps:
        """Write the initial records unless the table is preloaded, then start the operations."""
        if not self._is_preloaded:
            batch_starts = iter(range(0, self._initial_record_count, self._rows_per_batch))
            writers = [self._sim.process(self._write_batches(client, batch_starts)) for client in self._clients]
            yield self._sim.all_of(writers)
        # Whether a checker wants the history of the requests and their results.
        self._has_history = self._sim.facts.wants(Invoked)
        written_count = 0 if self._is_preloaded else self._initial_record_count
        self._sim.emit(YcsbStarted(self.name, self._properties.table, self._initial_record_count, written_count))
        if self._file is not None and self._file.client.maxexecutiontime and self.config.stop is None:
            self._driver.stop_at(self._sim.now + self._file.client.maxexecutiontime * SECOND)
        self._driver.start()

    def _write_batches(self, client: TableClient, batch_starts: Iterator[int]) -> Steps:
        """Write batches of initial records. All clients share ``batch_starts``, the first record of each batch."""
        properties = self._properties
        client.rows.is_internal = True
        for batch_start in batch_starts:
            batch_end = min(batch_start + self._rows_per_batch, self._initial_record_count)
            names = [self._names[number] for number in range(batch_start, batch_end)]
            writes = [
                RowWrite("put", (name,), build_initial_row(name, properties.fieldcount, properties.fieldlength))
                for name in names
            ]
            while writes:
                # Writes that time out are retried with the same values.
                try:
                    errors = yield from client.write_batch(self._properties.table, writes)
                except OtsError as error:
                    if error.code not in TRANSIENT:
                        raise ScenarioError(f"load {self.name}: its records cannot be written: {error}") from None
                else:
                    writes = [write for write, code in zip(writes, errors, strict=True) if code in TRANSIENT]
        client.rows.is_internal = False

    # Operations

    def _start_operation(self, worker: int, ended: Ended) -> None:
        """Start a randomly chosen operation for the load driver."""
        draws = self._get_stream(worker)
        op = self._draw_op(draws)
        now_ns = self._sim.now
        unfinished_id = self._sim.unfinished.start(now_ns, TableOperation.kind, op, self.name)
        done = partial(self._on_operation_ended, op, now_ns, unfinished_id, ended)
        if op == "insert":
            number = self._next_insert_number
            self._next_insert_number += 1
            self._put(worker, self._names[number], partial(self._on_inserted, number, done))
            return
        if self._sequential_ranges is None:
            name = self._names[self._chooser.choose(draws, self._selectable_count)]
        else:
            name = self._names.get_sorted_name(self._sequential_ranges.take(worker % self.config.processes))
        if op == "read":
            self._read(worker, name, draws, done)
        elif op == "update":
            self._update(worker, name, draws, done)
        elif op == "modify":
            self._read(worker, name, draws, partial(self._on_read_for_modify, worker, name, draws, done))
        else:
            self._scan(worker, name, draws, done)

    def _get_stream(self, worker: int) -> Stream:
        """Return the random stream of a worker's operations.

        Each closed-loop client has its own stream, since its next operation starts when the previous one ends.
        """
        is_closed_loop = self.config.arrival is None
        stream_key = worker if is_closed_loop else _ARRIVALS
        draws = self._streams.get(stream_key)
        if draws is None:
            draws = self._context.stream(self.name, f"client-{worker}" if is_closed_loop else "arrivals", "operation")
            self._streams[stream_key] = draws
        return draws

    def _draw_op(self, draws: Stream) -> str:
        """Draw a type of operation, in proportion to its share."""
        point = draws.uniform() * self._cumulative_shares[-1]
        return self._ops[bisect_right(self._cumulative_shares, point, hi=len(self._ops) - 1)]

    def _get_client(self, worker: int) -> TableClient:
        return self._clients[worker % len(self._clients)]

    def _on_operation_ended(self, op: str, start_ns: int, unfinished_id: int, ended: Ended, result: Any) -> None:
        error = _get_error_code(result)
        self._sim.emit(TableOperation(self.name, op, start_ns, error))
        self._sim.unfinished.end(unfinished_id)
        ended(not error)

    def _on_inserted(self, number: int, done: Done, result: Any) -> None:
        """Handle a finished insert. A record becomes selectable once its insert and all earlier inserts have ended."""
        self._inserted_early[number] = None
        while self._selectable_count in self._inserted_early:
            del self._inserted_early[self._selectable_count]
            self._selectable_count += 1
        done(result)

    def _on_read_for_modify(self, worker: int, name: str, draws: Stream, done: Done, result: Any) -> None:
        """Continue a read-modify-write: update the record, unless the read has failed."""
        if _get_error_code(result):
            done(result)
        else:
            self._update(worker, name, draws, done)

    def _read(self, worker: int, name: str, draws: Stream, done: Done) -> None:
        columns = () if self._properties.readallfields else (draws.choice(self._fields),)
        if self._has_history:
            done = self._record_invocation(worker, "get", name, columns, done)
        self._get_client(worker).rows.read(self._properties.table, ((name,),), done, columns)

    def _scan(self, worker: int, name: str, draws: Stream, done: Done) -> None:
        min_length = self._properties.minscanlength
        max_length = self._properties.maxscanlength
        limit = min_length + draws.integer(max_length - min_length + 1)
        if self._sequential_ranges is not None:
            self._sequential_ranges.skip(worker % self.config.processes, limit - 1)
        if self._has_history:
            done = self._record_invocation(worker, "scan", name, (limit,), done)
        self._get_client(worker).rows.scan(self._properties.table, (name,), (), done, limit=limit)

    def _update(self, worker: int, name: str, draws: Stream, done: Done) -> None:
        value = self._create_value()
        row = self._build_row(value) if self._properties.writeallfields else {draws.choice(self._fields): value}
        if self._has_history:
            done = self._record_invocation(worker, "update", name, row, done)
        self._get_client(worker).rows.write(self._properties.table, (RowWrite("update", (name,), row),), done)

    def _put(self, worker: int, name: str, done: Done) -> None:
        row = self._build_row(self._create_value())
        if self._has_history:
            done = self._record_invocation(worker, "put", name, row, done)
        self._get_client(worker).rows.write(self._properties.table, (RowWrite("put", (name,), row),), done)

    def _create_value(self) -> Blob:
        """Return a field value with a tag that no other write has."""
        self._value_count += 1
        return Blob(f"{self.name}.{self._value_count}".encode(), self._properties.fieldlength)

    def _build_row(self, value: Blob) -> Row:
        """Return a row with ``value`` in every field."""
        return dict.fromkeys(self._fields, value)

    # For checkers

    def _record_invocation(
        self, worker: int, op: str, name: str, requested: Row | tuple[str | int, ...], done: Done
    ) -> Done:
        """Record a request's start in the history; return a callback that records its result."""
        client = f"{self.name}-{worker}"
        number = self._request_count
        self._request_count += 1
        argument = _format_row(requested) if isinstance(requested, Mapping) else " ".join(map(str, requested))
        self._sim.emit(Invoked("ots", self.name, client, number, name, op, argument))
        return partial(self._record_result, client, number, op, done)

    def _record_result(self, client: str, number: int, op: str, done: Done, result: Any) -> None:
        error = _get_error_code(result)
        if error:
            outcome = "unknown" if error in TRANSIENT and op in ("update", "put") else "fail"
            self._sim.emit(Returned(self.name, client, number, outcome, error))
        else:
            self._sim.emit(Returned(self.name, client, number, "ok", _format_result(op, result)))
        done(result)


def _get_error_code(result: Any) -> str:
    """Return the error code in the result of a request, or "" if the request has succeeded.

    The result is an :class:`OtsError` if the whole request has failed. Otherwise it is a sequence: of rows for a read, of
    (key, row) pairs for a scan, or of error codes for a write. Each write of this load has one row, and so one code.
    """
    if isinstance(result, OtsError):
        return result.code
    is_write_result = bool(result) and isinstance(result[0], str)
    return result[0] if is_write_result else ""


def _format_result(op: str, result: Any) -> str:
    """Return the result of a request as text; for a scan, its rows with their keys, joined by commas."""
    if op == "get":
        return "none" if result[0] is None else _format_row(result[0])
    if op == "scan":
        return ",".join(f"{name} {_format_row(row)}" for (name,), row in result)
    return ""


def _format_row(row: Row) -> str:
    return " ".join(f"{field}:{value.tag.hex()}" for field, value in row.items() if isinstance(value, Blob))
