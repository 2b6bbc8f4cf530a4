"""The programming framework of services: a role's own code loads partitions, and answers the requests to them.

A worker calls :meth:`PartitionProgram.load` when it gets a partition. It serves the partition when that has ended, and
not before. What a partition must remember is in files of Pangu in its folder (:mod:`.partition_log`), so that any
worker can load it.
"""

from collections.abc import Callable, Generator
from typing import Any, Protocol, runtime_checkable

from feitian_sim.fuxi.service.messages import Answered, Request
from feitian_sim.fuxi.worker.work import WorkContext
from feitian_sim.hardware import Machine, TrafficClass
from feitian_sim.kernel import Owner, Simulation, Steps
from feitian_sim.pangu.client import PanguClient


class PartitionContext(Protocol):
    """The environment that a worker gives to a partition's program, valid for one fencing token."""

    @property
    def sim(self) -> Simulation:
        """The simulation."""
        ...

    @property
    def owner(self) -> Owner:
        """The owner of all activity that the program starts for this partition.

        It is paused and killed together with the worker's process, and is also killed when the worker drops the partition
        for any reason.
        """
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
        """The partition's first key (inclusive)."""
        ...

    @property
    def high(self) -> bytes:
        """The partition's end key (exclusive); empty if the range has no upper bound."""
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
        """The folders of the parent partitions in key order: one after a split, two after a merge.

        Empty once the partition no longer needs them. After a split, the sibling partition may read the parent at the
        same time. Read the parents' logs with :meth:`.PartitionLog.read_parent`.
        """
        ...

    def pangu(self, traffic_class: TrafficClass = "normal") -> PanguClient:
        """Return the machine's Pangu client for the given traffic class."""
        ...

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute in the background for ``duration_ns`` (on a healthy machine), then call ``then(*args)``."""
        ...

    def compute_for_request(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Like :meth:`compute`, but for a request in progress, on one of the worker's shared request threads."""
        ...

    def give_up(self, reason: str) -> None:
        """Stop serving at once, because another owner has fenced the partition or its files cannot be written.

        The ServiceMaster reassigns it.
        """
        ...


class LoadedPartition(Protocol):
    """Loaded partition: it answers the requests to its keys."""

    def compute_ns(self, request: Request) -> int:
        """Return a request's compute time on a healthy CPU core; called once, before it is served."""
        ...

    def serve(self, request: Request, answer: Callable[[Answered], object]) -> None:
        """Answer a request, now or later, in one call of ``answer``.

        An answer that is not ``ok`` means that the partition does not have the key: the client retries elsewhere. A
        request whose ``write`` is false must not change anything: the client may have no permission to write.
        """
        ...

    def unload(self) -> Steps:
        """Prepare the partition for its next owner.

        Called once all requests are answered and no new ones are accepted. Afterwards ``owner`` is killed.
        """
        ...

    @property
    def size_bytes(self) -> int:
        """The size of the partition's data in bytes."""
        ...

    def middle(self) -> bytes:
        """Return a key that splits the partition into halves of similar size or load; empty if there is none."""
        ...


@runtime_checkable
class WorkerProgram(Protocol):
    """Program of a role without partitions. One object serves all workers, so it must keep no per-worker state."""

    def run(self, context: WorkContext) -> None:
        """Start the program in a ready worker; its activity belongs to ``context.owner`` and ends with the worker."""
        ...


@runtime_checkable
class PartitionProgram(Protocol):
    """Program that serves partitions. All workers share one object, so it must keep no per-partition state."""

    def load(self, context: PartitionContext) -> Generator[Any, Any, LoadedPartition]:
        """Load a partition. If this raises a Pangu error, the load has failed and is retried.

        Once the load completes, the partition must no longer need its parents' files, even after a crash.
        """
        ...
