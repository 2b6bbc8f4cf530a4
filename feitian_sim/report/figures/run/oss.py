"""Figure ``objects``: the bytes that OSS stores over time."""

from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import BLUE, DASHED, SOLID, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import choose_byte_scale
from feitian_sim.report.figures.run.shared_series import read_sampled_series

_SPACE = "oss.space"
_BYTES = {
    "stored": ("stored_bytes", SeriesStyle(BLUE, SOLID)),
    "of live objects": ("live_bytes", SeriesStyle(VERMILLION, DASHED)),
}


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the bytes that OSS stores over time."""
    if not any(run.count(_SPACE) for run in data.runs):
        return Omitted("there is no object store: there is no oss.space")
    curves = {label: read_sampled_series(data, _SPACE, column) for label, (column, _) in _BYTES.items()}
    scale = choose_byte_scale(max(series.largest for series in curves.values()))
    builder = FigureBuilder([2.0], width_in)
    with paper_style():
        panel = builder.add_panel("space", choose_time_scale(data), scale, "stored data")
        for label, series in curves.items():
            panel.draw_line(label, series, _BYTES[label][1])
        panel.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    caption = "Bytes that OSS stores, without replicas, and the part that belongs to live objects."
    return builder.finish("objects", "Stored objects", caption + format_runs(data))
