"""Parser of flow traces, with the columns id, start_s, src, dst, bytes; times are exact to the nanosecond. Pure.

Machines are numbered rack by rack: those of the first rack come first.
"""

from dataclasses import dataclass
from decimal import Decimal, InvalidOperation
from pathlib import Path

from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.kernel.settings.user_tables import OnBadRow, Table

COLUMNS = ("id", "start_s", "src", "dst", "bytes")
_SHOWN = 10


@dataclass(frozen=True, slots=True)
class FlowRow:
    """One flow of the trace."""

    id: int
    start_ns: int
    src: int
    dst: int
    size_bytes: int


def open_flows(path: Path, on_bad_row: OnBadRow) -> Table:
    """Return the table of a flow trace. Raises ScenarioError."""
    return Table(path, COLUMNS, numbers=COLUMNS, is_streamed=True, on_bad_row=on_bad_row)


def read_flows(path: Path, machine_count: int) -> list[FlowRow]:
    """All flows of a file, in its order. Raises ScenarioError that names each bad row by file and line."""
    flows: list[FlowRow] = []
    bad: list[str] = []
    seen: dict[int, int] = {}
    for line, cells in open_flows(path, lambda line, what: bad.append(f"{path}:{line}: {what}")):
        try:
            flow = _parse_flow(dict(zip(COLUMNS, cells, strict=True)), machine_count)
            if flow.id in seen:
                raise ValueError(f"id {flow.id} was used in line {seen[flow.id]} already: each flow needs its own")
            seen[flow.id] = line
            flows.append(flow)
        except ValueError as error:
            bad.append(f"{path}:{line}: {error}")
    if bad:
        more = [f"and {len(bad) - _SHOWN} more rows like these"] if len(bad) > _SHOWN else []
        raise ScenarioError("\n".join([*bad[:_SHOWN], *more]))
    if not flows:
        raise ScenarioError(f"{path}: there are no flows: rows of {', '.join(COLUMNS)} are needed")
    return flows


def _parse_flow(record: dict[str, str], machine_count: int) -> FlowRow:
    flow = FlowRow(
        id=_parse_integer(record, "id", 0),
        start_ns=start_ns(record["start_s"]),
        src=_parse_machine(record, "src", machine_count),
        dst=_parse_machine(record, "dst", machine_count),
        size_bytes=_parse_integer(record, "bytes", 1),
    )
    if flow.src == flow.dst:
        raise ValueError(f"src and dst are both {flow.src}: a flow goes from one machine to another")
    return flow


def start_ns(text: str) -> int:
    """Convert decimal seconds exactly to integer nanoseconds. Raises ValueError."""
    try:
        value = Decimal(text) * SECOND
    except InvalidOperation:
        raise ValueError(f"start_s is {text!r}: seconds are needed, for example 0.000011299") from None
    if not value.is_finite() or value < 0:
        raise ValueError(f"start_s is {text!r}: a time from 0 on is needed")
    if value != value.to_integral_value():
        raise ValueError(f"start_s is {text!r}: at most nine decimals (nanoseconds) are kept: round it")
    return int(value)


def _parse_machine(record: dict[str, str], column: str, machine_count: int) -> int:
    number = _parse_integer(record, column, 0)
    if number >= machine_count:
        raise ValueError(f"{column} is {number}: the cluster has machines 0 to {machine_count - 1}")
    return number


def _parse_integer(record: dict[str, str], column: str, minimum: int) -> int:
    text = record[column]
    if not text.isdecimal() or int(text) < minimum:
        raise ValueError(f"{column} is {record[column]!r}: a whole number from {minimum} on is needed")
    return int(text)
