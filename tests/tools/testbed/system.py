"""What a measurement needs from a real storage system."""

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple, Protocol

from tests.tools.testbed.experiment import Step


class OfferedRequest(NamedTuple):
    """A request of an open load. A write uses only its time, which counts from the start of the clients.

    The objects of Ceph are numbered in the order of their groups in the map.
    """

    start_s: float
    object_number: int
    offset_bytes: int


def write_offered_load(path: Path, requests: Sequence[OfferedRequest]) -> None:
    rows = [f"{request.start_s:.4f},{request.object_number},{request.offset_bytes}" for request in requests]
    path.write_text("\n".join([",".join(OfferedRequest._fields), *rows]) + "\n")


def read_offered_load(path: Path) -> list[OfferedRequest]:
    rows = [line.split(",") for line in path.read_text().splitlines()[1:]]
    return [OfferedRequest(float(start_s), int(number), int(offset_bytes)) for start_s, number, offset_bytes in rows]


class Request(NamedTuple):
    """A request that has succeeded. Its times are those of :func:`time.monotonic`."""

    start_s: float
    end_s: float


class System(Protocol):
    """A real storage system with its dataset, which is ready when its constructor returns."""

    version: str

    def start_clients(self, offered: Sequence[OfferedRequest]) -> None:
        """Start the load. An open one sends the ``offered`` requests."""

    def list_requests(self) -> list[Request]: ...

    def apply(self, step: Step) -> None:
        """Carry out a step. A join returns when the cluster lists the server as up."""

    def poll_repair(self) -> tuple[int, bool]:
        """Return the number of replicas or pieces that have been copied, and whether none is left to copy."""
