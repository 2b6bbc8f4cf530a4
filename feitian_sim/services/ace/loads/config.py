"""Configuration of the web load: user visits with a diurnal pattern and flash crowds."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Literal

from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, DurationDistribution, StrictModel, written
from feitian_sim.kernel.config_types import FileOrKeys
from feitian_sim.workloads.paced_config import Load, PoissonArrival
from feitian_sim.workloads.popularity_config import Popularity

_FACTORS = "0.6 0.5 0.4 0.4 0.4 0.5 0.6 0.8 1 1.1 1.2 1.2 1.2 1.2 1.2 1.2 1.2 1.2 1.3 1.4 1.6 1.6 1.3 0.9"


class DayConfig(FileOrKeys):
    """Diurnal pattern: how the rate of a load changes from hour to hour, repeated every day."""

    file_gives = "the shape"
    file_replaces = ("factors",)

    length: Duration = Field(
        default=written("24h"),
        gt=0,
        description="Length of a day, in time units; default 24h. A shorter one is a day that passes faster. Source: it "
        "has 24 hours.",
    )
    factors: tuple[Annotated[float, Field(ge=0)], ...] = Field(
        default=tuple(map(float, _FACTORS.split())),
        min_length=1,
        description="Factors of the rate, spread evenly over the day, between which it changes steadily (ratio). They "
        "are scaled so that their mean is 1. Default: 24, lowest at night, four times as high in the evening. "
        "Source: own assumption.",
    )
    file: str | None = Field(
        default=None,
        description="CSV with the columns timestamp and value at equal intervals, as those of NAB, in place of factors. "
        "Searched beside the scenario, in --data DIR, $FEITIAN_DATA, ../shared/data. Default: none.",
    )

    @model_validator(mode="after")
    def _something(self) -> DayConfig:
        if not sum(self.factors):
            raise ValueError("one of the factors must be above 0")
        return self


class CrowdConfig(StrictModel):
    """Flash crowd: for a while many more users come than usual."""

    at: Duration = Field(description="Start time, measured from the start of the run.")
    factor: float = Field(gt=1, description="Peak rate as a multiple of the mean rate, normal traffic included (ratio).")
    rise: Duration = Field(
        default=written("30s"),
        gt=0,
        description="Ramp-up time to the peak, and ramp-down time; default 30s. Source: own assumption.",
    )
    duration: Duration = Field(
        default=written("5m"), description="Time at the peak, in time units; default 5m. Source: own assumption."
    )


class WebLoad(Load):
    """Visits of users to a web application. A visit is a few pages, one after the other."""

    kind: Literal["web"]
    application: str = Field(description="Name of the application, one of ace.applications. Visits start when it serves.")
    arrival: PoissonArrival = Field(
        description="Pages per time, of all visits together and over the whole day: {kind: poisson, rate: 20/s}."
    )
    day: DayConfig | None = Field(
        default=None, description="Shape of the day: {length: 24h}; default: the same rate all the time."
    )
    crowds: tuple[CrowdConfig, ...] = Field(default=(), description="Flash crowds; default none.")
    pages: Mapping[str, Annotated[float, Field(ge=0)]] = Field(
        default={}, description="Weights of the pages: {home: 5, buy: 1}; default: all pages of the application alike."
    )
    visit: float = Field(
        default=5.0,
        ge=1,
        description="Mean number of pages of a visit (count), which is geometric; default 5. Source: own assumption; "
        "of web analytics 2 to 6.",
    )
    think: DurationDistribution = Field(
        default={"kind": "exponential", "mean": "10s"},
        validate_default=True,
        description="Think time of a user after each page; default exponential, mean 10s. Source: 7s in TPC-W.",
    )
    users: int = Field(default=10_000, ge=1, description="Different users (count); default 10000. Source: chosen.")
    items: int = Field(
        default=1000,
        ge=1,
        description="Items that pages are about, such as products (count); default 1000. Source: chosen.",
    )
    popularity: Popularity = Field(
        default=written("zipf"), description="Which item: zipf (default), uniform, or {kind: zipf, exponent: 0.8}."
    )
    timeout: Duration = Field(
        default=written("30s"),
        gt=0,
        description="Timeout of a user's page request, in time units; default 30s. Source: own assumption.",
    )
    stop: Duration | None = Field(default=None, description="No visit starts after this time. Default: the end.")
    processes: int = Field(
        default=4,
        ge=1,
        description="Processes with the users' browsers, on the client machines (count); default 4. Source: chosen.",
    )
    max_in_flight: int = Field(
        default=10_000,
        ge=1,
        description="Limit of requests without an answer, above which visits are dropped and counted; default 10000. "
        "Source: as for other loads.",
    )

    @model_validator(mode="after")
    def _something(self) -> WebLoad:
        if self.pages and not sum(self.pages.values()):
            raise ValueError("one of the pages needs a weight above 0")
        if self.stop is not None and self.stop <= self.start:
            raise ValueError("stop must come after start")
        return self
