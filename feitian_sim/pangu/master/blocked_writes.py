"""Decides which new chunks and stripes wait for their placement group (:mod:`..inactive_groups`) or for room."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.placement.policy import PlacementImpossible


class BlockedWrites:
    """Applies ``context.inactive_groups`` to the writes of one master incarnation."""

    def __init__(self, context: MasterContext, stream: Stream) -> None:
        self._context = context
        self._stream = stream
        # The scan of all chunks is valid until then.
        self._scanned_until_ns = 0

    def check(self, path: str, silent: Sequence[int], now_ns: int, *, is_stripe: bool) -> None:
        """Raise PlacementImpossible if the file's next chunk or stripe is in an inactive group, or a disk stops it."""
        context = self._context
        if reason := context.explain_stopped_writes():
            raise PlacementImpossible(reason)
        groups = context.inactive_groups.get(is_stripe)
        if groups is None:
            return
        if not context.settled:
            unknown = (server for server in np.flatnonzero(~context.view.alive).tolist() if server not in context.joining)
            silent = [*silent, *(server for server in unknown if not context.state.roster.is_out(server))]
        elif now_ns >= self._scanned_until_ns:
            self._scanned_until_ns = now_ns + context.config.heartbeat.every
            counts = self._count_data() if context.missing_balance else (0, 0)
            for each in context.inactive_groups.values():
                each.note_data(*counts)
        share = groups.compute_share(silent, now_ns)
        if share and self._stream.child(f"{path}:{len(context.state.namespace.chunks(path))}").uniform() < share:
            raise PlacementImpossible("its placement group has fewer live pieces than pangu.min_pieces")

    def _count_data(self) -> tuple[int, int]:
        """Return the number of replicated chunks and of stripes that are below the minimum, and that of all."""
        config = self._context.config
        table = self._context.state.chunks
        live = self._context.locations.count_live(table.count)
        is_replicated = table.are_complete() & ~table.coded & (table.lengths > 0)
        blocked_count = int(np.count_nonzero(is_replicated & (live < config.min_replicas)))
        total_count = int(np.count_nonzero(is_replicated))
        if (stripes := table.stripes) is not None:
            missing = np.flatnonzero(table.present & table.coded & (live == 0)).tolist()
            by_stripe = Counter(stripes.place_of(chunk)[0] for chunk in missing)
            spare = stripes.code.width - (config.min_pieces or 0)
            blocked_count += sum(count > spare for count in by_stripe.values())
            total_count += stripes.count - stripes.removed_count
        return blocked_count, total_count
