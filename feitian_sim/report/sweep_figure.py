"""Figure of a sweep: metrics over a numeric axis, with a line for each value of another axis.

The sweep's summary lists the metrics: those that its scenario names.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from textwrap import wrap
from typing import Any

import numpy as np
from matplotlib.lines import Line2D
from matplotlib.ticker import FixedLocator, FuncFormatter, NullFormatter, NullLocator

from feitian_sim.kernel.units import parse_numbers
from feitian_sim.report.axis_units import Scale, scale_of
from feitian_sim.report.figure_builder import PLAIN, Drawing, FigureBuilder, Omitted, Panel, short_count
from feitian_sim.report.series import Series
from feitian_sim.report.style import COLUMN_IN, CYCLE, MARKERS, PAGE_IN, SeriesStyle, paper_style

#: More panels than these are shown in two columns across the page.
_ONE_COLUMN = 3
#: An axis is logarithmic when its largest number is at least this multiple of the smallest.
_DECADES = 50


@dataclass(frozen=True, slots=True)
class _Axis:
    """A numeric sweep axis: its key, its values converted to the base unit, and the unit they were written in."""

    key: str
    numbers: Mapping[str, float]
    scale: Scale


def draw(folder: Path) -> Drawing | Omitted:
    """The figure of a sweep's folder, or the reason why there is none."""
    summary = json.loads((folder / "summary.json").read_text(encoding="utf-8"))
    points: Sequence[Mapping[str, Any]] = summary["points"]
    if any(len(point["axes"]) < len(summary["axes"]) for point in points):
        return Omitted("the points do not all set the same keys")
    varied = {key: values for key, values in summary["axes"].items() if len(values) > 1}
    numeric = [axis for axis in (_axis(key, values) for key, values in varied.items()) if axis is not None]
    if not numeric:
        return Omitted("no axis has numbers; use feitian compare for other values")
    if len(varied) > 2:
        return Omitted(
            f"a figure shows one or two axes, and {len(varied)} vary ({', '.join(varied)}): "
            "give all but two of them one value with --set"
        )
    found = {name: rows for name in summary.get("shown", ()) if len(rows := _rows(points, name)) > 1}
    if not found:
        return Omitted("no metric that the scenario names was measured at two points")
    # The axis with more values is the x axis, which gives fewer lines.
    across = max(numeric, key=lambda axis: len(axis.numbers))
    other = next((key for key in varied if key != across.key), None)
    columns = 1 if len(found) <= _ONE_COLUMN else 2
    builder = FigureBuilder([1.5] * -(-len(found) // columns), PAGE_IN if columns == 2 else COLUMN_IN, columns)
    with paper_style():
        lines = varied[other] if other else [""]
        panels = [_panel(builder, rows, (across, other), name, lines) for name, rows in found.items()]
        while builder.has_room:
            builder.leave_empty()
        for panel in panels[-columns:]:
            panel.axes.set_xlabel(f"{across.key} ({across.scale.unit})" if across.scale.unit else across.key)
    over = across.key if other is None else f"{across.key} and {other}"
    named = "; ".join(f"{_label(rows[0][1])}: {name}".replace("\n", " ") for name, rows in found.items())
    several = ", with the 95 % interval of the mean over runs" if summary["runs"] > 1 else ""
    caption = f"{named}, at each point of the sweep{several} (feitian explain METRIC defines each)."
    if any(row["at_least"] for rows in found.values() for _, row in rows):
        caption += " Hollow marks are lower bounds: something had not ended when the run did."
    return builder.finish("sweep", f"Metrics over {over}", caption)


def _axis(key: str, values: Sequence[str]) -> _Axis | None:
    parsed = parse_numbers(values)
    if parsed is None or len(set(parsed[1])) < 2:
        return None
    numbers = dict(zip(values, parsed[1], strict=True))
    scales = sorted({_written_scale(value) for value in values})
    # Among the units in which values were written, the one that suits the middle value: 30s, 1m, 5m is shown in
    # minutes.
    middle = sorted(numbers.values())[(len(numbers) - 1) // 2]
    return _Axis(key, numbers, ([scale for scale in scales if scale.factor <= middle] or scales[:1])[-1])


def _written_scale(value: str) -> Scale:
    """The unit in which a value was written: MiB for ``64MiB``."""
    unit = re.sub(r"^.*[\d.\s]", "", value)
    factor = parse_numbers([f"1{unit}"])
    assert factor is not None, value
    return Scale(factor[1][0], f"1{unit}" if unit.startswith("/") else {"m": "min", "us": "µs"}.get(unit, unit))


def _rows(points: Sequence[Mapping[str, Any]], metric: str) -> list[tuple[Mapping[str, str], Mapping[str, Any]]]:
    """Return the axis values and the metric's row for each sweep point that measured ``metric``."""
    rows = [(point["axes"], row) for point in points for row in point["metrics"] if row["name"] == metric]
    return [(at, row) for at, row in rows if row["value"] is not None]


def _panel(
    builder: FigureBuilder,
    rows: Sequence[tuple[Mapping[str, str], Mapping[str, Any]]],
    axes: tuple[_Axis, str | None],
    metric: str,
    others: Sequence[str],
) -> Panel:
    across, other = axes
    values = [float(row["value"]) for _, row in rows]
    panel = builder.panel(metric, across.scale, scale_of(rows[0][1]["unit"], max(map(abs, values))), _label(rows[0][1]))
    panel.min_named = 1000
    for number, value in enumerate(others):
        line = [(across.numbers[at[across.key]], row) for at, row in rows if other is None or at[other] == value]
        if not line:
            continue
        line.sort(key=lambda point: point[0])
        series_style = CYCLE[number % len(CYCLE)]
        name = metric if other is None else f"{other.rpartition('.')[2]}: {value}"
        panel.line(
            name,
            _series(line),
            SeriesStyle(series_style.colour, series_style.dash, series_style.width, MARKERS[number % len(MARKERS)]),
        )
        drawn = panel.axes.lines[-1]
        drawn.set_markersize(3)
        _hollow(panel, drawn, [row["at_least"] for _, row in line])
        if other is not None:
            builder.mark(name, drawn)
    _x_axis(panel, sorted(across.numbers.values()))
    _y_axis(panel, values)
    return panel


def _hollow(panel: Panel, drawn: Line2D, is_bound: Sequence[bool]) -> None:
    """Draw the points of a line that are lower bounds with hollow marks."""
    if any(is_bound):
        x, y = (np.asarray(column)[np.array(is_bound)] for column in drawn.get_data())
        series_style: dict[str, Any] = {"marker": drawn.get_marker(), "markersize": 4, "markerfacecolor": "white"}
        panel.axes.plot(x, y, color=drawn.get_color(), linestyle="none", zorder=4, **series_style)
        panel.builder.mark_hollow()


def _series(line: Sequence[tuple[float, Mapping[str, Any]]]) -> Series:
    x, y = (np.array(column, dtype=np.float64) for column in zip(*((x, row["value"]) for x, row in line), strict=True))
    if all(row["interval"] is None for _, row in line):
        return Series(x, y)
    bounds = [row["interval"] or (row["value"], row["value"]) for _, row in line]
    low, high = (np.array(column, dtype=np.float64) for column in zip(*bounds, strict=True))
    return Series(x, y, low, high)


def _x_axis(panel: Panel, numbers: Sequence[float]) -> None:
    """Set the x axis, the same in every panel, with ticks at the points unless these are close together."""
    shown = np.array(numbers) / panel.x_scale.factor
    logarithmic = _spans_decades(numbers)
    if logarithmic:
        panel.axes.set_xscale("log")
    at = np.log(shown) if logarithmic else shown
    room = 0.04 * (at[-1] - at[0])
    ends = np.array([at[0] - room, at[-1] + room])
    panel.axes.set_xlim(*(np.exp(ends) if logarithmic else ends))
    if np.diff(at).min() >= 0.1 * (at[-1] - at[0]):
        panel.axes.xaxis.set_major_locator(FixedLocator(shown.tolist()))
        panel.axes.xaxis.set_minor_locator(NullLocator())
    panel.axes.xaxis.set_major_formatter(PLAIN)
    panel.axes.xaxis.set_minor_formatter(NullFormatter())


def _y_axis(panel: Panel, values: Sequence[float]) -> None:
    """Set the y axis, from zero or logarithmic, so that the lowest and the highest point are fully visible."""
    if _spans_decades(values):
        panel.axes.set_yscale("log")
        panel.axes.yaxis.set_minor_formatter(NullFormatter())
    elif min(values) >= 0:
        top = max(panel.axes.dataLim.y1, max(values) / panel.y_scale.factor) or 1.0
        panel.axes.set_ylim(-0.04 * top, 1.08 * top)
    panel.axes.yaxis.set_major_formatter(FuncFormatter(lambda value, _: short_count(value)))


def _spans_decades(numbers: Sequence[float]) -> bool:
    return min(numbers) > 0 and max(numbers) >= _DECADES * min(numbers)


def _label(row: Mapping[str, Any]) -> str:
    """Return a metric's label, wrapped at twenty characters to fit along a panel's y axis."""
    return "\n".join(wrap(row.get("label", row["name"]), 20))
