"""Finds where two event traces diverge: the checkpoint window, the first event and the first fact.

A trace's hash is chained, so it keeps differing after the first difference, and bisection finds the first checkpoint that
differs. Between that checkpoint and the previous one, the events of both runs are compared one by one. Two events differ
if their time, owner, handler or arguments differ, or if they emitted different facts. Facts of the same instant are
compared without regard to their order, as in the digest.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby, zip_longest
from operator import attrgetter
from typing import Any

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.tracing.event_trace import Checkpoint, EventLine, FactLine

BEFORE_FIRST = -1
_SEPARATOR = "\x1f"


@dataclass(frozen=True, slots=True)
class Window:
    """The range of event numbers, from ``first`` up to ``end``, in which two runs first differ."""

    first: int
    end: int


@dataclass(frozen=True, slots=True)
class Divergence:
    """The first event that differs: its number, the last common event, and each run's event.

    A run's event is None if that run had already ended. ``same_event`` is true if the two events are equal but emitted
    different facts.
    """

    number: int
    common: EventLine | None
    first: EventLine | None
    second: EventLine | None

    @property
    def same_event(self) -> bool:
        """Whether both runs executed the same event but emitted different facts."""
        if self.first is None or self.second is None:
            return self.number == BEFORE_FIRST
        return self.first.compared == self.second.compared

    def dump_events(self) -> dict[str, Any]:
        """Return the first differing events and the last common event as a JSON-serializable dict."""
        return {
            "number": self.number,
            "same_event": self.same_event,
            "last_common": dump_event(self.common),
            "first": dump_event(self.first),
            "second": dump_event(self.second),
        }


@dataclass(frozen=True, slots=True)
class FactDivergence:
    """The first canonical (digest-relevant) fact that differs between two runs, as each run emitted it.

    A side is None if that run has no further fact at that timestamp, or no more facts at all.
    """

    first: FactLine | None
    second: FactLine | None

    def dump_facts(self) -> dict[str, Any]:
        """Return both facts as a JSON-serializable dict."""
        return {"first": dump_fact(self.first), "second": dump_fact(self.second)}


def dump_event(event: EventLine | None) -> dict[str, Any] | None:
    """Convert an event to a JSON-serializable dict."""
    if event is None:
        return None
    return {"number": event.number, "time_ns": event.time_ns, **event.name._asdict()}


def dump_fact(fact: FactLine | None) -> dict[str, Any] | None:
    """Convert a fact to a JSON-serializable dict."""
    if fact is None:
        return None
    kind, *values = fact.line.split(_SEPARATOR)
    return {"event": fact.number, "time_ns": fact.time_ns, "kind": kind, "values": values}


def find_divergence_window(first: Sequence[Checkpoint], second: Sequence[Checkpoint]) -> Window | None:
    """Use checkpoint hashes to find the event range where two traces diverge; None if they are equal."""
    if first[-1].chain == second[-1].chain and first[-1].number == second[-1].number:
        return None
    chains = {checkpoint.number: checkpoint.chain for checkpoint in second}
    shared = [(checkpoint.number, checkpoint.chain) for checkpoint in first if checkpoint.number in chains]
    parted = bisect_left(shared, True, key=lambda each: chains[each[0]] != each[1])
    before = shared[parted - 1][0] if parted else 0
    if parted < len(shared):
        return Window(before, shared[parted][0])
    # All common checkpoints are equal, so one run ended first. The window is around its end.
    return Window(before, min(first[-1].number, second[-1].number) + 1)


def locate_divergence(
    window: Window,
    lines: tuple[Iterable[EventLine], Iterable[EventLine]],
    facts: tuple[Iterable[FactLine], Iterable[FactLine]],
) -> Divergence | None:
    """Return the first event in ``window`` that differs, or None.

    ``lines`` should start one event before the window, if possible.
    """
    emitted = tuple(_group_by_event(each, window) for each in facts)
    if not window.first and emitted[0].get(BEFORE_FIRST) != emitted[1].get(BEFORE_FIRST):
        return Divergence(BEFORE_FIRST, None, None, None)
    common: EventLine | None = None
    for first, second in zip_longest(*lines):
        number = (first or second).number
        if number >= window.end:
            break
        if number >= window.first:
            is_same = first is not None and second is not None and first.compared == second.compared
            if not is_same or emitted[0].get(number) != emitted[1].get(number):
                return Divergence(number, common, first, second)
        common = first
    return None


def _group_by_event(facts: Iterable[FactLine], window: Window) -> dict[int, list[str]]:
    lines_by_event: dict[int, list[str]] = {}
    for fact in facts:
        if window.first <= fact.number < window.end or fact.number == BEFORE_FIRST:
            lines_by_event.setdefault(fact.number, []).append(fact.line)
    return lines_by_event


def find_fact_divergence(first: Iterable[FactLine], second: Iterable[FactLine]) -> FactDivergence | None:
    """Return the first digest-relevant fact that differs between two runs; None if all are equal."""
    for instant, other in zip_longest(_group_by_instant(first), _group_by_instant(second)):
        if instant is None or other is None:
            return FactDivergence(instant[0] if instant else None, other[0] if other else None)
        if instant[0].time_ns != other[0].time_ns:
            return FactDivergence(instant[0], other[0])
        missing, added = _find_unmatched(instant, other), _find_unmatched(other, instant)
        if missing or added:
            return FactDivergence(missing, added)
    return None


def _group_by_instant(facts: Iterable[FactLine]) -> Iterator[list[FactLine]]:
    return (list(group) for _, group in groupby(facts, key=attrgetter("time_ns")))


def _find_unmatched(facts: list[FactLine], other: list[FactLine]) -> FactLine | None:
    """Return the first of ``facts`` that has no counterpart in ``other``, counting duplicates."""
    left = Counter(fact.line for fact in other)
    for fact in facts:
        if not left[fact.line]:
            return fact
        left[fact.line] -= 1
    return None


def format_event(event: EventLine | None) -> str:
    """An event in one line."""
    if event is None:
        return "no event: the run had ended"
    name = event.name
    given = f"({name.detail})" if name.detail else ""
    where = f"  [{name.source}]" if name.source else ""
    return (
        f"event {event.number:,} at {format_exact_seconds(event.time_ns)}  {name.owner or '-'}  "
        f"{name.handler}{given}{where}"
    )


def format_fact(fact: FactLine | None) -> str:
    """A fact in one line."""
    if fact is None:
        return "no such fact"
    kind, *values = fact.line.split(_SEPARATOR)
    by = "before the first event" if fact.number == BEFORE_FIRST else f"by event {fact.number:,}"
    return f"{kind}({', '.join(values)}) at {format_exact_seconds(fact.time_ns)} {by}"


def format_exact_seconds(time_ns: int) -> str:
    """Format a time in seconds with nine decimals, because two events may differ by one nanosecond."""
    return f"{time_ns // SECOND}.{time_ns % SECOND:09} s"


def format_divergence(divergence: Divergence, labels: tuple[str, str] = ("A", "B")) -> list[str]:
    """Text of the last common event, and of the next event of each run."""
    if divergence.number == BEFORE_FIRST:
        return ["they differ before the first event, in what was set up"]
    common = format_event(divergence.common) if divergence.common else "none: they differ from the first event on"
    lines = [f"last common event  {common}"]
    if divergence.same_event:
        return [*lines, f"then in both       {format_event(divergence.first)}", "                   with other facts"]
    width = max(map(len, labels))
    for label, event in zip(labels, (divergence.first, divergence.second), strict=True):
        lines.append(f"then in {label:<{width}}  {' ' * max(0, 9 - width)}{format_event(event)}")
    return lines
