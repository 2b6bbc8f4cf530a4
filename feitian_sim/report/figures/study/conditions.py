"""The figures of a comparison that have a panel for each condition: recovery, and the fill of the disks."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from textwrap import fill

import numpy as np

from feitian_sim.experiments.answer.withheld import COPY_TIMES
from feitian_sim.experiments.studies.study import Point
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.phrases import capitalize
from feitian_sim.kernel.measures.shortfall import find_shortfall
from feitian_sim.report.data.redundancy_levels import trace_redundancy
from feitian_sim.report.data.series import Series, hold_latest
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Layout, Omitted, Panel, format_short_count
from feitian_sim.report.figures.drawing.style import paper_style
from feitian_sim.report.figures.drawing.units import PERCENT, run_time, scale_of
from feitian_sim.report.figures.study.comparison import Compared

#: The number of points of a curve over time, and of its markers.
_POINTS = 240
_MARKERS = 5
#: The time axis extends this far beyond the last change of a curve.
_TIME_MARGIN = 1.08
_PANEL_HEIGHT_IN = 1.7
_TITLE_CHARACTERS = 50


@dataclass(frozen=True, slots=True)
class _Trace:
    """A level in one run, as steps, with times in seconds since the incident."""

    steps: Series
    settled_s: float
    #: When the run ended, if the level was still changing; else infinite.
    known_until_s: float


@dataclass(frozen=True, slots=True)
class _Recovery:
    """The content of one panel."""

    label: str
    unit: str
    traces: Mapping[Point, Sequence[_Trace]]


def draw_recovery(compared: Compared, layout: Layout) -> Drawing | Omitted:
    """Draw the chunks that miss replicas, or else the imbalance, from the start of each incident to its end."""
    if not compared.conditions:
        return Omitted("the comparison has no conditions")
    recoveries = {}
    for name, points in _group_points(compared, COPY_TIMES).items():
        if traces := _collect_traces(compared, points, _trace_missing):
            recoveries[name] = _Recovery("chunks degraded", "", traces)
        elif traces := _collect_traces(compared, points, _trace_imbalance):
            recoveries[name] = _Recovery("imbalance", "ratio", traces)
    if not recoveries:
        return Omitted("no condition has a repair or a planned change whose times are reported")
    names = layout.select(list(recoveries))
    builder = _create_builder(compared, layout, len(names))
    with paper_style():
        for name in names:
            _draw_recovery_panel(builder, compared, name, recoveries[name])
    caption = (
        "Chunks degraded; after a planned change, the difference in fill between the fullest and the emptiest server. "
        "Means over the runs."
    )
    return _finish(builder, "recovery-by-condition", "Recovery under each condition", caption)


def draw_disk_fill(compared: Compared, layout: Layout) -> Drawing | Omitted:
    """Draw the fill of each server's disks at the end of the first run, in ascending order."""
    if not compared.conditions:
        return Omitted("the comparison has no conditions")
    fills: dict[str, dict[Point, Series]] = {}
    for name, points in _group_points(compared, ("pangu.used_max_ratio",)).items():
        for point in points:
            if (series := _sort_fills(compared.read_tables(point)[0])) is not None:
                fills.setdefault(name, {})[point] = series
    if not fills:
        return Omitted("no server holds data, or its fill is withheld")
    names = layout.select(list(fills))
    builder = _create_builder(compared, layout, len(names))
    largest = max(series.largest for name in names for series in fills[name].values())
    with paper_style():
        for name in names:
            panel = builder.add_panel(name, PERCENT, PERCENT, "disk fill")
            _draw_lines(panel, compared, fills[name])
            panel.axes.set(xlabel="servers, from the emptiest to the fullest (%)", xlim=(0, 100), ylim=(0, 110 * largest))
    caption = "The fill of each server's working disks at the end of run 0. A level line is a balanced cluster."
    return _finish(builder, "disk-fill", "Fill of the disks afterwards", caption)


def _group_points(compared: Compared, metrics: Sequence[str]) -> dict[str, list[Point]]:
    """Return the points to draw by condition, except those that withhold one of ``metrics``."""
    groups: dict[str, list[Point]] = {name: [] for name in compared.conditions}
    for point in compared.list_chosen():
        if find_shortfall(compared.read_shortfalls(point), *metrics) is None:
            groups[point.condition].append(point)
    return {name: points for name, points in groups.items() if compared.chosen_condition in (None, name)}


def _collect_traces(
    compared: Compared, points: Sequence[Point], trace: Callable[[Tables], _Trace | None]
) -> dict[Point, list[_Trace]]:
    """Return the traces of each point; nothing if all are zero."""
    traces = {point: list(filter(None, map(trace, compared.read_tables(point)))) for point in points}
    has_level = any(run.steps.largest for runs in traces.values() for run in runs)
    return {point: runs for point, runs in traces.items() if runs and has_level}


def _find_start_s(run: Tables) -> float:
    times_s = [
        time_s for kind in ("faults.started", "operations.requested") for time_s in run.read_column(kind, "time_s")[:1]
    ]
    return float(min(times_s, default=0.0))


def _trace_missing(run: Tables) -> _Trace | None:
    levels = trace_redundancy(run)
    if not len(levels.times_s):
        return None
    start_s = _find_start_s(run)
    times_s = levels.times_s - start_s
    return _Trace(
        steps=Series(times_s, levels.total),
        settled_s=float(times_s[np.diff(levels.total, prepend=0) != 0].max(initial=0)),
        known_until_s=run.duration_s - start_s if levels.total[-1] else np.inf,
    )


def _trace_imbalance(run: Tables) -> _Trace | None:
    samples = run.columns("pangu.balance")
    if not samples or not run.count("operations.requested"):
        return None
    start_s = _find_start_s(run)
    times_s = samples["time_s"] - start_s
    moved_s = max(run.find_last(kind, "time_s") or 0.0 for kind in ("pangu.move", "pangu.move_batch")) - start_s
    is_unfinished = any(state != "balanced" for state in run.read_column("pangu.balance_planned", "state")[-1:])
    imbalances = samples["maximum"] - samples["minimum"]
    # Earlier samples lack the added servers, so the first later one stands for the time since the change.
    if (later := imbalances[times_s > 0]).size:
        imbalances[times_s <= 0] = later[0]
    return _Trace(
        steps=Series(times_s, imbalances),
        settled_s=float(times_s[times_s >= moved_s].min(initial=times_s[-1])),
        known_until_s=run.duration_s - start_s if is_unfinished else np.inf,
    )


def _draw_recovery_panel(builder: FigureBuilder, compared: Compared, name: str, recovery: _Recovery) -> None:
    traces = [trace for runs in recovery.traces.values() for trace in runs]
    end_s = _TIME_MARGIN * max(trace.settled_s for trace in traces)
    if end_s <= 0:
        end_s = max(1.0, *(float(trace.steps.x[-1]) for trace in traces))
    curves = {}
    for point, runs in recovery.traces.items():
        times_s = np.linspace(0, min(end_s, *(run.known_until_s for run in runs)), _POINTS)
        curves[point] = Series(times_s, np.mean([hold_latest(run.steps.x, run.steps.y, times_s) for run in runs], axis=0))
    largest = max(series.largest for series in curves.values())
    panel = builder.add_panel(name, run_time(end_s), scale_of(recovery.unit, largest), recovery.label)
    panel.selection = f"the values at {_POINTS} evenly spaced times"
    _draw_lines(panel, compared, curves)
    if not recovery.unit:
        panel.axes.yaxis.set_major_formatter(lambda value, _: format_short_count(value))
    panel.axes.set(
        xlabel=f"time since the incident ({panel.x_scale.unit})",
        xlim=(0, end_s / panel.x_scale.factor),
        ylim=(0, 1.08 * largest / panel.y_scale.factor or 1),
    )


def _sort_fills(run: Tables) -> Series | None:
    samples = run.columns("hardware.disk_use")
    if not samples:
        return None
    is_last = (samples["time_s"] == samples["time_s"][-1]) & (samples["capacity_bytes"] > 0)
    fills = np.sort(samples["used_bytes"][is_last] / samples["capacity_bytes"][is_last])
    return Series(np.linspace(0, 1, len(fills) + 1), np.append(fills, fills[-1])) if fills.any() else None


def _create_builder(compared: Compared, layout: Layout, count: int) -> FigureBuilder:
    builder = layout.create_builder(count, _PANEL_HEIGHT_IN, min(2, count))
    builder.legend_title = compared.format_keys()
    builder.label_break = " "
    return builder


def _draw_lines(panel: Panel, compared: Compared, curves: Mapping[Point, Series]) -> None:
    """Draw a line for each variant. All panels share one legend."""
    panel.axes.set_title(fill(capitalize(panel.name), _TITLE_CHARACTERS), loc="left")
    for number, (point, series) in enumerate(curves.items()):
        label = compared.format_values(point)
        line = panel.draw_line(label, series, compared.get_style(point), steps=True)
        spacing = max(1, len(series.x) // _MARKERS)
        line.set_markevery((spacing * number // len(curves), spacing))
        panel.builder.mark(label, line)
    panel.entries.clear()


def _finish(builder: FigureBuilder, name: str, title: str, caption: str) -> Drawing:
    while builder.has_room:
        builder.leave_empty()
    return builder.finish(name, title, caption)
