"""The figure of the validation page: simulated against measured, for every prediction."""

import numpy as np
from matplotlib.figure import Figure

from feitian_sim.experiments.validation.agreement import BANDS
from feitian_sim.report.figures.drawing.style import CYCLE, MARK_GREY, MARKERS, PAGE_IN, paper_style


def draw(predictions: list[tuple[str, float, float | None]]) -> Figure:
    """Draw (validation, measured, simulated) rows. A second panel has the ratios, which many decades would hide."""
    points = [(name, measured, value) for name, measured, value in predictions if value and min(measured, value) > 0]
    names = sorted({name for name, _, _ in points})
    with paper_style():
        figure = Figure(figsize=(PAGE_IN, 3.6), layout="constrained")
        values, ratios = figure.subplots(1, 2)
        for index, name in enumerate(names):
            x, y = np.array([point[1:] for point in points if point[0] == name]).T
            offsets = np.linspace(-0.35, 0.35, len(x) + 2)[1:-1]
            colour, marker = CYCLE[index % len(CYCLE)].colour, MARKERS[index % len(MARKERS)]
            for axes, data in ((values, (x, y)), (ratios, (y / x, index + offsets))):
                axes.plot(*data, linestyle="none", marker=marker, color=colour, markersize=4, fillstyle="none")
        values.set(xscale="log", yscale="log", xlabel="Measured (s, 1/s, B/s or ratio)", ylabel="Simulated")
        for axis in (values.xaxis, values.yaxis):
            axis.set_major_formatter(lambda value, _: f"1e{round(np.log10(value))}")
        values.axline((1, 1), (10, 10), color=MARK_GREY, linewidth=0.5, zorder=1)
        if omitted := len(predictions) - len(points):
            values.text(0.04, 0.95, f"Not drawn: {omitted} with a zero or no value", transform=values.transAxes)
        for index, (band, low, high) in enumerate(BANDS):
            ratios.axvspan(low, high, color=str(0.8 + 0.075 * index), linewidth=0, zorder=-index, label=f"within {band}")
        ratios.axvline(1, color=MARK_GREY, linewidth=0.5, zorder=1)
        ratios.set_xscale("log", base=2)
        ratios.xaxis.set_major_formatter("{x:g}")
        ratios.set_xlabel("Simulated / measured")
        ratios.set_yticks(range(len(names)), names)
        ratios.invert_yaxis()
        figure.legend(loc="outside upper right", ncols=len(BANDS))
    return figure
