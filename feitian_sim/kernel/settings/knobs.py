"""Markers that declare, beside an option's default, the values that ``feitian check`` may draw for it.

For example: ``window: Annotated[int, OneOf(1, 2, 16)] = Field(default=4, ...)``. The idea is that of FoundationDB's
randomised knobs (Zhou et al., SIGMOD 2021, sec. 4). A subclass that overrides the field keeps the marker.

Every value of a range must let the system recover in about the time that it needs with the scenario's own value, so no
range makes a failure detector slower. If a value weakens a guarantee, an invariant or the fault budget allows for it.
"""

from abc import ABC, abstractmethod
from dataclasses import dataclass
from typing import Any

from feitian_sim.kernel import portable_math
from feitian_sim.kernel.random_streams import Stream
from feitian_sim.kernel.units import parse_size


@dataclass(frozen=True, slots=True)
class Scales:
    """The magnitudes of one scenario to which ranges are relative."""

    #: Sizes of what the loads write and read, in bytes.
    sizes: tuple[int, ...]
    #: Mean time between two operations of the busiest load, at most an election timeout.
    pace_ns: int
    #: The same for all loads together.
    total_pace_ns: int
    #: Length of the phase with faults, at least two election timeouts.
    phase_ns: int


class Knob(ABC):
    """Base class of the markers."""

    @abstractmethod
    def draw(self, stream: Stream, current: Any, scales: Scales) -> Any:
        """Draw a value in place of the parsed value ``current``: a number in its unit, or as written in a scenario."""


class OneOf(Knob):
    """One of these values, as written in a scenario. A mapping never replaces a section that the scenario writes."""

    def __init__(self, *values: Any) -> None:
        self.values = values

    def draw(self, stream: Stream, current: Any, scales: Scales) -> Any:
        """See :meth:`Knob.draw`."""
        return stream.choice([value for value in self.values if value != current] or self.values)


class IfDefault(OneOf):
    """Values that replace only the default: a policy or a limit that the scenario chooses is what it wants checked."""


class GivingUp(OneOf):
    """Values that make clients give up before their deadline. Few seeds have them: they weaken liveness invariants.

    They are drawn only for a section with ``is_checked_giving_up``: one whose invariants allow for such clients.
    """


class Times(Knob):
    """The scenario's value times one of these factors."""

    def __init__(self, *factors: float) -> None:
        self._factors = factors

    def draw(self, stream: Stream, current: Any, scales: Scales) -> Any:
        """See :meth:`Knob.draw`."""
        return current and type(current)(current * stream.choice(self._factors))


class Threshold(Knob):
    """A size between ``low`` and ``high``; in half of the draws near a size of the loads, so that they cross it."""

    def __init__(self, low: str, high: str) -> None:
        self._low, self._high = parse_size(low), parse_size(high)

    def draw(self, stream: Stream, current: Any, scales: Scales) -> int:
        """See :meth:`Knob.draw`."""
        near = [value for size in scales.sizes for value in (size // 4, size // 2, size - 1, size, 2 * size, 4 * size)]
        near = [value for value in near if self._low <= value <= self._high]
        return stream.choice(near) if near and stream.uniform() < 0.5 else _draw_between(stream, self._low, self._high)


class Interval(Knob):
    """The period of a background task, or a lifetime: at most the scenario's, and short enough to end among faults."""

    def draw(self, stream: Stream, current: Any, scales: Scales) -> int:
        """See :meth:`Knob.draw`."""
        return _draw_between(stream, min(current // 2, scales.phase_ns // 16), min(current, scales.phase_ns // 2))


class Cost(Knob):
    """A CPU time, from twice the scenario's up to a share of the time between two operations of the loads.

    A cost that clients wait for, often several times in one operation, reaches 2% for the busiest load. Work in the
    ``background`` reaches 100% for all loads together: it builds up a backlog, and catches up when the loads pause.
    """

    def __init__(self, *, background: bool = False) -> None:
        self._is_background = background

    def draw(self, stream: Stream, current: Any, scales: Scales) -> int:
        """See :meth:`Knob.draw`."""
        high = max(2 * current, scales.total_pace_ns if self._is_background else int(0.02 * scales.pace_ns))
        return _draw_between(stream, max(2 * current, high // 30), high)


def _draw_between(stream: Stream, low: int, high: int) -> int:
    """Draw log-uniformly, but each end in a fifth of the draws: extremes provoke most. Two significant digits."""
    share = min(1.0, max(0.0, (stream.uniform() - 0.2) / 0.6))
    value = round(max(low, 1) * portable_math.exp(share * portable_math.log(max(high, 1) / max(low, 1))))
    return min(high, max(low, round(value, 2 - len(str(value)))))
