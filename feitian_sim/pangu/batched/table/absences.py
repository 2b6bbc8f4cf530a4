"""What the disks of absent servers hold and lack, under a policy that backfills placement groups.

The table has one place for each piece, so a repair makes it forget the piece on the dead server. That one is kept here.
"""

import numpy as np

from feitian_sim.pangu.batched.arrays import Ints, Numbers
from feitian_sim.pangu.batched.copies.backfills import Backfills
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.batched.table.state import DEAD, GONE, PLACE_BITS, RUNNING, STARTED
from feitian_sim.pangu.recovery.inactive_groups import GroupWrites


class Absences:
    """Remembers, by disk, the pieces that a server brings back and those that it will need."""

    def __init__(self, table: GroupTable, backfills: Backfills) -> None:
        self._table = table
        self._backfills = backfills
        # The rows with an intact piece on the disk, and its position in each.
        self._held: dict[int, tuple[Numbers, Ints]] = {}
        self._lacking: dict[int, list[Numbers]] = {}

    def note_dead(self, server: int) -> None:
        """Remember the pieces of a server that is declared dead."""
        for disk in self._table.get_server_disks(server):
            rows = self._table.on_disk(disk)
            self._held[disk] = rows, (self._table.arrays.disks[rows] == disk).argmax(axis=1)

    def note_written(self, rows: Numbers, writes: GroupWrites) -> None:
        """Record the groups of new rows, and the disks that they have left out."""
        self._backfills.assign(rows, writes.groups, writes.is_misplaced)
        for disk in np.unique(writes.disks[writes.is_left_out]).tolist():
            lacking = rows[((writes.disks == disk) & writes.is_left_out).any(axis=1)]
            if disk < 0:
                # Their group has no disk. They are due with its next one, unless they also wait for a dead server.
                states = self._table.arrays.disk_states[writes.disks]
                self._table.arrays.states[rows[(writes.disks < 0).any(axis=1) & (states != DEAD).all(axis=1)]] |= STARTED
            elif self._table.arrays.disk_states[disk] == DEAD:
                self.note_lacking(disk, lacking)
            else:
                # They join a backfill whose delay is over.
                self._table.arrays.states[lacking] |= STARTED

    def note_lacking(self, disk: int, rows: Numbers) -> None:
        """Record that the pieces of these rows belong on the disk, and were left out or destroyed."""
        self._lacking.setdefault(disk, []).append(rows)

    def forget(self, disk: int) -> None:
        """Record that a disk has lost its contents."""
        self._held.pop(disk, None)

    def take_lacking(self, disk: int) -> Numbers:
        """Return the rows of :meth:`note_lacking` once. Their pieces no longer count as held."""
        lacking = np.concatenate([np.zeros(0, dtype=np.int32), *self._lacking.pop(disk, ())])
        if len(lacking) and disk in self._held:
            rows, pieces = self._held[disk]
            is_intact = ~np.isin(rows, lacking)
            self._held[disk] = rows[is_intact], pieces[is_intact]
        return lacking

    def restore(self, disk: int) -> tuple[Numbers, int]:
        """Put the pieces of a returned disk in place of their copies. Call :meth:`take_lacking` first.

        Returns their rows, and the number of real pieces that were missing because the copy's server is dead.
        """
        if disk not in self._held:
            return np.zeros(0, dtype=np.int32), 0
        table = self._table.arrays
        rows, pieces = self._held.pop(disk)
        states = table.disk_states[table.disks[rows, pieces]]
        is_kept = (
            (states != GONE) & (table.disks[rows] != disk).all(axis=1) & (table.states[rows] & PLACE_BITS != RUNNING)
        )
        if is_kept.any():
            is_kept[is_kept] = self._backfills.can_return(rows[is_kept], pieces[is_kept], disk)
            self._table.move_pieces(rows[is_kept], pieces[is_kept], disk)
        return rows[is_kept], self._table.weigh(rows[is_kept & (states == DEAD)])
