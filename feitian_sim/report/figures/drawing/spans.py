"""Chooses and draws the marked intervals of a time axis. The page draws the same spans from the figure's record.

A fault is named above the top panel and shaded, and a permanent one is a named line. Faults that overlap, and a repair,
differ in colour. Many faults are ticks. Names stand outside the panels, and no line runs through the strips, so no label
crosses a line.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import pairwise
from typing import Any

import numpy as np
from matplotlib.lines import Line2D
from matplotlib.patches import Patch
from matplotlib.text import Text
from matplotlib.transforms import Bbox, ScaledTranslation, Transform, TransformedBbox

from feitian_sim.experiments.answer.stalls import Stall
from feitian_sim.experiments.answer.text import get_system_name
from feitian_sim.kernel.measures.incident import Effect, Period, Timeline, Trigger
from feitian_sim.kernel.measures.intervals import merge_intervals
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import FigureBuilder, Panel
from feitian_sim.report.figures.drawing.edits import TextWrapper, measure_lines, measure_text, measure_width, wrap_text
from feitian_sim.report.figures.drawing.style import (
    BLUE,
    FAULT_EDGE,
    FAULT_SHADES,
    GREEN,
    LABEL_POINTS,
    MARK_GREY,
    ORANGE,
    PURPLE,
    REPAIR_SHADE,
    SHADE_ALPHA,
    STATE_GREY,
    VERMILLION,
    WARMUP_FILL,
)
from feitian_sim.report.figures.drawing.time_plot import Span, SpanKind
from feitian_sim.report.figures.drawing.units import Scale

#: The name of the panel that has the strips, and the height of one of its rows in inches.
STRIP_PANEL = "states"
STRIP_ROW_IN = 0.165
#: The height of the bars of one variant, in rows.
_VARIANT_ROWS = 0.5
#: More faults than this are ticks.
_MAX_NAMED = 10
_MAX_STALL_STRIPS = 4
#: Maximum number of kinds of faults with their own row of ticks.
_NAMED_KINDS = 5
_TICK_COLOURS = (MARK_GREY, VERMILLION, BLUE, GREEN, PURPLE, ORANGE)
_RULE_GREY = "#DDDDDD"
_NAME_ROW_POINTS = 11.5
_TICK_ROW_POINTS = 5.0
#: How much higher a strip is if its label stands above it.
_LABEL_ROWS = 0.7
#: The space between a label and whatever is beside it.
_GAP_POINTS = 3.5
#: The most that the ticks and the label of a y axis take from the width of a figure.
_MARGINS_IN = 0.9


def list_spans(timeline: Timeline, start_s: float, end_s: float, duration_s: float, *, has_strips: bool) -> list[Span]:
    """Return the spans of the faults and operations between two times, and of the repairs.

    In a figure that has strips, these name the repairs.
    """
    triggers = [
        trigger for trigger in timeline.triggers if trigger.start_s <= end_s and not _ends_before(trigger, start_s)
    ]
    counts = Counter(trigger.kind for trigger in triggers)
    named = [trigger for trigger in triggers if counts[trigger.kind] <= _MAX_NAMED]
    if len(named) > _MAX_NAMED:
        return _list_ticks(triggers)
    spans = _list_ticks([trigger for trigger in triggers if counts[trigger.kind] > _MAX_NAMED])
    for trigger in named:
        kind = SpanKind.LINE if _is_line(trigger) else SpanKind.SHADED
        own_end_s = duration_s if trigger.end_s is None else trigger.end_s
        span = Span(kind=kind, label=trigger.name, start_s=trigger.start_s, end_s=own_end_s)
        spans.append(span if kind is SpanKind.LINE else replace(span, colour=_choose_shade(span, spans)))
    faults_s = [trigger.start_s for trigger in named if trigger.effect is Effect.FAULT]
    repairs = [
        Span(
            kind=SpanKind.SHADED,
            label=period.state,
            start_s=period.start_s,
            end_s=period.end_s or duration_s,
            is_named=not has_strips,
            colour=REPAIR_SHADE,
        )
        for period in timeline.periods
        if period.effect is Effect.REPAIR and period.start_s >= min(faults_s, default=np.inf)
    ]
    return spans + repairs if len(repairs) <= _MAX_NAMED else spans


def _choose_shade(span: Span, earlier: Sequence[Span]) -> str:
    """Return the first colour that the fewest spans have which overlap or touch this one."""
    taken = Counter(other.colour for other in earlier if other.start_s <= span.end_s and other.end_s >= span.start_s)
    return min(FAULT_SHADES, key=taken.__getitem__)


def list_strips(timeline: Timeline, duration_s: float, first_systems: Sequence[str] = ()) -> list[Span]:
    """Return a strip for each period of each system, in order of time, but those of ``first_systems`` first."""
    periods = sorted(timeline.periods, key=lambda period: (period.system not in first_systems, period.start_s))
    return [_create_strip(f"{get_system_name(period.system)}: {period.state}", period, duration_s) for period in periods]


def list_stall_strips(stalls: Sequence[Stall]) -> list[Span]:
    """Return a strip for each notable stall; of many, for the longest. A curve of all operations may not show them."""
    notable = sorted((stall for stall in stalls if stall.is_notable), key=lambda stall: -stall.length_s)
    return [
        Span(
            kind=SpanKind.STRIP,
            label=f"{stall.workload}: longest stall{' of ' * bool(stall.operation)}{stall.operation}",
            start_s=stall.end_s - stall.length_s,
            end_s=stall.end_s,
            colour=VERMILLION,
        )
        for stall in notable[:_MAX_STALL_STRIPS]
    ]


def _create_strip(label: str, period: Period, duration_s: float) -> Span:
    """Return the strip of a period. If that has not ended, the strip ends with the run."""
    end_s = duration_s if period.end_s is None else period.end_s
    colour = REPAIR_SHADE if period.effect is Effect.REPAIR else ""
    return Span(kind=SpanKind.STRIP, label=label, start_s=period.start_s, end_s=end_s, colour=colour)


def measure_strips_in(strips: Sequence[Span]) -> float:
    """Return the height of the panel of these strips, in inches."""
    return STRIP_ROW_IN * max(2, len({strip.state or strip.label for strip in strips})) + 0.1


def add_strips(builder: FigureBuilder, time_scale: Scale, strips: Sequence[Span]) -> Panel:
    """Add the panel of strips. They are drawn with the time axis."""
    panel = builder.add_panel(STRIP_PANEL, time_scale, Scale(1.0, ""), "states")
    if panel in builder.panels:
        builder.spans.extend(strips)
    return panel


def _ends_before(trigger: Trigger, time_s: float) -> bool:
    return trigger.end_s is not None and trigger.end_s < time_s


def _is_line(trigger: Trigger) -> bool:
    """Whether a trigger is a permanent fault or an instant. An operation that has not ended is neither."""
    return trigger.end_s == trigger.start_s or (trigger.end_s is None and trigger.effect is Effect.FAULT)


def _list_ticks(triggers: Sequence[Trigger]) -> list[Span]:
    """Return ticks that are labelled by kind, the most frequent kind first. Rare kinds share a label."""
    kinds = [kind for kind, _ in Counter(trigger.kind for trigger in triggers).most_common()]
    # One more kind takes no more room by its name than as "1 more kind".
    named = kinds if len(kinds) <= _NAMED_KINDS + 1 else kinds[:_NAMED_KINDS]
    return [
        Span(
            kind=SpanKind.TICK,
            label=trigger.kind if trigger.kind in named else f"{len(kinds) - len(named)} more kinds",
            start_s=trigger.start_s,
            end_s=trigger.start_s if trigger.end_s is None else trigger.end_s,
        )
        for trigger in sorted(triggers, key=lambda trigger: kinds.index(trigger.kind))
    ]


def draw_spans(builder: FigureBuilder, start_s: float, end_s: float) -> None:
    """Draw the spans of a figure whose time axis has this range. The figure's data gets a row for each span."""
    for span in builder.spans:
        if span.kind is not SpanKind.STRIP:
            builder.note_span(span.label, span.start_s, span.end_s)

    def select(*kinds: SpanKind) -> list[Span]:
        return [span for span in builder.spans if span.kind in kinds and span.start_s <= end_s and span.end_s >= start_s]

    seconds_per_point = (end_s - start_s) / (72 * (builder.width_in - _MARGINS_IN))
    for span in select(SpanKind.WARMUP):
        _shade(builder, span.start_s, span.end_s, WARMUP_FILL, 0.7)
        builder.mark(span.label, Patch(facecolor=WARMUP_FILL, linewidth=0))
    for colour in dict.fromkeys(span.colour for span in select(SpanKind.SHADED)):
        own = [(span.start_s, span.end_s) for span in select(SpanKind.SHADED) if span.colour == colour]
        for shaded_start_s, shaded_end_s in merge_intervals(own):
            _shade(builder, shaded_start_s, shaded_end_s, colour or FAULT_SHADES[0], SHADE_ALPHA)
    marked = select(SpanKind.SHADED, SpanKind.LINE)
    for panel in builder.panels:
        if panel.name == STRIP_PANEL and select(SpanKind.STRIP):
            _draw_strips(panel, select(SpanKind.STRIP), seconds_per_point)
            continue
        for span in marked:
            # A shade that is too narrow to see is a line too.
            if span.kind is SpanKind.LINE or span.end_s - span.start_s < seconds_per_point:
                colour = span.colour or FAULT_EDGE
                panel.axes.axvline(span.start_s / panel.x_scale.factor, color=colour, linewidth=0.7, zorder=2)
    for (label, ticks), colour in zip(_group(select(SpanKind.TICK)).items(), _TICK_COLOURS, strict=False):
        _draw_markers(builder, label, [tick.start_s for tick in ticks], "|", colour)
    _draw_names(builder, [span for span in marked if span.is_named])


def draw_instants(builder: FigureBuilder, label: str, times_s: list[float], marker: str, colour: str) -> None:
    """Draw markers at ``times_s`` above the top panel of a figure that has no record.

    Markers other than ``|`` also get a vertical line.
    """
    for time_s in times_s:
        builder.note_span(label, time_s, time_s)
    start_s, end_s = _get_range_s(builder.panels[0])
    if shown_s := [time_s for time_s in times_s if start_s <= time_s <= end_s]:
        _draw_markers(builder, label, shown_s, marker, colour)
    for panel in builder.panels if marker != "|" else ():
        for time_s in shown_s:
            panel.axes.axvline(time_s / panel.x_scale.factor, color=colour, linewidth=0.8, zorder=4)


def _group(spans: Iterable[Span]) -> dict[str, list[Span]]:
    groups: dict[str, list[Span]] = {}
    for span in spans:
        groups.setdefault(span.label, []).append(span)
    return groups


def _get_range_s(panel: Panel) -> tuple[float, float]:
    left, right = panel.axes.get_xlim()
    return left * panel.x_scale.factor, right * panel.x_scale.factor


def _shade(builder: FigureBuilder, start_s: float, end_s: float, colour: str, alpha: float) -> None:
    """Shade a time window in all panels, translucently, so that no shade hides another."""
    for panel in builder.panels:
        factor = panel.x_scale.factor
        panel.axes.axvspan(start_s / factor, end_s / factor, facecolor=colour, alpha=alpha, linewidth=0, zorder=0)


def _lift(panel: Panel, points: float, transform: Transform | None = None) -> Transform:
    """Return ``transform``, by default that of the panel's frame, moved up by some points."""
    return (transform or panel.axes.transAxes) + ScaledTranslation(0, points / 72, panel.axes.figure.dpi_scale_trans)


def _find_share(panel: Panel, time_s: float) -> float:
    """Return where a time is on the present time axis: 0 at its left end, and 1 at its right end."""
    places = np.array([*panel.axes.get_xlim(), time_s / panel.x_scale.factor])
    left, right, place = panel.axes.xaxis.get_transform().transform(places)
    return float((place - left) / (right - left))


@dataclass(frozen=True, slots=True, kw_only=True)
class _Name:
    """The name of a span above the top panel, and the bar or the marker below that name."""

    span: Span
    text: Text
    mark: Line2D
    #: The dotted line to the marks of later spans that share this name.
    link: Line2D


@dataclass(frozen=True, slots=True, kw_only=True)
class _Extent:
    """Where a span and its name are, as shares of the present time axis."""

    name: _Name
    start: float
    end: float
    text_start: float
    #: The end of the span, or of its name and the gap after that name, whichever is later.
    taken_until: float


class _NameRows:
    """The names of the spans that the time axis shows, each in the lowest row that has room.

    Equal names that do not fit side by side are written once, and a dotted line joins their marks.
    """

    def __init__(self, top: Panel, names: Sequence[_Name], base_points: float) -> None:
        self._top = top
        self._names = names
        self._base_points = base_points
        #: The number of rows above which the legend stands.
        self.row_count = 0

    def arrange(self, width_points: float) -> int:
        """Place the names for an axis of this width, and return the number of rows."""
        for name in self._names:
            for artist in (name.text, name.mark, name.link):
                artist.set_visible(False)
        taken_until: dict[int, float] = {}
        for group in _group_crowded(self._measure_shown(width_points)):
            first = group[0]
            line_count = first.name.text.get_text().count("\n") + 1
            row = 0
            while any(taken_until.get(row + line, -np.inf) > first.text_start for line in range(line_count)):
                row += 1
            until = max(first.taken_until, *(extent.end for extent in group))
            taken_until |= dict.fromkeys(range(row, row + line_count), until)
            self._show(group, self._base_points + 1.5 + _NAME_ROW_POINTS * row)
        return max(taken_until, default=-1) + 1

    def _measure_shown(self, width_points: float) -> list[_Extent]:
        extents = []
        for name in self._names:
            span = name.span
            start = _find_share(self._top, span.start_s)
            end = start if span.kind is SpanKind.LINE else _find_share(self._top, span.end_s)
            if start <= 1 and end >= 0:
                start = max(start, 0.0)
                end = min(end, 1.0)
                text_share = measure_lines(name.text) / width_points
                text_start = min(start, 1 - text_share)
                until = max(end, text_start + text_share + _GAP_POINTS / width_points)
                extents.append(_Extent(name=name, start=start, end=end, text_start=text_start, taken_until=until))
        return extents

    def _show(self, group: Sequence[_Extent], lift_points: float) -> None:
        """Show the marks of a group that far above the panel, and the first name above them."""
        transform = _lift(self._top, lift_points)
        for extent in group:
            places = [extent.start] if extent.name.span.kind is SpanKind.LINE else [extent.start, extent.end]
            extent.name.mark.set(xdata=places, transform=transform, visible=True)
        first = group[0]
        first.name.link.set(xdata=[first.start, group[-1].start], transform=transform, visible=len(group) > 1)
        first.name.text.set(x=first.text_start, transform=_lift(self._top, lift_points + 3.3), visible=True)

    def fit(self) -> None:
        """Place the names for the present view. If they need more rows, the legend makes way."""
        added_rows = self.arrange(measure_width(self._top.axes)) - self.row_count
        if added_rows > 0 and (legend := self._top.axes.get_legend()) is not None:
            legend.borderaxespad += added_rows * _NAME_ROW_POINTS / LABEL_POINTS
            self.row_count += added_rows


def _group_crowded(extents: Sequence[_Extent]) -> list[list[_Extent]]:
    """Return the spans that share one written name, in order of time.

    Spans that overlap in time keep their own names, because their bars would merge.
    """
    by_label: dict[str, list[_Extent]] = {}
    for extent in extents:
        by_label.setdefault(extent.name.span.label, []).append(extent)
    groups = []
    for equals in by_label.values():
        is_crowded = any(earlier.taken_until > later.text_start for earlier, later in pairwise(equals))
        are_apart = all(earlier.end < later.start for earlier, later in pairwise(equals))
        groups += [equals] if is_crowded and are_apart else [[extent] for extent in equals]
    return sorted(groups, key=lambda group: group[0].start)


def _draw_names(builder: FigureBuilder, spans: Sequence[Span]) -> None:
    """Write each name above the top panel, over a bar as long as its span."""
    top = builder.panels[0]
    width_points = 72 * (builder.width_in - _MARGINS_IN)
    names = []
    for span in sorted(spans, key=lambda span: span.start_s):
        style: dict[str, Any] = {"linewidth": 1.5, "solid_capstyle": "projecting"}
        if span.kind is SpanKind.LINE:
            style = {"marker": "v", "markersize": 3, "markeredgewidth": 0}
        (mark,) = top.axes.plot(
            [0], [1], color=span.colour or FAULT_EDGE, transform=_lift(top, 0), clip_on=False, **style
        )
        (link,) = top.axes.plot(
            [0], [1], color=FAULT_EDGE, linestyle=":", linewidth=0.6, transform=_lift(top, 0), clip_on=False
        )
        text = top.axes.text(
            0, 1, wrap_text(span.label, width_points, LABEL_POINTS), fontsize=LABEL_POINTS, color=FAULT_EDGE
        )
        top.fitter.steps.append(TextWrapper(text, top.axes).fit)
        names.append(_Name(span=span, text=text, mark=mark, link=link))
    rows = _NameRows(top, names, builder.marks_points)
    rows.row_count = rows.arrange(width_points)
    builder.marks_points += _NAME_ROW_POINTS * rows.row_count
    top.fitter.steps.append(rows.fit)


def _draw_markers(builder: FigureBuilder, label: str, times_s: Sequence[float], marker: str, colour: str) -> None:
    """Draw a row of markers above the top panel, and explain them in the legend."""
    top = builder.panels[0]
    start_s, _ = _get_range_s(top)
    x = [time_s / top.x_scale.factor for time_s in times_s if time_s >= start_s]
    style: dict[str, Any] = {"color": colour, "linestyle": "none", "marker": marker}
    (markers,) = top.axes.plot(
        x,
        [1.0] * len(x),
        markersize=4 if marker == "|" else 3,
        markeredgewidth=0.4 if marker == "|" else 1.0,
        transform=_lift(top, builder.marks_points + 3.0, top.axes.get_xaxis_transform()),
        **style,
    )
    # The markers stand above the panel, and end where its time axis ends.
    markers.set_clip_box(TransformedBbox(Bbox.from_extents(-0.01, 0, 1.01, 10), top.axes.transAxes))
    builder.marks_points += _TICK_ROW_POINTS
    count = "" if len(x) == 1 else f" ({len(x):,} times)"
    builder.mark(label + count, Line2D([], [], markersize=4, **style))


def _draw_strips(panel: Panel, spans: Sequence[Span], seconds_per_point: float) -> None:
    """Draw a row of bars for each label. The label stands after or before its bars, or else in a row above them.

    The bars of a state in several variants stand below each other, with one label.
    """
    axes = panel.axes
    axis_start_s, axis_end_s = _get_range_s(panel)
    gap_s = seconds_per_point * _GAP_POINTS
    groups: dict[str, list[Span]] = {}
    for span in spans:
        groups.setdefault(span.state or span.label, []).append(span)
    numbers = {label: number for number, label in enumerate(_group(spans))}
    row = 0.0
    for label, bars in groups.items():
        by_variant = _group(bars)
        middle = row + _VARIANT_ROWS * (len(by_variant) - 1) / 2
        start_s = np.array([bar.start_s for bar in bars])
        end_s = np.array([bar.end_s for bar in bars])
        text_s = gap_s + seconds_per_point * measure_text(label, LABEL_POINTS)
        if row:
            axes.axhline(row - 0.5, color=_RULE_GREY, linewidth=0.4, zorder=1)
        style: dict[str, Any] = {"fontsize": LABEL_POINTS, "verticalalignment": "center_baseline", "zorder": 5}
        is_beside = end_s.max() + gap_s + text_s <= axis_end_s or start_s.min() - text_s >= axis_start_s
        text = axes.text(0, middle if is_beside else row, label, transform=axes.get_yaxis_transform(), **style)
        panel.fitter.steps.append(partial(_place_strip_label, panel, text, bars, is_beside=is_beside))
        if not is_beside:
            row += _LABEL_ROWS
        for own_label, own in by_variant.items():
            _draw_bars(panel, own, row, numbers[own_label])
            row += _VARIANT_ROWS
        row += 1 - _VARIANT_ROWS
    panel.builder.heighten(panel, STRIP_ROW_IN * (row - len(groups)))
    axes.set(ylim=(row - 0.5, -0.6), yticks=[])
    axes.spines["left"].set_visible(False)
    axes.grid(visible=False)


def _place_strip_label(panel: Panel, text: Text, bars: Sequence[Span], *, is_beside: bool) -> None:
    """Put a label after or before its bars, or else where they start. It stays within the present time axis."""
    width_points = measure_width(panel.axes)
    start = _find_share(panel, min(bar.start_s for bar in bars))
    end = _find_share(panel, max(bar.end_s for bar in bars))
    text_share = measure_lines(text) / width_points
    gap = _GAP_POINTS / width_points
    beside = [left for left in (end + 2 * gap, start - gap - text_share) if is_beside and 0 <= left <= 1 - text_share]
    text.set_x(beside[0] if beside else max(0.0, min(start, 1 - text_share)))
    is_on_bars = is_beside and not beside
    text.set_bbox({"facecolor": "white", "linewidth": 0, "pad": 1} if is_on_bars else None)


def _draw_bars(panel: Panel, bars: Sequence[Span], row: float, number: int) -> None:
    """Draw the bars of one label. Those of a variant have its colour, and the last one ends in its marker.

    In the figure's data, x and low are a bar's start, high is its end, and y is ``number``.
    """
    factor = panel.x_scale.factor
    start_s = np.array([bar.start_s for bar in bars])
    end_s = np.array([bar.end_s for bar in bars])
    style = bars[0].style
    height = 0.2 if style else 0.44
    extents = list(zip(start_s / factor, (end_s - start_s) / factor, strict=True))
    colour = style.colour if style else bars[0].colour or STATE_GREY
    # The edge keeps an instant visible.
    panel.axes.broken_barh(extents, (row - height / 2, height), color=colour, linewidth=0.6, joinstyle="miter", zorder=3)
    if style and end_s.max() < _get_range_s(panel)[1]:
        panel.axes.plot([end_s.max() / factor], [row], color=colour, marker=style.marker, markersize=4, zorder=4)
    panel.builder.note(panel, bars[0].label, Series(start_s, np.full(len(bars), float(number)), start_s, end_s))
