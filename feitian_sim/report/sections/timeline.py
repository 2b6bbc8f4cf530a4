"""The Timeline in the report of a run: its faults and operations, the periods of its systems, and their decisions."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from operator import attrgetter

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.text import explain_system, get_system_name, get_system_title
from feitian_sim.kernel.measures.incident import Effect, Period, Trigger
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.number_format import format_row, format_seconds
from feitian_sim.report.model import Priority, Row, Table

#: More events of one kind share a row.
_MAX_ROWS_OF_A_KIND = 10
#: Detections share a row if they follow the first by at most this time, as those of machines that fail together do.
_BURST_S = 60
_SOURCES = frozendict(
    {Effect.FAULT: "Fault", Effect.OPERATION: "Operation", Effect.ROLLOUT: "Operation", Effect.CROWD: "Workload"}
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Event:
    """A row of the timeline, or one of the events that share a row."""

    start_s: float
    #: Zero for an instant, and a lower bound if the event had not ended when the run did.
    duration_s: float
    #: ``Fault``, ``Operation``, ``Workload``, or the name of a system.
    source: str
    text: str
    #: The events that share this row; none if it is a single event.
    parts: tuple[Event, ...] = ()


def list_rows(answer: Answer) -> list[Event]:
    """Return the rows of the timeline in order of time."""
    return sorted([*_list_triggers(answer), *_list_periods(answer), *_list_decisions(answer)], key=attrgetter("start_s"))


def format_duration(event: Event) -> str:
    """Return the duration of an event; empty for an instant."""
    return format_seconds(event.duration_s) if event.duration_s else ""


def tabulate_timeline(answer: Answer, scope: str = "") -> Table:
    """Return the events of the first run in order of time. ``scope`` is `` in run 0`` or empty."""
    events = list_rows(answer)
    starts = format_times([round(event.start_s, 3) for event in events])
    rows = [
        Row((start, format_duration(event), event.source, event.text))
        for start, event in zip(starts, events, strict=True)
    ]
    legend = _explain_other_systems(answer)
    if any(isinstance(event.duration_s, AtLeast) and event.duration_s for event in events):
        legend.append("> marks an event that had not ended when the run did.")
    return Table(
        title=f"Timeline{scope}",
        columns=("start", "duration", "source", "event"),
        rows=rows,
        numeric=(0, 1),
        is_beside_figure=True,
        legend=" ".join(legend),
    )


def tabulate_other_decisions(answer: Answer, scope: str) -> Table:
    """Return the decisions that are not in the timeline, such as the plans of queries."""
    decisions = [decision for decision in answer.decisions if decision.start_s is None]
    return Table(
        title=f"Other decisions{scope}",
        columns=("", ""),
        rows=[Row((get_system_title(decision.subsystem), decision.text)) for decision in decisions],
        priority=Priority.DETAIL,
    )


def format_times(times_s: Sequence[float]) -> list[str]:
    """Format a column of times in one unit, but for those below a second, which would force a small unit on all."""
    texts = format_row([time_s if time_s >= 1 else None for time_s in times_s], "s")
    return [text if time_s >= 1 else format_seconds(time_s) for text, time_s in zip(texts, times_s, strict=True)]


def _explain_other_systems(answer: Answer) -> list[str]:
    """Return the legend of each system in the timeline that the Summary does not introduce."""
    systems = [period.system for period in answer.timeline.periods]
    systems += [decision.subsystem for decision in answer.decisions if decision.start_s is not None]
    titles = {value.group for value in answer.summary}
    sentences = [explain_system(system) for system in dict.fromkeys(systems) if get_system_title(system) not in titles]
    return list(filter(None, sentences))


def _list_triggers(answer: Answer) -> Iterator[Event]:
    by_kind: dict[str, list[Trigger]] = {}
    for trigger in answer.timeline.triggers:
        by_kind.setdefault(trigger.kind, []).append(trigger)
    for kind, triggers in by_kind.items():
        events = [
            _create_event(answer, trigger.start_s, trigger.end_s, source=_SOURCES[trigger.effect], text=trigger.text)
            for trigger in triggers
        ]
        yield from _limit_rows([[event] for event in events], kind)


def _list_periods(answer: Answer) -> Iterator[Event]:
    by_state: dict[tuple[str, str], list[Period]] = {}
    for period in answer.timeline.periods:
        by_state.setdefault((period.system, period.state), []).append(period)
    for (system, state), periods in by_state.items():
        source = get_system_name(system)
        events = [_create_event(answer, period.start_s, period.end_s, source=source, text=state) for period in periods]
        is_detection = periods[0].effect is Effect.DETECTION
        yield from _limit_rows(_split_into_bursts(events) if is_detection else [[event] for event in events], state)


def _split_into_bursts(events: Sequence[Event]) -> list[list[Event]]:
    bursts: list[list[Event]] = []
    for event in sorted(events, key=attrgetter("start_s")):
        if not bursts or event.start_s - bursts[-1][0].start_s > _BURST_S:
            bursts.append([])
        bursts[-1].append(event)
    return bursts


def _limit_rows(groups: Sequence[Sequence[Event]], kind: str) -> list[Event]:
    """Return one event for each group of events of one kind. Too many share one, which says when the last started."""
    if len(groups) <= _MAX_ROWS_OF_A_KIND:
        return [_combine(group, kind) if len(group) > 1 else group[0] for group in groups]
    events = [event for group in groups for event in group]
    combined = _combine(events, kind)
    last_start_s = max(event.start_s for event in events)
    if last_start_s == combined.start_s:
        return [combined]
    return [replace(combined, text=f"{combined.text}, the last at {format_seconds(last_start_s)}")]


def _list_decisions(answer: Answer) -> Iterator[Event]:
    for decision in answer.decisions:
        if decision.start_s is not None:
            source = get_system_name(decision.subsystem)
            yield _create_event(answer, decision.start_s, decision.end_s, source=source, text=decision.text)


def _create_event(answer: Answer, start_s: float, end_s: float | None, *, source: str, text: str) -> Event:
    duration_s = AtLeast(answer.duration_s - start_s) if end_s is None else end_s - start_s
    return Event(start_s=start_s, duration_s=duration_s, source=source, text=text)


def _combine(events: Sequence[Event], kind: str) -> Event:
    """Return one event with the first start, the count and the longest duration. Events may overlap, so it has no sum."""
    text = f"{kind}, {len(events):,} times"
    if longest_s := max(event.duration_s for event in events):
        text += f", longest {format_seconds(longest_s)}"
    if open_count := sum(isinstance(event.duration_s, AtLeast) for event in events):
        text += f", {open_count:,} not ended when the run did"
    return replace(min(events, key=attrgetter("start_s")), duration_s=0.0, text=text, parts=tuple(events))
