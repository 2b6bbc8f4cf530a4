"""Finds out whether weighted rows may have missed or enlarged a loss of data, which a run counts in whole rows."""

import numpy as np

from feitian_sim.pangu.batched.arrays import Numbers
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.batched.table.layout import Layout

#: A loss of this many rows has a standard error of 10 %.
_ENOUGH_ROWS = 100


class MissedLosses:
    """Watches the disks that ``table``, which started as that of ``layout``, loses in one run."""

    def __init__(self, table: GroupTable, layout: Layout) -> None:
        self._table = table
        self._layout = layout
        self._servers: set[int] = set()
        self._was_at_risk = False

    @property
    def is_uncertain(self) -> bool:
        """Whether real chunks may have been lost, and too few rows were to say how many.

        Each placement group of disks has rows of its own, so those miss nothing.
        """
        layout, scheme = self._layout, self._table.scheme
        enough_chunks = _ENOUGH_ROWS * layout.weight * min(scheme.data_count, scheme.fewest_fatal)
        is_small = self._was_at_risk and self._table.counts.lost_chunks < enough_chunks
        return is_small and layout.policy.disk_groups(layout.view) is None

    def note_lost_disk(self, disk: int, rows: Numbers) -> None:
        """Note a disk whose pieces, of these ``rows``, are about to be destroyed."""
        if self._was_at_risk or self._layout.weight == 1 or not len(rows):
            return
        arrays = self._table.arrays
        self._servers.add(int(arrays.server_of[disk]))
        if arrays.by_gone[self._table.scheme.fewest_fatal - 1 :].any():
            self._was_at_risk = not self._survives_domain(rows)

    def _survives_domain(self, rows: Numbers) -> bool:
        """Whether all lost disks are in one failure domain, and ``rows`` would survive the loss of all of it."""
        view, scheme, arrays = self._layout.view, self._table.scheme, self._table.arrays
        servers = sorted(self._servers)
        for domain in (np.arange(view.count), view.rack, view.power_domain, view.zone):
            if (domain[servers] == domain[servers[0]]).all():
                # By disk. The last entry is the place of destroyed pieces.
                is_lost = np.append(domain[self._layout.server_of] == domain[servers[0]], True)
                return not scheme.mask_fatal(is_lost[arrays.disks[rows]] @ (1 << np.arange(scheme.width))).any()
        return False
