"""Adds to the facts of a run what the console says beyond them: its timeline, machines, and the causes of reruns.

A stored table keeps its rows, so ``feitian why`` knows each of its facts by the same name.
"""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from copy import copy

import numpy as np

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.reruns import (
    ATTEMPT_COLUMNS,
    RERUNS_STATE,
    Attempt,
    Rerun,
    explain_reruns,
    list_attempt_kinds,
)
from feitian_sim.experiments.answer.text import get_system_name
from feitian_sim.kernel.measures.tables import Column
from feitian_sim.kernel.names import join_names
from feitian_sim.report.console.leaders import Members
from feitian_sim.report.data.stored_run import StoredRun
from feitian_sim.report.sections.timeline import format_duration, list_rows

#: The kind under which the console lists the events of the report's timeline. No results folder has such a table.
TIMELINE_KIND = "timeline.event"
#: A column that is searched but not shown: the words under which the timeline has a fact. Such a fact is notable.
TIMELINE_WORDS = "timeline words"
#: Another that is not shown: when an event of the timeline ends.
TIMELINE_END = "timeline end"


def annotate_run(run: StoredRun, answer: Answer) -> StoredRun:
    """Return a copy of a run with the added columns, and with the timeline of ``answer`` as a table."""
    members = Members(run)
    # The console of a run without Fuxi does not import it.
    reruns = explain_reruns(run.tables) if any(kind.startswith("fuxi.") for kind in run.facts) else {}
    annotated = copy(run)
    annotated.facts = {kind: _add_machines(kind, columns, members) for kind, columns in run.facts.items()}
    for kind in list_attempt_kinds() if reruns else ():
        if kind in run.facts:
            annotated.facts[kind] = _add_reruns(run.facts[kind], reruns)
    annotated.facts[TIMELINE_KIND] = _tabulate_timeline(answer, list(reruns.values()))
    return annotated


def _create_texts(texts: Iterable[str]) -> Column:
    return np.array(list(texts), dtype=object)


def _insert_before(columns: Mapping[str, Column], name: str, added: Mapping[str, Column]) -> dict[str, Column]:
    items = list(columns.items())
    place = list(columns).index(name)
    return dict([*items[:place], *added.items(), *items[place:]])


def _add_machines(kind: str, columns: dict[str, Column], members: Members) -> dict[str, Column]:
    """Name the machine of the member of a Paxos group or a database, in a table that does not."""
    if "member" not in columns or columns.keys() & {"machine", "host"}:
        return columns
    names = columns["member"].tolist()
    if kind.startswith("replog."):
        machines = map(members.locate_in_group, columns["group"].tolist(), names, strict=True)
    elif kind.startswith("rds."):
        machines = map(members.locate_in_database, names, columns["time_s"].tolist(), strict=True)
    else:
        return columns
    columns = _insert_before(columns, "member", {"machine": _create_texts(machines)})
    if kind == "replog.members_changed":
        columns["machines"] = _create_texts(
            join_names(filter(None, (members.locate_in_group(group, int(number)) for number in numbers.split(","))))
            for group, numbers in zip(columns["group"], columns["members"], strict=True)
        )
    return columns


def _add_reruns(columns: Mapping[str, Column], reruns: Mapping[Attempt, Rerun]) -> dict[str, Column]:
    found = [reruns.get(key) for key in zip(*(columns[name].tolist() for name in ATTEMPT_COLUMNS), strict=True)]
    for row in np.flatnonzero(columns.get("is_repeat", ())):
        found[row] = None
    words = f"{get_system_name('fuxi')} {RERUNS_STATE}"
    added = {
        "rerun_cause": _create_texts(rerun.cause if rerun else "" for rerun in found),
        "previous_machine": _create_texts(rerun.previous_machine if rerun else "" for rerun in found),
        TIMELINE_WORDS: _create_texts(words if rerun else "" for rerun in found),
    }
    return _insert_before(columns, "job", added)


def _tabulate_timeline(answer: Answer, reruns: list[Rerun]) -> dict[str, Column]:
    """Return each event of the timeline, also those that share a row there. A search for that row finds them all."""
    pairs = [(event, row) for row in list_rows(answer) for event in row.parts or [row]]
    pairs.sort(key=lambda pair: pair[0].start_s)
    events = [event for event, _ in pairs]
    # Periods of reruns do not overlap, and each starts with a rerun.
    starts_s = [event.start_s for event in events if event.text == RERUNS_STATE]
    causes: defaultdict[float, Counter[str]] = defaultdict(Counter)
    for rerun in reruns:
        if count := bisect_right(starts_s, round(rerun.start_s, 9)):
            causes[starts_s[count - 1]][rerun.cause] += 1
    counts = [causes[event.start_s].most_common() if event.text == RERUNS_STATE else [] for event in events]
    return {
        "time_s": np.array([event.start_s for event in events], dtype=np.float64),
        "source": _create_texts(event.source for event in events),
        "event": _create_texts(event.text for event in events),
        "duration": _create_texts(map(format_duration, events)),
        "cause": _create_texts(", ".join(f"{cause} ({count:,})" for cause, count in found) for found in counts),
        TIMELINE_END: np.array([event.start_s + event.duration_s for event in events], dtype=np.float64),
        TIMELINE_WORDS: _create_texts(row.text for _, row in pairs),
    }
