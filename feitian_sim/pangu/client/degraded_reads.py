"""Degraded reads: a client decodes an erasure-coded chunk whose server is missing, silent or rejects the read.

The client reads the same byte range from other fragments of the stripe in parallel: from the local parity group if the
code has one and it is intact, otherwise from the k nearest fragments. If a fragment cannot be read, others are used
instead; data already received is not read again. Servers that recently failed to answer, including the chunk's own, are
skipped if the others suffice. Nothing is written back: repair is the master's job.

With hedged or tied reads (:mod:`.backup_reads`), the backup of a direct read is the whole set of reads that decode it. A
tied set is cancelled if the direct read starts first, and cancels it once all its own reads have started; whenever the
direct read waits, this costs up to k disk reads. A degraded read is hedged to the fragments that replace the slow ones,
and tied to one spare fragment if that can replace any other.

A read of several pieces of a striped file decodes from the pieces that it reads anyway. Those reads have no backups.
With ``pangu.client.via_primary``, the stripe's primary makes them; only after a failure does the client read itself.
"""

from collections.abc import Callable, Collection, Generator, Mapping, Sequence
from functools import partial
from typing import Any

from feitian_sim.hardware import TrafficClass
from feitian_sim.kuafu import CallError, CallFailed, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.client.backup_reads import BackupReads, Reads, Replies
from feitian_sim.pangu.client.chunk_reader import Pull, ReadPath
from feitian_sim.pangu.client.parallel import await_outcome, run_in_parallel
from feitian_sim.pangu.client.retry import RetryState
from feitian_sim.pangu.client.via_primary import query_primary
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.content.extents import Extent, compute_checksum, sum_extent_bytes
from feitian_sim.pangu.content.stored_extents import StoredExtents
from feitian_sim.pangu.content.stripes import decode_piece
from feitian_sim.pangu.facts.stripes import DegradedRead
from feitian_sim.pangu.messages.chunks import ChunkPulled, PullChunk
from feitian_sim.pangu.messages.master import ChunkPlace
from feitian_sim.pangu.messages.stripes import NONE, ForwardReads, StripePlace
from feitian_sim.pangu.reads.piece_reads import PieceReads, Pieces
from feitian_sim.pangu.reads.suspects import SuspectList
from feitian_sim.pangu.redundancy import mask_of


class CodedReads:
    """Reads erasure-coded chunks for one client."""

    def __init__(
        self,
        endpoint: Endpoint,
        name: str,
        config: PanguConfig,
        path: ReadPath,
        address_of: Callable[[int], str],
        traffic_class: TrafficClass,
        suspects: SuspectList,
    ) -> None:
        self._sim = endpoint.sim
        self._endpoint = endpoint
        self._name = name
        self._code = config.scheme
        self._coding = config.coding
        self._deadline_ns = config.client.data_deadline
        self._via_primary = config.client.via_primary
        self._path = path
        self._address_of = address_of
        self._traffic_class = traffic_class
        self._suspects = suspects

    def prefetch(
        self, place: ChunkPlace, ranges: Mapping[int, tuple[int, int]], retry: RetryState, *, records: bool
    ) -> Generator[Any, Any, dict[int, Replies]]:
        """If a primary gathers a striped read, or some of its pieces must be decoded, read each needed piece once.

        ``place``: any chunk of the stripe. ``ranges``: the start and end of the wanted bytes, by piece. Returns for each
        the ``fetched`` of :meth:`pull`.
        """
        stripe = place.stripe
        assert stripe is not None, f"chunk {place.chunk} is not coded"
        missing = stripe.missing | stripe.on(self._suspects.list_suspects(self._sim.now))
        absent = [piece for piece in ranges if missing >> piece & 1]
        if not absent and not self._via_primary:
            return {}
        spans = {piece: span for piece, span in ranges.items() if piece not in absent}
        sources: dict[int, tuple[int, ...]] = {}
        for piece in absent:
            more = self._list_unread_pieces(stripe, piece, missing, list(spans))
            reads = None if more is None else stripe.choose_reads(self._code, piece, missing, [*spans, *more])
            if reads is None:
                return {}
            sources[piece], (start, end) = reads, ranges[piece]
            for source in reads:
                low, high = spans.get(source, (start, end))
                spans[source] = min(low, start), max(high, end)
        traffic_class = self._choose_traffic_class(records)
        requests = {
            piece: PullChunk(
                chunk=stripe.chunks[piece],
                version=stripe.versions[piece],
                offset_bytes=start,
                length_bytes=end - start,
                traffic_class=traffic_class,
                flows=retry.progress.flows,
            )
            for piece, (start, end) in spans.items()
        }
        if self._via_primary and requests:
            size_bytes = sum(end - start for start, end in ranges.values())
            forward = ForwardReads(requests, stripe.servers, size_bytes, traffic_class)
            replies = yield from self._read_from_primary(forward, stripe.primary_piece, retry)
            if not replies:
                # The servers of the wanted pieces may have failed together with the primary.
                yield from self._path.groups.learn_dead(place, retry)
                return {}
        else:
            replies = yield from self._read_from_each(requests, stripe.servers, retry)
        return {piece: {source: replies[source] for source in sources.get(piece, (piece,))} for piece in ranges}

    def _read_from_each(
        self, requests: Mapping[int, PullChunk], servers: tuple[int, ...], retry: RetryState
    ) -> Generator[Any, Any, Replies]:
        calls = []
        for piece, request in requests.items():
            answer = self._path.sender.query(
                self._address_of(servers[piece]), request, retry.compute_timeout_ns(self._deadline_ns)
            )
            calls.append(await_outcome(retry.limit_wait(answer, self._deadline_ns)))
        return dict(zip(requests, (yield from run_in_parallel(self._sim, calls)), strict=True))

    def _read_from_primary(
        self, request: ForwardReads, primary_piece: int, retry: RetryState
    ) -> Generator[Any, Any, Replies]:
        """Return the replies by piece; none if the primary fails."""
        since_ns = retry.now_ns
        servers = (*request.servers[primary_piece:], *request.servers[:primary_piece])
        primary = self._path.rank([server for server in servers if server != NONE])[0]
        try:
            replies = yield from query_primary(
                self._endpoint, self._address_of(primary), request, self._deadline_ns, retry
            )
        except CallFailed as failure:
            self._suspects.suspect((primary,), self._sim.now)
            retry.fail_over(since_ns, str(failure))
            return {}
        retry.progress.relays = (primary,)
        return replies

    def _choose_traffic_class(self, records: bool) -> TrafficClass:
        return "online" if records and self._traffic_class == "normal" else self._traffic_class

    def pull(
        self,
        place: ChunkPlace,
        offset_bytes: int,
        length_bytes: int,
        start_ns: int,
        retry: RetryState,
        *,
        records: bool,
        fetched: Replies | None = None,
    ) -> Generator[Any, Any, Pull]:
        """Read an erasure-coded chunk like :meth:`.ReadPath.pull`, decoding it from other fragments if necessary.

        ``start_ns``: when the client first tried to read it. ``fetched``: the replies that it has for this range.
        """
        stripe = place.stripe
        assert stripe is not None, f"chunk {place.chunk} is not coded"
        piece = stripe.chunks.index(place.chunk)
        left_bytes = max(0, stripe.lengths[piece] - offset_bytes)
        size_bytes = left_bytes if length_bytes < 0 else min(left_bytes, length_bytes)
        traffic_class, flows = self._choose_traffic_class(records), retry.progress.flows

        def request(source: int) -> PullChunk:
            chunk, version = stripe.chunks[source], stripe.versions[source]
            return PullChunk(chunk, version, offset_bytes, size_bytes, traffic_class=traffic_class, flows=flows)

        avoided = self._suspects.list_suspects(self._sim.now)
        is_tried_first = any(server not in avoided for server in place.servers)
        replies: Replies = {}
        if fetched:
            replies, is_tried_first = dict(fetched), piece in fetched
            if is_tried_first:
                read = Pieces(stripe, {piece: replies.pop(piece)})
                if piece in read.got:
                    got = _build_reply(place, stripe, read.got[piece], request(piece), records)
                    return Pull(got, 0, servers=(stripe.servers[piece],))
                self._suspects.suspect(read.silent, self._sim.now)
                retry.fail_over(start_ns, read.reason)
        elif is_tried_first and self._path.backups is not None and len(place.servers) == 1:
            (server,) = place.servers
            own = PullChunk(
                place.chunk,
                place.version,
                offset_bytes,
                length_bytes,
                traffic_class=traffic_class,
                records=records,
                flows=flows,
            )
            first = {piece: (self._address_of(server), own)}
            try:
                replies = yield self._race(
                    backups=self._path.backups,
                    stripe=stripe,
                    piece=piece,
                    missing=stripe.missing,
                    got=[],
                    first=first,
                    request=request,
                    retry=retry,
                )
            except CallFailed as error:
                return Pull(None, 1, str(error))
            reply = replies.pop(piece, None)
            if reply is not None:
                fault = str(reply) if isinstance(reply, CallError) else self._path.check_reply(place.chunk, server, reply)
                if not fault:
                    return Pull(reply, 0, servers=(server,))
                retry.fail_over(start_ns, fault)
            # A direct read that was cancelled or overtaken has not failed.
            is_tried_first = reply is not None
        elif is_tried_first:
            direct = yield from self._path.pull(place, offset_bytes, length_bytes, retry, records=records)
            if direct.got is not None:
                return direct
            retry.fail_over(start_ns, direct.reason)
        number = self._sim.unfinished.start(start_ns, DegradedRead.kind, "")
        try:
            outcome = yield from self._decode(place, stripe, request, replies, start_ns, retry, records)
        finally:
            self._sim.unfinished.end(number)
        if outcome.got is None and place.servers and not is_tried_first:
            return (yield from self._path.pull(place, offset_bytes, length_bytes, retry, records=records))
        return Pull(outcome.got, outcome.failed + is_tried_first, outcome.reason, outcome.servers)

    def _decode(
        self,
        place: ChunkPlace,
        stripe: StripePlace,
        request: Callable[[int], PullChunk],
        replies: Replies,
        start_ns: int,
        retry: RetryState,
        records: bool,
    ) -> Generator[Any, Any, Pull]:
        """Decode the range that ``request(piece)`` reads; ``replies`` has the fragments that were read already."""
        piece, missing, backups = stripe.chunks.index(place.chunk), stripe.missing, self._path.backups
        size_bytes = request(piece).length_bytes
        got: dict[int, Sequence[Extent]] = {}
        read_bytes = failed = 0
        reads, ended = Pieces(stripe, replies), list(replies)
        while True:
            self._suspects.suspect(reads.silent, self._sim.now)
            if reads.silent or (not ended and retry.is_stalled):
                yield from self._path.groups.learn_dead(place, retry)
            got.update(reads.got)
            missing |= mask_of(source for source in ended if source not in got)
            read_bytes, failed = read_bytes + reads.moved_bytes, failed + len(reads.failed)
            is_enough = backups is not None and self._suffice(stripe, piece, got)
            wanted = [] if is_enough else self._list_unread_pieces(stripe, piece, missing, list(got))
            if wanted is None:
                return Pull(None, failed, f"too few pieces of the stripe of chunk {place.chunk} can be read")
            if not wanted:
                computed, endpoint = CallEvent(self._sim), self._endpoint
                endpoint.machine.cpu.submit(
                    self._coding.compute_cpu_ns(read_bytes), endpoint.owner, computed.arrived, None
                )
                yield computed
                self._sim.emit(DegradedRead(self._name, place.chunk, size_bytes, len(got), read_bytes, start_ns))
                extents = decode_piece(self._code, stripe, piece, got)
                servers = tuple(stripe.servers[source] for source in got)
                return Pull(_build_reply(place, stripe, extents, request(piece), records), failed, servers=servers)
            if reads.failed:
                retry.fail_over(start_ns, f"a piece of the stripe of chunk {place.chunk} could not be read")
            try:
                if backups is None:
                    requests, done = {source: request(source) for source in wanted}, CallEvent(self._sim)
                    timeout_ns = retry.compute_timeout_ns(self._deadline_ns)
                    PieceReads(self._path.sender, self._address_of, stripe, requests, timeout_ns, done.arrived)
                    reads, ended = (yield retry.limit_wait(done, self._deadline_ns)), wanted
                else:
                    first = self._build_reads(stripe, request, wanted)
                    replies = yield self._race(
                        backups=backups,
                        stripe=stripe,
                        piece=piece,
                        missing=missing,
                        got=list(got),
                        first=first,
                        request=request,
                        retry=retry,
                    )
                    reads, ended = Pieces(stripe, replies), list(replies)
            except CallFailed as error:
                return Pull(None, failed + 1, str(error))

    def _race(
        self,
        backups: BackupReads,
        stripe: StripePlace,
        piece: int,
        missing: int,
        got: list[int],
        first: Reads,
        request: Callable[[int], PullChunk],
        retry: RetryState,
    ) -> CallEvent:
        """Read ``piece`` itself, or the fragments that decode it with those in ``got``; others are the backups."""
        addressed = partial(self._build_reads, stripe, request)

        def list_sound(replies: Replies) -> list[int]:
            return [*got, *Pieces(stripe, {source: replies[source] for source in replies if source != piece}).got]

        def choose_backups(replies: Replies, slow: Collection[int]) -> list[int]:
            have = list_sound(replies)
            avoided = missing | mask_of(source for source in (piece, *replies, *slow) if source not in have)
            unused = [source for source, server in enumerate(stripe.servers) if server != NONE and source not in have]
            return self._list_unread_pieces(stripe, piece, avoided, have) or [
                spare for spare in unused if not avoided >> spare & 1
            ]

        tied: list[int] = []
        if backups.ties and piece in first:
            tied = self._list_unread_pieces(stripe, piece, missing, got) or []
        elif backups.ties:
            tied = choose_backups({}, first)[:1]
            group = {*got, *first, *tied}
            if not all(self._suffice(stripe, piece, group - {source}) for source in first):
                tied = []
        race = backups.race(
            first,
            addressed(tied),
            lambda replies, pending: addressed(choose_backups(replies, pending)),
            lambda replies: piece in replies or self._suffice(stripe, piece, list_sound(replies)),
            lambda source: self._suspects.suspect((stripe.servers[source],), self._sim.now),
            retry.compute_timeout_ns(self._deadline_ns),
        )
        return retry.limit_wait(race, self._deadline_ns)

    def _build_reads(self, stripe: StripePlace, request: Callable[[int], PullChunk], sources: list[int]) -> Reads:
        return {source: (self._address_of(stripe.servers[source]), request(source)) for source in sources}

    def _suffice(self, stripe: StripePlace, piece: int, sources: Collection[int]) -> bool:
        """Whether ``piece`` can be decoded from these fragments."""
        absent = mask_of(index for index, chunk in enumerate(stripe.chunks) if chunk != NONE and index not in sources)
        return stripe.choose_reads(self._code, piece, absent) is not None

    def _list_unread_pieces(self, stripe: StripePlace, piece: int, missing: int, got: list[int]) -> list[int] | None:
        """Return the stripe fragments still to be read besides ``got``, or None if too few are available."""
        near = self._path.rank([server for server in stripe.servers if server != NONE])
        order = [*got, *(index for server in near for index, holder in enumerate(stripe.servers) if holder == server)]
        suspect = stripe.on(self._suspects.list_suspects(self._sim.now)) & ~mask_of(got)
        reads = stripe.choose_reads(self._code, piece, missing | suspect, order) or stripe.choose_reads(
            self._code, piece, missing, order
        )
        return None if reads is None else [source for source in reads if source not in got]


def _build_reply(
    place: ChunkPlace, stripe: StripePlace, extents: Sequence[Extent], request: PullChunk, records: bool
) -> ChunkPulled:
    """Return what a server would reply to ``request`` if its chunk held ``extents``."""
    start_bytes, size_bytes = 0, request.length_bytes
    if records:
        start_bytes, extents, _ = StoredExtents(extents).select_range(
            request.offset_bytes, request.offset_bytes + size_bytes
        )
        size_bytes = sum_extent_bytes(extents)
    length_bytes = stripe.lengths[stripe.chunks.index(place.chunk)]
    return ChunkPulled(
        place.version, length_bytes, extents, compute_checksum(extents), size_bytes, offset_bytes=start_bytes
    )
