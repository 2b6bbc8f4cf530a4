"""Initial rows: the rows that tables contain at the start, computed on demand and located in Pangu's dataset.

They take no memory, and reading them causes a disk read. Their files are laid out like sorted files: consecutive blocks
with a fixed number of rows, and an index that can be computed. A compaction rewrites them as ordinary sorted files.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from itertools import pairwise
from typing import Protocol

from feitian_sim.kernel import ScenarioError, record
from feitian_sim.runtime.warm_cache import interleave
from feitian_sim.services.ots.keys import Key, encode_key, encode_table_prefix
from feitian_sim.services.ots.partition.entries import WHOLE, Entry
from feitian_sim.services.ots.partition.sorted_file import FileMeta
from feitian_sim.services.ots.rows import Row, compute_row_bytes

#: Rows from which the mean size of the rows of a computed table is estimated.
_SAMPLED_ROWS = 256
#: Blocks in each file of a computed table: 64 MiB with the default block size.
_BLOCKS_PER_FILE = 1024
#: Reads that are sampled for each cached block. Under YCSB's skew, about every third finds a new block.
_READS_PER_BLOCK = 4


class InitialTable(Protocol):
    """Initial rows of one table, numbered in the order of their keys."""

    @property
    def count(self) -> int:
        """The number of rows."""
        ...

    @property
    def row_bytes(self) -> int:
        """The mean size of a row with its key, in bytes."""
        ...

    def key(self, number: int) -> bytes:
        """The key of a row. Keys ascend."""
        ...

    def count_rows_before(self, key: bytes) -> int:
        """Return the number of rows whose key sorts before ``key``."""
        ...

    def build_row(self, number: int) -> Row:
        """Return the cells of a row. The result is deterministic."""
        ...


class ComputedTable:
    """An :class:`InitialTable` whose keys and cells are computed by functions.

    ``count`` must be at least 1, and the keys must ascend.
    """

    def __init__(self, name: str, count: int, key: Callable[[int], Key], row: Callable[[int], Row]) -> None:
        self._prefix = encode_table_prefix(name)
        self._key = key
        self._row = row
        self.count = count
        sample = range(0, count, -(-count // _SAMPLED_ROWS))
        self.row_bytes = sum([compute_row_bytes(self.key(number), row(number)) for number in sample]) // len(sample)

    def key(self, number: int) -> bytes:
        """See :class:`InitialTable`."""
        return encode_key(self._prefix, self._key(number))

    def count_rows_before(self, key: bytes) -> int:
        """See :class:`InitialTable`."""
        return bisect_left(range(self.count), key, key=self.key)

    def build_row(self, number: int) -> Row:
        """See :class:`InitialTable`."""
        return self._row(number)

    def compute_file_sizes_bytes(self, block_bytes: int, bounds: Sequence[bytes]) -> list[int]:
        """Return the file sizes needed to store these rows, if partitions start at the ascending keys ``bounds``."""
        counts: list[int] = []
        for start, end in pairwise([0, *map(self.count_rows_before, bounds), self.count]):
            blocks = -(-(end - start) // _count_rows_in_block(block_bytes, self.row_bytes))
            counts += [min(_BLOCKS_PER_FILE, blocks - first) for first in range(0, blocks, _BLOCKS_PER_FILE)]
        return [count * max(block_bytes, self.row_bytes) for count in counts]


@record
class InitialFile:
    """A preloaded Pangu file that holds a table's rows ``first`` to ``end`` (exclusive)."""

    path: str
    table: int
    first: int
    end: int
    #: Whether others use the file too: other partitions, or the loads and jobs that read Pangu's dataset.
    is_shared: bool = False


class InitialRows:
    """Initial rows of all tables, and the files that hold them.

    ``bounds`` lists the start keys of the initial partitions, beginning with the empty key. ``files`` lists the dataset
    files as (path, size in bytes); each partition starts a new file. Those that start at one of the ``splits`` instead
    continue in their predecessor's file, as after a split. Raises :class:`ScenarioError` if there are too few files.
    ``own_paths`` are those of the ``files`` that exist only for these rows. All others must stay where they are.
    """

    def __init__(
        self,
        tables: Sequence[InitialTable] = (),
        bounds: Sequence[bytes] = (b"",),
        files: Iterable[tuple[str, int]] = (),
        block_bytes: int = 64 << 10,
        splits: Collection[bytes] = (),
        own_paths: Collection[str] = (),
    ) -> None:
        self._tables = tuple(tables)
        self._block_bytes = block_bytes
        self._files: Mapping[bytes, list[InitialFile]] = {low: [] for low in bounds}
        # By table: the rows that its loads would read, and a sample of them as sorted (row, age).
        self._expected: dict[int, list[Iterable[int]]] = {}
        self._samples: dict[int, list[tuple[int, int]]] = {}
        # By table and first row: the block of its file at which a partition's rows start.
        self._first_blocks: dict[tuple[int, int], int] = {}
        free = iter(files)
        for number, table in enumerate(self._tables):
            starts = [table.count_rows_before(low) for low in bounds]
            cuts = [start for low, start in zip(bounds, starts, strict=True) if low not in splits]
            for first, end in pairwise([*cuts, table.count]):
                while first < end:
                    path, size_bytes = next(free, ("", 0))
                    if not path:
                        missing = sum(each.count * each.row_bytes for each in self._tables)
                        raise ScenarioError(
                            f"the tables have {missing} bytes of initial rows, and pangu.dataset has too few "
                            "files for them: give it a larger 'bytes'"
                        )
                    until = min(end, first + count_rows_in_file(size_bytes, block_bytes, table.row_bytes))
                    if until > first:
                        file = InitialFile(path, number, first, until, is_shared=path not in own_paths)
                        self._assign(file, bounds, starts)
                    first = until

    def _assign(self, file: InitialFile, bounds: Sequence[bytes], starts: Sequence[int]) -> None:
        """Give each partition its rows of a file. ``starts``: the number of the first row at each of the ``bounds``."""
        inner = starts[bisect_right(starts, file.first) : bisect_left(starts, file.end)]
        is_shared = file.is_shared or bool(inner)
        for first, end in pairwise([file.first, *inner, file.end]):
            low = bounds[bisect_right(starts, first) - 1]
            self._files[low].append(InitialFile(file.path, file.table, first, end, is_shared=is_shared))
            self._first_blocks[file.table, first] = (first - file.first) // self.count_rows_per_block(file.table)

    def expect_reads(self, table: InitialTable, keys: Iterable[bytes]) -> None:
        """Register an endless sample of the keys that a load reads, from which caches are warmed."""
        self._expected.setdefault(self._tables.index(table), []).append(map(table.count_rows_before, keys))

    def sample_blocks(self, file: FileMeta, cached_share: float) -> list[tuple[int, int]]:
        """Return past reads of a file as (age, block); about enough to fill caches with this share of its table."""
        per_block = self.count_rows_per_block(file.table)
        if file.table not in self._samples:
            limit = round(_READS_PER_BLOCK * cached_share * self._tables[file.table].count / per_block)
            rows = interleave(self._expected.get(file.table, ()), limit)
            self._samples[file.table] = sorted((row, age) for age, row in enumerate(rows))
        sample = self._samples[file.table]
        first, end = (bisect_left(sample, (row, 0)) for row in (file.first_row, file.first_row + file.rows))
        return [(age, (row - file.first_row) // per_block) for row, age in sample[first:end]]

    def count_rows_per_block(self, table: int) -> int:
        """How many rows of a table are in a block."""
        return _count_rows_in_block(self._block_bytes, self._tables[table].row_bytes)

    def list_files(self, low: bytes) -> Sequence[InitialFile]:
        """The files of the partition that starts at ``low``, if it is an initial partition."""
        return sorted(self._files.get(low, ()), key=lambda file: self._tables[file.table].key(file.first))

    def build_file_meta(self, file: InitialFile, name: str) -> FileMeta:
        """Build the sorted-file metadata for a preloaded file; ``name`` is its name in the partition's folder."""
        table, rows = self._tables[file.table], file.end - file.first
        size_bytes = -(-rows // self.count_rows_per_block(file.table)) * max(self._block_bytes, table.row_bytes)
        low, high = table.key(file.first), table.key(file.end - 1) + b"\0"
        return FileMeta(name, 0, 0, low, high, size_bytes, size_bytes, 0, rows, 0, file.table, file.first)

    def index(self, meta: FileMeta) -> InitialIndex:
        """The index of a file of initial rows."""
        table, per_block = self._tables[meta.table], self.count_rows_per_block(meta.table)
        return InitialIndex(
            table,
            first=meta.first_row,
            rows=meta.rows,
            per_block=per_block,
            block_bytes=max(self._block_bytes, table.row_bytes),
            first_block=self._first_blocks[meta.table, meta.first_row],
        )


class InitialIndex:
    """Index of a file with initial rows."""

    __slots__ = ("_block_bytes", "_first_block", "_found", "_per_block", "_rows", "_table")

    def __init__(
        self, table: InitialTable, first: int, rows: int, per_block: int, block_bytes: int, first_block: int
    ) -> None:
        self._first_block = first_block
        self._table = table
        self._rows = range(first, first + rows)
        self._per_block = per_block
        self._block_bytes = block_bytes
        # The last key searched, its position, and whether it exists: one lookup queries it several times.
        self._found = (b"", 0, False)

    @property
    def count(self) -> int:
        """The number of blocks."""
        return -(-len(self._rows) // self._per_block)

    def block_with(self, key: bytes, _: int) -> int | None:
        """The block that has the key; None if the file does not have it."""
        found = self.find(key)
        return found[1] // self._per_block if found[2] else None

    def block_of(self, key: bytes) -> int:
        """Return the number of the only block that could contain the key."""
        _, place, is_here = self.find(key)
        return place // self._per_block if is_here else max(0, place - 1) // self._per_block

    def get_first_key(self, block: int) -> bytes:
        """The first key of a block."""
        return self._table.key(self._rows[block * self._per_block])

    def place(self, block: int) -> int:
        """The file offset of a block; for ``block == count``, the end of the last block."""
        return (self._first_block + block) * self._block_bytes

    def block(self, number: int) -> InitialBlock:
        """Return the block with this number. The caller has already read its bytes."""
        return InitialBlock(self, number * self._per_block, min((number + 1) * self._per_block, len(self._rows)))

    def find(self, key: bytes) -> tuple[bytes, int, bool]:
        """Return ``(key, number of rows before it in the file, whether the file contains it)``."""
        if self._found[0] != key:
            rows, table = self._rows, self._table
            place = min(max(0, table.count_rows_before(key) - rows.start), len(rows))
            self._found = (key, place, place < len(rows) and table.key(rows[place]) == key)
        return self._found

    def build_keyed_entry(self, place: int) -> tuple[bytes, Entry]:
        """The key and the entry of one of the file's rows."""
        return self._table.key(self._rows[place]), self.build_entry(place)

    def build_entry(self, place: int) -> Entry:
        """The entry of one of the file's rows."""
        return Entry(WHOLE, self._table.build_row(self._rows[place]))


class InitialBlock:
    """Block of initial rows. A row is computed when it is first needed."""

    __slots__ = ("_end", "_first", "_found", "_index")

    def __init__(self, index: InitialIndex, first: int, end: int) -> None:
        self._index = index
        self._first = first
        self._end = end
        # Cache of computed entries, by key: some are read often.
        self._found: dict[bytes, Entry] = {}

    def get(self, key: bytes) -> Entry | None:
        """Return the entry stored for ``key``, or None if this block does not contain it."""
        entry = self._found.get(key)
        if entry is None:
            _, place, is_here = self._index.find(key)
            if is_here and self._first <= place < self._end:
                entry = self._found[key] = self._index.build_entry(place)
        return entry

    def list_rows(self, low: bytes, high: bytes) -> Iterable[tuple[bytes, Entry]]:
        """Return the (key, entry) pairs from ``low`` to ``high`` (exclusive), in key order."""
        index = self._index
        first, end = max(self._first, index.find(low)[1]), min(self._end, index.find(high)[1])
        return [index.build_keyed_entry(place) for place in range(first, end)]


def count_rows_in_file(size_bytes: int, block_bytes: int, row_bytes: int) -> int:
    """Return how many initial rows fit in a dataset file. Rows never span blocks; an oversized row is one block."""
    return size_bytes // max(block_bytes, row_bytes) * _count_rows_in_block(block_bytes, row_bytes)


def _count_rows_in_block(block_bytes: int, row_bytes: int) -> int:
    return max(1, block_bytes // row_bytes)
