"""Figure ``instances``: ECS host use, capacity sold, VM outages and rejected VM requests over time."""

from collections.abc import Mapping

import numpy as np

from feitian_sim.kernel.measures.metric import Tables, select_rows
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, compute_window_peaks, count_per_window, hold_over_runs, step_series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import (
    BASELINE_GREY,
    BLUE,
    CYCLE,
    DASHED,
    GREEN,
    SKY,
    SOLID,
    VERMILLION,
    SeriesStyle,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import PERCENT, Scale
from feitian_sim.report.figures.run.shared_series import choose_window_edges
lazy from feitian_sim.services.ecs.metrics import compute_outages

_SAMPLED = "ecs.sampled"
_COUNT = Scale(1.0, "")
#: Lines of the first two panels: a column of the samples, the column that it is divided by, and the style.
_HOSTS = frozendict(
    {
        "all": ("hosts", "", SeriesStyle(BASELINE_GREY, SOLID, 1.4)),
        "with VMs": ("used_hosts", "", SeriesStyle(BLUE, SOLID)),
    }
)
_SHARES = frozendict(
    {
        "vCPUs sold": ("sold_cores", "cores", SeriesStyle(BLUE, SOLID)),
        "memory sold": ("sold_memory_bytes", "memory_bytes", SeriesStyle(GREEN, DASHED)),
        "vCPUs stranded": ("stranded_cores", "cores", SeriesStyle(VERMILLION, SOLID)),
        "memory stranded": ("stranded_memory_bytes", "memory_bytes", SeriesStyle(SKY, DASHED)),
    }
)


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw host and VM counts, sold and stranded vCPUs and memory, and any outages and rejected requests."""
    if not any(run.count(_SAMPLED) for run in data.runs):
        return Omitted("there were no hosts of instances: there is no ecs.sampled")
    windows = choose_window_edges(data)
    few = {
        "VMs down": step_series(windows, [_count_down_vms(run, windows) for run in data.runs]),
        "VMs rejected": step_series(windows, [_count_rejections(run, windows) for run in data.runs]),
    }
    few = {label: series for label, series in few.items() if series.largest}
    builder = FigureBuilder([1.1, 1.0, 1.5, *[0.75] * len(few)], width_in)
    with paper_style():
        _draw_samples(builder, data, "hosts", _COUNT, _HOSTS)
        _draw_samples(builder, data, "VMs", _COUNT, {"VMs": ("instances", "", CYCLE[0])})
        _draw_samples(builder, data, "share of hosts", PERCENT, _SHARES)
        for label, series in few.items():
            panel = builder.add_panel(label, choose_time_scale(data), _COUNT, label)
            panel.draw_line(panel.name, series, CYCLE[1], steps=True)
            panel.axes.set_ylim(0, 1.15 * series.largest)
    draw_timeline(builder, data)
    return builder.finish("instances", "VMs and their hosts", _CAPTION + format_runs(data))


def _draw_samples(
    builder: FigureBuilder, data: RunData, label: str, scale: Scale, lines: Mapping[str, tuple[str, str, SeriesStyle]]
) -> None:
    """Draw a panel of sampled columns over time, omitting ratios that are always 0."""
    runs = [run for run in data.runs if run.count(_SAMPLED)]
    panel = builder.add_panel(label, choose_time_scale(data), scale, label)
    largest = 0.0
    for name, (part, whole, series_style) in lines.items():
        values = [run.read_column(_SAMPLED, part) / (run.read_column(_SAMPLED, whole) if whole else 1) for run in runs]
        sampled_s = [run.read_column(_SAMPLED, "time_s") for run in runs]
        series = hold_over_runs(list(zip(sampled_s, values, strict=True)))
        if series.largest or not whole:
            panel.draw_line(name, series, series_style, steps=True)
            largest = max(largest, series.largest)
    panel.axes.set_ylim(0, 1.1 * max(largest, scale.factor) / scale.factor)


def _count_down_vms(run: Tables, windows: Floats) -> Floats:
    """Return the peak number of VMs that were down at the same time, in each time window."""
    started_s, back_s = compute_outages(run)
    back_s = back_s[np.isfinite(back_s)]
    steps = np.concatenate([np.ones(len(started_s)), -np.ones(len(back_s))])
    return compute_window_peaks(np.concatenate([started_s, back_s]), steps, windows)


def _count_rejections(run: Tables, windows: Floats) -> Floats:
    return count_per_window(
        select_rows(run.columns("ecs.rejected"), request="RunInstance").get("time_s", np.zeros(0)), windows
    )


_CAPTION = "Hosts, VMs and capacity sold. Stranded capacity is free, but fits no further VM."
