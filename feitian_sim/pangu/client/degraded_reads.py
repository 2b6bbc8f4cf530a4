"""Degraded reads: a client decodes an erasure-coded chunk whose server is missing, silent or rejects the read.

The client reads the same byte range from other fragments of the stripe in parallel: from the local parity group if the
code has one and it is intact, otherwise from the k nearest fragments. If a fragment cannot be read, others are used
instead; data already received is not read again. Servers that recently failed to answer, including the chunk's own, are
skipped if the others suffice. Nothing is written back: repair is the master's job.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from typing import Any

from feitian_sim.hardware import TrafficClass
from feitian_sim.kuafu import CallFailed, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.chunk_messages import ChunkPulled, PullChunk
from feitian_sim.pangu.client.chunk_reader import Pull, ReadPath
from feitian_sim.pangu.client.retry import RetryPolicy
from feitian_sim.pangu.config import PanguConfig
from feitian_sim.pangu.content import Extent, checksum, total_bytes
from feitian_sim.pangu.messages import ChunkPlace
from feitian_sim.pangu.piece_reads import PieceReads
from feitian_sim.pangu.redundancy import mask_of
from feitian_sim.pangu.stored_extents import StoredExtents
from feitian_sim.pangu.stripe_content import decoded
from feitian_sim.pangu.stripe_facts import DegradedRead
from feitian_sim.pangu.stripe_messages import NONE, StripePlace
from feitian_sim.pangu.suspects import SuspectList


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
        self._deadline_ns = config.client.data_deadline
        self._path = path
        self._address_of = address_of
        self._traffic_class = traffic_class
        self._suspects = suspects

    def pull(
        self, place: ChunkPlace, offset_bytes: int, length_bytes: int, start_ns: int, retry: RetryPolicy, *, records: bool
    ) -> Generator[Any, Any, Pull]:
        """Read an erasure-coded chunk like :meth:`.ReadPath.pull`, decoding it from other fragments if necessary.

        ``start_ns``: when the client first tried to read it.
        """
        avoided = self._suspects.avoided(self._sim.now)
        is_tried_first = any(server not in avoided for server in place.servers)
        if is_tried_first:
            direct = yield from self._path.pull(place, offset_bytes, length_bytes, retry, records=records)
            if direct.got is not None:
                return direct
            retry.fail_over(direct.reason)
        number = self._sim.unfinished.start(start_ns, DegradedRead.kind, "")
        try:
            outcome = yield from self._decode(place, offset_bytes, length_bytes, start_ns, retry, records)
        finally:
            self._sim.unfinished.end(number)
        if outcome.got is None and place.servers and not is_tried_first:
            return (yield from self._path.pull(place, offset_bytes, length_bytes, retry, records=records))
        return Pull(outcome.got, outcome.failed + is_tried_first, outcome.reason)

    def _decode(
        self, place: ChunkPlace, offset_bytes: int, length_bytes: int, start_ns: int, retry: RetryPolicy, records: bool
    ) -> Generator[Any, Any, Pull]:
        stripe = place.stripe
        assert stripe is not None, f"chunk {place.chunk} is not coded"
        piece, missing = stripe.chunks.index(place.chunk), stripe.missing
        left_bytes = max(0, stripe.lengths[piece] - offset_bytes)
        size_bytes = left_bytes if length_bytes < 0 else min(left_bytes, length_bytes)
        traffic_class = "online" if records and self._traffic_class == "normal" else self._traffic_class
        got: dict[int, Sequence[Extent]] = {}
        read_bytes = failed = 0
        while (wanted := self._still_wanted(stripe, piece, missing, list(got))) is not None:
            if not wanted:
                self._sim.emit(DegradedRead(self._name, place.chunk, size_bytes, len(got), read_bytes, start_ns))
                extents, start_bytes = decoded(self._code, stripe, piece, got), 0
                if records:
                    start_bytes, extents, _ = StoredExtents(extents).part(offset_bytes, offset_bytes + size_bytes)
                    size_bytes = total_bytes(extents)
                pulled = ChunkPulled(
                    place.version, stripe.lengths[piece], extents, checksum(extents), size_bytes, offset_bytes=start_bytes
                )
                return Pull(pulled, failed)
            requests = {
                source: PullChunk(
                    stripe.chunks[source], stripe.versions[source], offset_bytes, size_bytes, traffic_class=traffic_class
                )
                for source in wanted
            }
            ended = CallEvent(self._sim)
            PieceReads(
                self._endpoint, self._address_of, stripe, requests, retry.left_ns(self._deadline_ns), ended.arrived
            )
            try:
                reads: PieceReads = yield retry.bounded(ended, self._deadline_ns)
            except CallFailed as error:
                return Pull(None, failed + 1, str(error))
            self._suspects.failed(reads.silent, self._sim.now)
            if reads.silent:
                retry.fail_over(f"a piece of the stripe of chunk {place.chunk} was not read in time")
            got.update(reads.got)
            missing |= mask_of(source for source in wanted if source not in got)
            read_bytes, failed = read_bytes + reads.moved_bytes, failed + len(reads.failed)
        return Pull(None, failed, f"too few pieces of the stripe of chunk {place.chunk} can be read")

    def _still_wanted(self, stripe: StripePlace, piece: int, missing: int, got: list[int]) -> list[int] | None:
        """Return the stripe fragments still to be read besides ``got``, or None if too few are available."""
        near = self._path.nearest_first([server for server in stripe.servers if server != NONE])
        order = [*got, *(index for server in near for index, holder in enumerate(stripe.servers) if holder == server)]
        suspect = stripe.on(self._suspects.avoided(self._sim.now)) & ~mask_of(got)
        reads = stripe.reads(self._code, piece, missing | suspect, order) or stripe.reads(
            self._code, piece, missing, order
        )
        return None if reads is None else [source for source in reads if source not in got]
