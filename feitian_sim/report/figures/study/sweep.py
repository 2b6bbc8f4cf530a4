"""Figure ``sweep``, the main figure of a sweep or a comparison: values of its table, a panel for each.

The values are those of the scenario's ``show`` that vary. Without ``show``, they are the rows of the Summary that vary,
and the failures, the rate and the p99 of each workload. They are lines over a key whose values are numbers, and otherwise
a bar for each variant.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from math import ceil, isqrt
from pathlib import Path
from textwrap import fill

import numpy as np
from matplotlib.colors import to_rgba
from matplotlib.lines import Line2D
from matplotlib.patches import Patch
from matplotlib.ticker import Formatter, MaxNLocator, NullFormatter, NullLocator

from feitian_sim.experiments.answer.summary_rows import REQUESTED_TITLE
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.studies.study import Point
from feitian_sim.experiments.sweep.measurements import TIMELINE_TITLE
from feitian_sim.experiments.sweep.table_rows import name_workload_values
from feitian_sim.kernel.measures.metric import AtLeast, parse_metric_kind, without_kind
from feitian_sim.kernel.measures.phrases import capitalize
from feitian_sim.kernel.number_format import format_row
from feitian_sim.report.data.series import MIN_BAND_RUNS, Series
from feitian_sim.report.data.variant_table import (
    VariantRow,
    VariantValue,
    list_definitions,
    read_comparison_rows,
    read_sweep_rows,
)
from feitian_sim.report.data.variants import SweepAxis
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Layout, Omitted, Panel, format_short_count
from feitian_sim.report.figures.drawing.edits import DecadeLocator, PointLocator, TextWrapper
from feitian_sim.report.figures.drawing.style import (
    BLACK,
    COLUMN_IN,
    MARK_GREY,
    PAGE_IN,
    VARIANTS,
    choose_styles,
    paper_style,
)
from feitian_sim.report.figures.drawing.units import Scale, scale_of
from feitian_sim.report.figures.study.comparison import PARTIAL_FOOTNOTE, Compared
from feitian_sim.report.figures.study.scaling import SIZE_KEYS, count_servers, read_cluster

#: An axis is logarithmic when its largest number is at least this multiple of the smallest.
_DECADES = 50
_MAX_BARS = 60
#: On an axis from zero, values that differ by a smaller share of the largest are a flat line.
_VISIBLE_SHARE = 0.03
#: The p99 of fewer requests is their maximum.
_MIN_P99_REQUESTS = 100
_FEW_REQUESTS_FOOTNOTE = f"\N{DAGGER} fewer than {_MIN_P99_REQUESTS} requests in a run"
#: Two rows are one quantity if they differ by less than this share in every variant.
_SAME_SHARE = 0.01
#: The labels of a workload's rows that make no sense outside the table.
_WORKLOAD_LABELS = {"failed": "failed requests", "unanswered": "unanswered requests", "req/s": "throughput (req/s)"}
#: Intervals can be many times as large as the means. A y axis ends at this multiple of the largest mean.
_INTERVAL_ROOM = 2.0
#: The width of a character of a title and of a name, and the height of a line of text, in inches.
_TITLE_CHARACTER_IN, _NAME_CHARACTER_IN, _TEXT_LINE_IN = 0.07, 0.058, 0.125
#: The smallest width of a panel with its labels, and the height of the ticks and the label of an x axis.
_MIN_PANEL_IN, _X_AXIS_IN = 1.6, 0.45
#: The share of the figure's width at which the names beside bars are wrapped.
_NAMES_SHARE = 0.3
#: Up to this number of panels stand below each other in a figure of one column's width.
_MAX_STACKED = 3
#: The room for the number at a tick of an x axis, in inches.
_TICK_IN = 0.35
_TICK_STEPS = (1, 2, 5, 10)
#: Keeps an interval visible on a dark bar.
_BAR_ALPHA = 0.65


@dataclass(frozen=True, slots=True, kw_only=True)
class _Values:
    """The content of one panel."""

    name: str
    label: str
    scale: Scale
    by_point: Mapping[Point, VariantValue]
    #: The footnotes of the values that rest on less than the others.
    footnotes: Mapping[Point, Sequence[str]]
    #: The footnotes of all its values. Their signs are in the label, and not beside each value.
    common_footnotes: Sequence[str]

    @property
    def label_with_unit(self) -> str:
        """The label, and the unit unless the label has it."""
        unit = self.scale.unit
        return self.label if not unit or "req/s" in self.label else f"{self.label}\N{NO-BREAK SPACE}({unit})"


@dataclass(frozen=True, slots=True, kw_only=True)
class _Grid:
    """The arrangement of the panels, and their titles by name. A single panel has its label on its axis instead."""

    width_in: float
    columns: int
    titles: Mapping[str, str]

    def create_builder(self, layout: Layout, height_in: float) -> FigureBuilder:
        """Return a builder whose panels have that height without their titles."""
        titles = list(self.titles.values())
        rows = [titles[start : start + self.columns] for start in range(0, len(titles), self.columns)]
        heights_in = [height_in + _TEXT_LINE_IN * max(len(title.splitlines()) for title in row) for row in rows]
        # Rows of equal ratios have axes of equal heights.
        builder = FigureBuilder([float(np.mean(heights_in))] * len(rows), self.width_in, self.columns, layout.axes)
        builder.figure.set_layout_engine("constrained", h_pad=0.06, w_pad=0.05)
        return builder


def draw(study: Compared, layout: Layout) -> Drawing | Omitted:
    """Draw the main values of the variants of a sweep or a comparison."""
    points = [point for point in study.points if study.chosen_condition in (None, point.condition)]
    rows, has_show = _read_rows(study, points)
    if layout.panels:
        drawn = [row for row in rows if any(row.values)]
        caption = "The chosen values."
    elif has_show:
        drawn = [row for row in rows if _varies(study, points, row, min_share=0.0)]
        caption = "The values that the scenario's show names, if they differ."
    else:
        drawn = _choose_rows(study, points, rows)
        caption = f"Each workload's results, and Summary values that vary by at least {100 * _VISIBLE_SHARE:g} %."
    if not drawn:
        return Omitted("no value of show, or of the Summary, differs between the variants")
    panels = _collect_values(points, rows, layout.select([row.definition.name for row in drawn]))
    axes = _choose_axes(study)
    if not axes and len(points) > _MAX_BARS:
        return Omitted(f"{len(points)} variants are too many bars: vary one key with numbers, and at most one other")
    with paper_style():
        builder = _draw_lines(study, layout, panels, *axes) if axes else _draw_bars(study, layout, panels, points)
        while builder.has_room:
            builder.leave_empty()
        if any(value.interval for values in panels for value in values.by_point.values()):
            marker = "|" if axes else "_"
            builder.mark("95 % interval", Line2D([], [], color=MARK_GREY, linestyle="none", marker=marker, markersize=8))
    keys = " and ".join(axis.name for axis in axes) or study.format_keys() or "variant"
    return builder.finish("sweep", f"Results by {keys}", caption + study.describe_runs())


def _read_rows(study: Compared, points: Sequence[Point]) -> tuple[list[VariantRow], bool]:
    """Return the rows of ``show``, or else of the whole table, for ``points``; and whether there is a ``show``."""
    if study.is_comparison:
        document = study.document
        verdicts = [verdict for entry in document["expectations"] for verdict in entry["variants"].values() if verdict]
        expected = [verdict["metric"] for verdict in verdicts]
        rows = read_comparison_rows(document, list_definitions(document, expected), [point.label for point in points])
        return rows, bool(document["show"])
    summary = read_document(study.folder / "summary.json")
    expected = [verdict["metric"] for point in summary["points"] for verdict in point["expectations"]]
    return read_sweep_rows(summary, list_definitions(summary, expected)), bool(summary["show"])


def _choose_rows(study: Compared, points: Sequence[Point], rows: Sequence[VariantRow]) -> list[VariantRow]:
    """Return the rows of the Summary that vary, and then the failures, the rate and the p99 of each workload."""
    by_name = {row.definition.name: row for row in rows if any(row.values)}
    of_workloads = []
    for name in by_name if len(points) > 1 else ():
        own = name_workload_values(parse_metric_kind(name))
        if parse_metric_kind(name) and name == own.requests:
            of_workloads += [by_name[each] for each in (own.failed, own.unanswered, own.rate, own.p99) if each in by_name]
    of_summary = [
        row
        for row in rows
        # A value that only an expectation names has no group.
        if row.definition.is_summary
        and row.definition.group
        and _varies(study, points, row, min_share=_VISIBLE_SHARE)
        and not any(_is_same_quantity(row, other) for other in of_workloads)
    ]
    return [*of_summary, *of_workloads]


def _is_same_quantity(row: VariantRow, other: VariantRow) -> bool:
    """Whether two rows are the same durations, or the same rates, of which one may count bytes and the other requests."""
    means, other_means = (np.array([value.mean if value else np.nan for value in each.values]) for each in (row, other))
    if {row.unit, other.unit} == {"B/s", "1/s"} and np.nansum(other_means):
        other_means = other_means * np.nansum(means) / np.nansum(other_means)
    elif not row.unit or row.unit != other.unit:
        return False
    return np.allclose(means, other_means, rtol=_SAME_SHARE, atol=0, equal_nan=True)


def _varies(study: Compared, points: Sequence[Point], row: VariantRow, *, min_share: float) -> bool:
    """Whether, under one condition, the numbers of a row differ by ``min_share``, or only some variants have one."""
    by_condition: dict[str, list[VariantValue | None]] = {}
    for point, value in zip(points, row.values, strict=True):
        by_condition.setdefault(point.condition if study.conditions else "", []).append(value)
    for values in by_condition.values():
        means = [float(value.mean) for value in values if value]
        if any(means) and len(means) < len(values):
            return True
        if len(set(format_row(means, row.unit))) > 1 and np.ptp(means) >= min_share * np.abs(means).max():
            return True
    return False


def _collect_values(points: Sequence[Point], rows: Sequence[VariantRow], names: Sequence[str]) -> list[_Values]:
    """Return the panels with these names. Those of one quantity have one unit."""
    by_name = {row.definition.name: row for row in rows}
    largest: dict[str, float] = {}
    for name in names:
        quantity = _name_quantity(by_name[name])
        means = [abs(value.mean) for value in by_name[name].values if value]
        largest[quantity] = max(largest.get(quantity, 0.0), *means)
    panels = []
    for name in names:
        row = by_name[name]
        footnotes = [_list_footnotes(row, index, by_name) for index in range(len(points))]
        of_values = [own for own, value in zip(footnotes, row.values, strict=True) if value]
        common = [footnote for footnote in of_values[0] if all(footnote in own for own in of_values)]
        panels.append(
            _Values(
                name=name,
                label=_format_label(row) + "".join(footnote[0] for footnote in common),
                scale=scale_of(row.unit, largest[_name_quantity(row)]),
                by_point={
                    point: value if value.run_count >= MIN_BAND_RUNS else replace(value, interval=None)
                    for point, value in zip(points, row.values, strict=True)
                    if value
                },
                footnotes={
                    point: [footnote for footnote in own if footnote not in common]
                    for point, own in zip(points, footnotes, strict=True)
                },
                common_footnotes=common,
            )
        )
    return panels


def _list_footnotes(row: VariantRow, index: int, by_name: Mapping[str, VariantRow]) -> list[str]:
    """Return the footnotes of the value of one variant."""
    value = row.values[index]
    footnotes = [PARTIAL_FOOTNOTE] if value and value.coverage else []
    workload = parse_metric_kind(row.definition.name)
    if value and workload and row.definition.name == name_workload_values(workload).p99:
        requests = by_name.get(name_workload_values(workload).requests)
        count = requests.values[index] if requests else None
        if count and count.mean < _MIN_P99_REQUESTS:
            footnotes.append(_FEW_REQUESTS_FOOTNOTE)
    return footnotes


def _name_quantity(row: VariantRow) -> str:
    """Return ``latency_s`` for any statistic of a latency, and so on for other distributions; otherwise the unit."""
    distribution = re.search(r"([a-z]+_s)\.(mean|min|max|p[\d.]+)$", without_kind(row.definition.name))
    return distribution[1] if distribution and row.unit == "s" else row.unit


def _format_label(row: VariantRow) -> str:
    """Return the label of the table, after the name of its system or workload."""
    definition = row.definition
    if not definition.group:
        return capitalize(row.title)
    if definition.group in (TIMELINE_TITLE, REQUESTED_TITLE):
        return definition.label
    label = _WORKLOAD_LABELS.get(definition.label, definition.label)
    return f"{definition.group.partition(' (')[0]}: {label}"


def _choose_axes(study: Compared) -> tuple[SweepAxis, ...]:
    """Return the key along the x axis, and any key that has a line for each value; nothing if bars are needed."""
    axes = list(study.axes.values())
    is_complete = all(axis.key in dict(point.values) for point in study.points for axis in axes)
    if study.conditions or not is_complete or not any(axis.numbers for axis in axes):
        return ()
    if all(axis.numbers and len(axis.values) == len(study.points) for axis in axes):
        # Numbers that all change from each point to the next are linked: the points are one line over the first.
        return (axes[0],)
    # Of two keys with numbers, the one with more values gives fewer lines.
    across, *others = sorted(axes, key=lambda axis: (not axis.numbers, -len(axis.values)))
    is_legible = len(others) <= 1 and all(axis.numbers or len(axis.values) <= 2 * len(VARIANTS) for axis in others)
    return (across, *others) if is_legible else ()


def _arrange(layout: Layout, panels: Sequence[_Values], names_in: float = 0.0) -> _Grid:
    """Return as many columns as fit beside names of that width, with rows that are about equally full."""
    width_in = layout.width_in or PAGE_IN
    # The grid is about square, so that a few panels are large.
    fitting = max(1, min(int((width_in - names_in) / _MIN_PANEL_IN), max(3, isqrt(len(panels) + 3))))
    if width_in <= COLUMN_IN and len(panels) <= _MAX_STACKED:
        fitting = 1
    columns = ceil(len(panels) / ceil(len(panels) / fitting))
    # The ticks of a y axis, or the space between panels of bars, stand left of a title.
    title_in = (width_in - names_in) / columns - (0.12 if names_in else 0.35)
    characters = max(10, int(title_in / _TITLE_CHARACTER_IN))
    titles = {
        values.name: _wrap_title(values.label_with_unit, characters) if len(panels) > 1 else "" for values in panels
    }
    return _Grid(width_in=width_in, columns=columns, titles=titles)


def _wrap_title(title: str, characters: int) -> str:
    """Wrap a title, after the name of its system or workload if that takes no more lines."""
    subject, separator, label = title.partition(": ")
    wrapped = fill(title, characters)
    divided = f"{fill(subject, characters)}:\n{fill(label, characters)}" if separator else wrapped
    return divided if divided.count("\n") == wrapped.count("\n") else wrapped


def _add_panel(builder: FigureBuilder, grid: _Grid, values: _Values, x_scale: Scale) -> tuple[Panel, str]:
    """Return the next panel, and the label of its axis of values."""
    panel = builder.add_panel(values.name, x_scale, values.scale, "")
    for footnote in values.common_footnotes:
        builder.mark_footnote(footnote)
    title = grid.titles[values.name]
    panel.fitter.steps.append(TextWrapper(panel.axes.set_title(title, pad=4), panel.axes).fit)
    return panel, "" if title else values.label_with_unit


class _NumberFormatter(Formatter):
    """Writes 1,500 on the ticks, or 15k on an axis that reaches ten thousand."""

    def __call__(self, x: float, pos: int | None = None) -> str:
        assert self.axis is not None
        return format_short_count(x) if np.abs(self.axis.get_view_interval()).max() >= 1e4 else f"{x:,g}"


def _create_series(places: Sequence[float], values: Sequence[VariantValue]) -> Series:
    x = np.array(places, dtype=np.float64)
    y = np.array([value.mean for value in values], dtype=np.float64)
    if all(value.interval is None for value in values):
        return Series(x, y)
    low, high = np.array([value.interval or (value.mean, value.mean) for value in values], dtype=np.float64).T
    return Series(x, y, low, high)


def _find_limits(values: _Values) -> tuple[float, float]:
    """Return the range of the means and their intervals in the unit of the axis. It includes zero, and is never empty."""
    means = [float(value.mean) for value in values.by_point.values()]
    ends = [end for value in values.by_point.values() for end in value.interval or ()]
    low = 0.0 if min(means) >= 0 else min(*means, *ends)
    high = max(0.0, *means, *ends)
    return low / values.scale.factor, high / values.scale.factor if high > low else 1.0


# Lines over a key


def _draw_lines(
    study: Compared, layout: Layout, panels: Sequence[_Values], across: SweepAxis, other: SweepAxis | None = None
) -> FigureBuilder:
    grid = _arrange(layout, panels)
    servers_per_unit = _count_servers_per_unit(study.folder, across.key, list(dict(study.points[0].values)))
    plot_in = float(np.clip(0.5 * grid.width_in / grid.columns, 1.0, 2.4 if len(panels) == 1 else 1.8))
    builder = grid.create_builder(layout, plot_in + _X_AXIS_IN * (1 + (servers_per_unit > 1)))
    builder.legend_title = other.name if other else ""
    line_values = other.values if other else ("",)
    styles = choose_styles([{other.key: value} if other else {} for value in line_values])
    for values in panels:
        panel, label = _add_panel(builder, grid, values, across.scale)
        for line_value, style in zip(line_values, styles, strict=True):
            by_place = {
                across.numbers[dict(point.values)[across.key]]: value
                for point, value in values.by_point.items()
                if other is None or dict(point.values)[other.key] == line_value
            }
            if not by_place:
                continue
            places = sorted(by_place)
            name = other.format(line_value) if other else values.name
            series = _create_series(places, [by_place[place] for place in places])
            line = panel.draw_line(name, series, style, spread="whiskers")
            if other:
                builder.mark(name, line)
            panel.mark_bounds(line, np.array([isinstance(by_place[place].mean, AtLeast) for place in places]))
        for point, value in values.by_point.items():
            x = across.numbers[dict(point.values)[across.key]] / across.scale.factor
            if footnotes := values.footnotes[point]:
                panel.add_footnotes(footnotes, x, value.mean / values.scale.factor)
        # All panels share one legend.
        panel.entries.clear()
        _set_x_axis(panel, across, grid.width_in / grid.columns)
        _set_y_axis(panel, values)
        panel.axes.set_ylabel(fill(label, int(plot_in / _TITLE_CHARACTER_IN)))
        for marks in panel.axes.lines:
            # A point on an axis is drawn whole.
            marks.set(clip_on=False, in_layout=False)
        if servers_per_unit > 1:
            _add_server_axis(panel, servers_per_unit)
    return builder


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
    axes = panel.axes
    top = axes.secondary_xaxis(
        "top", functions=(lambda units: np.multiply(units, servers_per_unit), lambda x: np.divide(x, servers_per_unit))
    )
    ticks = [servers_per_unit * float(tick) for tick in axes.get_xticks()]
    left, right = (servers_per_unit * limit for limit in axes.get_xlim())
    otherwise = DecadeLocator() if axes.get_xscale() == "log" else MaxNLocator(nbins=4, steps=_TICK_STEPS, integer=True)
    top.xaxis.set_major_locator(PointLocator(ticks, (left, right), otherwise))
    top.xaxis.set_minor_locator(NullLocator())
    top.xaxis.set_major_formatter(_NumberFormatter())
    top.set_xlabel("servers")


def _set_x_axis(panel: Panel, across: SweepAxis, width_in: float) -> None:
    """Set the x axis, from zero or logarithmic, with ticks at the points unless these are close together."""
    numbers = np.array(sorted(across.numbers.values())) / across.scale.factor
    axis = panel.axes.xaxis
    if _spans_decades(numbers.tolist()):
        panel.set_logarithmic("x", numbers[0] / 1.3, numbers[-1] * 1.3)
        ticks = numbers
        places = np.log(ticks)
    else:
        panel.axes.set_xlim(min(0.0, numbers[0]), numbers[-1] + 0.05 * abs(numbers[-1]))
        axis.set_major_locator(MaxNLocator(nbins=4, steps=_TICK_STEPS, integer=not across.scale.unit))
        ticks = places = np.union1d(numbers, [0.0])
    if width_in * np.diff(places).min() >= _TICK_IN * np.ptp(places):
        axis.set_major_locator(PointLocator(ticks.tolist(), panel.axes.get_xlim(), axis.get_major_locator()))
        axis.set_minor_locator(NullLocator())
    axis.set_major_formatter(_NumberFormatter())
    panel.axes.set_xlabel(f"{across.name} ({across.scale.unit})" if across.scale.unit else across.name)


def _set_y_axis(panel: Panel, values: _Values) -> None:
    """Set the y axis, from zero or logarithmic."""
    means = [float(value.mean) / values.scale.factor for value in values.by_point.values()]
    low, high = _find_limits(values)
    high = min(high, _INTERVAL_ROOM * max(map(abs, means)) or high)
    if _spans_decades(means):
        panel.set_logarithmic("y", min(means) / 1.5, high * 1.5)
    else:
        panel.axes.set_ylim(1.1 * low, 1.1 * high)
    panel.axes.yaxis.set_major_formatter(_NumberFormatter())
    panel.axes.yaxis.set_minor_formatter(NullFormatter())


def _spans_decades(numbers: Sequence[float]) -> bool:
    return min(numbers) > 0 and max(numbers) >= _DECADES * min(numbers)


# A bar for each variant


def _draw_bars(study: Compared, layout: Layout, panels: Sequence[_Values], points: Sequence[Point]) -> FigureBuilder:
    """Draw bars beside the names of their variants. Under conditions, these are named, and a legend has the variants."""
    groups: dict[str, list[Point]] = {}
    for point in points:
        name = capitalize(point.condition) if study.conditions else study.format_values(point)
        groups.setdefault(name, []).append(point)
    characters = int(_NAMES_SHARE * (layout.width_in or PAGE_IN) / _NAME_CHARACTER_IN)
    names = [fill(name, characters) for name in groups]
    longest = max(len(line) for name in names for line in name.splitlines())
    # Values such as "2, 40/s" need the names of their keys.
    keys = study.format_keys() if not study.conditions and any(axis.numbers for axis in study.axes.values()) else ""
    names_in = _NAME_CHARACTER_IN * longest + 0.1 + _TEXT_LINE_IN * bool(keys)
    grid = _arrange(layout, panels, names_in)
    # Places are in lines of text, from 0 at the top downwards.
    places: dict[Point, float] = {}
    middles = []
    bottom = 0.0
    for name, members in zip(names, groups.values(), strict=True):
        height = max(len(members), len(name.splitlines())) + 0.5
        middles.append(bottom - height / 2)
        places |= {point: middles[-1] + (len(members) - 1) / 2 - index for index, point in enumerate(members)}
        bottom -= height
    # The fewer rows of panels there are, the thicker are the bars.
    line_in = _TEXT_LINE_IN * (1 + 1 / ceil(len(panels) / grid.columns))
    builder = grid.create_builder(layout, _X_AXIS_IN + 0.1 * (len(panels) == 1) - bottom * line_in)
    colours = {point: study.get_style(point).colour for point in points}
    if len(groups) > len(VARIANTS) and not study.conditions:
        # No other figure has a line for each of so many variants.
        colours = dict.fromkeys(points, VARIANTS[0].colour)
    if study.conditions:
        builder.legend_title = study.format_keys()
        for point in points:
            bar = Patch(facecolor=to_rgba(colours[point], _BAR_ALPHA), edgecolor=colours[point], linewidth=0.7)
            builder.mark(study.format_values(point), bar)
    for index, values in enumerate(panels):
        panel, label = _add_panel(builder, grid, values, Scale(1.0, ""))
        for number, (point, place) in enumerate(places.items()):
            _draw_bar(panel, values.by_point.get(point), place, colours[point], values.footnotes[point])
            if point in values.by_point:
                builder.note(panel, point.label, _create_series([number], [values.by_point[point]]))
        low, high = _find_limits(values)
        # The room on the right is for the number beside the longest bar.
        right = high + (high - low) * (0.12 + 0.07 * grid.columns)
        if values.scale.unit == "%" and max(value.mean for value in values.by_point.values()) <= 1:
            right = min(right, 100)
        has_names = bool(layout.axes) or index % grid.columns == 0
        panel.axes.set_yticks(middles, names if has_names else [""] * len(names))
        panel.axes.set(xlim=(low, right), ylim=(bottom, 0))
        panel.axes.set_xlabel(fill(label, max(10, int((grid.width_in - names_in) / _TITLE_CHARACTER_IN))))
        panel.axes.set_ylabel(fill(keys, max(10, int(-bottom * line_in / _NAME_CHARACTER_IN))) if has_names else "")
        panel.axes.xaxis.set_major_locator(MaxNLocator(nbins=4, steps=_TICK_STEPS, integer=not values.scale.unit))
        panel.axes.xaxis.set_major_formatter(_NumberFormatter())
        panel.axes.tick_params(axis="y", length=0)
        panel.axes.grid(visible=False)
    return builder


def _draw_bar(panel: Panel, value: VariantValue | None, place: float, colour: str, footnotes: Sequence[str]) -> None:
    """Draw a bar with its interval and its number. It is hollow if it is a lower bound, and hatched with a footnote."""
    text = "no value"
    end = 0.0
    if value is not None:
        factor = panel.y_scale.factor
        mean = float(value.mean) / factor
        is_bound = isinstance(value.mean, AtLeast)
        face = "white" if is_bound else to_rgba(colour, _BAR_ALPHA)
        panel.axes.barh(
            place, mean, 0.75, facecolor=face, edgecolor=colour, linewidth=0.7, hatch="/////" if footnotes else None
        )
        if is_bound:
            panel.builder.mark("hollow: lower bound", Patch(facecolor="white", edgecolor=MARK_GREY, linewidth=0.7))
        low, high = np.array(value.interval or (value.mean, value.mean)) / factor
        if high > low:
            panel.axes.hlines(place, low, high, color=BLACK, linewidth=0.8)
        number = float(f"{mean:.3g}") if abs(mean) < 100 else round(mean)
        text = f"{number:,g}" if abs(number) < 1e6 else format_short_count(float(f"{mean:.3g}"))
        text = f"> {text}" if is_bound else text
        for footnote in footnotes:
            text += footnote[0]
            panel.builder.mark_footnote(footnote)
        end = max(0.0, mean, high)
    if panel.y_scale.unit == "%" and value is not None and value.mean <= 1:
        end = min(end, 100)
    panel.axes.annotate(text, (end, place), xytext=(3, 0), textcoords="offset points", va="center_baseline", fontsize=7)
