"""Messages of services. Each docstring names sender and receiver."""

from dataclasses import dataclass
from typing import Any

from feitian_sim.fuxi.messages import compute_message_bytes
from feitian_sim.kernel import record


@dataclass(frozen=True, slots=True)
class Row:
    """One partition in a :class:`Hold` message, with its key range and fencing token.

    ``parents``: the partitions that it was split or merged from and whose files it still needs.
    """

    partition: int
    low: bytes
    high: bytes
    token: int
    parents: tuple[int, ...] = ()


@dataclass(frozen=True, slots=True)
class Hold:
    """ServiceMaster to worker: serve exactly these partitions.

    The worker replies with :class:`Holds`, and ignores a message whose (``attempt``, ``number``) is older than the last
    one.
    """

    app: str
    worker: int
    attempt: int
    number: int
    address: str
    rows: tuple[Row, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.rows), 64)


@dataclass(frozen=True, slots=True)
class Holds:
    """Worker to ServiceMaster: its partitions, in any state, and the last :class:`Hold` it received."""

    attempt: int
    number: int
    #: (partition, token), including those that are being loaded or unloaded.
    has: tuple[tuple[int, int], ...]
    #: Those of them that are not served yet.
    loading: tuple[int, ...] = ()
    #: (partition, token) that it had to drop. It loads them again only under other tokens.
    lost: tuple[tuple[int, int], ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(64, len(self.has) + len(self.lost), 16)


@dataclass(frozen=True, slots=True)
class PartitionLoad:
    """The requests to a partition since the last report, and the size of its data."""

    partition: int
    requests: int
    size_bytes: int = 0


@dataclass(frozen=True, slots=True)
class Renew:
    """Worker to ServiceMaster: renew my lease. Sent at intervals, and when the worker's partitions have changed."""

    app: str
    worker: int
    machine: str
    holds: Holds
    #: The time in which ``loads`` were counted.
    span_ns: int = 0
    loads: tuple[PartitionLoad, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.holds.has) + len(self.loads), 16)


@dataclass(frozen=True, slots=True)
class Renewed:
    """ServiceMaster to worker: grants a lease of ``lease_ns``, counted from the worker's request.

    A lease of 0 means that the worker must stop serving. ``attempt`` and ``number`` identify the last :class:`Hold` sent
    to this worker, which ignores earlier ones that arrive late.
    """

    attempt: int
    number: int
    lease_ns: int


@dataclass(frozen=True, slots=True)
class GetSplitKey:
    """ServiceMaster to worker: at which key can this partition be split? Answered by :class:`Middle`."""

    app: str
    worker: int
    partition: int
    token: int


@dataclass(frozen=True, slots=True)
class Middle:
    """Worker to ServiceMaster: the split key; empty if there is none or the partition is not served here."""

    key: bytes


# Clients and workers


#: A time after the end of every run.
NEVER = 1 << 62


@record
class Request:
    """Client to worker: write to a partition, or read from it; ``key`` is in it according to the table.

    ``body``: the payload for the partition's program. If it has a method ``resource(app)``, the client needs the
    permission ``write`` on the resource that this returns, otherwise on the application. The resource is derived from the
    body's content, so that it cannot be wrong.

    ``timeout_ns``: how long the client waits for this try. A program may drop a try that has waited so long in its own
    queue. ``is_retry``: whether an earlier try may still arrive, even after this one has been answered.
    """

    app: str
    worker: int
    key: bytes
    write: bool = False
    body: Any = None
    wire_bytes: int = 256
    timeout_ns: int = NEVER
    is_retry: bool = False

    @property
    def payload_type(self) -> type:
        """The class whose package names the service to which the request counts in the overload metrics."""
        return type(self if self.body is None else self.body)


@record
class ReadRequest:
    """Client to worker: as :class:`Request`, for a client with the permission ``read``. It cannot write."""

    app: str
    worker: int
    key: bytes
    body: Any = None
    wire_bytes: int = 256

    @property
    def write(self) -> bool:
        """Always False: a read request cannot write."""
        return False

    @property
    def payload_type(self) -> type:
        """The class whose package names the service to which the request counts in the overload metrics."""
        return type(self if self.body is None else self.body)


@record
class Answered:
    """Worker to client: the result of a request, with the program's response in ``body``.

    If ``ok`` is false, this worker does not currently serve the key, or it is overloaded (:data:`BUSY`).
    """

    ok: bool
    body: Any = None
    wire_bytes: int = 256


#: The answer of a machine or worker that does not have the key.
NOT_HERE = Answered(False, None, 64)
#: The answer of a worker whose admission policy has rejected the request; it has not been executed.
BUSY = Answered(False, "busy", 64)
