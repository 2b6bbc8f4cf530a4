"""Interface to the contents of a disk, for storage faults.

The hardware layer knows that stored data can be corrupted, but not what is stored. A package that stores data on a disk
gives the disk a :class:`DiskContents`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Protocol


class DiskContents(Protocol):
    """The data stored on one disk, as storage faults change it."""

    def rot(self, uniform: float) -> str | None:
        """Silently corrupt the data at quantile ``uniform``; return its description, or None if the disk is empty."""
        ...

    def sector_error(self, uniform: float) -> str | None:
        """Make the data at quantile ``uniform`` unreadable; return its description, or None if the disk is empty."""
        ...

    def lose_write(self, uniform: float) -> str | None:
        """Undo a write to the data at quantile ``uniform``; return a description of that data, or None."""
        ...

    def misdirect(self, meant: float, hit: float) -> str | None:
        """Misdirect a write: a piece of the data at quantile ``meant`` overwrote other data, at quantile ``hit``."""
        ...

    def go_stale(self, uniform: float, depth: float) -> tuple[str | None, Callable[[], None]]:
        """Serve an older version of the data at quantile ``uniform``, a randomly drawn number of writes back.

        Returns a description of the data and a function that ends the fault.
        """
        ...

    def lost(self) -> int:
        """Discard all data after the disk failed permanently or was wiped; return the number of items lost."""
        ...
