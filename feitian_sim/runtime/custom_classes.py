"""Users' own classes as a scenario names them, before they are loaded."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from feitian_sim.runtime.lint import KeyPath


@dataclass(frozen=True, slots=True)
class Named:
    """A class that a scenario names: its key and options, the class that it must extend, and the methods that it must
    have."""

    path: KeyPath
    reference: str
    options: Mapping[str, Any]
    contract: str
    methods: tuple[str, ...]
    #: The key that messages point at, where it is not the path itself.
    place: KeyPath = ()


def taken_apart(value: str | Mapping[str, Any]) -> tuple[str, dict[str, Any]]:
    """The reference and the options of ``file.py:Class`` or ``{kind: file.py:Class, ...}``."""
    if isinstance(value, str):
        return value, {}
    return str(value["kind"]), {name: option for name, option in value.items() if name != "kind"}
