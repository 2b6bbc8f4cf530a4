"""Configuration of ``maintenance``."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from feitian_sim.kernel import Duration, DurationDistribution, IntervalDistribution, written
from feitian_sim.workloads.paced_config import Load


class MaintenanceLoad(Load):
    """An operator vacates the processes of a role and restarts them, one at a time, as an upgrade does."""

    kind: Literal["maintenance"]
    role: Literal["ecs.host", "rds.agent", "ace.router"] = Field(description="The role whose processes are drawn.")
    think: IntervalDistribution = Field(description="Pause before each process, in time units.")
    lasts: DurationDistribution = Field(
        default=written("0s"), description="Time from when a process is vacated to its restart; default 0s."
    )
    stop: Duration | None = Field(default=None, description="No process is begun with after this time. Default: the end.")
