"""Figure ``queries``: how long statements of ODPS take, and the queries that run and wait, over time."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.metric import Tables, rows
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.axis_units import Scale
from feitian_sim.report.figure_builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.latency import (
    add_fault_free_period,
    percentile_curves,
    percentile_panel,
    percentile_windows,
)
from feitian_sim.report.figures.throughput import format_runs
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import Floats, Series, held, over_runs
from feitian_sim.report.style import CYCLE, DOTTED, MARK_GREY, SeriesStyle, paper_style
from feitian_sim.report.timeline import draw_timeline, time_scale

_STATEMENT, _PROJECTS = "odps.statement", "odps.projects"
_SLOWEST = SeriesStyle(MARK_GREY, DOTTED, 0.8, ".")


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw statement latency percentiles, and the numbers of queries running or waiting for project quota."""
    if not any(run.count(_PROJECTS) for run in data.runs):
        return Omitted("there is no ODPS: there is no odps.projects")
    windows = percentile_windows(data, max(1, min(run.count(_STATEMENT) for run in data.runs)))
    curves = percentile_curves(data.runs, _statements, windows)
    builder = FigureBuilder([*[1.5] * bool(curves), 1.2], width_in)
    with paper_style():
        if curves:
            # Statements are few: often no window has enough for p95, and the median hides what a fault did.
            slowest = {"slowest": (slowest_curve(data.runs, windows), _SLOWEST)}
            panel = percentile_panel(builder, data, "statement", curves, beside=slowest)
            if with_baseline and data.baseline is not None:
                add_fault_free_period(panel, percentile_curves((data.baseline,), _statements, windows))
        _queries_panel(builder, data)
    draw_timeline(builder, data)
    return builder.finish("queries", "Queries of ODPS", _caption(data, float(windows[1])))


def _statements(run: Tables) -> tuple[Floats, Floats]:
    """Return the completion times and latencies of successful statements."""
    found = rows(run.columns(_STATEMENT), error="")
    if not found:
        return np.zeros(0), np.zeros(0)
    return found["time_s"], found["time_s"] - found["start_s"]


def slowest_curve(runs: tuple[Tables, ...], windows: Floats) -> Series:
    """Return the maximum latency of the statements answered in each window."""
    per_run = []
    for run in runs:
        ended_s, took_s = _statements(run)
        longest_s = np.full(len(windows) - 1, np.nan)
        np.fmax.at(longest_s, np.searchsorted(windows[1:-1], ended_s, side="right"), took_s)
        per_run.append(longest_s)
    return over_runs((windows[:-1] + windows[1:]) / 2, per_run)


def _queries_panel(builder: FigureBuilder, data: RunData) -> None:
    """Draw the numbers of running and waiting queries, summed over all projects."""
    panel = builder.panel("queries", time_scale(data), Scale(1.0, ""), "queries")
    at_s = np.unique(np.concatenate([run.column(_PROJECTS, "time_s") for run in data.runs]))
    for label, column, series_style in (("running", "running", CYCLE[0]), ("waiting for the quota", "waiting", CYCLE[1])):
        series = over_runs(at_s, [_summed(run, column, at_s) for run in data.runs])
        panel.line(label, series, series_style, steps=True)
    panel.axes.set_ylim(bottom=0)


def _summed(run: Tables, column: str, at_s: Floats) -> Floats:
    """Return ``column`` summed over all ODPS projects, at each time in ``at_s``."""
    found = run.columns(_PROJECTS)
    if not found:
        return np.zeros(len(at_s))
    times_s, places = np.unique(found["time_s"], return_inverse=True)
    return held(times_s, np.bincount(places, found[column]).astype(np.float64), at_s)


def _caption(data: RunData, window_s: float) -> str:
    return (
        "Percentiles of the time from sending a statement until its client had read the answer, for those answered in "
        f"each window of {format_seconds(window_s)}, and the slowest of them; below, the queries whose jobs run, and "
        "those that wait for others of their project." + format_runs(data)
    )
