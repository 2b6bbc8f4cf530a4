"""Chooses what all designs of one table share. It follows from the file and the command, never from the candidates."""

from collections.abc import Sequence

from feitian_sim.experiments.planning.model import Assumptions
from feitian_sim.experiments.planning.risk.risks import OUTAGE_LOSS_RATIO, select_yearly_faults
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.design_rows import LEVELS
from feitian_sim.scenario.model import Scenario


def choose_reserved_level(scenario: Scenario, incidents: Sequence[str] = ()) -> str:
    """Return the level of the reserve, of the worst repair and of the run with clients.

    It is the largest level among ``incidents``; ``all``, ``growth`` and named units are no levels. Otherwise it is the
    largest level of ``pangu.spread`` in ``scenario``, which is the file before any variant is applied. Without that key
    it is the rack, or the machine if the cluster has one rack or an unknown one.
    """
    if named := [level for level in LEVELS if level in incidents]:
        return named[-1]
    if scenario.pangu is not None and scenario.pangu.spread is not None:
        limits = scenario.pangu.spread.model_dump(exclude_none=True)
        return max(limits, key=LEVELS.index)
    return "rack" if len(scenario.cluster.rack_names) > 1 and not scenario.cluster.unknown_racks else "machine"


def describe_assumptions(loaded: Loaded, reserved_level: str) -> Assumptions:
    """Return the assumptions of a scenario, with this level. It needs no layout."""
    faults = select_yearly_faults(loaded)
    return Assumptions(
        reserved_level=reserved_level,
        faults=faults.describe(),
        has_stated_faults=not faults.device_defaults,
        has_stated_rack_loss=faults.has_stated_rack_loss,
        never_lost=faults.never_lost,
        outage_loss_ratio=OUTAGE_LOSS_RATIO,
    )
