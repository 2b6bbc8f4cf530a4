"""A block file in memory, with fixed times. A crash undoes writes that were not flushed, or tears them."""

import random
from collections.abc import Generator, Sequence
from typing import Any

from feitian_sim.kernel import MICROSECOND, Simulation

BLOCK = 4096


class FakeBlockFile:
    """Reads, writes and flushes take fixed times; flushes come one after the other, as on one disk."""

    block_bytes = BLOCK

    def __init__(
        self,
        sim: Simulation,
        size_bytes: int = 1 << 30,
        *,
        read_ns: int = 100 * MICROSECOND,
        write_ns: int = 10 * MICROSECOND,
        flush_ns: int = 200 * MICROSECOND,
    ) -> None:
        self._sim = sim
        self.size_bytes = size_bytes
        self.read_ns, self.write_ns, self.flush_ns = read_ns, write_ns, flush_ns
        self.blocks: dict[int, bytes] = {}
        # Of each block written since the last flush, what it was before.
        self.undo: dict[int, bytes] = {}
        self.reads = self.writes = self.flushes = 0
        self._free_ns = 0
        #: With what all operations fail.
        self.error: Exception | None = None

    def read(self, offset: int = 0, length: int | None = None) -> Generator[Any, Any, tuple[bytes, ...]]:
        length = self.size_bytes - offset if length is None else length
        assert offset % BLOCK == 0
        assert length % BLOCK == 0
        assert 0 < length <= self.size_bytes - offset
        yield self._sim.timeout(self.read_ns)
        self._fail()
        self.reads += 1
        first = offset // BLOCK
        return tuple([self.blocks.get(first + place, b"") for place in range(length // BLOCK)])

    def write(self, offset: int, length: int, values: Sequence[bytes] = ()) -> Generator[Any, Any]:
        assert offset % BLOCK == 0
        assert length == len(values) * BLOCK
        assert offset + length <= self.size_bytes
        yield self._sim.timeout(self.write_ns)
        self._fail()
        self.writes += 1
        for place, value in enumerate(values, offset // BLOCK):
            self.undo.setdefault(place, self.blocks.get(place, b""))
            self.blocks[place] = value

    def preload(self, offset: int, length: int) -> Generator[Any, Any]:
        """Every read takes the same time here, whether or not its blocks were written."""
        assert offset + length <= self.size_bytes
        yield from ()

    def drain(self) -> Generator[Any, Any]:
        """Do nothing: the operations of a process end with it."""
        yield from ()

    def flush(self) -> Generator[Any, Any]:
        written = dict(self.undo)
        now_ns = self._sim.now
        self._free_ns = max(now_ns, self._free_ns) + self.flush_ns
        yield self._sim.timeout(self._free_ns - now_ns)
        self.flushes += 1
        for place, before in written.items():
            if self.undo.get(place) == before:
                del self.undo[place]

    def _fail(self) -> None:
        if self.error is not None:
            raise self.error

    def crash(self, draw: random.Random | None = None) -> None:
        """Lose what was not flushed: all of it, or with ``draw`` any part."""
        for place, before in self.undo.items():
            if draw is None or draw.random() < 0.5:
                self.blocks[place] = before
        self.undo.clear()
