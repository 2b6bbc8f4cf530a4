"""Blocks of random access files: each holds the content and number of its last write, and a checksum.

A file's single writer numbers its writes, so the higher number always identifies the newer content of a block. This holds
for duplicate or late writes, while a replica is copied, and when another client takes the file over. A block that was
never written takes no memory here, and reads as zeros.

*Preloaded* blocks represent data that was written before the simulation. They also take no memory and read as zeros, but
they are on the disk: reading or copying them costs the same as for written blocks. Faults do not corrupt them.
"""

from collections.abc import Iterator, Sequence

from feitian_sim.kernel import record
from feitian_sim.pangu.content.extents import Extent, compute_checksum


@record
class Block:
    """The content of one block; ``extent.sequence`` is the sequence number of the write that produced it."""

    extent: Extent
    #: Checksum of the extent, computed by the client that wrote it.
    crc: int

    @property
    def number(self) -> int:
        """The sequence number of the write that produced this block."""
        return self.extent.sequence

    @property
    def is_sound(self) -> bool:
        """Whether it matches its checksum."""
        return compute_checksum((self.extent,)) == self.crc


#: Blocks with their places in the chunk, counted in blocks.
Placed = tuple[tuple[int, Block], ...]


@record
class Preloaded:
    """Blocks of a chunk written before time 0: ``count`` blocks of ``block_bytes``, from index ``first``."""

    first: int
    count: int
    block_bytes: int

    @property
    def places(self) -> range:
        """The indexes of these blocks within the chunk."""
        return range(self.first, self.first + self.count)

    def count_unwritten_bytes(self, places: range, written: Placed) -> int:
        """Return the bytes of preloaded blocks in ``places`` that were not overwritten by a block in ``written``.

        All blocks in ``written`` must lie within ``places``.
        """
        overlap = range(max(self.first, places.start), min(self.first + self.count, places.stop))
        return (len(overlap) - sum([place in overlap for place, _ in written])) * self.block_bytes


NOT_PRELOADED = Preloaded(0, 0, 0)


class BlockTable:
    """The blocks of one replica, as stored on its disk.

    ``version``: the chunk version at which the replica was created. ``settled``: every write up to this number is on the
    disks of all replicas, or was overwritten there.
    """

    __slots__ = ("_blocks", "_damaged", "preloaded", "settled", "version")

    def __init__(self, version: int) -> None:
        self.version = version
        self.settled = 0
        self.preloaded = NOT_PRELOADED
        self._blocks: dict[int, Block] = {}
        # Places whose content does not match its checksum.
        self._damaged: dict[int, None] = {}

    def __len__(self) -> int:
        return len(self._blocks)

    def get(self, place: int) -> Block | None:
        """Return the block at index ``place``, or None if it was never written."""
        return self._blocks.get(place)

    def put(self, place: int, block: Block) -> None:
        """Store a block, unless a newer one is there."""
        old = self._blocks.get(place)
        if old is None or old.number <= block.number:
            self._blocks[place] = block
            self._damaged.pop(place, None)

    def items(self) -> Iterator[tuple[int, Block]]:
        """Iterate over (index, block) for all written blocks."""
        return iter(self._blocks.items())

    # Damage

    @property
    def is_sound(self) -> bool:
        """Whether every block matches its checksum."""
        return not self._damaged

    @property
    def extents(self) -> tuple[Extent, ...]:
        """The extents of the blocks, in the order of :meth:`items`."""
        return tuple([block.extent for block in self._blocks.values()])

    def alter(self, extents: Sequence[Extent]) -> None:
        """Overwrite the blocks' contents, in the order of :attr:`extents`, without updating their checksums."""
        for (place, old), extent in zip(tuple(self._blocks.items()), extents, strict=True):
            if extent != old.extent:
                self._blocks[place] = block = Block(extent, old.crc)
                if block.is_sound:
                    self._damaged.pop(place, None)
                else:
                    self._damaged[place] = None
