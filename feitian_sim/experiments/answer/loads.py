"""Measures each load of a finished run: in the whole run, and in each of its segments."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from feitian_sim.experiments.answer.withheld import COPY_TIMES, is_tail_withheld
from feitian_sim.kernel.measures.incident import Effect, Timeline, divide
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.shortfall import Shortfall, add_withheld, find_shortfall, list_withheld_names
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.runtime.segment_stats import WindowStats, measure
from feitian_sim.runtime.workload_metrics import (
    LATENCY,
    WORKLOAD_METRICS,
    format_name,
    list_names,
    list_values,
    list_workloads,
)
from feitian_sim.scenario import Scenario
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.load_kinds import load_kinds
from feitian_sim.scenario.platform.requests import is_load_withheld, measure_progress_bytes_per_s
from feitian_sim.workloads.custom import is_controller

#: The periods that end when copies do.
_COPY_EFFECTS = (Effect.AT_RISK, Effect.MISPLACED, Effect.REPAIR, Effect.DRAIN, Effect.REBALANCING)


@dataclass(frozen=True, slots=True)
class LoadResult:
    """Request statistics of one load."""

    name: str
    #: In all segments together; None if it was not active.
    total: WindowStats | None = None
    #: In each segment of the timeline; None where it was not active.
    segments: tuple[WindowStats | None, ...] = ()
    #: False for loads that record no single requests, such as packing or an attack.
    has_requests: bool = True
    #: Whether too few of its requests were simulated for any statistic.
    is_withheld: bool = False
    #: What one of its requests is called.
    noun: str = "request"
    #: If none of its requests has ended, but they were still moving data at the end: their speed.
    progress_bytes_per_s: float | None = None

    @property
    def count(self) -> int:
        """The number of its requests."""
        return self.total.count if self.total else 0


def withhold_copy_times(timeline: Timeline, run: Tables, shortfalls: Sequence[Shortfall]) -> Timeline:
    """Return the timeline without the periods that would show a withheld time of copies."""
    if find_shortfall(shortfalls, *COPY_TIMES) is None:
        return timeline
    periods = tuple(period for period in timeline.periods if period.effect not in _COPY_EFFECTS)
    return replace(timeline, periods=periods, segments=divide(timeline.triggers, periods, run.warmup_s, run.duration_s))


def measure_loads(
    scenario: Scenario,
    run: Tables,
    timeline: Timeline,
    find_requests: Callable[[str], LoadRequests | None],
    shortfalls: Sequence[Shortfall],
) -> tuple[LoadResult, ...]:
    """Return the statistics of a scenario's loads. ``find_requests`` returns the requests of the load with a name."""
    nouns = {kind.name: kind.noun for kind in load_kinds(scenario.used)}
    indices = range(len(timeline.segments))
    groups: list[Sequence[int]] = [indices, *([index] for index in indices)] if len(indices) > 1 else [indices]
    results = []
    for name, load in zip(load_names(scenario.load), scenario.load, strict=True):
        op = getattr(load, "kind", "")
        if is_controller(load):
            continue
        if is_load_withheld(shortfalls, name, op):
            results.append(LoadResult(name, is_withheld=True))
            continue
        if (requests := find_requests(name)) is None:
            results.append(LoadResult(name, has_requests=False, noun=nouns.get(op, "request")))
            continue
        measured = measure(requests, timeline.segments, groups)
        del requests  # Only one load's requests are in memory at a time.
        if is_tail_withheld(shortfalls, op):
            measured = tuple(stats and replace(stats, p99_s=None) for stats in measured)
        total = measured[0]
        is_pending = total is not None and total.open == total.count
        results.append(
            LoadResult(
                name,
                total=total,
                segments=measured[len(measured) - len(indices) :],
                noun=nouns.get(op, "request"),
                progress_bytes_per_s=measure_progress_bytes_per_s(run, name) if is_pending else None,
            )
        )
    return tuple(results)


def list_called_systems(scenario: Scenario, run: Tables) -> tuple[str, ...]:
    """Return the names of the systems to which the workloads send their requests, in the order of the workloads.

    A built-in kind calls the first system that it needs. A user's own kind calls those that record its requests.
    """
    needs = {kind.name: kind.needs for kind in load_kinds(scenario.used)}
    called: list[str] = []
    for name, load in zip(load_names(scenario.load), scenario.load, strict=True):
        kind = getattr(load, "kind", "")
        if kind in needs:
            called += needs[kind][:1]
        else:
            called += [system.name for system in scenario.used if _has_operations_of_load(run, system.name, name)]
    return tuple(dict.fromkeys(called))


def _has_operations_of_load(run: Tables, system: str, load: str) -> bool:
    """Return whether a system has recorded requests of this workload. Nuwa's operations do not name their workload."""
    kind = f"{system}.operation"
    return "load" in run.columns(kind) and run.count(kind, load=load) > 0


def list_load_metrics(loads: Sequence[LoadResult]) -> dict[str, float]:
    """Return the cells of the table of workloads as metric values, by name."""
    values: dict[str, float] = {}
    for load in loads:
        if load.has_requests and not load.is_withheld:
            values |= list_values(load.name, load.total)
    return values


def list_idle_load_totals(loads: Sequence[LoadResult]) -> list[str]:
    """Return the names of the totals of the workloads that made no request in a run, and so have no row in its table."""
    idle = [load.name for load in loads if not load.has_requests and not load.is_withheld]
    totals = [metric for metric in WORKLOAD_METRICS if metric.total_name]
    return [format_name(metric, workload) for workload in idle for metric in totals]


def name_withheld_cells(scenario: Scenario, shortfall: Shortfall) -> Shortfall:
    """Return the shortfall with the names of the metric values that it withholds in the table of workloads."""
    names = []
    for name, load in zip(load_names(scenario.load), scenario.load, strict=True):
        op = getattr(load, "kind", "")
        if is_controller(load):
            continue
        if is_load_withheld([shortfall], name, op):
            names += list_names(name)
        elif is_tail_withheld([shortfall], op):
            names.append(format_name(LATENCY, name, "p99"))
    return add_withheld(shortfall, names)


def list_table_workloads(values: Mapping[str, float], shortfalls: Sequence[Shortfall]) -> list[str]:
    """Return the workloads in the table of a run with these metric values; those that are withheld come last."""
    return list(dict.fromkeys(list_workloads([*values, *list_withheld_names(shortfalls)])))
