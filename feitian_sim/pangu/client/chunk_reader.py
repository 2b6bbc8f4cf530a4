"""Reads a chunk for a client from the nearest replica, with checksums at both ends and failover.

Replicas on the same machine come first, then in the rack, the zone, and the rest. Ties are broken randomly per client
to spread the load; servers that recently failed to answer this client come last. The server verifies the checksum before
it sends, and the client again when the bytes arrive. A replica that fails either check is reported to the master, which
has it replaced, and the client reads from the next. An unusually slow read may be hedged to a second replica
(:mod:`.hedged_calls`).
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from typing import Any

from feitian_sim.hardware import DataCenter, TrafficClass
from feitian_sim.kernel import Simulation, Stream, record
from feitian_sim.kuafu import CallFailed, Endpoint
from feitian_sim.pangu.block_messages import ReadBlocks
from feitian_sim.pangu.chunk_messages import ChunkPulled, PullChunk, PullRefused
from feitian_sim.pangu.client.hedged_calls import HedgedCalls
from feitian_sim.pangu.client.retry import RetryPolicy
from feitian_sim.pangu.content import checksum
from feitian_sim.pangu.messages import ChunkPlace
from feitian_sim.pangu.suspects import SuspectList


@record
class Pull:
    """The result of reading a chunk: the bytes, or None if no replica could be read, and how many replicas failed."""

    got: ChunkPulled | None
    failed: int
    reason: str = ""


class ReadPath:
    """Reads chunks for one client."""

    def __init__(
        self,
        sim: Simulation,
        endpoint: Endpoint,
        datacenter: DataCenter,
        address_of: Callable[[int], str],
        data_deadline_ns: int,
        traffic_class: TrafficClass,
        stream: Stream,
        suspects: SuspectList,
        on_damage: Callable[[int, int], object],
        hedged: HedgedCalls | None = None,
    ) -> None:
        self._sim = sim
        self._endpoint = endpoint
        self._datacenter = datacenter
        self._address_of = address_of
        self._deadline_ns = data_deadline_ns
        self._traffic_class = traffic_class
        self._stream = stream
        self._suspects = suspects
        # Called with (chunk, server) when a replica is bad.
        self._on_damage = on_damage
        self._hedged = hedged

    def nearest_first(self, servers: Sequence[int]) -> list[int]:
        """Sort the servers by distance, with random tie-breaking and recently failed servers last."""
        distance, machines, here = self._datacenter.network.distance, self._datacenter.machines, self._endpoint.machine
        avoided, draw = self._suspects.avoided(self._sim.now), self._stream.uniform
        keyed = [(server in avoided, distance(here, machines[server]), draw(), server) for server in servers]
        return [key[-1] for key in sorted(keyed)]

    def request_read(
        self, servers: list[int], position: int, request: PullChunk | ReadBlocks, max_ns: int, retry: RetryPolicy
    ) -> Generator[Any, Any, tuple[int, Any]]:
        """Send a read to ``servers[position]``, and with hedging to the next server too if the first is slow.

        Returns the server that replied first, and its reply. Raises CallFailed if none replied. If the second server
        wins, the two swap places in ``servers``, so that a caller that continues does not read from it twice.
        """
        first, deadline_ns = self._address_of(servers[position]), retry.left_ns(max_ns)
        if self._hedged is None or position + 1 == len(servers):
            return servers[position], (yield retry.bounded(self._endpoint.query(first, request, deadline_ns), max_ns))
        answer = self._hedged.query(first, self._address_of(servers[position + 1]), request, deadline_ns)
        address, reply = yield retry.bounded(answer, max_ns)
        if address != first:
            servers[position], servers[position + 1] = servers[position + 1], servers[position]
        return servers[position], reply

    def pull(
        self,
        source: ChunkPlace,
        offset_bytes: int,
        length_bytes: int,
        retry: RetryPolicy,
        *,
        records: bool = False,
        replicas: int = 1,
    ) -> Generator[Any, Any, Pull]:
        """Read a byte range of a chunk, or the records that start in it, from the nearest working replica.

        ``replicas``: read this many replicas and return the longest, since some replicas of an unsealed log may be
        behind.
        """
        reason = "no replica is known"
        longest: ChunkPulled | None = None
        servers = self.nearest_first(source.servers)
        for failed, first in enumerate(servers):
            request = PullChunk(
                source.chunk,
                source.version,
                offset_bytes,
                length_bytes,
                traffic_class="online" if records and self._traffic_class == "normal" else self._traffic_class,
                records=records,
            )
            try:
                server, reply = yield from self.request_read(servers, failed, request, self._deadline_ns, retry)
            except CallFailed as error:
                reason = str(error)
                self._suspects.failed((first,), self._sim.now)
                if failed + 1 < len(servers):
                    retry.fail_over(reason)
                continue
            self._suspects.answered(server)
            address = self._address_of(server)
            if isinstance(reply, ChunkPulled):
                if checksum(reply.extents) == reply.crc:
                    replicas -= 1
                    if longest is None or reply.length_bytes > longest.length_bytes:
                        longest = reply
                    if not replicas:
                        return Pull(longest, failed)
                    continue
                reason = f"the bytes from {address} do not match their checksum"
                self._on_damage(source.chunk, server)
            else:
                rejected: PullRefused = reply
                reason = f"{address}: {rejected.reason}"
        return Pull(None, len(source.servers), reason)
