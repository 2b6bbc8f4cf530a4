"""Users' keys, values and states: compared by content, whether or not they are hashable, and formatted repeatably."""

import re
from collections import deque
from collections.abc import Hashable, Mapping, Set
from dataclasses import fields, is_dataclass
from enum import Enum
from reprlib import Repr
from typing import Any, cast

from feitian_sim.kernel.errors import PluginError

_ATOMS = frozenset({type(None), bool, int, float, str, bytes})


def is_immutable(value: object) -> bool:
    """Whether a value certainly needs no copy to stay as it is."""
    return type(value) in _ATOMS or (isinstance(value, tuple | frozenset) and all(map(is_immutable, value)))


def freeze(value: Any) -> Hashable:
    """Return a hashable snapshot that equals that of any value with the same content. A list equals a tuple.

    Raises PluginError for an object whose content cannot be read.
    """
    kind: Any = type(value)
    if kind in _ATOMS or isinstance(value, Enum | type | sentinel):
        frozen: Any = value
    elif isinstance(value, tuple | list | deque):
        frozen = tuple(map(freeze, value))
    elif isinstance(value, Set):
        frozen = frozenset(map(freeze, value))
    elif isinstance(value, Mapping):
        frozen = Mapping, frozenset((freeze(key), freeze(item)) for key, item in value.items())
    elif isinstance(value, bytearray):
        frozen = bytes(value)
    elif is_dataclass(value):
        frozen = type(value), *(freeze(getattr(value, field.name)) for field in fields(value) if field.compare)
    elif hasattr(value, "tolist"):
        frozen = freeze(value.tolist())
    elif kind.__hash__ not in (None, object.__hash__):
        frozen = value
    elif hasattr(value, "__dict__") and not callable(value):
        frozen = type(value), freeze(vars(value))
    else:
        raise PluginError(
            f"{format_value(value)} cannot be compared by its content: use numbers, strings, containers or data classes"
        )
    return cast(Hashable, frozen)


class _Formatter(Repr):
    """Sorts sets, cuts long values short, and leaves out memory addresses."""

    def repr_instance(self, x: Any, level: int) -> str:
        kind: Any = type(x)
        if is_dataclass(x) and not isinstance(x, type):
            content = {field.name: getattr(x, field.name) for field in fields(x) if field.repr}
        elif isinstance(x, tuple) and hasattr(x, "_asdict"):
            content = x._asdict()
        elif hasattr(x, "tolist"):
            return self.repr1(x.tolist(), level)
        elif kind.__repr__ is object.__repr__:
            content = getattr(x, "__dict__", {})
        else:
            return re.sub(r" at 0x[0-9a-f]+", "", " ".join(repr(x).split()))
        parts = (f"{name}={self.repr1(item, level - 1)}" for name, item in content.items())
        return f"{type(x).__name__}({', '.join(parts) if level > 0 else self.fillvalue})"


_FORMATTER = _Formatter(maxtuple=12, maxlist=12, maxdict=8, maxset=12, maxfrozenset=12, maxdeque=12, maxstring=60)


def format_value(value: object) -> str:
    """Return a short ``repr`` on one line, which is the same in every process."""
    return _FORMATTER.repr(value)
