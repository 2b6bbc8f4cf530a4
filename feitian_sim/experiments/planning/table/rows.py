"""Computes the cells of a design's column from its assessments. :mod:`feitian_sim.scenario.design_rows` has the rows."""

import math
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from feitian_sim.experiments.planning.model import (
    CONSEQUENCES,
    NOT_REQUESTED,
    UNKNOWN_RACKS,
    Assessment,
    Assumptions,
    Clients,
    Forecast,
    Migration,
    Missing,
    Purchase,
    RepairOutcome,
    Risk,
    Room,
    Section,
    UnitLoss,
)
from feitian_sim.experiments.planning.table.table import Cell, Column, DesignTable, RowDefinition
from feitian_sim.experiments.results.statistics import compute_metric_interval, mean
from feitian_sim.kernel.number_format import format_quantity, pluralize
from feitian_sim.scenario.design_rows import DESIGN_ROWS, NAMED_ROWS, name_unit
from feitian_sim.scenario.design_rows import LEVELS as LEVELS
from feitian_sim.scenario.design_rows import PREFIX as PREFIX
from feitian_sim.scenario.design_rows import PURCHASE_ROWS as PURCHASE_ROWS
from feitian_sim.scenario.design_rows import UNTIL_FULL as UNTIL_FULL
from feitian_sim.scenario.design_rows import find_row as find_row
from feitian_sim.scenario.design_rows import split_row_name as split_row_name
from feitian_sim.scenario.metrics import MetricTable, build_metric_table

SWITCH = "design.switch_ratio"
COST_ROWS = ("design.usd_per_year", "design.usd_per_tb_year")
USABLE = "design.usable_bytes"
ROOM_ROWS = ("design.capacity_bytes", USABLE, *COST_ROWS)
WORST_ROWS = ("design.worst_at_risk_s", "design.worst_last_copy_s", "design.worst_fill_ratio")
YEARLY_ROWS = ("design.yearly_loss_ratio", "design.yearly_loss_bytes")
WITHOUT_RACKS = "design.yearly_loss_without_racks_ratio"
UTILISATION = "design.worst_utilisation_ratio"
GROWTH_ROWS = ("design.growth_moved_bytes", "design.growth_balancing_s", "design.growth_imbalance_ratio")
#: The outcomes after which the times of a repair have a meaning.
_TIMED_OUTCOMES = (None, RepairOutcome.MISPLACED, RepairOutcome.UNFINISHED)

_Cells = Iterator[tuple[str, Cell]]


def list_cells(
    assessments: Sequence[Assessment],
    assumptions: Assumptions,
    switch: Migration | Missing | None = None,
    forecast: Forecast | None = None,
    purchase: Purchase | None = None,
) -> dict[str, Cell]:
    """Return the cells of one design by the name of their row, given an assessment for each of its layouts.

    A section that was not requested has no cells.
    """
    layouts = [dict(_list_layout_cells(assessment, assumptions)) for assessment in assessments]
    for layout in layouts:
        if forecast is not None and (usable := layout.get(USABLE)) is not None:
            layout[UNTIL_FULL] = _create_until_full_cell(usable, forecast)
    names = dict.fromkeys(name for cells in layouts for name in cells)
    absent = Cell(value=None, reason="not measured in every layout")
    cells = {name: _combine(name, [layout.get(name, absent) for layout in layouts]) for name in names}
    if switch is not None:
        cells[SWITCH] = _create_switch_cell(switch)
    if purchase is not None:
        racks = pluralize(purchase.rack_count, "new rack") if purchase.rack_count else ""
        machines, price = PURCHASE_ROWS
        cells |= {machines: Cell(value=purchase.machine_count, qualifier=racks), price: Cell(value=purchase.price_usd)}
    return cells


def counts_racks(column: Column) -> bool:
    """Return whether a design has an annual probability of loss that includes the loss of racks."""
    return any(isinstance(each.yearly, Risk) and not each.yearly.rack_caveat for each in column.assessments)


def know_any_rack(columns: Iterable[Mapping[str, Cell]]) -> bool:
    """Return False if each annual probability of loss among these cells is that of a cluster without a known rack."""
    totals = [cells[YEARLY_ROWS[0]] for cells in columns if YEARLY_ROWS[0] in cells]
    return {cell.qualifier for cell in totals if cell.value is not None} != {UNKNOWN_RACKS}


def list_contenders(columns: Sequence[Column], name: str) -> list[Column]:
    """Return those of the ``columns`` that can win a row against the others.

    A yearly risk that counts no lost racks wins nothing against one that does.
    """
    counting = [column for column in columns if counts_racks(column)]
    return counting if name in YEARLY_ROWS and counting else list(columns)


def list_rows(
    columns: Iterable[Mapping[str, Cell]], metrics: MetricTable | None = None, *, named: Container[str] = ()
) -> tuple[RowDefinition, ...]:
    """Return the rows that any of the columns has, in the order of the table. The metrics of runs come last.

    If no rack is known, the risk without lost racks repeats the total, and is left out unless the user has ``named`` it.
    """
    columns = list(columns)
    names = dict.fromkeys(name for cells in columns for name in cells)
    if WITHOUT_RACKS not in named and not know_any_rack(columns):
        names.pop(WITHOUT_RACKS, None)
    return tuple(define_row(name, metrics or build_metric_table()) for name in sorted(names, key=_find_position))


def define_row(name: str, metrics: MetricTable) -> RowDefinition:
    """Return the row of a design's quantity, or of a metric value of a run. Raises ValueError for an unknown name."""
    if name.startswith(PREFIX):
        row = find_row(name)
        return RowDefinition(name=name, label=row.label, unit=row.unit, definition=row.definition)
    metric, _ = metrics.split(name)
    return RowDefinition(
        name=name, label=metrics.label(name), unit=metric.get_value_unit(name), definition=metric.definition
    )


def format_label(table: DesignTable, row: RowDefinition) -> str:
    """Return the label of a row, with the level of what fails in this table."""
    is_general = row.name.startswith(PREFIX) and not split_row_name(row.name)[1]
    return name_unit(row.label, table.assumptions.reserved_level) if is_general else row.label


def is_design_row(name: str) -> bool:
    """Return whether this version computes such a row of designs. A stored table may have others."""
    return split_row_name(name)[0] in DESIGN_ROWS


def get_display_unit(row: RowDefinition) -> str:
    """Return the unit in which :mod:`feitian_sim.kernel.number_format` writes the values of a row."""
    return find_row(row.name).display_unit if is_design_row(row.name) else row.unit


def describe_consequence(outcome: RepairOutcome, losses: Iterable[UnitLoss]) -> str:
    """Return a clause on a failed outcome of some of the ``losses``; for ``NO_PLACE``, also how much is left."""
    reason = CONSEQUENCES[outcome]
    if outcome is not RepairOutcome.NO_PLACE:
        return reason
    stalled = [loss for loss in losses if loss.outcome is outcome]
    if all(loss.is_unmapped for loss in stalled):
        reason = "the repair stops because CRUSH finds no disk for some groups, although the rule allows one"
    left_ratio = max(loss.curve[-1][1] / max(1.0, *(missing for _, missing in loss.curve)) for loss in stalled)
    share = f"up to {format_quantity(left_ratio, 'ratio')} of " if left_ratio < 1 else ""
    return f"{reason}: {share}the lost data waits for the replacement"


def find_section(name: str) -> Section | None:
    """Return the section that gives a row of a design; None for the switch, which is of two designs."""
    plain_name = split_row_name(name)[0].removeprefix(PREFIX)
    sections = {
        ("tolerated_",): Section.SURVIVAL,
        ("capacity_", "usable_", "time_until_full_", "purchase_", "usd_"): Section.ROOM,
        ("yearly_",): Section.YEARLY,
        ("outage_",): Section.OUTAGE,
        ("read_", "write_", "throughput_"): Section.CLIENTS,
        ("worst_utilisation_",): Section.UTILISATION,
        ("growth_",): Section.GROWTH,
        ("switch_",): None,
    }
    return next((section for starts, section in sections.items() if plain_name.startswith(starts)), Section.INCIDENTS)


def _find_position(name: str) -> int:
    plain_name, loss = split_row_name(name)
    if plain_name not in DESIGN_ROWS:
        return len(DESIGN_ROWS)
    # The rows of one named loss stay together.
    return list(DESIGN_ROWS).index(NAMED_ROWS[0] if loss else plain_name)


def _combine(name: str, cells: Sequence[Cell]) -> Cell:
    """Return the cell over all layouts. It has a value only if each layout has one."""
    outcome = _find_worst_outcome(cell.outcome for cell in cells)
    reason = next((cell.reason for cell in cells if cell.reason), "")
    values = [cell.value for cell in cells if cell.value is not None]
    if len(values) < len(cells):
        return Cell(value=None, outcome=outcome, reason=reason)
    if name.startswith("design.tolerated_"):
        return Cell(value=min(values))
    if name == UTILISATION:
        # The layouts may differ in the resource, and a mean over different resources has no meaning.
        return max(cells, key=lambda cell: cell.value or 0.0)
    return Cell(
        value=mean(values),
        interval=compute_metric_interval(name, values),
        is_lower_bound=any(cell.is_lower_bound for cell in cells),
        outcome=outcome,
        reason=reason,
        qualifier=next((cell.qualifier for cell in cells if cell.qualifier), ""),
        is_comparable=all(cell.is_comparable for cell in cells),
    )


def _find_worst_outcome(outcomes: Iterable[RepairOutcome | None]) -> RepairOutcome | None:
    worst = RepairOutcome.find_worst(filter(None, outcomes))
    return None if worst is RepairOutcome.REPAIRED else worst


def _create_empty_cell(missing: Missing) -> Cell:
    return Cell(value=None, outcome=missing.outcome, reason=missing.reason)


def _create_switch_cell(switch: Migration | Missing) -> Cell:
    if isinstance(switch, Missing):
        return _create_empty_cell(switch)
    reason = "the data to move cannot be computed for these two policies" if switch.is_upper_bound else ""
    return Cell(value=switch.written_ratio, is_upper_bound=switch.is_upper_bound, reason=reason)


def _create_until_full_cell(usable: Cell, forecast: Forecast) -> Cell:
    """Return the time at which the data exceeds a capacity, with the marks of that capacity."""
    if usable.value is None:
        return usable
    return replace(usable, value=forecast.growth.find_time_s(forecast.today_bytes, round(usable.value)))


def _list_empty_cells(missing: Missing, *names: str) -> _Cells:
    if missing != NOT_REQUESTED:
        yield from ((name, _create_empty_cell(missing)) for name in names)


def _list_layout_cells(assessment: Assessment, assumptions: Assumptions) -> _Cells:
    for survival in () if isinstance(assessment.survival, Missing) else assessment.survival:
        yield f"design.tolerated_{survival.level}s_count", Cell(value=survival.tolerated)
        yield f"design.tolerated_available_{survival.level}s_count", Cell(value=survival.tolerated_available)
    if isinstance(assessment.room, Missing):
        yield from _list_empty_cells(assessment.room, *ROOM_ROWS)
    else:
        yield from _list_room_cells(assessment.room, is_too_small=assessment.is_too_small)
    yield from _list_risk_cells(assessment.yearly, *YEARLY_ROWS)
    yield from _list_risk_cells(assessment.yearly_without_racks, WITHOUT_RACKS)
    yield from _list_risk_cells(assessment.outage, "design.outage_loss_ratio", "design.outage_loss_bytes")
    if isinstance(assessment.incidents, Missing):
        yield from _list_empty_cells(assessment.incidents, *WORST_ROWS)
    else:
        yield from _list_incident_cells(assessment.incidents, assumptions.reserved_level)
    if isinstance(utilisation := assessment.utilisation, Missing):
        yield from _list_empty_cells(utilisation, UTILISATION)
    else:
        yield UTILISATION, Cell(value=utilisation.ratio, qualifier=utilisation.resource)
    if not isinstance(assessment.clients, Missing):
        yield from _list_client_cells(assessment.clients)
    if isinstance(growth := assessment.growth, Missing):
        yield from _list_empty_cells(growth, *GROWTH_ROWS)
    else:
        values = (growth.moved_bytes, growth.balancing_s, growth.imbalance_ratio)
        yield from ((name, Cell(value=value)) for name, value in zip(GROWTH_ROWS, values, strict=True))


def _list_room_cells(room: Room, *, is_too_small: bool) -> _Cells:
    usable = Cell(value=room.usable_bytes)
    if room.failure is not None and room.level is None:
        usable = _create_empty_cell(room.failure)
    elif room.failure is not None and room.level is not None:
        usable = replace(usable, qualifier=f"room for a {room.level.replace('_', ' ')} only", is_comparable=False)
    cells = (Cell(value=room.capacity_bytes), usable, Cell(value=room.usd_per_year), Cell(value=room.usd_per_tb_year))
    for name, cell in zip(ROOM_ROWS, cells, strict=True):
        if is_too_small:
            yield name, replace(cell, qualifier=cell.qualifier or "too small for the data", is_comparable=False)
        else:
            yield name, cell


def _list_risk_cells(risk: Risk | Missing, chance_name: str, size_name: str = "") -> _Cells:
    if isinstance(risk, Missing):
        yield from _list_empty_cells(risk, *filter(None, (chance_name, size_name)))
        return
    reason = f"the estimate leaves out {risk.left_out}" if risk.left_out else ""
    yield (
        chance_name,
        Cell(value=risk.chance.value, is_lower_bound=bool(risk.left_out), reason=reason, qualifier=risk.rack_caveat),
    )
    if size_name:
        yield size_name, Cell(value=risk.size_bytes.value, qualifier=risk.rack_caveat)


def _list_incident_cells(incidents: Mapping[str, Sequence[UnitLoss]], reserved_level: str) -> _Cells:
    if reserved_level == "zone" and reserved_level not in incidents:
        # A cluster without zones is all in one.
        yield from ((name, Cell(value=None, outcome=RepairOutcome.LOST)) for name in WORST_ROWS)
    for incident, losses in incidents.items():
        if not losses:
            continue
        if "=" in incident:
            yield from zip((f"{name}[{incident}]" for name in NAMED_ROWS), _find_maxima(losses), strict=True)
            continue
        total_weight = math.fsum(loss.weight for loss in losses)
        mean_s = math.fsum(loss.weight * loss.at_risk_s for loss in losses) / total_weight
        yield f"design.{incident}_at_risk_s", _create_time_cell(mean_s, losses)
        if incident == reserved_level:
            yield from zip(WORST_ROWS, _find_maxima(losses), strict=True)


def _find_maxima(losses: Sequence[UnitLoss]) -> tuple[Cell, Cell, Cell]:
    """Return the longest time at risk, the longest time on the last copy, and the fullest disk."""
    at_risk = _create_time_cell(max(loss.at_risk_s for loss in losses), losses)
    last_copy = _create_time_cell(max(loss.last_copy_s for loss in losses), losses)
    return at_risk, last_copy, replace(at_risk, value=max(loss.fullest_ratio for loss in losses), reason="")


def _create_time_cell(time_s: float, losses: Sequence[UnitLoss]) -> Cell:
    outcome = _find_worst_outcome(loss.outcome for loss in losses)
    withheld_reason = next((loss.withheld_reason for loss in losses if loss.withheld_reason), "")
    return Cell(
        value=time_s if outcome in _TIMED_OUTCOMES and not withheld_reason else None,
        reason=withheld_reason,
        is_lower_bound=outcome is RepairOutcome.UNFINISHED,
        outcome=outcome,
    )


def _list_client_cells(clients: Clients) -> _Cells:
    # A design that does not repair disturbs no client, which is no merit.
    outcome = _find_worst_outcome([clients.outcome])
    before = {f"design.{operation}_p99_before_s": p99_s for operation, p99_s in clients.p99_before_s.items()}
    during = {f"design.{operation}_p99_repair_s": p99_s for operation, p99_s in clients.p99_repair_s.items()}
    if clients.throughput_before_per_s is not None:
        before["design.throughput_before_per_s"] = clients.throughput_before_per_s
    if clients.throughput_repair_per_s is not None:
        during["design.throughput_repair_per_s"] = clients.throughput_repair_per_s
    for name, value in (before | during | clients.metrics).items():
        is_lower_bound = name in clients.lower_bounds
        yield name, Cell(value=value, is_lower_bound=is_lower_bound, outcome=None if name in before else outcome)
    for name, reason in clients.withheld.items():
        yield name, Cell(value=None, outcome=outcome, reason=reason)
