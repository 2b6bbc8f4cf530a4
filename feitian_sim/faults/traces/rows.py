"""Parses the CSV rows of a failure trace into times and locations. Bad rows are reported with their line."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from functools import partial
from pathlib import Path

from feitian_sim.faults.traces.formats import TimeFormat, TraceColumns, TraceFormat
from feitian_sim.kernel import DAY, MICROSECOND, MILLISECOND, MINUTE, SECOND
from feitian_sim.kernel.settings.dates import DateOrder, find_date_order, parse_date
from feitian_sim.kernel.settings.user_tables import Table

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_EXAMPLES: Mapping[TimeFormat, str] = {
    "iso": "2019-01-04T14:41:12-0500",
    "us": "6/21/2005 10:54",
    "seconds": "86400.5",
    "milliseconds": "86400500",
    "microseconds": "86400500000",
}
_UNITS: Mapping[TimeFormat, int] = {"seconds": SECOND, "milliseconds": MILLISECOND, "microseconds": MICROSECOND}
#: The year 5138, since 1970: a larger number was counted in a smaller unit.
_LATEST_NS = 100_000_000_000 * SECOND


@dataclass(frozen=True, slots=True)
class Row:
    """One failure in a trace: its time and location, in the trace's own clock (nanoseconds) and names."""

    line: int
    #: As the trace writes it.
    time: str
    time_ns: int
    #: The midnight before it, local to the trace.
    midnight_ns: int
    rack: tuple[str, ...]
    machine: tuple[str, ...]
    disk: tuple[str, ...]
    down_ns: int | None
    #: The reason why the row is not a failure; empty when it is one.
    left_out: str


@dataclass(frozen=True, slots=True)
class BadRow:
    """A row that cannot be parsed, or that names a machine or disk missing from the cluster."""

    line: int
    what: str


def read_rows(path: Path, known: TraceFormat) -> Iterator[Row | BadRow]:
    """All rows of the file in order. Raises ScenarioError when the file as a whole cannot be read."""
    bad: list[BadRow] = []
    columns = tuple(dict.fromkeys(_list_required_columns(known.columns, known.where)))
    numbers = {known.columns.down_minutes or "", known.columns.time if known.time_format in _UNITS else ""}
    open_table = partial(
        Table, path, columns, numbers=numbers, is_streamed=True, remedy=" Name the columns under trace.columns."
    )
    order: DateOrder | None = "month" if known.time_format == "us" else None
    if known.time_format == "iso":
        order = find_date_order(cells[0] for _, cells in open_table(on_bad_row=lambda *_: None))
    for line, cells in open_table(on_bad_row=lambda line, what: bad.append(BadRow(line, what))):
        yield from bad
        bad.clear()
        yield _parse_row(line, dict(zip(columns, cells, strict=True)), known, order)
    yield from bad


def parse_instant_ns(text: str, time_format: TimeFormat) -> int:
    """Parse a trace timestamp into integer nanoseconds on the trace's clock. Raises ValueError."""
    return _parse_time(text, time_format, "month" if time_format == "us" else None)[0]


def start_instant_ns(text: str, time_format: TimeFormat) -> int:
    """Parse a scenario's trace start time, in the trace's format or ISO format. Raises ValueError."""
    try:
        return parse_instant_ns(text, time_format)
    except ValueError as error:
        try:
            return parse_instant_ns(text, "iso")
        except ValueError:
            raise error from None


def _parse_time(text: str, time_format: TimeFormat, order: DateOrder | None) -> tuple[int, int]:
    """Parse a timestamp; return it and the preceding midnight in the trace's time zone, in nanoseconds.

    Numeric timestamps count from a midnight.
    """
    unit = _UNITS.get(time_format)
    try:
        if unit is not None:
            time_ns, offset = _round_to_ns(Decimal(text) * unit), timedelta(0)
        else:
            # Local times without an offset are taken literally: intervals across a clock change are off by an hour.
            moment = parse_date(text, order)
            offset = moment.utcoffset() or timedelta(0)
            since = (moment.replace(tzinfo=UTC) - _EPOCH) - offset
            time_ns = (since // timedelta(microseconds=1)) * MICROSECOND
    except (ValueError, ArithmeticError) as error:
        if unit is None and error.args:
            raise ValueError(
                f"{error}; write dates as in {_EXAMPLES['iso']}, or time_format: us if the month is first"
            ) from None
        number = time_format == "iso" and text.strip().replace(".", "", 1).isdecimal()
        hint = (
            " (for a number write time_format: seconds, milliseconds or microseconds; if it is a spreadsheet's count of "
            "days, format the column as dates and save it again)"
        )
        raise ValueError(f"{text!r} is not a time: {_EXAMPLES[time_format]} would be{hint * number}") from None
    if time_ns > _LATEST_NS:
        raise ValueError(f"{text!r} {time_format} are after the year 5000: write the time_format that the trace has")
    return time_ns, time_ns - (time_ns + (offset // timedelta(microseconds=1)) * MICROSECOND) % DAY


def _round_to_ns(value: Decimal) -> int:
    if not value.is_finite() or value < 0:
        raise ValueError(str(value))
    return int(value.to_integral_value())


def _list_required_columns(columns: TraceColumns, where: Mapping[str, tuple[str, ...]]) -> tuple[str, ...]:
    down = (columns.down_minutes,) if columns.down_minutes is not None else ()
    return (columns.time, *columns.rack, *columns.machine, *columns.disk, *down, *where)


def _parse_row(line: int, record: Mapping[str, str], known: TraceFormat, order: DateOrder | None) -> Row | BadRow:
    columns = known.columns
    time, left_out = record[columns.time], _explain_exclusion(record, known.where)
    # A row that is not a failure needs only its time.
    named = _read_names if left_out else _read_identity
    down = None if left_out or columns.down_minutes is None else record[columns.down_minutes]
    try:
        time_ns, midnight_ns = _parse_time(time, known.time_format, order)
        return Row(
            line=line,
            time=time,
            time_ns=time_ns,
            midnight_ns=midnight_ns,
            rack=named(record, columns.rack),
            machine=named(record, columns.machine),
            disk=named(record, columns.disk),
            down_ns=None if down is None else _parse_downtime_ns(down),
            left_out=left_out,
        )
    except ValueError as error:
        return BadRow(line, str(error))


def _read_identity(record: Mapping[str, str], columns: tuple[str, ...]) -> tuple[str, ...]:
    for column in columns:
        if not record[column]:
            raise ValueError(f"column {column!r} is blank: the name of what failed is needed")
    return _read_names(record, columns)


def _read_names(record: Mapping[str, str], columns: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(record[column] for column in columns)


def _parse_downtime_ns(text: str) -> int:
    try:
        return _round_to_ns(Decimal(text) * MINUTE)
    except ValueError, ArithmeticError:
        raise ValueError(f"{text!r} is not a time in minutes: 90 would be") from None


def _explain_exclusion(record: Mapping[str, str], where: Mapping[str, tuple[str, ...]]) -> str:
    for column, values in where.items():
        if record[column] not in values:
            return f"{column} is {record[column] or 'blank'}"
    return ""
