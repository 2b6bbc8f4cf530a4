"""Lint rules for ``clients_on`` of loads, and ``first_leader`` of services."""

from collections.abc import Iterator

from feitian_sim.hardware.location import Location, select_client_machines
from feitian_sim.kernel.problem import Problem
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.roles import list_bare_machines, list_machines_added_later


def _find_values(partial_scenario: PartialScenario, key: str) -> Iterator[tuple[KeyPath, Location | str]]:
    if partial_scenario.is_valid(("cluster",), ("operations",)):
        for path, model in partial_scenario.list_models():
            if (value := vars(model).get(key)) is not None:
                yield (*path, key), value


def _check_names(partial_scenario: PartialScenario, path: KeyPath, location: Location | str) -> list[Problem]:
    messages = location.find_unknown_names(partial_scenario.scenario.cluster) if isinstance(location, Location) else {}
    return [partial_scenario.create_problem((*path, key), message) for key, message in messages.items()]


def check_client_machines(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that each ``clients_on`` selects a machine, and that the model can place clients."""
    scenario = partial_scenario.scenario
    for path, clients_on in _find_values(partial_scenario, "clients_on"):
        batched = [
            name for name, config in scenario.collect_configs().items() if getattr(config, "model", "") == "batched"
        ]
        if problems := _check_names(partial_scenario, path, clients_on):
            yield from problems
        elif batched:
            message = f"the batched model cannot place clients: remove clients_on, or set {batched[0]}.model: explicit"
            yield partial_scenario.create_problem(path, message)
        elif not select_client_machines(clients_on, scenario.cluster, list_machines_added_later(scenario)):
            yield partial_scenario.create_problem(
                path,
                "no machine meets all these conditions at the start of the run. A zone alone means its client machines, "
                "which take the zones in turn: raise cluster.clients.machines, or name a rack of that zone",
            )


def check_first_leader_machines(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that each ``first_leader`` selects a server that can lead from the start."""
    scenario = partial_scenario.scenario
    cluster = scenario.cluster
    for path, location in _find_values(partial_scenario, "first_leader"):
        assert isinstance(location, Location)
        if problems := _check_names(partial_scenario, path, location):
            yield from problems
            continue
        absent = {*list_machines_added_later(scenario), *list_bare_machines(scenario)}
        eligible = {
            name for name, kind in cluster.inventory.list_servers() if kind.machine.disk_count and name not in absent
        }
        if eligible.isdisjoint(location.select(cluster)):
            yield partial_scenario.create_problem(
                path,
                "no server that can lead meets all these conditions: name one that has disks, and is present and "
                "installed at the start of the run",
            )
