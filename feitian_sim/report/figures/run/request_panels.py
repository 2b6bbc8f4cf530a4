"""What the figure ``recovery`` adds for a single run: a dot for each request, and the rate of failures.

The dots follow the latency plots of Jepsen. Several runs or variants would hide each other, and get percentiles.
"""

from collections.abc import Mapping

import numpy as np

from feitian_sim.experiments.runs.stored_requests import RequestOutcome
from feitian_sim.report.data.latencies import Dots
from feitian_sim.report.data.series import Floats
from feitian_sim.report.data.variants import Variants
from feitian_sim.report.figures.drawing.builder import FigureBuilder
from feitian_sim.report.figures.drawing.style import BLACK, BLUE, PURPLE, VERMILLION, SeriesStyle
from feitian_sim.report.figures.drawing.units import REQUESTS_PER_S
from feitian_sim.report.figures.study import overlays

#: The dots of each outcome, by workload.
DotsByLoad = Mapping[str, Mapping[RequestOutcome, Dots]]

#: The name of each outcome in the CSV file, and its mark.
_MARKS = {
    RequestOutcome.SUCCEEDED: ("succeeded", SeriesStyle(BLUE, "none", marker=".")),
    RequestOutcome.FAILED: ("failed", SeriesStyle(VERMILLION, "none", marker="x")),
    RequestOutcome.DROPPED: ("dropped", SeriesStyle(PURPLE, "none", marker="|")),
    RequestOutcome.OPEN: ("unanswered", SeriesStyle(BLACK, "none", marker="^")),
}
#: The entries of the legend that differ from those names. Unlike the table, the marks include young open requests.
_LEGEND_LABELS = {RequestOutcome.SUCCEEDED: "one request", RequestOutcome.OPEN: "unanswered at the end"}
#: Keeps the marks of the slowest requests inside a logarithmic axis.
_HEADROOM = 1.4


def collect_dots(variants: Variants) -> DotsByLoad:
    """Return the dots of the workloads that have single requests; none if the figure shows several runs."""
    run = overlays.find_single_run(variants)
    return {} if run is None else {load: run.dots[load] for load in sorted(run.loads) if load in run.dots}


def draw_dot_panels(builder: FigureBuilder, variants: Variants, dots: DotsByLoad) -> None:
    """Add a panel for each workload, with the latency of each request at its time."""
    for load, by_outcome in dots.items():
        latencies_s = _list_latencies_s(by_outcome)
        name = f"latency of {load}"
        panel = builder.add_panel(name, overlays.scale_time(variants), overlays.scale_durations(latencies_s), name)
        overlays.limit_durations(panel, "y", latencies_s)
        if panel.axes.get_yscale() == "log":
            panel.axes.set_ylim(top=_HEADROOM * panel.axes.get_ylim()[1])
        lowest_s = panel.axes.get_ylim()[0] * panel.y_scale.factor
        for outcome, own in by_outcome.items():
            series_name, style = _MARKS[outcome]
            if outcome is RequestOutcome.OPEN and own.series.largest < lowest_s:
                builder.note(panel, series_name, own.series)
            else:
                panel.draw_dots(
                    series_name, own.format_label(_LEGEND_LABELS.get(outcome, series_name)), own.series, style
                )


def _list_latencies_s(by_outcome: Mapping[RequestOutcome, Dots]) -> Floats:
    """Return the latencies that the axis covers. A request that started just before the end does not extend it."""
    ended_s = [own.series.y for outcome, own in by_outcome.items() if outcome is not RequestOutcome.OPEN]
    latencies_s = np.concatenate([[0.0], *ended_s])
    if unanswered := by_outcome.get(RequestOutcome.OPEN):
        ages_s = unanswered.series.y
        fastest_s = latencies_s[latencies_s > 0].min() if latencies_s.any() else 0.0
        latencies_s = np.append(latencies_s, ages_s[ages_s >= fastest_s])
    return latencies_s


def add_failure_rates(builder: FigureBuilder, variants: Variants) -> None:
    """Add the failed requests per second to the panels of a single run's request rates."""
    run = overlays.find_single_run(variants)
    if run is None:
        return
    for panel in builder.panels:
        if panel.name in run.failure_rates and panel.y_scale.unit == REQUESTS_PER_S.unit:
            failures = run.failure_rates[panel.name]
            panel.relabel(panel.lines[0].label, "succeeded")
            panel.draw_line("failed", failures, SeriesStyle(VERMILLION), steps=True, front=2)
            panel.axes.set_ylim(top=max(panel.axes.get_ylim()[1], 1.05 * failures.largest))
