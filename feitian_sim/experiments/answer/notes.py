"""Names the values for which a table of loads stands, so that their notes are shown with it."""

from collections.abc import Sequence

from feitian_sim.runtime.limitations import select_names
from feitian_sim.scenario import Scenario
from feitian_sim.scenario.load_kinds import load_kinds
from feitian_sim.scenario.metrics import list_declared_metrics


def list_load_values(scenario: Scenario, statistics: Sequence[str]) -> list[str]:
    """Return the names of the values for which a table of the scenario's loads with these ``statistics`` stands."""
    used_kinds = {getattr(load, "kind", "") for load in scenario.load}
    declared_ids = [metric.id for metric in list_declared_metrics(scenario.used)]
    ids = []
    for kind in load_kinds(scenario.used):
        if kind.name not in used_kinds:
            continue
        ids += [metric.id for metric in kind.metrics if metric.category in ("rate", "duration")]
        # A load that no subsystem declares is served by those that it needs.
        servers = [subsystem.name for subsystem in scenario.used if kind in subsystem.loads] or kind.needs
        for subsystem in scenario.used:
            if subsystem.name in servers:
                ids += select_names(declared_ids, subsystem.load_metrics)
    return [*ids, *(f"{metric}.{statistic}" for metric in ids for statistic in statistics)]
