"""Figure ``databases``: the replication lag of read replicas over time."""

import numpy as np

from feitian_sim.kernel.measures.metric import select_rows
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import compute_median_over_runs, compute_window_maxima
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import CYCLE, paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import choose_latency_scale

_LAG = "rds.lag"


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the replication lag of read replicas over time."""
    if not any(run.count(_LAG, is_replica=True) for run in data.runs):
        return Omitted("no database has a read replica")
    sampled_s = np.unique(np.concatenate([run.read_column(_LAG, "time_s") for run in data.runs]))
    edges = np.append(sampled_s, data.duration_s)
    found = [select_rows(run.columns(_LAG), is_replica=True) for run in data.runs]
    largest = [compute_window_maxima(samples["time_s"], samples["lag_s"], edges) for samples in found if samples]
    series = compute_median_over_runs(sampled_s, largest)
    builder = FigureBuilder([2.0], width_in)
    with paper_style():
        panel = builder.add_panel("lag", choose_time_scale(data), choose_latency_scale(series.largest), "replica lag")
        panel.draw_line("of the replica furthest behind", series, CYCLE[0])
        panel.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    caption = "The self-reported lag of the read replica that is furthest behind."
    return builder.finish("databases", "Lag of read replicas", caption + format_runs(data))
