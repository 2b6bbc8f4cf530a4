"""Writes the figures and the page of a results folder; each figure is drawn once for all formats."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from feitian_sim.experiments.kinds import kind_of
from feitian_sim.experiments.results.confinement import check_tree, write_file
from feitian_sim.report.gallery import by_relevance, gallery
from feitian_sim.report.html import PAGE_FILE, page
from feitian_sim.report.run_data import RunData
from feitian_sim.report.style import COLUMN_IN, DRAWN

#: A run writes this many of its figures also as PNG. It can have twenty, and each format draws a figure again.
_MAIN_FIGURE_COUNT = 3


def render(
    folder: str | Path, formats: Sequence[str] = DRAWN, baseline: bool = True, width_in: float | None = None
) -> list[Path]:
    """Write ``figures/<name>.<format>`` and ``figures/<name>.csv`` for a results folder; returns the paths."""
    if paths := _render_study(Path(folder), formats, width_in):
        return paths
    data = RunData(folder)
    return gallery(data, width_in or COLUMN_IN, baseline).save(data.folder / "figures", formats)


def report(folder: str | Path, formats: Sequence[str] | None = None, baseline: bool = True) -> list[Path]:
    """Write the figures and ``report.html`` of a results folder, drawing each figure once; returns the paths.

    Without ``formats``, all figures are written as SVG. Those of a study, and the three main ones of a single run, are
    also written as PNG.
    """
    if paths := _render_study(Path(folder), DRAWN if formats is None else formats):
        return paths
    data = RunData(folder)
    shown = gallery(data, baseline=baseline)
    main_drawings = by_relevance(shown.drawings, data)[:_MAIN_FIGURE_COUNT]
    for drawing in shown.drawings:
        default_formats = DRAWN if drawing in main_drawings else ("svg",)
        paths += drawing.save(data.folder / "figures", default_formats if formats is None else formats)
    return [*paths, write_file(data.folder, PAGE_FILE, page(data, shown))]


def _render_study(folder: Path, formats: Sequence[str], width_in: float | None = None) -> list[Path]:
    """Write the figures and the page of a study; nothing for a single run. Raises EnvironmentFailure."""
    kind = kind_of(check_tree(folder))
    if kind.name == "run":
        return []
    # These pages import the code of every kind of study.
    from feitian_sim.report.render_study import render_study

    return render_study(folder, kind, formats, width_in)
