"""Decides which cells of a table of designs are failing, and which is the best of its row."""

from feitian_sim.experiments.planning.model import RepairOutcome, Room
from feitian_sim.experiments.planning.table.choice import is_tie
from feitian_sim.experiments.planning.table.rows import (
    UNTIL_FULL,
    find_row,
    is_design_row,
    list_contenders,
    split_row_name,
)
from feitian_sim.experiments.planning.table.table import Cell, Column, DesignTable
from feitian_sim.report.model import Mark

CAPACITY_ROWS = ("design.capacity_bytes", "design.usable_bytes")
FILL_ROWS = ("design.worst_fill_ratio", "design.named_fill_ratio")
#: By a part of the name of a row: the share by which its values may be off, even if all layouts agree. Other rows have
#: no best cell. That includes every p99, whose order on real Ceph differed from ours (docs/explanation/limitations.md).
_ERROR_RATIOS = {
    # Counted or added up exactly.
    ".tolerated_": 0.0,
    ".usd_per_year": 0.0,
    ".purchase_usd": 0.0,
    # These follow the fullest disk, which is estimated from a sample of the chunks.
    ".capacity_bytes": 0.03,
    ".usable_bytes": 0.03,
    ".usd_per_tb_year": 0.03,
    "_fill_ratio": 0.03,
    # The tolerance of the batched model against the explicit one.
    "_at_risk_s": 0.15,
    "_last_copy_s": 0.15,
    ".throughput_": 0.15,
    ".growth_": 0.15,
    # Twice the standard error at which sampling ends.
    "_loss_": 0.2,
}


def mark_row(table: DesignTable, name: str) -> list[Mark | None]:
    """Return the mark of each design's cell in a row."""
    best = _find_best(table, name)
    return [
        Mark.FAILING if _is_failing(table, column, name) else Mark.BEST if column is best else None
        for column in table.columns
    ]


def _is_failing(table: DesignTable, column: Column, name: str) -> bool:
    """Return whether a cell misses a requirement, follows a repair that fails, or passes the fill limit."""
    if name in column.missed_rows:
        return bool(column.assessments)
    cell = column.cells.get(name)
    if cell is None:
        return False
    if _has_failed_repair(cell):
        return True
    if cell.value is None:
        return False
    if name == UNTIL_FULL:
        return not cell.value
    if name in CAPACITY_ROWS:
        rooms = (assessment.room for assessment in column.assessments)
        return any(isinstance(room, Room) and room.stored_bytes > cell.value for room in rooms)
    return split_row_name(name)[0] in FILL_ROWS and column.fill_limit is not None and cell.value > column.fill_limit


def _has_failed_repair(cell: Cell) -> bool:
    return cell.outcome not in (None, RepairOutcome.UNFINISHED)


def _find_best(table: DesignTable, name: str) -> Column | None:
    """Return the design that leads every other one by more than the error; None if there is none."""
    plain_name = split_row_name(name)[0]
    error_ratio = next((ratio for part, ratio in _ERROR_RATIOS.items() if part in plain_name), None)
    if error_ratio is None or not is_design_row(name):
        return None
    is_lower = find_row(name).better == "lower"
    rivals = [
        (cell.value, column)
        for column in list_contenders(table.candidates, name)
        if (cell := column.cells.get(name)) and cell.value is not None and cell.is_comparable
        if not _has_failed_repair(cell)
    ]
    if len(rivals) < 2:
        return None
    (best_value, best), *others = sorted(rivals, key=lambda rival: rival[0], reverse=not is_lower)
    # The true value behind a lower bound may be any larger one.
    uncertain = [best] if is_lower else [column for _, column in others]
    if any(column.cells[name].is_lower_bound for column in uncertain):
        return None
    for value, column in others:
        if abs(value - best_value) <= error_ratio * max(value, best_value) or is_tie(table, name, best, column):
            return None
    return best
