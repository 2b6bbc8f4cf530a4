"""Figure ``objects``: OSS operation rates, latency and stored bytes over time."""

from __future__ import annotations

from functools import partial

from feitian_sim.kernel.columns import among, peek, select
from feitian_sim.kernel.metric import Tables, rows
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.axis_units import amount
from feitian_sim.report.figure_builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.latency import Percentiles, percentile_windows
from feitian_sim.report.figures.operations import longest_open_s, sampled
from feitian_sim.report.figures.service_operations import rates_panel
from feitian_sim.report.figures.throughput import format_runs
from feitian_sim.report.latency_samples import FAILURES_NOTE, LatencySample, sample_latencies
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import Series
from feitian_sim.report.style import BLUE, DASHED, SOLID, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.timeline import draw_timeline, time_scale

_OPERATION, _SPACE = "oss.operation", "oss.space"
#: Objects above this size are shown separately, as in the metrics.
_LARGE_BYTES = 1 << 20
#: The latencies that are shown: the operation, and whether of large objects.
_SHOWN = {"get": ("get", False), "put": ("put", False), "large get": ("get", True), "large put": ("put", True)}
_PANELS = 3
_BYTES = {
    "stored": ("stored_bytes", SeriesStyle(BLUE, SOLID)),
    "of live objects": ("live_bytes", SeriesStyle(VERMILLION, DASHED)),
}


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Operations per second by kind, latency percentiles of reads and writes, and bytes stored, over time."""
    if not any(run.count(_OPERATION) for run in data.runs):
        return Omitted("there were no operations on objects: there is no oss.operation")
    windows = percentile_windows(data, min(run.count(_OPERATION, op="get") for run in data.runs))
    percentiles = {name: Percentiles(data, partial(_sample_of_size, *kind), windows) for name, kind in _SHOWN.items()}
    shown = [name for name in _SHOWN if any(_is_curve(series) for series in percentiles[name].curves.values())][:_PANELS]
    builder = FigureBuilder([1.2, *[1.35] * len(shown), 1.1], width_in)
    with paper_style():
        rates_panel(builder, data, _OPERATION)
        for name in shown:
            op, is_large = _SHOWN[name]
            open_s = 0.0 if is_large else longest_open_s(data.runs, _OPERATION, op)
            percentiles[name].draw(builder, name, with_baseline, open_s)
        _space(builder, data)
    draw_timeline(builder, data)
    return builder.finish("objects", "Operations on objects", _caption(data, float(windows[1])))


def _is_curve(series: Series) -> bool:
    """Return whether the series has values in more than a quarter of its windows, enough to draw a line."""
    return series.measured_count > len(series.y) // 4


def _space(builder: FigureBuilder, data: RunData) -> None:
    curves = {label: sampled(data, _SPACE, column) for label, (column, _) in _BYTES.items()}
    scale = amount(max(series.largest for series in curves.values()))
    panel = builder.panel("space", time_scale(data), scale, "bytes")
    for label, series in curves.items():
        panel.line(label, series, _BYTES[label][1])
    panel.axes.set_ylim(bottom=0)


def _sample_of_size(op: str, is_large: bool, run: Tables) -> LatencySample:
    """As in the metrics, a failed request, whose size may be unknown, counts if its load has objects of this size."""
    if ended := rows(run.columns(_OPERATION), op=op):
        ok, loads = peek(ended, "error") == "", peek(ended, "load")
        served = ok & ((peek(ended, "size_bytes") > _LARGE_BYTES) == is_large)
        ended = select(ended, served | (~ok & among(loads, dict.fromkeys(loads[served]))))
    return sample_latencies(run, _OPERATION, ended)


def _caption(data: RunData, window_s: float) -> str:
    return (
        "Operations on objects that succeeded, by kind, and those that ended with an error; percentiles of how long "
        f"reads and writes took that ended in each window of {format_seconds(window_s)}, tries and parts included; "
        "large: above 1 MiB; bytes in the files of the store, without replicas, and those of them that belong to objects."
        + FAILURES_NOTE
        + format_runs(data)
    )
