"""Checks and loads the key ``components`` of a scenario."""

from collections.abc import Iterable, Iterator
from typing import Any

from feitian_sim.kernel.problem import Problem
from feitian_sim.runtime.custom_classes import Named, split_reference
from feitian_sim.runtime.lint import format_suggestion
from feitian_sim.runtime.subsystem import ComponentKind, Subsystem
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.custom_parts import OwnPart
from feitian_sim.scenario.plugins.loader import is_reference

#: The value that keeps the built-in component, for comparisons.
DEFAULT = "default"


def list_components(subsystems: Iterable[Subsystem]) -> dict[str, ComponentKind]:
    """Return the components of these subsystems by name."""
    return {kind.name: kind for subsystem in subsystems for kind in subsystem.components}


def list_replaced(scenario: Scenario, parts: Iterable[OwnPart]) -> list[tuple[ComponentKind, OwnPart]]:
    """Return each component that one of ``parts`` replaces, with that part."""
    kinds = {f"components.{name}": kind for name, kind in list_components(scenario.subsystems).items()}
    return [(kinds[part.key], part) for part in parts if part.key in kinds]


def create_replacements(scenario: Scenario, parts: Iterable[OwnPart]) -> dict[type[Any], type[Any]]:
    """Return the users' classes for one run, with their options set, by the class that each replaces."""
    return {kind.base: part.create() for kind, part in list_replaced(scenario, parts)}


def _names_class(value: str | dict[str, Any]) -> bool:
    return is_reference(value.get("kind") if isinstance(value, dict) else value)


def find_component_classes(partial_scenario: PartialScenario) -> Iterator[Named]:
    """Yield the user's class of each valid entry."""
    kinds = list_components(partial_scenario.scenario.subsystems)
    for name, value in partial_scenario.scenario.components.items():
        if name in kinds and _names_class(value):
            kind = kinds[name]
            yield Named(("components", name), *split_reference(value), kind.base, kind.base.overridable)


def check_components(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Reject unknown names, values that name no class, and classes that do not fit or would not run."""
    scenario = partial_scenario.scenario
    owners = {kind.name: subsystem.name for subsystem in scenario.subsystems for kind in subsystem.components}
    for name, value in scenario.components.items():
        path = ("components", name)
        if name not in owners:
            yield partial_scenario.create_problem(
                path, f"there is no component {name!r}{format_suggestion(name, owners)}", at_key=True
            )
        elif value == DEFAULT:
            continue
        elif not _names_class(value):
            message = f"{value!r} names no class: write file.py:Class, {{kind: file.py:Class, OPTION: ...}} or {DEFAULT}"
            yield partial_scenario.create_problem(path, message)
        elif owners[name] not in scenario.collect_configs() and not partial_scenario.invalid:
            yield partial_scenario.create_problem(
                path, f"the scenario has no {owners[name]}: add it, or leave {name} out"
            )
    for kind, part in list_replaced(scenario, partial_scenario.policies):
        if part.own.is_imported and not issubclass(part.own.made, kind.base):
            yield Problem(part.position, f"{part.reference} must extend {kind.class_path}", part.key)
