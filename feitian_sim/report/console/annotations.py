"""Adds to the facts of a run what the console says beyond them: its timeline, machines, and the causes of reruns.

A stored table keeps its rows, so ``feitian why`` knows each of its facts by the same name.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from contextlib import suppress
from copy import copy
from dataclasses import dataclass

import numpy as np

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.text import get_system_name
from feitian_sim.fuxi.job.attempts import RERUNS_STATE, mark_reruns, read_attempts
from feitian_sim.fuxi.job.facts import ATTEMPTS_PER_MASTER, InstanceAbandoned, InstanceEnded, InstanceOpen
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

#: The job, the task, the instance and the number of an attempt.
type _Attempt = tuple[str, str, int, int]
_ATTEMPT_COLUMNS = ("job", "task", "instance", "attempt")


@dataclass(frozen=True, slots=True, kw_only=True)
class _Rerun:
    start_s: float
    cause: str
    previous_machine: str


def annotate_run(run: StoredRun, answer: Answer) -> StoredRun:
    """Return a copy of a run with the added columns, and with the timeline of ``answer`` as a table."""
    members = Members(run)
    reruns = _explain_reruns(run)
    annotated = copy(run)
    annotated.facts = {kind: _add_machines(kind, columns, members) for kind, columns in run.facts.items()}
    for kind in (InstanceEnded.kind, InstanceAbandoned.kind, InstanceOpen.kind):
        if reruns and kind in run.facts:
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


def _explain_reruns(run: StoredRun) -> dict[_Attempt, _Rerun]:
    """Return the attempts that the timeline counts as reruns. The cause of each is how its predecessor ended."""
    attempts = {}
    # The tables of an older version may be without a column.
    with suppress(KeyError):
        attempts = read_attempts(run.tables)
    if not attempts or not (is_rerun := mark_reruns(attempts)).any():
        return {}
    keys: list[_Attempt] = list(zip(*(attempts[name].tolist() for name in _ATTEMPT_COLUMNS), strict=True))
    rerun_rows = np.flatnonzero(is_rerun).tolist()
    rows_by_instance: dict[tuple[str, str, int], list[int]] = {keys[row][:3]: [] for row in rerun_rows}
    for row, ((job, task, first, _), count) in enumerate(zip(keys, attempts["count"].tolist(), strict=True)):
        for instance in range(first, first + count):
            if (job, task, instance) in rows_by_instance:
                rows_by_instance[job, task, instance].append(row)
    reruns = {}
    for row in rerun_rows:
        number = keys[row][3]
        earlier = [other for other in rows_by_instance[keys[row][:3]] if keys[other][3] < number]
        # The loser of a race ends after the winner, but only the loss of the winner's result makes an instance run again.
        previous = max(earlier, key=lambda other: (attempts["reason"][other] != "raced", attempts["ended_s"][other]))
        if not attempts["ok"][previous]:
            cause = attempts["reason"][previous] or "no result"
        elif keys[previous][3] // ATTEMPTS_PER_MASTER == number // ATTEMPTS_PER_MASTER:
            cause = "output lost"
        else:
            cause = "output lost, or not in the snapshot of the restarted JobMaster"
        reruns[keys[row]] = _Rerun(
            start_s=float(attempts["started_s"][row]), cause=cause, previous_machine=attempts["machine"][previous]
        )
    return reruns


def _add_reruns(columns: Mapping[str, Column], reruns: Mapping[_Attempt, _Rerun]) -> dict[str, Column]:
    found = [reruns.get(key) for key in zip(*(columns[name].tolist() for name in _ATTEMPT_COLUMNS), strict=True)]
    for row in np.flatnonzero(columns.get("is_repeat", ())):
        found[row] = None
    words = f"{get_system_name('fuxi')} {RERUNS_STATE}"
    added = {
        "rerun_cause": _create_texts(rerun.cause if rerun else "" for rerun in found),
        "previous_machine": _create_texts(rerun.previous_machine if rerun else "" for rerun in found),
        TIMELINE_WORDS: _create_texts(words if rerun else "" for rerun in found),
    }
    return _insert_before(columns, "job", added)


def _tabulate_timeline(answer: Answer, reruns: list[_Rerun]) -> dict[str, Column]:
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
