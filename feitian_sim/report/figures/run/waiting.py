"""Figure ``waiting``: the tail distribution of the time that requests wait for a CPU core."""

import numpy as np

from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, Series, downsample_series
from feitian_sim.report.figures.drawing.builder import PLAIN, Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import BLUE, DASHED, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.units import PERCENT, choose_latency_scale

_WAITED, _SERVED = SeriesStyle(BLUE), SeriesStyle(VERMILLION, DASHED)
#: Number of the longest times that are left out, because they are too few for a share.
_FEWEST = 10


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the tail distributions of waiting and service times. Exponential times form a straight line."""
    waited_s, served_s = (_pool_durations_s(data, column) for column in ("waited_s", "service_s"))
    if len(waited_s) <= _FEWEST:
        return Omitted("no request was served by a core alone: there is no hardware.request")
    still = [run.collect_durations(None, "hardware.request", "wait") for run in data.runs]
    open_s = [np.concatenate([durations.open, durations.recurring]) for durations in still if durations is not None]
    waited_s = np.concatenate([waited_s, *open_s])
    scale = choose_latency_scale(float(waited_s.mean()) or float(served_s.mean()))
    builder = FigureBuilder([2.3], width_in)
    with paper_style():
        panel = builder.add_panel("waiting", scale, PERCENT, "requests that take longer")
        panel.draw_line(f"waiting, mean {scale.format(float(waited_s.mean()))}", _compute_ccdf(waited_s), _WAITED)
        panel.draw_line(f"service, mean {scale.format(float(served_s.mean()))}", _compute_ccdf(served_s), _SERVED)
        panel.axes.set_yscale("log")
        panel.axes.yaxis.set_major_formatter(PLAIN)
        panel.axes.set_xlim(left=0)
        panel.axes.set_xlabel(f"time ({scale.unit})")
    return builder.finish("waiting", "Waiting times", _CAPTION)


def _pool_durations_s(data: RunData, column: str) -> Floats:
    """Return a duration column pooled over all runs, excluding requests that arrived during the warm-up."""
    tables = [run.columns("hardware.request") for run in data.runs]
    parts = [columns[column][columns["arrived_s"] >= data.warmup_s] for columns in tables if columns]
    return np.concatenate(parts).astype(np.float64) if parts else np.zeros(0)


def _compute_ccdf(times_s: Floats) -> Series:
    ordered = np.sort(times_s)[:-_FEWEST]
    longer = 1.0 - np.arange(1, len(ordered) + 1) / len(times_s)
    return downsample_series(ordered, longer)


_CAPTION = "Share of the requests that waited, or were served, for longer than a given time."
