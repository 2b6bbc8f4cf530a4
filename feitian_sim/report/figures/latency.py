"""Figure ``latency``: latency percentiles of clients' file operations over time, one panel per operation."""

from __future__ import annotations

from collections.abc import Callable, Mapping

import numpy as np
from matplotlib.ticker import LogLocator, NullFormatter

from feitian_sim.kernel.metric import Tables
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.axis_units import latency, round_window_s
from feitian_sim.report.figure_builder import PLAIN, Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.operations import longest_open_s, operation_names, selected
from feitian_sim.report.figures.throughput import format_runs
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import Floats, Series, edges, over_runs, window_percentiles
from feitian_sim.report.style import BLUE, DASHED, DOTTED, SOLID, VERMILLION, SeriesStyle, baseline, paper_style
from feitian_sim.report.timeline import draw_timeline, time_scale

#: Style of each percentile; p99 is heavier and dotted, so that it is visible in grey print, too.
_PERCENTILES = {
    50: SeriesStyle(BLUE, SOLID, 1.0, "."),
    95: SeriesStyle("#009E73", DASHED, 1.0, "."),
    99: SeriesStyle(VERMILLION, DOTTED, 1.3, "."),
}
_PANELS = 3
#: Returns for a run the times at which operations ended, and their durations, in seconds.
Took = Callable[[Tables], tuple[Floats, Floats]]
#: Limits of the number of windows. Within them, windows are wide enough for a p99, which needs a hundred operations.
_MAX_WINDOWS, _FEWEST_WINDOWS = 60, 12


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """The 50th, 95th and 99th percentile of the duration of successful operations, by operation."""
    windows = _windows(data)
    shown = {name: percentile_curves(data.runs, took_by(name), windows) for name in operation_names(data)}
    shown = {name: curves for name, curves in shown.items() if curves}
    if not shown:
        return Omitted("too few successful operations for a percentile")
    names = list(shown)[:_PANELS]
    builder = FigureBuilder([2.3] if len(names) == 1 else [1.45] * len(names), width_in)
    with paper_style():
        for name in names:
            open_s = longest_open_s(data.runs, "pangu.operation", name)
            # Operations that started shortly before the end are no sign of a problem.
            panel = percentile_panel(builder, data, name, shown[name], open_s if open_s > windows[1] else 0.0)
            if with_baseline and data.baseline is not None:
                add_fault_free_period(panel, percentile_curves((data.baseline,), took_by(name), windows))
    draw_timeline(builder, data)
    return builder.finish("latency", "Operation latency", _caption(data, float(windows[1]), names))


def add_fault_free_period(panel: Panel, curves: dict[int, Series]) -> None:
    """Add the median of the fault-free baseline, if it has enough operations."""
    if 50 in curves:
        panel.line("p50, no fault", curves[50], baseline(_PERCENTILES[50]), front=2)


def percentile_panel(
    builder: FigureBuilder,
    data: RunData,
    name: str,
    curves: dict[int, Series],
    open_s: float = 0.0,
    beside: Mapping[str, tuple[Series, SeriesStyle]] | None = None,
) -> Panel:
    """Draw a panel of percentiles over time, on a log scale if values differ by orders of magnitude.

    ``open_s`` is the age of the oldest unfinished operation, which is marked at the end of the run; 0 means no mark.
    ``beside`` holds additional curves, keyed by label.
    """
    styles = {f"p{percent}": (series, _PERCENTILES[percent]) for percent, series in curves.items()}
    return latency_panel(builder, data, name, {**styles, **(beside or {})}, open_s)


def latency_panel(
    builder: FigureBuilder,
    data: RunData,
    name: str,
    curves: Mapping[str, tuple[Series, SeriesStyle]],
    open_s: float = 0.0,
) -> Panel:
    """Draw a panel of latency curves over time, keyed by label. See :func:`percentile_panel`."""
    shown = [series for series, _ in curves.values()]
    min_s = min(float(np.nanmin(series.y)) for series in shown)
    largest_s = max(open_s, *(series.largest for series in shown))
    by_decade = largest_s > 15 * min_s
    scale = latency((min_s * largest_s) ** 0.5 if by_decade else largest_s)
    panel = builder.panel(name, time_scale(data), scale, f"{name} latency")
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


def percentile_curves(runs: tuple[Tables, ...], took: Took, windows: Floats) -> dict[int, Series]:
    """The curve of each percentile; percentiles for which no window has enough operations are left out."""
    middles = (windows[:-1] + windows[1:]) / 2
    curves = {}
    for percent in _PERCENTILES:
        per_run = [window_percentiles(*took(run), windows, percent) for run in runs]
        series = over_runs(middles, per_run)
        if np.isfinite(series.y).any():
            curves[percent] = series
    return curves


def took_by(name: str) -> Took:
    """Return a function that extracts the end times and durations of a run's successful ``name`` operations."""

    def took(run: Tables) -> tuple[Floats, Floats]:
        columns = selected(run, name, ok=True)
        if not columns:
            return np.zeros(0), np.zeros(0)
        return columns["time_s"], columns["time_s"] - columns["start_s"]

    return took


def _windows(data: RunData) -> Floats:
    busiest = max((_operations(data, name) for name in operation_names(data)), default=0)
    return percentile_windows(data, busiest)


def percentile_windows(data: RunData, busiest: int) -> Floats:
    """Return time window edges wide enough for percentiles, given a total of ``busiest`` operations."""
    count = min(max(busiest // 150, _FEWEST_WINDOWS), _MAX_WINDOWS)
    return edges(data.duration_s, round_window_s(data.duration_s, count))


def _operations(data: RunData, name: str) -> int:
    return min(len(selected(run, name, ok=True).get("time_s", ())) for run in data.runs)


def _caption(data: RunData, window_s: float, names: list[str]) -> str:
    return (
        f"Percentiles of the duration of successful operations ({', '.join(names)}) that ended in each window of "
        f"{format_seconds(window_s)}. A percentile is left out of windows with too few operations to make it up: 20 for "
        "p95, 100 for p99. A triangle at the end: the oldest operation that had not ended, if older than a window."
        + format_runs(data)
    )
