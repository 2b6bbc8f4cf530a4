"""Groups and formats the rows of a table of designs. Only the rows that the table has are shown."""

import math
from collections.abc import Sequence
from dataclasses import replace

from feitian_sim.experiments.planning.model import RepairOutcome, Room, Section
from feitian_sim.experiments.planning.table.rows import (
    COST_ROWS,
    PREFIX,
    SWITCH,
    UTILISATION,
    find_section,
    format_label,
    get_display_unit,
    is_design_row,
    split_row_name,
)
from feitian_sim.experiments.planning.table.table import Cell, DesignTable, RowDefinition
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.measures.phrases import capitalize
from feitian_sim.kernel.number_format import (
    choose_scale,
    format_alternatives,
    format_in_scale,
    format_quantity,
    format_seconds,
)
from feitian_sim.report import model
from feitian_sim.report.model import Heading, Mark, Row
from feitian_sim.report.sections.design_marks import CAPACITY_ROWS, FILL_ROWS, mark_row

#: With these, the repair never ends, so a cell shows the outcome in place of a number.
ENDLESS_OUTCOMES = (RepairOutcome.LOST, RepairOutcome.NO_ROOM, RepairOutcome.NO_PLACE, RepairOutcome.UNDETECTED)
REJECTED = "rejected"
NO_VALUE = "-"
#: The groups in their order, each with the sections whose rows it has. None is for the data to move.
GROUPS: dict[str, tuple[Section | None, ...]] = {
    "Fault tolerance": (Section.SURVIVAL,),
    "Capacity and cost": (Section.ROOM,),
    "Durability": (Section.YEARLY, Section.OUTAGE),
    "Recovery": (Section.INCIDENTS, Section.UTILISATION),
    "Clients": (Section.CLIENTS,),
    "Migration": (None, Section.GROWTH),
}

_NO_CELL = Cell(value=None)


def name_level(level: str) -> str:
    """Return a level as words, such as ``power domain``."""
    return level.replace("_", " ")


def name_incident(incident: str) -> str:
    """Return what an incident loses: ``one rack``, or ``machine ada`` for ``machine=ada``."""
    level, _, unit = incident.partition("=")
    return f"{name_level(level)} {unit}" if unit else f"one {name_level(level)}"


def get_cells(table: DesignTable, name: str) -> list[Cell]:
    """Return each design's cell in a row."""
    return [column.cells.get(name, _NO_CELL) for column in table.columns]


def find_resources(table: DesignTable) -> dict[str, list[str]]:
    """Return the names of the designs by their most utilised resource; nothing if the table lacks that row."""
    designs: dict[str, list[str]] = {}
    if any(row.name == UTILISATION for row in table.rows):
        for column, cell in zip(table.columns, get_cells(table, UTILISATION), strict=True):
            if cell.qualifier:
                designs.setdefault(cell.qualifier, []).append(column.name)
    return designs


def group_by_fill_limit(table: DesignTable) -> dict[str, list[str]]:
    """Return the names of the designs by their formatted fill limit."""
    designs: dict[str, list[str]] = {}
    for column in table.columns:
        if column.fill_limit is not None:
            designs.setdefault(format_quantity(column.fill_limit, "ratio"), []).append(column.name)
    return designs


def list_rows(table: DesignTable) -> list[Row | Heading]:
    """Return the formatted rows under their headings, with a cell for each design. The metrics of runs come last."""
    own = [row for row in table.rows if is_design_row(row.name)]
    groups = {title: [row for row in own if find_section(row.name) in sections] for title, sections in GROUPS.items()}
    groups["Other measures"] = [row for row in table.rows if row not in own and row.name.startswith(PREFIX)]
    groups[f"Run with a {name_level(table.assumptions.reserved_level)} failure"] = [
        row for row in table.rows if not row.name.startswith(PREFIX)
    ]
    rows: list[Row | Heading] = []
    for title, members in groups.items():
        if members:
            has_cost = any(row.name in COST_ROWS for row in members)
            rows += [
                Heading(title if has_cost else title.removesuffix(" and cost")),
                *(_format_row(table, row) for row in members),
            ]
    return rows


def format_cells(row: RowDefinition, cells: Sequence[Cell | None]) -> list[model.Cell]:
    """Format any cells of a row, without marks and intervals."""
    known = [cell or _NO_CELL for cell in cells]
    return [_format_cell(cell, text, "", None) for cell, text in zip(known, _format_values(row, known), strict=True)]


def _format_row(table: DesignTable, row: RowDefinition) -> Row:
    cells = get_cells(table, row.name)
    label = capitalize(format_label(table, row)) + _describe_limit(table, row.name)
    if row.name == UTILISATION:
        # The names of resources are too long for cells. If they differ, the legend has them.
        cells = [replace(cell, qualifier="") for cell in cells]
        if resources := list(find_resources(table)):
            label += f" ({resources[0]})" if len(resources) == 1 else " (named below)"
    texts = _format_values(row, cells)
    for number, column in enumerate(table.columns):
        if column.rejection_reason and row == table.rows[0]:
            texts[number] = REJECTED
    if row.name == SWITCH and table.columns[0].switch is None:
        texts[0] = NO_VALUE
    formatted = [
        _format_cell(cell, text, _format_interval(cell, cells, get_display_unit(row)), mark)
        for cell, text, mark in zip(cells, texts, mark_row(table, row.name), strict=True)
    ]
    return Row([label, *formatted], [row.name])


def _describe_limit(table: DesignTable, name: str) -> str:
    """Return what the values of a row are held against, in parentheses after a space; "" if nothing."""
    if split_row_name(name)[0] in FILL_ROWS:
        limits = list(group_by_fill_limit(table))
        return f" (limit {limits[0]})" if len(limits) == 1 else ""
    rooms = (assessment.room for column in table.columns for assessment in column.assessments)
    amounts = {format_quantity(room.stored_bytes, "B") for room in rooms if isinstance(room, Room)}
    return f" ({amounts.pop()} stored)" if name == CAPACITY_ROWS[0] and len(amounts) == 1 else ""


def _format_values(row: RowDefinition, cells: Sequence[Cell]) -> list[str]:
    values = [None if cell.outcome in ENDLESS_OUTCOMES else cell.value for cell in cells]
    is_size_of_loss = row.name.startswith(PREFIX) and row.name.endswith("_loss_bytes")
    if is_size_of_loss:
        # It is estimated to about 10 %, so a third digit would be noise.
        values = [value and _round(value) for value in values]
    if row.name == UTILISATION:
        # In whole percent, as in the report of a run.
        values = [value and round(value, 2) for value in values]
    values = [
        AtLeast(value) if value is not None and cell.is_lower_bound else value
        for value, cell in zip(values, cells, strict=True)
    ]
    if is_size_of_loss:
        # The sizes differ a thousandfold between policies.
        return [format_quantity(value, row.unit) for value in values]
    return format_alternatives(values, get_display_unit(row))


def _format_cell(cell: Cell, text: str, interval: str, mark: Mark | None) -> model.Cell:
    """Return one value, with its qualifier, a broken rule and its interval as the note."""
    if cell.outcome in ENDLESS_OUTCOMES or (cell.value is None and cell.outcome is not None):
        return model.Cell(str(cell.outcome), mark)
    notes = [cell.qualifier]
    if cell.outcome is RepairOutcome.MISPLACED:
        notes.append(str(cell.outcome))
    if not cell.is_lower_bound:
        notes.append(interval)
    return model.Cell(f"up to {text}" if cell.is_upper_bound else text, mark, "; ".join(filter(None, notes)))


def _format_interval(cell: Cell, row: Sequence[Cell], unit: str) -> str:
    """Return the interval over the layouts, in parentheses; "" if its ends read the same."""
    if cell.interval is None or not all(map(math.isfinite, cell.interval)):
        return ""
    scale = choose_scale([other.value for other in row], unit)
    low, high = (format_seconds(end) if unit == "s" else format_in_scale(end, *scale) for end in cell.interval)
    return f"({low} to {high})" if low != high else ""


def _round(value: float) -> float:
    return float(f"{value:.2g}")
