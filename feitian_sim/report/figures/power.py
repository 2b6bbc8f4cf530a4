"""Figure ``power``: the power of machines, disks and switches over time."""

from __future__ import annotations

from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.axis_units import Scale
from feitian_sim.report.figure_builder import Drawing, Omitted, Sheet
from feitian_sim.report.figures.throughput import runs_words
from feitian_sim.report.figures.traffic import growth, sampled_window_s
from feitian_sim.report.run_data import Evidence
from feitian_sim.report.series import Series, edges
from feitian_sim.report.style import BLUE, DASH_DOT, DASHED, GREEN, SOLID, VERMILLION, Look, paper_style
from feitian_sim.report.timeline import draw_timeline, time_scale

_ENERGY = "hardware.energy"
_LOOKS = {
    "machines": Look(BLUE, SOLID),
    "disks": Look(VERMILLION, DASHED),
    "switches": Look(GREEN, DASH_DOT),
}


def draw(evidence: Evidence, width_in: float, with_twin: bool = True) -> Drawing | Omitted:
    """One line for each kind of part."""
    if not any(run.count(_ENERGY) for run in evidence.runs):
        return Omitted("energy was not sampled: there is no hardware.energy")
    windows = edges(evidence.duration_s, sampled_window_s(evidence, _ENERGY))
    sheet = Sheet([2.1], width_in)
    with paper_style():
        panel = sheet.panel("power", time_scale(evidence), Scale(1.0, "kW"), "power")
        for part, look in _LOOKS.items():
            panel.line(part, _in_kw(growth(evidence, windows, _ENERGY, "joules", part=part)), look, steps=True)
        panel.axes.set_ylim(bottom=0)
    draw_timeline(sheet, evidence)
    return sheet.finish("power", "Power", _caption(evidence, float(windows[1])))


def _in_kw(watts: Series) -> Series:
    low, high = (None if band is None else band / 1000 for band in (watts.low, watts.high))
    return Series(watts.x, watts.y / 1000, low, high)


def _caption(evidence: Evidence, window_s: float) -> str:
    return (
        f"Mean power of all machines without their disks, of all disks and of all switches, in windows of "
        f"{format_seconds(window_s)}; without client machines and cooling." + runs_words(evidence)
    )
