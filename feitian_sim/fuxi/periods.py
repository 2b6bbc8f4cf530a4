"""The periods of Fuxi in both models, from the sources of its metrics."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

import numpy as np

from feitian_sim.fuxi.facts import MachineLost, MasterReady, MasterStopped
from feitian_sim.fuxi.job.facts import ATTEMPTS_PER_MASTER, InstanceEnded, InstanceOpen
from feitian_sim.fuxi.ports import MASTER_ROLE
from feitian_sim.kernel.measures.incident import Effect, Period, join_periods
from feitian_sim.kernel.measures.intervals import Interval
from feitian_sim.kernel.measures.metric import Column, Tables, list_failovers, rows


def list_periods(tables: Tables) -> Iterator[Period]:
    """Yield the periods of each state in order of time."""
    failovers = list_failovers(MasterStopped.kind, MasterReady.kind, tables, service=MASTER_ROLE)
    yield from join_periods("fuxi", "no master", Effect.LEADERLESS, failovers)
    lost_s = tables.column(MachineLost.kind, "time_s")
    yield from join_periods("fuxi", "machine declared lost", Effect.DETECTION, zip(lost_s, lost_s, strict=True))
    yield from join_periods("fuxi", "reruns", Effect.RECOVERY, _list_reruns(tables))


def _list_reruns(tables: Tables) -> Iterator[Interval]:
    """Yield the attempts after the first of each instance. Backups are left out, as in ``fuxi.reruns_count``."""
    interrupted = rows(tables.columns(InstanceEnded.kind), ok=False)
    for kind in (InstanceEnded.kind, InstanceOpen.kind):
        if attempts := tables.columns(kind):
            is_rerun = _is_retry(attempts, interrupted) & ~attempts["backup"]
            starts_s = attempts["started_s"][is_rerun]
            ends_s = attempts["time_s"][is_rerun] if kind == InstanceEnded.kind else np.full(len(starts_s), np.inf)
            yield from zip(starts_s.tolist(), ends_s.tolist(), strict=True)


def _is_retry(attempts: Mapping[str, Column], interrupted: Mapping[str, Column]) -> Column:
    """For each attempt, whether its instance had an earlier one. A new JobMaster starts a new range of numbers."""

    def identify(table: Mapping[str, Column], chosen: Column | slice) -> Iterator[tuple[str, str, int]]:
        return zip(table["job"][chosen], table["task"][chosen], table["instance"][chosen], strict=True)

    numbers = attempts["attempt"]
    is_retry: Column = numbers % ATTEMPTS_PER_MASTER != 1
    if interrupted:
        first_interrupted: dict[tuple[str, str, int], int] = {}
        for instance, number in zip(identify(interrupted, slice(None)), interrupted["attempt"], strict=True):
            first_interrupted.setdefault(instance, number)
        of_later_masters = np.flatnonzero(~is_retry & (numbers > 1))
        for row, instance in zip(of_later_masters, identify(attempts, of_later_masters), strict=True):
            is_retry[row] = first_interrupted.get(instance, numbers[row]) < numbers[row]
    return is_retry
