"""Declaration of the subsystem ECS."""

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import Choice, LoadKind, Number, Subsystem, every_server, one_per_rack
from feitian_sim.runtime.summary import SummaryRow, show_if_positive
from feitian_sim.services.ecs.ports import HOST_ROLE, MASTER_ROLE

ECS = Subsystem(
    name="ecs",
    config="feitian_sim.services.ecs.config:EcsConfig",
    administered=True,
    description="The compute service: virtual machines for rent.",
    lint="feitian_sim.services.ecs.lint:ERRORS",
    warnings="feitian_sim.services.ecs.lint:WARNINGS",
    needs=("nuwa", "pangu", "fuxi"),
    roles={MASTER_ROLE: one_per_rack("servers", place=5, has_first_leader=True), HOST_ROLE: every_server},
    elected=(MASTER_ROLE,),
    health=lambda cell: cell.active_master.inspect_health(cell.drains.machines),
    diagnose="feitian_sim.services.ecs.metrics:diagnose",
    choices=(
        Choice(
            "ecs.placement",
            "host policy",
            "feitian_sim.services.ecs.placement:POLICIES",
            "feitian_sim.services.ecs.placement:HostPolicy",
            ("choose",),
        ),
    ),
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
    load_limits="feitian_sim.services.ecs.load_limits:LOAD_LIMITS",
    metrics="feitian_sim.services.ecs.metrics:METRICS",
    loads=(
        LoadKind(
            "feitian_sim.services.ecs.loads.packing_config:PackingLoad",
            "feitian_sim.services.ecs.loads.packing:InstancePacking",
            kind="instance-packing",
            metrics="feitian_sim.services.ecs.loads.packing_metrics:PACKING_METRICS",
            classes="feitian_sim.services.ecs.loads.custom_classes:list_packing_classes",
        ),
        LoadKind(
            "feitian_sim.services.ecs.loads.config:InstancesLoad",
            "feitian_sim.services.ecs.loads.instances:InstanceUsers",
            kind="ecs-instances",
            needs=("ecs",),
        ),
        LoadKind(
            "feitian_sim.services.ecs.loads.config:InstanceTraceLoad",
            "feitian_sim.services.ecs.loads.instances:InstanceTrace",
            kind="ecs-trace",
            needs=("ecs",),
        ),
    ),
    invalid_requests="feitian_sim.services.ecs.loads.invalid_requests:EcsTenant",
    drainable=(HOST_ROLE,),
    error_codes="feitian_sim.services.ecs.errors:SERVER_ERRORS",
    error_codes_in="feitian_sim.services.ecs.messages:list_error_codes",
    decisions="feitian_sim.services.ecs.decisions:describe_decisions",
    periods="feitian_sim.services.ecs.metrics:list_periods",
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
    build="feitian_sim.services.ecs.wiring:EcsCell",
    invariants="feitian_sim.services.ecs.invariants:create_invariants",
)
