"""Configuration that loads have in common: a name, when they run, and open-loop or closed-loop pacing.

A load is *open-loop* (``arrival``: operations start whether or not earlier ones have ended) or *closed-loop*
(``clients``: N clients that each wait for their operation, then pause), never both: the two react to a slow system in
opposite ways. Rates are totals for the whole load.
"""

import math
from itertools import pairwise
from typing import Annotated, ClassVar, Literal

from pydantic import Field, field_validator, model_validator

from feitian_sim.hardware.location import Location
from feitian_sim.kernel import Duration, DurationDistribution, Frequency, StrictModel, mark_as_text
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.workloads.lint import DataFile, LoadScope
from feitian_sim.workloads.shape_config import CrowdConfig, DayConfig, StageConfig

#: The defaults of ``max_in_flight``. A request of the batched model takes only some hundred bytes.
MAX_IN_FLIGHT, MAX_IN_FLIGHT_BATCHED = 10_000, 1_000_000


class PoissonArrival(StrictModel):
    """Poisson arrivals, which are memoryless."""

    kind: Literal["poisson"]
    rate: Annotated[Frequency, Acts.DEMAND] = Field(gt=0, description="Operations per time of the whole load: 2/s.")


class ConstantArrival(StrictModel):
    """Arrivals at equal intervals."""

    kind: Literal["constant"]
    rate: Annotated[Frequency, Acts.DEMAND] = Field(gt=0, description="Operations per time of the whole load: 2/s.")


Arrival = Annotated[PoissonArrival | ConstantArrival, Field(discriminator="kind")]


class Load(StrictModel):
    """Base class of loads: a name, a start time, and where the clients run."""

    #: For a kind without client processes: what decides where it runs. It rejects ``clients_on``.
    placed_by: ClassVar[str] = ""
    #: The systems in which the load has the directory ``/NAME/``. A name that the platform uses there is rejected.
    keeps_files_in: ClassVar[tuple[str, ...]] = ()

    name: str | None = Field(
        default=None,
        min_length=1,
        pattern=r"^[^/]+$",
        description="Name in facts, paths and random streams, without a slash. Default: the kind (write, write-2, ...).",
    )
    start: Duration = Field(default=mark_as_text("0s"), description="Start time. Default 0s.")
    clients_on: Literal["servers"] | Location | None = Field(
        default=None,
        description="Machines that the load's clients take in turn: servers (all of them), {rack: r2}, {machine: r2/m0}, "
        "or {zone: z1} for the client machines of a zone. Default: all client machines.",
    )

    @field_validator("clients_on")
    @classmethod
    def _require_clients(cls, clients_on: object) -> object:
        if clients_on is not None and cls.placed_by:
            raise ValueError(f"this kind of load runs where {cls.placed_by} says: remove clients_on")
        return clients_on

    @property
    def features(self) -> tuple[str, ...]:
        """Names of the optional features that this load uses; some invariants apply only to those."""
        return ()

    @property
    def clients_key(self) -> str:
        """The key that sets the number of its clients; empty if it has none."""
        return next((key for key in ("clients", "clients_per_server", "outstanding") if getattr(self, key, None)), "")

    @property
    def is_closed(self) -> bool:
        """Whether a fixed number of clients each wait for their operations, rather than operations arrive."""
        return bool(self.clients_key) and getattr(self, "arrival", None) is None

    def problems(self, scope: LoadScope) -> list[str]:
        """Return a message, with a suggested fix, for each conflict with the rest of the scenario."""
        return []

    def data_files(self) -> list[DataFile]:
        """Return the files that the load reads; by default the file named by its ``file`` setting."""
        name = getattr(self, "file", None)
        return [] if name is None else [DataFile(name)]


class ShapedLoad(Load):
    """Base class of loads that can have an ``arrival``, whose rate may change over time.

    The rate is ``arrival.rate`` x (factor of the stage x factor of the day + the excess of each crowd).
    """

    stages: tuple[StageConfig, ...] = Field(
        default=(),
        description="Open load: steps and ramps of the rate, in order of time: [{at: 1m, factor: 2, rise: 30s}]. The "
        "factor is 1 before the first. Default: none.",
    )
    crowds: tuple[CrowdConfig, ...] = Field(
        default=(), description="Open load: spikes: [{at: 1m, factor: 3, rise: 0s, duration: 10s}]. Default: none."
    )
    day: DayConfig | None = Field(
        default=None, description="Open load: daily curve: {length: 24h}. Default: the same rate all day."
    )

    @property
    def is_shaped(self) -> bool:
        """Whether the rate changes over time."""
        return bool(self.stages or self.crowds or self.day)

    @property
    def has_crowd_outside(self) -> bool:
        """Whether a spike ends before the load starts, or starts after it has stopped."""
        stop_ns = getattr(self, "stop", None) or math.inf
        return any(crowd.end_ns <= self.start or crowd.at >= stop_ns for crowd in self.crowds)

    @model_validator(mode="after")
    def _check_shape(self) -> ShapedLoad:
        if self.is_shaped and getattr(self, "arrival", None) is None:
            key = "stages" if self.stages else "crowds" if self.crowds else "day"
            raise ValueError(
                f"{key} needs an open load, whose rate it changes: add arrival: {{kind: poisson, rate: 2/s}}"
            )
        for number, (stage, following) in enumerate(pairwise(self.stages)):
            if following.at < stage.at + stage.rise:
                raise ValueError(
                    f"stages[{number + 1}] starts before stages[{number}] has reached its rate: at is measured from "
                    "the start of the run, and must be at least at + rise of the previous stage"
                )
        return self


class PacedLoad(ShapedLoad):
    """Base configuration of open-loop and closed-loop loads: their pacing and stop conditions."""

    #: Whether the operations of an open load belong to visits of users, so that ``think`` applies to it too.
    has_visits: ClassVar[bool] = False
    #: False for what may be a controller, which runs once.
    needs_pacing: ClassVar[bool] = True

    arrival: Arrival | None = Field(default=None, description="Open load: {kind: poisson, rate: 2/s}.")
    clients: Annotated[int | None, Acts.DEMAND] = Field(default=None, ge=1, description="Closed load: number of clients.")
    clients_per_server: Annotated[float | None, Acts.DEMAND] = Field(
        default=None, gt=0, description="Closed load: clients for each machine of the cluster, instead of clients."
    )
    think: Annotated[DurationDistribution | None, Acts.IDLE] = Field(
        default=None, description="Closed load: pause of a client between operations. Default 0s."
    )
    ramp: Duration = Field(
        default=mark_as_text("0s"),
        description="Closed load: the starts of its clients are spread evenly over this time; default 0s, all at "
        "once. Source: none.",
    )
    stop: Duration | None = Field(default=None, description="No operation starts after this time. Default: the end.")
    limit: int | None = Field(default=None, ge=1, description="Largest number of operations. Default: no limit.")
    max_in_flight: int | None = Field(
        default=None,
        ge=1,
        description="Open load: limit of unfinished operations, above which arrivals are dropped with a warning (count); "
        f"default {MAX_IN_FLIGHT}, or {MAX_IN_FLIGHT_BATCHED} with pangu.model: batched. Source: chosen; it bounds "
        "memory in an overload.",
    )

    def count_clients(self, servers: int) -> int | None:
        """Return the closed-loop client count for a cluster of ``servers`` machines; None for open loop."""
        if self.clients_per_server is not None:
            return max(1, round(self.clients_per_server * servers))
        return self.clients

    @model_validator(mode="after")
    def _open_or_closed(self) -> PacedLoad:
        given = sum(way is not None for way in (self.arrival, self.clients, self.clients_per_server))
        if given > 1 or (self.needs_pacing and not given):
            found = "neither is given" if not given else "both are given" if self.arrival is not None else "clients twice"
            raise ValueError(f"exactly one of arrival (an open load) and clients (a closed load) is needed; {found}")
        if self.think is not None and self.arrival is not None and not self.has_visits:
            raise ValueError("think needs clients: an open load (arrival) has no clients that could pause")
        if self.ramp and self.arrival is not None:
            raise ValueError("ramp needs clients: an open load (arrival) has no clients that could start")
        if self.stop is not None and self.stop <= self.start:
            raise ValueError("stop must come after start")
        return self
