"""Configuration that history loads have in common. A history load records its operations, and invariants check them."""

from collections.abc import Sequence
from typing import Any

from pydantic import Field, model_validator

from feitian_sim.kernel import (
    Duration,
    DurationDistribution,
    StrictModel,
    mark_as_text,
)
from feitian_sim.workloads.paced_config import Load


class ScriptedOperation(StrictModel):
    """A scripted client operation. It starts at ``at``, or later if the client is still busy."""

    client: int = Field(ge=0, description="Number of the client, from 0.")
    at: Duration = Field(description="Earliest time at which it starts.")
    op: str = Field(description="Name of the operation, one of those under ratios.")
    key: str = Field(description="Name of the file in the load's directory.")
    argument: str = Field(default="", description="Value to write, and its condition; default none.")


class BurstsConfig(StrictModel):
    """Groups of operations that start at regular times, counted from the start of the load."""

    operations: int = Field(ge=1, description="Operations of each client in one burst (count).")
    every: Duration = Field(
        gt=0, description="Time from the start of a burst to that of the next. A late client catches up."
    )


class HistoryLoad(Load):
    """Base configuration of history loads: a few clients, each running random or scripted operations serially."""

    clients: int = Field(
        default=5,
        ge=1,
        le=64,
        description="Number of clients, each with one operation at a time (count); default 5. Source: at most 10 on a "
        "key keep the check of linearizability cheap.",
    )
    operations: int = Field(default=20, ge=0, description="Number of operations of each client (count); default 20.")
    until_answered: bool = Field(
        default=False,
        description="Whether only answered operations count, so that clients continue until they have enough of them; "
        "default false.",
    )
    files: int = Field(default=3, ge=1, description="Number of files that the clients share (count); default 3.")
    think: DurationDistribution = Field(
        default=mark_as_text("100ms"), description="Pause of a client between operations; default 100ms."
    )
    bursts: BurstsConfig | None = Field(
        default=None,
        description="Spreads the random operations over time, in bursts that all clients start together, so that they "
        "still contend. Default: no bursts.",
    )
    script: tuple[ScriptedOperation, ...] | None = Field(
        default=None, description="List of operations, used instead of random ones. Default: random operations."
    )

    @model_validator(mode="after")
    def _check_mix(self) -> HistoryLoad:
        ratios = getattr(self, "ratios", None)
        if ratios is not None and self.script is None and not any(ratios.model_dump().values()):
            raise ValueError("an operation in ratios needs a weight above 0: those that are not named have 0")
        return self

    def format_key(self, number: int) -> str:
        """Return the name of the shared key (by default a file) with this index."""
        return f"f{number}"


def find_script_problems(script: Sequence[Any], clients: int, ops: Sequence[str]) -> list[str]:
    """Return an error message for each script step that names an unknown client or operation."""
    wrong = [
        f"client {step.client} of the script is not among {clients} clients" for step in script if step.client >= clients
    ]
    return wrong + [
        f"there is no operation {step.op!r} (operations: {', '.join(ops)})" for step in script if step.op not in ops
    ]
