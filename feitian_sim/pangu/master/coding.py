"""Background erasure coding: immutable chunks become stripes (Huang et al., ATC 2012, sec. 4.2). No I/O.

A chunk of an ordinary file is *final* (immutable) when it is sealed, and a log chunk when the log is. Chunks of random
access files are never final. After ``coding.delay``, k final chunks of about equal length form a stripe, whichever files
they belong to. Fewer than k wait for more, and stay replicated.

- Step 1: the master logs the numbers of the parity chunks, so that no later master reuses them.
- Step 2: placement chooses a server for each fragment. A chunk that has a replica on one of them keeps that one.
- Step 3: the server of the first parity chunk reads the data, and stores every fragment on its server
  (:mod:`feitian_sim.pangu.chunkserver.stripe_coding`).
- Step 4: when all fragments are synced, the master logs the stripe. The commands to drop the other replicas wait for this
  record.

Before that record the chunks stay replicated, and the new fragments do not count. So an attempt can be aborted at any
step, and a new master restarts it. Its leftovers on disks are collected like orphaned replicas.
"""

from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.facts.stripes import CodingFailed, StripeCoded
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit, Send
from feitian_sim.pangu.master.log_records import ChunksReserved, StripeAdded
from feitian_sim.pangu.master.stripe_locations import StripeLocations
from feitian_sim.pangu.messages.master import CloneFailed
from feitian_sim.pangu.messages.stripes import NONE, EncodeStripe, StripeEncoded, StripePlace
from feitian_sim.pangu.placement.policy import PlacementImpossible, place_checked
from feitian_sim.pangu.reads.suspects import SuspectList

#: The timeout of an attempt, as a multiple of the time that its bytes take at the coding rate.
_TIMEOUT = 10


@dataclass(slots=True)
class _Attempt:
    order: EncodeStripe
    encoder: int
    started_ns: int
    #: Whether a target may have lost its piece.
    in_doubt: bool = False


class Coder:
    """Runs a master's background erasure coding. ``is_moving``: whether a chunk's replica is being moved."""

    def __init__(
        self, context: MasterContext, stripes: StripeLocations, stream: Stream, is_moving: Callable[[int], bool]
    ) -> None:
        self._context = context
        self._table = stripes.table
        self._code = stripes.code
        self._config = context.config.coding
        self._stream = stream
        self._is_moving = is_moving
        self._final_seen = 0
        # Final chunks that are not coded yet: since when they are known to be final.
        self._since_ns: dict[int, int] = {}
        # Chunks that wait for the delay, and for a retry: when each is due, in order of time.
        self._delayed: deque[tuple[int, int]] = deque()
        self._put_off: deque[tuple[int, int]] = deque()
        # Chunks that are due, by the power of two of their length: a parity is less than twice as long as any of them.
        self._due: dict[int, deque[int]] = {}
        # By the chunk of the first parity.
        self._running: dict[int, _Attempt] = {}
        self._suspects = SuspectList(context.config.client.avoid)

    @property
    def next_due_ns(self) -> int | None:
        """Next time at which a chunk becomes due for erasure coding; None if none is waiting."""
        return min((queue[0][0] for queue in (self._delayed, self._put_off) if queue), default=None)

    def list_open_since(self) -> Iterator[int]:
        """For each stripe that could be encoded but is not yet, yield when its last chunk became immutable."""
        table = self._context.state.chunks
        by_length: dict[int, list[int]] = {}
        for chunk, since_ns in self._since_ns.items():
            if table.knows(chunk):
                by_length.setdefault(self._classify_length(chunk), []).append(since_ns)
        for times in by_length.values():
            yield from times[self._code.data_count - 1 :: self._code.data_count]

    def list_incoming(self, server: int) -> list[int]:
        """Return the chunks that running encoding attempts will store on ``server``."""
        commands = [attempt.order for attempt in self._running.values() if server in attempt.order.targets]
        return [chunk for order in commands for chunk in order.list_chunks_for(server)]

    def doubt(self, server: int, chunks: tuple[int, ...] | None = None) -> None:
        """Invalidate the encoding attempts that rely on ``chunks`` (None: any) that ``server`` may have lost."""
        for attempt in self._running.values():
            order = attempt.order
            if server in order.targets:
                attempt.in_doubt |= chunks is None or any(chunk in chunks for chunk in order.list_chunks_for(server))

    def advance(self, now_ns: int) -> list[Effect]:
        """Start encoding the stripes that are due, unless repairs are running.

        Called after every input, once a newly elected master has finished waiting for chunk server reports.
        """
        for chunk in self._table.final[self._final_seen :]:
            if self._is_replicated(chunk) and chunk not in self._since_ns:
                self._since_ns[chunk] = now_ns
                self._delayed.append((now_ns + self._config.delay, chunk))
        self._final_seen = len(self._table.final)
        for waiting in (self._put_off, self._delayed):
            while waiting and waiting[0][0] <= now_ns:
                chunk = waiting.popleft()[1]
                self._due.setdefault(self._classify_length(chunk), deque()).append(chunk)
        effects: list[Effect] = []
        if self._context.repair.slots.running:
            return effects
        for due in self._due.values():
            while len(due) >= self._code.data_count and len(self._running) < self._config.per_cluster:
                effects += self._start(self._take(due, now_ns), now_ns)
        return effects

    def _classify_length(self, chunk: int) -> int:
        return (int(self._context.state.chunks.lengths[chunk]) - 1).bit_length()

    def _is_replicated(self, chunk: int) -> bool:
        table = self._context.state.chunks
        return table.knows(chunk) and not table.is_coded(chunk) and bool(table.lengths[chunk])

    def _is_copied(self, chunk: int) -> bool:
        return chunk in self._context.repair.slots.running or self._is_moving(chunk)

    def _take(self, due: deque[int], now_ns: int) -> list[int]:
        """Remove and return the next stripe's data chunks from ``due``; empty if too few can be encoded now."""
        context = self._context
        minimum = min(context.replicas, context.config.repair.lazy_below or context.replicas)
        taken: list[int] = []
        while due and len(taken) < self._code.data_count:
            chunk = due.popleft()
            if not self._is_replicated(chunk):
                del self._since_ns[chunk]
            elif context.locations.count_copies(chunk) < minimum or self._is_copied(chunk):
                self._try_later([chunk], now_ns)
            else:
                taken.append(chunk)
        if len(taken) == self._code.data_count:
            return taken
        due.extend(taken)
        return []

    def _try_later(self, chunks: list[int], now_ns: int) -> None:
        self._put_off.extend((now_ns + self._context.config.repair.retry_after, chunk) for chunk in chunks)

    def _start(self, data: list[int], now_ns: int) -> list[Effect]:
        if not data:
            return []
        context, table, code = self._context, self._context.state.chunks, self._code
        lengths: list[int] = table.lengths[data].tolist()
        avoided = self._suspects.list_suspects(now_ns)
        try:
            servers = place_checked(
                context.stripe_policy, context.view, code.width, self._stream, exclude=avoided, size_bytes=max(lengths)
            )
        except PlacementImpossible as error:
            self._try_later(data, now_ns)
            return [Emit(CodingFailed(data[0], "", str(error)))]
        holders = context.locations.list_servers_by_chunk(data)
        targets = _assign_servers(servers, holders)
        sources = [
            target
            if target in held
            else min(held, key=lambda server: (server in avoided, (server + chunk) % context.view.count))
            for chunk, target, held in zip(data, targets, holders, strict=False)
        ]
        parities = range(table.count, table.count + code.width - code.data_count)
        stripe = StripePlace(
            chunks=(*data, *parities),
            versions=(*table.versions[data].tolist(), *[1] * len(parities)),
            lengths=(*lengths, *[max(lengths)] * len(parities)),
            servers=(*sources, *[NONE] * len(parities)),
        )
        context.on_placed("coding", data[0], targets, avoided)
        for target, source, length_bytes in zip(targets, stripe.servers, stripe.lengths, strict=True):
            if target != source:
                context.count_allocated((target,), length_bytes)
        order = EncodeStripe(stripe, targets, context.incarnation, shares_machines=context.per_machine > 1)
        encoder = targets[code.data_count]
        self._running[parities[0]] = _Attempt(order, encoder, now_ns)
        moving_ns = (sum(lengths) + sum(stripe.lengths)) * 8 * 1_000_000_000 // self._config.rate
        deadline_ns = 2 * context.config.client.data_deadline + _TIMEOUT * moving_ns
        dispatch_ns = context.config.repair.compute_dispatch_ns(max(lengths), code.data_count)
        send = Send(encoder, order, deadline_ns, hold_ns=dispatch_ns)
        context.locations.cover(parities.stop)
        return context.log(ChunksReserved(parities.stop), send)

    def on_reply(self, order: EncodeStripe, reply: object, now_ns: int) -> list[Effect]:
        """Handle the encoder's reply; ``reply`` is None if there was none."""
        context, stripe = self._context, order.stripe
        attempt = self._running.pop(stripe.chunks[self._code.data_count])
        data = list(stripe.chunks[: self._code.data_count])
        reason = self._explain_rejection(attempt, data, reply)
        if not reason:
            return self._make_stripe(attempt, data, now_ns)
        if not isinstance(reply, StripeEncoded):
            at_fault = reply.at_fault if isinstance(reply, CloneFailed) else ()
            self._suspects.suspect(at_fault or (attempt.encoder,), now_ns)
        effects: list[Effect] = [Emit(CodingFailed(data[0], context.view.names[attempt.encoder], reason))]
        for chunk, target in zip(stripe.chunks, order.targets, strict=True):
            if target in context.locations.list_servers(chunk):
                continue
            if chunk in data and (context.locations.count_copies(chunk) < context.replicas or self._is_copied(chunk)):
                # The chunk may need this copy.
                context.orphans.add(target, (chunk,), now_ns)
            else:
                effects.append(context.drop(target, (chunk,)))
        self._try_later(data, now_ns)
        return effects

    def _explain_rejection(self, attempt: _Attempt, data: list[int], reply: object) -> str:
        """Return why the encoded stripe cannot be committed to the master's log; empty if it can."""
        if not isinstance(reply, StripeEncoded):
            return reply.reason if isinstance(reply, CloneFailed) else "no answer"
        if attempt.in_doubt or not self._context.view.accepting[list(attempt.order.targets)].all():
            return "a server of the stripe has failed or leaves"
        if not all(map(self._is_replicated, data)):
            return "a chunk was deleted"
        return "a chunk is being repaired or moved" if any(map(self._is_copied, data)) else ""

    def _make_stripe(self, attempt: _Attempt, data: list[int], now_ns: int) -> list[Effect]:
        context, stripe, targets = self._context, attempt.order.stripe, attempt.order.targets
        number = self._table.count
        context.missing_balance -= context.sum_missing_replicas(np.array(data, dtype=np.int64))
        effects = context.log(StripeAdded(stripe.chunks, targets))
        written_bytes = 0
        for chunk, length_bytes, source, target in zip(
            stripe.chunks, stripe.lengths, stripe.servers, targets, strict=True
        ):
            effects += [context.drop(server, (chunk,)) for server in context.locations.forget(chunk) if server != target]
            context.locations.add(chunk, target)
            context.locations.touch(chunk, now_ns)
            written_bytes += length_bytes if source != target else 0
        sealed_ns = max(self._since_ns.pop(chunk) for chunk in data)
        data_bytes, encoder = sum(stripe.lengths[: len(data)]), context.view.names[attempt.encoder]
        return [*effects, Emit(StripeCoded(number, encoder, data_bytes, written_bytes, sealed_ns, attempt.started_ns))]


def _assign_servers(servers: tuple[int, ...], holders: list[tuple[int, ...]]) -> tuple[int, ...]:
    """Assign ``servers`` to the fragments of a stripe, preferring a server that already holds the chunk.

    ``holders`` lists the current servers of each data chunk. The result is in fragment order.
    """
    left = list(servers)
    kept: dict[int, int] = {}
    for piece, held in enumerate(holders):
        server = next((holder for holder in held if holder in left), None)
        if server is not None:
            kept[piece] = server
            left.remove(server)
    return tuple(kept[piece] if piece in kept else left.pop(0) for piece in range(len(servers)))
