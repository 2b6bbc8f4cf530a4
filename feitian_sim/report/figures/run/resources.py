"""Figure ``resources``: the share of each Fuxi resource requested, granted, held and used, over time."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, Series, held_over_runs
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted, Panel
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
from feitian_sim.report.figures.drawing.time_axis import draw_timeline, format_runs, time_scale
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
    names = resource_names(data)
    if not names:
        return Omitted("resources were not sampled: there is no fuxi.usage")
    builder = FigureBuilder([1.35] * len(names), width_in)
    cut = False
    with paper_style():
        for name in names:
            panel = builder.panel(name, time_scale(data), PERCENT, name)
            largest = 0.0
            for column, (label, series_style) in _LEVELS.items():
                series = held_over_runs([share(run, name, column) for run in data.runs])
                largest = max(largest, series.largest)
                panel.line(label, series, series_style)
                if series.largest > _MAXIMUM:
                    cut = True
                    _mark_cut(panel, label, series, series_style)
            panel.axes.set_ylim(0, 100 * min(_MAXIMUM, max(0.05, 1.08 * largest)))
    draw_timeline(builder, data)
    return builder.finish("resources", "Resources requested, granted and used", _caption(data, cut))


def _mark_cut(panel: Panel, label: str, series: Series, series_style: SeriesStyle) -> None:
    """Draw the clipped part of a line along the panel's upper edge, and label it with its maximum."""
    axes, beyond = panel.axes, np.where(series.y > _MAXIMUM, 100 * _MAXIMUM, np.nan)
    times = series.x / panel.x_scale.factor
    axes.plot(
        times,
        beyond,
        color=series_style.colour,
        linestyle=series_style.dash,
        linewidth=2 * series_style.width,
        clip_on=False,
        zorder=4,
    )
    text = f"\N{UPWARDS ARROW} {label}: up to {100 * series.largest:,.0f} %"
    box = {"facecolor": "white", "edgecolor": "none", "pad": 1.0}
    axes.text(0.5, 0.93, text, transform=axes.transAxes, ha="center", va="top", fontsize=6, bbox=box, zorder=5)


def resource_names(data: RunData) -> tuple[str, ...]:
    """Return the names of the resources that the cluster has and that were requested, in sample order."""
    found: dict[str, None] = {}
    for run in data.runs:
        columns = run.columns(_USAGE)
        if columns:
            there = (columns["capacity"] > 0) & (columns["wanted"] > 0)
            found |= dict.fromkeys(columns["resource"][there].astype(str).tolist())
    return tuple(found)


def share(run: Tables, resource: str, column: str) -> tuple[Floats, Floats]:
    """The sample times of a resource, and a column of its samples divided by its capacity."""
    columns = run.columns(_USAGE)
    if not columns:
        return np.zeros(0), np.zeros(0)
    chosen = columns["resource"].astype(str) == resource
    capacity = np.maximum(columns["capacity"][chosen].astype(np.float64), 1.0)
    return columns["time_s"][chosen].astype(np.float64), columns[column][chosen] / capacity


def _caption(data: RunData, cut: bool) -> str:
    text = (
        "Shares of each resource of all machines: requested (granted and waited for), granted by the FuxiMaster, held by "
        "applications as far as they know, and used by the processes that Tubos have."
    )
    return text + (f" Requests above {100 * _MAXIMUM:g} % are cut off." if cut else "") + format_runs(data)
