"""Declaration of the subsystem OTS."""

from collections.abc import Iterator
from typing import Any

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import Choice, LoadKind, Subsystem
from feitian_sim.runtime.summary import show_time_without_success
lazy from feitian_sim.services.ots import facts, messages, storage_facts
lazy from feitian_sim.services.ots.config import OtsConfig
lazy from feitian_sim.services.ots.invariants import create_invariants
lazy from feitian_sim.services.ots.lint import ERRORS, WARNINGS
lazy from feitian_sim.services.ots.load_limits import LOAD_LIMITS
lazy from feitian_sim.services.ots.loads import facts as load_facts
lazy from feitian_sim.services.ots.loads.config import TableHistoryLoad, YcsbLoad
lazy from feitian_sim.services.ots.loads.invalid_requests import OtsTenant
lazy from feitian_sim.services.ots.loads.metrics import YCSB_METRICS, load_requests
lazy from feitian_sim.services.ots.loads.table_history import TableHistory
lazy from feitian_sim.services.ots.loads.ycsb import YcsbClients
lazy from feitian_sim.services.ots.messages import ERROR_CODES, list_error_codes
lazy from feitian_sim.services.ots.metrics import METRICS, list_periods
lazy from feitian_sim.services.ots.partition.compaction_policies import POLICIES, CompactionPolicy
lazy from feitian_sim.services.ots.storage_metrics import diagnose
lazy from feitian_sim.services.ots.wiring import OtsCell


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
    config=lambda: OtsConfig,
    description="The table service.",
    lint=lambda: ERRORS,
    warnings=lambda: WARNINGS,
    needs=("pangu", "fuxi"),
    runs_in=("fuxi.worker", "fuxi.jobmaster"),
    choices=(
        Choice(
            "ots.storage.compaction",
            "compaction policy",
            lambda: POLICIES,
            lambda: CompactionPolicy,
            ("choose", "level_of"),
        ),
    ),
    resources=(ResourceType("ots_worker", "OTS threads", "ots.threads", find_keys=_list_worker_keys),),
    load_limits=lambda: LOAD_LIMITS,
    metrics=lambda: METRICS,
    diagnose=lambda: diagnose,
    load_metrics="ots.latency_s ots.goodput_per_s",
    loads=(
        LoadKind(lambda: TableHistoryLoad, lambda: TableHistory, kind="table-history", needs=("ots",)),
        LoadKind(lambda: YcsbLoad, lambda: YcsbClients, kind="ycsb", needs=("ots",), metrics=lambda: YCSB_METRICS),
    ),
    invalid_requests=lambda: OtsTenant,
    error_codes=lambda: ERROR_CODES,
    error_codes_in=lambda: list_error_codes,
    periods=lambda: list_periods,
    requests=lambda: load_requests,
    title="OTS (table store)",
    summary=(show_time_without_success("ots.longest_pause_s"),),
    build=lambda: OtsCell,
    facts=lambda: (facts, storage_facts, load_facts),
    messages=lambda: (messages,),
    invariants=lambda: create_invariants,
)
