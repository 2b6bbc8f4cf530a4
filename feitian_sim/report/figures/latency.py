"""Figure ``latency``: latency percentiles of clients' file operations over time, one panel per operation."""

from __future__ import annotations

from collections.abc import Callable, Mapping

import numpy as np
from matplotlib.ticker import LogLocator, NullFormatter

from feitian_sim.kernel.metric import Tables
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.axis_units import latency, round_window_s
from feitian_sim.report.figure_builder import PLAIN, Drawing, Omitted, Panel, Sheet
from feitian_sim.report.figures.operations import longest_open_s, operation_names, selected
from feitian_sim.report.figures.throughput import runs_words
from feitian_sim.report.run_data import Evidence
from feitian_sim.report.series import Floats, Series, edges, over_runs, window_percentiles
from feitian_sim.report.style import BLUE, DASHED, DOTTED, SOLID, VERMILLION, Look, paper_style, twin
from feitian_sim.report.timeline import draw_timeline, time_scale

#: Style of each percentile; p99 is heavier and dotted, so that it is visible in grey print, too.
_PERCENTILES = {
    50: Look(BLUE, SOLID, 1.0, "."),
    95: Look("#009E73", DASHED, 1.0, "."),
    99: Look(VERMILLION, DOTTED, 1.3, "."),
}
_PANELS = 3
#: Returns for a run the times at which operations ended, and their durations, in seconds.
Took = Callable[[Tables], tuple[Floats, Floats]]
#: Limits of the number of windows. Within them, windows are wide enough for a p99, which needs a hundred operations.
_MOST_WINDOWS, _FEWEST_WINDOWS = 60, 12


def draw(evidence: Evidence, width_in: float, with_twin: bool = True) -> Drawing | Omitted:
    """The 50th, 95th and 99th percentile of the duration of successful operations, by operation."""
    windows = _windows(evidence)
    shown = {name: percentile_curves(evidence.runs, took_by(name), windows) for name in operation_names(evidence)}
    shown = {name: curves for name, curves in shown.items() if curves}
    if not shown:
        return Omitted("too few successful operations for a percentile")
    names = list(shown)[:_PANELS]
    sheet = Sheet([2.3] if len(names) == 1 else [1.45] * len(names), width_in)
    with paper_style():
        for name in names:
            open_s = longest_open_s(evidence.runs, "pangu.operation", name)
            # Operations that started shortly before the end are no sign of a problem.
            panel = percentile_panel(sheet, evidence, name, shown[name], open_s if open_s > windows[1] else 0.0)
            if with_twin and evidence.twin is not None:
                add_calm(panel, percentile_curves((evidence.twin,), took_by(name), windows))
    draw_timeline(sheet, evidence)
    return sheet.finish("latency", "Operation latency", _caption(evidence, float(windows[1]), names))


def add_calm(panel: Panel, curves: dict[int, Series]) -> None:
    """Add the median of the fault-free baseline, if it has enough operations."""
    if 50 in curves:
        panel.line("p50, no fault", curves[50], twin(_PERCENTILES[50]), front=2)


def percentile_panel(
    sheet: Sheet,
    evidence: Evidence,
    name: str,
    curves: dict[int, Series],
    open_s: float = 0.0,
    beside: Mapping[str, tuple[Series, Look]] | None = None,
) -> Panel:
    """A panel with percentiles over time, logarithmic where the values differ by decades.

    ``open_s`` is the age of the oldest operation that had not ended, which gets a mark at the end; 0 for none.
    ``beside`` has more curves, by their labels.
    """
    looks = {f"p{percent}": (series, _PERCENTILES[percent]) for percent, series in curves.items()}
    return latency_panel(sheet, evidence, name, {**looks, **(beside or {})}, open_s)


def latency_panel(
    sheet: Sheet, evidence: Evidence, name: str, curves: Mapping[str, tuple[Series, Look]], open_s: float = 0.0
) -> Panel:
    """A panel with latencies over time, by their labels; as :func:`percentile_panel`."""
    shown = [series for series, _ in curves.values()]
    least_s = min(float(np.nanmin(series.y)) for series in shown)
    largest_s = max(open_s, *(series.largest for series in shown))
    by_decade = largest_s > 15 * least_s
    scale = latency((least_s * largest_s) ** 0.5 if by_decade else largest_s)
    panel = sheet.panel(name, time_scale(evidence), scale, f"{name} latency")
    for label, (series, look) in curves.items():
        panel.line(label, series, look)
    if open_s:
        panel.open_mark("not ended", evidence.duration_s, open_s, VERMILLION)
    if by_decade:
        panel.axes.set_yscale("log")
        if largest_s < 100 * least_s:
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
    """The successful operations of one kind."""

    def took(run: Tables) -> tuple[Floats, Floats]:
        columns = selected(run, name, ok=True)
        if not columns:
            return np.zeros(0), np.zeros(0)
        return columns["time_s"], columns["time_s"] - columns["start_s"]

    return took


def _windows(evidence: Evidence) -> Floats:
    busiest = max((_operations(evidence, name) for name in operation_names(evidence)), default=0)
    return percentile_windows(evidence, busiest)


def percentile_windows(evidence: Evidence, busiest: int) -> Floats:
    """Windows that are wide enough for the percentiles of the most frequent operation; ``busiest`` is its count."""
    count = min(max(busiest // 150, _FEWEST_WINDOWS), _MOST_WINDOWS)
    return edges(evidence.duration_s, round_window_s(evidence.duration_s, count))


def _operations(evidence: Evidence, name: str) -> int:
    return min(len(selected(run, name, ok=True).get("time_s", ())) for run in evidence.runs)


def _caption(evidence: Evidence, window_s: float, names: list[str]) -> str:
    return (
        f"Percentiles of the duration of successful operations ({', '.join(names)}) that ended in each window of "
        f"{format_seconds(window_s)}. A percentile is left out of windows with too few operations to make it up: 20 for "
        "p95, 100 for p99. A triangle at the end: the oldest operation that had not ended, if older than a window."
        + runs_words(evidence)
    )
