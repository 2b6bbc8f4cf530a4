"""Configuration of ``rpc``: processes that call each other, to measure connections, credits and load balancing."""

from typing import Annotated, Literal

from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, DurationDistribution, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.kuafu.load_balancing import BalanceName
from feitian_sim.runtime.admission import AdmissionConfig
from feitian_sim.workloads.lint import LoadScope
from feitian_sim.workloads.paced_config import Arrival, ShapedLoad


class Processes(StrictModel):
    """A set of processes: the machines, and how many processes on each."""

    machines: tuple[str, ...] | None = Field(
        default=None, min_length=1, description="Names of the machines; default: every machine of the cluster."
    )
    per_machine: int = Field(default=1, ge=1, description="Processes on each machine (count); default 1.")


class Discovery(StrictModel):
    """Service discovery: servers that are found by name."""

    service: str = Field(
        default="echo",
        pattern="^[a-z][a-z0-9.-]*$",
        description="Name of the service: callers call nuwa://cell/<service>; default echo.",
    )
    balance: BalanceName = Field(
        default="round-robin", description="Load balancing: round-robin (default), least-outstanding or local-first."
    )
    move_every: Duration | None = Field(
        default=None,
        gt=0,
        description="Interval at which the oldest server stops and another starts on the next machine. Default: "
        "servers do not move.",
    )
    grace_period: Duration = Field(
        default=mark_as_text("1s"),
        description="Time for which a moving server still answers after it has withdrawn its name, in time units; "
        "default 1s. Source: longer than the notification takes; 0s shows the cost of ending at once.",
    )


class LargeRequests(StrictModel):
    """Frequency and size of occasional large requests."""

    every: int = Field(ge=2, description="One request in this many is large (count).")
    size: Size = Field(ge=64, description="Size of each large request, in size units.")


class RpcLoad(ShapedLoad):
    """Processes that call other processes. Failed calls are retried as kuafu.retry says: by default up to 4 attempts."""

    kind: Literal["rpc"]
    callers: Processes = Field(default_factory=Processes, description="Calling processes; default one on each machine.")
    servers: Processes = Field(default_factory=Processes, description="Called processes; default one on each machine.")
    fanout: int = Field(
        default=1,
        ge=1,
        description="Number of servers that each caller calls in turn; they are drawn once (count); default 1.",
    )
    discovery: Discovery | None = Field(default=None, description="Find the servers through Nuwa, instead of fanout.")
    arrival: Arrival | None = Field(
        default=None, description="Open load: arrivals of all callers together: {kind: poisson, rate: 2/s}."
    )
    outstanding: Annotated[int | None, Acts.DEMAND] = Field(
        default=None, ge=1, description="Closed load: calls that each caller has in flight (count)."
    )
    think: Annotated[DurationDistribution | None, Acts.IDLE] = Field(
        default=None, description="Closed load: pause between calls. Default 0s."
    )
    request_size: Size = Field(
        default=mark_as_text("256B"), ge=64, description="Size of each request, in size units; default 256B."
    )
    large: LargeRequests | None = Field(
        default=None, description="Large requests among the others: {every: 5, size: 12KiB}. Default: none."
    )
    reply_size: Size = Field(
        default=mark_as_text("256B"), ge=64, description="Size of each reply, in size units; default 256B."
    )
    service: Annotated[DurationDistribution | None, Acts.COST] = Field(
        default=None, description="Time that a server's only thread needs for each call. Default: none."
    )
    admission: AdmissionConfig | None = Field(
        default=None,
        description="Admission control of each server's queue; needs service. A rejected call fails. Default: none, "
        "every call is served in order of arrival.",
    )
    deadline: Duration = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="Deadline of each call, in time units; default 10s. Source: chosen.",
    )
    idempotent: bool = Field(
        default=True,
        description="Whether a call may run twice; false: at most once, by request id; default true.",
    )
    measured: bool = Field(
        default=True,
        description="Whether its calls count in the kuafu.rpc metrics; false for background load; default true.",
    )
    stop: Duration | None = Field(default=None, description="No call starts after this time. Default: the end.")
    counted_above: int | None = Field(
        default=None,
        ge=1,
        description="With more machines than this, nothing is sent, and the connections that the calls would need are "
        "counted. Default: always simulated.",
    )

    @model_validator(mode="after")
    def _open_or_closed(self) -> RpcLoad:
        if (self.arrival is None) == (self.outstanding is None):
            raise ValueError("exactly one of arrival (an open load) and outstanding (a closed load) is needed")
        if self.clients_on is not None and self.callers.machines is not None:
            raise ValueError("clients_on and callers.machines both say where the callers run: remove one")
        if self.admission is not None and self.service is None:
            raise ValueError("admission needs service: without a service time no call waits")
        if self.discovery is not None and self.counted_above is not None:
            raise ValueError("counted_above needs fanout: with discovery the connections are not known in advance")
        return self

    def problems(self, scope: LoadScope) -> list[str]:
        """See :class:`Load`."""
        problems = []
        if self.discovery is not None and "nuwa" not in scope.configs:
            problems.append("discovery finds servers through Nuwa: add the nuwa section to the scenario")
        for machine in (*(self.callers.machines or ()), *(self.servers.machines or ())):
            problems += scope.list_machine_problems(machine)
        callers = self.callers.machines or ("all",)
        servers = self.servers.machines or ("all",)
        if (
            self.discovery is None
            and self.clients_on is None
            and len({*callers, *servers}) == 1
            and scope.cluster.server_count == 1
        ):
            problems.append("callers call servers of other machines: there is only one machine")
        return problems
