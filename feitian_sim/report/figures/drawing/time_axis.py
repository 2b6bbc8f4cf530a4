"""The time axis of a figure: its unit, its range, and the faults and states that are marked on it."""

from typing import Protocol

from matplotlib.ticker import MaxNLocator

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.incident import Effect, Timeline
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import MIN_BAND_RUNS
from feitian_sim.report.figures.drawing.builder import FigureBuilder, get_active_layout
from feitian_sim.report.figures.drawing.spans import draw_spans, list_spans
from feitian_sim.report.figures.drawing.style import paper_style
from feitian_sim.report.figures.drawing.time_plot import Span, SpanKind
from feitian_sim.report.figures.drawing.units import Scale, run_time

#: By default, the time axis is this many times as long as the time until the last activity.
_TIME_MARGIN = 1.08


class TimeSpan(Protocol):
    """The simulated time of a run, or of the runs of a study."""

    @property
    def duration_s(self) -> float:
        """The end of the run."""

    @property
    def warmup_s(self) -> float:
        """The end of the warm-up."""


def choose_time_scale(data: TimeSpan) -> Scale:
    """The unit of this run's time axes."""
    return run_time(get_active_layout().end_s or data.duration_s)


def format_runs(data: RunData) -> str:
    """Return the sentences of a caption that explain the line and the band of several runs; empty for one run."""
    if len(data.runs) < 2:
        return ""
    statistics = "Median and range" if len(data.runs) >= MIN_BAND_RUNS else "Median"
    return f" {statistics} of {len(data.runs)} runs." + " Faults: run 0." * bool(data.timeline.triggers)


def draw_timeline(builder: FigureBuilder, data: RunData, *, has_record: bool = True) -> None:
    """Give all panels the same time axis, and mark the faults of run 0."""
    draw_time_axis(builder, data, data.timeline, has_record=has_record)


def draw_time_axis(
    builder: FigureBuilder,
    data: TimeSpan,
    timeline: Timeline,
    *,
    has_record: bool = True,
    default_range_s: tuple[float, float] | None = None,
) -> None:
    """Give all panels the same time axis, and mark the warm-up and the faults. Call it after the lines are drawn.

    The axis has the range that the user has chosen, or else ``default_range_s``, or else it ends soon after the last
    activity. A figure that draws on the axes itself must pass ``has_record=False``. Raises ScenarioError if the chosen
    range is not within the run.
    """
    builder.check_choice()
    builder.is_time_plot = has_record
    start_s, end_s = default_range_s or (0.0, data.duration_s)
    start_s, end_s = _apply_chosen_range(start_s, end_s, data.duration_s)
    if data.warmup_s > 0:
        builder.spans.append(Span(kind=SpanKind.WARMUP, label="warm-up (not measured)", start_s=0.0, end_s=data.warmup_s))
    has_strips = any(span.kind is SpanKind.STRIP for span in builder.spans)
    builder.spans += list_spans(timeline, start_s, end_s, data.duration_s, has_strips=has_strips)
    if default_range_s is None and get_active_layout().end_s is None:
        active_until_s = _find_last_activity_s(builder, timeline, data.duration_s)
        if active_until_s > start_s:
            end_s = min(end_s, start_s + _TIME_MARGIN * (active_until_s - start_s))
    builder.figure.time_range_s = (start_s, end_s)
    with paper_style():
        for panel in builder.panels:
            panel.wrap_label()
            if panel is not builder.panels[0] and not builder.figure.host:
                # Only the last panel has numbers, so other limits must apply to all panels.
                panel.axes.sharex(builder.panels[0].axes)
            panel.axes.set_xlim(start_s / panel.x_scale.factor, end_s / panel.x_scale.factor)
            panel.axes.xaxis.set_major_locator(MaxNLocator(nbins=7, steps=[1, 2, 5, 10]))
            if panel is builder.panels[-1] or builder.figure.host:
                panel.axes.set_xlabel(f"simulated time ({panel.x_scale.unit})")
            else:
                panel.axes.tick_params(labelbottom=False)
        draw_spans(builder, start_s, end_s)


def _apply_chosen_range(start_s: float, end_s: float, duration_s: float) -> tuple[float, float]:
    layout = get_active_layout()
    if layout.start_s is None and layout.end_s is None:
        return start_s, end_s
    start_s = layout.start_s or 0.0
    end_s = layout.end_s or duration_s
    if start_s >= duration_s or end_s > duration_s:
        raise ScenarioError(
            f"the time range reaches {format_seconds(max(start_s, end_s))}, but the run ends at "
            f"{format_seconds(duration_s)}: choose a range within the run"
        )
    return start_s, end_s


def _find_last_activity_s(builder: FigureBuilder, timeline: Timeline, duration_s: float) -> float:
    """Return when the last line falls to zero, or the last span ends. A permanent fault lasts until it is repaired."""
    repairs = [period for period in timeline.periods if period.effect is Effect.REPAIR]
    repaired_s = max((period.end_s or duration_s for period in repairs), default=-1.0)
    if any(trigger.end_s is None and trigger.start_s > repaired_s for trigger in timeline.triggers):
        return duration_s
    of_spans_s = [span.start_s if span.kind is SpanKind.LINE else span.end_s for span in builder.spans]
    of_lines_s = [line.series.active_until for panel in builder.panels for line in panel.lines]
    return max(builder.active_until_s, 0.0, *of_spans_s, *of_lines_s)
