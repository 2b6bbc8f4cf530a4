"""Figure ``completion``: distributions of job completion time and slowdown (time / critical path)."""

import numpy as np

from feitian_sim.experiments.results.job_times import measure_job_durations
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, downsample_series
from feitian_sim.report.figures.drawing.builder import PLAIN, Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.drawing.style import BLUE, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.units import LOG_RANGE, PERCENT, Scale, run_time


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the distributions of completion time and slowdown for jobs that finished after the warm-up."""
    jobs = [measure_completions(run) for run in data.runs]
    times_s = np.concatenate([took for took, _ in jobs]) if jobs else np.zeros(0)
    slowdowns = np.concatenate([slow for _, slow in jobs]) if jobs else np.zeros(0)
    slowdowns = slowdowns[np.isfinite(slowdowns)]
    lasted_s = np.concatenate([measure_unfinished_ages_s(run) for run in data.runs]) if jobs else np.zeros(0)
    if not len(times_s):
        more = f"; {len(lasted_s):,} had not ended when the run did" if len(lasted_s) else ""
        return Omitted(f"no job finished: there is no fuxi.app_ended of a job{more}")
    if len(times_s) + len(lasted_s) <= len(data.runs):
        return Omitted("a single job has no distribution")
    scale = run_time(float(np.percentile(times_s, 90)))
    builder = FigureBuilder([1.7, 1.7] if len(slowdowns) else [2.2], width_in)
    with paper_style():
        panel = builder.add_panel("completion", scale, PERCENT, "jobs finished")
        some = f", {len(lasted_s):,} more had not ended" if len(lasted_s) else ""
        _draw_distribution(panel, f"all {len(times_s):,} jobs{some}", times_s, SeriesStyle(BLUE), lasted_s)
        panel.axes.set_xlabel(f"job completion time ({scale.unit})")
        if len(slowdowns):
            below = builder.add_panel("slowdown", Scale(1.0, ""), PERCENT, "jobs finished")
            _draw_distribution(below, f"all {len(slowdowns):,} jobs", slowdowns, SeriesStyle(VERMILLION))
            below.axes.set_xlabel("slowdown (times the critical path)")
    return builder.finish(
        "completion", "Completion of jobs", _format_caption(len(times_s), len(lasted_s), len(slowdowns))
    )


def _draw_distribution(
    panel: Panel, label: str, values: Floats, series_style: SeriesStyle, lasted: Floats | None = None
) -> None:
    x, share = estimate_cdf(values, np.zeros(0) if lasted is None else lasted)
    panel.draw_line(label, downsample_series(x, share), series_style, steps=True)
    if x[-1] > LOG_RANGE * max(1e-9, float(x[0])):
        panel.axes.set_xscale("log")
        panel.axes.xaxis.set_major_formatter(PLAIN)
    else:
        panel.axes.set_xlim(0, 1.05 * float(x[-1]) / panel.x_scale.factor or None)
    panel.axes.set_ylim(0, 100)


def estimate_cdf(ended: Floats, lasted: Floats) -> tuple[Floats, Floats]:
    """Return the CDF of durations, using the Kaplan-Meier estimate if there are censored durations.

    ``lasted`` holds the ages of unfinished items. The curve stays below 1 if the longest duration is censored.
    """
    order = np.argsort(np.concatenate([ended, lasted]), kind="stable")
    x = np.concatenate([ended, lasted])[order]
    share: Floats = (np.arange(len(x), dtype=np.float64) + 1) / len(x)
    if len(lasted):
        at_risk = np.arange(len(x), 0, -1, dtype=np.float64)
        survive: Floats = np.where(order < len(ended), 1 - 1 / at_risk, 1.0)
        share = 1.0 - np.cumprod(survive, dtype=np.float64)
    return np.append(x[:1], x), np.append(0.0, share)


def measure_unfinished_ages_s(run: Tables) -> Floats:
    """For each job that had not ended at the end of the run, the time since its submission."""
    return np.array(list(measure_job_durations(run).unfinished_s.values()), dtype=np.float64)


def measure_completions(run: Tables) -> tuple[Floats, Floats]:
    """For each job that finished after the warm-up: its duration, and its slowdown, NaN where that is not known."""
    by_job = measure_job_durations(run).succeeded_s
    took_s = np.array(list(by_job.values()), dtype=np.float64)
    ideal = read_ideal_durations_s(run)
    best = np.array([ideal.get(job, np.nan) for job in by_job], dtype=np.float64)
    return took_s, np.where(best > 0, took_s / np.where(best > 0, best, 1.0), np.nan)


def read_ideal_durations_s(run: Tables) -> dict[str, float]:
    """Return each job's ideal duration without any waiting: the length of its critical path."""
    columns = run.columns("fuxi.job_ended")
    if not columns:
        return {}
    return {str(job): float(critical_s) for job, critical_s in zip(columns["job"], columns["critical_s"], strict=True)}


def _format_caption(jobs: int, still: int, slowed: int) -> str:
    text = f"Completion times of {jobs:,} jobs."
    if still:
        text += f" {still:,} unfinished jobs count with their age (Kaplan-Meier)."
    if slowed:
        text += " Slowdown is completion time divided by the critical path."
    return text
