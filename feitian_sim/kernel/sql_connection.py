"""DuckDB connections for SQL from a scenario. The model and the checker both open theirs here."""

from __future__ import annotations

from typing import Any

#: A statement that needs more memory fails, instead of the process. Source: the default memory of an ODPS worker.
MEMORY_BYTES = 2 << 30


def open_sql_connection() -> Any:
    """A new in-memory DuckDB connection that can read nothing but the tables that are registered with it.

    It has no access to files, the network, extensions or Python variables, and its configuration is locked, so that no
    statement can enable them (https://duckdb.org/docs/stable/operations_manual/securing_duckdb/overview). It uses one
    thread and UTC, so that a query returns the same rows in the same order on every machine.
    """
    import duckdb  # heavy: imported where it is used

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
