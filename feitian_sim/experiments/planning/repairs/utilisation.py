"""What is most utilised during the worst repair of a design, measured as in any run."""

from feitian_sim.experiments.copy_usage import measure_repair
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.observed import (
    list_run_settings,
    observe_to_end,
    reload_steady,
    share_layout,
)
from feitian_sim.experiments.planning.model import (
    CONSEQUENCES,
    Assumptions,
    Clients,
    Missing,
    RepairOutcome,
    Utilisation,
)
from feitian_sim.experiments.runs.single_run import Done
from feitian_sim.experiments.studies.incidents import AT_RISK, create_loss
from feitian_sim.kernel.measures.shortfall import find_shortfall, format_remedy
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.source.overrides import format_replacement


def measure_worst_utilisation(
    design: Design, assumptions: Assumptions, clients: Clients | Missing
) -> Utilisation | Missing:
    """Run the loss of the reserved level that takes the longest to repair, beside the steady loads.

    The run of ``clients`` has had that loss, unless there is none or the incidents name another unit.
    """
    if reason := design.unbatched_reason:
        return Missing(reason)
    level = assumptions.reserved_level
    if not design.losses.units[level].names[0]:
        # A cluster without zones is all in one.
        return Missing(CONSEQUENCES[RepairOutcome.LOST], RepairOutcome.LOST)
    losses = design.losses.list_losses(level)
    outcome = RepairOutcome.find_worst(loss.outcome for loss in losses.values())
    if outcome not in (RepairOutcome.REPAIRED, RepairOutcome.MISPLACED):
        return Missing(CONSEQUENCES[outcome], outcome)
    worst = design.losses.find_worst(level)
    if (
        isinstance(clients, Clients)
        and clients.utilisation
        and (clients.level, clients.unit) == (level, losses[worst].unit)
    ):
        return clients.utilisation
    design.notify(f"measuring the utilisation while {level.replace('_', ' ')} {losses[worst].unit} is repaired")
    fault = create_loss(design.loaded.scenario.cluster, f"{level}={worst}")
    failing = reload_steady(
        design.loaded,
        *list_run_settings(design, ()),
        format_replacement("faults", [fault]),
        lint=False,
    )
    with share_layout(design):
        done = observe_to_end(failing, design.run, losses[worst].at_risk_s, AT_RISK, [AT_RISK])
    return find_most_utilised(failing, done)


def find_most_utilised(loaded: Loaded, done: Done) -> Utilisation | Missing:
    """Return the most utilised resource during the repair of a run."""
    run = MeasuredRun(scenario=loaded.scenario, values=done.record.metrics, tables=done.tables)
    if (usage := measure_repair(run).most_utilised) is not None:
        return Utilisation(resource=usage.label, ratio=usage.max_ratio)
    if shortfall := find_shortfall(done.record.shortfalls, AT_RISK):
        return Missing(f"{shortfall.reason}: {format_remedy(shortfall)}")
    return Missing("the worst repair copies no data")
