"""Reader of text traces, plain or gzipped, row by row with line numbers; errors name file and line."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path

from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.kernel.settings.user_tables import Lines, Row, Table
from feitian_sim.workloads.traces.account import BadRowError, TraceAccount

_LARGEST = 1 << 62


def read_table_rows(
    path: Path,
    account: TraceAccount,
    columns: tuple[str, ...],
    *,
    texts: tuple[str, ...],
    optional: tuple[str, ...] = (),
    unread: tuple[str, ...] = (),
) -> Iterator[Row]:
    """Yield each row's line number and cells, with the cells in the order of ``columns`` and then ``optional``.

    A header may list the columns in any order; without one they must be in the given order. ``optional`` columns may be
    missing. ``unread`` columns must be present in files without a header; a header may omit them, and their cells are
    then empty. All columns but these and the ``texts`` are numbers. Raises ScenarioError if the file has no rows.
    """
    table = Table(
        path,
        (*columns, *optional),
        optional=(*optional, *unread),
        numbers={*columns} - {*texts, *unread},
        bare_width=len(columns),
        is_streamed=True,
        on_bad_row=partial(account.record_bad_row, path),
    )
    line, earlier_rows = 0, account.rows
    for line, cells in table:
        yield line, cells
    if line and line == table.lines.cut_line:
        account.note("last line without an end")
    account.ignored_columns.update(dict.fromkeys(table.ignored))
    account.close()
    if not line and account.rows == earlier_rows:
        raise ScenarioError(
            f"{path}:{table.lines.count or 1}: the trace is empty: rows are needed ({', '.join(columns)})"
        )


def read_text_rows(path: Path, account: TraceAccount, fields: int, comment: str) -> Iterator[Row]:
    """Line number and fields of each row of a file with blank-separated fields, without comments."""
    lines = Lines(path, partial(account.record_bad_row, path))
    empty = True
    for line in lines:
        cells = line.split()
        if not cells or cells[0].startswith(comment):
            continue
        empty = False
        if len(cells) != fields:
            problem = lines.describe_cut(lines.count, f"{len(cells)} fields found, {fields} needed")
            account.record_bad_row(path, lines.count, problem)
            continue
        yield lines.count, cells
    account.close()
    if empty:
        raise ScenarioError(f"{path}:{max(1, lines.count)}: the trace is empty: rows of {fields} fields are needed")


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
