"""Checks what a user's methods return against the annotations of their base class, so that an error names the method.

Only the kind of a result is checked, such as a number or a collection. Its range is for the caller to check.
"""

from annotationlib import Format, get_annotations
from collections.abc import Callable, Generator, Iterable, Mapping
from contextvars import ContextVar
from functools import cache, wraps
from inspect import isgeneratorfunction, unwrap
from math import isnan
from numbers import Real
from types import FunctionType, NoneType, SimpleNamespace, UnionType
from typing import Any, NamedTuple, Union, get_args, get_origin, get_type_hints

import numpy as np

from feitian_sim.kernel.plugin_errors import build_result_error
from feitian_sim.scenario.plugins.user_code import is_user_module, list_user_bases

#: The user's method that was called last. It is the first suspect if the simulator then fails.
LAST_CALLED: ContextVar[FunctionType | None] = ContextVar("last_called_plugin_method", default=None)


class _Expected(NamedTuple):
    types: tuple[Any, ...]
    text: str


_ANYTHING = _Expected((object,), "anything")


def guard_results(plugin: type[Any], contract: type[Any]) -> None:
    """Make the methods of ``contract`` that ``plugin`` overrides raise ScenarioError for a result of the wrong kind."""
    for owner in list_user_bases(plugin):
        for name, method in list(vars(owner).items()):
            declared = None if name.startswith(("_", "model_")) else getattr(contract, name, None)
            if not isinstance(method, FunctionType) or not isinstance(declared, FunctionType):
                continue
            # A class may hold a built-in method, which callers recognise by its identity.
            if (
                is_user_module(method.__module__ or "")
                and not isgeneratorfunction(method)
                and not hasattr(method, "is_guarded")
            ):
                setattr(owner, name, _guard(method, name, _read_annotation(declared)))


def _guard(method: FunctionType, name: str, expected: _Expected) -> Callable[..., Any]:
    @wraps(method)
    def call_and_check(self: object, /, *arguments: Any, **keywords: Any) -> Any:
        LAST_CALLED.set(method)
        result = method(self, *arguments, **keywords)
        if not isinstance(result, expected.types) or (isinstance(result, float) and isnan(result)):
            raise build_result_error(self, name, result, expected.text)
        return result

    vars(call_and_check)["is_guarded"] = True
    return call_and_check


@cache
def _read_annotation(method: FunctionType) -> _Expected:
    # Without the parameters, whose types may be imported only for type checking.
    result = get_annotations(method, format=Format.FORWARDREF).get("return", Any)
    result_only = SimpleNamespace(__annotations__={"return": result})
    try:
        hint = get_type_hints(result_only, unwrap(method).__globals__)["return"]
    except NameError:
        return _ANYTHING
    return _ANYTHING if hint is NoneType else _describe(hint)


def _describe(hint: Any) -> _Expected:
    kind = get_origin(hint) or hint
    if kind in (Union, UnionType):
        choices = [_describe(choice) for choice in get_args(hint)]
        return _Expected(tuple(choice.types for choice in choices), " or ".join(choice.text for choice in choices))
    for kinds, expected in _BY_ANNOTATION:
        if isinstance(kind, type) and issubclass(kind, kinds):
            return expected
    return _ANYTHING


#: The first row that matches applies.
_BY_ANNOTATION: tuple[tuple[Any, _Expected], ...] = (
    (NoneType, _Expected((NoneType,), "None")),
    (bool, _Expected((int, np.bool_, np.integer), "True or False")),
    (int, _Expected((int, Real, np.bool_), "an integer")),
    (float, _Expected((float, Real, np.bool_), "a number")),
    (str, _Expected((str,), "a string")),
    (Generator, _Expected((Generator,), "a generator: yield the events for which it waits")),
    (Mapping, _Expected((Mapping,), "a dict")),
    (Iterable, _Expected((Iterable,), "a list, a tuple or an array")),
    (Callable, _Expected((Callable,), "a function")),
)
