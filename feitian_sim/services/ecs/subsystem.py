"""Declaration of the subsystem ECS."""

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import Choice, LoadKind, Number, Subsystem, every_server, one_per_rack
from feitian_sim.runtime.summary import SummaryRow, show_if_positive
from feitian_sim.services.ecs.ports import HOST_ROLE, MASTER_ROLE
lazy from feitian_sim.services.ecs import facts, messages
lazy from feitian_sim.services.ecs.config import EcsConfig
lazy from feitian_sim.services.ecs.decisions import describe_decisions
lazy from feitian_sim.services.ecs.errors import SERVER_ERRORS
lazy from feitian_sim.services.ecs.invariants import create_invariants
lazy from feitian_sim.services.ecs.lint import ERRORS, WARNINGS
lazy from feitian_sim.services.ecs.load_limits import LOAD_LIMITS
lazy from feitian_sim.services.ecs.loads import packing_facts
lazy from feitian_sim.services.ecs.loads.config import InstancesLoad, InstanceTraceLoad
lazy from feitian_sim.services.ecs.loads.custom_classes import list_packing_classes
lazy from feitian_sim.services.ecs.loads.instances import InstanceTrace, InstanceUsers
lazy from feitian_sim.services.ecs.loads.invalid_requests import EcsTenant
lazy from feitian_sim.services.ecs.loads.packing import InstancePacking
lazy from feitian_sim.services.ecs.loads.packing_config import PackingLoad
lazy from feitian_sim.services.ecs.loads.packing_metrics import PACKING_METRICS
lazy from feitian_sim.services.ecs.messages import list_error_codes
lazy from feitian_sim.services.ecs.metrics import METRICS, diagnose, list_periods
lazy from feitian_sim.services.ecs.placement import POLICIES, HostPolicy
lazy from feitian_sim.services.ecs.wiring import EcsCell

ECS = Subsystem(
    name="ecs",
    config=lambda: EcsConfig,
    administered=True,
    description="The compute service: virtual machines for rent.",
    lint=lambda: ERRORS,
    warnings=lambda: WARNINGS,
    needs=("nuwa", "pangu", "fuxi"),
    roles={MASTER_ROLE: one_per_rack("servers", place=5, has_first_leader=True), HOST_ROLE: every_server},
    elected=(MASTER_ROLE,),
    health=lambda cell: cell.active_master.inspect_health(cell.drains.machines),
    diagnose=lambda: diagnose,
    choices=(Choice("ecs.placement", "host policy", lambda: POLICIES, lambda: HostPolicy, ("choose",)),),
    numbers=(
        Number(
            "ecs.instances_waiting_count",
            "",
            MASTER_ROLE,
            "Instances that should run, and for which no host has room; of the active master.",
        ),
        Number(
            "ecs.stolen_ratio",
            "",
            HOST_ROLE,
            "Share of the CPU time that instances of the host want and do not get, since others want it too.",
        ),
    ),
    resources=(ResourceType("ecs_master", "ECS threads", "ecs.admission.threads", meter="slots"),),
    load_limits=lambda: LOAD_LIMITS,
    metrics=lambda: METRICS,
    loads=(
        LoadKind(
            lambda: PackingLoad,
            lambda: InstancePacking,
            kind="instance-packing",
            metrics=lambda: PACKING_METRICS,
            classes=lambda: list_packing_classes,
        ),
        LoadKind(lambda: InstancesLoad, lambda: InstanceUsers, kind="ecs-instances", needs=("ecs",)),
        LoadKind(lambda: InstanceTraceLoad, lambda: InstanceTrace, kind="ecs-trace", needs=("ecs",)),
    ),
    invalid_requests=lambda: EcsTenant,
    drainable=(HOST_ROLE,),
    error_codes=lambda: SERVER_ERRORS,
    error_codes_in=lambda: list_error_codes,
    decisions=lambda: describe_decisions,
    periods=lambda: list_periods,
    title="ECS (virtual machines)",
    summary=(
        SummaryRow("ecs.leaderless_s.max", "Longest time without a master"),
        show_if_positive("ecs.outages_count", "VM outages"),
        SummaryRow("ecs.outage_s.max", "Longest VM outage"),
        show_if_positive("ecs.rejected_count", "VMs rejected"),
        SummaryRow("ecs.migration_downtime_s.max", "Longest migration downtime"),
        SummaryRow("ecs.packing_rejected_count", "VMs rejected in packing"),
        SummaryRow("ecs.packing_used_hosts_count", "Peak hosts used in packing"),
        SummaryRow("ecs.packing_cpu_ratio", "vCPUs allocated in packing"),
        SummaryRow("ecs.packing_gpu_ratio", "GPUs allocated in packing"),
    ),
    build=lambda: EcsCell,
    facts=lambda: (facts, packing_facts),
    messages=lambda: (messages,),
    invariants=lambda: create_invariants,
)
