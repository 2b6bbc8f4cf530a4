"""Lint for options without effect: finds the keys of a scenario whose values differ from their defaults.

Values are compared, so a resolved scenario, which spells out every default, has the same changed keys as its source.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from pydantic import BaseModel

from feitian_sim.kernel.distributions import Distribution
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.settings.types import parse_default
from feitian_sim.runtime.lint import KeyPath, LintContext, format_key_path


@dataclass(frozen=True, slots=True)
class Rule[Context]:
    """Lint rule: ``keys`` of a ``model`` object have no effect if ``applies(instance, scenario)`` is true."""

    #: The model, or its ``"module:name"``, which is never imported.
    model: type[BaseModel] | str
    #: Dotted field names, separated by spaces.
    keys: str
    applies: Callable[[Any, Context], object]
    #: Completes the sentence "KEY has no effect ...".
    reason: str


def check_ineffective_keys[Context](
    scenario: LintContext,
    rules: Sequence[Rule[Context]],
    context: Context,
    more: Iterable[tuple[KeyPath, BaseModel]] = (),
) -> Iterator[Problem]:
    """Yield a warning for each non-default key that has no effect according to ``rules``.

    ``more`` lists additional models to check, which the scenario holds as plain data.
    """
    for path, model in (*scenario.list_models(), *more):
        bases = type(model).__mro__
        names = {*bases, *(f"{base.__module__}:{base.__name__}" for base in bases)}
        for rule in rules:
            if rule.model in names and rule.applies(model, context):
                for changed in [(*path, *below) for key in rule.keys.split() for below in find_changed_keys(model, key)]:
                    yield scenario.create_problem(changed, f"{format_key_path(changed)} has no effect {rule.reason}")


def find_changed_keys(model: BaseModel, key: str) -> Iterator[KeyPath]:
    """Yield the paths at or below the dotted ``key`` of ``model`` whose values are not the defaults.

    Paths are relative to ``model`` and spelled as in YAML. ``*`` matches every item of a list. An optional section that
    is present counts as one changed key. Raises KeyError for a key that the model does not have.
    """
    name, _, rest = key.partition(".")
    field, value = type(model).model_fields[name], getattr(model, name)
    path = (field.alias or name,)
    if rest.startswith("*."):
        for index, item in enumerate(value):
            yield from ((*path, index, *below) for below in find_changed_keys(item, rest.removeprefix("*.")))
    elif rest:
        if value is not None:
            yield from ((*path, *below) for below in find_changed_keys(value, rest))
    elif value != field.default:  # Most defaults need not be parsed.
        yield from _find_differences(path, value, parse_default(type(model), name))


def walk_models(value: object, path: KeyPath = ()) -> Iterator[tuple[KeyPath, BaseModel]]:
    """Yield every pydantic model in ``value``, including ``value`` itself, with its key path."""
    if isinstance(value, BaseModel):
        yield path, value
        for name, field in type(value).model_fields.items():
            inner = getattr(value, name)
            # Most values are scalars, and the tests for abstract classes are slow.
            if inner is not None and not isinstance(inner, (int, float, str)):
                yield from walk_models(inner, (*path, field.alias or name))
    elif isinstance(value, tuple):
        for index, item in enumerate(value):
            yield from walk_models(item, (*path, index))
    elif isinstance(value, Mapping):
        for key, item in value.items():
            yield from walk_models(item, (*path, key))


def _find_differences(path: KeyPath, value: object, default: object) -> Iterator[KeyPath]:
    if isinstance(value, BaseModel) and type(value) is type(default) and not isinstance(value, Distribution):
        for name, field in type(value).model_fields.items():
            yield from _find_differences((*path, field.alias or name), getattr(value, name), getattr(default, name))
    elif value != default:
        yield path
