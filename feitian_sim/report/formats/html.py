"""Builds the HTML report of a result: one self-contained file that opens offline and can be printed.

Figures over time are interactive; the others are the SVG of ``figures/``, inlined with unique ids. The page loads no
external resource. All its content comes from the results folder, so the page and the tables cannot differ.
"""

import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, replace
from html import escape
from itertools import groupby
from math import ceil
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from jinja2 import Environment, PackageLoader, StrictUndefined
from markupsafe import Markup

from feitian_sim.experiments.results.ownership import CONSOLE_FILE
from feitian_sim.report.build import attach_diagnostics
from feitian_sim.report.formats.figure_files import pack_figure_files
from feitian_sim.report.formats.rack_grid import lay_out_racks
from feitian_sim.report.formats.time_plots import format_time_plot, format_time_plot_assets
from feitian_sim.report.model import Heading, Priority, Report, Row, Section, Table, Text

if TYPE_CHECKING:
    from feitian_sim.report.figures.drawing.builder import Drawing
    from feitian_sim.report.figures.drawing.gallery import Gallery

PAGE_FILE = "report.html"
#: The scale of every image, so that all have one size of text: 6.8 pt become 10.4 px.
_PIXELS_PER_INCH = 110
#: The width of a leading image, which then fills 60 % of a page of 1,400 px.
_LEAD_WIDTH_IN = 7.0
_LEAD_MIN_HEIGHT_IN = 3.2
#: More rows make the cards beside a single figure taller than the figure, so the next card goes below the figure.
_MAX_ROWS_BESIDE_FIGURE = 10
_MAX_TILES_PER_ROW = 7
#: The characters of values that fit beside the labels of a table, in a window of 1,000 px.
_MAX_VALUE_CHARACTERS = 90
_COLUMN_GAP_CHARACTERS = 3
#: The printable height of Letter, which is less than that of A4, and that of a cover's header, tiles and figure.
_SHEET_PX = 960
_COVER_FIXED_PX = 520
_PRINTED_LINE_PX = 16
#: In a printed line of text, and in a line of the note of a cell.
_PRINTED_CHARACTERS = 100
_NOTE_CHARACTERS = 14
#: A cell may break such a word anywhere.
_LONG_WORD = re.compile(r"\S{20}")


@dataclass(frozen=True, slots=True, kw_only=True)
class _Figure:
    name: str
    title: str
    caption: str
    element: Markup
    #: The width of an image; None for an interactive plot, which fills its card.
    width_px: int | None


def format_page(report: Report, gallery: Gallery, *, has_console: bool = False) -> str:
    """Return the content of report.html. With ``has_console`` it links to the console in the same folder."""
    shown = list_unabridged(report)
    answers = [section for section in shown if isinstance(section, Text) and section.is_summary]
    replaced_by_tiles = report.summary if report.tiles else []
    cards = _group_into_cards([section for section in shown if section not in (*answers, *replaced_by_tiles)])
    side_cards = [card for card in cards if report.lead_figure_count and _is_beside_figure(card[0])]
    other_cards = [card for card in cards if card not in side_cards]
    side_rows = sum(len(section.rows) for card in side_cards for section in card if isinstance(section, Table))
    lead_card_count = 1 if report.lead_figure_count == 1 and side_rows > _MAX_ROWS_BESIDE_FIGURE else 0
    drawings = [drawing for drawing in gallery.drawings if drawing.name not in gallery.repeated]
    repeated = {name: f"its panels are in {other}; see figures/{name}.svg" for name, other in gallery.repeated.items()}
    # Before a leading image is widened, so that these are the files of the folder.
    packed_files = pack_figure_files(drawings)
    lead_figures = [_describe_figure(each, is_lead=True) for each in drawings[: report.lead_figure_count]]
    figures = {each.name: _describe_figure(each) for each in drawings[report.lead_figure_count :]}
    folded_figures = {
        title: [figures.pop(name) for name in names if name in figures] for title, names in report.group_figures().items()
    }
    sections = report.select(Priority.APPENDIX)
    cluster = report.read_cluster() if report.read_cluster else None
    has_time_plots = any(drawing.time_plot for drawing in gallery.drawings)
    return fill_template(
        "page.html.j2",
        report=report,
        cover_zoom=_choose_cover_zoom(answers, side_cards),
        diagnostics=attach_diagnostics(report, sections),
        answers=answers,
        tile_groups=[list(tiles) for _, tiles in groupby(report.tiles, key=attrgetter("group"))],
        tiles_per_row=_count_tiles_per_row(len(report.tiles)),
        has_many_tiles=len(report.tiles) > 2 * _MAX_TILES_PER_ROW,
        lead_figures=lead_figures,
        grid=lay_out_racks(cluster) if cluster else None,
        console_file=CONSOLE_FILE if has_console else "",
        side_cards=side_cards,
        lead_cards=other_cards[:lead_card_count],
        cards=other_cards[lead_card_count:],
        open_figures=list(figures.values()),
        folded_figures={title: members for title, members in folded_figures.items() if members},
        packed_files=packed_files,
        omitted=repeated | gallery.omitted,
        folded_sections=[each for each in sections if each.priority >= Priority.DETAIL and each not in shown],
        time_plot_assets=format_time_plot_assets() if has_time_plots else "",
    )


def list_unabridged(report: Report) -> list[Section]:
    """Return the sections of the screen, with the whole table in place of each abridged one."""
    return [
        section.unabridged if isinstance(section, Table) and section.unabridged else section
        for section in report.select(Priority.SHOWN)
    ]


def split_columns(table: Table) -> list[Table]:
    """Return a table of variants or designs in blocks that fit a page, each with the labels. Others stay whole."""
    if not table.has_whole_labels or list(table.numeric) != list(range(1, len(table.columns))):
        return [table]
    blocks = [[0]]
    used_characters = 0
    for index in table.numeric:
        texts = [*table.columns[index].split(), *(str(row.cells[index]) for row in table.value_rows)]
        characters = max(map(len, texts), default=0) + _COLUMN_GAP_CHARACTERS
        if used_characters and used_characters + characters > _MAX_VALUE_CHARACTERS:
            blocks.append([0])
            used_characters = 0
        blocks[-1].append(index)
        used_characters += characters
    return [_select_columns(table, indices) for indices in blocks]


def fill_template(template: str, **values: Any) -> str:
    """Fill a template of this package with the values, which are escaped."""
    environment = Environment(
        loader=PackageLoader("feitian_sim.report.formats", "templates"),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters["split_columns"] = split_columns
    environment.filters["mark_code"] = _mark_code
    environment.tests["long_word"] = _LONG_WORD.search
    return environment.get_template(template).render(**values)


def inline_svg(drawing: Drawing) -> str:
    """The figure's SVG as an element of a page: no prolog, no namespaces, and ids that only this figure uses."""
    text = drawing.render_image("svg").decode("utf-8")
    text = text[text.index("<svg") :]
    text = re.sub(r"<metadata>.*?</metadata>", "", text, flags=re.DOTALL)
    text = re.sub(r'\sxmlns(:\w+)?="[^"]*"', "", text)
    text = text.replace("xlink:href", "href")
    prefix = re.sub(r"[^\w.-]", "_", drawing.name) + "-"
    text = re.sub(r'\bid="([^"]+)"', rf'id="{prefix}\1"', text)
    text = re.sub(r'href="#([^"]+)"', rf'href="#{prefix}\1"', text)
    text = re.sub(r"url\(#([^)]+)\)", rf"url(#{prefix}\1)", text)
    return text.replace("<svg", f'<svg role="img" aria-label="{escape(drawing.title)}"', 1)


def _mark_code(text: str) -> Markup:
    """Escape a text, and set what it has between backticks as code: a shell would execute copied backticks."""
    return Markup(re.sub(r"`([^`]+)`", r"<code>\1</code>", str(Markup.escape(text))))


def _select_columns(table: Table, indices: Sequence[int]) -> Table:
    rows = [
        replace(row, cells=[row.cells[index] for index in indices]) if isinstance(row, Row) else row for row in table.rows
    ]
    return replace(table, columns=[table.columns[index] for index in indices], rows=rows, numeric=range(1, len(indices)))


def _group_into_cards(sections: Sequence[Section]) -> list[list[Section]]:
    """Return the sections of each card. Text without a title and a continued table join the section before them."""
    cards: list[list[Section]] = []
    for section in sections:
        is_continuation = section.is_continuation if isinstance(section, Table) else not section.title
        if cards and is_continuation:
            cards[-1].append(section)
        else:
            cards.append([section])
    return cards


def _choose_cover_zoom(answers: Sequence[Text], cards: Sequence[Sequence[Section]]) -> float:
    """Return the scale at which the opening of a page fits on one printed sheet, by an estimate of its lines."""
    tables = [section for card in cards for section in card if isinstance(section, Table)]
    texts = [*(sentence for answer in answers for sentence in answer.sentences), *(table.legend for table in tables)]
    rows = [row for table in tables for block in split_columns(table) for row in (Heading(""), *block.rows)]
    notes = [max(len(cell.note) for cell in row.list_cells()) for row in rows if isinstance(row, Row)]
    line_count = len(rows) + sum(ceil(len(text) / _PRINTED_CHARACTERS) for text in texts)
    line_count += sum(ceil(length / _NOTE_CHARACTERS) for length in notes)
    return round(min(1.0, _SHEET_PX / (_COVER_FIXED_PX + _PRINTED_LINE_PX * line_count)), 2)


def _count_tiles_per_row(tile_count: int) -> int:
    """Return the length of the rows if all are about equally full."""
    row_count = max(1, ceil(tile_count / _MAX_TILES_PER_ROW))
    return ceil(tile_count / row_count)


def _is_beside_figure(section: Section) -> bool:
    return isinstance(section, Table) and (section.is_summary or section.is_beside_figure)


@contextmanager
def _widen(drawing: Drawing) -> Iterator[None]:
    """Give a drawing the size of a leading image for a while. Its text keeps its size."""
    width_in, height_in = drawing.get_size_inches()
    drawing.set_size_inches(_LEAD_WIDTH_IN, max(height_in, _LEAD_MIN_HEIGHT_IN))
    try:
        yield
    finally:
        drawing.set_size_inches(width_in, height_in)


def _describe_figure(drawing: Drawing, *, is_lead: bool = False) -> _Figure:
    if drawing.time_plot:
        element = format_time_plot(drawing)
        width_px = None
    else:
        with _widen(drawing) if is_lead and drawing.get_figwidth() < _LEAD_WIDTH_IN else nullcontext():
            # matplotlib draws the SVG and escapes every text in it, so it is safe in the page.
            element = Markup(inline_svg(drawing))
            width_px = round(drawing.get_figwidth() * _PIXELS_PER_INCH)
    return _Figure(name=drawing.name, title=drawing.title, caption=drawing.caption, element=element, width_px=width_px)
