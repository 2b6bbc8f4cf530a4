"""Figures over time on a page, where ``static/time_plots.js`` draws them with hover and zoom.

Each figure's element holds its :class:`TimePlot` as JSON, in seconds and base units.
"""

import math
from typing import TYPE_CHECKING, Any

import numpy as np
from jinja2.utils import htmlsafe_json_dumps
from markupsafe import Markup

from feitian_sim.report.figures.drawing.units import Scale, scale_of
from feitian_sim.report.formats.charts import read_chart_library, read_chart_style, read_static

if TYPE_CHECKING:
    from feitian_sim.report.data.series import Floats
    from feitian_sim.report.figures.drawing.builder import Drawing
    from feitian_sim.report.figures.drawing.time_plot import Span, TimeLine, TimePanel

#: Significant digits in the page. The hover shows three of a value, and whole numbers are kept whole.
_VALUE_DIGITS = 7
_TIME_DIGITS = 11
_BAND_DIGITS = 5

_ELEMENT = Markup(
    '<div class="time-plot" role="group" aria-label="{title}" data-figure="{name}">'
    '<script type="application/json">{record}</script>'
    "<noscript><p>This plot needs JavaScript. The same figure is in <code>figures/{name}.svg</code>.</p></noscript>"
    "</div>"
)


def format_time_plot(drawing: Drawing) -> Markup:
    """Return the element that shows a figure over time, and fills the width of its container.

    The page also needs :func:`format_time_plot_assets`. Raises ValueError if the drawing has no ``time_plot``.
    """
    plot = drawing.time_plot
    if plot is None:
        raise ValueError(f"the figure {drawing.name!r} is not a time plot: show its image")
    record = {
        "timeScale": plot.time_scale._asdict(),
        "start": plot.start_s,
        "end": plot.end_s,
        "panels": [_describe_panel(panel) for panel in plot.panels],
        "spans": [_describe_span(span) for span in plot.spans],
    }
    text = htmlsafe_json_dumps(record, separators=(",", ":"), allow_nan=False)
    return _ELEMENT.format(title=drawing.title, name=drawing.name, record=text)


def format_time_plot_assets() -> Markup:
    """Return the style and the scripts of all time plots, for the end of the page's body."""
    return Markup(
        f"<style>{read_chart_style()}{read_static('time_plots.css')}</style>\n"
        f"<script>{read_chart_library()}</script>\n"
        f'<script type="module">{read_static("time_plots.js")}</script>'
    )


def _describe_span(span: Span) -> dict[str, Any]:
    return {
        "kind": span.kind,
        "label": span.label,
        "start": span.start_s,
        "end": span.end_s,
        "isNamed": span.is_named,
        "colour": span.style.colour if span.style else span.colour or None,
    }


def _describe_panel(panel: TimePanel) -> dict[str, Any]:
    return {
        "name": panel.name,
        "label": panel.label,
        "scale": panel.scale._asdict(),
        "hoverScales": _list_hover_scales(panel.scale),
        "axis": panel.axis,
        "limits": panel.limits,
        "lines": [_describe_line(line) for line in panel.lines],
    }


def _list_hover_scales(axis_scale: Scale) -> list[dict[str, Any]]:
    """Return the units of single values, each with the smallest value that it is for: 566 µs, not 0.000566 s."""
    powers = [10.0**power for power in range(-6, 16)]
    for base_unit in ("s", "B", "B/s"):
        smallest = {scale_of(base_unit, value): value for value in reversed(powers)}
        if axis_scale in smallest:
            return [{"smallest": value, **scale._asdict()} for scale, value in smallest.items()]
    return []


def _describe_line(line: TimeLine) -> dict[str, Any]:
    series = line.series
    is_bound = np.zeros(len(series.x), dtype=bool) if series.is_bound is None else series.is_bound.astype(bool)
    kept = np.isfinite(series.x)
    if line.steps:
        # A step that repeats the one before it changes neither the line nor the hover.
        columns = np.stack([column for column in (series.y, series.low, series.high) if column is not None])
        kept[1:-1] &= (columns[:, 1:-1] != columns[:, :-2]).any(axis=0) | is_bound[1:-1] | is_bound[:-2]
    dash = line.style.dash
    return {
        "label": line.label,
        "colour": line.style.colour,
        "width": line.style.width,
        "dash": [] if isinstance(dash, str) else dash[1],
        "hasStroke": dash != "none",
        "steps": line.steps,
        "dotMarker": line.style.marker if line.is_dots else None,
        "times": _round(series.x[kept], _VALUE_DIGITS if line.is_dots else _TIME_DIGITS),
        "values": _round(series.y[kept], _BAND_DIGITS if line.is_dots else _VALUE_DIGITS),
        "low": None if series.low is None else _round(series.low[kept], _BAND_DIGITS),
        "high": None if series.high is None else _round(series.high[kept], _BAND_DIGITS),
        "bounds": np.flatnonzero(is_bound[kept]).tolist(),
    }


def _round(values: Floats, digits: int) -> list[float | None]:
    """Return numbers that are short in JSON, and None in a gap."""
    rounded: list[float | None] = []
    for value in values.astype(np.float64).tolist():
        if not math.isfinite(value):
            rounded.append(None)
        elif value.is_integer() or abs(value) >= 10**digits:
            rounded.append(round(value))
        else:
            rounded.append(float(f"{value:.{digits}g}"))
    return rounded
