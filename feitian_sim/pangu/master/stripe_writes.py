"""Requests of clients that code on write (``pangu.coding.on_write``), as in HDFS's striped files. No I/O.

- Step 1: the master logs the chunk numbers of the stripe, so that no later master reuses them, and chooses the servers.
- Step 2: the client stores each piece on its server (:mod:`feitian_sim.pangu.client.striped_writes`).
- Step 3: the client names the pieces that are synced. If the others have a legal place, step 2 is repeated for them.
  Otherwise, with at least ``pangu.min_pieces``, one entry of the log adds the stripe to the file. Repair completes it.

Before that entry a stripe is in no file, and only in this master's memory. It is given up if one of its servers may have
lost a piece, or if its client's deadline has passed. The client then starts over with new chunk numbers, as it does after
a failover: the new master does not know the pieces, and has them dropped when they are reported.
"""

from collections.abc import Collection
from dataclasses import dataclass, field

from feitian_sim.kernel import Stream
from feitian_sim.pangu.master.chunk_requests import ChunkRequests
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Reply
from feitian_sim.pangu.master.file_requests import FileRequests
from feitian_sim.pangu.master.log_records import ChunkAdded, ChunkSealed, ChunksReserved, StripeAdded
from feitian_sim.pangu.master.namespace import NamespaceError
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.pangu.master.write_placement import WriteGroup, find_replacement
from feitian_sim.pangu.messages.master import Done
from feitian_sim.pangu.messages.stripes import NONE, AddStripe, CommitStripe, StripeAborted, StripeAllocated
from feitian_sim.pangu.placement.policy import PlacementImpossible
from feitian_sim.pangu.redundancy import mask_of


@dataclass(slots=True)
class _OpenStripe:
    request: AddStripe
    chunks: tuple[int, ...]
    servers: list[int]
    until_ns: int
    group: WriteGroup | None
    #: The first so many pieces are to be stored. The group leaves the others to repair.
    wanted_count: int
    #: Each (chunk, server) that the client was given, including those that it failed to write.
    targets: list[tuple[int, int]] = field(default_factory=list)
    #: Servers that get no further piece, and servers that may have lost one.
    failed: dict[int, None] = field(default_factory=dict)
    in_doubt: set[int] = field(default_factory=set)


class StripeWrites:
    """Tracks the stripes that clients are writing. Requests raise :class:`NamespaceError` if the file rejects them."""

    def __init__(
        self, context: MasterContext, files: FileRequests, chunks: ChunkRequests, replicas: ReplicaTracker, stream: Stream
    ) -> None:
        self._context = context
        self._files = files
        self._chunks = chunks
        self._replicas = replicas
        self._stream = stream
        self._code = context.config.scheme
        self._minimum = context.config.min_pieces or self._code.width
        # By the token of the write, in order of expiry; and by server and chunk.
        self._open: dict[str, _OpenStripe] = {}
        self._on: dict[int, dict[int, _OpenStripe]] = {}

    @property
    def next_due_ns(self) -> int | None:
        """When the oldest open stripe expires; None if there is none."""
        return next(iter(self._open.values())).until_ns if self._open else None

    def list_on(self, server: int) -> Collection[int]:
        """Return the pieces of open stripes that clients may have stored on ``server``."""
        return self._on.get(server, ())

    def doubt(self, server: int, chunks: tuple[int, ...] | None = None) -> None:
        """Note that ``server`` may have lost these chunks (None: any)."""
        here = self._on.get(server, {})
        for chunk in here if chunks is None else filter(here.__contains__, chunks):
            here[chunk].in_doubt.add(server)

    def expire(self, now_ns: int) -> list[Effect]:
        """Give up the stripes whose clients have died or given up."""
        effects: list[Effect] = []
        while self._open and (oldest := next(iter(self._open.values()))).until_ns <= now_ns:
            effects += self._abort(oldest)
        return effects

    def add(self, ticket: int, request: AddStripe, now_ns: int) -> list[Effect]:
        """Allocate the next stripe of a file, and create the file for its first. An earlier attempt is given up."""
        context, width = self._context, self._code.width
        effects = [] if request.position else self._files.create_once(request.path, request.token)
        self._check_file(request, now_ns)
        if request.token in self._open:
            effects += self._abort(self._open[request.token])
        try:
            servers, avoided, group = self._chunks.choose(
                context.stripe_policy, width, self._minimum, request, request.lengths[0], now_ns
            )
        except PlacementImpossible as error:
            return effects + self._chunks.reject_unplaced(ticket, error, now_ns, is_log=False)
        first = context.state.chunks.count
        chunks, until_ns = tuple(range(first, first + width)), now_ns + context.config.client.deadline
        stripe = self._open[request.token] = _OpenStripe(
            request=request,
            chunks=chunks,
            servers=[NONE] * width,
            until_ns=until_ns,
            group=group,
            wanted_count=width if group is None else len(servers),
        )
        # Parities are left out first, so that readers need not decode.
        for piece, server in enumerate(servers):
            self._assign(stripe, piece, server)
        context.on_placed("coding", first, servers, avoided)
        context.locations.cover(first + width)
        return effects + context.log(ChunksReserved(first + width), self._reply_with_allocation(ticket, stripe))

    def commit(self, ticket: int, request: CommitStripe, now_ns: int) -> list[Effect]:
        """Add a stripe to its file, or name other servers for its missing pieces. A retry has no further effect."""
        table, stripe = self._context.state.chunks, self._open.get(request.write)
        if table.is_coded(request.chunk):
            return [Reply(ticket, Done())]
        if stripe is None or stripe.chunks[0] != request.chunk:
            return [Reply(ticket, StripeAborted("the master does not know the stripe"))]
        self._check_file(stripe.request, now_ns)
        for piece, server in enumerate(request.servers):
            if server == NONE and stripe.servers[piece] != NONE:
                stripe.failed[stripe.servers[piece]] = None
                stripe.servers[piece] = NONE
        reason = self._find_doubt(stripe, request.servers)
        if not reason and self._replace_missing(stripe, request.exclude, now_ns):
            return [self._reply_with_allocation(ticket, stripe)]
        missing = mask_of(piece for piece, server in enumerate(stripe.servers) if server == NONE)
        stored = self._code.width - missing.bit_count()
        if not reason and (stored < self._minimum or self._code.is_fatal(missing)):
            reason = f"only {stored} pieces of the stripe could be stored, and the minimum is {self._minimum}"
        if reason:
            return [*self._abort(stripe), Reply(ticket, StripeAborted(reason))]
        return [*self._add_to_file(stripe, now_ns), Reply(ticket, Done())]

    def _check_file(self, request: AddStripe, now_ns: int) -> None:
        tree = self._context.state.namespace
        if len(tree.list_chunks(request.path)) != request.position or tree.get_token(request.path) != request.token:
            raise NamespaceError(f"{request.path} has been changed or replaced during the write")
        self._files.check_writer(request.path, "", now_ns)

    def _find_doubt(self, stripe: _OpenStripe, stored: tuple[int, ...]) -> str:
        """Return why the pieces that the client has stored cannot be relied on; empty if they can."""
        if tuple(stripe.servers) != stored:
            return "the stripe has other servers by now"
        view = self._context.view
        may_store = view.accepting.copy()
        if stripe.group is not None and stripe.group.is_misplaced:
            may_store[list(self._context.state.roster.list_leaving())] = True
        for server in stored:
            if server != NONE and (server in stripe.in_doubt or not view.alive[server] or not may_store[server]):
                return f"{view.names[server]} has failed or leaves"
        return ""

    def _replace_missing(self, stripe: _OpenStripe, exclude: tuple[int, ...], now_ns: int) -> bool:
        """Assign legal servers to missing pieces, and return whether there was one."""
        context, has_replaced = self._context, False
        for piece, server in enumerate(stripe.servers[: stripe.wanted_count]):
            if server != NONE:
                continue
            existing = [holder for holder in stripe.servers if holder != NONE]
            avoided = (*exclude, *stripe.failed, *self._chunks.list_silent(now_ns))
            size_bytes = stripe.request.lengths[0]
            target = find_replacement(
                context.stripe_policy, context.view, existing, self._stream, exclude=avoided, size_bytes=size_bytes
            )
            if target is None:
                break
            self._assign(stripe, piece, target)
            context.on_placed("coding", stripe.chunks[0], (target, *existing), avoided)
            has_replaced = True
        return has_replaced

    def _assign(self, stripe: _OpenStripe, piece: int, server: int) -> None:
        stripe.servers[piece] = server
        self._context.count_allocated((server,), stripe.request.lengths[0])
        stripe.targets.append((stripe.chunks[piece], server))
        self._on.setdefault(server, {})[stripe.chunks[piece]] = stripe

    def _reply_with_allocation(self, ticket: int, stripe: _OpenStripe) -> Reply:
        allocated = StripeAllocated(
            chunks=stripe.chunks,
            servers=tuple(stripe.servers),
            shares_machines=self._context.per_machine > 1,
            primary_piece=0 if stripe.group is None else stripe.group.primary_piece,
        )
        return Reply(ticket, allocated)

    def _close(self, stripe: _OpenStripe) -> None:
        del self._open[stripe.request.token]
        for chunk, server in stripe.targets:
            del self._on[server][chunk]

    def _abort(self, stripe: _OpenStripe) -> list[Effect]:
        self._close(stripe)
        return [self._context.drop(server, (chunk,)) for chunk, server in stripe.targets]

    def _add_to_file(self, stripe: _OpenStripe, now_ns: int) -> list[Effect]:
        context, request = self._context, stripe.request
        self._close(stripe)
        effects: list[Effect] = []
        for chunk, length_bytes in zip(stripe.chunks, request.lengths, strict=False):
            effects += context.log(ChunkAdded(request.path, chunk)) + context.log(ChunkSealed(chunk, length_bytes))
        effects += context.log(StripeAdded(stripe.chunks, tuple(stripe.servers)))
        for chunk, server in stripe.targets:
            if server == stripe.servers[chunk - stripe.chunks[0]]:
                context.locations.add(chunk, server)
            else:
                context.orphans.add(server, (chunk,), now_ns)
        for chunk, server in zip(stripe.chunks, stripe.servers, strict=True):
            if server == NONE:
                context.avoid_in_repair(chunk, stripe.failed)
        if stripe.group is not None:
            context.repair.groups.note_written(stripe.chunks[0], stripe.group)
        return effects + [effect for chunk in stripe.chunks for effect in self._replicas.on_chunk_sealed(chunk, now_ns)]
