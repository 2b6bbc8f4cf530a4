"""The entry that registers OSS in the table of subsystems."""

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import LoadKind, Subsystem, one_per_rack
from feitian_sim.runtime.summary import show_time_without_success
lazy from feitian_sim.services.oss import facts, messages
lazy from feitian_sim.services.oss.config import OssConfig
lazy from feitian_sim.services.oss.errors import SERVER_ERRORS
lazy from feitian_sim.services.oss.invariants import create_invariants
lazy from feitian_sim.services.oss.lint import ERRORS, WARNINGS
lazy from feitian_sim.services.oss.load_limits import LOAD_LIMITS
lazy from feitian_sim.services.oss.loads.config import ObjectHistoryLoad, ObjectsLoad, ObjectTraceLoad
lazy from feitian_sim.services.oss.loads.invalid_requests import OssTenant
lazy from feitian_sim.services.oss.loads.object_history import ObjectHistory
lazy from feitian_sim.services.oss.loads.objects import ObjectClients, ObjectTrace
lazy from feitian_sim.services.oss.loads.preload import preload_options
lazy from feitian_sim.services.oss.messages import list_error_codes
lazy from feitian_sim.services.oss.metrics import METRICS, load_requests
lazy from feitian_sim.services.oss.wiring import OssCell

OSS = Subsystem(
    name="oss",
    config=lambda: OssConfig,
    description="The object store.",
    lint=lambda: ERRORS,
    warnings=lambda: WARNINGS,
    needs=("pangu", "ots"),
    roles={"oss.server": one_per_rack("servers", place=4)},
    resources=(ResourceType("oss_server", "OSS threads", "oss.admission.threads", meter="slots"),),
    load_limits=lambda: LOAD_LIMITS,
    metrics=lambda: METRICS,
    load_metrics="oss.latency_s oss.goodput_per_s",
    loads=(
        LoadKind(lambda: ObjectHistoryLoad, lambda: ObjectHistory, kind="object-history", needs=("oss",)),
        LoadKind(lambda: ObjectsLoad, lambda: ObjectClients, kind="objects", needs=("oss",)),
        LoadKind(lambda: ObjectTraceLoad, lambda: ObjectTrace, kind="object-trace", needs=("oss",)),
    ),
    invalid_requests=lambda: OssTenant,
    preload=lambda: preload_options,
    error_codes=lambda: SERVER_ERRORS,
    error_codes_in=lambda: list_error_codes,
    requests=lambda: load_requests,
    title="OSS (object store)",
    summary=(show_time_without_success("oss.longest_pause_s"),),
    build=lambda: OssCell,
    facts=lambda: (facts,),
    messages=lambda: (messages,),
    invariants=lambda: create_invariants,
)
