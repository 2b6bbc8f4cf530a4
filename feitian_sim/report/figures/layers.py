"""Figure ``layers``: the effects of a fault in each layer of the platform, from hardware up to users."""

from __future__ import annotations

import numpy as np
from matplotlib.collections import LineCollection
from matplotlib.layout_engine import ConstrainedLayoutEngine
from matplotlib.patheffects import withStroke
from matplotlib.ticker import FixedLocator

from feitian_sim.experiments.answer.timeline import Link, spans_layers
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.axis_units import Scale, run_time
from feitian_sim.report.figure_builder import Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.operations import shows_services
from feitian_sim.report.figures.throughput import caption, moving, throughput_panel
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import Series
from feitian_sim.report.style import BLUE, MARK_GREY, VERMILLION, paper_style
from feitian_sim.report.timeline import time_scale

#: Height of a row, inches.
_ROW_IN = 0.19
_THROUGHPUT_IN = 1.2


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw a bar for each step in run 0's chain of fault effects, labelled with its duration."""
    links = data.answer.timeline
    if not spans_layers(links):
        return Omitted("no fault had effects in several layers of the platform")
    # With the clients' throughput, the time axis is that of the run, which shows them before the fault too.
    has_clients = bool(moving(data)) and not shows_services(data)
    start_s = 0.0 if has_clients else links[0].start_s
    last_s = data.duration_s if has_clients else max(link.end_s or data.duration_s for link in links)
    scale = time_scale(data) if has_clients else run_time(last_s - start_s)
    builder = FigureBuilder([0.4 + _ROW_IN * len(links), *[_THROUGHPUT_IN] * has_clients], width_in)
    with paper_style():
        panel = builder.panel("layers", scale, Scale(1.0, ""), "")
        axes = panel.axes
        for row, link in enumerate(links):
            _bar(builder, panel, link, row, start_s, data.duration_s, scale)
        axes.yaxis.set_major_locator(FixedLocator(range(len(links))))
        before = ["", *(link.layer for link in links)]
        axes.set_yticklabels(
            [f"{link.layer if link.layer != before[row] else ''}  {link.what}" for row, link in enumerate(links)],
            fontsize=6,
        )
        axes.set_ylim(len(links) - 0.4, -0.6)
        axes.set_xlim(0, 1.12 * (last_s - start_s) / scale.factor)
        if has_clients:
            below = throughput_panel(builder, data, with_baseline).axes
            below.sharex(axes)
            # Beside its own axis, not beyond the names of the rows.
            below.yaxis.set_label_coords(-0.17, 0.5)
            below.set_xlabel(f"time ({scale.unit})")
            axes.tick_params(labelbottom=False)
        else:
            axes.set_xlabel(f"time since the fault ({scale.unit})")
        axes.grid(axis="y", visible=False)
        # Room for the longest label, which the layout measures too short.
        engine = builder.figure.get_layout_engine()
        if isinstance(engine, ConstrainedLayoutEngine):
            engine.set(w_pad=0.06)
    text = f"{_caption(links)} {caption(data, with_baseline)}" if has_clients else _caption(links)
    return builder.finish("layers", "The fault in each layer", text)


def _bar(
    builder: FigureBuilder, panel: Panel, link: Link, row: int, start_s: float, duration_s: float, scale: Scale
) -> None:
    end_s = duration_s if link.end_s is None else link.end_s
    start, end = (link.start_s - start_s) / scale.factor, (end_s - start_s) / scale.factor
    colour = MARK_GREY if link.layer == "hardware" else VERMILLION if link.layer == "users" else BLUE
    axes = panel.axes
    axes.add_collection(
        LineCollection([[(start, row), (end, row)]], colors=colour, linewidths=6, capstyle="butt", zorder=3)
    )
    axes.plot([start], [row], marker="|", markersize=6, color=colour, zorder=3)
    text = f" {format_seconds(end_s - link.start_s)}" + ("" if link.end_s is not None else ", not ended")
    label = axes.annotate(text, (end, row), va="center", fontsize=5.5, zorder=4)
    label.set_path_effects([withStroke(linewidth=1.5, foreground="white")])
    builder.note(panel, f"{link.layer}: {link.what}", Series(np.array([link.start_s, end_s]), np.array([row, row])))


def _caption(links: tuple[Link, ...]) -> str:
    return (
        f"What {links[0].what} did in run 0, from the hardware up to users. Each bar is as long as the state beside it "
        "lasted. The table of the report has the details."
    )
