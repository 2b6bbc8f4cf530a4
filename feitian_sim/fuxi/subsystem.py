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
)
from feitian_sim.runtime.summary import SummaryRow, show_if_positive
lazy from feitian_sim.fuxi import facts, messages, trace_facts, worker_messages
lazy from feitian_sim.fuxi.batched.cell import BatchedFuxi
lazy from feitian_sim.fuxi.config import FuxiConfig
lazy from feitian_sim.fuxi.decisions import describe_decisions
lazy from feitian_sim.fuxi.diagnostics import diagnose
lazy from feitian_sim.fuxi.invariants import create_invariants
lazy from feitian_sim.fuxi.job import facts as job_facts
lazy from feitian_sim.fuxi.job import job_messages
lazy from feitian_sim.fuxi.job.task_components import Dispatcher, Speculator
lazy from feitian_sim.fuxi.lint import ERRORS, WARNINGS
lazy from feitian_sim.fuxi.load_limits import LOAD_LIMITS
lazy from feitian_sim.fuxi.loads import facts as load_facts
lazy from feitian_sim.fuxi.loads.config import FuxiJobsLoad, FuxiTraceLoad
lazy from feitian_sim.fuxi.loads.custom_classes import list_job_load_classes, list_service_classes
lazy from feitian_sim.fuxi.loads.jobs import FuxiJobs, FuxiTrace
lazy from feitian_sim.fuxi.loads.metrics import FUXI_LOAD_METRICS
lazy from feitian_sim.fuxi.loads.service import FuxiService
lazy from feitian_sim.fuxi.loads.service_config import FuxiServiceLoad
lazy from feitian_sim.fuxi.metrics import METRICS
lazy from feitian_sim.fuxi.periods import list_periods
lazy from feitian_sim.fuxi.scheduler.fairness import FAIRNESS, FairnessPolicy
lazy from feitian_sim.fuxi.scheduler.machine_choice import MACHINE_CHOICES, MachineChoice
lazy from feitian_sim.fuxi.scheduler.matching import Matcher
lazy from feitian_sim.fuxi.scheduler.preemption import Preemption
lazy from feitian_sim.fuxi.scheduler.victim_choice import PREEMPTION, PreemptionPolicy
lazy from feitian_sim.fuxi.service import facts as service_facts
lazy from feitian_sim.fuxi.service import messages as service_messages
lazy from feitian_sim.fuxi.wiring import FuxiCell

if TYPE_CHECKING:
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
    cell = BatchedFuxi if config.is_batched else FuxiCell
    return cell(context, config, **options)


FUXI = Subsystem(
    name="fuxi",
    config=lambda: FuxiConfig,
    description="Resources, jobs and services.",
    lint=lambda: ERRORS,
    warnings=lambda: WARNINGS,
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
    facts=lambda: (facts, trace_facts, job_facts, service_facts, load_facts),
    messages=lambda: (messages, worker_messages, job_messages, service_messages),
    invariants=lambda: create_invariants,
    needs=("nuwa",),
    roles={
        MASTER_ROLE: one_per_rack("simulated_masters", place=3, has_first_leader=True),
        TUBO_ROLE: every_server,
        WORKER_ROLE: every_server,
        APPLICATION_ROLE: every_server,
    },
    elected=(MASTER_ROLE,),
    choices=(
        Choice("fuxi.schedule.fairness", "fairness policy", lambda: FAIRNESS, lambda: FairnessPolicy, ("key",)),
        Choice(
            "fuxi.schedule.machine_choice",
            "machine choice",
            lambda: MACHINE_CHOICES,
            lambda: MachineChoice,
            ("choose", "at_once"),
        ),
        Choice("fuxi.schedule.preemption", "preemption policy", lambda: PREEMPTION, lambda: PreemptionPolicy, ("rank",)),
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
    load_limits=lambda: LOAD_LIMITS,
    components=(
        ComponentKind("matcher", lambda: Matcher, waives=("fuxi-order",)),
        ComponentKind("preemption", lambda: Preemption),
        ComponentKind("dispatcher", lambda: Dispatcher),
        ComponentKind("speculator", lambda: Speculator),
    ),
    metrics=lambda: METRICS,
    load_metrics="fuxi.job_completion_s fuxi.request_latency_s",
    loads=(
        LoadKind(
            lambda: FuxiJobsLoad,
            lambda: FuxiJobs,
            kind="fuxi-jobs",
            noun="job",
            runs_jobs=True,
            needs=("fuxi",),
            metrics=lambda: FUXI_LOAD_METRICS,
            classes=lambda: list_job_load_classes,
        ),
        LoadKind(
            lambda: FuxiTraceLoad,
            lambda: FuxiTrace,
            kind="fuxi-trace",
            noun="job",
            runs_jobs=True,
            needs=("fuxi",),
            metrics=lambda: FUXI_LOAD_METRICS,
        ),
        LoadKind(
            lambda: FuxiServiceLoad,
            lambda: FuxiService,
            kind="fuxi-service",
            needs=("fuxi", "pangu"),
            metrics=lambda: FUXI_LOAD_METRICS,
            classes=lambda: list_service_classes,
        ),
    ),
    features=_list_features,
    health=lambda cell: cell.inspect_health(),
    periods=lambda: list_periods,
    diagnose=lambda: diagnose,
    cost=lambda cell: cell.measure_cost(),
    decisions=lambda: describe_decisions,
)
