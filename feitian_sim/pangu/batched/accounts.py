"""Adds the work of copies, clients and jobs to the counters that Shennong reads."""

import math
from collections.abc import Callable
from functools import partial

import numpy as np

from feitian_sim.hardware import Daemon, DataCenter, Machine
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.batched.arrays import Floats
from feitian_sim.pangu.batched.cell import BatchedCell

#: The totals of all links are computed at most so often in a period of sampling, and only if a counter is read.
_REFRESHES = 5


class BatchedAccounts:
    """Keeps the accounts of all servers. Clients count with their recent mean load, since their requests run behind.

    ``measure_clients()`` returns that load by link: the busy ratios, and the bytes per ns. ``period_ns``: Shennong's.
    """

    def __init__(
        self,
        datacenter: DataCenter,
        cell: BatchedCell,
        measure_clients: Callable[[], tuple[Floats, Floats]] | None,
        period_ns: int,
    ) -> None:
        self._sim = datacenter.sim
        self._links = datacenter.network.links
        self._cell = cell
        self._measure_clients = measure_clients
        self._nics = cell.scheduler.copies.nic_links
        self._reads = np.array([disk.read_links[-1] for disk in cell.disks], dtype=np.int64)
        self._writes = np.array([disk.write_links[-1] for disk in cell.disks], dtype=np.int64)
        self._refresh_ns = max(1, period_ns // _REFRESHES)
        self._refreshed_ns = 0
        self._copied_ns = np.zeros(len(self._links.capacity))
        # The busy time and the bytes of copies and clients, [2, links].
        self._of_storage = np.zeros((2, len(self._links.capacity)))
        # With those of jobs, [2, disks]; the bytes sent and received, [servers, 2]; and what the accounts have of each.
        self._of_disks, self._booked_of_disks = np.zeros((2, 2, len(cell.disks)), dtype=np.int64)
        self._of_nics, self._booked_of_nics = np.zeros((2, *self._nics.shape), dtype=np.int64)
        # The servers whose accounts are up to date.
        self._booked: set[int] = set()
        # Copies must have legs on NICs, even if these never limit them.
        cell.scheduler.has_clients = True
        for machine in datacenter.machines:
            assert machine.account is not None, "the data centre is measured"
            machine.account.collect = partial(self._book, machine)

    def export_numbers(self, master: Daemon) -> None:
        """Let the idle process of a master export the gauges of the real one."""
        master.export("pangu.chunks_at_risk_count", partial(self._count_at_risk, master.machine))

    def _count_at_risk(self, master: Machine) -> float:
        cell = self._cell
        return cell.table.counts.open_groups - cell.scheduler.count_moving() if master is cell.leader else math.nan

    def _refresh(self) -> None:
        copied_ns = np.maximum(self._copied_ns, self._cell.scheduler.measure_busy_ns())
        self._of_storage[0] += copied_ns - self._copied_ns
        self._of_storage[1] += (copied_ns - self._copied_ns) * self._links.capacity / SECOND
        self._copied_ns = copied_ns
        if self._measure_clients is not None:
            self._of_storage += np.array(self._measure_clients()) * (self._sim.now - self._refreshed_ns)
        self._refreshed_ns = self._sim.now
        totals = self._of_storage
        if (jobs := self._cell.jobs) is not None:
            totals = totals + np.array([jobs.streams.busy_ns, jobs.streams.carried_bytes])
        # A hard disk has one head for both directions.
        self._of_disks = (totals[:, self._reads] + totals[:, self._writes] * (self._writes != self._reads)).astype(
            np.int64
        )
        self._of_nics = totals[1, self._nics].astype(np.int64)
        self._booked.clear()

    def _book(self, machine: Machine) -> None:
        if self._sim.now // self._refresh_ns != self._refreshed_ns // self._refresh_ns:
            self._refresh()
        index = machine.index
        if index in self._booked:
            return
        self._booked.add(index)
        first, end = self._cell.table.first_disk[index : index + 2].tolist()
        self._cell.set_disk_use(np.arange(first, end))
        busy_ns, sizes = (self._of_disks[:, first:end] - self._booked_of_disks[:, first:end]).tolist()
        self._booked_of_disks[:, first:end] = self._of_disks[:, first:end]
        for disk, more_ns, size_bytes in zip(machine.disks, busy_ns, sizes, strict=True):
            assert disk.account is not None
            disk.account.busy.add(more_ns)
            disk.account.bulk_bytes += size_bytes
        sent_bytes, received_bytes = (self._of_nics[index] - self._booked_of_nics[index]).tolist()
        self._booked_of_nics[index] = self._of_nics[index]
        assert machine.account is not None
        machine.account.sent_bytes += sent_bytes
        machine.account.received_bytes += received_bytes
