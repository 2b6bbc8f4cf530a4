"""Adds the disk accesses of simulated requests to the counters from which Shennong computes ``disk.latency_s``."""

from collections.abc import Iterator
from functools import partial

from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.pangu.batched.loads.requests import Requests

#: The request loop catches up at most so often between two inspections, and only if the metric is read.
_REFRESHES = 5
#: The mean of fewer exponential times than this has a standard error of over a third.
_MIN_ACCESSES = 9


class DiskLatencies:
    """Updates the accounts of a server's disks when its agent reads them, which it does every ``inspect_ns``.

    In a run with windows, the simulated accesses are a sample of all. Copies and jobs do not count, but delay them.
    """

    def __init__(self, datacenter: DataCenter, cell: BatchedCell, requests: Requests, inspect_ns: int) -> None:
        self._sim = datacenter.sim
        self._first_disk = cell.table.first_disk
        self._requests = requests
        self._refresh_ns = max(1, inspect_ns // _REFRESHES)
        self._refreshed_ns = 0
        # The readings of single disks that had any access, and those accesses.
        self._reading_count = 0
        self._access_count = 0
        for machine in datacenter.machines:
            assert machine.account is not None, "the data centre is measured"
            machine.account.collect_latencies = partial(self._collect, machine)

    def _collect(self, machine: Machine) -> None:
        if self._sim.now // self._refresh_ns != self._refreshed_ns // self._refresh_ns:
            self._refreshed_ns = self._sim.now
            self._requests.end_segment()
        rows = slice(*self._first_disk[machine.index : machine.index + 2].tolist())
        served = self._requests.hardware.traffic.disks["served"][rows]
        latencies_ns = self._requests.hardware.traffic.disks["latency_ns"][rows]
        for disk, count, latency_ns in zip(machine.disks, served.tolist(), latencies_ns.tolist(), strict=True):
            assert disk.account is not None
            disk.account.requests += count
            disk.account.latency_ns += latency_ns
            self._reading_count += count > 0
            self._access_count += count
        served[:] = 0
        latencies_ns[:] = 0

    def list_warnings(self) -> Iterator[Diagnostic]:
        """At the end of the run, warn if its windows have left too few accesses for the metric."""
        if self._requests.has_skipped and self._access_count < _MIN_ACCESSES * self._reading_count:
            yield create_warning(
                "few-disk-accesses",
                f"a sample of disk.latency_s is the mean of only {self._access_count / self._reading_count:.1f} "
                "simulated accesses, so its alarms can be late or false: raise pangu.request_budget",
            )
