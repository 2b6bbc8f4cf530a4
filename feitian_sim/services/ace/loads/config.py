"""Configuration of the web load: visits of users to an application."""

from collections.abc import Mapping
from typing import Annotated, Literal

from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, DurationDistribution, mark_as_text
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.workloads.paced_config import PacedLoad
from feitian_sim.workloads.popularity_config import Popularity


class WebLoad(PacedLoad):
    """Visits of users to a web application. A visit is a few pages, one after the other.

    ``arrival``, its curve and ``limit`` count pages. Each of ``clients`` makes one visit after the other.
    """

    has_visits = True

    kind: Literal["web"]
    application: str = Field(description="Name of the application, one of ace.applications. Visits start when it serves.")
    pages: Annotated[Mapping[str, Annotated[float, Field(ge=0)]], OneValue] = Field(
        default={}, description="Weights of the pages: {home: 5, buy: 1}; default: all pages of the application alike."
    )
    visit: float = Field(
        default=5.0,
        ge=1,
        description="Mean number of pages of a visit (count), which is geometric; default 5. Source: own assumption; "
        "of web analytics 2 to 6.",
    )
    think: DurationDistribution | None = Field(
        default=None,
        description="Think time of a user after each page. Closed load: default 0s. Open load: it decides whose page an "
        "arrival is, not when it comes; default exponential, mean 10s. Source: 7s in TPC-W.",
    )
    users: int = Field(default=10_000, ge=1, description="Different users (count); default 10000. Source: chosen.")
    items: int = Field(
        default=1000,
        ge=1,
        description="Items that pages are about, such as products (count); default 1000. Source: chosen.",
    )
    popularity: Popularity = Field(
        default=mark_as_text("zipf"), description="Which item: zipf (default), uniform, or {kind: zipf, exponent: 0.8}."
    )
    timeout: Duration = Field(
        default=mark_as_text("30s"),
        gt=0,
        description="Timeout of a user's page request, in time units; default 30s. Source: own assumption.",
    )
    processes: int = Field(
        default=4,
        ge=1,
        description="Processes with the users' browsers, on the client machines (count); default 4. Source: chosen.",
    )

    @model_validator(mode="after")
    def _check_not_empty(self) -> WebLoad:
        if self.pages and not sum(self.pages.values()):
            raise ValueError("one of the pages needs a weight above 0")
        return self
