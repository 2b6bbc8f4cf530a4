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
        """The scheme's name in a scenario, such as ``rs-6-3``."""

    @property
    @abstractmethod
    def width(self) -> int:
        """The number of pieces in a group: replicas, or data chunks plus parities."""

    @property
    @abstractmethod
    def data_count(self) -> int:
        """The number of data chunks in a group (k); 1 under replication."""

    @property
    def is_code(self) -> bool:
        """Whether the scheme is an erasure code rather than replication."""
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
        """Return, for each mask of missing pieces, how many more losses are always survivable; -1 if data is lost."""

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
        """Return the number of combinations of ``losses`` missing pieces that lose data."""

    @abstractmethod
    def losing_sets(self, losses: int) -> int:
        """Return the number of combinations of ``losses`` missing pieces that lose one given data chunk."""

    def mean_chunks_lost(self, losses: int) -> float:
        """The mean number of data chunks lost with a fatal set of ``losses`` pieces."""
        return self.data_count * self.losing_sets(losses) / self.fatal_sets(losses)

    def lost_counts(self, missing: Masks) -> npt.NDArray[np.int8]:
        """Return, for each mask, the number of data chunks that are missing and cannot be rebuilt."""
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
        """Return the pieces to read to rebuild ``piece``, in ascending order; None if it cannot be rebuilt.

        Used for repairs and degraded reads. ``piece`` counts as missing. ``order`` lists all pieces, most preferred
        first; the default is by number.
        """

    @abstractmethod
    def read_counts(self, pieces: npt.NDArray[np.integer], missing: Masks) -> npt.NDArray[np.int8]:
        """Return the number of pieces that :meth:`reads` selects for each piece and mask; 0 if unrecoverable.

        ``pieces`` and ``missing`` have the same shape.
        """

    def _there(self, missing: int, order: Sequence[int] | None) -> list[int]:
        return [piece for piece in (range(self.width) if order is None else order) if not missing >> piece & 1]
