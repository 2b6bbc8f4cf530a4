"""Group commit: small writes that wait for one disk share a sync.

While a sync runs, the writes that arrive are collected. They become durable together, by the next sync. So a disk that
syncs a hundred times a second can acknowledge thousands of small writes a second (DeWitt et al., "Implementation
techniques for main memory database systems", SIGMOD 1984).
"""

from collections.abc import Callable
from typing import Any

from feitian_sim.hardware import Disk
from feitian_sim.hardware.service_queue import Job
from feitian_sim.kernel import Owner

_Calls = list[tuple[Callable[..., object], tuple[Any, ...]]]


class GroupCommit:
    """Batches one process's writes to each disk so that they share a sync."""

    __slots__ = ("_groups", "_owner")

    def __init__(self, owner: Owner) -> None:
        self._owner = owner
        # By disk: the last sync with its callbacks. Until it starts, a write can still join it.
        self._groups: dict[Disk, tuple[Job, _Calls]] = {}

    def write(self, disk: Disk, size_bytes: int, callback: Callable[..., object], *args: Any) -> None:
        """Write to a healthy disk and call ``callback(*args)`` when the data is durable.

        With 0 bytes, the callback runs when all earlier writes to the disk are durable. If the sync fails, the process
        stops; if the disk fails, the callback is never called (:meth:`on_disk_lost`).
        """
        if size_bytes:
            if disk.unsynced_bytes + size_bytes > disk.config.cache:
                # The disk does not accept it at once: the sync that waits now would come before it.
                self._groups.pop(disk, None)
            disk.write(size_bytes, self._owner)
        group = self._groups.get(disk)
        if group is not None and not group[0].has_started:
            group[1].append((callback, args))
            return
        calls = [(callback, args)]
        job = disk.sync(self._owner, self._on_synced, calls)
        if job is not None:
            self._groups[disk] = job, calls

    def on_disk_lost(self, disk: Disk) -> None:
        """Forget the pending sync of a failed disk, since it will never complete."""
        self._groups.pop(disk, None)

    def _on_synced(self, calls: _Calls) -> None:
        for callback, args in calls:
            if self._owner.alive:
                callback(*args)
