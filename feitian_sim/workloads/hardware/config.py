"""Configuration of ``flows`` and ``requests``: loads on the hardware alone."""

from functools import partial
from typing import Annotated, Literal

from pydantic import Field

from feitian_sim.kernel import (
    Duration,
    DurationDistribution,
    mark_as_text,
)
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.workloads.hardware.flow_rows import open_flows
from feitian_sim.workloads.lint import DataFile, LoadScope
from feitian_sim.workloads.paced_config import Arrival, Load, ShapedLoad


class FlowsLoad(Load):
    """Replay of a flow trace over the network alone: columns id, start_s, src, dst, bytes."""

    placed_by = "its file"

    kind: Literal["flows"]
    file: str = Field(
        description="CSV, plain or .gz; machines are numbered through the racks. Searched beside the scenario, in "
        "--data DIR or $FEITIAN_DATA."
    )
    offset: Duration = Field(
        default=mark_as_text("0s"),
        description="Time of the trace (start_s) at which the load starts; earlier flows are left out. Default 0s.",
    )

    def data_files(self) -> list[DataFile]:
        """See :class:`Load`."""
        return [DataFile(self.file, read=lambda path, account: open_flows(path, partial(account.record_bad_row, path)))]


class RequestsLoad(ShapedLoad):
    """Load of CPU requests to one machine: a c-server queue, for comparison with M/M/c formulas."""

    placed_by = "its key machine"

    kind: Literal["requests"]
    arrival: Arrival = Field(description="{kind: poisson, rate: 80/s}.")
    service: Annotated[DurationDistribution, Acts.COST] = Field(
        description="Time on a core: {kind: exponential, mean: 10ms}."
    )
    machine: str | None = Field(default=None, description="Whose cores: r0/m0. Default: the first server.")
    stop: Duration | None = Field(default=None, description="No request arrives after this. Default: the end.")
    limit: int | None = Field(default=None, ge=1, description="Requests in all. Default: no limit.")

    def problems(self, scope: LoadScope) -> list[str]:
        """See :class:`Load`."""
        return scope.list_machine_problems(self.machine)
