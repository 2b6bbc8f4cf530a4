"""Keys that name a policy: by an id, by an id with options, or as a class of the user's own."""

from collections.abc import Iterator
from typing import Any

from pydantic import TypeAdapter, ValidationError

from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.settings.value_errors import format_value_error
from feitian_sim.runtime.lint import KeyPath, format_suggestion
from feitian_sim.runtime.subsystem import Choice
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.loader import is_reference, list_fields


def split_kind_and_options(value: str | dict[str, Any]) -> tuple[Any, dict[str, Any]]:
    """Split a value such as ``{kind: copyset, scatter_width: 4}`` into its kind and its options."""
    if isinstance(value, str):
        return value, {}
    return value.get("kind"), {name: option for name, option in value.items() if name != "kind"}


def check_policies(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that each policy is a known id or a user's class, and that a built-in policy's options are valid."""
    configs = partial_scenario.scenario.collect_configs()
    for subsystem in partial_scenario.scenario.subsystems:
        for choice in subsystem.choices if subsystem.name in configs else ():
            path = tuple(choice.key.split("."))
            if choice.table and partial_scenario.is_valid(path):
                value = configs[subsystem.name]
                for part in path[1:]:
                    value = getattr(value, part)
                # The items of a list have their types from their model.
                yield from () if isinstance(value, tuple) else _check_choice(partial_scenario, path, value, choice)


def _check_choice(
    partial_scenario: PartialScenario, path: KeyPath, value: str | dict[str, Any], choice: Choice
) -> Iterator[Problem]:
    kind, options = split_kind_and_options(value)
    where = (*path, "kind") if isinstance(value, dict) else path
    if is_reference(kind):
        return
    if not isinstance(kind, str) or kind not in choice.table:
        known = format_suggestion(str(kind), [*choice.table, "file.py:Class"])
        yield partial_scenario.create_problem(where, f"{choice.key}: there is no {choice.what} {kind!r}{known}")
        return
    policy = choice.table[kind]
    names = list_fields(policy)
    for name in options:
        if name not in names:
            message = f"the {choice.what} {kind} has no option {name!r}{format_suggestion(name, names)}"
            yield partial_scenario.create_problem((*path, name), message, at_key=True)
    try:
        TypeAdapter(policy).validate_python({name: options[name] for name in options if name in names})
    except ValidationError as error:
        for found in error.errors():
            yield partial_scenario.create_problem(
                (*path, *found["loc"]), f"the {choice.what} {kind}: {format_value_error(found)}"
            )
