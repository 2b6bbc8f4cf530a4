"""Figure ``databases``: transaction rate, commit latency and replication lag of databases, over time."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.metric import rows
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.axis_units import latency
from feitian_sim.report.figure_builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.latency import Percentiles, percentile_windows
from feitian_sim.report.figures.service_operations import rates_panel
from feitian_sim.report.figures.throughput import format_runs
from feitian_sim.report.latency_samples import latencies
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import over_runs, window_largest
from feitian_sim.report.style import CYCLE, paper_style
from feitian_sim.report.timeline import draw_timeline, time_scale

_TRANSACTION, _COMMIT, _LAG = "rds.transaction", "rds.commit_answered", "rds.lag"


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Transactions per second by kind, percentiles of the commit latency, and the lag of read replicas, over time."""
    if not any(run.count(_COMMIT) for run in data.runs):
        return Omitted("no database has committed anything: there is no rds.commit_answered")
    windows = percentile_windows(data, min(run.count(_COMMIT) for run in data.runs))
    percentiles = Percentiles(data, latencies(_COMMIT, start="written_s"), windows)
    has_replicas = any(run.count(_LAG, is_replica=True) for run in data.runs)
    builder = FigureBuilder([1.3, *[1.5] * bool(percentiles.curves), *[1.1] * has_replicas], width_in)
    with paper_style():
        rates_panel(builder, data, _TRANSACTION, maximum=5)
        if percentiles.curves:
            percentiles.draw(builder, "commit", with_baseline)
        if has_replicas:
            _lag_panel(builder, data)
    draw_timeline(builder, data)
    return builder.finish("databases", "Transactions of databases", _caption(data, float(windows[1])))


def _lag_panel(builder: FigureBuilder, data: RunData) -> None:
    """Draw the maximum replication lag of any read replica over time."""
    sampled_s = np.unique(np.concatenate([run.column(_LAG, "time_s") for run in data.runs]))
    edges = np.append(sampled_s, data.duration_s)
    found = [rows(run.columns(_LAG), is_replica=True) for run in data.runs]
    largest = [window_largest(samples["time_s"], samples["lag_s"], edges) for samples in found if samples]
    series = over_runs(sampled_s, largest)
    panel = builder.panel("lag", time_scale(data), latency(series.largest), "replica lag")
    panel.line("of the replica furthest behind", series, CYCLE[0])
    panel.axes.set_ylim(bottom=0)


def _caption(data: RunData, window_s: float) -> str:
    return (
        "Transactions that have committed, by kind, and those that were given up; percentiles of how long a commit took "
        f"that was answered in each window of {format_seconds(window_s)}, until its record was durable wherever it must "
        "be; the self-reported lag of read replicas." + format_runs(data)
    )
