"""Figure ``recovery``: the systems' states, Pangu's repair, and the workloads' throughput and latency over time."""

from __future__ import annotations

from feitian_sim.experiments.answer.text import get_system_name
from feitian_sim.experiments.answer.withheld import COPY_TIMES, LATENCIES, REPAIR_TIMES, THROUGHPUTS
from feitian_sim.kernel.measures.incident import Period, Trigger
from feitian_sim.kernel.measures.shortfall import find_shortfall, read_shortfalls
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.spans import STRIP_PANEL, STRIP_ROW_IN
from feitian_sim.report.figures.drawing.style import paper_style
from feitian_sim.report.figures.drawing.time_axis import time_scale
from feitian_sim.report.figures.drawing.time_plot import Span, SpanKind
from feitian_sim.report.figures.drawing.units import Scale
from feitian_sim.report.figures.run.loads import RunVariants
from feitian_sim.report.figures.run.redundancy import levels, redundancy_panel
from feitian_sim.report.figures.run.repair import repair_panel, repaired
from feitian_sim.report.figures.study import overlays

#: The height of a panel of lines, and the height that the time axis takes from the panels, in inches.
_PANEL_IN = 1.1
_AXIS_IN = 0.3
#: With more workloads, their latency is only in the figure ``latency``.
_MAX_LOADS_WITH_LATENCY = 2


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the states of run 0, degraded chunks and repair traffic, and the throughput and latency of each workload."""
    if not data.timeline.triggers and not repaired(data):
        return Omitted("there was no fault, operation, rollout or surge")
    variants = RunVariants(data, with_baseline)
    runs = [*data.runs, *([data.baseline] if with_baseline and data.baseline is not None else [])]
    shortfalls = [shortfall for run in runs for shortfall in read_shortfalls(run)]
    has_repair = repaired(data) and find_shortfall(shortfalls, *REPAIR_TIMES, *COPY_TIMES) is None
    has_levels = has_repair and bool(levels(data))
    throughputs = {} if find_shortfall(shortfalls, *THROUGHPUTS) else overlays.collect_throughput(variants)
    latencies = {}
    if 0 < len(throughputs) <= _MAX_LOADS_WITH_LATENCY and find_shortfall(shortfalls, *LATENCIES) is None:
        latencies = {f"latency of {load}": curves for load, curves in overlays.collect_latency(variants).items()}
    heights_in = [_PANEL_IN] * (has_levels + has_repair + len(throughputs) + len(latencies))
    periods = sorted(data.timeline.periods, key=lambda period: period.start_s)
    strips = [_create_strip(data, f"{get_system_name(period.system)}: {period.state}", period) for period in periods]
    if not strips and not heights_in:
        strips = [_create_strip(data, trigger.kind, trigger) for trigger in data.timeline.triggers]
    if strips:
        heights_in.insert(0, STRIP_ROW_IN * max(2, len({strip.label for strip in strips})) + 0.1)
    if not heights_in:
        return Omitted("the times of the repair are withheld")
    heights_in[-1] += _AXIS_IN * (len(heights_in) < 3)
    builder = FigureBuilder(heights_in, width_in)
    with paper_style():
        if strips and builder.panel(STRIP_PANEL, time_scale(data), Scale(1.0, ""), "states") in builder.panels:
            builder.spans += strips
        if has_levels:
            redundancy_panel(builder, data)
        if has_repair:
            repair_panel(builder, data)
        overlays.draw_step_panels(builder, variants, throughputs)
        if latencies:
            overlays.draw_latency_panels(builder, variants, latencies)
    caption = "How the systems reacted, and what the workloads got." if throughputs else "How the systems reacted."
    return overlays.finish_over_time(builder, variants, "recovery", "Recovery", caption + variants.describe_runs())


def _create_strip(data: RunData, label: str, interval: Period | Trigger) -> Span:
    end_s = data.duration_s if interval.end_s is None else interval.end_s
    return Span(kind=SpanKind.STRIP, label=label, start_s=interval.start_s, end_s=end_s)
