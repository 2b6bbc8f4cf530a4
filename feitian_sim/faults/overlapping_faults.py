"""Bookkeeping for overlapping faults on one part: reference counts and stacks of values. Pure.

A machine that two faults hold down comes up when the last fault ends. The factors of two faults that slow a disk down
multiply until one of the faults ends.
"""

from collections.abc import Callable


class Holds:
    """Reference counts of the active faults that keep each machine, disk or other part in a faulty state."""

    __slots__ = ("_counts",)

    def __init__(self) -> None:
        self._counts: dict[tuple[str, str], int] = {}

    def take(self, what: str, name: str) -> bool:
        """Increment the number of faults that hold ``name`` in state ``what``. Return whether this is the first."""
        count = self._counts.get((what, name), 0) + 1
        self._counts[what, name] = count
        return count == 1

    def release(self, what: str, name: str) -> bool:
        """Decrement the number of faults that hold ``name`` in state ``what``. Return whether none remain."""
        count = self._counts.pop((what, name)) - 1
        if count:
            self._counts[what, name] = count
        return not count

    def count(self, what: str, name: str) -> int:
        """Return the number of active faults that keep ``name`` in state ``what``."""
        return self._counts.get((what, name), 0)


class Stack[V]:
    """The active fault values (such as slowdown factors) for each named part, in the order they were added."""

    __slots__ = ("_values",)

    def __init__(self) -> None:
        self._values: dict[str, dict[object, V]] = {}

    def add(self, name: str, value: V) -> Callable[[], None]:
        """Add ``value`` to the active values for ``name``, and return a function that removes it."""
        token = object()
        self._values.setdefault(name, {})[token] = value

        def end() -> None:
            del self._values[name][token]

        return end

    def list_values(self, name: str) -> tuple[V, ...]:
        """Return the active values for ``name``, oldest first."""
        return tuple(self._values.get(name, {}).values())
