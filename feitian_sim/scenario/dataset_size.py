"""Derives the size of the dataset from a fill: ``pangu.dataset.fill``, or the column of the machine list."""

from dataclasses import replace

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.problem import Problem
from feitian_sim.pangu.config.cell import DatasetConfig
from feitian_sim.pangu.dataset import estimate_data_bytes
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.roles import list_absent, list_machines_added_later

_KEY = ("pangu", "dataset")
#: Draws of the operations' random targets that must all leave the same capacity at the start.
_DRAWS = 16


def with_dataset_size(partial_scenario: PartialScenario) -> tuple[PartialScenario, list[Problem]]:
    """Derive ``pangu.dataset.bytes`` where it is left out. Return the scenario, and the problems that prevent it."""
    pangu = partial_scenario.scenario.pangu
    used_bytes = partial_scenario.cluster.listed_used_bytes
    if pangu is None or (pangu.dataset.bytes if pangu.dataset is not None else not used_bytes):
        return partial_scenario, []
    if pangu.dataset is None or pangu.dataset.fill is None:
        size_bytes = used_bytes * pangu.scheme.data_count // pangu.scheme.width
        return _with_bytes(partial_scenario, size_bytes), [] if size_bytes else _report_missing(partial_scenario)
    if not partial_scenario.is_valid(("cluster",)):
        return _with_bytes(partial_scenario, 0), []
    try:
        raw_bytes = pangu.dataset.fill * _find_initial_capacity_bytes(partial_scenario.scenario)
    except ScenarioError as error:
        return _with_bytes(partial_scenario, 0), [partial_scenario.create_problem((*_KEY, "fill"), str(error))]
    return _with_bytes(partial_scenario, estimate_data_bytes(pangu, raw_bytes)), []


def _with_bytes(partial_scenario: PartialScenario, size_bytes: int) -> PartialScenario:
    """Set the size of the dataset. With 0, drop the dataset as invalid."""
    pangu = partial_scenario.scenario.pangu
    assert pangu is not None
    dataset = (pangu.dataset or DatasetConfig()).model_copy(update={"bytes": size_bytes}) if size_bytes else None
    scenario = partial_scenario.scenario.model_copy(update={"pangu": pangu.model_copy(update={"dataset": dataset})})
    invalid = partial_scenario.invalid if size_bytes else partial_scenario.invalid | {_KEY}
    return replace(partial_scenario, scenario=scenario, invalid=invalid)


def _report_missing(partial_scenario: PartialScenario) -> list[Problem]:
    cluster = partial_scenario.source.data.get("cluster")
    # A wrong size has its problem already, and a list that could not be read may have a fill.
    is_unread = not partial_scenario.is_valid(("cluster",)) and isinstance(cluster, dict) and "machine_list" in cluster
    if is_unread or not partial_scenario.is_valid((*_KEY, "bytes"), (*_KEY, "fill")):
        return []
    message = (
        "'bytes' is missing in pangu.dataset: write it, or a share of the disks as in fill: 70%, or add the column fill "
        "to cluster.machine_list"
    )
    return [partial_scenario.create_problem(_KEY, message, at_key=True)]


def _find_initial_capacity_bytes(scenario: Scenario) -> int:
    """Return the raw capacity that is in service at the start. Raises ScenarioError if it differs between runs."""
    cluster = scenario.cluster
    if not list_machines_added_later(scenario):
        return cluster.capacity_bytes
    capacities = {name: kind.machine.capacity_bytes for name, kind in cluster.inventory.list_servers()}
    is_random = any(operation.target.mode != "all" for operation in scenario.operations)
    absent_bytes = set()
    for run in range(_DRAWS if is_random else 1):
        absent_bytes.add(sum(capacities.get(name, 0) for name in list_absent(scenario, run)))
    if len(absent_bytes) > 1:
        raise ScenarioError(
            "fill needs the capacity at the start, which depends on the machines that machine-add draws at random: name "
            "those machines in its target, or write bytes in place of fill"
        )
    return cluster.capacity_bytes - absent_bytes.pop()
