"""Formats a message as a short text with its fields, such as ``Put(key=12, version=257)``."""

from collections.abc import Iterable, Mapping
from dataclasses import fields, is_dataclass
from enum import Enum
from itertools import islice
from numbers import Integral, Real

_OMITTED = "…"
#: Maximum characters of one value, and of all fields of a user's message and of a built-in message.
_MAX_VALUE_LENGTH = 40
_MAX_USER_FIELDS_LENGTH = 100
_MAX_BUILT_IN_FIELDS_LENGTH = 30
#: Maximum items of a collection, and maximum levels of values within values.
_MAX_ITEMS = 5
_MAX_DEPTH = 3


def format_message(message: object) -> str:
    """Return the class of a message with its short fields, or a plain value as it is written.

    In a user's message, ``…`` marks what is left out. A built-in message shows only its first short fields.
    """
    if not is_dataclass(message):
        text = _format_value(message, depth=0)
        return type(message).__name__ if text == _OMITTED else text
    is_built_in = type(message).__module__.startswith("feitian_sim.")
    remaining = _MAX_BUILT_IN_FIELDS_LENGTH if is_built_in else _MAX_USER_FIELDS_LENGTH
    shown: list[str] = []
    has_omissions = False
    for field in fields(message):
        value = _format_value(getattr(message, field.name, None), depth=1)
        text = f"{field.name}={value}"
        is_blank = _OMITTED in value or value in ("None", "''", "()")
        is_detail = is_blank or field.name.endswith("_ns") or field.name == "wire_bytes"
        if is_built_in and is_detail:
            continue
        if len(text) > remaining:
            if is_built_in and shown:
                break
            has_omissions = True
        else:
            shown.append(text)
            remaining -= len(text)
    if not shown:
        return type(message).__name__
    if has_omissions and not is_built_in:
        shown.append(_OMITTED)
    return f"{type(message).__name__}({', '.join(shown)})"


def _format_value(value: object, depth: int) -> str:
    """Format plain data. Never call the ``repr`` of another object, which may be huge or contain a memory address."""
    if isinstance(value, Enum):
        return str(value.name)
    if isinstance(value, str):
        return repr(value if len(value) <= _MAX_VALUE_LENGTH else value[:_MAX_VALUE_LENGTH] + _OMITTED)
    if value is None or isinstance(value, Integral):
        return str(value)
    if isinstance(value, Real):
        return f"{float(value):g}"
    text = _format_container(value, depth + 1) if depth < _MAX_DEPTH else _OMITTED
    return text if len(text) <= _MAX_VALUE_LENGTH else _OMITTED


def _format_container(value: object, depth: int) -> str:
    if is_dataclass(value):
        items = (_format_value(getattr(value, field.name, None), depth) for field in fields(value))
        return f"{type(value).__name__}({_join(items)})"
    if isinstance(value, Mapping):
        items = (f"{_format_value(key, depth)}: {_format_value(item, depth)}" for key, item in value.items())
        return f"{{{_join(items)}}}"
    if isinstance(value, set | frozenset):
        return f"{{{_join(sorted(_format_value(item, depth) for item in value))}}}"
    if isinstance(value, list | tuple):
        text = _join(_format_value(item, depth) for item in value)
        return f"[{text}]" if isinstance(value, list) else f"({text})"
    return _OMITTED


def _join(items: Iterable[str]) -> str:
    first = list(islice(items, _MAX_ITEMS + 1))
    return ", ".join(first if len(first) <= _MAX_ITEMS else [*first[:_MAX_ITEMS], _OMITTED])
