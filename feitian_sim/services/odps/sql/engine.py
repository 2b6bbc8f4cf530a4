"""The engine that runs a stage: DuckDB with one thread over tables in memory."""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING, Any

import duckdb
import pyarrow as pa

from feitian_sim.kernel.sql_connection import open_sql_connection
from feitian_sim.services.odps.sql.catalogue import Column, Tables, TableSchema
from feitian_sim.services.odps.sql.errors import RUNTIME, SqlError
from feitian_sim.services.odps.sql.functions import MACROS
from feitian_sim.services.odps.sql.types import for_engine, from_engine, type_name

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.catalogue import PartitionSpec


@cache
def _connection() -> Any:
    """The engine, with the functions that it lacks."""
    connection = open_sql_connection()
    for macro in MACROS:
        connection.execute(f"CREATE MACRO {macro}")
    return connection


def run_stage(sql: str, relations: Mapping[str, pa.Table]) -> pa.Table:
    """The rows that a stage's SQL gives over these relations.

    Raises:
        SqlError: the engine refuses the text, or fails on the data.
    """
    connection = _connection()
    for name, table in relations.items():
        connection.register(name, table)
    try:
        return connection.sql(sql).to_arrow_table()
    except duckdb.Error as error:
        raise SqlError(str(error).partition("\n")[0], code=RUNTIME) from None
    finally:
        for name in relations:
            connection.unregister(name)


def output_columns(sql: str, relations: Mapping[str, Sequence[Column]]) -> tuple[Column, ...]:
    """The columns that a SQL text gives over relations with these columns, found without running it.

    Raises:
        SqlError: the engine refuses the text.
    """
    known = []
    for name, columns in relations.items():
        values = ", ".join(f'CAST(NULL AS {for_engine(c.type)}) AS "{c.name}"' for c in columns)
        known.append(f'"{name}" AS (SELECT {values})')
    text = f"WITH {', '.join(known)} SELECT * FROM ({sql})" if known else sql
    try:
        answer = _connection().sql(text)
        return tuple(Column(n, from_engine(str(kind))) for n, kind in zip(answer.columns, answer.types, strict=True))
    except duckdb.Error as error:
        raise SqlError(str(error).partition("\n")[0]) from None


def matching(
    partitions: Sequence[PartitionSpec], columns: Sequence[Column], alias: str, conditions: Sequence[Expr]
) -> tuple[PartitionSpec, ...]:
    """The partitions for whose values all conditions hold. `alias` is the table's name in the conditions."""
    if not partitions:
        return ()
    values = {c.name: pa.array([spec[n][1] for spec in partitions]) for n, c in enumerate(columns)}
    casts = ", ".join(f'CAST("{c.name}" AS {for_engine(c.type)}) AS "{c.name}"' for c in columns)
    where = " AND ".join(f"({condition.sql(dialect='duckdb')})" for condition in conditions)
    sql = f'SELECT "#" FROM (SELECT "#", {casts} FROM given) AS "{alias}" WHERE {where} ORDER BY 1'
    found = run_stage(sql, {"given": pa.table({"#": range(len(partitions)), **values})})
    return tuple(partitions[n] for n in found.column(0).to_pylist())


@cache
def constant_number(sql: str) -> float | None:
    """The value of a constant as a number, of a date the days since 1970; None if it is neither."""
    try:
        value = run_stage(f"SELECT {sql}", {}).column(0)
    except SqlError:
        return None
    if pa.types.is_date(value.type) or pa.types.is_timestamp(value.type):
        value = value.cast(pa.timestamp("us")).cast(pa.int64())
        return None if value[0].as_py() is None else value[0].as_py() / 86_400e6
    number = value[0].as_py()
    return None if number is None or isinstance(number, str | bytes | list | dict) else float(number)


def tables_as_catalogue(tables: Mapping[str, pa.Table]) -> Tables:
    """A catalogue of tables in memory."""
    return Tables(
        {
            name: TableSchema(name, tuple(Column(f.name, type_name(f.type)) for f in table.schema))
            for name, table in tables.items()
        }
    )
