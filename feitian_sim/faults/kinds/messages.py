"""Faults of individual messages, random or listed: loss, delay, duplication, reordering and corruption."""

from abc import abstractmethod
from typing import Annotated, Any, ClassVar, Literal

from annotated_types import Gt
from pydantic import BeforeValidator, Field, model_validator

from feitian_sim.faults.cluster_names import Places
from feitian_sim.faults.fault import FOREVER, LINKS, Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext, LinkEffect, Undo
from feitian_sim.faults.kinds.networks import impair
from feitian_sim.faults.message_injector import Effect, Injection
from feitian_sim.faults.severity import DRAWN, get_upper_bound
from feitian_sim.faults.targets import describe_unknown
from feitian_sim.faults.timing import Streams
from feitian_sim.kernel import Duration, DurationDistribution, Ratio, mark_as_text
from feitian_sim.kernel.fault_traits import DataEffect, FaultTraits

_TRIGGER_FIELDS = ("at", "every", "rate", "distribution", "when", "start", "jitter")
_NAMED = (
    "Whether all messages of the run are explicit and numbered, elided heartbeats too, so that each that is "
    "hit can be named (network-message); default false. Implied wherever another fault is named, and in a check."
)


def _as_uniform(value: Any) -> Any:
    return {"kind": "uniform", "low": "0s", "high": value} if isinstance(value, str) else value


#: A time ``t`` for anything up to it, each equally likely; or a distribution.
UpTo = Annotated[DurationDistribution, BeforeValidator(_as_uniform)]


class MessageFault(Fault):
    """A fault that affects a fraction of the messages on a link, chosen at random by message number."""

    unit: ClassVar[Unit] = "link"

    @property
    def affects_messages(self) -> bool:
        """See :attr:`Fault.affects_messages`."""
        return True

    @abstractmethod
    def draw_effect(self, injection: Injection, pair: str, number: int) -> Effect | None:
        """Return the randomly decided effect of ``injection`` on message ``number`` of a machine pair, or None."""

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Inject into messages over the link until the fault ends."""
        assert context.injector is not None, f"{context.injecting} affects messages in a run in which none is numbered"
        if not context.datacenter.network.affects_messages:
            context.datacenter.end_elision(context.injector)
        injection = Injection(context.injecting, target, streams, self.draw_effect)
        return context.injector.inject(injection, context.datacenter.network.get_link_pair(target))


class NetworkLoss(MessageFault):
    """A link loses a share of messages."""

    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["network-loss"]
    target: Target = Field(description=LINKS)
    loss: Annotated[Ratio, Gt(0), DRAWN] = Field(
        description="Share of messages lost on each link. A message between two targeted machines passes two."
    )
    burst: float = Field(
        default=1.0,
        ge=1,
        description="Mean length of a burst of losses (count of messages, between two machines); default 1: each is lost "
        "or not by itself. Above 1: Gilbert's two states. Source: the model of netem's loss without bursts.",
    )
    named: bool = Field(default=False, description=_NAMED)
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    @model_validator(mode="after")
    def _check_bursts_fit(self) -> NetworkLoss:
        if self.burst > 1 and get_upper_bound(self.loss) * (1 + self.burst) > self.burst:
            maximum = self.burst / (1 + self.burst)
            raise ValueError(f"bursts of {self.burst:g} with a message between any two lose at most {maximum:.3g} of all")
        return self

    @property
    def affects_messages(self) -> bool:
        """Whether this fault decides per message, which requires numbered messages."""
        return self.named or self.burst > 1

    @property
    def names_messages(self) -> bool:
        """See :attr:`Fault.names_messages`."""
        return self.named

    def draw_effect(self, injection: Injection, pair: str, number: int) -> Effect | None:
        """Decide whether to drop the message, either independently or as part of a burst."""
        is_lost = (
            injection.is_affected(pair, number, self.loss)
            if self.burst == 1.0
            else injection.is_in_burst(pair, number, self.loss, self.burst)
        )
        return Effect(injection.fault_id, "lose") if is_lost else None

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Set a loss rate on the link or, if the run numbers its messages, drop messages individually."""
        if not (self.affects_messages or context.names_messages):
            return impair(context, target, LinkEffect(loss=self.loss))
        return super().inject(context, target, streams)


class NetworkDelay(MessageFault):
    """Messages over a link take longer."""

    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["network-delay"]
    target: Target = Field(description=LINKS)
    delay: Annotated[Duration, Gt(0), DRAWN] = Field(description="Added to each affected message, one way.")
    delay_jitter: UpTo | None = Field(
        default=None,
        description="Added to each of these as well: anything up to a time, or a distribution; default none. (jitter is "
        "the trigger's.)",
    )
    share: Ratio = Field(
        default=1.0, gt=0, description="Share of messages that are delayed; default 1. Source: a longer way delays all."
    )
    named: bool = Field(default=False, description=_NAMED)
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    @property
    def affects_messages(self) -> bool:
        """Whether this fault decides per message, which requires numbered messages."""
        return self.named or self.share < 1 or self.delay_jitter is not None

    @property
    def names_messages(self) -> bool:
        """See :attr:`Fault.names_messages`."""
        return self.named

    def draw_effect(self, injection: Injection, pair: str, number: int) -> Effect | None:
        """Delay the message."""
        if not injection.is_affected(pair, number, self.share):
            return None
        jitter_ns = 0 if self.delay_jitter is None else injection.delay_ns(pair, number, self.delay_jitter)
        return Effect(injection.fault_id, "delay", self.delay + jitter_ns)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Set a delay on the link or, if the run numbers its messages, delay messages individually."""
        if not (self.affects_messages or context.names_messages):
            return impair(context, target, LinkEffect(delay_ns=self.delay))
        return super().inject(context, target, streams)


class NetworkDuplicate(MessageFault):
    """Some messages over a link are delivered a second time, later.

    Only the copies of datagrams and of a replicated log's messages reach a process: a connection discards the others.
    """

    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["network-duplicate"]
    target: Target = Field(description=LINKS)
    share: Ratio = Field(gt=0, description="Share of messages of which a copy is made.")
    after: DurationDistribution = Field(
        default=mark_as_text("1ms"),
        description="How much later the copy comes; a time or a distribution; default 1ms. Source: chosen: some round "
        "trips of a data centre, so that what the message brought about is there when its copy comes.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def draw_effect(self, injection: Injection, pair: str, number: int) -> Effect | None:
        """Send a copy after the message."""
        if not injection.is_affected(pair, number, self.share):
            return None
        return Effect(injection.fault_id, "duplicate", injection.delay_ns(pair, number, self.after))


class NetworkReorder(MessageFault):
    """Some messages over a link are held back while later ones overtake them.

    A process sees that only for datagrams and for a replicated log's messages: a connection restores the order of others.
    """

    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["network-reorder"]
    target: Target = Field(description=LINKS)
    share: Ratio = Field(gt=0, description="Share of messages that are held back.")
    gap: DurationDistribution = Field(
        default=mark_as_text("5ms"),
        description="For how long; a time or a distribution; default 5ms. Source: chosen: some tens of round trips of a "
        "data centre, so that several later messages overtake.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def draw_effect(self, injection: Injection, pair: str, number: int) -> Effect | None:
        """Hold the message back."""
        if not injection.is_affected(pair, number, self.share):
            return None
        return Effect(injection.fault_id, "reorder", injection.delay_ns(pair, number, self.gap))


class NetworkCorrupt(MessageFault):
    """A bit flips in some messages over a link; the receiver detects it by the checksum and drops them."""

    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["network-corrupt"]
    target: Target = Field(description=LINKS)
    share: Ratio = Field(gt=0, description="Share of messages in which a bit flips.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def draw_effect(self, injection: Injection, pair: str, number: int) -> Effect | None:
        """Flip a bit of the message."""
        return Effect(injection.fault_id, "corrupt") if injection.is_affected(pair, number, self.share) else None


class NetworkMessage(Fault):
    """One single message is lost, delayed, reordered, duplicated or corrupted.

    The shrinker writes this fault when it has found which of many messages mattered. With ``until``, a message that is
    sent later than that is not affected.
    """

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["network-message"]
    source: str = Field(description="The machine that sends it: r0/m0.")
    target: str = Field(description="The machine to which it is sent: r1/m0.")
    number: int = Field(ge=0, description="Which of the messages from one to the other in this run (count, from 0).")
    effect: Literal["lose", "delay", "reorder", "duplicate", "corrupt"] = Field(
        description="What becomes of it: what network-loss, network-delay, network-reorder, network-duplicate or "
        "network-corrupt does to a message."
    )
    delay: Duration | None = Field(
        default=None, description="effect delay or reorder: how much later it comes; duplicate: its copy, default 0s."
    )

    @model_validator(mode="after")
    def _check_trigger(self) -> NetworkMessage:
        """The message number is the trigger; the usual triggers are not allowed."""
        given = [name for name in _TRIGGER_FIELDS if getattr(self, name)]
        if given:
            raise ValueError(f"the message's number says when it is hit: leave {' and '.join(given)} out")
        if self.source == self.target:
            raise ValueError("source and target must be two machines: within one there is no network")
        if self.effect in ("delay", "reorder") and not self.delay:
            raise ValueError(f"effect: {self.effect} needs a delay above 0: 5ms")
        if self.delay is not None and self.effect not in ("delay", "reorder", "duplicate"):
            raise ValueError(f"delay goes with effect: delay, reorder or duplicate, not with {self.effect}")
        return self

    @property
    def trigger(self) -> str:
        """See :attr:`Fault.trigger`."""
        return "message"

    @property
    def affects_messages(self) -> bool:
        """See :attr:`Fault.affects_messages`."""
        return True

    @property
    def names_messages(self) -> bool:
        """See :attr:`Fault.names_messages`."""
        return True

    def problems(self, where: Places) -> list[str]:
        """Return an error message for each of ``source`` and ``target`` that is not a known machine."""
        ends = (self.source, self.target)
        return [describe_unknown("machine", name, where.machines) for name in ends if name not in where.machines]

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Wait for the message, and apply the effect when it is sent."""
        assert context.injector is not None, "a message is named in a run in which none is numbered"
        effect = Effect(context.injecting, self.effect, self.delay or 0)
        forget = context.injector.name(self.source, self.target, self.number, effect)
        applied = context.injector.applied_faults
        reason = f"{self.source} did not send it message number {self.number} in time"
        context.expect_hit(self.target, reason, lambda: effect.fault in applied)
        if self.until is not None:
            context.sim.call_at(self.until, forget)
