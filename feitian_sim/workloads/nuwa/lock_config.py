"""Configuration of ``lock``: clients that compete for locks of Nuwa and use the resources protected by them."""

from typing import Annotated, ClassVar, Literal

from pydantic import Field

from feitian_sim.kernel import Duration, DurationDistribution, IntervalDistribution, mark_as_text
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.workloads.paced_config import Load


class LockLoad(Load):
    """Load whose clients repeatedly acquire a random lock, work while holding it, release it, and pause."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("nuwa",)

    kind: Literal["lock"]
    clients: Annotated[int, Acts.DEMAND] = Field(ge=1, description="Number of clients (count).")
    locks: int = Field(default=1, ge=1, description="Number of locks (count); default 1.")
    hold: Annotated[DurationDistribution, Acts.COST] = Field(
        description="Time for which a lock is held: {kind: exponential, mean: 1s}."
    )
    think: Annotated[DurationDistribution | None, Acts.IDLE] = Field(
        default=None, description="Pause of a client before it requests the next lock. Default 0s."
    )
    give_up_after: DurationDistribution | None = Field(
        default=None,
        description="Time after which every second client, from the first on, cancels a request for a lock that it has "
        "not acquired: {kind: exponential, mean: 1s}. Default: all clients wait without limit.",
    )
    touch_every: Duration = Field(
        default=mark_as_text("100ms"),
        gt=0,
        description="Interval at which the holder of a lock uses the protected resource over the network, in time "
        "units; default 100ms. Source: chosen, so that a resource is used several times while its lock is "
        "held.",
    )
    pause_every: IntervalDistribution | None = Field(
        default=None,
        description="Time between two pauses of a client's process, such as long garbage collections. Default: no "
        "pauses.",
    )
    pause_for: DurationDistribution | None = Field(default=None, description="Length of these pauses; needs pause_every.")
    session: Duration | None = Field(
        default=None, gt=0, description="Session timeout of the clients. Default: nuwa.session."
    )
    stop: Duration | None = Field(default=None, description="No lock is requested after this time. Default: the end.")
