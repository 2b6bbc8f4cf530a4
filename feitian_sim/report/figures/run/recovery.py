"""Figure ``recovery``: the systems' states, Pangu's repair, and the workloads' throughput and latency over time."""

from feitian_sim.experiments.answer.withheld import COPY_TIMES, LATENCIES, REPAIR_TIMES, THROUGHPUTS
from feitian_sim.kernel.measures.shortfall import find_shortfall, read_shortfalls
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.spans import add_strips, list_stall_strips, list_strips, measure_strips_in
from feitian_sim.report.figures.drawing.style import paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale
from feitian_sim.report.figures.run import request_panels
from feitian_sim.report.figures.run.loads import RunVariants
from feitian_sim.report.figures.run.redundancy import draw_redundancy_panel, list_missing_levels
from feitian_sim.report.figures.run.repair import is_about_pangu, repair_panel, repaired
from feitian_sim.report.figures.study import overlays

#: The height of a panel of lines, and the height that the time axis takes from the panels, in inches.
_PANEL_IN = 1.1
_AXIS_IN = 0.3
#: The height of a panel of dots, which often spans several decades.
_DOTS_IN = 1.6
#: With more workloads, their latency is only in the figure ``latency``.
_MAX_LOADS_WITH_LATENCY = 2


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the states of run 0, degraded chunks and repair traffic, and the throughput and latency of each workload.

    Pangu's panels are here only if the scenario is about Pangu. Otherwise, see the figures ``redundancy`` and ``repair``.
    """
    if not data.timeline.triggers and not repaired(data):
        return Omitted("there was no fault, operation, rollout or surge")
    variants = RunVariants(data, with_baseline)
    runs = [*data.runs, *([data.baseline] if with_baseline and data.baseline is not None else [])]
    shortfalls = [shortfall for run in runs for shortfall in read_shortfalls(run)]
    shows_pangu = is_about_pangu(data) and find_shortfall(shortfalls, *REPAIR_TIMES, *COPY_TIMES) is None
    has_repair = shows_pangu and repaired(data)
    has_levels = shows_pangu and bool(list_missing_levels(data))
    throughputs = {} if find_shortfall(shortfalls, *THROUGHPUTS) else overlays.collect_throughput(variants)
    latencies = {}
    dots: request_panels.DotsByLoad = {}
    if 0 < len(throughputs) <= _MAX_LOADS_WITH_LATENCY and find_shortfall(shortfalls, *LATENCIES) is None:
        dots = request_panels.collect_dots(variants)
        percentiles = overlays.collect_latency(variants)
        latencies = {f"latency of {load}": curves for load, curves in percentiles.items() if load not in dots}
    heights_in = [_PANEL_IN] * (has_levels + has_repair + len(throughputs) + len(latencies)) + [_DOTS_IN] * len(dots)
    strips = list_strips(data.timeline, data.duration_s, data.answer.called_systems)
    strips += list_stall_strips(data.answer.stalls)
    if strips:
        heights_in.insert(0, measure_strips_in(strips))
    if not heights_in:
        return Omitted("no system changed its state, and no throughput or repair is reported")
    heights_in[-1] += _AXIS_IN * (len(heights_in) < 3)
    builder = FigureBuilder(heights_in, width_in)
    with paper_style():
        if strips:
            add_strips(builder, choose_time_scale(data), strips)
        if has_levels:
            draw_redundancy_panel(builder, data)
        if has_repair:
            repair_panel(builder, data)
        overlays.draw_step_panels(builder, variants, throughputs)
        request_panels.add_failure_rates(builder, variants)
        if latencies:
            overlays.draw_latency_panels(builder, variants, latencies)
        request_panels.draw_dot_panels(builder, variants, dots)
    caption = "How the systems reacted, and what the workloads got." if throughputs else "How the systems reacted."
    if dots:
        caption = (
            "Rates count requests when they end. A dot is at its request's start, or at a fault that the request met."
        )
    elif not (strips or has_levels or has_repair):
        caption = "What the workloads got."
    return overlays.finish_over_time(builder, variants, "recovery", "Recovery", caption + variants.describe_runs())
