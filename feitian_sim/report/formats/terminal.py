"""Lays a report out for a terminal. Text is wrapped to the width, but nothing is left out to fit."""

import io
import re
import textwrap
from collections.abc import Mapping, Sequence
from pathlib import Path

from rich.cells import cell_len
from rich.console import Console
from rich.text import Text as RichText

from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity
from feitian_sim.kernel.shell import format_command
from feitian_sim.report.build import attach_diagnostics
from feitian_sim.report.model import Heading, Link, Listing, Mark, Priority, Report, Row, Section, Table, Text

WIDTH = 100
#: The width of the column of labels, such as ``Warning``.
_MARGIN = 10
_INDENT = 2
#: The space between two columns, and the narrower space in a table that would otherwise wrap.
_GAP = 3
_NARROW_GAP = 2
#: A column of text is wrapped to no less than this. Then the table is split.
_MIN_TEXT_WIDTH = 20
#: A line does not break between a number and a short word, such as its unit.
_SPACE_BEFORE_UNIT = re.compile(r"(?<=\d) (?=%|[^\W\d]{1,3}\b)")
#: Nor does it break within what may be pasted into a shell: a command in backticks, or an option with a setting.
_COMMAND = re.compile(r"`feitian [^`]*`|--(?:set|vary) (?:'[^']*'|[^\s=]+=)")
_NO_BREAK_SPACE = "\N{NO-BREAK SPACE}"
#: Stands for the second column of a wide character, such as a Chinese one, since textwrap counts characters.
_FILLER = "\0"
#: Control characters as escapes: text from a results folder must not reach a terminal as commands.
ESCAPES = {code: f"\\u{code:04x}" for code in (*range(0x0A), *range(0x0B, 0x20), *range(0x7F, 0xA0))}
_STYLES: Mapping[Mark | None, str] = frozendict({None: "", Mark.BEST: "green", Mark.FAILING: "red", Mark.DIM: "dim"})
_SEVERITY_STYLES = frozendict({Severity.FAILED: "red", Severity.DEGRADED: "red", Severity.WARNING: "yellow"})


def format_screen(report: Report, *, width: int = WIDTH, everything: bool = False, is_coloured: bool = False) -> str:
    """Return the header, the sections and the diagnostics of a report as lines of at most ``width`` columns.

    ``everything`` adds the details. With ``is_coloured``, escape sequences make headings bold and failures red.
    """
    sections = report.select(Priority.DETAIL if everything else Priority.SHOWN)
    diagnostics = attach_diagnostics(report, sections)
    header = _wrap(f"{report.title}: {report.conditions}", width, style="bold") if report.conditions else []
    paragraphs = [
        [*header, *_wrap(report.question, width)],
        _format_diagnostics(diagnostics.leading, width),
        *_format_sections(sections, width),
        _format_diagnostics(diagnostics.trailing, width),
    ]
    return _join_paragraphs(paragraphs, is_coloured=is_coloured)


def format_summary(report: Report) -> str:
    """Return the summary of a report as plain text."""
    return _join_paragraphs(_format_sections(report.summary, WIDTH), is_coloured=False)


def format_footer(report: Report, directory: str, page: str | None, console: str | None = None) -> str:
    """Return a blank line, the path of the ``page`` or else of the results, and the links.

    The path of the ``console`` replaces the command that would write it. Paths are never wrapped.
    """
    targets = {"Report": page} if page else {"Results": directory}
    targets |= {link.label: _format_link(link, directory) for link in report.links}
    if console:
        targets["Explore"] = console
    return "".join(f"\n{label:<{_MARGIN}}{target}" for label, target in targets.items()).translate(ESCAPES)


def _format_link(link: Link, directory: str) -> str:
    if isinstance(link.target, str):
        return link.target.replace("{directory}", directory)
    return format_command(*(Path(directory) if word == "{directory}" else word for word in link.target))


def _join_paragraphs(paragraphs: Sequence[Sequence[RichText]], *, is_coloured: bool) -> str:
    """Return the lines of the paragraphs that have any, with a blank line between two paragraphs."""
    texts = []
    for lines in filter(None, paragraphs):
        for line in lines:
            line.rstrip()
        text = RichText("\n").join(lines)
        texts.append(_encode_styles(text) if is_coloured else text.plain)
    return "\n\n".join(texts)


def _encode_styles(text: RichText) -> str:
    """Return the text with its styles as escape sequences."""
    segments = text.render(_create_console(WIDTH))
    return "".join(segment.style.render(segment.text) if segment.style else segment.text for segment in segments)


def _create_console(width: int) -> Console:
    # With both dimensions, the console does not depend on the real terminal.
    return Console(file=io.StringIO(), width=width, height=1, color_system=None, force_jupyter=False)


def _format_sections(sections: Sequence[Section], width: int) -> list[list[RichText]]:
    """Return the lines of each paragraph."""
    paragraphs: list[list[RichText]] = [[]]
    for section in sections:
        if not (isinstance(section, Table) and section.is_continuation):
            paragraphs.append([])
        paragraphs[-1] += _format_section(section, width)
    return paragraphs


def _format_diagnostics(diagnostics: Sequence[Diagnostic], width: int) -> list[RichText]:
    lines = []
    for diagnostic in diagnostics:
        own = _wrap(str(diagnostic), width, label=diagnostic.severity.capitalize().ljust(_MARGIN))
        own[0].stylize(_SEVERITY_STYLES.get(diagnostic.severity, ""), end=len(diagnostic.severity))
        lines += own
    return lines


def _format_section(section: Section, width: int) -> list[RichText]:
    title = _wrap(section.title, width, style="bold")
    if isinstance(section, Text):
        return [*title, *_format_sentences(section, width)]
    if isinstance(section, Listing):
        text = textwrap.indent(section.text.translate(ESCAPES), " " * _INDENT)
        return [*title, *map(RichText, text.splitlines())]
    indent = " " * _INDENT if section.title or section.is_indented else ""
    lines: list[RichText] = []
    for columns in _split_columns(section, width - len(indent)):
        if lines:
            lines.append(RichText())
        lines += [RichText(indent) + line for line in _format_columns(section, columns, width - len(indent))]
    return [*title, *lines, *_wrap(section.legend, width, indent)]


def _format_sentences(section: Text, width: int) -> list[RichText]:
    label = f"{section.verdict}  " if section.verdict else " " * _INDENT if section.title else ""
    lines = []
    for sentence in section.sentences:
        lines += _wrap(sentence, width, label)
        label = " " * len(label)
    if lines and section.verdict == "FAILED":
        lines[0].stylize(_STYLES[Mark.FAILING], end=len(section.verdict))
    return lines


def _break_lines(text: str, width: int, first: str, indent: int, *, breaks_words: bool) -> list[str]:
    """Return lines of at most ``width`` columns. The first starts with ``first``, and the others are indented."""
    text = _COMMAND.sub(lambda command: command[0].replace(" ", _NO_BREAK_SPACE), text)
    padded = "".join(_FILLER * (cell_len(character) - 1) + character for character in text)
    # A break within a word may leave the filler of a character on the line before it.
    spare = int(breaks_words and _FILLER in padded and len(padded) > width)
    lines = textwrap.wrap(
        _SPACE_BEFORE_UNIT.sub(_NO_BREAK_SPACE, padded),
        max(width - spare, indent + 1),
        initial_indent=first,
        subsequent_indent=" " * indent,
        break_on_hyphens=False,
        break_long_words=breaks_words,
    )
    return [line.replace(_NO_BREAK_SPACE, " ").replace(_FILLER, "") for line in lines]


def _wrap(text: str, width: int, label: str = "", style: str = "") -> list[RichText]:
    lines = _break_lines(text.translate(ESCAPES), width, label, len(label), breaks_words=False)
    return [RichText.styled(line, style) for line in lines]


def _measure_column(table: Table, column: int) -> tuple[int, int]:
    """Return the width of a column if its header and its text are wrapped, and its width if they are not."""
    header = table.columns[column]
    cells = [str(row.cells[column]).translate(ESCAPES) for row in table.value_rows]
    indent = _INDENT if column == 0 and any(isinstance(row, Heading) for row in table.rows) else 0
    cell_width = max(map(cell_len, cells), default=0) + indent
    word_width = max((cell_len(word) for text in (header, *cells) for word in text.split()), default=0) + indent
    if column == 0 and table.has_whole_labels:
        min_width = max(word_width, min(cell_width, table.max_label_width))
    elif column in table.numeric:
        notes = [row.list_cells()[column].note.translate(ESCAPES) for row in table.value_rows]
        words = [word for note in notes for word in _SPACE_BEFORE_UNIT.sub("_", note).split()]
        min_width = max(word_width, cell_width, max(map(cell_len, words), default=0) + indent)
    else:
        min_width = max(word_width, min(cell_width, _MIN_TEXT_WIDTH))
    return min_width, max(cell_len(header), cell_width, min_width)


def _split_columns(table: Table, width: int) -> list[list[int]]:
    """Return the columns of each part of a table that is too wide. Every part repeats the first column."""
    min_widths = [_measure_column(table, column)[0] for column in range(len(table.columns))]
    parts = [[0]]
    for column in range(1, len(table.columns)):
        used = sum(min_widths[earlier] + _NARROW_GAP for earlier in parts[-1])
        if len(parts[-1]) > 1 and used + min_widths[column] > width:
            parts.append([0])
        parts[-1].append(column)
    return parts


def _fit_widths(table: Table, columns: Sequence[int], width: int, gap: int) -> list[int]:
    """Return the width of each column. The headers of numbers are wrapped before any text, which costs fewer lines."""
    min_widths = {}
    widths = {}
    for column in columns:
        min_widths[column], widths[column] = _measure_column(table, column)
    for _ in range(sum(widths.values()) + gap * (len(columns) - 1) - width):
        if shrinkable := [column for column in columns if widths[column] > min_widths[column]]:
            widths[max(shrinkable, key=lambda column: (column in table.numeric, widths[column]))] -= 1
        else:
            widths[max(columns, key=widths.__getitem__)] -= 1
    return list(widths.values())


def _format_columns(table: Table, columns: Sequence[int], width: int) -> list[RichText]:
    """Return the lines of some columns of a table. A heading may be wider than the first column."""
    unwrapped_width = sum(_measure_column(table, column)[1] + _GAP for column in columns) - _GAP
    gap = _GAP if unwrapped_width <= width else _NARROW_GAP
    widths = dict(zip(columns, _fit_widths(table, columns, width, gap), strict=True))
    lines = []
    if any(table.columns):
        header = [RichText.styled(text.translate(ESCAPES), "bold") for text in table.columns]
        lines += _format_row(table, header, widths, gap=gap, indent=0, is_header=True)
    indent = 0
    for row in table.rows:
        if isinstance(row, Heading):
            lines += _wrap(row.text, width, style="bold")
            indent = _INDENT
        else:
            lines += _format_row(table, _style_cells(row, widths), widths, gap=gap, indent=indent, is_header=False)
    return lines


def _wrap_label(label: RichText, width: int) -> list[RichText]:
    """Return the lines of a label. Further lines are indented, so that they do not look like rows without values."""
    lines = _break_lines(label.plain, width, "", _INDENT, breaks_words=True)
    return [label] if len(lines) <= 1 else [RichText(line) for line in lines]


def _style_cells(row: Row, widths: Mapping[int, int]) -> list[RichText]:
    """Return the cells in the colours of their marks, with notes on further lines. ``widths`` selects the columns."""
    cells = row.list_cells()
    styled = [RichText.styled(str(cell).translate(ESCAPES), _STYLES[cell.mark]) for cell in cells]
    for column, width in widths.items():
        if cells[column].note:
            styled[column] = RichText("\n").join([styled[column], *_wrap(cells[column].note, width, style="dim")])
    return styled


def _format_row(
    table: Table, cells: Sequence[RichText], widths: Mapping[int, int], *, gap: int, indent: int, is_header: bool
) -> list[RichText]:
    """Return the lines of one row. ``widths`` selects the columns. A wrapped header is aligned at the bottom."""
    console = _create_console(WIDTH)
    wrapped: dict[int, list[RichText]] = {}
    for column, column_width in widths.items():
        room = column_width if column else max(1, column_width - indent)
        wrapped[column] = list(cells[column].wrap(console, room, overflow="fold"))
        if column == 0 and table.has_whole_labels and not is_header:
            wrapped[column] = _wrap_label(cells[column], room)
    height = max(map(len, wrapped.values()))
    lines = [RichText() for _ in range(height)]
    for column, parts in wrapped.items():
        blanks = [RichText() for _ in range(height - len(parts))]
        for line, part in zip(lines, [*blanks, *parts] if is_header else [*parts, *blanks], strict=True):
            part.rstrip()
            part.align("right" if column in table.numeric else "left", widths[column] - (0 if column else indent))
            line.append(" " * (gap if column else indent))
            line.append(part)
    return lines
