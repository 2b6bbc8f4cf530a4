"""Renders a report as a fragment of HTML, with its own style for tables and the notebook's font and colours."""

from feitian_sim.report.build import attach_diagnostics
from feitian_sim.report.formats.html import fill_template, list_unabridged
from feitian_sim.report.model import Report


def format_cell(report: Report, footer: str) -> str:
    """Return the header and the sections of the screen, their diagnostics, and a line of small print."""
    sections = list_unabridged(report)
    diagnostics = attach_diagnostics(report, sections)
    return fill_template("cell.html.j2", report=report, sections=sections, diagnostics=diagnostics, footer=footer)
