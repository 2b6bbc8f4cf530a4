"""The stripe table: which chunks form which stripe. Part of the master's replicated state.

Every piece is a chunk of the chunk table with one replica; a parity is a chunk that no file has. The stripes of the
preloaded dataset follow from a rule and take no memory: k consecutive chunks each, with the parities numbered after the
last chunk. A chunk that its files have lost stays as long as a file has another chunk of its stripe.
"""

from __future__ import annotations

from collections.abc import Collection

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.pangu.stripe_messages import NONE

Ints = npt.NDArray[np.int64]


class StripeTable:
    """The stripes of one code, by number. Numbers are never reused."""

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
        """Stripes, removed ones included."""
        return self._dataset_stripes + len(self._members)

    @property
    def coded_later(self) -> range:
        """The stripes that are not of the dataset."""
        return range(self._dataset_stripes, self.count)

    def load(self, chunks: int) -> None:
        """Initialize with the stripes of a dataset of ``chunks`` chunks."""
        self._dataset_chunks, self._dataset_stripes = chunks, self.code.groups_for(chunks)

    def add(self, members: tuple[int, ...], servers: tuple[int, ...]) -> None:
        """Add a stripe, with the chunk and the server of each piece."""
        self._places.update({chunk: (self.count, piece) for piece, chunk in enumerate(members)})
        self._members.append(members)
        self._homes.append(servers)

    def delete(self, chunk: int) -> list[int]:
        """No file has a coded chunk any more. Returns all chunks of its stripe if it was the last, else none."""
        self.deleted[chunk] = None
        stripe, _ = self.place_of(chunk)
        if self.of_files(stripe):
            return []
        self.removed_count += 1
        return [member for member in self.members(stripe) if member != NONE]

    def place_of(self, chunk: int) -> tuple[int, int]:
        """The stripe of a coded chunk, and its piece in it."""
        if chunk in self._places:
            return self._places[chunk]
        if chunk < self._dataset_chunks:
            return divmod(chunk, self.code.data_count)
        stripe, parity = divmod(chunk - self._dataset_chunks, self._parities)
        return stripe, self.code.data_count + parity

    def stripes_of(self, chunks: Collection[int]) -> list[int]:
        """The stripes of coded chunks, each once."""
        return list(dict.fromkeys([self.place_of(chunk)[0] for chunk in chunks]))

    def members(self, stripe: int) -> tuple[int, ...]:
        """The chunk of each piece; ``NONE`` where the last stripe of the dataset is short."""
        if stripe >= self._dataset_stripes:
            return self._members[stripe - self._dataset_stripes]
        first, parity = stripe * self.code.data_count, self._dataset_chunks + stripe * self._parities
        data = range(first, min(first + self.code.data_count, self._dataset_chunks))
        return (*data, *[NONE] * (self.code.data_count - len(data)), *range(parity, parity + self._parities))

    def home(self, chunk: int) -> int:
        """The server that a coded chunk got when it was coded; ``NONE`` for one of the dataset."""
        stripe, piece = self.place_of(chunk)
        return self._homes[stripe - self._dataset_stripes][piece] if stripe >= self._dataset_stripes else NONE

    def of_files(self, stripe: int) -> dict[int, int]:
        """The chunks of a stripe that a file has, by piece."""
        data = self.members(stripe)[: self.code.data_count]
        return {piece: chunk for piece, chunk in enumerate(data) if chunk != NONE and chunk not in self.deleted}

    def without_file(self) -> Ints:
        """The coded chunks that no file has: parities, and deleted chunks."""
        later = [chunk for members in self._members for chunk in members[self.code.data_count :]]
        dataset = self._dataset_chunks + np.arange(self._dataset_stripes * self._parities)
        return np.concatenate([dataset, np.array([*later, *self.deleted], dtype=np.int64)])

    def missing(self, stripe: int, copies: npt.NDArray[np.int8]) -> int:
        """The mask of the pieces that have no copy, by the ``copies`` of all chunks."""
        mask = 0
        for piece, chunk in enumerate(self.members(stripe)):
            if chunk != NONE and copies.item(chunk) <= 0:
                mask |= 1 << piece
        return mask

    def unreadable(self, stripe: int, missing: int) -> list[int]:
        """The chunks of files that are among the ``missing`` pieces and cannot be decoded."""
        if not self.code.is_fatal(missing):
            return []
        hit = [(piece, chunk) for piece, chunk in self.of_files(stripe).items() if missing >> piece & 1]
        return [chunk for piece, chunk in hit if self.code.reads(piece, missing) is None]
