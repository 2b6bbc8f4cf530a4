"""Figure ``traffic``: traffic by link class: NICs, rack uplinks, the core network and disks."""

from collections.abc import Mapping

import numpy as np

from feitian_sim.kernel.measures.metric import Column, select_rows
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, Series, hold_latest, step_series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import CYCLE, paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import choose_byte_rate_scale, round_window_s
from feitian_sim.report.figures.run.shared_series import WINDOWS, choose_byte_windows

#: From the machine outwards, then the disks; other classes follow by name.
_ORDER = ("nic", "rack", "core", "zone", "disk-read", "disk-write")
_TRAFFIC = "hardware.traffic"


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the traffic in bytes per second for each link class, summed over its links."""
    classes = _list_link_classes(data)
    if not classes:
        return Omitted("no traffic was sampled: there is no hardware.traffic")
    windows = choose_byte_windows(data)
    shown = {name: trace_counter_rate(data, windows, _TRAFFIC, "bytes", link_class=name) for name in classes}
    shown = {name: series for name, series in shown.items() if series.largest > 0}
    if not shown:
        return Omitted("no link carried anything")
    builder = FigureBuilder([2.3], width_in)
    with paper_style():
        scale = choose_byte_rate_scale(max(series.largest for series in shown.values()))
        panel = builder.add_panel("traffic", choose_time_scale(data), scale, "traffic")
        for index, (name, series) in enumerate(shown.items()):
            panel.draw_line(name, series, CYCLE[index % len(CYCLE)], steps=True)
        panel.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    return builder.finish(
        "traffic", "Traffic by class of link", _format_caption(data, float(np.median(np.diff(windows))))
    )


def _list_link_classes(data: RunData) -> list[str]:
    seen = {str(name) for run in data.runs for name in run.columns(_TRAFFIC).get("link_class", ())}
    if any(run.count("hardware.rack_unknown") for run in data.runs):
        seen.discard("rack")
    return sorted(seen, key=lambda name: (_ORDER.index(name) if name in _ORDER else len(_ORDER), name))


def trace_counter_rate(data: RunData, windows: Floats, kind: str, column: str, **values: object) -> Series:
    """Return the rate per second of a sampled counter in each window. ``values`` filters samples by column."""
    rates = [_compute_counter_rate(run.columns(kind), values, column, windows) for run in data.runs]
    return step_series(windows, rates)


def _compute_counter_rate(
    table: Mapping[str, Column], values: Mapping[str, object], column: str, windows: Floats
) -> Floats:
    if not (samples := select_rows(table, **values)):
        return np.zeros(len(windows) - 1)
    # A counter has no samples until its first use: it was 0 whenever others were sampled before that.
    times_s = np.union1d(0.0, table["time_s"])
    totals = hold_latest(samples["time_s"], samples[column], times_s)
    rates: Floats = np.diff(np.interp(windows, times_s, totals)) / np.diff(windows)
    return rates


def choose_sample_window_s(data: RunData, kind: str) -> float:
    """Return the window width for samples of ``kind``, which is at least the sampling interval."""
    times_s = np.unique(data.runs[0].columns(kind).get("time_s", np.zeros(0)))
    sampled_s = float(np.median(np.diff(times_s))) if len(times_s) > 1 else data.duration_s
    window_s = round_window_s(data.duration_s, WINDOWS)
    return max(window_s, min(sampled_s, data.duration_s))


def _format_caption(data: RunData, window_s: float) -> str:
    caption = f"Sum over all links of each class, in both directions, in bins of {format_seconds(window_s)}."
    return caption + format_runs(data)
