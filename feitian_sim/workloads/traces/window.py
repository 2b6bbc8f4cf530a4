"""Configuration of the part of a trace that a load replays."""

from pydantic import Field

from feitian_sim.kernel import Duration, StrictModel


class TraceWindow(StrictModel):
    """The part of a trace that is replayed."""

    start: Duration | None = Field(
        default=None, description="Time of the trace at which the load starts. Default: its first arrival."
    )
    length: Duration | None = Field(
        default=None, gt=0, description="Length of the window: only what arrives in it is used. Default: all."
    )
