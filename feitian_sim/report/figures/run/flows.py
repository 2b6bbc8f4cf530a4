"""Figure ``flows``: distribution of the flow completion times of a replayed flow trace."""

import numpy as np

from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, Series, downsample_series
from feitian_sim.report.figures.drawing.builder import PLAIN, Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import BLUE, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.units import LOG_RANGE, PERCENT, choose_latency_scale

_ALL = SeriesStyle(BLUE)
_BY_SIZE = (SeriesStyle(VERMILLION, (0, (4, 1.5))), SeriesStyle("#009E73", (0, (1, 1.2)), 1.4))
#: Flows below and above this size have separate curves: short flows wait, long flows share.
_SHORT_BYTES = 1_000_000


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Empirical distribution of flow completion times over all runs, all flows and by size."""
    times_s, sizes = _read_completions(data)
    if not len(times_s):
        return Omitted("no flow of a trace was completed: there is no hardware.flow")
    still = [run.collect_durations(None, "hardware.flow") for run in data.runs]
    unfinished = sum(len(durations) for durations in still if durations is not None)
    scale = choose_latency_scale(float(np.median(times_s)))
    builder = FigureBuilder([2.3], width_in)
    with paper_style():
        panel = builder.add_panel("flows", scale, PERCENT, "flows completed")
        panel.draw_line(f"all {len(times_s) + unfinished:,} flows", _compute_cdf(times_s, unfinished), _ALL, steps=True)
        short = sizes < _SHORT_BYTES
        parts = (("below 1 MB", times_s[short]), ("1 MB and more", times_s[~short]))
        for (label, part), series_style in zip(parts, _BY_SIZE, strict=True):
            if 0 < len(part) < len(times_s):
                panel.draw_line(label, _compute_cdf(part), series_style, steps=True)
        if times_s.max() > LOG_RANGE * times_s.min():
            panel.axes.set_xscale("log")
            panel.axes.xaxis.set_major_formatter(PLAIN)
        else:
            panel.axes.set_xlim(left=0)
        panel.axes.set_ylim(0, 100)
        panel.axes.set_xlabel(f"flow completion time ({scale.unit})")
    return builder.finish("flows", "Flow completion times", _format_caption(len(times_s) + unfinished, unfinished))


def _read_completions(data: RunData) -> tuple[Floats, Floats]:
    tables = [run.columns("hardware.flow") for run in data.runs]
    tables = [columns for columns in tables if columns]
    if not tables:
        return np.zeros(0), np.zeros(0)
    times = np.concatenate([columns["finish_s"] - columns["start_s"] for columns in tables])
    sizes = np.concatenate([columns["size_bytes"] for columns in tables])
    finished = times > 0
    return times[finished], sizes[finished].astype(np.float64)


def _compute_cdf(times_s: Floats, unfinished: int = 0) -> Series:
    """Return the CDF of flow completion times. Unfinished flows count as longer than all others."""
    ordered = np.sort(times_s)
    share = np.arange(len(ordered) + 1) / (len(ordered) + unfinished)
    return downsample_series(np.append(ordered[:1], ordered), share)


def _format_caption(flows: int, unfinished: int) -> str:
    unfinished_note = f" {unfinished:,} had not completed when the run ended." if unfinished else ""
    return f"Share of the {flows:,} replayed flows that completed within a given time.{unfinished_note}"
