"""The periods of Pangu in both models, from the sources of its metrics."""

from collections.abc import Iterator
from math import inf

import numpy as np

from feitian_sim.kernel.measures.incident import Effect, Period, find_first_cut_s, join_periods
from feitian_sim.kernel.measures.metric import Column, Floats, Tables
from feitian_sim.kernel.measures.request_bins import with_bins
from feitian_sim.pangu.facts.core import ServerDead
from feitian_sim.pangu.facts.moves import Misplaced
from feitian_sim.pangu.metrics import recovery
from feitian_sim.pangu.metrics.moves import summarize_moves
from feitian_sim.runtime.leaderless import Leadership
from feitian_sim.runtime.segment_stats import attribute_times_s
from feitian_sim.runtime.trigger_times import list_trigger_starts_s

LEADERSHIP = Leadership(
    system="pangu",
    title="Pangu",
    noun="master",
    services=("pangu.master",),
    group="pangu.masters",
    term_facts=("pangu.master_stopped", "pangu.master_ready"),
)


def list_periods(tables: Tables) -> Iterator[Period]:
    """Yield the periods of each state in order of time."""
    yield from LEADERSHIP.list_periods(tables)
    dead_s = tables.read_column(ServerDead.kind, "time_s")
    states = (
        ("chunks degraded", Effect.AT_RISK, recovery.find_risk_periods_s(tables)),
        ("server declared dead", Effect.DETECTION, np.column_stack([dead_s, dead_s])),
        ("repair delay", Effect.REPAIR_DELAY, recovery.find_delay_periods_s(tables)),
        ("repair", Effect.REPAIR, recovery.find_copy_periods_s(tables)),
        ("replicas misplaced", Effect.MISPLACED, recovery.find_positive_s(tables, Misplaced.kind, "time_s", "chunks")),
        ("drain", Effect.DRAIN, _find_moves_s("drain", tables)),
        ("rebalancing", Effect.REBALANCING, _find_moves_s("balance", tables)),
    )
    for state, effect, periods_s in states:
        # Without a master, a repair is due only from the end of the run.
        intervals = [(start_s, end_s) for start_s, end_s in periods_s.tolist() if start_s < tables.duration_s]
        yield from join_periods("pangu", state, effect, intervals)


class RepairRequests:
    """Selects the requests whose latencies belong to a repair, by the rule of the table of segments."""

    def __init__(self, tables: Tables) -> None:
        self.periods_s = recovery.find_copy_periods_s(tables)
        self._trigger_starts_s = list_trigger_starts_s(tables)
        first_s = find_first_cut_s(self._trigger_starts_s, tables.warmup_s)
        cuts_s = np.append(self.periods_s, self._trigger_starts_s)
        #: The facts with histograms as rows, and with the warm-up of the segments.
        self.tables = with_bins(Tables(tables.columns, duration_s=tables.duration_s, warmup_s=first_s), cuts_s)

    def is_included(self, start_s: Floats, end_s: Floats) -> Column:
        """Return a mask of the requests that belong to a repair."""
        times_s = np.maximum(attribute_times_s(start_s, end_s, self._trigger_starts_s), self.tables.warmup_s)
        is_within: Column = np.searchsorted(self.periods_s.ravel(), times_s, side="right") % 2 == 1
        return is_within


def _find_moves_s(reason: str, tables: Tables) -> Column:
    summary = summarize_moves(reason, tables)
    if summary is None:
        return np.zeros((0, 2))
    periods_s = np.array(summary.periods_s)
    if not summary.is_finished:
        periods_s[-1, 1] = inf
    return periods_s
