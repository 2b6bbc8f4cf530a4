"""Figure ``power``: the power of machines, disks and switches over time."""

from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Series, compute_edges
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import (
    BLUE,
    DASH_DOT,
    DASHED,
    GREEN,
    SOLID,
    VERMILLION,
    SeriesStyle,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import Scale
from feitian_sim.report.figures.run.traffic import choose_sample_window_s, trace_counter_rate

_ENERGY = "hardware.energy"
_STYLES = {
    "machines": SeriesStyle(BLUE, SOLID),
    "disks": SeriesStyle(VERMILLION, DASHED),
    "switches": SeriesStyle(GREEN, DASH_DOT),
}


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw power over time, with one line each for machines, disks and switches."""
    if not any(run.count(_ENERGY) for run in data.runs):
        return Omitted("energy was not sampled: there is no hardware.energy")
    windows = compute_edges(data.duration_s, choose_sample_window_s(data, _ENERGY))
    builder = FigureBuilder([2.1], width_in)
    with paper_style():
        panel = builder.add_panel("power", choose_time_scale(data), Scale(1.0, "kW"), "power")
        for part, series_style in _STYLES.items():
            panel.draw_line(
                part,
                _convert_to_kw(trace_counter_rate(data, windows, _ENERGY, "joules", part=part)),
                series_style,
                steps=True,
            )
        panel.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    return builder.finish("power", "Power", _format_caption(data, float(windows[1])))


def _convert_to_kw(watts: Series) -> Series:
    low, high = (None if band is None else band / 1000 for band in (watts.low, watts.high))
    return Series(watts.x, watts.y / 1000, low, high)


def _format_caption(data: RunData, window_s: float) -> str:
    caption = f"Mean power in bins of {format_seconds(window_s)}, without client machines and cooling."
    return f"{caption} Machines exclude their disks.{format_runs(data)}"
