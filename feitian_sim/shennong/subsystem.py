"""Declaration of the subsystem Shennong."""

from __future__ import annotations

from feitian_sim.runtime.subsystem import Choice, LoadKind, Subsystem, every_server, one_per_rack
from feitian_sim.shennong import metrics
from feitian_sim.shennong.config import ShennongConfig
from feitian_sim.shennong.loads.config import DashboardHistoryLoad
from feitian_sim.shennong.ports import AGENT_ROLE, ANALYSIS_ROLE, MASTER_ROLE, MONITOR_ROLE
from feitian_sim.shennong.rules import RULES
from feitian_sim.shennong.rules.rule import Rule

SHENNONG = Subsystem(
    name="shennong",
    config=ShennongConfig,
    description="The monitoring system.",
    build="feitian_sim.shennong.wiring:ShennongCell",
    invariants="feitian_sim.shennong.invariants:invariants",
    needs=("nuwa",),
    roles={
        MASTER_ROLE: one_per_rack("servers", place=3),
        MONITOR_ROLE: one_per_rack("servers", place=4),
        ANALYSIS_ROLE: one_per_rack("servers", place=5),
        AGENT_ROLE: every_server,
    },
    elected=(MASTER_ROLE, MONITOR_ROLE, ANALYSIS_ROLE),
    metrics=metrics.METRICS,
    loads=(
        LoadKind(
            DashboardHistoryLoad, "feitian_sim.shennong.loads.dashboard_history:DashboardHistory", needs=("shennong",)
        ),
    ),
    reads_accounts=True,
    choices=(Choice("shennong.rules", "alarm rule", RULES, Rule, ("evaluator", "limits")),),
)
