"""Renders a report as a fragment of HTML, which takes its style from the notebook."""

from __future__ import annotations

from feitian_sim.report.build import attach_diagnostics
from feitian_sim.report.formats.html import fill_template
from feitian_sim.report.model import Priority, Report


def format_cell(report: Report, footer: str) -> str:
    """Return the header and the sections of the screen, their diagnostics, and a line of small print."""
    sections = report.select(Priority.SHOWN)
    diagnostics = attach_diagnostics(report, sections)
    return fill_template("cell.html.j2", report=report, sections=sections, diagnostics=diagnostics, footer=footer)
