"""Figure of a sweep: metrics over one axis, with a line for each value of another axis.

The metrics are those of the scenario's ``show``; without it, those of the sweep's table that differ.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from textwrap import fill, wrap
from typing import Any

import numpy as np
from matplotlib.lines import Line2D
from matplotlib.ticker import FixedLocator, FuncFormatter, NullFormatter, NullLocator

from feitian_sim.experiments.sweep.table_rows import TableRow
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.report.data.run_data import read_document
from feitian_sim.report.data.series import Series
from feitian_sim.report.data.variant_table import Part, VariantRow, VariantValue, read_sweep_rows
from feitian_sim.report.data.variants import SweepAxis, Variants, parse_axes
from feitian_sim.report.figures.drawing.builder import PLAIN, Drawing, FigureBuilder, Layout, Omitted, Panel, short_count
from feitian_sim.report.figures.drawing.style import SeriesStyle, choose_styles, paper_style
from feitian_sim.report.figures.drawing.units import scale_of
from feitian_sim.report.figures.study.scaling import SIZE_KEYS, count_servers, read_cluster

#: More panels than these are shown in two columns across the page.
_ONE_COLUMN = 3
#: An axis is logarithmic when its largest number is at least this multiple of the smallest.
_DECADES = 50
#: The characters that fit along a panel's y axis.
_LABEL_WIDTH = 20


def draw(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The figure of a sweep's folder, or the reason why there is none."""
    summary = read_document(variants.folder / "summary.json")
    points: Sequence[Mapping[str, Any]] = summary["points"]
    if any(len(point["axes"]) < len(summary["axes"]) for point in points):
        return Omitted("the points do not all set the same keys")
    axes = parse_axes([point["axes"] for point in points])
    varied = list(axes.values())
    if varied and all(axis.numbers and len(axis.values) == len(points) for axis in varied):
        # Numbers that all change from each point to the next are linked: the points are one line over the first.
        varied = varied[:1]
    if len(varied) > 2:
        return Omitted(
            f"a figure shows one or two axes, and {len(varied)} vary ({', '.join(axes)}): "
            "give all but two of them one value with --set"
        )
    measured = {row.definition.name: row for row in _select_rows(summary)}
    settings = [variant["axes"] for variant in summary["variants"]]
    if not measured or not varied:
        return Omitted("no metric was measured at two points, or none differs")
    measured = {name: measured[name] for name in layout.select(list(measured))}
    # A numeric axis is the x axis; of two, the one with more values, which gives fewer lines.
    across = max(varied, key=lambda axis: (bool(axis.numbers), len(axis.values)))
    other = next((axis for axis in varied if axis is not across), None)
    servers_per_unit = _count_servers_per_unit(variants.folder, across.key, list(summary["axes"]))
    # Names below the axis, or a second axis above it, need room.
    height_in = 1.5 if across.numbers and servers_per_unit <= 1 else 1.75
    builder = layout.create_builder(len(measured), height_in, 1 if len(measured) <= _ONE_COLUMN else 2)
    builder.legend_title = other.name if other else ""
    with paper_style():
        panels = [_panel(builder, row, settings, (across, other)) for row in measured.values()]
        columns = -(-len(panels) // len(builder.heights_in))
        while builder.has_room:
            builder.leave_empty()
        for panel in panels if layout.axes else panels[-columns:]:
            panel.axes.set_xlabel(f"{across.name} ({across.scale.unit})" if across.scale.unit else across.name)
        if servers_per_unit > 1:
            for panel in panels if layout.axes else panels[:columns]:
                _add_server_axis(panel, servers_per_unit)
    named = "; ".join(f"{row.title}: {name}" for name, row in measured.items())
    several = ", with the 95 % interval of the mean over runs" if summary["runs"] > 1 else ""
    caption = f"{named}, at each value of {' and '.join(axes)}{several} (feitian explain METRIC defines each)."
    if any(_is_bound(value) for row in measured.values() for value in row.values if value):
        caption += " Hollow marks are lower bounds: something had not ended when the run did."
    return builder.finish("sweep", f"Metrics over {' and '.join(axis.name for axis in varied)}", caption)


def _count_servers_per_unit(folder: Path, key: str, swept_keys: Sequence[str]) -> int:
    """Return the servers that one unit of ``key`` adds; 0 unless it alone sets the size of a cluster of equal racks."""
    resizing_keys = [swept for swept in swept_keys if swept.startswith(("cluster", "variant", "condition"))]
    if key not in SIZE_KEYS or resizing_keys != [key]:
        return 0
    cluster = read_cluster(folder)
    if any(cluster.get(name) for name in ("machines", "machine_list", "added")):
        return 0
    return count_servers(cluster, {key: "1"})


def _add_server_axis(panel: Panel, servers_per_unit: int) -> None:
    """Repeat the ticks of the x axis along the top, as numbers of servers."""
    top = panel.axes.secondary_xaxis("top")
    top.xaxis.set_major_locator(FixedLocator(panel.axes.get_xticks().tolist()))
    top.xaxis.set_minor_locator(NullLocator())
    top.xaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{servers_per_unit * value:,g}"))
    top.set_xlabel("servers")


def _select_rows(summary: Part) -> list[VariantRow]:
    """Return the values of ``show``, or else those of the expectations and of the table that differ."""
    expected = [verdict["metric"] for point in summary["points"] for verdict in point["expectations"]]
    names = dict.fromkeys(summary["show"] or (*expected, *(row["name"] for row in summary["rows"])))
    rows = read_sweep_rows(summary, [TableRow(group="", name=name, label=name) for name in names])
    return [row for row in rows if sum(map(bool, row.values)) > 1 and (summary["show"] or row.differs)]


def _is_bound(value: VariantValue) -> bool:
    return isinstance(value.mean, AtLeast)


def _panel(
    builder: FigureBuilder,
    measured: VariantRow,
    settings: Sequence[Mapping[str, str]],
    axes: tuple[SweepAxis, SweepAxis | None],
) -> Panel:
    across, other = axes
    metric = measured.definition.name
    rows = [(at, value) for at, value in zip(settings, measured.values, strict=True) if value]
    values = [float(row.mean) for _, row in rows]
    label = "\n".join(wrap(measured.title, _LABEL_WIDTH))
    panel = builder.panel(metric, across.scale, scale_of(measured.unit, max(map(abs, values))), label)
    panel.min_named = 1000
    others = other.values if other else ("",)
    places = across.numbers or {value: place for place, value in enumerate(across.values)}
    styles = choose_styles([{other.key: value} if other else {} for value in others])
    own_styles = choose_styles([{across.key: value} for value in across.values])
    for number, value in enumerate(others):
        line = [(places[at[across.key]], row) for at, row in rows if other is None or at[other.key] == value]
        if not line:
            continue
        line.sort(key=lambda point: point[0])
        name, series, series_style = other.format(value) if other else metric, _series(line), styles[number]
        if across.numbers:
            drawn = panel.line(name, series, series_style)
            panel.mark_bounds(drawn, np.array([_is_bound(row) for _, row in line]))
        else:
            shift = 0.4 * (number - (len(others) - 1) / 2) / len(others)
            for place, row in line:
                point = _series([(place, row)])
                drawn = _draw_points(panel, point, shift, series_style if other else own_styles[int(place)])
                builder.note(panel, across.values[int(place)] + (f", {name}" if other else ""), point)
                panel.mark_bounds(drawn, np.array([_is_bound(row)]))
        if other is not None:
            builder.mark(name, drawn)
    if across.numbers:
        _x_axis(panel, sorted(across.numbers.values()))
    else:
        labels = [fill(across.format(value), max(6, 48 // len(places))) for value in places]
        panel.axes.set(xticks=range(len(places)), xticklabels=labels, xlim=(-0.5, len(places) - 0.5))
    _y_axis(panel, values)
    return panel


def _draw_points(panel: Panel, series: Series, shift: float, series_style: SeriesStyle) -> Line2D:
    """Draw separate points with whiskers, for an axis whose values have no order."""
    x, factor = series.x + shift, panel.y_scale.factor
    if series.low is not None and series.high is not None:
        panel.axes.vlines(x, series.low / factor, series.high / factor, color=series_style.colour, linewidth=0.8)
    (points,) = panel.axes.plot(x, series.y / factor, color=series_style.colour, marker=series_style.marker, ls="none")
    return points


def _series(line: Sequence[tuple[float, VariantValue]]) -> Series:
    x, y = (np.array(column, dtype=np.float64) for column in zip(*((x, row.mean) for x, row in line), strict=True))
    if all(row.interval is None for _, row in line):
        return Series(x, y)
    bounds = [row.interval or (row.mean, row.mean) for _, row in line]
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
