"""Series that several figures share: rates of operations, and sampled values."""

from __future__ import annotations

from collections.abc import Mapping

import numpy as np

from feitian_sim.kernel.columns import peek, select
from feitian_sim.kernel.metric import Tables, rows
from feitian_sim.kernel.request_bins import BIN_SUFFIX, weights, with_bins
from feitian_sim.kernel.tables import Column
from feitian_sim.report.axis_units import round_window_s
from feitian_sim.report.byte_rates import align_to_samples, operation_rate
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import (
    Floats,
    Series,
    add_sampling_error,
    counts,
    edges,
    held_over_runs,
    over_runs,
)

#: About as many windows as a 3.5 in figure can show.
WINDOWS = 120
_OPERATION, _PROGRESS = "pangu.operation", "pangu.progress"


def _has_loads(run: Tables) -> bool:
    tables = map(run.columns, (_PROGRESS, _OPERATION + BIN_SUFFIX, _OPERATION))
    return any(np.any(peek(columns, "load") != "") for columns in tables if columns)


def foreground(run: Tables, kind: str = _OPERATION) -> Mapping[str, Column]:
    """The Pangu facts or histogram rows that figures show: those of loads or, if there are none, of the services."""
    columns = with_bins(run).columns(kind)
    return select(columns, (peek(columns, "load") != "") == _has_loads(run)) if columns else {}


def shows_services(data: RunData) -> bool:
    """Whether no load uses Pangu directly, so that :func:`foreground` is the internal traffic of services."""
    return not any(map(_has_loads, data.runs))


def operation_names(data: RunData) -> tuple[str, ...]:
    """Return the kinds of client operations, in descending order of bytes transferred."""
    moved: dict[str, float] = {}
    for run in data.runs:
        moved = dict.fromkeys(foreground(run, _PROGRESS).get("op", ()), 0.0) | moved
        columns = foreground(run)
        for name in dict.fromkeys(columns["op"]) if columns else ():
            moved[name] = moved.get(name, 0.0) + float(columns["size_bytes"][columns["op"] == name].sum())
    return tuple(sorted(moved, key=lambda name: (-moved[name], name)))


def longest_open_s(runs: tuple[Tables, ...], ends_as: str, *what: str) -> float:
    """Return the age of the oldest operation still unfinished at the end of its run, or 0 if there is none.

    ``ends_as`` is the kind of fact that reports the end of such an operation. ``what`` restricts the search to the named
    operations.
    """
    still = [run.durations(None, ends_as, *what) for run in runs]
    return max((float(durations.longest()) for durations in still if durations is not None), default=0.0)


def window_edges(data: RunData) -> Floats:
    """Return the edges of the time windows in which rates are computed."""
    return edges(data.duration_s, round_window_s(data.duration_s, WINDOWS))


def byte_windows(data: RunData) -> Floats:
    """Return the edges of the time windows of byte rates, which are known only from sample to sample."""
    return align_to_samples(data.runs[0], window_edges(data)) if data.runs else window_edges(data)


def throughput(runs: tuple[Tables, ...], name: str, windows: Floats) -> Series:
    """Bytes per second that the operations ``name`` moved in each window."""
    rates = []
    for run in runs:
        done = rows(foreground(with_bins(run, windows)), op=name, ok=True)
        rates.append(operation_rate(run, done, rows(foreground(run, _PROGRESS), op=name), windows))
    series = step_series(windows, rates)
    return add_sampling_error(series, done, "size_bytes") if len(runs) == 1 else series


def failures(runs: tuple[Tables, ...], windows: Floats) -> Series:
    """Failed operations of loads per window, as in ``pangu.operations_failed_count``."""
    failed = [rows(with_bins(run, windows).columns("pangu.operation"), ok=False) for run in runs]
    failed = [select(run, peek(run, "load") != "") if run else run for run in failed]
    series = step_series(windows, [counts(run.get("time_s", np.zeros(0)), windows, weights(run)) for run in failed])
    return add_sampling_error(series, failed[0], "weight") if len(runs) == 1 else series


def step_series(windows: Floats, runs: list[Floats]) -> Series:
    """Convert per-window values to a step curve that extends to the end of the last window."""
    return over_runs(windows, [np.append(values, values[-1]) for values in runs])


def event_rate(runs: list[Floats], windows: Floats) -> Series:
    """Events per second in each window, given the event times of each run."""
    return step_series(windows, [counts(times_s, windows) / np.diff(windows) for times_s in runs])


def sampled(data: RunData, fact: str, column: str) -> Series:
    """A sampled column over time."""
    return held_over_runs([(run.column(fact, "time_s"), run.column(fact, column)) for run in data.runs])
