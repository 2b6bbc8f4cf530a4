"""Measures each load while it matters: a mean over a whole run equates a deep, short dip with a shallow, long one.

If every run has background work, such as a repair, loads are measured while their own run does it. Other incidents are
measured until the slowest variant has recovered, so that a shorter outage counts as an advantage. That includes the
outage of a service, even if a repair follows it.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from feitian_sim.experiments.answer.goals import Goal
from feitian_sim.experiments.answer.load_phases import IncidentPhase, Stage, divide_incident, measure_phases
from feitian_sim.experiments.answer.requests import WindowStats, collect_loads, window_stats
from feitian_sim.experiments.answer.timeline import incident_window, timeline
from feitian_sim.experiments.answer.withheld import COPY_TIMES, is_tail_withheld
from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.runs.run_folder import stored_tables
from feitian_sim.kernel.incident import Effect
from feitian_sim.kernel.metric import Tables
from feitian_sim.kernel.shortfall import find_shortfall
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.platform.requests import is_load_withheld

_BACKGROUND_STAGES = (Stage.REPAIR, Stage.DRAIN, Stage.REBALANCING, Stage.ROLLOUT)


@dataclass(frozen=True, slots=True)
class StoredRun:
    """A finished run of a comparison."""

    label: str
    record: RunRecord
    folder: Path
    scenario: Scenario

    def read_tables(self) -> Tables:
        """Open its facts. The columns that are read stay in memory as long as the result does."""
        summary = json.loads((self.folder / "summary.json").read_text(encoding="utf-8"))
        return stored_tables(self.folder, summary["duration_s"], summary["warmup_s"])


@dataclass(frozen=True, slots=True)
class Measurement:
    """A value of one run that no metric has."""

    goal: Goal
    unit: str
    value: float


@dataclass(slots=True)
class ClientResults:
    """What the loads of one run got. ``answered`` counts their requests in the whole run."""

    measurements: list[Measurement] = field(default_factory=list)
    answered: int = 0


def measure_clients(runs: Sequence[StoredRun], *, has_throughput: bool) -> list[ClientResults]:
    """Return the results of each run. The runs are those of all variants under one condition.

    ``has_throughput``: whether a compared metric gives the throughput over the whole run. It suffices for one load.
    """
    if not any(run.scenario.load for run in runs):
        return [ClientResults() for _ in runs]
    phases = [_list_phases(run) for run in runs]
    stages = [stage for stage in _BACKGROUND_STAGES if all(any(phase.name is stage for phase in own) for own in phases)]
    if Stage.REPAIR in stages and any(map(_has_outage, runs)):
        stages.remove(Stage.REPAIR)
    windows_s: dict[int, tuple[float, float]] = {}
    if all(phases) and not stages:
        for run in runs:
            tables = run.read_tables()
            own_s = incident_window(tables, timeline(tables, dict(_read_loads(run, tables, ())), run.scenario.used))
            if own_s is not None:
                start_s, end_s = windows_s.get(run.record.run, own_s)
                windows_s[run.record.run] = min(start_s, own_s[0]), max(end_s, own_s[1])
    return [
        _measure_run(run, own, stages, windows_s.get(run.record.run), has_throughput=has_throughput)
        for run, own in zip(runs, phases, strict=True)
    ]


def _list_phases(run: StoredRun) -> tuple[IncidentPhase, ...]:
    if find_shortfall(run.record.shortfalls, *COPY_TIMES):
        return ()
    tables = run.read_tables()
    return divide_incident(tables, timeline(tables, {}, run.scenario.used))


def _has_outage(run: StoredRun) -> bool:
    return any(link.effect is Effect.OUTAGE for link in timeline(run.read_tables(), {}, run.scenario.used))


def _read_loads(run: StoredRun, tables: Tables, cuts_s: Sequence[float]) -> Iterator[tuple[str, LoadRequests]]:
    lookup = FactLookup(run.folder)
    for name, _, requests in collect_loads(tables, [*lookup.request_kinds(), *lookup.binned()], cuts_s):
        yield name, requests


def _measure_run(
    run: StoredRun,
    phases: Sequence[IncidentPhase],
    stages: Sequence[Stage],
    window_s: tuple[float, float] | None,
    *,
    has_throughput: bool,
) -> ClientResults:
    tables = run.read_tables()
    loads = dict(zip(load_names(run.scenario.load), run.scenario.load, strict=True))
    cuts_s = window_s or [start_s for phase in phases for start_s, _ in phase.spans_s]
    results = ClientResults()
    for name, requests in _read_loads(run, tables, cuts_s):
        op = getattr(loads.get(name), "kind", "")
        if name not in loads or is_load_withheld(run.record.shortfalls, name, op):
            continue
        results.answered += requests.count(requests.answered)
        has_tail = not is_tail_withheld(run.record.shortfalls, op)
        if getattr(loads[name], "limit", None) == 1:
            results.measurements += _list_completion(name, window_stats(requests, tables.warmup_s, tables.duration_s))
        elif stages:
            for phase, stats in zip(phases, measure_phases(requests, phases), strict=True):
                is_declared = phase.name is Stage.REPAIR and f"pangu.repair_{op}_latency_s.p99" in run.record.metrics
                if phase.name in stages:
                    period = phase.name.name.lower()
                    results.measurements += _list_values(name, period, stats, with_tail=has_tail and not is_declared)
        elif window_s:
            stats = window_stats(requests, window_s[0], min(window_s[1], tables.duration_s))
            results.measurements += _list_values(name, "incident", stats, with_tail=has_tail)
        elif tables.are_closed([name]).any() and (len(loads) > 1 or not has_throughput):
            stats = window_stats(requests, tables.warmup_s, tables.duration_s)
            results.measurements += _list_values(name, "", stats, with_tail=False)
    return results


def _list_completion(load: str, stats: WindowStats | None) -> Iterator[Measurement]:
    """Yield the time of a load's only job or request, which has no meaningful rate or percentile, unless it failed."""
    if stats is not None and not stats.errors and (time_s := stats.latency("max_s")) is not None:
        yield Measurement(
            Goal(f"load.{load}.completion_s", f"completion time of {load}", "lower", "duration"), "s", time_s
        )


def _list_values(load: str, period: str, stats: WindowStats | None, *, with_tail: bool) -> Iterator[Measurement]:
    if stats is None:
        return
    prefix = f"load.{load}.{period}_" if period else f"load.{load}."
    subject = f"{load} during {period}" if period else load
    yield Measurement(
        Goal(f"{prefix}requests_per_s", f"throughput of {subject}", "higher", "rate"), "1/s", stats.rate_per_s
    )
    if with_tail and (p99_s := stats.latency("p99_s")) is not None:
        yield Measurement(Goal(f"{prefix}latency_s.p99", f"p99 of {subject}", "lower", "duration"), "s", p99_s)
