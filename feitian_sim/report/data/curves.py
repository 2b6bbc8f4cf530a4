"""The curves of a run: its facts, reduced to the numbers that are drawn.

Figures and the page read :class:`RunCurves`. The console and trace files read :func:`build_curves`.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

import numpy as np

from feitian_sim.experiments.answer.incident import list_periods
from feitian_sim.experiments.answer.requests import list_operations, measure_after_warmup, measure_durations
from feitian_sim.experiments.answer.stalls import find_active_s
from feitian_sim.experiments.answer.triggers import list_triggers
from feitian_sim.experiments.answer.withheld import COPY_TIMES, THROUGHPUTS
from feitian_sim.experiments.runs.run_folder import open_run
from feitian_sim.experiments.runs.stored_requests import RequestOutcome, find_workload_requests
from feitian_sim.kernel.measures.columns import count_rows, peek, select, split_into_blocks
from feitian_sim.kernel.measures.incident import Effect, Trigger
from feitian_sim.kernel.measures.metric import Column, Durations, Tables, select_rows
from feitian_sim.kernel.measures.plugin_metrics import PluginSample, describe_plugin_metric, is_count
from feitian_sim.kernel.measures.request_bins import BIN_SUFFIX, with_bins
from feitian_sim.kernel.measures.shortfall import find_shortfall, read_shortfalls
from feitian_sim.report.data.byte_rates import align_to_samples, copy_rate, fit_windows_to_copies, measure_operation_rate
from feitian_sim.report.data.latencies import Dots, place_dots, place_value_dots, trace_percentiles
from feitian_sim.report.data.machine_views import STATES, Changes, trace_states
from feitian_sim.report.data.redundancy_levels import THINNED, trace_redundancy
from feitian_sim.report.data.series import (
    Activity,
    Floats,
    Series,
    add_sampling_error,
    compute_edges,
    compute_window_maxima,
    compute_window_peaks,
    confine_rates,
    count_per_window,
    divide_evenly,
    find_cuts_s,
    hold_latest,
    locate_windows,
    step_series,
)
from feitian_sim.report.data.stored_run import NotRecorded, StoredRun
from feitian_sim.report.figures.drawing.units import CHOSEN_WINDOW_S, round_window_s

if TYPE_CHECKING:
    from feitian_sim.runtime.load_requests import LoadRequests

#: The shares at which distributions are evaluated: each percent, and ten for each decade of the tail.
SHARES: Floats = np.array(sorted({round(share, 12) for share in (*np.linspace(0, 1, 101), *1 - np.logspace(-2, -7, 51))}))
#: The percentiles of the latency that are drawn over time.
PERCENTS = (50, 99)
#: The number of windows of a rate, and of a rate with little noise.
_RATE_WINDOWS, _FINE_WINDOWS = 60, 120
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
    #: By load, if any of its requests failed or was dropped: these requests per second, in the bins of the answers.
    failure_rates: dict[str, Series] = field(default_factory=dict)
    #: By load, unless the run has only histograms of its requests.
    dots: dict[str, dict[RequestOutcome, Dots]] = field(default_factory=dict)
    #: By load: the end of its last request, whatever the outcome; the end of the run if a request was in flight then.
    active_until_s: dict[str, float] = field(default_factory=dict)
    #: By load and by named operation.
    activities: dict[str, Activity] = field(default_factory=dict)
    #: By load, after the warm-up.
    latencies: dict[str, Quantiles] = field(default_factory=dict)
    #: By load and percent: the steps of the latency over time.
    percentiles: dict[str, dict[int, Series]] = field(default_factory=dict)
    #: By load: the age of the oldest request that had not ended with the run, if it is older than a window.
    oldest_open_s: dict[str, float] = field(default_factory=dict)
    #: The loads of which requests have ended, except lone jobs. The others may submit jobs, or have had no answer.
    loads: list[str] = field(default_factory=list)
    #: The named operations of users' loads, as ``load: name``. Each has the curves of a load.
    operations: list[str] = field(default_factory=list)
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
    #: The single values of those names, except for counts.
    recorded_dots: dict[str, Dots] = field(default_factory=dict)


def read_run(folder: Path) -> RunCurves:
    """Return the curves of the run in ``folder``. Raises EnvironmentFailure."""
    run = open_run(folder)
    return reduce_run(run, find_workload_requests(folder, list_histogram_cuts_s(run)))


def reduce_run(run: Tables, workloads: Iterable[tuple[str, LoadRequests]]) -> RunCurves:
    """Return the curves of a run. Histograms in ``workloads`` must be divided at :func:`list_histogram_cuts_s`."""
    curves = RunCurves(run.duration_s, run.warmup_s, list_triggers(run))
    for load, requests in workloads:
        _add_load(curves, run, load, requests)
    for label, operations in list_operations(run):
        _add_operation(curves, run, label, operations)
    for metric, fact in _DURATIONS.items():
        if run.count(fact) and (sample := measure_durations(metric, run)) is not None:
            curves.durations[metric] = Quantiles.of(sample)
    whole = trace_redundancy(run)
    levels = whole.thin()
    if len(levels.times_s):
        steps_s = np.union1d(levels.times_s[levels.times_s < run.duration_s], [0.0, run.duration_s])
        missing = step_series(steps_s, [hold_latest(levels.times_s, levels.total, steps_s[:-1])])
        curves.missing["chunks"] = replace(missing, selection=THINNED if len(levels.times_s) < len(whole.times_s) else "")
    usage = run.columns("fuxi.usage")
    windows = _divide_run(run, _RATE_WINDOWS)
    # By the totals: short jobs may fall between all samples.
    for resource in dict.fromkeys(usage["resource"][usage["wanted_seconds"] > 0]) if usage else ():
        samples = select_rows(usage, resource=resource)
        used, capacity = (
            np.diff(np.interp(windows, np.append(0.0, samples["time_s"]), np.append(0.0, samples[column])))
            for column in ("used_seconds", "capacity_seconds")
        )
        curves.utilization[resource] = step_series(windows, [used / np.where(capacity > 0, capacity, np.inf)])
    if run.count("fuxi.app_submitted"):
        windows = _fit_sampled_bins(run, curves.triggers)
        for name, purpose in _JOB_PURPOSES.items():
            curves.job_rates[name] = step_series(windows, [copy_rate(run, purpose, windows)])
    for name in sorted(set(run.read_column(PluginSample.kind, "name").tolist())):
        curves.recorded[name] = _trace_recorded(run, name, curves.triggers)
        if not is_count(name):
            recorded = select_rows(run.columns(PluginSample.kind), name=name)
            curves.recorded_dots[name] = place_value_dots(Series(recorded["time_s"], recorded["value"]), run.duration_s)
    return curves


def _divide_run(run: Tables, count: int) -> Floats:
    """Return the edges of about ``count`` windows of a round width, or of the width that the caller has chosen."""
    return compute_edges(run.duration_s, round_window_s(run.duration_s, count))


def fit_bins(duration_s: float, count: int, triggers: Sequence[Trigger], sorted_times_s: Floats | None = None) -> Floats:
    """Return the edges of about ``count`` bins that end at the triggers, and at the stalls of the events at those times.

    If the caller of the figure has chosen a width, all bins have that width.
    """
    return _divide_at_cuts(_find_bin_cuts_s(duration_s, triggers, sorted_times_s), count)


def _fit_sampled_bins(run: Tables, triggers: Sequence[Trigger]) -> Floats:
    """Return bin edges for a total of bytes, which is known only at the samples and at the faults."""
    samples_s = align_to_samples(run, _divide_run(run, _FINE_WINDOWS))
    if CHOSEN_WINDOW_S.get() is not None:
        return samples_s
    cuts_s = _find_bin_cuts_s(run.duration_s, [trigger for trigger in triggers if trigger.effect is Effect.FAULT], None)
    # A bin that is much narrower than the others would show mostly noise.
    is_apart = np.abs(samples_s[:, None] - cuts_s).min(axis=1) >= np.median(np.diff(samples_s)) / 4
    return np.union1d(cuts_s, samples_s[is_apart])


def _find_bin_cuts_s(duration_s: float, triggers: Sequence[Trigger], sorted_times_s: Floats | None) -> Floats:
    """Return the cuts at one resolution, so that all curves of a workload have the same ones."""
    return find_cuts_s(duration_s, round_window_s(duration_s, _RATE_WINDOWS), triggers, sorted_times_s)


def _divide_at_cuts(cuts_s: Floats, count: int) -> Floats:
    width_s = round_window_s(cuts_s[-1], count)
    return divide_evenly(cuts_s, width_s) if CHOSEN_WINDOW_S.get() is None else compute_edges(cuts_s[-1], width_s)


def list_histogram_cuts_s(run: Tables) -> list[float]:
    """Return the edges of all bins that a workload with histograms may get."""
    triggers = list_triggers(run)
    bin_counts = [*_ANSWER_WINDOWS.values(), *range(_MIN_PERCENTILE_WINDOWS, _RATE_WINDOWS + 1)]
    by_width = {round_window_s(run.duration_s, count): count for count in bin_counts}
    bins = [fit_bins(run.duration_s, count, triggers) for count in by_width.values()]
    cuts_s: list[float] = np.unique(np.concatenate(bins)).tolist()
    return cuts_s


def _fit_load_bins(requests: LoadRequests, triggers: Sequence[Trigger]) -> tuple[Floats, Floats]:
    """Return the bin edges of a workload's rates, and those of its percentiles."""
    count = requests.count(np.ones_like(requests.failed))
    rate_bins = next(bins for needed, bins in _ANSWER_WINDOWS.items() if count >= needed)
    simulated = count if requests.simulated is None else int(np.sum(requests.simulated))
    percentile_bins = min(max(simulated // _PERCENTILE_REQUESTS, _MIN_PERCENTILE_WINDOWS), _RATE_WINDOWS)
    answers_s = None
    # The rows of histograms have no exact times.
    if requests.weight is None:
        answers_s = requests.end_s[requests.count_rejections_as_failures().answered]
        answers_s.sort()
    cuts_s = _find_bin_cuts_s(requests.tables.duration_s, triggers, answers_s)
    latency_cuts_s = cuts_s.copy()
    fixed_s = _find_bin_cuts_s(requests.tables.duration_s, triggers, None)
    for index in np.flatnonzero(~np.isin(cuts_s, fixed_s)):
        # Latencies count at their starts, so an idle time ends with its first request, and not with its first answer.
        first_s = np.min(requests.start_s, where=requests.end_s >= cuts_s[index - 1], initial=cuts_s[index])
        if cuts_s[index] - first_s < (cuts_s[index] - cuts_s[index - 1]) / 10:
            latency_cuts_s[index] = first_s
    return _divide_at_cuts(cuts_s, rate_bins), _divide_at_cuts(latency_cuts_s, percentile_bins)


def _trace_recorded(run: Tables, name: str, triggers: Sequence[Trigger]) -> Series:
    """Return the steps of a plug-in's values: the running total of a count, and otherwise the mean in each bin.

    A duration describes one event, so it has a gap in a bin without any. Any other value holds until the next.
    """
    samples = select_rows(run.columns(PluginSample.kind), name=name)
    windows = fit_bins(run.duration_s, _FINE_WINDOWS, triggers, np.sort(samples["time_s"]))
    sums = count_per_window(samples["time_s"], windows, samples["value"])
    if is_count(name):
        return step_series(windows, [np.cumsum(sums)])
    numbers = count_per_window(samples["time_s"], windows)
    means = sums / np.where(numbers > 0, numbers, np.nan)
    if describe_plugin_metric(name)[1] != "s":
        filled = np.flatnonzero(numbers)
        means = hold_latest(windows[filled], means[filled], windows[:-1], before=np.nan)
    return step_series(windows, [means])


def _add_load(curves: RunCurves, run: Tables, load: str, requests: LoadRequests) -> None:
    count = requests.count(np.ones_like(requests.failed))
    has_ended = not requests.in_flight.all()
    has_operations = with_bins(run).count(_OPERATION, load=load) > 0
    if has_operations or run.count("pangu.progress", load=load) > 0 or (has_ended and count > 1):
        curves.loads.append(load)
    rate_bins, percentile_bins = _fit_load_bins(requests, curves.triggers)
    outcomes = requests.count_rejections_as_failures()
    curves.request_rates[load] = trace_rate(requests, outcomes.answered, rate_bins)
    if outcomes.failed.any():
        curves.failure_rates[load] = trace_rate(requests, outcomes.failed, rate_bins)
    curves.activities[load] = find_activity(outcomes, curves.triggers)
    curves.active_until_s[load] = float(requests.end_s.max(initial=0.0))
    if has_operations or not has_ended:
        curves.byte_rates[load] = _trace_bytes(run, load, rate_bins, curves.triggers)
    if (stats := measure_after_warmup(requests, run.warmup_s)) is not None:
        curves.achieved_per_s[load] = stats.rate_per_s
    if count > 1:
        _add_latencies(curves, run, load, requests, percentile_bins)


def _add_operation(curves: RunCurves, run: Tables, label: str, operations: LoadRequests) -> None:
    if len(operations.start_s) > 1 and not operations.in_flight.all():
        curves.operations.append(label)
        own = find_activity(operations, curves.triggers)
        workload = curves.activities.get(label.partition(": ")[0], own)
        curves.activities[label] = replace(own, end_s=workload.end_s)
        rate_bins, percentile_bins = _fit_load_bins(operations, curves.triggers)
        curves.request_rates[label] = trace_rate(operations, operations.answered, rate_bins)
        if operations.failed.any():
            curves.failure_rates[label] = trace_rate(operations, operations.failed, rate_bins)
        _add_latencies(curves, run, label, operations, percentile_bins)


def find_activity(requests: LoadRequests, triggers: Sequence[Trigger]) -> Activity:
    """Return when the workload of these requests ran."""
    start_s, end_s = find_active_s(requests)
    start_s = max(start_s, 0.0)
    first_trigger_s = min((trigger.start_s for trigger in triggers), default=np.inf)
    answered = requests.answered
    first_answer_s = float(np.min(requests.end_s - requests.spread_s, where=answered, initial=np.inf))
    started_up_s = max(start_s, min(first_answer_s, first_trigger_s)) if answered.any() else start_s
    return Activity(start_s=start_s, started_up_s=started_up_s, end_s=end_s, first_trigger_s=first_trigger_s)


def trace_rate(requests: LoadRequests, chosen: Column, windows: Floats) -> Series:
    """Return the steps of how many requests of the mask ``chosen`` ended per second in each window."""
    ended = count_per_window(
        requests.end_s[chosen], windows, None if requests.weight is None else requests.select_weights(chosen)
    )
    return step_series(windows, [ended / np.diff(windows)])


def choose_copy_windows(run: Tables, purposes: Sequence[str]) -> Floats:
    """Return the edges of the windows of Pangu's copies. The batched model knows their bytes only at its samples."""
    windows = _divide_run(run, _FINE_WINDOWS)
    if run.count("pangu.placed"):
        return align_to_samples(run, windows)
    if CHOSEN_WINDOW_S.get() is not None:
        return windows
    cuts_s = [time_s for trigger in list_triggers(run) for time_s in (trigger.start_s, trigger.end_s) if time_s]
    return fit_windows_to_copies(run, purposes, cuts_s, windows[1])


def trace_repair(run: Tables) -> Series:
    """Return the steps of the bytes per second that repairs wrote."""
    windows = choose_copy_windows(run, ["repair"])
    rates = copy_rate(run, "repair", windows)
    repairs = [period for period in list_periods(run, "pangu") if period.effect is Effect.REPAIR]
    if not repairs or not run.count("pangu.placed") or CHOSEN_WINDOW_S.get() is not None:
        return step_series(windows, [rates])
    start_s = min(period.start_s for period in repairs)
    end_s = max(period.end_s or run.duration_s for period in repairs)
    return _confine_rates(windows, rates, start_s, end_s)


def _confine_rates(windows: Floats, rates: Floats, start_s: float, end_s: float) -> Series:
    """Return steps in which the bytes of the windows around ``start_s`` and ``end_s`` move only between these times."""
    steps_s = np.union1d(windows, np.clip([start_s, end_s], windows[0], windows[-1]))
    window = locate_windows(steps_s[:-1], windows)
    active_ratios = (np.diff(np.clip(windows, start_s, end_s)) / np.diff(windows))[window]
    is_active = (steps_s[:-1] >= start_s) & (steps_s[:-1] < end_s)
    confined = np.divide(rates[window] * is_active, active_ratios, out=rates[window], where=active_ratios > 0)
    return step_series(steps_s, [confined])


def _trace_bytes(run: Tables, load: str, rate_bins: Floats, triggers: Sequence[Trigger]) -> Series:
    """Return the steps of the bytes per second of a workload of Pangu.

    If most bytes belong to requests that are brief beside a bin, they count with their answers, in ``rate_bins``. Longer
    requests show their progress, which is known only at the samples and at the faults.
    """
    done = select_rows(with_bins(run, rate_bins).columns(_OPERATION), load=load, ok=True)
    if done and _are_brief(done, round_window_s(run.duration_s, _FINE_WINDOWS) / 2):
        moved = _measure_answered_bytes_per_s(done, rate_bins)
        return add_sampling_error(step_series(rate_bins, [moved]), done, "size_bytes")
    windows = _fit_sampled_bins(run, triggers)
    done = select_rows(with_bins(run, windows).columns(_OPERATION), load=load, ok=True)
    moved = measure_operation_rate(run, done, select_rows(run.columns("pangu.progress"), load=load), windows)
    return add_sampling_error(step_series(windows, [moved]), done, "size_bytes")


def _are_brief(done: Mapping[str, Column], limit_s: float) -> bool:
    """Return whether most bytes of these operations belong to ones that took less than ``limit_s``."""
    is_brief = peek(done, "time_s") - peek(done, "start_s") < limit_s
    sizes = peek(done, "size_bytes")
    return bool(np.sum(sizes, where=is_brief) > np.sum(sizes) / 2)


def _measure_answered_bytes_per_s(done: Mapping[str, Column], windows: Floats) -> Floats:
    ends_s = peek(done, "time_s")
    sizes = peek(done, "size_bytes")
    totals = np.zeros(len(windows) - 1)
    for block in split_into_blocks(count_rows(done)):
        totals += count_per_window(ends_s[block], windows, sizes[block])
    return totals / np.diff(windows)


def _add_latencies(curves: RunCurves, run: Tables, load: str, requests: LoadRequests, windows: Floats) -> None:
    simulated = run.total(_OPERATION + BIN_SUFFIX, "simulated", load=load)
    if (durations := requests.measure_latency(requests.open_end_s >= run.warmup_s)) is not None:
        curves.latencies[load] = Quantiles.of(durations, simulated)
    del durations  # Arrays of millions of requests are released as soon as possible.
    percentiles = trace_percentiles(requests, windows, curves.triggers)
    if np.isfinite(percentiles[50].y).any():
        curves.percentiles[load] = {percent: percentiles[percent] for percent in PERCENTS}
    if requests.weight is None:
        curves.dots[load] = place_dots(requests, curves.triggers)
    # Requests that started shortly before the end are no sign of a problem.
    if (open_s := float(requests.compute_durations_s(requests.in_flight).max(initial=0.0))) > np.diff(windows).max():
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


def build_curves(run: StoredRun) -> list[Curves]:
    """Return the plots of a run, with plots of failures and damage first. All-zero plots are omitted."""
    plots: list[Curves] = []
    shortfalls = read_shortfalls(run.tables)
    for source in _SOURCES:
        if find_shortfall(shortfalls, *_SHOWN.get(source, ())) is not None:
            continue
        with suppress(NotRecorded):
            plots += [
                _downsample(curves, run) for curves in source(run) if any(np.nansum(y) for y in curves.values.values())
            ]
    return sorted(plots, key=lambda curves: _FIRST.index(curves.title) if curves.title in _FIRST else len(_FIRST))


def _choose_window_edges(run: StoredRun) -> Floats:
    count = sum(len(requests.rows) for requests in run.requests) // _WINDOW_REQUESTS
    return np.linspace(0, run.duration_s, min(max(count, _MIN_WINDOWS), _MAX_WINDOWS) + 1)


def _downsample(curves: Curves, run: StoredRun) -> Curves:
    if len(curves.times_s) <= _MAX_POINTS:
        return curves
    edges = np.linspace(0, run.duration_s, _MAX_POINTS + 1)
    values = {
        label: np.fmax(compute_window_maxima(curves.times_s, y, edges), hold_latest(curves.times_s, y, edges[:-1]))
        for label, y in curves.values.items()
    }
    return Curves(curves.title, curves.unit, edges[:-1], values, curves.is_log)


def _build_running_counts(title: str, steps: Mapping[str, tuple[Floats, Floats]]) -> Curves:
    """Build running counts from ``steps``, which maps each label to the times and sizes of its changes."""
    times_s = np.unique(np.concatenate([[0.0], *(at_s for at_s, _ in steps.values())]))
    values = {
        label: np.cumsum(np.bincount(np.searchsorted(times_s, at_s), sizes, len(times_s)), dtype=np.float64)
        for label, (at_s, sizes) in steps.items()
    }
    return Curves(title, "", times_s, values)


def _list_category_steps(changes: Changes, category: int) -> tuple[Floats, Floats]:
    """Return when the number of machines in ``category`` changes, and by how much."""
    is_in = (changes.values == category).astype(np.float64)
    was_in = np.where(np.diff(changes.places, prepend=-1) == 0, np.roll(is_in, 1), 0)
    moves = is_in != was_in
    return changes.times_s[moves], (is_in - was_in)[moves]


def _trace_machines(run: StoredRun) -> Iterator[Curves]:
    changes = trace_states(run)
    steps = {STATES[code].label: _list_category_steps(changes, code) for code in range(len(STATES) - 1, 0, -1)}
    yield _build_running_counts("Machines in trouble", {label: moves for label, moves in steps.items() if len(moves[0])})


def _trace_requests(run: StoredRun) -> Iterator[Curves]:
    triggers = list_triggers(run.tables)
    served: dict[str, Series] = {}
    failed: dict[str, Series] = {}
    slowest: dict[str, Series] = {}
    medians: dict[str, Series] = {}
    in_flight: dict[str, Series] = {}
    for load, requests in run.find_workloads(list_histogram_cuts_s(run.tables)):
        rate_bins, percentile_bins = _fit_load_bins(requests, triggers)
        outcomes = requests.count_rejections_as_failures()
        served.update(_trace_answers(load, outcomes, rate_bins, triggers))
        if outcomes.failed.any():
            failed[load] = trace_rate(outcomes, outcomes.failed, rate_bins)
        percentiles = trace_percentiles(requests, percentile_bins, triggers)
        medians[load] = percentiles[50]
        slowest[load] = percentiles[100]
        in_flight[load] = step_series(rate_bins, [_count_in_flight(requests, rate_bins)])
    yield _join_steps("Requests served", "/s", served)
    yield _join_steps("Requests failed", "/s", failed)
    yield _join_steps("Max latency", "s", slowest, is_log=True)
    yield _join_steps("p50 latency", "s", medians, is_log=True)
    yield _join_steps("Requests in flight", "", in_flight)


def _join_steps(title: str, unit: str, steps: Mapping[str, Series], *, is_log: bool = False) -> Curves:
    """Return a plot of step curves that have different bins."""
    times_s = np.unique(np.concatenate([[0.0], *(series.x[:-1] for series in steps.values())]))
    values = {label: hold_latest(series.x, series.y, times_s) for label, series in steps.items()}
    return Curves(title, unit, times_s, values, is_log)


def _trace_answers(
    load: str, requests: LoadRequests, windows: Floats, triggers: Sequence[Trigger]
) -> Iterator[tuple[str, Series]]:
    """Yield the labels and steps of a load's answers per second, and of their sampling error if there is one."""
    answered = requests.answered
    rate = trace_rate(requests, answered, windows)
    if requests.weight is not None and requests.simulated is not None:
        bins = {"time_s": requests.end_s, "weight": requests.weight, "simulated": requests.simulated}
        rate = add_sampling_error(rate, select(bins, answered), "weight")
    rate = confine_rates(rate, find_activity(requests, triggers))
    # Before and after the workload, the curves have a gap.
    edges_s = np.union1d(windows[[0, -1]], rate.x)
    for label, values in ((load, rate.y), (f"{load}, 95 % low", rate.low), (f"{load}, 95 % high", rate.high)):
        if values is not None:
            yield label, Series(edges_s, hold_latest(rate.x, np.append(values[:-1], np.nan), edges_s, before=np.nan))


def _count_in_flight(requests: LoadRequests, edges: Floats) -> Floats:
    """Return the peak in each window. Histograms do not show it, and get the mean by Little's law."""
    ended = ~requests.in_flight
    end_s = requests.end_s[ended]
    if requests.weight is not None:
        return count_per_window(
            end_s, edges, requests.select_weights(ended) * requests.compute_durations_s(ended)
        ) / np.diff(edges)
    steps = np.append(np.ones(len(requests.start_s)), -np.ones(len(end_s)))
    return compute_window_peaks(np.append(requests.start_s, end_s), steps, edges)


def _split_by_label(times_s: Column, labels: Column, values: Column) -> tuple[Floats, dict[str, Floats]]:
    """Split a table of samples into one curve per label."""
    at_s = np.unique(times_s)
    return at_s, {
        str(label): hold_latest(times_s[labels == label], values[labels == label].astype(np.float64), at_s)
        for label in dict.fromkeys(labels.tolist())
    }


def _trace_storage(run: StoredRun) -> Iterator[Curves]:
    at_s, levels = trace_redundancy(run.tables).thin()
    short = {f"{level} missing": chunks for level, chunks in levels.items()}
    is_coded = run.get_columns("pangu.space", "coded_bytes")[0].any()
    yield Curves(_SHORT_STRIPES if is_coded else _SHORT_CHUNKS, "", at_s, short)
    edges = choose_copy_windows(run.tables, ["repair", "move"])
    # A piece is made of several others: much more is read than is restored.
    purposes = {"repairs": "repair", "moves": "move", "read for repairs": "repair-read"}
    rates = {label: copy_rate(run.tables, purpose, edges) for label, purpose in purposes.items()}
    if np.allclose(rates["read for repairs"], rates["repairs"]):
        del rates["read for repairs"]
    yield Curves("Repair traffic", "B/s", edges[:-1], {label: y for label, y in rates.items() if y.any()})


def _trace_alarms(run: StoredRun) -> Iterator[Curves]:
    fired_s, rules = run.get_columns("shennong.alarm_fired", "time_s", "rule")
    resolved_s, resolved_rules = run.get_columns("shennong.alarm_resolved", "time_s", "rule")
    steps = {}
    for rule in dict.fromkeys(rules.tolist()):
        up_s, down_s = fired_s[rules == rule], resolved_s[resolved_rules == rule] if len(resolved_s) else resolved_s
        steps[rule] = np.append(up_s, down_s), np.append(np.ones(len(up_s)), -np.ones(len(down_s)))
    yield _build_running_counts("Alarms firing", steps)


def _trace_versions(run: StoredRun) -> Iterator[Curves]:
    first = dict(run.list_rows("dayu.role_listed", "role", "version"))
    running: dict[tuple[str, str], str] = {}
    steps: dict[str, list[tuple[float, int]]] = {}
    for time_s, machine, role, version, error in run.list_rows(
        "dayu.installed", "time_s", "machine", "role", "version", "error"
    ):
        new_label = "" if error or version == first.get(role) else f"{role.partition('.')[0]} {version}"
        for label, step in ((running.get((machine, role), ""), -1), (new_label, 1)):
            if label:
                steps.setdefault(label, []).append((time_s, step))
        running[machine, role] = new_label
    as_arrays = {label: np.array(label_steps, dtype=np.float64) for label, label_steps in steps.items()}
    yield _build_running_counts(
        "Processes with a new version", {label: (array[:, 0], array[:, 1]) for label, array in as_arrays.items()}
    )


def _trace_jobs(run: StoredRun) -> Iterator[Curves]:
    at_s, waiting, running = run.get_columns("fuxi.queue", "time_s", "instances_waiting", "instances_running")
    values = {"running": running.astype(np.float64), "waiting": waiting.astype(np.float64)}
    yield Curves("Instances of jobs", "", at_s, values)


def _trace_network(run: StoredRun) -> Iterator[Curves]:
    at_s, carried = _split_by_label(*run.get_columns("hardware.traffic", "time_s", "link_class", "bytes"))
    rates = {label: np.diff(y) / np.diff(at_s) for label, y in carried.items()}
    yield Curves("Traffic by class of link", "B/s", at_s[:-1], {label: y for label, y in rates.items() if y.any()})


_SOURCES: tuple[Callable[[StoredRun], Iterator[Curves]], ...] = (
    _trace_machines,
    _trace_versions,
    _trace_storage,
    _trace_alarms,
    _trace_requests,
    _trace_jobs,
    _trace_network,
)
#: The values that a source's curves would show. It has none if a run withholds one of them.
_SHOWN: Mapping[Callable[[StoredRun], Iterator[Curves]], tuple[str, ...]] = {
    _trace_storage: COPY_TIMES,
    _trace_requests: THROUGHPUTS,
    _trace_network: (*COPY_TIMES, *THROUGHPUTS),
}
