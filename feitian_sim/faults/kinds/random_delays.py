"""Random delays where every system waits: disk syncs, replies and timers, as BUGGIFY in FoundationDB.

They widen the windows between two steps of a protocol, which are otherwise microseconds long. Each place asks
:attr:`Simulation.delays`; a run without such a fault only tests that this is empty.
"""

from collections.abc import Sequence
from typing import ClassVar, Literal, get_args

from pydantic import Field

from feitian_sim.faults.fault import Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.swarm.fault_sampler import FaultSampler, Line
from feitian_sim.faults.timing import Streams
from feitian_sim.kernel import Duration, DurationDistribution, Ratio
from feitian_sim.kernel.distributions import Constant
from feitian_sim.kernel.fault_traits import DataEffect, FaultTraits

Point = Literal["sync", "reply", "timer"]
#: Share of the seeds that have delays at one kind of point.
_SHARE_OF_SEEDS = 0.2


class RandomDelay(Fault):
    """Some of a machine's disk syncs, replies or timers are late, each by a random time; none after the fault ends."""

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["random-delay"]
    target: Target = Field(description="On which machines: machine, rack, power_domain, role, leader or follower.")
    point: Point = Field(
        description="What is late: a sync of a disk, a built-in server's reply to a call, or a timer on the machine's "
        "clock (elections, leases, sessions)."
    )
    share: Ratio = Field(
        default=0.1, gt=0, description="Share of them that are late (ratio); default 10%. Source: chosen."
    )
    up_to: Duration = Field(gt=0, description="Longest delay, in time units; each is uniform up to this.")
    duration: Duration = Field(gt=0, description="How long, in time units.")

    @property
    def lasting(self) -> DurationDistribution:
        """See :attr:`Fault.lasting`."""
        return Constant[int].model_construct(value=self.duration)

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if another one delays the same on this machine."""
        return "these are delayed already" if (self.point, target) in context.sim.delays else ""

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Delay what falls due on the machine while the fault lasts."""
        sim, stream = context.sim, streams(target, "delays")
        end_ns = sim.now + self.duration

        def delay_ns(due_ns: int) -> int:
            uniform = stream.uniform() / self.share
            return max(0, min(int(uniform * self.up_to), end_ns - due_ns)) if uniform < 1 else 0

        def end() -> None:
            del sim.delays[self.point, target]

        sim.delays[self.point, target] = delay_ns
        return end


def draw_delays(draw: FaultSampler) -> Sequence[Line]:
    """Draw the delays of one seed of a check, on all servers. The longest is about an election timeout, and rare."""
    lines = []
    for point in get_args(Point):
        if draw.chance(_SHARE_OF_SEEDS):
            share = draw.choose((0.02, 0.1, 0.5))
            # The mean delay stays below an eightieth of the timeout, so that the systems keep working meanwhile.
            up_to_us = max(1, int(draw.draw_log_uniform(0.002, 0.05) / share * min(draw.targets.timeout_ms, 150) * 500))
            lines.append(
                {
                    "kind": "random-delay",
                    **draw.draw_long_timing(),
                    "point": point,
                    "share": share,
                    "up_to": f"{up_to_us}us",
                    "target": {"machine": list(draw.targets.servers), "mode": "all"},
                }
            )
    return lines
