"""The entry that registers OSS in the table of subsystems."""

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import LoadKind, Subsystem, one_per_rack
from feitian_sim.runtime.summary import show_time_without_success

OSS = Subsystem(
    name="oss",
    config="feitian_sim.services.oss.config:OssConfig",
    description="The object store.",
    lint="feitian_sim.services.oss.lint:ERRORS",
    warnings="feitian_sim.services.oss.lint:WARNINGS",
    needs=("pangu", "ots"),
    roles={"oss.server": one_per_rack("servers", place=4)},
    resources=(ResourceType("oss_server", "OSS threads", "oss.admission.threads", meter="slots"),),
    load_limits="feitian_sim.services.oss.load_limits:LOAD_LIMITS",
    metrics="feitian_sim.services.oss.metrics:METRICS",
    load_metrics="oss.latency_s oss.goodput_per_s",
    loads=(
        LoadKind(
            "feitian_sim.services.oss.loads.config:ObjectHistoryLoad",
            "feitian_sim.services.oss.loads.object_history:ObjectHistory",
            kind="object-history",
            needs=("oss",),
        ),
        LoadKind(
            "feitian_sim.services.oss.loads.config:ObjectsLoad",
            "feitian_sim.services.oss.loads.objects:ObjectClients",
            kind="objects",
            needs=("oss",),
        ),
        LoadKind(
            "feitian_sim.services.oss.loads.config:ObjectTraceLoad",
            "feitian_sim.services.oss.loads.objects:ObjectTrace",
            kind="object-trace",
            needs=("oss",),
        ),
    ),
    invalid_requests="feitian_sim.services.oss.loads.invalid_requests:OssTenant",
    preload="feitian_sim.services.oss.loads.preload:preload_options",
    error_codes="feitian_sim.services.oss.errors:SERVER_ERRORS",
    error_codes_in="feitian_sim.services.oss.messages:list_error_codes",
    requests="feitian_sim.services.oss.metrics:load_requests",
    title="OSS (object store)",
    summary=(show_time_without_success("oss.longest_pause_s"),),
    build="feitian_sim.services.oss.wiring:OssCell",
    invariants="feitian_sim.services.oss.invariants:create_invariants",
)
