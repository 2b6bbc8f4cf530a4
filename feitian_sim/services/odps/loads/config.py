"""Configuration of the ODPS load: SQL from a file or the scenario, run round-robin or in random order."""

from collections.abc import Mapping
from typing import Annotated, Literal

from pydantic import Field, model_validator

from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.services.odps.config import DEFAULT_PROJECT
from feitian_sim.workloads.paced_config import PacedLoad


class OdpsQueriesLoad(PacedLoad):
    """A load whose clients run SQL statements, in the dialect of MaxCompute and Hive, in one project."""

    kind: Literal["odps-queries"]
    project: str = Field(default=DEFAULT_PROJECT, description="Project of ODPS in which they run; default: default.")
    file: str | None = Field(
        default=None,
        description="Text file with statements, each ended by ';'. A comment '-- name: top-customers' before one names "
        "it. Searched beside the scenario, in --data DIR or $FEITIAN_DATA.",
    )
    queries: Annotated[Mapping[str, str], OneValue] = Field(
        default_factory=dict, description="Statements by name, instead of file."
    )
    only: tuple[str, ...] = Field(default=(), description="Names of the statements of file that run; default: all.")
    order: Literal["round-robin", "random"] = Field(
        default="round-robin", description="Whether statements run in turn or are drawn; default round-robin."
    )
    answers: bool | None = Field(
        default=None,
        description="Whether clients want the rows of answers; default: where the rows of all tables are known. With "
        "true, a query on a table of which only statistics are known is rejected.",
    )
    keep: int = Field(
        default=1000,
        ge=0,
        description="Rows of each statement's first answer that are kept with the result (count); default 1000.",
    )

    @model_validator(mode="after")
    def _check_not_empty(self) -> OdpsQueriesLoad:
        if (self.file is None) == (not self.queries):
            found = "both are given" if self.file is not None else "neither is given"
            raise ValueError(f"the statements come from a file or from queries: {found}")
        if self.only and self.file is None:
            raise ValueError("only chooses statements of a file: leave it out, or the other queries")
        return self
