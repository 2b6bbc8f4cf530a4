"""Selects the facts that the console page includes, and marks their importance.

A page includes all facts of a run if they fit. Otherwise rare kinds are kept in full, and each frequent kind is reduced
to its failures, its facts of the timeline, its slowest requests and an evenly spaced sample of the rest. Views and plots
are always computed from all facts.
"""

import re
from collections.abc import Mapping
from typing import Any

import numpy as np

from feitian_sim.kernel.measures.tables import Column
from feitian_sim.report.console.annotations import TIMELINE_END, TIMELINE_KIND, TIMELINE_WORDS
from feitian_sim.report.console.packing import Packed, Packer
from feitian_sim.report.data.machine_views import Ints
from feitian_sim.report.data.stored_run import StoredRun, flag_failed_facts, is_routine

#: Kinds of facts that always indicate trouble.
_TROUBLE = re.compile(
    r"faults\.started|shennong\.alarm_fired|pangu\.(wrong_bytes|corruption_found)|hardware\.out_of_memory"
    r"|.*_(lost|crashed|failed|dead|damaged|unavailable|expired|rejected|down|offline|absent|stopped|disabled|blocked)"
)
#: Fields that are instants, and not durations.
_INSTANTS = ("start_s", "started_s", "queued_s", "since_s", "fired_s", "arrived_s", "finish_s", "written_s")
#: The share of the facts of a thinned kind that is kept for its slowest requests.
_SLOWEST_RATIO = 0.1


def select_rows_between(run: StoredRun, from_s: float, to_s: float) -> dict[str, Ints]:
    """Return the row indices of the facts from ``from_s`` to ``to_s`` inclusive, for each fact kind found."""
    rows_by_kind = {
        kind: np.flatnonzero((columns["time_s"] >= from_s) & (columns["time_s"] <= to_s))
        for kind, columns in run.facts.items()
    }
    return {kind: rows for kind, rows in rows_by_kind.items() if len(rows)}


def downsample_facts(run: StoredRun, rows: Mapping[str, Ints], maximum: int) -> dict[str, Ints]:
    """Downsample to ``maximum`` rows, split equally among fact kinds; unused shares go to the other kinds."""
    kept = {}
    for place, kind in enumerate(sorted(rows, key=lambda kind: len(rows[kind]))):
        kept[kind] = _choose_rows(run.facts[kind], rows[kind], max(1, maximum // (len(rows) - place)))
        maximum -= len(kept[kind])
    return {kind: kept[kind] for kind in rows}


def _choose_rows(columns: Mapping[str, Column], rows: Ints, count: int) -> Ints:
    if len(rows) <= count:
        return rows
    is_kept = np.zeros(len(rows), dtype=np.bool_)
    is_notable = flag_failed_facts(columns) | (columns.get(TIMELINE_WORDS, "") != "")
    is_kept[_sample_evenly(np.flatnonzero(is_notable[rows]), count // 2)] = True
    slowest = int(count * _SLOWEST_RATIO)
    if "start_s" in columns and slowest:
        is_kept[np.argpartition(columns["start_s"][rows] - columns["time_s"][rows], slowest)[:slowest]] = True
    is_kept[_sample_evenly(np.flatnonzero(~is_kept), count - int(is_kept.sum()))] = True
    return rows[is_kept]


def _sample_evenly(places: Ints, count: int) -> Ints:
    return places if len(places) <= count else places[np.linspace(0, len(places) - 1, count).astype(np.int64)]


def pack_facts(run: StoredRun, rows: Mapping[str, Ints], packer: Packer) -> dict[str, Any]:
    """Pack ``rows`` for the page: the time and kind of each fact in time order, and one table per kind."""
    times_s = np.concatenate([np.zeros(0), *(run.facts[kind]["time_s"][chosen] for kind, chosen in rows.items())])
    kinds = np.repeat(np.arange(len(rows)), [len(chosen) for chosen in rows.values()])
    # At equal times faults come first, then hardware facts, so that causes precede their effects. The timeline is last.
    parts = {"faults": 0, "hardware": 1}
    ranks = np.array([parts.get(kind.partition(".")[0], 2) + (kind == TIMELINE_KIND) for kind in rows], dtype=np.int64)
    order = np.lexsort((ranks[kinds], times_s))
    return {
        "times": packer.pack_seconds(times_s[order]),
        "order": packer.pack_integers(kinds[order]),
        "kinds": [_pack_table(run, kind, chosen, packer) for kind, chosen in rows.items()],
    }


def _pack_table(run: StoredRun, kind: str, rows: Ints, packer: Packer) -> dict[str, Any]:
    columns = run.facts[kind]
    times_s = columns["time_s"][rows]
    loads = [requests.load for requests in run.requests if requests.kind == kind]
    return {
        "name": kind,
        "loads": loads,
        "isTimeline": kind == TIMELINE_KIND,
        "isRoutine": is_routine(run, kind),
        "rows": packer.pack_integers(rows),
        "trouble": packer.pack_integers(_is_trouble(kind, columns)[rows]),
        "fields": [
            {"name": name, **_pack_field(name, column[rows], times_s, packer)}
            for name, column in columns.items()
            if name != "time_s"
        ],
    }


def _is_trouble(kind: str, columns: Mapping[str, Column]) -> Column:
    if kind == "nuwa.session_lost" and "reason" in columns:
        # A session that its client has closed is no loss.
        return np.asarray(columns["reason"] != "closed")
    return np.asarray(flag_failed_facts(columns) | bool(_TROUBLE.fullmatch(kind)))


def _pack_field(name: str, values: Column, times_s: Column, packer: Packer) -> Packed:
    if name in _INSTANTS and values.dtype.kind == "f":
        # Stored as the time before the fact, which is a smaller number than the timestamp.
        return packer.pack_seconds(times_s - values) | {"before": True}
    if name == TIMELINE_END:
        return packer.pack_seconds(values) | {"isHidden": True}
    return packer.pack_column(values) | ({"isHidden": True} if name == TIMELINE_WORDS else {})
