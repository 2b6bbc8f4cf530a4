"""Faults that hold back the messages on a link, or take it down repeatedly: clog, swizzle and flap.

The terms are those of the simulators of FoundationDB and TigerBeetle. A link that two faults clog is free when the last
ends.
"""

from functools import partial
from typing import ClassVar, Literal

from pydantic import Field

from feitian_sim.faults.cluster_names import Places
from feitian_sim.faults.fault import FOREVER, LINKS, Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext, LinkEffect, Undo
from feitian_sim.faults.kinds.networks import impair
from feitian_sim.faults.timing import Streams
from feitian_sim.kernel import Duration, DurationDistribution, Ratio, Stream, Timer
from feitian_sim.kernel.distributions import Constant
from feitian_sim.kernel.fault_traits import Batched, DataEffect, FaultTraits


class NetworkClog(Fault):
    """A link holds back all traffic without losing any, and releases it when the fault ends."""

    unit: ClassVar[Unit] = "link"
    traits = FaultTraits(data_effect=DataEffect.UNMODELLED_DELAY, isolates=True)
    kind: Literal["network-clog"]
    target: Target = Field(description=LINKS)
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Clog the link; release all traffic at the end."""
        _clog(context, target)
        return partial(_release, context, target)


class NetworkSwizzle(Fault):
    """Links are clogged one by one in the first half of the fault, then released in a different order."""

    unit: ClassVar[Unit] = "link"
    traits = FaultTraits(data_effect=DataEffect.UNMODELLED_DELAY, includes=("network-clog",))
    kind: Literal["network-swizzle"]
    target: Target = Field(description=LINKS + " mode: fixed or percent draws a part of them.")
    duration: Duration = Field(gt=0, description="From the first clog to the last release.")

    @property
    def lasting(self) -> DurationDistribution | None:
        """See :attr:`Fault.lasting`."""
        return Constant[Duration].model_construct(value=self.duration)

    def injection_targets(self, names: tuple[str, ...], where: Places, stream: Stream) -> tuple[str, ...]:
        """Return the selected links as one comma-separated target, because a swizzle is a single injection."""
        return (",".join(super().injection_targets(names, where, stream)),)

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if no link was selected, otherwise ""."""
        return "" if target else "no link was drawn"

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Clog the links at even intervals over the first half of ``duration``; release them over the second half.

        Both orders are random.
        """
        links = target.split(",")
        count = len(links)
        clogged = streams("", "clog order").permutation(count).tolist()
        released = streams("", "release order").permutation(count).tolist()
        for step, position in enumerate(clogged):
            context.sim.call_later(self.duration * step // (2 * count), _clog, context, links[position])
        for step, position in enumerate(released[:-1]):
            time_ns = self.duration * (count + step + 1) // (2 * count)
            context.sim.call_later(time_ns, _release, context, links[position])
        return partial(_release, context, links[released[-1]])


class NetworkFlap(Fault):
    """A link goes down and up again and again."""

    unit: ClassVar[Unit] = "link"
    traits = FaultTraits(
        data_effect=DataEffect.DELAY,
        isolates=True,
        includes=("link-loss",),
        batched=Batched.PANGU,
    )
    kind: Literal["network-flap"]
    target: Target = Field(description=LINKS)
    period: Duration = Field(gt=0, description="From one loss of the link to the next.")
    down: Ratio = Field(
        default=0.5,
        gt=0,
        lt=1,
        description="Share of the time that it is down, at the start of each period; default 0.5. Source: chosen: "
        "as long down as up.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Take the link down at the start of each period; leave it up at the end."""
        return _Flapping(context, self, target).stop


class _Flapping:
    """One link that flaps."""

    def __init__(self, context: FaultContext, fault: NetworkFlap, link: str) -> None:
        self._context = context
        self._link = link
        self._down_ns = max(1, int(fault.period * fault.down))
        self._up_ns = max(1, fault.period - self._down_ns)
        self._raise: Undo | None = None
        self._next: Timer
        self._fall()

    def _fall(self) -> None:
        self._next = self._context.sim.start_timer(self._down_ns, self._bring_up)
        self._raise = impair(self._context, self._link, LinkEffect(up=False))

    def _bring_up(self) -> None:
        self._next = self._context.sim.start_timer(self._up_ns, self._fall)
        assert self._raise is not None, f"{self._link} is up already"
        self._raise()
        self._raise = None

    def stop(self) -> None:
        """Stop flapping and bring the link back up."""
        self._next.cancel()
        if self._raise is not None:
            self._raise()


def _clog(context: FaultContext, link: str) -> None:
    if context.holds.take("clog", link):
        context.datacenter.network.set_clogged(link, True)


def _release(context: FaultContext, link: str) -> None:
    if context.holds.release("clog", link):
        context.datacenter.network.set_clogged(link, False)
