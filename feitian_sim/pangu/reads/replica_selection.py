"""Replica selection: the order in which a client tries the servers that can serve a read.

A scenario can load a custom policy as ``file.py:Class``, a subclass of :class:`ReplicaSelector`.
"""

from abc import abstractmethod
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Literal

from feitian_sim.kernel import Stream, StrictModel
from feitian_sim.kernel.plugin_errors import build_result_error
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.messages.blocks import BlocksRead, ReadBlocks
from feitian_sim.pangu.messages.chunks import ChunkPulled, PullChunk, ReadCancelled

Outcome = Literal["served", "rejected", "failed", "cancelled"]
_OUTCOMES: Mapping[type, Outcome] = {
    ChunkPulled: "served",
    BlocksRead: "served",
    CallError: "failed",
    ReadCancelled: "cancelled",
}


@dataclass(slots=True)
class Replica:
    """A server that has a replica of the chunk, or a piece of its stripe."""

    #: The server's index, from 0.
    server: int
    #: From the client: 0 on its machine, 1 in its rack, 2 in its zone, 3 in another zone.
    distance: int


@dataclass(frozen=True, slots=True)
class ReadResult:
    """How a request to one server ended."""

    server: int
    #: ``served``; ``rejected`` by the server; ``failed`` by a timeout or a broken connection; or ``cancelled`` before its
    #: service, because a hedged or tied request to another server won.
    outcome: Outcome
    #: From sending the request until its last byte or its error.
    latency_ns: int
    #: The bytes requested; negative for the rest of the chunk.
    size_bytes: int


class ReplicaSelector(StrictModel):
    """The base class of replica selection policies; its fields are the options.

    Each client has its own object and sees only its own requests. Keep state in attributes that start with an underscore.
    """

    @abstractmethod
    def order(self, replicas: Sequence[Replica], now_ns: int, stream: Stream) -> Sequence[Replica]:
        """Return all ``replicas``, the best first. Draw random numbers only from ``stream``.

        The client reads from the first. Hedged requests, tied requests and failover follow the order, and so does the
        choice among the pieces that can decode an erasure-coded chunk. Servers that have lately failed to answer are then
        moved to the end (``pangu.client.avoid``). A call is not always followed by a request: count in :meth:`sent`.
        """

    def sent(self, server: int, now_ns: int) -> None:
        """Record a read request to ``server``, including hedged and tied ones. Optional."""

    def ended(self, result: ReadResult, now_ns: int) -> None:
        """Record the end of a request; called once for each :meth:`sent`, also if another request won. Optional."""


class NearestReplica(ReplicaSelector):
    """Prefers the client's machine, then its rack, then its zone, and breaks ties at random, as HDFS does."""

    kind: Literal["nearest"] = "nearest"

    def order(self, replicas: Sequence[Replica], now_ns: int, stream: Stream) -> Sequence[Replica]:
        """Sort by distance."""
        return sorted(replicas, key=lambda replica: (replica.distance, stream.uniform()))


class PrimaryFirst(ReplicaSelector):
    """Keeps the master's order. It takes the place of the scenario's selector with ``pangu.client.via_primary``."""

    def order(self, replicas: Sequence[Replica], now_ns: int, stream: Stream) -> Sequence[Replica]:
        """Return the replicas as they are."""
        return replicas


SELECTORS: Mapping[str, type[ReplicaSelector]] = frozendict({"nearest": NearestReplica})


def order_servers(selector: ReplicaSelector, replicas: Sequence[Replica], now_ns: int, stream: Stream) -> list[int]:
    """Return the servers in the selector's order. Raises ScenarioError if it leaves one out or adds one."""
    count, given = len(replicas), {replica.server for replica in replicas}
    ordered = selector.order(replicas, now_ns, stream)
    try:
        servers = [replica.server for replica in ordered]
    except TypeError, AttributeError:
        servers = []
    if len(servers) > count or set(servers) != given:
        raise build_result_error(selector, "order", ordered, f"each replica once, for the servers {sorted(given)}")
    return servers


class ObservedReads:
    """Sends reads as an :class:`Endpoint` does, and reports each to a selector. ``servers``: the index by address."""

    def __init__(self, endpoint: Endpoint, selector: ReplicaSelector, servers: Mapping[str, int]) -> None:
        self._endpoint = endpoint
        self._selector = selector
        self._servers = servers

    def call(
        self,
        address: str,
        request: PullChunk | ReadBlocks,
        deadline_ns: int,
        on_reply: Callable[[Any], object],
        on_error: Callable[[CallError], object],
    ) -> Any:
        """See :meth:`Endpoint.call`."""
        endpoint, server, sent_ns = self._endpoint, self._servers[address], self._endpoint.now_ns

        def on_call_ended(reply: Any) -> None:
            outcome, now_ns = _OUTCOMES.get(type(reply), "rejected"), endpoint.now_ns
            self._selector.ended(ReadResult(server, outcome, now_ns - sent_ns, request.length_bytes), now_ns)
            (on_error if outcome == "failed" else on_reply)(reply)

        self._selector.sent(server, sent_ns)
        return endpoint.call(address, request, deadline_ns, on_call_ended, on_call_ended)

    def query(self, address: str, request: PullChunk | ReadBlocks, deadline_ns: int) -> CallEvent:
        """See :meth:`Endpoint.query`."""
        ended = CallEvent(self._endpoint.sim)
        self.call(address, request, deadline_ns, ended.arrived, ended.failed)
        return ended


ReadSender = Endpoint | ObservedReads


def create_sender(endpoint: Endpoint, selector: ReplicaSelector, servers: Mapping[str, int]) -> ReadSender:
    """Return what sends a client's reads: the endpoint itself, which is faster, if the selector records nothing."""
    kind = type(selector)
    if kind.sent is ReplicaSelector.sent and kind.ended is ReplicaSelector.ended:
        return endpoint
    return ObservedReads(endpoint, selector, servers)
