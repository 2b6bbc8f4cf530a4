"""The engine that runs a stage: DuckDB with one thread over tables in memory."""

from decimal import Decimal
from functools import cache, lru_cache
from math import isfinite
from typing import TYPE_CHECKING, Any

import duckdb
import pyarrow as pa
import pyarrow.compute as pc

from feitian_sim.kernel import limits
from feitian_sim.kernel.sql_connection import MEMORY_BYTES, CachedQueries, open_sql_connection
from feitian_sim.services.odps.sql.catalogue import Column
from feitian_sim.services.odps.sql.errors import RUNTIME, SEMANTIC, SqlError, build_internal_error
from feitian_sim.services.odps.sql.functions import MACROS
from feitian_sim.services.odps.sql.types import format_engine_type, from_engine

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.catalogue import PartitionSpec


@cache
def _ensure_connection() -> Any:
    """Return the shared DuckDB connection, with macros for the functions missing from DuckDB."""
    connection = open_sql_connection()
    for macro in MACROS:
        connection.execute(f"CREATE MACRO {macro}")
    return connection


def run_stage(sql: str, relations: Mapping[str, pa.Table]) -> pa.Table:
    """The rows that a stage's SQL returns over these relations.

    Raises:
        SqlError: the engine rejects the text, or fails on the data.
        ScenarioError: the rows exceed their limit.
    """
    connection = _ensure_connection()
    for name, table in relations.items():
        connection.register(name, table)
    try:
        rows = _collect(connection.sql(sql).to_arrow_reader())
    except (duckdb.Error, pa.ArrowException, OSError) as error:
        # An error in a later batch of rows arrives through Arrow.
        raise _translate_engine_error(error, RUNTIME) from None
    finally:
        for name in relations if connection is _ensure_connection() else ():
            connection.unregister(name)
    _check_dates(rows)
    return rows


#: :func:`run_stage`, for stages that run again and again.
run_stage_cached = CachedQueries(run_stage)


def _collect(reader: pa.RecordBatchReader) -> pa.Table:
    """Read all result batches into a table, failing if they exceed ``MEMORY_BYTES``.

    The engine's own memory limit does not cover rows that it has already returned.
    """
    batches, size_bytes, row_count = [], 0, 0
    with reader:
        for batch in reader:
            batches.append(batch)
            size_bytes += batch.nbytes
            row_count += batch.num_rows
            limits.QUERY_ROWS.check(min(row_count, limits.QUERY_ROWS.maximum + 1), "the output of a stage")
            if size_bytes > MEMORY_BYTES:
                raise SqlError(f"the output of an instance needs more than {MEMORY_BYTES} bytes of memory", code=RUNTIME)
        return pa.Table.from_batches(batches, reader.schema)


def _translate_engine_error(error: Exception, code: str) -> SqlError:
    if isinstance(error, duckdb.InternalException | duckdb.FatalException):
        # The engine may have invalidated its database, which later statements need.
        _ensure_connection.cache_clear()
        return build_internal_error(error)
    return SqlError(str(error).partition("\n")[0], code=code)


def _check_dates(rows: pa.Table) -> None:
    """Fail for a date outside the years 1 to 9999: the engine has a wider range than MaxCompute and Python."""
    for column in rows.columns:
        try:
            if pa.types.is_date(column.type) or pa.types.is_timestamp(column.type):
                pc.min_max(column).as_py()
            elif pa.types.is_nested(column.type):
                column.to_pylist()
        except OverflowError, ValueError:
            raise SqlError("a date is outside the years 1 to 9999", code=RUNTIME) from None


def _quote(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def infer_output_columns(sql: str, relations: Mapping[str, Sequence[Column]]) -> tuple[Column, ...]:
    """The columns that a SQL text returns over relations with these columns, found without running it.

    Raises:
        SqlError: the engine rejects the text.
    """
    known = []
    for name, columns in relations.items():
        values = ", ".join(f"CAST(NULL AS {format_engine_type(c.type)}) AS {_quote(c.name)}" for c in columns)
        known.append(f"{_quote(name)} AS (SELECT {values})")
    return _infer_columns(f"WITH {', '.join(known)} SELECT * FROM ({sql})" if known else sql)


@lru_cache(maxsize=1024)
def _infer_columns(text: str) -> tuple[Column, ...]:
    try:
        answer = _ensure_connection().sql(text)
        return tuple(Column(n, from_engine(str(kind))) for n, kind in zip(answer.columns, answer.types, strict=True))
    except duckdb.Error as error:
        raise _translate_engine_error(error, SEMANTIC) from None


def filter_partitions(
    partitions: Sequence[PartitionSpec], columns: Sequence[Column], alias: str, conditions: Sequence[Expr]
) -> tuple[PartitionSpec, ...]:
    """Return the partitions whose values satisfy all conditions, which refer to the table as `alias`."""
    if not partitions:
        return ()
    values = {c.name: pa.array([spec[n][1] for spec in partitions]) for n, c in enumerate(columns)}
    casts = ", ".join(f'CAST("{c.name}" AS {format_engine_type(c.type)}) AS "{c.name}"' for c in columns)
    where = " AND ".join(f"({condition.sql(dialect='duckdb')})" for condition in conditions)
    sql = f'SELECT "#" FROM (SELECT "#", {casts} FROM given) AS "{alias}" WHERE {where} ORDER BY 1'
    found = run_stage_cached(sql, {"given": pa.table({"#": range(len(partitions)), **values})})
    return tuple(partitions[n] for n in found.column(0).to_pylist())


@cache
def evaluate_constant_sql(sql: str) -> float | None:
    """Evaluate a constant expression to a number (days since 1970 for a date); return None for other types."""
    try:
        value = run_stage(f"SELECT {sql}", {}).column(0)
    except SqlError:
        return None
    if pa.types.is_date(value.type) or pa.types.is_timestamp(value.type):
        value = value.cast(pa.timestamp("us")).cast(pa.int64())
        return None if value[0].as_py() is None else value[0].as_py() / 86_400e6
    number = value[0].as_py()
    return float(number) if isinstance(number, int | float | Decimal) and isfinite(number) else None
