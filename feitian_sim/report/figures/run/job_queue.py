"""Figure ``job-queue``: the numbers of waiting and running jobs and task instances over time."""

from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted, format_short_count
from feitian_sim.report.figures.drawing.style import BLUE, DASHED, SOLID, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import Scale
from feitian_sim.report.figures.run.shared_series import read_sampled_series

_QUEUE = "fuxi.queue"
_STYLES = {"running": SeriesStyle(BLUE, SOLID), "waiting": SeriesStyle(VERMILLION, DASHED)}


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the numbers of running and waiting jobs, and below them the same for task instances."""
    if not any(run.count(_QUEUE) for run in data.runs):
        return Omitted("jobs were not counted: there is no fuxi.queue")
    if not any(run.read_column(_QUEUE, f"jobs_{state}").any() for run in data.runs for state in _STYLES):
        return Omitted("no job waited or ran: fuxi.queue has none")
    builder = FigureBuilder([1.35, 1.35], width_in)
    with paper_style():
        for what, label in (("jobs", "jobs"), ("instances", "task instances")):
            panel = builder.add_panel(what, choose_time_scale(data), Scale(1.0, ""), label)
            for state, series_style in _STYLES.items():
                panel.draw_line(state, read_sampled_series(data, _QUEUE, f"{what}_{state}"), series_style, steps=True)
            panel.axes.set_ylim(bottom=0)
            panel.axes.yaxis.set_major_formatter(lambda value, _: format_short_count(value))
    draw_timeline(builder, data)
    return builder.finish("job-queue", "Jobs and instances", _CAPTION + format_runs(data))


_CAPTION = "Jobs that run or wait for their master, and task instances that run or wait."
