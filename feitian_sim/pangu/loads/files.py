"""Sets of files that reads and appends choose from: the preloaded dataset, or the files that a load has written."""

from collections import Counter
from typing import Protocol

import simpy

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.wiring import PanguCell


class Files(Protocol):
    """A list of files that may grow."""

    def count(self) -> int:
        """The current number of files."""
        ...

    def get_path(self, position: int) -> str:
        """The path of the file at this position."""
        ...

    def get_size_bytes(self, position: int) -> int:
        """The size of the file at this position."""
        ...

    def wait_for_file(self) -> simpy.Event:
        """Return an event that fires when a file is added."""
        ...


class DatasetFiles:
    """The dataset: files that existed before the run."""

    def __init__(self, sim: Simulation, cell: PanguCell) -> None:
        self._sim = sim
        self._cell = cell

    def count(self) -> int:
        """See :class:`Files`."""
        return self._cell.dataset_paths()

    def get_path(self, position: int) -> str:
        """See :class:`Files`."""
        return self._cell.dataset_path(position)

    def get_size_bytes(self, position: int) -> int:
        """See :class:`Files`."""
        return self._cell.dataset_size_bytes(position)

    def wait_for_file(self) -> simpy.Event:
        """Return an event that never fires, because a dataset does not grow."""
        return self._sim.event()


class OwnFiles:
    """Files that a load has written, in the order in which they were finished."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._files: list[tuple[str, int]] = []
        self._more = sim.event()
        #: By path: the reads in flight, which a deletion waits for.
        self.readers: Counter[str] = Counter()

    def add(self, path: str, size_bytes: int) -> None:
        """Add a finished file."""
        self._files.append((path, size_bytes))
        if len(self._files) == 1:
            # Clients wait only while there is no file.
            self._more.succeed()

    def take(self, position: int) -> tuple[str, int]:
        """Remove a file that is about to be deleted or renamed from the list; return its path and size."""
        if len(self._files) == 1:
            self._more = self._sim.event()
        return self._files.pop(position)

    def count(self) -> int:
        """See :class:`Files`."""
        return len(self._files)

    def get_path(self, position: int) -> str:
        """See :class:`Files`."""
        return self._files[position][0]

    def get_size_bytes(self, position: int) -> int:
        """See :class:`Files`."""
        return self._files[position][1]

    def wait_for_file(self) -> simpy.Event:
        """See :class:`Files`."""
        return self._more
