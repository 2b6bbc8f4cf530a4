"""Lays a report out for a terminal. This is the only renderer that wraps and shortens."""

from __future__ import annotations

import io
import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from rich.cells import cell_len
from rich.console import Console
from rich.padding import Padding
from rich.table import Table as RichTable
from rich.text import Text as RichText

from feitian_sim.kernel.measures.diagnostic import Diagnostic
from feitian_sim.kernel.number_format import counted
from feitian_sim.report.build import attach_diagnostics
from feitian_sim.report.model import Listing, Priority, Report, Section, Table, Text

#: The size of the screen, with its blank lines and its footer.
MAX_LINES = 35
WIDTH = 100
#: The footer has a blank line and the path of the results, before the links of the report.
_FOOTER_LINES = 2
#: The width of the column of labels, such as ``Warning``.
_MARGIN = 10
_INDENT = 2
_GAP = 3
#: A column of text is wrapped to no less than this. Then the table is split.
_MIN_TEXT_WIDTH = 20
#: Labels that are kept whole are still wrapped beyond this.
_MAX_LABEL_WIDTH = 44
_MIN_ROWS = 4
#: Before the answer and after the sections, each, before optional sections are dropped.
_MAX_DIAGNOSTICS = 3
#: A line does not break between a number and a short word, such as its unit.
_SPACE_BEFORE_UNIT = re.compile(r"(?<=\d) (?=%|[^\W\d]{1,3}\b)")
_NO_BREAK_SPACE = "\N{NO-BREAK SPACE}"
#: Control characters as escapes: text from a results folder must not reach a terminal as commands.
ESCAPES = {code: f"\\u{code:04x}" for code in (*range(0x0A), *range(0x0B, 0x20), *range(0x7F, 0xA0))}


@dataclass(frozen=True, slots=True)
class _Selection:
    """What a screen shows. None is no limit."""

    sections: Sequence[Section]
    max_rows: int | None = None
    max_diagnostics: int | None = None


def format_screen(report: Report, *, width: int = WIDTH, everything: bool = False, used_lines: int = 0) -> str:
    """Return the report as text that fits on a screen with its footer, or else with ``everything`` but the appendix.

    The answer is never shortened, so a very long one makes the text longer than a screen.
    ``used_lines`` of the screen hold other output.
    """
    if everything:
        return "\n".join(_format_selection(report, _Selection(report.select(Priority.DETAIL)), width))
    for selection in _list_selections(report):
        lines = _format_selection(report, selection, width)
        if used_lines + len(lines) + _FOOTER_LINES + len(report.links) <= MAX_LINES:
            return "\n".join(lines)
    # The answer alone exceeds the screen, so hiding warnings gains nothing.
    return "\n".join(_format_selection(report, replace(selection, max_diagnostics=_MAX_DIAGNOSTICS), width))


def format_footer(report: Report, directory: str, page: str | None) -> str:
    """Return a blank line, the path of the ``page`` or else of the results, and the links. Paths are never wrapped."""
    targets = {"Report": page} if page else {"Results": directory}
    targets |= {link.label: link.target.replace("{directory}", directory) for link in report.links}
    return "".join(f"\n{label:<{_MARGIN}}{target}" for label, target in targets.items()).translate(ESCAPES)


def _list_selections(report: Report) -> Iterator[_Selection]:
    """Yield shorter and shorter selections."""
    sections = report.select(Priority.OPTIONAL)
    longest = max((len(section.rows) for section in sections if isinstance(section, Table)), default=0)
    yield _Selection(sections, max_rows=MAX_LINES)
    selection = _Selection(sections, max_rows=MAX_LINES, max_diagnostics=_MAX_DIAGNOSTICS)
    yield selection
    for dropped in reversed(sections):
        if dropped.priority is Priority.OPTIONAL:
            selection = replace(selection, sections=[kept for kept in selection.sections if kept is not dropped])
            yield selection
    for max_rows in reversed(range(_MIN_ROWS, min(longest, MAX_LINES))):
        selection = replace(selection, max_rows=max_rows)
        yield selection
    for max_diagnostics in reversed(range(1, _MAX_DIAGNOSTICS)):
        selection = replace(selection, max_diagnostics=max_diagnostics)
        yield selection
    for dropped in reversed([section for section in sections if section.priority is Priority.MAIN][1:]):
        if not (isinstance(dropped, Table) and dropped.is_whole):
            selection = replace(selection, sections=[kept for kept in selection.sections if kept is not dropped])
            yield selection


def _format_selection(report: Report, selection: _Selection, width: int) -> list[str]:
    sections = [_shorten(section, selection.max_rows) for section in selection.sections]
    diagnostics = attach_diagnostics(report, sections)
    is_partial = len(sections) < len(report.select(Priority.MAIN))
    paragraphs = [
        _wrap(report.question, width),
        _format_diagnostics(diagnostics.leading, selection.max_diagnostics, width),
        *_format_sections(sections, width),
        ["More results with --all."] if is_partial else [],
        _format_diagnostics(diagnostics.trailing, selection.max_diagnostics, width),
    ]
    return [line.rstrip() for paragraph in paragraphs if paragraph for line in ("", *paragraph)][1:]


def _format_sections(sections: Sequence[Section], width: int) -> list[list[str]]:
    """Return the lines of each paragraph."""
    paragraphs: list[list[str]] = [[]]
    for section in sections:
        if not (isinstance(section, Table) and section.is_continuation):
            paragraphs.append([])
        paragraphs[-1] += _format_section(section, width)
    return paragraphs


def _shorten(section: Section, max_rows: int | None) -> Section:
    if not isinstance(section, Table) or section.priority is Priority.ANSWER or section.is_whole:
        return section
    if max_rows is None or len(section.rows) <= max_rows + 1:
        return section
    rows = section.rows[: max_rows - section.is_heading(section.rows[max_rows - 1])]
    more = f"{counted(len(section.rows) - len(rows), 'more row')} with --all."
    return replace(section, rows=rows, legend=f"{more} {section.legend}")


def _format_diagnostics(diagnostics: Sequence[Diagnostic], max_count: int | None, width: int) -> list[str]:
    shown = diagnostics[:max_count]
    lines = []
    for diagnostic in shown:
        lines += _wrap(str(diagnostic), width, label=diagnostic.severity.capitalize().ljust(_MARGIN))
    if len(shown) < len(diagnostics):
        lines.append(f"{'':<{_MARGIN}}{len(diagnostics) - len(shown)} more with --all.")
    return lines


def _format_section(section: Section, width: int) -> list[str]:
    if isinstance(section, Text):
        label = f"{section.verdict}  " if section.verdict else ""
        lines = _wrap(section.title, width) if section.priority is Priority.DETAIL else []
        for sentence in section.sentences:
            lines += _wrap(sentence, width, label)
            label = " " * len(label)
        return lines
    if isinstance(section, Listing):
        text = textwrap.indent(section.text.translate(ESCAPES), " " * _INDENT)
        return [*_wrap(section.title, width), *text.splitlines()]
    indent = " " * _INDENT if section.title or section.is_indented else ""
    parts = [_format_columns(section, part, width - len(indent)) for part in _split_columns(section, width - len(indent))]
    lines = [indent + line for part in parts for line in ("", *part)][1:]
    return [*_wrap(section.title, width), *lines, *_wrap(section.legend, width, indent)]


def _wrap(text: str, width: int, label: str = "") -> list[str]:
    lines = textwrap.wrap(
        _SPACE_BEFORE_UNIT.sub(_NO_BREAK_SPACE, text.translate(ESCAPES)),
        width,
        initial_indent=label,
        subsequent_indent=" " * len(label),
        break_on_hyphens=False,
        break_long_words=False,
    )
    return [line.replace(_NO_BREAK_SPACE, " ") for line in lines]


def _measure_column(table: Table, column: int) -> tuple[int, int]:
    """Return the width of a column if its header and its text are wrapped, and its width if they are not."""
    header = table.columns[column]
    cells = [row.cells[column] for row in table.rows if column < len(row.cells)]
    indent = _INDENT if column == 0 and any(map(table.is_heading, table.rows)) else 0
    cell_width = max(map(cell_len, cells), default=0) + indent
    word_width = max((cell_len(word) for text in (header, *cells) for word in text.split()), default=0) + indent
    if column == 0 and table.has_whole_labels:
        min_width = max(word_width, min(cell_width, _MAX_LABEL_WIDTH))
    else:
        min_width = max(word_width, cell_width if column in table.numeric else min(cell_width, _MIN_TEXT_WIDTH))
    return min_width, max(cell_len(header), cell_width, min_width)


def _split_columns(table: Table, width: int) -> list[list[int]]:
    """Return the columns of each part of a table that is too wide. Every part repeats the first column."""
    min_widths = [_measure_column(table, column)[0] for column in range(len(table.columns))]
    parts = [[0]]
    for column in range(1, len(table.columns)):
        used = sum(min_widths[earlier] + _GAP for earlier in parts[-1])
        if len(parts[-1]) > 1 and used + min_widths[column] > width:
            parts.append([0])
        parts[-1].append(column)
    return parts


def _fit_widths(table: Table, columns: Sequence[int], width: int) -> list[int]:
    """Return the width of each column. The headers of numbers are wrapped before any text, which costs fewer lines."""
    min_widths = {}
    widths = {}
    for column in columns:
        min_widths[column], widths[column] = _measure_column(table, column)
    for _ in range(sum(widths.values()) + _GAP * (len(columns) - 1) - width):
        if shrinkable := [column for column in columns if widths[column] > min_widths[column]]:
            widths[max(shrinkable, key=lambda column: (column in table.numeric, widths[column]))] -= 1
        else:
            widths[max(columns, key=widths.__getitem__)] -= 1
    return list(widths.values())


def _format_columns(table: Table, columns: Sequence[int], width: int) -> list[str]:
    grid = RichTable(box=None, padding=0, show_header=any(table.columns))
    for column, column_width in zip(columns, _fit_widths(table, columns, width), strict=True):
        gap = _GAP if column else 0
        grid.add_column(
            _create_cell(table.columns[column], gap),
            justify="right" if column in table.numeric else "left",
            overflow="fold",
            width=gap + column_width,
        )
    indent = 0
    for row in table.rows:
        if table.is_heading(row):
            grid.add_row(_create_cell(row.cells[0], 0))
            indent = _INDENT
        else:
            grid.add_row(*(_create_cell(row.cells[column], _GAP if column else indent) for column in columns))
    output = io.StringIO()
    Console(file=output, width=width, height=MAX_LINES, color_system=None, force_jupyter=False).print(grid)
    return output.getvalue().splitlines()


def _create_cell(text: str, indent: int) -> Padding:
    return Padding(RichText(text.translate(ESCAPES)), (0, 0, 0, indent))
