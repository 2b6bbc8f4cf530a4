"""Figure ``detection``: alarm recall, precision, time to detect and false alarms, by kind of fault."""

import math
from collections.abc import Mapping
from dataclasses import dataclass

import numpy as np
from matplotlib.ticker import MaxNLocator

from feitian_sim.kernel.measures.metric import AtLeast, parse_metric_kind, without_kind
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.drawing.style import CYCLE, PAGE_IN, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.units import PERCENT, Scale, scale_of

#: The panels from left to right: metric, name, and the scale where it does not follow from the values.
_PANELS: tuple[tuple[str, str, Scale | None], ...] = (
    ("shennong.recall_ratio", "faults detected", PERCENT),
    ("shennong.precision_ratio", "true alarms", PERCENT),
    ("shennong.detect_s.p50", "median time to detect", None),
    ("shennong.false_alarms_per_machine_day", "false alarms", Scale(1.0, "per machine-day")),
)
_ALL = "all faults"


@dataclass(frozen=True, slots=True)
class Measured:
    """A metric with its interval over runs. ``is_bound`` means that the value is only a lower bound."""

    value: float
    low: float
    high: float
    is_bound: bool


#: The metrics of one set of rules by name.
Found = Mapping[str, Measured]


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the detection metrics over all runs, with their intervals."""
    found = {}
    for row in data.quantities:
        if row.value is not None:
            low, high = row.interval or (row.value, row.value)
            is_bound = isinstance(row.value, AtLeast)
            found[row.metric] = Measured(float(row.value), low, float(row.value) if high is None else high, is_bound)
    return draw_detection({"": (found, SeriesStyle(CYCLE[0].colour, marker="o"))})


def draw_detection(variants: Mapping[str, tuple[Found, SeriesStyle]], width_in: float = PAGE_IN) -> Drawing | Omitted:
    """Draw a row for each kind of fault, with a marker for each variant's set of alarm rules."""
    kinds = {
        parse_metric_kind(name) for found, _ in variants.values() for name in found if without_kind(name) in _METRICS
    }
    if not kinds:
        return Omitted("nothing was watched: there is no shennong.watched")
    rows = [_ALL, *sorted(kinds - {""})]
    builder = FigureBuilder([0.5 + (0.11 + 0.05 * len(variants)) * len(rows)], width_in, len(_PANELS))
    with paper_style():
        for metric, name, scale in _PANELS:
            largest = max(
                (measured.value for found, _ in variants.values() for measured in _select_metric(found, metric)),
                default=1.0,
            )
            panel = builder.add_panel(name, scale or scale_of("s", largest), Scale(1.0, ""), "")
            _draw_marks(panel, metric, rows, variants)
            _configure_axes(panel, name, rows)
    return builder.finish(
        "detection",
        "Detection of faults",
        "How well the alarm rules detect each kind of fault. Whiskers are 95 % intervals over runs.",
    )


_METRICS = tuple(metric for metric, _, _ in _PANELS)


def _select_metric(found: Found, metric: str) -> list[Measured]:
    return [measured for name, measured in found.items() if without_kind(name) == metric]


def _draw_marks(panel: Panel, metric: str, rows: list[str], variants: Mapping[str, tuple[Found, SeriesStyle]]) -> None:
    factor = panel.x_scale.factor
    for number, (label, (found, series_style)) in enumerate(variants.items()):
        shift = (number - (len(variants) - 1) / 2) * 0.6 / len(variants)
        for name, measured in found.items():
            if without_kind(name) != metric:
                continue
            row = rows.index(parse_metric_kind(name) or _ALL)
            # How far a lower bound may still rise is not known.
            high, above = (
                (math.nan, 0.0) if measured.is_bound else (measured.high, max(0.0, measured.high - measured.value))
            )
            panel.axes.errorbar(
                measured.value / factor,
                row + shift,
                xerr=[[max(0.0, measured.value - measured.low) / factor], [above / factor]],
                color=series_style.colour,
                marker=series_style.marker,
                markersize=3.5,
                linewidth=0.8,
                markerfacecolor="white" if measured.is_bound else series_style.colour,
                clip_on=False,
                zorder=3,
            )
            if label:
                panel.builder.mark_series(label, series_style)
            if measured.is_bound:
                panel.builder.mark_hollow()
            x, y, lows, highs = (np.array([value]) for value in (measured.value, float(row), measured.low, high))
            panel.builder.note(panel, f"{label} {rows[row]}".strip(), Series(x, y, lows, highs))


def _configure_axes(panel: Panel, name: str, rows: list[str]) -> None:
    axes = panel.axes
    is_first = panel is panel.builder.panels[0]
    axes.set_yticks(range(len(rows)), rows if is_first else [""] * len(rows))
    axes.set_ylim(len(rows) - 0.5, -0.5)
    axes.set_xlabel(f"{name}\n({panel.x_scale.unit})")
    axes.xaxis.set_major_locator(MaxNLocator(nbins=4, steps=[1, 2, 2.5, 5, 10]))
    if panel.x_scale is PERCENT:
        axes.set_xlim(0, 100)
    else:
        # Without data, the axis still starts at 0 like the others.
        axes.set_xlim(0, 1.05 * axes.dataLim.x1 if axes.dataLim.x1 > 0 else 1)
