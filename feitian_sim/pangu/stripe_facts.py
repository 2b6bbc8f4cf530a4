"""Facts of Pangu about stripes, and about what a scheme of redundancy gives and costs."""

from __future__ import annotations

from feitian_sim.kernel import Fact, fact


@fact("pangu.stripe_coded")
class StripeCoded(Fact):
    """Replicated chunks have become a stripe. ``sealed_ns``: since when this master knew all of them to be sealed."""

    stripe: int
    encoder: str
    data_bytes: int
    written_bytes: int
    sealed_ns: int
    started_ns: int


@fact("pangu.coding_failed")
class CodingFailed(Fact):
    """An attempt to code chunks was given up; they keep their replicas. ``chunk`` is the first of them."""

    chunk: int
    encoder: str
    reason: str


@fact("pangu.piece_rebuilt")
class PieceRebuilt(Fact):
    """A repair (``pangu.repair``) has decoded a piece of ``size_bytes`` from ``reads`` others."""

    chunk: int
    stripe: int
    piece: int
    size_bytes: int
    reads: int
    read_bytes: int


@fact("pangu.degraded_read")
class DegradedRead(Fact):
    """A client has decoded a part of a chunk from ``reads`` other pieces. ``start_ns``: when it first tried the chunk."""

    client: str
    chunk: int
    size_bytes: int
    reads: int
    read_bytes: int
    start_ns: int


@fact("pangu.exposure", canonical=False)
class Exposure(Fact):
    """The groups (stripes, and replicated chunks) that are at risk (``pangu.at_risk``) from ``since_ns`` on.

    ``critical``: those of them that one more loss can destroy, or that cannot be read in full.
    """

    since_ns: int
    degraded: int
    critical: int


@fact("pangu.space", canonical=False)
class Space(Fact):
    """At the end: bytes of the sealed chunks of all files, those of them in stripes, and the bytes stored for them."""

    data_bytes: int
    coded_bytes: int
    stored_bytes: int


@fact("pangu.piece_dropped", canonical=False, detail=True)
class PieceDropped(Fact):
    """A server drops a good copy of a piece on command. If it ``is_last``, ``missing`` pieces are then missing."""

    server: str
    chunk: int
    is_last: bool
    missing: int


@fact("pangu.stripe_told", canonical=False, detail=True)
class StripeTold(Fact):
    """At the end: the state of a stripe on the disks of the machines that are up. Chunks are separated by spaces.

    ``missing``: pieces without a good copy. ``mislisted``: pieces that are not where the master lists them. ``wrong``:
    pieces that match their checksum, and differ from what the other pieces decode to. ``servers``: those listed.
    """

    stripe: int
    pieces: int
    missing: str
    mislisted: str
    wrong: str
    servers: str
    readable: bool
    living_servers: int
