"""Preloading: computes the data that exists at the start of a run, before any subsystem is built."""

from typing import Any

from feitian_sim.pangu.master.server import MASTER_ROLE
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.subsystem import resolve_reference
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.roles import assign_roles, list_bare_machines


def preload_options(scenario: Scenario, context: CellContext) -> dict[str, dict[str, Any]]:
    """Return the preloaded data as build arguments, by subsystem. Raises ScenarioError for bad input files.

    The result is empty if Pangu is not installed at the start: the workloads then write their own data.
    """
    configs = scenario.collect_configs()
    hooks = [subsystem.preload for subsystem in scenario.subsystems if subsystem.name in configs and subsystem.preload]
    if not hooks or _is_pangu_bare(scenario):
        return {}
    loads = dict(zip(load_names(scenario.load), scenario.load, strict=True))
    options: dict[str, dict[str, Any]] = {}
    for hook in hooks:
        for name, arguments in resolve_reference(hook)(context, configs, loads).items():
            # dict() raises if two subsystems pass the same argument.
            options[name] = dict(**options.get(name, {}), **arguments)
    return options


def _is_pangu_bare(scenario: Scenario) -> bool:
    masters, bare = assign_roles(scenario).get(MASTER_ROLE, ()), dict.fromkeys(list_bare_machines(scenario))
    return bool(masters) and all(name in bare for name in masters)
