"""Readable messages for pydantic validation errors in scenarios and in the files that they reference."""

from typing import Any

from pydantic_core import ErrorDetails

_COMPARISONS = {
    "greater_than": ("gt", "greater than"),
    "greater_than_equal": ("ge", "at least"),
    "less_than": ("lt", "less than"),
    "less_than_equal": ("le", "at most"),
}
_WANTED = {
    "int": "a whole number",
    "float": "a number",
    "string": "text",
    "bool": "true or false",
    "model": "a mapping",
    "model_attributes": "a mapping",
    "dict": "a mapping",
    "mapping": "a mapping",
    "list": "a list",
    "tuple": "a list",
    "none": "nothing",
    "finite": "a finite number",
}


def describe(value: Any) -> str:
    """Format a value briefly for an error message."""
    if value is None:
        return "nothing"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, dict):
        return "a mapping"
    if isinstance(value, (list, tuple)):
        return "a list"
    text = repr(value)
    return text if len(text) <= 60 else text[:57] + "..."


def format_value_error(error: ErrorDetails, written: str = "") -> str:
    """Format a validation error as expected and actual value: ``must be a whole number; found 'x'``.

    ``written``: the value's original text in its file, if known.
    """
    kind, found = error["type"], describe(error["input"])
    context = error.get("ctx", {})
    if kind in {"value_error", "assertion_error"}:
        return str(context.get("error", error["msg"]))
    if kind in _COMPARISONS:
        limit, comparison = _COMPARISONS[kind]
        return f"must be {comparison} {context[limit]}; found {found}"
    if kind == "string_pattern_mismatch":
        return f"{found} does not fit: {context['pattern']}"
    if kind == "too_short":
        return f"needs {context['min_length']} item{'s' if context['min_length'] > 1 else ''} at least; found {found}"
    if kind == "int_from_float":
        return f"must be a whole number; found {found}"
    subject, _, complaint = kind.rpartition("_")
    if complaint in {"type", "parsing", "number"} and subject in _WANTED:
        if subject == "string" and isinstance(error["input"], (int, float)):
            quoted = f"'{written}' in quotes" if written else "it in quotes, with all its digits"
            return f"must be text; found {written or found} (write {quoted})"
        return f"must be {_WANTED[subject]}; found {found}"
    return f"{error['msg'][:1].lower()}{error['msg'][1:]}; found {found}"
