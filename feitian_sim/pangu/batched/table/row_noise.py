"""The unevenness that weighted rows add to the fill of servers and disks, which must not steer written files.

A policy that prefers emptier servers keeps them within a few chunks of each other, and its weighted rows within a few
rows. New files would all go to the same servers until they had levelled that difference: for a long time, or for ever if
they are deleted again. The same holds for the disks of a server.

What a repair adds while its copies have no choice of targets is no noise, however. Each server then gains as fast as its
disks allow. One that lags gets more of the new files, which slow its copies further, so the lag must remain visible.
"""

import math

import numpy as np

from feitian_sim.pangu.batched.arrays import Floats, Ints, Mask
from feitian_sim.pangu.batched.copies.scheduler import Scheduler
from feitian_sim.pangu.batched.table.group_table import GroupTable

#: Servers that a policy keeps level differ from their mean by up to so many rows or files, running copies included.
_SERVER_STEPS = 4
#: Disks take rows in turn. Their n rows of unequal length differ from the mean by up to this multiple of sqrt(n) rows.
_DISK_DEVIATIONS = 2


class RowNoise:
    """Estimates by how many bytes the weighted rows of ``table`` exceed the real chunks for which they stand."""

    def __init__(self, table: GroupTable, capacity_bytes: Ints, scheduler: Scheduler) -> None:
        self._table = table
        self._scheduler = scheduler
        self._capacity_bytes = capacity_bytes
        arrays = table.arrays
        self._weight = int(arrays.weights.max(initial=1))
        self.has_weighted_rows = self._weight > 1
        self._row_bytes = self._weight * int(arrays.lengths[:, 0].max(initial=0)) if self._weight > 1 else 0
        #: By disk: what has been written, less what has been deleted. These files have no weight, and so no noise.
        self.written_bytes = np.zeros(len(capacity_bytes), dtype=np.int64)
        # By server: the excess of its rows, which stays the same while a repair has no choice of targets.
        self._server_excess: Floats | None = None

    def estimate_bytes(self, is_working: Mask) -> tuple[Ints, Ints]:
        """Return the excess of each server over those that are about as full, and of each disk within its server.

        The bytes that running copies have brought are missing in the table, so they are a negative excess.
        """
        servers = self._table.arrays.server_of[:-1]
        server_count = len(self._table.first_disk) - 1
        arrived_bytes = self._scheduler.measure_arrived_bytes()
        if self._weight == 1 or not is_working.any():
            return -arrived_bytes.astype(np.int64), np.zeros(len(servers), dtype=np.int64)
        disk_bytes = (self._table.arrays.used_bytes[:-1] - self.written_bytes) * is_working
        disk_capacity_bytes = self._capacity_bytes * is_working
        server_bytes = np.bincount(servers, disk_bytes, server_count).astype(np.float64)
        server_capacity_bytes = np.bincount(servers, disk_capacity_bytes, server_count).astype(np.float64)
        fill_ratios = server_bytes / np.maximum(server_capacity_bytes, 1.0)
        max_disk_bytes = _DISK_DEVIATIONS * np.sqrt(np.maximum(disk_bytes, 0.0) * self._row_bytes)
        disk_excess = np.clip(disk_bytes - fill_ratios[servers] * disk_capacity_bytes, -max_disk_bytes, max_disk_bytes)
        if self._server_excess is None or self._scheduler.has_choice_of_targets():
            self._server_excess = measure_unevenness(server_bytes + arrived_bytes, server_capacity_bytes, self._row_bytes)
        # Real chunks keep a part of each difference.
        return (
            (self._server_excess * (1 - 1 / self._weight) - arrived_bytes).astype(np.int64),
            (disk_excess * (1 - 1 / math.sqrt(self._weight))).astype(np.int64),
        )


def measure_unevenness(used_bytes: Floats, capacity_bytes: Floats, step_bytes: float) -> Floats:
    """Return the part of each server's distance from its peers that comes of filling them in steps of ``step_bytes``.

    Peers are servers whose fills no gap of more than a few steps separates.
    """
    max_bytes = _SERVER_STEPS * step_bytes
    order = np.flatnonzero(capacity_bytes)
    order = order[np.argsort(used_bytes[order] / capacity_bytes[order], kind="stable")]
    used = used_bytes[order]
    capacities = capacity_bytes[order]
    peers = np.r_[0, np.cumsum(np.diff(used / capacities) * capacities[1:] > max_bytes)]
    levels = (np.bincount(peers, used) / np.bincount(peers, capacities))[peers]
    uneven_bytes = np.zeros(len(used_bytes))
    uneven_bytes[order] = np.clip(used - levels * capacities, -max_bytes, max_bytes)
    return uneven_bytes
