"""Figure ``attempts``: the attack attempts of a compromised machine, by rejection reason."""

import numpy as np

from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import BLUE, LABEL_POINTS, VERMILLION, paper_style
from feitian_sim.report.figures.drawing.units import Scale

_ATTEMPT = "zhongkui.attempt"
_THROUGH = "LET THROUGH"


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw a bar for each kind of attack attempt, split by rejection reason."""
    found: dict[str, dict[str, int]] = {}
    for run in data.runs:
        columns = run.columns(_ATTEMPT)
        if not columns:
            continue
        for attempt, rejected in zip(columns["attempt"].astype(str), columns["rejected"].astype(str), strict=True):
            reasons = found.setdefault(str(attempt), {})
            reason = str(rejected) or _THROUGH
            reasons[reason] = reasons.get(reason, 0) + 1
    if not found:
        return Omitted("there was no attack: there is no zhongkui.attempt")
    kinds = sorted(found)
    every_reason = sorted({reason for by_reason in found.values() for reason in by_reason})
    builder = FigureBuilder([0.35 + 0.19 * len(kinds)], width_in)
    with paper_style():
        panel = builder.add_panel("attempts", Scale(1.0, ""), Scale(1.0, ""), "kind of attack")
        left = np.zeros(len(kinds))
        places = np.arange(len(kinds), dtype=np.float64)
        for reason in every_reason:
            counted = np.array([found[kind].get(reason, 0) for kind in kinds], dtype=np.float64)
            # Each bar is labelled with its reason, so colour only sets apart the attempts that succeeded.
            colour = VERMILLION if reason == _THROUGH else BLUE
            panel.axes.barh(places, counted, left=left, height=0.7, color=colour, edgecolor="white", linewidth=0.6)
            for place, count, start in zip(places, counted, left, strict=True):
                if count:
                    panel.axes.text(
                        start + count / 2, place, reason, ha="center", va="center", color="white", fontsize=LABEL_POINTS
                    ).set_clip_on(True)
            builder.note(panel, reason, Series(places, counted))
            left += counted
        panel.axes.set_yticks(places, kinds)
        panel.axes.invert_yaxis()
        panel.axes.set_xlabel("attempts rejected, by reason")
    total = int(sum(sum(by_reason.values()) for by_reason in found.values()))
    through = sum(by_reason.get(_THROUGH, 0) for by_reason in found.values())
    return builder.finish(
        "attempts",
        "Attack attempts, and why they were rejected",
        f"{total} attack requests of a compromised machine, by kind and by reason for rejection; {through} succeeded.",
    )
