"""Keys that name a policy: by an id, by an id with options, or as a class of the user's own."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from pydantic import TypeAdapter, ValidationError

from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.settings.value_errors import format_value_error
from feitian_sim.runtime.lint import KeyPath, suggestion
from feitian_sim.runtime.subsystem import Choice
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.loader import fields_of, is_reference
from feitian_sim.scenario.renamed import POLICY_OPTIONS


def kind_and_options(value: str | dict[str, Any]) -> tuple[Any, dict[str, Any]]:
    """Split a value such as ``{kind: copyset, scatter_width: 4}`` into its kind and its options."""
    if isinstance(value, str):
        return value, {}
    return value.get("kind"), {name: option for name, option in value.items() if name != "kind"}


def policies_are_known(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that each policy is a known id or a user's class, and that a built-in policy's options are valid."""
    configs = partial_scenario.scenario.configured()
    for subsystem in partial_scenario.scenario.subsystems:
        for choice in subsystem.choices if subsystem.name in configs else ():
            path = tuple(choice.key.split("."))
            if choice.table and partial_scenario.is_valid(path):
                value = configs[subsystem.name]
                for part in path[1:]:
                    value = getattr(value, part)
                # The items of a list have their types from their model.
                yield from () if isinstance(value, tuple) else _choice_is_known(partial_scenario, path, value, choice)


def _choice_is_known(
    partial_scenario: PartialScenario, path: KeyPath, value: str | dict[str, Any], choice: Choice
) -> Iterator[Problem]:
    kind, options = kind_and_options(value)
    where = (*path, "kind") if isinstance(value, dict) else path
    if is_reference(kind):
        return
    if not isinstance(kind, str) or kind not in choice.table:
        known = suggestion(str(kind), [*choice.table, "file.py:Class"])
        yield partial_scenario.problem(where, f"{choice.key}: there is no {choice.what} {kind!r}{known}")
        return
    policy = choice.table[kind]
    names = fields_of(policy)
    for name in options:
        if name not in names:
            new = POLICY_OPTIONS.get(f"{kind}.{name}")
            hint = f"; it was renamed to {new!r}" if new else suggestion(name, names)
            message = f"the {choice.what} {kind} has no option {name!r}{hint}"
            yield partial_scenario.problem((*path, name), message, at_key=True)
    try:
        TypeAdapter(policy).validate_python({name: options[name] for name in options if name in names})
    except ValidationError as error:
        for found in error.errors():
            yield partial_scenario.problem(
                (*path, *found["loc"]), f"the {choice.what} {kind}: {format_value_error(found)}"
            )
