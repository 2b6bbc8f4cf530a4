"""Tables of designs that are built by hand, for tests of their reports."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from feitian_sim.experiments.planning.model import (
    Assessment,
    Assumptions,
    Migration,
    RepairOutcome,
    Risk,
    Room,
    Setup,
    Survival,
    UnitLoss,
)
from feitian_sim.experiments.planning.table.rows import list_cells, list_rows
from feitian_sim.experiments.planning.table.table import Column, DesignTable
from feitian_sim.pangu.risk.estimates import Estimate

ASSUMPTIONS = Assumptions(
    reserved_level="rack",
    faults=("2 % of disks fail in a year", "1 % of machines are lost in a year"),
    has_stated_faults=False,
    outage_loss_ratio=0.01,
)
SETUP = Setup(
    hardware="9 racks x 3 machines",
    data="200 TB, 3 replicas",
    placement="pangu",
    prices="$6,000 per machine",
    throttle="4 concurrent repairs per server",
    repair_wait="A repair starts 15 min after a machine fails",
)


def create_loss(level: str, hours: float, outcome: RepairOutcome = RepairOutcome.REPAIRED, weight: float = 1) -> UnitLoss:
    """Return the loss of 1 TB, which is repaired at a constant rate, or else only by half."""
    left_bytes = 0.0 if outcome in (RepairOutcome.REPAIRED, RepairOutcome.MISPLACED) else 5e11
    return UnitLoss(
        level=level,
        unit="r0",
        weight=weight,
        outcome=outcome,
        at_risk_s=3600 * hours,
        last_copy_s=0.0,
        rebuilt_bytes=int(1e12 - left_bytes),
        fullest_disk="r1/m0/d0",
        fullest_ratio=0.7,
        curve=((0.0, 1e12), (3600 * hours, left_bytes)),
    )


def create_risk(chance: float, size_bytes: float = 1e9) -> Risk:
    """Return a risk without sampling error."""
    return Risk(chance=Estimate.exact(chance), size_bytes=Estimate.exact(size_bytes))


def create_assessment(factor: float = 1.0, tolerated: Mapping[str, int] | None = None, **parts: object) -> Assessment:
    """Return an assessment whose repairs are slower, and whose outages are less dangerous, by ``factor``."""
    survival = tuple(
        Survival(
            level=level,
            unit_count=9,
            tolerated=count,
            tolerated_available=min(count, 1),
            limited_by=("writes",),
            lost_ratio=0.0 if count else 0.5,
        )
        for level, count in (tolerated or {"disk": 2, "machine": 2, "rack": 1}).items()
    )
    incidents = {level: (create_loss(level, hours * factor),) for level, hours in {"disk": 1.2, "rack": 14}.items()}
    room = Room(
        capacity_bytes=int(425e12 / factor),
        usable_bytes=int(380e12 / factor),
        level="rack",
        stored_bytes=int(200e12),
        raw_bytes=int(1500e12),
        fill_ratio=0.4,
        usd_per_year=38_000.0,
        usd_per_tb_year=100.0 * factor,
        limited_by=incidents["rack"][0],
        limiting_disk="r1/m0/d0",
        limit_ratio=0.85,
        counts_rebalancer=False,
    )
    assessment = Assessment(
        survival=survival,
        incidents=incidents,
        room=room,
        yearly=create_risk(1.3e-8 * factor),
        outage=create_risk(1.3e-3 / factor**3, 2.4e11 * factor**3),
    )
    return replace(assessment, **parts)


def create_table(designs: Mapping[str, Assessment | Sequence[Assessment]], **fields: object) -> DesignTable:
    """Return the table of some placement policies, each with one layout or several. One without any is rejected."""
    columns = []
    for name, given in designs.items():
        assessments = (given,) if isinstance(given, Assessment) else tuple(given)
        switch = Migration(written_bytes=0, written_ratio=0.5 * bool(columns)) if assessments else None
        column = Column(
            label=name,
            name=name,
            axes={"pangu.placement": name},
            assessments=assessments,
            rejection_reason="" if assessments else "it needs 14 racks",
            setup=replace(SETUP, placement=name) if assessments else None,
            fill_limit=0.85 if assessments else None,
            cells=list_cells(assessments, ASSUMPTIONS, switch if len(designs) > 1 else None),
        )
        columns.append(column)
    rows = list_rows(column.cells for column in columns)
    table = DesignTable(scenario="example", question="", assumptions=ASSUMPTIONS, rows=rows, columns=tuple(columns))
    return replace(table, **fields)
