"""Collects the timeline of a finished run from its triggers and from the periods that its systems report."""

from collections.abc import Mapping, Sequence

from feitian_sim.experiments.answer.triggers import list_triggers
from feitian_sim.faults.fault import Fault
from feitian_sim.kernel.measures.incident import Period, Timeline, divide
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.runtime.subsystem import Subsystem, resolve_reference
from feitian_sim.scenario.subsystems import SUBSYSTEMS


def build_timeline(
    run: Tables,
    subsystems: Sequence[Subsystem] = SUBSYSTEMS,
    descriptions: Mapping[str, str] | None = None,
    faults: Sequence[Fault] = (),
) -> Timeline:
    """Return the triggers, periods and segments of a run. All its loads share the segments.

    ``descriptions``: by full name, the text for a target of a fault that has one. ``faults``: those of the scenario.
    """
    triggers = list_triggers(run, descriptions, faults)
    periods = tuple(period for system in subsystems for period in resolve_reference(system.periods)(run))
    return Timeline(triggers=triggers, periods=periods, segments=divide(triggers, periods, run.warmup_s, run.duration_s))


def list_periods(run: Tables, system_name: str) -> tuple[Period, ...]:
    """Return the periods that one built-in system reports. Unlike a whole timeline, this imports no other system."""
    (system,) = (system for system in SUBSYSTEMS if system.name == system_name)
    return tuple(resolve_reference(system.periods)(run))
