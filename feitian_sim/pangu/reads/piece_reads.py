"""Parallel reads of erasure-coded fragments, for clients and chunk servers that decode or encode."""

from collections.abc import Callable, Mapping, Sequence
from functools import partial

from feitian_sim.kuafu import CallError
from feitian_sim.pangu.content.extents import Extent, compute_checksum
from feitian_sim.pangu.messages.chunks import ChunkPulled, PullChunk, PullRefused
from feitian_sim.pangu.messages.stripes import StripePlace
from feitian_sim.pangu.reads.replica_selection import ReadSender


class Pieces:
    """The checked results of reading fragments of a stripe, starting with ``replies`` by piece."""

    def __init__(self, stripe: StripePlace, replies: Mapping[int, ChunkPulled | PullRefused | CallError]) -> None:
        self._stripe = stripe
        #: The content of the pieces that arrived and match their checksums, and the bytes that were moved for them.
        self.got: dict[int, Sequence[Extent]] = {}
        self.moved_bytes = 0
        #: The servers of the other pieces, those of them that did not answer, and the last reason.
        self.failed: list[int] = []
        self.silent: list[int] = []
        self.reason = ""
        for piece, reply in replies.items():
            self.add(piece, reply)

    def add(self, piece: int, reply: ChunkPulled | PullRefused | CallError) -> None:
        """Check and record the reply for one more piece."""
        if isinstance(reply, CallError):
            self.silent.append(self._stripe.servers[piece])
            self._fail(piece, str(reply))
        elif isinstance(reply, PullRefused):
            self._fail(piece, reply.reason)
        elif compute_checksum(reply.extents) != reply.crc or reply.length_bytes < self._stripe.lengths[piece]:
            self._fail(piece, "what arrived does not match its checksum")
        else:
            self.got[piece] = reply.extents
            self.moved_bytes += reply.moved_bytes

    def _fail(self, piece: int, reason: str) -> None:
        self.failed.append(self._stripe.servers[piece])
        self.reason = f"piece {piece}: {reason}"


class PieceReads(Pieces):
    """Reads several fragments of a stripe in parallel; calls ``on_done(self)`` when all reads have ended."""

    def __init__(
        self,
        endpoint: ReadSender,
        address_of: Callable[[int], str],
        stripe: StripePlace,
        requests: Mapping[int, PullChunk],
        deadline_ns: int,
        on_done: Callable[[PieceReads], object],
    ) -> None:
        super().__init__(stripe, {})
        self._on_done = on_done
        self._left = len(requests)
        self.calls = []
        for piece, request in requests.items():
            ended = partial(self._on_read_ended, piece)
            self.calls.append(endpoint.call(address_of(stripe.servers[piece]), request, deadline_ns, ended, ended))
        if not requests:
            on_done(self)

    def _on_read_ended(self, piece: int, reply: ChunkPulled | PullRefused | CallError) -> None:
        self.add(piece, reply)
        self._left -= 1
        if not self._left:
            self._on_done(self)
