"""Known locations of erasure-coded fragments, used to assess a stripe's risk and to plan its repair."""

from collections.abc import Collection, Sequence

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.master.chunk_table import ChunkTable, Locations
from feitian_sim.pangu.master.stripe_table import StripeTable
from feitian_sim.pangu.messages.stripes import NONE, StripePlace


class StripeLocations:
    """A per-stripe view of chunks and replica locations. Every ``chunk`` argument must be erasure-coded."""

    def __init__(self, chunks: ChunkTable, table: StripeTable, locations: Locations) -> None:
        self._chunks = chunks
        self._locations = locations
        self.table = table
        self.code = table.code

    def list_members(self, chunk: int) -> list[int]:
        """Return all chunks of the stripe that contains ``chunk``."""
        return [member for member in self.table.list_members(self.table.place_of(chunk)[0]) if member != NONE]

    def list_servers(self, chunk: int) -> tuple[int, ...]:
        """Return the servers that hold the fragments of the stripe that contains ``chunk``."""
        return tuple(
            [server for held in self._locations.list_servers_by_chunk(self.list_members(chunk)) for server in held]
        )

    def find_missing(self, stripe: int) -> int:
        """Return a bitmask of the stripe's fragments that have no known copy."""
        return self.table.find_missing(stripe, self._locations.count_live(self._chunks.count))

    def count_losses_left(self, chunk: int) -> int:
        """Return how many more losses could destroy data of the stripe, given that fragment ``chunk`` is missing.

        Return 0 if the fragment cannot be rebuilt. The value corresponds to the number of copies of a replicated chunk.
        """
        stripe, piece = self.table.place_of(chunk)
        missing = self.find_missing(stripe) | 1 << piece
        margin = self.code.compute_margin(missing)
        # A local group can be whole in a stripe that has lost data.
        return margin + 1 if margin >= 0 else int(self.code.reads(piece, missing) is not None)

    def place(self, stripe: int) -> StripePlace:
        """The location of a stripe, as sent to clients and chunk servers."""
        members = self.table.list_members(stripe)
        rows = np.array(members, dtype=np.int64)
        there = rows != NONE
        servers = np.where(there, self._locations.get_rows(rows).max(axis=1), NONE)
        versions, lengths = self._chunks.versions[rows], self._chunks.lengths[rows] * there
        return StripePlace(members, tuple(versions.tolist()), tuple(lengths.tolist()), tuple(servers.tolist()))

    def choose_reads(
        self,
        chunk: int,
        stripe: StripePlace,
        load: npt.NDArray[np.integer],
        full: Collection[int],
        tried: Collection[int],
    ) -> dict[int, Sequence[int]] | None:
        """Choose the sub-pieces to read to rebuild ``chunk``; return None if it must wait for busy (``full``) servers.

        Waiting is preferred to reading more, so a local parity group is used whenever it is complete. Servers
        in ``tried`` are excluded if the others suffice. Among the rest, the servers with the least ``load`` are used,
        with ties broken round-robin.
        """
        piece, missing = stripe.chunks.index(chunk), stripe.missing
        suspect = stripe.on(tried)
        fewest = stripe.repair_reads(self.code, piece, missing | suspect)
        if fewest is None:
            fewest = stripe.repair_reads(self.code, piece, missing)
        else:
            missing |= suspect
        busy = stripe.on(full)
        missing |= busy
        free = stripe.repair_reads(self.code, piece, missing) if busy else fewest
        if free is None or fewest is None or sum(map(len, free.values())) > sum(map(len, fewest.values())):
            return None
        width = self.code.width
        servers = stripe.servers
        # The pieces on one server share its rate, so each adds to the load for the next.
        costs = [load.item(server) + servers[:index].count(server) for index, server in enumerate(servers)]
        order = sorted(range(width), key=lambda index: (costs[index], (index + chunk) % width))
        return stripe.repair_reads(self.code, piece, missing, order)
