"""The periods of Pangu in both models, from the sources of its metrics."""

from __future__ import annotations

from collections.abc import Iterator
from math import inf

import numpy as np

from feitian_sim.kernel.incident import Effect, Period, join_periods
from feitian_sim.kernel.metric import Column, Tables, list_failovers
from feitian_sim.pangu.facts import MasterReady, MasterStopped, ServerDead
from feitian_sim.pangu.metrics import recovery
from feitian_sim.pangu.metrics.moves import summarize_moves
from feitian_sim.pangu.move_facts import Misplaced


def list_periods(tables: Tables) -> Iterator[Period]:
    """Yield the periods of each state in order of time."""
    failovers = list_failovers(MasterStopped.kind, MasterReady.kind, tables, service="pangu.master")
    dead_s = tables.column(ServerDead.kind, "time_s")
    states = (
        ("no master", Effect.LEADERLESS, np.array(failovers)),
        ("replicas missing", Effect.AT_RISK, recovery.find_risk_periods_s(tables)),
        ("server declared dead", Effect.DETECTION, np.column_stack([dead_s, dead_s])),
        ("repair delay", Effect.REPAIR_DELAY, recovery.find_delay_periods_s(tables)),
        ("repair", Effect.REPAIR, recovery.find_copy_periods_s(tables)),
        ("replicas misplaced", Effect.MISPLACED, recovery.find_positive_s(tables, Misplaced.kind, "time_s", "chunks")),
        ("drain", Effect.DRAIN, _find_moves_s("drain", tables)),
        ("rebalancing", Effect.REBALANCING, _find_moves_s("balance", tables)),
    )
    for state, effect, periods_s in states:
        yield from join_periods("pangu", state, effect, map(tuple, periods_s.tolist()))


def _find_moves_s(reason: str, tables: Tables) -> Column:
    summary = summarize_moves(reason, tables)
    if summary is None:
        return np.zeros((0, 2))
    periods_s = np.array(summary.periods_s)
    if not summary.is_finished:
        periods_s[-1, 1] = inf
    return periods_s
