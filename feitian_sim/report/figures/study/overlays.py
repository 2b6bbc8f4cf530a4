"""Figures that overlay the variants of a study, or a run and its baseline: curves over time, and distributions.

A line is the mean over the runs of a variant, and its band the 95 % interval of that mean, as in the study's tables. A
distribution is averaged percentile by percentile, so it passes through the p50 and p99 of the tables.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import wraps
from typing import Literal

import numpy as np
from matplotlib.lines import Line2D
from matplotlib.patches import Patch

from feitian_sim.experiments.studies.study import Point
from feitian_sim.kernel.measures.metric import Column
from feitian_sim.kernel.measures.plugin_metrics import describe_plugin_metric, is_count
from feitian_sim.report.data.curves import PERCENTS, SHARES, Quantiles, RunCurves
from feitian_sim.report.data.latencies import Dots
from feitian_sim.report.data.series import Activity, Floats, Series, average_steps, compute_mean_over_runs, confine_rates
from feitian_sim.report.data.variants import SweepAxis, Variants
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Layout, Omitted, Panel, get_active_layout
from feitian_sim.report.figures.drawing.style import (
    BLUE,
    DOTTED,
    SOLID,
    VARIANTS,
    VERMILLION,
    SeriesStyle,
    choose_styles,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_time_axis
from feitian_sim.report.figures.drawing.time_plot import Span, SpanKind
from feitian_sim.report.figures.drawing.units import (
    LOG_RANGE,
    PERCENT,
    REQUESTS_PER_S,
    Scale,
    choose_latency_scale,
    scale_of,
    share_scale,
)

Figure = Callable[[Variants, Layout], Drawing | Omitted]

_MARKERS = 6
#: With more variants, the latency over time has only the p99.
_MAX_VARIANTS_WITH_MEDIAN = 3
#: Up to this number, recorded values get a larger mark than a dot.
_MAX_LARGE_MARKS = 50
#: A start-up is shaded from this share of the run, and from this multiple of the median latency.
_MIN_STARTUP_SHARE = 0.005
_STARTUP_LATENCIES = 10
#: A workload that begins after this share of the run meets a platform that has started.
_MAX_STARTUP_SHARE = 0.1
_PER_S = Scale(1.0, "1/s")
#: A key changes the offered load if it changes a load's throughput by this factor.
_LOAD_RANGE = 1.2
_NO_REQUESTS = Omitted("no workload has several requests, of which one has ended")


def with_few_variants(draw: Figure) -> Figure:
    """Omit a figure, before any facts are read, if its lines would be indistinguishable."""

    @wraps(draw)
    def draw_unless_too_many(variants: Variants, layout: Layout) -> Drawing | Omitted:
        if (count := len(variants.shown)) > len(VARIANTS):
            return Omitted(f"{count} variants are too many lines: choose up to {len(VARIANTS)} with plot(variants=...)")
        return draw(variants, layout)

    return draw_unless_too_many


def _collect[Curve](
    variants: Variants, read: Callable[[RunCurves], Mapping[str, Curve]]
) -> dict[str, dict[Point, list[Curve]]]:
    """Return the curves that ``read`` finds in each run, by their name and variant."""
    curves: dict[str, dict[Point, list[Curve]]] = {}
    for point in variants.shown:
        for run in variants.read_runs(point):
            for name, curve in read(run).items():
                curves.setdefault(name, {}).setdefault(point, []).append(curve)
    return curves


def _collect_loads[Curve](
    variants: Variants, read: Callable[[RunCurves], Mapping[str, Curve]], *, with_operations: bool = False
) -> dict[str, dict[Point, list[Curve]]]:
    """The same as :func:`_collect`, for the loads that have requests, and perhaps for their named operations."""
    runs = [run for point in variants.shown for run in variants.read_runs(point)]
    loads = {load for run in runs for load in (*run.loads, *(run.operations if with_operations else ()))}
    return {load: curves for load, curves in sorted(_collect(variants, read).items()) if load in loads}


def find_single_run(variants: Variants) -> RunCurves | None:
    """Return the run of a figure that shows only one; otherwise None."""
    runs = [run for point in variants.shown for run in variants.read_runs(point)]
    return runs[0] if len(runs) == 1 else None


def _start(variants: Variants, layout: Layout, names: Sequence[str]) -> tuple[FigureBuilder, list[str], str]:
    """Return the builder, the panels to draw, and the end of the caption."""
    chosen = layout.select(names)
    builder = layout.create_builder(len(chosen), 2.1 if len(chosen) == 1 else 1.5)
    prepare_overlay(builder, variants)
    return builder, chosen, variants.describe_runs()


def prepare_overlay(builder: FigureBuilder, variants: Variants) -> None:
    """Prepare a figure for a line of each variant: the title of its legend, and the shade of its bands."""
    builder.legend_title = variants.format_keys()
    # Lines stay visible where all bands overlap.
    builder.band_alpha = min(builder.band_alpha, 0.36 / len(variants.shown))


def _space_markers(line: Line2D, positions: Floats, turn: float) -> Column:
    """Keep a few markers, evenly spaced by ``positions``, and return their mask. ``turn`` in (0, 1) staggers them."""
    targets = positions[0] + (positions[-1] - positions[0]) * (np.arange(_MARKERS) + turn) / _MARKERS
    is_marked = np.isin(np.arange(len(positions)), np.abs(positions - targets[:, None]).argmin(axis=1))
    line.set_markevery(is_marked.tolist())
    return is_marked


def _space_step_markers(line: Line2D, series: Series, turn: float) -> None:
    """Keep a few markers on a curve over time, but none at zero, where the axis would cut them in half."""
    is_marked = _space_markers(line, series.x, turn)
    shown = np.flatnonzero(np.nan_to_num(series.y) != 0)
    marked = np.intersect1d(np.flatnonzero(is_marked), shown)
    if len(shown) and not len(marked):
        marked = shown[[int(turn * len(shown))]]
    line.set_markevery(np.isin(np.arange(len(series.x)), marked).tolist())


def limit_durations(panel: Panel, which: Literal["x", "y"], values_s: Floats) -> None:
    """Fit an axis to the lines. Bands are cut off: they can be many times as wide."""
    values = values_s[values_s > 0] / (panel.x_scale if which == "x" else panel.y_scale).factor
    if len(values) and values.max() > LOG_RANGE * values.min():
        panel.set_logarithmic(which, values.min() / 1.3, values.max() * 1.3)
    else:
        panel.axes.set(**{f"{which}lim": (0, 1.1 * values.max(initial=0) or 1)})


def scale_durations(values_s: Floats) -> Scale:
    """Return the unit of an axis of these durations."""
    low_s, high_s = np.min(values_s, where=values_s > 0, initial=np.max(values_s)), float(np.max(values_s))
    return choose_latency_scale((low_s * high_s) ** 0.5) if high_s > LOG_RANGE * low_s else scale_of("s", high_s)


# Curves over time


@dataclass(frozen=True, slots=True)
class _Span:
    duration_s: float
    warmup_s: float


def _limit_to_whole(shares: Series) -> Series:
    return shares if shares.high is None else replace(shares, high=np.minimum(shares.high, np.maximum(shares.y, 1.0)))


#: The label of a panel, its base unit, and the step curves of each variant's runs.
StepCurves = tuple[str, str, Mapping[Point, list[Series]]]


def _find_span(variants: Variants) -> _Span:
    firsts = [variants.read_runs(point)[0] for point in variants.shown]
    return _Span(max(run.duration_s for run in firsts), min(run.warmup_s for run in firsts))


def scale_time(variants: Variants) -> Scale:
    """Return the unit of the time axis."""
    return choose_time_scale(_find_span(variants))


def _add_time_panel(builder: FigureBuilder, variants: Variants, name: str, scale: Scale, label: str) -> Panel:
    panel = builder.add_panel(name, scale_time(variants), scale, label)
    panel.min_named = 1 if variants.axes else 2
    return panel


def draw_step_panels(builder: FigureBuilder, variants: Variants, panels: Mapping[str, StepCurves]) -> None:
    """Add panels with the mean curve of each variant. Panels of similar values are shown in the same unit."""
    means = {
        name: {point: average_steps(runs) for point, runs in curves.items()} for name, (_, _, curves) in panels.items()
    }
    largest = {name: max(map(_find_peak, means[name].values())) for name in panels}
    for name, (label, unit, _) in panels.items():
        others = [largest[other] for other, (_, other_unit, _) in panels.items() if other_unit == unit]
        panel = _add_time_panel(builder, variants, name, share_scale(unit, largest[name], max(others)), label)
        _draw_steps(panel, variants, means[name])


def _list_startups(variants: Variants) -> list[Span]:
    """Return the span until the last workload had started up, unless it is too short to see, or within the warm-up."""
    span = _find_span(variants)
    firsts = [variants.read_runs(point)[0] for point in variants.shown]
    end_s = max(
        (_find_startup_end_s(run, load) for run in firsts for load in run.latencies if load in run.loads), default=0.0
    )
    if end_s <= max(span.warmup_s, _MIN_STARTUP_SHARE * span.duration_s):
        return []
    return [Span(kind=SpanKind.WARMUP, label="start-up", start_s=span.warmup_s, end_s=end_s)]


def _find_startup_end_s(run: RunCurves, load: str) -> float:
    """Return when a workload's start-up ended; 0 if it took no longer than an ordinary request."""
    activity = run.activities[load]
    if activity.start_s >= min(activity.first_trigger_s, _MAX_STARTUP_SHARE * run.duration_s):
        return 0.0
    median_s = float(np.interp(0.5, SHARES, run.latencies[load].values_s))
    is_slow = activity.started_up_s - activity.start_s > _STARTUP_LATENCIES * median_s
    return activity.started_up_s if is_slow else 0.0


def _find_peak(series: Series) -> float:
    """Return the largest value of a line that may have gaps, without its band."""
    return Series(series.x, series.y).largest


def _draw_steps(panel: Panel, variants: Variants, means: Mapping[Point, Series]) -> None:
    scale = panel.y_scale
    if scale == PERCENT:
        means = {point: _limit_to_whole(series) for point, series in means.items()}
    largest = max(map(_find_peak, means.values()))
    for number, (point, series) in enumerate(means.items()):
        line = panel.draw_line(variants.format_values(point), series, variants.get_style(point), steps=True)
        _space_step_markers(line, series, (number + 0.5) / len(means))
    top = min(1.3 * largest, max(series.largest for series in means.values()))
    bottom = min(0.0, *(float(np.nanmin(series.y, initial=0.0)) for series in means.values()))
    panel.axes.set_ylim(1.05 * bottom / scale.factor, 1.05 * max(top, 0.0) / scale.factor or 1)


def finish_over_time(builder: FigureBuilder, variants: Variants, name: str, title: str, caption: str) -> Drawing:
    """Add the time axis and the marks to a figure, and finish it."""
    timeline = variants.timeline
    runs = [variants.read_runs(point) for point in variants.shown]
    if name in ("throughput", "latency", "recovery"):
        # Requests that fail or wait are activity too, although no line shows them.
        ends_s = [run.active_until_s[load] for own in runs for run in own for load in run.loads]
        builder.active_until_s = max(ends_s, default=0.0)
        builder.spans += _list_startups(variants)
    draw_time_axis(builder, _find_span(variants), timeline)
    if max(map(len, runs)) > 1:
        caption += " Faults: run 0." * bool(timeline.triggers)
    elif any(line.series.low is not None for panel in builder.panels for line in panel.lines):
        builder.mark("95 % sampling error", Patch(color=BLUE, alpha=builder.band_alpha, linewidth=0))
    return builder.finish(name, title, caption)


def _draw_over_time(
    variants: Variants, layout: Layout, panels: Mapping[str, StepCurves], texts: tuple[str, str, str]
) -> Drawing:
    """Draw ``panels``. ``texts`` are the figure's name, title and caption."""
    builder, names, note = _start(variants, layout, list(panels))
    with paper_style():
        draw_step_panels(builder, variants, {name: panels[name] for name in names})
    name, title, caption = texts
    return finish_over_time(builder, variants, name, title, caption + note)


def confine_to_activity(rates: Series, activities: Sequence[Activity]) -> Series:
    """Return the rates for the time in which any of the workloads ran. Bins of a chosen width keep that width."""
    if not activities or get_active_layout().bin_s is not None:
        return rates
    return confine_rates(rates, Activity.join(activities))


def collect_throughput(variants: Variants, *, with_operations: bool = False) -> dict[str, StepCurves]:
    """Return the throughput of each load: bytes where it moves data in Pangu, and otherwise answered requests.

    Each variant has one curve, the mean of its runs, which covers only the time in which the load ran.
    """
    activities = _collect(variants, lambda run: run.activities)

    def confine(load: str, curves: Mapping[Point, list[Series]]) -> dict[Point, list[Series]]:
        return {
            point: [confine_to_activity(average_steps(runs), activities[load][point])] for point, runs in curves.items()
        }

    moved = _collect_loads(variants, lambda run: run.byte_rates)
    panels: dict[str, StepCurves] = {}
    for load, answered in _collect_loads(
        variants, lambda run: run.request_rates, with_operations=with_operations
    ).items():
        has_bytes = any(series.largest for runs in moved.get(load, {}).values() for series in runs)
        if has_bytes and moved[load].keys() == answered.keys():
            panels[load] = (f"throughput of {load}", "B/s", confine(load, moved[load]))
        else:
            panels[load] = (f"throughput of {load}", REQUESTS_PER_S.unit, confine(load, answered))
    return panels


@with_few_variants
def draw_throughput(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The throughput of each load over time."""
    if not (panels := collect_throughput(variants, with_operations=True)):
        return _NO_REQUESTS
    caption = "Successful requests per second, or bytes per second for storage workloads."
    return _draw_over_time(variants, layout, panels, ("throughput", "Throughput", caption))


@with_few_variants
def draw_latency(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The median and the p99 of each load's latency over time."""
    if not (loads := collect_latency(variants, with_operations=True)):
        return Omitted("no workload has several requests, of which one has succeeded")
    builder, names, note = _start(variants, layout, list(loads))
    with paper_style():
        draw_latency_panels(builder, variants, {load: loads[load] for load in names})
    caption = "Latency of requests by their start time. In a gap, none succeeded."
    return finish_over_time(builder, variants, "latency", "Latency", caption + note)


@dataclass(frozen=True, slots=True, kw_only=True)
class LatencyCurves:
    """The latency of one workload over time."""

    load: str
    #: By variant and percent: the mean over the runs.
    percentiles: Mapping[tuple[Point, int], Series]
    #: The age of the oldest request that had not ended with its run; 0 if none is older than a window.
    open_s: float

    @property
    def values_s(self) -> Floats:
        """All latencies that are drawn."""
        return np.concatenate([[self.open_s], *(series.y[np.isfinite(series.y)] for series in self.percentiles.values())])


def collect_latency(variants: Variants, *, with_operations: bool = False) -> dict[str, LatencyCurves]:
    """Return the latency of each workload of which a request has succeeded."""
    percents = PERCENTS if len(variants.shown) <= _MAX_VARIANTS_WITH_MEDIAN else PERCENTS[-1:]
    return {
        load: LatencyCurves(
            load=load,
            percentiles={
                (point, percent): average_steps([run[percent] for run in runs])
                for point, runs in by_variant.items()
                for percent in percents
            },
            open_s=max(run.oldest_open_s.get(load, 0.0) for point in by_variant for run in variants.read_runs(point)),
        )
        for load, by_variant in _collect_loads(
            variants, lambda run: run.percentiles, with_operations=with_operations
        ).items()
    }


def draw_latency_panels(builder: FigureBuilder, variants: Variants, panels: Mapping[str, LatencyCurves]) -> None:
    """Add panels of latency over time, all in the same unit."""
    scale = scale_durations(np.concatenate([latencies.values_s for latencies in panels.values()]))
    for name, latencies in panels.items():
        panel = _add_time_panel(builder, variants, name, scale, f"latency of {latencies.load}")
        _draw_percentiles(panel, variants, latencies)


def _draw_percentiles(panel: Panel, variants: Variants, latencies: LatencyCurves) -> None:
    curves = latencies.percentiles
    for number, ((point, percent), series) in enumerate(curves.items()):
        style = variants.get_style(point)
        if len(variants.shown) <= _MAX_VARIANTS_WITH_MEDIAN:
            style = replace(style, dash=SOLID if percent == 50 else DOTTED)
        if not variants.axes and style.colour == BLUE:
            style = replace(style, colour=BLUE if percent == 50 else VERMILLION, dash=SOLID)
        label = f"p{percent}, {variants.format_values(point)}" if len(variants.shown) > 1 else f"p{percent}"
        line = panel.draw_line(label, series, style, steps=True)
        if variants.axes:
            _space_markers(line, series.x, (number + 0.5) / len(curves))
    if latencies.open_s:
        panel.open_mark("oldest unanswered", _find_span(variants).duration_s, latencies.open_s, VERMILLION)
    limit_durations(panel, "y", latencies.values_s)


@with_few_variants
def draw_utilization(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The share of each resource of Fuxi that processes use, over time."""
    panels = {
        resource: (f"{resource.upper() if resource in ('cpu', 'gpu') else resource} utilisation", "ratio", curves)
        for resource, curves in _collect(variants, lambda run: run.utilization).items()
        if any(series.largest for runs in curves.values() for series in runs)
    }
    caption = "Share of all machines' resources that Fuxi's processes use."
    texts = "utilization", "Utilisation of each variant", caption
    return _draw_over_time(variants, layout, panels, texts) if panels else Omitted("no job used a resource of Fuxi")


@with_few_variants
def draw_job_transfers(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The input, shuffle and output rates of jobs over time (Dean and Ghemawat, OSDI 2004, figure 3)."""
    panels = {
        name: (f"{name} rate", "B/s", curves)
        for name, curves in _collect(variants, lambda run: run.job_rates).items()
        if any(series.largest for runs in curves.values() for series in runs)
    }
    caption = "Bytes per second that all jobs read, shuffle and write, including reruns."
    texts = "job-transfers", "Transfer rates of jobs", caption
    return _draw_over_time(variants, layout, panels, texts) if panels else Omitted("no job has moved data")


@with_few_variants
def draw_plugin_metrics(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The values that plug-ins have recorded, over time. Several runs would hide each other's dots, and get means."""
    recorded = _collect(variants, lambda run: run.recorded)
    if not recorded:
        return Omitted("no plug-in has recorded a metric")
    single_run = find_single_run(variants)
    dots = {} if single_run is None else single_run.recorded_dots
    builder, names, note = _start(variants, layout, list(recorded))
    steps: dict[str, StepCurves] = {}
    with paper_style():
        for name in names:
            if name in dots:
                _draw_recorded_values(builder, variants, name, dots[name])
            else:
                label, unit = describe_plugin_metric(name)
                steps[name] = (f"total {label}" if is_count(name) else f"mean {label}", unit, recorded[name])
        draw_step_panels(builder, variants, steps)
    shown = "Mean of the recorded values in each bin" if single_run is None else "A mark for each recorded value"
    caption = f"{shown}; for a count, the running total."
    return finish_over_time(builder, variants, "plugin-metrics", "Metrics of plug-ins", caption + note)


def _draw_recorded_values(builder: FigureBuilder, variants: Variants, name: str, dots: Dots) -> None:
    label, unit = describe_plugin_metric(name)
    lowest = min(0.0, float(dots.series.y.min()))
    highest = max(0.0, float(dots.series.y.max()))
    scale = scale_of(unit, max(highest, -lowest))
    panel = builder.add_panel(name, scale_time(variants), scale, label)
    # The margin keeps the marks of zeros clear of the time axis.
    margin = 0.05 * (highest - lowest or scale.factor)
    top = highest if highest > lowest else scale.factor
    panel.axes.set_ylim((lowest - margin) / scale.factor, (top + margin) / scale.factor)
    style = SeriesStyle(BLUE, "none", marker="x" if dots.count <= _MAX_LARGE_MARKS else ".")
    panel.draw_dots("value", dots.format_label("one recorded value"), dots.series, style)


# Distributions


def average_quantiles(runs: Sequence[Quantiles]) -> tuple[Series, Column]:
    """Return the mean duration (y) at each share (x), and a mask of the lower bounds, which have no upper limit."""
    series = compute_mean_over_runs(SHARES, [run.values_s for run in runs])
    is_bound = np.any([run.is_bound for run in runs], axis=0)
    return series if series.high is None else replace(series, high=np.where(is_bound, np.nan, series.high)), is_bound


def _trace_distribution(runs: Sequence[Quantiles], is_tail: bool) -> tuple[Series, Column]:
    """Return a distribution's share (y) over its duration (x), without what never ended, and its lower bounds."""
    series, is_bound = average_quantiles(runs)
    kept = series.x <= 1 - np.mean([run.open_ratio for run in runs])
    if is_tail:
        kept &= (1 - SHARES) * min(run.count for run in runs) >= 1 - 1e-6
    low, high = (None if limit is None else limit[kept] for limit in (series.low, series.high))
    is_bound = is_bound[kept]
    is_bound[-1] |= any(run.open_ratio for run in runs)
    shares = np.round(1 - SHARES if is_tail else SHARES, 12)[kept]
    return Series(
        series.y[kept], shares, low, high, selection="percentiles at fixed shares, denser in the tail"
    ), is_bound


def _draw_distributions(
    variants: Variants,
    layout: Layout,
    panels: Mapping[str, tuple[str, str, Mapping[Point, list[Quantiles]]]],
    texts: tuple[str, str, str],
    *,
    is_tail: bool = False,
) -> Drawing:
    """Draw ``panels``, each the labels of x and y and samples. ``texts`` are the figure's name, title and caption."""
    builder, names, note = _start(variants, layout, list(panels))
    builder.label_break = " "
    traced = {
        name: {point: _trace_distribution(runs, is_tail) for point, runs in panels[name][2].items()} for name in names
    }
    # The slowest hundredth would squeeze the rest of a CDF.
    shown_s = {
        name: np.concatenate([series.x[is_tail | (series.y <= 0.99)] for series, _ in curves.values()])
        for name, curves in traced.items()
    }
    scale = scale_durations(np.concatenate(list(shown_s.values())))
    with paper_style():
        for name, curves in traced.items():
            x_label, y_label, _ = panels[name]
            panel = builder.add_panel(name, scale, PERCENT, y_label)
            panel.min_named = 1 if variants.axes else 2
            for number, (point, (series, is_bound)) in enumerate(curves.items()):
                line = panel.draw_line(variants.format_values(point), series, variants.get_style(point), spread="x-band")
                is_marked = _space_markers(line, np.log(series.y) if is_tail else series.y, (number + 0.5) / len(curves))
                is_marked[-1] = True
                panel.mark_bounds(line, is_bound & is_marked)
            limit_durations(panel, "x", shown_s[name])
            panel.axes.set_xlabel(f"{x_label} ({panel.x_scale.unit})")
            if is_tail:
                panel.set_logarithmic("y", min(10, *(70 * series.y[-1] for series, _ in curves.values())), 100)
            else:
                panel.axes.set_ylim(0, 100)
    name, title, caption = texts
    return builder.finish(name, title, caption + note)


def _draw_latencies(variants: Variants, layout: Layout, is_tail: bool) -> Drawing | Omitted:
    panels = {
        load: (f"latency of {load}", "slower requests" if is_tail else "requests", samples)
        for load, samples in _collect_loads(variants, lambda run: run.latencies, with_operations=True).items()
    }
    name, title, caption = (
        ("latency-tail", "Tail of the latency", "took longer than a given time.")
        if is_tail
        else ("latency-cdf", "Distribution of the latency", "succeeded within a given time. The axis ends near p99.")
    )
    texts = name, title, f"Share of the requests that {caption}"
    return _draw_distributions(variants, layout, panels, texts, is_tail=is_tail) if panels else _NO_REQUESTS


@with_few_variants
def draw_latency_cdf(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The cumulative distribution of each load's latency."""
    return _draw_latencies(variants, layout, is_tail=False)


@with_few_variants
def draw_latency_tail(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The complementary distribution of each load's latency, on a logarithmic axis."""
    return _draw_latencies(variants, layout, is_tail=True)


@with_few_variants
def draw_completion(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The cumulative distribution of the completion time of jobs."""
    samples = _collect(variants, lambda run: run.durations).get("fuxi.job_completion_s", {})
    if all(run.count <= 1 for runs in samples.values() for run in runs):
        return Omitted("no job was submitted, or no run has several after the warm-up")
    caption = "Share of the jobs that finished within a time of their submission."
    panels = {"jobs": ("job completion time", "jobs", samples)}
    return _draw_distributions(variants, layout, panels, ("completion", "Completion time of jobs", caption))


@with_few_variants
def draw_repair_times(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The cumulative distribution of the time from the detection of a lost replica to its repair."""
    samples = _collect(variants, lambda run: run.durations).get("pangu.chunk_repair_after_detection_s", {})
    if all(run.open_ratio == 1 for runs in samples.values() for run in runs):
        return Omitted("nothing was repaired")
    caption = "Share of the repairs that ended within a time after the loss was detected."
    panels = {"restored": ("time since the loss was detected", "repairs", samples)}
    return _draw_distributions(variants, layout, panels, ("recovery-curves", "Recovery of lost replicas", caption))


# Latency against throughput


def draw_latency_throughput(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """The p99 and the median latency of each load against its achieved throughput, along a key of the loads."""
    axes = [axis for key, axis in variants.axes.items() if axis.numbers and key.startswith("load")]
    reason = Omitted("no varied number changes the throughput of a load: vary its arrival rate or its clients")
    if not axes:
        return reason
    along = max(axes, key=lambda axis: (axis.scale.unit.startswith("1/"), len(axis.values)))
    lines = _group_along(variants, along)
    if len(lines) > len(VARIANTS):
        return Omitted(f"the other keys give {len(lines)} lines: choose up to {len(VARIANTS)} with plot(variants=...)")
    samples, rates = (
        _collect_loads(variants, lambda run: run.latencies),
        _collect(variants, lambda run: run.achieved_per_s),
    )
    achieved = {load: {point: float(np.mean(runs)) for point, runs in rates.get(load, {}).items()} for load in samples}
    loads = [load for load, means in achieved.items() if len(means) > 1]
    changed = [load for load in loads if max(achieved[load].values()) > _LOAD_RANGE * min(achieved[load].values())]
    # A saturated load keeps its throughput at any arrival rate.
    loads = changed or (loads if along.scale.unit.startswith("1/") else [])
    if not (panels := {f"{load} p{percent}": (load, percent) for load in loads for percent in (99, 50)}):
        return reason
    builder, names, note = _start(variants, layout, list(panels))
    builder.legend_title = variants.format_keys(without=along.key)
    settings = [{key: value for key, value in points[0].values if key != along.key} for points in lines.values()]
    styles = dict(zip(lines, choose_styles(settings), strict=True))
    with paper_style():
        for name in names:
            load, percent = panels[name]
            share, curves = np.searchsorted(SHARES, percent / 100), {}
            for label, points in lines.items():
                if points := [point for point in points if point in achieved[load] and point in samples[load]]:
                    x = np.array([achieved[load][point] for point in points])
                    curves[label] = _trace_percentile(x, [samples[load][point] for point in points], int(share))
            values_s = np.concatenate([series.y for series, _ in curves.values()])
            panel = builder.add_panel(name, _PER_S, scale_durations(values_s), f"p{percent} latency")
            for label, (series, is_bound) in curves.items():
                # No band: beyond saturation the throughput stays or falls, so a band would fold.
                line = panel.draw_line(label or name, series, styles[label], spread="whiskers")
                panel.mark_bounds(line, is_bound)
            limit_durations(panel, "y", values_s)
            panel.axes.set(xlabel=f"throughput of {load} (req/s)", xlim=(0, 1.05 * max(achieved[load].values()) or 1))
    caption = f"Latency against successful requests per second, at each value of {along.key}."
    return builder.finish("latency-throughput", "Latency against throughput", caption + note)


def _group_along(variants: Variants, axis: SweepAxis) -> dict[str, list[Point]]:
    """Return the variants in the order of ``axis``, by their other values."""
    places = {point: axis.numbers[value] for point in variants.shown for key, value in point.values if key == axis.key}
    lines: dict[str, list[Point]] = {}
    for point in sorted(places, key=places.__getitem__):
        lines.setdefault(variants.format_values(point, without=axis.key), []).append(point)
    return lines


def _trace_percentile(x: Floats, samples: Sequence[Sequence[Quantiles]], share: int) -> tuple[Series, Column]:
    """Return the mean at the index ``share`` of each variant's runs, and a mask of the lower bounds."""
    means = [average_quantiles(runs) for runs in samples]
    y, low, high = (
        np.array([np.nan if (column := getattr(mean, name)) is None else column[share] for mean, _ in means])
        for name in ("y", "low", "high")
    )
    return Series(x, y, low, high), np.array([is_bound[share] for _, is_bound in means])
