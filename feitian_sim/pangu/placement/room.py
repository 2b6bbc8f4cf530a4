"""How much room a disk has for a copy and for a write (``pangu.full_at``). Both models use it.

A disk has room for a piece if it is no fuller than the limit afterwards. Its *headroom* is the space above the limit.
Repairs, drains and rebalancing have one limit, and the writes of clients another. A dataset may start above both.
"""

from typing import TYPE_CHECKING

import numpy as np
import numpy.typing as npt

if TYPE_CHECKING:
    from feitian_sim.hardware import Disk, Machine
    from feitian_sim.pangu.config.cell import PanguConfig

Ints = npt.NDArray[np.int64]


def compute_headroom(capacity_bytes: Ints, limit: float) -> Ints:
    """Return the bytes above the fill ``limit``, a ratio, for each of these disks or servers."""
    return (capacity_bytes * (1 - limit)).astype(np.int64)


def measure_room(disk: Disk, limit: float) -> int:
    """Return the bytes that a disk can take up to the fill ``limit``."""
    return max(0, disk.free_bytes - int(disk.capacity_bytes * (1 - limit)))


def stops_all_writes(config: PanguConfig, machine: Machine) -> bool:
    """Return whether a working disk of the machine has no room to write a chunk, and that stops the whole cluster."""
    limits = config.full_at
    return limits.stops_all_writes and any(
        disk.used_bytes + config.chunk_size > limits.writes * disk.capacity_bytes
        for disk in machine.disks
        if not disk.failed
    )
