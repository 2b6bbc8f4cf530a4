"""Metrics of the replicated logs of Nuwa and of the Pangu masters."""

from __future__ import annotations

import math

import numpy as np

from feitian_sim.kernel.measures.intervals import Interval
from feitian_sim.kernel.measures.metric import Measured, Metric, Tables, lasted, rows


def elections(tables: Tables) -> Measured:
    """Count the leader elections, excluding the first election of each log."""
    groups = tables.column("replog.leader_elected", "group").astype(str)
    return float(len(groups) - len(np.unique(groups)))


def list_leaderless(tables: Tables, group: str) -> list[Interval]:
    """Return the intervals that ``replog.leaderless_s`` measures, of one log."""
    ended = rows(tables.columns("replog.leader_absent"), group=group)
    unfinished = rows(tables.columns("run.unfinished"), ends_as="replog.leader_absent", what=group)
    intervals = list(zip(ended.get("start_s", ()), ended.get("time_s", ()), strict=True))
    return intervals + [(start_s, math.inf) for start_s in unfinished.get("start_s", ())]


METRICS: tuple[Metric, ...] = (
    Metric(
        "replog.elections_count",
        "",
        "Leaders elected after the first, over all replicated logs (replog.leader_elected).",
        elections,
        label="Paxos leader changes",
        category="failure",
        better="lower",
    ),
    Metric(
        "replog.leaderless_s",
        "s",
        "Each time that a replicated log had no working leader: from when its leader died, was deposed, was paused or "
        "lost its majority until a leader works again (replog.leader_absent). The time until the first election is left "
        "out. A log without a leader at the end of the run counts with the time until then.",
        lasted("replog.leader_absent"),
        label="Paxos group without a leader",
        category="failure",
        better="lower",
        headline=("max",),
        statistics=True,
    ),
)
