"""An incident in a run's facts, and helpers that subsystems use to add their effects to its timeline."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from enum import StrEnum

import numpy as np

from feitian_sim.kernel.columns import peek, select
from feitian_sim.kernel.metric import Column, Floats, Tables, rows
from feitian_sim.kernel.number_format import counted, format_seconds

#: A wave of failed or slow requests ends after this many seconds without another one.
_QUIET_S = 30.0
#: The last of this many links of a load stands for all of its remaining waves.
_MAX_WAVES = 2


@dataclass(frozen=True, slots=True)
class Incident:
    """The facts of a run, starting when the event that triggered an incident occurred."""

    run: Tables
    start_s: float
    #: When the trigger ended.
    end_s: float

    def after(self, kind: str, **equal: object) -> Mapping[str, Column]:
        """Return the facts of ``kind`` since the trigger, filtered to the column values in ``equal``."""
        found = rows(self.run.columns(kind), **equal)
        if not found:
            return {}
        chosen = peek(found, "time_s") >= self.start_s
        return select(found, chosen) if chosen.any() else {}


class Effect(StrEnum):
    """The kind of an entry of the timeline. Code decides by it, and never by an entry's words."""

    FAULT = "fault"
    ROLLOUT = "rollout"
    OPERATION = "operation"
    #: A part of the platform has no leader or master.
    LEADERLESS = "leaderless"
    #: A part of a service does not serve its users.
    OUTAGE = "outage"
    #: From a fault until a system notices it.
    DETECTION = "detection"
    AT_RISK = "at-risk"
    MISPLACED = "misplaced"
    DRAIN = "drain"
    REBALANCING = "rebalancing"
    #: Any other reaction of a system.
    RECOVERY = "recovery"
    ERRORS = "errors"
    SLOW = "slow"


@dataclass(frozen=True, slots=True)
class Span:
    """What one system did for some time. ``end_s`` is None if it was still in progress when the run ended."""

    #: A label for figures, such as ``no leader``.
    what: str
    start_s: float
    end_s: float | None
    #: What follows the name of the system in a sentence, such as ``elects a new leader``.
    event: str
    effect: Effect = Effect.RECOVERY
    #: The names of the values that its duration stands for.
    metrics: tuple[str, ...] = ()


def first_time(found: Mapping[str, Column], column: str = "time_s") -> float:
    """The earliest time in a column."""
    return float(found[column].min())


def last_time(found: Mapping[str, Column]) -> float:
    """The time of the latest fact."""
    return float(found["time_s"].max())


def overall_span(what: str, start_s: Floats, end_s: Floats, event: str, effect: Effect = Effect.RECOVERY) -> Span:
    """Return a span from the earliest start to the latest end. Its end is None if any end is infinite.

    If quiet times interrupt it, its event says so.
    """
    order = np.argsort(start_s, kind="stable")
    start_s, end_s = start_s[order], np.maximum.accumulate(end_s[order])
    gaps_s = start_s[1:] - end_s[:-1]
    if len(gaps_s := gaps_s[gaps_s > _QUIET_S]):
        total_s = float(end_s[-1] - start_s[0] - gaps_s.sum())
        event += f", in {counted(len(gaps_s) + 1, 'separate period')}"
        if total_s < np.inf:
            event += f" that add up to {format_seconds(total_s)}"
    return Span(what, float(start_s.min()), float(end_s.max()) if np.isfinite(end_s).all() else None, event, effect)


def waves(
    what: str,
    start_s: Floats,
    end_s: Floats,
    describe: Callable[[int], str],
    max_waves: int = _MAX_WAVES,
    weights: Column | None = None,
    effect: Effect = Effect.RECOVERY,
) -> Iterator[Span]:
    """Yield a span for each burst of requests, where bursts are separated by quiet periods.

    ``describe(count)`` returns the description of a burst of ``count`` requests. ``weights``: the number of requests that
    each entry stands for; one by default.
    """
    if not len(start_s):
        return
    order = np.argsort(start_s, kind="stable")
    start_s, end_s = start_s[order], np.maximum.accumulate(end_s[order])
    breaks = np.flatnonzero(start_s[1:] > end_s[:-1] + _QUIET_S) + 1
    for wave in np.split(np.arange(len(start_s)), breaks[: max_waves - 1]):
        count = len(wave) if weights is None else int(np.sum(weights[order[wave]]))
        yield overall_span(what, start_s[wave], end_s[wave], describe(count), effect)
