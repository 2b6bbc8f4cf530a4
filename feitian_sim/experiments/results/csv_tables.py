"""Writes and loads the CSV tables of results, so that text stays text and numbers keep every digit.

A spreadsheet computes a cell that starts with ``=``, ``+``, ``-`` or ``@``, also in quotes. Such a text is written with
an apostrophe before it, and the loader removes that again. A negative number is written as it is.
"""

import csv
import math
import re
from collections.abc import Iterable, Iterator, Sequence
from io import StringIO
from itertools import chain
from typing import TextIO

lazy import pandas as pd

from feitian_sim.scenario.source.fragments import CONDITION, VARIANT

#: The fixed columns of overview.csv: those before the variants, and the one after them.
OVERVIEW_KEYS, OVERVIEW_NOTE = ("section", "metric", "label", "unit"), "note"

#: The columns that are text, whatever their cells look like.
_TEXT_COLUMNS = frozenset({
    VARIANT, CONDITION, "design", "load", "in_force", "lower_bounds", "metric", "unit", "method", "left_out", "outcome",
    "reason", "qualifier", "panel", "series", "x_unit", "y_unit",
})  # fmt: skip
#: The columns of measured values, in which ``nan`` is a number. On an axis it is a word.
_MEASURED_COLUMNS = frozenset({
    "value", "low", "high", "difference", "difference_low", "difference_high", "effective_samples", "answers_per_s",
    "p50_s", "p99_s", "max_s",
})  # fmt: skip

_UNSIGNED = r"(?:(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][+-]?[0-9]+)?|inf)"
_NUMBER = re.compile(rf"[+-]?{_UNSIGNED}")
_NEGATIVE_NUMBER = re.compile(rf"-{_UNSIGNED}")
_INTEGER = re.compile(r"[+-]?[0-9]+")
_BOOLEANS = {"true": True, "false": False}
# A text that looks escaped is escaped once more, which makes it reversible. Some spreadsheets drop leading spaces, and
# some accept the full-width signs.
_FORMULA = re.compile(r"'*(?:[\t\r\n]| *[=+\-@\uff1d\uff0b\uff0d\uff20])")
_FIELD = re.compile(r'"(?P<quoted>(?:[^"]++|"")*+)"|[^,\r\n]+')


def escape_cell(text: str) -> str:
    """Return the text with a leading apostrophe if a spreadsheet would compute it. A negative number gets none."""
    return f"'{text}" if _FORMULA.match(text) and not _NEGATIVE_NUMBER.fullmatch(text) else text


def escape_table(text: str) -> str:
    """Return a CSV text with :func:`escape_cell` applied to every cell, and otherwise unchanged."""
    return _FIELD.sub(
        lambda field: escape_cell(field[0]) if field["quoted"] is None else f'"{escape_cell(field["quoted"])}"', text
    )


def write_rows(file: TextIO, columns: Sequence[str], rows: Iterable[Iterable[object]]) -> None:
    """Write the header and the rows. None and NaN are empty cells. ``file`` must not translate line ends."""
    csv.writer(file, lineterminator="\n").writerows(map(_format_cell, row) for row in chain([columns], rows))


def read_rows(lines: Iterable[str]) -> Iterator[list[str]]:
    """Yield the header and the rows as text, without the escapes. Raises csv.Error for a very long cell."""
    return ([_unescape_cell(cell) for cell in row] for row in csv.reader(lines))


def load_table(text: str, *, empty_text: str | None = None) -> pd.DataFrame:
    """Return the table in a CSV text.

    Names, units and remarks are text. Any other column, such as an axis, has numbers or booleans if all its cells are
    such, and otherwise text. An empty cell is NaN, or ``empty_text`` in a column of text.
    """
    names, columns = _split_columns(text)
    typed = [
        _parse_texts(cells, empty_text) if name in _TEXT_COLUMNS else _parse_values(cells, name, empty_text)
        for name, cells in zip(names, columns, strict=True)
    ]
    return _join_columns(names, typed)


def load_overview(text: str) -> pd.DataFrame:
    """Return the table in the text of overview.csv, indexed by section and metric. An empty text is ``""``.

    A variant can have the name of a fixed column, so these are found by position. The variant keeps its name, and the
    fixed column gets a trailing underscore.
    """
    names, columns = _split_columns(text)
    first = 0
    for key in OVERVIEW_KEYS:
        first += names[first : first + 1] == [key]
    variants = range(first, len(names) - (names[-1] == OVERVIEW_NOTE))
    typed = [
        _parse_values(cells, "value", "") if position in variants else _parse_texts(cells, "")
        for position, cells in enumerate(columns)
    ]
    index_names = [name for name in names[:first] if name in OVERVIEW_KEYS[:2]]
    count = len(index_names)
    for position in range(count, len(names)):
        while position not in variants and names[position] in names[variants.start : variants.stop]:
            names[position] += "_"
    table = _join_columns(names[count:], typed[count:])
    return table.set_index(typed[:count]).rename_axis(index_names) if count else table


def _format_cell(cell: object) -> object:
    if isinstance(cell, str):
        return escape_cell(cell)
    if isinstance(cell, float):
        # A subclass, such as AtLeast, can have another text.
        return None if math.isnan(cell) else float(cell)
    return cell


def _unescape_cell(cell: str) -> str:
    return cell[1:] if cell.startswith("'") and _FORMULA.match(cell) else cell


def _split_columns(text: str) -> tuple[list[str], list[list[str]]]:
    """Return the names of the columns, and the cells of each, without the escapes."""
    # The header is read as a row, since pandas would rename columns that have the same name.
    table = pd.read_csv(StringIO(text), header=None, dtype=object, na_filter=False)
    columns = [[_unescape_cell(cell) for cell in cells.tolist()] for _, cells in table.items()]
    return [cells[0] for cells in columns], [cells[1:] for cells in columns]


def _join_columns(names: list[str], columns: list[pd.Series]) -> pd.DataFrame:
    return pd.DataFrame(dict(enumerate(columns))).set_axis(names, axis="columns")


def _parse_texts(cells: list[str], empty_text: str | None) -> pd.Series:
    return pd.Series([cell or empty_text for cell in cells], dtype="str")


def _parse_values(cells: list[str], name: str, empty_text: str | None) -> pd.Series:
    """Return the cells of the column ``name`` as numbers or booleans if they all are such, and otherwise as text."""
    distinct = set(cells)
    if distinct and all(map(_INTEGER.fullmatch, distinct)):
        return pd.Series([int(cell) for cell in cells])
    distinct -= {"", "nan"} if name in _MEASURED_COLUMNS else {""}
    if all(map(_NUMBER.fullmatch, distinct)):
        return pd.Series([float(cell or "nan") for cell in cells], dtype=float)
    if all(cell.lower() in _BOOLEANS for cell in distinct):
        return pd.Series([_BOOLEANS.get(cell.lower(), math.nan) for cell in cells])
    return _parse_texts(cells, empty_text)
