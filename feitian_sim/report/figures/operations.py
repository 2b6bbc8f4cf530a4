"""Data of clients' file operations for figures: operations by kind, and their rates."""

from __future__ import annotations

from collections.abc import Mapping

import numpy as np

from feitian_sim.kernel.metric import Tables
from feitian_sim.kernel.tables import Column
from feitian_sim.report.axis_units import round_window_s
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import Floats, Series, counts, edges, over_runs, spread_rate, window_largest

#: About as many windows as a 3.5 in figure can show.
WINDOWS = 120


def operation_names(data: RunData) -> tuple[str, ...]:
    """Return the kinds of client operations, in descending order of bytes transferred."""
    moved: dict[str, float] = {}
    for run in data.runs:
        columns = run.columns("pangu.operation")
        for name in np.unique(columns["op"].astype(str)).tolist() if columns else ():
            moved[name] = moved.get(name, 0.0) + float(columns["size_bytes"][columns["op"] == name].sum())
    return tuple(sorted(moved, key=lambda name: (-moved[name], name)))


def selected(run: Tables, name: str | None, *, ok: bool) -> dict[str, Column]:
    """The successful or failed operations of one kind (of all kinds for None)."""
    columns = run.columns("pangu.operation")
    if not columns:
        return {}
    chosen = columns["ok"].astype(bool) == ok
    if name is not None:
        chosen &= columns["op"] == name
    return {column: values[chosen] for column, values in columns.items()}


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


def throughput(runs: tuple[Tables, ...], name: str | None, windows: Floats) -> Series:
    """Bytes per second of successful operations in each window."""
    rates = [_rate(selected(run, name, ok=True), windows) for run in runs]
    return step_series(windows, rates)


def failures(runs: tuple[Tables, ...], windows: Floats) -> Series:
    """Failed operations per window."""
    failed = [counts(selected(run, None, ok=False).get("time_s", np.zeros(0)), windows) for run in runs]
    return step_series(windows, failed)


def slowest(columns: Mapping[str, Column], windows: Floats) -> Floats:
    """Largest latency of the operations that ended in each window; NaN where none ended."""
    if not columns:
        return np.full(len(windows) - 1, np.nan)
    return window_largest(columns["time_s"], columns["time_s"] - columns["start_s"], windows)


def step_series(windows: Floats, runs: list[Floats]) -> Series:
    """Convert per-window values to a step curve that extends to the end of the last window."""
    return over_runs(windows, [np.append(values, values[-1]) for values in runs])


def _rate(columns: dict[str, Column], windows: Floats) -> Floats:
    if not columns:
        return np.zeros(len(windows) - 1)
    sizes = columns["size_bytes"].astype(np.float64)
    return spread_rate(columns["start_s"], columns["time_s"], sizes, windows)
