"""What the master asks and reports about placement groups, which only policies such as ``crush`` have.

A reader who follows an ordinary repair can skip every call on ``repair.groups``: the methods here do nothing.
:mod:`.backfills` implements them.
"""

from collections.abc import Iterable

import numpy as np

from feitian_sim.pangu.master.write_placement import WriteGroup
from feitian_sim.pangu.recovery.blocked_backfills import Block, BlockedGroups
from feitian_sim.pangu.recovery.inactive_groups import Unfilled


class PlacementGroups:
    """The placement groups of a cell. This base class answers for a cell that has none."""

    # Questions

    def find_block(self, chunk: int, *, leaving: int | None = None) -> Block:
        """Return what blocks the backfill that would repair the chunk, or move it off the server ``leaving``."""
        return Block.NONE

    def count_blocked(self, chunk: int) -> int:
        """Return how many pieces of the chunk, or of its stripe, are missing because their backfill is blocked."""
        return 0

    def report_blocks(self) -> BlockedGroups | None:
        """Return what blocks the repairs of placement groups now; None if there are no such groups."""
        return None

    def list_unfilled(self) -> Unfilled:
        """Return the backfills that wait for their slots."""
        return Unfilled(*np.zeros((3, 0), dtype=np.int64))

    def order_replicas(self, chunk: int, servers: tuple[int, ...]) -> tuple[int, ...] | None:
        """Return the ``servers`` of a replicated chunk in the order of its placement group; None if it has none."""
        return None

    def find_primary_piece(self, stripe: int) -> int:
        """Return the piece of a stripe that its placement group names as the primary; 0 if it has none."""
        return 0

    def find_stand_in(self, chunk: int, server: int, *, is_settled: bool) -> int | None:
        """Return the holder whose copy gives way to the surplus one of a returned server; None unless groups decide."""
        return None

    # Events

    def note_failed_disks(self, server: int, disks: tuple[int, ...]) -> None:
        """Record which disks a server reports as failed."""

    def note_full_disk(self, chunk: int, server: int, disk: int) -> None:
        """Record that a server has rejected the backfill of a chunk, because this disk of its own is full."""

    def note_written(self, chunk: int, group: WriteGroup) -> None:
        """Record the placement group of a new chunk, or of its stripe."""

    def note_returned(self, server: int, stale: Iterable[int], now_ns: int) -> None:
        """Record that a server has registered again, with these stale replicas. Their backfills skip the delay."""
