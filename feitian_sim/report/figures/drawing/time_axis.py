"""Draws the shared parts of time-series figures: the time axis, the triggers and the cuts.

A trigger is a line, and is shaded until it ends. Overlapping shades would mix
into colours that no legend has, so triggers that overlap are bars above the top panel. Any other cut is a dotted
line. In a run with many segments, triggers are only ticks above the top panel, in a row for each frequent kind.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any, Protocol

import matplotlib.patches
from matplotlib.lines import Line2D
from matplotlib.ticker import MaxNLocator
from matplotlib.transforms import ScaledTranslation, Transform

from feitian_sim.experiments.answer.answer import MAX_SEGMENTS
from feitian_sim.kernel.measures.incident import Timeline, Trigger
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import MARK_ROW_POINTS, FigureBuilder
from feitian_sim.report.figures.drawing.style import (
    BLUE,
    DOTTED,
    GREEN,
    MARK_GREY,
    ORANGE,
    PURPLE,
    SOLID,
    VERMILLION,
    WINDOW_FILLS,
    Dash,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_plot import Span, SpanKind
from feitian_sim.report.figures.drawing.units import Scale, run_time

#: Maximum number of kinds of triggers with their own row in the legend.
_NAMED_KINDS = 5
_TICK_COLOURS = (MARK_GREY, VERMILLION, BLUE, GREEN, PURPLE, ORANGE)
_BAR_COLOURS = (ORANGE, GREEN, PURPLE, BLUE, VERMILLION)
_CUT = "a state starts or ends"


class TimeSpan(Protocol):
    """The simulated time of a run, or of the runs of a study."""

    @property
    def duration_s(self) -> float:
        """The end of the time axis."""

    @property
    def warmup_s(self) -> float:
        """The end of the warm-up."""


def time_scale(data: TimeSpan) -> Scale:
    """The unit of this run's time axes."""
    return run_time(data.duration_s)


def format_runs(data: RunData) -> str:
    """Return the caption sentence that explains the line and band over several runs; empty for one run."""
    count = len(data.runs)
    return f" Line: median of {count} runs; band: smallest to largest run; marks: run 0." if count > 1 else ""


def draw_timeline(builder: FigureBuilder, data: RunData) -> None:
    """Give all panels the same time axis, and mark the triggers and cuts of run 0."""
    if data.runs:
        with paper_style():
            draw_time_axis(builder, data)
            draw_marks(builder, data.timeline, 0.0, data.duration_s)


def draw_span(builder: FigureBuilder, data: RunData, start_s: float, end_s: float) -> None:
    """Show only a part of run 0 on the time axis, and mark the triggers and cuts within it."""
    builder.check_choice()
    margin_s = 0.02 * max(end_s - start_s, 1e-9)
    low_s, high_s = max(0.0, start_s - margin_s), end_s + margin_s
    for panel in builder.panels:
        panel.axes.set_xlim(low_s / panel.x_scale.factor, high_s / panel.x_scale.factor)
        panel.axes.xaxis.set_major_locator(MaxNLocator(nbins=7, steps=[1, 2, 5, 10]))
    draw_marks(builder, data.timeline, low_s, high_s)
    builder.panels[-1].axes.set_xlabel(f"simulated time ({builder.panels[-1].x_scale.unit})")


def draw_time_axis(builder: FigureBuilder, data: TimeSpan) -> None:
    """Give all panels of the figure the same time axis, and shade the warm-up."""
    builder.check_choice()
    builder.is_time_plot = True
    scale = time_scale(data)
    for panel in builder.panels:
        panel.axes.set_xlim(0, data.duration_s / scale.factor)
        panel.axes.xaxis.set_major_locator(MaxNLocator(nbins=7, steps=[1, 2, 5, 10]))
        if panel is builder.panels[-1] or builder.figure.host:
            panel.axes.set_xlabel(f"simulated time ({scale.unit})")
        else:
            panel.axes.tick_params(labelbottom=False)
    if data.warmup_s > 0:
        _shade(builder, "warm-up (not measured)", 0.0, data.warmup_s, ("#DDDDDD", "xxx"))
        builder.note_span("warm-up (not measured)", 0.0, data.warmup_s)
        builder.spans.append(Span(kind=SpanKind.WARMUP, label="warm-up", start_s=0.0, end_s=data.warmup_s))


def draw_instants(builder: FigureBuilder, label: str, times_s: list[float], marker: str, colour: str) -> None:
    """Draw markers at ``times_s`` above the top panel. Markers other than ``|`` also get a vertical line."""
    if not times_s or not builder.panels:
        return
    scale = builder.panels[0].x_scale
    for time_s in times_s:
        builder.note_span(label, time_s, time_s)
        for panel in builder.panels if marker != "|" else ():
            panel.axes.axvline(time_s / scale.factor, color=colour, linewidth=0.8, zorder=4)
    _above(builder, [time_s / scale.factor for time_s in times_s], builder.mark_rows, marker, colour)
    count = "" if len(times_s) == 1 else f" ({len(times_s)} times)"
    builder.mark(label + count, Line2D([], [], color=colour, linestyle="none", marker=marker, markersize=4))


def draw_marks(builder: FigureBuilder, timeline: Timeline, from_s: float, until_s: float) -> None:
    """Mark the triggers and the cuts between two times. The figure's data gets a row for each."""
    triggers = [
        replace(trigger, start_s=max(trigger.start_s, from_s))
        for trigger in timeline.triggers
        if trigger.start_s <= until_s and (trigger.end_s is None or trigger.end_s >= from_s)
    ]
    for trigger in triggers:
        end_s = until_s if trigger.end_s is None else min(trigger.end_s, until_s)
        builder.note_span(trigger.kind, trigger.start_s, end_s)
        if len(timeline.segments) > MAX_SEGMENTS:
            builder.spans.append(Span(kind=SpanKind.TICK, label=trigger.kind, start_s=trigger.start_s, end_s=end_s))
        else:
            kind = SpanKind.LINE if trigger.end_s is None else SpanKind.SHADED
            builder.spans.append(Span(kind=kind, label=trigger.name, start_s=trigger.start_s, end_s=end_s))
    if len(timeline.segments) > MAX_SEGMENTS:
        _draw_ticks(builder, triggers)
        return
    groups: dict[str, list[Trigger]] = {}
    for trigger in triggers:
        groups.setdefault(trigger.kind + ", to the end" * (trigger.end_s is None), []).append(trigger)
    windows_s = {
        trigger: (trigger.start_s, min(trigger.end_s, until_s))
        for trigger in triggers
        if trigger.end_s is not None and trigger.end_s > trigger.start_s
    }
    has_overlap = any(later[0] < earlier[1] for earlier, later in pairwise(sorted(windows_s.values())))
    for index, (label, alike) in enumerate(groups.items()):
        for trigger in alike:
            _draw_cut(builder, trigger.start_s, SOLID)
        own_windows_s = [windows_s[trigger] for trigger in alike if trigger in windows_s]
        if has_overlap:
            _draw_bars(builder, label, own_windows_s, _BAR_COLOURS[index % len(_BAR_COLOURS)])
        else:
            for start_s, end_s in own_windows_s:
                _shade(builder, label, start_s, end_s, WINDOW_FILLS[index % len(WINDOW_FILLS)])
        builder.mark(label, Line2D([], [], color=MARK_GREY, linewidth=0.5))
    of_triggers_s = {time_s for trigger in timeline.triggers for time_s in (trigger.start_s, trigger.end_s)}
    for time_s in timeline.cuts_s[1:]:
        if from_s <= time_s <= until_s and time_s not in of_triggers_s:
            _draw_cut(builder, time_s, DOTTED)
            builder.mark(_CUT, Line2D([], [], color=MARK_GREY, linewidth=0.5, linestyle=DOTTED))
            builder.note_span("cut", time_s, time_s)


def _draw_cut(builder: FigureBuilder, time_s: float, dash: Dash) -> None:
    for panel in builder.panels:
        panel.axes.axvline(time_s / panel.x_scale.factor, color=MARK_GREY, linewidth=0.5, linestyle=dash, zorder=2)


def _shade(builder: FigureBuilder, label: str, start_s: float, end_s: float, fill: tuple[str, str]) -> None:
    """Shade a time window in all panels, translucently, so that it does not hide the warm-up."""
    colour, hatch = fill
    series_style: dict[str, Any] = {"facecolor": colour, "hatch": hatch, "edgecolor": "#999999", "alpha": 0.55}
    for panel in builder.panels:
        factor = panel.x_scale.factor
        panel.axes.axvspan(start_s / factor, end_s / factor, linewidth=0, zorder=0, **series_style)
    builder.mark(label, matplotlib.patches.Patch(linewidth=0.4, **series_style))


def _draw_bars(builder: FigureBuilder, label: str, windows_s: Sequence[tuple[float, float]], colour: str) -> None:
    """Draw time windows, given in order of their starts, as bars above the top panel. Those that overlap get own rows."""
    top = builder.panels[0]
    bar_style: dict[str, Any] = {"color": colour, "linewidth": 2.5, "solid_capstyle": "butt"}
    ends_s_by_row: dict[int, float] = {}
    for start_s, end_s in windows_s:
        row = next((row for row, last_s in ends_s_by_row.items() if last_s <= start_s), builder.mark_rows)
        ends_s_by_row[row] = end_s
        x = [start_s / top.x_scale.factor, end_s / top.x_scale.factor]
        top.axes.plot(x, [1.0, 1.0], transform=_reserve_row(builder, row), clip_on=False, **bar_style)
        for panel in builder.panels:
            panel.axes.axvline(end_s / panel.x_scale.factor, color=colour, linewidth=0.5, zorder=2)
        builder.mark(label, Line2D([], [], **bar_style))


def _reserve_row(builder: FigureBuilder, row: int) -> Transform:
    """Make room for a row above the top panel, and return the transform in which y = 1 is that row."""
    builder.mark_rows = max(builder.mark_rows, row + 1)
    axes = builder.panels[0].axes
    lift = ScaledTranslation(0, (2.5 + MARK_ROW_POINTS * row) / 72, axes.figure.dpi_scale_trans)
    return axes.get_xaxis_transform() + lift


def _draw_ticks(builder: FigureBuilder, triggers: Sequence[Trigger]) -> None:
    """Draw a row of ticks above the top panel for each frequent kind of trigger, and one for all others."""
    kinds = [kind for kind, _ in Counter(trigger.kind for trigger in triggers).most_common()]
    # One more kind takes no more room by its name than as "1 more kind".
    named = kinds if len(kinds) <= _NAMED_KINDS + 1 else kinds[:_NAMED_KINDS]
    rows: dict[str, list[float]] = {kind: [] for kind in named}
    for trigger in triggers:
        label = trigger.kind if trigger.kind in named else f"{len(kinds) - len(named)} more kinds"
        rows.setdefault(label, []).append(trigger.start_s / builder.panels[0].x_scale.factor)
    for (label, x), colour in zip(rows.items(), _TICK_COLOURS, strict=False):
        _above(builder, x, builder.mark_rows, "|", colour)
        count = "" if len(x) == 1 else f" ({len(x):,} times)"
        builder.mark(label + count, Line2D([], [], color=colour, linestyle="none", marker="|", markersize=4))


def _above(builder: FigureBuilder, x: list[float], row: int, marker: str, colour: str) -> None:
    """Draw markers in a row above the top panel, outside its data."""
    builder.panels[0].axes.plot(
        x,
        [1.0] * len(x),
        marker=marker,
        markersize=4 if marker == "|" else 3,
        markeredgewidth=0.4 if marker == "|" else 1.0,
        color=colour,
        linestyle="none",
        transform=_reserve_row(builder, row),
        clip_on=False,
    )
