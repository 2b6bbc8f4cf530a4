"""Reader of sorted files: blocks go through a cache, and the indexes stay in memory.

On a cache miss the block is read from Pangu, and its rows come from the data that the replica returned. Concurrent
requests for the same block share one read.
"""

from collections import OrderedDict
from collections.abc import Callable, Generator, Iterable, Sequence
from typing import Any

from feitian_sim.fuxi.service.program import PartitionContext
from feitian_sim.kernel import record
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.runtime.warm_cache import WarmItems
from feitian_sim.services.ots.partition.initial_rows import InitialIndex, InitialRows
from feitian_sim.services.ots.partition.sorted_file import (
    Block,
    FileIndex,
    FileMeta,
    WrittenBlock,
    WrittenIndex,
    estimate_index_bytes,
)

#: Blocks by file and number.
Blocks = dict[tuple[str, int], Block]


@record
class Missing:
    """Range of ``count`` blocks from ``first`` that a request needs but that are not in memory.

    A ``count`` of 0 means that the file's index is missing.
    """

    file: FileMeta
    first: int = 0
    count: int = 0


class _Fetch:
    """Tracks the block reads that one request is waiting for; ``left`` is the number still in flight."""

    __slots__ = ("_done", "_held", "_is_read", "_left")

    def __init__(self, left: int, held: Blocks, done: Callable[[bool], object]) -> None:
        self._left = left
        self._held = held
        self._done = done
        self._is_read = True

    def on_loaded(self, found: Blocks | None) -> None:
        """Handle a finished block read. ``found`` is None if the read failed."""
        self._left -= 1
        if found is None:
            self._is_read = False
        else:
            self._held.update(found)
        if not self._left:
            self._done(self._is_read)


class BlockReader:
    """Reader of the sorted files of one partition."""

    def __init__(
        self, context: PartitionContext, initial: InitialRows, cache_bytes: int, block_ns: int, bloom_bits: int
    ) -> None:
        self._context = context
        self._pangu = context.pangu("online")
        self._folder = context.folder
        self._initial = initial
        self._cache_bytes = cache_bytes
        self._bloom_bits = bloom_bits
        # CPU time of the worker per block read.
        self._block_ns = block_ns
        self._cached: OrderedDict[tuple[str, int], tuple[Block, int]] = OrderedDict()
        self._used_bytes = 0
        # Initial blocks that are cached but not used yet: their size, and the number of each file's first block.
        self._warm, self._warm_block_bytes = WarmItems(), 0
        self._first_blocks: dict[str, int] = {}
        #: Indexes in memory, by file name.
        self.indexes: dict[str, FileIndex] = {}
        # Reads in flight, by file, first block and count, each with the requests that wait for it.
        self._loading: dict[tuple[str, int, int], list[_Fetch]] = {}
        #: Block cache hits and misses. Each block counts once per request.
        self.hits = self.misses = 0

    # In memory

    def warm_up(self, files: Sequence[FileMeta]) -> None:
        """Fill the cache with blocks of these files of initial rows, as in its steady state. It takes no time."""
        count, recent = 0, list[tuple[int, int]]()
        for file in files:
            index = self._initial.index(file)
            self._first_blocks[file.name] = count
            self._warm_block_bytes = max(self._warm_block_bytes, index.place(1) - index.place(0))
            count += index.count
        capacity = self._cache_bytes // max(1, self._warm_block_bytes)
        for file in files if capacity < count else ():
            sample = self._initial.sample_blocks(file, capacity / count)
            recent += [(age, self._first_blocks[file.name] + block) for age, block in sample]
        self._warm = WarmItems(count, capacity, (block for _, block in sorted(recent)))

    def index(self, file: FileMeta) -> FileIndex | None:
        """The index of a file, if it is in memory."""
        return self.indexes.get(file.name)

    def keep_index(self, name: str, index: FileIndex) -> None:
        """Cache the index of a newly written sorted file, or of a preloaded one at the start."""
        self.indexes[name] = index

    def forget(self, name: str) -> None:
        """Forget a file that is no longer needed; its blocks age out of the LRU cache."""
        self.indexes.pop(name, None)

    def block(self, file: FileMeta, number: int, held: Blocks) -> Block | None:
        """Return a block from the request's own blocks (``held``), or pin it there from the cache; else None."""
        place = (file.name, number)
        block = held.get(place)
        if block is not None:
            return block
        cached = self._cached.get(place)
        if cached is None:
            first = self._first_blocks.get(file.name)
            if first is None or not self._warm.take(first + number):
                return None
            index = self.index(file)
            assert isinstance(index, InitialIndex), f"{file.name} has initial rows"
            cached = self._cached[place] = index.block(number), index.place(1) - index.place(0)
            self._used_bytes += cached[1]
        self.hits += 1
        self._cached.move_to_end(place)
        held[place] = cached[0]
        return cached[0]

    def list_block_sizes(self, files: Iterable[FileMeta]) -> list[tuple[bytes, int]]:
        """Return the sorted (first key, size) pairs of the files' blocks.

        A written file whose index is not loaded counts as a single block.
        """
        block_sizes = []
        for file in files:
            index = self._initial.index(file) if file.table >= 0 else self.index(file)
            if index is None:
                block_sizes.append((file.low, file.size_bytes))
                continue
            for number in range(index.block_of(file.low), index.count):
                first = max(file.low, index.get_first_key(number))
                if first >= file.high:
                    break
                block_sizes.append((first, index.place(number + 1) - index.place(number)))
        block_sizes.sort()
        return block_sizes

    # From Pangu

    def fetch(self, missing: Sequence[Missing], held: Blocks, done: Callable[[bool], object]) -> None:
        """Read missing blocks into the cache and the request's ``held`` map, then call ``done(is_read)``."""
        self.misses += sum([each.count for each in missing])
        waiting = _Fetch(len(missing), held, done)
        for each in missing:
            place = each.file.name, each.first, each.count
            fetches = self._loading.get(place)
            if fetches is None:
                fetches = self._loading[place] = []
                self._context.owner.process(self._load(each))
            fetches.append(waiting)

    def _load(self, missing: Missing) -> Generator[Any, Any]:
        file, first = missing.file, missing.first
        found: Blocks | None = {}
        try:
            if not missing.count:
                yield from self.load_index(file, self._pangu)
            else:
                blocks = yield from self.read(file, first, missing.count, self._pangu)
                if self._block_ns:
                    computed = CallEvent(self._context.sim)
                    self._context.compute_for_request(missing.count * self._block_ns, computed.arrived, None)
                    yield computed
                found = {(file.name, first + place): block for place, block in enumerate(blocks)}
                self._keep(file, found)
        except PanguError:
            found = None
        for waiting in self._loading.pop((file.name, first, missing.count)):
            waiting.on_loaded(found)

    def load_index(self, file: FileMeta, pangu: PanguClient) -> Generator[Any, Any, FileIndex]:
        """Return a file's index, reading it from Pangu if it is not in memory."""
        index = self.index(file)
        if index is not None:
            return index
        path = self._folder + file.name
        if file.table >= 0:
            # The index of initial rows is computed, and the file has no room for it. Other bytes stand in for it.
            index = self._initial.index(file)
            size_bytes = estimate_index_bytes(index, file.rows, self._bloom_bits)
            yield from pangu.read_file(path, 0, min(size_bytes, file.blocks_bytes))
        else:
            (extent,) = yield from pangu.read_records(path, file.blocks_bytes, file.index_bytes)
            index = WrittenIndex.decode(extent.value)
        self.indexes[file.name] = index
        return index

    def read(self, file: FileMeta, first: int, count: int, pangu: PanguClient) -> Generator[Any, Any, Sequence[Block]]:
        """Read consecutive blocks, bypassing the cache; the index must be in memory."""
        index, path = self.index(file), self._folder + file.name
        assert index is not None, f"the index of {path} is in memory"
        start_bytes, end_bytes = index.place(first), index.place(first + count)
        if isinstance(index, InitialIndex):
            yield from pangu.read_file(path, start_bytes, end_bytes - start_bytes)
            return [index.block(number) for number in range(first, first + count)]
        extents = yield from pangu.read_records(path, start_bytes, end_bytes - start_bytes)
        return [WrittenBlock(extent.value) for extent in extents]

    def _keep(self, file: FileMeta, found: Blocks) -> None:
        index = self.index(file)
        if index is None:
            return
        for place, block in found.items():
            if place in self._cached:
                continue
            if file.name in self._first_blocks:
                # A scan reads ahead, also over cached blocks.
                self._warm.take(self._first_blocks[file.name] + place[1])
            size_bytes = index.place(place[1] + 1) - index.place(place[1])
            self._cached[place] = (block, size_bytes)
            self._used_bytes += size_bytes
        while self._warm and self._used_bytes + len(self._warm) * self._warm_block_bytes > self._cache_bytes:
            self._warm.evict()
        while self._used_bytes > self._cache_bytes:
            _, (_, size_bytes) = self._cached.popitem(last=False)
            self._used_bytes -= size_bytes
