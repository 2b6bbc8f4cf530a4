"""Figure ``service``: the partitions of services on Fuxi, such as OTS, over time."""

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, hold_over_runs
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import (
    BLUE,
    DASHED,
    DOTTED,
    GREEN,
    SOLID,
    VERMILLION,
    SeriesStyle,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import Scale

_MOVED = "fuxi.partition_moved"
#: Curves of partitions: the change of the count by each kind of fact.
_PARTITIONS = {
    "served": ({"fuxi.partition_loaded": 1, "fuxi.partition_unloaded": -1}, SeriesStyle(BLUE, SOLID)),
    "splits so far": ({"fuxi.partition_split": 1}, SeriesStyle(VERMILLION, DASHED)),
    "moves so far": ({_MOVED: 1}, SeriesStyle(GREEN, DOTTED, 1.4)),
}


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the partitions of services on Fuxi, such as OTS, over time."""
    if not any(run.count("fuxi.partition_loaded") for run in data.runs):
        return Omitted("no service has partitions: there is no fuxi.partition_loaded")
    builder = FigureBuilder([2.0], width_in)
    with paper_style():
        panel = builder.add_panel("partitions", choose_time_scale(data), Scale(1.0, ""), "partitions")
        for name, (steps, series_style) in _PARTITIONS.items():
            series = hold_over_runs([_trace_running_count(run, steps) for run in data.runs], (0.0, data.duration_s))
            if series.largest:
                panel.draw_line(name, series, series_style, steps=True)
        panel.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    caption = "Partitions that are served, and the number of splits and moves so far."
    return builder.finish("service", "Partitions of services", caption + format_runs(data))


def _trace_running_count(run: Tables, steps: dict[str, int]) -> tuple[Floats, Floats]:
    times_by_kind = {kind: _read_fact_times_s(run, kind) for kind in steps}
    times_s = np.concatenate(list(times_by_kind.values()))
    deltas = np.concatenate([np.full(len(times_by_kind[kind]), float(step)) for kind, step in steps.items()])
    order = np.argsort(times_s, kind="stable")
    levels: Floats = np.cumsum(deltas[order])
    return times_s[order], levels


def _read_fact_times_s(run: Tables, kind: str) -> Floats:
    """Return the times of the facts of ``kind``. Moves exclude placing a partition that had no worker."""
    times_s: Floats = run.read_column(kind, "time_s")
    if kind == _MOVED:
        times_s = times_s[run.read_column(kind, "reason").astype(str) != "placed"]
    return times_s
