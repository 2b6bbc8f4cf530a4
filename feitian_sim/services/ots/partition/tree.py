"""Log-structured merge tree of a partition: the merged view of its memtables and sorted files.

A lookup or a scan is one atomic step. If it needs blocks that are not in memory, it returns the list of missing blocks.
The caller reads them and retries on the partition's state at that time. Each answer is therefore a snapshot, and nothing
is locked or retained for readers.
"""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from itertools import groupby
from operator import attrgetter

from feitian_sim.services.ots.partition.blocks import BlockReader, Blocks, Missing
from feitian_sim.services.ots.partition.bloom_filter import hash_key
from feitian_sim.services.ots.partition.entries import CHANGE, Entry, extract_row, merge_entries
from feitian_sim.services.ots.partition.memtable import Memtable
from feitian_sim.services.ots.partition.sorted_file import FileMeta
from feitian_sim.services.ots.rows import Row

#: Maximum read-ahead of a scan in one file, in bytes.
_AHEAD_BYTES = 1 << 20


class Run:
    """A sorted run: files with disjoint key ranges, in key order."""

    __slots__ = ("files", "lows")

    def __init__(self, files: Iterable[FileMeta]) -> None:
        self.files = sorted(files, key=lambda file: file.low)
        self.lows = [file.low for file in self.files]

    def locate_file(self, key: bytes) -> int:
        """Return the index of the first file that ends after ``key``, or the file count if there is none."""
        place = max(0, bisect_right(self.lows, key) - 1)
        return place if not self.files or key < self.files[place].high else place + 1


class Tree:
    """Merge tree: the memtables and sorted files of one partition. ``memtable`` takes the writes; ``frozen`` is being
    written to a file."""

    def __init__(self, blocks: BlockReader, files: Sequence[FileMeta]) -> None:
        self._blocks = blocks
        self.memtable = Memtable()
        self.frozen: Memtable | None = None
        self.files: tuple[FileMeta, ...] = ()
        self._runs: list[Run] = []
        #: The number of runs in level 0.
        self.newest_runs = 0
        #: Rows of all files, deletions among them, and their bytes.
        self.files_rows = self.files_bytes = 0
        self.set_files(files)

    def set_files(self, files: Iterable[FileMeta]) -> None:
        """Replace the set of sorted files."""
        self.files = tuple(sorted(files, key=attrgetter("age")))
        self._runs = [Run(run) for _, run in groupby(self.files, key=attrgetter("age"))]
        self.newest_runs = sum([not run.files[0].level for run in self._runs])
        self.files_rows = sum([file.rows for file in self.files])
        self.files_bytes = sum([file.size_bytes for file in self.files])

    @property
    def size_bytes(self) -> int:
        """Bytes of all entries."""
        frozen_bytes = self.frozen.size_bytes if self.frozen is not None else 0
        return self.files_bytes + self.memtable.size_bytes + frozen_bytes

    @property
    def memtables_written_bytes(self) -> int:
        """Bytes of all writes to both memtables."""
        frozen_bytes = self.frozen.written_bytes if self.frozen is not None else 0
        return self.memtable.written_bytes + frozen_bytes

    def find(self, key: bytes, held: Blocks) -> Entry | Missing | None:
        """Return the fully merged entry for a key, None if the key is absent, or the block that must be read first.

        ``held`` contains the blocks already read for this request.
        """
        found = self.memtable.get(key)
        if found is not None and found.kind != CHANGE:
            return found
        if self.frozen is not None:
            entry = self.frozen.get(key)
            if entry is not None:
                found = entry if found is None else merge_entries(found, entry)
                if found.kind != CHANGE:
                    return found
        hashed, indexes = hash_key(key), self._blocks.indexes
        for run in self._runs:
            place = bisect_right(run.lows, key) - 1
            if place < 0 or key >= run.files[place].high:
                continue
            file = run.files[place]
            index = indexes.get(file.name)
            if index is None:
                return Missing(file)
            number = index.block_with(key, hashed)
            if number is None:
                continue
            block = self._blocks.block(file, number, held)
            if block is None:
                return Missing(file, number, 1)
            entry = block.get(key)
            if entry is not None:
                found = entry if found is None else merge_entries(found, entry)
                if found.kind != CHANGE:
                    return found
        return found

    def scan(
        self, low: bytes, high: bytes, limit: int, limit_bytes: int, columns: Sequence[str], held: Blocks
    ) -> tuple[list[tuple[bytes, Row]], bytes] | list[Missing]:
        """Return the rows from ``low`` to ``high`` and the key to resume at, or the blocks that must be read first.

        ``high`` is exclusive; empty means no limit. The resume key is empty if the scan is complete. Each step merges all
        files up to the nearest block boundary in any of them.
        """
        rows: list[tuple[bytes, Row]] = []
        while True:
            parts, edge, missing = self._collect_entries(low, high, limit, limit_bytes, held)
            if missing:
                return missing
            entries: dict[bytes, Entry] = {}
            for part in parts:
                for key, older in part:
                    newer = entries.get(key)
                    entries[key] = older if newer is None else merge_entries(newer, older)
            for key in sorted(entries):
                row = extract_row(entries[key], columns)
                if row is None:
                    continue
                rows.append((key, row))
                limit -= 1
                limit_bytes -= len(key) + entries[key].size_bytes
                if limit <= 0 or limit_bytes <= 0:
                    return rows, key + b"\0"
            if edge == high:
                return rows, b""
            low = edge

    def _collect_entries(
        self, low: bytes, high: bytes, limit: int, ahead_bytes: int, held: Blocks
    ) -> tuple[list[Iterable[tuple[bytes, Entry]]], bytes, list[Missing]]:
        """Collect the next scan step's entries from each memtable and sorted run, newest source first."""
        found, edge, missing = [], high, []
        for run in self._runs:
            place = run.locate_file(low)
            if place == len(run.files) or (high and run.files[place].low >= high):
                continue
            file = run.files[place]
            index = self._blocks.index(file)
            number = index.block_of(max(low, file.low)) if index is not None else 0
            block = self._blocks.block(file, number, held) if index is not None else None
            if index is None or block is None:
                missing += self._plan_read_ahead(run.files[place:], low, high, limit, ahead_bytes)
                continue
            end = index.get_first_key(number + 1) if number + 1 < index.count else file.high
            end = min(end, file.high)
            edge = min(edge, end) if edge else end
            found.append((block, file))
        if missing:
            return [], edge, missing
        memtables = [self.memtable] if self.frozen is None else [self.memtable, self.frozen]
        for memtable in memtables:
            end = memtable.find_key_after(low, limit)
            edge = min(edge, end) if edge and end else edge or end
        parts: list[Iterable[tuple[bytes, Entry]]] = [memtable.list_rows(low, edge) for memtable in memtables]
        parts += [block.list_rows(max(low, file.low), edge) for block, file in found]
        return parts, edge, missing

    def _plan_read_ahead(
        self, files: Sequence[FileMeta], low: bytes, high: bytes, limit: int, limit_bytes: int
    ) -> list[Missing]:
        """Return the blocks to read ahead in one sorted run for a scan that starts at ``low``."""
        missing: list[Missing] = []
        left_bytes = min(limit_bytes, _AHEAD_BYTES, limit * (files[0].blocks_bytes // files[0].rows + 1))
        for file in files:
            if left_bytes <= 0 or (high and file.low >= high):
                break
            index = self._blocks.index(file)
            if index is None:
                missing.append(Missing(file))
                left_bytes -= file.size_bytes
                continue
            number = index.block_of(max(low, file.low))
            last = index.block_of(min(high, file.high) if high else file.high)
            size = index.place(number + 1) - index.place(number)
            missing.append(Missing(file, number, min(last - number + 1, max(1, left_bytes // size))))
            left_bytes -= missing[-1].count * size
        return missing
