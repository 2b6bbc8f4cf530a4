"""Declaration of the subsystem OTS."""

from collections.abc import Iterator
from typing import Any

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import Choice, LoadKind, Subsystem
from feitian_sim.runtime.summary import show_time_without_success


def _list_worker_keys(scenario: Any) -> Iterator[str]:
    yield "ots.threads"
    tables = scenario.ots.tables
    partitions = sum(map(scenario.ots.count_partitions, tables))
    if not tables or any(table.records and table.partitions is None for table in tables):
        # Default partitions, and those of other services, follow the number of workers.
        yield "ots.workers"
    elif partitions != scenario.ots.workers:
        yield "ots.workers" if partitions > scenario.ots.workers else "ots.tables.partitions"


OTS = Subsystem(
    name="ots",
    config="feitian_sim.services.ots.config:OtsConfig",
    description="The table service.",
    lint="feitian_sim.services.ots.lint:ERRORS",
    warnings="feitian_sim.services.ots.lint:WARNINGS",
    needs=("pangu", "fuxi"),
    runs_in=("fuxi.worker", "fuxi.jobmaster"),
    choices=(
        Choice(
            "ots.storage.compaction",
            "compaction policy",
            "feitian_sim.services.ots.partition.compaction_policies:POLICIES",
            "feitian_sim.services.ots.partition.compaction_policies:CompactionPolicy",
            ("choose", "level_of"),
        ),
    ),
    resources=(ResourceType("ots_worker", "OTS threads", "ots.threads", find_keys=_list_worker_keys),),
    load_limits="feitian_sim.services.ots.load_limits:LOAD_LIMITS",
    metrics="feitian_sim.services.ots.metrics:METRICS",
    diagnose="feitian_sim.services.ots.storage_metrics:diagnose",
    load_metrics="ots.latency_s ots.goodput_per_s",
    loads=(
        LoadKind(
            "feitian_sim.services.ots.loads.config:TableHistoryLoad",
            "feitian_sim.services.ots.loads.table_history:TableHistory",
            kind="table-history",
            needs=("ots",),
        ),
        LoadKind(
            "feitian_sim.services.ots.loads.config:YcsbLoad",
            "feitian_sim.services.ots.loads.ycsb:YcsbClients",
            kind="ycsb",
            needs=("ots",),
            metrics="feitian_sim.services.ots.loads.metrics:YCSB_METRICS",
        ),
    ),
    invalid_requests="feitian_sim.services.ots.loads.invalid_requests:OtsTenant",
    error_codes="feitian_sim.services.ots.messages:ERROR_CODES",
    error_codes_in="feitian_sim.services.ots.messages:list_error_codes",
    periods="feitian_sim.services.ots.metrics:list_periods",
    requests="feitian_sim.services.ots.loads.metrics:load_requests",
    title="OTS (table store)",
    summary=(show_time_without_success("ots.longest_pause_s"),),
    build="feitian_sim.services.ots.wiring:OtsCell",
    invariants="feitian_sim.services.ots.invariants:create_invariants",
)
