"""Configuration of ``dashboard-history``."""

from typing import Literal

from pydantic import Field

from feitian_sim.kernel import (
    Duration,
    mark_as_text,
)
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.workloads.history_config import HistoryLoad
from feitian_sim.workloads.operation_mix import OperationMix, declare_weight


class DashboardHistoryRatios(OperationMix, OneValue):
    """Relative frequencies of queries to Shennong."""

    metric: float = declare_weight("queries of a metric over time, each of shennong.analysis.metrics in turn", 2)
    alarms: float = declare_weight("queries of the firing alarms", 1)


class DashboardHistoryLoad(HistoryLoad):
    """Configuration of a load that queries Shennong's metrics and alarms, and records a history."""

    kind: Literal["dashboard-history"]
    ratios: DashboardHistoryRatios = Field(default_factory=DashboardHistoryRatios, description="Weights of the queries.")
    deadline: Duration = Field(
        default=mark_as_text("1s"), gt=0, description="Deadline of each query, in time units; default 1s. Source: chosen."
    )
