"""What repair reads about a chunk, whether it is replicated or a piece of a stripe."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from feitian_sim.pangu.master.chunk_table import ChunkTable, Locations
from feitian_sim.pangu.master.stripe_locations import StripeLocations
from feitian_sim.pangu.placement import PlacementPolicy


@dataclass(frozen=True, slots=True, kw_only=True)
class ChunkView:
    """A read-only view of the master's chunks, their locations and their placement policies."""

    replicas: int
    table: ChunkTable
    locations: Locations
    policy: PlacementPolicy
    stripe_policy: PlacementPolicy
    #: None in a cell without a code.
    stripes: StripeLocations | None = None
    #: The policy for zonal files in each zone that can hold them.
    homes: Mapping[int, PlacementPolicy] = field(default_factory=dict)

    @property
    def max_losses_left(self) -> int:
        """The highest value of :meth:`count_losses_left` for a chunk without surplus replicas."""
        return max(self.replicas, 0 if self.stripes is None else self.stripes.code.fewest_fatal)

    def get_stripes(self, chunk: int) -> StripeLocations | None:
        """Return ``stripes`` if the chunk is a piece of one, and otherwise None."""
        return self.stripes if self.stripes is not None and self.table.is_coded(chunk) else None

    def get_length_bytes(self, chunk: int) -> int:
        """Return the length of the chunk, as the master knows it."""
        return int(self.table.lengths[chunk])

    def get_policy(self, chunk: int) -> PlacementPolicy:
        """Return the chunk's placement policy: that of its home zone, of stripes, or of other replicas."""
        if (blocks := self.table.blocks.get(chunk)) is not None and blocks.home is not None:
            return self.homes[blocks.home]
        return self.stripe_policy if self.table.is_coded(chunk) else self.policy

    def list_members(self, chunk: int) -> list[int]:
        """Return the pieces of the chunk's stripe, or else the chunk alone."""
        stripes = self.get_stripes(chunk)
        return [chunk] if stripes is None else stripes.list_members(chunk)

    def list_holders(self, chunk: int) -> tuple[int, ...]:
        """Return the live servers with a replica of the chunk, or with a piece of its stripe."""
        stripes = self.get_stripes(chunk)
        return self.locations.list_servers(chunk) if stripes is None else stripes.list_servers(chunk)

    def count_missing(self, chunk: int) -> int:
        """Return how many replicas of the chunk, or pieces of its stripe, are missing."""
        if (stripes := self.get_stripes(chunk)) is not None:
            return stripes.find_missing(stripes.table.place_of(chunk)[0]).bit_count()
        return max(0, self.replicas - self.locations.count_copies(chunk))

    def count_losses_left(self, chunk: int) -> int:
        """Return the minimum number of further losses that would destroy the chunk, or data of its stripe."""
        stripes = self.get_stripes(chunk)
        return self.locations.count_copies(chunk) if stripes is None else stripes.count_losses_left(chunk)

    def is_repairable(self, chunk: int) -> bool:
        """Return whether the chunk exists, misses a copy, and has enough left to restore it from."""
        wanted = self.replicas if self.get_stripes(chunk) is None else 1
        return (
            self.table.knows(chunk) and self.locations.count_copies(chunk) < wanted and self.count_losses_left(chunk) > 0
        )
