"""The contract of redundancy schemes."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

import numpy as np
import numpy.typing as npt

#: The widest group: a set of pieces fits in an int64.
MAX_PIECES = 62

#: Sets of pieces as bit masks, of any shape, in an integer type that has a bit for each piece.
Masks = npt.NDArray[np.integer]


def mask_of(pieces: Iterable[int]) -> int:
    """The bit mask of distinct pieces."""
    return sum(1 << piece for piece in pieces)


def counted(masks: Masks) -> npt.NDArray[np.int8]:
    """The number of pieces in each mask."""
    return np.bitwise_count(masks).astype(np.int8)


@dataclass(frozen=True)
class Redundancy(ABC):
    """Redundancy scheme. ``missing`` is always the bit mask of the missing pieces."""

    def __post_init__(self) -> None:
        if self.width > MAX_PIECES:
            raise ValueError(f"{self.name} has {self.width} pieces; at most {MAX_PIECES} can be simulated")

    @property
    @abstractmethod
    def name(self) -> str:
        """The short form, as in a scenario."""

    @property
    @abstractmethod
    def width(self) -> int:
        """Pieces of a group."""

    @property
    @abstractmethod
    def data_count(self) -> int:
        """Chunks of data in a group (k); 1 under replication."""

    @property
    def is_code(self) -> bool:
        """Whether the pieces of a group differ; false for replication."""
        return self.data_count > 1

    @property
    def data_share_ratio(self) -> float:
        """The share of the stored bytes that are data, in full groups."""
        return self.data_count / self.width

    @property
    def fewest_fatal(self) -> int:
        """The fewest missing pieces that can lose data (the minimum distance)."""
        return self.margin(0) + 1

    def groups_for(self, chunks: int) -> int:
        """The number of groups needed for ``chunks`` chunks of data."""
        return -(-chunks // self.data_count)

    @abstractmethod
    def margins(self, missing: Masks) -> npt.NDArray[np.int8]:
        """For each mask, how many more losses the group survives whichever pieces they hit; -1 if it has lost data."""

    def margin(self, missing: int) -> int:
        """As :meth:`margins`, for one group."""
        return int(self.margins(np.array([missing], dtype=np.int64))[0])

    def fatal(self, missing: Masks) -> npt.NDArray[np.bool_]:
        """For each mask whether some data cannot be rebuilt."""
        return self.margins(missing) < 0

    def is_fatal(self, missing: int) -> bool:
        """As :meth:`fatal`, for one group."""
        return self.margin(missing) < 0

    @abstractmethod
    def fatal_sets(self, losses: int) -> int:
        """The number of fatal sets of ``losses`` pieces."""

    @abstractmethod
    def losing_sets(self, losses: int) -> int:
        """The number of sets of ``losses`` pieces that lose one given chunk of data."""

    def mean_chunks_lost(self, losses: int) -> float:
        """The mean number of data chunks lost with a fatal set of ``losses`` pieces."""
        return self.data_count * self.losing_sets(losses) / self.fatal_sets(losses)

    def lost_counts(self, missing: Masks) -> npt.NDArray[np.int8]:
        """For each mask, the chunks of data that are missing and cannot be rebuilt."""
        lost = np.zeros(missing.shape, dtype=np.int8)
        fatal = self.fatal(missing)
        masks = missing[fatal].astype(np.int64)
        for piece in range(self.data_count if len(masks) else 0):
            lost[fatal] += (masks >> piece & 1 == 1) & (self.read_counts(np.full(len(masks), piece), masks) == 0)
        return lost

    def covered(self, parity: int) -> range:
        """The pieces of data from which a parity is computed."""
        return range(self.data_count)

    @abstractmethod
    def reads(self, piece: int, missing: int, order: Sequence[int] | None = None) -> tuple[int, ...] | None:
        """The pieces that a repair or a degraded read of ``piece`` reads, ascending; None if it cannot be rebuilt.

        ``piece`` counts as missing. ``order``: all pieces, those first that are best to read; default: by number.
        """

    @abstractmethod
    def read_counts(self, pieces: npt.NDArray[np.integer], missing: Masks) -> npt.NDArray[np.int8]:
        """The length of :meth:`reads` for each piece and mask, which have one shape; 0 where it is None."""

    def _there(self, missing: int, order: Sequence[int] | None) -> list[int]:
        return [piece for piece in (range(self.width) if order is None else order) if not missing >> piece & 1]
