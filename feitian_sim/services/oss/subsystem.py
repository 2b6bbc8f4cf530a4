"""The entry that registers OSS in the table of subsystems."""

from __future__ import annotations

from feitian_sim.runtime.subsystem import LoadKind, Subsystem, one_per_rack
from feitian_sim.services.oss import metrics
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.oss.errors import SERVER_ERRORS
from feitian_sim.services.oss.loads.config import ObjectHistoryLoad, ObjectsLoad, ObjectTraceLoad

OSS = Subsystem(
    name="oss",
    config=OssConfig,
    description="The object store.",
    lint="feitian_sim.services.oss.lint:ERRORS",
    warnings="feitian_sim.services.oss.lint:WARNINGS",
    needs=("pangu", "ots"),
    roles={"oss.server": one_per_rack("servers", place=4)},
    metrics=metrics.METRICS,
    loads=(
        LoadKind(ObjectHistoryLoad, "feitian_sim.services.oss.loads.object_history:ObjectHistory", needs=("oss",)),
        LoadKind(ObjectsLoad, "feitian_sim.services.oss.loads.objects:ObjectClients", needs=("oss",)),
        LoadKind(ObjectTraceLoad, "feitian_sim.services.oss.loads.objects:ObjectTrace", needs=("oss",)),
    ),
    invalid_requests="feitian_sim.services.oss.loads.invalid_requests:OssTenant",
    preload="feitian_sim.services.oss.loads.preload:preload_options",
    error_codes=SERVER_ERRORS,
    error_codes_in="feitian_sim.services.oss.messages:error_codes_in",
    requests="feitian_sim.services.oss.metrics:load_requests",
    build="feitian_sim.services.oss.wiring:OssCell",
    invariants="feitian_sim.services.oss.invariants:invariants",
)
