"""Client of OTS for other packages: tables, and their rows.

The operations are SimPy generators: ``row = yield from tables.get("orders", ("a", 7))``. They raise :class:`OtsError`.
Beneath them are the callbacks of :class:`~.row_requests.RowRequests`, for callers that make many operations.

Each row is read and written atomically, also under faults: an operation takes effect once, between its start and its end.
After one of the errors in :data:`~.errors.TRANSIENT` a write may or may not have taken effect. A scan over several
partitions shows each partition at one instant, one partition after the other.

The schemas of tables are in the *catalogue*, which is a table itself. A client caches them for a limited time, after
which the rows of a deleted table are removed. While the catalogue does not answer, a client continues with its expired
schema. It may then still use a deleted table, whose rows never appear in a new table of the same name.
"""

from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from copy import copy
from typing import Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.ots.catalogue import (
    CATALOGUE,
    DELETED,
    build_tombstone,
    compute_next_generation,
    decode_schema,
    encode_schema,
    list_table_names,
    require_unchanged,
)
from feitian_sim.services.ots.config import OtsClientConfig
from feitian_sim.services.ots.errors import ALREADY_EXIST, NOT_EXIST, QUOTA_EXHAUSTED, TABLE_NOT_READY, OtsError
from feitian_sim.services.ots.facts import TableCreated, TableDeleted
from feitian_sim.services.ots.keys import Key, KeyType
from feitian_sim.services.ots.messages import CONDITION_FAILED, Condition
from feitian_sim.services.ots.row_requests import DONE_BEFORE, REJECTED_BEFORE, PartitionedService, RowRequests, RowWrite
from feitian_sim.services.ots.rows import Row
from feitian_sim.services.ots.schema import MAX_ROWS_WRITTEN, MAX_TABLES, TableSchema

#: No column has this name: rows are read without their cells.
_NO_COLUMNS = ("",)
#: No row satisfies it.
_NEVER = Condition(equals=(("", ""),))


class TableClient:
    """One process's client for an OTS instance. ``name``: unique among all current and earlier processes."""

    def __init__(
        self, sim: Simulation, service: PartitionedService, instance: str, name: str, config: OtsClientConfig
    ) -> None:
        self._sim = sim
        self.config = config
        self.instance = instance
        #: The same operations on rows as callbacks.
        self.rows = RowRequests(sim, service, instance, name, config)
        self._until_ns: int | None = None

    def limit_to_deadline(self, until_ns: int | None) -> TableClient:
        """Return a view of this client whose operations end by the caller's deadline, the time ``until_ns``."""
        view = copy(self)
        view._until_ns = until_ns
        return view

    # Rows

    def get(self, table: str, key: Key, columns: Iterable[str] = ()) -> Generator[Any, Any, Row | None]:
        """Return a row, or None if it is missing. ``columns`` selects the columns; the default is all."""
        rows: list[Row | None] = yield from self._wait(self.rows.read, table, [key], columns=columns)
        return rows[0]

    def get_batch(
        self, table: str, keys: Sequence[Key], columns: Iterable[str] = ()
    ) -> Generator[Any, Any, list[Row | None]]:
        """Read rows in the order of ``keys``. Each row is read atomically, but the batch is not a snapshot."""
        rows: list[Row | None] = yield from self._wait(self.rows.read, table, keys, columns=columns)
        return rows

    def put(self, table: str, key: Key, row: Row, condition: Condition | None = None) -> Steps:
        """Write a row, replacing any existing row. Raises ``OTSConditionCheckFail`` if the condition fails."""
        yield from self._write_one(table, RowWrite("put", key, row, condition=condition))

    def update(
        self, table: str, key: Key, cells: Row, drop: Iterable[str] = (), condition: Condition | None = None
    ) -> Steps:
        """Set the columns in ``cells`` and remove those in ``drop``. A missing row is created."""
        yield from self._write_one(table, RowWrite("update", key, cells, tuple(drop), condition))

    def delete(self, table: str, key: Key, condition: Condition | None = None) -> Steps:
        """Delete a row. A missing row is not an error."""
        yield from self._write_one(table, RowWrite("delete", key, condition=condition))

    def write_once(
        self,
        table: str,
        write: RowWrite,
        request: str,
        *,
        final: bool = False,
        date_ns: int | None = None,
        fences: tuple[str, ...] = (),
    ) -> Generator[Any, Any, bool]:
        """Apply a write at most once per ``request`` id, across all clients; return whether this call applied it.

        False means that another client, or an attempt whose reply was lost, already applied it. With ``final``, a failed
        condition is permanent: all other attempts get the error :data:`~.row_requests.REJECTED_BEFORE`. Partitions
        deduplicate requests for ``ots.storage.dedup_window``. If all clients give the same ``date_ns``, the time of day
        at which the request was made, a later one gets ``OTSRequestTimeout`` instead of repeating the write.

        ``fences``: the write fails once :meth:`fence` was called for its row with one of these ids.
        """
        (code,) = yield from self._wait(
            self.rows.write, table, [write], request=request, final=final, date_ns=date_ns, fences=fences
        )
        if code == DONE_BEFORE:
            return False
        self._raise(code, table)
        return True

    def fence(self, table: str, keys: Sequence[Key], fence: str) -> Steps:
        """Keep earlier writes that are still on their way from changing these rows.

        It stops those of :meth:`write_once` that have the id ``fence`` as their request or among their fences.
        """
        for first in range(0, len(keys), MAX_ROWS_WRITTEN):
            writes = [RowWrite("update", key, {}, condition=_NEVER) for key in keys[first : first + MAX_ROWS_WRITTEN]]
            for code in (yield from self._wait(self.rows.write, table, writes, request=fence, final=True)):
                if code not in (CONDITION_FAILED, DONE_BEFORE, REJECTED_BEFORE):
                    self._raise(code, table)

    def write_batch(
        self, table: str, writes: Sequence[RowWrite], together: bool = False
    ) -> Generator[Any, Any, list[str]]:
        """Write several rows, and return an error code for each write, which is empty on success.

        ``together``: apply all writes or none; their keys must have the same first column.
        """
        errors: list[str] = yield from self._wait(self.rows.write, table, writes, together=together)
        return errors

    def scan(
        self, table: str, low: Key, high: Key, limit: int | None = None, columns: Iterable[str] = ()
    ) -> Generator[Any, Any, list[tuple[Key, Row]]]:
        """Return the (key, row) pairs from ``low`` up to, but not including, ``high``, in key order.

        Either bound may be a key prefix: ``("a",)`` sorts before all keys that start with ``a``. An empty ``high`` means
        the end of the table.
        """
        rows: list[tuple[Key, Row]] = yield from self._wait(
            self.rows.scan, table, low, high, limit=limit, columns=columns
        )
        return rows

    # Tables

    def create_table(self, name: str, key: Mapping[str, KeyType]) -> Steps:
        """Create a table with these key columns, in their order.

        Rows with the same first column are always in the same partition.
        """
        try:
            wanted = TableSchema(name, key)
        except OtsError as error:
            raise self._record_error("create", name, error.code, error.text) from None
        entries = yield from self._read_catalogue()
        entry = entries.get(name)
        if decode_schema(name, entry) is not None:
            raise self._record_error("create", name, ALREADY_EXIST, f"table {name} exists already")
        if decode_schema(name, entry, deleted=True) is not None:
            raise self._record_error("create", name, TABLE_NOT_READY, f"the old table {name} is still being deleted")
        if len(list_table_names(entries.items())) >= MAX_TABLES:
            raise self._record_error("create", name, QUOTA_EXHAUSTED, f"an instance has at most {MAX_TABLES} tables")
        # A cached schema is that of an earlier table.
        self.rows.forget(name)
        schema = TableSchema(name, wanted.key, compute_next_generation(entry))
        code = yield from self._write(
            CATALOGUE, RowWrite("put", (name,), encode_schema(schema), condition=require_unchanged(entry))
        )
        if code == CONDITION_FAILED:
            raise self._record_error("create", name, ALREADY_EXIST, f"another client has created table {name}")
        self._raise(code, name)
        self._sim.emit(TableCreated(self.instance, name, schema.number, ", ".join(key)))

    def list_tables(self) -> Generator[Any, Any, list[str]]:
        """Return the names of all tables, sorted."""
        return list_table_names((yield from self._read_catalogue()).items())

    def describe_table(self, name: str) -> Generator[Any, Any, dict[str, KeyType]]:
        """Return a table's key columns in key order, as a mapping from column name to type."""
        schema: TableSchema = yield from self._wait(self.rows.fetch_schema, name)
        return dict(schema.key)

    def delete_table(self, name: str) -> Steps:
        """Delete a table, and wait until its rows are gone.

        Once deletion starts, only clients that have cached the table's schema can still find it. Retry the call if it
        fails.
        """
        (entry,) = yield from self._wait(self.rows.read, CATALOGUE, [(name,)])
        schema = decode_schema(name, entry)
        if schema is None:
            # Perhaps it is being deleted by a client that has failed.
            schema = decode_schema(name, entry, deleted=True)
        if schema is None:
            raise self._record_error("delete", name, NOT_EXIST, f"there is no table {name} in {self.instance}")
        mark = RowWrite("update", (name,), DELETED, condition=require_unchanged(entry))
        self._raise((yield from self._write(CATALOGUE, mark)), name)
        self.rows.forget(name)
        # Wait until the cached schemas have expired, the reads of the schema have ended, and then the last requests.
        # A write that comes later still leaves a row that no table shows.
        yield self._sim.timeout(max(self.config.catalogue, self.config.deadline) + self.config.deadline)
        count = yield from self._delete_rows(schema)
        still = require_unchanged({**encode_schema(schema), **DELETED})
        code = yield from self._write(CATALOGUE, RowWrite("put", (name,), build_tombstone(schema), condition=still))
        if code != CONDITION_FAILED:
            # Otherwise another client has deleted it at the same time.
            self._raise(code, name)
            self._sim.emit(TableDeleted(self.instance, name, schema.number, count))

    def _read_catalogue(self) -> Generator[Any, Any, dict[str, Row]]:
        """Return all catalogue rows, keyed by table name."""
        rows = yield from self._wait(self.rows.scan, CATALOGUE, (), ())
        return {name: row for (name,), row in rows}

    def _delete_rows(self, schema: TableSchema) -> Generator[Any, Any, int]:
        count = 0
        low: Key = ()
        while True:
            rows = yield from self._wait(self.rows.scan, schema, low, (), limit=MAX_ROWS_WRITTEN, columns=_NO_COLUMNS)
            if not rows:
                return count
            for code in (yield from self._wait(self.rows.write, schema, [RowWrite("delete", key) for key, _ in rows])):
                self._raise(code, schema.name)
            count += len(rows)
            # Do not rescan from the start: there are only tombstones.
            low = rows[-1][0]

    # Shared helpers

    def _write_one(self, table: str, write: RowWrite) -> Steps:
        self._raise((yield from self._write(table, write)), table)

    def _write(self, table: str | TableSchema, write: RowWrite) -> Generator[Any, Any, str]:
        errors: list[str] = yield from self._wait(self.rows.write, table, [write])
        return errors[0]

    def _wait(self, operation: Callable[..., object], *args: Any, **options: Any) -> Steps:
        """Run a callback-style operation and wait for it; return its result or raise its error."""
        ended = CallEvent(self._sim)
        operation(*args, done=ended.arrived, until_ns=self._until_ns, **options)
        result = yield ended
        if isinstance(result, OtsError):
            raise result
        return result

    def _raise(self, code: str, table: str) -> None:
        if code:
            raise OtsError(code, f"a write to table {table}")

    def _record_error(self, op: str, table: str, code: str, text: str) -> OtsError:
        self.rows.count_error(op, table, code)
        return OtsError(code, text)
