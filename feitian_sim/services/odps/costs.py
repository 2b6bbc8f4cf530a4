"""The CPU time and the memory of a task instance, from its bytes and the rows of its operators."""

from collections.abc import Mapping
from functools import lru_cache

import pyarrow as pa

from feitian_sim.kernel import limits
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.kernel.portable_math import log
from feitian_sim.services.odps.config import CostConfig, OdpsConfig
from feitian_sim.services.odps.sql.engine import run_stage_cached
from feitian_sim.services.odps.sql.errors import SqlError
from feitian_sim.services.odps.sql.operators import OperatorKind, RowCount
from feitian_sim.services.odps.sql.skew import compute_instance_shares
from feitian_sim.services.odps.sql.stages import Stage

#: Maximum CPU time of a stage's operators: 18 years. The times of a job must add up within 64 bits.
_MAX_STAGE_NS = 1 << 59
_LOG_2 = log(2.0)


def compute_time_ns(costs: CostConfig, scanned_bytes: int, taken_bytes: int) -> int:
    """Return the CPU time of an instance for its start, and for the bytes that it reads of tables and earlier stages."""
    return costs.start + int(costs.scan * scanned_bytes + costs.exchange * taken_bytes)


def compute_operator_time_ns(costs: CostConfig, stage: Stage, counts: Mapping[RowCount, float]) -> int:
    """Return the CPU time of an instance for the operators of its stage, given the rows that they handle there."""
    step_ns: dict[OperatorKind, float] = {
        "expression": costs.expression,
        "pattern": costs.pattern,
        "hash_insert": costs.hash_insert,
        "hash_probe": costs.hash_probe,
        "pair": costs.pair,
        "compare": costs.compare,
        "window": costs.window,
        "shuffle": costs.shuffle,
    }
    total_ns = 0.0
    for operator in stage.operators:
        rows = counts[operator.rows]
        steps = rows * operator.repeats
        if operator.kind == "compare":
            steps = _count_comparisons(rows, operator.limit)
        total_ns += steps * step_ns[operator.kind]
    return int(min(total_ns, _MAX_STAGE_NS // stage.instances))


def _count_comparisons(rows: float, limit: int | None) -> float:
    """Return n log2 n for a sort. For the top k, each row meets the top of a heap, and k (1 + ln(n / k)) enter it."""
    if rows <= 1 or limit == 0:
        return 0.0
    if limit is None or limit >= rows:
        return rows * log(rows) / _LOG_2
    return rows - limit + limit * (1 + log(rows / limit)) * log(limit) / _LOG_2


def estimate_rows(stage: Stage, instance: int) -> dict[RowCount, float]:
    """Estimate the rows that the operators of a stage handle on the instance with this number."""
    counts = {}
    for operator in stage.operators:
        rows = operator.rows
        shares = compute_instance_shares(rows.skew, stage.instances)
        share = shares[instance] if shares else 1 / stage.instances
        counts[rows] = rows.estimate if rows.is_replicated else rows.estimate * share
    return counts


def run_and_count_rows(
    stage: Stage, instance: int, relations: Mapping[str, pa.Table]
) -> tuple[pa.Table, dict[RowCount, float]]:
    """Return the output of a stage over ``relations``, and the rows that its operators handle.

    Raises ScenarioError before the stage runs if an operator would generate too many rows, and SqlError if it fails.
    """
    counts = estimate_rows(stage, instance)
    for rows in counts:
        if rows.build_query is None:
            continue
        try:
            counts[rows] = float(run_stage_cached(_count_sql(rows), relations).column(0)[0].as_py() or 0)
        except SqlError:
            # A part of a query can fail on a row that the whole query never evaluates. Its estimate then stands.
            continue
        limits.QUERY_ROWS.check(counts[rows], f"stage {stage.name}")
    output = run_stage_cached(stage.sql, relations)
    for rows in counts:
        if rows.build_query is None:
            counts[rows] = relations[rows.relation].num_rows if rows.relation else output.num_rows
    return output, counts


@lru_cache(maxsize=1024)
def _count_sql(rows: RowCount) -> str:
    assert rows.build_query is not None
    return rows.build_query().sql(dialect="duckdb")


def map_join_error(config: OdpsConfig, stage: Stage, rows: float, size_bytes: float) -> str:
    """Return why the rows that are broadcast to a stage do not fit into a worker; empty if they fit."""
    needed_bytes = int(size_bytes + rows * config.costs.hash_entry)
    if needed_bytes <= config.worker.memory:
        return ""
    return (
        f"the map join in stage {stage.name} needs {format_quantity(needed_bytes, 'B')} of memory for {rows:,.0f} rows "
        f"({format_quantity(size_bytes, 'B')}), and odps.worker.memory is {format_quantity(config.worker.memory, 'B')}: "
        "raise it, or join on equal keys, without a hint and above odps.broadcast_threshold"
    )
