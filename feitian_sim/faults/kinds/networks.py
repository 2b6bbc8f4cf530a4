"""Faults of switches and links. The effects of overlapping faults on a link add up."""

from functools import partial
from math import prod
from typing import Annotated, ClassVar, Literal

from annotated_types import Gt
from pydantic import Field

from feitian_sim.faults.fault import FOREVER, LINKS, Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext, LinkEffect, Undo
from feitian_sim.faults.severity import DRAWN
from feitian_sim.faults.timing import Streams
from feitian_sim.kernel import DurationDistribution, Ratio
from feitian_sim.kernel.fault_traits import Batched, DataEffect, FaultTraits


class SwitchLoss(Fault):
    """A switch stops forwarding; machines behind it run on, unreachable."""

    unit: ClassVar[Unit] = "switch"
    traits = FaultTraits(
        data_effect=DataEffect.OUTAGE,
        isolates=True,
        is_reported_by_hardware=True,
        batched=Batched.PANGU | Batched.FUXI,
    )
    kind: Literal["switch-loss"]
    target: Target = Field(description="Which switches: switch, or rack for its top-of-rack switch.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Turn the switch off until the last such fault ends."""
        set_switch = partial(context.datacenter.network.set_switch, target)
        return context.hold("switch", target, partial(set_switch, False), partial(set_switch, True))


class LinkLoss(Fault):
    """A link goes down."""

    unit: ClassVar[Unit] = "link"
    traits = FaultTraits(data_effect=DataEffect.OUTAGE, isolates=True, batched=Batched.PANGU | Batched.FUXI)
    kind: Literal["link-loss"]
    target: Target = Field(description=LINKS)
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Take the link down."""
        return impair(context, target, LinkEffect(up=False))


class NetworkBandwidth(Fault):
    """A link runs at a share of its bandwidth (a bad cable, a port that fell back to a lower speed)."""

    unit: ClassVar[Unit] = "link"
    traits = FaultTraits(data_effect=DataEffect.DELAY, batched=Batched.PANGU | Batched.FUXI_ON_PANGU)
    kind: Literal["network-bandwidth"]
    target: Target = Field(description=LINKS)
    factor: Annotated[Ratio, Gt(0), DRAWN] = Field(description="Share of the bandwidth that is left.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Reduce the bandwidth."""
        return impair(context, target, LinkEffect(capacity_factor=self.factor))


def impair(context: FaultContext, link: str, effect: LinkEffect) -> Undo:
    """Add ``effect`` to the link's active effects, and return a function that removes it."""
    remove = context.link_effects.add(link, effect)
    _apply(context, link)

    def undo() -> None:
        remove()
        _apply(context, link)

    return undo


def _apply(context: FaultContext, link: str) -> None:
    effects = context.link_effects.list_values(link)
    context.datacenter.network.set_link(
        link,
        up=all(effect.up for effect in effects),
        loss=1.0 - prod((1.0 - effect.loss for effect in effects), start=1.0),
        delay_ns=sum(effect.delay_ns for effect in effects),
        capacity_factor=prod((effect.capacity_factor for effect in effects), start=1.0),
    )
