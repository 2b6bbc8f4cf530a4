"""Interface between workloads and a Pangu cluster: its clients and its preloaded dataset."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from feitian_sim.hardware import Machine, TrafficClass
from feitian_sim.kernel import Steps


class FileClient(Protocol):
    """A client on one machine. Its methods run with ``yield from`` and raise SimulatedError when they finally fail."""

    def create(self, path: str) -> Steps:
        """Create an empty file."""
        ...

    def write_file(self, path: str, size_bytes: int, request_bytes: int | None = None) -> Steps:
        """Create a file and write it sequentially, in requests of ``request_bytes``."""
        ...

    def read_file(self, path: str, offset: int = 0, length: int | None = None) -> Steps:
        """Read a file, or ``length`` bytes of it from ``offset`` on."""
        ...

    def append(self, path: str, size_bytes: int) -> Steps:
        """Append one record."""
        ...

    def delete(self, path: str) -> Steps:
        """Delete a file."""
        ...

    def rename(self, path: str, new_path: str) -> Steps:
        """Rename a file; the new path must be free."""
        ...

    def truncate(self, path: str, left_bytes: int) -> Steps:
        """Truncate a file to its first ``left_bytes`` bytes."""
        ...

    def snapshot(self, path: str, new_path: str) -> Steps:
        """Create a copy of the file at ``new_path``, which must not exist."""
        ...

    def undelete(self, path: str) -> Steps:
        """Restore a deleted file."""
        ...

    def open(self, path: str) -> Steps:
        """Open a file for exclusive writing by this client."""
        ...

    def close(self, path: str) -> Steps:
        """Close a file, so that other clients can write to it again."""
        ...

    def make_directory(self, path: str) -> Steps:
        """Make a directory."""
        ...

    def stat(self, path: str) -> Steps:
        """The size of a file."""
        ...

    def list(self, path: str) -> Steps:
        """List the names in a directory."""
        ...

    def exists(self, path: str) -> Steps:
        """Whether a file with this path exists."""
        ...


class Cell(Protocol):
    """A running Pangu cluster, as workloads see it."""

    def client(self, machine: Machine, name: str, load: str = "", traffic_class: TrafficClass = "normal") -> FileClient:
        """Return a client on ``machine``; ``load`` labels its operations and ``traffic_class`` its transfers."""
        ...

    def master_machines(self) -> Sequence[Machine]:
        """Return the machines that run this Pangu cluster's masters."""
        ...

    def dataset_paths(self) -> int:
        """Number of files in the dataset."""
        ...

    def dataset_path(self, number: int) -> str:
        """The path of one file of the dataset."""
        ...

    def dataset_size_bytes(self, number: int) -> int:
        """The size of one file of the dataset."""
        ...
