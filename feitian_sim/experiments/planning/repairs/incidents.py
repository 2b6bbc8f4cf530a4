"""The repairs after the loss of one disk, machine, rack, power domain or zone."""

from collections.abc import Sequence

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.imported import withhold_times
from feitian_sim.experiments.planning.model import Assumptions, Missing, UnitLoss
from feitian_sim.experiments.studies.incidents import ALL_LEVELS
from feitian_sim.scenario.design_rows import LEVELS


def simulate_incidents(
    design: Design, assumptions: Assumptions, incidents: Sequence[str] = ()
) -> dict[str, tuple[UnitLoss, ...]] | Missing:
    """Return the losses of each of ``incidents`` and of the reserved level: levels by size, and then named units.

    An incident is a level, or names its unit as in ``machine=ada``. By default, and for ``all``, they are the
    levels that have several units, and other ones than a smaller level, and machines. What is no loss, or has no unit in
    this design, is left out. Raises ScenarioError if the data cannot be placed.
    """
    design.warn_of_low_fill()
    if reason := design.unbatched_reason:
        return Missing(reason)
    design.warn_of_few_rows()
    losses = design.losses
    wanted = {*incidents, assumptions.reserved_level}
    if not incidents or ALL_LEVELS in incidents:
        wanted.update(losses.levels)
        # Even with one disk, a machine is another incident: only a timeout shows its loss.
        if len(losses.units["machine"].names) > 1:
            wanted.add("machine")
    losses_by_incident = {
        level: tuple(losses.list_losses(level).values())
        for level, units in losses.units.items()
        if level in wanted and units.names[0]
    }
    for text in incidents:
        level, _, pattern = text.partition("=")
        if level in LEVELS and pattern and (name := losses.find_unit(level, pattern)):
            losses_by_incident[text] = tuple(losses.list_losses(level, {name: 1.0}).values())
    return dict(withhold_times(design.loaded, losses_by_incident))
