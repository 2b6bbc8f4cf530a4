"""Low-level row requests of the client: validated against the table's schema and sent to the partitions.

Every operation ends with one call of ``done(result)``; on failure the result is an :class:`OtsError`. The interface uses
only callbacks, for speed, because loads issue many operations.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, Literal, Protocol

from feitian_sim.fuxi.service.client import CIRCUIT_OPEN
from feitian_sim.fuxi.service.messages import BUSY, Answered
from feitian_sim.kernel import Owner, Simulation, Timer, record
from feitian_sim.runtime.service_error import choose_denial_code
from feitian_sim.services.ots.catalogue import CATALOGUE, decode_schema
from feitian_sim.services.ots.config import OtsClientConfig
from feitian_sim.services.ots.errors import (
    NO_PERMISSION,
    NOT_EXIST,
    PARAMETER_INVALID,
    SERVER_BUSY,
    SERVER_UNAVAILABLE,
    TIMEOUT,
    TRANSIENT,
    OtsError,
)
from feitian_sim.services.ots.facts import RequestFailed
from feitian_sim.services.ots.keys import Key, decode_key, encode_key, truncate_to_first_column
from feitian_sim.services.ots.messages import (
    CONDITION_FAILED,
    ELSEWHERE,
    Condition,
    ReadRows,
    RowsRead,
    RowsScanned,
    RowsWritten,
    ScanRows,
    Write,
    WriteRows,
)
from feitian_sim.services.ots.rows import Row
from feitian_sim.services.ots.schema import (
    MAX_BYTES_SCANNED,
    MAX_BYTES_WRITTEN,
    MAX_COLUMNS_READ,
    MAX_ROWS_READ,
    MAX_ROWS_SCANNED,
    MAX_ROWS_WRITTEN,
    TableSchema,
    check_and_measure_row,
    check_count,
)

#: Gets the result of an operation, or an :class:`OtsError`.
Done = Callable[[Any], object]
#: Starts an operation, given its table's schema and its deadline.
_Start = Callable[[TableSchema, int], object]

#: In place of an error: another client has executed this write of the same request, or was finally rejected.
DONE_BEFORE, REJECTED_BEFORE = "done before", "refused before"
#: Size of a request, excluding its keys and rows.
_HEAD_BYTES = 64


class PartitionedService(Protocol):
    """Client interface for reaching partitions; see :class:`~feitian_sim.fuxi.service.client.ServiceClient`."""

    def query(
        self,
        key: bytes,
        done: Callable[[Answered | None, int], object],
        *,
        write: bool = ...,
        body: Any = ...,
        size_bytes: int = ...,
        until_ns: int = ...,
    ) -> None:
        """Send a request to the partition of a key; ``done(None, tries)`` on timeout."""
        ...

    @property
    def owner(self) -> Owner:
        """The client's process."""
        ...

    @property
    def date_ns(self) -> int:
        """The time of day by the clock of the client's machine."""
        ...

    def name_attempt(self, key: bytes) -> str:
        """Return the state that starts whenever a request for this key is retried."""
        ...

    def partition_of(self, key: bytes) -> int:
        """Return the number of the key's partition, according to the client's partition map."""
        ...


@record
class RowWrite:
    """Write to one row: ``put`` replaces it, ``update`` changes some columns, ``delete`` removes it.

    ``row`` holds the cells to write, and ``drop`` the columns that an update removes.
    """

    kind: Literal["put", "update", "delete"]
    key: Key
    row: Row | None = None
    drop: tuple[str, ...] = ()
    condition: Condition | None = None


@dataclass(slots=True, eq=False)
class _WaitingOperation:
    """An operation that has waited for its table's schema since ``since_ns``, and must end by ``until_ns``."""

    op: str
    start: _Start
    done: Done
    since_ns: int
    until_ns: int


@dataclass(slots=True, eq=False)
class _SchemaRead:
    """A read of a table's schema in the catalogue, which all operations on the table share."""

    since_ns: int
    #: The operations that wait for the read, each with the timer of its deadline.
    waiting: dict[_WaitingOperation, Timer]
    #: Whether the catalogue is taken to be away, so that operations continue with the expired schema.
    is_overdue: bool = False
    #: Whether an operation has started with the expired schema. Then the read is repeated if it fails.
    is_wanted: bool = False
    #: Whether the client has created or deleted the table meanwhile, so that the result must not be cached.
    is_forgotten: bool = False

    def release(self) -> list[_WaitingOperation]:
        """Remove the waiting operations, cancel their timers, and return the operations."""
        operations = list(self.waiting)
        for timer in self.waiting.values():
            timer.cancel()
        self.waiting.clear()
        return operations


class RowRequests:
    """Sends the row requests of one client process. ``name``: unique among all processes, past and present.

    Methods take a table name, or a schema for tables that the catalogue does not list (such as one being deleted). An
    operation ends by the configured deadline, or by the caller's, the time ``until_ns``, if that is earlier.
    """

    def __init__(
        self, sim: Simulation, service: PartitionedService, instance: str, name: str, config: OtsClientConfig
    ) -> None:
        self._sim = sim
        self.service = service
        self.instance = instance
        #: Whether the requests belong to set-up or to another service of the platform, and not to a user.
        self.is_internal = False
        self._name = name
        self._config = config
        self._requests = 0
        # Schemas by the names of tables, and when they expire.
        self._schemas: dict[str, tuple[TableSchema, int]] = {}
        # Reads of the catalogue in flight, by the names of tables.
        self._reads: dict[str, _SchemaRead] = {}

    # Operations

    def read(
        self,
        table: str | TableSchema,
        keys: Sequence[Key],
        done: Done,
        columns: Iterable[str] = (),
        until_ns: int | None = None,
    ) -> None:
        """Read rows and call ``done(rows)`` with the row, or None, for each key.

        The rows may be read at different instants. ``columns`` selects the columns; the default is all.
        """
        self._with_schema("read", table, _Reading(self, keys, columns, done).start, done, until_ns)

    def write(
        self,
        table: str | TableSchema,
        writes: Sequence[RowWrite],
        done: Done,
        *,
        together: bool = False,
        request: str = "",
        final: bool = False,
        date_ns: int | None = None,
        fences: tuple[str, ...] = (),
        until_ns: int | None = None,
    ) -> None:
        """Write rows and call ``done(errors)`` with one error code per write, empty on success.

        With ``together`` the batch is atomic, and all keys must have the same first column.

        ``request`` is a deduplication id that several clients may share. A write that one client has already applied is
        not repeated, and returns :data:`DONE_BEFORE`. With ``final``, a failed condition is permanent: later attempts by
        any of these clients return :data:`REJECTED_BEFORE`. ``date_ns``, by default now, and ``fences``: see
        :class:`~.messages.WriteRows`.
        """
        date_ns = self.service.date_ns if date_ns is None else date_ns
        writing = _Writing(self, writes, together, request, final, date_ns, fences, done)
        self._with_schema("write", table, writing.start, done, until_ns)

    def scan(
        self,
        table: str | TableSchema,
        low: Key,
        high: Key,
        done: Done,
        *,
        limit: int | None = None,
        columns: Iterable[str] = (),
        until_ns: int | None = None,
    ) -> None:
        """Scan from ``low`` to ``high`` (exclusive) and call ``done(rows)`` with (key, row) pairs in key order.

        Either bound may be a key prefix. An empty ``high`` means the end of the table.
        """

        def start(schema: TableSchema, until_ns: int) -> None:
            first = schema.encode_key(low, is_whole=False)
            end = schema.encode_key(high, is_whole=False) if high else schema.end
            if first > end:
                raise OtsError(
                    PARAMETER_INVALID, f"a scan of {schema.name} starts at {low!r} and ends before, at {high!r}"
                )
            if limit is not None and limit < 1:
                raise OtsError(PARAMETER_INVALID, f"a scan has a limit of 1 row at least; found {limit}")
            wanted = tuple(columns)
            _check_columns(wanted)
            _Scan(self, schema, end, limit, wanted, done, until_ns).query(first)

        self._with_schema("scan", table, start, done, until_ns)

    # Schemas

    def fetch_schema(self, table: str, done: Done, until_ns: int | None = None) -> None:
        """Look up a table's schema and call ``done(schema)``."""
        self._with_schema("describe", table, lambda schema, _: done(schema), done, until_ns)

    def forget(self, table: str) -> None:
        """Remove a table's schema from the cache, so that the next operation looks it up again."""
        self._schemas.pop(table, None)
        if table in self._reads:
            self._reads[table].is_forgotten = True

    def _with_schema(self, op: str, table: str | TableSchema, start: _Start, done: Done, until_ns: int | None) -> None:
        """Start an operation as soon as the table's schema is known."""
        own_ns = self._sim.now + self._config.deadline
        if until_ns is None or own_ns < until_ns:
            until_ns = own_ns
        if isinstance(table, TableSchema):
            schema = table
        else:
            known = self._schemas.get(table)
            if known is None or self._sim.now >= known[1]:
                self._wait_for_schema(table, _WaitingOperation(op, start, done, self._sim.now, until_ns))
                return
            schema = known[0]
        try:
            start(schema, until_ns)
        except OtsError as error:
            self._fail(op, schema.name, error, done)

    def _fail(self, op: str, table: str, error: OtsError, done: Done) -> None:
        self.count_error(op, table, error.code)
        done(error)

    def _wait_for_schema(self, table: str, operation: _WaitingOperation) -> None:
        """Wait for the table's schema. All operations share one read, and each keeps its own deadline."""
        read = self._reads.get(table)
        if read is not None and read.is_overdue and table in self._schemas:
            read.is_wanted = True
            self._continue(operation, self._schemas[table][0])
            return
        left_ns = max(0, operation.until_ns - self._sim.now)
        timer = self.service.owner.start_timer(left_ns, self._on_schema_timeout, table, operation)
        if read is None:
            self._read_schema(table, _SchemaRead(self._sim.now, {operation: timer}))
        else:
            read.waiting[operation] = timer

    def _read_schema(self, table: str, read: _SchemaRead) -> None:
        self._reads[table] = read
        if table in self._schemas and not read.is_overdue:
            left_ns = next(iter(read.waiting)).until_ns - self._sim.now
            timeout_ns = self._config.compute_refresh_wait_ns(left_ns)
            self.service.owner.call_later(timeout_ns, self._continue_with_cached, table, read)
        self._sim.note_condition_start(self._name_lookup(table), f"the schema of {table} is being read")
        ended = partial(self._read_ended, table)
        self._with_schema("read", CATALOGUE, _Lookup(self, [(table,)], (), ended).start, ended, None)

    def _name_lookup(self, table: str) -> str:
        return self.service.name_attempt(encode_key(CATALOGUE.prefix, (table,)))

    def _continue(self, operation: _WaitingOperation, schema: TableSchema) -> None:
        self._with_schema(operation.op, schema, operation.start, operation.done, operation.until_ns)

    def _continue_with_cached(self, table: str, read: _SchemaRead) -> None:
        """Stop waiting for a catalogue that does not answer, if the table's expired schema is still cached."""
        if table in self._schemas:
            schema, _ = self._schemas[table]
            read.is_overdue = True
            for operation in read.release():
                self._continue(operation, schema)

    def _on_schema_timeout(self, table: str, operation: _WaitingOperation) -> None:
        del self._reads[table].waiting[operation]
        self._sim.blame(self._name_lookup(table))
        self._fail_waiting(table, operation, _build_error(None))

    def _fail_waiting(self, table: str, operation: _WaitingOperation, error: OtsError) -> None:
        if error.code == TIMEOUT:
            self._config.report_timeout(self._sim, self.instance, operation.until_ns)
        self._fail(operation.op, table, error, operation.done)

    def _read_ended(self, table: str, result: Any) -> None:
        read = self._reads.pop(table)
        if isinstance(result, OtsError):
            self._read_failed(table, read, result)
            return
        schema = decode_schema(table, result[0])
        if schema is None:
            self.forget(table)
            self._read_failed(table, read, OtsError(NOT_EXIST, f"there is no table {table} in {self.instance}"))
            return
        if not read.is_forgotten:
            self._schemas[table] = schema, read.since_ns + self._config.catalogue
        for operation in read.release():
            self._continue(operation, schema)

    def _read_failed(self, table: str, read: _SchemaRead, error: OtsError) -> None:
        if error.code in TRANSIENT and table in self._schemas:
            if read.is_wanted:
                self._read_schema(table, _SchemaRead(self._sim.now, {}, is_overdue=True))
            self._continue_with_cached(table, read)
            return
        if error.code in TRANSIENT:
            # Operations that joined the read later have time and attempts left.
            later = [operation for operation in read.waiting if operation.since_ns > read.since_ns]
            if later:
                waiting = {operation: read.waiting.pop(operation) for operation in later}
                self._read_schema(table, _SchemaRead(self._sim.now, waiting))
        for operation in read.release():
            self._fail_waiting(table, operation, error)

    # For operations in flight

    def allocate_id(self) -> str:
        """A unique id for a write."""
        self._requests += 1
        return f"{self._name}.{self._requests}"

    def count_error(self, op: str, table: str, code: str, rows: int = 1) -> None:
        """Emit an error fact."""
        self._sim.emit(RequestFailed(self.instance, table, op, code, rows, self.is_internal))


class _Batch(ABC):
    """Rows of one operation, requested partition by partition; rows that have moved are requested again."""

    __slots__ = ("_done", "_keys", "_open", "_requests", "_results", "_schema", "_until_ns")
    _requests: RowRequests
    _done: Done

    def _query_all(self, schema: TableSchema, keys: tuple[bytes, ...], until_ns: int) -> None:
        """Request the rows with these keys."""
        self._schema = schema
        self._keys = keys
        self._until_ns = until_ns
        self._results: list[Any] = [None] * len(keys)
        # Requests in flight.
        self._open = 0
        if len(keys) == 1:
            self._open = 1
            self._send((0,))
        else:
            self._query(range(len(keys)))

    def _query(self, positions: Sequence[int]) -> None:
        groups: dict[int, list[int]] = {}
        for position in positions:
            groups.setdefault(self._requests.service.partition_of(self._keys[position]), []).append(position)
        self._open += len(groups)
        for group in groups.values():
            self._send(group)

    @abstractmethod
    def _send(self, positions: Sequence[int]) -> None:
        """Request rows from one partition."""

    def _on_answer(self, positions: Sequence[int], reply: Answered | None, tries: int) -> None:
        """Handle a partition's reply or a timeout: resend rows that have moved, or finish if nothing is pending."""
        self._open -= 1
        elsewhere = self._take(positions, reply)
        if elsewhere:
            self._query(elsewhere)
        elif not self._open:
            self._end()

    @abstractmethod
    def _take(self, positions: Sequence[int], reply: Answered | None) -> Sequence[int]:
        """Store the results; returns the positions of rows that are in another partition."""

    @abstractmethod
    def _end(self) -> None:
        """Count errors, and give the results to the caller."""


class _Reading(_Batch):
    """A batch read in progress."""

    __slots__ = ("_columns", "_error", "_rows")

    def __init__(self, requests: RowRequests, rows: Sequence[Key], columns: Iterable[str], done: Done) -> None:
        self._requests = requests
        self._done = done
        self._rows = rows
        self._columns = tuple(columns)
        self._error: OtsError | None = None

    def start(self, schema: TableSchema, until_ns: int) -> None:
        """Validate and send the request."""
        check_count(self._rows, MAX_ROWS_READ)
        if self._columns:
            _check_columns(self._columns)
        self._query_all(schema, tuple([schema.encode_key(key) for key in self._rows]), until_ns)

    def _send(self, positions: Sequence[int]) -> None:
        keys = self._keys
        if len(positions) < len(keys):
            keys = tuple([keys[position] for position in positions])
        self._requests.service.query(
            keys[0],
            partial(self._on_answer, positions),
            body=ReadRows(keys, self._columns),
            size_bytes=_HEAD_BYTES + sum(map(len, keys)),
            until_ns=self._until_ns,
        )

    def _take(self, positions: Sequence[int], reply: Answered | None) -> Sequence[int]:
        if reply is None or not reply.ok:
            self._error = _build_error(reply)
            return ()
        found: RowsRead = reply.body
        for position, row in zip(positions, found.rows, strict=True):
            self._results[position] = row
        return [positions[place] for place in found.elsewhere] if found.elsewhere else ()

    def _end(self) -> None:
        if self._error is None:
            self._done(self._results)
        else:
            self._requests.count_error("read", self._schema.name, self._error.code, len(self._keys))
            self._done(self._error)


class _Lookup(_Reading):
    """A read of a table's schema. Its error is counted by each operation that waits for it, and not once more here."""

    __slots__ = ()

    def _end(self) -> None:
        self._done(self._error or self._results)


class _Writing(_Batch):
    """A batch write in progress."""

    __slots__ = (
        "_date_ns",
        "_fences",
        "_final",
        "_id",
        "_operation",
        "_request",
        "_retried",
        "_rows",
        "_sizes",
        "_together",
        "_writes",
    )

    def __init__(
        self,
        requests: RowRequests,
        rows: Sequence[RowWrite],
        together: bool,
        request: str,
        final: bool,
        date_ns: int,
        fences: tuple[str, ...],
        done: Done,
    ) -> None:
        self._requests = requests
        self._done = done
        self._rows = rows
        self._together = together
        self._request = request
        self._date_ns = date_ns
        self._fences = fences
        # Only a caller with its own id may try it again under another condition.
        self._final = final or not request
        # Positions of the rows that were answered only after a retry.
        self._retried: tuple[int, ...] = ()

    def start(self, schema: TableSchema, until_ns: int) -> None:
        """Validate and send the request."""
        rows = self._rows
        check_count(rows, MAX_ROWS_WRITTEN)
        keys = tuple([schema.encode_key(write.key) for write in rows])
        if len(keys) > 1 and len(dict.fromkeys(keys)) < len(keys):
            raise OtsError(PARAMETER_INVALID, f"a batch writes a row of {schema.name} twice")
        writes, sizes = [], []
        for key, write in zip(keys, rows, strict=True):
            row = write.row or {}
            sizes.append(check_and_measure_row(key, row))
            writes.append(Write(write.kind, key, tuple(row.items()), write.drop, write.condition))
        if sum(sizes) > MAX_BYTES_WRITTEN:
            raise OtsError(PARAMETER_INVALID, f"a write has at most {MAX_BYTES_WRITTEN} bytes; found {sum(sizes)}")
        self._writes, self._sizes = tuple(writes), sizes
        if self._together and len(dict.fromkeys(map(truncate_to_first_column, keys))) > 1:
            raise OtsError(PARAMETER_INVALID, "rows that are written together must have the same first key column")
        # Rows keep the id when they are sent on to another partition: its parent may have written them.
        self._id = self._request or self._requests.allocate_id()
        self._operation = "" if self._final else self._requests.allocate_id()
        self._query_all(schema, keys, until_ns)

    def _on_answer(self, positions: Sequence[int], reply: Answered | None, tries: int) -> None:
        if reply is not None and reply.ok:
            self._retried += tuple(positions) if tries > 1 else ()
        elif any(position in self._retried for position in positions):
            # An attempt before the split may have written them, so a rejection leaves the outcome unknown.
            reply = None
        super()._on_answer(positions, reply, tries)

    def _send(self, positions: Sequence[int]) -> None:
        writes, sizes = self._writes, self._sizes
        if len(positions) < len(writes):
            writes = tuple([writes[position] for position in positions])
            sizes = [sizes[position] for position in positions]
        self._requests.service.query(
            writes[0].key,
            partial(self._on_answer, positions),
            write=True,
            body=WriteRows(self._id, writes, self._together, self._final, self._date_ns, self._operation, self._fences),
            size_bytes=_HEAD_BYTES + sum(sizes),
            until_ns=self._until_ns,
        )

    def _take(self, positions: Sequence[int], reply: Answered | None) -> Sequence[int]:
        if reply is None or not reply.ok:
            errors: Sequence[str] = (_build_error(reply).code,) * len(positions)
        else:
            written: RowsWritten = reply.body
            errors = written.errors
            if self._request and written.repeated:
                errors = [REJECTED_BEFORE if error == CONDITION_FAILED else error or DONE_BEFORE for error in errors]
        elsewhere = []
        for position, error in zip(positions, errors, strict=True):
            self._results[position] = error
            if error == ELSEWHERE:
                elsewhere.append(position)
        return elsewhere

    def _end(self) -> None:
        if any(self._results):
            for error in dict.fromkeys(self._results):
                if error not in ("", DONE_BEFORE, REJECTED_BEFORE):
                    self._requests.count_error("write", self._schema.name, error, self._results.count(error))
        self._done(self._results)


class _Scan:
    """Scan, which queries one partition after the other."""

    __slots__ = ("_columns", "_done", "_end", "_left", "_requests", "_rows", "_schema", "_until_ns")

    def __init__(
        self,
        requests: RowRequests,
        schema: TableSchema,
        end: bytes,
        limit: int | None,
        columns: tuple[str, ...],
        done: Done,
        until_ns: int,
    ) -> None:
        self._requests = requests
        self._until_ns = until_ns
        self._schema = schema
        self._end = end
        self._left = limit
        self._columns = columns
        self._done = done
        self._rows: list[tuple[Key, Row]] = []

    def query(self, low: bytes) -> None:
        """Continue the scan at this key."""
        limit = MAX_ROWS_SCANNED if self._left is None else min(self._left, MAX_ROWS_SCANNED)
        self._requests.service.query(
            low,
            self._on_answer,
            body=ScanRows(low, self._end, limit, MAX_BYTES_SCANNED, self._columns),
            size_bytes=_HEAD_BYTES + len(low) + len(self._end),
            until_ns=self._until_ns,
        )

    def _on_answer(self, reply: Answered | None, _: int) -> None:
        if reply is None or not reply.ok:
            error = _build_error(reply)
            self._requests.count_error("scan", self._schema.name, error.code)
            self._done(error)
            return
        found: RowsScanned = reply.body
        self._rows += [(decode_key(key), row) for key, row in found.rows]
        if self._left is not None:
            self._left -= len(found.rows)
        if found.next and found.next < self._end and self._left != 0:
            self.query(found.next)
        else:
            self._done(self._rows)


def _check_columns(columns: tuple[str, ...]) -> None:
    if len(columns) > MAX_COLUMNS_READ:
        raise OtsError(PARAMETER_INVALID, f"a read names at most {MAX_COLUMNS_READ} columns; found {len(columns)}")


def _build_error(reply: Answered | None) -> OtsError:
    """Return the error for a failed request: a timeout if there is no reply, overload, or permission denied."""
    if reply is None:
        return OtsError(TIMEOUT, "no worker has answered in time")
    if reply == BUSY:
        return OtsError(SERVER_BUSY, "the worker is overloaded")
    if reply == CIRCUIT_OPEN:
        return OtsError(SERVER_UNAVAILABLE, reply.body)
    return OtsError(choose_denial_code(reply.body, NO_PERMISSION), str(reply.body))
