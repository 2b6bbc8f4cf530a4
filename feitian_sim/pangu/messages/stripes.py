"""Erasure-coding messages: stripe locations, commands to encode a stripe or rebuild a fragment, and coded writes."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import field

from feitian_sim.hardware import Flow, TrafficClass
from feitian_sim.kernel import record
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.plugin_errors import place_of
from feitian_sim.pangu.content.extents import Extent
from feitian_sim.pangu.messages.chunks import PullChunk
from feitian_sim.pangu.redundancy import Redundancy, mask_of

#: Placeholder for a padding chunk of a short stripe, and for the server of a missing piece.
NONE = -1
_HEADER_BYTES = 256
_BYTES_PER_PIECE = 32
#: For each piece that a repair reads, the offset and length in bytes of each run of adjacent sub-pieces.
Ranges = Mapping[int, tuple[tuple[int, int], ...]]


@record
class StripePlace:
    """The location of an erasure-coded stripe: the chunk, version, length and server of each fragment.

    A padding chunk of a short stripe counts as zeros. It is never missing, and reading it costs nothing.
    """

    chunks: tuple[int, ...]
    versions: tuple[int, ...]
    lengths: tuple[int, ...]
    servers: tuple[int, ...]
    #: With ``pangu.client.via_primary``: the piece whose server gathers the reads, unless it is missing.
    primary_piece: int = 0

    @property
    def missing(self) -> int:
        """A bit mask of the stripe's fragments that have no known server."""
        return mask_of(piece for piece, chunk in enumerate(self.chunks) if chunk != NONE and self.servers[piece] == NONE)

    @property
    def wire_bytes(self) -> int:
        """Size in a message, in bytes: one entry per fragment of the stripe."""
        return _BYTES_PER_PIECE * len(self.chunks)

    def on(self, servers: Collection[int]) -> int:
        """Return a bit mask of the stripe's fragments that are stored on these servers."""
        if not servers:
            return 0
        return mask_of(piece for piece, server in enumerate(self.servers) if server in servers)

    def choose_reads(
        self, code: Redundancy, piece: int, missing: int, order: Sequence[int] = ()
    ) -> tuple[int, ...] | None:
        """Return the fragments to read to rebuild ``piece``, as :meth:`.Redundancy.reads` does, minus padding."""
        if not order and NONE not in self.chunks:
            return code.reads(piece, missing)
        zeros = [index for index, chunk in enumerate(self.chunks) if chunk == NONE]
        sources = code.reads(piece, missing, list(dict.fromkeys((*zeros, *order, *range(code.width)))))
        return None if sources is None else tuple(index for index in sources if index not in zeros)

    def repair_reads(
        self, code: Redundancy, piece: int, missing: int, order: Sequence[int] = ()
    ) -> dict[int, Sequence[int]] | None:
        """Return the sub-pieces to read to repair ``piece``, as :meth:`.Redundancy.repair_reads` does, minus padding."""
        zeros = [index for index, chunk in enumerate(self.chunks) if chunk == NONE]
        reads = code.repair_reads(piece, missing | 1 << piece, list(dict.fromkeys((*zeros, *order, *range(code.width)))))
        if reads is None:
            return None
        if order and (fault := code.find_fault(piece, missing, reads)):
            place = place_of(code, "repair_reads")
            raise PluginError(f"{place}: pangu.redundancy: for piece {piece}, {type(code).__name__}.repair_reads {fault}")
        return {index: reads[index] for index in sorted(reads) if index not in zeros}

    def to_ranges(self, code: Redundancy, reads: Mapping[int, Sequence[int]]) -> Ranges:
        """Convert sub-pieces to bytes. They divide the longest piece, and a shorter one lacks the last of them."""
        longest_bytes, count = max(self.lengths), code.sub_pieces()

        def merge(length_bytes: int, parts: Sequence[int]) -> tuple[tuple[int, int], ...]:
            # The bounds between adjacent sub-pieces cancel out.
            bounds = sorted({*parts} ^ {part + 1 for part in parts})
            offsets = [min(length_bytes, bound * longest_bytes // count) for bound in bounds]
            return tuple(
                (start, end - start) for start, end in zip(offsets[::2], offsets[1::2], strict=True) if end > start
            )

        return {piece: merge(self.lengths[piece], parts) for piece, parts in reads.items()}


@record
class RebuildPiece:
    """Master to a chunk server: rebuild and store fragment ``chunk`` from the stripe's fragments ``reads``.

    Answered by :class:`.master.Cloned` or CloneFailed.
    """

    chunk: int
    length_bytes: int
    stripe: StripePlace
    reads: Ranges
    #: The tree of each slice (:mod:`..repair_plan`).
    trees: tuple[Mapping[int, int], ...]
    #: Bandwidth limit of the reads from each server, and of each transfer between helpers.
    rate_bps: int
    #: Epoch of the master that commands: its fencing token.
    epoch: int
    #: Whether pieces may share a machine: the piece must then not share a disk with another.
    shares_machines: bool = False
    #: The server's disk on which its placement group belongs; -1 if the server chooses.
    disk: int = -1

    def compute_read_bps(self, helper: int) -> int:
        """Return the limit of the read of one piece. The pieces on one server share a slot, and its rate."""
        servers = self.stripe.servers
        server_bytes = sum(self.count_bytes(piece) for piece in self.reads if servers[piece] == servers[helper])
        return max(1, self.rate_bps * self.count_bytes(helper) // max(1, server_bytes))

    def count_bytes(self, helper: int) -> int:
        """Return the bytes that are read of one piece."""
        return sum(length_bytes for _, length_bytes in self.reads[helper])

    @property
    def read_bytes(self) -> int:
        """The bytes that are read of all pieces."""
        return sum(map(self.count_bytes, self.reads))

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header, the stripe's location, and the ranges and trees after the first."""
        ranges = sum(max(0, len(of_piece) - 1) for of_piece in self.reads.values())
        return _HEADER_BYTES + self.stripe.wire_bytes + 8 * ranges + (len(self.trees) - 1) * len(self.reads)


@record
class CombineSlice:
    """A chunk server to a helper of its repair: combine slice ``number`` of your subtree, and send the result.

    ``target`` and ``started_ns`` identify the attempt. Answered by :class:`SliceCombined` or CloneFailed.
    """

    order: RebuildPiece
    target: int
    started_ns: int
    number: int
    helper: int

    @property
    def tree(self) -> Mapping[int, int]:
        """The tree of this slice."""
        return self.order.trees[self.number]

    @property
    def channel(self) -> int:
        """The helper's depth in the tree. Each depth has its own window, since a request waits for deeper ones."""
        depth = 0
        node = self.helper
        while node in self.tree:
            node = self.tree[node]
            depth += 1
        return depth

    @property
    def size_bytes(self) -> int:
        """The size of this slice of the rebuilt piece."""
        start, end = self._cut(self.order.length_bytes)
        return end - start

    def locate(self, helper: int) -> tuple[int, int, int]:
        """Return the offset and length in bytes of what is read of a piece for this slice, and its separate parts."""
        start, end = self._cut(self.order.count_bytes(helper))
        offsets, before = [], 0
        for offset_bytes, length_bytes in self.order.reads[helper]:
            if before < end and start < before + length_bytes:
                offsets.append(offset_bytes + max(0, start - before))
            before += length_bytes
        return min(offsets, default=0), end - start, max(1, len(offsets))

    def _cut(self, total_bytes: int) -> tuple[int, int]:
        slices = len(self.order.trees)
        return total_bytes * self.number // slices, total_bytes * (self.number + 1) // slices

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header, and an entry for each piece."""
        return _HEADER_BYTES + self.order.stripe.wire_bytes


@record
class SliceCombined:
    """Helper to its receiver, after the transfer of ``moved_bytes``: the content of the pieces that are in the sum."""

    contents: Mapping[int, Sequence[Extent]]
    moved_bytes: int

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header and an entry for each piece; the data itself is sent as a separate flow."""
        return _HEADER_BYTES + _BYTES_PER_PIECE * len(self.contents)


@record
class EncodeStripe:
    """Master to a chunk server: compute the parity chunks of ``stripe`` and store each fragment on its target.

    The server reads the data chunks first; a chunk whose source is also its target is not copied. Answered by
    :class:`StripeEncoded` or CloneFailed.
    """

    stripe: StripePlace
    targets: tuple[int, ...]
    epoch: int
    #: Whether pieces may share a machine. Every target then gets a list of its pieces, to keep them on distinct disks.
    shares_machines: bool = False

    def list_chunks_for(self, server: int) -> list[int]:
        """Return the chunks whose target is ``server``."""
        return [chunk for chunk, target in zip(self.stripe.chunks, self.targets, strict=True) if target == server]

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header plus the stripe's location."""
        return _HEADER_BYTES + self.stripe.wire_bytes


@record
class StripeEncoded:
    """Chunk server to master: every fragment of the stripe is durable on its target server."""


@record
class StorePiece:
    """Encoding server to a target: store this fragment durably. Answered by ``Cloned`` or ``CloneFailed``."""

    chunk: int
    version: int
    length_bytes: int
    extents: tuple[Extent, ...]
    crc: int
    #: Bandwidth limit of the transfer, bits per second.
    cap_bps: int
    #: Epoch of the master that requested the stripe.
    epoch: int
    #: The chunks of the stripe, if pieces may share a machine: it must not share a disk with them.
    members: tuple[int, ...] = ()
    #: Whether the target has a replica of the chunk, which serves if its disk holds no other piece.
    is_there: bool = False

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header plus 32 per extent; the data itself is sent as a separate flow."""
        return _HEADER_BYTES + 32 * len(self.extents)


# --- coding on write ------------------------------------------------------------------------------


@record
class AddStripe:
    """Client to master: allocate a stripe whose data chunks have ``lengths``. Answered by :class:`StripeAllocated`.

    ``position`` is the number of chunks that the file has; at 0 the file is created. ``token`` is the idempotency token
    of the whole write. ``writer`` and ``exclude`` are as in :class:`.master.AddChunk`.
    """

    path: str
    token: str
    position: int
    lengths: tuple[int, ...]
    writer: int
    exclude: tuple[int, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header, and 8 for each length."""
        return _HEADER_BYTES + 8 * len(self.lengths)


@record
class StripeAllocated:
    """Master to client: store each piece on its server, unless that is ``NONE``, and then commit the stripe."""

    chunks: tuple[int, ...]
    servers: tuple[int, ...]
    #: Whether pieces may share a machine.
    shares_machines: bool
    #: With ``pangu.client.via_primary``: the piece whose server forwards the others.
    primary_piece: int = 0

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header plus an entry per piece."""
        return _HEADER_BYTES + _BYTES_PER_PIECE * len(self.chunks)


@record
class WritePiece:
    """Client to a chunk server: store this new piece durably. Answered by ``Cloned`` or ``CloneFailed``."""

    chunk: int
    length_bytes: int
    extents: tuple[Extent, ...]
    crc: int
    #: As in :class:`StorePiece`.
    members: tuple[int, ...]
    traffic_class: TrafficClass
    #: For measurement only: a list that the transfer joins with its chunk.
    flows: list[tuple[int, Flow]] = field(repr=False, compare=False)

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header plus 32 per extent; the data itself is sent as a separate flow."""
        return _HEADER_BYTES + 32 * len(self.extents)


@record
class CommitStripe:
    """Client to master: the pieces of the stripe that starts with ``chunk`` are synced on ``servers``, or ``NONE``.

    ``write`` is the token of its :class:`AddStripe`. Answered by ``Done``, by :class:`StripeAllocated` with servers
    outside ``exclude`` for missing pieces, or by :class:`StripeAborted`.
    """

    path: str
    write: str
    chunk: int
    servers: tuple[int, ...]
    exclude: tuple[int, ...] = ()


@record
class StripeAborted:
    """Master to client: the stripe is given up; allocate another."""

    reason: str


# --- through a primary ----------------------------------------------------------------------------


@record
class ForwardWrites:
    """Client to primary: take ``size_bytes`` of data, and send the ``pieces`` to their ``servers``, both by piece.

    Answered by :class:`PiecesForwarded`.
    """

    pieces: Mapping[int, WritePiece]
    servers: tuple[int, ...]
    size_bytes: int
    traffic_class: TrafficClass

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: that of each piece's message; the data itself is sent as a separate flow."""
        return sum(piece.wire_bytes for piece in self.pieces.values())


@record
class ForwardReads:
    """Client to primary: read the ``pieces`` from their ``servers``, both by piece, and return ``size_bytes`` of data.

    Answered by :class:`PiecesForwarded`.
    """

    pieces: Mapping[int, PullChunk]
    servers: tuple[int, ...]
    size_bytes: int
    traffic_class: TrafficClass

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header, and an entry for each piece."""
        return _HEADER_BYTES + _BYTES_PER_PIECE * len(self.pieces)


@record
class PiecesForwarded:
    """Primary to client: by piece, the reply of its server or the error of its call."""

    replies: Mapping[int, object]
    #: Bytes of the data that are in this message, and not in a flow before it.
    inline_bytes: int = 0

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header, an entry for each piece, and any inline data."""
        return _HEADER_BYTES + _BYTES_PER_PIECE * len(self.replies) + self.inline_bytes
