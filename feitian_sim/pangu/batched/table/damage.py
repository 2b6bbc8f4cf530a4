"""Latent sector errors and silent corruption of replicas or fragments, and the scrubbing that finds them (P11).

Loss statistics count a damaged replica or fragment as destroyed immediately. The master learns of the damage later: when
the scrubber reaches it, when its disk fails, or when its chunk or stripe is repaired for another reason.
"""

from collections.abc import Callable
from functools import partial

import numpy as np

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.batched.arrays import Mask, Numbers
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.batched.table.state import IDLE, PLACE_BITS, READABLE
from feitian_sim.pangu.config.cell import ScrubConfig


class ContentsOfDisk:
    """Applies disk faults to the replicas or erasure-coded fragments on one disk; implements ``DiskContents``.

    ``destroy(disk, group)`` is called with each damaged chunk or stripe, or with None if the whole disk is lost.
    """

    __slots__ = ("_destroy", "_disk", "_table")

    def __init__(self, table: GroupTable, disk: int, destroy: Callable[[int, int | None], object]) -> None:
        self._table = table
        self._disk = disk
        self._destroy = destroy

    def rot(self, uniform: float) -> str | None:
        """Corrupt one replica or fragment on the disk, selected by the random number ``uniform`` in [0, 1)."""
        groups = self._table.on_disk(self._disk)
        if not len(groups):
            return None
        ends = np.cumsum(self._table.get_weights(groups))
        group = int(groups[np.searchsorted(ends, int(uniform * ends[-1]), side="right")])
        self._destroy(self._disk, group)
        return f"{'stripe' if self._table.scheme.is_code else 'chunk'} {group}"

    # Each of these makes a piece useless, and is found by reading it.
    sector_error = lose_write = rot

    def misdirect(self, meant: float, hit: float) -> str | None:
        """Simulate a misdirected write: corrupt two replicas or fragments, selected by ``meant`` and ``hit``."""
        self.rot(meant)
        return self.rot(hit)

    def go_stale(self, uniform: float, depth: float) -> tuple[str | None, Callable[[], None]]:
        """Do nothing: reads in the batched model have no content that could be stale."""
        return None, lambda: None

    def discard_all(self) -> int:
        """Destroy all replicas or fragments on a failed or wiped disk, and return their number."""
        self._destroy(self._disk, None)
        return int(self._table.arrays.held[self._disk])


class LatentDamage:
    """Tracks corruption unknown to the master. Calls ``on_scrubbed(disk, group)`` when a scrub finds it."""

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

    @property
    def groups(self) -> Numbers:
        """The chunk or stripe of each damaged piece."""
        return self._pieces[:, 1]

    def add(self, disk: int, group: int, server: str) -> None:
        """Record a corrupt replica or fragment, and schedule the scrub that will find it."""
        self._pieces = np.concatenate([self._pieces, np.array([[disk, group]], dtype=np.int32)])
        if self._scrub is not None:
            every_ns = self._scrub.every
            place_ns = int(self._sim.stream("pangu.scrub", server).at(group) * every_ns)
            self._sim.call_later(
                (place_ns - self._sim.now) % every_ns or every_ns, partial(self._on_scrub_pass, disk, group)
            )

    def _on_scrub_pass(self, disk: int, group: int) -> None:
        is_it = (self._pieces == (disk, group)).all(axis=1)
        if not is_it.any():
            return
        if self._table.arrays.disk_states[disk] == READABLE:
            self._take(is_it)
            self._on_scrubbed(disk, group)
        elif self._scrub is not None:
            self._sim.call_later(self._scrub.every, self._on_scrub_pass, disk, group)

    def take_on(self, disks: range) -> Numbers:
        """Stop tracking undetected corruption on these disks, and return the affected chunks or stripes."""
        return self._take((self._pieces[:, 0] >= disks.start) & (self._pieces[:, 0] < disks.stop))[:, 1].copy()

    def take_queued(self) -> Numbers:
        """Remove and return undetected corruption, as (disk, group), of chunks or stripes queued for repair."""
        return self._take(self._table.arrays.states[self._pieces[:, 1]] & PLACE_BITS != IDLE)

    def _take(self, chosen: Mask) -> Numbers:
        taken: Numbers = self._pieces[chosen]
        if len(taken):
            self._pieces = self._pieces[~chosen]
        return taken
