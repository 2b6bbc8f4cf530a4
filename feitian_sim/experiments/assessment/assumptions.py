"""Chooses what all designs of one table share. :mod:`.tasks` raises the level to the largest of any design."""

from __future__ import annotations

from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.model import Assumptions
from feitian_sim.experiments.assessment.risks import OUTAGE_LOSS_RATIO, select_yearly_faults
from feitian_sim.experiments.assessment.room import choose_reserved_level
from feitian_sim.scenario import Loaded


def choose_assumptions(today: Design) -> Assumptions:
    """Return the assumptions of a table whose only design is ``today``.

    Raises ScenarioError if its data cannot be placed.
    """
    return describe_assumptions(today.loaded, choose_reserved_level(today))


def describe_assumptions(loaded: Loaded, reserved_level: str | None) -> Assumptions:
    """Return the assumptions of a scenario, with this level. It needs no layout."""
    faults = select_yearly_faults(loaded)
    return Assumptions(
        fill_limit=loaded.scenario.fill_limit,
        reserved_level=reserved_level,
        faults=faults.describe(),
        has_stated_faults=not faults.device_defaults,
        has_stated_rack_loss=faults.has_stated_rack_loss,
        never_lost=faults.never_lost,
        outage_loss_ratio=OUTAGE_LOSS_RATIO,
    )
