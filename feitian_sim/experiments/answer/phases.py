"""Derives recovery phases from a run's facts: when a fault started, was detected, was being repaired, and was over.

``fault`` is a fault's start. ``detected`` is when Pangu's master (or else Fuxi's) first noticed: a dead server, lost
replicas or a wrong checksum. ``repairing`` is the start of the first replica copy after that. ``restored`` is when no
chunk misses a replica any more. ``master back`` is the end of a master's recovery. Each fault starts a new sequence of
phases. A run with many faults has no phases; its recovery times are in the summary.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from feitian_sim.experiments.answer.triggers import fault_windows
from feitian_sim.kernel.metric import Floats, Tables
from feitian_sim.kernel.tables import Column
from feitian_sim.pangu.metrics.recovery import list_detections_s

#: A run with more faults than this has no phases.
_STORY_FAULTS = 4


@dataclass(frozen=True, slots=True)
class Phase:
    """A milestone in the recovery from a fault, such as its detection, and the time it was reached."""

    name: str
    time_s: float


def phases(run: Tables, duration_s: float) -> tuple[Phase, ...]:
    """Return each fault's recovery milestones in time order; empty if the run has no faults or too many."""
    starts = sorted({window.start_s for window in fault_windows(run, duration_s)})
    if not 0 < len(starts) <= _STORY_FAULTS:
        return ()
    ends = [*starts[1:], np.inf]
    return tuple(phase for span in zip(starts, ends, strict=True) for phase in _incident(run, *span))


def _incident(run: Tables, fault_s: float, until_s: float) -> list[Phase]:
    """Return the recovery phases after one fault, up to the next fault or until redundancy is restored."""
    restored_s = _restored_s(run, fault_s, until_s)
    over_s = until_s if restored_s is None else restored_s
    detected_s = _find_earliest_s(list_detections_s(run), fault_s, over_s)
    if detected_s is None:
        # Fuxi's detection counts only where Pangu noticed nothing: the repairs are Pangu's.
        detected_s = _first(run, ("fuxi.machine_lost",), "time_s", fault_s, over_s)
    # A clone that started earlier repairs something else, such as a failed write.
    known_s = fault_s if detected_s is None else detected_s
    times = {
        "fault": fault_s,
        "detected": detected_s,
        # The first masters become ready at time 0.
        "master back": _first(run, ("pangu.master_ready", "fuxi.master_ready"), "time_s", fault_s or 1e-9, until_s),
        "repairing": _first(run, ("pangu.repair",), "started_s", known_s, over_s),
        "restored": restored_s,
    }
    reported = [Phase(name, time_s) for name, time_s in times.items() if time_s is not None]
    return sorted(reported, key=lambda phase: phase.time_s)


def _restored_s(run: Tables, fault_s: float, until_s: float) -> float | None:
    """Return when the last repair or server return restored full redundancy; None if it was not restored."""
    steps = [run.column(kind, "time_s") for kind in ("pangu.repair", "pangu.server_returned")]
    ends = np.sort(np.concatenate(steps).astype(np.float64))
    ends = ends[(ends >= fault_s) & (ends < until_s)]
    missing = missing_over_time(run)
    if missing is None:
        return float(ends[-1]) if len(ends) else None
    times_s, chunks = missing
    within = (times_s >= fault_s) & (times_s < until_s)
    times_s, chunks = times_s[within], chunks[within]
    short = np.flatnonzero(chunks > 0)
    if not len(short) or short[-1] == len(times_s) - 1:
        return None
    last_s, whole_s = float(times_s[short[-1]]), float(times_s[short[-1] + 1])
    between = ends[(ends > last_s) & (ends <= whole_s)]
    return float(between[-1]) if len(between) else whole_s


def missing_over_time(run: Tables) -> tuple[Floats, Floats] | None:
    """Return the sample times, and the number of under-replicated chunks at each time."""
    columns = run.columns("pangu.redundancy")
    if not columns:
        return None
    times_s = np.unique(columns["time_s"].astype(np.float64))
    short = columns["missing"] > 0
    where = np.searchsorted(times_s, columns["time_s"][short])
    chunks = np.bincount(where, weights=columns["chunks"][short], minlength=len(times_s))
    return times_s, chunks.astype(np.float64)


def _first(run: Tables, kinds: Sequence[str], column: str, after_s: float, until_s: float) -> float | None:
    """Return the earliest time in ``column`` of these fact kinds, from ``after_s`` to ``until_s`` inclusive."""
    return _find_earliest_s(np.concatenate([run.column(kind, column) for kind in kinds]), after_s, until_s)


def _find_earliest_s(times_s: Column, after_s: float, until_s: float) -> float | None:
    within = times_s[(times_s >= after_s) & (times_s <= until_s)]
    return float(within.min()) if len(within) else None
