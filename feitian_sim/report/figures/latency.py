"""Figure ``latency``: latency percentiles of clients' file operations over time, one panel per operation."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import partial

import numpy as np
from matplotlib.ticker import LogLocator, NullFormatter

from feitian_sim.kernel.metric import Column, Tables, rows
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.kernel.request_bins import weights, with_bins
from feitian_sim.report.axis_units import latency, round_window_s
from feitian_sim.report.figure_builder import PLAIN, Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.operations import (
    foreground,
    longest_open_s,
    operation_names,
    shows_services,
)
from feitian_sim.report.figures.throughput import format_binned, format_internal, format_runs
from feitian_sim.report.latency_samples import FAILURES_NOTE, Latencies, LatencySample, sample_latencies, trace_percentile
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import Floats, Series, counts, edges, over_runs
from feitian_sim.report.style import BLACK, BLUE, DASHED, DOTTED, SOLID, VERMILLION, SeriesStyle, baseline, paper_style
from feitian_sim.report.timeline import draw_timeline, time_scale

#: Style of each percentile; p99 is heavier and dotted, so that it is visible in grey print, too.
_PERCENTILES = {
    50: SeriesStyle(BLUE, SOLID, 1.0, "."),
    95: SeriesStyle("#009E73", DASHED, 1.0, "."),
    99: SeriesStyle(VERMILLION, DOTTED, 1.3, "."),
}
_OPERATION = "pangu.operation"
_PANELS = 3
#: Curves with their styles, by label.
_Curves = Mapping[str, tuple[Series, SeriesStyle]]
#: Limits of the number of windows. Within them, windows are wide enough for a p99, which needs a hundred operations.
_MAX_WINDOWS, _FEWEST_WINDOWS = 60, 12


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """The 50th, 95th and 99th percentile of the duration of operations, by operation."""
    operations = operation_names(data)
    ended = [foreground(run) for run in data.runs]
    busiest = max((min(_simulated(rows(run, op=name)) for run in ended) for name in operations), default=0)
    windows = percentile_windows(data, busiest)
    is_internal = shows_services(data)
    shown = {name: Percentiles(data, partial(_sample_foreground, name), windows) for name in operations}
    shown = {name: percentiles for name, percentiles in shown.items() if percentiles.curves}
    if not shown:
        return Omitted("too few operations for a percentile")
    names = list(shown)[:_PANELS]
    builder = FigureBuilder([2.3] if len(names) == 1 else [1.45] * len(names), width_in)
    with paper_style():
        for name in names:
            label = f"internal Pangu\n{name}" if is_internal else name
            shown[name].draw(builder, label, with_baseline, longest_open_s(data.runs, _OPERATION, name))
    draw_timeline(builder, data)
    return builder.finish(
        "latency",
        "Internal Pangu latency" if is_internal else "Operation latency",
        _caption(data, float(windows[1]), names),
    )


def _sample_foreground(op: str, run: Tables) -> LatencySample:
    return sample_latencies(run, _OPERATION, rows(foreground(run), op=op))


def _simulated(columns: Mapping[str, Column]) -> int:
    return round(float(np.sum(columns.get("simulated", weights(columns)))))


class Percentiles:
    """Latency percentiles of one kind of operation over time. ``curves`` is empty if there are too few operations."""

    def __init__(self, data: RunData, latencies_of: Latencies, windows: Floats) -> None:
        self._data, self._latencies_of, self._windows = data, latencies_of, windows
        self.curves = percentile_curves(data.runs, latencies_of, windows)

    def draw(
        self, builder: FigureBuilder, name: str, with_baseline: bool, open_s: float = 0.0, beside: _Curves | None = None
    ) -> None:
        """Draw a panel of the percentiles, the curves ``beside`` them, and the median of the fault-free baseline."""
        curves = {f"p{percent}": (series, _PERCENTILES[percent]) for percent, series in self.curves.items()}
        # Operations that started shortly before the end are no sign of a problem.
        open_s = open_s if open_s > self._windows[1] else 0.0
        panel = latency_panel(builder, self._data, name, {**curves, **(beside or {})}, open_s)
        self._mark_lower_bounds(panel)
        if with_baseline and self._data.baseline is not None:
            fault_free = percentile_curves((self._data.baseline,), self._latencies_of, self._windows)
            if 50 in fault_free:
                panel.line("p50, no fault", fault_free[50], baseline(_PERCENTILES[50]), front=2)

    def _mark_lower_bounds(self, panel: Panel) -> None:
        """Mark, in each window, the lowest percentile that falls among the failed requests."""
        windows, shares = self._windows, []
        for run in self._data.runs:
            end_s, _, weight, _, failed, *_ = self._latencies_of(with_bins(run, windows))
            shares.append(counts(end_s[failed], windows, weight[failed]) / np.maximum(counts(end_s, windows, weight), 1))
        for window, share in enumerate(np.median(shares, axis=0)):
            for percent, series in self.curves.items():
                if share > 1 - percent / 100 and np.isfinite(series.y[window]):
                    panel.open_mark("failed: lower bound", series.x[window], series.y[window], BLACK)
                    break


def latency_panel(builder: FigureBuilder, data: RunData, name: str, curves: _Curves, open_s: float = 0.0) -> Panel:
    """Draw a panel of latency curves over time, on a log scale if values differ by orders of magnitude.

    ``open_s`` is the age of the oldest unfinished operation, which is marked at the end of the run; 0 means no mark.
    """
    shown = [series for series, _ in curves.values()]
    min_s = min(float(np.nanmin(series.y)) for series in shown)
    largest_s = max(open_s, *(series.largest for series in shown))
    by_decade = largest_s > 15 * min_s
    scale = latency((min_s * largest_s) ** 0.5 if by_decade else largest_s)
    panel = builder.panel(name.rpartition("\n")[2], time_scale(data), scale, f"{name} latency")
    for label, (series, series_style) in curves.items():
        panel.line(label, series, series_style)
    if open_s:
        panel.open_mark("not ended", data.duration_s, open_s, VERMILLION)
    if by_decade:
        panel.axes.set_yscale("log")
        if largest_s < 100 * min_s:
            panel.axes.yaxis.set_major_locator(LogLocator(subs=(1.0, 2.0, 5.0)))
        panel.axes.yaxis.set_major_formatter(PLAIN)
        panel.axes.yaxis.set_minor_formatter(NullFormatter())
    else:
        panel.axes.set_ylim(bottom=0)
    return panel


def percentile_curves(runs: tuple[Tables, ...], latencies_of: Latencies, windows: Floats) -> dict[int, Series]:
    """The curve of each percentile; percentiles for which no window has enough operations are left out."""
    # One run's requests at a time.
    per_run = [
        {percent: trace_percentile(sample, windows, percent) for percent in _PERCENTILES}
        for sample in (latencies_of(with_bins(run, windows)) for run in runs)
    ]
    return {
        percent: _combine_runs([run[percent] for run in per_run])
        for percent in _PERCENTILES
        if any(run[percent].measured_count for run in per_run)
    }


def slowest_curve(runs: tuple[Tables, ...], latencies_of: Latencies, windows: Floats) -> Series:
    """The maximum latency of the operations that ended in each window, or else the age of the oldest that waited."""
    return _combine_runs([trace_percentile(latencies_of(with_bins(run, windows)), windows, 100) for run in runs])


def _combine_runs(runs: list[Series]) -> Series:
    """Return the median of the runs' curves, which is a bound where at least half of its values are."""
    if len(runs) == 1:
        return runs[0]
    combined = over_runs(runs[0].x, [run.y for run in runs])
    bounds = np.sum([run.is_bound for run in runs if run.is_bound is not None], axis=0)
    values = np.sum([np.isfinite(run.y) for run in runs], axis=0)
    return replace(combined, is_bound=2 * bounds >= np.maximum(values, 1))


def percentile_windows(data: RunData, busiest: int) -> Floats:
    """Return time window edges wide enough for percentiles, given a total of ``busiest`` operations."""
    count = min(max(busiest // 150, _FEWEST_WINDOWS), _MAX_WINDOWS)
    return edges(data.duration_s, round_window_s(data.duration_s, count))


def _caption(data: RunData, window_s: float, names: list[str]) -> str:
    return (
        f"Percentiles of the duration of operations ({', '.join(names)}) that ended in each window of "
        f"{format_seconds(window_s)}. A window needs 20 operations for p95, and 100 for p99. "
        "A triangle at the end: the oldest operation that had not ended, if older than a window."
        + format_internal(data)
        + format_binned(data)
        + FAILURES_NOTE
        + format_runs(data)
    )
