"""Configuration of an application's pages, each defined in the scenario as a list of steps.

A request is for an *item* (a product, an article) and comes from a *user*; both are numbers that the load picks at
random. The steps of a page use the item's row and object, or the user's row.
"""

from typing import Annotated, Literal

from pydantic import Field

from feitian_sim.kernel import DurationDistribution, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.marks import Acts

Subject = Literal["item", "user"]
Statement = Literal["select", "select-range", "update", "insert", "delete"]


class ComputeStep(StrictModel):
    """Page step that uses CPU time on one vCPU of the VM."""

    kind: Literal["compute"]
    time: Annotated[DurationDistribution, Acts.COST] = Field(description="CPU time: 5ms, or a distribution.")


class SleepStep(StrictModel):
    """Waits without using a CPU, as for a service outside the platform. The page keeps its thread."""

    kind: Literal["sleep"]
    time: Annotated[DurationDistribution, Acts.COST] = Field(description="Waiting time: 100ms, or a distribution.")


class ReadRowStep(StrictModel):
    """Reads a row from a table of OTS."""

    kind: Literal["read-row"]
    table: str = Field(description="The table, one of ots.tables, whose key is one column of type string.")
    of: Subject = Field(default="item", description="Whose row: item or user; default item.")
    keep: bool = Field(
        default=False,
        description="Whether the instance keeps the row in its memory, and does not read it again for a while; default "
        "false. With affinity a user's row is then read once.",
    )


class WriteRowStep(StrictModel):
    """Changes a column of a row in a table of OTS."""

    kind: Literal["write-row"]
    table: str = Field(description="The table: see read-row.")
    of: Subject = Field(default="user", description="Whose row: item or user; default user.")


class GetObjectStep(StrictModel):
    """Gets an object from OSS. The objects are written before the application starts."""

    kind: Literal["get-object"]
    bucket: str = Field(
        pattern=r"^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$", description="The bucket, which is made for the application."
    )
    objects: int = Field(
        default=100, ge=1, description="Objects in it, which the items share (count); default 100. Source: chosen."
    )
    size: Size = Field(
        default=mark_as_text("20kB"),
        gt=0,
        description="Size of each, in size units; default 20kB. Source: median of an image on the web, HTTP Archive.",
    )


class TransactionStep(StrictModel):
    """Executes statements on records of a database of RDS, in one transaction."""

    kind: Literal["transaction"]
    database: str = Field(description="The database, one of rds.databases, with the dataset {kind: records}.")
    statements: tuple[Statement, ...] = Field(
        default=("select",),
        min_length=1,
        description="Statements in their order: select, select-range (of ten), update, insert, delete; default [select].",
    )


Step = Annotated[
    ComputeStep | SleepStep | ReadRowStep | WriteRowStep | GetObjectStep | TransactionStep, Field(discriminator="kind")
]


class PageConfig(StrictModel):
    """Page of an application."""

    steps: tuple[Step, ...] = Field(description="What it does, one step after the other: [{kind: compute, time: 5ms}].")
    size: Size = Field(
        default=mark_as_text("30kB"),
        gt=0,
        description="Size of the answer, in size units; default 30kB. Source: median of a page's HTML, HTTP Archive.",
    )

    side_effects: bool = Field(
        default=False,
        description="Whether it has a side effect that no step shows, such as sending mail; default false.",
    )

    @property
    def writes(self) -> bool:
        """Whether the page has side effects, so that it must not be executed twice for one request."""
        return self.side_effects or any(
            isinstance(step, WriteRowStep)
            or (
                isinstance(step, TransactionStep)
                and any(not statement.startswith("select") for statement in step.statements)
            )
            for step in self.steps
        )
