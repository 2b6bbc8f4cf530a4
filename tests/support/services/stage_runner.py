"""Runs the stages of a plan instance by instance: reads a part of each table, runs, splits, hands over."""

import math
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

import pyarrow as pa

from feitian_sim.services.odps.sql import (
    Column,
    Query,
    QueryPlan,
    Stage,
    StageInput,
    TableInput,
    Tables,
    TableSchema,
    parse,
    plan,
    run_stage,
    split,
)
from feitian_sim.services.odps.sql.plan import _fill_in_time
from feitian_sim.services.odps.sql.types import format_type_name


def check(
    text: str, tables: dict[str, pa.Table], *, broadcast_bytes: float = 0, instances: int = 3, **options: Any
) -> int:
    """Assert that the stages give the answer of the reference engine; the number of its rows."""
    catalogue = options.pop("catalogue", None) or tables_as_catalogue(tables)
    (query,) = parse(text, catalogue)
    assert isinstance(query, Query)
    made = plan(query, catalogue, broadcast_bytes=broadcast_bytes)
    answer, whole = run_plan(made, tables, instances), run_whole(query, tables)
    assert answer.schema == whole.schema
    assert same_rows(answer, whole, ordered=made.ordered)
    return int(whole.num_rows)


def same_rows(one: pa.Table, two: pa.Table, *, ordered: bool = False) -> bool:
    """Whether both have the same rows, doubles within 1e-9."""
    lefts, rights = rows_of(one), rows_of(two)
    if not ordered:
        lefts.sort(key=_order)
        rights.sort(key=_order)
    for left, right in zip(lefts, rights, strict=False):
        assert all(_same(a, b) for a, b in zip(left, right, strict=True)), f"{left} is not {right}"
    return len(lefts) == len(rights)


def run_plan(made: QueryPlan, tables: dict[str, pa.Table], instances: int = 3) -> pa.Table:
    """The answer, computed by several instances of each stage."""
    return pa.concat_tables(outputs_of(made, tables, instances)[made.stages[-1].name])


def outputs_of(made: QueryPlan, tables: dict[str, pa.Table], instances: int) -> dict[str, list[pa.Table]]:
    """What each instance of each stage gives. Tables are dealt out row by row."""
    stages = {stage.name: stage for stage in made.stages}
    outputs: dict[str, list[pa.Table]] = {}
    for stage in made.stages:
        divided = {getattr(item, "exchange", "table") for item in stage.inputs} - {"broadcast"}
        assert stage.single or len(divided) == 1, "what divides the rows among the instances?"
        parts = {item.name: _parts(item, stage, stages, instances, tables, outputs) for item in stage.inputs}
        outputs[stage.name] = [
            run_stage(stage.sql, {name: part[n] for name, part in parts.items()})
            for n in range(1 if stage.single else instances)
        ]
        given = tuple(format_type_name(field.type) for field in outputs[stage.name][0].schema)
        assert given == tuple(column.type for column in stage.columns)
    return outputs


def _parts(
    item: TableInput | StageInput,
    stage: Stage,
    stages: dict[str, Stage],
    instances: int,
    tables: dict[str, pa.Table],
    outputs: dict[str, list[pa.Table]],
) -> list[pa.Table]:
    """What each instance of a stage gets of an input."""
    if isinstance(item, TableInput):
        table = tables[item.table].select(item.columns)
        return (
            [table]
            if stage.single
            else [table.take(pa.array(range(n, len(table), instances), pa.int64())) for n in range(instances)]
        )
    made = outputs[item.stage]
    if stage.single or item.exchange == "broadcast":
        return [pa.concat_tables(made)] * instances
    if item.exchange == "one-to-one":
        # A producer with one instance feeds the first of the consumer's.
        return [*made, *[made[0].slice(0, 0)] * (instances - len(made))]
    by = stages[item.stage].shuffle_by
    assert by, f"{stage.name} reads {item.stage}, which has no keys"
    split_up = [split(output, by, instances) for output in made]
    return [pa.concat_tables([parts[n] for parts in split_up]) for n in range(instances)]


def rows_of(table: pa.Table) -> list[tuple[Any, ...]]:
    """The rows as tuples; columns may have equal names."""
    return list(zip(*(column.to_pylist() for column in table.columns), strict=True))


def _same(one: Any, two: Any) -> bool:
    if isinstance(one, float) and isinstance(two, float):
        return math.isclose(one, two, rel_tol=1e-9, abs_tol=1e-9) or (math.isnan(one) and math.isnan(two))
    return bool(one == two)


def _order(row: tuple[Any, ...]) -> tuple[Any, ...]:
    """An order of rows in which the last digits of a double do not matter."""
    return tuple((v is None, f"{v:.6g}" if isinstance(v, float | Decimal) else str(v)) for v in row)


def tables_as_catalogue(tables: Mapping[str, pa.Table]) -> Tables:
    """Build a catalogue with the schemas of the given in-memory Arrow tables."""
    return Tables(
        {
            name: TableSchema(name, tuple(Column(f.name, format_type_name(f.type)) for f in table.schema))
            for name, table in tables.items()
        }
    )


def run_whole(query: Query | str, tables: Mapping[str, pa.Table], *, now_ns: int = 0) -> pa.Table:
    """Run a whole query in a single engine, as the reference for the result of the staged plan."""
    if isinstance(query, str):
        (parsed,) = parse(query, tables_as_catalogue(tables))
        assert isinstance(parsed, Query)
        query = parsed
    return run_stage(_fill_in_time(query.bound, now_ns).sql(dialect="duckdb"), tables)
