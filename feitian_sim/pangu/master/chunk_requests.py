"""Requests of writers about chunks: new chunks, leases, versions, sealing.

If a write to a chunk fails, the chunk is not repaired: it is abandoned or sealed, and the file continues in a new one. So
there are two ways in which a chunk gets a lease:

- A new chunk has version 1. Its primary learns of the lease before the client does.
- An open chunk that needs a lease again, or must be sealed without its writer (append), first gets a higher version. The
  replicas take it, then it is logged, and only then is there a primary under it.

A replica whose version is ahead of the log has therefore seen no write under that version, whichever master queries it.
It is as good as one that is level with the log. A replica that did not take a logged version is stale. So no version is
logged that another replica may have from a failed round: a master uses no version twice, and a chunk with a replica that
was ahead of the log is sealed.

A chunk is sealed at the minimum length among the replicas that took its version. All acknowledged bytes lie below it,
since an acknowledged byte is on every replica. The version under which a chunk is sealed is not logged: it had no
primary, so a replica that did not take it and is long enough holds the same bytes, and may be the last one.

If only one replica answers, it is copied before the chunk is sealed at its length. The others have all acknowledged
bytes, but may be shorter: sealing would make them stale, and losing that one replica would lose acknowledged bytes. In
the same way, BookKeeper re-replicates the last entries of a ledger before it closes the ledger (Junqueira et al., SIGOPS
OSR 2013).

The client of a log file writes to all replicas at once, without a primary (:mod:`.log_requests`). It gets a new chunk
when every server has created its replica. A server that has taken a higher version, or has restarted since, rejects the
client. An acknowledged byte is on ``needed`` of ``n`` replicas, so on at least ``needed - (n - k)`` of any ``k`` of them.
The chunk is sealed at the length that this many have. For ordinary chunks ``needed`` is ``n``, which gives the minimum
length. If ``needed`` is 1, only all replicas together are sure to have every acknowledged byte. The master does not wait
for a silent one: it seals the chunk at the longest length that it learns, and what only the silent one has is lost.

Some requests need a file without a write in progress: a snapshot, a truncation, a change of its name or of its writer.
The master first seals the open chunk in the same way, which ends every lease on it (GFS, section 3.4), and then handles
the request again.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Literal

from feitian_sim.kernel import Stream, record
from feitian_sim.kernel.names import join_names
from feitian_sim.pangu.facts.core import BelowMinimum, ClusterFull
from feitian_sim.pangu.facts.trace import ChunkClosed, LeaseGranted
from feitian_sim.pangu.master.blocked_writes import BlockedWrites
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit, Reply, Send
from feitian_sim.pangu.master.leases import Lease
from feitian_sim.pangu.master.log_records import ChunkAbandoned, ChunkAdded, ChunkSealed, VersionRaised
from feitian_sim.pangu.master.namespace import NamespaceError
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.pangu.master.write_placement import Placement, WriteGroup, place_at_least
from feitian_sim.pangu.messages.master import (
    NO_REPLICA,
    NOT_STORED,
    AddChunk,
    ChunkCreated,
    Done,
    ExtendLog,
    Failed,
    Leased,
    LeaseLast,
    NewVersion,
    SealChunk,
    SealLog,
    VersionTaken,
)
from feitian_sim.pangu.messages.stripes import AddStripe
from feitian_sim.pangu.placement.policy import PlacementImpossible, PlacementPolicy, count_full_servers
from feitian_sim.pangu.reads.suspects import STALE_BEATS, SuspectList

#: The ticket of an internal request of the master; its reply is discarded.
NO_TICKET = 0
#: Reason for a version round: the chunk is new; its lease is renewed; its version is raised, to continue writing or to
#: seal it; or no replica is known, and all servers are queried.
GrantReason = Literal["new", "renew", "raise", "seal", "poll"]


@record
class SealOpenChunk:
    """Internal request of the master: seal a file's last chunk, which is still open for writing."""

    path: str


@dataclass(slots=True)
class Grant:
    """An in-progress exchange of :class:`NewVersion` messages for one chunk, and the requests waiting for it."""

    reason: GrantReason
    path: str
    version: int
    servers: tuple[int, ...]
    until_ns: int
    #: Servers that have not answered yet, a subset of ``servers``.
    waiting: dict[int, None]
    tickets: list[tuple[int, Any]]
    #: Length at each server that took the version.
    taken: dict[int, int] = field(default_factory=dict)
    #: Whether a server may have a replica that it has not reported.
    in_doubt: bool = False
    #: Number of servers that have no replica at all.
    not_stored: int = 0
    #: Whether a replica had taken a version before that was not logged.
    was_ahead: bool = False


class ChunkRequests:
    """Handles requests about chunks that are open for writing."""

    def __init__(
        self,
        context: MasterContext,
        stream: Stream,
        replicas: ReplicaTracker,
        now_ns: int,
        handle_again: Callable[[int, Any, int], list[Effect]],
    ) -> None:
        self._context = context
        self._stream = stream
        self._replicas = replicas
        # Called with (ticket, request, now) once the chunk that the request waited for is closed.
        self._handle_again = handle_again
        self._grants: dict[int, Grant] = {}
        self._was_full = False
        self._was_below_minimum = False
        self._blocked = BlockedWrites(context, stream)
        # Writes under a lease may continue this long after it ends: a write session may start at its very end.
        config = context.config
        self._last_turn_ns = config.lease + 2 * config.client.call_deadline
        # Until then writes may continue under leases of the previous master.
        self._alone_ns = now_ns + config.lease + self._last_turn_ns
        # By then every server that is up has registered.
        self._reported_ns = now_ns + 2 * config.heartbeat.every
        # Deadlines of rounds for log files, after which they wait only for the servers that they need.
        self._due_ns: dict[int, int] = {}  # by chunk
        # Open chunks of log files that cannot be repaired or moved before they are sealed: when to try.
        self._to_seal: dict[int, int] = {}
        # Open chunks whose lease has deferred a repair or a move.
        self._deferred: dict[int, None] = {}
        # Open chunks with only one responding replica, each with its version then: copied first, then sealed.
        self._to_copy: dict[int, int] = {}
        # Chunks for appends that were placed with too few replicas: when to queue each for repair.
        # Earlier, each request for a lease would seal such a chunk.
        self._to_complete: dict[int, int] = {}
        # The last version of each open chunk that was sent to servers, whether it was logged or not.
        self._tried: dict[int, int] = {}
        # Open chunks whose lease ended because no replica answered: until when its writes may continue.
        self._writable_until_ns: dict[int, int] = {}
        # Servers that did not answer: no new chunk is placed on them for a while, until the heartbeats say more.
        self._suspects = SuspectList(context.config.client.avoid)
        # Without suspects, by path: the servers that did not answer for its new chunk, until that is placed again.
        self._unanswered: dict[str, tuple[int, ...]] = {}

    def is_being_written(self, chunk: int, now_ns: int) -> bool:
        """Whether a client may be writing to the chunk, in which case it is not copied.

        A copy of an unsealed chunk would miss writes made under a lease of the previous master, or in a write session
        that outlives its lease. It would still count as a replica when the chunk is sealed.

        The caller wants a copy, so the chunk is scheduled to be sealed. A steady writer would keep it open indefinitely.
        """
        if bool(self._context.state.chunks.sealed[chunk]) or self._must_be_copied(chunk):
            return False
        if chunk in self._context.state.chunks.direct:
            # Its writer has no lease that could end.
            self._to_seal.setdefault(chunk, now_ns)
            return True
        if chunk in self._grants or now_ns < self._alone_ns:
            return True
        if self._context.leases.get_current(chunk, now_ns - self._last_turn_ns) is None:
            return False
        self._deferred[chunk] = None
        return True

    def add(self, ticket: int, request: AddChunk, now_ns: int) -> list[Effect]:
        """Add a chunk at a position of the file. Unsealed chunks from there on are abandoned."""
        chunks = self._context.state.namespace.list_chunks(request.path)
        beyond = chunks[request.position :]
        # Rejected before anything is logged.
        if request.finished is not None and request.finished not in chunks:
            raise NamespaceError(f"{request.path} has been changed or replaced during the write")
        if beyond and self._context.state.chunks.sealed[beyond].any():
            raise NamespaceError(f"{request.path} has a sealed chunk at position {request.position}")
        effects: list[Effect] = []
        if request.finished is not None:
            effects += self._finish(request.finished, request.length_bytes, (), now_ns)
        for chunk in beyond:
            self._end_round(chunk)
            effects += self._context.log(ChunkAbandoned(request.path, chunk))
        return effects + self.place(ticket, request, now_ns)

    def lease_last(self, ticket: int, request: LeaseLast, now_ns: int) -> list[Effect]:
        """Grant a lease on the last chunk of a file, or on a new one."""
        chunks = self._context.state.namespace.list_chunks(request.path)
        if request.renew >= 0:
            return self._renew(ticket, request, now_ns)
        if not chunks or bool(self._context.state.chunks.sealed[chunks[-1]]):
            return self.place(ticket, request, now_ns)
        chunk = chunks[-1]
        grant = self._grants.get(chunk)
        if grant is not None:
            grant.tickets.append((ticket, request))
            return []
        lease = self._context.leases.get_current(chunk, now_ns)
        servers = self._context.list_replicas(chunk)
        # A chunk on a server that is being drained, or that waits for a move, is sealed, so that its replicas can leave.
        leaving = chunk in self._deferred or not self._context.view.accepting[list(servers)].all()
        must_seal = request.full == chunk or leaving or any(server in request.exclude for server in servers)
        if must_seal or lease is None or set(servers) != set(lease.servers):
            # Seal an under-replicated chunk, or the writer's next bytes would be under-replicated too.
            must_seal = must_seal or lease is not None or len(servers) < self._context.replicas
            return self._raise(ticket, request, chunk, servers, now_ns, seal=must_seal)
        if lease.until_ns - now_ns > self._context.config.lease // 2:
            return [Reply(ticket, Leased(chunk, lease.version, lease.servers, lease.until_ns))]
        return self._start(
            chunk=chunk,
            reason="renew",
            request=request,
            ticket=ticket,
            version=lease.version,
            servers=lease.servers,
            query=lease.servers[:1],
            now_ns=now_ns,
        )

    def _renew(self, ticket: int, request: LeaseLast, now_ns: int) -> list[Effect]:
        """Extend the lease of a write in progress. Raises :class:`NamespaceError` if it has ended or is ending."""
        chunk = request.renew
        lease = self._context.leases.get_current(chunk, now_ns)
        is_open = chunk == self.open_chunk(request.path) and chunk not in self._grants
        if lease is None or not is_open or set(lease.servers) != set(self._context.locations.list_servers(chunk)):
            raise NamespaceError(f"the lease on chunk {chunk} cannot be renewed")
        return self._start(
            chunk=chunk,
            reason="renew",
            request=request,
            ticket=ticket,
            version=lease.version,
            servers=lease.servers,
            query=lease.servers[:1],
            now_ns=now_ns,
        )

    def close(self, ticket: int, request: Any, now_ns: int) -> list[Effect] | None:
        """Seal the last chunk of ``request.path``, then handle the request again; None if no chunk is unsealed."""
        chunk = self.open_chunk(request.path)
        if chunk is None:
            return None
        lease = self._context.leases.get_current(chunk, now_ns)
        grant = self._grants.get(chunk)
        if grant is not None and grant.reason != "new" and chunk in self._context.state.chunks.direct:
            grant.tickets.append((ticket, request))
            return []
        if grant is not None or (lease is not None and lease.whole):
            return [Reply(ticket, Failed(f"{request.path} is being written to", final=False))]
        return self._raise(ticket, request, chunk, self._context.locations.list_servers(chunk), now_ns, seal=True)

    def open_chunk(self, path: str) -> int | None:
        """Return the file's last chunk if it is not sealed, otherwise None."""
        chunks = self._context.state.namespace.list_chunks(path)
        return chunks[-1] if chunks and not self._context.state.chunks.sealed[chunks[-1]] else None

    # Chunks of log files

    def is_in_round(self, chunk: int) -> bool:
        """Whether the master is waiting for the chunk's replicas to answer :class:`NewVersion` messages."""
        return chunk in self._grants

    def finish_log_chunk(self, request: ExtendLog | SealLog, now_ns: int) -> list[Effect]:
        """Seal a chunk at the length that its writer has acknowledged, dropping replicas that are incomplete."""
        if request.length_bytes:
            return self._finish(request.finished, request.length_bytes, request.failed, now_ns)
        return self._context.log(ChunkAbandoned(request.path, request.finished))

    def find_next_due_ns(self, now_ns: int) -> int | None:
        """Return the next time at which a version change times out or an open chunk is due for repair."""
        if not self._due_ns and not self._to_seal and not self._to_complete:
            return None
        times = [at_ns for at_ns in self._due_ns.values() if at_ns > now_ns]
        return min([*times, *self._to_seal.values(), *self._to_complete.values()], default=None)

    def wake(self, now_ns: int) -> list[Effect]:
        """End the version changes that have timed out, and seal the log chunks waiting to be repaired or moved."""
        effects: list[Effect] = []
        for chunk in [chunk for chunk, at_ns in self._due_ns.items() if at_ns <= now_ns]:
            effects += self._advance(chunk, self._grants[chunk], now_ns)
        self._queue_degraded(now_ns)
        direct = self._context.state.chunks.direct
        self._to_seal = {chunk: at_ns for chunk, at_ns in self._to_seal.items() if chunk in direct}
        for chunk, at_ns in list(self._to_seal.items()):
            if at_ns <= now_ns:
                self._to_seal[chunk] = now_ns + self._context.config.repair.retry_after
                effects += self._handle_again(NO_TICKET, SealOpenChunk(direct[chunk]), now_ns)
        return effects

    def _queue_degraded(self, now_ns: int) -> None:
        """Queue the open chunks that were placed with too few replicas, again and again while a lease may defer them."""
        context, table = self._context, self._context.state.chunks
        for chunk in [chunk for chunk, at_ns in self._to_complete.items() if at_ns <= now_ns]:
            del self._to_complete[chunk]
            if table.knows(chunk) and not table.sealed[chunk]:
                context.repair.add([chunk], now_ns)
                if self.is_being_written(chunk, now_ns):
                    self._to_complete[chunk] = now_ns + context.config.lease

    # Requests about ordinary chunks

    def seal(self, ticket: int, request: SealChunk, now_ns: int) -> list[Effect]:
        """Seal a chunk."""
        return [*self._finish(request.chunk, request.length_bytes, request.failed, now_ns), Reply(ticket, Done())]

    def _finish(self, chunk: int, length_bytes: int, failed: tuple[int, ...], now_ns: int) -> list[Effect]:
        """Seal a chunk that its writer has finished, unless it is sealed already."""
        table = self._context.state.chunks
        if not table.knows(chunk):
            raise NamespaceError(f"no file has chunk {chunk}")
        if bool(table.sealed[chunk]):
            if int(table.lengths[chunk]) != length_bytes:
                raise NamespaceError(f"chunk {chunk} is sealed at another length")
            return []
        is_direct = chunk in table.direct
        for server in failed:
            self._context.locations.remove(chunk, server)
            self._context.orphans.add(server, (chunk,), now_ns)
        self._end_lease(chunk, now_ns)
        effects = self._log_sealed(chunk, length_bytes)
        holders = self._context.locations.list_servers(chunk)
        effects.append(Emit(ChunkClosed(chunk, length_bytes, self._join_names(holders))))
        if is_direct and not holders and not self._context.settled:
            # The log's writer reached a new master before the servers did; the master checks the chunk once it is
            # settled.
            return effects
        return effects + self._replicas.on_chunk_sealed(chunk, now_ns)

    def _log_sealed(self, chunk: int, length_bytes: int) -> list[Effect]:
        self._tried.pop(chunk, None)
        self._deferred.pop(chunk, None)
        self._writable_until_ns.pop(chunk, None)
        return self._context.log(ChunkSealed(chunk, length_bytes))

    def _end_lease(self, chunk: int, now_ns: int) -> None:
        """End the lease of a sealed chunk, and mark unreported replicas on the lease's servers as orphans.

        A server that registered before the first write reached it had no replica to report. The master therefore does not
        list it, although it may hold a replica.
        """
        context = self._context
        lease, holders = context.leases.end(chunk), context.locations.list_servers(chunk)
        for server in () if lease is None else lease.servers:
            if server in context.registered and server not in holders:
                context.orphans.add(server, (chunk,), now_ns)

    # Rounds of NewVersion

    def on_reply(self, server: int, requested: NewVersion, reply: object, now_ns: int) -> list[Effect]:
        """Handle a replica's reply; ``reply`` is None if there was none."""
        if reply is None:
            self._suspects.suspect((server,), now_ns)
        else:
            self._suspects.clear(server)
        grant = self._grants.get(requested.chunk)
        if grant is None or grant.version != requested.version or server not in grant.waiting:
            return []
        del grant.waiting[server]
        if reply is None and not self._context.config.client.avoid:
            self._unanswered[grant.path] = (*self._unanswered.get(grant.path, ()), server)
        if isinstance(reply, VersionTaken):
            grant.taken[server] = reply.length_bytes
            grant.was_ahead |= reply.was_ahead
        elif isinstance(reply, Failed) and reply.code == NOT_STORED:
            grant.not_stored += 1
        elif not isinstance(reply, Failed) or reply.code != NO_REPLICA:
            grant.in_doubt = True
        return self._advance(requested.chunk, grant, now_ns)

    def _advance(self, chunk: int, grant: Grant, now_ns: int) -> list[Effect]:
        """Finish a version change once all servers have answered, or enough have and the deadline has passed."""
        if grant.waiting:
            if now_ns < self._due_ns.get(chunk, now_ns + 1) or self._bound_acknowledged_bytes(chunk, grant) is None:
                return []
            grant.in_doubt = True
        self._end_round(chunk)
        if not self._context.state.chunks.knows(chunk):
            # The file was deleted meanwhile.
            return self._handle_all_again(grant, now_ns)
        if grant.reason == "new":
            return self._end_new(chunk, grant)
        return self._end_old(chunk, grant, now_ns)

    def _end_round(self, chunk: int) -> None:
        self._grants.pop(chunk, None)
        self._due_ns.pop(chunk, None)
        self._context.making.pop(chunk, None)

    def _bound_acknowledged_bytes(self, chunk: int, grant: Grant) -> int | None:
        """Return a length that covers all acknowledged bytes, based on the replicas that accepted the version.

        Return None if too few replicas accepted the version to determine the length.
        """
        surely = self._count_needed_replicas(chunk) - (self._context.replicas - len(grant.taken))
        if self._count_needed_replicas(chunk) == 1 and grant.taken:
            return max(grant.taken.values())
        return sorted(grant.taken.values(), reverse=True)[surely - 1] if surely > 0 else None

    def _count_needed_replicas(self, chunk: int) -> int:
        """Return the number of replicas that must store a write before it is acknowledged."""
        replicas = self._context.replicas
        is_direct = chunk in self._context.state.chunks.direct
        return self._context.config.log_file.count_needed_replicas(replicas) if is_direct else replicas

    def _end_new(self, chunk: int, grant: Grant) -> list[Effect]:
        if chunk in self._context.state.chunks.direct:
            return self._end_direct(chunk, grant)
        if grant.servers[0] in grant.taken:
            return self._grant_to_all(chunk, grant)
        failed = Failed(f"the chosen primary {self._context.view.names[grant.servers[0]]} does not answer", final=False)
        return self._context.log(
            ChunkAbandoned(grant.path, chunk), *(Reply(ticket, failed) for ticket, _ in grant.tickets)
        )

    def _end_direct(self, chunk: int, grant: Grant) -> list[Effect]:
        """Finish creating a log chunk: let the client write if all replicas exist, else abandon the chunk.

        A replica created later could miss a version change.
        """
        state = self._context.state
        silent = [self._context.view.names[server] for server in grant.servers if server not in grant.taken]
        if silent:
            failed = Failed(f"no replica could be made on {', '.join(silent)}", final=False)
            return self._context.log(
                ChunkAbandoned(grant.path, chunk), *(Reply(ticket, failed) for ticket, _ in grant.tickets)
            )
        offset_bytes = sum(state.namespace.list_lengths(grant.path, state.chunks.lengths))
        made = ChunkCreated(chunk, grant.version, grant.servers, offset_bytes)
        return [Reply(ticket, made) for ticket, _ in grant.tickets]

    def _end_old(self, chunk: int, grant: Grant, now_ns: int) -> list[Effect]:
        took = tuple(server for server in grant.servers if server in grant.taken)
        if grant.reason == "renew" and took:
            return self._grant_to_all(chunk, grant)
        if grant.reason == "poll":
            return self._on_polled(chunk, grant, took, now_ns)
        if not took:
            if (lease := self._context.leases.end(chunk)) is not None:
                self._writable_until_ns[chunk] = lease.until_ns + self._last_turn_ns
            if self._was_never_written(chunk, grant, now_ns):
                self._writable_until_ns.pop(chunk, None)
                return self._context.log(ChunkAbandoned(grant.path, chunk)) + self._handle_all_again(grant, now_ns)
            failed = Failed(f"no replica of chunk {chunk} answers", final=False)
            return [Reply(ticket, failed) for ticket, _ in grant.tickets]
        if grant.reason == "raise" and took == grant.servers and not grant.was_ahead:
            return self._lease_new_version(chunk, grant, now_ns)
        return self._seal_and_continue(chunk, grant, took, now_ns)

    def _was_never_written(self, chunk: int, grant: Grant, now_ns: int) -> bool:
        """Whether the primary of a new chunk was lost before the first write, which creates the other replicas.

        The master still lists those servers. An acknowledged byte would be on all of them. A primary that is merely
        unreachable can complete a write until its lease has run out.
        """
        context = self._context
        table = context.state.chunks
        if grant.not_stored < len(grant.servers) or chunk in table.direct or table.get_version(chunk) > 1:
            return False
        if context.settled and context.all_registered:
            return True
        return self._may_have_nothing(chunk, now_ns) and now_ns >= self._writable_until_ns.get(chunk, 0)

    def _on_polled(self, chunk: int, grant: Grant, took: tuple[int, ...], now_ns: int) -> list[Effect]:
        """After querying all reachable servers, adopt the replicas found. If none has one, abandon the chunk."""
        for server in took:
            self._context.locations.add(chunk, server)
        if took:
            grant.servers = took
            return self._seal_and_continue(chunk, grant, took, now_ns)
        if grant.in_doubt or not self._may_have_nothing(chunk, now_ns):
            failed = Failed(f"no server is known to have chunk {chunk}", final=False)
            return [Reply(ticket, failed) for ticket, _ in grant.tickets]
        return self._context.log(ChunkAbandoned(grant.path, chunk)) + self._handle_all_again(grant, now_ns)

    def _handle_all_again(self, grant: Grant, now_ns: int) -> list[Effect]:
        return [effect for waiting in grant.tickets for effect in self._handle_again(*waiting, now_ns)]

    def _must_be_copied(self, chunk: int) -> bool:
        """Return whether an unsealed chunk must be copied before sealing, because only one replica responded.

        That replica has accepted a version that fences writers.
        """
        return self._to_copy.get(chunk) == int(self._context.state.chunks.versions[chunk])

    def _may_have_nothing(self, chunk: int, now_ns: int) -> bool:
        """Whether a chunk without a reachable replica is certain to hold no acknowledged data.

        Acknowledged bytes are on several servers. At least one of these has been queried, unless all of them are down or
        have lost their disks.
        """
        context = self._context
        away = context.view.count - context.state.roster.out_count - len(context.registered)
        fewest = (
            self._count_needed_replicas(chunk) if chunk in context.state.chunks.direct else context.config.min_replicas
        )
        return context.settled and away < fewest and now_ns >= self._alone_ns

    def _lease_new_version(self, chunk: int, grant: Grant, now_ns: int) -> list[Effect]:
        """Log the version that all replicas have accepted, and only then grant a lease under that version."""
        logged = self._context.log(VersionRaised(chunk, grant.version))
        self._context.locations.touch(chunk, now_ns)
        ticket, request = grant.tickets[0]
        sends = self._start(
            chunk=chunk,
            reason="renew",
            request=request,
            ticket=ticket,
            version=grant.version,
            servers=grant.servers,
            query=grant.servers[:1],
            now_ns=now_ns,
        )
        self._grants[chunk].tickets += grant.tickets[1:]
        return logged + sends

    def _seal_and_continue(self, chunk: int, grant: Grant, took: tuple[int, ...], now_ns: int) -> list[Effect]:
        length_bytes = self._bound_acknowledged_bytes(chunk, grant)
        if length_bytes is None:
            if grant.in_doubt or not self._context.all_registered:
                failed = Failed(f"too few replicas of chunk {chunk} answer to know its length", final=False)
                return [Reply(ticket, failed) for ticket, _ in grant.tickets]
            # The others are lost for good. Keep the longest remaining replica.
            length_bytes = max(grant.taken.values())
        if not length_bytes and chunk in self._context.state.chunks.direct:
            return self._context.log(ChunkAbandoned(grant.path, chunk)) + self._handle_all_again(grant, now_ns)
        took = tuple(server for server in took if grant.taken[server] >= length_bytes)
        # Including servers that registered during the round: they were not queried, and their replicas may be too short.
        for server in dict.fromkeys((*grant.servers, *self._context.locations.list_servers(chunk))):
            if server not in took:
                self._context.locations.remove(chunk, server)
                self._context.orphans.add(server, (chunk,), now_ns)
        self._context.avoid_in_repair(chunk, [server for server in grant.servers if server not in grant.taken])
        self._end_lease(chunk, now_ns)
        is_direct, config = chunk in self._context.state.chunks.direct, self._context.config
        if length_bytes and len(grant.taken) < min(2, config.replicas if is_direct else config.min_replicas):
            return self._copy_first(chunk, grant, now_ns)
        effects = self._log_sealed(chunk, length_bytes)
        effects.append(Emit(ChunkClosed(chunk, length_bytes, self._join_names(took))))
        effects += self._replicas.on_chunk_sealed(chunk, now_ns)
        return effects + self._handle_all_again(grant, now_ns)

    def _copy_first(self, chunk: int, grant: Grant, now_ns: int) -> list[Effect]:
        """Schedule a copy of the only responding replica, and notify the waiting clients to retry later."""
        self._to_copy[chunk] = int(self._context.state.chunks.versions[chunk])
        self._context.repair.failures.avoid(chunk, (server for server in grant.servers if server not in grant.taken))
        self._context.repair.add([chunk], now_ns)
        failed = Failed(f"the only replica of chunk {chunk} that answers is copied first", final=False)
        return [Reply(ticket, failed) for ticket, _ in grant.tickets]

    def _grant_to_all(self, chunk: int, grant: Grant) -> list[Effect]:
        request = grant.tickets[0][1]
        is_whole = isinstance(request, AddChunk)
        if isinstance(request, LeaseLast) and request.renew >= 0:
            before = self._context.leases.get_current(chunk, grant.until_ns - self._context.config.lease)
            is_whole = before is not None and before.whole
        lease = Lease(grant.version, grant.servers, grant.until_ns, is_whole)
        self._context.leases.grant(chunk, lease)
        leased = Leased(chunk, lease.version, lease.servers, lease.until_ns)
        granted = LeaseGranted(
            self._context.incarnation, chunk, lease.version, self._join_names(lease.servers), lease.until_ns
        )
        return [Emit(granted), *(Reply(ticket, leased) for ticket, _ in grant.tickets)]

    def _join_names(self, servers: tuple[int, ...]) -> str:
        return join_names(map(self._context.view.names.__getitem__, servers))

    def place(self, ticket: int, request: AddChunk | LeaseLast | ExtendLog, now_ns: int) -> list[Effect]:
        """Add a chunk to the end of a file, on servers that the policy chooses."""
        context = self._context
        minimum = context.replicas if isinstance(request, ExtendLog) else context.config.min_replicas
        try:
            servers, avoided, group = self.choose(
                context.policy, context.replicas, minimum, request, context.config.chunk_size, now_ns
            )
        except PlacementImpossible as error:
            return self.reject_unplaced(ticket, error, now_ns, is_log=isinstance(request, ExtendLog))
        chunk = context.state.chunks.count
        effects = context.log(ChunkAdded(request.path, chunk, servers if context.config.client.via_primary else ()))
        context.on_placed("write", chunk, servers, avoided)
        if isinstance(request, AddChunk):
            context.count_allocated(servers, request.expected_bytes)
        if len(servers) < context.replicas and isinstance(request, LeaseLast):
            self._to_complete[chunk] = now_ns + context.config.lease
        for server in servers:
            context.locations.add(chunk, server)
        if group is not None:
            context.repair.groups.note_written(chunk, group)
        context.locations.touch(chunk, now_ns)
        query = servers if chunk in context.state.chunks.direct else servers[:1]
        return effects + self._start(
            chunk=chunk,
            reason="new",
            request=request,
            ticket=ticket,
            version=1,
            servers=servers,
            query=query,
            now_ns=now_ns,
        )

    def choose(
        self,
        policy: PlacementPolicy,
        width: int,
        minimum: int,
        request: AddChunk | LeaseLast | ExtendLog | AddStripe,
        size_bytes: int,
        now_ns: int,
    ) -> Placement:
        """Return ``minimum`` to ``width`` servers for a write. Raises PlacementImpossible."""
        all_silent = self.list_silent(now_ns)
        self._blocked.check(request.path, all_silent, now_ns, is_stripe=isinstance(request, AddStripe))
        # A new master first waits for the servers that are up.
        minimum = minimum if self._knows_all(now_ns) else width
        view = self._context.view.limit_fill(self._context.config.full_at.writes)
        place = partial(
            place_at_least, policy, view, width, minimum, self._stream,
            writer=request.writer, size_bytes=size_bytes,
        )  # fmt: skip
        all_silent += self._unanswered.pop(request.path, ())
        silent = [server for server in all_silent if server not in request.exclude]
        avoided = (*request.exclude, *silent)
        if policy is self._context.stripe_policy:
            placement = self._place_in_group(avoided, size_bytes, now_ns, is_log=isinstance(request, LeaseLast))
            if placement is not None and len(placement.servers) >= minimum:
                return placement
        try:
            return Placement(place(exclude=avoided), avoided)
        except PlacementImpossible:
            if not silent:
                raise
            return Placement(place(exclude=request.exclude), avoided)

    def _place_in_group(
        self, avoided: tuple[int, ...], size_bytes: int, now_ns: int, *, is_log: bool
    ) -> Placement | None:
        """While servers are dead or groups move, return the live servers of a group; None if one cannot be used."""
        context = self._context
        groups = context.get_inactive_groups(of_stripes=context.stripes is not None)
        if groups is None or not context.settled:
            return None
        if (drawn := groups.draw_active(1, self._stream, now_ns, context.repair.groups.list_unfilled)) is None:
            return None
        if is_log and drawn.is_misplaced[0]:
            # The chunk would be sealed at once, so that it can move.
            return None
        servers = tuple(drawn.servers[~drawn.is_left_out].tolist())
        # A draining server takes the writes of the groups that it still has.
        view = context.view.limit_fill(context.config.full_at.writes)
        usable = view.capacity_bytes - view.used_bytes >= max(1, size_bytes * context.per_machine)
        usable[list(avoided)] = False
        if not all(usable[server] and servers.count(server) <= context.view.disks[server] for server in servers):
            return None
        left_out = drawn.servers[drawn.is_left_out].tolist()
        out_ns = min((groups.get_out_ns(server) for server in left_out if server >= 0), default=0 if left_out else None)
        primary = groups.find_primaries(drawn).item() if context.config.client.via_primary else 0
        group = WriteGroup(
            number=int(drawn.groups[0]),
            disks=tuple(drawn.disks[0].tolist()),
            primary_piece=primary,
            out_ns=out_ns,
            is_misplaced=bool(drawn.is_misplaced[0]),
        )
        if context.stripes is None:
            servers = (servers[primary], *servers[:primary], *servers[primary + 1 :])
        return Placement(servers, avoided, group)

    def list_suspects(self, now_ns: int) -> tuple[int, ...]:
        """Return the servers that did not answer the master's last call, within ``pangu.client.avoid``."""
        return self._suspects.list_suspects(now_ns)

    def list_silent(self, now_ns: int) -> tuple[int, ...]:
        """Return the servers that writes avoid before they are declared dead.

        Where writes are wide or may be degraded, that includes the servers that have missed heartbeats
        (``pangu.heartbeat.avoids_stale``). Otherwise each client would wait for them again and again.
        """
        config, suspects = self._context.config, self.list_suspects(now_ns)
        if not config.writes_avoid_stale:
            return suspects
        return (*suspects, *self._context.detector.list_stale(now_ns - STALE_BEATS * config.heartbeat.every))

    def reject_unplaced(self, ticket: int, error: PlacementImpossible, now_ns: int, *, is_log: bool) -> list[Effect]:
        """Let a writer retry, since its data has no place now. ``pangu.min_pieces`` does not apply to a log."""
        context = self._context
        effects: list[Effect] = [Reply(ticket, Failed(str(error), final=False))]
        if self._was_full:
            return effects
        counts = count_full_servers(context.view.limit_fill(context.config.full_at.writes), context.config.chunk_size)
        if context.explain_stopped_writes():
            counts = max(1, counts[0]), counts[1]
        if counts[0]:
            self._was_full = True
            effects.append(Emit(ClusterFull(*counts)))
        elif not (is_log or self._was_below_minimum) and context.settled and context.config.could_write_less(counts[1]):
            self._was_below_minimum = True
            effects.append(Emit(BelowMinimum(now_ns)))
        return effects

    def _raise(
        self,
        ticket: int,
        request: Any,
        chunk: int,
        servers: tuple[int, ...],
        now_ns: int,
        *,
        seal: bool,
    ) -> list[Effect]:
        context = self._context
        if not servers and context.settled and context.all_registered and not self._must_be_copied(chunk):
            # The chunk was logged, but the master died before notifying any server: no server has any of it.
            return context.log(ChunkAbandoned(request.path, chunk)) + self._handle_again(ticket, request, now_ns)
        version = self._tried[chunk] = max(int(context.state.chunks.versions[chunk]), self._tried.get(chunk, 0)) + 1
        if not servers and self._may_have_nothing(chunk, now_ns):
            around = tuple(sorted(context.registered))
            return self._start(
                chunk=chunk,
                reason="poll",
                request=request,
                ticket=ticket,
                version=version,
                servers=around,
                query=around,
                now_ns=now_ns,
            )
        # Servers that the writer could not reach, and that have not registered, are not waited for.
        down = [server for server in getattr(request, "exclude", ()) if server not in context.registered]
        if not servers or (len(servers) + len(down) < context.replicas and not self._knows_all(now_ns)):
            # Replicas that are not known yet would become stale only because their servers were late.
            return [Reply(ticket, Failed(f"not every replica of chunk {chunk} is known yet", final=False))]
        return self._start(
            chunk=chunk,
            reason="seal" if seal else "raise",
            request=request,
            ticket=ticket,
            version=version,
            servers=servers,
            query=servers,
            now_ns=now_ns,
        )

    def _knows_all(self, now_ns: int) -> bool:
        """Return whether all running servers have had time to report their replicas.

        Writers do not wait for dead servers.
        """
        return self._context.settled or now_ns >= self._reported_ns

    def _start(
        self,
        chunk: int,
        reason: GrantReason,
        request: Any,
        ticket: int,
        version: int,
        servers: tuple[int, ...],
        query: tuple[int, ...],
        now_ns: int,
    ) -> list[Effect]:
        config = self._context.config
        until_ns = now_ns + config.lease
        grant = Grant(reason, request.path, version, servers, until_ns, dict.fromkeys(query), [(ticket, request)])
        self._grants[chunk] = grant
        if reason == "new":
            self._context.making[chunk] = grant.waiting
        deadline_ns, is_direct = config.client.call_deadline, chunk in self._context.state.chunks.direct
        if is_direct and reason == "new":
            deadline_ns = config.log_file.slow_after
        elif is_direct:
            self._due_ns[chunk] = now_ns + config.log_file.slow_after
        has_primary = not is_direct and reason in ("new", "renew")
        return [
            Send(
                server,
                NewVersion(
                    chunk,
                    version,
                    self._context.state.chunks.get_version(chunk),
                    until_ns if has_primary and server == servers[0] else 0,
                    self._context.incarnation,
                    direct=is_direct and reason == "new",
                ),
                deadline_ns,
            )
            for server in query
        ]
