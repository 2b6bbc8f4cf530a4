"""Figure ``decisions``: the FuxiMaster's scheduling decisions, their rate and their latency."""

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, compute_edges, locate_windows, step_series
from feitian_sim.report.figures.drawing.builder import PLAIN, Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import BLUE, DASHED, SOLID, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import Scale, choose_latency_scale, round_window_s

_DECISIONS = "fuxi.decisions"
_MEAN = SeriesStyle(BLUE, SOLID, 0.8)
_LONGEST = SeriesStyle(VERMILLION, DASHED, 0.8)
_RATE = SeriesStyle(BLUE, SOLID)
#: About as many windows as a figure's column can show.
_WINDOWS = 150


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the mean and maximum decision latency per window, and below it the decisions per second."""
    if not any(run.read_column(_DECISIONS, "count").sum() for run in data.runs):
        return Omitted("nothing was decided: there is no fuxi.decisions")
    windows = compute_edges(data.duration_s, round_window_s(data.duration_s, _WINDOWS))
    sums = [_summarize_windows(run, windows) for run in data.runs]
    mean = step_series(windows, [np.where(count > 0, total / np.maximum(count, 1), np.nan) for count, total, _ in sums])
    longest = step_series(windows, [np.where(count > 0, maximum, np.nan) for count, _, maximum in sums])
    builder = FigureBuilder([1.6, 1.0], width_in)
    with paper_style():
        scale = choose_latency_scale(float(np.nanmedian(mean.y)) or 1e-3)
        panel = builder.add_panel("latency", choose_time_scale(data), scale, "decision latency")
        panel.draw_line("max", longest, _LONGEST, steps=True)
        panel.draw_line("mean", mean, _MEAN, steps=True)
        if longest.largest > 20 * float(np.nanmedian(mean.y)):
            panel.axes.set_yscale("log")
            panel.axes.yaxis.set_major_formatter(PLAIN)
        else:
            panel.axes.set_ylim(0, 1.1 * longest.largest / scale.factor)
        rates = step_series(windows, [count / np.diff(windows) for count, _, _ in sums])
        below = builder.add_panel("rate", choose_time_scale(data), Scale(1.0, "1/s"), "decision rate")
        below.draw_line("decisions", rates, _RATE, steps=True)
        below.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    return builder.finish("decisions", "Scheduling decisions", _format_caption(float(windows[1])) + format_runs(data))


def _summarize_windows(run: Tables, windows: Floats) -> tuple[Floats, Floats, Floats]:
    """Return the number of decisions, their total latency and their maximum latency in each window."""
    count, total, maximum = (np.zeros(len(windows) - 1) for _ in range(3))
    columns = run.columns(_DECISIONS)
    if columns:
        # A sample covers the time before it.
        where = locate_windows(np.maximum(columns["time_s"] - 1e-9, 0.0), windows)
        np.add.at(count, where, columns["count"].astype(np.float64))
        np.add.at(total, where, columns["total_s"])
        np.maximum.at(maximum, where, columns["longest_s"])
    return count, total, maximum


def _format_caption(window_s: float) -> str:
    return f"Latency, including queueing, and rate of the FuxiMaster's decisions, in bins of {format_seconds(window_s)}."
