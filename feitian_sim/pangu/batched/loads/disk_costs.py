"""Divides the disks' time in a window among seeks, transfers, syncs and commits, for the limit of a load.

The request loop counts only the time and the accesses of each disk, and the bytes of all. So every disk is taken to have
the same mix of accesses.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kernel.portable_math import FloatArray, sum_sequentially
from feitian_sim.pangu.batched.loads.request_loads import find_step_bytes
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.loads.config import ReadLoad, WriteLoad

if TYPE_CHECKING:
    from feitian_sim.hardware.disk.models import DiskConfig
    from feitian_sim.pangu.batched.requests.state import Traffic


def find_synced_bytes(loads: Sequence[ReadLoad | WriteLoad], config: PanguConfig) -> float:
    """Return the mean size of a write to one disk, which is followed by a sync; at least 1."""
    sizes = [
        min(load.file_size.compute_mean(), find_step_bytes(load, config)) for load in loads if isinstance(load, WriteLoad)
    ]
    return max(1.0, sum_sequentially(sizes) / max(1, len(sizes)) / config.scheme.data_count)


class DiskCosts:
    """Adds the costs of the disks to ``sim.costs_ns``. ``synced_bytes``: the mean size of a write to one disk."""

    def __init__(self, sim: Simulation, configs: Sequence[DiskConfig], synced_bytes: float) -> None:
        self._sim = sim
        self._synced_bytes = synced_bytes
        numbers: dict[int, list[int]] = {}
        for number, config in enumerate(configs):
            numbers.setdefault(id(config), []).append(number)
        self._models = [(configs[rows[0]], np.array(rows)) for rows in numbers.values()]
        #: By disk: the part of its busy time in which a deeper queue would have used idle channels of an SSD.
        self.spare_ns: FloatArray = np.zeros(len(configs))

    def add_window(self, traffic: Traffic, weight: float) -> None:
        """Add a window in which each request represents ``weight`` requests, before its counters are reset."""
        disks = traffic.disks
        progress = traffic.progress
        carried = traffic.links["carried_bytes"]
        accesses = max(1, int(disks["accesses"].sum()))
        syncs = min(accesses, progress.written_bytes / self._synced_bytes)
        small_read_bytes = max(0, progress.read_bytes - int(carried[disks["read_link"]].sum()))
        small_written_bytes = max(0, progress.written_bytes - int(carried[disks["write_link"]].sum()))
        for config, rows in self._models:
            share = len(rows) / len(disks)
            read_byte_ns = 8 * SECOND / config.read_bandwidth
            write_byte_ns = 8 * SECOND / config.write_bandwidth
            sync_ns = 0 if config.nonvolatile_cache else syncs * config.sync_latency
            serial_ns = small_read_bytes * read_byte_ns + small_written_bytes * write_byte_ns + sync_ns
            work_ns = disks["work_ns"][rows]
            commit_ns = int(disks["commit_ns"][rows].sum())
            if commit_ns:
                self._sim.costs_ns["disk.commit", ""] += weight * commit_ns
            if not config.half_duplex:
                access_ns = (serial_ns + (accesses - syncs) * config.seek / config.max_queue_gain) / accesses
                needed_ns = disks["accesses"][rows] * disks["slowdown"][rows] * access_ns
                self.spare_ns[rows] += weight * np.maximum(work_ns - needed_ns, 0.0)
            costs_ns = {
                "disk.read": share * progress.read_bytes * read_byte_ns,
                "disk.write": share * progress.written_bytes * write_byte_ns,
                "disk.sync": share * sync_ns,
            }
            for meter, cost_ns in costs_ns.items():
                self._sim.costs_ns[meter, ""] += weight * cost_ns
