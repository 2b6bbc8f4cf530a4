"""References to user-defined classes in a scenario, before the classes are loaded."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from feitian_sim.runtime.lint import KeyPath


@dataclass(frozen=True, slots=True)
class Named:
    """A reference to a user-defined class: its scenario key, options, required base class and methods."""

    path: KeyPath
    reference: str
    options: Mapping[str, Any]
    contract: type[Any]
    methods: tuple[str, ...]
    #: The key that messages point at, where it is not the path itself.
    place: KeyPath = ()


def split_reference(value: str | Mapping[str, Any]) -> tuple[str, dict[str, Any]]:
    """Split ``file.py:Class`` or ``{kind: file.py:Class, ...}`` into the class reference and its options."""
    if isinstance(value, str):
        return value, {}
    return str(value["kind"]), {name: option for name, option in value.items() if name != "kind"}


def shorten_kind(kind: str) -> str:
    """Return the kind of a load or fault as facts name it: ``Class`` for ``file.py:Class``, else unchanged."""
    return kind.rpartition(":")[2]
