"""What a measurement needs from a real storage system."""

from __future__ import annotations

from typing import NamedTuple, Protocol

from tests.tools.testbed.experiment import Step


class Request(NamedTuple):
    """A request that has succeeded. Its times are those of :func:`time.monotonic`."""

    start_s: float
    end_s: float


class System(Protocol):
    """A real storage system with its dataset, which is ready when its constructor returns."""

    version: str

    def start_clients(self) -> None: ...

    def list_requests(self) -> list[Request]: ...

    def apply(self, step: Step) -> None:
        """Carry out a step. A join returns when the cluster lists the server as up."""

    def poll_repair(self) -> tuple[int, bool]:
        """Return the number of replicas or pieces that have been copied, and whether none is left to copy."""
