"""Query planning: splits a query into stages, and determines their column types and estimated sizes."""

from dataclasses import replace
from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.services.odps.sql.cut import cut_into_drafts
from feitian_sim.services.odps.sql.engine import infer_output_columns
from feitian_sim.services.odps.sql.errors import PARSE, SqlError, build_error_at_token, build_internal_error
from feitian_sim.services.odps.sql.estimates import NOTHING, estimate_width_bytes, with_width
from feitian_sim.services.odps.sql.functions import INSTANT, call
from feitian_sim.services.odps.sql.rows import substitute
from feitian_sim.services.odps.sql.stages import QueryPlan, Stage, StageInput, TableInput
from feitian_sim.services.odps.sql.statements import (
    CreateTable,
    Explain,
    Insert,
    Query,
    Statement,
    parse,
    tokenize_script,
)
from feitian_sim.services.odps.sql.types import classify_type

if TYPE_CHECKING:
    from collections.abc import Mapping

    from feitian_sim.services.odps.sql.catalogue import Catalogue, Column
    from feitian_sim.services.odps.sql.stage_writer import Draft

#: For callers without a scenario: the default of ``odps.broadcast_threshold``.
BROADCAST_BYTES = 10_000_000


def compile_statement(
    text: str, catalogue: Catalogue, *, broadcast_bytes: float = BROADCAST_BYTES
) -> tuple[Statement, QueryPlan | None]:
    """Parse one statement, and return it with the plan of its query, or with None if it has no query.

    Raises only SqlError, always with a position. A defect of the simulator has the code ``INTERNAL``.
    """
    tokens = tokenize_script(text)
    try:
        found = parse(text, catalogue)
        if len(found) != 1:
            raise SqlError(f"one statement at a time is run, and here are {len(found)}", code=PARSE)
        query = query_of(found[0])
        return found[0], plan(query, catalogue, broadcast_bytes=broadcast_bytes) if query is not None else None
    except SqlError as error:
        failure = error
    except RecursionError:
        failure = SqlError("the statement is nested too deeply")
    except Exception as error:
        failure = build_internal_error(error)
    if failure.line:
        raise failure
    raise (
        build_error_at_token(failure.message, tokens[0], failure.code)
        if tokens
        else SqlError(failure.message, 1, 1, failure.code)
    )


def query_of(statement: Statement) -> Query | None:
    """The query of a statement, if it has one."""
    if isinstance(statement, Explain):
        return query_of(statement.statement)
    if isinstance(statement, Insert | CreateTable):
        return statement.query
    return statement if isinstance(statement, Query) else None


def plan(query: Query, catalogue: Catalogue, *, now_ns: int = 0, broadcast_bytes: float = BROADCAST_BYTES) -> QueryPlan:
    """The stages that compute a query.

    Args:
        query: from `parse`.
        catalogue: the tables as they are now.
        now_ns: the instant that GETDATE() gives, in nanoseconds since 1970.
        broadcast_bytes: a side of a join that is estimated to be no larger goes to every instance.
    """
    bound = _fill_in_time(query.bound, now_ns)
    stages = _build_stages(cut_into_drafts(bound, catalogue, broadcast_bytes), catalogue)
    if not _equal_keys_meet(stages):
        stages = _build_stages(cut_into_drafts(bound, catalogue, broadcast_bytes, gathered=True), catalogue)
    return QueryPlan(tuple(stages), query.columns, bool(bound.args.get("order")) and not bound.meta.get("sort_locally"))


def _build_stages(drafts: list[Draft], catalogue: Catalogue) -> list[Stage]:
    stages: list[Stage] = []
    columns: dict[str, tuple[Column, ...]] = {}
    for draft in drafts:
        stages.append(_build_stage(draft, catalogue, columns))
        columns[draft.name] = stages[-1].columns
    return stages


def _equal_keys_meet(stages: list[Stage]) -> bool:
    """Return whether each stage's shuffled inputs have matching key type families.

    Otherwise equal keys, such as 1 and '1', would hash differently. The planner could only guess the types from the
    query's text; this check uses the actual types.
    """
    kinds = {}
    for stage in stages:
        types = {c.name: c.type for c in stage.columns}
        kinds[stage.name] = tuple(classify_type(types[key]) for key in stage.shuffle_by)
        shuffled = [kinds[i.stage] for i in stage.inputs if isinstance(i, StageInput) and i.exchange == "shuffle"]
        if not stage.single and len(set(shuffled)) > 1:
            return False
    return True


def _build_stage(draft: Draft, catalogue: Catalogue, columns: Mapping[str, tuple[Column, ...]]) -> Stage:
    """Turn a draft stage into a Stage: generate its SQL, and determine its input columns and output types."""
    used = {(found.table, found.name) for found in draft.query.find_all(exp.Column)}
    inputs: list[TableInput | StageInput] = []
    given: dict[str, tuple[Column, ...]] = {}
    for item in draft.inputs:
        if isinstance(item, StageInput):
            inputs.append(item)
            given[item.name] = columns[item.stage]
        else:
            schema = catalogue.find_schema(item.table)
            assert schema is not None
            read = tuple(c for c in schema.all_columns if (item.name, c.name) in used)
            if not any(c in schema.columns for c in read):
                # Partition columns are not stored, and one stored column is needed to find the rows.
                read = (*schema.columns[:1], *read)
            inputs.append(replace(item, columns=tuple(c.name for c in read)))
            given[item.name] = read
    sql = draft.query.sql(dialect="duckdb")
    outputs = infer_output_columns(sql, given)
    statistics = tuple(with_width(draft.statistics.get(c.name, NOTHING), estimate_width_bytes(c.type)) for c in outputs)
    row_bytes = sum_sequentially(known.width_bytes or 0.0 for known in statistics)
    return Stage(
        name=draft.name,
        inputs=tuple(inputs),
        sql=sql,
        columns=outputs,
        shuffle_by=draft.shuffle_by,
        single=draft.needs_single_instance,
        rows_estimate=draft.count,
        bytes_estimate=draft.count * row_bytes,
        shuffle_skew=draft.shuffle_skew,
        output_skew=draft.output_skew,
        statistics=statistics,
        operators=draft.operators,
        partial_groups=draft.partial_groups,
    )


def _fill_in_time(query: exp.Query, now_ns: int) -> exp.Query:
    """The query with the current time filled in."""
    made = substitute(query, {INSTANT: call("MAKE_TIMESTAMP", exp.Literal.number(now_ns // 1000))})
    assert isinstance(made, exp.Query)
    return made
