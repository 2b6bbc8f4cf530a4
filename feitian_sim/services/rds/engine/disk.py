"""Disk handle for one incarnation of a database server; earlier incarnations are fenced from writing.

A deposed primary restarts from its disks, as after a crash. The old incarnation's in-flight I/O must end first.
"""

from collections.abc import Callable, Generator, Sequence
from typing import Any

from feitian_sim.hardware.disk.disk import SyncPoint
from feitian_sim.kernel import SimulatedError, Simulation, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.ecs.program import BlockDevice


class DiskClosed(SimulatedError):
    """Raised on I/O through a disk handle that was closed because the database server restarted."""


class Disk:
    """Wrapper around a block device that rejects I/O after :meth:`close`. ``on_sync`` is called around each flush."""

    def __init__(
        self, sim: Simulation, file: BlockDevice, on_sync: Callable[[SyncPoint], object] = lambda _: None
    ) -> None:
        self._on_sync = on_sync
        self._sim = sim
        self._file = file
        self._is_closed = False
        self._in_flight = 0
        self._quiet: CallEvent | None = None

    def read(self, offset: int, length: int) -> Generator[Any, Any, tuple[bytes, ...]]:
        """See :meth:`BlockDevice.read`."""
        values: tuple[bytes, ...] = yield from self._do(self._file.read(offset, length))
        return values

    def write(self, offset: int, length: int, values: Sequence[bytes]) -> Steps:
        """See :meth:`BlockDevice.write`."""
        yield from self._do(self._file.write(offset, length, values))

    def preload(self, offset: int, length: int) -> Steps:
        """See :meth:`BlockDevice.preload`."""
        yield from self._do(self._file.preload(offset, length))

    def flush(self) -> Steps:
        """See :meth:`BlockDevice.flush`."""
        self._on_sync("before-sync")
        yield from self._do(self._file.flush())
        self._on_sync("after-sync")

    def _do(self, steps: Steps) -> Steps:
        if self._is_closed:
            raise DiskClosed("the server has restarted")
        self._in_flight += 1
        try:
            return (yield from steps)
        finally:
            self._in_flight -= 1
            if self._quiet is not None and not self._in_flight:
                self._quiet.arrived(None)

    def close(self) -> Steps:
        """Reject all further operations, and wait until those in flight have ended."""
        self._is_closed = True
        if self._in_flight:
            self._quiet = CallEvent(self._sim)
            yield self._quiet
