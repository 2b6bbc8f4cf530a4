"""A run as consecutive intervals: its triggers, the periods that the systems report, and the segments between them.

All times are recorded ones, in seconds. No period is attributed to a trigger.
"""

import math
from bisect import bisect_left
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import StrEnum

from feitian_sim.kernel.measures.intervals import Interval, merge_intervals


class Effect(StrEnum):
    """The kind of a trigger or a period. Code decides by it, and never by their words."""

    FAULT = "fault"
    ROLLOUT = "rollout"
    OPERATION = "operation"
    CROWD = "crowd"
    #: A part of the platform has no leader or master.
    LEADERLESS = "leaderless"
    #: A part of a service does not serve its users.
    OUTAGE = "outage"
    #: A system has noticed a failure.
    DETECTION = "detection"
    AT_RISK = "at-risk"
    MISPLACED = "misplaced"
    #: Missing replicas are known, and their repair waits on purpose.
    REPAIR_DELAY = "repair-delay"
    REPAIR = "repair"
    DRAIN = "drain"
    REBALANCING = "rebalancing"
    #: Any other reaction of a system.
    RECOVERY = "recovery"


#: The periods at whose ends a run is cut. The others do not change what clients get.
CUTTING_EFFECTS = (
    Effect.LEADERLESS,
    Effect.OUTAGE,
    Effect.REPAIR_DELAY,
    Effect.REPAIR,
    Effect.DRAIN,
    Effect.REBALANCING,
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Trigger:
    """A fault with its targets, an operation, a rollout or a crowd."""

    #: A short noun phrase, such as ``r3 power loss``. Several triggers may have the same.
    name: str
    effect: Effect
    #: The kind in the scenario, such as ``machine-crash``.
    kind: str
    #: A clause without times, such as ``machine r3/m2 crashes``.
    text: str
    start_s: float
    #: Equal to ``start_s`` for an instant; None if it had not ended when the run did.
    end_s: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class Period:
    """A time that one system spent in one state."""

    #: The name of a subsystem.
    system: str
    #: A short label, such as ``no primary``.
    state: str
    effect: Effect
    start_s: float
    #: Equal to ``start_s`` for an instant, such as a declared death; None if it had not ended when the run did.
    end_s: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class Segment:
    """The time from one cut to the next, with the triggers and the cutting periods that are in force throughout.

    A trigger that is an instant is listed in the segment that it starts.
    """

    start_s: float
    end_s: float
    triggers: tuple[Trigger, ...] = ()
    periods: tuple[Period, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Timeline:
    """The triggers of a run in order of time, the periods of its systems, and its segments."""

    triggers: tuple[Trigger, ...] = ()
    periods: tuple[Period, ...] = ()
    segments: tuple[Segment, ...] = ()

    @property
    def cuts_s(self) -> list[float]:
        """The start of each segment."""
        return [segment.start_s for segment in self.segments]


def join_periods(system: str, state: str, effect: Effect, intervals: Iterable[Interval]) -> list[Period]:
    """Return the periods of one state in order of time. Intervals join only where they overlap or touch.

    An interval that had not ended when the run did ends at infinity. Times are rounded to the nanoseconds of the clock,
    so that one that was calculated equals the recorded time of the same instant. Declarations never join: each counts.
    """
    rounded = sorted((round(float(start_s), 9), round(float(end_s), 9)) for start_s, end_s in intervals)
    are_declarations = effect is Effect.DETECTION and all(start_s == end_s for start_s, end_s in rounded)
    joined = rounded if are_declarations else merge_intervals(rounded)
    return [
        Period(system=system, state=state, effect=effect, start_s=start_s, end_s=None if math.isinf(end_s) else end_s)
        for start_s, end_s in joined
    ]


def find_first_cut_s(trigger_starts_s: Iterable[float], warmup_s: float) -> float:
    """Return the start of the first segment: the end of the warm-up, or 0 if a trigger starts before that."""
    return 0.0 if any(start_s < warmup_s for start_s in trigger_starts_s) else warmup_s


def divide(
    triggers: Sequence[Trigger], periods: Iterable[Period], warmup_s: float, duration_s: float
) -> tuple[Segment, ...]:
    """Cut a run at both ends of each trigger, and of each period with one of ``CUTTING_EFFECTS``.

    The segments are consecutive, and end with the run. They start after the warm-up, or at 0 if a trigger starts
    during the warm-up. Segments are never merged or dropped, however short.
    """
    cutting = [period for period in periods if period.effect in CUTTING_EFFECTS and period.end_s != period.start_s]
    first_s = find_first_cut_s((trigger.start_s for trigger in triggers), warmup_s)
    if first_s >= duration_s:
        return ()
    times_s = [time_s for trigger in triggers for time_s in (trigger.start_s, trigger.end_s)]
    times_s += [time_s for period in cutting for time_s in (period.start_s, period.end_s)]
    starts_s = sorted({first_s, *(time_s for time_s in times_s if time_s is not None and first_s < time_s < duration_s)})

    def list_covered(start_s: float, end_s: float | None) -> range:
        first = bisect_left(starts_s, start_s)
        if end_s == start_s:
            return range(first, min(first + 1, len(starts_s)))
        return range(first, len(starts_s) if end_s is None else bisect_left(starts_s, end_s))

    triggers_in_force: list[list[Trigger]] = [[] for _ in starts_s]
    for trigger in triggers:
        for index in list_covered(trigger.start_s, trigger.end_s):
            triggers_in_force[index].append(trigger)
    periods_in_force: list[list[Period]] = [[] for _ in starts_s]
    for period in cutting:
        for index in list_covered(period.start_s, period.end_s):
            periods_in_force[index].append(period)
    ends_s = [*starts_s[1:], duration_s]
    return tuple(
        Segment(
            start_s=starts_s[index],
            end_s=ends_s[index],
            triggers=tuple(triggers_in_force[index]),
            periods=tuple(periods_in_force[index]),
        )
        for index in range(len(starts_s))
    )
