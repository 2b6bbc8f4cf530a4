"""The curves of a run: its facts, reduced to the numbers that are drawn.

Figures and the page read :class:`RunCurves`. The console and trace files read :func:`curves_of`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

import numpy as np

from feitian_sim.experiments.answer.incident import list_periods
from feitian_sim.experiments.answer.requests import collect_loads, measure_after_warmup, measure_durations
from feitian_sim.experiments.answer.triggers import list_triggers
from feitian_sim.experiments.answer.withheld import COPY_TIMES, THROUGHPUTS
from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.experiments.runs.run_folder import stored_tables
from feitian_sim.kernel.measures.columns import select
from feitian_sim.kernel.measures.incident import Effect, Trigger
from feitian_sim.kernel.measures.metric import Column, Durations, Tables, rows
from feitian_sim.kernel.measures.plugin_metrics import PluginSample
from feitian_sim.kernel.measures.request_bins import BIN_SUFFIX, binned_kinds, with_bins
from feitian_sim.kernel.measures.shortfall import find_shortfall, read_shortfalls
from feitian_sim.report.data.byte_rates import align_to_samples, copy_rate, operation_rate
from feitian_sim.report.data.latency_samples import LatencySample, trace_percentile
from feitian_sim.report.data.machine_views import STATES, Changes, states
from feitian_sim.report.data.redundancy_levels import trace_redundancy
from feitian_sim.report.data.run_data import read_document
from feitian_sim.report.data.series import (
    Floats,
    Series,
    add_sampling_error,
    counts,
    edges,
    fit_edges_to_stalls,
    held,
    peaks,
    step_series,
    window_largest,
    window_of,
)
from feitian_sim.report.data.stored_run import NotRecorded, StoredRun
from feitian_sim.report.figures.drawing.units import CHOSEN_WINDOW_S, round_window_s

if TYPE_CHECKING:
    from feitian_sim.runtime.load_requests import LoadRequests

#: The shares at which distributions are evaluated: each percent, and ten for each decade of the tail.
SHARES: Floats = np.array(sorted({round(share, 12) for share in (*np.linspace(0, 1, 101), *1 - np.logspace(-2, -7, 51))}))
#: The percentiles of the latency that are drawn over time.
PERCENTS = (50, 99)
#: The number of windows of a rate, of a rate with little noise, and of a level.
_RATE_WINDOWS, _FINE_WINDOWS, _LEVEL_WINDOWS = 60, 120, 240
#: The number of windows of a load's answers, by the number of requests that it needs.
_ANSWER_WINDOWS = {12_000: _FINE_WINDOWS, 600: _RATE_WINDOWS, 0: 15}
#: The requests in a window of percentiles, of which a p99 needs a hundred, and the minimum number of such windows.
_PERCENTILE_REQUESTS, _MIN_PERCENTILE_WINDOWS = 150, 12
_OPERATION = "pangu.operation"
_JOB_PURPOSES = {"input": "job-input", "shuffle": "job-shuffle", "output": "job-output"}
#: Metrics whose distributions are drawn, each with a fact that any run of its subsystem has.
_DURATIONS = {"fuxi.job_completion_s": "fuxi.app_submitted", "pangu.chunk_repair_after_detection_s": "pangu.redundancy"}
#: Target number of requests per window for rates and latencies, and the limits on the number of windows.
_WINDOW_REQUESTS = 20
_MIN_WINDOWS, _MAX_WINDOWS = 60, 240
#: Maximum number of points of a curve. A longer curve is downsampled to the maximum of each window.
_MAX_POINTS = 1200
_SHORT_CHUNKS, _SHORT_STRIPES = "Chunks degraded", "Stripes and chunks degraded"
_FIRST = ("Machines in trouble", "Requests failed", _SHORT_CHUNKS, _SHORT_STRIPES, "Max latency")


@dataclass(frozen=True, slots=True)
class Quantiles:
    """A sample of durations at :data:`SHARES`."""

    values_s: Floats
    is_bound: Column
    #: The share that failed, or was expected to end and had not.
    open_ratio: float
    #: The number of simulated observations.
    count: float

    @classmethod
    def of(cls, sample: Durations, simulated: float = 0.0) -> Quantiles:
        """Evaluate a sample. ``simulated``: the number of observations, if the sample is extrapolated from them."""
        open_count = len(sample) - sample.ended_count - len(sample.recurring)
        return cls(*sample.quantiles(SHARES), open_count / len(sample), min(len(sample), simulated or np.inf))


@dataclass(frozen=True, slots=True)
class RunCurves:
    """The curves of one run. Curves over time are steps that extend to its end."""

    duration_s: float
    warmup_s: float
    triggers: tuple[Trigger, ...]
    #: By load: the answers per second over time, and after the warm-up; for loads of Pangu also the bytes per second.
    request_rates: dict[str, Series] = field(default_factory=dict)
    achieved_per_s: dict[str, float] = field(default_factory=dict)
    byte_rates: dict[str, Series] = field(default_factory=dict)
    #: By load: the end of its last request, whatever the outcome; the end of the run if a request was in flight then.
    active_until_s: dict[str, float] = field(default_factory=dict)
    #: By load, after the warm-up.
    latencies: dict[str, Quantiles] = field(default_factory=dict)
    #: By load and percent: the latency over time, with a point in the middle of each window.
    percentiles: dict[str, dict[int, Series]] = field(default_factory=dict)
    #: By load: the age of the oldest request that had not ended with the run, if it is older than a window.
    oldest_open_s: dict[str, float] = field(default_factory=dict)
    #: The loads of which requests have ended, except lone jobs. The others may submit jobs, or have had no answer.
    loads: list[str] = field(default_factory=list)
    #: By metric.
    durations: dict[str, Quantiles] = field(default_factory=dict)
    #: The chunks that miss replicas; empty without samples.
    missing: dict[str, Series] = field(default_factory=dict)
    #: The bytes per second of the input, the shuffle and the output of jobs; empty without jobs.
    job_rates: dict[str, Series] = field(default_factory=dict)
    #: By resource of Fuxi.
    utilization: dict[str, Series] = field(default_factory=dict)
    #: By the name that a plug-in has recorded.
    recorded: dict[str, Series] = field(default_factory=dict)


def open_run(folder: Path) -> Tables:
    """Return the facts of the run in ``folder``. Raises EnvironmentFailure."""
    summary = read_document(folder / "summary.json")
    return stored_tables(folder, summary["duration_s"], summary["warmup_s"])


def read_run(folder: Path) -> RunCurves:
    """Return the curves of the run in ``folder``. Raises EnvironmentFailure."""
    lookup = FactLookup(folder)
    return reduce_run(open_run(folder), [*lookup.request_kinds(), *lookup.binned()])


def reduce_run(run: Tables, request_kinds: Sequence[str]) -> RunCurves:
    """Return the curves of a run whose requests end with facts of ``request_kinds``."""
    curves = RunCurves(run.duration_s, run.warmup_s, list_triggers(run))
    _add_loads(curves, run, request_kinds)
    for metric, fact in _DURATIONS.items():
        if run.count(fact) and (sample := measure_durations(metric, run)) is not None:
            curves.durations[metric] = Quantiles.of(sample)
    levels = trace_redundancy(run)
    if len(levels.times_s):
        curves.missing["chunks"] = _reduce_steps(levels.times_s, levels.total, curves)
    usage = run.columns("fuxi.usage")
    windows = _divide_run(run, _RATE_WINDOWS)
    # By the totals: short jobs may fall between all samples.
    for resource in dict.fromkeys(usage["resource"][usage["wanted_seconds"] > 0]) if usage else ():
        samples = rows(usage, resource=resource)
        used, capacity = (
            np.diff(np.interp(windows, np.append(0.0, samples["time_s"]), np.append(0.0, samples[column])))
            for column in ("used_seconds", "capacity_seconds")
        )
        curves.utilization[resource] = step_series(windows, [used / np.where(capacity > 0, capacity, np.inf)])
    windows = _divide_run(run, _FINE_WINDOWS)
    if run.count("fuxi.app_submitted"):
        aligned = align_to_samples(run, windows)
        for name, purpose in _JOB_PURPOSES.items():
            curves.job_rates[name] = step_series(aligned, [copy_rate(run, purpose, aligned)])
    for name, values in _measure_recorded(run, windows).items():
        curves.recorded[name] = step_series(windows, [values])
    return curves


def _divide_run(run: Tables, count: int) -> Floats:
    """Return the edges of about ``count`` windows of a round width, or of the width that the caller has chosen."""
    return edges(run.duration_s, round_window_s(run.duration_s, count))


def _measure_recorded(run: Tables, windows: Floats) -> dict[str, Floats]:
    """Return the value of each recorded name in each window."""
    values = {}
    for name in sorted(set(run.column(PluginSample.kind, "name").tolist())):
        samples = rows(run.columns(PluginSample.kind), name=name)
        sums = counts(samples["time_s"], windows, samples["value"])
        numbers = counts(samples["time_s"], windows)
        filled = np.flatnonzero(numbers)
        means = held(windows[filled], sums[filled] / numbers[filled], windows[:-1])
        values[name] = np.cumsum(sums) if name.endswith("_count") else means
    return values


def _reduce_steps(times_s: Floats, values: Floats, curves: RunCurves) -> Series:
    """Return the steps of a curve, or else its maximum in windows. These start at the faults, unless there are many."""
    starts_s = times_s[np.diff(values, prepend=0) != 0]
    if len(starts_s) > _LEVEL_WINDOWS:
        faults_s = np.unique([trigger.start_s for trigger in curves.triggers])
        windows = np.linspace(starts_s[0], starts_s[-1], _LEVEL_WINDOWS)
        starts_s = windows if len(faults_s) > _LEVEL_WINDOWS else np.union1d(windows, faults_s)
    steps_s = np.union1d(starts_s[starts_s < curves.duration_s], [0.0, curves.duration_s])
    return step_series(steps_s, [np.fmax(window_largest(times_s, values, steps_s), held(times_s, values, steps_s[:-1]))])


def _add_loads(curves: RunCurves, run: Tables, request_kinds: Sequence[str]) -> None:
    windows = {needed: _divide_run(run, count) for needed, count in _ANSWER_WINDOWS.items()}
    # Histograms are divided at the edges of all windows that a load may get.
    of_percentiles = [_divide_run(run, count) for count in range(_MIN_PERCENTILE_WINDOWS, _RATE_WINDOWS + 1)]
    cuts_s = np.unique(np.concatenate([*windows.values(), *of_percentiles])).tolist()
    for load, kinds, requests in collect_loads(run, request_kinds, cuts_s):
        count = requests.count(np.ones_like(requests.failed))
        is_of_pangu = _OPERATION in kinds or run.count("pangu.progress", load=load) > 0
        if is_of_pangu or (kinds and count > 1):
            curves.loads.append(load)
        own = next(edges_s for needed, edges_s in windows.items() if count >= needed)
        answered = requests.count_rejections_as_failures().answered
        # The rows of histograms have no exact times.
        if requests.weight is None and CHOSEN_WINDOW_S.get() is None:
            own = fit_edges_to_stalls(own, np.sort(requests.end_s[answered]))
        curves.request_rates[load] = trace_rate(requests, answered, own)
        curves.active_until_s[load] = float(requests.end_s.max(initial=0.0))
        if _OPERATION in kinds or not kinds:
            # Requests that are shorter than a window make bytes as noisy as answers. Longer ones show their progress.
            fine = _divide_run(run, _FINE_WINDOWS)
            is_brief = answered.any() and np.median(requests.lasted_s(answered)) < fine[1]
            curves.byte_rates[load] = _trace_bytes(run, load, own if is_brief else fine)
        if (stats := measure_after_warmup(requests, run.warmup_s)) is not None:
            curves.achieved_per_s[load] = stats.rate_per_s
        if count > 1:
            _add_latencies(curves, run, load, requests)


def trace_rate(requests: LoadRequests, chosen: Column, windows: Floats) -> Series:
    """Return the steps of how many requests of the mask ``chosen`` ended per second in each window."""
    ended = counts(requests.end_s[chosen], windows, None if requests.weight is None else requests.weights(chosen))
    return step_series(windows, [ended / np.diff(windows)])


def trace_repair(run: Tables) -> Series:
    """Return the steps of the bytes per second that repairs wrote."""
    windows = align_to_samples(run, _divide_run(run, _FINE_WINDOWS))
    rates = copy_rate(run, "repair", windows)
    repairs = [period for period in list_periods(run, "pangu") if period.effect is Effect.REPAIR]
    if not repairs or CHOSEN_WINDOW_S.get() is not None:
        return step_series(windows, [rates])
    start_s = min(period.start_s for period in repairs)
    end_s = max(period.end_s or run.duration_s for period in repairs)
    return _confine_rates(windows, rates, start_s, end_s)


def _confine_rates(windows: Floats, rates: Floats, start_s: float, end_s: float) -> Series:
    """Return steps in which the bytes of the windows around ``start_s`` and ``end_s`` move only between these times."""
    steps_s = np.union1d(windows, np.clip([start_s, end_s], windows[0], windows[-1]))
    window = window_of(steps_s[:-1], windows)
    active_ratios = (np.diff(np.clip(windows, start_s, end_s)) / np.diff(windows))[window]
    is_active = (steps_s[:-1] >= start_s) & (steps_s[:-1] < end_s)
    confined = np.divide(rates[window] * is_active, active_ratios, out=rates[window], where=active_ratios > 0)
    return step_series(steps_s, [confined])


def _trace_bytes(run: Tables, load: str, windows: Floats) -> Series:
    windows = align_to_samples(run, windows)
    done = rows(with_bins(run, windows).columns(_OPERATION), load=load, ok=True)
    moved = operation_rate(run, done, rows(run.columns("pangu.progress"), load=load), windows)
    return add_sampling_error(step_series(windows, [moved]), done, "size_bytes")


def _add_latencies(curves: RunCurves, run: Tables, load: str, requests: LoadRequests) -> None:
    simulated = run.total(_OPERATION + BIN_SUFFIX, "simulated", load=load)
    if (durations := requests.latency(requests.open_end_s >= run.warmup_s)) is not None:
        curves.latencies[load] = Quantiles.of(durations, simulated)
    del durations  # Arrays of millions of requests are released as soon as possible.
    count = int(simulated or len(requests.end_s)) // _PERCENTILE_REQUESTS
    windows = _divide_run(run, min(max(count, _MIN_PERCENTILE_WINDOWS), _RATE_WINDOWS))
    sample = LatencySample.of(requests)
    failed = counts(sample.end_s[sample.failed], windows, sample.weights[sample.failed])
    failed_ratios = failed / np.maximum(counts(sample.end_s, windows, sample.weights if simulated else None), 1)
    for percent in PERCENTS:
        series = trace_percentile(sample, windows, percent)
        if np.isfinite(series.y).any():
            is_bound = (failed_ratios > 1 - percent / 100) | (False if series.is_bound is None else series.is_bound)
            curves.percentiles.setdefault(load, {})[percent] = replace(series, is_bound=is_bound & np.isfinite(series.y))
    # Requests that started shortly before the end are no sign of a problem.
    if (open_s := float(requests.lasted_s(requests.in_flight).max(initial=0.0))) > windows[1]:
        curves.oldest_open_s[load] = open_s


# The plots of the console


@dataclass(frozen=True, slots=True)
class Curves:
    """The curves of one plot. Each value applies until the next timestamp; missing values are NaN."""

    title: str
    #: ``s``, ``B/s``, ``/s``, ``%``, or empty for a count.
    unit: str
    times_s: Floats
    values: Mapping[str, Floats]
    is_log: bool = False


def curves_of(run: StoredRun) -> list[Curves]:
    """Return the plots of a run, with plots of failures and damage first. All-zero plots are omitted."""
    found: list[Curves] = []
    shortfalls = read_shortfalls(run.tables)
    for source in _SOURCES:
        if find_shortfall(shortfalls, *_SHOWN.get(source, ())) is not None:
            continue
        with suppress(NotRecorded):
            found += [
                _reduced(curves, run) for curves in source(run) if any(np.nansum(y) for y in curves.values.values())
            ]
    return sorted(found, key=lambda curves: _FIRST.index(curves.title) if curves.title in _FIRST else len(_FIRST))


def _edges(run: StoredRun) -> Floats:
    count = sum(len(requests.rows) for requests in run.requests) // _WINDOW_REQUESTS
    return np.linspace(0, run.duration_s, min(max(count, _MIN_WINDOWS), _MAX_WINDOWS) + 1)


def _reduced(curves: Curves, run: StoredRun) -> Curves:
    if len(curves.times_s) <= _MAX_POINTS:
        return curves
    edges = np.linspace(0, run.duration_s, _MAX_POINTS + 1)
    values = {
        label: np.fmax(window_largest(curves.times_s, y, edges), held(curves.times_s, y, edges[:-1]))
        for label, y in curves.values.items()
    }
    return Curves(curves.title, curves.unit, edges[:-1], values, curves.is_log)


def _levels(title: str, steps: Mapping[str, tuple[Floats, Floats]]) -> Curves:
    """Build running counts from ``steps``, which maps each label to the times and sizes of its changes."""
    times_s = np.unique(np.concatenate([[0.0], *(at_s for at_s, _ in steps.values())]))
    values = {
        label: np.cumsum(np.bincount(np.searchsorted(times_s, at_s), sizes, len(times_s)), dtype=np.float64)
        for label, (at_s, sizes) in steps.items()
    }
    return Curves(title, "", times_s, values)


def _in_category(changes: Changes, category: int) -> tuple[Floats, Floats]:
    """Return when the number of machines in ``category`` changes, and by how much."""
    is_in = (changes.values == category).astype(np.float64)
    was_in = np.where(np.diff(changes.places, prepend=-1) == 0, np.roll(is_in, 1), 0)
    moves = is_in != was_in
    return changes.times_s[moves], (is_in - was_in)[moves]


def _machines(run: StoredRun) -> Iterator[Curves]:
    changes = states(run)
    steps = {STATES[code].label: _in_category(changes, code) for code in range(len(STATES) - 1, 0, -1)}
    yield _levels("Machines in trouble", {label: moves for label, moves in steps.items() if len(moves[0])})


def _requests(run: StoredRun) -> Iterator[Curves]:
    edges = _edges(run)
    kinds = [*dict.fromkeys(requests.kind for requests in run.requests), *binned_kinds(run.facts)]
    served: dict[str, Floats] = {}
    errors, slowest, medians, in_flight = {}, {}, {}, {}
    for load, _, requests in collect_loads(run.tables, kinds, edges.tolist()):
        outcomes = requests.count_rejections_as_failures()
        served.update(_trace_answers(load, outcomes, edges))
        errors[load] = trace_rate(outcomes, outcomes.failed, edges).y[:-1]
        sample = LatencySample.of(requests)
        medians[load] = trace_percentile(sample, edges, 50).y
        # A request that had not ended counts at the end of the run, with its age.
        longest_s = window_largest(requests.end_s, requests.end_s - requests.start_s, edges)
        slowest[load] = np.fmax(longest_s, trace_percentile(sample, edges, 100).y)
        in_flight[load] = _count_in_flight(requests, edges)
    yield Curves("Requests served", "/s", edges[:-1], served)
    yield Curves("Requests failed", "/s", edges[:-1], {label: y for label, y in errors.items() if y.any()})
    yield Curves("Max latency", "s", edges[:-1], slowest, is_log=True)
    yield Curves("p50 latency", "s", edges[:-1], medians, is_log=True)
    yield Curves("Requests in flight", "", edges[:-1], in_flight)


def _trace_answers(load: str, requests: LoadRequests, edges: Floats) -> Iterator[tuple[str, Floats]]:
    """Yield the labels and values of a load's answers per second, and of their sampling error if there is one."""
    answered = requests.answered
    rate = trace_rate(requests, answered, edges)
    if requests.weight is not None and requests.simulated is not None:
        bins = {"time_s": requests.end_s, "weight": requests.weight, "simulated": requests.simulated}
        rate = add_sampling_error(rate, select(bins, answered), "weight")
    for label, values in ((load, rate.y), (f"{load}, 95 % low", rate.low), (f"{load}, 95 % high", rate.high)):
        if values is not None:
            yield label, values[:-1]


def _count_in_flight(requests: LoadRequests, edges: Floats) -> Floats:
    """Return the peak in each window. Histograms do not show it, and get the mean by Little's law."""
    ended = ~requests.in_flight
    end_s = requests.end_s[ended]
    if requests.weight is not None:
        return counts(end_s, edges, requests.weights(ended) * requests.lasted_s(ended)) / np.diff(edges)
    steps = np.append(np.ones(len(requests.start_s)), -np.ones(len(end_s)))
    return peaks(np.append(requests.start_s, end_s), steps, edges)


def _by_label(times_s: Column, labels: Column, values: Column) -> tuple[Floats, dict[str, Floats]]:
    """Split a table of samples into one curve per label."""
    at_s = np.unique(times_s)
    return at_s, {
        str(label): held(times_s[labels == label], values[labels == label].astype(np.float64), at_s)
        for label in dict.fromkeys(labels.tolist())
    }


def _storage(run: StoredRun) -> Iterator[Curves]:
    at_s, levels = trace_redundancy(run.tables)
    short = {f"{level} missing": chunks for level, chunks in levels.items()}
    is_coded = run.columns("pangu.space", "coded_bytes")[0].any()
    yield Curves(_SHORT_STRIPES if is_coded else _SHORT_CHUNKS, "", at_s, short)
    edges = align_to_samples(run.tables, _edges(run))
    # A piece is made of several others: much more is read than is restored.
    purposes = {"repairs": "repair", "moves": "move", "read for repairs": "repair-read"}
    rates = {label: copy_rate(run.tables, purpose, edges) for label, purpose in purposes.items()}
    if np.allclose(rates["read for repairs"], rates["repairs"]):
        del rates["read for repairs"]
    yield Curves("Repair traffic", "B/s", edges[:-1], {label: y for label, y in rates.items() if y.any()})


def _alarms(run: StoredRun) -> Iterator[Curves]:
    fired_s, rules = run.columns("shennong.alarm_fired", "time_s", "rule")
    over_s, over_rules = run.columns("shennong.alarm_resolved", "time_s", "rule")
    steps = {}
    for rule in dict.fromkeys(rules.tolist()):
        up_s, down_s = fired_s[rules == rule], over_s[over_rules == rule] if len(over_s) else over_s
        steps[rule] = np.append(up_s, down_s), np.append(np.ones(len(up_s)), -np.ones(len(down_s)))
    yield _levels("Alarms firing", steps)


def _versions(run: StoredRun) -> Iterator[Curves]:
    first = dict(run.rows("dayu.role_listed", "role", "version"))
    running: dict[tuple[str, str], str] = {}
    steps: dict[str, list[tuple[float, int]]] = {}
    for time_s, machine, role, version, error in run.rows(
        "dayu.installed", "time_s", "machine", "role", "version", "error"
    ):
        now = "" if error or version == first.get(role) else f"{role.partition('.')[0]} {version}"
        for label, step in ((running.get((machine, role), ""), -1), (now, 1)):
            if label:
                steps.setdefault(label, []).append((time_s, step))
        running[machine, role] = now
    as_arrays = {label: np.array(found, dtype=np.float64) for label, found in steps.items()}
    yield _levels(
        "Processes with a new version", {label: (array[:, 0], array[:, 1]) for label, array in as_arrays.items()}
    )


def _jobs(run: StoredRun) -> Iterator[Curves]:
    at_s, waiting, running = run.columns("fuxi.queue", "time_s", "instances_waiting", "instances_running")
    values = {"running": running.astype(np.float64), "waiting": waiting.astype(np.float64)}
    yield Curves("Instances of jobs", "", at_s, values)


def _network(run: StoredRun) -> Iterator[Curves]:
    at_s, carried = _by_label(*run.columns("hardware.traffic", "time_s", "link_class", "bytes"))
    rates = {label: np.diff(y) / np.diff(at_s) for label, y in carried.items()}
    yield Curves("Traffic by class of link", "B/s", at_s[:-1], {label: y for label, y in rates.items() if y.any()})


_SOURCES: tuple[Callable[[StoredRun], Iterator[Curves]], ...] = (
    _machines,
    _versions,
    _storage,
    _alarms,
    _requests,
    _jobs,
    _network,
)
#: The values that a source's curves would show. It has none if a run withholds one of them.
_SHOWN: Mapping[Callable[[StoredRun], Iterator[Curves]], tuple[str, ...]] = {
    _storage: COPY_TIMES,
    _requests: THROUGHPUTS,
    _network: (*COPY_TIMES, *THROUGHPUTS),
}
