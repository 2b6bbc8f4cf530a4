"""Figure ``disk-use``: each machine's disk use before and after a run, showing how evenly data is spread."""

from collections.abc import Mapping
from dataclasses import replace

import numpy as np
from matplotlib.ticker import MaxNLocator

from feitian_sim.kernel.measures.metric import Column
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, Series, compute_natural_key
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import (
    BLACK,
    BLUE,
    GREEN,
    ORANGE,
    PURPLE,
    SKY,
    SOLID,
    VERMILLION,
    SeriesStyle,
    paper_style,
)
from feitian_sim.report.figures.drawing.units import PERCENT, Scale

#: With more machines, smaller points are drawn, so that neighbours do not overlap.
_POINTS = 150
#: One colour per kind of machine, for both before and after. With a single kind, before and after have their own colours.
_OF_KINDS = (BLUE, GREEN, PURPLE, ORANGE, SKY, BLACK)


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw each machine's disk fill at the start and end of run 0, with machines ordered by rack."""
    columns = data.runs[0].columns("hardware.disk_use") if data.runs else {}
    if not columns:
        return Omitted("disk use was not sampled: there is no hardware.disk_use")
    names = sorted({str(name) for name in columns["machine"]}, key=compute_natural_key)
    times_s = np.unique(columns["time_s"])
    shares = [_measure_disk_shares(columns, names, float(time_s)) for time_s in (times_s[0], times_s[-1])]
    if not any((share > 0).any() for share in shares):
        return Omitted("no machine holds data")
    kinds = _list_machine_kinds(data, names)
    builder = FigureBuilder([2.2], width_in)
    with paper_style():
        _draw_points(
            builder,
            names,
            shares,
            len(times_s) > 1,
            kinds,
            has_known_racks=not data.runs[0].count("hardware.rack_unknown"),
        )
    return builder.finish("disk-use", "Disk fill by machine", _format_caption(data))


def _list_machine_kinds(data: RunData, names: list[str]) -> list[str]:
    """Return the kind of each machine, or empty strings if the scenario defines no kinds."""
    kinds = data.runs[0].lookup("hardware.machine_installed", "machine", "machine_kind")
    return [kinds.get(name, "") for name in names]


def _draw_points(
    builder: FigureBuilder, names: list[str], shares: list[Floats], both: bool, kinds: list[str], *, has_known_racks: bool
) -> None:
    panel = builder.add_panel("machines", Scale(1.0, "machine"), PERCENT, "disk fill")
    x = np.arange(len(names), dtype=np.float64)
    size = 3.0 if len(names) <= _POINTS else 1.2
    styles = (SeriesStyle(BLUE, "none", 0, "o"), SeriesStyle(VERMILLION, "none", 0, "x"))
    for label, share, series_style in zip(("before", "after"), shares, styles, strict=True):
        if label == "before" or both:
            for number, kind in enumerate(dict.fromkeys(kinds)):
                chosen = np.array([machine_kind == kind for machine_kind in kinds])
                colour = _OF_KINDS[number % len(_OF_KINDS)] if kind else series_style.colour
                text = f"{label}, {kind}" if kind else label
                panel.draw_line(
                    f"{text}: {_format_evenness(share[chosen])}",
                    Series(x[chosen], share[chosen]),
                    replace(series_style, colour=colour),
                )
                panel.axes.lines[-1].set_markersize(size)
                panel.axes.lines[-1].set_fillstyle("none")
                panel.axes.lines[-1].set_markeredgewidth(0.6)
    for first in _list_rack_starts(names)[1:] if has_known_racks else ():
        panel.axes.axvline(first - 0.5, color="#CCCCCC", linewidth=0.5, linestyle=SOLID, zorder=0)
    panel.axes.grid(visible=False, axis="x")
    panel.axes.set_xlim(-0.5, len(names) - 0.5)
    panel.axes.xaxis.set_major_locator(MaxNLocator(nbins=8, integer=True))
    panel.axes.margins(y=0.12)
    panel.axes.set_xlabel("machine (grey lines separate racks)" if has_known_racks else "machine")


def _measure_disk_shares(columns: Mapping[str, Column], names: list[str], time_s: float) -> Floats:
    """Return each machine's disk fill at ``time_s``; NaN if it had no working disk in service."""
    place = {name: index for index, name in enumerate(names)}
    used, capacity = np.zeros(len(names)), np.zeros(len(names))
    now = columns["time_s"] == time_s
    where = [place[str(name)] for name in columns["machine"][now]]
    np.add.at(used, where, columns["used_bytes"][now])
    np.add.at(capacity, where, columns["capacity_bytes"][now])
    shares: Floats = np.divide(used, capacity, out=np.full(len(names), np.nan), where=capacity > 0)
    return shares


def _format_evenness(share: Floats) -> str:
    share = share[np.isfinite(share)]
    mean = float(share.mean()) if len(share) else 0.0
    return f"mean {100 * mean:.3g} %, max/mean {float(share.max()) / mean:.2f}" if mean > 0 else "empty"


def _list_rack_starts(names: list[str]) -> list[int]:
    racks = [name.rpartition("/")[0] for name in names]
    return [index for index, rack in enumerate(racks) if index == 0 or rack != racks[index - 1]]


def _format_caption(data: RunData) -> str:
    text = "Disk fill before and after the run, including machines that are down. A max/mean of 1 is even."
    return text + (" Run 0 is shown." if len(data.runs) > 1 else "")
