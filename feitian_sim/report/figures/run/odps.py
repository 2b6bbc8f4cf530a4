"""Figure ``queries``: the queries of ODPS that run and wait over time."""

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, hold_over_runs
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import CYCLE, paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import Scale

_PROJECTS = "odps.projects"
_LINES = {"running": ("running", CYCLE[0]), "waiting for the quota": ("waiting", CYCLE[1])}


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the queries of ODPS that run and wait over time."""
    if not any(run.count(_PROJECTS) for run in data.runs):
        return Omitted("there is no ODPS: there is no odps.projects")
    builder = FigureBuilder([2.0], width_in)
    with paper_style():
        panel = builder.add_panel("queries", choose_time_scale(data), Scale(1.0, ""), "queries")
        for label, (column, series_style) in _LINES.items():
            series = hold_over_runs([_sum_over_projects(run, column) for run in data.runs])
            panel.draw_line(label, series, series_style, steps=True)
        panel.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    caption = "Queries that run, and queries that wait for their project's quota."
    return builder.finish("queries", "Queries of ODPS", caption + format_runs(data))


def _sum_over_projects(run: Tables, column: str) -> tuple[Floats, Floats]:
    """Return the sample times, and ``column`` summed over all ODPS projects at each."""
    times_s, places = np.unique(run.read_column(_PROJECTS, "time_s"), return_inverse=True)
    return times_s, np.bincount(places, run.read_column(_PROJECTS, column)).astype(np.float64)
