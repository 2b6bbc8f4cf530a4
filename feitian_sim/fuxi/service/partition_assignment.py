"""The assignment of partitions to workers: the ServiceMaster's intended state, and the durable table in Nuwa.

Owners, tokens, splits and merges are sent to workers only when they are durable: a successor that reads the table must
know of every worker that may have a partition. A partition is changed only if its row in the durable table is up to date.

A partition that was split or merged leaves its files to its successors, which name it as a *parent* until they do not
need them any more. Then no row names it, and its folder is deleted.
"""

from collections.abc import Iterable
from dataclasses import replace

from feitian_sim.fuxi.service.messages import Row
from feitian_sim.fuxi.service.table import NO_WORKER, Partition, Table


class PartitionAssignment:
    """The partition-to-worker assignment of one service, for one incarnation (``attempt``) of its master."""

    def __init__(self, table: Table, attempt: int) -> None:
        self.attempt = attempt
        self.rows: dict[int, Partition] = {}
        self.durable: dict[int, Partition] = {partition.number: partition for partition in table.partitions}
        self._last = table.last
        self._token = table.token
        self._number = table.number
        self._saving: dict[int, Partition] | None = None
        # The partitions of each worker.
        self._of: dict[int, dict[int, None]] = {}
        self.dirty = False
        #: Bytes of the last table that was written.
        self.size_bytes = 0
        #: Partitions that their owner is to release, and the workers that are to get them.
        self.leaving: dict[int, int] = {}
        #: Partitions without an owner.
        self.free: dict[int, None] = {
            free_partition.number: None for free_partition in table.partitions if free_partition.worker == NO_WORKER
        }
        for row in table.partitions:
            self._put(row)

    def _put(self, row: Partition) -> None:
        self._remove(row.number)
        self.rows[row.number] = row
        self._of.setdefault(row.worker, {})[row.number] = None

    def _remove(self, number: int) -> None:
        row = self.rows.pop(number, None)
        if row is not None:
            mine = self._of[row.worker]
            del mine[number]
            if not mine:
                del self._of[row.worker]

    def is_settled(self, number: int) -> bool:
        """Whether a partition's current assignment is saved in the table and no move is in progress."""
        row = self.rows.get(number)
        return row is not None and row == self.durable.get(number) and number not in self.leaving

    def list_owners(self) -> Iterable[int]:
        """The workers that have partitions."""
        return [worker for worker in self._of if worker != NO_WORKER]

    def list_partitions(self, worker: int) -> list[Partition]:
        """The partitions of a worker."""
        return [self.rows[number] for number in self._of.get(worker, ())]

    def count_by_worker(self) -> dict[int, int]:
        """The number of partitions that each worker has or is about to get."""
        counts = {worker: len(numbers) for worker, numbers in self._of.items()}
        for number, worker in self.leaving.items():
            counts[self.rows[number].worker] -= 1
            counts[worker] = counts.get(worker, 0) + 1
        return counts

    def _allocate_token(self) -> int:
        self._token += 1
        return self._token

    def give(self, number: int, worker: int, machine: str) -> Partition:
        """Assign a partition to a worker under a new token. The former owner must have released it."""
        self.leaving.pop(number, None)
        self.free.pop(number, None)
        row = replace(self.rows[number], worker=worker, machine=machine, token=self._allocate_token())
        self._put(row)
        self.dirty = True
        return row

    def release(self, number: int) -> None:
        """Mark a partition as unowned after its former owner has released it."""
        self.leaving.pop(number, None)
        self._put(replace(self.rows[number], worker=NO_WORKER, machine=""))
        self.free[number] = None
        self.dirty = True

    def split(self, number: int, middle: bytes) -> tuple[Partition, Partition]:
        """Split a partition in two; both stay with its owner, under new tokens."""
        row = self._remove_parent(number)
        assert row.low < middle, f"{middle!r} does not split {row}"
        assert middle < row.high or not row.high, f"{middle!r} does not split {row}"
        return self._add_child(row, row.low, middle, (number,)), self._add_child(row, middle, row.high, (number,))

    def merge(self, first: int, second: int) -> Partition:
        """Merge two adjacent partitions of the same owner, which keeps the result under a new token."""
        low, high = self._remove_parent(first), self._remove_parent(second)
        assert low.high == high.low, f"{low} and {high} are no neighbours"
        assert low.worker == high.worker, f"{low} and {high} have two owners"
        return self._add_child(low, low.low, high.high, (first, second))

    def _remove_parent(self, number: int) -> Partition:
        row = self.rows[number]
        assert self.is_settled(number), f"{row} is not settled"
        assert not row.parents, f"{row} still has parents"
        self._remove(number)
        return row

    def _add_child(self, row: Partition, low: bytes, high: bytes, parents: tuple[int, ...]) -> Partition:
        self._last += 1
        child = Partition(self._last, low, high, row.worker, row.machine, self._allocate_token(), parents)
        self._put(child)
        self.dirty = True
        return child

    def clear_parents(self, number: int) -> None:
        """Clear a partition's parents, because it no longer needs their files."""
        self._put(replace(self.rows[number], parents=()))
        self.dirty = True

    def is_named(self, number: int) -> bool:
        """Whether the table lists a partition, directly or as a parent, so that its files are still needed."""
        if number in self.rows or number in self.durable:
            return True
        return any(number in row.parents for rows in (self.rows, self.durable) for row in rows.values())

    def list_rows_to_hold(self, worker: int) -> tuple[Row, ...]:
        """The partitions that a worker is to hold: its rows in the durable table, without those that are to move away.

        A partition that is being split or merged stays with its owner until the durable table has its successors.
        """
        return tuple(
            [
                Row(row.number, row.low, row.high, row.token, row.parents)
                for row in self.durable.values()
                if row.worker == worker and row.number not in self.leaving and self._is_still_of(row)
            ]
        )

    def _is_still_of(self, row: Partition) -> bool:
        """Whether the owner in a row of the durable table is still the current owner."""
        now = self.rows.get(row.number)
        if now is not None:
            return (now.worker, now.token) == (row.worker, row.token)
        return all(child.worker == row.worker for child in self.rows.values() if row.number in child.parents)

    def start_save(self) -> Table:
        """Start a save and return the snapshot of the table to write."""
        assert self._saving is None, "one write at a time"
        self.dirty = False
        self._saving = dict(self.rows)
        self._number += 1
        rows = tuple(sorted(self.rows.values(), key=lambda row: row.low))
        table = Table(self.attempt, self._number, self._last, self._token, rows)
        self.size_bytes = table.size_bytes
        return table

    def on_table_saved(self) -> tuple[dict[int, None], list[int]]:
        """Record that the table write has completed.

        Returns the workers whose partitions have changed, and the partitions whose files are no longer needed.
        """
        assert self._saving is not None, "nothing was being written"
        before, self.durable, self._saving = self.durable, self._saving, None
        changed: dict[int, None] = {}
        left: dict[int, None] = {}
        for rows, others in ((self.durable, before), (before, self.durable)):
            for number, row in rows.items():
                other = others.get(number)
                if row is other:
                    continue
                if other is None or (row.worker, row.token) != (other.worker, other.token):
                    changed[row.worker] = None
                if rows is before:
                    left |= dict.fromkeys(row.parents if other is not None else (number, *row.parents))
        changed.pop(NO_WORKER, None)
        return changed, [number for number in left if not self.is_named(number)]
