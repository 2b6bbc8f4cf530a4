"""The tornado plot of a sensitivity study: how far the metric moves if a setting is halved or doubled."""

from pathlib import Path

import numpy as np
from matplotlib.patches import Patch

from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.sensitivity.effects import MIN_SIZE
from feitian_sim.experiments.sensitivity.findings import Effect, Findings
from feitian_sim.experiments.sensitivity.study import Sensitivity
from feitian_sim.experiments.sensitivity.text import format_change
from feitian_sim.experiments.settings import YOURS
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.drawing.gallery import Gallery
from feitian_sim.report.figures.drawing.style import BLUE, LABEL_POINTS, MARK_GREY, ORANGE, PAGE_IN, paper_style
from feitian_sim.report.figures.drawing.units import PERCENT, Scale

_MAX_SETTINGS = 12
_ROW_IN = 0.3
_MARGIN_IN = 0.55
_BAR_HEIGHT = 0.38
#: The colour of each change, and the offset of its bar: both may point the same way.
_BARS = {"halved": (BLUE, -_BAR_HEIGHT / 2), "doubled": (ORANGE, _BAR_HEIGHT / 2)}


def read_findings(folder: Path) -> Findings:
    """Return the findings in a results folder."""
    return Findings.model_validate(read_document(folder / Sensitivity.document_file))


def draw_gallery(folder: Path, width_in: float | None = None) -> Gallery:
    """Draw the figures of a results folder."""
    drawn = draw(read_findings(folder), width_in)
    return Gallery((drawn,), {}) if isinstance(drawn, Drawing) else Gallery((), {"tornado": drawn.reason})


def draw(findings: Findings, width_in: float | None = None) -> Drawing | Omitted:
    """Draw a panel for each variant in which a setting matters."""
    shown = {
        variant.label: effects
        for variant in findings.variants
        if (effects := [effect for effect in variant.effects if effect.matters])
    }
    if not shown:
        return Omitted("no single setting was found to move the metric")
    builder = FigureBuilder(
        [_MARGIN_IN + _ROW_IN * len(effects[:_MAX_SETTINGS]) for effects in shown.values()], width_in or PAGE_IN
    )
    with paper_style():
        for side, (colour, _) in _BARS.items():
            builder.mark(f"setting {side}", Patch(color=colour))
        for label, mattering in shown.items():
            effects = mattering[:_MAX_SETTINGS]
            is_relative = all(change.baseline != 0 for effect in effects for change in effect.changes.values())
            scale = PERCENT if is_relative else Scale(1.0, findings.unit)
            panel = builder.add_panel(label or "tornado", scale, Scale(1.0, ""), "")
            if len(effects) < len(mattering):
                panel.selection = f"the {len(effects)} largest of {len(mattering)} effects"
            panel.axes.set_title(label, loc="left")
            panel.axes.set_xlabel(f"Change of {findings.label}" + (f" ({scale.unit})" if scale.unit else ""))
            _draw_bars(panel, effects, findings.unit, is_relative=is_relative)
        for panel in builder.panels:
            limits = [end for other in builder.panels if other.x_scale == panel.x_scale for end in other.axes.get_xlim()]
            panel.axes.set_xlim(min(limits), max(limits))
    caption = f"Change of {findings.metric} if one setting is halved or doubled, against runs with the same random draws."
    return builder.finish("tornado", "What the result rests on", caption)


def _draw_bars(panel: Panel, effects: list[Effect], unit: str, *, is_relative: bool) -> None:
    axes = panel.axes
    axes.use_sticky_edges = False
    for row, effect in enumerate(effects):
        for side, change in effect.changes.items():
            colour, offset = _BARS[side]
            length = 0.0
            if change.value is not None and change.baseline is not None:
                length = (change.value - change.baseline) / (change.baseline if is_relative else 1)
                panel.builder.note(panel, f"{effect.key} {side}", Series(np.array([length]), np.array([row + 1])))
            bars = axes.barh(
                row + offset,
                length / panel.x_scale.factor,
                height=_BAR_HEIGHT,
                facecolor=colour if change.is_beyond_chance else "white",
                edgecolor=colour,
                linewidth=0.6,
            )
            axes.bar_label(bars, [format_change(change, unit)], padding=2, fontsize=LABEL_POINTS)
            if change.size >= MIN_SIZE and not change.is_beyond_chance:
                panel.builder.mark("hollow: may be chance", Patch(facecolor="white", edgecolor=MARK_GREY, linewidth=0.6))
    axes.set_yticks(range(len(effects)), [_label(effect) for effect in effects])
    axes.set_ylim(len(effects) - 0.5, -0.5)
    axes.margins(x=0.15)
    axes.grid(visible=False, axis="y")
    axes.axvline(0, color=MARK_GREY, linewidth=0.6)


def _label(effect: Effect) -> str:
    source = "" if effect.source == YOURS else f", {effect.source}"
    return f"{effect.key}\n{effect.value} ({effect.origin}{source})"
