"""The disk time of scrubbing, for both models: each disk reads what it stores once per period.

The reads are not simulated one by one. They take their mean share of the disk's time, and other work gets the rest.
"""

from collections.abc import Callable, Sequence

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware import Disk
from feitian_sim.hardware.disk.models import DiskConfig
from feitian_sim.hardware.sharing import DISK_PIECE_BYTES
from feitian_sim.kernel import SECOND, Simulation

#: The most that scrubbing takes of a disk. Source: own choice: an equal share with all other work.
MAX_SHARE = 0.5
#: Shares are rounded to this step, so that only the disks whose fill has clearly changed cost anything.
_STEP = 1 / 1024


def compute_scrub_share(disk: DiskConfig, size_bytes: float, every_ns: int) -> float:
    """Return the share of a disk's time that it takes to read ``size_bytes`` once per period.

    A scrubber is throttled, so it reads one piece at a time and a hard disk positions for each. Pieces of 1,280 KiB lie
    between Ceph's osd_deep_scrub_stride of 512 KiB and HDFS's read-ahead of 4 MiB.
    """
    return size_bytes * (8 * SECOND / disk.read_bandwidth + disk.stream_seek_ns / DISK_PIECE_BYTES) / every_ns


def charge_scrubbing(
    sim: Simulation, disks: Sequence[Disk], every_ns: int, read_used_bytes: Callable[[], npt.ArrayLike]
) -> None:
    """Charge ``disks`` from now on. Their fill is read again at intervals that grow from a quarter of the period."""
    per_byte = np.array([compute_scrub_share(disk.config, 1.0, every_ns) for disk in disks])
    charged = np.zeros(len(disks))

    def update() -> None:
        shares = np.minimum(MAX_SHARE, np.rint(per_byte * np.asarray(read_used_bytes()) / _STEP) * _STEP)
        for index in np.flatnonzero(shares != charged).tolist():
            disks[index].set_scrub_share(shares.item(index))
        charged[:] = shares
        sim.call_later(max(every_ns // 4, 60 * SECOND, sim.now // 8), update)

    update()
