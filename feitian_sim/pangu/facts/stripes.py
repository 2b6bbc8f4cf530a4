"""Facts of Pangu about stripes, and about the protection and the cost of a redundancy scheme."""

from feitian_sim.kernel import Fact, fact


@fact("pangu.stripe_coded")
class StripeCoded(Fact):
    """Replicated chunks were encoded into a stripe.

    ``sealed_ns`` is the time at which this master first knew that all of them were sealed.
    """

    stripe: int
    encoder: str
    data_bytes: int
    written_bytes: int
    sealed_ns: int
    started_ns: int


@fact("pangu.coding_failed")
class CodingFailed(Fact):
    """An attempt to erasure-code chunks was abandoned; they stay replicated. ``chunk`` is the first of them."""

    chunk: int
    encoder: str
    reason: str


@fact("pangu.piece_rebuilt")
class PieceRebuilt(Fact):
    """A repair (``pangu.repair``) rebuilt an erasure-coded fragment by reading ``reads`` other fragments."""

    chunk: int
    stripe: int
    piece: int
    size_bytes: int
    reads: int
    read_bytes: int


@fact("pangu.degraded_read")
class DegradedRead(Fact):
    """A client decoded part of a chunk from ``reads`` other fragments. ``start_ns``: its first read attempt."""

    client: str
    chunk: int
    size_bytes: int
    reads: int
    read_bytes: int
    start_ns: int


@fact("pangu.space", canonical=False)
class Space(Fact):
    """Emitted at the end of a run: the logical, erasure-coded and raw bytes of all files' sealed chunks."""

    data_bytes: int
    coded_bytes: int
    stored_bytes: int


@fact("pangu.piece_dropped", canonical=False, detail=True)
class PieceDropped(Fact):
    """A server dropped a good copy of an erasure-coded fragment on the master's command.

    If that was its last copy (``is_last``), ``missing`` is the number of fragments that the stripe is now missing.
    """

    server: str
    chunk: int
    is_last: bool
    missing: int


@fact("pangu.stripe_status", canonical=False, detail=True)
class StripeStatus(Fact):
    """Emitted at the end of a run: the state of a stripe on the disks of the machines that are up.

    Lists of chunks are separated by spaces. ``missing``: fragments without a good copy. ``mislisted``: fragments that are
    not where the master lists them. ``wrong``: fragments that match their checksum, but differ from what the others
    decode to. ``servers``: the servers that the master lists for the fragments. ``per_machine``: the most fragments
    that the spread rule allows on a machine. ``places``: how many the machines that are up can then hold together,
    without those that are declared dead and hold none. ``spares``: those of these machines that hold no only copy.
    """

    stripe: int
    pieces: int
    missing: str
    mislisted: str
    wrong: str
    servers: str
    readable: bool
    live_servers: int
    per_machine: int
    places: int
    #: All its fragments, and the machines that are up and hold a good copy of one.
    chunks: str
    holders: str
    spares: str = ""
    #: The fragments that are missing because the backfill of its placement group is blocked.
    blocked: int = 0
