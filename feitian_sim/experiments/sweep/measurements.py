"""Measures from the facts of a study's runs what no metric has: what occurred, and what each workload got meanwhile.

A mean over a whole run equates a deep, short dip with a shallow, long one. So each workload is also measured during
the run's own repair, drain, rebalancing or rollout. Single phases are never paired, since they differ between runs.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from math import fsum, inf
from pathlib import Path

from feitian_sim.experiments.answer.goals import Goal
from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.answer.loads import list_table_workloads, withhold_copy_times
from feitian_sim.experiments.answer.requests import create_request_finder
from feitian_sim.experiments.answer.text import get_system_name
from feitian_sim.experiments.answer.withheld import COPY_TIMES
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.runs.run_folder import open_run
from feitian_sim.kernel.measures.incident import Effect, Period, Segment, Timeline, Trigger
from feitian_sim.kernel.measures.metric import AtLeast, Category, Direction, Tables
from feitian_sim.kernel.measures.shortfall import find_shortfall
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.runtime.segment_stats import WindowStats, measure
from feitian_sim.runtime.workload_metrics import LATENCY, REQUESTS, format_name
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.subsystems import SUBSYSTEMS

#: The title of the rows that count faults and operations, and that add up the periods of the systems.
TIMELINE_TITLE = "Timeline"
#: The background work during which workloads are measured, with its label in the timeline.
_WORK = frozendict(
    {
        Effect.REPAIR: "Pangu: repair of chunks",
        Effect.DRAIN: "Pangu: drain",
        Effect.REBALANCING: "Pangu: rebalancing",
        Effect.ROLLOUT: "Rollout",
    }
)


@dataclass(frozen=True, slots=True, kw_only=True)
class StoredRun:
    """A finished run of a variant."""

    #: The label of its variant.
    label: str
    record: RunRecord
    folder: Path
    #: None if the stored scenario needs ``--trust``, or no longer loads.
    loaded: Loaded | None
    #: The name of the condition of its variant; empty without conditions.
    condition: str = ""

    def read_tables(self) -> Tables:
        """Open its facts. The columns that are read stay in memory as long as the result does."""
        return open_run(self.folder)


@dataclass(frozen=True, slots=True, kw_only=True)
class Quantity:
    """A value that no metric declares, and its place in the table of variants."""

    goal: Goal
    unit: str
    #: The title of its group of rows; empty if the table leaves it out.
    group: str = ""
    #: Its label under that title.
    label: str = ""
    #: Whether it counts requests, and so is an estimate if requests were sampled.
    counts_requests: bool = False
    #: The name of the subsystem whose state it measures, or empty.
    system: str = ""


@dataclass(frozen=True, slots=True)
class Measurements:
    """What was measured in the runs of a study."""

    #: By name, in the order of the table.
    quantities: Mapping[str, Quantity]
    #: In base units, by the label of the variant, the number of the run and the name of the quantity.
    values: Mapping[str, Mapping[int, Mapping[str, float]]]


@dataclass(frozen=True, slots=True)
class _Measurement:
    quantity: Quantity
    #: None if the run has nothing to measure, or withholds the value.
    value: float | None
    is_withheld: bool = False


def measure_runs(runs: Sequence[StoredRun]) -> Measurements:
    """Return what occurred in each run, and what its workloads got.

    A value that one run withholds is left out of all runs of the variant, since a mean of the rest is biased.
    """
    quantities: dict[str, Quantity] = {}
    values: dict[str, dict[int, dict[str, float]]] = {}
    withheld: list[tuple[str, str]] = []
    durations_s = {(run.condition, run.read_tables().duration_s) for run in runs}
    duration_counts = Counter(condition for condition, _ in durations_s)
    for run in runs:
        own = values.setdefault(run.label, {}).setdefault(run.record.run, {})
        for measurement in _measure_run(run, has_equal_lengths=duration_counts[run.condition] == 1):
            name = measurement.quantity.goal.metric
            quantities.setdefault(name, measurement.quantity)
            if measurement.is_withheld:
                withheld.append((run.label, name))
            elif measurement.value is not None:
                own[name] = measurement.value
    for run in runs:
        # A fault or a state that did not occur in a run counts as zero, unless the timeline of the run is incomplete.
        is_complete = find_shortfall(run.record.shortfalls, *COPY_TIMES) is None
        own = values[run.label][run.record.run]
        for name, quantity in quantities.items():
            if quantity.group != TIMELINE_TITLE or name in own:
                continue
            if not is_complete:
                withheld.append((run.label, name))
            else:
                own[name] = 0
    for label, name in withheld:
        for own in values[label].values():
            own.pop(name, None)
    groups = list(dict.fromkeys((TIMELINE_TITLE, *(quantity.group for quantity in quantities.values()))))
    ordered = sorted(quantities.items(), key=lambda item: groups.index(item[1].group))
    return Measurements(dict(ordered), values)


def _measure_run(run: StoredRun, *, has_equal_lengths: bool) -> Iterator[_Measurement]:
    tables = run.read_tables()
    scenario = run.loaded.scenario if run.loaded else None
    timeline = build_timeline(tables, scenario.used if scenario else SUBSYSTEMS, {})
    timeline = withhold_copy_times(timeline, tables, run.record.shortfalls)
    yield from _count_triggers(timeline)
    yield from _measure_periods(timeline, tables.duration_s)
    for work, indices in _index_work(timeline).items():
        yield _measure_work(timeline, work, indices)
    if not timeline.triggers and not _index_work(timeline):
        return
    find_requests = create_request_finder(run.folder, tables, scenario.used if scenario else SUBSYSTEMS, timeline.cuts_s)
    shortfalls = run.record.shortfalls
    for name in list_table_workloads(run.record.metrics, shortfalls):
        if (requests := find_requests(name)) is None:
            continue
        is_withheld = find_shortfall(shortfalls, format_name(REQUESTS, name)) is not None
        has_tail = find_shortfall(shortfalls, format_name(LATENCY, name, "p99")) is None
        for measurement in _measure_workload(
            name, requests, timeline, has_tail=has_tail, has_equal_lengths=has_equal_lengths
        ):
            yield replace(measurement, is_withheld=True) if is_withheld else measurement


def format_workload_title(workload: str) -> str:
    """Return the title of a workload's group of rows."""
    return f"Workload {workload}"


def _create_identifier(text: str) -> str:
    return re.sub(r"\W+", "_", text.lower())


def _create_timeline_quantity(name: str, label: str, unit: str, better: Direction | None = None) -> Quantity:
    goal = Goal(name, label, better, "duration" if unit == "s" else "total")
    return Quantity(goal=goal, unit=unit, group=TIMELINE_TITLE, label=label)


def _count_triggers(timeline: Timeline) -> Iterator[_Measurement]:
    """Yield the number of faults and operations of each kind. Their durations overlap, so they are not added up."""
    for (effect, kind), count in Counter((trigger.effect, trigger.kind) for trigger in timeline.triggers).items():
        subject = kind.capitalize() if kind == effect else f"{effect.capitalize()}: {kind}"
        name = f"timeline.{_create_identifier(kind)}_count"
        yield _Measurement(_create_timeline_quantity(name, f"{subject}, count", ""), count)


def _measure_periods(timeline: Timeline, duration_s: float) -> Iterator[_Measurement]:
    """Yield the total time that each system spent in each state, or the number of its detections."""
    by_state: dict[tuple[str, str, Effect], list[Period]] = {}
    for period in sorted(timeline.periods, key=lambda period: period.start_s):
        # The total time at risk is the Summary's row of the time degraded.
        if period.effect not in (*_WORK, Effect.AT_RISK):
            by_state.setdefault((period.system, period.state, period.effect), []).append(period)
    for (system, state, effect), periods in by_state.items():
        identifier = _create_identifier(f"{system} {state}")
        subject = f"{get_system_name(system)}: {state}"
        if all(period.end_s == period.start_s for period in periods):
            quantity = _create_timeline_quantity(f"timeline.{identifier}_count", f"{subject}, count", "")
            yield _Measurement(replace(quantity, system=system), len(periods))
            continue
        is_outage = effect in (Effect.OUTAGE, Effect.LEADERLESS)
        name = f"{'outage' if is_outage else 'timeline'}.{identifier}_s"
        quantity = _create_timeline_quantity(name, f"{subject}, total time", "s", "lower" if is_outage else None)
        quantity = replace(quantity, system=system)
        total_s = fsum((duration_s if period.end_s is None else period.end_s) - period.start_s for period in periods)
        yield _Measurement(quantity, AtLeast(total_s) if any(period.end_s is None for period in periods) else total_s)


def _list_causes(segment: Segment, work: Effect) -> list[Trigger | Period]:
    active: list[Trigger | Period] = [*segment.triggers, *segment.periods]
    return [cause for cause in active if cause.effect is work]


def _index_work(timeline: Timeline) -> dict[Effect, list[int]]:
    """Return the indices of the segments of each kind of background work that occurred."""
    by_work = {}
    for work in _WORK:
        if indices := [index for index, segment in enumerate(timeline.segments) if _list_causes(segment, work)]:
            by_work[work] = indices
    return by_work


def _measure_work(timeline: Timeline, work: Effect, indices: Sequence[int]) -> _Measurement:
    """Return how long some background work took. It only qualifies other values, so it has no direction."""
    segments = [timeline.segments[index] for index in indices]
    total_s = fsum(segment.end_s - segment.start_s for segment in segments)
    is_open = any(cause.end_s is None for cause in _list_causes(segments[-1], work))
    quantity = _create_timeline_quantity(f"incident.{work}_s", f"{_WORK[work]}, total time", "s")
    return _Measurement(quantity, AtLeast(total_s) if is_open else total_s)


def _measure_workload(
    name: str, requests: LoadRequests, timeline: Timeline, *, has_tail: bool, has_equal_lengths: bool
) -> Iterator[_Measurement]:
    segments = timeline.segments
    trigger_s = min((trigger.start_s for trigger in timeline.triggers), default=inf)
    since_trigger = [index for index, segment in enumerate(segments) if segment.start_s >= trigger_s]
    by_work = _index_work(timeline)
    since, *during = measure(requests, segments, [since_trigger, *by_work.values()])
    for work, stats in zip(by_work, during, strict=True):
        if stats is not None:
            window = _Window(name, stats, prefix=f"{work}_", when=f" during {work}", has_tail=has_tail)
            yield from (window.count_requests(), window.measure_rate(), window.measure_latency("p99"))
    if since is not None:
        window = _Window(name, since, prefix="incident_", when=" since the first fault or operation", has_tail=has_tail)
        # A quiet end of the run dilutes a rate and a percentile, but not these.
        measurements = [window.count_failures(), window.measure_latency("max")]
        if has_equal_lengths:
            measurements += [window.measure_rate(), window.measure_latency("p99")]
        for measurement in measurements:
            yield replace(measurement, quantity=replace(measurement.quantity, group=""))


@dataclass(frozen=True, slots=True)
class _Window:
    """The requests of a workload in a part of a run."""

    workload: str
    stats: WindowStats
    #: The part of the run in the name of a value, and in its label.
    prefix: str
    when: str
    has_tail: bool

    def count_requests(self) -> _Measurement:
        return self._create_count("requests", None, "total", self.stats.count)

    def count_failures(self) -> _Measurement:
        return self._create_count("failed", "lower", "failure", self.stats.errors)

    def measure_rate(self) -> _Measurement:
        quantity = self._create_quantity("requests_per_s", "req/s", "1/s", better="higher", category="rate")
        return _Measurement(quantity, self.stats.rate_per_s)

    def measure_latency(self, statistic: str) -> _Measurement:
        label = f"{statistic} latency"
        quantity = self._create_quantity(f"latency_s.{statistic}", label, "s", better="lower", category="duration")
        stats = self.stats
        if not stats.count:
            return _Measurement(quantity, None)
        # A mean that left out a run without a success would look too good.
        is_withheld = not stats.succeeded or (statistic == "p99" and not self.has_tail)
        return _Measurement(quantity, stats.get_latency(f"{statistic}_s"), is_withheld=is_withheld)

    def _create_count(self, label: str, better: Direction | None, category: Category, count: int) -> _Measurement:
        quantity = self._create_quantity(f"{label}_count", label, "", better=better, category=category)
        return _Measurement(replace(quantity, counts_requests=True), count)

    def _create_quantity(
        self, name: str, label: str, unit: str, *, better: Direction | None, category: Category
    ) -> Quantity:
        label += self.when
        goal = Goal(f"load.{self.workload}.{self.prefix}{name}", f"{self.workload}: {label}", better, category)
        return Quantity(goal=goal, unit=unit, group=format_workload_title(self.workload), label=label)
