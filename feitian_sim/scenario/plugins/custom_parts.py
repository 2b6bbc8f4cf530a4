"""Finds, loads and checks the user-defined classes that replace built-in policies in a scenario."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from pydantic import BaseModel

from feitian_sim.kernel.problem import Position, Problem
from feitian_sim.kernel.settings.types import WithOwnPolicy
from feitian_sim.pangu.redundancy.custom import LoadedCode
from feitian_sim.runtime.custom_classes import Named, split_reference
from feitian_sim.runtime.lint import KeyPath, ScenarioProblems, format_key_path, sort_problems
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.checks import check_class
from feitian_sim.scenario.plugins.loader import OwnClass, create_instance, is_reference, load_class, report_user_errors
from feitian_sim.scenario.plugins.results import guard_results

#: The sections whose values are set over the scenario to make its variants.
_VARIANTS = (("sweep",), ("variants",), ("conditions",), ("check", "knobs"), ("validation",))


@dataclass(frozen=True, slots=True)
class OwnPart:
    """A user-defined class, with its scenario key, source position and options."""

    key: str
    own: OwnClass
    options: Mapping[str, Any]
    position: Position

    @property
    def reference(self) -> str:
        """The class reference as written in the scenario: ``file.py:Class``."""
        return self.own.reference

    @property
    def file(self) -> Path:
        """The file that defines the class."""
        return self.own.file

    def create(self) -> Any:
        """Return a new object of the class, with its own copy of the options. Raises ScenarioProblems."""
        return create_instance(self.own, dict(self.options), self.position)


def find_policy_classes(partial_scenario: PartialScenario) -> Iterator[Named]:
    """Yield the user-defined classes that the scenario selects in place of built-in policies."""
    for choice in (choice for subsystem in partial_scenario.scenario.subsystems for choice in subsystem.choices):
        for where, item in _list_policies_at(partial_scenario.source.data, tuple(choice.key.split("."))):
            options = dict(item) if isinstance(item, dict) else {}
            reference = options.pop("kind", None) if isinstance(item, dict) else item
            if isinstance(reference, str) and is_reference(reference):
                place = (*where, "kind") if isinstance(item, dict) else where
                yield Named(where, reference, options, choice.extends, choice.methods, place)
    for where, section in _list_sections_with_policy(partial_scenario.scenario, ()):
        assert section.policy is not None, "only sections that name a policy are yielded"
        base, path = section.get_policy_base(), (*where, "policy")
        methods = tuple(name for name in vars(base) if not name.startswith("_"))
        place = (*path, "kind") if isinstance(section.policy, dict) else path
        yield Named(path, *split_reference(section.policy), base, methods, place)


def _list_children(value: Any) -> Iterable[tuple[Any, Any]]:
    if isinstance(value, BaseModel | dict):
        return (value if isinstance(value, dict) else vars(value)).items()
    return enumerate(value) if isinstance(value, tuple | list) else ()


def _list_sections_with_policy(value: Any, path: KeyPath) -> Iterator[tuple[KeyPath, WithOwnPolicy]]:
    if isinstance(value, WithOwnPolicy) and value.policy is not None:
        yield path, value
    for key, child in _list_children(value):
        yield from _list_sections_with_policy(child, (*path, key))


def with_bound_policies(value: Any, parts: Sequence[OwnPart], path: KeyPath = ()) -> Any:
    """Return ``value``, a scenario or its part at ``path``, with each client and admission section bound to its class."""
    if not parts:
        return value
    bound = {key: with_bound_policies(child, parts, (*path, key)) for key, child in _list_children(value)}
    if changed := {key: bound[key] for key, child in _list_children(value) if bound[key] is not child}:
        if isinstance(value, BaseModel):
            value = value.model_copy(update=changed)
        else:
            value = bound if isinstance(value, dict) else type(value)(bound.values())
    if isinstance(value, WithOwnPolicy) and value.policy is not None:
        return value.bind(next(part.create for part in parts if part.key == format_key_path((*path, "policy"))))
    return value


def with_loaded_code(
    partial_scenario: PartialScenario, parts: Iterable[OwnPart]
) -> tuple[PartialScenario, list[Problem]]:
    """Put the object of a user's erasure code into ``pangu.redundancy``, since lint and all studies read that key."""
    scenario = partial_scenario.scenario
    if scenario.pangu is None or not isinstance(written := scenario.pangu.redundancy, dict):
        return partial_scenario, []
    reference, options = split_reference(written)
    part = next((part for part in parts if part.reference == reference), None)
    if part is None:
        return partial_scenario, [partial_scenario.create_problem(("pangu", "redundancy"), f"{reference} is not loaded")]
    if not part.own.is_imported:
        return partial_scenario, []
    try:
        with report_user_errors((part.own,)):
            code = replace(part, options=options).create()
            if code.fewest_fatal < 2:
                message = f"{reference} does not survive the loss of one piece: test it with check_erasure_code"
                return partial_scenario, [Problem(part.position, message, part.key)]
    except ScenarioProblems as error:
        return partial_scenario, list(error.problems)
    pangu = scenario.pangu.model_copy(update={"redundancy": LoadedCode(written, code)})
    return replace(partial_scenario, scenario=scenario.model_copy(update={"pangu": pangu})), []


def find(
    partial_scenario: PartialScenario, base_dir: Path, named: Iterable[Named]
) -> tuple[tuple[OwnPart, ...], list[Problem]]:
    """Load and trial-instantiate the ``named`` user classes. Return the loaded parts and the problems found."""
    parts: list[OwnPart] = []
    problems: list[Problem] = []
    for named_class in named:
        position = partial_scenario.source.locate_value(named_class.place or named_class.path)
        try:
            own = load_class(named_class.reference, base_dir, position, contract=named_class.contract)
            part = OwnPart(format_key_path(named_class.path), own, named_class.options, position)
            if own.is_imported:
                _check_methods(part, named_class)
                check_class(own)
                guard_results(own.made, own.contract)
                part.create()
            parts.append(part)
        except ScenarioProblems as error:
            problems += error.problems
    return tuple(parts), problems


def note_unchecked_classes(partial_scenario: PartialScenario, parts: Iterable[OwnPart]) -> tuple[Problem, ...]:
    """Return a note for each class that was not checked because it is untrusted or only a variant names it."""
    notes = [
        Problem(part.position, f"{part.reference} was not checked: that executes its file, which needs --trust", part.key)
        for part in parts
        if not part.own.is_imported
    ]
    for section in _VARIANTS:
        for path, reference in _find_references(_get_at_path(partial_scenario.source.data, section), section):
            message = f"{reference} was not checked: it is imported when its variant is run"
            notes.append(partial_scenario.create_problem(path, message))
    return sort_problems(notes)


def _find_references(data: Any, path: KeyPath) -> Iterator[tuple[KeyPath, str]]:
    if isinstance(data, dict | list):
        for key, value in data.items() if isinstance(data, dict) else enumerate(data):
            yield from _find_references(value, (*path, key))
    elif is_reference(data):
        yield path, data


def _check_methods(part: OwnPart, named: Named) -> None:
    """Reject a class in which a required method is missing or still abstract."""
    made = part.own.made
    undefined: frozenset[str] = getattr(made, "__abstractmethods__", frozenset())
    missing = [name for name in named.methods if name in undefined or not callable(getattr(made, name, None))]
    if missing:
        place, line = part.own.place
        base = f"{named.contract.__module__}.{named.contract.__name__}"
        remedy = f"define {'it' if len(missing) == 1 else 'them'}" if undefined else f"extend {base}"
        message = f"{part.reference} ({place}:{line}) does not fit {part.key}: it has no {', '.join(missing)}; {remedy}"
        raise ScenarioProblems([Problem(part.position, message, part.key)])


def _list_policies_at(data: Any, path: KeyPath) -> Iterator[tuple[KeyPath, Any]]:
    """Yield the key path and value of the policy at ``path``, or of each policy if ``path`` holds a list."""
    value = _get_at_path(data, path)
    if isinstance(value, list):
        yield from (((*path, place), item) for place, item in enumerate(value))
    else:
        yield path, value


def _get_at_path(data: Any, path: KeyPath) -> Any:
    for key in path:
        data = data.get(key) if isinstance(data, dict) else None
    return data
