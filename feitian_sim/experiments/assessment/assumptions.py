"""Chooses what all designs of one table share. :mod:`.tasks` raises the level to the largest of any design."""

from __future__ import annotations

from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.model import Assumptions
from feitian_sim.experiments.assessment.risks import OUTAGE_LOSS_RATIO, select_yearly_faults
from feitian_sim.experiments.assessment.room import choose_reserved_level


def choose_assumptions(today: Design) -> Assumptions:
    """Return the assumptions of a table whose only design is ``today``.

    Raises ScenarioError if its data cannot be placed.
    """
    faults = select_yearly_faults(today.loaded)
    return Assumptions(
        fill_limit=today.loaded.scenario.fill_limit,
        reserved_level=choose_reserved_level(today),
        faults=faults.describe(),
        has_stated_faults=not faults.device_defaults,
        has_stated_rack_loss=faults.has_stated_rack_loss,
        never_lost=faults.never_lost,
        outage_loss_ratio=OUTAGE_LOSS_RATIO,
    )
