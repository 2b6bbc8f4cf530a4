"""Interface to the contents of a disk, for storage faults.

The hardware layer knows that stored data can be corrupted, but not what is stored. A package that stores data on a disk
gives the disk a :class:`DiskContents`.
"""

from collections.abc import Callable
from typing import Protocol


class DiskContents(Protocol):
    """The data stored on one disk, as storage faults change it."""

    def rot(self, uniform: float) -> str | None:
        """Silently corrupt data chosen by the random number ``uniform``; describe it, or return None if empty."""
        ...

    def sector_error(self, uniform: float) -> str | None:
        """Make data chosen by the random number ``uniform`` unreadable; describe it, or return None if empty."""
        ...

    def lose_write(self, uniform: float) -> str | None:
        """Undo a write to data chosen by the random number ``uniform``; describe that data, or return None."""
        ...

    def misdirect(self, meant: float, hit: float) -> str | None:
        """Misdirect a write: data chosen by the random number ``meant`` overwrites data chosen by ``hit``."""
        ...

    def go_stale(self, uniform: float, depth: float) -> tuple[str | None, Callable[[], None]]:
        """Serve an older version of the data chosen by the random number ``uniform``; ``depth`` picks how old.

        Returns a description of the data and a function that ends the fault.
        """
        ...

    def discard_all(self) -> int:
        """Discard all data after the disk failed permanently or was wiped; return the number of items lost."""
        ...
