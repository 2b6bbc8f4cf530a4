"""Metrics of the replicated logs of Nuwa and of the Pangu masters."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.metric import Measured, Metric, Tables, lasted


def elections(tables: Tables) -> Measured:
    """Count the leader elections, excluding the first election of each log."""
    groups = tables.column("replog.leader_elected", "group").astype(str)
    return float(len(groups) - len(np.unique(groups)))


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
