"""The periods of Fuxi in both models, from the sources of its metrics."""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.fuxi.facts import MachineLost, MasterReady, MasterStopped
from feitian_sim.fuxi.job.attempts import mark_reruns, read_attempts
from feitian_sim.fuxi.ports import MASTER_ROLE
from feitian_sim.kernel.measures.incident import Effect, Period, join_periods
from feitian_sim.kernel.measures.intervals import Interval
from feitian_sim.kernel.measures.metric import Tables, list_failovers


def list_periods(tables: Tables) -> Iterator[Period]:
    """Yield the periods of each state in order of time."""
    failovers = list_failovers(MasterStopped.kind, MasterReady.kind, tables, service=MASTER_ROLE)
    yield from join_periods("fuxi", "no master", Effect.LEADERLESS, failovers)
    lost_s = tables.column(MachineLost.kind, "time_s")
    yield from join_periods("fuxi", "machine declared lost", Effect.DETECTION, zip(lost_s, lost_s, strict=True))
    yield from join_periods("fuxi", "task reruns", Effect.RECOVERY, _list_reruns(tables))


def _list_reruns(tables: Tables) -> Iterator[Interval]:
    """Yield the attempts that ``fuxi.reruns_count`` counts."""
    if attempts := read_attempts(tables):
        is_rerun = mark_reruns(attempts)
        yield from zip(attempts["started_s"][is_rerun].tolist(), attempts["ended_s"][is_rerun].tolist(), strict=True)
