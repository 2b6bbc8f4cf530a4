"""Journal: an append-only log on a disk, whose records survive a crash once they are synced.

An appended record is with the operating system at once: the death of the process that wrote it loses nothing. A crash
of the machine loses the tail that no finished sync covers, or leaves a random part of it when the disk tears writes.
The failure of the disk loses all. The head can be cut when something durable replaces it.

Each record carries a sequence number and a checksum, so its state on the medium is known: whole, torn (its checksum
fails) or missing (a gap in the numbers). Reading stops at the first that is not whole. The journal's header, which
every sync writes too, says how many records were durable. Damage below that number, to records that may have been
acknowledged, is thereby distinguished from a tail torn by a crash, of which none was (:attr:`Journal.is_damaged`).
"""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, Literal

from feitian_sim.kernel import Owner, Stream

if TYPE_CHECKING:
    from feitian_sim.hardware.disk.disk import Disk

#: State of a damaged record on the medium; a whole record has none.
Outcome = Literal["torn", "missing"]


class Journal:
    """A named append-only log on a disk; :meth:`Disk.journal` creates it and reopens it after a restart."""

    __slots__ = (
        "_disk",
        "_dropped_count",
        "_outcomes",
        "_records",
        "_spoiled",
        "cut_count",
        "durable_count",
        "generation",
        "is_in_nvram",
        "name",
    )

    def __init__(self, disk: Disk, name: str) -> None:
        self._disk = disk
        self.name = name
        self._records: list[object] = []
        # By sequence number, including records that were cut; of damaged records only.
        self._outcomes: dict[int, Outcome] = {}
        self._spoiled = False
        self._dropped_count = 0
        #: Records that survive a crash of the machine. Invariant: 0 <= durable_count <= count.
        self.durable_count = 0
        #: Records cut from the head so far.
        self.cut_count = 0
        #: Grows when sequence numbers are reused, so that an earlier sync says nothing about the new records.
        self.generation = 0
        #: Whether its appends and syncs take no time of the disk.
        self.is_in_nvram = False

    @property
    def count(self) -> int:
        """Records appended so far and not lost."""
        return len(self._records)

    def list_records(self) -> list[object]:
        """The records that can be read, in the order in which they were appended: up to the first damaged one."""
        return self._records[: self._readable_count] if self._outcomes else list(self._records)

    @property
    def is_damaged(self) -> bool:
        """Whether a record that had been durable, and may have been acknowledged, cannot be read."""
        return self._spoiled or self._readable_count < self.durable_count

    @property
    def has_failed(self) -> bool:
        """Whether a failed sync has lost unsynced records, so that the writing process must stop."""
        return any(number - self.cut_count >= self.durable_count for number in self._outcomes)

    def append(
        self, record: object, size_bytes: int, owner: Owner, callback: Callable[..., object] | None = None, *args: Any
    ) -> None:
        """Hand ``record`` to the operating system; ``callback(*args)`` when the disk's cache has it.

        Does nothing when the owner is dead, the disk has failed or the machine is down. Raises :class:`DiskRejected` when
        the disk rejects writes.
        """
        if not owner.alive or not self._disk.works:
            return
        self._disk.admit(size_bytes)
        self._records.append(record)
        if not self.is_in_nvram:
            self._disk.write(size_bytes, owner, callback, *args)
        elif callback is not None:
            owner.call_later(0, callback, *args)

    def write_through(
        self, record: object, size_bytes: int, owner: Owner, callback: Callable[..., object], *args: Any
    ) -> None:
        """Like :meth:`append`, but call back when the record is durable (:meth:`Disk.write_through`)."""
        if owner.alive and self._disk.works:
            self._disk.admit(size_bytes)
            self._records.append(record)
            self._disk.write_through(self, size_bytes, owner, self._on_synced, owner, callback, args)

    def sync(self, owner: Owner, callback: Callable[..., object], *args: Any) -> None:
        """Make everything appended before durable, then call ``callback(*args)``.

        If the disk cannot, the process of ``owner`` stops (:meth:`Disk.sync`).
        """
        if self._outcomes and self.has_failed:
            # Another process's sync has failed since. The system reports that to each process with the file open, at
            # its next sync.
            owner.call_later(0, self._disk.stop, owner, "sync")
        elif self.is_in_nvram:
            self._disk.sync_nvram(self, owner, self._on_synced, owner, callback, args)
        else:
            self._disk.sync(owner, self._on_synced, owner, callback, args)

    def _on_synced(self, owner: Owner, callback: Callable[..., object], args: tuple[Any, ...]) -> None:
        if self._outcomes and self.has_failed:
            # Another process's sync failed meanwhile and lost what this one should have made durable.
            self._disk.stop(owner, "sync")
        else:
            callback(*args)

    def preload(self, records: Iterable[object]) -> None:
        """Fill an empty journal with records that are durable from the start, as if written long ago."""
        assert not self._records, f"{self.name} has been written"
        self._records.extend(records)
        self.durable_count = len(self._records)

    def cut(self, count: int) -> None:
        """Remove the first ``count`` records, all of them durable."""
        assert 0 <= count <= self.durable_count, f"{count} of {self.durable_count} durable records of {self.name} cut"
        del self._records[:count]
        self.durable_count -= count
        self.cut_count += count
        if self._outcomes:
            self._outcomes = {number: outcome for number, outcome in self._outcomes.items() if number >= self.cut_count}

    def truncate(self) -> None:
        """Remove the first damaged record and all after it, so that records appended next can be read."""
        if self._outcomes:
            self._keep(self._readable_count)
            self.durable_count = min(self.durable_count, len(self._records))

    def take_dropped_count(self) -> int:
        """Return how many unsynced records crashes and :meth:`truncate` have removed since the last call."""
        count = self._dropped_count
        self._dropped_count = 0
        return count

    def restart(self) -> None:
        """Replace a damaged journal by an empty one; it counts as damaged until a new record is durable."""
        self.wipe()
        self._spoiled = True

    # For the disk

    @property
    def appended_count(self) -> int:
        """The number of records appended and not lost, including those since removed from the head."""
        return self.cut_count + len(self._records)

    @property
    def is_settled(self) -> bool:
        """Whether all records are durable and intact, so that a sync would change nothing."""
        return self.durable_count == len(self._records) and not self._spoiled and not self._outcomes

    def settle(self, count: int, generation: int) -> None:
        """Mark the first ``count`` records as durable after a sync, counting those removed from the head."""
        if generation != self.generation:
            return
        covered = min(count - self.cut_count, len(self._records))
        if self._outcomes:
            lost = [number - self.cut_count for number in self._outcomes]
            covered = min([covered, *(position for position in lost if position >= self.durable_count)])
        self.durable_count = max(self.durable_count, covered)
        if self.durable_count:
            self._spoiled = False

    def lose_unsynced(self, count: int, generation: int) -> None:
        """Mark the unsynced records among the first ``count`` as missing, after their sync has failed."""
        if generation == self.generation:
            for number in range(self.cut_count + self.durable_count, min(count, self.appended_count)):
                self._outcomes[number] = "missing"

    def lose(self, position: int) -> None:
        """Silently lose the durable record at ``position``, as if its write had never reached the medium."""
        assert 0 <= position < self.durable_count, f"record {position} of {self.name} is not durable"
        self._outcomes[self.cut_count + position] = "missing"

    def crash(self, tear: Stream | None = None) -> None:
        """Drop the unsynced tail after a machine crash; with ``tear``, a random part of the tail survives."""
        if tear is None:
            self._keep(self.durable_count)
            return
        self._tear(tear)
        readable = self._readable_count
        if readable > self.durable_count:
            # It is on the medium, so no later crash loses it.
            self.durable_count = readable

    def wipe(self) -> None:
        """Discard all records, because the disk failed or was wiped."""
        self._records.clear()
        self._outcomes.clear()
        self._spoiled = False
        self.durable_count = 0
        self.generation += 1

    def _tear(self, tear: Stream) -> None:
        first = self.cut_count + self.durable_count
        tail = len(self._records) - self.durable_count
        if not tail:
            return
        outcomes: list[Outcome | None]
        if tear.uniform() < 0.5:
            # Written in order: a prefix survives, and perhaps a part of the record that was being written.
            whole = tear.integer(tail + 1)
            torn = tear.integer(2) == 1
            outcomes = [None if number < whole else "missing" for number in range(tail)]
            if torn and whole < tail:
                outcomes[whole] = "torn"
        else:
            # The disk reorders its writes: any subset survives.
            options: tuple[Outcome | None, ...] = (None, "torn", "missing")
            outcomes = [options[tear.integer(3)] for _ in range(tail)]
        for number, outcome in enumerate(outcomes, first):
            if outcome is not None and number not in self._outcomes:
                self._outcomes[number] = outcome

    def _keep(self, count: int) -> None:
        if count < len(self._records):
            self._dropped_count += len(self._records) - max(count, self.durable_count)
            del self._records[count:]
            self.generation += 1
        if self._outcomes:
            self._outcomes = {
                number: outcome for number, outcome in self._outcomes.items() if number < self.cut_count + count
            }

    @property
    def _readable_count(self) -> int:
        return min(self._outcomes) - self.cut_count if self._outcomes else len(self._records)
