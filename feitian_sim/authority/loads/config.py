"""Configuration of the ``key-rotation`` load, in which an operator rotates the signing key."""

from typing import Literal

from pydantic import Field

from feitian_sim.kernel import (
    Duration,
    mark_as_text,
)
from feitian_sim.workloads.paced_config import Load


class KeyRotationLoad(Load):
    """An operator replaces the authority's key at intervals, from a client's machine."""

    kind: Literal["key-rotation"]
    every: Duration = Field(gt=0, description="Interval between two rotations, in time units.")
    deadline: Duration = Field(
        default=mark_as_text("2s"),
        gt=0,
        description="Deadline of each request, in time units; default 2s. Source: chosen.",
    )
    stop: Duration | None = Field(default=None, description="No request is sent after this time. Default: the end.")
