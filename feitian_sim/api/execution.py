"""How a study is executed, for the Python API and the command alike. It imports no large library."""

from pathlib import Path
from typing import Any

from feitian_sim.experiments.runs.executors import create_engine
from feitian_sim.experiments.runs.progress import print_note
from feitian_sim.experiments.studies.result import Execution
lazy from feitian_sim.report.figures.study.catalogue import explain_missing_figure
lazy from feitian_sim.report.render import report


def build_execution(
    output: Path, jobs: int | None, engine: str, scheduler: str | None, figures: bool, **more: Any
) -> Execution:
    """Return the execution for the options of these names; ``more`` sets other fields. Notes go to stderr.

    Without ``jobs``, the study chooses their number.
    """
    chosen = create_engine(engine, jobs or 1, scheduler)
    return Execution(output, chosen, draw if figures else None, chooses_jobs=jobs is None, **more)


def draw(folder: Path) -> list[Path]:
    """Write the figures and the HTML report of a results folder."""
    paths = report(folder)
    if reason := explain_missing_figure(folder):
        print_note(f"no figure: {reason}")
    return paths
