"""Injects faults into individual messages, chosen at random or listed in the scenario.

The messages from one machine to another are numbered. The outcome of the n-th message is the n-th draw of a random stream
keyed by fault, machine pair and link, so it depends on no other message. Each effect can therefore be listed explicitly
as a message and an effect, and a run with exactly that list reproduces the random run.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from feitian_sim.faults.facts import Deviation, FaultEnded, FaultStarted
from feitian_sim.faults.overlapping_faults import Holds
from feitian_sim.faults.timing import Streams
from feitian_sim.hardware.network.message_faults import MessageFault
from feitian_sim.hardware.network.topology import Station
from feitian_sim.kernel import DurationDistribution, Simulation, Stream


class Effect(NamedTuple):
    """The effect of one fault on one message."""

    fault: str
    effect: str
    delay_ns: int = 0


class Injection:
    """One active per-message fault on one link; it uses a machine pair's n-th random number for message n."""

    def __init__(
        self, fault_id: str, link: str, streams: Streams, effect_on: Callable[[Injection, str, int], Effect | None]
    ) -> None:
        self.fault_id = fault_id
        self.link = link
        self._streams = streams
        self._effect_on = effect_on
        self._found: dict[tuple[str, str], Stream] = {}
        # Of each pair of machines: whether a burst of losses is on.
        self._bursts: dict[str, bool] = {}

    def draw_effect(self, pair: str, number: int) -> Effect | None:
        """Return the effect on message ``number`` of a machine pair; called once per message on the link."""
        return self._effect_on(self, pair, number)

    def is_affected(self, pair: str, number: int, share: float) -> bool:
        """Return whether this message is affected, which happens with probability ``share``."""
        return share >= 1.0 or self._draw(pair, number, "share") < share

    def is_in_burst(self, pair: str, number: int, loss: float, burst: float) -> bool:
        """Return whether this message is lost, given overall loss rate ``loss`` and mean burst length ``burst``."""
        uniform = self._draw(pair, number, "share")
        running = self._bursts.get(pair)
        if running is None:
            is_lost = uniform < loss
        elif running:
            is_lost = uniform < 1.0 - 1.0 / burst
        else:
            is_lost = uniform < loss / (1.0 - loss) / burst
        self._bursts[pair] = is_lost
        return is_lost

    def delay_ns(self, pair: str, number: int, delay: DurationDistribution) -> int:
        """The delay of the message, drawn from a distribution."""
        return int(delay.quantile(self._draw(pair, number, "delay")))

    def _draw(self, pair: str, number: int, purpose: str) -> float:
        stream = self._found.get((pair, purpose))
        if stream is None:
            stream = self._found[pair, purpose] = self._streams(pair, f"{purpose} {self.link}")
        return stream.at(number)


_DELAYING = ("delay", "reorder")
_NO_INJECTIONS: Mapping[tuple[str, str], Injection] = {}


class FaultyMessages:
    """Numbers messages and decides which of them faults affect (:mod:`feitian_sim.hardware.network.message_faults`)."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        #: The faults whose named message was sent.
        self.applied_faults: dict[str, None] = {}
        self._numbers: dict[tuple[str, str], int] = {}
        self._injections: dict[int, dict[tuple[str, str], Injection]] = {}
        self._holds = Holds()
        self._named: dict[tuple[str, str, int], list[Effect]] = {}

    def name(self, source: str, target: str, number: int, effect: Effect) -> Callable[[], None]:
        """Register ``effect`` for one message. Return a function that cancels it if the message is still unsent."""
        effects = self._named.setdefault((source, target, number), [])
        effects.append(effect)
        return lambda: effects.remove(effect)

    def inject(self, injection: Injection, links: Sequence[int]) -> Callable[[], None]:
        """Apply ``injection`` to messages over ``links``, and return a function that ends it.

        Overlapping injections of one fault on a link share their random draws, so they count as one injection.
        """
        key = (injection.fault_id, injection.link)
        for link in links:
            self._injections.setdefault(link, {}).setdefault(key, injection)
            self._holds.take(injection.fault_id, str(link))

        def end() -> None:
            for link in links:
                if self._holds.release(injection.fault_id, str(link)):
                    del self._injections[link][key]
                    if not self._injections[link]:
                        del self._injections[link]

        return end

    def choose_fault(self, source: Station, target: Station, path: tuple[int, ...]) -> MessageFault | None:
        """See :class:`feitian_sim.hardware.network.message_faults.MessageInjector`."""
        sender, other = source.name, target.name
        key = sender, other
        number = self._numbers.get(key, 0)
        self._numbers[key] = number + 1
        effects: list[Effect] = []
        if self._injections and not self._injections.keys().isdisjoint(path):
            effects = self._draw_effects(f"{sender}>{other}", number, path)
        elif not self._named:
            return None
        named = self._named.pop((sender, other, number), None)
        if named is not None:
            self._emit_named(named, f"{sender}>{other}#{number}")
            effects += named
        if not effects:
            return None
        kinds = [effect.effect for effect in effects]
        lost = "lose" in kinds
        corrupt = not lost and "corrupt" in kinds
        copies = [e.delay_ns for e in effects if e.effect == "duplicate"] if not lost and not corrupt else []
        if self._sim.facts.wants(Deviation):
            self._emit(sender, other, number, effects, "lose" if lost else "corrupt" if corrupt else "duplicate")
        delay_ns = sum(effect.delay_ns for effect in effects if effect.effect in _DELAYING)
        return MessageFault(lost, corrupt, delay_ns, tuple(copies), "reorder" in kinds)

    def _draw_effects(self, pair: str, number: int, path: tuple[int, ...]) -> list[Effect]:
        effects: list[Effect] = []
        for link in path:
            for injection in self._injections.get(link, _NO_INJECTIONS).values():
                effect = injection.draw_effect(pair, number)
                if effect is not None:
                    effects.append(effect)
        return effects

    def _emit(self, source: str, target: str, number: int, effects: list[Effect], strongest: str) -> None:
        """Emit a ``Deviation`` fact for each delay and for each effect of the kind ``strongest``."""
        for effect in effects:
            if effect.effect == strongest or (effect.effect in _DELAYING and effect.delay_ns):
                self._sim.emit(Deviation(effect.fault, source, target, number, effect.effect, effect.delay_ns))

    def _emit_named(self, effects: list[Effect], message: str) -> None:
        for effect in effects:
            self.applied_faults[effect.fault] = None
            self._sim.emit(FaultStarted(effect.fault, "network-message", message))
            self._sim.emit(FaultEnded(effect.fault, "network-message", message))
