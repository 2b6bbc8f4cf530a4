"""The source of packages: the origin that supplies package blocks when no peer can send them."""

from collections.abc import Generator
from typing import Any, Protocol

from feitian_sim.hardware import Disk
from feitian_sim.kernel import SimulatedError


class PackageMissing(SimulatedError):
    """The source has no such package."""


class SourceUnavailable(SimulatedError):
    """The source is temporarily unavailable; a retry may succeed."""


class PackageSource(Protocol):
    """The source of packages for one process, with operations as SimPy generators.

    Both operations raise :class:`PackageMissing` or :class:`SourceUnavailable`.
    """

    def fetch_size_bytes(self, package: str) -> Generator[Any, Any, int]:
        """The size of a package in bytes."""
        ...

    def fetch(self, package: str, first_byte: int, size_bytes: int, disk: Disk) -> Generator[Any, Any]:
        """Download a byte range of a package to a disk of this machine."""
        ...
