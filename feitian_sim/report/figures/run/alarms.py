"""Figure ``alarms``: the alarms of each rule over time, and below them the faults that happened."""

from collections.abc import Sequence

import numpy as np
from matplotlib.collections import LineCollection
from matplotlib.lines import Line2D

from feitian_sim.kernel.measures.incident import Timeline
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.drawing.style import BASELINE_GREY, BLUE, ORANGE, VERMILLION, paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_time_axis
from feitian_sim.report.figures.drawing.units import Scale
lazy from feitian_sim.shennong.truth import Outcome, judge_by_alarms, match_alarms, read_alarms, read_faults

#: Height of a row, inches.
_ROW_IN = 0.12
#: A bar: its row, start, end and label.
_Bar = tuple[str, float, float, str]
#: The colour and the width of the bars, by label.
_STYLES = {
    "true alarm": (BLUE, 3.0),
    "false alarm": (VERMILLION, 1.6),
    "detected fault": (BLUE, 3.0),
    "missed fault": (VERMILLION, 1.6),
    "not yet detected": (ORANGE, 1.6),
    "not counted": (BASELINE_GREY, 1.6),
}


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the alarms and faults of run 0, with a row for each rule and each kind of fault."""
    run = data.runs[0]
    rules = run.read_column("shennong.watched", "rule").tolist()
    if not rules:
        return Omitted("nothing was watched: there is no shennong.watched")
    alarms, faults = read_alarms(run), read_faults(run)
    true = {position for position, _ in match_alarms(alarms, faults)}
    raised = [
        (alarm.rule, alarm.fired_s, alarm.resolved_s, "true alarm" if number in true else "false alarm")
        for number, alarm in enumerate(alarms)
    ]
    labels = {
        Outcome.DETECTED: "detected fault",
        Outcome.MISSED: "missed fault",
        Outcome.OPEN: "not yet detected",
        Outcome.NOT_COUNTED: "not counted",
    }
    happened = [(fault.kind, fault.start_s, fault.end_s, labels[outcome]) for fault, outcome, _ in judge_by_alarms(run)]
    kinds = sorted({fault.kind for fault in faults})
    heights = [0.3 + _ROW_IN * len(rows) for rows in (rules, kinds) if rows]
    # A single panel needs room for the axis and the legend.
    builder = FigureBuilder(heights if kinds else [max(0.8, heights[0])], width_in)
    with paper_style():
        _draw_panel(builder, data, "alarms", rules, raised)
        if kinds:
            _draw_panel(builder, data, "faults", kinds, happened)
        draw_time_axis(builder, data, Timeline(), has_record=False)
    return builder.finish("alarms", "Alarms and faults", _CAPTION)


def _draw_panel(builder: FigureBuilder, data: RunData, name: str, rows: Sequence[str], bars: Sequence[_Bar]) -> None:
    panel = builder.add_panel(name, choose_time_scale(data), Scale(1.0, ""), name)
    for label, (colour, width) in _STYLES.items():
        _draw_bars(panel, data, rows, [bar for bar in bars if bar[3] == label], (label, colour, width))
    panel.min_named = 1
    panel.axes.set_yticks(range(len(rows)), rows)
    panel.axes.set_ylim(len(rows) - 0.4, -0.6)


def _draw_bars(
    panel: Panel, data: RunData, rows: Sequence[str], bars: Sequence[_Bar], series_style: tuple[str, str, float]
) -> None:
    if not bars:
        return
    label, colour, width = series_style
    at = np.array([rows.index(row) for row, _, _, _ in bars], dtype=np.float64)
    start_s = np.array([start for _, start, _, _ in bars])
    end_s = np.minimum([end for _, _, end, _ in bars], data.duration_s)
    panel.builder.active_until_s = max(panel.builder.active_until_s, float(end_s.max()))
    factor = panel.x_scale.factor
    lines = [[(a / factor, row), (b / factor, row)] for a, b, row in zip(start_s, end_s, at, strict=True)]
    panel.axes.add_collection(LineCollection(lines, colors=colour, linewidths=width, capstyle="butt", zorder=3))
    # A tick marks the start, so that very short intervals are visible too.
    panel.axes.plot(start_s / factor, at, marker="|", markersize=4, markeredgewidth=0.8, color=colour, linestyle="none")
    panel.entries[label] = Line2D([], [], color=colour, linewidth=width, marker="|", markersize=4, markeredgewidth=0.8)
    panel.builder.note(panel, label, Series(start_s, at, start_s, end_s))


_CAPTION = "Alarms of each rule, from firing until resolved, and faults of each kind, in run 0."
