"""Declaration of the subsystem OTS."""

from __future__ import annotations

from feitian_sim.runtime.subsystem import Choice, LoadKind, Subsystem
from feitian_sim.services.ots import metrics
from feitian_sim.services.ots.config import OtsConfig
from feitian_sim.services.ots.loads.config import TableHistoryLoad, YcsbLoad
from feitian_sim.services.ots.loads.metrics import YCSB_METRICS
from feitian_sim.services.ots.messages import CONDITION_FAILED, ELSEWHERE
from feitian_sim.services.ots.partition.compaction_policies import POLICIES, CompactionPolicy

OTS = Subsystem(
    name="ots",
    config=OtsConfig,
    description="The table service.",
    lint="feitian_sim.services.ots.lint:ERRORS",
    warnings="feitian_sim.services.ots.lint:WARNINGS",
    needs=("pangu", "fuxi"),
    choices=(Choice("ots.storage.compaction", "compaction policy", POLICIES, CompactionPolicy, ("choose", "level_of")),),
    metrics=metrics.METRICS,
    loads=(
        LoadKind(TableHistoryLoad, "feitian_sim.services.ots.loads.table_history:TableHistory", needs=("ots",)),
        LoadKind(YcsbLoad, "feitian_sim.services.ots.loads.ycsb:YcsbClients", needs=("ots",), metrics=YCSB_METRICS),
    ),
    invalid_requests="feitian_sim.services.ots.loads.invalid_requests:OtsTenant",
    error_codes=(CONDITION_FAILED, ELSEWHERE),
    error_codes_in="feitian_sim.services.ots.messages:error_codes_in",
    timeline=metrics.incident_spans,
    requests="feitian_sim.services.ots.loads.metrics:load_requests",
    build="feitian_sim.services.ots.wiring:OtsCell",
    invariants="feitian_sim.services.ots.invariants:invariants",
)
