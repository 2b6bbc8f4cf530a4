"""The figures of a table of designs: the data against the capacities, the recovery, and the risk of power outages."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import cycle
from typing import NamedTuple

import numpy as np
from matplotlib.lines import Line2D
from matplotlib.ticker import FuncFormatter, NullFormatter

from feitian_sim.experiments.planning.model import Missing, UnitLoss
from feitian_sim.experiments.planning.table.rows import UNTIL_FULL, USABLE
from feitian_sim.experiments.planning.table.table import Column, DesignTable
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.phrases import join_words
from feitian_sim.kernel.number_format import MONTHS, format_probability, format_quantity
from feitian_sim.kernel.units import SECOND, YEAR
from feitian_sim.report.data.series import Floats, Series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Layout, Omitted, Panel, draw_named
from feitian_sim.report.figures.drawing.gallery import Gallery
from feitian_sim.report.figures.drawing.style import (
    DASH_DOT,
    DASHED,
    DOTTED,
    MARK_GREY,
    PAGE_IN,
    SOLID,
    STATE_GREY,
    SeriesStyle,
    choose_styles,
    paper_style,
)
from feitian_sim.report.figures.drawing.units import Scale, choose_byte_scale, run_time
from feitian_sim.report.plots import Plotter, as_list
from feitian_sim.report.sections.design_rows import name_incident, name_level

#: The axis of power outages in a year goes from 0.001 to 10.
_FIRST_POWER = -3
_LAST_POWER = 1
_POINTS_PER_DECADE = 5
_YEARLY_ROW = "design.yearly_loss_ratio"
_OUTAGE_ROW = "design.outage_loss_ratio"
_PLAIN = Scale(1.0, "")
_CURVE_POINTS = 121
_YEAR_S = YEAR / SECOND
#: The time axis does not follow a design that is full only later than this.
_MAX_PLANNED_S = 15 * _YEAR_S
_MARKERS_PER_LINE = 4
_MAX_NAME_WORDS = 4


class _Design(NamedTuple):
    """A column, with its name in the legend and its line."""

    name: str
    style: SeriesStyle
    column: Column


def _list_designs(
    table: DesignTable, chosen: Sequence[str] = (), names: Mapping[str, str] | None = None
) -> list[_Design]:
    """Return the designs that have results. Raises ScenarioError for an unknown label."""
    names = names or {}
    labels = [column.label for column in table.columns]
    if unknown := [label for label in (*chosen, *names) if label not in labels]:
        raise ScenarioError(f"there is no variant {unknown[0]!r} (variants: {'; '.join(labels)})")
    styles = choose_styles([column.axes for column in table.columns])
    return [
        _Design(names.get(column.label, column.name), style, column)
        for column, style in zip(table.columns, styles, strict=True)
        if column.assessments and column.label in (chosen or labels)
    ]


def _draw_lines(panel: Panel, curves: Sequence[tuple[_Design, Series]]) -> None:
    """Draw a line for each design. Their markers are staggered, so that lines that coincide stay visible."""
    for number, (design, series) in enumerate(curves):
        line = panel.draw_line(design.name, series, design.style)
        spacing = max(1, len(series.x) // _MARKERS_PER_LINE)
        line.set_markevery((int(spacing * (number + 0.5) / len(curves)), spacing))
    panel.entries.clear()


def _add_legend(builder: FigureBuilder, designs: Sequence[_Design]) -> None:
    for name, style, _ in designs:
        builder.mark(name, Line2D([], [], color=style.colour, ls=style.dash, lw=style.width, marker=style.marker))


def average_curves(losses: Sequence[UnitLoss]) -> Series:
    """Return the missing bytes against the seconds since a loss, as the mean over the units that the losses stand for."""
    losses = [loss for loss in losses if loss.weight] or losses
    curves = [np.array(loss.curve, dtype=np.float64).T for loss in losses]
    times_s = np.linspace(0.0, max(curve[0, -1] for curve in curves), _CURVE_POINTS)
    missing_bytes = [np.interp(times_s, *curve) for curve in curves]
    return Series(times_s, np.average(missing_bytes, axis=0, weights=[loss.weight or 1.0 for loss in losses]))


def _collect_losses(column: Column) -> dict[str, list[UnitLoss]]:
    """Return the losses of all layouts that have a curve, by incident. An incident with a withheld time is left out."""
    collected: dict[str, list[UnitLoss]] = {}
    for assessment in column.assessments:
        for incident, losses in ({} if isinstance(assessment.incidents, Missing) else assessment.incidents).items():
            for loss in losses:
                if loss.curve:
                    collected.setdefault(incident, []).append(loss)
    return {
        incident: losses for incident, losses in collected.items() if not any(loss.withheld_reason for loss in losses)
    }


def draw_recovery(_table: DesignTable, designs: Sequence[_Design], layout: Layout) -> Drawing | Omitted:
    """Draw the data that awaits repair against the time since a loss, in a panel for each incident."""
    curves: dict[str, list[tuple[_Design, Series]]] = {}
    for design in designs:
        for incident, losses in _collect_losses(design.column).items():
            curves.setdefault(incident, []).append((design, average_curves(losses)))
    if not curves:
        return Omitted("no loss was simulated, or its times are withheld")
    incidents = layout.select(list(curves))
    builder = layout.create_builder(len(incidents), 1.9, columns=2 if len(incidents) == 4 else min(3, len(incidents)))
    builder.label_break = " "
    with paper_style():
        for incident in incidents:
            time_scale = run_time(max(series.x[-1] for _, series in curves[incident]))
            byte_scale = choose_byte_scale(max(series.largest for _, series in curves[incident]))
            panel = builder.add_panel(incident, time_scale, byte_scale, "data to rebuild")
            _draw_lines(panel, curves[incident])
            panel.axes.set_title(f"failure of {name_incident(incident)}")
            panel.axes.set_xlabel(f"time since the failure ({time_scale.unit})")
            panel.axes.set_xlim(left=0)
            panel.axes.set_ylim(bottom=0)
        while builder.has_room:
            builder.leave_empty()
        _add_legend(builder, designs)
    return builder.finish(
        "recovery",
        "Recovery after a failure",
        "Missing replicas or shards, as the mean over the failures. A line reaches zero only when all of these failures "
        "are repaired.",
    )


def combine_chances(yearly_ratio: float, outage_ratio: float, outages_per_year: Floats) -> Floats:
    """Return 1 - (1 - yearly)(1 - outage)^n for each number n of outages, without rounding small chances to 0."""
    with np.errstate(divide="ignore"):
        chances: Floats = -np.expm1(np.log1p(-yearly_ratio) + outages_per_year * np.log1p(-outage_ratio))
    return chances


def _get_chances(column: Column) -> tuple[float, float] | None:
    """Return the chances for a year and an outage; None if one is unknown or both are 0, which no log axis shows."""
    yearly, outage = (cell.value if (cell := column.cells.get(row)) else None for row in (_YEARLY_ROW, _OUTAGE_ROW))
    if yearly is None or outage is None or not (yearly or outage):
        return None
    return yearly, outage


def draw_outages(table: DesignTable, designs: Sequence[_Design], layout: Layout) -> Drawing | Omitted:
    """Draw the annual probability of data loss against the assumed number of power outages in it."""
    known = [(design, pair) for design in designs if (pair := _get_chances(design.column))]
    if not known:
        return Omitted("no design has a probability of data loss both for a year and for a power outage")
    steps = np.arange(_FIRST_POWER * _POINTS_PER_DECADE, _LAST_POWER * _POINTS_PER_DECADE + 1)
    counts = 10.0 ** (steps / _POINTS_PER_DECADE)
    curves = [(design, Series(counts, combine_chances(*pair, counts))) for design, pair in known]
    (panel_name,) = layout.select(["outages"])
    builder = replace(layout, width_in=layout.width_in or PAGE_IN).create_builder(1, 2.4, columns=1)
    builder.label_break = " "
    chances = np.concatenate([series.y for _, series in curves])
    drawn = [design for design, _ in known]
    with paper_style():
        _add_legend(builder, drawn)
        panel = builder.add_panel(panel_name, _PLAIN, _PLAIN, "annual probability of data loss")
        _draw_lines(panel, curves)
        panel.axes.set(xscale="log", xlim=(counts[0], counts[-1]))
        panel.axes.set(yscale="log", ylim=(chances.min() / 3, min(1.3, 3 * chances.max())))
        panel.axes.yaxis.set_minor_formatter(NullFormatter())
        panel.axes.yaxis.set_major_formatter(FuncFormatter(lambda value, _: format_probability(value)))
        panel.axes.xaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:g}"))
        panel.axes.set(xlabel="assumed power outages per year")
    destroyed = format_quantity(table.assumptions.outage_loss_ratio, "ratio")
    caption = f"Each outage destroys {destroyed} of the machines on average."
    rows = (_YEARLY_ROW, _OUTAGE_ROW)
    if bounded := [name for name, _, column in drawn if any(_is_lower_bound(column, row) for row in rows)]:
        caption += f" Lower bound: {_name_few(bounded)}."
    if undrawn := [design.name for design in designs if design not in drawn]:
        caption += f" Unknown or 0: {_name_few(undrawn)}."
    return builder.finish("outages", "Annual probability of data loss, including power outages", caption)


def _name_few(names: Sequence[str]) -> str:
    """Return the names, or their number if they would make a caption too long."""
    text = join_words(names)
    return text if len(text.split()) <= _MAX_NAME_WORDS else f"{len(names)} of the designs"


def _is_lower_bound(column: Column, row: str) -> bool:
    return row in column.cells and column.cells[row].is_lower_bound


def draw_capacity(table: DesignTable, designs: Sequence[_Design], layout: Layout) -> Drawing | Omitted:
    """Draw the growing data, and each design's capacity with room to rebuild up to the day on which it is full."""
    known = [
        (design, forecast, cell)
        for design in designs
        if (forecast := design.column.forecast) and (cell := design.column.cells.get(USABLE)) and cell.value is not None
    ]
    if not known:
        return Omitted("no design has both a capacity and pangu.dataset.growth")
    full_s = [design.column.cells[UNTIL_FULL].value or 0.0 for design, _, _ in known]
    end_s = 1.15 * max(_YEAR_S / 2, table.buy_for_s or 0.0, *(min(time_s, _MAX_PLANNED_S) for time_s in full_s))
    times_s = np.linspace(0.0, end_s, _CURVE_POINTS)
    forecasts = list(dict.fromkeys(forecast for _, forecast, _ in known))
    top_bytes = 1.15 * max(max(cell.value or 0.0, forecast.today_bytes) for _, forecast, cell in known)
    (panel_name,) = layout.select(["capacity"])
    builder = replace(layout, width_in=layout.width_in or PAGE_IN).create_builder(1, 2.0, columns=1)
    builder.label_break = " "
    time_scale = Scale(_YEAR_S / 12, "months") if end_s < 5 * _YEAR_S else Scale(_YEAR_S, "years")
    byte_scale = choose_byte_scale(top_bytes)
    with paper_style():
        panel = builder.add_panel(panel_name, time_scale, byte_scale, "user data")
        for forecast, dash in zip(forecasts, cycle((SOLID, DASHED, DOTTED, DASH_DOT))):
            data_bytes = np.array([float(forecast.growth.grow(forecast.today_bytes, time_s)) for time_s in times_s])
            label = f"data: {format_quantity(forecast.today_bytes, 'B')}, growing by {forecast.growth}"
            builder.mark(label, panel.draw_line(label, Series(times_s, data_bytes), SeriesStyle(STATE_GREY, dash, 2.2)))
        for (design, _, cell), time_s in zip(known, full_s, strict=True):
            label = " ".join(
                filter(None, ("capacity", _name_capacity(table, design), cell.qualifier and f"({cell.qualifier})"))
            )
            # A capacity that is exceeded already still needs a line.
            ends_s = np.array([0.0, min(time_s, end_s) or end_s])
            line = panel.draw_line(label, Series(ends_s, np.full(2, cell.value)), design.style)
            line.set_markevery([1] if 0 < time_s < end_s else [])
            builder.mark(label, line)
        panel.entries.clear()
        if table.buy_for_s:
            line = panel.axes.axvline(table.buy_for_s / time_scale.factor, color=MARK_GREY, lw=0.6, ls=DOTTED)
            builder.mark(f"bought for {format_quantity(table.buy_for_s, MONTHS)}", line)
        panel.axes.set(xlim=(0, end_s / time_scale.factor), ylim=(0, top_bytes / byte_scale.factor))
        panel.axes.set_xlabel(f"time from today ({time_scale.unit})")
    level = name_level(table.assumptions.reserved_level)
    caption = f"Each capacity leaves room to rebuild a {level}. A design is full where its line meets the data."
    return builder.finish("capacity", "Data and capacity over time", caption)


def _name_capacity(table: DesignTable, design: _Design) -> str:
    if table.buy_for_s is not None and design.column is table.columns[0]:
        return "today"
    if len(table.candidates) == 1:
        return "" if table.buy_for_s is None else "after the purchase"
    return f"with {design.name}"


FIGURES = {"capacity": draw_capacity, "recovery": draw_recovery, "outages": draw_outages}


def draw_designs(table: DesignTable, width_in: float | None = None) -> Gallery:
    """Draw every figure that has data, at a width in inches or else at its own."""
    drawn = {name: draw(table, _list_designs(table), Layout(width_in)) for name, draw in FIGURES.items()}
    return Gallery(
        tuple(figure for figure in drawn.values() if isinstance(figure, Drawing)),
        {name: figure.reason for name, figure in drawn.items() if isinstance(figure, Omitted)},
    )


class DesignPlots(Plotter):
    """The figures of a table of designs: ``results.plot("outages", width_in=3.3)``."""

    def __init__(self, table: DesignTable) -> None:
        super().__init__(FIGURES)
        self._table = table

    def _draw(
        self, name: str, layout: Layout, variants: Sequence[str] = (), names: Mapping[str, str] | None = None
    ) -> Drawing:
        return draw_named(self._figures, name, self._table, _list_designs(self._table, as_list(variants), names), layout)
