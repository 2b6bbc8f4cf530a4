"""Reduces the facts of a run to the few hundred numbers that the figures of a study overlay."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

import numpy as np

from feitian_sim.experiments.answer.phases import Window, fault_windows
from feitian_sim.experiments.answer.requests import collect_loads, measure_durations, measure_rate
from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.experiments.runs.run_folder import stored_tables
from feitian_sim.kernel.metric import Column, Durations, Tables, rows
from feitian_sim.kernel.request_bins import BIN_SUFFIX, with_bins
from feitian_sim.report.axis_units import CHOSEN_WINDOW_S, round_window_s
from feitian_sim.report.byte_rates import align_to_samples, operation_rate
from feitian_sim.report.figures import plugin_metrics
from feitian_sim.report.figures.operations import step_series
from feitian_sim.report.redundancy_levels import trace_redundancy
from feitian_sim.report.run_data import read_document
from feitian_sim.report.series import Floats, Series, add_sampling_error, counts, edges, held, window_largest

#: The shares at which distributions are evaluated: each percent, and ten for each decade of the tail.
SHARES: Floats = np.array(sorted({round(share, 12) for share in (*np.linspace(0, 1, 101), *1 - np.logspace(-2, -7, 51))}))
#: The number of windows of a rate, and of a level, which has less noise.
_RATE_WINDOWS, _LEVEL_WINDOWS = 60, 240
#: A load with fewer requests in a window gets windows that are four times as long.
_WINDOW_REQUESTS = 10
_OPERATION = "pangu.operation"
#: Metrics whose distributions are drawn, each with a fact that any run of its subsystem has.
_DURATIONS = {"fuxi.job_completion_s": "fuxi.app_submitted", "pangu.chunk_repair_after_detection_s": "pangu.redundancy"}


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
    faults: tuple[Window, ...]
    #: By load: the answers per second over time, and after the warm-up; for loads of Pangu also the bytes per second.
    request_rates: dict[str, Series] = field(default_factory=dict)
    achieved_per_s: dict[str, float] = field(default_factory=dict)
    byte_rates: dict[str, Series] = field(default_factory=dict)
    #: By load, after the warm-up.
    latencies: dict[str, Quantiles] = field(default_factory=dict)
    #: The loads of which requests have ended. The others may submit jobs, or have had no answer at all.
    loads: list[str] = field(default_factory=list)
    #: By metric.
    durations: dict[str, Quantiles] = field(default_factory=dict)
    #: The chunks that miss replicas; empty without samples.
    missing: dict[str, Series] = field(default_factory=dict)
    #: By resource of Fuxi.
    utilization: dict[str, Series] = field(default_factory=dict)
    #: By the name that a plug-in has recorded.
    recorded: dict[str, Series] = field(default_factory=dict)


def read_run(folder: Path) -> RunCurves:
    """Return the curves of the run in ``folder``. Raises EnvironmentFailure."""
    summary, lookup = read_document(folder / "summary.json"), FactLookup(folder)
    tables = stored_tables(folder, summary["duration_s"], summary["warmup_s"])
    return reduce_run(tables, [*lookup.request_kinds(), *lookup.binned()])


def reduce_run(run: Tables, request_kinds: Sequence[str]) -> RunCurves:
    """Return the curves of a run whose requests end with facts of ``request_kinds``."""
    curves = RunCurves(run.duration_s, run.warmup_s, fault_windows(run, run.duration_s))
    windows = edges(run.duration_s, round_window_s(run.duration_s, _RATE_WINDOWS))
    _add_loads(curves, run, request_kinds, windows)
    for metric, fact in _DURATIONS.items():
        if run.count(fact) and (sample := measure_durations(metric, run)) is not None:
            curves.durations[metric] = Quantiles.of(sample)
    levels = trace_redundancy(run)
    if len(levels.times_s):
        curves.missing["chunks"] = _reduce_steps(levels.times_s, levels.total, curves)
    usage = run.columns("fuxi.usage")
    # By the totals: short jobs may fall between all samples.
    for resource in dict.fromkeys(usage["resource"][usage["wanted_seconds"] > 0]) if usage else ():
        samples = rows(usage, resource=resource)
        used, capacity = (
            np.diff(np.interp(windows, np.append(0.0, samples["time_s"]), np.append(0.0, samples[column])))
            for column in ("used_seconds", "capacity_seconds")
        )
        curves.utilization[resource] = step_series(windows, [used / np.where(capacity > 0, capacity, np.inf)])
    windows = plugin_metrics.divide_run(run.duration_s)
    for name, values in plugin_metrics.measure_windows(run, windows).items():
        curves.recorded[name] = step_series(windows, [values])
    return curves


def _reduce_steps(times_s: Floats, values: Floats, curves: RunCurves) -> Series:
    """Return the steps of a curve, or else its maximum in windows. These start at the faults, unless there are many."""
    starts_s = times_s[np.diff(values, prepend=0) != 0]
    if len(starts_s) > _LEVEL_WINDOWS:
        faults_s = np.unique([fault.start_s for fault in curves.faults])
        windows = np.linspace(starts_s[0], starts_s[-1], _LEVEL_WINDOWS)
        starts_s = windows if len(faults_s) > _LEVEL_WINDOWS else np.union1d(windows, faults_s)
    steps_s = np.union1d(starts_s[starts_s < curves.duration_s], [0.0, curves.duration_s])
    return step_series(steps_s, [np.fmax(window_largest(times_s, values, steps_s), held(times_s, values, steps_s[:-1]))])


def _add_loads(curves: RunCurves, run: Tables, request_kinds: Sequence[str], windows: Floats) -> None:
    for load, kinds, requests in collect_loads(run, request_kinds, [*windows.tolist(), run.warmup_s]):
        answered = requests.answered
        is_sparse = requests.count(np.ones_like(answered)) < _WINDOW_REQUESTS * len(windows)
        own = np.union1d(windows[::4], windows[-1:]) if is_sparse and CHOSEN_WINDOW_S.get() is None else windows
        ended = counts(requests.end_s[answered], own, None if requests.weight is None else requests.weights(answered))
        curves.request_rates[load] = step_series(own, [ended / np.diff(own)])
        if (rate := measure_rate(requests, [(run.warmup_s, run.duration_s)])) is not None:
            curves.achieved_per_s[load] = rate
        if (sample := requests.latency(requests.open_end_s >= run.warmup_s)) is not None:
            curves.latencies[load] = Quantiles.of(sample, run.total(_OPERATION + BIN_SUFFIX, "simulated", load=load))
        progress = rows(run.columns("pangu.progress"), load=load)
        if kinds or len(progress.get("time_s", ())):
            curves.loads.append(load)
        if _OPERATION in kinds or not kinds:
            aligned = align_to_samples(run, windows)
            done = rows(with_bins(run, aligned).columns(_OPERATION), load=load, ok=True)
            moved = step_series(aligned, [operation_rate(run, done, progress, aligned)])
            curves.byte_rates[load] = add_sampling_error(moved, done, "size_bytes")
