"""EXPLAIN: lists the stages of a query with their estimated sizes and times."""

from __future__ import annotations

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.units import rounded_size
from feitian_sim.services.odps.compiler import Compiled
from feitian_sim.services.odps.query_job import JobBuilder
from feitian_sim.services.odps.sql.stages import Stage, StageInput, TableInput

_NAMES = ("stage", "reads", "instances", "input", "rows out", "bytes out", "seconds each", "seconds max", "sql")


def explained(compiled: Compiled, builder: JobBuilder) -> tuple[tuple[str, ...], tuple[tuple[str, ...], ...]]:
    """Return the output of EXPLAIN: the column names, and one row per stage.

    The times are those of the stage's average and slowest task instance, on an idle machine.
    """
    if compiled.plan is None:
        return ("statement",), (("it runs on the master alone",),)
    rows = []
    for stage, cost in builder.costs(compiled.plan, compiled.tables).items():
        rows.append(
            (
                stage.name,
                ", ".join(_source(stage_input, stage) for stage_input in stage.inputs) or "nothing",
                str(cost.instances),
                rounded_size(cost.read_bytes),
                f"{stage.rows_estimate:.0f}",
                rounded_size(int(stage.bytes_estimate)),
                f"{cost.compute_ns / SECOND:.1f}",
                f"{cost.max_compute_ns / SECOND:.1f}",
                stage.sql,
            )
        )
    return _NAMES, tuple(rows)


def _source(stage_input: TableInput | StageInput, stage: Stage) -> str:
    if isinstance(stage_input, TableInput):
        partitions = f" ({len(stage_input.partitions)} partitions)" if stage_input.partitions is not None else ""
        return f"{stage_input.table}{partitions}"
    return f"{stage_input.stage} ({'gathered' if stage.single else stage_input.exchange})"
