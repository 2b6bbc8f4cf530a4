"""Writes the figures and the page of a results folder; each figure is drawn once for all formats."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from feitian_sim.experiments.planning.document import DECISION_FILE
from feitian_sim.experiments.results.confinement import check_tree, write_file
from feitian_sim.report import decision, durability
from feitian_sim.report import sweep_figure as crossing
from feitian_sim.report.comparison import drawings
from feitian_sim.report.comparison_page import comparison_page
from feitian_sim.report.figure_builder import Omitted
from feitian_sim.report.gallery import gallery
from feitian_sim.report.html import page
from feitian_sim.report.run_data import RunData
from feitian_sim.report.scaling import render_sweep
from feitian_sim.report.style import COLUMN_IN, DRAWN

_PAGE = "report.html"


def render(
    folder: str | Path, formats: Sequence[str] = DRAWN, baseline: bool = True, width_in: float = COLUMN_IN
) -> list[Path]:
    """Write ``figures/<name>.<format>`` and ``figures/<name>.csv`` for a results folder; returns the paths."""
    if paths := _render_document(Path(folder), formats):
        return paths
    data = RunData(folder)
    if data.is_sweep:
        return render_study(folder, formats)
    return gallery(data, width_in, baseline).save(data.folder / "figures", formats)


def report(folder: str | Path, formats: Sequence[str] = DRAWN, baseline: bool = True) -> list[Path]:
    """Write the figures and ``report.html`` of a results folder, drawing each figure once; returns the paths."""
    if paths := _render_document(Path(folder), formats):
        return paths
    data = RunData(folder)
    if data.is_sweep:
        return render_study(folder, formats)
    shown = gallery(data, baseline=baseline)
    paths = shown.save(data.folder / "figures", formats)
    return [*paths, write_file(data.folder, _PAGE, page(data, shown))]


def render_study(folder: str | Path, formats: Sequence[str] = DRAWN) -> list[Path]:
    """Write the figures of a sweep or a comparison, and a comparison's page; returns the paths."""
    folder = check_tree(Path(folder))
    if not (folder / "comparison.json").is_file():
        return render_sweep(folder, formats)
    drawn = drawings(folder)
    paths = [path for drawing in drawn for path in drawing.save(folder / "figures", formats)]
    return [*paths, write_file(folder, _PAGE, comparison_page(folder, drawn))]


def _render_document(folder: Path, formats: Sequence[str]) -> list[Path]:
    """Write the figures and the page of a purchase plan or a durability study; nothing for any other folder."""
    check_tree(folder)
    for name, drawings_of, page_of in (
        (DECISION_FILE, decision.drawings, decision.page),
        (durability.DOCUMENT, durability.drawings, durability.page),
    ):
        if (folder / name).is_file():
            drawn = drawings_of(folder)
            paths = [path for drawing in drawn for path in drawing.save(folder / "figures", formats)]
            return [*paths, write_file(folder, _PAGE, page_of(folder, drawn))]
    return []


def no_figure_reason(folder: str | Path) -> str:
    """Why a results folder has no figures."""
    folder = Path(folder)
    # The manifest is written last, after the figures.
    is_sweep = (folder / "plan.json").is_file() and not any(
        (folder / name).is_file() for name in ("comparison.json", "durability.json")
    )
    drawn = crossing.draw(folder) if is_sweep else None
    return drawn.reason if isinstance(drawn, Omitted) else "no fact has data for a figure"
