"""All figures of one results folder, drawn once for both the files and the HTML page."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain
from pathlib import Path

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.kernel import ScenarioError
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, Omitted
from feitian_sim.report.figures.drawing.style import COLUMN_IN, DRAWN
from feitian_sim.report.figures.run import FIGURES, SUBJECTS


@dataclass(frozen=True)
class Gallery:
    """The figures of one results folder, and the reasons why others are missing."""

    drawings: tuple[Drawing, ...]
    omitted: dict[str, str]
    #: The drawings that the page leaves out, each with the name of the drawing that has all its panels.
    repeated: Mapping[str, str] = field(default_factory=dict)

    def save(self, folder: Path, formats: Sequence[str] = DRAWN) -> list[Path]:
        """Write every drawing into a folder."""
        return [path for drawing in self.drawings for path in drawing.save(folder, formats)]


def draw_gallery(data: RunData, width_in: float = COLUMN_IN, baseline: bool = True) -> Gallery:
    """Draw every figure that has data, in the order of :func:`list_figure_names`."""
    drawings, omitted = [], {}
    for name in list_figure_names(data.answer):
        drawn = FIGURES[name](data, width_in, baseline) if data.runs else Omitted("no run was finished")
        if isinstance(drawn, Omitted):
            omitted[name] = drawn.reason
        else:
            drawings.append(drawn)
    return Gallery(tuple(drawings), omitted)


def list_figure_names(answer: Answer) -> list[str]:
    """Return the figures of a run in order. The first that has data is the main figure of its page.

    The Gantt chart leads if there are only jobs. The figures of the workloads follow, with those that the scenario asks
    for, then those of the systems that the workloads call, and then the others in the order of ``SUBJECTS``.
    """
    subjects = ["loads", "show", "plugin", *answer.called_systems, *SUBJECTS]
    names = chain.from_iterable(SUBJECTS.get(subject, ()) for subject in subjects)
    return list(dict.fromkeys(["job-gantt", *names] if answer.has_only_jobs else names))


def draw_at_fixed_width[T](
    figures: Mapping[str, Callable[[T], Drawing | Omitted]], document: T, width_in: float | None
) -> Gallery:
    """Draw every figure of a document that has data. Raises ScenarioError if a width is requested."""
    if width_in is not None:
        raise ScenarioError("the figures of this kind of study have a fixed width: leave out --width")
    drawn = {name: draw(document) for name, draw in figures.items()}
    return Gallery(
        tuple(figure for figure in drawn.values() if isinstance(figure, Drawing)),
        {name: figure.reason for name, figure in drawn.items() if isinstance(figure, Omitted)},
    )
