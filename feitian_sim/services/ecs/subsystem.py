"""Declaration of the subsystem ECS."""

from __future__ import annotations

from feitian_sim.runtime.subsystem import Choice, LoadKind, Number, Subsystem, every_server, one_per_rack
from feitian_sim.services.ecs import metrics
from feitian_sim.services.ecs.config import EcsConfig
from feitian_sim.services.ecs.errors import SERVER_ERRORS
from feitian_sim.services.ecs.loads.config import InstancesLoad, InstanceTraceLoad
from feitian_sim.services.ecs.loads.packing_config import PackingLoad
from feitian_sim.services.ecs.loads.packing_metrics import PACKING_METRICS
from feitian_sim.services.ecs.placement import POLICIES, HostPolicy
from feitian_sim.services.ecs.ports import HOST_ROLE, MASTER_ROLE

ECS = Subsystem(
    name="ecs",
    config=EcsConfig,
    administered=True,
    description="The compute service: virtual machines for rent.",
    lint="feitian_sim.services.ecs.lint:ERRORS",
    warnings="feitian_sim.services.ecs.lint:WARNINGS",
    needs=("nuwa", "pangu", "fuxi"),
    roles={MASTER_ROLE: one_per_rack("servers", place=5), HOST_ROLE: every_server},
    elected=(MASTER_ROLE,),
    choices=(Choice("ecs.placement", "host policy", POLICIES, HostPolicy, ("choose",)),),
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
    metrics=metrics.METRICS,
    loads=(
        LoadKind(
            PackingLoad,
            "feitian_sim.services.ecs.loads.packing:InstancePacking",
            metrics=PACKING_METRICS,
            classes="feitian_sim.services.ecs.loads.custom_classes:of_packing",
        ),
        LoadKind(InstancesLoad, "feitian_sim.services.ecs.loads.instances:InstanceUsers", needs=("ecs",)),
        LoadKind(InstanceTraceLoad, "feitian_sim.services.ecs.loads.instances:InstanceTrace", needs=("ecs",)),
    ),
    invalid_requests="feitian_sim.services.ecs.loads.invalid_requests:EcsTenant",
    drainable=(HOST_ROLE,),
    error_codes=SERVER_ERRORS,
    error_codes_in="feitian_sim.services.ecs.messages:error_codes_in",
    timeline=metrics.incident_spans,
    build="feitian_sim.services.ecs.wiring:EcsCell",
    invariants="feitian_sim.services.ecs.invariants:invariants",
)
