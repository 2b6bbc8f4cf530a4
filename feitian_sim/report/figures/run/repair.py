"""Figure ``repair``: the replicas that wait to be restored; and the panel of repair throughput."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.curves import fit_bins, trace_repair
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, average_steps, peaks, step_series, window_of
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import DASHED, GREEN, PURPLE, SOLID, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.time_axis import draw_timeline, format_runs, time_scale
from feitian_sim.report.figures.drawing.units import Scale, rate
from feitian_sim.report.figures.run.shared_series import WINDOWS, read_sampled_series

_RATE = SeriesStyle(GREEN, SOLID)
_BACKLOG = SeriesStyle(VERMILLION, DASHED)
_RUNNING = SeriesStyle(PURPLE, SOLID)


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the peak number of replicas to restore in each window, and the number of running chunk copies.

    The repair traffic is here too if the figure ``recovery`` does not show it.
    """
    if not repaired(data):
        return Omitted("nothing was repaired")
    windows = fit_bins(data.duration_s, WINDOWS, data.timeline.triggers)
    backlog = step_series(windows, [_backlog(run, windows) for run in data.runs])
    running = read_sampled_series(data, "pangu.repair_queue", "running")
    has_traffic = not is_about_pangu(data)
    builder = FigureBuilder([1.4, 1.4] if has_traffic else [2.0], width_in)
    with paper_style():
        panel = builder.panel("backlog", time_scale(data), Scale(1.0, ""), "replicas")
        panel.min_named = 1
        panel.line("replicas to restore", backlog, _BACKLOG, steps=True)
        panel.counts_by_decade(backlog.largest)
        if running.largest > 0:
            panel.line("concurrent repairs", running, _RUNNING, steps=True)
        if has_traffic:
            repair_panel(builder, data)
    draw_timeline(builder, data)
    caption = "The peak number of replicas to restore in each bin, and the concurrent repairs."
    return builder.finish("repair", "Repair queue", caption + format_runs(data))


def is_about_pangu(data: RunData) -> bool:
    """Whether a workload calls Pangu, or the scenario gives it a dataset."""
    return bool((data.scenario.get("pangu") or {}).get("dataset")) or any(map(is_pangu_called, data.runs))


def is_pangu_called(run: Tables) -> bool:
    """Whether a workload has sent requests to Pangu itself, and not only through a job or a service."""
    kinds = ("pangu.operation", "pangu.operation_bin", "pangu.progress")
    return any(run.count(kind) > run.count(kind, load="") for kind in kinds)


def repaired(data: RunData) -> bool:
    """Whether any chunk was repaired, at least in part, in any run."""
    return any(run.count("pangu.repair") or run.count("hardware.transferred", purpose="repair") for run in data.runs)


def repair_panel(builder: FigureBuilder, data: RunData) -> None:
    """The panel of repair throughput."""
    series = average_steps([trace_repair(run) for run in data.runs])
    panel = builder.panel("repair", time_scale(data), rate(series.largest), "repair traffic")
    panel.line("repair", series, _RATE, steps=True)
    panel.axes.set_ylim(bottom=0)


def _backlog(run: Tables, windows: Floats) -> Floats:
    """Return the peak repair backlog per window, from finished repairs and from repair queue samples."""
    columns = run.columns("pangu.repair")
    chunks = run.column("pangu.repair", "chunks").astype(np.float64)
    highest = np.zeros(len(windows) - 1)
    if columns:
        times_s = np.concatenate([columns["queued_s"], columns["time_s"]])
        highest = peaks(times_s, np.concatenate([chunks, -chunks]), windows)
    waiting = run.column("pangu.repair_queue", "queued") + run.column("pangu.repair_queue", "running")
    np.maximum.at(highest, window_of(run.column("pangu.repair_queue", "time_s"), windows), waiting)
    return highest
