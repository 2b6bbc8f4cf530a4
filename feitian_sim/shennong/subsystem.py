"""Declaration of the subsystem Shennong."""

from feitian_sim.runtime.subsystem import Choice, ComponentKind, LoadKind, Subsystem, every_server, one_per_rack
from feitian_sim.runtime.summary import SummaryRow, show_if_positive
from feitian_sim.shennong.ports import AGENT_ROLE, ANALYSIS_ROLE, MASTER_ROLE, MONITOR_ROLE
lazy from feitian_sim.shennong import facts, messages
lazy from feitian_sim.shennong.alarms import AlarmEvaluator
lazy from feitian_sim.shennong.config import ShennongConfig
lazy from feitian_sim.shennong.invariants import create_invariants
lazy from feitian_sim.shennong.lint import ERRORS, WARNINGS
lazy from feitian_sim.shennong.loads.config import DashboardHistoryLoad
lazy from feitian_sim.shennong.loads.dashboard_history import DashboardHistory
lazy from feitian_sim.shennong.metrics import METRICS, list_periods
lazy from feitian_sim.shennong.rules import RULES
lazy from feitian_sim.shennong.rules.rule import Rule
lazy from feitian_sim.shennong.wiring import ShennongCell

SHENNONG = Subsystem(
    name="shennong",
    config=lambda: ShennongConfig,
    description="The monitoring system.",
    lint=lambda: ERRORS,
    warnings=lambda: WARNINGS,
    title="Shennong (monitoring)",
    summary=(
        SummaryRow("shennong.leaderless_s.max", "Longest time without a leader"),
        SummaryRow("shennong.alarms_count", "Alarms fired"),
        SummaryRow(
            "shennong.recall_ratio", "Faults detected", note="Faults detected: each target of a fault counts separately."
        ),
        SummaryRow("shennong.detect_s.p50", "Median time to detect"),
        show_if_positive("shennong.false_alarms_per_machine_day", "False alarms per machine-day"),
    ),
    build=lambda: ShennongCell,
    facts=lambda: (facts,),
    messages=lambda: (messages,),
    invariants=lambda: create_invariants,
    needs=("nuwa",),
    roles={
        MASTER_ROLE: one_per_rack("servers", place=3, has_first_leader=True),
        MONITOR_ROLE: one_per_rack("servers", place=4, has_first_leader=True),
        ANALYSIS_ROLE: one_per_rack("servers", place=5, has_first_leader=True),
        AGENT_ROLE: every_server,
    },
    elected=(MASTER_ROLE, MONITOR_ROLE, ANALYSIS_ROLE),
    components=(ComponentKind("alarm_evaluator", lambda: AlarmEvaluator),),
    metrics=lambda: METRICS,
    periods=lambda: list_periods,
    loads=(
        LoadKind(lambda: DashboardHistoryLoad, lambda: DashboardHistory, kind="dashboard-history", needs=("shennong",)),
    ),
    reads_accounts=True,
    choices=(Choice("shennong.rules", "alarm rule", lambda: RULES, lambda: Rule, ("evaluator", "limits")),),
)
