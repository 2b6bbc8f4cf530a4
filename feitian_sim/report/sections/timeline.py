"""The timeline in the report of a run: its triggers, the periods that its systems report, and their decisions."""

from __future__ import annotations

from collections.abc import Sequence
from math import fsum

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.text import get_system_name, get_system_title
from feitian_sim.kernel.measures.incident import Period, Trigger
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.number_format import counted, format_number, format_row, format_seconds
from feitian_sim.report.model import Priority, Row, Table


def describe_timeline(answer: Answer, scope: str = "") -> list[Table]:
    """Return the tables of the triggers, the periods and the decisions. ``scope`` is `` in run 0`` or empty."""
    triggers = answer.timeline.triggers
    lines = _count_triggers(triggers) if answer.has_many_segments else list(map(_describe_trigger, triggers))
    title = f"What happened{scope}:" if scope else ""
    return [
        Table(title=title, columns=("",), rows=[Row([line]) for line in lines], is_indented=True),
        _tabulate_periods(answer, title="" if triggers else title),
        _tabulate_decisions(answer, scope),
    ]


def format_times(times_s: Sequence[float]) -> list[str]:
    """Format a column of times in one unit, but for those below a second, which would force a small unit on all."""
    texts = format_row([time_s if time_s >= 1 else None for time_s in times_s], "s")
    return [text if time_s >= 1 else format_seconds(time_s) for text, time_s in zip(texts, times_s, strict=True)]


def _describe_trigger(trigger: Trigger) -> str:
    return f"#{trigger.number}  At {format_seconds(trigger.start_s)}, {trigger.text}."


def _count_triggers(triggers: Sequence[Trigger]) -> list[str]:
    by_kind: dict[str, list[Trigger]] = {}
    for trigger in triggers:
        by_kind.setdefault(trigger.kind, []).append(trigger)
    return [
        f"{kind}: {counted(len(own), 'time')}, {'first ' if own[1:] else ''}at {format_seconds(own[0].start_s)}."
        for kind, own in by_kind.items()
    ]


def _tabulate_periods(answer: Answer, title: str) -> Table:
    by_state: dict[tuple[str, str], list[Period]] = {}
    # Of states that start together, that of the highest layer comes first.
    top_down = reversed(answer.timeline.periods)
    for period in sorted(top_down, key=lambda period: period.start_s):
        by_state.setdefault((period.system, period.state), []).append(period)
    totals_s = []
    maxima_s = []
    for periods in by_state.values():
        lengths_s = [_measure_s(period.start_s, period.end_s, answer.duration_s) for period in periods]
        bound = AtLeast if any(period.end_s is None for period in periods) else float
        totals_s.append(bound(fsum(lengths_s)))
        maxima_s.append(bound(max(lengths_s)))
    columns = {
        "first at": format_times([periods[0].start_s for periods in by_state.values()]),
        "times": [format_number(len(periods)) for periods in by_state.values()],
        "in all": _format_lengths(totals_s),
        "longest": _format_lengths(maxima_s),
    }
    return Table(
        title=title,
        columns=["", *columns],
        rows=[
            Row([f"{get_system_name(system)}: {state}", *cells])
            for (system, state), *cells in zip(by_state, *columns.values(), strict=True)
        ],
        numeric=range(1, len(columns) + 1),
        is_indented=True,
        is_continuation=bool(answer.timeline.triggers),
    )


def _measure_s(start_s: float, end_s: float | None, duration_s: float) -> float:
    return AtLeast(duration_s - start_s) if end_s is None else end_s - start_s


def _format_lengths(lengths_s: Sequence[float]) -> list[str]:
    """Format a column of durations. That of an instant is blank."""
    return [text if length_s else "" for text, length_s in zip(format_times(lengths_s), lengths_s, strict=True)]


def _tabulate_decisions(answer: Answer, scope: str) -> Table:
    timed = [(decision.start_s, decision) for decision in answer.decisions if decision.start_s is not None]
    timed.sort(key=lambda entry: entry[0])
    columns = {"at": format_times([round(start_s, 3) for start_s, _ in timed])}
    lengths_s = [_measure_s(start_s, decision.end_s, answer.duration_s) for start_s, decision in timed]
    if any(lengths_s):
        columns["for"] = _format_lengths(lengths_s)
    return Table(
        title=f"What the systems did{scope}:",
        columns=[*columns, "system", "event"],
        rows=[
            Row([*times, get_system_title(decision.subsystem), decision.text])
            for (_, decision), *times in zip(timed, *columns.values(), strict=True)
        ],
        numeric=range(len(columns)),
    )


def describe_other_decisions(answer: Answer, scope: str) -> Table:
    """Return the decisions that are not in the timeline, such as the plans of queries."""
    decisions = [decision for decision in answer.decisions if decision.start_s is None]
    return Table(
        title=f"Other decisions{scope}",
        columns=("", ""),
        rows=[Row((get_system_title(decision.subsystem), decision.text)) for decision in decisions],
        priority=Priority.DETAIL,
    )
