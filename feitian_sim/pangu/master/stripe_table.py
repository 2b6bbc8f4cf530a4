"""The stripe table: which chunks form which erasure-coded stripe. Part of the master's replicated state.

Every fragment is a chunk with one replica; parity chunks belong to no file. The stripes of the preloaded dataset are
computed and take no memory: k consecutive chunks each, with the parity chunks numbered after the last data chunk. A
deleted chunk is kept as long as a file references another chunk of its stripe.
"""

from collections.abc import Collection

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.messages.stripes import NONE
from feitian_sim.pangu.redundancy import Redundancy

Ints = npt.NDArray[np.int64]


class StripeTable:
    """The stripes of one erasure code, by stripe number. Numbers are never reused."""

    def __init__(self, code: Redundancy) -> None:
        self.code = code
        self._parities = code.width - code.data_count
        self._dataset_chunks = 0
        self._dataset_stripes = 0
        # Of the stripes that were coded later: the chunk and the first server of each piece; and by chunk its place.
        self._members: list[tuple[int, ...]] = []
        self._homes: list[tuple[int, ...]] = []
        self._places: dict[int, tuple[int, int]] = {}
        #: Chunks of data in stripes that no file has any more.
        self.deleted: dict[int, None] = {}
        #: Stripes of which no file has a chunk any more.
        self.removed_count = 0
        #: Every chunk that has become final and may be coded, in order.
        self.final: list[int] = []

    @property
    def count(self) -> int:
        """The number of stripes, including removed ones."""
        return self._dataset_stripes + len(self._members)

    @property
    def coded_later(self) -> range:
        """The numbers of the stripes that were encoded during the run, rather than preloaded."""
        return range(self._dataset_stripes, self.count)

    def load(self, chunks: int) -> None:
        """Initialize with the stripes of a dataset of ``chunks`` chunks."""
        self._dataset_chunks, self._dataset_stripes = chunks, self.code.count_groups(chunks)

    def add(self, members: tuple[int, ...], servers: tuple[int, ...]) -> None:
        """Add a stripe, given the chunk number and the server of each fragment."""
        self._places.update({chunk: (self.count, piece) for piece, chunk in enumerate(members)})
        self._members.append(members)
        self._homes.append(servers)

    def delete(self, chunk: int) -> list[int]:
        """Mark an erasure-coded chunk as deleted, and return the chunks that can now be removed.

        These are all chunks of the stripe if no file references the stripe any more, otherwise none.
        """
        self.deleted[chunk] = None
        stripe, _ = self.place_of(chunk)
        if self.find_file_chunks(stripe):
            return []
        self.removed_count += 1
        return [member for member in self.list_members(stripe) if member != NONE]

    def place_of(self, chunk: int) -> tuple[int, int]:
        """Return the stripe number of an erasure-coded chunk, and the chunk's index in that stripe."""
        if chunk in self._places:
            return self._places[chunk]
        if chunk < self._dataset_chunks:
            return divmod(chunk, self.code.data_count)
        stripe, parity = divmod(chunk - self._dataset_chunks, self._parities)
        return stripe, self.code.data_count + parity

    def list_stripes(self, chunks: Collection[int]) -> list[int]:
        """Return the distinct stripes that contain these erasure-coded chunks."""
        return list(dict.fromkeys([self.place_of(chunk)[0] for chunk in chunks]))

    def list_members(self, stripe: int) -> tuple[int, ...]:
        """Return the stripe's chunk numbers in fragment order; ``NONE`` pads the dataset's short last stripe."""
        if stripe >= self._dataset_stripes:
            return self._members[stripe - self._dataset_stripes]
        first, parity = stripe * self.code.data_count, self._dataset_chunks + stripe * self._parities
        data = range(first, min(first + self.code.data_count, self._dataset_chunks))
        return (*data, *[NONE] * (self.code.data_count - len(data)), *range(parity, parity + self._parities))

    def list_preloaded_members(self, chunk: int) -> tuple[int, ...]:
        """Return the chunks of the dataset's stripe that contains ``chunk``; empty if it is not in the dataset."""
        if chunk >= self._dataset_chunks + self._dataset_stripes * self._parities:
            return ()
        return tuple(member for member in self.list_members(self.place_of(chunk)[0]) if member != NONE)

    def get_home_server(self, chunk: int) -> int:
        """Return the server assigned to the chunk when its stripe was encoded; ``NONE`` for a dataset chunk."""
        stripe, piece = self.place_of(chunk)
        return self._homes[stripe - self._dataset_stripes][piece] if stripe >= self._dataset_stripes else NONE

    def find_file_chunks(self, stripe: int) -> dict[int, int]:
        """Return the stripe's data chunks that still belong to a file, keyed by their index in the stripe."""
        data = self.list_members(stripe)[: self.code.data_count]
        return {piece: chunk for piece, chunk in enumerate(data) if chunk != NONE and chunk not in self.deleted}

    def list_without_file(self) -> Ints:
        """Return the erasure-coded chunks that belong to no file: parity chunks and deleted chunks."""
        later = [chunk for members in self._members for chunk in members[self.code.data_count :]]
        dataset = self._dataset_chunks + np.arange(self._dataset_stripes * self._parities)
        return np.concatenate([dataset, np.array([*later, *self.deleted], dtype=np.int64)])

    def find_missing(self, stripe: int, copies: npt.NDArray[np.int8]) -> int:
        """Return a bitmask of the stripe's fragments that have no copy; ``copies`` is indexed by chunk."""
        mask = 0
        for piece, chunk in enumerate(self.list_members(stripe)):
            if chunk != NONE and copies.item(chunk) <= 0:
                mask |= 1 << piece
        return mask

    def list_unreadable(self, stripe: int, missing: int) -> list[int]:
        """Return the stripe's file chunks that are lost without the pieces in the bitmask ``missing``."""
        lost = self.code.list_lost(missing)
        return [chunk for piece, chunk in self.find_file_chunks(stripe).items() if piece in lost] if lost else []
