"""Figure ``throughput``: clients' throughput by operation, during faults and repair."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.axis_units import Scale, rate
from feitian_sim.report.figure_builder import Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.operations import byte_windows, failures, operation_names, shows_services, throughput
from feitian_sim.report.run_data import RunData
from feitian_sim.report.style import CYCLE, SeriesStyle, baseline, operation_style, paper_style
from feitian_sim.report.timeline import draw_timeline, time_scale

_FAILED = SeriesStyle(CYCLE[6].colour, width=0.9)


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Bytes per second that clients moved; failed operations in a panel of their own when there are any."""
    names = moving(data)
    if not names:
        return Omitted("no client moved data: there is no pangu.operation with bytes")
    windows = byte_windows(data)
    failed = failures(data.runs, windows)
    builder = FigureBuilder([1.95, 0.85] if failed.largest else [2.3], width_in)
    with paper_style():
        throughput_panel(builder, data, with_baseline)
        if failed.largest:
            panel = builder.panel("failed", time_scale(data), Scale(1.0, ""), "failed\noperations")
            panel.line("failed operations", failed, _FAILED, steps=True)
            panel.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    title = "Internal Pangu throughput" if shows_services(data) else "Foreground throughput"
    return builder.finish("throughput", title, caption(data, with_baseline))


def moving(data: RunData) -> tuple[str, ...]:
    """Return the kinds of operations that transferred any bytes."""
    windows = byte_windows(data)
    names = operation_names(data)
    return tuple(name for name in names if throughput(data.runs, name, windows).largest > 0)


def throughput_panel(builder: FigureBuilder, data: RunData, with_baseline: bool) -> Panel:
    """The panel of throughput by operation, with the fault-free baseline behind it."""
    windows = byte_windows(data)
    shown = {name: throughput(data.runs, name, windows) for name in moving(data)}
    scale = rate(max(series.largest for series in shown.values()))
    panel = builder.panel(
        "throughput", time_scale(data), scale, "internal Pangu\nthroughput" if shows_services(data) else "throughput"
    )
    for name, series in shown.items():
        if with_baseline and data.baseline is not None:
            fault_free = throughput((data.baseline,), name, windows)
            panel.line(f"{name}, no fault", fault_free, baseline(operation_style(name)), steps=True, front=2)
        panel.line(name, series, operation_style(name), steps=True)
    panel.axes.set_ylim(bottom=0)
    return panel


def caption(data: RunData, with_baseline: bool) -> str:
    """Text below the figure: what it shows, how it was averaged and over how many runs."""
    window_s = float(np.median(np.diff(byte_windows(data))))
    text = (
        f"Bytes per second that clients read and wrote, by operation, in windows of {format_seconds(window_s)}; "
        "a byte counts when it moves, and once however many replicas or attempts carry it."
    )
    if with_baseline and data.baseline is not None:
        text += " Grey: the same scenario and seed without its faults."
    return text + format_internal(data) + format_binned(data) + format_runs(data)


def format_internal(data: RunData) -> str:
    """Return the caption sentence which says that the operations are not those of users; empty if they are."""
    return " No load uses Pangu directly: these are operations of the platform's services." * shows_services(data)


def format_binned(data: RunData) -> str:
    """Return the caption sentence about the resolution of histograms; empty if single operations were recorded."""
    if not any(run.count("pangu.operation_bin") for run in data.runs):
        return ""
    text = " The batched model records operations per sampling interval, so shorter changes are averaged out."
    simulated, count = (data.runs[0].total("pangu.operation_bin", column) for column in ("simulated", "count"))
    if len(data.runs) == 1 and simulated < count:
        text += " Only a sample of them was simulated. Band: its sampling error, 95 % for independent requests."
    return text


def format_runs(data: RunData) -> str:
    """Return the caption sentence that explains the line and band over several runs; empty for one run."""
    count = len(data.runs)
    if count < 2:
        return ""
    return f" Line: median of {count} runs; band: smallest to largest run; faults and phases are those of run 0."
