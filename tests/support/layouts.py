"""Single parts of the assessment of a scenario's design."""

from feitian_sim.experiments.planning.capacity.room import measure_room
from feitian_sim.experiments.planning.capacity.survey import survey_layout
from feitian_sim.experiments.planning.capacity.survival import measure_survival
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import RepairOutcome, Room, Survival, UnitLoss
from feitian_sim.experiments.planning.repairs.incidents import simulate_incidents
from feitian_sim.pangu.risk.survey import Survey
from feitian_sim.scenario import Loaded
from tests.support.assumptions import choose_assumptions


def survey_of(loaded: Loaded) -> Survey:
    """Return the measures of the layout."""
    return survey_layout(Design(loaded))


def list_survival(loaded: Loaded) -> dict[str, Survival]:
    """Return what the design survives, by level."""
    return {survival.level: survival for survival in measure_survival(Design(loaded))}


def list_losses(loaded: Loaded, level: str) -> tuple[UnitLoss, ...]:
    """Return the simulated losses of the units of a level."""
    design = Design(loaded)
    return simulate_incidents(design, choose_assumptions(design, [level]), [level])[level]


def find_outcome(loaded: Loaded, level: str) -> RepairOutcome:
    """Return the worst outcome of the loss of one unit of a level."""
    return min((loss.outcome for loss in list_losses(loaded, level)), key=list(RepairOutcome).index)


def find_room(loaded: Loaded, reserved_level: str | None = None) -> Room:
    """Return the capacity with room to rebuild one unit of this level, or else at the fill limit alone."""
    room = measure_room(Design(loaded), reserved_level)
    assert isinstance(room, Room), room
    assert room.failure is None, room.failure
    return room


def compute_usable_tb(loaded: Loaded, reserved_level: str | None = None) -> float:
    """Return the capacity of :func:`find_room` in TB."""
    return find_room(loaded, reserved_level).usable_bytes / 1e12
