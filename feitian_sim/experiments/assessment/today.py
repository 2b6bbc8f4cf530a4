"""Whether the loss of one disk, machine, rack or zone destroys data or stops service, and is rebuilt."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from feitian_sim.experiments.assessment.assess import assess
from feitian_sim.experiments.assessment.assumptions import choose_assumptions
from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.model import (
    Assessment,
    Missing,
    RepairOutcome,
    Section,
    Survival,
    UnitLoss,
)
from feitian_sim.experiments.assessment.rows import COST_ROWS, describe_consequence, tabulate_design
from feitian_sim.experiments.assessment.setup import describe_setup
from feitian_sim.experiments.assessment.table import DesignTable
from feitian_sim.kernel.measures.phrases import capitalize
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.plugins.loader import report_user_errors

#: What ``import`` asks for. The incidents are the runs from which the room follows.
SECTIONS = (Section.SURVIVAL, Section.INCIDENTS, Section.ROOM)


def assess_file(path: Path, notify: Callable[[str], None]) -> tuple[list[str], DesignTable]:
    """Return the lines on each loss and the table of a scenario's design. Raises ScenarioError.

    The table has neither costs nor quorums: a dump has no prices, and its cluster has none of Pangu's servers.
    ``notify`` gets the name of each long step.
    """
    loaded = load(path, lint=False)
    design = Design(loaded, notify=notify)
    with report_user_errors(tuple(part.own for part in loaded.policies)):
        assumptions = choose_assumptions(design)
        assessment = assess(design, assumptions, SECTIONS)
    name = loaded.scenario.name
    fill_limit = loaded.scenario.fill_limit
    lines = [*describe_today(assessment, fill_limit), *describe_safer_spread(loaded, assessment)]
    if not isinstance(assessment.survival, Missing):
        assessment = replace(assessment, survival=tuple(replace(level, quorums=()) for level in assessment.survival))
    table = tabulate_design(
        assessment, assumptions, scenario=name, name=name, fill_limit=fill_limit, setup=describe_setup(loaded)
    )
    return lines, replace(table, rows=tuple(row for row in table.rows if row.name not in COST_ROWS))


def describe_today(assessment: Assessment, fill_limit: float) -> list[str]:
    """Return a line for each level, on what the loss of one unit does at the current fill."""
    if isinstance(assessment.survival, Missing):
        return [f"The effect of a loss is unknown: {assessment.survival.reason}."]
    incidents = {} if isinstance(assessment.incidents, Missing) else assessment.incidents
    lines = []
    for survival in _list_distinct_levels(assessment.survival):
        line = f"A lost {survival.level.replace('_', ' ')} {_describe_survival(survival)}."
        # Of the larger levels with the same units, only one is simulated.
        alike = (each.level for each in assessment.survival if each.unit_count == survival.unit_count)
        losses = next((incidents[level] for level in (survival.level, *alike) if level in incidents), ())
        if survival.tolerated and losses:
            line += f" {_describe_rebuild(losses, fill_limit)}."
        lines.append(line)
    return lines


def _list_distinct_levels(levels: Sequence[Survival]) -> list[Survival]:
    """Return the levels without those that have one unit, or whose units are single machines."""
    machine_count = next((each.unit_count for each in levels if each.level == "machine"), 0)
    return [each for each in levels if each.level in ("disk", "machine") or 1 < each.unit_count < machine_count]


def _describe_survival(survival: Survival) -> str:
    if not survival.tolerated:
        return f"DESTROYS DATA: {format_quantity(survival.lost_ratio, 'ratio')} of it, on average"
    if survival.tolerated_available:
        return "destroys no data"
    return f"destroys no data, but stops {' and '.join(survival.limited_by)}"


def _describe_rebuild(losses: Sequence[UnitLoss], fill_limit: float) -> str:
    outcomes = {loss.outcome for loss in losses}
    worst = RepairOutcome.find_worst(outcomes)
    if worst is not RepairOutcome.REPAIRED:
        example = next(loss.unit for loss in losses if loss.outcome is worst)
        consequence = describe_consequence(worst, losses)
        return capitalize(consequence) if len(outcomes) == 1 else f"For some, such as {example}, {consequence}"
    fullest_ratio = max(loss.fullest_ratio for loss in losses)
    excess = f", above the limit of {format_quantity(fill_limit, 'ratio')}" if fullest_ratio > fill_limit else ""
    return f"Rebuilding it fills a disk up to {format_quantity(fullest_ratio, 'ratio')}{excess}"


def describe_safer_spread(loaded: Loaded, assessment: Assessment) -> list[str]:
    """Return a line with the spread rule under which the losses that destroy data would not, if there is one."""
    assert loaded.scenario.pangu is not None
    spread = tighten_spread(loaded, loaded.scenario.pangu.scheme)
    survivals = () if isinstance(assessment.survival, Missing) else assessment.survival
    levels = [each.level for each in survivals if not each.tolerated and each.level in spread]
    if not levels:
        return []
    return [f"With pangu.spread: {format_spread(spread)}, a lost {' or '.join(levels)} would destroy no data."]


def tighten_spread(variant: Loaded, scheme: Redundancy) -> dict[str, int]:
    """Return the most even limits that the current domains allow, for the levels at which the data then survives a loss.

    If possible, they leave a rack or a machine on which to rebuild.
    """
    cluster = variant.scenario.cluster
    machines, racks = cluster.inventory.with_disks
    domains = {"zone": [len(cluster.zone_names)], "rack": [racks - 1, racks], "machine": [machines - 1, machines]}
    if racks == machines or cluster.unknown_racks:
        del domains["rack"]
    limits = {}
    for level, counts in domains.items():
        even = (math.ceil(scheme.width / count) for count in counts if count)
        if limit := next((limit for limit in even if limit < scheme.fewest_fatal), 0):
            limits[level] = limit
    return limits


def format_spread(limits: dict[str, int]) -> str:
    """Return the limits of a spread rule in YAML."""
    return "{" + ", ".join(f"{level}: {limit}" for level, limit in limits.items()) + "}"
