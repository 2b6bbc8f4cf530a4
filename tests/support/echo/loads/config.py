"""Configuration of the load ``echo``."""

from typing import Literal

from pydantic import Field

from feitian_sim.kernel import (
    Duration,
    mark_as_text,
)
from feitian_sim.workloads.paced_config import PacedLoad


class EchoLoad(PacedLoad):
    """Clients that send texts and wait for the echo."""

    kind: Literal["echo"]
    deadline: Duration = Field(
        default=mark_as_text("30s"), description="A client gives a call up after so long; default 30s. Source: chosen."
    )
