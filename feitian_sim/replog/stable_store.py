"""A member's durable storage: a journal of records with group commit, and snapshots.

Records written during a sync wait for the next sync, so the disk's speed determines the batch size. The journal is
compacted only at a durable record that supersedes all earlier records.

A torn tail after a crash is normal: no other member relied on those records. If a previously durable record cannot be
read, later promises may be lost as well. The journal and the snapshots are then erased, and the member is treated as
having lost its disk.
"""

from collections import deque
from collections.abc import Callable
from typing import Any

from feitian_sim.hardware import Disk, DiskRejected
from feitian_sim.hardware.disk.streaming import stream_file
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.paxos import Record, Snapshot
from feitian_sim.paxos.records import count_written_bytes


class StableStore:
    """A member's journal and snapshots, as accessed by one process from its start to its death.

    ``on_durable(count)`` is called when the first ``count`` records written by this process are durable.
    """

    __slots__ = (
        "_before",
        "_cuts",
        "_journal",
        "_on_durable",
        "_on_sync",
        "_owner",
        "_saving",
        "_sim",
        "_since_ns",
        "_snapshots",
        "_syncing",
        "disk",
        "durable",
        "snapshot",
        "was_damaged",
        "written",
    )

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        disk: Disk,
        name: str,
        on_durable: Callable[[int], object],
        on_sync: Callable[[int, int], object],
        *,
        nvram: bool = False,
    ) -> None:
        self._sim = sim
        self._owner = owner
        self.disk = disk
        self._journal = disk.journal(f"{name}.log")
        self._journal.is_in_nvram = nvram
        self._snapshots = disk.journal(f"{name}.snapshots")
        self._on_durable = on_durable
        self._on_sync = on_sync
        #: Number of records of this incarnation, and how many of them are durable.
        self.written = 0
        self.durable = 0
        #: The newest snapshot found by :meth:`read_durable_state`.
        self.snapshot: Snapshot | None = None
        #: Whether durable data could not be read, so that this member must not vote any more.
        self.was_damaged = self._journal.is_damaged or self._snapshots.is_damaged
        if self.was_damaged:
            self._journal.restart()
            self._snapshots.wipe()
        else:
            self._journal.truncate()
            self._snapshots.truncate()
        self._before = self._journal.appended_count
        self._syncing = False
        self._since_ns = 0
        self._cuts: list[int] = []
        # The snapshot that is being written, and those that wait for it, each with its callback.
        self._saving: deque[tuple[Snapshot, Callable[[Snapshot], object]]] = deque()

    @property
    def is_empty(self) -> bool:
        """Whether the disk holds nothing: it is new or was lost."""
        return not self._journal.count and not self._snapshots.count

    def preload(self, records: tuple[Record, ...]) -> None:
        """Write the initial journal records of a newly created member."""
        self._journal.preload(records)
        self._before = self._journal.appended_count

    def read_durable_state(self) -> tuple[list[Any], Snapshot | None]:
        """Return the records and the newest snapshot that are on the disk at a restart."""
        snapshots: list[Any] = self._snapshots.list_records()
        self.snapshot = max(snapshots, key=lambda snapshot: snapshot.index) if snapshots else None
        return self._journal.list_records(), self.snapshot

    def sync_kept(self, callback: Callable[..., object], *args: Any) -> None:
        """Sync the records found at a restart, then call ``callback(*args)``."""
        self._journal.sync(self._owner, callback, *args)

    def write(self, record: Record) -> None:
        """Append a record, which :meth:`sync` makes durable. If the disk rejects it, the process ends."""
        try:
            self._journal.append(record, count_written_bytes(record), self._owner)
        except DiskRejected:
            self.disk.stop(self._owner, "write")
        self.written += 1

    def sync(self) -> None:
        """Make everything written durable."""
        if self._syncing or self.durable == self.written:
            return
        self._syncing = True
        self._since_ns = self._sim.now
        self._journal.sync(self._owner, self._on_synced, self.written)

    def _on_synced(self, covered: int) -> None:
        fresh = covered - self.durable
        self.durable = covered
        self._syncing = False
        self.sync()
        while self._cuts and self._cuts[0] <= covered:
            self._cut(self._cuts.pop(0))
        self._on_sync(fresh, self._since_ns)
        self._on_durable(covered)

    def cut_before(self, record: int) -> None:
        """Once this process's record number ``record`` is durable, drop all earlier journal records."""
        if record <= self.durable:
            self._cut(record)
        else:
            self._cuts.append(record)

    def _cut(self, record: int) -> None:
        count = self._before + record - 1 - self._journal.cut_count
        if 0 < count <= self._journal.durable_count:
            self._journal.cut(count)

    def save(self, snapshot: Snapshot, on_saved: Callable[[Snapshot], object]) -> None:
        """Write and sync a snapshot, then drop older ones. The journal shares the disk meanwhile.

        Snapshots are written one after the other, so that a large one cannot replace a newer, smaller one.
        """
        self._saving.append((snapshot, on_saved))
        if len(self._saving) == 1:
            self._write_snapshot()

    def _write_snapshot(self) -> None:
        snapshot, _ = self._saving[0]
        stream_file(self.disk, "write", snapshot.size_bytes, self._owner, self._sync_snapshot)

    def _sync_snapshot(self) -> None:
        snapshot, on_saved = self._saving.popleft()
        try:
            self.disk.admit(snapshot.size_bytes)
            # Like the renaming of a temporary file: a restart finds only complete snapshots.
            self._snapshots.append(snapshot, 0, self._owner)
        except DiskRejected:
            self.disk.stop(self._owner, "write")
            return
        self._snapshots.sync(self._owner, self._on_snapshot_saved, snapshot, on_saved)
        if self._saving:
            self._write_snapshot()

    def _on_snapshot_saved(self, snapshot: Snapshot, on_saved: Callable[[Snapshot], object]) -> None:
        kept: list[Any] = self._snapshots.list_records()
        if snapshot in kept:
            self._snapshots.cut(kept.index(snapshot))
        on_saved(snapshot)
