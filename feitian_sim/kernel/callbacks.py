"""The type of a simulated process's body, and the callback that does nothing."""

from collections.abc import Generator
from typing import Any

#: A generator that yields the events it waits for, and may return a result.
Steps = Generator[Any, Any, Any]


def noop(*_: object) -> None:
    """Do nothing: the callback for a result that the caller ignores."""
