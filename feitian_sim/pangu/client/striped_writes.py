"""Writes a file as stripes: the client computes the parities, and sends all pieces of a stripe in parallel.

With ``pangu.client.via_primary``, it sends the data to the primary, and that sends the pieces.

The file is cut like the dataset (:func:`feitian_sim.pangu.dataset.cut`), so records may span chunks. The master's part is
in :mod:`feitian_sim.pangu.master.stripe_writes`.
"""

from collections import deque
from collections.abc import Callable, Generator, Mapping, Sequence
from dataclasses import replace
from typing import Any

import numpy as np

from feitian_sim.hardware import TrafficClass
from feitian_sim.kuafu import CallError, CallFailed, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.client.master_calls import MasterCalls
from feitian_sim.pangu.client.parallel import await_outcome, run_in_parallel
from feitian_sim.pangu.client.retry import RetryState
from feitian_sim.pangu.client.via_primary import query_primary
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.content.extents import CONTINUED, Extent, compute_checksum, sum_extent_bytes
from feitian_sim.pangu.content.stripes import Extents, compute_parity
from feitian_sim.pangu.dataset import cut
from feitian_sim.pangu.messages.master import Cloned, Done
from feitian_sim.pangu.messages.stripes import (
    NONE,
    AddStripe,
    CommitStripe,
    ForwardWrites,
    StripeAllocated,
    StripePlace,
    WritePiece,
)
from feitian_sim.pangu.reads.suspects import SuspectList


class StripedWrites:
    """Writes stripes for one client."""

    def __init__(
        self,
        endpoint: Endpoint,
        config: PanguConfig,
        master: MasterCalls,
        address_of: Callable[[int], str],
        traffic_class: TrafficClass,
        suspects: SuspectList,
    ) -> None:
        self._endpoint = endpoint
        self._config = config
        self._code = config.scheme
        self._master = master
        self._address_of = address_of
        self._traffic_class = traffic_class
        self._suspects = suspects

    def cut(self, records: Sequence[Extent]) -> list[list[Extents]]:
        """Return the content of each data chunk of each stripe of a file that consists of ``records``."""
        k, left = self._code.data_count, deque(records)
        size_bytes = max(1, sum(record.length_bytes for record in records))
        chunks: list[Extents] = []
        for room in cut(np.array([size_bytes]), self._config.chunk_size, k).lengths.tolist():
            extents = []
            while left and left[0].length_bytes <= room:
                extents.append(left.popleft())
                room -= extents[-1].length_bytes
            if left and room:
                whole = left.popleft()
                extents.append(replace(whole, length_bytes=room, record_bytes=whole.record_bytes or whole.length_bytes))
                rest = whole.offset_bytes + room, whole.length_bytes - room
                left.appendleft(Extent(whole.writer, whole.sequence, *rest, record_bytes=CONTINUED))
            chunks.append(tuple(extents))
        return [chunks[first : first + k] for first in range(0, len(chunks), k)]

    def write(
        self,
        request: AddStripe,
        data: Sequence[Extents],
        retry: RetryState,
        on_allocated: Callable[[Sequence[int]], object],
    ) -> Generator[Any, Any, tuple[int, ...]]:
        """Add a stripe of ``data`` to its file, and return its chunks.

        ``on_allocated`` gets the chunks of each attempt, before anything is sent.
        """
        size_bytes, endpoint, computed = sum(request.lengths), self._endpoint, CallEvent(self._endpoint.sim)
        endpoint.machine.cpu.submit(
            self._config.coding.compute_cpu_ns(size_bytes), endpoint.owner, computed.arrived, None
        )
        yield computed
        retry.progress.width = self._code.data_count
        while True:
            since_ns = retry.now_ns
            preferred = replace(request, exclude=self._suspects.list_suspects(since_ns))
            reply = yield from self._master.query(preferred, retry, request)
            chunks: tuple[int, ...] = reply.chunks
            on_allocated(chunks)
            pieces, stored = self._encode(chunks, request.lengths, data), [NONE] * len(chunks)
            while isinstance(reply, StripeAllocated):
                yield from self._store(reply, pieces, stored, retry)
                commit = CommitStripe(
                    request.path, request.token, chunks[0], tuple(stored), self._suspects.list_suspects(retry.now_ns)
                )
                reply = yield from self._master.query(commit, retry)
                if isinstance(reply, StripeAllocated) and retry.is_stalled:
                    retry.fail_over(since_ns, "a piece of the stripe could not be stored")
            if isinstance(reply, Done):
                retry.record_progress()
                retry.progress.complete_step(size_bytes)
                return chunks
            retry.progress.measure()
            retry.progress.complete_step(0)
            yield from retry.wait(since_ns, reply.reason)

    def _encode(self, chunks: tuple[int, ...], lengths: tuple[int, ...], data: Sequence[Extents]) -> list[Extents]:
        """Return the content of each piece."""
        code, inputs = self._code, dict(enumerate(data))
        parities = range(code.data_count, code.width)
        stripe = StripePlace(chunks, (), (*lengths, *[lengths[0]] * len(parities)), ())
        return [*data, *(compute_parity(code, stripe, parity, inputs) for parity in parities)]

    def _store(
        self, stripe: StripeAllocated, pieces: list[Extents], stored: list[int], retry: RetryState
    ) -> Generator[Any, Any]:
        """Send the pieces that are not stored yet, and enter the server of each that is synced into ``stored``."""
        since_ns = retry.now_ns
        requests = {
            piece: WritePiece(
                chunk=stripe.chunks[piece],
                length_bytes=sum_extent_bytes(extents),
                extents=extents,
                crc=compute_checksum(extents),
                members=stripe.chunks if stripe.shares_machines else (),
                traffic_class=self._traffic_class,
                flows=retry.progress.flows,
            )
            for piece, extents in enumerate(pieces)
            if stripe.servers[piece] != stored[piece]
        }
        if self._config.client.via_primary and requests:
            size_bytes = sum(map(sum_extent_bytes, pieces[: self._code.data_count]))
            forward = ForwardWrites(requests, stripe.servers, size_bytes, self._traffic_class)
            replies = yield from self._send_to_primary(forward, stripe.primary_piece, retry)
        else:
            replies = yield from self._send_to_each(requests, stripe.servers, retry)
        for piece, reply in replies.items():
            if isinstance(reply, Cloned):
                stored[piece] = stripe.servers[piece]
                self._suspects.clear(stored[piece])
            else:
                retry.record_failure(since_ns)
        # A server that rejects a piece, for example after the loss of a disk, can still take those of other stripes.
        silent = (piece for piece, reply in replies.items() if isinstance(reply, CallError))
        self._suspects.suspect((stripe.servers[piece] for piece in silent), retry.now_ns)

    def _send_to_each(
        self, requests: Mapping[int, WritePiece], servers: tuple[int, ...], retry: RetryState
    ) -> Generator[Any, Any, dict[int, Any]]:
        max_ns = self._config.client.data_deadline
        calls = []
        for piece, request in requests.items():
            answer = self._endpoint.query(self._address_of(servers[piece]), request, retry.compute_timeout_ns(max_ns))
            calls.append(await_outcome(retry.limit_wait(answer, max_ns)))
        return dict(zip(requests, (yield from run_in_parallel(self._endpoint.sim, calls)), strict=True))

    def _send_to_primary(
        self, request: ForwardWrites, primary_piece: int, retry: RetryState
    ) -> Generator[Any, Any, dict[int, Any]]:
        """Return the replies by piece. If the primary fails, there is only the error of its own piece."""
        first = primary_piece if primary_piece in request.pieces else min(request.pieces)
        address = self._address_of(request.servers[first])
        try:
            return (yield from query_primary(self._endpoint, address, request, self._config.client.data_deadline, retry))
        except CallFailed as failure:
            return {first: failure.error}
