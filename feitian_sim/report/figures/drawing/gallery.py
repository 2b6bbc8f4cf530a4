"""All figures of one results folder, drawn once for both the files and the HTML page."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from feitian_sim.experiments.answer.shown_metrics import part_of
from feitian_sim.kernel import ScenarioError
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, Omitted
from feitian_sim.report.figures.drawing.style import COLUMN_IN, DRAWN
from feitian_sim.report.figures.run import FIGURES, SUBJECTS

#: A subsystem that the scenario focuses on gets this many figures for each figure of any other subsystem.
_HEAD_START = 2
_T = TypeVar("_T")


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


def draw_at_fixed_width(
    figures: Mapping[str, Callable[[_T], Drawing | Omitted]], document: _T, width_in: float | None
) -> Gallery:
    """Draw every figure of a document that has data. Raises ScenarioError if a width is requested."""
    if width_in is not None:
        raise ScenarioError("the figures of this kind of study have a fixed width: leave out --width")
    drawn = {name: draw(document) for name, draw in figures.items()}
    return Gallery(
        tuple(figure for figure in drawn.values() if isinstance(figure, Drawing)),
        {name: figure.reason for name, figure in drawn.items() if isinstance(figure, Omitted)},
    )


def list_distinct(drawings: Sequence[Drawing]) -> list[Drawing]:
    """Return the drawings for a page: all but those whose every curve is also part of a larger figure."""
    points = [{row[:5] for row in drawing.rows if row[0] != "marks"} for drawing in drawings]
    return [
        drawing
        for drawing, own in zip(drawings, points, strict=True)
        if not own or not any(own < other for other in points)
    ]


def by_relevance(drawings: Sequence[Drawing], data: RunData) -> list[Drawing]:
    """Sort figures by relevance: recovery and the loads, then the subsystems the scenario focuses on.

    A scenario focuses on the subsystems that ``show:`` and ``expect:`` name. Figures of different subsystems are
    interleaved, so that no single subsystem fills the page. Figures that are part of another come last.
    """
    names = (*(data.scenario.get("show") or ()), *(expectation.text for expectation in data.expectations))
    focus = {"loads", "show", *(part_of(name.strip()) for name in names)}
    drawn = {drawing.name for drawing in drawings}
    rank = {
        name: (turn if subject in focus else _HEAD_START * (turn + 1), place)
        for place, (subject, figures) in enumerate(SUBJECTS.items())
        for turn, name in enumerate(name for name in figures if name in drawn)
    }
    distinct = list_distinct(drawings)
    return sorted(drawings, key=lambda drawing: (drawing not in distinct, rank[drawing.name]))
