"""DuckDB connections for SQL from a scenario. The model and the checker both open theirs here."""

from collections.abc import Callable, Mapping
from typing import Any

lazy import duckdb
lazy import pyarrow as pa

#: A statement that needs more memory fails, instead of the process. Source: the default memory of an ODPS worker.
MEMORY_BYTES = 2 << 30
#: Size of the input, and of the result, up to which a result is cached; and the number of cached results.
_CACHED_BYTES, _CACHED_RESULTS = 64 << 10, 1024


def open_sql_connection() -> Any:
    """A new in-memory DuckDB connection that can read nothing but the tables that are registered with it.

    It has no access to files, the network, extensions or Python variables, and its configuration is locked, so that no
    statement can enable them (https://duckdb.org/docs/stable/operations_manual/securing_duckdb/overview). It uses one
    thread and UTC, so that a query returns the same rows in the same order on every machine.
    """
    connection = duckdb.connect(
        config={
            "threads": 1,
            "memory_limit": f"{MEMORY_BYTES}B",
            "autoinstall_known_extensions": False,
            "autoload_known_extensions": False,
        }
    )
    # In this order: spilling to disk cannot be switched off once access to files is.
    connection.execute("SET temp_directory = ''")
    connection.execute("SET enable_external_access = false")
    connection.execute("SET TimeZone = 'UTC'")
    connection.execute("SET lock_configuration = true")
    return connection


class CachedQueries:
    """Caches the results of ``run(sql, Arrow tables by name)`` for small tables, by the text and the tables' contents.

    The seeds of a check run the same queries on the same few rows, where starting a query costs more than executing it.
    This saves wall-clock time only. ``run`` must be a pure function; its errors are not cached.
    """

    def __init__(self, run: Callable[[str, Mapping[str, Any]], Any]) -> None:
        self._run = run
        self._results: dict[tuple[object, ...], Any] = {}

    def __call__(self, sql: str, tables: Mapping[str, Any]) -> Any:
        """Return the Arrow table that ``run`` returns."""
        if sum(table.nbytes for table in tables.values()) > _CACHED_BYTES:
            return self._run(sql, tables)
        key = (sql, *((name, _serialize(table)) for name, table in tables.items()))
        rows = self._results.pop(key, None)
        if rows is None:
            rows = self._run(sql, tables)
        if rows.nbytes <= _CACHED_BYTES:
            self._results[key] = rows
            if len(self._results) > _CACHED_RESULTS:
                del self._results[next(iter(self._results))]
        return rows


def _serialize(table: Any) -> bytes:
    sink = pa.BufferOutputStream()
    with pa.ipc.new_stream(sink, table.schema) as writer:
        writer.write_table(table)
    return bytes(sink.getvalue())
