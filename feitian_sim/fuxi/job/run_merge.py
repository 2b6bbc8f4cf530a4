"""The disk traffic of an external merge sort: sorted runs are written to the machine's disks and read again."""

from collections.abc import Callable
from functools import partial

from feitian_sim.fuxi.job.external_sort import ExternalSort
from feitian_sim.fuxi.job.local_outputs import LocalOutputs
from feitian_sim.fuxi.worker.work import WorkContext
from feitian_sim.hardware.disk.disk import Disk


class RunMerge:
    """Simulates the disk writes and reads of one instance's sort spills, using up to one disk per sorted run.

    ``done(reason)`` is called once, with an empty string on success. The runs use no disk space, since they are deleted
    when the instance ends.
    """

    __slots__ = ("_context", "_done", "_left", "_outputs", "_sort")

    def __init__(
        self, context: WorkContext, outputs: LocalOutputs, sort: ExternalSort, done: Callable[[str], object]
    ) -> None:
        self._context = context
        self._outputs = outputs
        self._sort = sort
        self._done = done
        # Disks that still work on their share.
        self._left = 0

    def start(self, input_bytes: int) -> None:
        """Start sorting ``input_bytes`` of input."""
        spilled_bytes = self._sort.count_spilled_bytes(input_bytes)
        if not spilled_bytes:
            self._done("")
            return
        machine = self._context.machine
        count = max(1, min(len(machine.disks), self._sort.count_runs(input_bytes)))
        share = -(-spilled_bytes // count)
        disks = [disk for disk in (self._outputs.choose_disk(machine, share) for _ in range(count)) if disk is not None]
        if len(disks) < count:
            self._done("no disk of the machine has room for the sorted runs")
            return
        self._left = count
        for disk in disks:
            self._transfer(disk, share, disk.write_links, partial(self._read, disk, share))

    def _read(self, disk: Disk, size_bytes: int) -> None:
        then = partial(self._transfer, disk, size_bytes, disk.read_links, self._on_disk_done)
        disk.position(self._sort.count_reads(size_bytes) - 1, self._context.owner, then, self._on_disk_failed)

    def _transfer(self, disk: Disk, size_bytes: int, links: tuple[int, ...], then: Callable[[], object]) -> None:
        self._context.datacenter.network.transfer(
            disk.machine,
            disk.machine,
            size_bytes,
            disks_write=links,
            owner=self._context.owner,
            on_done=lambda _: then(),
            on_fail=lambda _flow, reason: self._on_disk_failed(reason),
        )

    def _on_disk_done(self) -> None:
        self._left -= 1
        if self._left == 0:
            self._done("")

    def _on_disk_failed(self, reason: str) -> None:
        if self._left > 0:
            self._left = -1
            self._done(f"a disk does not keep the sorted runs: {reason}")
