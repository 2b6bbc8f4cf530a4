"""Lays out and formats the rows of a table of designs. Only the rows that the table has are shown."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from feitian_sim.experiments.assessment.model import Clients, RepairOutcome
from feitian_sim.experiments.assessment.rows import LEVELS, SWITCH
from feitian_sim.experiments.assessment.table import Cell, DesignTable, RowDefinition
from feitian_sim.kernel.number_format import CHANCE, choose_scale, format_number
from feitian_sim.report.figures.drawing.units import PERCENT, Scale, run_time
from feitian_sim.report.model import Row

#: With these, the repair never ends, so a cell shows the outcome in place of a number.
ENDLESS_OUTCOMES = (RepairOutcome.LOST, RepairOutcome.NO_ROOM, RepairOutcome.NO_PLACE, RepairOutcome.UNDETECTED)
REJECTED = "rejected"
NO_VALUE = "-"
#: Follows a value whose repair ends with the placement rule broken.
MISPLACED_MARK = "!"

_INDENT = "  "
#: The chance and the size of a loss are estimated to about 10 %, so a third digit would be noise.
_RISK_DIGITS = 2
_NO_CELL = Cell(value=None)


class _Line(NamedTuple):
    """A row in the layout. One with a ``short_label`` is indented, if it follows a row of its group."""

    name: str
    label: str
    short_label: str = ""
    is_chance: bool = False
    #: Whether it has the unit of the first row of its group that measures the same kind of quantity.
    shares_unit: bool = False


def name_level(level: str | None) -> str:
    """Return a level as words, such as ``power domain``."""
    return (level or "unit").replace("_", " ")


def name_incident(incident: str) -> str:
    """Return what an incident loses: ``one rack``, or ``machine ada`` for ``machine=ada``."""
    level, _, unit = incident.partition("=")
    return f"{name_level(level)} {unit}" if unit else f"one {name_level(level)}"


def get_cells(table: DesignTable, name: str) -> list[Cell]:
    """Return each design's cell in a row."""
    return [column.cells.get(name, _NO_CELL) for column in table.columns]


def list_rows(table: DesignTable) -> list[Row]:
    """Return the formatted rows, with a cell for each design. Rows outside the layout come last."""
    remaining = {definition.name: definition for definition in table.rows}
    rows = list(_list_survival_rows(table))
    for name in (name for row in rows for name in row.metrics):
        del remaining[name]
    for group in _list_groups(table):
        lines = [line for line in group if line.name in remaining]
        rows += _format_group(table, lines, [remaining.pop(line.name) for line in lines])
    for definition in remaining.values():
        is_of_run = not definition.name.startswith("design.")
        prefix = f"run with a {_find_level_of_clients(table)} loss: " if is_of_run else ""
        rows += _format_group(table, [_Line(definition.name, prefix + definition.label)], [definition])
    return rows


def _list_groups(table: DesignTable) -> Iterator[list[_Line]]:
    reserved = table.assumptions.reserved_level
    level = name_level(reserved)
    usable = f"usable, room to rebuild a {level}" if reserved else "usable, no room to rebuild"
    yield [
        _Line("design.capacity_bytes", "capacity"),
        _Line("design.usd_per_tb_year", "cost per TB and year, USD", "cost per TB and year, USD"),
    ]
    yield [_Line("design.usable_bytes", usable)]
    yield [_Line("design.usd_per_year", "cost per year, USD")]
    yield [
        _Line("design.yearly_loss_ratio", "loss in a year", is_chance=True),
        _Line("design.yearly_loss_bytes", "size of a loss in a year", "size of a loss"),
    ]
    yield [
        _Line("design.outage_loss_ratio", "loss in a power outage", is_chance=True),
        _Line("design.outage_loss_bytes", "size of a loss in a power outage", "size of a loss"),
    ]
    yield [
        _Line(
            f"design.{lost}_at_risk_s",
            f"mean time at risk: a {name_level(lost)}",
            f"a {name_level(lost)}",
            shares_unit=True,
        )
        for lost in LEVELS
    ]
    yield _list_loss_lines("design.worst", "", f"worst {level}")
    for definition in table.rows:
        if definition.name.startswith("design.named_at_risk_s["):
            incident = definition.name.partition("[")[2].removesuffix("]")
            yield _list_loss_lines("design.named", f"[{incident}]", name_incident(incident))
    loss = f"a {_find_level_of_clients(table)} loss"
    for quantity, suffix in (("read_p99", "s"), ("write_p99", "s"), ("throughput", "per_s")):
        label = quantity.replace("_", " ")
        yield [
            _Line(f"design.{quantity}_before_{suffix}", f"{label} before {loss}"),
            _Line(f"design.{quantity}_repair_{suffix}", f"{label} during repair", "during its repair", shares_unit=True),
        ]
    yield [_Line(SWITCH, "must move to switch, at least")]
    yield [
        _Line("design.growth_moved_bytes", "a rack is added: data moved"),
        _Line("design.growth_balancing_s", "a rack is added: time to balance", "time to balance"),
        _Line("design.growth_imbalance_ratio", "a rack is added: imbalance left", "imbalance left"),
    ]


def _list_loss_lines(prefix: str, suffix: str, loss: str) -> list[_Line]:
    return [
        _Line(f"{prefix}_at_risk_s{suffix}", f"{loss}: time at risk"),
        _Line(f"{prefix}_last_copy_s{suffix}", f"{loss}: on the last copy", "time on the last copy", shares_unit=True),
        _Line(f"{prefix}_fill_ratio{suffix}", f"{loss}: fullest disk", "fullest disk afterwards"),
    ]


def _find_level_of_clients(table: DesignTable) -> str:
    runs = (assessment.clients for column in table.columns for assessment in column.assessments)
    return name_level(next((run.level for run in runs if isinstance(run, Clients)), None))


def _list_survival_rows(table: DesignTable) -> Iterator[Row]:
    known = {definition.name for definition in table.rows}
    heading = ""
    for prefix, label in (("design.tolerated", "survives {}"), ("design.tolerated_available", "service survives {}")):
        names = {level: name for level in LEVELS if (name := f"{prefix}_{level}s_count") in known}
        if not names:
            continue
        levels = "/".join(f"{name_level(level)}s" for level in names)
        by_design = zip(*(get_cells(table, name) for name in names.values()), strict=True)
        cells = ["/".join(format_number(cell.value) for cell in own) for own in by_design]
        text = f"{_INDENT}with service continuing" if levels == heading else label.format(levels)
        heading = levels
        yield Row([text, *_mark_rejected(table, cells)], list(names.values()))


def _mark_rejected(table: DesignTable, cells: Sequence[str]) -> list[str]:
    return [REJECTED if column.rejection_reason else cell for column, cell in zip(table.columns, cells, strict=True)]


def _format_group(table: DesignTable, lines: Sequence[_Line], definitions: Sequence[RowDefinition]) -> Iterator[Row]:
    units = [CHANCE if line.is_chance else definition.unit for line, definition in zip(lines, definitions, strict=True)]
    for line, unit in zip(lines, units, strict=True):
        alike = [other for other, other_unit in zip(lines, units, strict=True) if other_unit == unit]
        sharing = [other for other in alike if other is alike[0] or other.shares_unit]
        names = [other.name for other in sharing] if line in sharing else [line.name]
        if _is_repair_time(line.name):
            names = [row.name for row in table.rows if _is_repair_time(row.name)]
        scale = _choose_unit(table, names, unit)
        is_indented = line is not lines[0] and bool(line.short_label)
        label = _INDENT + line.short_label if is_indented else line.label
        unit_name = scale.unit
        if line.is_chance and not (is_indented and unit_name):
            # Without the word, it would read as the share of the data that is lost.
            unit_name = f"{CHANCE} {unit_name.replace('%', 'in %')}".rstrip()
        digits = _RISK_DIGITS if CHANCE in units else None
        cells = [_format_cell(cell, scale, digits) for cell in get_cells(table, line.name)]
        if line.name == SWITCH and table.columns[0].switch is None:
            cells[0] = "today"
        yield Row([f"{label}, {unit_name}" if unit_name else label, *cells], [line.name])


def _is_repair_time(name: str) -> bool:
    """Return whether a row is a mean or a worst time after a loss. These are read against each other."""
    return name.startswith("design.") and name.endswith(("_at_risk_s", "_last_copy_s"))


def _choose_unit(table: DesignTable, names: Sequence[str], unit: str) -> Scale:
    """Return one unit for all numbers that some rows show."""
    cells = [cell for name in names for cell in get_cells(table, name)]
    values = [cell.value for cell in cells if cell.value and cell.outcome not in ENDLESS_OUTCOMES]
    if unit == "ratio":
        return PERCENT
    if unit == "s" and values and min(values) >= 1:
        # A disk and a rack differ a hundredfold: the unit of the shortest time would give thousands of seconds.
        return run_time(math.sqrt(min(values) * max(values)))
    factor, name = choose_scale(values, unit)
    return Scale(factor, "per second" if name == "1/s" else name)


def _format_cell(cell: Cell, scale: Scale, digits: int | None) -> str:
    """Return a value in a unit, with half of its interval, or all of it if that would suggest a negative value.

    A positive value never becomes 0.
    """
    if cell.outcome in ENDLESS_OUTCOMES:
        return str(cell.outcome)
    if cell.value is None:
        return NO_VALUE if cell.outcome is None else str(cell.outcome)
    text = _format_digits(cell.value / scale.factor, digits)
    if cell.is_lower_bound:
        text = f"{'>' if cell.value else '≥'} {text}"
    elif cell.interval is not None:
        margin = max(abs(end - cell.value) for end in cell.interval)
        if math.isfinite(margin) and margin > cell.value > 0:
            text += f" ({' to '.join(_format_digits(end / scale.factor, 2) for end in cell.interval)})"
        # Equal values leave a margin of rounding errors.
        elif math.isfinite(margin) and margin > 1e-9 * abs(cell.value):
            text += f" ±{_format_digits(margin / scale.factor, 2)}"
    if cell.qualifier:
        text += f" ({cell.qualifier})"
    return text + MISPLACED_MARK * (cell.outcome is RepairOutcome.MISPLACED)


def _format_digits(value: float, digits: int | None) -> str:
    return format_number(value if digits is None else float(f"{value:.{digits}g}"))
