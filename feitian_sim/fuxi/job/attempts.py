"""The attempts of task instances, whichever JobMaster started them: the source of metrics and periods.

Each attempt has one fact: ``fuxi.instance_ended`` without ``is_repeat``, ``fuxi.instance_abandoned`` or
``fuxi.instance_open``.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

import numpy as np

from feitian_sim.fuxi.job.effects import Piece
from feitian_sim.fuxi.job.facts import InstanceAbandoned, InstanceEnded, InstanceOpen
from feitian_sim.kernel.measures.metric import Column, Tables, select_rows

#: The columns that all three facts have.
_COMMON = ("job", "task", "instance", "attempt", "machine", "started_s", "backup", "count")


@dataclass(slots=True)
class AttemptHistory:
    """What the recorders of one job's JobMasters share. The simulated software never reads it."""

    #: The attempts that have their fact.
    reported: set[Piece] = field(default_factory=set)
    #: The attempts that started as backups.
    backups: set[Piece] = field(default_factory=set)
    #: The attempts that a JobMaster left behind. Each is abandoned, unless its end is reported before that of the job.
    left_behind: dict[Piece, InstanceAbandoned] = field(default_factory=dict)


def read_attempts(tables: Tables) -> dict[str, Column]:
    """Return the attempts of a run as columns; no columns if there was no attempt.

    The columns are ``job``, ``task``, ``instance``, ``attempt``, ``machine``, ``started_s``, ``backup``, ``count``,
    ``ok``, ``failed`` and ``reason`` as in ``fuxi.instance_ended``, and ``ended_s``, which is infinite for an attempt
    that still runs at the end of the run.
    """
    parts: list[Mapping[str, Column]] = []
    if ended := select_rows(tables.columns(InstanceEnded.kind), is_repeat=False):
        parts.append({**ended, "ended_s": ended["time_s"]})
    if abandoned := tables.columns(InstanceAbandoned.kind):
        parts.append({**abandoned, "ok": np.zeros_like(abandoned["backup"])})
    if running := tables.columns(InstanceOpen.kind):
        never = np.zeros_like(running["backup"])
        reasons = np.full(len(never), "", dtype=object)
        parts.append({**running, "ok": never, "failed": never, "reason": reasons, "ended_s": np.full(len(never), np.inf)})
    names = (*_COMMON, "ok", "failed", "reason", "ended_s") if parts else ()
    return {name: np.concatenate([part[name] for part in parts]) for name in names}


def mark_reruns(attempts: Mapping[str, Column]) -> Column:
    """Return for each row of :func:`read_attempts` whether it is no backup, and its instance had an earlier attempt."""
    is_rerun = np.zeros(len(attempts["attempt"]), dtype=np.bool_)
    # Only first attempts share a row. The numbers have gaps: each JobMaster has a range of its own.
    later = np.flatnonzero((attempts["attempt"] > 1) & ~attempts["backup"])
    if not len(later):
        return is_rerun
    columns = [attempts[name] for name in ("job", "task", "instance", "attempt", "count")]
    first: dict[tuple[str, str, int], int] = {}
    tasks = set(zip(attempts["job"][later].tolist(), attempts["task"][later].tolist(), strict=True))
    for job, task, start, attempt, count in zip(*(column.tolist() for column in columns), strict=True):
        if (job, task) in tasks:
            for instance in range(start, start + count):
                first[job, task, instance] = min(attempt, first.get((job, task, instance), attempt))
    for row in later.tolist():
        job, task, instance, attempt, _ = (column[row] for column in columns)
        is_rerun[row] = first[job, task, instance] < attempt
    return is_rerun
