"""A copy-on-access overlay of a dictionary, for trying changes without modifying the original.

A tree has tens of thousands of nodes, and a change touches only a few of them.
"""

from collections.abc import Mapping
from typing import Protocol, Self


class Copied(Protocol):
    """A value that can be copied."""

    def copy(self) -> Self:
        """An independent copy."""
        ...


class OverlayDict[Key, Value: Copied](dict[Key, Value]):
    """A view of ``origin`` that copies values on access, so changes do not affect the original.

    It stores only the values accessed so far, so iteration and ``len`` are not supported.
    """

    def __init__(self, origin: Mapping[Key, Value]) -> None:
        super().__init__()
        self._origin = origin
        self._gone: dict[Key, None] = {}

    def __missing__(self, key: Key) -> Value:
        """Copy a value at its first use."""
        if key in self._gone:
            raise KeyError(key)
        value = self[key] = self._origin[key].copy()
        return value

    def __contains__(self, key: object) -> bool:
        """Whether the key is present."""
        return super().__contains__(key) or (key not in self._gone and key in self._origin)

    def get(self, key: Key, default: Value | None = None) -> Value | None:  # type: ignore[override]
        """The value, or ``default``."""
        if key in self:
            return self[key]
        return default

    def pop(self, key: Key) -> Value:  # type: ignore[override]
        """Remove and return a value. The original keeps it."""
        value = self[key]
        super().pop(key)
        self._gone[key] = None
        return value
