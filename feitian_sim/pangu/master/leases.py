"""Chunk leases: which replica of a chunk orders its writes (the primary), and until when.

See GFS, section 3.1. There is at most one primary per chunk and version. A lease is granted only under a version that is
durable and that every replica has accepted. So a primary of an older version can no longer complete a write.
:mod:`.chunk_requests` decides when the version is raised and which replicas must accept it.
"""

from feitian_sim.kernel import record


@record
class Lease:
    """Lease of a chunk; the primary is the first of ``servers``."""

    version: int
    servers: tuple[int, ...]
    until_ns: int
    #: Whether its holder is writing a whole new file. The chunk is not closed for others meanwhile.
    whole: bool = False


class Leases:
    """The leases that a master has granted. Volatile: the next master knows none of them."""

    def __init__(self) -> None:
        self._by_chunk: dict[int, Lease] = {}

    def grant(self, chunk: int, lease: Lease) -> None:
        """Grant a lease, or renew it."""
        self._by_chunk[chunk] = lease

    def get_current(self, chunk: int, now_ns: int) -> Lease | None:
        """The lease of a chunk; None if there is none or it has expired."""
        lease = self._by_chunk.get(chunk)
        if lease is None or lease.until_ns <= now_ns:
            return None
        return lease

    def end(self, chunk: int) -> Lease | None:
        """Forget the lease of a chunk that is sealed or gone, and return it."""
        return self._by_chunk.pop(chunk, None)
