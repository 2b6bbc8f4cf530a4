"""The programming framework of services: a role's own code loads partitions, and answers the requests to them.

A worker calls :meth:`PartitionProgram.load` when it gets a partition. It serves the partition when that has ended, and
not before. What a partition must remember is in files of Pangu in its folder (:mod:`.partition_log`), so that any
worker can load it.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from typing import Any, Protocol, runtime_checkable

from feitian_sim.fuxi.service.messages import Answered, Request
from feitian_sim.fuxi.worker.work import WorkContext
from feitian_sim.hardware import Machine, TrafficClass
from feitian_sim.kernel import Owner, Simulation, Steps
from feitian_sim.pangu.client import PanguClient


class PartitionContext(Protocol):
    """Context of a partition: one partition in one worker, under one fencing token."""

    @property
    def sim(self) -> Simulation:
        """The simulation."""
        ...

    @property
    def owner(self) -> Owner:
        """Everything that the program starts for this partition belongs to it. It ends with the worker's process, and
        when the worker drops the partition for any reason; it is paused with the worker's process."""
        ...

    @property
    def machine(self) -> Machine:
        """The worker's machine."""
        ...

    @property
    def app(self) -> str:
        """The service's name."""
        ...

    @property
    def worker(self) -> int:
        """The worker's number."""
        ...

    @property
    def partition(self) -> int:
        """The partition's number, which no other partition of the service ever has."""
        ...

    @property
    def low(self) -> bytes:
        """Its first key."""
        ...

    @property
    def high(self) -> bytes:
        """The first key behind it; empty if it has no upper end."""
        ...

    @property
    def token(self) -> int:
        """Its fencing token: larger than those of all earlier owners."""
        ...

    @property
    def folder(self) -> str:
        """The folder of its files in Pangu, with a ``/`` at the end."""
        ...

    @property
    def parents(self) -> tuple[str, ...]:
        """The folders of the partitions that it was made of, in the order of their keys: one that was split, or two
        that were merged. Empty as soon as the partition does not need them any more. Another half may read a split
        partition at the same time. Their logs are read by :meth:`.PartitionLog.read_parent`."""
        ...

    def pangu(self, traffic_class: TrafficClass = "normal") -> PanguClient:
        """The machine's client of Pangu for bulk transfers of this class."""
        ...

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute beside the requests for ``duration_ns`` on a healthy machine, then call ``then(*args)``."""
        ...

    def compute_for_request(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute more for a request that is served, as :meth:`compute`, but on one of the threads that all requests of
        the worker share."""
        ...

    def give_up(self, reason: str) -> None:
        """Stop serving at once, because another owner has fenced the partition or its files cannot be written.

        The ServiceMaster reassigns it.
        """
        ...


class LoadedPartition(Protocol):
    """Loaded partition: it answers the requests to its keys."""

    def compute_ns(self, request: Request) -> int:
        """How long a request computes on a healthy core before it is served; called once for each request."""
        ...

    def serve(self, request: Request, answer: Callable[[Answered], object]) -> None:
        """Answer a request, now or later, in one call of ``answer``.

        An answer that is not ``ok`` means that the partition does not have the key: the client retries elsewhere. A
        request whose ``write`` is false must not change anything: the client may have no permission to write.
        """
        ...

    def unload(self) -> Steps:
        """Prepare for the next owner. Called when all requests are answered and no more come; after it, ``owner``
        ends."""
        ...

    @property
    def size_bytes(self) -> int:
        """Bytes of its data."""
        ...

    def middle(self) -> bytes:
        """A key that cuts it into two halves of about the same size or load; empty if there is none."""
        ...


@runtime_checkable
class WorkerProgram(Protocol):
    """Program of a role without partitions. One object serves all workers, so it must keep no per-worker state."""

    def run(self, context: WorkContext) -> None:
        """Start in a worker that is ready. What it starts belongs to ``context.owner``, and ends with the worker."""
        ...


@runtime_checkable
class PartitionProgram(Protocol):
    """Program of a role. One object serves all partitions of all workers, so it must keep no state about them."""

    def load(self, context: PartitionContext) -> Generator[Any, Any, LoadedPartition]:
        """Load a partition. An error of Pangu means that it could not be loaded; it is tried again.

        When it has ended, the partition does not need its parents' files any more, also after a crash.
        """
        ...
