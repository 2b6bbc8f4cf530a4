"""Reads a chunk for a client from the best replica, with checksums at both ends and failover.

A policy orders the replicas, by default the nearest first (:mod:`feitian_sim.pangu.reads.replica_selection`); servers
that recently failed to answer this client come last. The server verifies the checksum before it sends, and the client
again when the bytes arrive. A replica that fails either check is reported to the master, which has it replaced, and the
client reads from the next. A read may be hedged or tied to a second replica (:mod:`.backup_reads`).
"""

from collections.abc import Callable, Collection, Generator, Sequence
from typing import Any

from feitian_sim.hardware import DataCenter, TrafficClass
from feitian_sim.kernel import Simulation, Steps, Stream, record
from feitian_sim.kuafu import CallError, CallFailed, Endpoint
from feitian_sim.pangu.client.backup_reads import BackupReads, Reads, Replies
from feitian_sim.pangu.client.group_states import GroupStates
from feitian_sim.pangu.client.retry import RetryState
from feitian_sim.pangu.content.extents import compute_checksum
from feitian_sim.pangu.messages.blocks import BlocksRead, ReadBlocks
from feitian_sim.pangu.messages.chunks import ChunkPulled, PullChunk, PullRefused
from feitian_sim.pangu.messages.master import ChunkPlace
from feitian_sim.pangu.reads.replica_selection import ReadSender, Replica, ReplicaSelector, order_servers
from feitian_sim.pangu.reads.suspects import SuspectList


@record
class Pull:
    """The result of reading a chunk: the bytes, or None if no replica could be read, and how many replicas failed."""

    got: ChunkPulled | None
    failed: int
    reason: str = ""
    #: The servers that sent the bytes, or the pieces from which they were decoded.
    servers: tuple[int, ...] = ()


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
        selector: ReplicaSelector,
        sender: ReadSender,
        stream: Stream,
        suspects: SuspectList,
        groups: GroupStates,
        on_damage: Callable[[int, int], object],
        backups: BackupReads | None = None,
    ) -> None:
        self._sim = sim
        self._endpoint = endpoint
        self._datacenter = datacenter
        self._address_of = address_of
        self._deadline_ns = data_deadline_ns
        self._traffic_class = traffic_class
        self._selector = selector
        #: Sends every read of this client, so that the selector sees it.
        self.sender = sender
        self._stream = stream
        self._suspects = suspects
        self.groups = groups
        # Called with (chunk, server) when a replica is bad.
        self._on_damage = on_damage
        self.backups = backups

    def rank(self, servers: Sequence[int]) -> list[int]:
        """Return the servers in the selector's order, with recently failed servers last."""
        distance, machines, here = (
            self._datacenter.network.compute_distance,
            self._datacenter.machines,
            self._endpoint.machine,
        )
        replicas, now_ns = [Replica(server, distance(here, machines[server])) for server in servers], self._sim.now
        ranked = order_servers(self._selector, replicas, now_ns, self._stream) if replicas else []
        if avoided := self._suspects.list_suspects(now_ns):
            ranked.sort(key=avoided.__contains__)
        return ranked

    def find_max_distance(self, servers: Sequence[int]) -> int:
        """Return the network distance from this client to the farthest of ``servers``."""
        distance = self._datacenter.network.compute_distance
        return max((distance(self._endpoint.machine, self._datacenter.machines[server]) for server in servers), default=0)

    def skip_dead(self, place: ChunkPlace, servers: list[int], failed: int, retry: RetryState) -> Steps:
        """After ``servers[failed]`` has not answered, move those after it to the end that the master knows are dead."""
        if len(servers) - failed > 2 and (yield from self.groups.learn_dead(place, retry)):
            avoided = self._suspects.list_suspects(self._sim.now)
            servers[failed + 1 :] = sorted(servers[failed + 1 :], key=avoided.__contains__)

    def request_read(
        self, servers: list[int], position: int, request: PullChunk | ReadBlocks, max_ns: int, retry: RetryState
    ) -> Generator[Any, Any, tuple[int, Any]]:
        """Send a read to ``servers[position]``, and with hedging or tying to the following servers too.

        Returns the server whose reply counts, and that reply. Raises CallFailed if it is an error. That server moves to
        ``servers[position]``, so that a caller that continues does not read from it twice.
        """
        first, deadline_ns = servers[position], retry.compute_timeout_ns(max_ns)
        if self.backups is None:
            return first, (
                yield retry.limit_wait(self.sender.query(self._address_of(first), request, deadline_ns), max_ns)
            )
        others = servers[position + 1 :]

        def read(candidates: list[int]) -> Reads:
            return {server: (self._address_of(server), request) for server in candidates[:1]}

        def create_hedged_reads(replies: Replies, pending: Collection[int]) -> Reads:
            return read([server for server in others if server not in replies and server not in pending])

        def find_winner(replies: Replies) -> int | None:
            # Only the first server's rejection ends the race: the others' say nothing about the read in progress.
            for server, reply in replies.items():
                if isinstance(reply, ChunkPulled | BlocksRead) or (server == first and not isinstance(reply, CallError)):
                    return server
            return None

        race = self.backups.race(
            read([first]),
            read(others),
            create_hedged_reads,
            lambda replies: find_winner(replies) is not None,
            lambda server: self._suspects.suspect((server,), self._sim.now),
            deadline_ns,
        )
        replies = yield retry.limit_wait(race, max_ns)
        server = find_winner(replies)
        if server is None:
            # All have failed or were cancelled. A server cancels its peer only if it answers itself.
            server = first if first in replies else next(iter(replies))
        servers.insert(position, servers.pop(servers.index(server, position)))
        if isinstance(replies[server], CallError):
            raise CallFailed(replies[server])
        return server, replies[server]

    def check_reply(self, chunk: int, server: int, reply: ChunkPulled | PullRefused) -> str:
        """Return why a server's reply is unusable, or "" if it is sound. Damaged data is reported to the master."""
        self._suspects.clear(server)
        if isinstance(reply, PullRefused):
            return f"{self._address_of(server)}: {reply.reason}"
        if compute_checksum(reply.extents) == reply.crc:
            return ""
        self._on_damage(chunk, server)
        return f"the bytes from {self._address_of(server)} do not match their checksum"

    def pull(
        self,
        source: ChunkPlace,
        offset_bytes: int,
        length_bytes: int,
        retry: RetryState,
        *,
        records: bool = False,
        replicas: int = 1,
    ) -> Generator[Any, Any, Pull]:
        """Read a byte range of a chunk, or the records that start in it, from the best working replica.

        ``replicas``: read this many replicas and return the longest, since some replicas of an unsealed log may be
        behind.
        """
        reason = "no replica is known"
        longest: ChunkPulled | None = None
        servers = self.rank(source.servers)
        has_failed, since_ns = False, retry.now_ns
        for failed in range(len(servers)):
            if has_failed:
                retry.fail_over(since_ns, reason)
            has_failed = True
            request = PullChunk(
                source.chunk,
                source.version,
                offset_bytes,
                length_bytes,
                traffic_class="online" if records and self._traffic_class == "normal" else self._traffic_class,
                records=records,
                flows=retry.progress.flows,
            )
            try:
                server, reply = yield from self.request_read(servers, failed, request, self._deadline_ns, retry)
            except CallFailed as error:
                reason = str(error)
                self._suspects.suspect((servers[failed],), self._sim.now)
                yield from self.skip_dead(source, servers, failed, retry)
                continue
            if fault := self.check_reply(source.chunk, server, reply):
                reason = fault
                continue
            replicas, has_failed = replicas - 1, False
            if longest is None or reply.length_bytes > longest.length_bytes:
                longest = reply
            if not replicas:
                return Pull(longest, failed, servers=(server,))
        return Pull(None, len(source.servers), reason)
