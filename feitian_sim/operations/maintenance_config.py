"""Configuration of ``maintenance``."""

from typing import Literal

from pydantic import Field

from feitian_sim.kernel import Duration, DurationDistribution, IntervalDistribution, mark_as_text
from feitian_sim.workloads.lint import LoadScope
from feitian_sim.workloads.paced_config import Load


class MaintenanceLoad(Load):
    """An operator drains the processes of a role and restarts them, one at a time, as a rolling upgrade does."""

    kind: Literal["maintenance"]
    #: A role that a subsystem declares as ``drainable``; ``scenario/load_kinds.py`` fills in the choices.
    role: str = Field(description="The role whose processes are drawn.")
    think: IntervalDistribution = Field(description="Pause before each process, in time units.")
    duration: DurationDistribution = Field(
        default=mark_as_text("0s"), description="Time from when a process is vacated to its restart; default 0s."
    )
    stop: Duration | None = Field(default=None, description="No maintenance starts after this time. Default: the end.")

    def problems(self, scope: LoadScope) -> list[str]:
        """See :class:`Load`."""
        return scope.list_subsystem_problems(self.role.partition(".")[0])
