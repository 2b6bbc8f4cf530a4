"""Decides whether the master must refuse a new chunk or stripe for now, before it chooses any servers.

There are two reasons to refuse:

1. A disk is so full that it stops all writes of the cluster (``pangu.full_at``).
2. The write belongs to an *inactive* placement group: one with fewer than ``pangu.min_pieces`` live pieces
   (:mod:`feitian_sim.pangu.recovery.inactive_groups`).

The model does not look up the group of a write. Instead each write draws a number from 0 to 1, and is refused while that
number is below the share of inactive groups. A retry draws the same number, as it would hash to the same group.
"""

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.placement.policy import PlacementImpossible


class _DataCounts(NamedTuple):
    """Numbers of replicated chunks and stripes, taken together."""

    #: Those with too few live replicas or pieces to serve requests.
    blocked_count: int
    total_count: int


class BlockedWrites:
    """Checks the writes of one master incarnation."""

    def __init__(self, context: MasterContext, stream: Stream) -> None:
        self._context = context
        self._stream = stream
        # Counting the blocked data scans all chunks, so it is repeated at most once per heartbeat interval.
        self._next_count_ns = 0

    def check(self, path: str, silent_servers: Sequence[int], now_ns: int, *, is_stripe: bool) -> None:
        """Raise PlacementImpossible if the next chunk or stripe of the file at ``path`` must wait.

        ``silent_servers`` have failed to answer a call or missed heartbeats, but are not declared dead yet.
        """
        context = self._context
        if full_disk_reason := context.explain_stopped_writes():
            raise PlacementImpossible(full_disk_reason)
        inactive_groups = context.get_inactive_groups(of_stripes=is_stripe)
        if inactive_groups is None:
            return
        if not context.settled:
            # A new master still waits for servers to register, and so cannot tell which replicas are missing. It treats
            # the servers that it waits for as silent.
            silent_servers = [*silent_servers, *self._list_absent_servers()]
        elif now_ns >= self._next_count_ns:
            self._next_count_ns = now_ns + context.config.heartbeat.every
            self._update_blocked_data()
        inactive_share = inactive_groups.compute_share(silent_servers, now_ns)
        if inactive_share and self._draw_for_next_chunk(path) < inactive_share:
            raise PlacementImpossible("its placement group has fewer live pieces than pangu.min_pieces")

    def _list_absent_servers(self) -> list[int]:
        """Return the servers that are not known to be alive, except those that are joining, not added yet, or retired."""
        context = self._context
        not_alive = np.flatnonzero(~context.view.alive).tolist()
        return [
            server for server in not_alive if server not in context.joining and not context.state.roster.is_out(server)
        ]

    def _draw_for_next_chunk(self, path: str) -> float:
        """Return a random number from 0 to 1 that depends only on the file and on how many chunks the file has."""
        chunk_count = len(self._context.state.namespace.list_chunks(path))
        return self._stream.child(f"{path}:{chunk_count}").uniform()

    def _update_blocked_data(self) -> None:
        """Tell the inactive groups how much stored data is blocked: its groups stay inactive until it is repaired."""
        is_any_replica_missing = self._context.missing_balance != 0
        counts = self._count_blocked_data() if is_any_replica_missing else _DataCounts(blocked_count=0, total_count=0)
        for inactive_groups in self._context.inactive_groups.values():
            inactive_groups.note_data(counts.blocked_count, counts.total_count)

    def _count_blocked_data(self) -> _DataCounts:
        """Scan all chunks, and count the blocked ones and the total. A stripe counts as one."""
        config = self._context.config
        table = self._context.state.chunks
        live_counts = self._context.locations.count_live(table.count)
        is_replicated = table.are_complete() & ~table.coded & (table.lengths > 0)
        blocked_count = int(np.count_nonzero(is_replicated & (live_counts < config.min_replicas)))
        total_count = int(np.count_nonzero(is_replicated))
        if (stripes := table.stripes) is not None:
            missing_pieces = np.flatnonzero(table.present & table.coded & (live_counts == 0)).tolist()
            missing_count_by_stripe = Counter(stripes.place_of(chunk)[0] for chunk in missing_pieces)
            max_missing_count = stripes.code.width - (config.min_pieces or 0)
            blocked_count += sum(count > max_missing_count for count in missing_count_by_stripe.values())
            total_count += stripes.count - stripes.removed_count
        return _DataCounts(blocked_count, total_count)
