"""Chooses the number of instances of each stage, and completes the estimates that depend on it."""

from collections.abc import Mapping
from dataclasses import replace

from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.sql.operators import Operator, RowCount
from feitian_sim.services.odps.sql.skew import estimate_instances_per_key
from feitian_sim.services.odps.sql.stages import QueryPlan, Stage, StageInput
from feitian_sim.services.odps.stored_table import StoredTable, sum_scanned_bytes

#: Source: MaxCompute's guide "Merge small files".
_FILES_PER_INSTANCE = 100


def parallelize(plan: QueryPlan, tables: Mapping[str, StoredTable], config: OdpsConfig) -> QueryPlan:
    """Return the plan with the instances of its stages, and the work of their shuffles.

    A partial aggregation writes a group once on each instance that has rows of it.
    """
    stages: dict[str, Stage] = {}
    for stage in plan.stages:
        instances = _count_instances(stage, stages, tables, config)
        copies = estimate_instances_per_key(stage.partial_groups, instances)
        sources = {source.name: stages[source.stage] for source in stage.inputs if isinstance(source, StageInput)}
        operators = []
        for operator in stage.operators:
            rows = operator.rows
            if rows.relation in sources:
                rows = replace(rows, estimate=sources[rows.relation].rows_estimate)
            elif not rows.relation and rows.build_query is None:
                rows = replace(rows, estimate=rows.estimate * copies)
            operators.append(replace(operator, rows=rows))
        for source in stage.select_inputs("shuffle"):
            producer = sources[source.name]
            received = RowCount(producer.rows_estimate, producer.shuffle_skew, relation=source.name)
            operators.append(Operator("shuffle", received))
        stages[stage.name] = replace(
            stage,
            instances=instances,
            rows_estimate=stage.rows_estimate * copies,
            bytes_estimate=stage.bytes_estimate * copies,
            operators=tuple(operators),
        )
    return replace(plan, stages=tuple(stages.values()))


def _count_instances(
    stage: Stage, earlier: Mapping[str, Stage], tables: Mapping[str, StoredTable], config: OdpsConfig
) -> int:
    if stage.single:
        return 1
    if stage.scans:
        files = {path for scan in stage.scans for path in tables[scan.table.lower()].select_files(scan)}
        return max(1, -(-sum_scanned_bytes(stage, tables) // config.split), -(-len(files) // _FILES_PER_INSTANCE))
    if paired := stage.select_inputs("one-to-one"):
        return earlier[paired[0].stage].instances
    if config.exchange_instances is not None:
        return config.exchange_instances
    shuffled_bytes = sum(int(earlier[source.stage].bytes_estimate) for source in stage.select_inputs("shuffle"))
    return min(config.max_instances, max(1, -(-shuffled_bytes // config.exchange_split)))
