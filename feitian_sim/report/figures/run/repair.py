"""Figure ``repair``: the replicas that wait to be restored; and the panel of repair throughput."""

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.curves import fit_bins, trace_repair
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, average_steps, compute_window_peaks, locate_windows, step_series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import DASHED, GREEN, PURPLE, SOLID, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import Scale, choose_byte_rate_scale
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
    backlog = step_series(windows, [_measure_backlog(run, windows) for run in data.runs])
    running = read_sampled_series(data, "pangu.repair_queue", "running")
    has_traffic = not is_about_pangu(data)
    builder = FigureBuilder([1.4, 1.4] if has_traffic else [2.0], width_in)
    with paper_style():
        panel = builder.add_panel("backlog", choose_time_scale(data), Scale(1.0, ""), "replicas")
        panel.min_named = 1
        panel.draw_line("replicas to restore", backlog, _BACKLOG, steps=True)
        panel.set_symlog_count_axis(backlog.largest)
        if running.largest > 0:
            panel.draw_line("concurrent repairs", running, _RUNNING, steps=True)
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
    panel = builder.add_panel("repair", choose_time_scale(data), choose_byte_rate_scale(series.largest), "repair traffic")
    panel.draw_line("repair", series, _RATE, steps=True)
    panel.axes.set_ylim(bottom=0)


def _measure_backlog(run: Tables, windows: Floats) -> Floats:
    """Return the peak repair backlog per window, from finished repairs and from repair queue samples."""
    columns = run.columns("pangu.repair")
    chunks = run.read_column("pangu.repair", "chunks").astype(np.float64)
    highest = np.zeros(len(windows) - 1)
    if columns:
        times_s = np.concatenate([columns["queued_s"], columns["time_s"]])
        highest = compute_window_peaks(times_s, np.concatenate([chunks, -chunks]), windows)
    waiting = run.read_column("pangu.repair_queue", "queued") + run.read_column("pangu.repair_queue", "running")
    np.maximum.at(highest, locate_windows(run.read_column("pangu.repair_queue", "time_s"), windows), waiting)
    return highest
