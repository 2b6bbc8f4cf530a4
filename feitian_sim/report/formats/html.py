"""Builds the HTML report of a result: one self-contained file that opens offline and can be printed.

Figures are the same SVG as in ``figures/``, inlined with unique ids. The page loads no external resource. All its content
comes from the results folder, so the page and the tables cannot differ.
"""

from __future__ import annotations

import re
from html import escape
from typing import TYPE_CHECKING, Any

from jinja2 import Environment, PackageLoader, StrictUndefined
from markupsafe import Markup

from feitian_sim.report.build import attach_diagnostics
from feitian_sim.report.model import Priority, Report, Text

if TYPE_CHECKING:
    from feitian_sim.report.figures.drawing.builder import Drawing
    from feitian_sim.report.figures.drawing.gallery import Gallery

PAGE_FILE = "report.html"
#: A figure that is wider than this, in inches, has a row of the page to itself.
_WIDE_IN = 5.25
#: These stand beside the tables, or below them if the first is wide.
_MAIN_FIGURES = 2


def format_page(report: Report, gallery: Gallery) -> str:
    """Return the content of report.html, which starts with the answer and the main figure."""
    sections = report.select(Priority.APPENDIX)
    answer_texts = [section for section in report.summary if isinstance(section, Text)]
    figures = [_describe_figure(drawing) for drawing in gallery.drawings]
    return fill_template(
        "page.html.j2",
        report=report,
        diagnostics=attach_diagnostics(report, sections),
        answer_texts=answer_texts,
        main_figures=figures[:_MAIN_FIGURES],
        open_sections=[section for section in report.select(Priority.SHOWN) if section not in answer_texts],
        figures=figures[_MAIN_FIGURES:],
        omitted=gallery.omitted,
        folded_sections=[section for section in sections if section.priority >= Priority.DETAIL],
    )


def fill_template(template: str, **values: Any) -> str:
    """Fill a template of this package with the values, which are escaped."""
    environment = Environment(
        loader=PackageLoader("feitian_sim.report.formats", "templates"),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    return environment.get_template(template).render(**values)


def inline_svg(drawing: Drawing) -> str:
    """The figure's SVG as an element of a page: no prolog, no namespaces, and ids that only this figure uses."""
    text = drawing.image("svg").decode("utf-8")
    text = text[text.index("<svg") :]
    text = re.sub(r"<metadata>.*?</metadata>", "", text, flags=re.DOTALL)
    text = re.sub(r'\sxmlns(:\w+)?="[^"]*"', "", text)
    text = text.replace("xlink:href", "href")
    prefix = re.sub(r"[^\w.-]", "_", drawing.name) + "-"
    text = re.sub(r'\bid="([^"]+)"', rf'id="{prefix}\1"', text)
    text = re.sub(r'href="#([^"]+)"', rf'href="#{prefix}\1"', text)
    text = re.sub(r"url\(#([^)]+)\)", rf"url(#{prefix}\1)", text)
    return text.replace("<svg", f'<svg role="img" aria-label="{escape(drawing.title)}"', 1)


def _describe_figure(drawing: Drawing) -> dict[str, Any]:
    # matplotlib draws the SVG and escapes every text in it, so it is safe in the page.
    svg = Markup(inline_svg(drawing))
    is_wide = drawing.get_figwidth() > _WIDE_IN
    return {"name": drawing.name, "title": drawing.title, "caption": drawing.caption, "svg": svg, "is_wide": is_wide}
