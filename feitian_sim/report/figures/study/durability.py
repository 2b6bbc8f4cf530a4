"""Draws the figures of a durability study from its ``durability.json``.

The figures show the Pareto front and compare the three estimation methods.
"""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import numpy as np
from matplotlib.lines import Line2D
from matplotlib.ticker import FuncFormatter, MaxNLocator, NullFormatter

from feitian_sim.experiments.planning.risk.figures import format_method
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.kernel.number_format import format_probability
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import RING, Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.drawing.style import (
    BASELINE_GREY,
    CYCLE,
    DASHED,
    MARK_GREY,
    MARKERS,
    PAGE_IN,
    choose_styles,
    paper_style,
)
from feitian_sim.report.figures.drawing.units import Scale, scale_of
from feitian_sim.report.plots import Plotter

DOCUMENT = "durability.json"
Part = Mapping[str, Any]
_NINES, _ANY, _USD = "durability.nines", "design.yearly_loss_ratio", "design.usd_per_tb_year"
_TRAFFIC = "durability.repair_read_bytes"
_PLAIN = Scale(1.0, "")


def _read_estimate(figures: Part, name: str) -> np.ndarray[tuple[int], np.dtype[np.float64]] | None:
    """Return a metric's value, low and high, or None if it is not finite. Infinite limits become the value."""
    cell = figures.get(name)
    if cell is None or cell["value"] is None:
        return None
    return np.array(
        [cell["value"] if value is None else value for value in (cell["value"], *cell["interval"])], dtype=float
    )


def draw_pareto(document: Part) -> Drawing | Omitted:
    """Draw durability against repair traffic and any cost, with Pareto-optimal variants ringed and joined."""
    variants = document["variants"]
    shown = [variant for variant in variants if _read_estimate(variant["figures"], _NINES) is not None]
    if not shown:
        return Omitted("no variant has a finite number of nines")
    pairs = [
        pair
        for pair in ((_USD, _NINES), (_USD, _ANY), (_TRAFFIC, _NINES))
        if any(all(_read_estimate(variant["figures"], name) is not None for name in pair) for variant in shown)
    ]
    if not pairs:
        return Omitted("no repair was simulated, and the cost is computed only for --target")
    builder = FigureBuilder([2.5], PAGE_IN, len(pairs))
    with paper_style():
        for across, up in pairs:
            panel = _draw_pareto_panel(builder, variants, shown, across, up)
            if up == _NINES and document["target"]:
                nines = document["target"]["nines"]
                builder.mark(
                    f"target: {nines:g} nines", panel.axes.axhline(nines, color=MARK_GREY, linestyle=DASHED, lw=0.7)
                )
    return builder.finish(
        "pareto",
        "Durability against what it costs",
        "Each variant with its 95 % intervals. Variants without a result, or that cannot lose data, are not drawn.",
    )


def _draw_pareto_panel(
    builder: FigureBuilder, variants: Sequence[Part], shown: Sequence[Part], across: str, up: str
) -> Panel:
    points = {
        variant["label"]: (_read_estimate(variant["figures"], across), _read_estimate(variant["figures"], up))
        for variant in shown
    }
    known = {label: (x, y) for label, (x, y) in points.items() if x is not None and y is not None}
    x_scale = scale_of("B", max(x[0] for x, _ in known.values())) if across == _TRAFFIC else _PLAIN
    panel = builder.add_panel(
        f"{across} / {up}", x_scale, _PLAIN, "nines" if up == _NINES else "annual probability of data loss"
    )
    # Less is better in both coordinates of a rank.
    ranks = {label: (x[0], -y[0] if up == _NINES else y[0]) for label, (x, y) in known.items()}
    bounds = [variant["label"] for variant in shown if variant["left_out"]]
    sure = [rank for label, rank in ranks.items() if label not in bounds]
    front = sorted(
        (known[label][0][0] / x_scale.factor, known[label][1][0])
        for label, own in ranks.items()
        if label not in bounds and not any(rank != own and rank[0] <= own[0] and rank[1] <= own[1] for rank in sure)
    )
    panel.axes.plot(*np.array(front).reshape(-1, 2).T, color=BASELINE_GREY, linewidth=0.7, drawstyle="steps-post", **RING)
    for variant, style in zip(variants, choose_styles([variant["axes"] for variant in variants]), strict=True):
        if variant["label"] not in known:
            continue
        (x, y), colour = known[variant["label"]], style.colour
        builder.note(panel, variant["label"], Series(x[:1], y[:1], y[1:2], y[2:]))
        x = x / x_scale.factor
        panel.axes.errorbar(
            x[0], y[0], xerr=abs(x[1:, np.newaxis] - x[0]), yerr=abs(y[1:, np.newaxis] - y[0]), color=colour,
            marker=style.marker, markersize=4, linewidth=0.8, linestyle="none", zorder=3,
            markerfacecolor="none" if variant["left_out"] else colour,
        )  # fmt: skip
        builder.mark_series(variant["label"], style)
    builder.mark_ring()
    if bounds:
        builder.mark_hollow("hollow: only a bound")
    panel.axes.set_xlabel("USD per TB and year" if across == _USD else f"read by repair in a year ({x_scale.unit})")
    panel.axes.locator_params(axis="x", nbins=5)
    if up == _ANY:
        panel.axes.set_yscale("log")
        panel.axes.yaxis.set_major_formatter(FuncFormatter(lambda value, _: format_probability(value)))
        panel.axes.yaxis.set_minor_formatter(NullFormatter())
    else:
        panel.axes.yaxis.set_major_locator(MaxNLocator(nbins=6, steps=[1, 2, 5, 10]))
    panel.axes.margins(0.1)
    if up == _ANY and panel.axes.get_ylim()[1] > 1:
        panel.axes.set_ylim(top=1)
    return panel


def draw_methods(document: Part) -> Drawing | Omitted:
    """Draw each estimation method's expected data loss, as a multiple of the study's reported estimate."""
    lost = "durability.lost_bytes"
    variants = [variant for variant in document["variants"] if (variant["figures"].get(lost) or {}).get("value")]
    if not any(sum(bool(found["figures"]) for found in variant["methods"].values()) > 1 for variant in variants):
        return Omitted("no variant has the results of two methods")
    builder = FigureBuilder([0.7 + 0.3 * len(variants)], PAGE_IN)
    with paper_style():
        panel = builder.add_panel("methods", _PLAIN, _PLAIN, "")
        panel.axes.axvline(1, color=BASELINE_GREY, linewidth=0.7)
        for place, method in enumerate(variants[0]["methods"]):
            name = format_method(method)
            series_style: dict[str, Any] = {
                "color": CYCLE[place].colour,
                "marker": MARKERS[place],
                "markersize": 4,
                "ls": "none",
            }
            for row, variant in enumerate(variants):
                point = _read_estimate(variant["methods"][method]["figures"], lost)
                if point is None or not point[0]:
                    continue
                x, y = point / variant["figures"][lost]["value"], row + 0.22 * (place - 1)
                face = "none" if variant["methods"][method]["left_out"] else series_style["color"]
                panel.axes.errorbar(
                    x[0], y, xerr=abs(x[1:, np.newaxis] - x[0]), lw=0.8, markerfacecolor=face, **series_style
                )
                builder.note(panel, f"{variant['label']}: {name}", Series(np.array([row]), x[:1], x[1:2], x[2:]))
                builder.mark(name, Line2D([], [], **series_style))
                if face == "none":
                    builder.mark_hollow()
        panel.axes.set_yticks(range(len(variants)), [variant["label"] for variant in variants])
        panel.axes.set_ylim(len(variants) - 0.5, -0.5)
        panel.axes.set_xlim(0, min(4.0, panel.axes.get_xlim()[1]))
        panel.axes.set_xlabel("expected loss in a year, as a multiple of the answer")
    return builder.finish(
        "methods",
        "The methods side by side",
        "The expected data loss by each applicable method, with its 95 % interval. The axis ends at 4 at most.",
    )


FIGURES = {"pareto": draw_pareto, "methods": draw_methods}


def create_plotter(folder: Path) -> Plotter:
    """Return what draws the figures of a results folder by name."""
    return Plotter(FIGURES, read_document(folder / DOCUMENT))
