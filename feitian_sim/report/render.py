"""Writes the figures and the page of a results folder; each figure is drawn once for all formats."""

from collections.abc import Sequence
from pathlib import Path

from feitian_sim.experiments.kinds import read_study_kind
from feitian_sim.experiments.results.confinement import write_file
from feitian_sim.experiments.results.original_pages import set_aside_pages
from feitian_sim.experiments.results.ownership import CONSOLE_FILE
from feitian_sim.experiments.studies.run import Run
from feitian_sim.report.build import build_report
from feitian_sim.report.console.page import write_default_page
from feitian_sim.report.figures.drawing.fonts import note_missing_characters
from feitian_sim.report.figures.drawing.gallery import Gallery
from feitian_sim.report.figures.drawing.style import DRAWN
from feitian_sim.report.formats.html import PAGE_FILE, format_page
from feitian_sim.report.model import Report


@note_missing_characters()
def render(folder: str | Path, formats: Sequence[str] = DRAWN, width_in: float | None = None) -> list[Path]:
    """Write ``figures/<name>.<format>`` and ``figures/<name>.csv`` for a results folder; returns the paths."""
    folder = Path(folder)
    gallery = _draw(build_report(folder), width_in)
    set_aside_pages(folder)
    return gallery.save(folder / "figures", formats)


@note_missing_characters()
def report(folder: str | Path, formats: Sequence[str] | None = None) -> list[Path]:
    """Write the figures, a run's ``console.html`` and ``report.html`` of a results folder; returns the paths.

    Without ``formats``, all figures are written as SVG, and the main ones also as PNG.
    """
    folder = Path(folder)
    content = build_report(folder)
    gallery = _draw(content, None)
    set_aside_pages(folder)
    paths = []
    for drawing in gallery.drawings:
        default_formats = DRAWN if drawing in gallery.drawings[: content.png_count] else ("svg",)
        paths += drawing.save(folder / "figures", default_formats if formats is None else formats)
    try:
        # The console comes first, because the page links it if it exists.
        if read_study_kind(folder) is Run:
            paths += write_default_page(folder)
    finally:
        page = format_page(content, gallery, has_console=(folder / CONSOLE_FILE).is_file())
        paths.append(write_file(folder, PAGE_FILE, page))
    return paths


def _draw(content: Report, width_in: float | None) -> Gallery:
    return Gallery((), {}) if content.draw is None else content.draw(width_in)
