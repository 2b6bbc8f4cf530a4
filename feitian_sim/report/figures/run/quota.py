"""Figure ``quota``: each quota group's actual and guaranteed resource share over time."""

import numpy as np
from matplotlib.lines import Line2D

from feitian_sim.kernel.measures.metric import select_rows
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Series, hold_over_runs
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import CYCLE, MARK_GREY, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import PERCENT

_QUOTA = "fuxi.quota"
#: Maximum number of groups shown: those with the largest shares.
_SHOWN = 6


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw each quota group's dominant resource share, and its guaranteed share as a thin line."""
    ranked = _rank_groups(data)
    groups = sorted(ranked[:_SHOWN])
    if len(groups) < 2:
        return Omitted("there were fewer than two quota groups: there is no fuxi.quota of a second one")
    builder = FigureBuilder([2.1], width_in)
    with paper_style():
        panel = builder.add_panel("quota", choose_time_scale(data), PERCENT, "dominant share")
        panel.min_named = 1
        if len(groups) < len(ranked):
            panel.selection = f"the {len(groups)} of {len(ranked):,} groups with the largest shares"
        for group, series_style in zip(groups, CYCLE, strict=False):
            guaranteed = _trace_group(data, group, "guaranteed_ratio")
            if guaranteed.largest:
                panel.draw_line(
                    f"{group}, guaranteed",
                    guaranteed,
                    SeriesStyle(series_style.colour, series_style.dash, 0.5),
                    steps=True,
                    front=2,
                )
                del panel.entries[f"{group}, guaranteed"]
                builder.mark("thin: guaranteed share", Line2D([], [], color=MARK_GREY, linewidth=0.5))
            panel.draw_line(group, _trace_group(data, group, "share_ratio"), series_style, steps=True)
        panel.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    return builder.finish("quota", "Shares of quota groups", _CAPTION + format_runs(data))


def _rank_groups(data: RunData) -> list[str]:
    maximum: dict[str, float] = {}
    for run in data.runs:
        columns = run.columns(_QUOTA)
        for group, share in zip(columns["group"].astype(str), columns["share_ratio"], strict=True) if columns else ():
            maximum[group] = max(maximum.get(group, 0.0), float(share))
    return sorted(maximum, key=lambda group: (-maximum[group], group))


def _trace_group(data: RunData, group: str, column: str) -> Series:
    samples = [select_rows(run.columns(_QUOTA), group=group) for run in data.runs]
    return hold_over_runs([(run.get("time_s", np.zeros(0)), run.get(column, np.zeros(0))) for run in samples])


_CAPTION = "Each quota group's largest share of any resource. A share above the guarantee is borrowed."
