"""Converts pydantic errors to scenario problems, with source position, allowed values and closest name.

Each error's ``loc`` is followed through the data to the key or value that it is about. An unknown key is reported at the
key, a wrong value at the value, a missing key at the mapping that should contain it.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from math import isfinite
from typing import Any, get_args

from pydantic import BaseModel
from pydantic_core import ErrorDetails

from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.settings.value_errors import describe, format_value_error
from feitian_sim.runtime.lint import KeyPath, find_nearest, format_key_path, format_names, format_suggestion
from feitian_sim.scenario.source.schema_walk import Branch, Place, index_fields, list_branches, locate, rebuild_annotation
from feitian_sim.scenario.source.yaml_nodes import Source

#: The keys with which the kinds of faults say how long they last.
_ENDING_KEYS = ("duration", "restart_after", "replace_after")


def convert_errors_to_problems(source: Source, model: type[BaseModel], errors: Iterable[ErrorDetails]) -> list[Problem]:
    """Convert pydantic errors to problems, dropping errors that are only side effects of other errors."""
    placed = [(locate(model, source.data, error["loc"]), error) for error in errors]
    return [
        _create_problem(source, place, error)
        for place, error in placed
        if not _is_other_shape(place, error, placed)
        and not _is_misspelt(place, error, placed)
        and not _is_emptied(place, error, placed)
    ]


def _is_other_shape(place: Place, error: ErrorDetails, placed: Sequence[tuple[Place, ErrorDetails]]) -> bool:
    """Return whether ``error`` is a type mismatch with a union alternative that the user did not intend.

    That is assumed if another error concerns the content of the same value, or a value inside it.
    """
    depth = len(place.path)
    is_no_date = any(where.path == place.path and other["type"].startswith("date_") for where, other in placed)
    if is_no_date and error["type"].startswith("float_"):
        # The error of the date names both alternatives.
        return True
    return _is_mismatch(error) and any(
        where.path[:depth] == place.path and (len(where.path) > depth or not _is_mismatch(other))
        for where, other in placed
    )


def _is_mismatch(error: ErrorDetails) -> bool:
    is_name_expected = error["type"] == "literal_error" and isinstance(error["input"], (dict, list))
    return is_name_expected or error["type"].endswith("_type")


def _is_misspelt(place: Place, error: ErrorDetails, placed: Sequence[tuple[Place, ErrorDetails]]) -> bool:
    """Return whether a "missing key" error is caused by a misspelt key, which is reported separately."""
    return error["type"] == "missing" and any(
        other["type"] == "extra_forbidden"
        and where.path[:-1] == place.path
        and find_nearest(str(where.path[-1]), _list_keys(where.parents)) == place.rest[-1]
        for where, other in placed
        if place.rest
    )


def _is_emptied(place: Place, error: ErrorDetails, placed: Sequence[tuple[Place, ErrorDetails]]) -> bool:
    """Whether a list is too short only because some of its items are wrong; those have their own problems."""
    depth = len(place.path)
    return error["type"] == "too_short" and any(
        len(where.path) > depth and where.path[:depth] == place.path for where, _ in placed
    )


def _list_keys(parents: Iterable[Branch]) -> list[str]:
    return [name for branch in parents if branch.model for name in index_fields(branch.model)]


def _create_problem(source: Source, place: Place, error: ErrorDetails) -> Problem:
    kind, path = error["type"], place.path
    name = format_key_path(path)
    if kind == "extra_forbidden":
        return Problem(source.key(path), _describe_unknown_key(place), name)
    if kind == "missing":
        return Problem(source.key(path), _describe_missing_key(place), format_key_path((*path, *place.rest)))
    if kind == "union_tag_invalid":
        tagged = isinstance(error["input"], dict)
        where = source.locate_value((*path, "kind")) if tagged else source.locate_value(path)
        return Problem(where, _describe_unknown_kind(name, place, str(error["ctx"]["tag"])), name)
    if kind == "union_tag_not_found":
        return Problem(source.locate_value(path), _describe_missing_kind(name, place, error["input"]), name)
    tagged = len(_list_kinds(place)) > 1 and kind in {"model_attributes_type", "model_type", "dict_type"}
    where = source.locate_value(path)
    message = (
        _describe_missing_kind(name, place, error["input"])
        if tagged
        else _describe_invalid_value(place, error, where.text)
    )
    # A problem of --set names its key already, but not the keys within its value.
    is_named = not name or tagged or where.file == f"--set {name}"
    return Problem(where, message if is_named else f"{name}: {message}", name)


def _describe_unknown_key(place: Place) -> str:
    key = str(place.path[-1])
    names = _list_keys(place.parents)
    parent = format_key_path(place.path[:-1])
    if place.path[0] == "faults" and isinstance(place.path[-2], int) and key in _ENDING_KEYS:
        own = [name for name in _ENDING_KEYS if name in names]
        hint = f"did you mean {own[0]!r}?" if own else "this kind of fault has no duration"
        return f"unknown key {key!r} in {parent}; {hint} (allowed: {format_names(sorted(names))})"
    if any(branch.tag == key for branch in place.parents):
        # `feitian explain` lists the keys of each kind under its name.
        return f"unknown key {key!r} in {parent}; it is a kind: write `kind: {key}`, and its keys beside that"
    near = format_suggestion(key, names)
    if not find_nearest(key, names) and (home := _find_accepting_section(key, place.parents)):
        near = f"; did you mean {parent + '.' if parent else ''}{home}.{key}?{near}"
    return f"unknown key {key!r}{f' in {parent}' if parent else ''}{near}"


def _find_accepting_section(key: str, parents: Iterable[Branch]) -> str | None:
    """Return the name of a sibling section that accepts ``key``, or None."""
    for branch in parents:
        for name, field in index_fields(branch.model).items() if branch.model else ():
            inside = [part.model for part in list_branches(rebuild_annotation(field)) if part.model]
            if any(key in index_fields(model) for model in inside):
                return name
    return None


def _describe_missing_key(place: Place) -> str:
    key = str((place.rest or place.path)[-1])
    meaning = _describe_key(place, key)
    parent = format_key_path(place.path)
    return f"{key!r} is missing{f' in {parent}' if parent else ''}{f': {meaning}' if meaning else ''}"


def _describe_key(place: Place, key: str) -> str | None:
    fields = [index_fields(branch.model).get(key) for branch in place.parents if branch.model]
    field = next((field for field in fields if field and field.description), None)
    if field is None:
        return None
    example = next((example for example in field.examples or () if isinstance(example, str | int | float)), None)
    return field.description if example is None else f"{field.description} For example, {key}: {example}"


def _list_kinds(place: Place) -> list[str]:
    return sorted(branch.tag for branch in place.allowed if branch.tag)


def _describe_unknown_kind(name: str, place: Place, found: str) -> str:
    return f"{name}: there is no kind {found!r}{format_suggestion(found, _list_kinds(place))}"


def _describe_missing_kind(name: str, place: Place, found: Any) -> str:
    kinds = format_names(_list_kinds(place))
    if isinstance(found, dict):
        example = (
            "; a range is {kind: uniform, low: ..., high: ...}" if {"uniform", "weibull"} <= {*_list_kinds(place)} else ""
        )
        return f"{name}: 'kind' is missing (allowed: {kinds}){example}"
    return f"{name} must be a mapping with a 'kind' (allowed: {kinds}); found {describe(found)}"


def _describe_invalid_value(place: Place, error: ErrorDetails, written: str) -> str:
    kind = error["type"]
    if kind in {"literal_error", "enum"}:
        # The place of a mapping's key has the type of its value, so the allowed keys come from the error.
        allowed = _list_literals(place) or re.findall(r"'([^']*)'", str(error.get("ctx", {}).get("expected", "")))
        hint = format_suggestion(str(error["input"]), allowed)
        keys = f"; or a mapping with {format_names(names)}" if (names := _list_keys(place.allowed)) else ""
        return f"{describe(error['input'])} is not allowed here{hint}{keys}"
    if kind.startswith("date_"):
        number = "a number or " if any(branch.annotation is float for branch in place.allowed) else ""
        return f"must be {number}a date that exists, such as 2024-01-31; found {describe(error['input'])}"
    if kind == "model_type" and (names := _list_keys(place.allowed)):
        return f"{format_value_error(error, written)} (keys: {format_names(names)})"
    if kind == "string_pattern_mismatch" and (meaning := _describe_key(place, str(place.path[-1]))):
        return f"{describe(error['input'])} does not fit: {meaning}"
    return format_value_error(error, written)


def _list_literals(place: Place) -> list[str]:
    return [str(value) for branch in place.allowed for value in get_args(branch.annotation)]


def check_forbidden_values(source: Source, value: Any, data: Any, path: KeyPath = ()) -> Iterator[Problem]:
    """Report values that pydantic accepts but a scenario forbids: booleans as numbers, and non-finite numbers.

    ``value`` is the model (or a part of it) that was built from ``data``.
    """
    if isinstance(data, bool) and isinstance(value, (int, float)) and not isinstance(value, bool):
        yield Problem(
            source.locate_value(path),
            f"{format_key_path(path)}: must be a number; found {describe(data)}",
            format_key_path(path),
        )
    if isinstance(data, float) and not isfinite(data):
        yield Problem(
            source.locate_value(path),
            f"{format_key_path(path)}: must be a finite number; found {data}",
            format_key_path(path),
        )
    if isinstance(data, dict):
        for key, item in data.items():
            inside = value.get(key) if isinstance(value, dict) else getattr(value, key, None)
            yield from check_forbidden_values(source, inside, item, (*path, key))
    if isinstance(data, list):
        matched = value if isinstance(value, (tuple, list)) and len(value) == len(data) else [None] * len(data)
        for index, item in enumerate(data):
            yield from check_forbidden_values(source, matched[index], item, (*path, index))
