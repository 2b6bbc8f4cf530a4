"""All figures of one results folder, drawn once for both the files and the HTML page."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from feitian_sim.experiments.answer.shown_metrics import part_of
from feitian_sim.report.figure_builder import Drawing, Omitted
from feitian_sim.report.figures import FIGURES, SUBJECTS
from feitian_sim.report.run_data import RunData
from feitian_sim.report.style import COLUMN_IN, DRAWN

#: A subsystem that the scenario focuses on gets this many figures for each figure of any other subsystem.
_HEAD_START = 2


@dataclass(frozen=True)
class Gallery:
    """The figures of one results folder, and the reasons why others are missing."""

    drawings: tuple[Drawing, ...]
    omitted: dict[str, str]

    def save(self, folder: Path, formats: Sequence[str] = DRAWN) -> list[Path]:
        """Write every drawing into a folder."""
        return [path for drawing in self.drawings for path in drawing.save(folder, formats)]


def gallery(data: RunData, width_in: float = COLUMN_IN, baseline: bool = True) -> Gallery:
    """Draw every figure that has data."""
    drawings, omitted = [], {}
    for name, draw in FIGURES.items():
        drawn = draw(data, width_in, baseline) if data.runs else Omitted("no run was finished")
        if isinstance(drawn, Omitted):
            omitted[name] = drawn.reason
        else:
            drawings.append(drawn)
    return Gallery(tuple(drawings), omitted)


def by_relevance(drawings: Sequence[Drawing], data: RunData) -> list[Drawing]:
    """Sort figures by relevance: the fault's effects by layer, then the subsystems the scenario focuses on.

    A scenario focuses on the subsystems that ``show:`` and ``expect:`` name. Figures of different subsystems are
    interleaved, so that no single subsystem fills the page.
    """
    names = (*(data.scenario.get("show") or ()), *(expectation.text for expectation in data.expectations))
    focus = {"faults", *(part_of(name.strip()) for name in names)}
    drawn = {drawing.name for drawing in drawings}
    rank = {
        name: (turn if subject in focus else _HEAD_START * (turn + 1), place)
        for place, (subject, figures) in enumerate(SUBJECTS.items())
        for turn, name in enumerate(name for name in figures if name in drawn)
    }
    return sorted(drawings, key=lambda drawing: rank[drawing.name])
