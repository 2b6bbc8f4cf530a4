"""Figure ``recovery``: the states of all systems, Pangu's repair and the loads' throughput on one time axis."""

from __future__ import annotations

from collections.abc import Mapping

import numpy as np

from feitian_sim.experiments.answer.text import get_system_name
from feitian_sim.experiments.answer.withheld import COPY_TIMES, REPAIR_TIMES, THROUGHPUTS
from feitian_sim.kernel.measures.incident import CUTTING_EFFECTS, Period, Trigger
from feitian_sim.kernel.measures.shortfall import find_shortfall, read_shortfalls
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import MARK_GREY, SKY, paper_style
from feitian_sim.report.figures.drawing.time_axis import time_scale
from feitian_sim.report.figures.drawing.time_plot import Span, SpanKind
from feitian_sim.report.figures.drawing.units import Scale
from feitian_sim.report.figures.run.loads import RunVariants
from feitian_sim.report.figures.run.redundancy import levels, redundancy_panel
from feitian_sim.report.figures.run.repair import repair_panel, repaired
from feitian_sim.report.figures.study.overlays import collect_throughput, draw_step_panel, finish_over_time

#: The heights of a strip with its label, and of any other panel, in inches.
_STRIP_IN, _PANEL_IN = 0.24, 1.15
#: The height that the time axis and the marks take from the panels.
_AXIS_IN = 0.3
_Bars = Mapping[str, list[Period | Trigger]]


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw a strip for each state of run 0, redundancy and repair if a repair ran, and a panel for each load."""
    if not data.timeline.triggers and not repaired(data):
        return Omitted("there was no fault, operation, rollout or crowd")
    variants = RunVariants(data, with_baseline)
    runs = [*data.runs, *([data.baseline] if with_baseline and data.baseline is not None else [])]
    shortfalls = [shortfall for run in runs for shortfall in read_shortfalls(run)]
    has_repair = repaired(data) and find_shortfall(shortfalls, *REPAIR_TIMES, *COPY_TIMES) is None
    has_levels = has_repair and bool(levels(data))
    loads = {} if find_shortfall(shortfalls, *THROUGHPUTS) else collect_throughput(variants)
    bars = _group_bars(data)
    heights_in = [_STRIP_IN * len(bars) + 0.1] * bool(bars) + [_PANEL_IN] * (has_levels + has_repair + len(loads))
    if not heights_in:
        return Omitted("the times of the repair are withheld")
    heights_in[-1] += _AXIS_IN * (len(heights_in) < 3)
    builder = FigureBuilder(heights_in, width_in)
    with paper_style():
        if bars:
            _draw_strips(builder, data, bars)
        if has_levels:
            redundancy_panel(builder, data)
        if has_repair:
            repair_panel(builder, data)
        for load, curves in loads.items():
            draw_step_panel(builder, variants, load, curves)
    caption = "Bars: the states of the systems in run 0; dark ones start a new phase."
    caption += " Below: degraded data, and the bytes that repairs wrote per second." * has_repair
    caption += " Throughput: requests per second; for a Pangu workload, the bytes that it moved." * bool(loads)
    return finish_over_time(builder, variants, "recovery", "Recovery", caption + variants.describe_runs())


def _group_bars(data: RunData) -> _Bars:
    """Return the periods by system and state, in order of time; without any, the triggers by kind."""
    bars: dict[str, list[Period | Trigger]] = {}
    for period in sorted(data.timeline.periods, key=lambda period: period.start_s):
        bars.setdefault(f"{get_system_name(period.system)}: {period.state}", []).append(period)
    for trigger in () if bars else data.timeline.triggers:
        bars.setdefault(trigger.kind, []).append(trigger)
    return bars


def _draw_strips(builder: FigureBuilder, data: RunData, bars: _Bars) -> None:
    """Draw each strip below its label. In the figure's data, x and low are a bar's start, and high is its end."""
    scale = time_scale(data)
    panel = builder.panel("states", scale, Scale(1.0, ""), "states")
    axes = panel.axes
    for row, (label, periods) in enumerate(bars.items()):
        start_s = np.array([period.start_s for period in periods])
        end_s = np.array([data.duration_s if period.end_s is None else period.end_s for period in periods])
        colour = MARK_GREY if periods[0].effect in CUTTING_EFFECTS else SKY
        spans = list(zip(start_s / scale.factor, (end_s - start_s) / scale.factor, strict=True))
        # The edge keeps an instant visible.
        axes.broken_barh(spans, (row + 0.7, 0.2), color=colour, linewidth=1.3, zorder=3)
        text = axes.text(0.012, row + 0.46, label, transform=axes.get_yaxis_transform(), fontsize=6.5, zorder=4)
        text.set_bbox({"facecolor": "white", "linewidth": 0, "pad": 0.4})
        for bar_start_s, bar_end_s in zip(start_s.tolist(), end_s.tolist(), strict=True):
            builder.spans.append(Span(kind=SpanKind.STRIP, label=label, start_s=bar_start_s, end_s=bar_end_s))
        builder.note(panel, label, Series(start_s, np.full(len(periods), float(row)), start_s, end_s))
    axes.set(ylim=(len(bars) + 0.1, 0), yticks=[])
    axes.grid(visible=False)
