"""Reader of text traces, plain or gzipped, row by row with line numbers; errors name file and line."""

from __future__ import annotations

import csv
import gzip
import zlib
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.kernel.settings.data_files import check_columns, open_text
from feitian_sim.workloads.traces.account import BadRowError, TraceAccount

_LARGEST = 1 << 62


@dataclass(slots=True)
class _Lines:
    """Iterates over a file's lines, tracking the line number and whether the line ended with a newline."""

    path: Path
    account: TraceAccount
    number: int = 0
    whole: bool = True

    def __iter__(self) -> Iterator[str]:
        with closing(open_text(self.path)) as text:
            try:
                for line in text:
                    self.number += 1
                    self.whole = line.endswith("\n")
                    yield line
            except UnicodeDecodeError:
                raise ScenarioError(f"{self.path}:{self.number + 1}: not UTF-8: save the file as UTF-8") from None
            except (gzip.BadGzipFile, EOFError, zlib.error, OSError) as error:
                # The lines before the damage are good; the damaged line is lost.
                what = f"the file is cut or damaged here and cannot be read to its end ({error})"
                self.account.record_bad_row(self.path, self.number + 1, what)


def read_table_rows(
    path: Path,
    account: TraceAccount,
    columns: tuple[str, ...],
    *,
    delimiter: str = ",",
    optional: tuple[str, ...] = (),
    unread: tuple[str, ...] = (),
) -> Iterator[tuple[int, list[str]]]:
    """Yield each row's line number and cells, with the cells in the order of ``columns``.

    The first row is a header if it contains any column name, and may then list the columns in any order. Without a header
    they must be in the given order. ``optional`` columns come last and may be missing. ``unread`` columns must be present
    in files without a header; a header may omit them, and their cells are then empty. Raises ScenarioError if the file
    has no rows.
    """
    lines = _Lines(path, account)
    #: Position of each column in the header; None for an optional or unread one that is missing.
    order: list[int | None] | None = None
    minimum, maximum = len(columns), len(columns) + len(optional)
    empty = True
    for cells in _read_cells(lines, delimiter):
        if not cells:
            continue
        if empty and order is None and not {cell.strip() for cell in cells}.isdisjoint(columns):
            header = [cell.strip() for cell in cells]
            check_columns(path, lines.number, header, (name for name in columns if name not in unread))
            order = [header.index(name) if name in header else None for name in (*columns, *optional)]
            minimum, maximum = len(header) - sum(name in header for name in optional), len(header)
            continue
        empty = False
        if not minimum <= len(cells) <= maximum:
            what = f"{len(cells)} cells found, {minimum} needed ({', '.join(columns if order is None else header)})"
            account.record_bad_row(
                path, lines.number, what if lines.whole else f"the file ends in the middle of this line: {what}"
            )
            continue
        if not lines.whole:
            account.note("last line without an end")
        if order is not None:
            cells = ["" if at is None or at >= len(cells) else cells[at] for at in order]
        yield lines.number, cells
    account.close()
    if empty:
        raise ScenarioError(f"{path}:{max(1, lines.number)}: the trace is empty: rows are needed ({', '.join(columns)})")


def read_text_rows(path: Path, account: TraceAccount, fields: int, comment: str) -> Iterator[tuple[int, list[str]]]:
    """Line number and fields of each row of a file with blank-separated fields, without comments."""
    lines = _Lines(path, account)
    empty = True
    for line in lines:
        cells = line.split()
        if not cells or cells[0].startswith(comment):
            continue
        empty = False
        if len(cells) != fields:
            detail = f"{len(cells)} fields found, {fields} needed"
            account.record_bad_row(
                path, lines.number, detail if lines.whole else f"the file ends in the middle of this line: {detail}"
            )
            continue
        yield lines.number, cells
    account.close()
    if empty:
        raise ScenarioError(f"{path}:{max(1, lines.number)}: the trace is empty: rows of {fields} fields are needed")


def _read_cells(lines: _Lines, delimiter: str) -> Iterator[list[str]]:
    reader = csv.reader(lines, delimiter=delimiter, strict=True)
    while True:
        try:
            yield next(reader)
        except StopIteration:
            return
        except csv.Error as error:
            lines.account.record_bad_row(lines.path, lines.number, f"not a row of a table: {error}")


# Numbers in cells


def parse_integer(text: str, what: str, minimum: int | None = None) -> int:
    """Parse an integer, also accepting the form 1.0. Raises BadRowError."""
    try:
        value = int(text)
    except ValueError:
        number = parse_number(text, what)
        value = int(number)
        if value != number:
            raise BadRowError(f"{what} is {text!r}: a whole number is needed") from None
    if minimum is not None and value < minimum:
        raise BadRowError(f"{what} is {value}: at least {minimum} is needed")
    if abs(value) > _LARGEST:
        raise BadRowError(f"{what} is {value}: this is too large")
    return value


def parse_number(text: str, what: str) -> float:
    """Parse a finite number. Raises BadRowError."""
    try:
        value = float(text)
    except ValueError:
        raise BadRowError(f"{what} is {text!r}: a number is needed") from None
    if not -_LARGEST < value < _LARGEST:
        raise BadRowError(f"{what} is {text!r}: a finite number is needed")
    return value


def parse_seconds(text: str, what: str) -> int:
    """Parse a number of seconds and return nanoseconds. Raises BadRowError."""
    try:
        value = int(text)
    except ValueError:
        value_ns = round(parse_number(text, what) * SECOND)
    else:
        value_ns = value * SECOND
    if abs(value_ns) > _LARGEST:
        raise BadRowError(f"{what} is {text}: this is too long")
    return value_ns
