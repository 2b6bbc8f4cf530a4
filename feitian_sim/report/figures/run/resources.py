"""Figure ``resources``: the share of each Fuxi resource requested, granted, held and used, over time."""

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, hold_over_runs
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import (
    BLACK,
    BLUE,
    DASH_DOT,
    DASHED,
    DOTTED,
    GREEN,
    SOLID,
    VERMILLION,
    SeriesStyle,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import PERCENT

_USAGE = "fuxi.usage"
#: From requested down to used, with the terms of the Fuxi paper (VLDB 2014, fig. 10).
_LEVELS = {
    "wanted": ("requested", SeriesStyle(BLACK, DOTTED, 0.9)),
    "planned": ("granted", SeriesStyle(BLUE, SOLID)),
    "obtained": ("held by applications", SeriesStyle(GREEN, DASH_DOT)),
    "used": ("used by jobs", SeriesStyle(VERMILLION, DASHED)),
}
#: Demand above this is cut off; otherwise the other lines would lie at the bottom.
_MAXIMUM = 3.0


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw one panel for each Fuxi resource that the cluster has and that was requested."""
    names = list_resource_names(data)
    if not names:
        return Omitted("resources were not sampled: there is no fuxi.usage")
    builder = FigureBuilder([1.35] * len(names), width_in)
    peak = 0.0
    with paper_style():
        for name in names:
            resource = name.upper() if name in ("cpu", "gpu") else name
            panel = builder.add_panel(name, choose_time_scale(data), PERCENT, f"share of {resource}")
            largest = 0.0
            for column, (label, series_style) in _LEVELS.items():
                series = hold_over_runs([share(run, name, column) for run in data.runs])
                largest = max(largest, series.largest)
                panel.draw_line(label, series, series_style)
            peak = max(peak, largest)
            panel.axes.set_ylim(0, 100 * min(_MAXIMUM, max(0.05, 1.08 * largest)))
    draw_timeline(builder, data)
    return builder.finish("resources", "Resources requested, granted and used", _format_caption(data, peak))


def list_resource_names(data: RunData) -> tuple[str, ...]:
    """Return the names of the resources that the cluster has and that were requested, in sample order."""
    names: dict[str, None] = {}
    for run in data.runs:
        columns = run.columns(_USAGE)
        if columns:
            is_requested = (columns["capacity"] > 0) & (columns["wanted"] > 0)
            names |= dict.fromkeys(columns["resource"][is_requested].astype(str).tolist())
    return tuple(names)


def share(run: Tables, resource: str, column: str) -> tuple[Floats, Floats]:
    """The sample times of a resource, and a column of its samples divided by its capacity."""
    columns = run.columns(_USAGE)
    if not columns:
        return np.zeros(0), np.zeros(0)
    chosen = columns["resource"].astype(str) == resource
    capacity = np.maximum(columns["capacity"][chosen].astype(np.float64), 1.0)
    return columns["time_s"][chosen].astype(np.float64), columns[column][chosen] / capacity


def _format_caption(data: RunData, peak: float) -> str:
    text = "Shares of all machines' resources."
    if peak > _MAXIMUM:
        text += f" Requests reach {100 * peak:,.0f} %, beyond the axis."
    return text + format_runs(data)
