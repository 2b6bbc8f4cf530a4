"""Figure ``tables``: operations on tables of OTS, their latency, and the partitions, over time."""

from __future__ import annotations

from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.figure_builder import Drawing, Omitted, Sheet
from feitian_sim.report.figures.latency import add_calm, percentile_curves, percentile_panel, percentile_windows
from feitian_sim.report.figures.operations import longest_open_s
from feitian_sim.report.figures.service import partitions_panel
from feitian_sim.report.figures.service_operations import kinds_by_frequency, rates_panel, took_by
from feitian_sim.report.figures.throughput import runs_words
from feitian_sim.report.run_data import Evidence
from feitian_sim.report.style import paper_style
from feitian_sim.report.timeline import draw_timeline

_OPERATION = "ots.operation"
#: Kinds of operations whose latency is shown, the most frequent first.
_PANELS = 2


def draw(evidence: Evidence, width_in: float, with_twin: bool = True) -> Drawing | Omitted:
    """Operations per second by kind, latency percentiles of the most frequent kinds, and partitions, over time."""
    if not any(run.count(_OPERATION) for run in evidence.runs):
        return Omitted("there were no operations on tables: there is no ots.operation")
    ops = kinds_by_frequency(evidence, _OPERATION)
    windows = percentile_windows(evidence, min(run.count(_OPERATION, op=ops[0]) for run in evidence.runs))
    shown = {op: percentile_curves(evidence.runs, took_by(_OPERATION, op), windows) for op in ops[:_PANELS]}
    shown = {op: curves for op, curves in shown.items() if curves}
    sheet = Sheet([1.2, *[1.35] * len(shown), 1.1], width_in)
    with paper_style():
        rates_panel(sheet, evidence, _OPERATION)
        for op, curves in shown.items():
            open_s = longest_open_s(evidence.runs, _OPERATION, op)
            panel = percentile_panel(sheet, evidence, op, curves, open_s if open_s > windows[1] else 0.0)
            if with_twin and evidence.twin is not None:
                add_calm(panel, percentile_curves((evidence.twin,), took_by(_OPERATION, op), windows))
        partitions_panel(sheet, evidence)
    draw_timeline(sheet, evidence)
    return sheet.finish("tables", "Operations on tables", _caption(evidence, float(windows[1])))


def _caption(evidence: Evidence, window_s: float) -> str:
    return (
        "Operations on tables that succeeded, by kind, and those that failed; percentiles of how long those took that "
        f"ended in each window of {format_seconds(window_s)}, retries included; partitions that a worker serves, and how "
        "often one was split, or went from one worker to another." + runs_words(evidence)
    )
