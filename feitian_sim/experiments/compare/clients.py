"""Measures each load while it matters: a mean over a whole run equates a deep, short dip with a shallow, long one.

There are two fixed groups of segments: all from the first trigger on, and those of a run's own repair, drain, rebalancing
or rollout. Single segments are never paired, since cuts differ between runs. Outages are compared by their total time.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from math import fsum, inf
from pathlib import Path

from feitian_sim.experiments.answer.goals import Goal
from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.answer.loads import withhold_copy_times
from feitian_sim.experiments.answer.requests import collect_loads
from feitian_sim.experiments.answer.text import get_system_name
from feitian_sim.experiments.answer.withheld import is_tail_withheld
from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.runs.run_folder import stored_tables
from feitian_sim.kernel.measures.incident import Effect, Period, Segment, Timeline, Trigger
from feitian_sim.kernel.measures.metric import AtLeast, Tables
from feitian_sim.runtime.segment_stats import WindowStats, measure
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.platform.requests import is_load_withheld

#: The background work during which loads are measured.
_WORK = (Effect.REPAIR, Effect.DRAIN, Effect.REBALANCING, Effect.ROLLOUT)
_DURING_WORK = re.compile(rf"\.({'|'.join(_WORK)})_(requests_per_s|\w*latency_s\.\w+)$")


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


def measure_clients(runs: Sequence[StoredRun], *, has_throughput: bool) -> list[list[Measurement]]:
    """Return what the loads got in each run. The runs are those of all variants under one condition.

    ``has_throughput``: whether a compared metric gives the throughput over the whole run. It suffices for one load.
    """
    timelines = [_read_timeline(run) for run in runs]
    has_equal_lengths = len({run.read_tables().duration_s for run in runs}) == 1
    has_triggers = all(timeline.triggers for timeline in timelines)
    outages = dict.fromkeys(
        (period.system, period.state)
        for timeline in timelines
        for period in timeline.periods
        if period.effect in (Effect.OUTAGE, Effect.LEADERLESS)
    )
    all_results = []
    for run, timeline in zip(runs, timelines, strict=True):
        needs_overall_rate = not has_triggers and (len(run.scenario.load) > 1 or not has_throughput)
        results = _measure_run(run, timeline, has_equal_lengths=has_equal_lengths, needs_overall_rate=needs_overall_rate)
        all_results.append([*(_measure_outage(run, timeline, system, state) for system, state in outages), *results])
    return all_results


def name_duration(metric: str) -> str | None:
    """Return the name of the duration of the work during which a value was measured; None for any other value."""
    match = _DURING_WORK.search(metric)
    return f"incident.{match[1]}_s" if match else None


def _read_timeline(run: StoredRun) -> Timeline:
    tables = run.read_tables()
    timeline = build_timeline(tables, run.scenario.used, run.scenario.cluster.disk_descriptions)
    return withhold_copy_times(timeline, tables, run.record.shortfalls)


def _measure_outage(run: StoredRun, timeline: Timeline, system: str, state: str) -> Measurement:
    periods = [period for period in timeline.periods if (period.system, period.state) == (system, state)]
    duration_s = run.read_tables().duration_s
    total_s = fsum((duration_s if period.end_s is None else period.end_s) - period.start_s for period in periods)
    name = re.sub(r"\W+", "_", f"{system} {state}".lower())
    goal = Goal(f"outage.{name}_s", f"{get_system_name(system)}: {state}, in all", "lower", "duration")
    return Measurement(goal, "s", AtLeast(total_s) if any(period.end_s is None for period in periods) else total_s)


def _list_causes(segment: Segment, work: Effect) -> list[Trigger | Period]:
    in_force: list[Trigger | Period] = [*segment.triggers, *segment.periods]
    return [cause for cause in in_force if cause.effect is work]


def _measure_run(
    run: StoredRun, timeline: Timeline, *, has_equal_lengths: bool, needs_overall_rate: bool
) -> list[Measurement]:
    results: list[Measurement] = []
    if not run.scenario.load:
        return results
    tables = run.read_tables()
    segments = timeline.segments
    whole_run = range(len(segments))
    trigger_s = min((trigger.start_s for trigger in timeline.triggers), default=inf)
    since_trigger = [index for index in whole_run if segments[index].start_s >= trigger_s]
    by_work = {
        work: indices
        for work in _WORK
        if (indices := [index for index in whole_run if _list_causes(segments[index], work)])
    }
    results += [_measure_work(timeline, work, indices) for work, indices in by_work.items()]
    loads = dict(zip(load_names(run.scenario.load), run.scenario.load, strict=True))
    lookup = FactLookup(run.folder)
    for name, _, requests in collect_loads(tables, [*lookup.request_kinds(), *lookup.binned()], timeline.cuts_s):
        op = getattr(loads.get(name), "kind", "")
        if name not in loads or is_load_withheld(run.record.shortfalls, name, op):
            continue
        if getattr(loads[name], "limit", None) == 1:
            results += _list_completion(name, *measure(requests, segments, [whole_run]))
            continue
        has_tail = not is_tail_withheld(run.record.shortfalls, op)
        has_overall_rate = needs_overall_rate and tables.are_closed([name]).any()
        groups = [whole_run if has_overall_rate else (), since_trigger, *by_work.values()]
        overall, since, *during = measure(requests, segments, groups)
        for work, stats in zip(by_work, during, strict=True):
            is_declared = f"pangu.{work}_{op}_latency_s.p99" in run.record.metrics
            subject = f"{name} during {work}"
            results += _list_values(f"{name}.{work}_", subject, stats, with_p99=has_tail and not is_declared)
        subject = f"{name} since the first trigger"
        results += _list_worst(f"{name}.incident_", subject, since)
        if has_equal_lengths:
            results += _list_values(f"{name}.incident_", subject, since, with_p99=has_tail)
        results += _list_values(f"{name}.", name, overall, with_p99=False)
    return results


def _measure_work(timeline: Timeline, work: Effect, indices: Sequence[int]) -> Measurement:
    """Return how long some background work took. It only qualifies other values, so it has no direction."""
    segments = [timeline.segments[index] for index in indices]
    total_s = fsum(segment.end_s - segment.start_s for segment in segments)
    is_open = any(cause.end_s is None for cause in _list_causes(segments[-1], work))
    goal = Goal(f"incident.{work}_s", f"duration of {work}", None, "duration")
    return Measurement(goal, "s", AtLeast(total_s) if is_open else total_s)


def _list_completion(load: str, stats: WindowStats | None) -> Iterator[Measurement]:
    """Yield the time of a load's only job or request, which has no meaningful rate or percentile, unless it failed."""
    if stats is not None and not stats.errors and (time_s := stats.latency("max_s")) is not None:
        yield Measurement(
            Goal(f"load.{load}.completion_s", f"completion time of {load}", "lower", "duration"), "s", time_s
        )


def _list_worst(prefix: str, subject: str, stats: WindowStats | None) -> Iterator[Measurement]:
    """Yield the values that a quiet end of the run does not dilute."""
    if stats is None:
        return
    yield Measurement(Goal(f"load.{prefix}failed_count", f"failures of {subject}", "lower", "failure"), "", stats.errors)
    if (max_s := stats.latency("max_s")) is not None:
        yield Measurement(Goal(f"load.{prefix}latency_s.max", f"slowest of {subject}", "lower", "duration"), "s", max_s)


def _list_values(prefix: str, subject: str, stats: WindowStats | None, *, with_p99: bool) -> Iterator[Measurement]:
    if stats is None:
        return
    yield Measurement(
        Goal(f"load.{prefix}requests_per_s", f"throughput of {subject}", "higher", "rate"), "1/s", stats.rate_per_s
    )
    if with_p99 and (p99_s := stats.latency("p99_s")) is not None:
        yield Measurement(Goal(f"load.{prefix}latency_s.p99", f"p99 of {subject}", "lower", "duration"), "s", p99_s)
