"""Fuxi's entry in the table of subsystems."""

from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING, Any

from feitian_sim.fuxi.ports import APPLICATION_ROLE, MASTER_ROLE, TUBO_ROLE, WORKER_ROLE
from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import (
    Choice,
    ComponentKind,
    LoadKind,
    Number,
    Subsystem,
    every_server,
    one_per_rack,
    resolve_reference,
)
from feitian_sim.runtime.summary import SummaryRow, show_if_positive

if TYPE_CHECKING:
    from feitian_sim.fuxi.config import FuxiConfig
    from feitian_sim.runtime.cell_context import CellContext


def _list_features(config: FuxiConfig, subsystems: Collection[str]) -> Iterator[str]:
    if len(config.schedule.groups) > 1:
        yield "fuxi-groups"
    if config.is_served_in_order:
        yield "fuxi-order"
    if "pangu" in subsystems:
        yield "fuxi-files"
    if config.packages:
        yield "fuxi-packages"


def _list_virtual_keys(scenario: Any) -> Iterator[str]:
    for name in scenario.fuxi.resources.virtual:
        yield f"fuxi.resources.virtual.{name}"


def _build(context: CellContext, config: FuxiConfig, **options: Any) -> object:
    cell = "batched.cell:BatchedFuxi" if config.is_batched else "wiring:FuxiCell"
    return resolve_reference(f"feitian_sim.fuxi.{cell}")(context, config, **options)


FUXI = Subsystem(
    name="fuxi",
    config="feitian_sim.fuxi.config:FuxiConfig",
    description="Resources, jobs and services.",
    lint="feitian_sim.fuxi.lint:ERRORS",
    warnings="feitian_sim.fuxi.lint:WARNINGS",
    title="Fuxi (scheduler)",
    summary=(
        SummaryRow("fuxi.job_completion_s.mean", "Mean job completion time"),
        SummaryRow(
            "fuxi.jobs_failed_count",
            "Jobs failed",
            if_positive=("fuxi.job_completion_s.count", "fuxi.job_completion_s.open", "fuxi.jobs_failed_count"),
        ),
        show_if_positive(
            "fuxi.backups_count",
            "Backup instances started",
            note="A backup instance is a second attempt that runs beside a slow instance of a task.",
        ),
        SummaryRow("fuxi.leaderless_s.max", "Longest time without a master"),
        SummaryRow(
            "fuxi.partition_pause_s.max",
            "Longest partition outage",
            note="Partition outage: a part of a service's data had no server.",
        ),
    ),
    build=_build,
    invariants="feitian_sim.fuxi.invariants:create_invariants",
    needs=("nuwa",),
    roles={
        MASTER_ROLE: one_per_rack("simulated_masters", place=3, has_first_leader=True),
        TUBO_ROLE: every_server,
        WORKER_ROLE: every_server,
        APPLICATION_ROLE: every_server,
    },
    elected=(MASTER_ROLE,),
    choices=(
        Choice(
            "fuxi.schedule.fairness",
            "fairness policy",
            "feitian_sim.fuxi.scheduler.fairness:FAIRNESS",
            "feitian_sim.fuxi.scheduler.fairness:FairnessPolicy",
            ("key",),
        ),
        Choice(
            "fuxi.schedule.machine_choice",
            "machine choice",
            "feitian_sim.fuxi.scheduler.machine_choice:MACHINE_CHOICES",
            "feitian_sim.fuxi.scheduler.machine_choice:MachineChoice",
            ("choose", "at_once"),
        ),
        Choice(
            "fuxi.schedule.preemption",
            "preemption policy",
            "feitian_sim.fuxi.scheduler.victim_choice:PREEMPTION",
            "feitian_sim.fuxi.scheduler.victim_choice:PreemptionPolicy",
            ("rank",),
        ),
    ),
    numbers=(
        Number(
            "fuxi.instances_waiting_count",
            "",
            MASTER_ROLE,
            "Units of resources that applications have requested and not been granted; of the active FuxiMaster.",
        ),
    ),
    resources=(
        ResourceType("scheduler", "Fuxi scheduler", "fuxi.concurrent_decisions"),
        ResourceType("worker", "service worker threads", "load.service.roles.threads"),
        ResourceType("fuxi_cpu", "cores for jobs", "cluster.machine.cores", meter="queue"),
        ResourceType("fuxi_memory", "memory for jobs", "cluster.machine.memory", meter="queue"),
        ResourceType("fuxi_storage", "storage for jobs", "fuxi.resources.storage", meter="queue"),
        ResourceType("fuxi_gpu", "GPUs for jobs", "cluster.machine.gpus", meter="queue"),
        ResourceType(
            "fuxi_virtual",
            "virtual resources for jobs",
            "fuxi.resources.virtual",
            meter="queue",
            find_keys=_list_virtual_keys,
        ),
        ResourceType("fuxi_quota", "Fuxi group quota", "fuxi.schedule.groups.maximum", meter="queue"),
        ResourceType("fuxi_masters", "cluster share for JobMasters", "fuxi.schedule.master_share", meter="queue"),
    ),
    load_limits="feitian_sim.fuxi.load_limits:LOAD_LIMITS",
    components=(
        ComponentKind("matcher", "feitian_sim.fuxi.scheduler.matching:Matcher", waives=("fuxi-order",)),
        ComponentKind("preemption", "feitian_sim.fuxi.scheduler.preemption:Preemption"),
        ComponentKind("dispatcher", "feitian_sim.fuxi.job.task_components:Dispatcher"),
        ComponentKind("speculator", "feitian_sim.fuxi.job.task_components:Speculator"),
    ),
    metrics="feitian_sim.fuxi.metrics:METRICS",
    load_metrics="fuxi.job_completion_s fuxi.request_latency_s",
    loads=(
        LoadKind(
            "feitian_sim.fuxi.loads.config:FuxiJobsLoad",
            "feitian_sim.fuxi.loads.jobs:FuxiJobs",
            kind="fuxi-jobs",
            noun="job",
            needs=("fuxi",),
            metrics="feitian_sim.fuxi.loads.metrics:FUXI_LOAD_METRICS",
            classes="feitian_sim.fuxi.loads.custom_classes:list_job_load_classes",
        ),
        LoadKind(
            "feitian_sim.fuxi.loads.config:FuxiTraceLoad",
            "feitian_sim.fuxi.loads.jobs:FuxiTrace",
            kind="fuxi-trace",
            noun="job",
            needs=("fuxi",),
            metrics="feitian_sim.fuxi.loads.metrics:FUXI_LOAD_METRICS",
        ),
        LoadKind(
            "feitian_sim.fuxi.loads.service_config:FuxiServiceLoad",
            "feitian_sim.fuxi.loads.service:FuxiService",
            kind="fuxi-service",
            needs=("fuxi", "pangu"),
            metrics="feitian_sim.fuxi.loads.metrics:FUXI_LOAD_METRICS",
            classes="feitian_sim.fuxi.loads.custom_classes:list_service_classes",
        ),
    ),
    features=_list_features,
    health=lambda cell: cell.inspect_health(),
    periods="feitian_sim.fuxi.periods:list_periods",
    diagnose="feitian_sim.fuxi.diagnostics:diagnose",
    cost=lambda cell: cell.measure_cost(),
    decisions="feitian_sim.fuxi.decisions:describe_decisions",
)
