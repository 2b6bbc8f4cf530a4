"""Figure ``recovery``: redundancy, repair and clients' throughput in panels on one time axis."""

from __future__ import annotations

from feitian_sim.report.figure_builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.redundancy import levels, redundancy_panel
from feitian_sim.report.figures.repair import backlog_panel, repair_panel, repaired
from feitian_sim.report.figures.throughput import format_runs, moving, throughput_panel
from feitian_sim.report.run_data import RunData
from feitian_sim.report.style import paper_style
from feitian_sim.report.timeline import draw_timeline


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw panels of redundancy, repair throughput and client throughput, omitting panels without data."""
    at_risk, cloned, load = bool(levels(data)), repaired(data), bool(moving(data))
    if not at_risk and not cloned:
        return Omitted("no chunk was under-replicated in any sample, and nothing was repaired")
    # Short repairs in a long run fall between two samples of redundancy: then the master's backlog is shown instead.
    panels = 1 + cloned + load
    builder = FigureBuilder([1.3] * panels if panels > 1 else [2.3], width_in)
    with paper_style():
        if at_risk:
            redundancy_panel(builder, data)
        else:
            backlog_panel(builder, data)
        if cloned:
            repair_panel(builder, data)
        if load:
            throughput_panel(builder, data, with_baseline)
    draw_timeline(builder, data)
    return builder.finish("recovery", "Recovery", _caption(data, at_risk, with_baseline and load))


def _caption(data: RunData, at_risk: bool, with_baseline: bool) -> str:
    risk = "chunks that miss replicas" if at_risk else "replicas that the master had to restore (maximum per window)"
    text = f"From fault to full redundancy: {risk}, bytes cloned per second, and what the clients got meanwhile."
    if with_baseline and data.baseline is not None:
        text += " Grey: the same scenario and seed without its faults."
    return text + format_runs(data)
