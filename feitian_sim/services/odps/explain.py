"""Describes a plan: its stages with their estimated sizes and times for EXPLAIN, and its choices for the summary."""

from collections.abc import Iterator

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.services.odps.compiler import Compiled
from feitian_sim.services.odps.query_job import JobBuilder
from feitian_sim.services.odps.sql.skew import compute_instance_shares
from feitian_sim.services.odps.sql.stages import Stage, StageInput, TableInput

_NAMES = ("stage", "reads", "instances", "input", "rows out", "bytes out", "seconds each", "seconds max", "joins", "sql")
#: A shuffle is reported as skewed if an instance gets this many times its even share.
_SKEW_FACTOR = 2


def explain_statement(compiled: Compiled, builder: JobBuilder) -> tuple[tuple[str, ...], tuple[tuple[str, ...], ...]]:
    """Return the output of EXPLAIN: the column names, and one row per stage.

    The times are those of the stage's average and slowest task instance, on an idle machine.
    """
    if compiled.plan is None:
        return ("statement",), (("it runs on the master alone",),)
    rows = []
    for stage, cost in builder.estimate_costs(compiled.plan, compiled.tables).items():
        rows.append(
            (
                stage.name,
                ", ".join(_describe_source(stage_input, stage) for stage_input in stage.inputs) or "nothing",
                str(cost.instances),
                format_rounded_size(cost.read_bytes),
                f"{stage.rows_estimate:.0f}",
                format_rounded_size(int(stage.bytes_estimate)),
                f"{cost.compute_ns / SECOND:.1f}",
                f"{cost.max_compute_ns / SECOND:.1f}",
                "; ".join(_list_decisions(stage)),
                stage.sql,
            )
        )
    return _NAMES, tuple(rows)


def describe_plan(compiled: Compiled) -> str:
    """Return the joins, pruning, skew and parallelism of a query as a phrase; empty if there was nothing to choose."""
    assert compiled.plan is not None, "only a query has a plan"
    stages = {stage.name: stage for stage in compiled.plan.stages}
    phrases = [decision for stage in stages.values() for decision in _list_decisions(stage)]
    for stage in stages.values():
        phrases += _describe_pruning(stage, compiled)
        shuffled = [stages[source.stage] for source in stage.select_inputs("shuffle")]
        if shuffled and not compiled.has_rows:
            largest = max(shuffled, key=lambda source: source.bytes_estimate)
            share = max(compute_instance_shares(largest.shuffle_skew, stage.instances), default=0.0)
            if share * stage.instances >= _SKEW_FACTOR:
                keys = format_list(largest.shuffle_by)
                phrases.append(f"one instance gets {100 * share:.3g} % of the shuffle by {keys}")
    if any(stage.instances > 1 for stage in stages.values()):
        phrases.append("instances by stage: " + format_list((str(stage.instances) for stage in stages.values()), 8))
    return "; ".join(phrases)


def _list_decisions(stage: Stage) -> list[str]:
    return list(dict.fromkeys(operator.decision for operator in stage.operators if operator.decision))


def _describe_pruning(stage: Stage, compiled: Compiled) -> Iterator[str]:
    for scan in stage.scans:
        partitions = compiled.tables[scan.table.lower()].partitions
        if scan.partitions is not None and partitions:
            hint = ""
            if not scan.partitions:
                # A filter that matches nothing often writes the values in another form.
                hint = f", whose first is {partitions[0].id.partition('/')[2]}"
            elif len(scan.partitions) == len(partitions) > 1:
                hint = ", as only constants prune"
            yield f"reads {len(scan.partitions):,} of {len(partitions):,} partitions of {scan.table}{hint}"


def _describe_source(stage_input: TableInput | StageInput, stage: Stage) -> str:
    if isinstance(stage_input, TableInput):
        partitions = f" ({len(stage_input.partitions)} partitions)" if stage_input.partitions is not None else ""
        return f"{stage_input.table}{partitions}"
    return f"{stage_input.stage} ({'gathered' if stage.single else stage_input.exchange})"
