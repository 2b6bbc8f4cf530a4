"""The timeline in the report of a run: what each system did, in order of time."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from math import inf, isclose
from operator import attrgetter

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.text import get_system_title
from feitian_sim.experiments.answer.timeline import Link
from feitian_sim.kernel.incident import Effect
from feitian_sim.kernel.metric import AtLeast
from feitian_sim.kernel.number_format import format_row, format_seconds
from feitian_sim.report.model import Priority, Row, Section, Table, Text

#: Times within this share of each other look the same in three digits.
SAME_TIME = 0.005


@dataclass(frozen=True, slots=True)
class _Entry:
    system: str
    event: str
    start_s: float
    end_s: float | None
    metrics: tuple[str, ...] = ()


def describe_timeline(answer: Answer, duration_s: float, *, scope: str = "", stated: Collection[str] = ()) -> Section:
    """Return the trigger, its effects and the decisions of the systems.

    ``scope`` is `` in run 0`` or empty. An effect is left out if the values that it stands for are ``stated`` already.
    """
    title = f"What the systems did{scope}:"
    origin_s = 0.0
    if answer.timeline:
        origin_s = answer.timeline[0].start_s
        title = f"At {format_seconds(origin_s)}{scope}, {answer.timeline[0].event}."
    effects = [
        link for link in answer.timeline[1:] if not link.metrics or any(name not in stated for name in link.metrics)
    ]
    entries = _list_entries(effects, origin_s)
    for decision in answer.decisions:
        if decision.start_s is not None:
            entries.append(_Entry(get_system_title(decision.subsystem), decision.text, decision.start_s, decision.end_s))
    if not entries:
        return Text(sentences=[title] if answer.timeline else [])
    entries.sort(key=attrgetter("start_s"))
    if entries[0].start_s < origin_s:
        origin_s = 0.0
    digits = 1 if entries[-1].start_s - origin_s >= 1 else 3
    columns = {
        "after" if origin_s else "at": format_row([round(entry.start_s - origin_s, digits) for entry in entries], "s")
    }
    lengths_s = [
        AtLeast(duration_s - entry.start_s) if entry.end_s is None else entry.end_s - entry.start_s for entry in entries
    ]
    if any(lengths_s):
        columns["for"] = [
            text if length_s else "" for text, length_s in zip(format_row(lengths_s, "s"), lengths_s, strict=True)
        ]
    return Table(
        title=title,
        columns=[*columns, "system", "event"],
        rows=[
            Row([*times, entry.system, entry.event], entry.metrics)
            for entry, *times in zip(entries, *columns.values(), strict=True)
        ],
        numeric=range(len(columns)),
        legend="A time with > had not ended when the run did." if any(entry.end_s is None for entry in entries) else "",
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


def _list_entries(links: Sequence[Link], origin_s: float) -> list[_Entry]:
    """Return an entry for each link. A detection stands at its end, and shares the entry of an immediate reaction."""
    entries: list[_Entry] = []
    # The index of each layer's latest detection that has no reaction yet.
    detections: dict[str, int] = {}
    for link in links:
        system = f'Load "{link.load}"' if link.load else get_system_title(link.layer)
        entry = _Entry(system, link.event, link.start_s, link.end_s, link.metrics)
        index = detections.get(link.layer)
        if link.effect is Effect.DETECTION and link.end_s is not None:
            detections[link.layer] = len(entries)
            delay = f" {format_seconds(link.end_s - link.start_s)} after its fault" if link.start_s > origin_s else ""
            entries.append(replace(entry, start_s=link.end_s, event=link.event + delay))
        elif (
            index is not None
            and isclose(entries[index].start_s - origin_s, link.start_s - origin_s, rel_tol=SAME_TIME)
            and not _spans_detection(link, links)
        ):
            entries[index] = replace(entry, event=f"{entries[index].event}, and {link.event}")
            del detections[link.layer]
        else:
            entries.append(entry)
    return entries


def _spans_detection(link: Link, links: Sequence[Link]) -> bool:
    """Whether the layer of a reaction detects another fault meanwhile, so that it reacts to both."""
    detections_s = [
        other.end_s or inf for other in links if other.layer == link.layer and other.effect is Effect.DETECTION
    ]
    return any(link.start_s < time_s < (link.end_s or inf) for time_s in detections_s[1:])
