"""Pangu's entry in the registry of subsystems."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.pangu.batched import metrics as batched_metrics
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.loads.block_history_config import BlockHistoryLoad
from feitian_sim.pangu.loads.block_trace_config import BlockTraceLoad
from feitian_sim.pangu.loads.config import AppendLoad, FileHistoryLoad, LogHistoryLoad, MixLoad, ReadLoad, WriteLoad
from feitian_sim.pangu.loads.online_config import OnlineLoad
from feitian_sim.pangu.metrics import backup_reads as backup_read_metrics
from feitian_sim.pangu.metrics import bottleneck as bottleneck_metrics
from feitian_sim.pangu.metrics import core as metrics
from feitian_sim.pangu.metrics import moves as move_metrics
from feitian_sim.pangu.metrics import stripes as stripe_metrics
from feitian_sim.pangu.placement import POLICIES, PlacementPolicy
from feitian_sim.pangu.reads.replica_selection import SELECTORS, ReplicaSelector
from feitian_sim.pangu.rebalance import REBALANCERS, Rebalancer
from feitian_sim.pangu.recovery.repair_plan import REPAIR_PLANS, RepairPlan
from feitian_sim.pangu.redundancy import ErasureCode
from feitian_sim.pangu.risk import metrics as survey_metrics
from feitian_sim.runtime.decisions import describe_log_catch_ups
from feitian_sim.runtime.failure_detector import DETECTORS, DetectionPolicy
from feitian_sim.runtime.subsystem import (
    Choice,
    ComponentKind,
    LoadKind,
    Number,
    Subsystem,
    create_quorum_choice,
    every_server,
    log_window,
    one_per_rack,
)
from feitian_sim.runtime.summary import SummaryRow, show_if_positive, show_loss
from feitian_sim.workloads.metrics import TRACE_METRICS
lazy from feitian_sim.pangu.batched import facts as batched_facts
lazy from feitian_sim.pangu.batched import request_facts
lazy from feitian_sim.pangu.diagnostics import diagnose
lazy from feitian_sim.pangu.facts import core as core_facts
lazy from feitian_sim.pangu.facts import moves as move_facts
lazy from feitian_sim.pangu.facts import stripes as stripe_facts
lazy from feitian_sim.pangu.facts import trace as trace_facts
lazy from feitian_sim.pangu.invariants import create_invariants
lazy from feitian_sim.pangu.lint.rules import ERRORS, WARNINGS
lazy from feitian_sim.pangu.load_limits import LOAD_LIMITS
lazy from feitian_sim.pangu.loads.block_history import BlockHistory
lazy from feitian_sim.pangu.loads.block_trace import BlockTraceReplay
lazy from feitian_sim.pangu.loads.file_history import FileHistory
lazy from feitian_sim.pangu.loads.file_operations import FileLoad
lazy from feitian_sim.pangu.loads.invalid_requests import PanguTenant
lazy from feitian_sim.pangu.loads.log_history import LogHistory
lazy from feitian_sim.pangu.loads.online import OnlineProcesses
lazy from feitian_sim.pangu.master.repair import RepairPlanner
lazy from feitian_sim.pangu.messages import blocks as block_messages
lazy from feitian_sim.pangu.messages import chunks as chunk_messages
lazy from feitian_sim.pangu.messages import master as master_messages
lazy from feitian_sim.pangu.messages import stripes as stripe_messages
lazy from feitian_sim.pangu.messages.error_codes import list_error_codes
lazy from feitian_sim.pangu.metrics.periods import list_periods
lazy from feitian_sim.pangu.rebalance.planner import Planner
lazy from feitian_sim.pangu.wiring import PanguCell

if TYPE_CHECKING:
    from feitian_sim.runtime.cell_context import CellContext


def _build(
    context: CellContext, config: PanguConfig, start_batched: Callable[[], object] | None = None, **options: Any
) -> object:
    """Build the explicit cell, or start the batched one on the layout that the platform has placed."""
    if start_batched is not None:
        return start_batched()
    return PanguCell(context, config, **options)


PANGU = Subsystem(
    name="pangu",
    config=PanguConfig,
    description="The distributed file system.",
    lint=lambda: ERRORS,
    warnings=lambda: WARNINGS,
    title="Pangu (storage)",
    summary=(
        SummaryRow("pangu.leaderless_s.max", "Longest time without a master"),
        show_loss("pangu.chunks_lost", "Chunks lost"),
        show_if_positive("pangu.time_at_risk_s", "Time degraded", note="A degraded chunk lacks a replica or a shard."),
        show_if_positive("pangu.read_bytes_per_s", "Read throughput"),
        show_if_positive("pangu.write_bytes_per_s", "Write throughput"),
        SummaryRow("pangu.drain_s.max", "Longest drain time"),
        show_if_positive("pangu.balancing_s", "Rebalancing time"),
        SummaryRow("pangu.burst_loss_ratio", "Probability of data loss in a burst of failures"),
        SummaryRow("pangu.burst_incident_chunks", "Chunks lost in a burst that loses data"),
        SummaryRow("pangu.two_rack_loss_ratio", "Probability of data loss if two racks fail"),
        SummaryRow("pangu.growth_moved_ratio", "Data to move when the cluster grows"),
    ),
    build=_build,
    facts=lambda: (core_facts, move_facts, stripe_facts, trace_facts, batched_facts, request_facts),
    messages=lambda: (master_messages, chunk_messages, block_messages, stripe_messages),
    invariants=lambda: create_invariants,
    needs=("nuwa",),
    roles={"pangu.master": one_per_rack("masters", place=0, has_first_leader=True), "pangu.chunkserver": every_server},
    quorums=("pangu.master",),
    decisions=lambda tables: describe_log_catch_ups("pangu.masters", tables),
    health=lambda cell: cell.inspect_health(),
    periods=lambda: list_periods,
    diagnose=lambda: diagnose,
    choices=(
        Choice(
            "pangu.placement", "placement", POLICIES, PlacementPolicy, ("prepare", "place", "place_many", "satisfied")
        ),
        Choice("pangu.rebalance", "rebalancer", REBALANCERS, Rebalancer, ("plan", "placement")),
        Choice(
            "pangu.client.replica_selection", "replica selection", SELECTORS, ReplicaSelector, ("order", "sent", "ended")
        ),
        Choice("pangu.heartbeat.detector", "failure detector", DETECTORS, DetectionPolicy, ("start", "timeout_ns")),
        Choice("pangu.redundancy", "code", {}, ErasureCode, ("reads", "repair_reads", "losing_sets")),
        Choice("pangu.coding.repair_plan", "repair plan", REPAIR_PLANS, RepairPlan, ("route", "rank_servers")),
        create_quorum_choice("pangu"),
    ),
    features=lambda config, _: ("pangu.code",) if config.code is not None else (),
    error_codes=(
        *("no-node", "exists", "not-empty", "busy", "beyond-end", "kind", "fenced", "sealed", "unaligned", "full"),
        *("no-replica", "Failed", "WriteRefused", "AppendRefused", "PullRefused", "BlocksRefused", "CloneFailed"),
    ),
    error_codes_in=lambda: list_error_codes,
    parameters=("repair", "drain", "scrub", "request"),
    numbers=(
        Number(
            "pangu.chunks_at_risk_count",
            "",
            "pangu.master",
            "Under-replicated chunks that wait for repair or are being repaired; of the active master.",
        ),
    ),
    resources=(
        log_window("pangu", "Pangu log"),
        ResourceType("chunk_server", "Pangu read threads", "pangu.admission.threads", meter="slots"),
        ResourceType("chunk_writes", "concurrent appends per chunk", "load.append.files", meter="queue"),
    ),
    load_limits=lambda: LOAD_LIMITS,
    components=(
        ComponentKind("repair_planner", lambda: RepairPlanner, explicit_only="it plans repairs in a compiled loop"),
        ComponentKind("rebalance_planner", lambda: Planner),
    ),
    metrics=(
        *metrics.METRICS,
        *move_metrics.METRICS,
        *stripe_metrics.METRICS,
        *backup_read_metrics.METRICS,
        *survey_metrics.METRICS,
        *batched_metrics.METRICS,
        *bottleneck_metrics.METRICS,
    ),
    load_metrics="pangu.*_latency_s pangu.goodput_per_s pangu.read_bytes_per_s pangu.write_bytes_per_s "
    "pangu.operations_failed_count",
    loads=(
        LoadKind(WriteLoad, lambda: FileLoad, needs=("pangu",)),
        LoadKind(ReadLoad, lambda: FileLoad, needs=("pangu",)),
        LoadKind(AppendLoad, lambda: FileLoad, needs=("pangu",)),
        LoadKind(MixLoad, lambda: FileLoad, needs=("pangu",)),
        LoadKind(OnlineLoad, lambda: OnlineProcesses, needs=("pangu",)),
        LoadKind(BlockTraceLoad, lambda: BlockTraceReplay, ("pangu",), TRACE_METRICS),
        LoadKind(FileHistoryLoad, lambda: FileHistory, needs=("pangu",)),
        LoadKind(LogHistoryLoad, lambda: LogHistory, needs=("pangu",)),
        LoadKind(BlockHistoryLoad, lambda: BlockHistory, needs=("pangu",)),
    ),
    invalid_requests=lambda: PanguTenant,
)
