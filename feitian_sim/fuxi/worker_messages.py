"""Messages between application masters, Tubos and workers. Each docstring names sender and receiver; see
:mod:`.messages`."""

from typing import Any, Literal

from feitian_sim.fuxi.messages import compute_message_bytes
from feitian_sim.fuxi.resources import Vector
from feitian_sim.kernel import record


@record
class WorkerSpec:
    """The specification of a worker: its resources, required package and behaviour.

    ``memory_bytes``: the worker's actual memory usage.
    """

    unit: int
    vector: Vector
    package: str = ""
    memory_bytes: int = 0
    #: In thread mode a worker is a thread of an existing process, and needs no start of its own.
    threaded: bool = False


@record
class StartWorkers:
    """Application master to Tubo: start workers of one specification, numbered by the application. Idempotent.

    ``work``: initial work for some of the workers, started as soon as they are ready. These workers report only their
    results, not their readiness.
    """

    app: str
    attempt: int
    address: str
    spec: WorkerSpec
    workers: tuple[int, ...]
    work: tuple[tuple[int, Any], ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(512, len(self.workers), 8) + 96 * len(self.work)


@record
class StopWorkers:
    """Application master to Tubo: end workers and free their resources.

    ``unused``: (unit, count) pairs of resource grants to give back because no worker was started on them.
    """

    app: str
    attempt: int
    workers: tuple[int, ...]
    unused: tuple[tuple[int, int], ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.workers) + len(self.unused), 8)


@record
class WorkersReady:
    """Worker runtime to application master: these workers are running and idle.

    Resent until answered, by :class:`Assign` if work is available immediately, otherwise by ``Ack``.
    """

    app: str
    machine: str
    unit: int
    workers: tuple[int, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.workers), 8)


#: The reason for the end of a process that was given up after ``fuxi.probe_timeout``.
UNRESPONSIVE = "unresponsive"
#: Ends of a worker that count against its machine. Preemption, memory limits and missing packages do not.
MACHINE_FAILURES = ("crashed", "launch-failed", UNRESPONSIVE)


@record
class WorkersGone:
    """Tubo to application master: workers have exited unexpectedly or never started, with the reason.

    ``unused``: the number of resource grants that timed out unused and that the Tubo has given back. Answered by
    ``Ack``.
    """

    app: str
    machine: str
    unit: int
    workers: tuple[int, ...]
    reason: Literal["crashed", "memory", "launch-failed", "no-package", "revoked", "not-allowed"]
    unused: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.workers), 8)


@record
class Assign:
    """Application master to worker runtime: give workers their next work. ``work`` is made by the application's code.

    ``forget``: work items whose results may be discarded, as in :class:`Forget`.

    A worker that gets several items runs them in sequence, as a batch. It reports their results together when all are
    done, one has failed, or ``batch_ns`` has elapsed, and then hands back the items that it has not started.

    Sent as a separate call, or as the reply to the workers' :class:`WorkersReady` or :class:`Results`.
    """

    app: str
    attempt: int
    address: str
    work: tuple[tuple[int, Any], ...]
    forget: tuple[Any, ...] = ()
    batch_ns: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.work), 96) + 12 * len(self.forget)


@record
class Result:
    """The result of a work item; ``piece`` is the application's identifier for that item."""

    worker: int
    piece: Any
    ok: bool
    reason: str = ""
    started_ns: int = 0
    output: Any = None
    ended_ns: int = 0


@record
class Results:
    """Worker runtime to application master: the results of finished work.

    Resent until answered, by :class:`Assign` if more work is available immediately, otherwise by ``Ack``. ``unstarted``:
    (worker, work item id) pairs that are handed back unstarted.
    """

    app: str
    machine: str
    results: tuple[Result, ...]
    unstarted: tuple[tuple[int, Any], ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.results), 96) + 20 * len(self.unstarted)


@record
class Forget:
    """Application master to worker runtime: discard these results; the master's snapshot has them."""

    app: str
    attempt: int
    pieces: tuple[Any, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(64, len(self.pieces), 12)


@record
class Recall:
    """Application master to worker runtime: end these workers' batches, so that they hand back unstarted work."""

    app: str
    attempt: int
    workers: tuple[int, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(64, len(self.workers), 8)


@record
class ListWorkers:
    """A new application master to worker runtime: which workers of the application exist, and what do they run?"""

    app: str
    attempt: int
    address: str


@record
class WorkerState:
    """The state of an application's worker; ``piece`` is its current work item, or None if it is idle."""

    worker: int
    unit: int
    piece: Any = None
    started_ns: int = 0
    #: The share of the item's computation that is done.
    progress: float = 0.0


@record
class WorkerList:
    """Worker runtime to application master: the application's workers here, and their retained results."""

    app: str
    machine: str
    workers: tuple[WorkerState, ...]
    kept: tuple[Result, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.workers) + len(self.kept), 64)
