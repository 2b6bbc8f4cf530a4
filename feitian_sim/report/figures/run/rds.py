"""Figure ``databases``: the replication lag of read replicas over time."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.measures.metric import rows
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import over_runs, window_largest
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import CYCLE, paper_style
from feitian_sim.report.figures.drawing.time_axis import draw_timeline, format_runs, time_scale
from feitian_sim.report.figures.drawing.units import latency

_LAG = "rds.lag"


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the replication lag of read replicas over time."""
    if not any(run.count(_LAG, is_replica=True) for run in data.runs):
        return Omitted("no database has a read replica")
    sampled_s = np.unique(np.concatenate([run.column(_LAG, "time_s") for run in data.runs]))
    edges = np.append(sampled_s, data.duration_s)
    found = [rows(run.columns(_LAG), is_replica=True) for run in data.runs]
    largest = [window_largest(samples["time_s"], samples["lag_s"], edges) for samples in found if samples]
    series = over_runs(sampled_s, largest)
    builder = FigureBuilder([2.0], width_in)
    with paper_style():
        panel = builder.panel("lag", time_scale(data), latency(series.largest), "replica lag")
        panel.line("of the replica furthest behind", series, CYCLE[0])
        panel.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    caption = "The self-reported lag of the read replica that is furthest behind."
    return builder.finish("databases", "Lag of read replicas", caption + format_runs(data))
