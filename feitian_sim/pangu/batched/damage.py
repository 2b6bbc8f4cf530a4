"""Damage to stored pieces: latent sector errors and silent corruption, and the scrubbing that finds them (P11).

A damaged piece is gone at once, for every count of what is lost. The master learns of it later: when the scrubber of
its server reaches it, when its disk fails, or when its group is repaired for another reason.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

import numpy as np

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.batched import arrays as a
from feitian_sim.pangu.batched.arrays import Numbers
from feitian_sim.pangu.batched.group_table import GroupTable
from feitian_sim.pangu.config import ScrubConfig


class ContentsOfDisk:
    """The contents of one disk, as its faults see them (the interface ``DiskContents``).

    ``destroy(disk, group)`` is called for each damaged piece, and with None for the loss of the whole disk.
    """

    __slots__ = ("_destroy", "_disk", "_table")

    def __init__(self, table: GroupTable, disk: int, destroy: Callable[[int, int | None], object]) -> None:
        self._table = table
        self._disk = disk
        self._destroy = destroy

    def rot(self, uniform: float) -> str | None:
        """Damage the piece at quantile ``uniform``, by the numbers of the groups."""
        groups = self._table.on_disk(self._disk)
        if not len(groups):
            return None
        group = int(groups[int(uniform * len(groups))])
        self._destroy(self._disk, group)
        return f"{'stripe' if self._table.scheme.is_code else 'chunk'} {group}"

    # Each of these makes a piece useless, and is found by reading it.
    sector_error = lose_write = rot

    def misdirect(self, meant: float, hit: float) -> str | None:
        """Damage two pieces."""
        self.rot(meant)
        return self.rot(hit)

    def go_stale(self, uniform: float, depth: float) -> tuple[str | None, Callable[[], None]]:
        """No effect: there are no reads of clients."""
        return None, lambda: None

    def lost(self) -> int:
        """The disk has failed or was emptied; returns how many pieces were on it."""
        self._destroy(self._disk, None)
        return int(self._table.arrays.held[self._disk])


class LatentDamage:
    """The damaged pieces that the master does not know of. ``on_scrubbed(disk, group)``: a scrubber has reached one."""

    def __init__(
        self, sim: Simulation, scrub: ScrubConfig | None, table: GroupTable, on_scrubbed: Callable[[int, int], object]
    ) -> None:
        self._sim = sim
        self._scrub = scrub
        self._table = table
        self._on_scrubbed = on_scrubbed
        # Disk and group of each.
        self._pieces = np.zeros((0, 2), dtype=np.int32)

    def __len__(self) -> int:
        return len(self._pieces)

    def add(self, disk: int, group: int, server: str) -> None:
        """A piece has been damaged. Its place in the scrubber's round is that of the explicit model."""
        self._pieces = np.concatenate([self._pieces, np.array([[disk, group]], dtype=np.int32)])
        if self._scrub is not None:
            every_ns = self._scrub.every
            place_ns = int(self._sim.stream("pangu.scrub", server).at(group) * every_ns)
            self._sim.call_later((place_ns - self._sim.now) % every_ns or every_ns, partial(self._pass, disk, group))

    def _pass(self, disk: int, group: int) -> None:
        is_it = (self._pieces == (disk, group)).all(axis=1)
        if not is_it.any():
            return
        if self._table.arrays.disk_states[disk] == a.READABLE:
            self._take(is_it)
            self._on_scrubbed(disk, group)
        elif self._scrub is not None:
            self._sim.call_later(self._scrub.every, self._pass, disk, group)

    def take_on(self, disks: range) -> Numbers:
        """The groups of the damaged pieces on these disks, which are no longer latent."""
        return self._take((self._pieces[:, 0] >= disks.start) & (self._pieces[:, 0] < disks.stop))[:, 1].copy()

    def take_queued(self) -> Numbers:
        """Disk and group of the damaged pieces whose groups are to be repaired, which are no longer latent."""
        return self._take(self._table.arrays.states[self._pieces[:, 1]] & a.PLACE_BITS != a.IDLE)

    def _take(self, chosen: a.Mask) -> Numbers:
        taken: Numbers = self._pieces[chosen]
        if len(taken):
            self._pieces = self._pieces[~chosen]
        return taken
