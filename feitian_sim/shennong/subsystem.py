"""Declaration of the subsystem Shennong."""

from feitian_sim.runtime.subsystem import Choice, ComponentKind, LoadKind, Subsystem, every_server, one_per_rack
from feitian_sim.runtime.summary import SummaryRow, show_if_positive
from feitian_sim.shennong.ports import AGENT_ROLE, ANALYSIS_ROLE, MASTER_ROLE, MONITOR_ROLE

SHENNONG = Subsystem(
    name="shennong",
    config="feitian_sim.shennong.config:ShennongConfig",
    description="The monitoring system.",
    lint="feitian_sim.shennong.lint:ERRORS",
    warnings="feitian_sim.shennong.lint:WARNINGS",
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
    build="feitian_sim.shennong.wiring:ShennongCell",
    invariants="feitian_sim.shennong.invariants:create_invariants",
    needs=("nuwa",),
    roles={
        MASTER_ROLE: one_per_rack("servers", place=3, has_first_leader=True),
        MONITOR_ROLE: one_per_rack("servers", place=4, has_first_leader=True),
        ANALYSIS_ROLE: one_per_rack("servers", place=5, has_first_leader=True),
        AGENT_ROLE: every_server,
    },
    elected=(MASTER_ROLE, MONITOR_ROLE, ANALYSIS_ROLE),
    components=(ComponentKind("alarm_evaluator", "feitian_sim.shennong.alarms:AlarmEvaluator"),),
    metrics="feitian_sim.shennong.metrics:METRICS",
    periods="feitian_sim.shennong.metrics:list_periods",
    loads=(
        LoadKind(
            "feitian_sim.shennong.loads.config:DashboardHistoryLoad",
            "feitian_sim.shennong.loads.dashboard_history:DashboardHistory",
            kind="dashboard-history",
            needs=("shennong",),
        ),
    ),
    reads_accounts=True,
    choices=(
        Choice(
            "shennong.rules",
            "alarm rule",
            "feitian_sim.shennong.rules:RULES",
            "feitian_sim.shennong.rules.rule:Rule",
            ("evaluator", "limits"),
        ),
    ),
)
