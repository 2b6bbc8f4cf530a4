"""Figure ``coordination``: rate and latency of Nuwa's clients over time."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

import numpy as np

from feitian_sim.kernel.columns import among, peek, select
from feitian_sim.kernel.metric import Tables, rows
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.kernel.tables import Column
from feitian_sim.report.axis_units import Scale, latency, round_window_s
from feitian_sim.report.figure_builder import PLAIN, Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.latency import slowest_curve
from feitian_sim.report.figures.operations import event_rate, longest_open_s
from feitian_sim.report.figures.throughput import format_runs
from feitian_sim.report.latency_samples import FAILURES_NOTE, LatencySample, sample_latencies
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import Floats, edges
from feitian_sim.report.style import BLUE, DASHED, SOLID, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.timeline import draw_timeline, time_scale

_OPERATION = "nuwa.operation"
_WRITES = ("create", "put", "delete", "multi")
#: The operation names under which unanswered reads and writes are recorded.
_REQUESTED = {"writes": _WRITES, "reads": ("get", "linearizable_read")}
_STYLES = {"writes": SeriesStyle(BLUE, SOLID), "reads": SeriesStyle(VERMILLION, DASHED)}
#: About as many windows as a figure's column can show.
_WINDOWS = 150


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the rate of successful operations and the maximum latency per window, for reads and for writes."""
    if not any(len(run.column("nuwa.account", "load")) for run in data.runs):
        return Omitted("no load used Nuwa: there is no nuwa.account")
    windows = edges(data.duration_s, round_window_s(data.duration_s, _WINDOWS))
    builder = FigureBuilder([1.5, 1.6], width_in)
    with paper_style():
        panel = builder.panel("rate", time_scale(data), Scale(1.0, "1/s"), "succeeded")
        for name, series_style in _STYLES.items():
            series = event_rate([_succeeded_s(name, run) for run in data.runs], windows)
            if _open_s(data, name) or any(len(_requested(run, name).get("time_s", ())) for run in data.runs):
                panel.line(name, series, series_style, steps=True)
        panel.axes.set_ylim(bottom=0)
        _latencies(builder, data, windows)
    draw_timeline(builder, data)
    return builder.finish("coordination", "Reads and writes of Nuwa", _caption(data, float(windows[1])))


def _latencies(builder: FigureBuilder, data: RunData, windows: Floats) -> None:
    shown = {name: slowest_curve(data.runs, partial(_sample, name), windows) for name in _STYLES}
    shown = {name: series for name, series in shown.items() if np.isfinite(series.y).any()}
    # Operations that started shortly before the end are no sign of a problem.
    still = {name: open_s for name in _STYLES if (open_s := _open_s(data, name)) > windows[1]}
    if not shown and not still:
        return
    minimum = min([float(np.nanmin(series.y)) for series in shown.values()] + list(still.values()))
    largest = max([series.largest for series in shown.values()] + list(still.values()))
    panel = builder.panel("slowest", time_scale(data), latency((minimum * largest) ** 0.5), "slowest")
    for name, series in shown.items():
        panel.line(name, series, _STYLES[name])
    for name, open_s in still.items():
        panel.open_mark(f"{name} without an answer", data.duration_s, open_s, _STYLES[name].colour)
    panel.axes.set_yscale("log")
    panel.axes.yaxis.set_major_formatter(PLAIN)


def _open_s(data: RunData, name: str) -> float:
    return longest_open_s(data.runs, _OPERATION, *_REQUESTED[name])


def of_loads(run: Tables) -> Mapping[str, Column]:
    """Return the ended operations of workload clients, excluding the platform's internal clients."""
    columns = run.columns(_OPERATION)
    loads = [f"{load}-" for load in run.column("nuwa.account", "load").astype(str)]
    if not columns or not loads:
        return {}
    owners = peek(columns, "owner")
    return select(columns, among(owners, [owner for owner in dict.fromkeys(owners) if owner.startswith(tuple(loads))]))


def _requested(run: Tables, name: str) -> Mapping[str, Column]:
    """Return the ended reads or writes of workload clients. ``name`` is "reads" or "writes"."""
    columns = of_loads(run)
    if not columns:
        return {}
    chosen = among(peek(columns, "op"), _WRITES) == (name == "writes")
    return select(columns, chosen)


def _succeeded_s(name: str, run: Tables) -> Floats:
    return rows(_requested(run, name), error="").get("time_s", np.zeros(0))


def _sample(name: str, run: Tables) -> LatencySample:
    return sample_latencies(run, _OPERATION, _requested(run, name))


def _caption(data: RunData, window_s: float) -> str:
    return (
        f"Reads and writes of Nuwa's clients that succeeded, in windows of {format_seconds(window_s)}; below, the "
        "longest of those that ended in each window, from the request to the answer, all retries included. A triangle at "
        "the end: the oldest unanswered operation, if older than a window." + FAILURES_NOTE + format_runs(data)
    )
